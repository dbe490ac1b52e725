//! Parses durations in Nomad's format, e.g. `15s`, `1m30s` or `250ms`.

use std::time::Duration;

use rehearse_nomad::spelling::suggest;

/// Each unit in nanoseconds.
const UNITS: [(&str, f64); 6] = [
    ("ns", 1.0),
    ("us", 1e3),
    ("ms", 1e6),
    ("s", 1e9),
    ("m", 60e9),
    ("h", 3600e9),
];

/// Parses a duration.
///
/// # Errors
/// A description of the problem, with a suggestion if possible.
pub fn parse(text: &str) -> Result<Duration, String> {
    let mut rest = text.trim();
    let mut nanos = 0.0;
    if rest.is_empty() {
        return Err("an empty string is not a duration (expected e.g. `15s`)".to_owned());
    }
    while !rest.is_empty() {
        let end = rest
            .find(|c: char| !c.is_ascii_digit() && c != '.')
            .unwrap_or(rest.len());
        let number: f64 = rest[..end]
            .parse()
            .map_err(|_| format!("`{text}` is not a duration (expected e.g. `15s`)"))?;
        rest = &rest[end..];
        let end = rest
            .find(|c: char| c.is_ascii_digit() || c == '.')
            .unwrap_or(rest.len());
        let unit = &rest[..end];
        rest = &rest[end..];
        if unit.is_empty() {
            return Err(format!("`{text}` has no unit (did you mean `{text}s`?)"));
        }
        match UNITS.iter().find(|(known, _)| *known == unit) {
            Some((_, size)) => nanos += number * size,
            None => return Err(format!("`{unit}` is not a unit of time{}", unit_hint(unit))),
        }
    }
    Duration::try_from_secs_f64(nanos / 1e9).map_err(|_| format!("`{text}` is too long"))
}

/// Parses a duration from a command line, where a number without a unit means seconds.
///
/// # Errors
/// Like [`parse`].
pub fn parse_or_seconds(text: &str) -> Result<Duration, String> {
    match text.trim().parse() {
        Ok(seconds) => Ok(Duration::from_secs(seconds)),
        Err(_) => parse(text),
    }
}

fn unit_hint(unit: &str) -> String {
    let near = match unit {
        "sec" | "secs" | "second" | "seconds" | "S" => "s",
        "min" | "mins" | "minute" | "minutes" | "M" => "m",
        "hour" | "hours" | "H" => "h",
        "msec" | "millis" | "milliseconds" | "MS" => "ms",
        _ => return suggest(unit, ["ms", "s", "m", "h"]),
    };
    format!(" (did you mean `{near}`?)")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_parsed_like_in_nomad() {
        assert_eq!(parse("15s"), Ok(Duration::from_secs(15)));
        assert_eq!(parse("1m30s"), Ok(Duration::from_secs(90)));
        assert_eq!(parse("1.5h"), Ok(Duration::from_secs(5400)));
        assert_eq!(parse("250ms"), Ok(Duration::from_millis(250)));
    }

    #[test]
    fn a_number_without_a_unit_means_seconds_on_the_command_line() {
        assert_eq!(parse_or_seconds("90"), Ok(Duration::from_secs(90)));
        assert_eq!(parse_or_seconds("2m"), Ok(Duration::from_secs(120)));
        assert!(
            parse_or_seconds("-5")
                .unwrap_err()
                .contains("is not a duration")
        );
    }

    #[test]
    fn an_invalid_unit_is_reported_with_a_suggestion() {
        let error_for = |text| parse(text).unwrap_err();
        assert_eq!(error_for("15"), "`15` has no unit (did you mean `15s`?)");
        assert_eq!(
            error_for("15sec"),
            "`sec` is not a unit of time (did you mean `s`?)"
        );
        assert!(error_for("15 parsecs").contains("expected `ms`, `s`, `m`, `h`"));
        assert!(error_for("soon").contains("is not a duration"));
        assert!(error_for("").contains("is not a duration"));
    }
}
