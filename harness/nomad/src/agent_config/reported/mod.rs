//! Reads the configuration that an agent reports (`agent/self`), and converts it to the keys of
//! configuration files.
//!
//! Nomad returns the names of its types (`Server.HeartbeatGrace`, in nanoseconds), not those of its
//! files (`server.heartbeat_grace`, `10s`). Zero, an empty text and null mean that a key is not set.
//! The default that Nomad then uses is not reported (`command/agent/config.go`,
//! `nomad/structs/config/*`, from 1.1.2 to 2.0.5).
//!
//! Only the keys in the table are read. It contains no secrets, and nothing that belongs to a single
//! agent (name, addresses, folders, certificates). From maps with keys or values that the user chooses,
//! only the names listed here are read, because the others could contain anything.

mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use rehearse_hcl::duration;
use rehearse_jobspec::config::Part;
use serde_json::{Value, json};

use table::{AGENT, CLIENT, OPTIONS, SERVER, SWITCHES};

/// The configuration that an agent reports.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReportedConfig {
    /// The settings, by the keys of configuration files.
    pub settings: BTreeMap<String, Value>,
    /// Keys or blocks that are set in its files but have no effect. Only the simulator reports them.
    pub inert: Vec<String>,
}

/// The format of a value in the reply.
#[derive(Clone, Copy, Debug)]
enum Form {
    /// A text; empty if it is not set.
    Text,
    /// A boolean, or null.
    Flag,
    /// A number; 0 if it is not set.
    Count,
    /// A number or null. 0 is a value.
    Exact,
    /// A duration in nanoseconds; 0 if it is not set.
    Nanos,
    /// A duration as text; empty if it is not set.
    Time,
    /// A list of texts in any order.
    Texts,
}

/// Parses a reply of `agent/self`; `None` if it contains no configuration.
pub fn parse_agent_self(answer: &Value) -> Option<ReportedConfig> {
    let config = &answer["config"];
    let server = config["Server"]["Enabled"].as_bool();
    let client = config["Client"]["Enabled"].as_bool();
    // Every version of Nomad reports both.
    if server.is_none() && client.is_none() {
        return None;
    }
    let mut reported = ReportedConfig::default();
    read_parts(config, AGENT, &mut reported.settings);
    if server == Some(true) {
        read_parts(config, SERVER, &mut reported.settings);
        // The key itself is never shown, but Serf reports whether there is one.
        if answer["stats"]["serf"]["encrypted"] == "true" {
            reported
                .settings
                .insert("server.encrypt".to_owned(), json!("set"));
        }
    }
    if client == Some(true) {
        read_parts(config, CLIENT, &mut reported.settings);
        read_listed(config, &mut reported.settings);
    }
    let inert = answer["stats"]["runtime"]["inert_keys"].as_str();
    let inert = inert.unwrap_or_default().split(',');
    reported.inert = inert
        .filter(|key| !key.is_empty())
        .map(str::to_owned)
        .collect();
    Some(reported)
}

/// Removes what [`parse_agent_self`] reads from an agent's `config`.
pub fn remove_reported(config: &mut Value) {
    let rows = [AGENT, SERVER, CLIENT]
        .into_iter()
        .flatten()
        .flat_map(Part::rows);
    let mut places = Vec::from_iter(rows.map(|(_, place, _)| place));
    places.extend(OPTIONS.iter().map(|name| format!("/Client/Options/{name}")));
    for (index, plugin) in config["Plugins"]
        .as_array()
        .into_iter()
        .flatten()
        .enumerate()
    {
        let own = SWITCHES
            .iter()
            .filter(|(label, _)| plugin["Name"] == *label);
        places.extend(own.map(|(_, switch)| format!("/Plugins/{index}/Config/{switch}")));
    }
    for place in places {
        config.pointer_mut(&place).map(Value::take);
    }
}

/// Returns whether [`parse_agent_self`] reads a key as it is. Its value is then no secret.
pub fn is_reported(key: &str) -> bool {
    static KEYS: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
        let parts = [AGENT, SERVER, CLIENT].into_iter().flatten();
        parts.flat_map(Part::rows).map(|(key, ..)| key).collect()
    });
    KEYS.contains(key)
        || key
            .strip_prefix("client.options.")
            .is_some_and(|name| OPTIONS.contains(&name))
        || SWITCHES
            .iter()
            .any(|(label, switch)| key == format!("plugin.{label}.config.{switch}"))
}

fn read_parts(config: &Value, parts: &[Part<Form>], settings: &mut BTreeMap<String, Value>) {
    for (key, place, form) in parts.iter().flat_map(Part::rows) {
        let value = config
            .pointer(&place)
            .and_then(|value| read_value(value, form));
        if let Some(value) = value {
            settings.insert(key, value);
        }
    }
}

/// Reads the listed names from maps and from blocks with labels.
fn read_listed(config: &Value, settings: &mut BTreeMap<String, Value>) {
    for name in OPTIONS {
        if let Some(value) = config["Client"]["Options"][name].as_str() {
            settings.insert(format!("client.options.{name}"), json!(value));
        }
    }
    for plugin in config["Plugins"].as_array().into_iter().flatten() {
        for (label, switch) in SWITCHES {
            let value = &plugin["Config"][switch];
            if plugin["Name"] == *label && (value.is_boolean() || value.is_string()) {
                let key = format!("plugin.{label}.config.{switch}");
                settings.insert(key, value.clone());
            }
        }
    }
    for volume in config["Client"]["HostVolumes"]
        .as_array()
        .into_iter()
        .flatten()
    {
        if let (Some(name), Some(value)) = (volume["Name"].as_str(), volume["ReadOnly"].as_bool()) {
            let key = format!("client.host_volume.{name}.read_only");
            settings.insert(key, json!(value));
        }
    }
}

fn read_value(value: &Value, form: Form) -> Option<Value> {
    match form {
        Form::Text => value
            .as_str()
            .filter(|text| !text.is_empty())
            .map(Value::from),
        Form::Flag => value.as_bool().map(Value::from),
        Form::Count => number(value).filter(|number| number.as_f64() != Some(0.0)),
        Form::Exact => number(value),
        Form::Nanos => value
            .as_i64()
            .filter(|nanos| *nanos != 0)
            .map(|nanos| json!(format_duration(nanos))),
        Form::Time => {
            let text = value.as_str().filter(|text| !text.is_empty())?;
            Some(
                duration::parse(text)
                    .map_or_else(|_| text.to_owned(), format_duration)
                    .into(),
            )
        }
        Form::Texts => {
            let list = value.as_array().filter(|list| !list.is_empty())?;
            let mut texts: Vec<&str> = list.iter().filter_map(Value::as_str).collect();
            texts.sort_unstable();
            Some(json!(texts))
        }
    }
}

/// Returns whole numbers as integers. Go may encode them as floats.
fn number(value: &Value) -> Option<Value> {
    let number = value.as_f64()?;
    let whole = number.fract() == 0.0 && number.abs() < 9e15;
    #[expect(
        clippy::cast_possible_truncation,
        reason = "its fraction is zero and it is small"
    )]
    let value = if whole {
        json!(number as i64)
    } else {
        json!(number)
    };
    Some(value)
}

/// Formats a duration as in configuration files: `5m`, not `5m0s`.
pub fn format_duration(nanos: i64) -> String {
    let mut text = duration::format(nanos);
    for (long, short) in [("m0s", 2), ("h0m", 2)] {
        if text.ends_with(long) {
            text.truncate(text.len() - short);
        }
    }
    text
}

#[cfg(test)]
mod tests;
