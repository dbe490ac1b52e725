//! What soak tests, the scheduler's rules and a watcher add around the steps of a run.

use std::collections::BTreeMap;
use std::time::Duration;

use async_trait::async_trait;

use crate::report::{Report, StepReport, Verdict};
use crate::soak::{SchedulerSoakRun, TimeLimit};
use crate::step::{Step, StepContext, StepError, StepPosition};

/// Looks at the cluster during a run, for the caller that will judge it.
#[async_trait]
pub trait StepWatcher: Send + Sync {
    /// Is called before the first step.
    async fn start(&mut self, context: &StepContext<'_>);

    /// Runs a step with [`Step::play`]. It may end the step's wait when the result is certain.
    async fn play(
        &mut self,
        context: &StepContext<'_>,
        step: &Step,
        position: StepPosition,
    ) -> Result<String, StepError>;

    /// Is called when the faults are healed, and the jobs are still there. `failed` is the step that has ended the run.
    async fn stop(&mut self, context: &StepContext<'_>, failed: Option<&Step>);
}

/// What follows if a step has not passed.
pub(super) enum AfterFailure {
    /// The next steps can still find something else.
    Continue,
    /// The run ends with the result of this step.
    End,
    /// The run ends, and an earlier failure stays its result.
    EndWithFirstFailure,
}

/// Follows the steps of one run.
pub(super) struct Supervisor<'a> {
    time_limit: Option<TimeLimit<'a>>,
    scheduler_soak: Option<SchedulerSoakRun>,
    watcher: &'a mut dyn StepWatcher,
    /// The numbers of the steps that have disturbed the cluster. Any of them may have caused a violation.
    faults: Vec<usize>,
    /// The numbers of the steps that refer to each job.
    actions: BTreeMap<String, Vec<usize>>,
}

impl<'a> Supervisor<'a> {
    /// No round of a soak test begins after `until`.
    pub(super) fn start(
        steps: &'a [Step],
        until: Option<Duration>,
        context: &StepContext<'_>,
        watcher: &'a mut dyn StepWatcher,
        report: &mut Report,
    ) -> Self {
        Self {
            time_limit: until.map(|until| TimeLimit::new(steps, until)),
            scheduler_soak: SchedulerSoakRun::start(steps, context, report),
            watcher,
            faults: Vec::new(),
            actions: BTreeMap::new(),
        }
    }

    /// Returns whether the step at this index is left out. It must be asked for each step, in their order.
    pub(super) fn skips(&mut self, context: &StepContext<'_>, index: usize) -> bool {
        self.time_limit
            .as_mut()
            .is_some_and(|limit| limit.skips(context, index))
    }

    /// Does what must happen before a step, and does not count as its time.
    pub(super) async fn prepare(&self, context: &StepContext<'_>, step: &Step) {
        if let Some(soak) = &self.scheduler_soak {
            soak.prepare(context, step).await;
        }
    }

    /// Runs a step, whose wait the watcher may end.
    pub(super) async fn play(
        &mut self,
        context: &StepContext<'_>,
        step: &Step,
        position: StepPosition,
    ) -> Result<String, StepError> {
        self.watcher.play(context, step, position).await
    }

    /// Takes note of a step that has ended. Returns what follows if it has not passed.
    pub(super) fn record(
        &mut self,
        context: &StepContext<'_>,
        step: &Step,
        entry: &StepReport,
    ) -> AfterFailure {
        self.record_possible_cause(context, step, entry.number);
        if let Some(soak) = &mut self.scheduler_soak {
            soak.record(context, step);
        }

        let has_failed = entry.verdict == Verdict::Failed;
        let has_violations = context.violations().end_step(entry.number, has_failed);
        let has_dropped_job = has_failed && context.spares_other_jobs(step);
        if has_dropped_job || (has_violations && step.keeps_going()) {
            AfterFailure::Continue
        } else if context.violations().confirmed.is_empty() {
            AfterFailure::End
        } else {
            AfterFailure::EndWithFirstFailure
        }
    }

    fn record_possible_cause(&mut self, context: &StepContext<'_>, step: &Step, number: usize) {
        if step.disturbs() || step.collects_garbage() {
            self.faults.push(number);
        }
        for written in step.jobs() {
            if let Ok(job) = context.find_job(&written) {
                self.actions.entry(job.label()).or_default().push(number);
            }
        }
    }

    /// Adds what it has seen to the report.
    pub(super) fn finish(self, context: &StepContext<'_>, report: &mut Report) {
        report.scheduler.violations = context.violations().with_steps(&self.actions, &self.faults);
        if let Some(soak) = self.scheduler_soak {
            soak.finish(context, report);
        }
    }
}
