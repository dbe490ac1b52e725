//! Schedules service and batch jobs: converts the reconciler's decisions to a plan.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    AllocClientStatus, AllocDeploymentStatus, AllocDesiredStatus, Allocation, EvalTrigger,
    Evaluation, Job, Node, NodeStatus, TaskGroup,
};

use super::ids::EvalRng;
use super::outcome::{self, PlacementResults};
use super::place::{Choice, Placer, group_resources};
use super::reconcile::{Decisions, LOST, Placement, Reconciler, Stop, UPDATING, UpdateKind};
use super::rollout::Rollout;
use super::{Outcome, diff, feasible, reschedule};
use crate::state::{Plan, State};

/// Processes an evaluation of a service or batch job.
pub(super) fn process(state: &State, eval: &Evaluation, now: Nanos) -> Outcome {
    let mut rng = EvalRng::new(&eval.id, state.index, now);
    let job = state.job(&eval.namespace, &eval.job_id).cloned();
    let allocs: Vec<_> = state
        .allocs_of_job(&eval.namespace, &eval.job_id)
        .cloned()
        .collect();
    let mut rollout = Rollout::new(
        state,
        &eval.namespace,
        &eval.job_id,
        job.as_deref(),
        now,
        &mut rng,
    );
    let placer = Placer::new(state, rng);
    let decisions = {
        let change = |alloc: &Allocation, group: &TaskGroup| {
            let job = job.as_deref().expect("only asked for a job that exists");
            change_of(&placer, alloc, job, group)
        };
        let reconciler = Reconciler {
            state,
            job: job.as_deref(),
            eval_id: &eval.id,
            now,
            change: &change,
        };
        reconciler.decide(&allocs, &mut rollout)
    };
    let mut run = Run {
        state,
        eval,
        now,
        job,
        placer,
        rollout,
        plan: Plan {
            eval_id: eval.id.clone(),
            ..Plan::default()
        },
        results: PlacementResults::default(),
    };
    run.stop_unreachable(&allocs);
    run.apply(decisions)
}

fn change_of(placer: &Placer, alloc: &Allocation, job: &Job, group: &TaskGroup) -> UpdateKind {
    let old = alloc.job.as_ref();
    if old.is_none_or(|old| diff::is_destructive(old, job, &group.name)) {
        return UpdateKind::Destructive;
    }
    // There is no running allocation that could be updated.
    if alloc.client_status.is_terminal() {
        return UpdateKind::None;
    }
    if placer.fits_in_place(alloc, job, group) {
        UpdateKind::InPlace
    } else {
        UpdateKind::Destructive
    }
}

struct Run<'a> {
    state: &'a State,
    eval: &'a Evaluation,
    now: Nanos,
    job: Option<Arc<Job>>,
    placer: Placer,
    rollout: Rollout,
    plan: Plan,
    results: PlacementResults,
}

/// The candidate nodes for a version of a job, and the number of them in each datacenter.
type Nodes = (Vec<Arc<Node>>, BTreeMap<String, i64>);

impl Run<'_> {
    /// Stops allocations that were already being stopped when their node went down. Their client will
    /// never report their end.
    fn stop_unreachable(&mut self, allocs: &[Arc<Allocation>]) {
        for alloc in allocs {
            let node = self.state.nodes.get(&alloc.node_id);
            let unreachable = [NodeStatus::Down, NodeStatus::Disconnected];
            let gone = node.is_none_or(|node| unreachable.contains(&node.status));
            let is_stopping = alloc.desired_status != AllocDesiredStatus::Run
                && !alloc.client_status.is_terminal();
            if gone && is_stopping {
                self.stop(&Stop {
                    alloc: Arc::clone(alloc),
                    description: LOST,
                    lost: true,
                });
            }
        }
    }

    fn apply(mut self, decisions: Decisions) -> Outcome {
        let mut desired = decisions.desired;
        for stop in &decisions.stops {
            self.stop(stop);
        }
        let follow_ups =
            outcome::follow_ups(self.eval, decisions.later, &mut self.placer.rng, self.now);
        // If an unknown allocation has both, its follow-up is the evaluation that replaces it.
        let mut extra = self.mark_unknown(decisions.unknown);
        for (follow, allocs) in follow_ups {
            for alloc in allocs {
                let mut waiting = Allocation::clone(&alloc);
                waiting.followup_eval_id.clone_from(&follow.id);
                self.plan.stops.push(waiting);
            }
            extra.push(follow);
        }
        for alloc in &decisions.in_place {
            self.update_in_place(alloc);
        }
        for alloc in &decisions.reconnected {
            // Allocations above the wanted count are stopped anyway.
            if self.plan.stops.iter().any(|stop| stop.id == alloc.id) {
                continue;
            }
            let mut known = Allocation::clone(alloc);
            known.unknown_since = 0;
            known.followup_eval_id = String::new();
            self.plan.placements.push(known);
        }
        for group in self.job.iter().flat_map(|job| &job.task_groups) {
            self.results.queued.insert(group.name.clone(), 0);
        }
        self.place_all(decisions.placements);
        self.plan.deployment = decisions.deployment;
        self.plan.deployment_updates = decisions.deployment_updates;
        let deployment = self
            .rollout
            .newest()
            .map(|d| d.id.clone())
            .unwrap_or_default();
        let evals = outcome::finish_eval(
            self.state,
            self.eval,
            self.results,
            &deployment,
            &mut self.placer.rng,
            self.now,
        );
        desired.retain(|_, updates| *updates != super::DesiredUpdates::default());
        Outcome {
            plan: self.plan,
            evals: evals.into_iter().chain(extra).collect(),
            desired,
        }
    }

    fn stop(&mut self, stop: &Stop) {
        let mut alloc = Allocation::clone(&stop.alloc);
        alloc.desired_status = AllocDesiredStatus::Stop;
        stop.description.clone_into(&mut alloc.desired_description);
        if stop.lost {
            alloc.client_status = AllocClientStatus::Lost;
        }
        self.placer.usage.remove(&stop.alloc);
        self.plan.stops.push(alloc);
    }

    /// Marks allocations as unknown. Returns the evaluations that will later mark them as lost.
    fn mark_unknown(
        &mut self,
        unknown: Vec<(Arc<Allocation>, &'static str, Option<Nanos>)>,
    ) -> Vec<Evaluation> {
        let mut follow_ups: Vec<Evaluation> = Vec::new();
        for (alloc, description, until) in unknown {
            let mut marked = Allocation::clone(&alloc);
            marked.client_status = AllocClientStatus::Unknown;
            description.clone_into(&mut marked.client_description);
            marked.unknown_since = self.now;
            if let Some(until) = until {
                let existing = follow_ups.iter().position(|e| e.wait_until == until);
                let at = existing.unwrap_or_else(|| {
                    follow_ups.push(Evaluation {
                        triggered_by: EvalTrigger::MaxDisconnectTimeout,
                        status_description: "created for delayed disconnect timeout".to_owned(),
                        wait_until: until,
                        ..outcome::new_eval_for_job(self.eval, &mut self.placer.rng, self.now)
                    });
                    follow_ups.len() - 1
                });
                marked.followup_eval_id.clone_from(&follow_ups[at].id);
            }
            self.plan.stops.push(marked);
        }
        follow_ups
    }

    fn update_in_place(&mut self, old: &Arc<Allocation>) {
        let Some(job) = self.job.clone() else { return };
        let mut alloc = Allocation::clone(old);
        let group = job.task_groups.iter().find(|g| g.name == alloc.task_group);
        if let Some(group) = group {
            (alloc.cpu, alloc.memory_mb) = group_resources(group);
        }
        alloc.job = Some(Job::clone(&job));
        alloc.eval_id.clone_from(&self.eval.id);
        let deployment = self.rollout.id_for(&alloc.task_group);
        // In another deployment, its health must be determined again.
        if alloc.deployment_id != deployment {
            alloc.deployment_id = deployment;
            alloc.deployment_status = None;
        }
        self.placer.usage.add(Arc::new(alloc.clone()));
        self.plan.placements.push(alloc);
    }

    fn place_all(&mut self, mut placements: Vec<Placement>) {
        // Place replacements first, as in Nomad: it is certain that they are needed.
        placements.sort_by_key(|placement| placement.replaces.is_none());
        let mut nodes_of: BTreeMap<u64, Nodes> = BTreeMap::new();
        for placement in placements {
            let Some(job) = self.version_for(&placement) else {
                continue;
            };
            let (nodes, available) = nodes_of
                .entry(job.version)
                .or_insert_with(|| feasible::ready_nodes(self.state, &job))
                .clone();
            self.place_one(&placement, &job, &nodes, available);
        }
    }

    /// Returns the version of the job that a placement must run.
    fn version_for(&self, placement: &Placement) -> Option<Arc<Job>> {
        let job = self.job.as_ref()?;
        if !placement.keep_version {
            return Some(Arc::clone(job));
        }
        if let Some(previous) = placement.previous.as_ref().and_then(|a| a.job.clone()) {
            return Some(Arc::new(previous));
        }
        // If it does not replace anything, use the newest version that was deployed before.
        let versions = self.state.versions_of(&job.namespace, &job.id);
        let older = versions
            .iter()
            .find(|v| v.version < job.version && v.stable);
        let older = older.or_else(|| versions.iter().find(|v| v.version < job.version));
        Some(Arc::clone(older.unwrap_or(job)))
    }

    fn place_one(
        &mut self,
        placement: &Placement,
        job: &Arc<Job>,
        nodes: &[Arc<Node>],
        available: BTreeMap<String, i64>,
    ) {
        let Some(group) = job.task_groups.iter().find(|g| g.name == placement.group) else {
            return;
        };
        if let Some(replaced) = &placement.replaces {
            self.placer.usage.remove(replaced);
        }
        let penalised = penalised_nodes(self.state, placement);
        match self.placer.select(job, group, nodes, &penalised) {
            Ok(mut choice) => {
                choice.metrics.nodes_available = available;
                if let Some(replaced) = &placement.replaces {
                    self.stop(&Stop {
                        alloc: Arc::clone(replaced),
                        description: UPDATING,
                        lost: false,
                    });
                }
                let alloc = self.allocation(placement, job, group, choice);
                self.placer.usage.add(Arc::new(alloc.clone()));
                self.plan.placements.push(alloc);
            }
            Err(mut metrics) => {
                // If there is no node for the replacement, the old allocation keeps running.
                if let Some(replaced) = &placement.replaces {
                    self.placer.usage.add(Arc::clone(replaced));
                }
                metrics.nodes_available = available;
                self.results.record_failure(&placement.group, *metrics);
            }
        }
    }

    fn allocation(
        &mut self,
        placement: &Placement,
        job: &Job,
        group: &TaskGroup,
        choice: Choice,
    ) -> Allocation {
        let current = self.job.as_ref().is_some_and(|j| j.version == job.version);
        let deployment_id = if current {
            self.rollout.id_for(&group.name)
        } else {
            String::new()
        };
        let canary = placement.canary && !deployment_id.is_empty();
        let (cpu, memory_mb) = group_resources(group);
        let previous = placement.previous.as_deref();
        let reschedules = match previous {
            Some(previous) if placement.reschedule => reschedule::history(previous, self.now),
            Some(previous) => previous.reschedules.clone(),
            None => Vec::new(),
        };
        Allocation {
            id: self.placer.rng.uuid(),
            eval_id: self.eval.id.clone(),
            name: placement.name.clone(),
            namespace: job.namespace.clone(),
            node_id: choice.node.id.clone(),
            node_name: choice.node.name.clone(),
            job_id: job.id.clone(),
            job: Some(job.clone()),
            task_group: group.name.clone(),
            ports: choice.ports,
            cpu,
            memory_mb,
            desired_status: AllocDesiredStatus::Run,
            client_status: AllocClientStatus::Pending,
            deployment_id,
            deployment_status: canary.then(|| AllocDeploymentStatus {
                canary: true,
                ..AllocDeploymentStatus::default()
            }),
            previous_allocation: previous.map(|p| p.id.clone()).unwrap_or_default(),
            reschedules,
            metrics: Some(choice.metrics),
            create_time: self.now,
            modify_time: self.now,
            ..Allocation::default()
        }
    }
}

/// Returns the nodes on which a failed allocation and its predecessors ran.
fn penalised_nodes(state: &State, placement: &Placement) -> BTreeSet<String> {
    let mut nodes = BTreeSet::new();
    let mut next = placement.previous.clone().filter(|_| placement.reschedule);
    while let Some(alloc) = next {
        nodes.insert(alloc.node_id.clone());
        // Nomad considers the last five reschedules.
        if nodes.len() >= 5 {
            break;
        }
        next = state
            .allocs
            .get(&alloc.previous_allocation)
            .filter(|a| a.client_status == AllocClientStatus::Failed)
            .cloned();
    }
    nodes
}
