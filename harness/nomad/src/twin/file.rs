//! The parts of `inventory.json` that a twin needs.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::setting::SettingPath;
use crate::spec::{AgentName, Role};

pub(super) type Settings = BTreeMap<String, Value>;

#[derive(Deserialize)]
pub(super) struct InventoryFile {
    pub agents: Vec<StoredAgent>,
    pub engine: StoredEngine,
    pub configuration: StoredGroups,
    /// Simulated agents have none.
    pub inventory: Option<StoredDetails>,
}

#[derive(Deserialize)]
pub(super) struct StoredAgent {
    pub name: AgentName,
    pub role: Role,
    #[serde(default)]
    pub arch: Value,
}

#[derive(Deserialize)]
pub(super) struct StoredEngine {
    pub version: String,
}

#[derive(Default, Deserialize)]
pub(super) struct StoredDetails {
    pub cluster: Settings,
    pub machines: StoredGroups,
    pub not_read: BTreeMap<String, String>,
    #[serde(default)]
    pub down: Vec<String>,
    #[serde(default)]
    pub capacity: BTreeMap<AgentName, NodeCapacity>,
}

#[derive(Default, Deserialize)]
pub(super) struct StoredGroups {
    agents: Vec<StoredGroup>,
}

#[derive(Deserialize)]
struct StoredGroup {
    names: Vec<AgentName>,
    settings: Settings,
}

impl StoredGroups {
    /// Returns the settings of each agent, under the keys of configuration files.
    pub fn by_agent(self) -> HashMap<AgentName, Arc<Settings>> {
        // Thousands of groups may have the same keys.
        let mut file_keys: HashMap<String, String> = HashMap::new();
        let mut by_agent = HashMap::new();
        for group in self.agents {
            let renamed = group.settings.into_iter().map(|(key, value)| {
                let file_key = file_keys
                    .entry(key)
                    .or_insert_with_key(|key| SettingPath::parse(key).name().to_owned());
                (file_key.clone(), value)
            });
            let settings = Arc::new(Settings::from_iter(renamed));
            for name in group.names {
                by_agent.insert(name, settings.clone());
            }
        }
        by_agent
    }
}

/// What the scheduler knows of a node's size. Machines of one type differ a little, so it is never compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeCapacity {
    pub(super) cpu_mhz: u64,
    pub(super) memory_mb: u64,
    pub(super) reserved_cpu_mhz: u64,
    pub(super) reserved_memory_mb: u64,
}

impl NodeCapacity {
    /// Reads a response of `node/ID`.
    #[must_use]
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
