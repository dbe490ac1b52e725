//! Sends a signal to a task through Nomad. So a task can crash or hang while its agent works.

use std::fmt;
use std::time::Duration;

use rehearse_nomad::client::types::{AllocStub, TaskState, TaskStatus};
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::options::OPTIONAL;
use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::probe::look::answer;

/// A client reports its allocations five times a second.
const REPORTED_WITHIN: Duration = Duration::from_secs(15);
const INTERVAL: Duration = Duration::from_millis(50);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "signal",
    topic: Topic::Faults,
    about: "sends a signal to the tasks of a job's first running allocation: `\"SIGKILL\"` for a \
            crash, `\"SIGSTOP\"` for a task that hangs until it gets `\"SIGCONT\"`",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required(
            "signal",
            ArgumentType::Choice(&[
                "SIGKILL", "SIGSTOP", "SIGCONT", "SIGTERM", "SIGINT", "SIGHUP", "SIGUSR1",
            ]),
            "which",
        ),
        OPTIONAL,
    ],
    example: r#"signal {
  job    = "whoami"
  signal = "SIGKILL"
}"#,
    build: |statement| {
        Step::Signal(Signal {
            job: statement.args.text("job"),
            signal: statement.args.text("signal"),
            optional: statement.args.is_on("optional"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `signal`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Signal {
    pub job: String,
    pub signal: String,
    /// Whether the run continues if Nomad rejects it.
    pub optional: bool,
}

impl fmt::Display for Signal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "send {} to a task of `{}`", self.signal, self.job)
    }
}

impl Action for Signal {
    const CHANGES_JOBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Self { job, signal, .. } = self;
        let what = format!("sending {signal} to a task of `{job}`");
        let out_of_contact = &context.clients_out_of_contact();
        // A signal that may have arrived is not sent again, because the task may already have been restarted.
        let alloc = write(context, &what, Resend::IfNotApplied, |api| async move {
            let mut running = api.job_allocations(job).await?;
            running.retain(|alloc| alloc.is_running());
            // A client with an active fault is the last choice, and may never respond.
            let is_faulty = |alloc: &AllocStub| {
                out_of_contact
                    .iter()
                    .any(|name| name.as_str() == alloc.node_name)
            };
            running.retain(|alloc| !self.optional || !is_faulty(alloc));
            running.sort_by_key(|alloc| (is_faulty(alloc), alloc.name.clone()));
            let Some(first) = running.into_iter().next() else {
                return Ok(None);
            };
            api.signal_allocation(&first.id, signal).await?;
            Ok(Some(first))
        })
        .await?;
        let Some(alloc) = alloc else {
            return Err(StepFailureKind::TooLate.error(format!(
                "no running allocation of `{job}` that could get {signal}"
            )));
        };
        // No later step can rely on an optional one.
        if signal == "SIGKILL" && !self.optional {
            wait_for_end(context, &alloc).await?;
        }
        Ok(format!(
            "{signal} to `{}` on `{}`",
            alloc.name, alloc.node_name
        ))
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn is_optional(&self) -> bool {
        self.optional
    }
}

/// Waits until the servers know that a task has ended. Until then, the next step would see it running.
async fn wait_for_end(context: &StepContext<'_>, before: &AllocStub) -> Result<(), StepError> {
    let what = format!("the end of a task of `{}` is reported", before.name);
    let agents = context.untouched();
    let look = || async {
        let all = answer!(agents.job_allocations(&before.job_id).await);
        match all.iter().find(|alloc| alloc.id == before.id) {
            Some(now) if !has_ended_since(now, before) => PollOutcome::NotYet("it runs".to_owned()),
            _ => PollOutcome::Done(()),
        }
    };
    let limit = context.allowed(REPORTED_WITHIN);
    let reported = context.wait(limit, INTERVAL, &what, look).await;
    reported.map_err(StepError::inconclusive)
}

/// Returns whether a task has ended, and its client has acted on that: it no longer runs, or runs again.
fn has_ended_since(now: &AllocStub, before: &AllocStub) -> bool {
    now.task_states.iter().any(|(name, task)| {
        let end = last_event(task, "Terminated");
        let earlier = before.task_states.get(name);
        end > earlier.and_then(|task| last_event(task, "Terminated"))
            && (task.state != TaskStatus::Running || last_event(task, "Started") > end)
    })
}

/// Returns the time of a task's last event of this type, by its client's clock.
fn last_event(task: &TaskState, kind: &str) -> Option<i64> {
    let events = task.events.iter().filter(|event| event.event_type == kind);
    events.map(|event| event.time).max()
}
