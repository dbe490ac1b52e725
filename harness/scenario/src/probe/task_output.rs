//! Looks for a text in the output of a job's tasks.

use std::cmp::Reverse;
use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::client::{Api, ApiError, Stream};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, OnStaleEvidence, at_nanos, of_the_past};
use super::look::answer;
use super::{Condition, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::step::{OutputMark, StepContext};

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "task_output",
    about: "a task of the job has written this text, to standard output or standard error, since the last change of \
            the job or its client; for `throughout` and `never`, at any time",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("contains", ArgumentType::Text, "the text"),
    ],
    takes: &[],
    build: |args| {
        Condition::TaskOutput(TaskOutputProbe {
            job: args.text("job"),
            contains: args.text("contains"),
        })
    },
};

/// A task of a job has written a text.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct TaskOutputProbe {
    pub job: String,
    /// The text.
    pub contains: String,
}

impl fmt::Display for TaskOutputProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` in the output of `{}`", self.contains, self.job)
    }
}

#[async_trait]
impl Probe for TaskOutputProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let all = answer!(agents.job_allocations(&self.job).await);
        output_in(agents, &all, &self.contains).await
    }

    /// Output is no older than its allocation, and no older than the mark that it follows.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let job = self.job.as_str();
        let all = agents.job_allocations(job).await;
        let all = all.map_err(|error| error.to_string())?;
        let marks = context.output_marks(job);
        let time_of = |alloc| match OutputMark::last_of(&marks, alloc) {
            Some(mark) => Some(mark.at),
            None => at_nanos(alloc.create_time),
        };
        if let Ok(Some(alloc)) = newest_with_output(agents, &all, &self.contains, &marks).await {
            return Ok(of_the_past(alloc, time_of(alloc), "the output is"));
        }

        let alloc = newest_with_output(agents, &all, &self.contains, &[]).await;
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

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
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
