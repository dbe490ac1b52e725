//! The one rule for results (`docs/results.md`). Each command gives a [`Verdict`] to every thing that the user has
//! asked for, and [`Verdict::combine`] makes its result of them. The headline, the page, JUnit and the exit code all
//! show that value.

use std::fmt;

use rehearse_nomad::exit::Exit;
use serde::{Deserialize, Serialize};

/// The result of a run, or of anything else that the user has asked for. The worst counts, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// It ran as it is, and nothing went wrong.
    Passed,
    /// It did not run, because the target lacks something that it needs.
    Skipped,
    /// It ran as a stand-in, or could not be judged.
    Inconclusive,
    /// Something was seen to go wrong.
    Failed,
}

impl Verdict {
    /// Returns the word for it, e.g. `passed`.
    pub fn word(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Skipped => "skipped",
            Self::Inconclusive => "inconclusive",
            Self::Failed => "failed",
        }
    }

    /// Returns the result of everything that the user has asked for: the worst one. Without any, nothing is proved.
    pub fn combine(verdicts: impl IntoIterator<Item = Self>) -> Self {
        verdicts.into_iter().max().unwrap_or(Self::Inconclusive)
    }

    /// Returns the exit code of a command with this result.
    pub fn exit_code(self) -> u8 {
        Exit::from(self) as u8
    }

    /// Returns the exit code of `compare` or `lint` with this result. They have their own code for what is wrong.
    pub fn exit_with_findings(self) -> Exit {
        match self {
            Self::Failed => Exit::Findings,
            Self::Passed | Self::Skipped | Self::Inconclusive => self.into(),
        }
    }
}

impl From<Verdict> for Exit {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Passed => Self::Passed,
            Verdict::Failed => Self::Failed,
            Verdict::Inconclusive | Verdict::Skipped => Self::Inconclusive,
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.word())
    }
}
