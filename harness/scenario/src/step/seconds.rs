//! Writes durations as seconds, in JSON and in sentences.

use std::time::Duration;

use serde::Serializer;

pub(super) fn serialize<S: Serializer>(value: &Duration, s: S) -> Result<S::Ok, S::Error> {
    s.serialize_f64(value.as_secs_f64())
}

/// Returns seconds for a sentence: to a tenth, or to a thousandth if that would hide too much.
pub(super) fn rounded(duration: Duration) -> f64 {
    // `as_secs_f64` adds two numbers, which can leave a long tail of digits.
    rehearse_nomad::poll::rounded(duration).as_millis() as f64 / 1000.0
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::step::Hold;

    #[test]
    fn a_step_names_a_rounded_time() {
        for (millis, expected) in [
            (116_000, "wait 38.7 s"),
            (750, "wait 0.25 s"),
            (90_000, "wait 30 s"),
        ] {
            let lasting = Duration::from_millis(millis) / 3;
            assert_eq!(Hold { lasting }.to_string(), expected);
        }
    }
}
