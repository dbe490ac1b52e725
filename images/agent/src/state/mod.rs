//! The replicated state of the servers. It consists of simple tables, which only `apply` changes by
//! applying log entries ([`Command`]).
//!
//! The scheduler, blocking queries and Raft snapshots read a consistent [`Arc`] of the [`State`]. Drop it before you
//! wait: while somebody holds it, the next entry has to copy all tables, though not the objects in them.

mod apply;
mod archive;
mod command;
mod evals;

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    AclPolicy, AclRole, AclToken, Allocation, Deployment, EvalStatus, Evaluation, Job,
    JobSubmission, Namespace, Node, RootKey, ScalingEvent, ServiceInstance, Variable,
};
use serde::{Deserialize, Serialize};

pub(crate) use archive::{ArchiveError, ArchiveMeta, is_of_nomad, pack, unpack, unwrap, wrap};
pub(crate) use command::{Applied, Command, DrainChange, Plan};
pub(crate) use evals::Evals;

/// Nomad's tables. List replies and blocking queries contain the index of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Table {
    Nodes,
    Jobs,
    Evals,
    Allocs,
    Deployments,
    AclTokens,
    AclPolicies,
    AclRoles,
    Namespaces,
    Variables,
    Services,
    RootKeys,
    Autopilot,
    SchedulerConfig,
}

/// All replicated tables.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct State {
    /// The index of the last applied entry, as in the API.
    pub index: u64,
    /// The difference between `index` and Raft's own index, after a snapshot with higher indexes was
    /// restored.
    #[serde(default)]
    pub index_shift: u64,
    /// The number of restored snapshots. When it changes, blocking queries return.
    #[serde(default)]
    pub restores: u64,
    /// The last index at which each table changed.
    pub table_index: BTreeMap<Table, u64>,
    /// By node ID.
    pub nodes: BTreeMap<String, Arc<Node>>,
    /// The current version of each job. Stopped jobs are included until they are purged.
    pub jobs: BTreeMap<String, Arc<Job>>,
    /// The versions of each job, newest first. Nomad stores 6.
    pub job_versions: BTreeMap<String, Vec<Arc<Job>>>,
    /// The sources of the versions of each job, newest first, as far as they were submitted. Nomad
    /// stores 6.
    #[serde(default)]
    pub job_submissions: BTreeMap<String, Vec<Arc<JobSubmission>>>,
    /// The last start of each periodic job. Its registration counts as one.
    #[serde(default)]
    pub periodic_launches: BTreeMap<String, Nanos>,
    /// The scaling events of each job's groups, newest first. Nomad stores 20.
    #[serde(default)]
    pub scaling_events: BTreeMap<String, BTreeMap<String, Vec<ScalingEvent>>>,
    /// By evaluation ID.
    pub evals: Evals,
    /// By allocation ID.
    pub allocs: BTreeMap<String, Arc<Allocation>>,
    /// By deployment ID.
    pub deployments: BTreeMap<String, Arc<Deployment>>,
    /// By accessor ID.
    pub acl_tokens: BTreeMap<String, Arc<AclToken>>,
    /// By name.
    pub acl_policies: BTreeMap<String, Arc<AclPolicy>>,
    /// By ID.
    #[serde(default)]
    pub acl_roles: BTreeMap<String, Arc<AclRole>>,
    /// By name. `default` exists without being stored, until it is changed.
    #[serde(default)]
    pub namespaces: BTreeMap<String, Arc<Namespace>>,
    /// By namespace and path, like `jobs`.
    #[serde(default)]
    pub variables: BTreeMap<String, Arc<Variable>>,
    /// By the ID of the instance.
    #[serde(default)]
    pub services: BTreeMap<String, Arc<ServiceInstance>>,
    /// The root keys, oldest first.
    #[serde(default)]
    pub root_keys: Vec<RootKey>,
    /// The index of the ACL bootstrap; 0 before it.
    pub acl_bootstrap_index: u64,
    /// Autopilot's configuration in Nomad's JSON, after a leader has stored it.
    pub autopilot: Option<serde_json::Value>,
    /// The scheduler's configuration in Nomad's JSON, after a leader has stored it.
    pub scheduler_config: Option<serde_json::Value>,
}

impl State {
    /// Returns the key of a job in `jobs` and `job_versions`. It is a text, so that the tables can be
    /// stored as JSON.
    pub(crate) fn job_key(namespace: &str, id: &str) -> String {
        format!("{namespace}\u{0}{id}")
    }

    pub(crate) fn namespace(&self, name: &str) -> Option<Arc<Namespace>> {
        let stored = self.namespaces.get(name).cloned();
        stored.or_else(|| (name == "default").then(|| Arc::new(Namespace::of_the_start())))
    }

    pub(crate) fn all_namespaces(&self) -> Vec<Arc<Namespace>> {
        let mut all = self.namespaces.clone();
        all.entry("default".to_owned())
            .or_insert_with(|| Arc::new(Namespace::of_the_start()));
        all.into_values().collect()
    }

    /// Returns the current version of a job.
    pub(crate) fn job(&self, namespace: &str, id: &str) -> Option<&Arc<Job>> {
        self.jobs.get(&Self::job_key(namespace, id))
    }

    /// Returns all stored versions of a job, newest first.
    pub(crate) fn versions_of(&self, namespace: &str, id: &str) -> &[Arc<Job>] {
        self.job_versions
            .get(&Self::job_key(namespace, id))
            .map_or(&[], Vec::as_slice)
    }

    /// Returns the source of a version of a job, if it was submitted.
    pub(crate) fn submission_of(
        &self,
        namespace: &str,
        id: &str,
        version: u64,
    ) -> Option<&Arc<JobSubmission>> {
        let submissions = self.job_submissions.get(&Self::job_key(namespace, id))?;
        submissions
            .iter()
            .find(|submissions| submissions.version == version)
    }

    /// Returns the jobs that a periodic or parameterized job has started.
    pub(crate) fn children_of<'a>(&'a self, job: &'a Job) -> impl Iterator<Item = &'a Arc<Job>> {
        let parent = job.is_periodic() || job.is_parameterized();
        let jobs = parent.then(|| self.jobs.values()).into_iter().flatten();
        jobs.filter(move |child| child.parent_id == job.id && child.namespace == job.namespace)
    }

    /// Returns the allocations of a job, including terminal ones.
    pub(crate) fn allocs_of_job<'a>(
        &'a self,
        namespace: &'a str,
        id: &'a str,
    ) -> impl Iterator<Item = &'a Arc<Allocation>> {
        self.allocs
            .values()
            .filter(move |a| a.job_id == id && a.namespace == namespace)
    }

    /// Returns the allocations of a node, including terminal ones.
    pub(crate) fn allocs_of_node<'a>(
        &'a self,
        node_id: &'a str,
    ) -> impl Iterator<Item = &'a Arc<Allocation>> {
        self.allocs.values().filter(move |a| a.node_id == node_id)
    }

    /// Returns the deployments of a job, newest first.
    pub(crate) fn deployments_of_job(&self, namespace: &str, id: &str) -> Vec<Arc<Deployment>> {
        let mut found: Vec<_> = self
            .deployments
            .values()
            .filter(|d| d.job_id == id && d.namespace == namespace)
            .cloned()
            .collect();
        found.sort_by_key(|d| std::cmp::Reverse(d.create_index));
        found
    }

    /// Returns the evaluations of a job with this status.
    pub(crate) fn evals_of_job<'a>(
        &'a self,
        namespace: &'a str,
        id: &'a str,
        status: EvalStatus,
    ) -> impl Iterator<Item = &'a Arc<Evaluation>> {
        let of_job = self.evals.of_job(namespace, id);
        of_job.filter(move |eval| eval.status == status)
    }

    /// Returns the last index at which `table` changed, at least 1 (Nomad's clients treat 0 as 1).
    pub(crate) fn index_of(&self, table: Table) -> u64 {
        self.table_index.get(&table).copied().unwrap_or(1).max(1)
    }
}
