//! The result of a run's steps, and what can change it afterwards.

use rehearse_nomad::sentence::followed_by;
use serde::{Deserialize, Serialize};

use crate::report::Verdict;
use crate::step::StepError;

#[derive(Clone, Serialize, Deserialize)]
pub enum StepsResult {
    Passed,
    Failed { why: String, timed: bool },
    Inconclusive { why: String },
    Skipped { why: String },
}

impl StepsResult {
    pub(super) fn of(error: StepError, is_not_simulated: bool) -> Self {
        match error {
            StepError::Failed { why, timed } => Self::Failed { why, timed },
            StepError::Inconclusive { why } if is_not_simulated => Self::Skipped { why },
            StepError::Inconclusive { why } => Self::Inconclusive { why },
        }
    }
    pub(super) fn verdict(&self) -> Verdict {
        match self {
            Self::Passed => Verdict::Passed,
            Self::Failed { .. } => Verdict::Failed,
            Self::Inconclusive { .. } => Verdict::Inconclusive,
            Self::Skipped { .. } => Verdict::Skipped,
        }
    }

    pub(super) fn into_reason(self) -> Option<String> {
        match self {
            Self::Passed => None,
            Self::Failed { why, .. } | Self::Inconclusive { why } | Self::Skipped { why } => {
                Some(why)
            }
        }
    }

    /// Takes a problem outside of Nomad into account. It makes the result inconclusive, unless there was a
    /// failure that it cannot explain.
    pub(super) fn explained_by(self, problem: Option<String>) -> Self {
        match (self, problem) {
            (Self::Failed { why, timed: true }, Some(problem)) => Self::Inconclusive {
                why: format!("{problem}, which may have caused this failure: {why}"),
            },
            (Self::Passed, Some(problem)) => Self::Inconclusive {
                why: format!("{problem}, so nothing is proved"),
            },
            (result, _) => result,
        }
    }

    /// Makes a missed time limit inconclusive if this machine had a problem. The reason still begins with what happened.
    pub(super) fn excused_by(self, load: Option<&String>) -> Self {
        match (self, load) {
            (Self::Failed { why, timed: true }, Some(load)) => Self::Inconclusive {
                why: with_possible_cause(&why, load),
            },
            (Self::Passed, Some(load)) => Self::Inconclusive {
                why: followed_by("the run found no failure, but may have missed one", load),
            },
            (result, _) => result,
        }
    }

    /// Like [`Self::explained_by`], for a problem that can explain any failure.
    pub(super) fn despite(self, problem: Option<String>) -> Self {
        match self {
            Self::Failed { why, .. } if problem.is_some() => {
                Self::Failed { why, timed: true }.explained_by(problem)
            }
            result => result.explained_by(problem),
        }
    }

    /// Like [`Self::despite`], for a failure of `rehearse` itself, which is named whatever else went wrong.
    pub(super) fn after_own_failure(self, failure: Option<String>) -> Self {
        match (self, failure) {
            (Self::Inconclusive { why }, Some(failure)) if !why.contains(&failure) => {
                Self::Inconclusive {
                    why: format!("{failure}, which may have caused this: {why}"),
                }
            }
            (result, failure) => result.despite(failure),
        }
    }

    /// Takes into account that an agent has ended unexpectedly. The reason then begins with that.
    pub(super) fn after_death(self, death: String) -> Self {
        match self {
            Self::Passed | Self::Skipped { .. } => Self::Inconclusive { why: death },
            // It has already ended the step.
            Self::Inconclusive { why } if why == death => Self::Inconclusive { why },
            Self::Failed { why, timed: false } => Self::Failed {
                why: format!("{death}; apart from that: {why}"),
                timed: false,
            },
            Self::Failed { why, .. } | Self::Inconclusive { why } => Self::Inconclusive {
                why: format!("{death}, which may have caused this: {why}"),
            },
        }
    }
}

/// Says what happened, and in a second sentence what was wrong with this machine.
pub fn with_possible_cause(what: &str, problem: &str) -> String {
    followed_by(what, &format!("{problem}, which may be the cause"))
}
