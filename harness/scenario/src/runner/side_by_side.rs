//! Counts how many runs of a command share the machine.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, Weak};

use rehearse_nomad::mutex::lock;

/// The runs that have begun and not ended.
#[derive(Default)]
pub struct CurrentRuns(Mutex<Vec<Weak<AtomicUsize>>>);

/// The most runs that there have been beside one. It has ended when the last clone is dropped.
#[derive(Clone, Default)]
pub struct RunsBeside(Arc<AtomicUsize>);

impl CurrentRuns {
    pub fn begin(&self) -> RunsBeside {
        let own = RunsBeside::default();
        let mut all = lock(&self.0);
        all.retain(|run| run.strong_count() > 0);
        let others = all.len();
        all.push(Arc::downgrade(&own.0));
        for run in all.iter().filter_map(Weak::upgrade) {
            run.fetch_max(others, Ordering::Relaxed);
        }
        own
    }
}

impl RunsBeside {
    pub(super) fn most(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_counts_those_that_overlap_with_it() {
        let runs = CurrentRuns::default();
        assert_eq!(runs.begin().most(), 0);

        let first = runs.begin();
        drop([runs.begin(), runs.begin()]);
        let last = runs.begin();
        assert_eq!((first.most(), last.most()), (2, 1));
    }
}
