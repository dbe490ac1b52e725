//! Placing and stopping allocations, and the reports of clients.

use std::collections::BTreeSet;
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    AllocClientStatus, Allocation, DesiredTransition, NodeEligibility, NodeStatus,
};

use super::Refusal;
use crate::state::{Command, Plan, State, Table};

impl State {
    /// The snapshot for a plan may be old. Therefore, placements on nodes that are no longer ready are
    /// dropped and refused, so that the evaluation is repeated.
    pub(super) fn apply_plan(
        &mut self,
        index: u64,
        plan: &Plan,
        now: Nanos,
    ) -> Result<(), Refusal> {
        // A deployment that was ended since then, by a user or by its deadline, is not changed.
        let has_ended = |state: &Self, id: &str| {
            let deployment = state.deployments.get(id);
            deployment.is_some_and(|deployment| !deployment.status.is_active())
        };
        let deployment = plan
            .deployment
            .as_ref()
            .filter(|deployment| !has_ended(self, &deployment.id));
        if let Some(deployment) = deployment {
            self.upsert_deployment(index, deployment);
        }
        for (id, status, description) in &plan.deployment_updates {
            if !has_ended(self, id) {
                self.set_deployment_status(index, id, *status, description, now);
            }
        }
        let fits = |alloc: &&Allocation| {
            let node = self.nodes.get(&alloc.node_id);
            let accepts_allocs = node.is_some_and(|node| {
                node.status == NodeStatus::Ready
                    && node.scheduling_eligibility == NodeEligibility::Eligible
            });
            accepts_allocs || self.allocs.contains_key(&alloc.id)
        };
        let (placed, refused): (Vec<_>, Vec<_>) = plan.placements.iter().partition(fits);
        // An allocation is not stopped if its replacement is refused.
        let stays = |stop: &Allocation| {
            let mut refused = refused.iter();
            refused.any(|alloc| alloc.previous_allocation == stop.id)
        };
        for stop in plan.stops.iter().filter(|stop| !stays(stop)) {
            self.stop_alloc(index, stop, now);
        }
        for alloc in placed {
            self.place_alloc(index, alloc, now);
        }
        let lost: BTreeSet<_> = refused.iter().map(|alloc| alloc.node_id.as_str()).collect();
        self.after_allocs(index, plan.stops.iter().chain(&plan.placements));
        if lost.is_empty() {
            return Ok(());
        }
        let lost: Vec<_> = lost.into_iter().collect();
        Err(format!(
            "plan for nodes that are not ready: {}",
            lost.join(", ")
        ))
    }

    pub(super) fn change_allocs(&mut self, index: u64, command: &Command) -> Result<(), Refusal> {
        match command {
            Command::AllocClientUpdate { allocs, evals, now } => {
                for alloc in allocs {
                    self.report_alloc(index, alloc, *now);
                }
                self.after_allocs(index, allocs.iter());
                self.upsert_evals(index, evals);
            }
            Command::AllocTransition {
                ids,
                transition,
                evals,
                now,
            } => {
                self.alter_allocs(index, ids, *now, |alloc| merge(alloc, transition));
                self.upsert_evals(index, evals);
            }
            Command::AllocServerStatus {
                ids,
                status,
                description,
                now,
            } => self.alter_allocs(index, ids, *now, |alloc| {
                alloc.client_status = *status;
                alloc.client_description.clone_from(description);
            }),
            other => unreachable!("not a command for allocations: {other:?}"),
        }
        Ok(())
    }

    fn stop_alloc(&mut self, index: u64, stop: &Allocation, now: Nanos) {
        let Some(old) = self.allocs.get(&stop.id) else {
            return;
        };
        let mut alloc = Allocation::clone(old);
        alloc.desired_status = stop.desired_status;
        alloc
            .desired_description
            .clone_from(&stop.desired_description);
        if !stop.followup_eval_id.is_empty() {
            alloc.followup_eval_id.clone_from(&stop.followup_eval_id);
        }
        if matches!(
            stop.client_status,
            AllocClientStatus::Lost | AllocClientStatus::Unknown
        ) {
            alloc.client_status = stop.client_status;
            alloc
                .client_description
                .clone_from(&stop.client_description);
            alloc.unknown_since = stop.unknown_since;
        }
        alloc.alloc_modify_index = index;
        self.put_alloc(index, alloc, now);
    }

    /// Adds a new allocation, or updates an old one to a new version of its job (in place). In this
    /// case, the reports of the client are kept.
    fn place_alloc(&mut self, index: u64, placed: &Allocation, now: Nanos) {
        let mut alloc = placed.clone();
        alloc.create_index = index;
        alloc.alloc_modify_index = index;
        alloc.create_time = now;
        let old = self.allocs.get(&alloc.id).cloned();
        if let Some(old) = &old {
            alloc.create_index = old.create_index;
            alloc.create_time = old.create_time;
            alloc.client_status = old.client_status;
            alloc.client_description.clone_from(&old.client_description);
            alloc.task_states.clone_from(&old.task_states);
            if alloc.deployment_id == old.deployment_id {
                alloc.deployment_status.clone_from(&old.deployment_status);
            }
        }
        if let Some(status) = &mut alloc.deployment_status {
            status.modify_index = index;
        }
        self.count_in_deployment(index, old.as_deref(), &mut alloc, now);
        self.link_from_previous(index, &alloc);
        self.put_alloc(index, alloc, now);
    }

    fn link_from_previous(&mut self, index: u64, alloc: &Allocation) {
        let Some(previous) = self.allocs.get(&alloc.previous_allocation) else {
            return;
        };
        if previous.next_allocation != alloc.id {
            let mut previous = Allocation::clone(previous);
            previous.next_allocation.clone_from(&alloc.id);
            previous.modify_index = index;
            self.allocs.insert(previous.id.clone(), Arc::new(previous));
        }
    }

    fn report_alloc(&mut self, index: u64, report: &Allocation, now: Nanos) {
        let Some(old) = self.allocs.get(&report.id).cloned() else {
            return;
        };
        let mut alloc = Allocation::clone(&old);
        alloc.client_status = report.client_status;
        alloc
            .client_description
            .clone_from(&report.client_description);
        alloc.task_states.clone_from(&report.task_states);
        if let Some(new) = &report.deployment_status {
            // The client only decides about the health and its time.
            let mut status = old.deployment_status.clone().unwrap_or_default();
            if new.healthy.is_some() && new.healthy != status.healthy {
                status.healthy = new.healthy;
                status.timestamp.clone_from(&new.timestamp);
                status.modify_index = index;
            }
            alloc.deployment_status = Some(status);
        }
        self.count_in_deployment(index, Some(&old), &mut alloc, now);
        self.put_alloc(index, alloc, now);
    }

    fn alter_allocs(
        &mut self,
        index: u64,
        ids: &[String],
        now: Nanos,
        alter: impl Fn(&mut Allocation),
    ) {
        let mut altered = Vec::new();
        for id in ids {
            let Some(old) = self.allocs.get(id) else {
                continue;
            };
            let mut alloc = Allocation::clone(old);
            alter(&mut alloc);
            alloc.alloc_modify_index = index;
            altered.push(alloc.clone());
            self.put_alloc(index, alloc, now);
        }
        self.after_allocs(index, altered.iter());
    }

    pub(super) fn put_alloc(&mut self, index: u64, mut alloc: Allocation, now: Nanos) {
        alloc.modify_index = index;
        alloc.modify_time = now;
        self.allocs.insert(alloc.id.clone(), Arc::new(alloc));
        self.touch(Table::Allocs, index);
    }

    /// Updates the status of the jobs whose allocations changed.
    fn after_allocs<'a>(&mut self, index: u64, changed: impl Iterator<Item = &'a Allocation>) {
        let mut jobs = BTreeSet::new();
        for alloc in changed {
            if let Some(stored) = self.allocs.get(&alloc.id) {
                jobs.insert((stored.namespace.clone(), stored.job_id.clone()));
            }
        }
        for (namespace, id) in jobs {
            self.derive_job_status(index, &namespace, &id);
        }
    }
}

fn merge(alloc: &mut Allocation, transition: &DesiredTransition) {
    let wanted = &mut alloc.desired_transition;
    wanted.migrate = transition.migrate.or(wanted.migrate);
    wanted.reschedule = transition.reschedule.or(wanted.reschedule);
    wanted.force_reschedule = transition.force_reschedule.or(wanted.force_reschedule);
    let ends = transition.migrate_disable_placement;
    wanted.migrate_disable_placement = ends.or(wanted.migrate_disable_placement);
}
