//! Decides which allocations of a group are stopped, placed and replaced.

use std::collections::BTreeSet;
use std::sync::Arc;

use rehearse_jobspec::types::{
    AllocDesiredStatus, Allocation, DeploymentState, Job, JobType, TaskGroup,
};
use rehearse_jobspec::version;
use rehearse_tools::plant::{self, Plant};
use semver::Version;

use super::{
    Allocs, Decisions, LOST, MIGRATING, NOT_NEEDED, Placement, RESCHEDULED, SortedAllocs, Stop,
    is_drained_for_good,
};
use crate::scheduler::DesiredUpdates;
use crate::scheduler::names::{self, NameIndex};
use crate::scheduler::rollout::Rollout;

/// The decisions for a group.
pub(super) struct GroupPlan<'a> {
    pub(super) job: &'a Job,
    pub(super) group: &'a TaskGroup,
    /// The group's part of the deployment. It is new if there is none yet.
    rollout: DeploymentState,
    existing: bool,
    paused: bool,
    failed: bool,
    stops: Vec<Stop>,
    placements: Vec<Placement>,
    pub(super) desired: DesiredUpdates,
}

impl<'a> GroupPlan<'a> {
    pub(super) fn new(job: &'a Job, group: &'a TaskGroup, rollout: &Rollout) -> Self {
        let (state, existing) = rollout.group_state(group);
        Self {
            job,
            group,
            rollout: state,
            existing,
            paused: rollout.is_paused(),
            failed: rollout.has_failed(),
            stops: Vec::new(),
            placements: Vec::new(),
            desired: DesiredUpdates::default(),
        }
    }

    fn wanted_count(&self) -> usize {
        usize::try_from(self.group.count).unwrap_or(0)
    }

    pub(super) fn is_canarying(&self) -> bool {
        self.rollout.desired_canaries != 0 && !self.rollout.promoted
    }

    fn is_ready(&self) -> bool {
        !self.paused && !self.failed && !self.is_canarying()
    }

    pub(super) fn stop(&mut self, alloc: &Arc<Allocation>, description: &'static str, lost: bool) {
        self.stops.push(Stop {
            alloc: Arc::clone(alloc),
            description,
            lost,
        });
    }

    pub(super) fn name_index(&self, sorted: &SortedAllocs) -> NameIndex<'a> {
        let parts = [
            &sorted.untainted,
            &sorted.migrate,
            &sorted.reschedule,
            &sorted.lost,
            &sorted.unknown,
            &sorted.unknown_due,
        ];
        let all = parts.into_iter().flatten().map(|a| a.name.as_str());
        NameIndex::new(&self.job.id, &self.group.name, self.wanted_count(), all)
    }

    /// Stops canaries of a deployment that failed or was replaced.
    pub(super) fn stop_unneeded_canaries(&mut self, sorted: &mut SortedAllocs, rollout: &Rollout) {
        let unneeded = rollout.unneeded_canaries(&self.group.name);
        let (stop, keep): (Allocs, Allocs) = std::mem::take(&mut sorted.untainted)
            .into_iter()
            .partition(|a| unneeded.contains(&a.id));
        sorted.untainted = keep;
        sorted.later.retain(|(a, _)| !unneeded.contains(&a.id));
        for parts in [&mut sorted.migrate, &mut sorted.reschedule] {
            parts.retain(|a| {
                let stop = unneeded.contains(&a.id);
                if stop {
                    self.stops.push(Stop {
                        alloc: Arc::clone(a),
                        description: NOT_NEEDED,
                        lost: false,
                    });
                }
                !stop
            });
        }
        for alloc in stop {
            self.desired.stop += 1;
            self.stop(&alloc, NOT_NEEDED, false);
        }
    }

    /// Returns the current deployment's canaries among the running allocations.
    pub(super) fn split_canaries(
        &self,
        untainted: &[Arc<Allocation>],
        rollout: &Rollout,
    ) -> Allocs {
        let placed = rollout.current_canaries(&self.group.name);
        untainted
            .iter()
            .filter(|a| placed.contains(&a.id))
            .cloned()
            .collect()
    }

    /// Stops lost allocations, and those above the wanted count.
    pub(super) fn compute_stops(
        &mut self,
        sorted: &mut SortedAllocs,
        canaries: &[Arc<Allocation>],
        names: &mut NameIndex<'_>,
    ) {
        for alloc in &sorted.lost {
            self.stops.push(Stop {
                alloc: Arc::clone(alloc),
                description: LOST,
                lost: true,
            });
            self.desired.stop += 1;
        }
        let canary_ids: BTreeSet<&str> = canaries.iter().map(|a| a.id.as_str()).collect();
        let counted =
            |a: &Arc<Allocation>| !self.is_canarying() || !canary_ids.contains(a.id.as_str());
        let present = sorted.untainted.iter().filter(|a| counted(a)).count() + sorted.migrate.len();
        let mut excess = present.saturating_sub(self.wanted_count());
        if excess == 0 {
            return;
        }
        let mut gone = BTreeSet::new();
        if !self.is_canarying() {
            // Promoted canaries replace the allocations with the same names.
            let by_canary: BTreeSet<&str> = canaries.iter().map(|a| a.name.as_str()).collect();
            for alloc in &sorted.untainted {
                let is_replaced = by_canary.contains(alloc.name.as_str())
                    && !canary_ids.contains(alloc.id.as_str());
                if is_replaced && excess > 0 && !alloc.client_status.is_terminal() {
                    gone.insert(alloc.id.clone());
                    excess -= 1;
                }
            }
        }
        gone.extend(self.choose_excess(sorted, &gone, excess, names, &counted));
        for alloc in sorted.untainted.iter().chain(&sorted.migrate) {
            if gone.contains(&alloc.id) {
                self.stops.push(Stop {
                    alloc: Arc::clone(alloc),
                    description: NOT_NEEDED,
                    lost: false,
                });
                self.desired.stop += 1;
            }
        }
        for parts in [&mut sorted.untainted, &mut sorted.migrate] {
            parts.retain(|a| !gone.contains(&a.id));
        }
        sorted.later.retain(|(a, _)| !gone.contains(&a.id));
    }

    /// Returns the IDs of `excess` allocations to stop: first those that must leave their node anyway,
    /// then those with the highest indexes.
    fn choose_excess(
        &self,
        sorted: &SortedAllocs,
        gone: &BTreeSet<String>,
        mut excess: usize,
        names: &mut NameIndex<'_>,
        counted: &dyn Fn(&Arc<Allocation>) -> bool,
    ) -> BTreeSet<String> {
        let mut chosen = BTreeSet::new();
        let mut order: Vec<&Arc<Allocation>> = sorted.migrate.iter().collect();
        order.sort_by_key(|a| std::cmp::Reverse(names::index_of(&a.name)));
        // Before 2.0.4, a failed allocation is kept, and a running one is stopped instead.
        let keeps_failed = version::followed() < Version::new(2, 0, 4);
        let is_over = |a: &Allocation| {
            if keeps_failed {
                a.client_status.is_terminal()
            } else {
                a.desired_status != AllocDesiredStatus::Run
            }
        };
        let mut rest: Vec<&Arc<Allocation>> = sorted
            .untainted
            .iter()
            .filter(|a| counted(a) && !is_over(a))
            .collect();
        // If two have the same name, stop the one with the older version first.
        rest.sort_by_key(|a| (std::cmp::Reverse(names::index_of(&a.name)), a.job_version()));
        order.extend(rest);
        for alloc in order {
            if excess == 0 {
                break;
            }
            if !gone.contains(&alloc.id) && chosen.insert(alloc.id.clone()) {
                names.release(&alloc.name);
                excess -= 1;
            }
        }
        chosen
    }

    pub(super) fn requires_canaries(
        &self,
        destructive: &[Arc<Allocation>],
        canaries: &[Arc<Allocation>],
    ) -> bool {
        let wanted = self.group.update.as_ref().map_or(0, |u| u.canary);
        let have = i64::try_from(canaries.len()).unwrap_or(i64::MAX);
        !destructive.is_empty() && have < wanted && !self.rollout.promoted
    }

    pub(super) fn place_canaries(
        &mut self,
        destructive: &[Arc<Allocation>],
        canaries: &[Arc<Allocation>],
        names: &mut NameIndex<'_>,
    ) {
        let wanted = self.group.update.as_ref().map_or(0, |u| u.canary);
        self.rollout.desired_canaries = wanted;
        if self.paused || self.failed {
            return;
        }
        let missing = usize::try_from(wanted)
            .unwrap_or(0)
            .saturating_sub(canaries.len());
        let indices = |allocs: &[Arc<Allocation>]| -> BTreeSet<usize> {
            allocs
                .iter()
                .filter_map(|a| names::index_of(&a.name))
                .collect()
        };
        let given = names.next_canaries(missing, &indices(canaries), &indices(destructive));
        self.desired.canary = given.len();
        for name in given {
            let placement = self.new_placement(name, None);
            self.placements.push(Placement {
                canary: true,
                keep_version: false,
                ..placement
            });
        }
    }

    fn new_placement(&self, name: String, previous: Option<Arc<Allocation>>) -> Placement {
        let canary = previous.as_ref().is_some_and(|a| is_canary(a));
        Placement {
            name,
            group: self.group.name.clone(),
            previous,
            replaces: None,
            reschedule: false,
            canary,
            keep_version: self.is_canarying() && !canary,
        }
    }

    /// Returns how many allocations may be replaced in this run.
    pub(super) fn limit(
        &self,
        untainted: &[Arc<Allocation>],
        destructive: &[Arc<Allocation>],
        rollout: &Rollout,
    ) -> usize {
        let update = self.group.update.as_ref().filter(|u| u.max_parallel > 0);
        let update = update.filter(|_| !plant::is(Plant::MaxParallelIgnored));
        let Some(update) = update.filter(|_| !destructive.is_empty()) else {
            return self.wanted_count();
        };
        let most = usize::try_from(update.max_parallel).unwrap_or(usize::MAX);
        let Some(current) = rollout.current() else {
            return most;
        };
        if !self.is_ready() {
            return 0;
        }
        let mut left = most;
        for alloc in untainted.iter().filter(|a| a.deployment_id == current.id) {
            match health(alloc) {
                Some(true) => {}
                // If an allocation is unhealthy, nothing else is replaced.
                Some(false) => return 0,
                None => left = left.saturating_sub(1),
            }
        }
        left
    }

    /// Returns replacements for failed and lost allocations, and new ones up to the wanted count.
    pub(super) fn find_placements(
        &self,
        sorted: &SortedAllocs,
        names: &mut NameIndex<'_>,
    ) -> Vec<Placement> {
        let mut placements = Vec::new();
        // The count may have been lowered while an unknown allocation waited for its replacement.
        let present = sorted.reschedule.len() + sorted.untainted.len() + sorted.migrate.len();
        let room = self.wanted_count().saturating_sub(present);
        for alloc in sorted
            .reschedule
            .iter()
            .chain(sorted.unknown_due.iter().take(room))
        {
            let placement = self.new_placement(alloc.name.clone(), Some(Arc::clone(alloc)));
            placements.push(Placement {
                reschedule: true,
                ..placement
            });
        }
        // The other unknown allocations were already replaced, or wait for that.
        let mut existing =
            placements.len() + sorted.untainted.len() + sorted.migrate.len() + sorted.unknown.len();
        for alloc in &sorted.lost {
            if existing >= self.wanted_count() {
                break;
            }
            existing += 1;
            placements.push(self.new_placement(alloc.name.clone(), Some(Arc::clone(alloc))));
        }
        let missing = self.wanted_count().saturating_sub(existing);
        placements.extend(
            names
                .next(missing)
                .into_iter()
                .map(|name| self.new_placement(name, None)),
        );
        placements
    }

    pub(super) fn count_total(
        &mut self,
        placements: &[Placement],
        destructive: &[Arc<Allocation>],
        in_place: &[Arc<Allocation>],
    ) {
        if !self.existing {
            let total = placements.len() + destructive.len() + in_place.len();
            self.rollout.desired_total += i64::try_from(total).unwrap_or(i64::MAX);
        }
    }

    /// Accepts the placements that the deployment allows. Returns the remaining limit.
    pub(super) fn accept_placements(
        &mut self,
        placements: Vec<Placement>,
        sorted: &SortedAllocs,
        limit: usize,
        rollout: &Rollout,
    ) -> usize {
        let ready = self.is_ready();
        let lost = sorted.lost.iter().chain(&sorted.unknown_due);
        let lost: BTreeSet<&str> = lost.map(|a| a.id.as_str()).collect();
        let mut taken = 0;
        for placement in placements {
            let previous = placement.previous.clone();
            // Lost and failed allocations are replaced even if the deployment blocks all others. The
            // exception are those that made the deployment fail.
            let is_always_allowed = previous.as_ref().is_some_and(|a| {
                lost.contains(a.id.as_str())
                    || placement.reschedule && !rollout.is_in_failed_deployment(a)
            });
            if !ready && !is_always_allowed {
                continue;
            }
            // An unknown allocation is not stopped, because its node may reconnect.
            let failed = previous.filter(|a| placement.reschedule && !lost.contains(a.id.as_str()));
            if let Some(failed) = &failed {
                // From 1.10.1 on, Nomad's plan loses the description when it records the reschedule.
                let has_description = version::followed() < Version::new(1, 10, 1);
                self.stop(
                    failed,
                    if has_description { RESCHEDULED } else { "" },
                    false,
                );
                self.desired.stop += 1;
            }
            taken += 1;
            self.desired.place += 1;
            self.placements.push(placement);
        }
        if ready {
            limit.saturating_sub(taken)
        } else {
            limit
        }
    }

    pub(super) fn replace(&mut self, destructive: &[Arc<Allocation>], limit: usize) {
        let now = if self.is_ready() {
            limit.min(destructive.len())
        } else {
            0
        };
        self.desired.destructive_update = now;
        self.desired.ignore += destructive.len() - now;
        for alloc in &destructive[..now] {
            let placement = self.new_placement(alloc.name.clone(), Some(Arc::clone(alloc)));
            self.placements.push(Placement {
                replaces: Some(Arc::clone(alloc)),
                canary: false,
                keep_version: false,
                ..placement
            });
        }
    }

    pub(super) fn migrate(&mut self, migrate: &[Arc<Allocation>]) {
        self.desired.migrate = migrate.len();
        for alloc in migrate {
            self.stop(alloc, MIGRATING, false);
            if is_drained_for_good(alloc) {
                continue;
            }
            let placement = self.new_placement(alloc.name.clone(), Some(Arc::clone(alloc)));
            self.placements.push(placement);
        }
    }

    /// Creates a deployment, or adds the group to the one that this run created.
    pub(super) fn add_to_deployment(
        &mut self,
        rollout: &mut Rollout,
        had_running: bool,
        updating: bool,
    ) {
        let strategy = self.group.update.as_ref().filter(|u| u.max_parallel > 0);
        let wanted = strategy.is_some()
            && self.job.job_type == JobType::Service
            && !self.existing
            && self.rollout.desired_total > 0
            && (!had_running || updating);
        if wanted {
            rollout.add_group(&self.group.name, self.rollout.clone());
        }
    }

    pub(super) fn add_to(self, decisions: &mut Decisions) {
        decisions.stops.extend(self.stops);
        decisions.placements.extend(self.placements);
        decisions
            .desired
            .insert(self.group.name.clone(), self.desired);
    }
}

fn is_canary(alloc: &Allocation) -> bool {
    alloc.deployment_status.as_ref().is_some_and(|s| s.canary)
}

fn health(alloc: &Allocation) -> Option<bool> {
    alloc.deployment_status.as_ref()?.healthy
}
