//! Compares the wanted state of a service or batch job with the current one, for each group.
//!
//! This only decides *what* happens (stop, place, update in place, replace), not on which node. The
//! order of the steps is that of Nomad's reconciler. Scenarios can observe their interaction, e.g. of
//! canaries, limits and failed deployments.

mod group;
mod unseen;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    AllocClientStatus, AllocDesiredStatus, Allocation, Deployment, DeploymentStatus, Job, JobType,
    NodeStatus, TaskGroup,
};
use rehearse_jobspec::version;
use rehearse_tools::plant::{self, Plant};
use semver::Version;

use self::group::GroupPlan;
use self::unseen::is_unreachable;
use super::reschedule::{self, Due};
use super::rollout::Rollout;
use super::{DesiredUpdates, names};
use crate::state::State;

/// Nomad's descriptions for stopped allocations (`scheduler/util.go`).
pub(super) const NOT_NEEDED: &str = "alloc not needed due to job update";
/// See [`NOT_NEEDED`].
pub(super) const MIGRATING: &str = "alloc is being migrated";
/// See [`NOT_NEEDED`].
pub(super) const UPDATING: &str = "alloc is being updated due to job update";
/// See [`NOT_NEEDED`].
pub(super) const LOST: &str = "alloc is lost since its node is down";
/// See [`NOT_NEEDED`].
pub(super) const RESCHEDULED: &str = "alloc was rescheduled because it failed";
/// See [`NOT_NEEDED`].
pub(super) const TAINTED: &str = "alloc not needed as node is tainted";

/// An allocation to stop.
#[derive(Clone, Debug)]
pub(super) struct Stop {
    pub(super) alloc: Arc<Allocation>,
    pub(super) description: &'static str,
    pub(super) lost: bool,
}

/// An allocation to place.
#[derive(Clone, Debug)]
pub(super) struct Placement {
    pub(super) name: String,
    pub(super) group: String,
    /// The allocation that it replaces.
    pub(super) previous: Option<Arc<Allocation>>,
    /// The allocation that is stopped if this one gets a node (a destructive update).
    pub(super) replaces: Option<Arc<Allocation>>,
    /// Whether it replaces a failed or unknown allocation, which counts for the `reschedule` policy.
    pub(super) reschedule: bool,
    pub(super) canary: bool,
    /// Whether to use the version of the previous allocation. This is so while canaries wait for their promotion.
    pub(super) keep_version: bool,
}

/// How a running allocation must change for the current version of the job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UpdateKind {
    /// It already runs this version.
    None,
    /// It can be updated in place.
    InPlace,
    /// It must be replaced.
    Destructive,
}

/// All decisions for a job.
#[derive(Debug, Default)]
pub(super) struct Decisions {
    pub(super) stops: Vec<Stop>,
    pub(super) placements: Vec<Placement>,
    pub(super) in_place: Vec<Arc<Allocation>>,
    /// Allocations that were unknown and are kept, because their client has reconnected.
    pub(super) reconnected: Vec<Arc<Allocation>>,
    /// Allocations that become unknown, with the description, and the time when they will be lost, if any.
    pub(super) unknown: Vec<(Arc<Allocation>, &'static str, Option<Nanos>)>,
    /// Failed or unknown allocations that will be replaced later, with the time.
    pub(super) later: Vec<(Arc<Allocation>, Nanos)>,
    /// A new deployment, or the current one with a new group or description.
    pub(super) deployment: Option<Deployment>,
    pub(super) deployment_updates: Vec<(String, DeploymentStatus, String)>,
    pub(super) desired: BTreeMap<String, DesiredUpdates>,
}

/// The input of the reconciler.
pub(super) struct Reconciler<'a> {
    pub(super) state: &'a State,
    /// The job; `None` if it was purged.
    pub(super) job: Option<&'a Job>,
    pub(super) eval_id: &'a str,
    pub(super) now: Nanos,
    /// Determines how an allocation of an older version must change.
    pub(super) change: &'a dyn Fn(&Allocation, &TaskGroup) -> UpdateKind,
}

type Allocs = Vec<Arc<Allocation>>;

/// The allocations of a group by their state.
#[derive(Default)]
struct SortedAllocs {
    untainted: Allocs,
    migrate: Allocs,
    lost: Allocs,
    reschedule: Allocs,
    later: Vec<(Arc<Allocation>, Nanos)>,
    /// Newly unknown allocations, with the time when they will be lost, if any.
    disconnecting: Vec<(Arc<Allocation>, Option<Nanos>)>,
    /// Unknown allocations, including the new ones, that are not replaced now.
    unknown: Allocs,
    /// Unknown allocations, including the new ones, that are replaced now.
    unknown_due: Allocs,
    /// Allocations whose client has reconnected.
    reconnecting: Allocs,
}

impl Reconciler<'_> {
    fn is_batch(&self) -> bool {
        self.job.is_some_and(|job| job.job_type == JobType::Batch)
    }

    /// Returns the decisions for the whole job.
    pub(super) fn decide(&self, allocs: &[Arc<Allocation>], rollout: &mut Rollout) -> Decisions {
        let mut decisions = Decisions::default();
        decisions.deployment_updates.append(&mut rollout.ended);
        let mut groups: BTreeSet<&str> = allocs.iter().map(|a| a.task_group.as_str()).collect();
        let stopped = self.job.is_none_or(|job| job.stop);
        if !stopped {
            groups.extend(
                self.job
                    .iter()
                    .flat_map(|job| &job.task_groups)
                    .map(|g| g.name.as_str()),
            );
        }
        let mut complete = true;
        for name in groups {
            let own: Allocs = allocs
                .iter()
                .filter(|a| a.task_group == name)
                .cloned()
                .collect();
            let group = self
                .job
                .and_then(|job| job.task_groups.iter().find(|g| g.name == name));
            match group.filter(|_| !stopped) {
                None => self.stop_group(name, own, rollout, &mut decisions),
                Some(group) => {
                    complete &= self.reconcile_group(group, &own, rollout, &mut decisions)
                }
            }
        }
        rollout.finish(complete && !stopped, &mut decisions);
        decisions
    }

    /// Stops the allocations of a group that is no longer wanted.
    fn stop_group(&self, name: &str, own: Allocs, rollout: &Rollout, decisions: &mut Decisions) {
        let sorted = self.sort(own, rollout.current());
        let desired = decisions.desired.entry(name.to_owned()).or_default();
        let mut stop = |allocs: Allocs, description, lost| {
            for alloc in allocs {
                desired.stop += 1;
                decisions.stops.push(Stop {
                    alloc,
                    description,
                    lost,
                });
            }
        };
        let running = |allocs: Allocs| -> Allocs {
            allocs
                .into_iter()
                .filter(|a| !a.client_status.is_terminal())
                .collect()
        };
        stop(running(sorted.untainted), NOT_NEEDED, false);
        stop(sorted.migrate, NOT_NEEDED, false);
        stop(sorted.lost, LOST, true);
        stop(sorted.reconnecting, NOT_NEEDED, false);
        stop(sorted.unknown, NOT_NEEDED, false);
        stop(sorted.unknown_due, NOT_NEEDED, false);
    }

    /// Decides for a group. Returns whether its part of the deployment is complete.
    fn reconcile_group(
        &self,
        group: &TaskGroup,
        own: &[Arc<Allocation>],
        rollout: &mut Rollout,
        decisions: &mut Decisions,
    ) -> bool {
        let job = self.job.expect("only called for a job that exists");
        let mut plan = GroupPlan::new(job, group, rollout);
        let mut sorted = self.sort_and_reconnect(&mut plan, own, rollout, decisions);
        let waiting: BTreeSet<String> = sorted.later.iter().map(|(a, _)| a.id.clone()).collect();
        let canaries = plan.split_canaries(&sorted.untainted, rollout);
        let mut names = plan.name_index(&sorted);
        plan.compute_stops(&mut sorted, &canaries, &mut names);

        // Only allocations that were not stopped are updated. Canaries get their names before other new allocations.
        let (destructive, in_place) = self.find_updates(&mut plan, &sorted.untainted);
        if plan.is_canarying() {
            let ids: BTreeSet<&str> = canaries.iter().map(|a| a.id.as_str()).collect();
            sorted.untainted.retain(|a| !ids.contains(a.id.as_str()));
        }
        let requires_canaries = plan.requires_canaries(&destructive, &canaries);
        if requires_canaries {
            plan.place_canaries(&destructive, &canaries, &mut names);
        }

        // New allocations use up `max_parallel` first. Replacements get the rest.
        let limit = plan.limit(&sorted.untainted, &destructive, rollout);
        let placements = plan.find_placements(&sorted, &mut names);
        plan.count_total(&placements, &destructive, &in_place);
        let pending = placements.len() + destructive.len() + in_place.len();
        let moved = sorted.migrate.len() + sorted.reschedule.len();
        let limit = plan.accept_placements(placements, &sorted, limit, rollout);
        plan.replace(&destructive, limit);
        plan.migrate(&sorted.migrate);

        let had_running = own.iter().any(|a| is_version(a, job));
        let updating = !destructive.is_empty() || !in_place.is_empty();
        plan.add_to_deployment(rollout, had_running, updating);
        let complete = pending + moved + waiting.len() == 0 && !requires_canaries;
        let complete = complete && rollout.group_is_healthy(&group.name);
        decisions.in_place.extend(in_place);
        decisions.later.append(&mut sorted.later);
        plan.add_to(decisions);
        complete
    }

    /// Sorts the allocations of a group, and decides about old canaries and nodes without contact. This comes first,
    /// because it changes which allocations count as running.
    fn sort_and_reconnect(
        &self,
        plan: &mut GroupPlan<'_>,
        own: &[Arc<Allocation>],
        rollout: &Rollout,
        decisions: &mut Decisions,
    ) -> SortedAllocs {
        let mut sorted = self.sort(own.to_vec(), rollout.current());
        plan.stop_unneeded_canaries(&mut sorted, rollout);
        let reconnected = decisions.reconnected.len();
        plan.reconcile_reconnecting(self.state, &mut sorted, decisions);
        plan.desired.reconnect = decisions.reconnected.len() - reconnected;
        plan.desired.disconnect = sorted.disconnecting.len();
        plan.desired.reschedule_later = sorted.later.len();
        plan.keep_or_replace_unknown(&mut sorted, decisions);
        sorted
    }

    /// Returns the allocations that must be replaced, and those that can be updated in place.
    fn find_updates(
        &self,
        plan: &mut GroupPlan<'_>,
        running: &[Arc<Allocation>],
    ) -> (Allocs, Allocs) {
        let mut destructive = Allocs::new();
        let mut in_place = Allocs::new();
        for alloc in running {
            match self.change_of(alloc, plan.group) {
                UpdateKind::None => plan.desired.ignore += 1,
                UpdateKind::InPlace => in_place.push(Arc::clone(alloc)),
                UpdateKind::Destructive => destructive.push(Arc::clone(alloc)),
            }
        }
        destructive.sort_by_key(|a| names::index_of(&a.name));
        plan.desired.in_place_update = in_place.len();
        (destructive, in_place)
    }

    fn change_of(&self, alloc: &Allocation, group: &TaskGroup) -> UpdateKind {
        let job = self.job.expect("only called for a job that exists");
        if is_version(alloc, job) {
            return UpdateKind::None;
        }
        // A failed allocation that waits to be rescheduled is replaced immediately if the job changes,
        // regardless of its node.
        let node = self.state.nodes.get(&alloc.node_id);
        let is_unreachable_node = node.is_none_or(|node| is_unreachable(node));
        if is_unreachable_node && !alloc.client_status.is_terminal() {
            return UpdateKind::None;
        }
        (self.change)(alloc, group)
    }

    /// Sorts the allocations of a group. Those that have ended and were replaced are omitted.
    fn sort(&self, own: Allocs, current: Option<&Deployment>) -> SortedAllocs {
        let mut sorted = SortedAllocs::default();
        for alloc in own {
            if self.no_longer_counts(&alloc) {
                continue;
            }
            if alloc.desired_status != AllocDesiredStatus::Run {
                // It belongs to a batch job, and succeeded before it was stopped.
                sorted.untainted.push(alloc);
                continue;
            }
            let node = self.state.nodes.get(&alloc.node_id);
            let is_reachable =
                node.is_some_and(|node| !is_unreachable(node)) || plant::is(Plant::LostNodeKept);
            if !alloc.client_status.is_terminal() {
                if !is_reachable {
                    let may_reconnect = node.is_some_and(|n| n.status == NodeStatus::Disconnected);
                    self.sort_disconnected(alloc, may_reconnect, &mut sorted);
                    continue;
                }
                if alloc.client_status == AllocClientStatus::Unknown {
                    // Its client has not reported the state yet.
                    sorted.unknown.push(alloc);
                    continue;
                }
                if alloc.unknown_since > 0 {
                    sorted.reconnecting.push(alloc);
                    continue;
                }
                if alloc.desired_transition.migrate == Some(true) {
                    sorted.migrate.push(alloc);
                    continue;
                }
            }
            match self.due(&alloc, current) {
                Due::Now => sorted.reschedule.push(alloc),
                Due::At(at) => {
                    sorted.later.push((Arc::clone(&alloc), at));
                    sorted.untainted.push(alloc);
                }
                Due::Never => sorted.untainted.push(alloc),
            }
        }
        sorted
    }

    /// Returns whether an allocation no longer counts for its group.
    fn no_longer_counts(&self, alloc: &Allocation) -> bool {
        let ended = alloc.client_status.is_terminal();
        if ended && !alloc.next_allocation.is_empty() {
            return true;
        }
        let stopped = alloc.desired_status != AllocDesiredStatus::Run;
        if self.is_batch() {
            let succeeded = alloc.client_status == AllocClientStatus::Complete
                && alloc.task_states.values().all(|task| !task.failed);
            let old = self.job.is_some_and(|job| !is_version(alloc, job)) && alloc.is_terminal();
            // An allocation that was drained and must not be placed again counts as if it were running.
            // Before 2.0.4, the next evaluation places it again anyway.
            if stopped && !old && is_drained_for_good(alloc) {
                return version::followed() < Version::new(2, 0, 4);
            }
            return old || stopped && !succeeded || alloc.client_status == AllocClientStatus::Lost;
        }
        stopped
            || matches!(
                alloc.client_status,
                AllocClientStatus::Complete | AllocClientStatus::Lost
            )
    }

    fn due(&self, alloc: &Allocation, current: Option<&Deployment>) -> Due {
        let transition = &alloc.desired_transition;
        if alloc.client_status == AllocClientStatus::Failed
            && transition.force_reschedule == Some(true)
        {
            return Due::Now;
        }
        // In a deployment, the deployment watcher decides when a failed allocation can be replaced.
        let is_in_active_deployment =
            current.is_some_and(|d| d.status.is_active() && d.id == alloc.deployment_id);
        if is_in_active_deployment && transition.reschedule != Some(true) {
            return Due::Never;
        }
        reschedule::due(alloc, self.eval_id, self.now)
    }
}

/// Returns whether an allocation runs the current version of the job.
pub(super) fn is_version(alloc: &Allocation, job: &Job) -> bool {
    alloc
        .job
        .as_ref()
        .is_some_and(|own| own.version == job.version && own.create_index == job.create_index)
}

/// Returns whether a drain has permanently ended an allocation of a batch job.
fn is_drained_for_good(alloc: &Allocation) -> bool {
    alloc.desired_transition.migrate_disable_placement == Some(true)
}
