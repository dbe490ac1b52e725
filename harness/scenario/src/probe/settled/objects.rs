//! The objects of Nomad's API, with only the fields that the rules read.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_job::JobName;
use rehearse_jobspec::types::Constraint;
use rehearse_nomad::client::types::{
    AllocStub, ClientStatus, JobStatus, Node as NodeInfo, TaskStatus, UpdateStrategy,
};
use serde::Deserialize;
use serde_json::Value;

use crate::probe::health::{self, AllocationCheckStatus, AllocationHealth};

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Presence {
    #[default]
    Registered,
    /// It has left an allocation or a service behind.
    Purged,
    /// The run has submitted it, and not stopped it.
    Missing,
}

/// A job from Nomad's API, as the rules of `expect "settled"` read it.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct SettledProbeJob {
    #[serde(rename = "ID")]
    pub id: String,
    #[serde(rename = "ParentID")]
    pub parent_id: String,
    pub namespace: String,
    #[serde(rename = "Type")]
    pub scheduler: Scheduler,
    pub status: JobStatus,
    pub stop: bool,
    pub version: u64,
    pub create_index: u64,
    pub datacenters: Vec<String>,
    pub node_pool: String,
    pub periodic: Option<Value>,
    pub parameterized_job: Option<Value>,
    pub constraints: Vec<Constraint>,
    pub task_groups: Vec<Group>,
    #[serde(skip)]
    pub presence: Presence,
    /// The groups for which its summary counts an allocation that has ended. Garbage collection keeps that count.
    #[serde(skip)]
    pub groups_with_ended: BTreeSet<String>,
    /// All its fields.
    #[serde(skip)]
    pub whole: Value,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Scheduler {
    #[default]
    Service,
    System,
    Batch,
    Sysbatch,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Group {
    pub name: String,
    pub count: usize,
    pub update: Option<UpdateStrategy>,
    pub reschedule_policy: ReschedulePolicy,
    pub disconnect: Value,
    pub constraints: Vec<Constraint>,
    pub services: Vec<Service>,
    pub volumes: BTreeMap<String, Value>,
    pub tasks: Vec<Task>,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct ReschedulePolicy {
    pub attempts: u32,
    pub unlimited: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Task {
    pub name: String,
    pub driver: String,
    pub lifecycle: Option<Lifecycle>,
    pub constraints: Vec<Constraint>,
    pub services: Vec<Service>,
    pub resources: Value,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Lifecycle {
    pub hook: String,
    pub sidecar: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Service {
    pub provider: String,
    pub checks: Vec<Check>,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Check {
    pub name: String,
    pub on_update: String,
}

/// A node from Nomad's API, as the rules of `expect "settled"` read it.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct SettledProbeNode {
    #[serde(flatten)]
    pub info: NodeInfo,
    pub node_resources: Value,
    pub reserved_resources: Value,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Alloc {
    #[serde(flatten)]
    pub stub: AllocStub,
    /// Lists lack it, so it is only read for a live allocation that is unknown, or of an older version.
    #[serde(skip)]
    pub deployment_id: Option<String>,
    /// Its group in its own version of the job, if that was read with it.
    #[serde(skip)]
    pub own_group: Option<Group>,
    pub next_allocation: String,
    #[serde(rename = "FollowupEvalID")]
    pub followup_eval_id: String,
    pub desired_transition: Value,
    pub allocated_resources: Allocated,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Allocated {
    pub tasks: BTreeMap<String, Value>,
    pub task_lifecycles: BTreeMap<String, Lifecycle>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(default)]
pub(super) struct Registration {
    #[serde(rename = "Namespace")]
    pub namespace: String,
    #[serde(rename = "JobID")]
    pub job_id: String,
    #[serde(rename = "AllocID")]
    pub alloc_id: String,
    #[serde(rename = "NodeID")]
    pub node_id: String,
}

impl std::ops::Deref for Alloc {
    type Target = AllocStub;

    fn deref(&self) -> &AllocStub {
        &self.stub
    }
}

impl Registration {
    pub fn job(&self) -> JobName {
        JobName::new(&self.namespace, &self.job_id)
    }
}

impl Group {
    /// Returns the services that an allocation should have now.
    pub fn services_of<'g>(&'g self, alloc: &'g Alloc) -> impl Iterator<Item = &'g Service> {
        let running = self.tasks.iter().filter(|task| alloc.runs_task(&task.name));
        self.services
            .iter()
            .chain(running.flat_map(|task| &task.services))
    }
}

impl Alloc {
    pub fn job(&self) -> JobName {
        JobName::new(&self.namespace, &self.job_id)
    }

    pub fn group_in<'a>(&'a self, job: &'a SettledProbeJob) -> Option<&'a Group> {
        let mut groups = self.own_group.iter().chain(&job.task_groups);
        groups.find(|group| group.name == self.task_group)
    }

    pub fn judge(&self, job: &SettledProbeJob, checks: &AllocationCheckStatus) -> AllocationHealth {
        let tasks = self.group_in(job).map_or(&[][..], |group| &group.tasks);
        let is_main = |name: &str| {
            tasks
                .iter()
                .any(|task| task.name == name && task.lifecycle.is_none())
        };
        let is_batch = matches!(job.scheduler, Scheduler::Batch | Scheduler::Sysbatch);
        health::judge(self, is_main, is_batch, checks)
    }

    pub fn runs_task(&self, name: &str) -> bool {
        let task = self.task_states.get(name);
        task.is_some_and(|task| task.state == TaskStatus::Running)
    }

    /// Returns whether a crash, a lost node or a drain has ended it, and not a change of its job.
    pub fn awaits_replacement(&self) -> bool {
        self.next_allocation.is_empty()
            && (self.client_status == ClientStatus::Lost
                || self.desired_transition["Migrate"] == true
                || !self.is_told_to_stop())
    }

    /// Returns whether its client has not reported an end.
    pub fn is_live(&self) -> bool {
        matches!(
            self.client_status,
            ClientStatus::Pending | ClientStatus::Running | ClientStatus::Unknown
        )
    }

    pub fn is_canary(&self) -> bool {
        self.deployment_status
            .as_ref()
            .is_some_and(|status| status.canary)
    }

    pub fn health(&self) -> Option<bool> {
        self.deployment_status.as_ref()?.healthy
    }

    /// Returns whether it is unhealthy, although its tasks run and none has had any trouble.
    pub fn is_wrongly_unhealthy(&self) -> bool {
        self.is_running()
            && self.health() == Some(false)
            && self
                .task_states
                .values()
                .all(|task| task.restarts == 0 && !task.failed)
    }

    /// Nomad keeps only the last ten events of a task.
    pub fn has_started(&self) -> bool {
        self.client_status == ClientStatus::Running
            || self.has_event("Started")
            || self.has_event("Terminated")
    }

    pub fn has_event(&self, event_type: &str) -> bool {
        let mut events = self.task_states.values().flat_map(|task| &task.events);
        events.any(|event| event.event_type == event_type)
    }

    /// Returns what `nomad job status` and `nomad alloc status` would say about it.
    pub fn describe(&self) -> String {
        let mut text = format!(
            "{:.8} `{}` version {} on `{}`: {}, desired {}",
            self.id,
            self.name,
            self.job_version,
            self.node_name,
            self.client_status,
            self.desired_status
        );
        if !self.desired_description.is_empty() {
            text += &format!(" ({})", self.desired_description);
        }
        if self.is_canary() {
            text += ", canary";
        }
        if let Some(is_healthy) = self.health() {
            text += if is_healthy {
                ", healthy"
            } else {
                ", unhealthy"
            };
        }
        if !self.next_allocation.is_empty() {
            text += &format!(", replaced by {:.8}", self.next_allocation);
        }
        if !self.followup_eval_id.is_empty() {
            text += &format!(", follow-up evaluation {:.8}", self.followup_eval_id);
        }
        for (name, task) in &self.task_states {
            let events = task.events.iter().map(|event| &event.event_type);
            text += &format!("; `{name}`: {}", rehearse_nomad::lists::joined(events));
        }
        text
    }
}

impl SettledProbeJob {
    /// Returns whether it has no allocations of its own, but only launches other jobs.
    pub fn is_parent(&self) -> bool {
        self.parent_id.is_empty() && (self.periodic.is_some() || self.parameterized_job.is_some())
    }

    pub fn absent(JobName { namespace, id }: JobName, presence: Presence) -> Self {
        let parent = ["/periodic-", "/dispatch-"]
            .iter()
            .find_map(|mark| id.split_once(mark));
        Self {
            parent_id: parent.map_or("", |(parent, _)| parent).to_owned(),
            id,
            namespace,
            presence,
            ..Self::default()
        }
    }

    pub fn name(&self) -> JobName {
        JobName::new(&self.namespace, &self.id)
    }

    /// Returns the name under which it was submitted.
    pub fn root(&self) -> JobName {
        match self.parent_id.as_str() {
            "" => self.name(),
            parent => JobName::new(&self.namespace, parent),
        }
    }

    /// Returns the groups that should have allocations.
    pub fn wanted_groups(&self) -> &[Group] {
        if self.stop || self.is_parent() {
            &[]
        } else {
            &self.task_groups
        }
    }

    pub fn is_per_node(&self) -> bool {
        matches!(self.scheduler, Scheduler::System | Scheduler::Sysbatch)
    }

    /// Returns whether an object with this namespace and job ID is its own.
    pub fn owns(&self, namespace: &str, id: &str) -> bool {
        id == self.id && JobName::new(namespace, id) == self.name()
    }
}
