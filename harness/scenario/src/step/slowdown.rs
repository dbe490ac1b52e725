//! How much slower than usual this machine is during a run. Steps extend their time limits by it.

use std::sync::{Arc, Mutex};
use std::time::Instant;

use crate::mutex::lock;

/// The median is taken over this many measurements, which take 3 s. That is longer than a cluster's own load
/// peaks: after an election, the TLS handshakes of six agents use two cores for less than 1 s.
pub(crate) const WINDOW: usize = 6;

/// All slowdowns of a run with their times. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct LoadHistory(Arc<Mutex<Vec<(Instant, f64)>>>);

impl LoadHistory {
    pub(crate) fn add(&self, slowdown: f64) {
        lock(&self.0).push((Instant::now(), slowdown));
    }

    /// Returns the median since a time, but at least of one window.
    pub(crate) fn slowdown_since(&self, start: Instant) -> f64 {
        let all = lock(&self.0);
        let first = all.partition_point(|(time, _)| *time < start);
        let recent = &all[first.min(all.len().saturating_sub(WINDOW))..];
        lower_median(recent.iter().map(|(_, slowdown)| *slowdown).collect())
    }
}

/// More than half of the measurements were at least this slow.
pub(crate) fn lower_median(mut slowdowns: Vec<f64>) -> f64 {
    slowdowns.sort_by(f64::total_cmp);
    let middle = slowdowns.get(slowdowns.len().saturating_sub(1) / 2);
    middle.copied().unwrap_or(1.0)
}
