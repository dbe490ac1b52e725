//! Runs a step as part of a run: records it in the timeline, and interrupts it if the run ends early.

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::timeline::TimelineEventKind;

use super::{Step, StepContext, StepError};

/// The position of a step in a scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepPosition {
    path: String,
    total: Option<usize>,
}

impl StepPosition {
    /// Returns the position of a scenario's step. `number` starts at 1.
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
    async fn run_guarded(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        if let Some(guard) = context.guard() {
            guard.before_step(context, self).boxed().await?;
        }
        let mut outcome = self.run(context).await;
        if let Err(error) = &outcome
            && self.is_optional()
            && !context.is_not_simulated()
        {
            context.lock().has_excused_step = true;
            outcome = Ok(format!("not done: {error}"));
        }
        if let Some(guard) = context.guard() {
            if matches!(outcome, Err(StepError::Failed { .. }))
                && let Some(why) = guard.excuse(context, self).boxed().await
            {
                outcome = Err(StepError::Inconclusive { why });
            }
            guard.after_step(context, self).boxed().await;
        }
        outcome
    }

    /// Runs the step in the context of its job, and keeps what later steps must know.
    async fn run_in(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        // Any other step may rely on the fault. Those in a block are asked themselves.
        if !matches!(self, Self::Heal(_))
            && self.inner().is_empty()
            && let Some(why) = context.ledger.ended_fault()
        {
            return Err(StepError::Inconclusive { why });
        }

        context.record_changes_of(self).boxed().await;
        let start = std::time::Instant::now();
        let running = async {
            let running = Box::pin(self.run_guarded(context));
            match context.job_of(self) {
                Some(job) => context.for_job(&job, running).await,
                None => running.await,
            }
        };
        let outcome = if self.can_be_interrupted() {
            context.unless_cut(running).await
        } else {
            running.await
        };
        if matches!(outcome, Err(StepError::Failed { timed: true, .. })) {
            context.record_lateness(self, start);
        }
        context.note_effect_on_jobs(self);
        if outcome.is_ok() {
            context.settle_submissions(self);
            context.record_expectation(self);
            context.record_expected_waits(self).boxed().await;
        }
        outcome
    }

    /// Runs the step and records its result. Returns what was observed at the end.
    pub fn play<'a>(
        &'a self,
        context: &'a StepContext<'_>,
        place: StepPosition,
    ) -> BoxFuture<'a, Result<String, StepError>> {
        async move {
            let context = &context.for_step_at(place);
            let recorder = &context.recorder;
            recorder.record(
                TimelineEventKind::StepStarted,
                None,
                format!("{}: {self}", context.position),
            );
            let outcome = match context.follow_job(self) {
                Ok((context, step)) => step.run_in(&context).boxed().await,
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
