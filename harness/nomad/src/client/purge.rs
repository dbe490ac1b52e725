//! Purges a job without crashing the leader.
//!
//! If a job is purged while the scheduler works on it, the scheduler's plan is still applied, and can leave a
//! deployment without a job. The plan that cancels this deployment then ends the leader of Nomad 1.11.2 and 1.11.3 with
//! a panic (`nomad/plan_apply.go`).

use std::time::Duration;

use super::api::{Api, ApiError, Call};
use crate::client::types::EvalStatus;
use crate::poll::{PollOutcome, eventually};

/// How often the evaluation is read. It usually ends within a few milliseconds.
const INTERVAL: Duration = Duration::from_millis(20);

impl Api {
    /// Stops a job, waits at most `within` until the scheduler has seen this, and then purges it. It does not wait for
    /// the job's tasks. Purging a job that does not exist is not an error, so the call may be repeated.
    ///
    /// Unlike [`Api::stop_job`] with `purge`, this is safe on every version of Nomad: the evaluations of one job run one
    /// after the other, and none that runs after the stop creates a deployment.
    ///
    /// # Errors
    /// [`ApiError`]; `Decode` if the scheduler did not get to the job in time. It is then stopped, but not purged.
    pub async fn purge_job(&self, id: &str, within: Duration) -> Result<(), ApiError> {
        let stopped = self.stop_job(id, false).await?;
        // Periodic and parameterized jobs have no evaluations.
        if !stopped.eval_id.is_empty() {
            self.wait_evaluated(&stopped.eval_id, within).await?;
        }
        self.stop_job(id, true).await.map(drop)
    }

    async fn wait_evaluated(&self, id: &str, within: Duration) -> Result<(), ApiError> {
        // A follower may not know the evaluation yet.
        let mut leader = self.clone();
        leader.defaults.stale = false;
        let ended = eventually(within, INTERVAL, "the evaluation", || async {
            match leader.evaluation(id).await {
                Ok(evaluation) if evaluation.status == EvalStatus::Pending => {
                    PollOutcome::NotYet(evaluation.status.to_string())
                }
                // Only evaluations that have ended are garbage collected.
                Err(error) if error.status() == Some(404) => PollOutcome::Done(Ok(())),
                answer => PollOutcome::Done(answer.map(drop)),
            }
        })
        .await;
        ended.map_err(|error| ApiError::Decode {
            call: Call {
                method: "GET",
                path: format!("/v1/evaluation/{id}"),
                addr: self.addr().to_owned(),
            },
            reason: format!(
                "the job is stopped but not purged, because its evaluation did not end within {within:?}"
            ),
            body: error.last_seen().to_owned(),
        })?
    }
}
