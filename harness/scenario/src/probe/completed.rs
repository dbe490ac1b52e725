//! Checks how many allocations of a batch job completed, including those of the jobs that a periodic or
//! parameterized job created.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use rehearse_nomad::client::types::{AllocStub, ClientStatus};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, of_scheduler};
use super::health::{self, AllocationCheckStatus, AllocationHealth};
use super::{Condition, CountBound, Probe, allocations};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "completed",
    about: "this many allocations of a job, and of the jobs it dispatched or launched, ended \
            successfully; none failed, and no other is left. One whose task was killed, e.g. by a drain, does not \
            count, and must have run again",
    args: &[
        ArgumentSyntax::required(
            "job",
            ArgumentType::Job,
            "the job, or the parameterized or periodic one",
        ),
        ArgumentSyntax::required(
            "allocations",
            ArgumentType::ExactCount { from: 0 },
            "how many",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Completed(CompletedProbe {
            job: args.text("job"),
            allocations: CountBound::required(args, "allocations"),
        })
    },
};

/// Each allocation is a process that this machine has to start.
const PATIENCE_PER_ALLOCATION: Duration = Duration::from_secs(2);

/// This many allocations of a job and the jobs that it created are complete, and there are no others.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct CompletedProbe {
    /// The job, which may be a periodic or parameterized one.
    pub job: String,
    /// How many.
    pub allocations: CountBound,
}

impl fmt::Display for CompletedProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let job = &self.job;
        write!(
            f,
            "{} of `{job}` complete",
            self.allocations.counted("allocation")
        )
    }
}

#[async_trait]
impl Probe for CompletedProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let job = self.job.as_str();
        let (all, known) = tokio::join!(
            agents.ask(|api| async move { api.all_allocations().await }),
            agents.ask(|api| async move { api.job(job).await }),
        );
        let (all, known) = match (all, known) {
            (Ok(all), Ok(known)) => (all, known),
            (_, Err(error)) if error.status() == Some(404) => {
                return PollOutcome::NotYet(format!("there is no job `{job}`"));
            }
            (Err(error), _) | (_, Err(error)) => return PollOutcome::failed(&error),
        };
        let all = allocations_of_job(all, job, known.create_index);
        let seen = match evaluate(&all, self.allocations) {
            PollOutcome::Done(seen) => seen,
            other => return other,
        };
        if self.allocations.exact().is_none() {
            return PollOutcome::Done(seen);
        }

        let prefix = &format!("{job}/");
        let children = agents.ask(|api| async move { api.jobs_with_prefix(prefix).await });
        let children = answer!(children.await);
        let placed: BTreeSet<&str> = all.iter().map(|alloc| alloc.job_id.as_str()).collect();
        let mut waiting = children.iter().filter(|id| !placed.contains(id.as_str()));
        match waiting.next() {
            Some(id) => PollOutcome::NotYet(format!("{seen}, and `{id}` has no allocation yet")),
            None => PollOutcome::Done(seen),
        }
    }

    async fn evidence(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        of_scheduler(agents, &self.job).await
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn patience(&self) -> Duration {
        let allocations = u32::try_from(self.allocations.lowest()).unwrap_or(u32::MAX);
        super::PATIENCE + PATIENCE_PER_ALLOCATION * allocations
    }
}

/// Returns the allocations of a job and the jobs that it created. After a job is purged, its allocations stay
/// until Nomad's garbage collection. If there was such a job with the same name, its allocations are older
/// than the job, and are left out.
fn allocations_of_job(mut all: Vec<AllocStub>, job: &str, created_after: u64) -> Vec<AllocStub> {
    let children = format!("{job}/");
    all.retain(|alloc| {
        let named = alloc.job_id == job || alloc.job_id.starts_with(&children);
        named && alloc.create_index > created_after
    });
    all
}

fn evaluate(all: &[AllocStub], wanted: CountBound) -> PollOutcome<String> {
    let complete = all
        .iter()
        .filter(|alloc| alloc.client_status == ClientStatus::Complete);
    let (succeeded, killed): (Vec<_>, Vec<_>) = complete.partition(|alloc| has_succeeded(alloc));
    let names: BTreeSet<&str> = succeeded.iter().map(|alloc| alloc.name.as_str()).collect();
    let unfinished = killed
        .iter()
        .find(|alloc| !names.contains(alloc.name.as_str()));
    let mut seen = allocations::in_words(all);
    match unfinished {
        Some(alloc) => seen.push_str(&format!(
            "; `{}` was killed before it had finished",
            alloc.name
        )),
        None if killed.is_empty() => {}
        None => seen.push_str(&format!("; {} of them killed and run again", killed.len())),
    }
    let has_failed = all
        .iter()
        .any(|alloc| alloc.client_status == ClientStatus::Failed);
    let has_others = all.len() > succeeded.len() + killed.len() || unfinished.is_some();
    if has_failed || wanted.is_exceeded_by(succeeded.len()) {
        PollOutcome::Never(seen)
    } else if wanted.allows(succeeded.len()) && (!has_others || wanted.exact().is_none()) {
        PollOutcome::Done(seen)
    } else {
        PollOutcome::NotYet(seen)
    }
}

fn has_succeeded(alloc: &AllocStub) -> bool {
    health::judge(alloc, |_| true, true, &AllocationCheckStatus::Pass) == AllocationHealth::Works
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn evaluate(all: &[AllocStub], wanted: usize) -> PollOutcome<String> {
        super::evaluate(all, wanted.into())
    }

    /// Returns an allocation with a task for each list of events. `Terminated` is followed by the exit code.
    fn with_events(status: &str, tasks: &[&[&str]]) -> AllocStub {
        let event = |text: &&str| match text.strip_prefix("Terminated ") {
            Some(code) => json!({ "Type": "Terminated", "Details": { "exit_code": code } }),
            None => json!({ "Type": text }),
        };
        let task = |(number, events): (usize, &&[&str])| {
            let events: Vec<_> = events.iter().map(event).collect();
            (number.to_string(), json!({ "Events": events }))
        };
        let tasks: serde_json::Map<_, _> = tasks.iter().enumerate().map(task).collect();
        let alloc = json!({ "Name": "a.g[0]", "ClientStatus": status, "TaskStates": tasks });
        serde_json::from_value(alloc).unwrap()
    }

    const FINISHED: &[&str] = &["Started", "Terminated 0"];
    const KILLED: &[&str] = &["Started", "Killing", "Terminated 0", "Killed"];

    fn allocations_with_states(states: &[&str]) -> Vec<AllocStub> {
        let finished = |state: &&str| with_events(state, &[FINISHED]);
        states.iter().map(finished).collect()
    }

    #[test]
    fn only_tasks_that_end_by_themselves_are_a_success() {
        let sidecar: &[&str] = &["Started", "Main Tasks Dead", "Killing", "Terminated 130"];
        let cases: [(&[&[&str]], bool); 9] = [
            (&[FINISHED], true),
            (&[&["Started", "Terminated 0", "Killing"]], true),
            (
                &[&["Started", "Terminated 1", "Started", "Terminated 0"]],
                true,
            ),
            (&[FINISHED, sidecar], true),
            (&[KILLED], false),
            (&[FINISHED, KILLED, sidecar], false),
            (
                &[&["Started", "Terminated 1", "Restarting", "Killing"]],
                false,
            ),
            (&[&["Received", "Killing"]], false),
            (&[], false),
        ];
        for (tasks, succeeded) in cases {
            let look = evaluate(&[with_events("complete", tasks)], 1);
            assert_eq!(
                matches!(look, PollOutcome::Done(_)),
                succeeded,
                "{tasks:?}: {look:?}"
            );
        }
    }

    #[test]
    fn killed_work_must_run_again() {
        let killed = with_events("complete", &[KILLED]);
        let again = with_events("complete", &[FINISHED]);
        let other = AllocStub {
            name: "a.g[1]".to_owned(),
            ..again.clone()
        };
        assert!(matches!(
            evaluate(&[killed.clone(), again], 1),
            PollOutcome::Done(_)
        ));
        assert!(matches!(
            evaluate(&[killed, other], 1),
            PollOutcome::NotYet(_)
        ));
    }

    #[test]
    fn allocations_of_an_earlier_job_with_the_same_name_are_ignored() {
        let alloc = |job: &str, at: u64| AllocStub {
            job_id: job.to_owned(),
            create_index: at,
            ..AllocStub::default()
        };
        let all = vec![
            alloc("batch", 9),
            alloc("batch/dispatch-1", 9),
            alloc("batch", 11),
            alloc("batch/dispatch-2", 12),
            alloc("batches", 13),
        ];
        let left: Vec<u64> = allocations_of_job(all, "batch", 10)
            .iter()
            .map(|alloc| alloc.create_index)
            .collect();
        assert_eq!(left, [11, 12]);
    }

    #[test]
    fn too_few_allocations_may_still_succeed_but_a_failed_one_never_does() {
        let complete = "complete";
        assert!(matches!(
            evaluate(&allocations_with_states(&[complete; 3]), 3),
            PollOutcome::Done(_)
        ));
        assert!(matches!(
            evaluate(&allocations_with_states(&[complete, complete]), 3),
            PollOutcome::NotYet(_)
        ));
        let running = allocations_with_states(&[complete, complete, complete, "running"]);
        assert!(matches!(evaluate(&running, 3), PollOutcome::NotYet(_)));
        assert!(matches!(
            evaluate(&allocations_with_states(&[complete; 4]), 3),
            PollOutcome::Never(_)
        ));
        assert!(matches!(
            evaluate(&allocations_with_states(&[complete, "failed"]), 2),
            PollOutcome::Never(_)
        ));
    }
}
