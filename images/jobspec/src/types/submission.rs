//! The source of a job: the file as the user wrote it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The source of a version of a job. It is stored so that users can view and edit it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JobSubmission {
    pub source: String,
    /// `hcl1`, `hcl2` or `json`.
    pub format: String,
    pub variable_flags: Option<BTreeMap<String, String>>,
    pub variables: String,
    pub namespace: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    pub version: u64,
    pub job_modify_index: u64,
}

impl JobSubmission {
    /// Returns the size of the user's files in bytes.
    pub fn size(&self) -> usize {
        let flags = self.variable_flags.iter().flatten();
        let flags: usize = flags.map(|(key, value)| key.len() + value.len()).sum();
        self.source.len() + self.variables.len() + flags
    }
}
