//! Why a step did not pass: it failed, or its result is unknown.

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::journal::JournalError;
use rehearse_nomad::poll::PollError;
use rehearse_nomad::target::ControlError;

use super::StepContext;
use crate::failure_kind::StepFailureKind;
use crate::pick::PickError;
use crate::scenario::use_nomad;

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
    pub(super) fn inconclusive(why: impl ToString) -> Self {
        let why = why.to_string();
        Self::Inconclusive { why }
    }

    /// Returns the error for a request that an agent has answered with this HTTP status.
    pub(super) fn answered(
        context: &StepContext<'_>,
        why: String,
        status: Option<u16>,
        kind: StepFailureKind,
    ) -> Self {
        if status == Some(NOT_IMPLEMENTED) && context.target.engine().simulated {
            context.lock().not_simulated = true;
            let why = format!("{why} ({})", use_nomad());
            return Self::Inconclusive { why };
        }
        kind.error(why)
    }
}

impl From<PollError> for StepError {
    fn from(error: PollError) -> Self {
        let kind = match error {
            PollError::TimedOut { .. } => StepFailureKind::TooLate,
            PollError::Hopeless { .. } | PollError::Broken { .. } => StepFailureKind::GivenUp,
        };
        kind.error(error.to_string())
    }
}

impl From<PickError> for StepError {
    fn from(error: PickError) -> Self {
        let kind = match error {
            PickError::NoLeader(_) | PickError::NoLocations(_) | PickError::RunsNowhere { .. } => {
                StepFailureKind::TooLate
            }
            PickError::Nobody { .. } => StepFailureKind::NotFound,
        };
        kind.error(error.to_string())
    }
}

impl From<ControlError> for StepError {
    fn from(error: ControlError) -> Self {
        let why = with_causes(&error);
        if error.was_killed() {
            StepFailureKind::TooLate.error(why)
        } else {
            Self::Inconclusive { why }
        }
    }
}

impl From<JournalError> for StepError {
    fn from(error: JournalError) -> Self {
        Self::inconclusive(with_causes(&error))
    }
}

impl StepFailureKind {
    /// Returns the failure of a step.
    pub fn error(self, why: String) -> StepError {
        let timed = self.load_can_explain();
        StepError::Failed { why, timed }
    }
}
