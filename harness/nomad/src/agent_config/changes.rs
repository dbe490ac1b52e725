//! Checks the settings in a scenario, before the version of Nomad is known.

use rehearse_jobspec::config::keys::Key;
use rehearse_jobspec::config::{hcl, values};

use super::hcl::expression;
use super::{ConfigError, VERSION_MIN, check_setting};
use crate::spec::Role;

/// Returns whether a key is one that only a step may change, and not `--set`.
pub(super) fn is_of_security(key: &str) -> bool {
    key == "acl.enabled" || key.starts_with("tls.") && Key::find(key).is_some()
}

/// Returns the only role that reads a key.
pub fn role_of(key: &str) -> Option<Role> {
    match key.split_once('.')?.0 {
        "client" | "plugin" => Some(Role::Client),
        "server" | "autopilot" => Some(Role::Server),
        _ => None,
    }
}

/// Returns why no version takes a key. `is_at_start` stands for `--set`.
pub fn wrong_key(key: &str, is_at_start: bool) -> Option<ConfigError> {
    match check_setting(key, &VERSION_MIN).err()? {
        ConfigError::NotInVersion { .. } => None,
        _ if !is_at_start && is_of_security(key) => None,
        _ if key.starts_with("tls.") && !is_of_security(key) => Some(ConfigError::UnknownKey {
            key: key.to_owned(),
        }),
        error => Some(error),
    }
}

/// Returns what Nomad expects instead of a value.
pub fn wrong_value(key: &str, value: &str) -> Option<String> {
    let parsed = hcl::parse(&format!("value = {}\n", expression(value))).ok()?;
    values::wrong_type(key, parsed.get("value")?)
}
