//! Adds Nomad's reasons to the failure of a probe. No probe looks for them itself.

use std::time::{Duration, SystemTime};

use rehearse_nomad::client::ApiError;
use rehearse_nomad::client::cause::{self, AllocationFailureReason, TaskCauseKind};
use rehearse_nomad::client::types::{AllocStub, TaskStatus};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::spec::AgentName;

use super::{StepContext, StepError};
use crate::failure_kind::StepFailureKind;
use crate::probe::{Condition, RegisteredProbe};

/// Nomad's `EvalNackTimeout`: how long the leader waits for the server that has taken an evaluation.
const NACK_TIMEOUT: Duration = Duration::from_secs(60);
/// The most time between the beginning of a server's fault and an evaluation that the server may still have taken.
const AROUND_LOSS: Duration = Duration::from_secs(10);

/// Adds to a failure why allocations of the probe's job do not work, or are missing. A slow machine does not explain a
/// task that cannot start, or a job that cannot be read.
pub(super) async fn with_reasons(
    context: &StepContext<'_>,
    error: StepError,
    that: &Condition,
    agents: &AgentDirectory,
) -> StepError {
    let (StepError::Failed { why, timed }, Some(job)) = (&error, job_of(context, that)) else {
        return error;
    };
    let (mut why, mut timed, job) = (why.clone(), *timed, job.as_str());

    match agents.ask(|api| async move { api.job(job).await }).await {
        Ok(registered) => {
            let mut current = agents.job_allocations(job).await.unwrap_or_default();
            current.retain(|alloc| alloc.job_version == registered.version);
            if current.iter().any(cannot_start) {
                timed = StepFailureKind::CannotRun.load_can_explain();
            }
        }
        Err(error) if error.is_retryable() || matches!(error, ApiError::NoServer) => {
            return StepError::Failed { why, timed };
        }
        Err(_) => timed = StepFailureKind::Refused.load_can_explain(),
    }

    // A broken rule has its reasons already.
    if context.violations().latest.is_empty() {
        let reasons = agents.ask(|api| async move { api.reasons(job).await });
        why += &context.reasons_in_words(&reasons.await.unwrap_or_default());
    }
    StepError::Failed { why, timed }
}

fn job_of(context: &StepContext<'_>, that: &Condition) -> Option<String> {
    if let Condition::Registered(RegisteredProbe { service, .. }) = that
        && let Some(job) = context.job_with_service(service)
    {
        return Some(job.id);
    }
    that.probe().jobs().pop().map(str::to_owned)
}

/// Returns whether a task has not started since its driver, or its preparation, reported an error.
fn cannot_start(alloc: &AllocStub) -> bool {
    alloc.task_states.values().any(|task| {
        let kind = cause::of_task(&task.events).map(|cause| cause.kind);
        task.state != TaskStatus::Running && kind == Some(TaskCauseKind::CannotStart)
    })
}

impl StepContext<'_> {
    /// Returns the end of a message: each reason after a semicolon.
    pub(crate) fn reasons_in_words(&self, reasons: &[AllocationFailureReason]) -> String {
        let mut text = String::new();
        for reason in reasons {
            text += &format!("; {reason}");
            if let AllocationFailureReason::Pending { created, .. } = reason
                && let Some(server) = self.server_that_may_hold(*created)
            {
                let seconds = NACK_TIMEOUT.as_secs();
                text += &format!(
                    ": `{server}` was lost at that time, and Nomad retries an evaluation that went to a lost server \
                     only after {seconds} s (hint: allow {seconds} s more in `within`)"
                );
            }
        }
        text
    }

    /// Returns a server that was lost around the time when an evaluation was created, unless its retry is overdue.
    fn server_that_may_hold(&self, created: SystemTime) -> Option<&AgentName> {
        let age = created.elapsed().unwrap_or_default();
        if age > NACK_TIMEOUT + AROUND_LOSS {
            return None;
        }

        let mut servers = self.agents.servers().map(|server| &server.info.name);
        servers.find(|name| {
            let began = self.ledger.change_began_at(name);
            self.ledger.disturbed_at(name).is_some()
                && began.is_some_and(|began| began.elapsed().abs_diff(age) <= AROUND_LOSS)
        })
    }
}
