//! How many nodes of each pool and class are in which state.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::readable::DownNode;

/// Whether a node can take work, or why not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum NodeAvailability {
    Ready,
    WithoutResources,
    Ineligible,
    Draining,
    Initializing,
    Disconnected,
    Down,
}

impl NodeAvailability {
    fn of(node: &Value) -> Self {
        match node["Status"].as_str() {
            Some("down") => Self::Down,
            Some("disconnected") => Self::Disconnected,
            Some("initializing") => Self::Initializing,
            _ if node["Drain"] == true => Self::Draining,
            _ if node["SchedulingEligibility"] == "ineligible" => Self::Ineligible,
            _ if offers_no(node, "Cpu", "CpuShares") => Self::WithoutResources,
            _ if offers_no(node, "Memory", "MemoryMB") => Self::WithoutResources,
            _ => Self::Ready,
        }
    }

    fn words(self) -> &'static str {
        match self {
            Self::Ready => "ready",
            Self::WithoutResources => "without CPU or memory",
            Self::Ineligible => "ineligible",
            Self::Draining => "draining",
            Self::Initializing => "initializing",
            Self::Disconnected => "disconnected",
            Self::Down => "down",
        }
    }
}

fn offers_no(node: &Value, resource: &str, field: &str) -> bool {
    let total = node["NodeResources"][resource][field].as_i64();
    let reserved = node["ReservedResources"][resource][field].as_i64();
    total.is_some_and(|total| total <= reserved.unwrap_or(0))
}

/// A node, as far as it is counted.
pub struct CountedNode {
    group: String,
    state: NodeAvailability,
}

impl CountedNode {
    /// Reads a response of `/v1/node/ID`.
    pub fn of(node: &Value) -> Self {
        let pool = node["NodePool"].as_str().unwrap_or_default();
        let class = node["NodeClass"].as_str().unwrap_or_default();
        Self {
            group: group_name(pool, class),
            state: NodeAvailability::of(node),
        }
    }

    pub fn down(node: &DownNode) -> Self {
        Self {
            group: group_name(&node.pool, &node.class),
            state: NodeAvailability::Down,
        }
    }
}

/// Returns `POOL` or `POOL.CLASS`.
pub fn group_name(pool: &str, class: &str) -> String {
    // Before 1.6, there are no node pools.
    let pool = if pool.is_empty() { "default" } else { pool };
    if class.is_empty() {
        return pool.to_owned();
    }
    format!("{pool}.{class}")
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStateCounts(BTreeMap<NodeAvailability, u32>);

impl NodeStateCounts {
    pub fn total(&self) -> usize {
        self.0.values().map(|count| *count as usize).sum()
    }

    pub fn has_ready(&self) -> bool {
        self.0.contains_key(&NodeAvailability::Ready)
    }

    /// Returns the counts of the nodes that cannot take work, over all these groups.
    pub fn unavailable_in(groups: &[NodeGroupStates]) -> Self {
        let mut sum = Self::default();
        for (state, count) in groups.iter().flat_map(|group| &group.states.0) {
            sum.add(*state, *count);
        }
        sum.0.remove(&NodeAvailability::Ready);
        sum
    }

    fn add(&mut self, state: NodeAvailability, more: u32) {
        let count = self.0.entry(state).or_default();
        *count = count.saturating_add(more);
    }
}

impl fmt::Display for NodeStateCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counts = self.0.iter();
        let texts = counts.map(|(state, count)| format!("{count} {}", state.words()));
        f.write_str(&Vec::from_iter(texts).join(", "))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeGroupStates {
    /// `POOL` or `POOL.CLASS`.
    pub group: String,
    pub states: NodeStateCounts,
}

impl NodeGroupStates {
    pub fn count(nodes: impl IntoIterator<Item = CountedNode>) -> Vec<Self> {
        let mut groups: BTreeMap<String, NodeStateCounts> = BTreeMap::new();
        for node in nodes {
            groups.entry(node.group).or_default().add(node.state, 1);
        }
        groups
            .into_iter()
            .map(|(group, states)| Self { group, states })
            .collect()
    }
}
