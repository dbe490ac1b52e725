//! Runs a step as part of a run: records it in the timeline, and interrupts it if the run ends early.

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::timeline::TimelineEventKind;

use super::{Step, StepContext, StepError};

/// The position of a step in a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepPosition {
    path: String,
    total: Option<usize>,
}

impl StepPosition {
    /// Returns the position of a scenario's step. `number` starts at 1.
    #[must_use]
    pub fn new(number: usize, total: usize) -> Self {
        Self {
            path: number.to_string(),
            total: Some(total),
        }
    }

    /// Returns the position of a step inside this one. `number` starts at 1.
    pub(super) fn inner(&self, number: usize) -> Self {
        Self {
            path: format!("{}.{number}", self.path),
            total: None,
        }
    }
}

impl std::fmt::Display for StepPosition {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.total {
            Some(total) => write!(f, "step {} of {total}", self.path),
            None => write!(f, "step {}", self.path),
        }
    }
}

impl Step {
    async fn run_guarded(
        &self,
        scene: &StepContext<'_>,
        place: &StepPosition,
    ) -> Result<String, StepError> {
        if let Some(guard) = scene.guard() {
            guard.before_step(scene, self.plain()).boxed().await?;
        }
        let mut outcome = self.run(scene, place).await;
        if let Some(guard) = scene.guard() {
            if matches!(outcome, Err(StepError::Failed { .. }))
                && let Some(why) = guard.excuse(scene, self.plain()).boxed().await
            {
                outcome = Err(StepError::Inconclusive { why });
            }
            guard.after_step(scene, self.plain()).boxed().await;
        }
        outcome
    }

    /// Runs the step in the scene of its job, and keeps what later steps must know.
    async fn run_in(
        &self,
        scene: &StepContext<'_>,
        place: &StepPosition,
    ) -> Result<String, StepError> {
        scene.record_changes_of(self.plain()).boxed().await;
        let running = async {
            let running = Box::pin(self.run_guarded(scene, place));
            match scene.job_of(self) {
                Some(job) => scene.for_job(&job, running).await,
                None => running.await,
            }
        };
        let outcome = if self.plain().entry().can_be_interrupted() {
            scene.unless_cut(running).await
        } else {
            running.await
        };
        scene.note_effect_on_jobs(self.plain());
        if outcome.is_ok() {
            scene.settle_submissions(self.plain());
            scene.record_expectation(self.plain());
            scene.record_expected_waits(self.plain()).boxed().await;
        }
        outcome
    }

    /// Runs the step and records its result. Returns what was observed at the end.
    ///
    /// # Errors
    /// [`StepError`].
    pub fn play<'a>(
        &'a self,
        scene: &'a StepContext<'_>,
        place: StepPosition,
    ) -> BoxFuture<'a, Result<String, StepError>> {
        async move {
            let scene = &scene.with_all_agents();
            let recorder = &scene.recorder;
            recorder.record(
                TimelineEventKind::StepStarted,
                None,
                format!("{place}: {self}"),
            );
            let outcome = match scene.follow_job(self) {
                Ok((scene, step)) => step.run_in(&scene, &place).boxed().await,
                Err(error) => Err(error),
            };
            match &outcome {
                Ok(seen) => recorder.record(TimelineEventKind::StepPassed, None, seen.clone()),
                Err(error) => {
                    let kind = match error {
                        StepError::Failed { .. } => TimelineEventKind::StepFailed,
                        StepError::Inconclusive { .. } => TimelineEventKind::StepCut,
                    };
                    recorder.record(kind, None, with_causes(error));
                }
            }
            outcome
        }
        .boxed()
    }
}
