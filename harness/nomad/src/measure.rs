//! Numbers that a run has measured, with their limits from the scenario.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

/// A number with its name. The unit is the last word of the name, e.g. `leaderless_ms`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measure {
    /// `leaderless_ms`, `requests_failed`.
    pub name: String,
    /// The number, in the unit of its name.
    pub value: f64,
    /// The upper limit, if the scenario sets one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub at_most: Option<f64>,
    /// The lower limit, if the scenario sets one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub at_least: Option<f64>,
}

impl Measure {
    /// Returns a number without limits.
    pub fn new(name: impl Into<String>, value: f64) -> Self {
        Self {
            name: name.into(),
            value,
            at_most: None,
            at_least: None,
        }
    }

    /// Returns a count. It is exact up to 2^53.
    #[expect(
        clippy::cast_precision_loss,
        reason = "counts of a run stay far below 2^53"
    )]
    pub fn count(name: impl Into<String>, value: usize) -> Self {
        Self::new(name, value as f64)
    }

    /// Returns whether the number is within its limits. This is true without limits, and false for NaN
    /// with a limit.
    pub fn is_within(&self) -> bool {
        self.at_most.is_none_or(|limit| self.value <= limit)
            && self.at_least.is_none_or(|limit| self.value >= limit)
    }
}

/// Returns the value below which the given share (0 to 1) of `sorted` lies; `None` if there are no
/// values.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "the share is clamped and the counts are small"
)]
pub fn quantile(sorted: &[f64], share: f64) -> Option<f64> {
    let last = sorted.len().checked_sub(1)?;
    let place = (last as f64 * share.clamp(0.0, 1.0)).round() as usize;
    sorted.get(place).copied()
}

/// Returns the start and the length of the longest pause between these moments, which must be sorted.
/// `time` contains the start and the end of the measurement. The time before the first and after the
/// last moment counts as a pause. Moments after the end are ignored.
pub fn longest_pause(
    moments: impl IntoIterator<Item = Instant>,
    (began, ended): (Instant, Instant),
) -> (Instant, Duration) {
    let (mut longest, mut since) = ((began, Duration::ZERO), began);
    let in_time = moments.into_iter().filter(|moment| *moment < ended);
    for moment in in_time.chain([ended]) {
        let pause = moment.saturating_duration_since(since);
        if pause > longest.1 {
            longest = (since, pause);
        }
        since = moment;
    }
    longest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_pause_may_be_at_the_start_or_the_end() {
        let base = Instant::now();
        let at = |ms| base + Duration::from_millis(ms);
        let pause = |moments: &[u64], ended| {
            let moments = moments.iter().map(|ms| at(*ms));
            let (from, long) = longest_pause(moments, (at(0), at(ended)));
            ((from - base).as_millis(), long.as_millis())
        };
        assert_eq!(pause(&[8000, 8100], 8200), (0, 8000));
        assert_eq!(pause(&[10, 50, 90], 900), (90, 810));
        assert_eq!(pause(&[10, 50, 6000], 100), (50, 50), "a late answer");
        assert_eq!(pause(&[], 70), (0, 70));
    }

    #[test]
    fn quantiles_are_measured_values() {
        let sorted = [1.0, 2.0, 3.0, 4.0, 5.0];
        assert_eq!(quantile(&sorted, 0.5), Some(3.0));
        assert_eq!(quantile(&sorted, 0.99), Some(5.0));
        assert_eq!(quantile(&[], 0.5), None);
    }

    #[test]
    fn nan_is_not_within_a_limit() {
        let measure = Measure {
            at_most: Some(1.0),
            ..Measure::new("gap_ms", f64::NAN)
        };
        assert!(!measure.is_within());
    }
}
