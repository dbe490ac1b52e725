//! Tokens, policies, and roles.

use rehearse_hcl::duration::Nanos;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TokenType {
    /// It only allows what is in its policies.
    #[default]
    Client,
    /// It allows everything.
    Management,
}

/// A token.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AclToken {
    #[serde(rename = "AccessorID")]
    pub accessor_id: String,
    #[serde(rename = "SecretID")]
    pub secret_id: String,
    pub name: String,
    #[serde(rename = "Type")]
    pub token_type: TokenType,
    pub policies: Option<Vec<String>>,
    /// Only the IDs are stored, because a role can be renamed.
    pub roles: Option<Vec<RoleLink>>,
    pub global: bool,
    /// RFC 3339.
    pub create_time: String,
    /// 0 if it never expires.
    pub expiration_time: Nanos,
    /// The requested TTL; 0 if an absolute time was requested.
    #[serde(rename = "ExpirationTTL")]
    pub expiration_ttl: Nanos,
    pub create_index: u64,
    pub modify_index: u64,
}

impl AclToken {
    /// Returns whether it has expired.
    pub fn has_expired(&self, now: Nanos) -> bool {
        self.expiration_time != 0 && self.expiration_time <= now
    }
}

/// A named set of rules.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AclPolicy {
    pub name: String,
    pub description: String,
    /// HCL in Nomad's format.
    pub rules: String,
    pub create_index: u64,
    pub modify_index: u64,
}

/// A named set of policies, which several tokens can use.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AclRole {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    pub description: String,
    pub policies: Option<Vec<PolicyLink>>,
    pub create_index: u64,
    pub modify_index: u64,
}

impl AclRole {
    /// Returns the names of its policies.
    pub fn policy_names(&self) -> impl Iterator<Item = &str> {
        self.policies
            .iter()
            .flatten()
            .map(|link| link.name.as_str())
    }
}

/// A policy of a role.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PolicyLink {
    pub name: String,
}

/// A role of a token, by ID or name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RoleLink {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
}
