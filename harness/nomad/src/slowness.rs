//! How many times slower emulated agents are than native ones.
//!
//! Timeouts and upper limits for measured times are multiplied by this factor, because limits based on
//! Nomad's own timers do not consider emulation. Lower limits, and times for which a condition must be
//! met, are not changed.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The maximum. A cluster that is even slower cannot be used for tests.
const FACTOR_MAX: u32 = 20;

/// How many times slower emulated agents are than on a machine of their own architecture; 1 without emulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct EmulationSlowdown(u32);

impl Default for EmulationSlowdown {
    fn default() -> Self {
        Self(1)
    }
}

impl EmulationSlowdown {
    /// Creates the factor from a measured ratio, rounded up to 1 to 20.
    pub fn of_ratio(ratio: f64) -> Self {
        let whole = (1..FACTOR_MAX).find(|times| ratio <= f64::from(*times));
        Self(whole.unwrap_or(FACTOR_MAX))
    }

    /// Returns whether the factor is 1.
    pub(crate) fn is_one(&self) -> bool {
        self.0 == 1
    }

    /// Returns a time limit for this cluster.
    pub fn allowed(self, limit: Duration) -> Duration {
        limit.saturating_mul(self.0)
    }

    /// Like [`Self::allowed`], for a number of milliseconds.
    pub fn allowed_ms(self, limit: f64) -> f64 {
        limit * f64::from(self.0)
    }
}

impl fmt::Display for EmulationSlowdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ratio_is_rounded_up_and_limited() {
        let times = |ratio| EmulationSlowdown::of_ratio(ratio).to_string();
        assert_eq!(times(0.8), "1");
        assert_eq!(times(1.0), "1");
        assert_eq!(times(7.1), "8");
        assert_eq!(times(300.0), "20");
        assert_eq!(times(f64::NAN), "20");
    }

    #[test]
    fn limits_are_multiplied() {
        let eight = EmulationSlowdown::of_ratio(7.4);
        assert_eq!(
            eight.allowed(Duration::from_secs(15)),
            Duration::from_secs(120)
        );
        assert!((eight.allowed_ms(15_000.0) - 120_000.0).abs() < f64::EPSILON);
    }
}
