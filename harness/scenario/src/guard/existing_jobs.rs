//! What runs on a cluster at one moment, in all namespaces.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_job::JobName;
use rehearse_nomad::client::types::{AllocStub, Deployment, Job, JobStatus, NodeStub};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::lists::first_few;
use rehearse_nomad::owner::now_secs;
use rehearse_nomad::spec::AgentName;
use serde::de::DeserializeOwned;

/// A task that has been restarted this often, and whose allocation has changed within so many seconds, keeps crashing.
const CRASHES: (u64, u64) = (2, 120);
/// How many jobs a sentence names.
const NAMES_MAX: usize = 12;

/// Joins the first items with commas, and counts the rest.
pub fn listed(items: impl IntoIterator<Item = impl ToString>) -> String {
    first_few(NAMES_MAX, items)
}

/// Returns the state of a node, e.g. `ready and eligible`.
pub(super) fn node_state(node: &NodeStub) -> String {
    format!("{} and {}", node.status, node.scheduling_eligibility)
}

#[derive(Clone, Default)]
pub struct CountedJob {
    pub job: Job,
    /// Their nodes have the names of the agents.
    pub allocations: Vec<AllocStub>,
    pub(super) is_being_deployed: bool,
}

impl CountedJob {
    pub fn running(&self) -> impl Iterator<Item = &AllocStub> {
        self.allocations.iter().filter(|alloc| alloc.is_running())
    }

    /// Returns the allocations that run, or are about to.
    pub fn placed(&self) -> impl Iterator<Item = &AllocStub> {
        self.allocations
            .iter()
            .filter(|alloc| !alloc.is_told_to_stop() && alloc.client_status.is_active())
    }

    /// Returns the agents that have such an allocation.
    pub fn nodes(&self) -> BTreeSet<AgentName> {
        let names = self.placed().map(|alloc| alloc.node_name.clone());
        names.map(AgentName).collect()
    }

    /// Counts the instances that run on other nodes than these. One and its replacement count once.
    pub(super) fn instances_outside(&self, nodes: &BTreeSet<AgentName>) -> usize {
        let mut instances = BTreeSet::new();
        for alloc in self.running() {
            if !nodes.contains(&AgentName(alloc.node_name.clone())) {
                instances.insert((&alloc.name, self.is_system().then_some(&alloc.node_name)));
            }
        }
        instances.len()
    }

    pub(super) fn instances(&self) -> usize {
        self.instances_outside(&BTreeSet::new())
    }

    pub fn is_system(&self) -> bool {
        self.job.job_type == "system"
    }

    pub fn is_batch(&self) -> bool {
        ["batch", "sysbatch"].contains(&self.job.job_type.as_str())
    }

    pub(super) fn keeps_crashing(&self) -> bool {
        self.running().any(|alloc| {
            let changed = alloc.modify_time.unsigned_abs() / 1_000_000_000;
            changed + CRASHES.1 > now_secs()
                && alloc
                    .task_states
                    .values()
                    .any(|task| task.restarts >= CRASHES.0)
        })
    }
}

/// The jobs of a cluster at one moment, in all namespaces, with the state of its nodes and the number of its Raft
/// voters.
#[derive(Clone, Default)]
pub struct ExistingJobs {
    pub jobs: BTreeMap<JobName, CountedJob>,
    /// The state of each agent's node, e.g. `ready and eligible`.
    pub(super) nodes: BTreeMap<AgentName, String>,
    pub(super) voters: usize,
}

async fn list<T: DeserializeOwned>(
    api: &Api,
    path: &str,
    query: Query,
) -> Result<Vec<T>, ApiError> {
    api.get_list(path, &query.param("namespace", "*")).await
}

impl ExistingJobs {
    /// Records the jobs that are not dead, the nodes and the servers.
    pub async fn take(api: &Api) -> Result<Self, ApiError> {
        let mut existing_jobs = Self::whole(api).await?;
        existing_jobs
            .jobs
            .retain(|_, counted| counted.job.status != JobStatus::Dead);
        Ok(existing_jobs)
    }

    pub(super) async fn whole(api: &Api) -> Result<Self, ApiError> {
        let mut existing_jobs = Self::of_jobs(api, true).await?;
        for deployment in list::<Deployment>(api, "deployments", Query::default()).await? {
            let name = JobName::new(&deployment.namespace, &deployment.job_id);
            if let Some(job) = existing_jobs.jobs.get_mut(&name) {
                // The first deployment of a job stops no allocation.
                job.is_being_deployed |=
                    deployment.job_version > 0 && !deployment.status.is_terminal();
            }
        }
        for node in api.nodes().await? {
            let state = node_state(&node);
            existing_jobs.nodes.insert(AgentName(node.name), state);
        }
        let peers = api.raft_configuration().await?.servers;
        existing_jobs.voters = peers.iter().filter(|peer| peer.voter).count();
        Ok(existing_jobs)
    }

    /// Reads only jobs and allocations. The states of the tasks would be most of the answer.
    pub(super) async fn of_jobs(api: &Api, with_tasks: bool) -> Result<Self, ApiError> {
        let query = Query::default().param("task_states", with_tasks.to_string());
        // These are read first, so that an owner's change is seen no later than its effect.
        let allocations = list::<AllocStub>(api, "allocations", query).await?;
        let mut existing_jobs = Self::default();
        for job in list::<Job>(api, "jobs", Query::default()).await? {
            let name = JobName::new(&job.namespace, &job.id);
            existing_jobs.jobs.entry(name).or_default().job = job;
        }
        for allocation in allocations {
            let name = JobName::new(&allocation.namespace, &allocation.job_id);
            if let Some(job) = existing_jobs.jobs.get_mut(&name) {
                job.allocations.push(allocation);
            }
        }
        Ok(existing_jobs)
    }
}
