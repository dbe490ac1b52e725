//! How long a step waits. A busy machine gets more patience, but never more than a limit that the scenario states. If it
//! misses one, the run is inconclusive: most of Nomad's waits are timers, so a later success would prove nothing.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use rehearse_nomad::load::LoadHistory;
use rehearse_nomad::poll::{PollError, PollOutcome, eventually, eventually_with_extra};
use rehearse_nomad::timeline;

use super::{Step, StepContext, StepError, StepLimit};
use crate::failure_kind::StepFailureKind;

impl StepContext<'_> {
    /// A live cluster does not run on this machine.
    fn load_of_cluster(&self) -> Option<&LoadHistory> {
        (!self.target.is_live()).then_some(&self.load)
    }

    /// Returns the slowdown since `start`, if the machine was busy.
    fn slowdown_if_busy(&self, start: Instant) -> Option<f64> {
        self.load_of_cluster()?.slowdown_if_busy(start)
    }

    /// Returns the time to add to patience, for the load since `start`.
    pub fn extra_time(&self, patience: Duration, start: Instant) -> Duration {
        let load = self.load_of_cluster();
        load.map_or(Duration::ZERO, |load| load.extra_time(patience, start))
    }

    /// Like [`eventually`], with extra time on a busy machine.
    pub(super) async fn wait<T, Answer: Future<Output = PollOutcome<T>>>(
        &self,
        patience: Duration,
        interval: Duration,
        what: &str,
        look: impl Fn() -> Answer,
    ) -> Result<T, PollError> {
        let start = Instant::now();
        let extra = || {
            let extra = self.extra_time(patience, start);
            if !extra.is_zero() {
                let note = format!("this machine is busy, so the step gets {extra:?} more");
                self.recorder
                    .record(timeline::TimelineEventKind::Note, None, note);
            }
            extra
        };
        eventually_with_extra(patience, extra, interval, what, look).await
    }

    /// Waits for what the scenario expects, and records whether the last answer was still wrong.
    pub(super) async fn wait_for_state<T, Answer: Future<Output = PollOutcome<T>>>(
        &self,
        limit: StepLimit,
        interval: Duration,
        what: &str,
        look: impl Fn() -> Answer,
    ) -> Result<T, PollError> {
        let (start, is_wrong) = (Instant::now(), AtomicBool::new(false));
        let noting = || {
            look().inspect(|seen| {
                is_wrong.store(matches!(seen, PollOutcome::NotYet(_)), Ordering::Relaxed)
            })
        };
        let outcome = if self.stretches(limit) {
            self.wait(limit.time(), interval, what, noting).await
        } else {
            eventually(limit.time(), interval, what, noting).await
        };
        if is_wrong.into_inner() {
            self.record_wrong_state(limit, start);
        }
        outcome
    }

    fn stretches(&self, limit: StepLimit) -> bool {
        matches!(limit, StepLimit::Patience(_)) || self.inputs.is_patient
    }

    /// Records that a wait has ended in a wrong state. The load is then no excuse, unless it had asked for more time
    /// than the wait got.
    pub(super) fn record_wrong_state(&self, limit: StepLimit, start: Instant) {
        if self.stretches(limit) || self.slowdown_if_busy(start).is_none() {
            self.lock().has_stayed_wrong = true;
        }
    }

    /// Records the load during a step that has failed in a way that load can explain, if the step states a limit.
    pub(super) fn record_lateness(&self, step: &Step, start: Instant) {
        if !step.states_limit() || self.inputs.is_patient {
            return;
        }
        // A measurement can be about any part of the run.
        let since = match step {
            Step::Measure(_) => Instant::now().checked_sub(self.recorder.elapsed()),
            _ => None,
        };
        if let Some(slowdown) = self.slowdown_if_busy(since.unwrap_or(start)) {
            self.lock().slowdown_when_late = Some(slowdown);
        }
    }

    /// Returns how busy the machine was when a step missed a stated limit, if that can be the reason.
    pub(crate) fn slowdown_when_late(&self) -> Option<f64> {
        self.lock().slowdown_when_late
    }

    /// Where each job gets its own verdict, one job's state says nothing about the others.
    pub(crate) fn has_stayed_wrong(&self) -> bool {
        self.lock().has_stayed_wrong && !self.inputs.judges_each_job
    }

    /// Runs a part of a step, unless or until the run must end.
    pub(super) async fn unless_cut<T>(
        &self,
        work: impl Future<Output = Result<T, StepError>>,
    ) -> Result<T, StepError> {
        let why = tokio::select! {
            biased;
            why = self.cut.clone() => why,
            outcome = work => return outcome,
        };
        if self.ledger.is_death_failure() {
            return Err(StepFailureKind::Refused.error(why));
        }
        Err(StepError::Inconclusive { why })
    }
}
