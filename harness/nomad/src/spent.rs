//! Divides the time of a run into three parts: waiting for Nomad, pauses that the scenario requests,
//! and the rest, which is the harness's own work. The loop in `poll.rs` records its waits. They are
//! recorded for each task, so that workloads and watchers, which run in other tasks, do not count.
//!
//! The time for Nomad is a lower limit. A wait ends when the last check begins that did not find the
//! condition met. The time after that (the rest of this check, the pause, the successful check) counts
//! for the harness, although the condition may have been met at any moment of it. The time that Docker
//! needs to stop and start agents also counts for the harness. A write counts as waiting for Nomad from
//! the request to the reply.

use std::cell::RefCell;
use std::future::Future;
use std::time::Instant;

use serde::{Deserialize, Serialize};

use crate::timeline::millis;

tokio::task_local! {
    static RECORDS: RefCell<Records>;
}

/// The begin and end of each wait.
#[derive(Default)]
struct Records {
    nomad: Vec<(Instant, Instant)>,
    held: Vec<(Instant, Instant)>,
}

/// How the time of a run was spent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TimeSpent {
    /// Waiting for Nomad, in milliseconds. This is a lower limit.
    pub nomad_ms: f64,
    /// Pauses that the scenario requested, in milliseconds.
    pub held_ms: f64,
    /// The rest, in milliseconds.
    pub harness_ms: f64,
}

impl TimeSpent {}

impl std::iter::Sum for TimeSpent {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, spent| Self {
            nomad_ms: sum.nomad_ms + spent.nomad_ms,
            held_ms: sum.held_ms + spent.held_ms,
            harness_ms: sum.harness_ms + spent.harness_ms,
        })
    }
}

/// Runs `work` and records its waits.
pub async fn accounted<T>(work: impl Future<Output = T>) -> T {
    RECORDS.scope(RefCell::default(), work).await
}

/// Records a wait for Nomad. This has no effect outside of [`accounted`].
pub fn waited(from: Instant, to: Instant) {
    // Outside of `accounted` there are no records.
    let _noted = RECORDS
        .try_with(|records| records.borrow_mut().nomad.push((from, to)))
        .is_ok();
}

/// Records a pause that a scenario requested. This has no effect outside of [`accounted`].
pub(crate) fn held(from: Instant, to: Instant) {
    let _noted = RECORDS
        .try_with(|records| records.borrow_mut().held.push((from, to)))
        .is_ok();
}

/// Returns how the time of a run was spent so far; `None` outside of [`accounted`].
pub fn so_far(took_ms: f64) -> Option<TimeSpent> {
    RECORDS
        .try_with(|records| sum_up(&records.borrow(), took_ms))
        .ok()
}

fn sum_up(records: &Records, took_ms: f64) -> TimeSpent {
    let nomad_ms = covered(records.nomad.iter().copied());
    let both = covered(records.nomad.iter().chain(&records.held).copied());
    TimeSpent {
        nomad_ms,
        held_ms: both - nomad_ms,
        harness_ms: (took_ms - both).max(0.0),
    }
}

/// Returns the total time covered by these intervals in milliseconds. They may overlap, because steps
/// can wait at the same time.
fn covered(times: impl Iterator<Item = (Instant, Instant)>) -> f64 {
    let mut times: Vec<_> = times.collect();
    times.sort_unstable();
    let mut covered = 0.0;
    let mut done: Option<Instant> = None;
    for (from, to) in times {
        let from = done.map_or(from, |done| done.max(from));
        covered += millis(to.saturating_duration_since(from));
        done = Some(done.map_or(to, |done| done.max(to)));
    }
    covered
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn overlapping_waits_count_once() {
        let start = Instant::now();
        let at = |ms: u64| start + Duration::from_millis(ms);
        let records = Records {
            nomad: vec![(at(500), at(700)), (at(0), at(100)), (at(50), at(200))],
            held: vec![(at(100), at(600))],
        };
        let spent = sum_up(&records, 1000.0);
        let expected = TimeSpent {
            nomad_ms: 400.0,
            held_ms: 300.0,
            harness_ms: 300.0,
        };
        assert_eq!(spent, expected);
    }

    #[tokio::test]
    async fn other_tasks_do_not_count() {
        let now = Instant::now();
        let spent = accounted(async {
            waited(now, now + Duration::from_millis(10));
            let beside = tokio::spawn(async move { waited(now, now + Duration::from_secs(9)) });
            beside.await.expect("it does not panic");
            so_far(100.0)
        });
        let spent = spent.await.expect("records was kept");
        assert_eq!((spent.nomad_ms, spent.harness_ms), (10.0, 90.0));
        assert_eq!(so_far(100.0), None);
    }
}
