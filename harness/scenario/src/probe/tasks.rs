//! Looks at what a job's tasks have done: their events, failures, output and services.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::{Duration, Instant, UNIX_EPOCH};

use rehearse_nomad::client::types::{AllocStub, ClientStatus, TaskEvent};
use rehearse_nomad::client::{Api, ApiError, Query, Stream, segment};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use serde_json::Value;

use super::Condition;
use super::evidence::{
    EvidenceSubject, Grounds, OnStaleEvidence, ProbeEvidence, instant_of, of_running,
};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::job::adapt::json::text;
use crate::lists::quoted;
use crate::probe::look::done_if;
use crate::step::{OutputMark, StepContext, fresh};

const JOB: ArgumentSyntax = ArgumentSyntax::required("job", ArgumentType::Job, "the job");

pub(super) const EVENT: Keyword<Condition> = Keyword {
    name: "task_event",
    about: "a task of the job has had such an event since the last change of the job or its client; for `throughout` \
            and `never`, at any time. Nomad keeps the last ten of each task",
    args: &[
        JOB,
        ArgumentSyntax::required(
            "contains",
            ArgumentType::Text,
            "a part of `TYPE: DESCRIPTION`, as `nomad alloc status` shows them",
        ),
    ],
    takes: &[],
    build: |args| Condition::TaskEvent {
        job: args.text("job"),
        contains: args.text("contains"),
    },
};

pub(super) const FAILED: Keyword<Condition> = Keyword {
    name: "failed_allocations",
    about: "exactly this many allocations of the job have failed",
    args: &[
        JOB,
        ArgumentSyntax::required("count", ArgumentType::Count, "how many"),
    ],
    takes: &[],
    build: |args| Condition::FailedAllocations {
        job: args.text("job"),
        count: args.opt_size("count").unwrap_or_default(),
    },
};

pub(super) const OUTPUT: Keyword<Condition> = Keyword {
    name: "task_output",
    about: "a task of the job has written this text, to standard output or standard error, since the last change of \
            the job or its client; for `throughout` and `never`, at any time",
    args: &[
        JOB,
        ArgumentSyntax::required("contains", ArgumentType::Text, "the text"),
    ],
    takes: &[],
    build: |args| Condition::TaskOutput {
        job: args.text("job"),
        contains: args.text("contains"),
    },
};

pub(super) const REGISTERED: Keyword<Condition> = Keyword {
    name: "registered",
    about: "Nomad's service discovery lists exactly this many instances of a service",
    args: &[
        ArgumentSyntax::required("service", ArgumentType::Text, "its name"),
        ArgumentSyntax::required("instances", ArgumentType::Count, "how many"),
    ],
    takes: &[],
    build: |args| Condition::Registered {
        service: args.text("service"),
        instances: args.opt_size("instances").unwrap_or_default(),
    },
};

type Seen = Result<PollOutcome<String>, ApiError>;

pub(super) async fn event(agents: &AgentDirectory, job: &str, contains: &str) -> Seen {
    let all = agents.job_allocations(job).await?;
    let mut events: Vec<_> = all
        .iter()
        .flat_map(|alloc| alloc.task_states.values())
        .flat_map(|task| &task.events)
        .collect();
    events.sort_by_key(|event| Reverse(event.time));
    let texts: Vec<String> = events.into_iter().map(text_of).collect();
    Ok(match texts.iter().find(|text| text.contains(contains)) {
        Some(text) => PollOutcome::Done(text.clone()),
        None if texts.is_empty() => PollOutcome::NotYet("no events".to_owned()),
        None => PollOutcome::NotYet(format!(
            "the newest events are {}",
            quoted(texts.iter().take(3))
        )),
    })
}

fn text_of(event: &TaskEvent) -> String {
    format!("{}: {}", event.event_type, event.display_message)
}

pub(super) async fn failed(agents: &AgentDirectory, job: &str, count: usize) -> Seen {
    let all = agents.job_allocations(job).await?;
    if all.is_empty() {
        return Ok(PollOutcome::NotYet("it has no allocations".to_owned()));
    }
    let failed = all
        .iter()
        .filter(|alloc| alloc.client_status == ClientStatus::Failed);
    let found = failed.count();
    Ok(done_if(found == count, format!("{found} failed")))
}

pub(super) async fn output(agents: &AgentDirectory, job: &str, contains: &str) -> Seen {
    let all = agents.job_allocations(job).await?;
    Ok(output_in(agents, &all, contains).await)
}

/// Is done when a task of these allocations has written the text.
pub async fn output_in(
    agents: &AgentDirectory,
    all: &[AllocStub],
    contains: &str,
) -> PollOutcome<String> {
    match newest_with_output(agents, all, contains, &[]).await {
        Ok(Some(alloc)) => PollOutcome::Done(format!("`{}` has written it", alloc.name)),
        Ok(None) => PollOutcome::NotYet("no task has written it".to_owned()),
        Err(error) => PollOutcome::Silent(error.to_string()),
    }
}

/// Returns the newest allocation in which a task has written a text, after the last of these marks that is about it.
/// An error counts only if there is none.
async fn newest_with_output<'a>(
    agents: &AgentDirectory,
    all: &'a [AllocStub],
    contains: &str,
    marks: &[OutputMark],
) -> Result<Option<&'a AllocStub>, ApiError> {
    let mut newest_first = Vec::from_iter(all);
    newest_first.sort_by_key(|alloc| Reverse(alloc.create_index));
    let mut outcome = Ok(None);
    for alloc in newest_first {
        let mark = OutputMark::last_of(marks, alloc);
        for task in alloc.task_states.keys() {
            for stream in [Stream::Stdout, Stream::Stderr] {
                let Some(start) = mark.map_or(Some(0), |mark| mark.length(&alloc.id, task, stream))
                else {
                    continue;
                };
                let read = |api: Api| async move { api.task_output(&alloc.id, task, stream).await };
                match agents.ask(read).await {
                    Ok(text)
                        if String::from_utf8_lossy(text.get(start..).unwrap_or(&text))
                            .contains(contains) =>
                    {
                        return Ok(Some(alloc));
                    }
                    Ok(_) => {}
                    Err(error) => outcome = Err(error),
                }
            }
        }
    }
    outcome
}

pub(super) async fn registered(agents: &AgentDirectory, service: &str, instances: usize) -> Seen {
    let found = registrations(agents, service).await?.len();
    Ok(done_if(found == instances, format!("{found} registered")))
}

async fn registrations(agents: &AgentDirectory, service: &str) -> Result<Vec<Value>, ApiError> {
    let path = &format!("service/{}", segment(service));
    let listed = agents
        .ask(|api| async move { api.get_value(path, &Query::default()).await })
        .await?;
    Ok(listed.value.as_array().cloned().unwrap_or_default())
}

/// Returns the time of the newest event with this text.
pub(super) async fn evidence_of_event(
    agents: &AgentDirectory,
    job: &str,
    contains: &str,
) -> Grounds {
    let all = agents.job_allocations(job).await;
    let all = all.map_err(|error| error.to_string())?;
    let (time, alloc) = all
        .iter()
        .flat_map(|alloc| {
            let events = alloc.task_states.values().flat_map(|task| &task.events);
            let matching = events.filter(|event| text_of(event).contains(contains));
            matching.map(move |event| (event.time, alloc))
        })
        .max_by_key(|(time, _)| *time)
        .ok_or("the event is no longer listed")?;
    Ok(of_the_past(alloc, at_nanos(time), "the event is"))
}

/// Output is no older than its allocation, and no older than the mark that it follows.
pub(super) async fn evidence_of_output(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    job: &str,
    contains: &str,
) -> Grounds {
    let all = agents.job_allocations(job).await;
    let all = all.map_err(|error| error.to_string())?;
    let marks = context.output_marks(job);
    let time_of = |alloc| match OutputMark::last_of(&marks, alloc) {
        Some(mark) => Some(mark.at),
        None => at_nanos(alloc.create_time),
    };
    if let Ok(Some(alloc)) = newest_with_output(agents, &all, contains, &marks).await {
        return Ok(of_the_past(alloc, time_of(alloc), "the output is"));
    }

    let alloc = newest_with_output(agents, &all, contains, &[]).await;
    let alloc = alloc.map_err(|error| error.to_string())?;
    let alloc = alloc.ok_or("the output is no longer there")?;
    let created = at_nanos(alloc.create_time);
    if !OutputMark::last_of(&marks, alloc).is_some_and(|mark| mark.has_missed(alloc)) {
        return Ok(of_the_past(alloc, created, "the output is"));
    }
    let mut evidence = of_the_past(alloc, created, "the output may be");
    for part in &mut evidence {
        part.if_old = OnStaleEvidence::CannotAsk;
    }
    Ok(evidence)
}

/// Converts a time in nanoseconds since 1970.
fn at_nanos(nanos: i64) -> Option<Instant> {
    instant_of(UNIX_EPOCH + Duration::from_nanos(nanos.unsigned_abs()))
}

/// For something that has happened in an allocation. The first part is about its job.
fn of_the_past(alloc: &AllocStub, time: Option<Instant>, subject: &str) -> Vec<ProbeEvidence> {
    let (job, client) = (&alloc.job_id, &alloc.node_name);
    let evidence = |about, name| ProbeEvidence {
        about,
        time,
        doubt: format!("{subject} older than the last change of `{name}`"),
        if_old: OnStaleEvidence::WaitUnlessThroughout,
    };
    vec![
        evidence(EvidenceSubject::Job(job.clone()), job),
        evidence(EvidenceSubject::Past(AgentName(client.clone())), client),
    ]
}

/// An instance stays registered until its client removes it, or its node is down.
pub(super) async fn evidence_of_registered(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    service: &str,
) -> Grounds {
    let listed = registrations(agents, service).await;
    let listed = listed.map_err(|error| error.to_string())?;
    let jobs: BTreeSet<&str> = listed.iter().map(|entry| text(entry, "JobID")).collect();
    let ids: BTreeSet<&str> = listed.iter().map(|entry| text(entry, "AllocID")).collect();
    let agents = fresh::with_ended_tasks(context, agents).await;
    let mut evidence = Vec::new();
    for job in jobs {
        evidence.extend(of_running(context, &agents, job).await?);
        let all = agents.job_allocations(job).await;
        for alloc in all.map_err(|error| error.to_string())? {
            let client = EvidenceSubject::Agent(AgentName(alloc.node_name.clone()));
            let may_run = matches!(
                alloc.client_status,
                ClientStatus::Pending | ClientStatus::Running | ClientStatus::Unknown
            );
            if ids.contains(alloc.id.as_str())
                && !may_run
                && context.last_change_of(&client).is_some()
            {
                evidence.push(ProbeEvidence {
                    about: client,
                    time: None,
                    doubt: format!("`{}` no longer runs on `{}`", alloc.name, alloc.node_name),
                    if_old: OnStaleEvidence::Wait,
                });
            }
        }
    }
    Ok(evidence)
}
