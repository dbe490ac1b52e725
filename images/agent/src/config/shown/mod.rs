//! The configuration for `agent/self`: the format and the defaults of Nomad 1.8.3, with the content of
//! the files.
//!
//! As in Nomad, the keys have the names of its types and not those of the files
//! (`Server.HeartbeatGrace`). Durations are nanoseconds or the text of the file, depending on the
//! field. Missing values are zero, empty or null, and not the default that Nomad uses. The result
//! contains all configured values, even if they have no effect (see `stats.runtime.inert_keys`).
//! Secrets are left out, even if Nomad shows `<redacted>`, and so are response headers.

mod table;

use rehearse_hcl::duration;
use rehearse_jobspec::config::Part;
use rehearse_jobspec::config::hcl::{Block, Value};
use rehearse_jobspec::version;
use semver::Version;
use serde_json::{Value as Json, json};

use table::{AGENT, CLIENT, SERVER};

/// Nomad's values for an empty configuration (`DefaultConfig` in `command/agent/config.go`, and Go's
/// zero values).
const DEFAULTS: &str = include_str!("../defaults.json");

/// The format of a value in the JSON.
#[derive(Clone, Copy, Debug)]
enum Form {
    /// Unchanged.
    Plain,
    /// Always a text.
    Text,
    /// Nanoseconds.
    Nanos,
    /// A list, or a single text.
    List,
    /// Keys that the user can choose, with texts as values.
    Map,
    /// A block that is null if it is missing.
    Open(fn() -> Json),
}

/// Returns `config` of `agent/self`, except for values that depend on several keys: addresses, names,
/// roles and TLS.
pub(super) fn of(files: &Block) -> Json {
    let mut shown: Json = serde_json::from_str(DEFAULTS).expect("our own file is JSON");
    shown["Plugins"] = plugins(files);
    if version::followed() >= Version::new(1, 9, 4) {
        let denied = json!(["executeTemplate", "plugin", "writeToFile"]);
        shown["Client"]["TemplateConfig"]["FunctionDenylist"] = denied;
    }
    let parts = AGENT.iter().chain(SERVER).chain(CLIENT);
    for (key, place, form) in parts.flat_map(Part::rows) {
        let value = files.get(&key).and_then(|value| written(value, form));
        if let (Some(slot), Some(value)) = (shown.pointer_mut(&place), value) {
            *slot = value;
        }
    }
    shown
}

fn raft_boltdb() -> Json {
    json!({ "NoFreelistSync": false })
}

fn drain() -> Json {
    json!({ "Deadline": null, "Force": null, "IgnoreSystemJobs": null })
}

/// In Go's type, missing values are false.
fn scheduler() -> Json {
    json!({
        "SchedulerAlgorithm": "", "MemoryOversubscriptionEnabled": false, "RejectJobRegistration": false,
        "PauseEvalBroker": false,
        "PreemptionConfig": {
            "SystemSchedulerEnabled": false, "SysBatchSchedulerEnabled": false,
            "BatchSchedulerEnabled": false, "ServiceSchedulerEnabled": false,
        },
    })
}

/// Only includes the drivers' own options, because other values may be the password of a registry.
fn plugins(files: &Block) -> Json {
    let Some(Value::Block(labels)) = files.get("plugin") else {
        return Json::Null;
    };
    let plugin = |item: &rehearse_jobspec::config::hcl::Item| {
        let Value::Block(block) = &item.value else {
            return json!({ "Name": item.key, "Args": null, "Config": null });
        };
        let switches = match block.get("config") {
            Some(Value::Block(config)) => config
                .items
                .iter()
                .filter(|item| matches!(item.value, Value::Bool(_)))
                .map(|item| (item.key.clone(), plain(&item.value)))
                .collect(),
            _ => serde_json::Map::new(),
        };
        json!({ "Name": item.key, "Args": null, "Config": switches })
    };
    labels.items.iter().map(plugin).collect()
}

fn written(value: &Value, form: Form) -> Option<Json> {
    match (form, value) {
        (Form::Plain, value) => Some(match (value, plain(value)) {
            // Nomad also accepts numbers and booleans as texts.
            (Value::Text(text), as_text) => serde_json::from_str(text)
                .ok()
                .filter(|read: &Json| read.is_number() || read.is_boolean())
                .unwrap_or(as_text),
            (_, as_it_is) => as_it_is,
        }),
        (Form::Text, Value::Text(text)) => Some(text.clone().into()),
        (Form::Text, value) => Some(plain(value).to_string().into()),
        (Form::Nanos, Value::Text(text)) => {
            let nanos = duration::parse_unsigned(text).ok()?.as_nanos();
            u64::try_from(nanos).ok().map(Json::from)
        }
        (Form::Nanos, value @ Value::Number(_)) => Some(plain(value)),
        (Form::List, single @ Value::Text(_)) => Some(json!([plain(single)])),
        (Form::List, list @ Value::List(_)) => Some(plain(list)),
        (Form::Map, Value::Block(block)) => Some(texts(block)),
        (Form::Open(open), Value::Block(_)) => Some(open()),
        (Form::Nanos | Form::List | Form::Map | Form::Open(_), _) => None,
    }
}

fn texts(block: &Block) -> Json {
    let text = |value: &Value| match value {
        Value::Text(text) => text.clone(),
        other => plain(other).to_string(),
    };
    let pairs = block.items.iter();
    let pairs = pairs.map(|item| (item.key.clone(), Json::from(text(&item.value))));
    Json::Object(pairs.collect())
}

fn plain(value: &Value) -> Json {
    match value {
        Value::Text(text) => text.clone().into(),
        Value::Bool(flag) => (*flag).into(),
        // Integers are written without a fraction, as in Go.
        #[allow(
            clippy::cast_possible_truncation,
            reason = "its fraction is zero and it is small"
        )]
        Value::Number(number) if number.fract() == 0.0 && number.abs() < 9e15 => {
            (*number as i64).into()
        }
        Value::Number(number) => (*number).into(),
        Value::List(list) => list.iter().map(plain).collect(),
        Value::Block(block) => {
            let pairs = block.items.iter();
            let pairs = pairs.map(|item| (item.key.clone(), plain(&item.value)));
            Json::Object(pairs.collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::config::hcl;

    use super::*;

    fn shown(text: &str) -> Json {
        of(&hcl::parse(text).expect("it is HCL"))
    }

    #[test]
    fn from_1_9_4_on_execute_template_is_denied_by_default() {
        for (patch, first) in [(3, "plugin"), (4, "executeTemplate")] {
            version::follow_in_this_test(1, 9, patch);
            let denied = &shown("")["Client"]["TemplateConfig"]["FunctionDenylist"];
            assert_eq!(denied[0], first, "1.9.{patch}");
        }
    }

    #[test]
    fn missing_values_are_the_same_as_in_nomad() {
        let shown = shown("");
        let parts = AGENT.iter().chain(SERVER).chain(CLIENT);
        for (key, place, form) in parts.flat_map(Part::rows) {
            // Missing blocks have no inner values.
            let closed = place.contains("/RaftBoltConfig/")
                || place.contains("/Drain/")
                || place.contains("/DefaultSchedulerConfig/");
            assert!(closed || shown.pointer(&place).is_some(), "{key} {form:?}");
        }
        assert_eq!(shown["Server"]["HeartbeatGrace"], 0);
        assert_eq!(shown["Server"]["DefaultSchedulerConfig"], Json::Null);
        assert_eq!(shown["Client"]["GCInterval"], 60_000_000_000_u64);
        assert_eq!(shown["Client"]["Drain"], Json::Null);
    }

    #[test]
    fn configured_values_have_nomads_format() {
        let shown = shown(
            "server {\n heartbeat_grace = \"1m30s\"\n raft_multiplier = \"5\"\n eval_gc_threshold = \"2h\"\n \
             encrypt = \"hush\"\n default_scheduler_config { scheduler_algorithm = \"spread\" }\n \
             raft_boltdb { no_freelist_sync = true }\n server_join { retry_join = [\"10.0.0.1\"] }\n}\n\
             client {\n meta { rack = 1 }\n gc_disk_usage_threshold = 85.5\n \
             drain_on_shutdown { deadline = \"10m\" }\n}\n\
             acl { replication_token = \"hush\" }\nvault { token = \"hush\" }\nconsul { token = \"hush\" }\n\
             http_api_response_headers { secret = \"hush\" }\n\
             plugin \"docker\" { config { allow_privileged = true auth { token = \"hush\" } } }\n",
        );
        let server = &shown["Server"];
        assert_eq!(server["HeartbeatGrace"], 90_000_000_000_u64);
        assert_eq!(server["RaftMultiplier"], 5);
        assert_eq!(server["EvalGCThreshold"], "2h");
        assert_eq!(server["ServerJoin"]["RetryJoin"], json!(["10.0.0.1"]));
        assert_eq!(server["RaftBoltConfig"]["NoFreelistSync"], true);
        let scheduler = &server["DefaultSchedulerConfig"];
        assert_eq!(scheduler["SchedulerAlgorithm"], "spread");
        assert_eq!(
            scheduler["PreemptionConfig"]["SystemSchedulerEnabled"],
            false
        );
        let client = &shown["Client"];
        assert_eq!(client["Meta"], json!({ "rack": "1" }));
        assert_eq!(client["GCDiskUsageThreshold"], 85.5);
        assert_eq!(client["Drain"]["Deadline"], "10m");
        assert_eq!(
            shown["Plugins"][0]["Config"],
            json!({ "allow_privileged": true })
        );
        assert!(!shown.to_string().contains("hush"), "{shown}");
    }
}
