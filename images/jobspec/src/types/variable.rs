//! Variables: small secrets and settings with a path.

use std::collections::BTreeMap;

use rehearse_hcl::duration::Nanos;
use serde::{Deserialize, Serialize};

/// A variable.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Variable {
    pub namespace: String,
    pub path: String,
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time: Nanos,
    pub modify_time: Nanos,
    /// Stored in plain text, because nothing is encrypted here.
    pub items: BTreeMap<String, String>,
}
