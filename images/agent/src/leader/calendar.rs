//! Starts periodic jobs at their times.
//!
//! The last start of each job is in the replicated state. If starts were missed because there was no
//! leader, the job is started once.

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{EvalTrigger, Job, JobStatus, SECOND};
use rehearse_jobspec::{clock, periodic};
use rehearse_tools::plant::{self, Plant};

use super::wait::wait_for_change;
use super::{commit, new_eval};
use crate::http::Context;
use crate::state::{Command, State, Table};

pub(super) async fn run(ctx: Context) {
    let mut applied = ctx.consensus.applied();
    // Starts that were skipped, because the previous run had not ended.
    let mut skipped = BTreeMap::new();
    if plant::is(Plant::LaunchesRepeated) {
        for command in repeated(&ctx.consensus.snapshot(), clock::now()) {
            commit(&ctx, command).await;
        }
    }
    loop {
        applied.borrow_and_update();
        let state = ctx.consensus.snapshot();
        let now = clock::now();
        let (due, wake_at) = due(&state, &skipped, now);
        for (key, job, at) in due {
            if overlaps(&state, &job) {
                tracing::debug!(target: "nomad.periodic", job = job.id, "skipping launch of periodic job because job prohibits overlap");
                skipped.insert(key, at);
            } else {
                skipped.remove(&key);
                commit(&ctx, launch(&job, at, now)).await;
            }
        }
        let seen = relevant(&state);
        drop(state);
        if !wait_for_change(&ctx, &mut applied, wake_at, seen, relevant).await {
            return;
        }
    }
}

/// Returns the part of the state that matters here.
fn relevant(state: &State) -> u64 {
    state.index_of(Table::Jobs)
}

/// The key of a job, the job, and the time for which it is started.
type Launch = (String, Arc<Job>, Nanos);

/// Returns the jobs that must be started now, and the time of the next check.
fn due(
    state: &State,
    skipped: &BTreeMap<String, Nanos>,
    now: Nanos,
) -> (Vec<Launch>, Option<Nanos>) {
    let mut launches = Vec::new();
    let mut wake_at: Option<Nanos> = None;
    for (key, last) in &state.periodic_launches {
        let Some(job) = state.jobs.get(key).filter(|job| !job.stop) else {
            continue;
        };
        let Some(calendar) = job.periodic.as_ref().filter(|p| p.enabled) else {
            continue;
        };
        let last = skipped.get(key).map_or(*last, |at| *last.max(at));
        let Some(mut at) = periodic::next(calendar, last) else {
            continue;
        };
        if at <= now {
            let missed = periodic::next(calendar, at).is_some_and(|second| second <= now);
            if missed {
                at = now / SECOND * SECOND;
            }
            launches.push((key.clone(), Arc::clone(job), at));
            at = periodic::next(calendar, now).unwrap_or(Nanos::MAX);
        }
        wake_at = Some(wake_at.map_or(at, |first| first.min(at)));
    }
    (launches, wake_at)
}

/// Returns the commands of [`Plant::LaunchesRepeated`]: it starts all periodic jobs that were started
/// before.
fn repeated(state: &State, now: Nanos) -> Vec<Command> {
    let jobs = state.periodic_launches.keys();
    let jobs = jobs.filter_map(|key| state.jobs.get(key));
    jobs.filter(|job| state.children_of(job).next().is_some())
        .map(|job| launch(job, now / SECOND * SECOND, now))
        .collect()
}

fn overlaps(state: &State, job: &Job) -> bool {
    let prohibited = job.periodic.as_ref().is_some_and(|p| p.prohibit_overlap);
    let mut children = state.children_of(job);
    prohibited && children.any(|child| child.status != JobStatus::Dead)
}

/// Returns the command that registers the child of a periodic job for this time.
pub(crate) fn launch(job: &Job, at: Nanos, now: Nanos) -> Command {
    let child = periodic::child(job, at);
    let eval = new_eval(&child, EvalTrigger::PeriodicJob, now);
    Command::JobRegister {
        job: child,
        eval: Some(eval),
        enforce_index: None,
        submission: None,
        now,
    }
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::types::AllocClientStatus;

    use super::*;
    use crate::scheduler::world::{World, from_hcl};

    /// Noon of a day. [`World`] starts at another time.
    const NOON: Nanos = 1_772_366_400 * SECOND;
    const MINUTE: Nanos = 60 * SECOND;

    fn hourly(extra: &str) -> Job {
        from_hcl(&format!(
            r#"
job "report" {{
  type = "batch"
  periodic {{
    cron = "0 * * * *"
    {extra}
  }}
  group "g" {{
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/report"
      }}
    }}
  }}
}}
"#
        ))
    }

    fn world(job: &Job) -> World {
        let mut world = World::with_nodes(1);
        world.now = NOON + MINUTE;
        world.write(Command::JobRegister {
            job: job.clone(),
            eval: None,
            enforce_index: None,
            submission: None,
            now: world.now,
        });
        world
    }

    /// Checks once, and returns the IDs of the started jobs.
    fn check(world: &mut World, skipped: &mut BTreeMap<String, Nanos>) -> Vec<String> {
        let mut launched = Vec::new();
        for (key, job, at) in due(&world.state, skipped, world.now).0 {
            if overlaps(&world.state, &job) {
                skipped.insert(key, at);
                continue;
            }
            let command = launch(&job, at, world.now);
            launched.push(periodic::child(&job, at).id);
            world.write(command);
        }
        launched
    }

    fn id(at: Nanos) -> String {
        format!("report/periodic-{}", at / SECOND)
    }

    #[test]
    fn launches_repeated_starts_jobs_again() {
        let mut world = world(&hourly(""));
        assert!(repeated(&world.state, world.now).is_empty());
        world.now = NOON + 60 * MINUTE;
        assert_eq!(check(&mut world, &mut BTreeMap::new()).len(), 1);
        assert_eq!(repeated(&world.state, world.now + MINUTE).len(), 1);
    }

    #[test]
    fn a_job_is_started_once_at_each_time() {
        let mut world = world(&hourly(""));
        let mut skipped = BTreeMap::new();
        assert!(check(&mut world, &mut skipped).is_empty());
        for hour in 1..4 {
            let at = NOON + hour * 60 * MINUTE;
            assert_eq!(due(&world.state, &skipped, world.now).1, Some(at));
            world.now = at + SECOND;
            assert_eq!(check(&mut world, &mut skipped), [id(at)]);
            assert!(check(&mut world, &mut skipped).is_empty());
        }
        let parent = world.state.job("default", "report").expect("it exists");
        assert_eq!(parent.status, JobStatus::Running);
        assert_eq!(world.state.children_of(parent).count(), 3);
    }

    #[test]
    fn missed_starts_are_replaced_by_a_single_one() {
        let mut world = world(&hourly(""));
        world.now = NOON + 10 * 60 * MINUTE + 5 * MINUTE;
        let now = world.now;
        assert_eq!(check(&mut world, &mut BTreeMap::new()), [id(now)]);
        assert!(check(&mut world, &mut BTreeMap::new()).is_empty());
    }

    #[test]
    fn with_prohibit_overlap_a_job_is_not_started_while_it_is_running() {
        let mut world = world(&hourly("prohibit_overlap = true"));
        let mut skipped = BTreeMap::new();
        world.now = NOON + 60 * MINUTE;
        assert_eq!(check(&mut world, &mut skipped).len(), 1);
        world.settle();
        world.now = NOON + 120 * MINUTE;
        assert!(check(&mut world, &mut skipped).is_empty());
        let mut done = rehearse_jobspec::types::Allocation::clone(&world.wanted()[0]);
        done.client_status = AllocClientStatus::Complete;
        world.report(done);
        world.now += MINUTE;
        assert!(
            check(&mut world, &mut skipped).is_empty(),
            "skipped, not delayed"
        );
        world.now = NOON + 180 * MINUTE;
        assert_eq!(check(&mut world, &mut skipped), [id(NOON + 180 * MINUTE)]);
    }

    #[test]
    fn a_stopped_or_disabled_job_is_not_launched() {
        let mut disabled = world(&hourly("enabled = false"));
        disabled.now += 120 * MINUTE;
        assert!(check(&mut disabled, &mut BTreeMap::new()).is_empty());
        let job = hourly("");
        let mut stopped = world(&job);
        stopped.stop(&job);
        stopped.now += 120 * MINUTE;
        assert!(check(&mut stopped, &mut BTreeMap::new()).is_empty());
        let parent = stopped.state.job("default", "report").expect("it exists");
        assert_eq!(parent.status, JobStatus::Dead);
    }
}
