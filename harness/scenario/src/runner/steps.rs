//! Runs the steps of a scenario, one after the other.

use std::time::Instant;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::timeline::millis;

use super::result::StepsResult;
use super::supervisor::{AfterFailure, Supervisor};
use crate::report::{Report, StepReport};
use crate::step::{Step, StepContext, StepPosition};

/// Runs the steps until one does not pass, the run is interrupted, or an agent ends unexpectedly. The supervisor may
/// leave steps out, and go on after a failure.
pub(super) async fn run(
    steps: &[Step],
    context: &StepContext<'_>,
    supervisor: &mut Supervisor<'_>,
    report: &mut Report,
) -> StepsResult {
    let mut first_failure = None;
    for (index, step) in steps.iter().enumerate() {
        if supervisor.skips(context, index) {
            report.steps_left_out += 1;
            continue;
        }
        // What has failed has left no measurements.
        if first_failure.is_some() && matches!(step, Step::Measure(_)) {
            break;
        }

        let number = index + 1;
        let step = context.with_own_times(step);
        let (entry, result) = play(&step, number, steps.len(), context, supervisor).await;
        let after_failure = supervisor.record(context, &step, &entry);
        report.steps.push(entry);
        if matches!(result, StepsResult::Passed) {
            continue;
        }

        match after_failure {
            AfterFailure::Continue => first_failure = first_failure.or(Some(result)),
            AfterFailure::EndWithFirstFailure if first_failure.is_some() => {
                let why = result.into_reason();
                report.add_notes(why.map(|why| format!("step {number} ended the run: {why}")));
                break;
            }
            AfterFailure::EndWithFirstFailure | AfterFailure::End => return result,
        }
    }
    first_failure.unwrap_or(StepsResult::Passed)
}

/// Returns a step's entry in the report, and its result.
async fn play(
    step: &Step,
    number: usize,
    total: usize,
    context: &StepContext<'_>,
    supervisor: &mut Supervisor<'_>,
) -> (StepReport, StepsResult) {
    supervisor.prepare(context, step).await;
    let started = Instant::now();
    let started_ms = millis(context.recorder.elapsed());
    let position = StepPosition::new(number, total);
    let (seen, result) = match supervisor.play(context, step, position).await {
        Ok(seen) => (seen, StepsResult::Passed),
        Err(error) => (
            with_causes(&error),
            StepsResult::of(error, context.is_not_simulated()),
        ),
    };
    let entry = StepReport {
        number,
        step: step.to_string(),
        verdict: result.verdict(),
        seen,
        started_ms,
        took_ms: millis(started.elapsed()),
    };
    (entry, result)
}
