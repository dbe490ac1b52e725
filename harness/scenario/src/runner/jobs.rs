//! Removes the jobs of a run, and restores the jobs that they replaced.

use std::time::Duration;

use futures::stream::{self, StreamExt as _};
use rehearse_job::adapt;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::{self, PollError, PollOutcome};
use serde_json::Value;

use super::restore::restore_job;
use crate::guard::JobOwnership;
use crate::probe::look::answered;
use crate::step::StepContext;
use crate::workload::WRITER_JOB_PREFIX;

/// How long a server may take to execute a request. A job's tasks also get this time in addition to their own
/// timeouts.
const STOPPED_WITHIN: Duration = Duration::from_secs(15);
/// How long an evaluation may stay pending. If a server has taken it and then fails, Nomad hands it out again only
/// after its nack timeout of 60 s.
const EVALUATED_WITHIN: Duration = Duration::from_secs(65);
/// How many jobs are purged at the same time. Each is a Raft entry that waits for a disk.
const MAX_CONCURRENT: usize = 8;
const INTERVAL: Duration = Duration::from_millis(100);

/// Stops and purges the jobs that the run submitted, and restores the jobs that they replaced. Returns notes
/// for the report.
pub(super) async fn remove(context: &StepContext<'_>) -> Vec<String> {
    let agents = context.everywhere().without(&context.ledger.touched());
    let mut notes = Vec::new();
    for own in &context.run_jobs() {
        let name = context.name_of(own);
        let agents = agents.of_region(own.region.as_deref());
        let (job, agents) = (&own.id, agents.in_namespace(&name.namespace));
        let index = match owner(context, &agents, job).await {
            Ok(JobOwnership::Ours(index)) => index,
            Ok(JobOwnership::Theirs(_)) => {
                context.mark_job_removed(own).await;
                continue;
            }
            Err(error) => {
                notes.push(format!("`{job}` is still as the run left it: {error}"));
                continue;
            }
        };
        if let Some(before) = &own.before {
            notes.push(
                match restore_job(&agents, job, before, index, context.target.is_live()).await {
                    Ok(()) => {
                        context.mark_job_removed(own).await;
                        format!("`{job}` existed before the run: registered it again as it was")
                    }
                    Err(error) => {
                        format!("`{job}` existed before the run, but is not as it was: {error}")
                    }
                },
            );
            continue;
        }
        match remove_job(&agents, job).await {
            Ok(note) => {
                context.mark_job_removed(own).await;
                notes.extend(note);
            }
            Err(note) => notes.push(note),
        }
        // The jobs that a periodic or parameterized job created remain when it is removed.
        notes.extend(purge_all(&agents, &format!("{job}/")).await);
    }
    let run = context.run_word();
    for agents in agents.by_region() {
        // The writer removes its jobs itself, unless it was interrupted.
        let problems = purge_all(&agents, &format!("{WRITER_JOB_PREFIX}{run}")).await;
        if let Some(guard) = context.guard().filter(|_| problems.is_empty()) {
            guard
                .lease
                .record(|changes| changes.has_writer = false)
                .await;
        }
        notes.extend(problems);
    }
    notes
}

async fn owner(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    job: &str,
) -> Result<JobOwnership, PollError> {
    let Some(guard) = context.guard() else {
        return Ok(JobOwnership::Ours(None));
    };
    poll::eventually(2 * STOPPED_WITHIN, INTERVAL, "reading it", || async {
        let checked = agents.ask(|api| async move { guard.check_job(&api, job, false).await });
        answered(checked.await)
    })
    .await
}

/// Stops and purges all jobs whose IDs have this prefix. Returns what could not be removed.
async fn purge_all(agents: &AgentDirectory, prefix: &str) -> Vec<String> {
    let left = agents.ask(|api| async move { api.jobs_with_prefix(prefix).await });
    let left = match left.await {
        Ok(left) => left,
        Err(error) => {
            return vec![format!(
                "cannot search for jobs `{prefix}...`, which may still exist: {error}"
            )];
        }
    };
    let purges = stream::iter(left)
        .map(|job| purge(agents, job))
        .buffered(MAX_CONCURRENT);
    purges.filter_map(std::future::ready).collect().await
}

/// Removes a job. Returns the problem, if there is one.
async fn purge(agents: &AgentDirectory, job: String) -> Option<String> {
    let job = &job;
    let purged = agents.ask(|api| async move { api.purge_job(job, EVALUATED_WITHIN).await });
    let error = purged.await.err()?;
    Some(format!("`{job}` was not removed: {error}"))
}

/// Stops a job, waits as long as its tasks may take to end according to the job, and then purges it in any
/// case. Both results contain notes for the report.
async fn remove_job(agents: &AgentDirectory, job: &str) -> Result<Option<String>, String> {
    // If the job no longer exists, it cannot be read, and its tasks need no time.
    let registered_job = agents.ask(|api| async move { api.job_whole(job).await });
    let registered_job = registered_job.await.unwrap_or_default();
    let stop_limit = STOPPED_WITHIN + longest_stop_time(&registered_job);
    let ended = match stop_job(agents, job, false).await {
        Ok(()) => wait_for_tasks_to_end(agents, job, stop_limit).await,
        Err(error) => Err(error),
    };
    let purged = stop_job(agents, job, true).await;
    purged.map_err(|error| format!("`{job}` was not removed: {error}"))?;
    let registered_job = &registered_job;
    let removal =
        agents.ask(|api| async move { adapt::remove_variables(&api, registered_job).await });
    if let Err(error) = removal.await {
        return Ok(Some(format!(
            "variables of `{job}` were not removed: {error}"
        )));
    }
    Ok(ended.err().map(|error| {
        format!("`{job}` was removed, although its tasks may not have ended: {error}")
    }))
}

/// Returns the longest time that the tasks of a group may take to end. If there is a leader task, the others
/// end after it.
fn longest_stop_time(job: &Value) -> Duration {
    let groups = job["TaskGroups"].as_array().into_iter().flatten();
    groups.map(group_stop_time).max().unwrap_or_default()
}

fn group_stop_time(group: &Value) -> Duration {
    let (mut leader, mut others) = (Duration::ZERO, Duration::ZERO);
    for task in group["Tasks"].as_array().into_iter().flatten() {
        let time = duration_of(&task["ShutdownDelay"]) + duration_of(&task["KillTimeout"]);
        if task["Leader"] == true {
            leader = leader.max(time);
        } else {
            others = others.max(time);
        }
    }
    duration_of(&group["ShutdownDelay"]) + leader + others
}

fn duration_of(nanos: &Value) -> Duration {
    Duration::from_nanos(nanos.as_u64().unwrap_or(0))
}

async fn wait_for_tasks_to_end(
    agents: &AgentDirectory,
    job: &str,
    within: Duration,
) -> Result<(), PollError> {
    let what = format!("the tasks of `{job}` ended");
    poll::eventually(within, INTERVAL, &what, || async {
        let left = match agents.job_allocations(job).await {
            Ok(left) => left,
            Err(error) if is_absent(&error) => return PollOutcome::Done(()),
            Err(error) => return PollOutcome::failed(&error),
        };
        let running = left
            .iter()
            .filter(|alloc| alloc.client_status.is_active())
            .count();
        if running == 0 {
            PollOutcome::Done(())
        } else {
            PollOutcome::NotYet(format!("{running} still running"))
        }
    })
    .await
}

async fn stop_job(agents: &AgentDirectory, job: &str, purge: bool) -> Result<(), PollError> {
    let (verb, within) = if purge {
        ("purging", STOPPED_WITHIN + EVALUATED_WITHIN)
    } else {
        ("stopping", 2 * STOPPED_WITHIN)
    };
    let what = format!("{verb} `{job}`");
    poll::eventually(within, INTERVAL, &what, || async {
        let stopped = agents.ask(|api| async move {
            if purge {
                api.purge_job(job, EVALUATED_WITHIN).await
            } else {
                api.stop_job(job, false).await.map(drop)
            }
        });
        match stopped.await {
            Err(error) if !is_absent(&error) => PollOutcome::failed(&error),
            _ => PollOutcome::Done(()),
        }
    })
    .await
}

/// Returns whether there is no such job. It may have been removed by another process, or the run may have
/// been killed before it registered the job.
fn is_absent(error: &ApiError) -> bool {
    error.status() == Some(404)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_job_may_take_as_long_to_stop_as_its_file_allows() {
        let second = 1_000_000_000_u64;
        let task = |kill: u64, leader: bool| json!({ "KillTimeout": kill * second, "ShutdownDelay": second, "Leader": leader });
        let group = |tasks: &[Value]| json!({ "ShutdownDelay": 2 * second, "Tasks": tasks });
        for (groups, seconds) in [
            (vec![group(&[task(25, false), task(5, false)])], 28),
            (vec![group(&[task(25, false), task(5, true)])], 34),
            (
                vec![group(&[task(5, false)]), group(&[task(40, false)])],
                43,
            ),
            (vec![json!({ "Tasks": null })], 0),
        ] {
            let job = json!({ "TaskGroups": groups });
            assert_eq!(
                longest_stop_time(&job),
                Duration::from_secs(seconds),
                "{job}"
            );
        }
    }
}
