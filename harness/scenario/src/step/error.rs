//! Why a step did not pass: it failed, or its result is unknown.

use super::Scene;
use crate::causes::with_causes;
use crate::journal::JournalError;
use crate::pick::PickError;
use crate::poll::PollError;
use crate::scenario::USE_NOMAD;
use crate::target::ControlError;

/// The HTTP status with which simulated agents answer what they do not simulate.
pub(super) const NOT_IMPLEMENTED: u16 = 501;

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

impl StepError {
    /// Returns the error for a request that an agent has answered with this HTTP status. `timed` says whether a slow
    /// machine could be the reason.
    pub(super) fn answered(
        scene: &Scene<'_>,
        why: String,
        status: Option<u16>,
        timed: bool,
    ) -> Self {
        if status == Some(NOT_IMPLEMENTED) && scene.target.engine().simulated {
            scene.record_not_simulated();
            let why = format!("{why} ({USE_NOMAD})");
            return Self::Inconclusive { why };
        }
        Self::Failed { why, timed }
    }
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
        let why = with_causes(&error);
        match error.was_killed() {
            true => Self::Failed { why, timed: true },
            false => Self::Inconclusive { why },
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
