//! What a scheduler soak does during its run, besides its steps.

use super::coverage::{self, SoakCoverage};
use super::purge;
use crate::report::Report;
use crate::step::{Step, StepContext};

pub(crate) struct SchedulerSoakRun {
    /// Whether a purge can crash the servers of this version.
    avoids_crash: bool,
    coverage: SoakCoverage,
}

impl SchedulerSoakRun {
    /// Returns `None` unless these are the steps of a scheduler soak.
    pub(crate) fn start(
        steps: &[Step],
        context: &StepContext<'_>,
        report: &mut Report,
    ) -> Option<Self> {
        if !steps.iter().any(Step::keeps_going) {
            return None;
        }
        let known_crash = purge::known_crash(&context.target.engine().version);
        let avoids_crash = known_crash.is_some();
        report.add_notes(known_crash);
        Some(Self {
            avoids_crash,
            coverage: SoakCoverage::default(),
        })
    }

    /// Waits until a step cannot crash the servers.
    pub(crate) async fn prepare(&self, context: &StepContext<'_>, step: &Step) {
        if self.avoids_crash
            && let Step::StopJob(stop) = step
            && stop.purge
            && let Ok(job) = context.find_job(&stop.job)
        {
            purge::wait_for_evaluations(context, &job).await;
        }
    }

    /// Counts a step that has ended, unless Nomad has rejected it.
    pub(crate) fn record(&mut self, context: &StepContext<'_>, step: &Step) {
        if !context.take_excused_step() {
            self.coverage.record(step);
        }
    }

    pub(crate) fn finish(self, context: &StepContext<'_>, report: &mut Report) {
        let reached = self.coverage.reached;
        report.measures = coverage::measures(&reached, context.recorder.elapsed());
        report.scheduler.reached = reached;
    }
}
