//! A client cannot judge a key of a container's `config` that was replaced or left out. So one whose value has the wrong
//! type is put back, and the client rejects it as it would in production.

use serde_json::Value;

use super::containers::containers_mut;
use crate::json::{change_texts, list};

/// The type of a key in the schema of Nomad's driver.
#[derive(Clone, Copy)]
enum KeyType {
    Bool,
    Number,
    Text,
    Texts,
    /// Blocks with any keys.
    Maps,
    Blocks(&'static [(&'static str, KeyType)]),
}

use KeyType::{Blocks, Bool, Maps, Number, Text, Texts};

const AUTH: KeyType = Blocks(&[
    ("email", Text),
    ("password", Text),
    ("server_address", Text),
    ("username", Text),
]);
const DEVICE: KeyType = Blocks(&[
    ("cgroup_permissions", Text),
    ("container_path", Text),
    ("host_path", Text),
]);
const LOGGING: KeyType = Blocks(&[("config", Maps), ("driver", Text), ("type", Text)]);
const MOUNT: KeyType = Blocks(&[
    ("bind_options", Maps),
    ("readonly", Bool),
    ("source", Text),
    ("target", Text),
    ("tmpfs_options", Maps),
    ("type", Text),
    ("volume_options", Maps),
]);

/// The keys that an adaptation may replace or leave out.
const ADAPTED_KEYS: &[(&str, KeyType)] = &[
    ("advertise_ipv6_address", Bool),
    ("auth", AUTH),
    ("auth_soft_fail", Bool),
    ("cap_add", Texts),
    ("cgroupns", Text),
    ("container_exists_attempts", Number),
    ("cpuset_cpus", Text),
    ("devices", DEVICE),
    ("entrypoint", Texts),
    ("extra_hosts", Texts),
    ("force_pull", Bool),
    ("image_pull_timeout", Text),
    ("ipv4_address", Text),
    ("ipv6_address", Text),
    ("isolation", Text),
    ("load", Text),
    ("logging", LOGGING),
    ("mac_address", Text),
    ("mount", MOUNT),
    ("mounts", MOUNT),
    ("network_aliases", Texts),
    ("network_mode", Text),
    ("oom_score_adj", Number),
    ("port_map", Maps),
    ("ports", Texts),
    ("runtime", Text),
    ("security_opt", Texts),
    ("storage_opt", Maps),
    ("userns_mode", Text),
    ("uts_mode", Text),
    ("volume_driver", Text),
];

impl KeyType {
    /// HCL converts between texts, numbers and booleans, and a variable may have any of them.
    fn may_accept(self, value: &Value) -> bool {
        match (self, value) {
            (_, Value::Null)
            | (Text, Value::String(_) | Value::Number(_) | Value::Bool(_))
            | (Bool, Value::Bool(_))
            | (Number, Value::Number(_))
            | (Maps, Value::Object(_)) => true,
            (Bool | Number, Value::String(text)) if text.contains("${") => true,
            (Bool, Value::String(text)) => matches!(text.as_str(), "true" | "false" | "1" | "0"),
            (Number, Value::String(text)) => text.parse::<f64>().is_ok(),
            (Texts, Value::Array(items)) => items.iter().all(|item| Text.may_accept(item)),
            (Maps | Blocks(_), Value::Array(items)) => {
                items.iter().all(|item| self.may_accept(item))
            }
            (Blocks(keys), Value::Object(block)) => block.iter().all(|(name, value)| {
                keys.iter()
                    .any(|(key, kind)| key == name && kind.may_accept(value))
            }),
            _ => false,
        }
    }
}

/// Gives the containers of an adapted group each key back that has the wrong type in the `written` group.
pub(super) fn restore(group: &mut Value, written: &Value) {
    for task in containers_mut(group) {
        let mut originals = list(written, "Tasks").iter();
        let Some(original) = originals.find(|original| original["Name"] == task["Name"]) else {
            continue;
        };
        for (key, kind) in ADAPTED_KEYS {
            let mut value = original["Config"][key].clone();
            if kind.may_accept(&value) {
                continue;
            }
            // Servers and reports must not get a password.
            if *key == "auth" {
                change_texts(&mut value, &|_| String::new());
            }
            task["Config"][key] = value;
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns what is put back into an empty `config`.
    fn restored(config: &Value) -> Value {
        let group =
            |config| json!({ "Tasks": [{ "Name": "t", "Driver": "docker", "Config": config }] });
        let mut adapted = group(json!({}));
        restore(&mut adapted, &group(config.clone()));
        adapted["Tasks"][0]["Config"].take()
    }

    #[test]
    fn only_values_of_the_wrong_type_are_put_back() {
        let wrong = json!({
            "devices": ["/dev/fuse"],
            "entrypoint": "/start.sh",
            "force_pull": "yes",
            "mount": [{ "type": "bind", "source": "/srv", "read_only": true }],
        });
        assert_eq!(restored(&wrong), wrong);

        let right = json!({
            "auth_soft_fail": "${SOFT}",
            "cpuset_cpus": 1,
            "devices": [{ "host_path": "/dev/fuse" }],
            "force_pull": "true",
            "logging": { "type": "loki", "config": [{ "url": "a" }] },
            "oom_score_adj": "5",
        });
        assert_eq!(restored(&right), json!({}));
    }

    #[test]
    fn a_password_is_not_put_back() {
        let config = json!({ "auth": [{ "user": "u", "password": "hunter2" }] });
        assert_eq!(
            restored(&config),
            json!({ "auth": [{ "user": "", "password": "" }] })
        );
    }
}
