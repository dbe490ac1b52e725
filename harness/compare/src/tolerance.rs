//! How much measurements may differ, and which settings may.

use std::collections::BTreeSet;

use rehearse_jobspec::wildcard::Wildcards;
use rehearse_nomad::setting::{SettingPath, prefixes};
use serde::{Deserialize, Serialize};

use super::outcome::Note;

/// How a measurement is compared.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "as")]
pub enum Tolerance {
    /// No side may have more than `times` the value of the other. Differences up to `slack` are always
    /// tolerated.
    Ratio {
        /// The ratio, at least 1.
        times: f64,
        /// A value in the unit of the measurement. If it is missing, that of the previous matching pattern is
        /// used.
        slack: Option<f64>,
    },
    /// The value must be the same on both sides.
    Exact,
    /// It is not compared, because it depends on the duration of the run or the speed of the machine.
    Free,
}

/// The tolerances of all measurements. The last pattern that matches a name counts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Tolerances(Vec<(String, Tolerance)>);

/// The default tolerances. Elections depend on chance: Nomad's followers wait 1 to 2 s before they start one.
/// So the time without a leader can easily be twice as long.
const DEFAULTS: &[(&str, Tolerance)] = &[
    ("*", Tolerance::Exact),
    ("*_ms", Tolerance::ratio(2.0, 500.0)),
    ("*_ms_p*", Tolerance::ratio(2.0, 50.0)),
    ("writes_acknowledged", Tolerance::Free),
    ("writes_failed", Tolerance::Free),
    // For a service of the user, these names begin with the service's.
    ("*requests_answered", Tolerance::Free),
    ("*requests_lost_to_stops", Tolerance::Free),
    ("operator_actions", Tolerance::Free),
    ("actions_per_minute", Tolerance::Free),
    ("combinations_reached", Tolerance::Free),
    ("leader_changes", ONE_APART),
    ("terms_led", ONE_APART),
];

const ONE_APART: Tolerance = Tolerance::ratio(1.0, 1.0);

/// A tolerance is not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid tolerance `{text}`: use NAME=FACTOR, e.g. `leaderless_ms=1.5`, `NAME=exact` or `NAME=free`. \
     `*` in a name matches any text"
)]
pub struct ToleranceError {
    text: String,
}

impl Default for Tolerances {
    fn default() -> Self {
        let owned = DEFAULTS
            .iter()
            .map(|(name, tolerance)| ((*name).to_owned(), *tolerance));
        Self(owned.collect())
    }
}

impl Tolerances {
    /// Adds a tolerance, e.g. `leaderless_ms=1.5`. The slack of a ratio does not change.
    pub fn add(&mut self, text: &str) -> Result<(), ToleranceError> {
        let invalid = || ToleranceError {
            text: text.to_owned(),
        };
        let (name, value) = text.rsplit_once('=').ok_or_else(invalid)?;
        let tolerance = match value {
            "exact" => Tolerance::Exact,
            "free" => Tolerance::Free,
            times => {
                let times: f64 = times.parse().map_err(|_| invalid())?;
                if name.is_empty() || !times.is_finite() || times < 1.0 {
                    return Err(invalid());
                }
                Tolerance::Ratio { times, slack: None }
            }
        };
        self.0.push((name.to_owned(), tolerance));
        Ok(())
    }

    /// Sets the slack of all times, in milliseconds.
    pub fn set_slack(&mut self, ms: f64) {
        for (name, tolerance) in &mut self.0 {
            if let Tolerance::Ratio { slack, .. } = tolerance
                && name.contains("_ms")
            {
                *slack = Some(ms);
            }
        }
    }

    /// Returns whether a tolerance was added for a measurement.
    pub(super) fn was_added_for(&self, measure: &str) -> bool {
        let mut added = self.0.iter().skip(DEFAULTS.len());
        added.any(|(pattern, _)| Wildcards::Star.matches(pattern, measure))
    }

    /// Returns the texts that would add the same tolerances.
    pub(super) fn added(&self) -> Vec<String> {
        let added = self.0.iter().skip(DEFAULTS.len());
        Vec::from_iter(added.map(|(name, tolerance)| match tolerance {
            Tolerance::Ratio { times, .. } => format!("{name}={times}"),
            Tolerance::Exact => format!("{name}=exact"),
            Tolerance::Free => format!("{name}=free"),
        }))
    }

    /// Returns the added tolerances that are about settings. One that matches a measurement is only about measurements,
    /// so that `*=free` can leave them all out of a gate.
    pub(super) fn for_settings(&self, measures: &[&str]) -> Acceptance {
        let mut patterns = Vec::new();
        for (typed, tolerance) in self.0.iter().skip(DEFAULTS.len()) {
            if !measures
                .iter()
                .any(|name| Wildcards::Star.matches(typed, name))
            {
                let name = SettingPath::parse(typed).name().to_owned();
                patterns.push(KeyPattern {
                    typed: typed.clone(),
                    name,
                    tolerance: *tolerance,
                });
            }
        }
        Acceptance(patterns)
    }

    /// Returns the tolerance of a measurement.
    pub(crate) fn of(&self, measure: &str) -> Tolerance {
        let patterns = self.0.iter().rev();
        let mut matching =
            patterns.filter(|(pattern, _)| Wildcards::Star.matches(pattern, measure));
        match matching.next() {
            Some(&(_, Tolerance::Ratio { times, slack: None })) => {
                let before = matching.find_map(|(_, tolerance)| tolerance.slack());
                Tolerance::ratio(times, before.unwrap_or(0.0))
            }
            Some(&(_, tolerance)) => tolerance,
            None => Tolerance::Exact,
        }
    }
}

/// The settings and sizes that may differ. The last pattern that covers a key counts.
pub(super) struct Acceptance(Vec<KeyPattern>);

struct KeyPattern {
    /// It may have the API's names, as in `inventory.json`.
    typed: String,
    name: String,
    tolerance: Tolerance,
}

impl KeyPattern {
    fn covers(&self, key: &str) -> bool {
        self.name != "*"
            && !matches!(self.tolerance, Tolerance::Ratio { .. })
            && prefixes(key).any(|block| Wildcards::Star.matches(&self.name, block))
    }
}

impl Acceptance {
    pub(super) fn accepts(&self, key: &str) -> bool {
        let last = self.0.iter().rfind(|pattern| pattern.covers(key));
        last.is_some_and(|pattern| pattern.tolerance == Tolerance::Free)
    }

    /// Returns a note for each pattern that covers none of the keys.
    pub(super) fn warnings(&self, keys: &BTreeSet<String>) -> Vec<Note> {
        let mut notes = Vec::new();
        for pattern in self
            .0
            .iter()
            .filter(|pattern| !keys.iter().any(|key| pattern.covers(key)))
        {
            let rest = match pattern.tolerance {
                Tolerance::Ratio { .. } => {
                    "measurement. A setting or a size takes only `free` or `exact`"
                }
                _ if pattern.name == "*" => "measurement, and never applies to settings",
                _ => "setting, size or measurement",
            };
            notes.push(Note::new(
                "WARNING",
                format!("The tolerance `{}` matches no {rest}.", pattern.typed),
            ));
        }
        notes
    }
}

impl Tolerance {
    pub(super) const fn ratio(times: f64, slack: f64) -> Self {
        let slack = Some(slack);
        Self::Ratio { times, slack }
    }

    pub(super) fn slack(self) -> Option<f64> {
        match self {
            Self::Ratio { slack, .. } => slack,
            Self::Exact | Self::Free => None,
        }
    }

    /// Returns a message if two values differ too much; `None` if not.
    pub(crate) fn broken_by(self, value: f64, other: f64) -> Option<String> {
        match self {
            Self::Free => None,
            Self::Exact => (value.to_bits() != other.to_bits() && value != other)
                .then(|| "it should be the same".to_owned()),
            Self::Ratio { times, slack } => {
                let (low, high) = (value.min(other), value.max(other));
                // `min` and `max` ignore NaN, which is never within the tolerance.
                let are_numbers = !value.is_nan() && !other.is_nan();
                let slack = slack.unwrap_or(0.0);
                if are_numbers && (high - low <= slack || high <= low * times) {
                    return None;
                }
                // Next to 0, or if no factor is tolerated, only the distance counts.
                Some(if low > 0.0 && times > 1.0 {
                    format!(
                        "a factor of {} (tolerated: {times})",
                        above(high / low, times)
                    )
                } else {
                    format!("{} apart (tolerated: {slack})", above(high - low, slack))
                })
            }
        }
    }
}

/// Formats a number with as many decimals as it takes to see that it is above a limit.
fn above(value: f64, limit: f64) -> String {
    let rounded = (1..=6).map(|digits| format!("{value:.digits$}"));
    let mut shown = rounded.filter_map(|text| text.parse::<f64>().ok());
    let shown = shown.find(|shown| *shown > limit);
    shown.unwrap_or(value).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_matching_pattern_counts() {
        let mut all = Tolerances::default();
        assert_eq!(all.of("requests_lost"), Tolerance::Exact);
        assert_eq!(all.of("requests_answered"), Tolerance::Free);
        let default = Tolerance::Ratio {
            times: 2.0,
            slack: Some(500.0),
        };
        assert_eq!(all.of("leaderless_ms"), default);
        all.add("leaderless_ms=1.2").expect("a ratio");
        all.add("requests_*=free").expect("a word");
        let stricter = Tolerance::Ratio {
            times: 1.2,
            slack: Some(500.0),
        };
        assert_eq!(all.of("leaderless_ms"), stricter);
        assert_eq!(all.of("requests_lost"), Tolerance::Free);
        // A less strict tolerance replaces a stricter one, whatever its pattern looks like.
        all.add("*_p99=3").expect("a ratio");
        assert_eq!(all.of("write_ms_p99").broken_by(1.0, 4.0), None);
    }

    #[test]
    fn invalid_tolerances_are_refused() {
        let mut all = Tolerances::default();
        for wrong in ["leaderless_ms", "a=b", "a=0.5", "=2", "a=NaN", "a=inf"] {
            let error = all.add(wrong).expect_err(wrong);
            assert!(error.to_string().contains(wrong), "{error}");
        }
    }

    #[test]
    fn the_message_shows_a_number_that_is_above_the_tolerance() {
        let message = |name, value, other| Tolerances::default().of(name).broken_by(value, other);
        for (name, value, other, expected) in [
            ("a_ms", 1000.0, 4500.0, "a factor of 4.5 (tolerated: 2)"),
            ("a_ms", 1525.8, 3053.4, "a factor of 2.001 (tolerated: 2)"),
            ("a_ms", 3560.0, 10.0, "a factor of 356 (tolerated: 2)"),
            ("a_ms", 2015.0, 0.0, "2015 apart (tolerated: 500)"),
            ("leader_changes", 1.0, 3.0, "2 apart (tolerated: 1)"),
        ] {
            assert_eq!(message(name, value, other).as_deref(), Some(expected));
        }
    }

    #[test]
    fn a_ratio_applies_in_both_directions_beyond_the_slack() {
        let ratio = Tolerance::Ratio {
            times: 2.0,
            slack: Some(500.0),
        };
        assert_eq!(ratio.broken_by(1_000.0, 1_900.0), None);
        assert!(ratio.broken_by(1_000.0, 2_600.0).is_some());
        assert!(ratio.broken_by(2_600.0, 1_000.0).is_some());
        assert_eq!(ratio.broken_by(2.0, 400.0), None, "within the slack");
        assert!(ratio.broken_by(f64::NAN, 1.0).is_some());
        assert!(Tolerance::Exact.broken_by(0.0, 1.0).is_some());
        assert_eq!(Tolerance::Free.broken_by(0.0, 1e9), None);
    }
}
