//! Keys of the servers' root keyring.

use rehearse_hcl::duration::Nanos;
use serde::{Deserialize, Serialize};

/// The description of a root key. The key itself does not exist, because nothing is encrypted or signed
/// here.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RootKey {
    #[serde(rename = "KeyID")]
    pub key_id: String,
    pub algorithm: String,
    pub create_time: Nanos,
    pub publish_time: Nanos,
    /// `active` or `inactive`.
    pub state: String,
    pub create_index: u64,
    pub modify_index: u64,
}
