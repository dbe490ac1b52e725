//! The two kinds of time that a step can have: a limit that the scenario states, and patience.

use std::time::Duration;

/// How long a step waits for something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepLimit {
    /// The scenario claims that it takes no longer. Load never stretches this.
    Stated(Duration),
    /// The scenario only claims that it happens. A busy machine gets more than this.
    Patience(Duration),
}

impl StepLimit {
    pub(super) fn time(self) -> Duration {
        let (Self::Stated(time) | Self::Patience(time)) = self;
        time
    }
}
