//! Checks whether a job's first allocations still run. Nomad keeps ended allocations for an hour, so a single
//! request is enough: allocations that were stopped, replaced or restarted are still listed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{EvidenceSubject, Grounds, OnStaleEvidence, ProbeEvidence, of_running};
use super::other_job::SAMPLE_COUNT;
use super::{Condition, CountBound, OtherJob, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::{answer, done_if};
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "same_allocations",
    about: "the first allocations of a job's newest version still run: none was stopped, replaced or \
            restarted. If the last change was a `submit` that has replaced allocations, only `throughout` can \
            pass, and only if that version had more than other affinities, spreads or counts",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("running", ArgumentType::ExactCount { from: 0 }, "how many"),
        ArgumentSyntax::optional(
            "restarts",
            ArgumentType::Flag,
            "`true`: their tasks may have been restarted on the same node, as by a restart of the \
             client's machine; default: `false`",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::SameAllocations(SameAllocationsProbe {
            job: args.text("job"),
            running: CountBound::required(args, "running"),
            restarts: args.is_on("restarts"),
        })
    },
};

/// The first allocations of a job's newest version still run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SameAllocationsProbe {
    pub job: String,
    /// How many.
    pub running: CountBound,
    /// Whether their tasks may have been restarted.
    pub restarts: bool,
}

impl fmt::Display for SameAllocationsProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let job = &self.job;
        if self.running.exact().is_none() {
            let count = self.running;
            return write!(f, "{count} of the same allocations of `{job}` running");
        }
        write!(
            f,
            "the same {} of `{job}` running",
            self.running.counted("allocation")
        )
    }
}

#[async_trait]
impl Probe for SameAllocationsProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let job = self.job.as_str();
        let registered = answer!(agents.ask(|api| async move { api.job(job).await }).await);
        let allocations = answer!(agents.job_allocations(job).await);
        evaluate(
            &allocations,
            registered.version,
            self.running,
            self.restarts,
        )
    }

    /// If the last change was a new version of the job, the allocations of that version do not show that it has kept the
    /// earlier ones. Scripts also use this word with `throughout` to watch a version that was meant to replace them.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let job = self.job.as_str();
        let mut evidence = of_running(context, agents, job).await?;
        let Some(update) = context.update_as_last_change(job) else {
            return Ok(evidence);
        };
        let all = agents.job_allocations(job).await;
        if let Some(name) = replaced_since(&all.map_err(|error| error.to_string())?, update.index) {
            evidence.push(ProbeEvidence {
                about: EvidenceSubject::Job(job.to_owned()),
                time: None,
                doubt: format!("the last `submit` has replaced `{name}`"),
                if_old: if update.asks_for_new_tasks {
                    OnStaleEvidence::WaitUnlessThroughout
                } else {
                    OnStaleEvidence::Fail
                },
            });
        }
        Ok(evidence)
    }

    fn for_other_jobs(&self, others: &[OtherJob<'_>]) -> Option<Vec<Condition>> {
        let for_job = |other: &OtherJob<'_>| {
            Condition::SameAllocations(Self {
                job: other.job.id.clone(),
                running: other.job.instances.into(),
                ..self.clone()
            })
        };
        (self.running == SAMPLE_COUNT).then(|| others.iter().map(for_job).collect())
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

/// Returns the name of an allocation that was stopped and created again after this index.
fn replaced_since(all: &[AllocStub], index: u64) -> Option<&str> {
    let (new, old): (Vec<_>, Vec<_>) = all.iter().partition(|alloc| alloc.create_index > index);
    let new: BTreeSet<&str> = new.iter().map(|alloc| alloc.name.as_str()).collect();
    old.into_iter()
        .filter(|alloc| alloc.is_told_to_stop() && alloc.modify_index > index)
        .map(|alloc| alloc.name.as_str())
        .find(|name| new.contains(name))
}

fn evaluate(
    all: &[AllocStub],
    version: u64,
    running: CountBound,
    restarts: bool,
) -> PollOutcome<String> {
    let newest: Vec<&AllocStub> = all
        .iter()
        .filter(|alloc| alloc.job_version == version)
        .collect();
    if running.lowest() > 0 && newest.is_empty() {
        return PollOutcome::NotYet(format!("version {version} has no allocation"));
    }
    let mut first_index: BTreeMap<&str, u64> = BTreeMap::new();
    for alloc in &newest {
        let first = first_index.entry(&alloc.name).or_insert(alloc.create_index);
        *first = alloc.create_index.min(*first);
    }
    let (firsts, later): (Vec<_>, Vec<_>) = newest
        .into_iter()
        .partition(|alloc| first_index.get(alloc.name.as_str()) == Some(&alloc.create_index));
    let Some(running) = running.exact() else {
        let is_same =
            |alloc: &&&AllocStub| alloc.is_running() && describe_change(alloc, restarts).is_none();
        let same = firsts.iter().filter(is_same).count();
        let seen = format!("{same} of the original {} still run", firsts.len());
        return done_if(running.allows(same), seen);
    };

    let changes = firsts
        .iter()
        .filter_map(|alloc| describe_change(alloc, restarts));
    let changes: Vec<String> = changes.collect();
    if !changes.is_empty() {
        return PollOutcome::Never(changes.join(", "));
    }
    let running_firsts = firsts.iter().filter(|alloc| alloc.is_running()).count();
    let running_replacements = later.iter().filter(|alloc| alloc.is_running()).count();
    if running_firsts == running && firsts.len() == running && running_replacements == 0 {
        let verb = if running == 1 { "is" } else { "are" };
        let same = counted(running, "allocation");
        return PollOutcome::Done(format!("the same {same} {verb} running"));
    }
    let mut seen = format!(
        "{running_firsts} of the original {} allocations are running",
        firsts.len()
    );
    if running_replacements > 0 {
        seen.push_str(&format!(
            ", plus {running_replacements} started to replace them"
        ));
    }
    PollOutcome::NotYet(seen)
}

/// Returns how an allocation has changed, if it has.
fn describe_change(alloc: &AllocStub, restarts: bool) -> Option<String> {
    let name = format!("`{}` on `{}`", alloc.name, alloc.node_name);
    let has_ended = alloc.client_status.is_terminal();
    if has_ended || alloc.is_told_to_stop() {
        let (client, wanted) = (&alloc.client_status, &alloc.desired_status);
        return Some(format!("{name} is {client} (wanted: {wanted})"));
    }
    // If the processes of its tasks have disappeared, a client starts them again, and does not always count this as a
    // restart.
    let (restarted, _) = alloc.task_states.iter().find(|(_, task)| {
        let starts = task
            .events
            .iter()
            .filter(|event| event.event_type == "Started");
        task.restarts > 0 || starts.count() > 1
    })?;
    (!restarts).then(|| format!("task `{restarted}` of {name} was restarted"))
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::client::types::{ClientStatus, DesiredStatus, TaskEvent, TaskState};

    use super::*;

    fn evaluate(all: &[AllocStub], running: usize, restarts: bool) -> PollOutcome<String> {
        super::evaluate(all, 0, running.into(), restarts)
    }

    fn alloc(number: usize, created: u64) -> AllocStub {
        AllocStub {
            name: format!("web.web[{number}]"),
            node_name: "client-1".to_owned(),
            client_status: ClientStatus::Running,
            desired_status: DesiredStatus::Run,
            create_index: created,
            ..AllocStub::default()
        }
    }

    fn started(times: usize, restarts: u64) -> AllocStub {
        let event = TaskEvent {
            event_type: "Started".to_owned(),
            ..TaskEvent::default()
        };
        let task = TaskState {
            restarts,
            events: vec![event; times],
            ..TaskState::default()
        };
        AllocStub {
            task_states: [("server".to_owned(), task)].into(),
            ..alloc(0, 5)
        }
    }

    #[test]
    fn the_first_allocation_of_each_name_must_run() {
        let same = [alloc(0, 5), alloc(1, 5)];
        assert!(matches!(evaluate(&same, 2, false), PollOutcome::Done(_)));
        assert!(matches!(evaluate(&same, 3, false), PollOutcome::NotYet(_)));
        assert!(matches!(evaluate(&[], 2, false), PollOutcome::NotYet(_)));
    }

    #[test]
    fn a_replaced_allocation_can_never_be_the_same_again() {
        for (client_status, desired_status) in [
            ("lost", "stop"),
            ("complete", "stop"),
            ("failed", "run"),
            ("running", "stop"),
        ] {
            let ended = AllocStub {
                client_status: client_status.to_owned().into(),
                desired_status: desired_status.to_owned().into(),
                ..alloc(0, 5)
            };
            let look = evaluate(&[ended, alloc(0, 9), alloc(1, 5)], 2, true);
            assert!(
                matches!(look, PollOutcome::Never(_)),
                "{client_status}: {look:?}"
            );
        }
    }

    #[test]
    fn a_restarted_task_fails_the_condition_unless_restarts_are_allowed() {
        for task in [started(2, 0), started(1, 1)] {
            let all = [task];
            assert!(matches!(evaluate(&all, 1, false), PollOutcome::Never(_)));
            assert!(matches!(evaluate(&all, 1, true), PollOutcome::Done(_)));
        }
        assert!(matches!(
            evaluate(&[started(1, 0)], 1, false),
            PollOutcome::Done(_)
        ));
    }

    #[test]
    fn a_replacement_must_stop_when_the_first_allocation_is_back() {
        let there = [alloc(0, 5), alloc(0, 9)];
        assert!(matches!(evaluate(&there, 1, false), PollOutcome::NotYet(_)));
        let gone = AllocStub {
            client_status: ClientStatus::Complete,
            desired_status: DesiredStatus::Stop,
            ..alloc(0, 9)
        };
        assert!(matches!(
            evaluate(&[alloc(0, 5), gone], 1, false),
            PollOutcome::Done(_)
        ));
        let unseen = AllocStub {
            client_status: ClientStatus::Unknown,
            ..alloc(0, 5)
        };
        assert!(matches!(
            evaluate(&[unseen], 1, false),
            PollOutcome::NotYet(_)
        ));
    }

    #[test]
    fn an_update_has_replaced_only_what_was_stopped_and_created_again() {
        let stopped = |number, modify_index| AllocStub {
            desired_status: DesiredStatus::Stop,
            modify_index,
            ..alloc(number, 5)
        };
        for (all, is_replaced) in [
            ([stopped(0, 12), alloc(0, 12)], true),
            ([alloc(0, 5), alloc(1, 12)], false),
            ([alloc(0, 5), stopped(1, 12)], false),
            ([stopped(0, 8), alloc(0, 12)], false),
        ] {
            assert_eq!(replaced_since(&all, 10).is_some(), is_replaced, "{all:?}");
        }
    }

    #[test]
    fn allocations_of_older_versions_are_ignored() {
        let newer = AllocStub {
            job_version: 1,
            ..alloc(0, 9)
        };
        let older = AllocStub {
            client_status: ClientStatus::Complete,
            desired_status: DesiredStatus::Stop,
            ..alloc(0, 5)
        };
        assert!(matches!(
            super::evaluate(&[older, newer], 1, 1.into(), false),
            PollOutcome::Done(_)
        ));
    }

    #[test]
    fn a_version_without_allocations_is_not_replaced_by_an_older_one() {
        let seen = "version 1 has no allocation".to_owned();
        assert_eq!(
            super::evaluate(&[alloc(0, 5)], 1, 1.into(), false),
            PollOutcome::NotYet(seen)
        );
    }
}
