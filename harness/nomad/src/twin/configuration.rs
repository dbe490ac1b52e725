//! What the configuration files of an original's agents set, as far as its inventory shows that.

use serde_json::{Value, json};

use super::original::{OriginalAgent, OriginalCluster};
use super::settings::is_default;
use crate::agent_config::changes::role_of;
use crate::spec::Role;

/// Nomad reports these also for an agent without a `telemetry` block.
const ALWAYS_REPORTED: [&str; 3] = [
    "telemetry.collection_interval",
    "telemetry.in_memory_collection_interval",
    "telemetry.in_memory_retention_period",
];

impl OriginalCluster {
    /// Returns each configuration that its agents have, in the JSON form of a file. Nomad's defaults are left out.
    pub fn configurations(&self) -> Vec<(Role, Value)> {
        let servers = self.server_agents.iter().map(|agent| (Role::Server, agent));
        let clients = self.groups.iter().map(|group| (Role::Client, &group.agent));
        let mut all = Vec::new();
        for (role, agent) in servers.chain(clients) {
            let own = (role, configuration(agent, role));
            if agent.main.is_some() && !all.contains(&own) {
                all.push(own);
            }
        }
        all
    }
}

fn configuration(agent: &OriginalAgent, role: Role) -> Value {
    let mut root = json!({});
    for (key, value) in agent.settings() {
        let is_of_role = !key.starts_with("node.") && role_of(key).is_none_or(|own| own == role);
        if is_of_role && !is_default(key, value) && !ALWAYS_REPORTED.contains(&key.as_str()) {
            insert(&mut root, key, value);
        }
    }
    root
}

/// Sets a dotted key. An inventory also has a value for some blocks themselves, which their keys replace.
fn insert(root: &mut Value, key: &str, value: &Value) {
    // No file has deeper blocks, and the inventory is not trusted.
    const DEPTH_MAX: usize = 16;
    let mut place = root;
    for part in key.splitn(DEPTH_MAX, '.') {
        if !place.is_object() {
            *place = json!({});
        }
        place = &mut place[part];
    }
    if !place.is_object() {
        *place = value.clone();
    }
}
