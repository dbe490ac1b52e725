//! Schedules system and sysbatch jobs: one allocation on each node that can run them.
//!
//! Up to Nomad 1.10, a changed job is rolled out by several evaluations, with a delay of
//! `update.stagger` between them. Since 1.11.0, system jobs have deployments (`rollout.rs`).

mod rollout;

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    AllocClientStatus, AllocDeploymentStatus, AllocDesiredStatus, Allocation, EvalTrigger,
    Evaluation, Job, JobType, Node, NodeStatus, TaskGroup,
};
use rehearse_jobspec::version;
use semver::Version;

use super::ids::EvalRng;
use super::outcome::{self, PlacementResults};
use super::place::{Placer, group_resources};
use super::reconcile::{LOST, NOT_NEEDED, TAINTED, UPDATING, is_version};
use super::{DesiredUpdates, Outcome, diff, feasible, names};
use crate::state::{Plan, State};

/// Processes an evaluation of a system or sysbatch job.
pub(super) fn process(state: &State, eval: &Evaluation, now: Nanos) -> Outcome {
    let job = state.job(&eval.namespace, &eval.job_id).cloned();
    let mut run = Run {
        state,
        eval,
        now,
        placer: Placer::new(state, EvalRng::new(&eval.id, state.index, now)),
        plan: Plan {
            eval_id: eval.id.clone(),
            ..Plan::default()
        },
        results: PlacementResults::default(),
        desired: BTreeMap::new(),
        replaced_later: false,
        deployment_id: String::new(),
    };
    let allocs: Vec<_> = state
        .allocs_of_job(&eval.namespace, &eval.job_id)
        .cloned()
        .collect();
    let has_deployments = version::followed() >= Version::new(1, 11, 0);
    match job.filter(|job| !job.stop) {
        None => {
            run.stop_all(&allocs);
            if has_deployments {
                run.cancel_deployment();
            }
        }
        Some(job) if has_deployments && job.job_type == JobType::System => {
            run.add_groups(&job);
            run.roll_out(&job, &allocs);
        }
        Some(job) => {
            run.add_groups(&job);
            run.reconcile(&job, &allocs);
        }
    }
    run.finish()
}

struct Run<'a> {
    state: &'a State,
    eval: &'a Evaluation,
    now: Nanos,
    placer: Placer,
    plan: Plan,
    results: PlacementResults,
    desired: BTreeMap<String, DesiredUpdates>,
    /// Whether some replacements were delayed because of `update.max_parallel`.
    replaced_later: bool,
    /// The deployment of the evaluation.
    deployment_id: String,
}

/// A placement on a node.
struct NodePlacement<'a> {
    node: &'a Arc<Node>,
    /// The ID of the allocation that it replaces.
    previous: String,
    deployment_id: String,
    canary: bool,
}

impl<'a> NodePlacement<'a> {
    /// Creates a placement without a deployment.
    fn new(node: &'a Arc<Node>, previous: String) -> Self {
        Self {
            node,
            previous,
            deployment_id: String::new(),
            canary: false,
        }
    }
}

impl Run<'_> {
    fn stop(&mut self, alloc: &Arc<Allocation>, description: &str, lost: bool) {
        let mut stopped = Allocation::clone(alloc);
        stopped.desired_status = AllocDesiredStatus::Stop;
        description.clone_into(&mut stopped.desired_description);
        if lost {
            stopped.client_status = AllocClientStatus::Lost;
        }
        self.placer.usage.remove(alloc);
        self.plan.stops.push(stopped);
    }

    fn is_unreachable(&self, alloc: &Allocation) -> bool {
        let node = self.state.nodes.get(&alloc.node_id);
        node.is_none_or(|node| matches!(node.status, NodeStatus::Down | NodeStatus::Disconnected))
    }

    fn stop_all(&mut self, allocs: &[Arc<Allocation>]) {
        for alloc in allocs {
            if alloc.client_status.is_terminal() {
                continue;
            }
            let updates = self.desired.entry(alloc.task_group.clone()).or_default();
            updates.stop += 1;
            if self.is_unreachable(alloc) {
                self.stop(alloc, LOST, true);
            } else if alloc.desired_status == AllocDesiredStatus::Run {
                self.stop(alloc, NOT_NEEDED, false);
            }
        }
    }

    fn add_groups(&mut self, job: &Job) {
        for group in &job.task_groups {
            self.results.queued.insert(group.name.clone(), 0);
            self.desired.entry(group.name.clone()).or_default();
        }
    }

    fn reconcile(&mut self, job: &Arc<Job>, allocs: &[Arc<Allocation>]) {
        let (nodes, available) = feasible::ready_nodes(self.state, job);
        let mut limit = self.limit(job);
        for alloc in allocs {
            self.reconcile_existing(job, alloc, &nodes, &mut limit);
        }
        for node in &nodes {
            for group in &job.task_groups {
                // A count of 0 disables a group.
                if group.count == 0 || self.is_present(job, group, node, allocs) {
                    continue;
                }
                let before = allocs.iter().filter(|a| {
                    a.node_id == node.id
                        && a.task_group == group.name
                        && a.client_status.is_terminal()
                });
                let previous = before.max_by_key(|a| a.create_index).map(|a| a.id.clone());
                self.place(
                    job,
                    group,
                    NodePlacement::new(node, previous.unwrap_or_default()),
                    &available,
                );
            }
        }
    }

    /// Returns how many allocations a run may replace: `update.max_parallel`, if `stagger` is set.
    fn limit(&self, job: &Job) -> usize {
        let update = job
            .update
            .as_ref()
            .filter(|u| u.stagger > 0 && u.max_parallel > 0);
        update.map_or(usize::MAX, |u| {
            usize::try_from(u.max_parallel).unwrap_or(usize::MAX)
        })
    }

    /// Returns whether the group already has an allocation on a node.
    fn is_present(
        &self,
        job: &Job,
        group: &TaskGroup,
        node: &Node,
        allocs: &[Arc<Allocation>],
    ) -> bool {
        let planned = self.plan.placements.iter();
        let stopped = |id: &str| self.plan.stops.iter().any(|s| s.id == id);
        planned
            .clone()
            .any(|a| a.node_id == node.id && a.task_group == group.name)
            || allocs.iter().any(|a| {
                let here = a.node_id == node.id && a.task_group == group.name && !stopped(&a.id);
                let done = job.job_type == JobType::Sysbatch
                    && matches!(
                        a.client_status,
                        AllocClientStatus::Complete | AllocClientStatus::Failed
                    )
                    && is_version(a, job);
                here && (done || !a.is_terminal())
            })
    }

    fn reconcile_existing(
        &mut self,
        job: &Arc<Job>,
        alloc: &Arc<Allocation>,
        nodes: &[Arc<Node>],
        limit: &mut usize,
    ) {
        if alloc.client_status.is_terminal() {
            return;
        }
        let group = job
            .task_groups
            .iter()
            .find(|g| g.name == alloc.task_group && g.count > 0);
        let node = nodes.iter().find(|n| n.id == alloc.node_id);
        let gone = self.is_unreachable(alloc);
        let updates = self.desired.entry(alloc.task_group.clone()).or_default();
        if gone {
            updates.stop += 1;
            self.stop(alloc, LOST, true);
            return;
        }
        if alloc.desired_status != AllocDesiredStatus::Run {
            return;
        }
        let Some(group) = group else {
            updates.stop += 1;
            self.stop(alloc, NOT_NEEDED, false);
            return;
        };
        if alloc.desired_transition.migrate == Some(true) {
            updates.migrate += 1;
            self.stop(alloc, TAINTED, false);
            return;
        }
        if is_version(alloc, job) {
            updates.ignore += 1;
            return;
        }
        let same = alloc
            .job
            .as_ref()
            .is_some_and(|old| !diff::is_destructive(old, job, &group.name));
        if same && self.placer.fits_in_place(alloc, job, group) {
            updates.in_place_update += 1;
            self.update_in_place(alloc, job, group, "");
            return;
        }
        // If the node no longer accepts allocations, the old version keeps running.
        let Some(node) = node else {
            updates.ignore += 1;
            return;
        };
        if *limit == 0 {
            updates.ignore += 1;
            self.replaced_later = true;
            return;
        }
        *limit -= 1;
        updates.destructive_update += 1;
        self.stop(alloc, UPDATING, false);
        let (_, available) = feasible::ready_nodes(self.state, job);
        self.place(
            job,
            group,
            NodePlacement::new(node, alloc.id.clone()),
            &available,
        );
    }

    fn update_in_place(
        &mut self,
        old: &Arc<Allocation>,
        job: &Job,
        group: &TaskGroup,
        deployment_id: &str,
    ) {
        let mut alloc = Allocation::clone(old);
        deployment_id.clone_into(&mut alloc.deployment_id);
        alloc.deployment_status = None;
        alloc.job = Some(job.clone());
        alloc.eval_id.clone_from(&self.eval.id);
        (alloc.cpu, alloc.memory_mb) = group_resources(group);
        self.placer.usage.add(Arc::new(alloc.clone()));
        self.plan.placements.push(alloc);
    }

    /// Places an allocation. Returns its ID; `None` if the node cannot run it.
    fn place(
        &mut self,
        job: &Job,
        group: &TaskGroup,
        placement: NodePlacement<'_>,
        available: &BTreeMap<String, i64>,
    ) -> Option<String> {
        match self.placer.select_on_node(job, group, placement.node) {
            Ok(mut choice) => {
                choice.metrics.nodes_available.clone_from(available);
                let (cpu, memory_mb) = group_resources(group);
                let alloc = Allocation {
                    id: self.placer.rng.uuid(),
                    eval_id: self.eval.id.clone(),
                    name: names::name(&job.id, &group.name, 0),
                    namespace: job.namespace.clone(),
                    node_id: choice.node.id.clone(),
                    node_name: choice.node.name.clone(),
                    job_id: job.id.clone(),
                    job: Some(job.clone()),
                    task_group: group.name.clone(),
                    ports: choice.ports,
                    cpu,
                    memory_mb,
                    previous_allocation: placement.previous,
                    deployment_id: placement.deployment_id,
                    deployment_status: placement.canary.then(|| AllocDeploymentStatus {
                        canary: true,
                        ..AllocDeploymentStatus::default()
                    }),
                    metrics: Some(choice.metrics),
                    create_time: self.now,
                    modify_time: self.now,
                    ..Allocation::default()
                };
                let id = alloc.id.clone();
                self.placer.usage.add(Arc::new(alloc.clone()));
                self.plan.placements.push(alloc);
                self.desired.entry(group.name.clone()).or_default().place += 1;
                Some(id)
            }
            // If constraints exclude a node, this is not a failure.
            Err((true, _)) => None,
            Err((false, mut metrics)) => {
                metrics.nodes_available.clone_from(available);
                self.results.record_failure(&group.name, *metrics);
                None
            }
        }
    }

    fn finish(mut self) -> Outcome {
        let mut evals = outcome::finish_eval(
            self.state,
            self.eval,
            self.results,
            &self.deployment_id,
            &mut self.placer.rng,
            self.now,
        );
        if self.replaced_later {
            let job = self.state.job(&self.eval.namespace, &self.eval.job_id);
            let stagger = job.and_then(|j| j.update.as_ref()).map_or(0, |u| u.stagger);
            let wait = rehearse_jobspec::clock::scaled_nanos(stagger).as_nanos();
            let next = Evaluation {
                triggered_by: EvalTrigger::RollingUpdate,
                wait_until: self.now + Nanos::try_from(wait).unwrap_or(0),
                ..outcome::new_eval_for_job(self.eval, &mut self.placer.rng, self.now)
            };
            evals[0].next_eval.clone_from(&next.id);
            evals.push(next);
        }
        self.desired
            .retain(|_, updates| *updates != DesiredUpdates::default());
        Outcome {
            plan: self.plan,
            evals,
            desired: self.desired,
        }
    }
}
