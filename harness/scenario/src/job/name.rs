//! What identifies a job: its namespace and its ID.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::nomad::DEFAULT_NAMESPACE;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct JobName {
    pub namespace: String,
    pub id: String,
}

impl JobName {
    /// An empty namespace is the default one.
    pub(crate) fn new(namespace: &str, id: &str) -> Self {
        let namespace = match namespace {
            "" => DEFAULT_NAMESPACE,
            named => named,
        };
        Self {
            namespace: namespace.to_owned(),
            id: id.to_owned(),
        }
    }

    /// Returns `ID@NAMESPACE`, as Nomad's web UI and scripts write it, or only the ID in the default namespace.
    pub(crate) fn label(&self) -> String {
        if self.namespace == DEFAULT_NAMESPACE {
            self.id.clone()
        } else {
            format!("{}@{}", self.id, self.namespace)
        }
    }
}

impl fmt::Display for JobName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` (namespace `{}`)", self.id, self.namespace)
    }
}

/// An object of Nomad's API with its namespace, which the released types lack.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
pub(crate) struct InNamespace<T> {
    #[serde(rename = "Namespace", default)]
    pub namespace: String,
    #[serde(flatten)]
    pub item: T,
}
