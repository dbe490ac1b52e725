//! Lets clusters take turns to start. A start is all computing, while a run mostly waits. So the first cluster can
//! begin its run sooner if the next one starts after it.

use std::sync::OnceLock;

use tokio::sync::{Semaphore, SemaphorePermit};

/// How many cores the start of a cluster keeps busy.
const CORES_PER_START: u64 = 2;

#[derive(Default)]
pub(super) struct StartTurns(OnceLock<Semaphore>);

impl StartTurns {
    /// Sets the number of cores of the engine's machine. Without it, no start waits.
    pub(super) fn limit_to(&self, cores: u64) {
        let starts = usize::try_from(cores / CORES_PER_START).unwrap_or(1);
        self.0.get_or_init(|| Semaphore::new(starts.max(1)));
    }

    /// Waits until cores are free. They are taken until the result is dropped.
    pub(super) async fn wait(&self) -> Option<SemaphorePermit<'_>> {
        self.0.get()?.acquire().await.ok()
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn a_cluster_starts_when_it_has_two_cores_or_the_whole_machine() {
        for (cores, at_once) in [(1, 1), (2, 1), (5, 2), (16, 8)] {
            let turns = StartTurns::default();
            turns.limit_to(cores);
            let begun = std::iter::repeat_with(|| turns.wait().now_or_never());
            let mut begun = Vec::from_iter(begun.take(20).flatten());
            assert_eq!(begun.len(), at_once, "{cores} cores");

            begun.pop();
            assert!(turns.wait().now_or_never().is_some(), "{cores} cores");
        }
    }
}
