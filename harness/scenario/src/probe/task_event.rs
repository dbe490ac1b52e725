//! Looks for a text in the events of a job's tasks.

use std::cmp::Reverse;
use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::TaskEvent;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, at_nanos, of_the_past};
use super::look::answer;
use super::{Condition, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "task_event",
    about: "a task of the job has had such an event since the last change of the job or its client; for `throughout` \
            and `never`, at any time. Nomad keeps the last ten of each task",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required(
            "contains",
            ArgumentType::Text,
            "a part of `TYPE: DESCRIPTION`, as `nomad alloc status` shows them",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::TaskEvent(TaskEventProbe {
            job: args.text("job"),
            contains: args.text("contains"),
        })
    },
};

/// A task of a job has had an event with a text.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct TaskEventProbe {
    pub job: String,
    /// The text.
    pub contains: String,
}

impl fmt::Display for TaskEventProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "an event of `{}` with `{}`", self.job, self.contains)
    }
}

#[async_trait]
impl Probe for TaskEventProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let all = answer!(agents.job_allocations(&self.job).await);
        let mut events: Vec<_> = all
            .iter()
            .flat_map(|alloc| alloc.task_states.values())
            .flat_map(|task| &task.events)
            .collect();
        events.sort_by_key(|event| Reverse(event.time));
        let texts: Vec<String> = events.into_iter().map(text_of).collect();
        match texts.iter().find(|text| text.contains(&self.contains)) {
            Some(text) => PollOutcome::Done(text.clone()),
            None if texts.is_empty() => PollOutcome::NotYet("no events".to_owned()),
            None => PollOutcome::NotYet(format!(
                "the newest events are {}",
                quoted(texts.iter().take(3))
            )),
        }
    }

    /// Returns the time of the newest event with this text.
    async fn evidence(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let all = agents.job_allocations(&self.job).await;
        let all = all.map_err(|error| error.to_string())?;
        let (time, alloc) = all
            .iter()
            .flat_map(|alloc| {
                let events = alloc.task_states.values().flat_map(|task| &task.events);
                let matching = events.filter(|event| text_of(event).contains(&self.contains));
                matching.map(move |event| (event.time, alloc))
            })
            .max_by_key(|(time, _)| *time)
            .ok_or("the event is no longer listed")?;
        Ok(of_the_past(alloc, at_nanos(time), "the event is"))
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

fn text_of(event: &TaskEvent) -> String {
    format!("{}: {}", event.event_type, event.display_message)
}
