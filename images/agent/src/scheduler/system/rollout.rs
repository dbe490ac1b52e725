//! Rolls out changed system jobs with deployments, as Nomad does since 1.11.0.
//!
//! There are two differences from deployments of services. The number of allocations is only known
//! after they are placed. And `canary` is a percentage of the allocations to replace.
//!
//! A failed deployment blocks those of later versions. As long as it is the job's newest one, later
//! versions get no deployment, and each evaluation replaces at most `max_parallel` allocations. This is
//! the behaviour of Nomad 1.11.0 to 2.0.5.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rehearse_jobspec::types::{
    Allocation, Deployment, DeploymentState, DeploymentStatus, Job, Node, TaskGroup,
};

use super::super::rollout::{
    NEWER_JOB, STOPPED_JOB, SUCCESSFUL, is_for_version, new_deployment, new_group_state,
    update_description,
};
use super::super::{diff, feasible};
use super::{NodePlacement, Run, is_version};
use crate::scheduler::reconcile::{LOST, NOT_NEEDED, TAINTED, UPDATING};

type Allocs = Vec<Arc<Allocation>>;

/// The deployment during an evaluation.
#[derive(Default)]
struct Rollout {
    /// The newest deployment, unless it succeeded or this evaluation cancelled it.
    current: Option<Deployment>,
    /// The version whose deployment has ended.
    ended_version: Option<u64>,
    ended: Vec<(String, DeploymentStatus, String)>,
}

/// The numbers for a group.
#[derive(Default)]
struct GroupCounts {
    /// Allocations that run or can be placed.
    total: usize,
    /// Allocations of older versions that must be replaced.
    outdated: usize,
    /// Running canaries.
    canaries: usize,
    /// How many more allocations may be replaced now.
    limit: usize,
    /// Allocations that this evaluation replaces with canaries: the old one, and the ID of the new one.
    replaced: Vec<(Arc<Allocation>, String)>,
}

/// Running allocations that are wanted.
#[derive(Default)]
struct SortedAllocs {
    kept: Allocs,
    changed: Allocs,
}

impl Rollout {
    /// Finds the job's newest deployment. Cancels it if it belongs to another version.
    fn new(run: &Run<'_>, job: Option<&Job>) -> Self {
        let (namespace, id) = (&run.eval.namespace, &run.eval.job_id);
        let newest = run.state.deployments_of_job(namespace, id);
        let Some(newest) = newest.into_iter().next() else {
            return Self::default();
        };
        let reason = match job {
            Some(job) => (!is_for_version(&newest, job)).then_some(NEWER_JOB),
            None => Some(STOPPED_JOB),
        };
        let mut rollout = Self::default();
        match reason.filter(|_| newest.status.is_active()) {
            Some(reason) => {
                let ended = (
                    newest.id.clone(),
                    DeploymentStatus::Cancelled,
                    reason.to_owned(),
                );
                rollout.ended.push(ended);
                rollout.ended_version = Some(newest.job_version);
            }
            None if newest.status == DeploymentStatus::Successful => {
                rollout.ended_version = Some(newest.job_version);
            }
            None => rollout.current = Some(Deployment::clone(&newest)),
        }
        rollout
    }

    /// Creates a deployment for the job's version, unless there is or was one.
    fn create_deployment(&mut self, run: &mut Run<'_>, job: &Job) {
        if self.current.is_some() || self.ended_version == Some(job.version) {
            return;
        }
        let deployed = |group: &&TaskGroup| {
            let update = group.update.as_ref();
            group.count > 0 && update.is_some_and(|update| update.max_parallel > 0)
        };
        let groups = job.task_groups.iter().filter(deployed);
        let groups: BTreeMap<String, DeploymentState> = groups
            .map(|group| (group.name.clone(), new_group_state(group)))
            .collect();
        if !groups.is_empty() {
            let rng = &mut run.placer.rng;
            let blank = new_deployment(&job.namespace, &job.id, Some(job), run.now, rng);
            self.current = Some(Deployment {
                task_groups: groups,
                ..blank
            });
        }
    }

    /// Returns the deployment's ID for new allocations; empty if no deployment is active.
    fn active_id(&self) -> String {
        let active = self.current.as_ref().filter(|d| d.status.is_active());
        active.map(|d| d.id.clone()).unwrap_or_default()
    }

    /// Returns whether allocations that replace older ones of a group are canaries.
    fn wants_canaries(&self, group: &TaskGroup) -> bool {
        let has_canaries = group.update.as_ref().is_some_and(|u| u.canary > 0);
        has_canaries
            && self.current.as_ref().is_some_and(|current| {
                let state = current.task_groups.get(&group.name);
                state.is_some_and(|state| !state.promoted)
            })
    }
}

impl Run<'_> {
    /// Cancels the deployment of a stopped job.
    pub(super) fn cancel_deployment(&mut self) {
        self.plan.deployment_updates = Rollout::new(self, None).ended;
    }

    /// Updates all nodes to the job's current version, as far as the deployment allows.
    pub(super) fn roll_out(&mut self, job: &Arc<Job>, allocs: &[Arc<Allocation>]) {
        let (nodes, available) = feasible::ready_nodes(self.state, job);
        let sorted = self.sort(job, allocs, &nodes);
        let mut rollout = Rollout::new(self, Some(job));
        if sorted.kept.is_empty() && is_first_of_version(job, allocs, &sorted.changed, &nodes) {
            rollout.create_deployment(self, job);
        }
        let changed = self.update_all_in_place(job, sorted.changed, &rollout);
        let in_place: BTreeSet<_> = self.plan.placements.iter().map(|a| a.id.clone()).collect();
        let mut counts = count_allocs(job, &sorted.kept, &changed, &rollout);
        for alloc in &self.plan.placements {
            if let Some(group_counts) = counts.get_mut(&alloc.task_group) {
                group_counts.total += 1;
            }
        }
        for alloc in &changed {
            self.replace(job, alloc, &nodes, &available, &rollout, &mut counts);
        }
        let remaining = allocs
            .iter()
            .filter(|a| !a.is_terminal() || in_place.contains(&a.id));
        let present: BTreeSet<(&str, &str)> = remaining
            .map(|a| (a.node_id.as_str(), a.task_group.as_str()))
            .collect();
        for node in &nodes {
            for group in job.task_groups.iter().filter(|group| group.count > 0) {
                if present.contains(&(node.id.as_str(), group.name.as_str())) {
                    continue;
                }
                let before = allocs
                    .iter()
                    .filter(|a| a.node_id == node.id && a.task_group == group.name);
                let previous = before.max_by_key(|a| a.create_index).map(|a| a.id.clone());
                let placement = NodePlacement {
                    node,
                    previous: previous.unwrap_or_default(),
                    deployment_id: rollout.active_id(),
                    canary: false,
                };
                if self.place(job, group, placement, &available).is_some() {
                    counts.entry(group.name.clone()).or_default().total += 1;
                }
            }
        }
        self.finish_deployment(job, rollout, counts);
    }

    /// Stops allocations that are not wanted, and sorts the others.
    fn sort(&mut self, job: &Job, allocs: &[Arc<Allocation>], ready: &[Arc<Node>]) -> SortedAllocs {
        let mut sorted = SortedAllocs::default();
        for alloc in allocs.iter().filter(|a| !a.client_status.is_terminal()) {
            let gone = self.is_unreachable(alloc);
            if !gone && alloc.is_terminal() {
                continue;
            }
            let group = job.task_groups.iter().find(|g| g.name == alloc.task_group);
            let is_wanted = group.is_some_and(|group| group.count > 0);
            let node = self.state.nodes.get(&alloc.node_id);
            let is_in_scope = node.is_some_and(|node| feasible::is_in_scope(node, job));
            let is_ready = ready.iter().any(|node| node.id == alloc.node_id);
            let is_current = is_version(alloc, job);
            let updates = self.desired.entry(alloc.task_group.clone()).or_default();
            if gone {
                updates.stop += 1;
                self.stop(alloc, LOST, true);
            } else if is_wanted && alloc.desired_transition.migrate == Some(true) {
                updates.migrate += 1;
                self.stop(alloc, TAINTED, false);
            } else if !is_wanted || !is_in_scope || !is_ready && !is_current {
                updates.stop += 1;
                self.stop(alloc, NOT_NEEDED, false);
            } else if is_current {
                updates.ignore += 1;
                sorted.kept.push(Arc::clone(alloc));
            } else {
                sorted.changed.push(Arc::clone(alloc));
            }
        }
        sorted
    }

    /// Updates allocations in place where possible. Returns the others.
    fn update_all_in_place(&mut self, job: &Job, changed: Allocs, rollout: &Rollout) -> Allocs {
        let deployment = rollout.current.as_ref().map(|d| d.id.clone());
        let deployment = deployment.unwrap_or_default();
        let mut others = Vec::new();
        for alloc in changed {
            let group = job.task_groups.iter().find(|g| g.name == alloc.task_group);
            let fits = group.filter(|group| {
                let old = alloc.job.as_ref();
                old.is_some_and(|old| !diff::is_destructive(old, job, &group.name))
                    && self.placer.fits_in_place(&alloc, job, group)
            });
            let Some(group) = fits else {
                others.push(alloc);
                continue;
            };
            let updates = self.desired.entry(group.name.clone()).or_default();
            updates.in_place_update += 1;
            self.update_in_place(&alloc, job, group, &deployment);
        }
        others
    }

    /// Replaces an allocation of an older version, if its group's limit allows that.
    fn replace(
        &mut self,
        job: &Arc<Job>,
        alloc: &Arc<Allocation>,
        nodes: &[Arc<Node>],
        available: &BTreeMap<String, i64>,
        rollout: &Rollout,
        counts: &mut BTreeMap<String, GroupCounts>,
    ) {
        let group = job.task_groups.iter().find(|g| g.name == alloc.task_group);
        let node = nodes.iter().find(|node| node.id == alloc.node_id);
        let (Some(group), Some(node)) = (group, node) else {
            return;
        };
        let group_counts = counts.entry(group.name.clone()).or_default();
        let updates = self.desired.entry(group.name.clone()).or_default();
        if group_counts.limit == 0 {
            updates.ignore += 1;
            return;
        }
        updates.destructive_update += 1;
        // The number of canaries is only known after all of them are placed.
        let canary = rollout.wants_canaries(group);
        group_counts.limit -= usize::from(!canary);
        self.stop(alloc, UPDATING, false);
        let placement = NodePlacement {
            node,
            previous: alloc.id.clone(),
            deployment_id: rollout.active_id(),
            canary,
        };
        match self.place(job, group, placement, available) {
            Some(id) if canary => group_counts.replaced.push((Arc::clone(alloc), id)),
            Some(_) => {}
            None => {
                group_counts.total -= 1;
                group_counts.outdated -= 1;
            }
        }
    }

    /// Updates the deployment with the results of the evaluation.
    fn finish_deployment(
        &mut self,
        job: &Job,
        mut rollout: Rollout,
        counts: BTreeMap<String, GroupCounts>,
    ) {
        let mut complete = true;
        for (name, group_counts) in counts {
            // `job plan` reports all allocations of the group as placed.
            self.desired.entry(name.clone()).or_default().place = group_counts.total;
            let group = job.task_groups.iter().find(|group| group.name == name);
            let update = group.and_then(|group| group.update.as_ref());
            let current = rollout.current.as_mut();
            let state = current.and_then(|current| current.task_groups.get_mut(&name));
            let (Some(update), Some(state)) = (update, state) else {
                continue;
            };
            if group_counts.total == 0 {
                continue;
            }
            let count = |n: usize| i64::try_from(n).unwrap_or(i64::MAX);
            state.desired_total = count(group_counts.total);
            let is_canarying = update.canary > 0
                && !state.promoted
                && job.version > 0
                && group_counts.outdated > 0;
            if is_canarying {
                let replaceable = count(group_counts.outdated + group_counts.canaries);
                let wanted = (update.canary.saturating_mul(replaceable) + 99) / 100;
                state.desired_canaries = wanted.min(update.max_parallel);
                let room = usize::try_from(state.desired_canaries).unwrap_or(0);
                let room = room.saturating_sub(group_counts.canaries);
                self.remove_surplus_canaries(group_counts.replaced.get(room..).unwrap_or_default());
            }
            complete &= !is_canarying && state.healthy_allocs >= state.desired_total;
        }
        self.plan.deployment_updates = rollout.ended;
        let Some(mut current) = rollout.current else {
            return;
        };
        self.deployment_id.clone_from(&current.id);
        if !current.status.is_active() {
            return;
        }
        let waits = current.status == DeploymentStatus::Running && update_description(&mut current);
        if complete && !waits {
            let id = current.id.clone();
            let ended = (id, DeploymentStatus::Successful, SUCCESSFUL.to_owned());
            self.plan.deployment_updates.push(ended);
        }
        let stored = self.state.deployments.get(&current.id);
        if stored.is_none_or(|stored| **stored != current) {
            self.plan.deployment = Some(current);
        }
    }

    /// Removes unnecessary canaries. The allocations that they would have replaced keep running.
    fn remove_surplus_canaries(&mut self, surplus: &[(Arc<Allocation>, String)]) {
        for (old, new) in surplus {
            self.plan.stops.retain(|stop| stop.id != old.id);
            if let Some(at) = self.plan.placements.iter().position(|a| a.id == *new) {
                let placed = self.plan.placements.remove(at);
                self.placer.usage.remove(&placed);
            }
            self.placer.usage.add(Arc::clone(old));
            let updates = self.desired.entry(old.task_group.clone()).or_default();
            updates.destructive_update -= 1;
            updates.ignore += 1;
        }
    }
}

/// Returns whether there is a node that never had an allocation of the job's version. Otherwise, only
/// ended allocations are placed again, which needs no deployment.
fn is_first_of_version(
    job: &Job,
    allocs: &[Arc<Allocation>],
    changed: &[Arc<Allocation>],
    nodes: &[Arc<Node>],
) -> bool {
    let seen_nodes: BTreeSet<&str> = allocs
        .iter()
        .filter(|alloc| is_version(alloc, job))
        .map(|alloc| alloc.node_id.as_str())
        .collect();
    !changed.is_empty()
        || nodes
            .iter()
            .any(|node| !seen_nodes.contains(node.id.as_str()))
}

/// Counts the allocations before any are placed, and determines how many may be replaced now.
fn count_allocs(
    job: &Job,
    kept: &[Arc<Allocation>],
    changed: &[Arc<Allocation>],
    rollout: &Rollout,
) -> BTreeMap<String, GroupCounts> {
    let parallel_limit = |max_parallel: i64| usize::try_from(max_parallel).ok().filter(|n| *n > 0);
    let job_limit = job
        .update
        .as_ref()
        .and_then(|u| parallel_limit(u.max_parallel));
    let mut counts = BTreeMap::new();
    for group in &job.task_groups {
        let own = |allocs: &[Arc<Allocation>]| -> Allocs {
            let own = allocs.iter().filter(|a| a.task_group == group.name);
            own.cloned().collect()
        };
        let (kept, outdated) = (own(kept), own(changed).len());
        let is_canary =
            |a: &&Arc<Allocation>| a.deployment_status.as_ref().is_some_and(|s| s.canary);
        // Allocations with unknown health count towards the limit.
        let undecided = kept.iter().filter(|alloc| {
            let health = alloc.deployment_status.as_ref().and_then(|s| s.healthy);
            let current = rollout.current.as_ref();
            health.is_none() && current.is_some_and(|d| d.id == alloc.deployment_id)
        });
        let group_limit = group
            .update
            .as_ref()
            .and_then(|u| parallel_limit(u.max_parallel));
        let limit = group_limit.or(job_limit).unwrap_or(changed.len());
        let group_counts = GroupCounts {
            total: kept.len() + outdated,
            outdated,
            canaries: kept.iter().filter(is_canary).count(),
            limit: limit.saturating_sub(undecided.count()),
            replaced: Vec::new(),
        };
        counts.insert(group.name.clone(), group_counts);
    }
    counts
}
