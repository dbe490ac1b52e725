//! Turns responses into dotted keys, without secrets.

use rehearse_nomad::agent_config;
use rehearse_nomad::setting::{SettingPath, ValueStorage};
use serde_json::{Value, json};

use super::Settings;

/// The value of a named object itself, so that one that is missing is a single difference.
pub const PRESENT: &str = "present";

/// Returns the settings of an agent's `config` and its node, without those that a `Configuration` has.
pub fn of_machine(mut config: Value, mut node: Value, storage: ValueStorage) -> Settings {
    let mut version = config["Version"]["Version"].clone();
    if version.is_null() {
        version = node["Attributes"]["nomad.version"].clone();
    }
    if let Some(Value::Object(drivers)) = node.get_mut("Drivers") {
        drivers.retain(|_, driver| driver.get("Detected") == Some(&Value::Bool(true)));
    }
    // Only a dynamic host volume has an ID.
    if let Some(Value::Object(volumes)) = node.get_mut("HostVolumes") {
        volumes.retain(|_, volume| volume.get("ID").is_some_and(|id| !is_unset(id)));
    }
    for role in ["Server", "Client"] {
        if config[role]["Enabled"] == false {
            config[role].take();
        }
    }
    // The node has it too, with what was set through the API.
    config.pointer_mut("/Client/Meta").map(Value::take);
    agent_config::remove_reported(&mut config);
    flatten(
        &Value::from_iter([("version", version), ("agent", config), ("node", node)]),
        storage,
    )
}

pub fn flatten(parts: &Value, storage: ValueStorage) -> Settings {
    let mut settings = Settings::new();
    for (name, part) in parts.as_object().into_iter().flatten() {
        add(
            name.clone(),
            &SettingPath::parse(name),
            part,
            storage,
            &mut settings,
        );
    }
    settings
}

fn is_unset(value: &Value) -> bool {
    value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty)
}

/// `key` has the API's names, under which an inventory stores the setting.
fn add(
    key: String,
    path: &SettingPath,
    value: &Value,
    storage: ValueStorage,
    settings: &mut Settings,
) {
    if is_unset(value) || !path.is_stored() {
        return;
    }
    match value {
        Value::Object(fields) => {
            for (name, field) in fields.iter().filter(|(_, field)| !is_unset(field)) {
                add_part(&key, path, name, field, storage, settings);
            }
        }
        Value::Array(items) if items.iter().any(Value::is_object) => {
            for (index, item) in items.iter().enumerate() {
                // Several keyrings may be without a name.
                let label = item["Name"]
                    .as_str()
                    .filter(|name| path.has_labels() && (index == 0 || !name.is_empty()));
                add_part(
                    &key,
                    path,
                    label.unwrap_or(&index.to_string()),
                    item,
                    storage,
                    settings,
                );
            }
        }
        leaf => drop(settings.insert(key, path.stored_value(leaf, storage))),
    }
}

fn add_part(
    parent_key: &str,
    parent: &SettingPath,
    name: &str,
    value: &Value,
    storage: ValueStorage,
    settings: &mut Settings,
) {
    let key = format!("{parent_key}.{name}");
    // A plugin's block says nothing by itself: its driver and its settings do.
    if parent.has_labels() && !key.starts_with("agent.") {
        settings.insert(key.clone(), json!(PRESENT));
    }
    add(key, &parent.child(name), value, storage, settings);
}
