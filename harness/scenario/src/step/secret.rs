//! Writes a secret to Vault.

use std::collections::BTreeMap;
use std::fmt;

use rehearse_nomad::companion::Product;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "secret",
    topic: Topic::Companions,
    about: "sets keys of a secret in Vault; the secret stays after the run",
    args: &[
        ArgumentSyntax::required(
            "path",
            ArgumentType::Text,
            "`STORE/NAME`, or `STORE/data/NAME` for a store of version 2",
        ),
        ArgumentSyntax::required("values", ArgumentType::Texts, "the keys and their values"),
    ],
    example: r#"secret {
  path   = "kv/data/shop"
  values = { password = "new" }
}"#,
    build: |statement| {
        Step::Secret(Secret {
            path: statement.args.text("path"),
            values: statement.args.texts("values"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `secret`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Secret {
    pub path: String,
    #[serde(skip)]
    pub values: BTreeMap<String, String>,
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "write the secret `{}`", self.path)
    }
}

impl Action for Secret {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let mut companions = context.agents.companions().iter();
        let Some(vault) = companions.find(|companion| companion.product == Product::Vault) else {
            return Err(StepError::inconclusive("there is no Vault"));
        };
        vault
            .set_secret(&self.path, &self.values)
            .await
            .map_err(StepError::inconclusive)?;
        Ok("written".to_owned())
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Vault]
    }
}
