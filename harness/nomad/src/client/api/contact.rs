//! Remembers whether a server has reached the leader. All clones of its client share that, and so all directories of a
//! cluster.

use std::sync::PoisonError;
use std::time::Instant;

use super::{Api, ApiError};

#[derive(Clone, Copy, Default)]
pub(crate) struct Contact {
    pub last_consistent: Option<Instant>,
    /// Whether a call has failed since then that another server might have answered.
    pub has_failed: bool,
}

impl Contact {
    pub fn is_good(self) -> bool {
        self.last_consistent.is_some() && !self.has_failed
    }
}

impl Api {
    pub(crate) fn contact(&self) -> Contact {
        *self.contact.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes note of how a call has ended that needs the leader, and returns its outcome.
    pub(crate) fn note_contact<T>(&self, outcome: Result<T, ApiError>) -> Result<T, ApiError> {
        let mut contact = self.contact.lock().unwrap_or_else(PoisonError::into_inner);
        match &outcome {
            Ok(_) => {
                contact.last_consistent = Some(Instant::now());
                contact.has_failed = false;
            }
            Err(error) => contact.has_failed |= error.is_of_this_server(),
        }
        outcome
    }
}
