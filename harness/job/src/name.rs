//! What identifies a job: its namespace and its ID.

use std::collections::BTreeSet;
use std::fmt;

use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::lists::quoted;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct JobName {
    pub namespace: String,
    pub id: String,
}

/// An ID that does not say which job is meant.
#[derive(Debug, thiserror::Error)]
#[error("`{id}` is in several namespaces: write one of {}", quoted(.jobs.iter().map(JobName::qualified)))]
pub struct AmbiguousId {
    id: String,
    jobs: Vec<JobName>,
}

impl JobName {
    /// An empty namespace is the default one.
    pub fn new(namespace: &str, id: &str) -> Self {
        let namespace = match namespace {
            "" => DEFAULT_NAMESPACE,
            named => named,
        };
        Self {
            namespace: namespace.to_owned(),
            id: id.to_owned(),
        }
    }

    /// Returns the known job that is written as `ID` or `ID@NAMESPACE`. An ID may itself contain `@`.
    pub fn find(written: &str, known: &BTreeSet<Self>) -> Result<Option<Self>, AmbiguousId> {
        let mut jobs: Vec<Self> = known
            .iter()
            .filter(|job| job.id == written)
            .cloned()
            .collect();
        match jobs.len() {
            0 => Ok(known.iter().find(|job| job.qualified() == written).cloned()),
            1 => Ok(jobs.pop()),
            _ => Err(AmbiguousId {
                id: written.to_owned(),
                jobs,
            }),
        }
    }

    /// Returns `ID@NAMESPACE`, as Nomad's web UI and scripts write it.
    pub fn qualified(&self) -> String {
        format!("{}@{}", self.id, self.namespace)
    }

    /// Like [`Self::qualified`], but only the ID in the default namespace.
    pub fn label(&self) -> String {
        if self.namespace == DEFAULT_NAMESPACE {
            self.id.clone()
        } else {
            self.qualified()
        }
    }
}

impl fmt::Display for JobName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` (namespace `{}`)", self.id, self.namespace)
    }
}
