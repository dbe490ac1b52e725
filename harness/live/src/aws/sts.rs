//! Identities.

use super::{AwsClient, AwsError, Service};

const ACTION: &str = "GetCallerIdentity";

/// The identity to which the credentials belong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The account ID.
    pub account: String,
    /// The ARN of the user or role.
    pub arn: String,
}

impl AwsClient {
    /// Returns the identity to which the credentials belong. This needs no permission.
    pub(crate) async fn caller(&self) -> Result<Caller, AwsError> {
        let xml = self.query(Service::Sts, "2011-06-15", ACTION, &[]).await?;
        let document = roxmltree::Document::parse(&xml)
            .map_err(|error| AwsError::unreadable(ACTION, error))?;
        Ok(Caller {
            account: element_text(&document, "Account")?,
            arn: element_text(&document, "Arn")?,
        })
    }
}

fn element_text(document: &roxmltree::Document<'_>, name: &str) -> Result<String, AwsError> {
    let element = document
        .descendants()
        .find(|node| node.tag_name().name() == name);
    match element.and_then(|node| node.text()) {
        Some(text) => Ok(text.trim().to_owned()),
        None => Err(AwsError::unreadable(ACTION, format!("no `{name}`"))),
    }
}
