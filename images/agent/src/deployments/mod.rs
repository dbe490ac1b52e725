//! The deployment watcher: returns the commands with which the leader continues, completes, fails,
//! promotes or reverts deployments. These are pure functions of a snapshot. Their earlier results are
//! visible in the next snapshot, so they can be called again at any time.
//!
//! The scheduler decides whether a deployment is *complete*, because only it knows whether there are
//! allocations left to place. This happens in the evaluation after the last allocation has become
//! healthy. The same log entry marks the version of the job as stable (`state::apply`).
//!
//! Not supported: multiregion deployments, and Nomad's limit for queries.

use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{
    Allocation, Deployment, DeploymentState, DeploymentStatus, DesiredTransition, EvalStatus,
    EvalTrigger, Evaluation, Job,
};
use rehearse_jobspec::version;
use rehearse_tools::plant::{self, Plant};
use semver::Version;

use crate::scheduler::{EvalRng, has_attempts_left};
use crate::state::{Command, State};

const UNHEALTHY: &str = "Failed due to unhealthy allocations";
const NO_PROGRESS: &str = "Failed due to progress deadline";

/// The commands of the watcher, and when it must be called again at the latest.
#[derive(Debug, Default)]
pub(crate) struct Advance {
    /// The commands, in order.
    pub commands: Vec<Command>,
    /// The next deadline ([`Nanos`] since 1970); `None` if it only has to be called after a change.
    pub wake_at: Option<Nanos>,
}

/// Checks all active deployments.
pub(crate) fn advance(state: &State, now: Nanos) -> Advance {
    let mut wanted = Advance::default();
    for deployment in state.deployments.values().filter(|d| d.status.is_active()) {
        advance_one(state, deployment, now, &mut wanted);
    }
    wanted
}

/// Returns the changes after a deployment has failed or was marked as failed: its status, and the older
/// version to which the job is reverted, if `rollback` is true (a failing group has `auto_revert`).
///
/// `description` is one of Nomad's reasons. The result for the job is appended to it.
pub(crate) fn failure_command(
    state: &State,
    deployment: &Deployment,
    description: &str,
    rollback: bool,
    now: Nanos,
) -> Command {
    let mut description = description.to_owned();
    let mut job = None;
    if rollback && !plant::is(Plant::NoAutoRevert) {
        match rollback_job(state, deployment) {
            None => description.push_str(" - no stable job version to auto revert to"),
            Some(old) if state.is_same_spec(&old) => {
                description.push_str(&format!(
                    " - not rolling back to stable job version {} as current job has same specification",
                    old.version
                ));
            }
            Some(old) => {
                description.push_str(&format!(" - rolling back to job version {}", old.version));
                job = Some(old);
            }
        }
    }
    Command::DeploymentStatus {
        id: deployment.id.clone(),
        status: DeploymentStatus::Failed,
        description,
        job,
        eval: watcher_eval(state, deployment, now),
        now,
    }
}

/// Returns the watcher's evaluation for the deployment's job; `None` if the job does not exist.
pub(crate) fn watcher_eval(
    state: &State,
    deployment: &Deployment,
    now: Nanos,
) -> Option<Evaluation> {
    let job = state.job(&deployment.namespace, &deployment.job_id)?;
    let mut rng = EvalRng::new(&deployment.id, state.index, now);
    Some(Evaluation {
        id: rng.uuid(),
        namespace: job.namespace.clone(),
        priority: job.priority,
        eval_type: job.job_type,
        triggered_by: EvalTrigger::DeploymentWatcher,
        job_id: job.id.clone(),
        deployment_id: deployment.id.clone(),
        status: EvalStatus::Pending,
        create_time: now,
        modify_time: now,
        ..Evaluation::default()
    })
}

fn advance_one(state: &State, deployment: &Deployment, now: Nanos, wanted: &mut Advance) {
    let allocs: Vec<&Arc<Allocation>> = state
        .allocs_of_job(&deployment.namespace, &deployment.job_id)
        .filter(|alloc| alloc.deployment_id == deployment.id)
        .collect();
    if let Some((reason, rollback)) = failure_reason(deployment, &allocs, now) {
        wanted
            .commands
            .push(failure_command(state, deployment, reason, rollback, now));
        return;
    }
    wanted.wake_at = wanted.wake_at.into_iter().chain(deadline(deployment)).min();
    // If it is paused, it can fail, but does not continue.
    if deployment.status == DeploymentStatus::Paused {
        return;
    }
    if may_promote(deployment, &allocs) && !plant::is(Plant::NoAutoPromote) {
        wanted.commands.push(Command::DeploymentPromote {
            id: deployment.id.clone(),
            groups: None,
            eval: watcher_eval(state, deployment, now),
            now,
        });
        return;
    }
    wanted
        .commands
        .extend(progress(state, deployment, &allocs, now));
}

/// Returns why a deployment must fail, and whether this reverts its job.
fn failure_reason(
    deployment: &Deployment,
    allocs: &[&Arc<Allocation>],
    now: Nanos,
) -> Option<(&'static str, bool)> {
    let mut rollback = false;
    let mut found = false;
    for alloc in allocs.iter().filter(|a| health(a) == Some(false)) {
        let Some(group) = deployment.task_groups.get(&alloc.task_group) else {
            continue;
        };
        // Without a deadline, the first failure ends it. With a deadline, only a failure without a
        // possible replacement does.
        if group.progress_deadline == 0 || !has_attempts_left(alloc, now) {
            found = true;
            rollback |= group.auto_revert;
        }
    }
    if found {
        return Some((UNHEALTHY, rollback));
    }
    if deadline(deployment).is_none_or(|at| at > now) || plant::is(Plant::ProgressDeadlineIgnored) {
        return None;
    }
    let failing = deployment.task_groups.values().filter(|g| !is_done(g));
    Some((NO_PROGRESS, failing.into_iter().any(|g| g.auto_revert)))
}

/// Returns the earliest time by which a group must make progress. From 2.0.1 on, a paused deployment has none.
fn deadline(deployment: &Deployment) -> Option<Nanos> {
    let is_paused = deployment.status == DeploymentStatus::Paused;
    if is_paused && version::followed() >= Version::new(2, 0, 1) {
        return None;
    }
    let waiting = deployment.task_groups.values().filter(|g| !is_done(g));
    waiting
        .map(|g| g.require_progress_by)
        .filter(|at| *at > 0)
        .min()
}

/// Returns whether a group needs no more progress: all allocations are healthy, or only a promotion is
/// missing.
fn is_done(group: &DeploymentState) -> bool {
    if group.desired_canaries > 0 && !group.promoted {
        return group.healthy_allocs >= group.desired_canaries;
    }
    group.healthy_allocs >= group.desired_total
}

/// Returns whether all groups with canaries are promoted automatically, and all canaries are healthy.
fn may_promote(deployment: &Deployment, allocs: &[&Arc<Allocation>]) -> bool {
    let mut groups_with_canaries = deployment
        .task_groups
        .values()
        .filter(|g| g.desired_canaries > 0)
        .peekable();
    let needed = deployment
        .task_groups
        .values()
        .any(|g| g.desired_canaries > 0 && !g.promoted);
    needed
        && groups_with_canaries.peek().is_some()
        && groups_with_canaries.all(|group| {
            let healthy = allocs
                .iter()
                .filter(|a| group.placed_canaries.contains(&a.id) && health(a) == Some(true));
            let healthy = i64::try_from(healthy.count()).unwrap_or(i64::MAX);
            group.auto_promote && healthy >= group.desired_canaries
        })
}

/// Creates evaluations after changes of health, and lets the scheduler replace unhealthy allocations.
fn progress(
    state: &State,
    deployment: &Deployment,
    allocs: &[&Arc<Allocation>],
    now: Nanos,
) -> Option<Command> {
    let replaceable: Vec<String> = allocs
        .iter()
        .filter(|a| health(a) == Some(false) && a.desired_transition.reschedule != Some(true))
        .map(|a| a.id.clone())
        .collect();
    let has_newly_healthy = allocs
        .iter()
        .filter(|a| health(a) == Some(true))
        .filter_map(|a| a.deployment_status.as_ref())
        .map(|status| status.modify_index)
        .max()
        .is_some_and(|newest| newest > last_seen(state, deployment));
    if replaceable.is_empty() && !has_newly_healthy {
        return None;
    }
    let evals: Vec<_> = watcher_eval(state, deployment, now).into_iter().collect();
    if replaceable.is_empty() {
        return Some(Command::EvalUpsert { evals });
    }
    Some(Command::AllocTransition {
        ids: replaceable,
        transition: DesiredTransition {
            reschedule: Some(true),
            ..DesiredTransition::default()
        },
        evals,
        now,
    })
}

/// Returns the newest index that an evaluation of the job has seen, or will see.
fn last_seen(state: &State, deployment: &Deployment) -> u64 {
    let evals = state
        .evals
        .of_job(&deployment.namespace, &deployment.job_id);
    evals
        .map(|e| match e.status {
            EvalStatus::Pending if e.wait_until == 0 => u64::MAX,
            EvalStatus::Complete => e.snapshot_index,
            _ => 0,
        })
        .max()
        .unwrap_or(0)
}

/// Returns the newest stable version before that of the deployment.
fn rollback_job(state: &State, deployment: &Deployment) -> Option<Job> {
    let versions = state.versions_of(&deployment.namespace, &deployment.job_id);
    let mut older = versions
        .iter()
        .filter(|job| job.stable && job.version != deployment.job_version);
    older.next().map(|job| Job::clone(job))
}

fn health(alloc: &Allocation) -> Option<bool> {
    alloc.deployment_status.as_ref()?.healthy
}

#[cfg(test)]
mod tests;
