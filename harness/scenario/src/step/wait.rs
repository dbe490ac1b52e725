//! How long a step waits. A busy machine gets more time, so that its load need not excuse a failure.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::poll::{PollError, PollOutcome, eventually, rounded};
use rehearse_nomad::timeline;

use super::{StepContext, StepError};
use crate::failure_kind::StepFailureKind;

/// Below this slowdown, a limit holds as it is written.
const SLOWDOWN_MIN: f64 = 2.0;
const SLOWDOWN_MAX: f64 = 8.0;
const EXTRA_MAX: Duration = Duration::from_secs(300);

impl StepContext<'_> {
    /// Returns the time to add to a limit, for the load since `start`.
    pub(crate) fn extra_time(&self, limit: Duration, start: Instant) -> Duration {
        let slowdown = self.load.slowdown_since(start);
        // A live cluster does not run on this machine.
        if slowdown < SLOWDOWN_MIN || self.target.is_live() {
            return Duration::ZERO;
        }
        let extra = limit
            .min(EXTRA_MAX)
            .mul_f64(slowdown.min(SLOWDOWN_MAX) - 1.0);
        rounded(extra.min(EXTRA_MAX))
    }

    /// Like [`eventually`], with extra time on a busy machine.
    pub(super) async fn wait<T, Answer: Future<Output = PollOutcome<T>>>(
        &self,
        limit: Duration,
        interval: Duration,
        what: &str,
        look: impl Fn() -> Answer,
    ) -> Result<T, PollError> {
        let start = Instant::now();
        let late = match eventually(limit, interval, what, &look).await {
            Err(late @ PollError::TimedOut { .. }) => late,
            outcome => return outcome,
        };
        let extra = self.extra_time(limit, start);
        if extra.is_zero() {
            return Err(late);
        }
        let note = format!("this machine is busy, so the step gets {extra:?} more");
        self.recorder
            .record(timeline::TimelineEventKind::Note, None, note);
        let mut outcome = eventually(extra, interval, what, &look).await;
        match &mut outcome {
            Ok(_) => self.lock().findings.push(RunFindingKind::Warning.with(format!(
                "{what}: this took {:?}, which passed only because this machine was busy; the limit is {limit:?}",
                rounded(start.elapsed())
            ))),
            Err(PollError::TimedOut { after, .. } | PollError::Hopeless { after, .. } | PollError::Broken { after, .. }) => *after += limit,
        }
        outcome
    }

    /// Like [`Self::wait`], for what the scenario expects. If the last answer is still wrong, the load is no excuse.
    pub(super) async fn wait_for_state<T, Answer: Future<Output = PollOutcome<T>>>(
        &self,
        limit: Duration,
        interval: Duration,
        what: &str,
        look: impl Fn() -> Answer,
    ) -> Result<T, PollError> {
        let is_wrong = AtomicBool::new(false);
        let noting = || {
            look().inspect(|seen| {
                is_wrong.store(matches!(seen, PollOutcome::NotYet(_)), Ordering::Relaxed)
            })
        };
        let outcome = self.wait(limit, interval, what, noting).await;
        if is_wrong.into_inner() {
            self.lock().has_stayed_wrong = true;
        }
        outcome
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
