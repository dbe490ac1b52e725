//! Writes a node pool into a twin, and finds out which of its settings have not arrived.

use rehearse_hcl::duration;
use serde_json::Value;

use super::omissions::Omission;
use crate::client::{Api, Query, segment};

/// Only Nomad Enterprise accepts it.
const SCHEDULER: &str = "SchedulerConfiguration";
/// Nomad lets nobody change these.
const BUILT_IN: [&str; 2] = ["all", "default"];

pub(super) fn is_built_in(name: &str) -> bool {
    BUILT_IN.contains(&name)
}

/// Returns the keys of what the twin's pool lacks, each with the reason.
pub(super) async fn write(api: &Api, name: &str, wanted: Value) -> Vec<(Omission, String)> {
    let object = format!("node_pool.{name}");
    let path = format!("node/pool/{}", segment(name));
    let mut why = Omission::NotInVersion;
    if is_built_in(name) {
        why = Omission::Own;
    } else if api.post_value(&path, &wanted).await.is_err() {
        let mut plain = wanted.clone();
        let scheduler = plain
            .as_object_mut()
            .and_then(|pool| pool.remove(SCHEDULER));
        if scheduler.is_none() || api.post_value(&path, &plain).await.is_err() {
            return vec![(Omission::Refused, object)];
        }
        why = Omission::Refused;
    }

    // Nomad ignores the fields that it does not know.
    let Ok(written) = api.get_value(&path, &Query::default()).await else {
        return vec![(Omission::Refused, object)];
    };
    let keys = differences(&object, &wanted, &written.value);
    keys.into_iter().map(|key| (why, key)).collect()
}

/// Returns the keys of the wanted values that differ from the written ones.
fn differences(key: &str, wanted: &Value, written: &Value) -> Vec<String> {
    match wanted {
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(name, value)| differences(&format!("{key}.{name}"), value, &written[name]))
            .collect(),
        // Nomad takes a duration as a text, and reports it in nanoseconds.
        Value::String(text)
            if written.is_i64() && duration::parse(text).ok() == written.as_i64() =>
        {
            Vec::new()
        }
        _ if wanted == written => Vec::new(),
        _ => vec![key.to_owned()],
    }
}
