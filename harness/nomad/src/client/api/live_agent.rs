//! What is different about the agents of a live cluster: their names, and the ways to them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;

use super::{Api, SharedAddress};
use crate::spec::AgentName;

/// An agent of a live cluster.
#[derive(Clone)]
pub struct LiveAgent {
    /// The agents' names by the IDs of their nodes. Scenarios know a node as `client-1`, while in Nomad it may have any
    /// name, even that of another node. So typed reads are translated.
    pub node_names: Arc<BTreeMap<String, AgentName>>,
    /// Where this machine reaches the agent's tasks, unless they need a relay.
    pub task_address: SharedAddress,
}

impl Api {
    /// Makes this the client of an agent of a live cluster.
    pub fn use_live_agent(&mut self, agent: LiveAgent) {
        self.live = Some(agent);
    }

    /// Returns a client that stands for an agent which cannot be reached itself.
    pub fn shared(&self) -> Self {
        Self {
            is_shared: true,
            ..self.clone()
        }
    }

    /// Returns whether another agent may answer.
    pub fn is_shared(&self) -> bool {
        self.is_shared
    }

    /// Returns the address at which the `nomad` command reaches this agent.
    pub fn address_for_commands(&self) -> String {
        match (self.place(), reqwest::Url::parse(&self.addr)) {
            (Some(place), Ok(url)) => format!("{}://{place}", url.scheme()),
            _ => self.addr.to_string(),
        }
    }

    /// Returns the variables that lead the `nomad` command to this agent.
    pub fn address_variables(&self) -> Vec<(&'static str, String)> {
        let mut variables = vec![("NOMAD_ADDR", self.address_for_commands())];
        if self.place().is_some()
            && let Ok(url) = reqwest::Url::parse(&self.addr)
            && let ("https", Some(name)) = (url.scheme(), url.host_str())
        {
            variables.push(("NOMAD_TLS_SERVER_NAME", name.to_owned()));
        }
        variables
    }
}

/// Renames the nodes in the answer to `path`. A node without a name is not part of the run, so no step may find it.
pub(super) fn rename(path: &str, answer: &mut Value, names: &BTreeMap<String, AgentName>) {
    match answer {
        Value::Array(nodes) if path == "nodes" => nodes.retain_mut(|node| {
            let Some(name) = node["ID"].as_str().and_then(|id| names.get(id)) else {
                return false;
            };
            node["Name"] = name.as_str().into();
            true
        }),
        Value::Array(items) => {
            for item in items {
                rename_in_allocation(item, names);
            }
        }
        item => rename_in_allocation(item, names),
    }
}

fn rename_in_allocation(item: &mut Value, names: &BTreeMap<String, AgentName>) {
    if let (Some(id), Some(nomad_name)) = (item["NodeID"].as_str(), item["NodeName"].as_str()) {
        item["NodeName"] = match names.get(id) {
            Some(name) => name.as_str().into(),
            None => format!("{nomad_name} (not listed)").into(),
        };
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_node_that_is_not_listed_is_never_taken_for_an_agent() {
        let names = BTreeMap::from([("a".to_owned(), AgentName("client-1".to_owned()))]);
        let mut nodes = json!([{ "ID": "b", "Name": "client-1" }, { "ID": "a", "Name": "ip-10" }]);
        rename("nodes", &mut nodes, &names);
        assert_eq!(nodes, json!([{ "ID": "a", "Name": "client-1" }]));

        let mut allocations = json!([
            { "NodeID": "a", "NodeName": "ip-10" },
            { "NodeID": "b", "NodeName": "client-1" },
        ]);
        rename("job/web/allocations", &mut allocations, &names);
        assert_eq!(allocations[0]["NodeName"], "client-1");
        assert_eq!(allocations[1]["NodeName"], "client-1 (not listed)");
    }
}
