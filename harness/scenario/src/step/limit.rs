//! The two kinds of time that a step can have: a limit that the scenario states, and patience.

use std::ops::Add;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::expect::When;
use super::{AddedStep, Step};

/// How long a step waits for something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StepLimit {
    /// The scenario claims that it takes no longer. Load never stretches this.
    #[serde(rename = "within", with = "super::seconds")]
    Stated(Duration),
    /// The scenario only claims that it happens. A busy machine gets more than this.
    #[serde(rename = "patience", with = "super::seconds")]
    Patience(Duration),
}

impl StepLimit {
    pub(crate) fn time(self) -> Duration {
        let (Self::Stated(time) | Self::Patience(time)) = self;
        time
    }

    /// Returns the same kind of limit, with another time.
    pub(super) fn map(self, change: impl FnOnce(Duration) -> Duration) -> Self {
        match self {
            Self::Stated(time) => Self::Stated(change(time)),
            Self::Patience(time) => Self::Patience(change(time)),
        }
    }
}

impl Add<Duration> for StepLimit {
    type Output = Self;

    fn add(self, more: Duration) -> Self {
        self.map(|time| time + more)
    }
}

impl Step {
    /// Returns whether the step itself has a limit that load does not stretch.
    pub(super) fn states_limit(&self) -> bool {
        match self {
            Self::Expect { limit, .. } => matches!(limit, StepLimit::Stated(_)),
            Self::Call(call) | Self::CallAndSave { call, .. } => call.within.is_some(),
            Self::With { options, .. } => options.within.is_some(),
            Self::Check { .. } | Self::Measure { .. } => true,
            _ => matches!(
                self.carried(),
                Some(AddedStep::Expect {
                    when: When::Within,
                    ..
                })
            ),
        }
    }
}
