//! The scheduler's state at one moment, as plain data.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_job::JobName;
use rehearse_nomad::client::cause::{self, AllocationFailureReason};
use rehearse_nomad::client::types::{
    ClientStatus, Deployment, DeploymentStatus, Eligibility, EvalStatus, Evaluation, NodeStatus,
};
use serde::Deserialize;

use super::objects::{Alloc, Group, Presence, Registration, SettledProbeJob, SettledProbeNode};
use crate::probe::health::{AllocationCheckStatus, AllocationHealth};

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct View {
    /// The jobs to judge. Deployments, evaluations and registrations are only theirs.
    pub jobs: Vec<SettledProbeJob>,
    pub nodes: Vec<SettledProbeNode>,
    /// Also the live ones of all other jobs, because they take resources.
    pub allocations: Vec<Alloc>,
    /// The allocations that the servers no longer list, as they were last seen. No rule counts them.
    #[serde(skip)]
    pub removed: Vec<Alloc>,
    pub deployments: Vec<Deployment>,
    pub evaluations: Vec<Evaluation>,
    pub registrations: Vec<Registration>,
    /// The names of the clients whose allocations do not count.
    pub faulty: BTreeSet<String>,
    /// By the ID of a running allocation.
    #[serde(skip)]
    pub checks: BTreeMap<String, AllocationCheckStatus>,
    /// By a system job, its group and the ID of a node that lacks it. The nodes that are not listed are filtered.
    #[serde(skip)]
    pub fits: BTreeMap<(JobName, String, String), Fit>,
}

/// What Nomad's scheduler says about a node.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fit {
    Room,
    Exhausted,
    Filtered,
}

impl View {
    pub fn registered_jobs(&self) -> usize {
        let jobs = self.jobs.iter();
        jobs.filter(|job| job.presence == Presence::Registered)
            .count()
    }

    /// Leaves out the ended allocations of a purged job with the same ID.
    pub fn allocations_of<'v>(
        &'v self,
        job: &'v SettledProbeJob,
    ) -> impl Iterator<Item = &'v Alloc> + Clone {
        self.allocations.iter().filter(|alloc| {
            job.owns(&alloc.namespace, &alloc.job_id)
                && (alloc.is_live() || alloc.create_index >= job.create_index)
        })
    }

    pub fn allocations_in<'v>(
        &'v self,
        job: &'v SettledProbeJob,
        group: &'v Group,
    ) -> impl Iterator<Item = &'v Alloc> + Clone {
        self.allocations_of(job)
            .filter(|alloc| alloc.task_group == group.name)
    }

    pub fn removed_of<'v>(&'v self, job: &'v SettledProbeJob) -> impl Iterator<Item = &'v Alloc> {
        let removed = self.removed.iter();
        removed.filter(|alloc| job.owns(&alloc.namespace, &alloc.job_id))
    }

    /// Returns whether a task of a group has ever started. If none of its allocations was seen, the job's summary tells.
    pub fn has_run(&self, job: &SettledProbeJob, group: &str) -> bool {
        let known = self.allocations_of(job).chain(self.removed_of(job));
        let known = Vec::from_iter(known.filter(|alloc| alloc.task_group == group));
        if known.is_empty() {
            return job.groups_with_ended.contains(group);
        }
        known.into_iter().any(Alloc::has_started)
    }

    /// Returns what Nomad says about a job's allocations that do not work and were not replaced, or are missing.
    pub fn reasons(&self, job: &SettledProbeJob) -> Vec<AllocationFailureReason> {
        let last = self
            .allocations_of(job)
            .filter(|alloc| alloc.next_allocation.is_empty());
        let allocations = Vec::from_iter(last.map(|alloc| &alloc.stub));
        cause::explain(&allocations, &Vec::from_iter(self.evaluations_of(job)))
    }

    pub fn evaluations_of<'v>(
        &'v self,
        job: &'v SettledProbeJob,
    ) -> impl Iterator<Item = &'v Evaluation> {
        self.evaluations
            .iter()
            .filter(|eval| job.owns(&eval.namespace, &eval.job_id))
    }

    pub fn registrations_of<'v>(
        &'v self,
        job: &'v SettledProbeJob,
    ) -> impl Iterator<Item = &'v Registration> {
        self.registrations
            .iter()
            .filter(|service| job.owns(&service.namespace, &service.job_id))
    }

    /// Returns the latest deployment of a job's current version.
    pub fn deployment_of(&self, job: &SettledProbeJob) -> Option<&Deployment> {
        let own = self.deployments.iter().filter(|listed| {
            job.presence == Presence::Registered
                && job.owns(&listed.namespace, &listed.job_id)
                && listed.job_version == job.version
                && listed.create_index >= job.create_index
        });
        own.max_by_key(|deployment| deployment.create_index)
    }

    /// Returns whether the servers know that they have lost contact with a live allocation. Those of a system job can
    /// keep their last status.
    pub fn is_unknown(&self, alloc: &Alloc) -> bool {
        let is_away = self
            .node_of(alloc)
            .is_some_and(|node| node.info.status == NodeStatus::Disconnected);
        alloc.client_status == ClientStatus::Unknown || alloc.is_live() && is_away
    }

    /// Returns whether an allocation belongs to the deployment of its job's current version. The version alone does not
    /// tell, because Nomad gives the current one to an allocation that it marks as unknown.
    pub fn is_of_deployment(&self, job: &SettledProbeJob, alloc: &Alloc) -> bool {
        self.deployment_of(job)
            .is_some_and(|deployment| match &alloc.deployment_id {
                Some(id) => *id == deployment.id,
                None => alloc.job_version == job.version,
            })
    }

    /// Returns whether an allocation runs, as far as the servers know, and should.
    pub fn runs(&self, alloc: &Alloc) -> bool {
        alloc.is_running() && !self.is_unknown(alloc)
    }

    pub fn health(&self, job: &SettledProbeJob, alloc: &Alloc) -> AllocationHealth {
        alloc.judge(
            job,
            self.checks
                .get(&alloc.id)
                .unwrap_or(&AllocationCheckStatus::Pass),
        )
    }

    pub fn is_blocked(&self, job: &SettledProbeJob) -> bool {
        self.evaluations_of(job)
            .any(|eval| eval.status == EvalStatus::Blocked)
    }

    pub fn has_failed_to_place(&self, job: &SettledProbeJob, group: &Group) -> bool {
        self.evaluations_of(job)
            .any(|eval| eval.failed_tg_allocs.contains_key(&group.name))
    }

    /// Returns whether the deployment of a system job has failed for a true reason.
    pub fn has_failed_rightly(&self, job: &SettledProbeJob) -> bool {
        job.is_per_node()
            && self
                .deployment_of(job)
                .is_some_and(|deployment| deployment.status == DeploymentStatus::Failed)
            && !self.allocations_of(job).any(Alloc::is_wrongly_unhealthy)
    }

    pub fn node_of(&self, alloc: &Alloc) -> Option<&SettledProbeNode> {
        self.nodes.iter().find(|node| node.info.id == alloc.node_id)
    }

    pub fn takes_work(&self, node: &SettledProbeNode) -> bool {
        let info = &node.info;
        info.status == NodeStatus::Ready
            && info.scheduling_eligibility == Eligibility::Eligible
            && !self.faulty.contains(&info.name)
    }

    /// Returns the nodes that take work, but do not run the current version of a system job's group.
    pub fn uncovered<'v>(
        &'v self,
        job: &'v SettledProbeJob,
        group: &'v Group,
    ) -> impl Iterator<Item = &'v SettledProbeNode> + use<'v> {
        let current = self
            .allocations_in(job, group)
            .filter(|alloc| self.runs(alloc) && alloc.job_version == job.version);
        let covered = BTreeSet::from_iter(current.map(|alloc| &alloc.node_id));
        self.nodes.iter().filter(move |node| {
            group.count > 0 && self.takes_work(node) && !covered.contains(&node.info.id)
        })
    }

    pub fn fit(&self, job: &SettledProbeJob, group: &Group, node: &SettledProbeNode) -> Fit {
        let key = (job.name(), group.name.clone(), node.info.id.clone());
        self.fits.get(&key).copied().unwrap_or(Fit::Filtered)
    }
}
