//! A node: the registration of a client.

use std::collections::BTreeMap;

use rehearse_hcl::duration::Nanos;
use serde::{Deserialize, Serialize};

/// The status of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeStatus {
    #[default]
    Initializing,
    Ready,
    Down,
    Disconnected,
}

/// Whether the scheduler can use a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeEligibility {
    #[default]
    Eligible,
    Ineligible,
}

/// A registered client.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Node {
    #[serde(rename = "ID")]
    pub id: String,
    /// Authenticates later requests of the same client. Replies do not contain it.
    #[serde(rename = "SecretID")]
    pub secret_id: String,
    pub name: String,
    pub datacenter: String,
    pub node_class: String,
    pub node_pool: String,
    /// `ip:port` of the client's HTTP API.
    #[serde(rename = "HTTPAddr")]
    pub http_addr: String,
    #[serde(rename = "TLSEnabled")]
    pub tls_enabled: bool,
    pub attributes: BTreeMap<String, String>,
    pub meta: BTreeMap<String, String>,
    pub links: BTreeMap<String, String>,
    pub drivers: BTreeMap<String, DriverInfo>,
    pub node_resources: NodeResources,
    pub status: NodeStatus,
    pub status_description: String,
    pub scheduling_eligibility: NodeEligibility,
    pub drain: bool,
    pub drain_strategy: Option<DrainStrategy>,
    pub last_drain: Option<LastDrain>,
    /// Seconds since 1970 (not nanoseconds), as in Nomad.
    pub status_updated_at: i64,
    pub events: Vec<NodeEvent>,
    pub create_index: u64,
    pub modify_index: u64,
}

/// How a node is drained. The HTTP API returns the times in RFC 3339.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DrainStrategy {
    /// The requested duration; 0 for no deadline, and a negative time for an immediate drain.
    pub deadline: Nanos,
    pub ignore_system_jobs: bool,
    /// The time of the deadline ([`Nanos`] since 1970, with the time scale applied); 0 for none.
    pub force_deadline: Nanos,
    /// [`Nanos`] since 1970.
    pub started_at: Nanos,
}

/// The status of a drain. Nomad's spelling is `canceled`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DrainStatus {
    #[default]
    Draining,
    Complete,
    Canceled,
}

/// The last drain of a node, which may still be running.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct LastDrain {
    /// [`Nanos`] since 1970.
    pub started_at: Nanos,
    /// [`Nanos`] since 1970.
    pub updated_at: Nanos,
    pub status: DrainStatus,
    #[serde(rename = "AccessorID")]
    pub accessor_id: String,
    pub meta: Option<BTreeMap<String, String>>,
}

/// The health of a task driver.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DriverInfo {
    pub attributes: BTreeMap<String, String>,
    pub detected: bool,
    pub healthy: bool,
    pub health_description: String,
    /// RFC 3339.
    pub update_time: String,
}

/// The resources of a node. The HTTP API returns them in Nomad's nested format.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeResources {
    /// MHz.
    pub cpu_total: i64,
    /// MiB.
    pub memory_mb: i64,
    /// MiB.
    pub disk_mb: i64,
    /// The lowest dynamic port (Nomad's default: 20000).
    pub min_dynamic_port: u16,
    /// The highest dynamic port (Nomad's default: 32000).
    pub max_dynamic_port: u16,
    /// The address for tasks.
    pub ip: String,
}

/// An event of a node. The newest ten are stored.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeEvent {
    pub message: String,
    pub subsystem: String,
    /// RFC 3339.
    pub timestamp: String,
    pub details: Option<BTreeMap<String, String>>,
    pub create_index: u64,
}
