//! A submitted job: groups, tasks, and policies for their lifecycle.

mod policies;

use std::collections::BTreeMap;

use rehearse_hcl::duration::Nanos;
use semver::Version;
use serde::{Deserialize, Serialize};

use super::Service;
use crate::version;

pub use self::policies::{
    Affinity, Constraint, MigrateStrategy, ReschedulePolicy, RestartPolicy, Spread, SpreadTarget,
    UpdateStrategy,
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JobType {
    /// It runs permanently, and lost allocations are replaced.
    #[default]
    Service,
    /// It runs until it is complete.
    Batch,
    /// One allocation on each suitable node.
    System,
    /// One run until completion on each suitable node.
    Sysbatch,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JobStatus {
    /// There are no allocations yet.
    #[default]
    Pending,
    /// At least one allocation is not terminal.
    Running,
    /// It was stopped or is complete.
    Dead,
}

/// A version of a registered job.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Job {
    #[serde(rename = "ID")]
    pub id: String,
    #[serde(rename = "ParentID")]
    pub parent_id: String,
    pub name: String,
    pub namespace: String,
    pub region: String,
    #[serde(rename = "Type")]
    pub job_type: JobType,
    pub priority: i64,
    pub all_at_once: bool,
    pub datacenters: Option<Vec<String>>,
    pub node_pool: String,
    pub constraints: Option<Vec<Constraint>>,
    pub affinities: Option<Vec<Affinity>>,
    pub spreads: Option<Vec<Spread>>,
    pub task_groups: Vec<TaskGroup>,
    pub update: Option<UpdateStrategy>,
    pub periodic: Option<Periodic>,
    pub parameterized_job: Option<Parameterized>,
    /// The payload of a dispatched job in base64.
    pub payload: Option<String>,
    pub dispatched: bool,
    pub dispatch_idempotency_token: String,
    pub meta: Option<BTreeMap<String, String>>,
    pub stop: bool,
    pub status: JobStatus,
    pub status_description: String,
    pub stable: bool,
    pub version: u64,
    pub submit_time: Nanos,
    pub create_index: u64,
    pub modify_index: u64,
    pub job_modify_index: u64,
}

impl Job {
    /// Returns whether it is started at certain times, and never runs itself.
    pub fn is_periodic(&self) -> bool {
        self.periodic.is_some()
    }

    /// Returns whether it is a template for dispatched jobs, and never runs itself.
    pub fn is_parameterized(&self) -> bool {
        self.parameterized_job.is_some() && !self.dispatched
    }
}

/// The times at which a job is started.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Periodic {
    pub enabled: bool,
    pub spec: String,
    pub specs: Option<Vec<String>>,
    /// `cron`.
    pub spec_type: String,
    pub prohibit_overlap: bool,
    /// An IANA name; Nomad's default is `UTC`.
    pub time_zone: String,
}

impl Default for Periodic {
    /// Nomad's own defaults (`api/jobs.go`).
    fn default() -> Self {
        Self {
            enabled: true,
            spec: String::new(),
            specs: None,
            spec_type: "cron".to_owned(),
            prohibit_overlap: false,
            time_zone: "UTC".to_owned(),
        }
    }
}

/// What a dispatch of a parameterized job must and may contain.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Parameterized {
    /// `optional`, `required` or `forbidden`.
    pub payload: String,
    pub meta_required: Option<Vec<String>>,
    pub meta_optional: Option<Vec<String>>,
}

impl Default for Parameterized {
    /// Nomad's own default (`DispatchPayloadOptional`).
    fn default() -> Self {
        Self {
            payload: "optional".to_owned(),
            meta_required: None,
            meta_optional: None,
        }
    }
}

/// The limits for a group's count, and the settings of an autoscaler.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Scaling {
    #[serde(rename = "Type")]
    pub scaling_type: String,
    pub min: Option<i64>,
    pub max: Option<i64>,
    pub enabled: Option<bool>,
    pub policy: Option<serde_json::Map<String, serde_json::Value>>,
}

impl Default for Scaling {
    fn default() -> Self {
        Self {
            scaling_type: "horizontal".to_owned(),
            min: None,
            max: None,
            enabled: None,
            policy: None,
        }
    }
}

/// A change of a group's count through `scale`, or a message of an autoscaler.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ScalingEvent {
    pub time: Nanos,
    pub previous_count: i64,
    pub count: Option<i64>,
    pub message: String,
    pub error: bool,
    pub meta: Option<BTreeMap<String, serde_json::Value>>,
    #[serde(rename = "EvalID")]
    pub eval_id: Option<String>,
    pub create_index: u64,
}

/// When a task of a group runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Hook {
    #[default]
    Prestart,
    Poststart,
    Poststop,
}

/// Marks a task that runs before, during or after the main tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Lifecycle {
    pub hook: Hook,
    pub sidecar: bool,
}

/// What to do with a group's allocations while their client is disconnected.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Disconnect {
    pub lost_after: Option<Nanos>,
    pub stop_on_client_after: Option<Nanos>,
    /// Nomad's default is true.
    pub replace: Option<bool>,
    /// `best_score`, `keep_original`, `keep_replacement` or `longest_running`.
    pub reconcile: String,
}

/// A file or environment variables that are created from a template.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Template {
    /// A file in the task's folder that contains the template.
    pub source_path: String,
    pub dest_path: String,
    pub embedded_tmpl: String,
    /// What to do when the data changes.
    pub change_mode: String,
    pub change_signal: String,
    pub splay: Nanos,
    /// The octal permissions.
    pub perms: String,
    pub left_delim: String,
    pub right_delim: String,
    pub envvars: bool,
}

impl Default for Template {
    /// Nomad's own defaults (`DefaultTemplate`).
    fn default() -> Self {
        Self {
            source_path: String::new(),
            dest_path: String::new(),
            embedded_tmpl: String::new(),
            change_mode: "restart".to_owned(),
            change_signal: String::new(),
            splay: 5 * super::SECOND,
            perms: "0644".to_owned(),
            left_delim: "{{".to_owned(),
            right_delim: "}}".to_owned(),
            envvars: false,
        }
    }
}

/// The file for the payload in the task of a dispatched job.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DispatchPayload {
    /// Relative to the task's `local` directory.
    pub file: String,
}

/// Tasks that are placed together on a node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskGroup {
    pub name: String,
    pub count: i64,
    pub update: Option<UpdateStrategy>,
    pub migrate: Option<MigrateStrategy>,
    pub constraints: Option<Vec<Constraint>>,
    pub affinities: Option<Vec<Affinity>>,
    pub spreads: Option<Vec<Spread>>,
    pub restart_policy: Option<RestartPolicy>,
    pub reschedule_policy: Option<ReschedulePolicy>,
    pub networks: Option<Vec<Network>>,
    pub services: Option<Vec<Service>>,
    pub tasks: Vec<Task>,
    pub scaling: Option<Scaling>,
    pub disconnect: Option<Disconnect>,
    pub max_client_disconnect: Option<Nanos>,
    pub stop_after_client_disconnect: Option<Nanos>,
    pub prevent_reschedule_on_lost: bool,
    pub meta: Option<BTreeMap<String, String>>,
    pub shutdown_delay: Option<Nanos>,
}

impl TaskGroup {
    /// Returns how long its allocations can be unknown before they are lost.
    pub fn lost_after(&self) -> Option<Nanos> {
        let own = self.disconnect.as_ref().and_then(|d| d.lost_after);
        own.or(self.max_client_disconnect.filter(|_| uses_old_fields()))
            .filter(|t| *t > 0)
    }

    /// Returns how long a client without a connection to the servers keeps its allocations.
    pub fn stop_on_client_after(&self) -> Option<Nanos> {
        let own = self
            .disconnect
            .as_ref()
            .and_then(|d| d.stop_on_client_after);
        own.or(self
            .stop_after_client_disconnect
            .filter(|_| uses_old_fields()))
            .filter(|t| *t > 0)
    }

    /// Returns whether allocations are replaced while they are unknown.
    pub fn replaces_disconnected(&self) -> bool {
        let own = self.disconnect.as_ref().and_then(|d| d.replace);
        own.unwrap_or(!(self.prevent_reschedule_on_lost && uses_old_fields()))
    }

    /// Returns which allocation is kept when the client comes back.
    pub fn reconcile(&self) -> &str {
        let own = self.disconnect.as_ref().map(|d| d.reconcile.as_str());
        own.filter(|own| !own.is_empty()).unwrap_or("best_score")
    }
}

/// From 1.10.0 on, those fields of a group have no effect that were replaced by the block `disconnect`.
fn uses_old_fields() -> bool {
    version::followed() < Version::new(1, 10, 0)
}

/// A process of a group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Task {
    pub name: String,
    pub driver: String,
    pub user: String,
    /// The configuration of the driver, here `command` and `args`.
    pub config: Option<serde_json::Map<String, serde_json::Value>>,
    pub env: Option<BTreeMap<String, String>>,
    pub services: Option<Vec<Service>>,
    pub constraints: Option<Vec<Constraint>>,
    pub affinities: Option<Vec<Affinity>>,
    pub resources: Option<Resources>,
    pub restart_policy: Option<RestartPolicy>,
    pub meta: Option<BTreeMap<String, String>>,
    pub kill_timeout: Option<Nanos>,
    pub kill_signal: String,
    pub leader: bool,
    pub shutdown_delay: Nanos,
    pub log_config: Option<LogConfig>,
    pub dispatch_payload: Option<DispatchPayload>,
    pub lifecycle: Option<Lifecycle>,
    pub templates: Option<Vec<Template>>,
}

/// The rotation of a task's logs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LogConfig {
    #[serde(rename = "MaxFiles")]
    pub max_files: i64,
    #[serde(rename = "MaxFileSizeMB")]
    pub max_file_size_mb: i64,
}

/// The resources that a task needs on its node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Resources {
    /// MHz.
    #[serde(rename = "CPU")]
    pub cpu: i64,
    #[serde(rename = "MemoryMB")]
    pub memory_mb: i64,
    #[serde(rename = "DiskMB")]
    pub disk_mb: i64,
    #[serde(rename = "Networks")]
    pub networks: Option<Vec<Network>>,
}

impl Default for Resources {
    /// Nomad's defaults: 100 MHz, 300 MB (`nomad/structs`, `DefaultResources`).
    fn default() -> Self {
        Self {
            cpu: 100,
            memory_mb: 300,
            disk_mb: 0,
            networks: None,
        }
    }
}

/// The ports of a group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Network {
    pub mode: String,
    pub device: String,
    #[serde(rename = "IP")]
    pub ip: String,
    pub reserved_ports: Option<Vec<Port>>,
    pub dynamic_ports: Option<Vec<Port>>,
}

/// A named port. The `value` 0 means a dynamic port that was not selected yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Port {
    pub label: String,
    pub value: u16,
    pub to: i64,
    pub host_network: String,
}
