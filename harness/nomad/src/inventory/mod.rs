//! What is stored of how a cluster is set up. `file.rs` reads it, for `compare` and for `--like`.

mod configuration;
mod details;
mod file;
mod node_states;

use serde::{Deserialize, Serialize};

pub use self::configuration::{Answer, Configuration, Configured, NotRead, ranges};
pub use self::details::{InventoryDetails, InventoryFormat, NodeCapacity};
pub use self::file::{FILE, InventoryError, SCHEMA, StoredInventory};
pub use self::node_states::{CountedNode, NodeGroupStates, NodeStateCounts, group_name};
use crate::spec::{AgentName, Arch, Role};
use crate::target::AgentInfo;

/// An agent of the run's cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentReport {
    /// Its name, e.g. `server-1`.
    pub name: AgentName,
    /// Server or client.
    pub role: Role,
    /// The architecture of its program.
    pub arch: Arch,
    /// Whether it was emulated. Then its times do not show how fast Nomad is.
    pub emulated: bool,
}

impl AgentReport {
    /// Converts the information about an agent.
    pub fn of(agent: &AgentInfo) -> Self {
        Self {
            name: agent.name.clone(),
            role: agent.role,
            arch: agent.arch,
            emulated: agent.emulated,
        }
    }
}
