//! Checks whether this program itself gets processor time. If it did not run for a second, a slow cluster
//! cannot be distinguished from a slow machine.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rehearse_nomad::mutex::lock;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder, millis};
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

/// How often it runs.
const INTERVAL: Duration = Duration::from_millis(100);
/// With this delay or a longer one, a run proves nothing.
pub(super) const STALL: Duration = Duration::from_secs(1);

/// A task that regularly checks the clock.
pub(super) struct Heartbeat {
    worst: Arc<Mutex<Duration>>,
    task: JoinSet<()>,
}

impl Heartbeat {
    pub(super) fn start(recorder: TimelineRecorder) -> Self {
        let worst = Arc::new(Mutex::new(Duration::ZERO));
        let seen = Arc::clone(&worst);
        let mut task = JoinSet::new();
        task.spawn(async move {
            let mut ticks = tokio::time::interval(INTERVAL);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
            let mut last = ticks.tick().await.into_std();
            loop {
                ticks.tick().await;
                let now = Instant::now();
                let late = (now - last).saturating_sub(INTERVAL);
                last = now;
                if late >= STALL {
                    let words = format!("not scheduled for {:.0} ms", millis(late));
                    recorder.record(TimelineEventKind::Stalled, None, words);
                }
                let mut worst = lock(&seen);
                *worst = (*worst).max(late);
            }
        });
        Self { worst, task }
    }

    /// Stops it. Returns a description of the problem if it was ever too late.
    pub(super) fn stop(mut self) -> Option<String> {
        self.task.abort_all();
        let worst = *lock(&self.worst);
        (worst >= STALL).then(|| {
            format!(
                "this machine gave the runner no CPU time for {:.1} s",
                worst.as_secs_f64()
            )
        })
    }
}
