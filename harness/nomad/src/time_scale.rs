//! How many times faster than Nomad's the timers of a simulated cluster run.
//!
//! Scenarios use Nomad's normal times. Their waits and limits are divided by this factor, so that
//! waiting for a timer still works. The machine itself does not get faster (e.g. starting a container,
//! the messages of an election, the disk), so no limit becomes shorter than [`MACHINE`], unless it was
//! shorter before.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The time that a machine may need for something that takes no time in Nomad.
pub(crate) const MACHINE: Duration = Duration::from_secs(10);
/// The shortest time in which a condition is checked often enough to say that it was met throughout.
const WATCHED_MIN: Duration = Duration::from_secs(1);
/// The maximum. With a higher factor, messages of Raft and gossip take longer than their timers.
const FACTOR_MAX: u32 = 100;

/// The factor; 1 for Nomad's normal timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct TimeScale(u32);

impl Default for TimeScale {
    fn default() -> Self {
        Self(1)
    }
}

impl TimeScale {
    /// Creates a factor from 1 to 100.
    ///
    /// Fails for any other number.
    pub fn new(times: u32) -> Result<Self, NoTimeScale> {
        match times {
            1..=FACTOR_MAX => Ok(Self(times)),
            _ => Err(NoTimeScale {
                text: times.to_string(),
            }),
        }
    }

    /// Returns whether the factor is 1.
    pub fn is_one(&self) -> bool {
        self.0 == 1
    }

    /// Returns a time limit for this cluster.
    pub fn allowed(self, limit: Duration) -> Duration {
        (limit / self.0).max(limit.min(MACHINE))
    }

    /// Returns how long a condition must be watched on this cluster.
    pub fn watched(self, lasting: Duration) -> Duration {
        (lasting / self.0).max(lasting.min(WATCHED_MIN))
    }

    /// Returns the duration of one of Nomad's timers on this cluster.
    pub fn exact(self, time: Duration) -> Duration {
        time / self.0
    }

    /// Returns the corresponding time of normal timers.
    pub fn stretched(self, time: Duration) -> Duration {
        time * self.0
    }

    /// Like [`Self::allowed`], for a number of milliseconds.
    pub fn allowed_ms(self, limit: f64) -> f64 {
        self.exact_ms(limit)
            .max(limit.min(MACHINE.as_secs_f64() * 1000.0))
    }

    /// Returns a lower limit in milliseconds for this cluster. Unlike upper limits, it does not depend
    /// on the speed of the machine.
    pub fn exact_ms(self, limit: f64) -> f64 {
        limit / f64::from(self.0)
    }
}

impl fmt::Display for TimeScale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl FromStr for TimeScale {
    type Err = NoTimeScale;

    fn from_str(text: &str) -> Result<Self, NoTimeScale> {
        let times = text.parse().map_err(|_| NoTimeScale {
            text: text.to_owned(),
        })?;
        Self::new(times)
    }
}

/// The number is not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{text}` is not a valid time scale (expected 1 to {FACTOR_MAX}, the factor by which timers run faster)"
)]
pub struct NoTimeScale {
    text: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEN: TimeScale = TimeScale(10);

    #[test]
    fn timers_get_shorter_but_not_the_times_for_the_machine() {
        let secs = Duration::from_secs;
        assert_eq!(TEN.allowed(secs(330)), secs(33));
        assert_eq!(TEN.allowed(secs(60)), MACHINE);
        assert_eq!(TEN.allowed(secs(5)), secs(5));
        assert_eq!(TEN.watched(secs(300)), secs(30));
        assert_eq!(TEN.stretched(TEN.exact(secs(30))), secs(30));
        assert_eq!(TEN.watched(secs(3)), secs(1));
        assert_eq!(
            TEN.watched(Duration::from_millis(300)),
            Duration::from_millis(300)
        );
        assert!((TEN.allowed_ms(15_000.0) - 10_000.0).abs() < 0.1);
        assert!((TEN.exact_ms(15_000.0) - 1500.0).abs() < 0.1);
    }

    #[test]
    fn the_factor_one_changes_nothing() {
        let unscaled = TimeScale::default();
        for millis in [1, 900, 15_000, 700_000] {
            let time = Duration::from_millis(millis);
            assert_eq!(
                (unscaled.allowed(time), unscaled.watched(time)),
                (time, time)
            );
        }
        assert!((unscaled.allowed_ms(15_000.0) - 15_000.0).abs() < 0.1);
    }

    #[test]
    fn only_factors_from_1_to_100_are_valid() {
        assert_eq!("10".parse(), Ok(TEN));
        for wrong in ["0", "101", "-1", "1.5", "fast", ""] {
            let error = wrong.parse::<TimeScale>().unwrap_err().to_string();
            assert!(error.contains(&format!("`{wrong}`")), "{error}");
        }
    }
}
