//! The scheduler's state as plain data. The types have only the fields of Nomad's API that the rules read.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;
use rehearse_jobspec::types::Constraint;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::adapt::json::text;
use crate::nomad::types::{AllocStub, Deployment, Evaluation, Node as NodeInfo, UpdateStrategy};
use crate::nomad::{Api, ApiError, Query, segment};

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct View {
    /// The jobs to judge. Deployments, evaluations and registrations are only theirs.
    pub jobs: Vec<Job>,
    pub nodes: Vec<Node>,
    /// Also the live ones of all other jobs, because they take resources.
    pub allocations: Vec<Alloc>,
    pub deployments: Vec<Deployment>,
    pub evaluations: Vec<Eval>,
    pub registrations: Vec<Registration>,
    /// The names of the clients whose allocations do not count.
    pub faulty: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Job {
    #[serde(rename = "ID")]
    pub id: String,
    #[serde(rename = "ParentID")]
    pub parent_id: String,
    pub namespace: String,
    #[serde(rename = "Type")]
    pub scheduler: Scheduler,
    pub status: String,
    pub stop: bool,
    pub version: u64,
    pub create_index: u64,
    pub datacenters: Vec<String>,
    pub node_pool: String,
    pub periodic: Option<Value>,
    pub parameterized_job: Option<Value>,
    pub constraints: Vec<Constraint>,
    pub task_groups: Vec<Group>,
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
    pub disconnect: Value,
    pub constraints: Vec<Constraint>,
    pub services: Vec<Service>,
    pub volumes: BTreeMap<String, Value>,
    pub tasks: Vec<Task>,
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
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Node {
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
    pub namespace: String,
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

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Eval {
    #[serde(flatten)]
    pub info: Evaluation,
    pub wait: u64,
    pub wait_until: String,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct Registration {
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

impl Alloc {
    /// Returns whether its client has not reported an end.
    pub fn is_live(&self) -> bool {
        matches!(
            self.client_status.as_str(),
            "pending" | "running" | "unknown"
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
            text += &format!("; `{name}`: {}", crate::lists::joined(events));
        }
        text
    }
}

impl Job {
    /// Returns whether it has no allocations of its own, but only launches other jobs.
    pub fn is_parent(&self) -> bool {
        self.parent_id.is_empty() && (self.periodic.is_some() || self.parameterized_job.is_some())
    }

    /// Returns the ID under which it was submitted.
    pub fn root(&self) -> &str {
        if self.parent_id.is_empty() {
            &self.id
        } else {
            &self.parent_id
        }
    }
}

impl Eval {
    /// Returns whether it waits for a retry, a reschedule delay, or for the end of `disconnect.lost_after`.
    pub fn is_delayed(&self) -> bool {
        // Go writes the year 1 for a time that is not set.
        self.wait > 0 || !self.wait_until.is_empty() && !self.wait_until.starts_with("0001-")
    }
}

impl View {
    /// Nomad has no read across tables, so the result is consistent only if a second one equals it.
    /// `is_judged` gets the ID under which a job was submitted.
    pub async fn read(
        api: &Api,
        is_judged: &(impl Fn(&str) -> bool + Sync),
    ) -> Result<Self, ApiError> {
        let mut stubs: Vec<Value> = get(api, "jobs").await?;
        stubs.retain(|stub| match text(stub, "ParentID") {
            "" => is_judged(text(stub, "ID")),
            parent => is_judged(parent),
        });
        let jobs: Vec<Job> = get_each(api, "job", &stubs, "").await?;
        let ids = BTreeSet::from_iter(jobs.iter().map(|job| job.id.clone()));
        let listed: Vec<Value> = get(api, "nodes").await?;
        let mut nodes: Vec<Node> = get_each(api, "node", &listed, "").await?;
        for node in &mut nodes {
            // On a live cluster, only the list has the agents' names.
            if let Some(stub) = listed.iter().find(|stub| stub["ID"] == node.info.id) {
                text(stub, "Name").clone_into(&mut node.info.name);
            }
            // Heartbeats change these, and so does the timer of a disconnected node.
            (node.info.status_updated_at, node.info.modify_index) = (0, 0);
            node.info.events.clear();
        }
        let with_resources = Query::default().param("resources", "true");
        let mut allocations: Vec<Alloc> = api
            .in_namespace("*")
            .get_pages("allocations", &with_resources)
            .await?;
        allocations.retain(|alloc| alloc.is_live() || ids.contains(&alloc.job_id));
        allocations.sort_by_key(|alloc| alloc.create_index);
        let mut deployments = api.deployments().await?;
        deployments.retain(|deployment| ids.contains(&deployment.job_id));
        let mut evaluations = get_each::<Vec<Eval>>(api, "job", &stubs, "/evaluations")
            .await?
            .concat();
        evaluations.sort_by_key(|eval| eval.info.create_index);
        Ok(Self {
            registrations: get_each::<Vec<_>>(api, "job", &stubs, "/services")
                .await?
                .concat(),
            faulty: BTreeSet::new(),
            jobs,
            nodes,
            allocations,
            deployments,
            evaluations,
        })
    }

    /// Leaves out the ended allocations of a purged job with the same ID.
    pub fn allocations_of<'v>(&'v self, job: &'v Job) -> impl Iterator<Item = &'v Alloc> + Clone {
        self.allocations.iter().filter(|alloc| {
            alloc.job_id == job.id
                && alloc.namespace == job.namespace
                && (alloc.is_live() || alloc.create_index >= job.create_index)
        })
    }

    pub fn evaluations_of<'v>(&'v self, job: &'v Job) -> impl Iterator<Item = &'v Eval> {
        self.evaluations
            .iter()
            .filter(|eval| eval.info.job_id == job.id)
    }

    pub fn registrations_of<'v>(&'v self, job: &'v Job) -> impl Iterator<Item = &'v Registration> {
        self.registrations
            .iter()
            .filter(|service| service.job_id == job.id)
    }

    /// Returns the latest deployment of a job's current version.
    pub fn deployment_of(&self, job: &Job) -> Option<&Deployment> {
        let own = self.deployments.iter().filter(|deployment| {
            deployment.job_id == job.id
                && deployment.job_version == job.version
                && deployment.create_index >= job.create_index
        });
        own.max_by_key(|deployment| deployment.create_index)
    }

    /// Returns whether the servers know that they have lost contact with a live allocation. Those of a system job can
    /// keep their last status.
    pub fn is_unknown(&self, alloc: &Alloc) -> bool {
        let is_away = self
            .node_of(alloc)
            .is_some_and(|node| node.info.status == "disconnected");
        alloc.client_status == "unknown" || alloc.is_live() && is_away
    }

    pub fn node_of(&self, alloc: &Alloc) -> Option<&Node> {
        self.nodes.iter().find(|node| node.info.id == alloc.node_id)
    }
}

async fn get<T: DeserializeOwned + Default>(api: &Api, path: &str) -> Result<T, ApiError> {
    let reply = api.get::<Option<T>>(path, &Query::default()).await?;
    Ok(reply.value.unwrap_or_default())
}

/// Reads `KIND/ID` and `suffix` for each stub. An object that was garbage collected meanwhile is left out.
async fn get_each<T: DeserializeOwned + Default>(
    api: &Api,
    kind: &str,
    stubs: &[Value],
    suffix: &str,
) -> Result<Vec<T>, ApiError> {
    const AT_ONCE: usize = 8;
    let mut objects = Vec::new();
    for chunk in stubs.chunks(AT_ONCE) {
        let reads = chunk.iter().map(|stub| async move {
            match get(
                api,
                &format!("{kind}/{}{suffix}", segment(text(stub, "ID"))),
            )
            .await
            {
                Err(error) if error.status() == Some(404) => Ok(None),
                object => object.map(Some),
            }
        });
        objects.extend(try_join_all(reads).await?.into_iter().flatten());
    }
    Ok(objects)
}
