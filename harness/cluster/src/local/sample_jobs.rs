//! Lets the built-in jobs run on clients that are not in `dc1`, or not in the default pool.

use std::collections::BTreeSet;

use rehearse_nomad::spec::{Adopted, ClusterSpec, Role};
use serde_json::{Value, json};

const DEFAULT_POOL: &str = "default";

/// Gives a job, in the API's format, the datacenters and the pool of the clients.
pub(super) fn place(job: &mut Value, spec: &ClusterSpec) {
    let Some(adoption) = &spec.adoption else {
        job["Datacenters"] = json!([spec.datacenter]);
        return;
    };
    let (mut datacenters, mut pools) = (BTreeSet::new(), BTreeSet::new());
    for agent in &adoption.agents {
        if agent.role == Role::Client || agent.is_client {
            datacenters.insert(setting(agent, "datacenter").unwrap_or("dc1"));
            pools.insert(setting(agent, "client.node_pool").unwrap_or(DEFAULT_POOL));
        }
    }
    if !datacenters.is_empty() {
        job["Datacenters"] = json!(datacenters);
    }
    // Scenarios count all clients, whatever their pools.
    if pools.iter().any(|pool| *pool != DEFAULT_POOL) {
        job["NodePool"] = json!("all");
    }
}

fn setting<'a>(agent: &'a Adopted, key: &str) -> Option<&'a str> {
    let last = agent.settings.iter().rfind(|setting| setting.key == key)?;
    last.value.as_str().filter(|text| !text.is_empty())
}
