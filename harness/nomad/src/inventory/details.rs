//! The part of an inventory that only real Nomad reports.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Configuration, NodeGroupStates};
use crate::readable::MachinesWithoutAgent;
use crate::spec::AgentName;

/// What is stored in Raft, the nodes, and the rest of each agent's configuration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct InventoryDetails {
    #[serde(default = "InventoryFormat::first")]
    pub format: InventoryFormat,
    pub cluster: BTreeMap<String, Value>,
    /// Each agent's `version`, the rest of its configuration as `agent.*`, and its `node.*`.
    pub machines: Configuration,
    /// The reasons, by the first part of the keys that `cluster` lacks, e.g. `namespace`.
    pub not_read: BTreeMap<String, String>,
    /// The names of the nodes that are down. They are not among the agents.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub down: Vec<String>,
    /// Empty if the file does not have them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<NodeGroupStates>,
    /// For a twin. It is never compared.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub capacity: BTreeMap<AgentName, NodeCapacity>,
    /// The availability zones of the nodes, for a twin. They are never compared.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub zones: BTreeMap<AgentName, String>,
    /// `None` unless the machines were listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without_agent: Option<Vec<MachinesWithoutAgent>>,
}

/// The format version of an inventory. It says which keys the inventory has, so that a key that it never stored does
/// not count as not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct InventoryFormat(u32);

impl InventoryFormat {
    pub const LATEST: Self = Self(2);

    pub fn first() -> Self {
        Self(1)
    }
}

impl Default for InventoryFormat {
    fn default() -> Self {
        Self::LATEST
    }
}

/// What the scheduler knows of a node's size. Machines of one type differ a little, so it is never compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeCapacity {
    pub(crate) cpu_mhz: u64,
    pub(crate) memory_mb: u64,
    pub(crate) reserved_cpu_mhz: u64,
    pub(crate) reserved_memory_mb: u64,
}

impl NodeCapacity {
    /// Reads a response of `node/ID`.
    pub fn of(node: &Value) -> Option<Self> {
        let cpu = |part: &str| node[part]["Cpu"]["CpuShares"].as_u64();
        let memory = |part: &str| node[part]["Memory"]["MemoryMB"].as_u64();
        Some(Self {
            cpu_mhz: cpu("NodeResources").filter(|mhz| *mhz > 0)?,
            memory_mb: memory("NodeResources").filter(|mb| *mb > 0)?,
            reserved_cpu_mhz: cpu("ReservedResources").unwrap_or(0),
            reserved_memory_mb: memory("ReservedResources").unwrap_or(0),
        })
    }
}
