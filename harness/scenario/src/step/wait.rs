//! How long a step waits. A busy machine gets more patience, but never more than a limit that the scenario states. If it
//! misses one, the run is inconclusive: most of Nomad's waits are timers, so a later success would prove nothing.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use rehearse_nomad::poll::{PollError, PollOutcome, eventually, rounded};
use rehearse_nomad::timeline;

use super::{Step, StepContext, StepError, StepLimit};
use crate::failure_kind::StepFailureKind;

/// From this slowdown on, the machine counts as busy during a step.
const SLOWDOWN_MIN: f64 = 2.0;
const SLOWDOWN_MAX: f64 = 8.0;
const EXTRA_MAX: Duration = Duration::from_mins(5);

impl StepContext<'_> {
    /// Returns the slowdown since `start`, if the machine was busy.
    fn slowdown_if_busy(&self, start: Instant) -> Option<f64> {
        let slowdown = self.load.slowdown_since(start);
        // A live cluster does not run on this machine.
        (slowdown >= SLOWDOWN_MIN && !self.target.is_live()).then_some(slowdown)
    }

    /// Returns the time to add to patience, for the load since `start`.
    pub(crate) fn extra_time(&self, patience: Duration, start: Instant) -> Duration {
        let Some(slowdown) = self.slowdown_if_busy(start) else {
            return Duration::ZERO;
        };
        let extra = patience
            .min(EXTRA_MAX)
            .mul_f64(slowdown.min(SLOWDOWN_MAX) - 1.0);
        rounded(extra.min(EXTRA_MAX))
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
        let late = match eventually(patience, interval, what, &look).await {
            Err(late @ PollError::TimedOut { .. }) => late,
            outcome => return outcome,
        };
        let extra = self.extra_time(patience, start);
        if extra.is_zero() {
            return Err(late);
        }

        let note = format!("this machine is busy, so the step gets {extra:?} more");
        self.recorder
            .record(timeline::TimelineEventKind::Note, None, note);
        let mut outcome = eventually(extra, interval, what, &look).await;
        if let Err(
            PollError::TimedOut { after, .. }
            | PollError::Hopeless { after, .. }
            | PollError::Broken { after, .. },
        ) = &mut outcome
        {
            *after += patience;
        }
        outcome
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
        self.lock().has_stayed_wrong && !self.judges_each_job()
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
