//! Looks at what a job's tasks have done: their events, failures, output and services.

use super::Condition;
use crate::directory::Directory;
use crate::grammar::{Arg, Type, Word};
use crate::lists::quoted;
use crate::nomad::{ApiError, Query, Stream, segment};
use crate::poll::Look;
use crate::probe::look::done_if;

const JOB: Arg = Arg::required("job", Type::Job, "the job");

pub(super) const EVENT: Word<Condition> = Word {
    name: "task_event",
    about: "a task of the job has had such an event, at any time. Nomad keeps the last ten of each task",
    args: &[
        JOB,
        Arg::required(
            "contains",
            Type::Text,
            "a part of `TYPE: DESCRIPTION`, as `nomad alloc status` shows them",
        ),
    ],
    takes: &[],
    build: |args| Condition::TaskEvent {
        job: args.text("job"),
        contains: args.text("contains"),
    },
};

pub(super) const FAILED: Word<Condition> = Word {
    name: "failed_allocations",
    about: "exactly this many allocations of the job have failed",
    args: &[JOB, Arg::required("count", Type::Count, "how many")],
    takes: &[],
    build: |args| Condition::FailedAllocations {
        job: args.text("job"),
        count: args.opt_size("count").unwrap_or_default(),
    },
};

pub(super) const OUTPUT: Word<Condition> = Word {
    name: "task_output",
    about: "a task of the job has written this text, to standard output or standard error",
    args: &[JOB, Arg::required("contains", Type::Text, "the text")],
    takes: &[],
    build: |args| Condition::TaskOutput {
        job: args.text("job"),
        contains: args.text("contains"),
    },
};

pub(super) const REGISTERED: Word<Condition> = Word {
    name: "registered",
    about: "Nomad's service discovery lists exactly this many instances of a service",
    args: &[
        Arg::required("service", Type::Text, "its name"),
        Arg::required("instances", Type::Count, "how many"),
    ],
    takes: &[],
    build: |args| Condition::Registered {
        service: args.text("service"),
        instances: args.opt_size("instances").unwrap_or_default(),
    },
};

type Seen = Result<Look<String>, ApiError>;

pub(super) async fn event(agents: &Directory, job: &str, contains: &str) -> Seen {
    let all = agents.job_allocations(job).await?;
    let mut events: Vec<_> = all
        .iter()
        .flat_map(|alloc| alloc.task_states.values())
        .flat_map(|task| &task.events)
        .collect();
    events.sort_by_key(|event| std::cmp::Reverse(event.time));
    let texts: Vec<String> = events
        .iter()
        .map(|event| format!("{}: {}", event.event_type, event.display_message))
        .collect();
    Ok(match texts.iter().find(|text| text.contains(contains)) {
        Some(text) => Look::Done(text.clone()),
        None if texts.is_empty() => Look::NotYet("no events".to_owned()),
        None => Look::NotYet(format!(
            "the newest events are {}",
            quoted(texts.iter().take(3))
        )),
    })
}

pub(super) async fn failed(agents: &Directory, job: &str, count: usize) -> Seen {
    let all = agents.job_allocations(job).await?;
    if all.is_empty() {
        return Ok(Look::NotYet("it has no allocations".to_owned()));
    }
    let failed = all.iter().filter(|alloc| alloc.client_status == "failed");
    let found = failed.count();
    Ok(done_if(found == count, format!("{found} failed")))
}

pub(super) async fn output(agents: &Directory, job: &str, contains: &str) -> Seen {
    let mut seen = Look::NotYet("no task has written it".to_owned());
    for alloc in &agents.job_allocations(job).await? {
        for (task, stream) in alloc
            .task_states
            .keys()
            .flat_map(|task| [(task, Stream::Stdout), (task, Stream::Stderr)])
        {
            match agents
                .ask(|api| async move { api.task_output(&alloc.id, task, stream).await })
                .await
            {
                Ok(text) if String::from_utf8_lossy(&text).contains(contains) => {
                    return Ok(Look::Done(format!("`{}` has written it", alloc.name)));
                }
                Ok(_) => {}
                Err(error) => seen = Look::Silent(error.to_string()),
            }
        }
    }
    Ok(seen)
}

pub(super) async fn registered(agents: &Directory, service: &str, instances: usize) -> Seen {
    let path = &format!("service/{}", segment(service));
    let listed = agents
        .ask(|api| async move { api.get_value(path, &Query::default()).await })
        .await?;
    let found = listed.value.as_array().map_or(0, Vec::len);
    Ok(done_if(found == instances, format!("{found} registered")))
}
