//! The deployment of a job during one run of the scheduler: the current one, or one that the run creates.

use std::collections::BTreeSet;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    Allocation, Deployment, DeploymentState, DeploymentStatus, Job, TaskGroup,
};

use super::ids::EvalRng;
use super::reconcile::Decisions;
use crate::state::State;

pub(super) const RUNNING: &str = "Deployment is running";
pub(super) const NEEDS_PROMOTION: &str = "Deployment is running but requires manual promotion";
pub(super) const AUTO_PROMOTION: &str = "Deployment is running pending automatic promotion";
pub(super) const SUCCESSFUL: &str = "Deployment completed successfully";
pub(super) const NEWER_JOB: &str = "Cancelled due to newer version of job";
pub(super) const STOPPED_JOB: &str = "Cancelled because job is stopped";

/// The deployment of a job during one run of the scheduler.
pub(super) struct Rollout {
    /// The deployment of the current job version, unless it succeeded or was cancelled.
    current: Option<Deployment>,
    /// The newest deployment, if it does not belong to the current version.
    older: Option<Deployment>,
    /// The deployment that this run creates.
    new: Option<Deployment>,
    template: Deployment,
    /// Deployments that end because the job changed or was stopped. Found at the start.
    pub(super) ended: Vec<(String, DeploymentStatus, String)>,
}

impl Rollout {
    /// Finds the job's deployment. Ends it if it belongs to another version.
    pub(super) fn new(
        state: &State,
        namespace: &str,
        job_id: &str,
        job: Option<&Job>,
        now: Nanos,
        rng: &mut EvalRng,
    ) -> Self {
        let newest = state
            .deployments_of_job(namespace, job_id)
            .into_iter()
            .next();
        let mut newest = newest.map(|d| Deployment::clone(&d));
        let mut ended = Vec::new();
        if let Some(found) = &mut newest {
            let reason = match job {
                Some(job) if !job.stop => (!is_for_version(found, job)).then_some(NEWER_JOB),
                _ => Some(STOPPED_JOB),
            };
            if let Some(reason) = reason.filter(|_| found.status.is_active()) {
                ended.push((
                    found.id.clone(),
                    DeploymentStatus::Cancelled,
                    reason.to_owned(),
                ));
                found.status = DeploymentStatus::Cancelled;
            }
        }
        let is_current = |d: &Deployment| {
            job.is_some_and(|job| !job.stop && is_for_version(d, job))
                && matches!(
                    d.status,
                    DeploymentStatus::Running | DeploymentStatus::Paused | DeploymentStatus::Failed
                )
        };
        let (current, older) = match newest {
            Some(d) if is_current(&d) => (Some(d), None),
            other => (None, other),
        };
        Self {
            current,
            older,
            new: None,
            template: new_deployment(namespace, job_id, job, now, rng),
            ended,
        }
    }

    /// Returns the deployment of the current version. It may be running, paused or failed.
    pub(super) fn current(&self) -> Option<&Deployment> {
        self.current.as_ref()
    }

    /// Returns the deployment for allocations of the current version.
    pub(super) fn active(&self) -> Option<&Deployment> {
        let current = self.current.as_ref().filter(|d| d.status.is_active());
        current.or(self.new.as_ref())
    }

    /// Returns the deployment for evaluations: that of this run, or the job's last one, even if it has ended.
    pub(super) fn newest(&self) -> Option<&Deployment> {
        let known = self.current.as_ref().or(self.older.as_ref());
        self.new.as_ref().or(known)
    }

    /// Returns the ID of the deployment for a group's allocations; empty if there is none.
    pub(super) fn id_for(&self, group: &str) -> String {
        // Only `new` contains groups that this run adds.
        let new = self
            .new
            .as_ref()
            .filter(|d| d.task_groups.contains_key(group));
        let found = new.or_else(|| self.active().filter(|d| d.task_groups.contains_key(group)));
        found.map(|d| d.id.clone()).unwrap_or_default()
    }

    pub(super) fn is_paused(&self) -> bool {
        self.current()
            .is_some_and(|d| d.status == DeploymentStatus::Paused)
    }

    pub(super) fn has_failed(&self) -> bool {
        self.current()
            .is_some_and(|d| d.status == DeploymentStatus::Failed)
    }

    /// Returns whether an allocation belongs to the current deployment, and that has failed.
    pub(super) fn is_in_failed_deployment(&self, alloc: &Allocation) -> bool {
        self.has_failed() && self.current().is_some_and(|d| d.id == alloc.deployment_id)
    }

    /// Returns the group's part of the current deployment, or a new one. The flag says whether it existed.
    pub(super) fn group_state(&self, group: &TaskGroup) -> (DeploymentState, bool) {
        let existing = self.current().and_then(|d| d.task_groups.get(&group.name));
        if let Some(found) = existing {
            return (found.clone(), true);
        }
        (new_group_state(group), false)
    }

    /// Returns the canaries that the current deployment placed in a group.
    pub(super) fn current_canaries(&self, group: &str) -> BTreeSet<String> {
        canaries(self.current(), group)
    }

    /// Returns canaries that are no longer needed.
    pub(super) fn unneeded_canaries(&self, group: &str) -> BTreeSet<String> {
        let not_promoted = |d: &&Deployment| {
            let found = d.task_groups.get(group);
            found.is_some_and(|state| !state.promoted)
        };
        let mut unneeded = BTreeSet::new();
        if self.has_failed() {
            unneeded.extend(canaries(self.current().filter(not_promoted), group));
        }
        let ended = self.older.as_ref().filter(|d| {
            matches!(
                d.status,
                DeploymentStatus::Failed | DeploymentStatus::Cancelled
            )
        });
        unneeded.extend(canaries(ended.filter(not_promoted), group));
        unneeded
    }

    /// Adds a group to the deployment that this run creates.
    pub(super) fn add_group(&mut self, group: &str, state: DeploymentState) {
        let base = self.current.as_ref().filter(|d| d.status.is_active());
        let template = &self.template;
        let new = self
            .new
            .get_or_insert_with(|| base.unwrap_or(template).clone());
        new.task_groups.insert(group.to_owned(), state);
    }

    /// Returns whether all allocations in the group's part of the deployment are healthy, and its
    /// canaries are promoted. Also returns true if the group has no part.
    pub(super) fn group_is_healthy(&self, group: &str) -> bool {
        let state = self.current().and_then(|d| d.task_groups.get(group));
        state.is_none_or(|state| {
            let wanted = state.desired_total.max(state.desired_canaries);
            state.healthy_allocs >= wanted && (state.desired_canaries == 0 || state.promoted)
        })
    }

    /// Adds the changes of the deployment to the decisions.
    pub(super) fn finish(&mut self, complete: bool, decisions: &mut Decisions) {
        if let Some(new) = &mut self.new {
            update_description(new);
            decisions.deployment = Some(new.clone());
            return;
        }
        let running = self
            .current()
            .filter(|d| d.status == DeploymentStatus::Running);
        if let Some(current) = running.filter(|_| complete) {
            decisions.deployment_updates.push((
                current.id.clone(),
                DeploymentStatus::Successful,
                SUCCESSFUL.to_owned(),
            ));
        }
    }
}

/// Returns a group's part of a new deployment.
pub(super) fn new_group_state(group: &TaskGroup) -> DeploymentState {
    let mut fresh = DeploymentState::default();
    if let Some(update) = &group.update {
        fresh.auto_revert = update.auto_revert;
        fresh.auto_promote = update.auto_promote;
        fresh.progress_deadline = update.progress_deadline;
    }
    fresh
}

/// Sets the description of a running deployment. Returns whether it waits for a promotion.
pub(super) fn update_description(deployment: &mut Deployment) -> bool {
    let waits = |s: &&DeploymentState| s.desired_canaries > 0 && !s.promoted;
    let mut waiting = deployment.task_groups.values().filter(waits).peekable();
    let needs_promotion = waiting.peek().is_some();
    let text = match needs_promotion {
        false => RUNNING,
        true if waiting.all(|s| s.auto_promote) => AUTO_PROMOTION,
        true => NEEDS_PROMOTION,
    };
    text.clone_into(&mut deployment.status_description);
    needs_promotion
}

pub(super) fn is_for_version(deployment: &Deployment, job: &Job) -> bool {
    deployment.job_version == job.version && deployment.job_create_index == job.create_index
}

fn canaries(deployment: Option<&Deployment>, group: &str) -> BTreeSet<String> {
    deployment
        .and_then(|d| d.task_groups.get(group))
        .into_iter()
        .flat_map(|state| state.placed_canaries.iter().cloned())
        .collect()
}

/// Returns a deployment of the job's current version, without groups.
pub(super) fn new_deployment(
    namespace: &str,
    job_id: &str,
    job: Option<&Job>,
    now: Nanos,
    rng: &mut EvalRng,
) -> Deployment {
    Deployment {
        id: rng.uuid(),
        namespace: namespace.to_owned(),
        job_id: job_id.to_owned(),
        job_version: job.map_or(0, |j| j.version),
        job_modify_index: job.map_or(0, |j| j.modify_index),
        job_spec_modify_index: job.map_or(0, |j| j.job_modify_index),
        job_create_index: job.map_or(0, |j| j.create_index),
        status: DeploymentStatus::Running,
        create_time: now,
        ..Deployment::default()
    }
}
