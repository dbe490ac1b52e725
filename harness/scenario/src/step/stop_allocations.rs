//! Stops one allocation of each of a job's groups, and judges the `poststop` tasks that then run.

use std::fmt;
use std::time::Duration;

use rehearse_nomad::client::types::{AllocStub, TaskStatus};
use rehearse_nomad::lists::counted;
use rehearse_nomad::poll::{self, PollOutcome};
use serde::Serialize;
use serde_json::json;

use super::write::{Resend, write};
use super::{Action, StepContext, StepError};
use crate::failure_kind::StepFailureKind;
use crate::probe::look::answer;
use crate::workload::PROXY_DELAY;

const INTERVAL: Duration = Duration::from_millis(100);

/// The step that stops one allocation of each of a job's groups, and judges the `poststop` tasks that then run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StopAllocations {
    pub job: String,
    pub groups: Vec<String>,
    #[serde(with = "super::seconds")]
    pub within: Duration,
}

impl Action for StopAllocations {
    const CHANGES_JOBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let (what, job) = (&self.to_string(), &self.job);
        let all = write(context, what, Resend::Always, |api| async move {
            api.job_allocations(job).await
        })
        .await?;
        let mut stopped = Vec::new();
        for group in &self.groups {
            let mut own = all.iter().filter(|alloc| alloc.task_group == *group);
            stopped.push(own.find(|alloc| alloc.is_running()).ok_or_else(|| {
                StepFailureKind::MistakeInJob
                    .error(format!("`{job}.{group}` has no running allocation to stop"))
            })?);
        }
        for alloc in &stopped {
            let path = &format!("allocation/{}/stop", alloc.id);
            write(context, what, Resend::Always, |api| async move {
                api.post_value(path, &json!({})).await
            })
            .await?;
        }
        let within = context.allowed(self.within);
        let ended = context.wait(within, INTERVAL, what, || self.look(context, &stopped));
        let seen = ended.await?;
        // An allocation that has ended at its signal still gets requests for this long.
        poll::hold(PROXY_DELAY).await;
        // Nomad replaces an allocation of a system job only with the next evaluation.
        write(context, what, Resend::Always, |api| async move {
            api.evaluate_job(job).await
        })
        .await?;
        Ok(seen)
    }

    fn jobs(&self) -> Vec<String> {
        vec![self.job.clone()]
    }
}

impl StopAllocations {
    /// Checks that these allocations have ended, and that no task that was still waiting has failed.
    async fn look(&self, context: &StepContext<'_>, stopped: &[&AllocStub]) -> PollOutcome<String> {
        let all = answer!(context.agents.job_allocations(&self.job).await);
        for before in stopped {
            let Some(now) = all.iter().find(|alloc| alloc.id == before.id) else {
                return PollOutcome::Never(format!("`{}` is gone", before.name));
            };
            for (name, task) in &now.task_states {
                let has_waited = before.task_states.get(name);
                let has_waited = has_waited.is_none_or(|task| task.state == TaskStatus::Pending);
                let mut events = task.events.iter();
                let has_crashed = events.any(|event| {
                    let code = event.details.get("exit_code");
                    event.event_type == "Terminated" && code.is_some_and(|code| code != "0")
                });
                if has_waited && (task.failed || has_crashed) {
                    return PollOutcome::Never(format!(
                        "task `{name}` of `{}` has failed",
                        now.name
                    ));
                }
            }
            if now
                .task_states
                .values()
                .any(|task| task.state != TaskStatus::Dead)
            {
                return PollOutcome::NotYet(format!("`{}` has not ended", now.name));
            }
        }
        PollOutcome::Done(format!("{} ended", counted(stopped.len(), "allocation")))
    }
}

impl fmt::Display for StopAllocations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "stop an allocation of `{}`", self.job)
    }
}
