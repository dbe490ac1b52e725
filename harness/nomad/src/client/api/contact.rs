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
    /// Whether it has not even said who leads, which it needs no other server for.
    pub is_silent: bool,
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

    /// Returns whether the server knows a leader, and takes note of whether it responds.
    pub(crate) async fn knows_leader(&self) -> bool {
        let leader = self.stale().leader().await;
        let mut contact = self.contact.lock().unwrap_or_else(PoisonError::into_inner);
        contact.is_silent = matches!(leader, Err(ApiError::TimedOut { .. }));
        matches!(leader, Ok(Some(_)))
    }

    /// Takes note of how a call has ended that needs the leader, and returns its outcome.
    pub(crate) fn note_contact<T>(&self, outcome: Result<T, ApiError>) -> Result<T, ApiError> {
        let mut contact = self.contact.lock().unwrap_or_else(PoisonError::into_inner);
        match &outcome {
            Ok(_) => {
                *contact = Contact {
                    last_consistent: Some(Instant::now()),
                    ..Contact::default()
                };
            }
            Err(error) => contact.has_failed |= error.is_of_this_server(),
        }
        outcome
    }
}
