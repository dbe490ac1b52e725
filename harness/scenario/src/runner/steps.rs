//! Runs the steps of a scenario, one after the other.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::timeline::millis;

use super::RunRequest;
use super::result::StepsResult;
use crate::job_test::diagnosis::FailureWatcher;
use crate::report::{Report, StepReport, Verdict};
use crate::scenario::Scenario;
use crate::soak::coverage::{self, SoakCoverage};
use crate::soak::purge;
use crate::step::{Step, StepContext, StepPosition};

/// Ends a soak between two rounds. The first round is always complete: without it, the run would prove nothing.
struct TimeLimit {
    until: Option<Duration>,
    is_over: bool,
    had_fault: bool,
    /// The steps from here on judge the workloads. A scheduler soak has none.
    last_stop: Option<usize>,
}

impl TimeLimit {
    fn skips(&mut self, context: &StepContext<'_>, steps: &[Step], index: usize) -> bool {
        let begins_round = match self.last_stop {
            Some(_) => steps[index].injected().is_some(),
            None => steps[..index].last().is_some_and(Step::keeps_going),
        };
        self.is_over |= begins_round
            && self.had_fault
            && self
                .until
                .is_some_and(|until| context.recorder.elapsed() >= until)
            && context.ledger.active().is_empty();
        self.had_fault |=
            matches!(steps[index], Step::Heal(_)) || steps[index].injected().is_some();
        self.is_over && self.last_stop.is_none_or(|stop| index < stop)
    }
}

/// Runs the steps until one does not pass, the run is interrupted, or an agent ends unexpectedly.
pub(super) async fn run(
    scenario: &Scenario,
    request: &RunRequest,
    context: &StepContext<'_>,
    failure_watcher: &mut FailureWatcher,
    report: &mut Report,
) -> StepsResult {
    let steps = &scenario.steps;
    let mut limit = TimeLimit {
        until: request.until,
        is_over: false,
        had_fault: false,
        last_stop: steps
            .iter()
            .rposition(|step| matches!(step, Step::StopAll(_))),
    };
    let is_scheduler_soak = steps.iter().any(Step::keeps_going);
    let known_crash =
        purge::known_crash(&context.target.engine().version).filter(|_| is_scheduler_soak);
    report.add_notes(known_crash.clone());
    let (mut outcome, mut coverage) = (None, SoakCoverage::default());
    let (mut faults, mut actions) = (Vec::new(), BTreeMap::<String, Vec<usize>>::new());
    for (index, step) in steps.iter().enumerate() {
        if limit.skips(context, steps, index) {
            report.steps_left_out += 1;
            continue;
        }
        let step = context.with_own_times(step);
        // The measurements of a job that has dropped out are missing.
        if outcome.is_some() && matches!(step, Step::Measure(_)) {
            break;
        }
        if let (Some(_), Step::StopJob(stop)) = (&known_crash, &step)
            && stop.purge
            && let Ok(job) = context.find_job(&stop.job)
        {
            purge::wait_for_evaluations(context, &job).await;
        }
        let (entry, result) = play(&step, (index + 1, steps.len()), context, failure_watcher).await;
        let has_failed = entry.verdict == Verdict::Failed;
        let has_violations = context.violations().end_step(entry.number, has_failed);
        if step.disturbs() || step.collects_garbage() {
            faults.push(entry.number);
        }
        for job in step
            .jobs()
            .iter()
            .filter_map(|job| context.find_job(job).ok())
        {
            actions.entry(job.label()).or_default().push(entry.number);
        }
        report.steps.push(entry);
        if !context.take_excused_step() {
            coverage.record(&step);
        }
        let Some(result) = result else { continue };
        if has_failed && context.spares_other_jobs(&step) || has_violations && step.keeps_going() {
            outcome.get_or_insert(result);
            continue;
        }
        if outcome.is_some() && !context.violations().confirmed.is_empty() {
            report.add_notes(
                result
                    .into_reason()
                    .map(|why| format!("step {} ended the run: {why}", index + 1)),
            );
        } else {
            outcome = Some(result);
        }
        break;
    }
    report.scheduler.violations = context.violations().with_steps(&actions, &faults);
    if is_scheduler_soak {
        report.measures = coverage::measures(&coverage.reached, context.recorder.elapsed());
        report.scheduler.reached = coverage.reached;
    }
    outcome.unwrap_or(StepsResult::Passed)
}

/// Returns a step's entry in the report, and its result unless it has passed.
async fn play(
    step: &Step,
    (number, total): (usize, usize),
    context: &StepContext<'_>,
    failure_watcher: &mut FailureWatcher,
) -> (StepReport, Option<StepsResult>) {
    let (started, started_ms) = (Instant::now(), millis(context.recorder.elapsed()));
    let (seen, result) = match failure_watcher
        .play(step, context, StepPosition::new(number, total))
        .await
    {
        Ok(seen) => (seen, None),
        Err(error) => (
            with_causes(&error),
            Some(StepsResult::of(error, context.is_not_simulated())),
        ),
    };
    let entry = StepReport {
        number,
        step: step.to_string(),
        verdict: result
            .as_ref()
            .map_or(Verdict::Passed, StepsResult::verdict),
        seen,
        started_ms,
        took_ms: millis(started.elapsed()),
    };
    (entry, result)
}
