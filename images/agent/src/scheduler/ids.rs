//! Creates all random values of an evaluation from one seed, so that they are reproducible.
//!
//! The scheduler is a pure function. The seed is calculated from the evaluation, the snapshot and the
//! time. So a second attempt for the same evaluation uses other IDs and another order of nodes.

use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt as _, SeedableRng};
use rehearse_hcl::duration::Nanos;
use sha2::{Digest, Sha256};

/// The source of UUIDs, shuffled lists and dynamic ports for an evaluation.
pub(crate) struct EvalRng(StdRng);

impl EvalRng {
    /// Creates it from the values that are unique for this run of the scheduler.
    pub(crate) fn new(eval_id: &str, index: u64, now: Nanos) -> Self {
        let mut hash = Sha256::new();
        hash.update(eval_id.as_bytes());
        hash.update(index.to_be_bytes());
        hash.update(now.to_be_bytes());
        Self(StdRng::from_seed(hash.finalize().into()))
    }

    /// Returns a new UUID, version 4.
    pub(crate) fn uuid(&mut self) -> String {
        let bytes: [u8; 16] = self.0.random();
        uuid::Builder::from_random_bytes(bytes)
            .into_uuid()
            .to_string()
    }

    /// Shuffles a list.
    pub(super) fn shuffle<T>(&mut self, items: &mut [T]) {
        items.shuffle(&mut self.0);
    }

    /// Returns a number between these two, inclusive.
    pub(super) fn between(&mut self, low: u16, high: u16) -> u16 {
        self.0.random_range(low..=high.max(low))
    }
}
