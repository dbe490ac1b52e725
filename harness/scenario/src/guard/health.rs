//! Decides whether a live cluster is healthy enough for a fault.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use rehearse_nomad::client::types::{NodeStatus, ServerHealth};
use rehearse_nomad::client::{Api, ApiError, Query};
use serde::Deserialize;

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct ListedNode {
    #[serde(rename = "ID")]
    id: String,
    name: String,
    address: String,
    status: NodeStatus,
}

/// The servers and all nodes, also those that a run leaves alone.
#[derive(Default)]
pub struct ClusterHealth {
    voters: Vec<ServerHealth>,
    /// The highest `bootstrap_expect`.
    expected: usize,
    nodes: Vec<ListedNode>,
}

impl ClusterHealth {
    pub async fn read(api: &Api) -> Result<Self, ApiError> {
        let mut health = Self::of_nodes(api).await?;
        health.voters = api.autopilot_health().await?.servers;
        health.voters.retain(|server| server.voter);
        // A new leader lists no server for some seconds, which must not pass for health.
        health.expected = 1;
        // Autopilot removes a dead server, and calls the rest healthy.
        for member in api.members().await?.own() {
            let expected = member
                .tags
                .get("expect")
                .and_then(|count| count.parse().ok());
            health.expected = health.expected.max(expected.unwrap_or(0));
        }
        Ok(health)
    }

    /// Leaves out the servers, and so needs no leader.
    pub(super) async fn of_nodes(api: &Api) -> Result<Self, ApiError> {
        // Unlike the typed list, this one has the nodes that are not part of the run.
        let listed = api
            .stale()
            .get_value("nodes", &Query::default())
            .await?
            .value;
        let nodes = listed.as_array().into_iter().flatten();
        Ok(Self {
            nodes: nodes
                .map(|node| ListedNode::deserialize(node).unwrap_or_default())
                .collect(),
            ..Self::default()
        })
    }

    /// Returns the IDs of the entries whose machines no longer exist, or have registered again. `machines` has the
    /// addresses of those that exist, if that is known.
    pub fn old_nodes(&self, machines: Option<&BTreeSet<Ipv4Addr>>) -> BTreeSet<String> {
        let mut old = BTreeSet::new();
        for node in self
            .nodes
            .iter()
            .filter(|node| node.status == NodeStatus::Down)
        {
            let is_gone = machines
                .zip(node.address.parse::<Ipv4Addr>().ok())
                .is_some_and(|(machines, address)| !machines.contains(&address));
            let has_successor = self.nodes.iter().any(|other| {
                other.status == NodeStatus::Ready
                    && other.name == node.name
                    && other.address == node.address
            });
            if is_gone || has_successor {
                old.insert(node.id.clone());
            }
        }
        old
    }

    /// Says what is wrong, apart from the nodes with these IDs.
    pub fn problems(&self, excused: &BTreeSet<String>) -> Vec<String> {
        let mut problems = Vec::new();
        let (healthy, expected) = (self.healthy().count(), self.expected.max(self.voters.len()));
        if healthy < expected {
            problems.push(format!("only {healthy} of {expected} servers are healthy"));
        }
        for node in &self.nodes {
            if node.status != NodeStatus::Ready && !excused.contains(&node.id) {
                problems.push(format!("the node `{}` is {}", node.name, node.status));
            }
        }
        problems
    }

    /// Returns whether the voters keep their majority without any one of them.
    pub fn can_spare_server(&self) -> bool {
        2 * self.healthy().count() > self.voters.len() + 2
    }

    fn healthy(&self) -> impl Iterator<Item = &ServerHealth> {
        self.voters.iter().filter(|server| server.healthy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_autopilot_has_removed_is_still_missing() {
        let voter = |id: &str| ServerHealth {
            id: id.to_owned(),
            healthy: true,
            ..ServerHealth::default()
        };
        let mut health = ClusterHealth {
            voters: vec![voter("a"), voter("b")],
            expected: 3,
            nodes: Vec::new(),
        };
        assert_eq!(
            health.problems(&BTreeSet::new()),
            ["only 2 of 3 servers are healthy"]
        );
        assert!(!health.can_spare_server());

        health.voters.push(voter("c"));
        assert!(health.can_spare_server());
    }

    #[test]
    fn a_node_that_is_down_counts_unless_its_machine_is_known_to_be_gone() {
        let node = |id: &str, last: u8, status: &str| ListedNode {
            id: id.to_owned(),
            name: format!("ip-{last}"),
            address: format!("10.0.0.{last}"),
            status: status.to_owned().into(),
        };
        let health = ClusterHealth {
            nodes: vec![
                node("a", 1, "down"),
                node("b", 1, "ready"),
                node("c", 2, "down"),
                node("d", 3, "down"),
            ],
            ..ClusterHealth::default()
        };
        assert_eq!(
            health.problems(&health.old_nodes(None)),
            ["the node `ip-2` is down", "the node `ip-3` is down"]
        );
        let machines = BTreeSet::from([1, 2].map(|last| Ipv4Addr::new(10, 0, 0, last)));
        assert_eq!(
            health.problems(&health.old_nodes(Some(&machines))),
            ["the node `ip-2` is down"]
        );
    }
}
