//! An allocation: a group that is placed on a node.

use std::collections::BTreeMap;

use rehearse_hcl::duration::Nanos;
use serde::{Deserialize, Serialize};

use super::Job;

/// The status that the servers want.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AllocDesiredStatus {
    #[default]
    Run,
    Stop,
    Evict,
}

/// The status that the client reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AllocClientStatus {
    #[default]
    Pending,
    Running,
    Complete,
    Failed,
    Lost,
    Unknown,
}

impl AllocClientStatus {
    /// Returns whether the client has finished.
    pub fn is_terminal(self) -> bool {
        matches!(self, Self::Complete | Self::Failed | Self::Lost)
    }
}

/// A group that is placed on a node. The log contains all fields, and the HTTP API removes empty ones.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Allocation {
    #[serde(rename = "ID")]
    pub id: String,
    #[serde(rename = "EvalID")]
    pub eval_id: String,
    /// `job.group[index]`.
    pub name: String,
    pub namespace: String,
    #[serde(rename = "NodeID")]
    pub node_id: String,
    pub node_name: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    /// The version of the job that it runs.
    pub job: Option<Job>,
    pub task_group: String,
    /// The host ports for the labels of the group.
    pub ports: Vec<AllocatedPort>,
    /// MHz, summed over the tasks.
    pub cpu: i64,
    /// MiB, summed over the tasks.
    pub memory_mb: i64,
    pub desired_status: AllocDesiredStatus,
    pub desired_description: String,
    pub desired_transition: DesiredTransition,
    pub client_status: AllocClientStatus,
    pub client_description: String,
    pub task_states: BTreeMap<String, TaskState>,
    #[serde(rename = "DeploymentID")]
    pub deployment_id: String,
    pub deployment_status: Option<AllocDeploymentStatus>,
    pub previous_allocation: String,
    pub next_allocation: String,
    #[serde(rename = "FollowupEvalID")]
    pub followup_eval_id: String,
    /// Earlier reschedules of this allocation and its predecessors, oldest first.
    pub reschedules: Vec<RescheduleEvent>,
    /// Since when ([`Nanos`] since 1970) its client is disconnected; 0 if it is not. After the client
    /// has come back, it is kept until the scheduler has decided which allocation to keep.
    pub unknown_since: Nanos,
    pub metrics: Option<AllocMetrics>,
    pub create_index: u64,
    pub modify_index: u64,
    /// Only changes of the servers increase it, not those of the client.
    pub alloc_modify_index: u64,
    pub create_time: Nanos,
    pub modify_time: Nanos,
}

impl Allocation {
    /// Returns whether neither the servers nor the client will run it again.
    pub fn is_terminal(&self) -> bool {
        self.desired_status != AllocDesiredStatus::Run || self.client_status.is_terminal()
    }

    /// Returns the version of its job; 0 if the job is missing.
    pub fn job_version(&self) -> u64 {
        self.job.as_ref().map_or(0, |job| job.version)
    }
}

/// A reschedule, as stored in the replacement.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RescheduleEvent {
    /// [`Nanos`] since 1970.
    pub reschedule_time: Nanos,
    #[serde(rename = "PrevAllocID")]
    pub prev_alloc_id: String,
    #[serde(rename = "PrevNodeID")]
    pub prev_node_id: String,
    pub delay: Nanos,
}

/// A port of the group on the host.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AllocatedPort {
    pub label: String,
    pub value: u16,
    pub to: i64,
    #[serde(rename = "HostIP")]
    pub host_ip: String,
}

/// A change that the servers request from the scheduler.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DesiredTransition {
    pub migrate: Option<bool>,
    pub reschedule: Option<bool>,
    pub force_reschedule: Option<bool>,
    /// Whether the allocation is stopped without a replacement (drained batch jobs, from 1.11.0 on).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub migrate_disable_placement: Option<bool>,
}

/// The health of an allocation in its deployment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AllocDeploymentStatus {
    pub healthy: Option<bool>,
    /// RFC 3339.
    pub timestamp: String,
    pub canary: bool,
    pub modify_index: u64,
}

/// The state of a task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TaskStateKind {
    #[default]
    Pending,
    Running,
    Dead,
}

/// The state and the events of a task.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskState {
    pub state: TaskStateKind,
    pub failed: bool,
    pub restarts: u64,
    /// RFC 3339 or empty.
    pub last_restart: String,
    /// RFC 3339 or empty.
    pub started_at: String,
    /// RFC 3339 or empty.
    pub finished_at: String,
    pub events: Vec<TaskEvent>,
}

/// An event of a task. The newest ten are stored, as in Nomad.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskEvent {
    #[serde(rename = "Type")]
    pub event_type: String,
    pub time: Nanos,
    pub display_message: String,
    pub details: BTreeMap<String, String>,
}

/// Details about the decision of the scheduler.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AllocMetrics {
    pub nodes_evaluated: i64,
    pub nodes_filtered: i64,
    pub nodes_exhausted: i64,
    pub nodes_available: BTreeMap<String, i64>,
    pub class_filtered: Option<BTreeMap<String, i64>>,
    pub constraint_filtered: Option<BTreeMap<String, i64>>,
    pub class_exhausted: Option<BTreeMap<String, i64>>,
    pub dimension_exhausted: Option<BTreeMap<String, i64>>,
    pub score_meta_data: Option<Vec<NodeScoreMeta>>,
    pub allocation_time: Nanos,
    pub coalesced_failures: i64,
}

/// The score of a node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NodeScoreMeta {
    #[serde(rename = "NodeID")]
    pub node_id: String,
    pub scores: BTreeMap<String, f64>,
    pub norm_score: f64,
}
