//! Why a step did not pass: it failed, or its result is unknown.

use crate::causes::with_causes;
use crate::journal::JournalError;
use crate::pick::PickError;
use crate::poll::PollError;
use crate::target::ControlError;

/// Why a step did not pass.
#[derive(Debug, thiserror::Error)]
pub enum StepError {
    /// The cluster did not behave as expected.
    #[error("{why}")]
    Failed {
        /// What was expected, and what was observed.
        why: String,
        /// Whether a slow machine could be the reason.
        timed: bool,
    },
    /// Something outside of Nomad went wrong, so the result is unknown.
    #[error("{why}")]
    Inconclusive {
        /// What went wrong.
        why: String,
    },
}

impl From<PollError> for StepError {
    fn from(error: PollError) -> Self {
        // All of these may be caused by a slow machine, including conditions that can never become true or
        // that did not hold throughout: if a client has no time to send its heartbeat, the servers consider
        // it lost and replace its allocations.
        Self::Failed {
            timed: true,
            why: error.to_string(),
        }
    }
}

impl From<PickError> for StepError {
    fn from(error: PickError) -> Self {
        Self::Failed {
            why: error.to_string(),
            timed: true,
        }
    }
}

impl From<ControlError> for StepError {
    fn from(error: ControlError) -> Self {
        Self::Inconclusive {
            why: with_causes(&error),
        }
    }
}

impl From<JournalError> for StepError {
    fn from(error: JournalError) -> Self {
        Self::Inconclusive {
            why: with_causes(&error),
        }
    }
}
