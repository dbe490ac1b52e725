//! Moves allocations away from draining nodes: services as their `migrate` block allows it, batch jobs
//! when they are done or at the deadline, and system jobs last (Nomad's `nomad/drainer`).
//!
//! [`advance`] is a pure function of a snapshot, like the deployment watcher. Its earlier results are
//! visible in the next snapshot.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    Allocation, DesiredTransition, DrainStrategy, EvalTrigger, Evaluation, Job, JobType, Node,
    SECOND, TaskGroup,
};
use rehearse_jobspec::{clock, version};
use rehearse_tools::plant::{self, Plant};
use semver::Version;

use super::wait::wait_for_change;
use super::{commit, new_eval};
use crate::http::Context;
use crate::state::{Command, DrainChange, State, Table};

/// How long Nomad collects migrations before it applies them (`drainer.BatchUpdateInterval`).
const BATCH: Duration = Duration::from_secs(1);

/// Deadlines that are at most this long after one that was reached count as reached, too
/// (`NodeDeadlineCoalesceWindow`).
const COALESCE: Nanos = 5 * SECOND;

/// The next steps.
#[derive(Debug, Default)]
struct Advance {
    /// The allocations to move.
    moves: BTreeSet<String>,
    /// The nodes whose drain is complete; true if the deadline was reached.
    complete: Vec<(String, bool)>,
    /// The next deadline.
    wake_at: Option<Nanos>,
}

pub(super) async fn run(ctx: Context) {
    let mut applied = ctx.consensus.applied();
    loop {
        applied.borrow_and_update();
        let state = ctx.consensus.snapshot();
        let now = clock::now();
        let mut wanted = advance(&state, now);
        if !wanted.moves.is_empty() {
            clock::sleep(clock::scaled(BATCH)).await;
            wanted = advance(&ctx.consensus.snapshot(), clock::now());
        }
        if !wanted.moves.is_empty() || !wanted.complete.is_empty() {
            let command = command(&ctx.consensus.snapshot(), &wanted, clock::now());
            commit(&ctx, command).await;
            continue;
        }
        let seen = relevant(&state);
        drop(state);
        if !wait_for_change(&ctx, &mut applied, wanted.wake_at, seen, relevant).await {
            return;
        }
    }
}

/// Returns the part of the state that matters here.
fn relevant(state: &State) -> [u64; 3] {
    [Table::Nodes, Table::Allocs, Table::Jobs].map(|table| state.index_of(table))
}

fn command(state: &State, wanted: &Advance, now: Nanos) -> Command {
    let mut commands = Vec::new();
    let (batch, others): (Vec<_>, Vec<_>) = wanted
        .moves
        .iter()
        .cloned()
        .partition(|id| state.allocs.get(id).is_some_and(|alloc| is_batch(alloc)));
    // From 1.11.0 on, drained batch allocations are stopped without a replacement.
    let ends = version::followed() >= Version::new(1, 11, 0);
    for (ids, ends) in [(others, false), (batch, ends)] {
        if ids.is_empty() {
            continue;
        }
        commands.push(Command::AllocTransition {
            evals: drain_evals(state, &ids, now),
            ids,
            transition: DesiredTransition {
                migrate: Some(true),
                migrate_disable_placement: ends.then_some(true),
                ..DesiredTransition::default()
            },
            now,
        });
    }
    for (id, deadlined) in &wanted.complete {
        tracing::info!(target: "nomad.drain", node_id = id, deadlined, "node drain complete");
        commands.push(Command::NodeDrain {
            id: id.clone(),
            change: DrainChange::Complete {
                deadlined: *deadlined,
            },
            now,
            evals: Vec::new(),
        });
    }
    Command::Batch { commands }
}

/// Returns one evaluation for each job that loses an allocation.
fn drain_evals(state: &State, moves: &[String], now: Nanos) -> Vec<Evaluation> {
    let mut jobs: BTreeMap<(&str, &str), &Job> = BTreeMap::new();
    for alloc in moves.iter().filter_map(|id| state.allocs.get(id)) {
        let current = state
            .job(&alloc.namespace, &alloc.job_id)
            .map(AsRef::as_ref);
        if let Some(job) = current.or(alloc.job.as_ref()) {
            jobs.insert((&alloc.namespace, &alloc.job_id), job);
        }
    }
    let jobs = jobs.into_values();
    jobs.map(|job| new_eval(job, EvalTrigger::NodeDrain, now))
        .collect()
}

fn advance(state: &State, now: Nanos) -> Advance {
    let mut wanted = Advance::default();
    let draining: Vec<(&Node, DrainStrategy)> = state
        .nodes
        .values()
        .filter_map(|node| Some((node.as_ref(), node.drain_strategy?)))
        .collect();
    let any_over = draining.iter().any(|(_, s)| is_over(s, now));
    for (node, strategy) in &draining {
        let left = remaining(state, node, strategy.ignore_system_jobs);
        let busy = left.iter().any(|alloc| !runs_on_each_node(alloc));
        let over = is_over(
            strategy,
            now + if any_over {
                clock::scaled_time(COALESCE)
            } else {
                0
            },
        );
        if busy && !over {
            let next = Some(strategy.force_deadline).filter(|at| *at > 0);
            wanted.wake_at = match (wanted.wake_at, next) {
                (Some(a), Some(b)) => Some(a.min(b)),
                (a, b) => a.or(b),
            };
            continue;
        }
        wanted.complete.push((node.id.clone(), busy));
        let unmarked = left.iter().filter(|alloc| !is_marked(alloc));
        wanted.moves.extend(unmarked.map(|alloc| alloc.id.clone()));
    }
    if draining.is_empty() {
        return wanted;
    }
    for job in state.jobs.values() {
        if job.job_type == JobType::Service && !job.stop {
            for group in &job.task_groups {
                wanted.moves.extend(movable(state, job, group));
            }
        }
    }
    wanted
}

fn is_over(strategy: &DrainStrategy, now: Nanos) -> bool {
    strategy.deadline < 0 || strategy.force_deadline > 0 && strategy.force_deadline <= now
}

fn is_marked(alloc: &Allocation) -> bool {
    alloc.desired_transition.migrate == Some(true)
}

fn is_batch(alloc: &Allocation) -> bool {
    let job = alloc.job.as_ref();
    job.is_some_and(|job| job.job_type == JobType::Batch)
}

/// Returns whether the job runs on each node. These allocations leave the node last.
fn runs_on_each_node(alloc: &Allocation) -> bool {
    let job_type = alloc.job.as_ref().map(|job| job.job_type);
    matches!(job_type, Some(JobType::System | JobType::Sysbatch))
}

/// Returns whether a planted defect prevents that the allocation is moved.
fn is_ignored_by_defect(alloc: &Allocation) -> bool {
    plant::is(Plant::DrainLeavesOne) && alloc.name.ends_with("[0]")
}

/// Returns the allocations that still have to leave a node.
fn remaining<'a>(
    state: &'a State,
    node: &'a Node,
    ignore_system: bool,
) -> Vec<&'a Arc<Allocation>> {
    state
        .allocs_of_node(&node.id)
        .filter(|alloc| !alloc.client_status.is_terminal() && !is_ignored_by_defect(alloc))
        .filter(|alloc| !(ignore_system && runs_on_each_node(alloc)))
        .collect()
}

/// Returns the allocations of a group that may leave their draining nodes now, so that
/// `count - max_parallel` allocations with a known health remain.
fn movable(state: &State, job: &Job, group: &TaskGroup) -> Vec<String> {
    let mut healthy = 0_i64;
    let mut candidates = Vec::new();
    for alloc in state.allocs_of_job(&job.namespace, &job.id) {
        if alloc.task_group != group.name {
            continue;
        }
        let reported_health = alloc.deployment_status.as_ref().and_then(|s| s.healthy);
        // An allocation that is marked to be moved does not count any more, even if it is still
        // running.
        let stays = !alloc.is_terminal() && !is_marked(alloc);
        healthy += i64::from(stays && reported_health.is_some());
        let node = state.nodes.get(&alloc.node_id);
        let leaves = node.is_some_and(|node| node.drain_strategy.is_some());
        let waits = leaves && !alloc.client_status.is_terminal() && !is_marked(alloc);
        if waits && !is_ignored_by_defect(alloc) {
            candidates.push(alloc);
        }
    }
    let at_once = group.migrate.as_ref().map_or(1, |m| m.max_parallel);
    let room = usize::try_from(healthy - (group.count - at_once)).unwrap_or(0);
    candidates.sort_by(|a, b| (a.create_index, &a.name).cmp(&(b.create_index, &b.name)));
    let first = candidates.into_iter().take(room);
    first.map(|alloc| alloc.id.clone()).collect()
}

#[cfg(test)]
mod tests;
