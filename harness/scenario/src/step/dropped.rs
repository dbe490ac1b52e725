//! In a run that judges each job by itself, a job that fails drops out, and the others go on.

use std::time::Duration;

use rehearse_nomad::poll;
use serde::{Deserialize, Serialize};

use super::{Step, StepContext, StepError};

const INTERVAL: Duration = Duration::from_millis(200);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DroppedJob {
    pub why: String,
    /// Whether a busy machine can explain it.
    pub timed: bool,
    /// Whether a step has waited for it in vain. Otherwise, a workload has failed.
    pub has_waited: bool,
}

impl StepContext<'_> {
    /// Keeps the first reason for each job.
    pub fn drop_job(&self, job: &str, why: &str, timed: bool, has_waited: bool) {
        let dropped = DroppedJob {
            why: why.to_owned(),
            timed,
            has_waited,
        };
        self.lock().dropped.entry(job.to_owned()).or_insert(dropped);
    }

    pub fn dropped_jobs(&self) -> std::collections::BTreeMap<String, DroppedJob> {
        self.lock().dropped.clone()
    }

    /// Runs the step of a job, unless or until the job drops out.
    pub(super) async fn for_job(
        &self,
        job: &str,
        step: impl Future<Output = Result<String, StepError>>,
    ) -> Result<String, StepError> {
        let dropped = async {
            loop {
                if let Some(DroppedJob { why, timed, .. }) = self.dropped_jobs().remove(job) {
                    return StepError::Failed { why, timed };
                }
                poll::rest(INTERVAL).await;
            }
        };
        let outcome = tokio::select! {
            biased;
            error = dropped => Err(error),
            outcome = step => outcome,
        };
        if let Err(StepError::Failed { why, timed }) = &outcome {
            self.drop_job(job, why, *timed, true);
        }
        outcome
    }

    /// Returns the job that drops out if a step fails.
    pub(super) fn job_of(&self, step: &Step) -> Option<String> {
        if !self.inputs.judges_each_job || step.disturbs() {
            return None;
        }
        step.jobs().pop()
    }

    /// Returns whether the failure of a step says nothing about the jobs that have not dropped out.
    pub fn spares_other_jobs(&self, step: &Step) -> bool {
        match step {
            Step::Parallel(parallel) => parallel
                .steps
                .iter()
                .all(|step| self.spares_other_jobs(step)),
            Step::StopAll(_) => self.inputs.judges_each_job && !self.lock().has_common_breach,
            _ => self.job_of(step).is_some(),
        }
    }
}
