//! Allocations, with their tasks, ports and networks.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

use super::status::{ClientStatus, DesiredStatus, TaskStatus};

/// An allocation in a list.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AllocStub {
    #[serde(rename = "ID")]
    pub id: String,
    #[serde(rename = "EvalID")]
    pub eval_id: String,
    /// `job.group[0]`.
    pub name: String,
    #[serde(rename = "NodeID")]
    pub node_id: String,
    pub node_name: String,
    pub namespace: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    pub job_version: u64,
    pub task_group: String,
    pub desired_status: DesiredStatus,
    pub desired_description: String,
    pub client_status: ClientStatus,
    pub client_description: String,
    pub task_states: BTreeMap<String, TaskState>,
    pub deployment_status: Option<AllocDeploymentStatus>,
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time: i64,
    pub modify_time: i64,
}

impl AllocStub {
    /// Returns whether it is running and should be.
    pub fn is_running(&self) -> bool {
        self.client_status == ClientStatus::Running && self.desired_status == DesiredStatus::Run
    }

    /// Returns whether it should stop.
    pub fn is_told_to_stop(&self) -> bool {
        self.desired_status != DesiredStatus::Run
    }

    /// Returns whether its deployment considers it healthy.
    pub fn is_healthy(&self) -> bool {
        self.deployment_status
            .as_ref()
            .is_some_and(|status| status.healthy == Some(true))
    }
}

/// The state of an allocation in its deployment.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AllocDeploymentStatus {
    /// `None` if it is not decided yet.
    pub healthy: Option<bool>,
    /// RFC 3339.
    pub timestamp: String,
    pub canary: bool,
    pub modify_index: u64,
}

/// The state of a task and its history.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskState {
    pub state: TaskStatus,
    pub failed: bool,
    pub restarts: u64,
    pub events: Vec<TaskEvent>,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskEvent {
    #[serde(rename = "Type")]
    pub event_type: String,
    pub time: i64,
    pub display_message: String,
    pub details: BTreeMap<String, String>,
}

/// An allocation with all its fields.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Allocation {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    #[serde(rename = "NodeID")]
    pub node_id: String,
    pub node_name: String,
    pub namespace: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    pub task_group: String,
    pub desired_status: DesiredStatus,
    pub desired_description: String,
    pub client_status: ClientStatus,
    pub client_description: String,
    pub task_states: BTreeMap<String, TaskState>,
    pub deployment_status: Option<AllocDeploymentStatus>,
    #[serde(rename = "DeploymentID")]
    pub deployment_id: String,
    pub previous_allocation: String,
    pub allocated_resources: AllocatedResources,
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time: i64,
    pub modify_time: i64,
}

impl Allocation {
    /// Returns the address of the port with this label. Newer versions list it in `Shared.Ports` (from
    /// 0.12 on), all versions in `Shared.Networks`.
    pub fn endpoint(&self, label: &str) -> Option<(Ipv4Addr, u16)> {
        let shared = &self.allocated_resources.shared;
        let mapped = shared
            .ports
            .iter()
            .find(|port| port.label == label)
            .and_then(|port| Some((port.host_ip.parse().ok()?, port.value)));
        mapped.or_else(|| {
            shared.networks.iter().find_map(|network| {
                let mut ports = network.dynamic_ports.iter().chain(&network.reserved_ports);
                let port = ports.find(|port| port.label == label)?;
                Some((network.ip.parse().ok()?, port.value))
            })
        })
    }
}

/// The resources of an allocation.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AllocatedResources {
    pub shared: SharedResources,
}

/// The resources that the tasks of an allocation share.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SharedResources {
    pub networks: Vec<AllocatedNetwork>,
    pub ports: Vec<PortMapping>,
}

/// A network of an allocation.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AllocatedNetwork {
    #[serde(rename = "IP")]
    pub ip: String,
    pub dynamic_ports: Vec<Port>,
    pub reserved_ports: Vec<Port>,
}

/// A named port.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Port {
    pub label: String,
    pub value: u16,
}

/// A named port with its address.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PortMapping {
    pub label: String,
    pub value: u16,
    #[serde(rename = "HostIP")]
    pub host_ip: String,
}
