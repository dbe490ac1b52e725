//! Turns responses into dotted keys, without secrets.

use serde_json::{Value, json};

use super::Settings;
use super::expected::{always_differs, matches_any};
use crate::secrets::password_in;

/// The value of a named object itself, so that one that is missing is a single difference.
pub(crate) const PRESENT: &str = "present";

/// Maps from names to objects.
const COLLECTIONS: &str = "node.Drivers node.HostVolumes node.HostNetworks node.CSI*Plugins";
/// Of a text below such a key, only its presence is stored.
const SECRET_WORDS: [&str; 7] = [
    "auth",
    "credential",
    "key",
    "license",
    "passw",
    "secret",
    "token",
];
/// These have one of those words, and are versions, durations or names.
const NOT_SECRET: &str = "node.Attributes.*.version agent.Server.*Threshold agent.Server.*Interval agent.*AuthMethod agent.Vault*.JWTAuthBackendPath";
/// Users may write anything here, so a text is stored as a checksum.
const FREE_FORM: &str =
    "*.Meta *.Config *.Args *.Options *.HTTPAPIResponseHeaders *.Description *Tags *URL";

pub(crate) fn flatten(parts: &Value) -> Settings {
    let mut settings = Settings::new();
    for (name, part) in parts.as_object().into_iter().flatten() {
        add(name, part, &mut settings);
    }
    settings
}

fn add(key: &str, value: &Value, settings: &mut Settings) {
    let is_unset = value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty);
    if is_unset || always_differs(key) {
        return;
    }
    match value {
        Value::Object(fields) => {
            let is_collection = key.matches('.').count() == 1 && matches_any(COLLECTIONS, key);
            for (name, field) in fields {
                let key = format!("{key}.{name}");
                if is_collection {
                    settings.insert(key.clone(), json!(PRESENT));
                }
                add(&key, field, settings);
            }
        }
        Value::Array(items) if items[0].is_object() => {
            for (index, item) in items.iter().enumerate() {
                let name = item["Name"]
                    .as_str()
                    .map_or(index.to_string(), str::to_owned);
                let key = format!("{key}.{name}");
                // A plugin's block says nothing by itself: its driver and its settings do.
                if !key.starts_with("agent.") {
                    settings.insert(key.clone(), json!(PRESENT));
                }
                add(&key, item, settings);
            }
        }
        leaf => drop(settings.insert(key.to_owned(), without_secret(key, leaf))),
    }
}

fn without_secret(key: &str, value: &Value) -> Value {
    let (lower, is_free_form) = (key.to_lowercase(), matches_any(FREE_FORM, key));
    let text = value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned);
    if value.is_boolean() || value.is_number() && !is_free_form {
        value.clone()
    } else if SECRET_WORDS.iter().any(|word| lower.contains(word)) && !matches_any(NOT_SECRET, key)
        || password_in(&text).is_some()
    {
        json!("set")
    } else if is_free_form {
        // FNV-1a. Sixteen bits show a change, and are too few to recover a secret.
        let hash = text.bytes().fold(0x811c_9dc5_u32, |hash, byte| {
            (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
        });
        json!(format!(
            "a value with checksum {:04x}",
            (hash >> 16) ^ (hash & 0xffff)
        ))
    } else {
        value.clone()
    }
}
