//! Durations in Go's format (`1h30m`, `250ms`), as in job files, scenarios, options and Nomad's messages.

use std::time::Duration;

/// Nanoseconds, which Nomad's JSON uses for durations and most timestamps.
pub type Nanos = i64;

/// Parses what Go's `time.ParseDuration` accepts.
///
/// Its error has a suggestion, if possible.
pub fn parse(text: &str) -> Result<Nanos, String> {
    let (sign, mut rest) = match text.strip_prefix('-') {
        Some(rest) => (-1, rest),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    };
    if rest == "0" {
        return Ok(0);
    }
    let is_in_number = |letter: char| letter.is_ascii_digit() || letter == '.';
    let mut total: i128 = 0;
    loop {
        let (number, after) = split_before(rest, |letter| !is_in_number(letter));
        let (unit, after) = split_before(after, is_in_number);
        if number.parse::<f64>().is_err() {
            return Err(not_a_duration(text));
        }
        let size = size_of_unit(unit).ok_or_else(|| wrong_unit(text, unit))?;
        total = total.saturating_add(times(number, size));
        rest = after;
        if rest.is_empty() {
            return Nanos::try_from(sign * total).map_err(|_| format!("`{text}` is too long"));
        }
    }
}

/// Parses a duration that cannot be negative.
pub fn parse_unsigned(text: &str) -> Result<Duration, String> {
    let nanos = u64::try_from(parse(text)?);
    nanos
        .map(Duration::from_nanos)
        .map_err(|_| format!("`{text}` is negative, expected a duration like `30s`"))
}

/// Parses a duration on a command line, where a whole number without a unit means seconds.
pub fn parse_or_seconds(text: &str) -> Result<Duration, String> {
    match text.parse::<u64>() {
        Ok(seconds) => parse_unsigned(&format!("{seconds}s")),
        Err(_) => parse_unsigned(text),
    }
}

fn split_before(text: &str, is_end: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(is_end).unwrap_or(text.len()))
}

/// Returns the nanoseconds of a unit.
fn size_of_unit(unit: &str) -> Option<i128> {
    Some(match unit {
        "ns" => 1,
        // The sign for micro, and the Greek letter that looks the same.
        "us" | "\u{b5}s" | "\u{3bc}s" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60_000_000_000,
        "h" => 3_600_000_000_000,
        _ => return None,
    })
}

/// Multiplies a decimal number, and rounds down. Floating point would lose nanoseconds after 104 days.
fn times(number: &str, size: i128) -> i128 {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let value = |digit: u8| i128::from(digit - b'0') * size;
    let whole = whole.bytes().fold(0_i128, |sum, digit| {
        sum.saturating_mul(10).saturating_add(value(digit))
    });
    let fraction = fraction
        .bytes()
        .rfold(0, |sum, digit| (sum + value(digit)) / 10);
    whole.saturating_add(fraction)
}

fn not_a_duration(text: &str) -> String {
    format!("`{text}` is not a duration, expected one like `30s`, `5m` or `1h30m`")
}

fn wrong_unit(text: &str, unit: &str) -> String {
    let meant = match unit {
        "" => return format!("`{text}` has no unit (did you mean `{text}s`?)"),
        "msec" | "millis" | "milliseconds" | "MS" => "ms",
        "sec" | "secs" | "second" | "seconds" | "S" => "s",
        "min" | "mins" | "minute" | "minutes" | "M" => "m",
        "hour" | "hours" | "H" => "h",
        _ => return not_a_duration(text),
    };
    format!("`{unit}` is not a unit of time (did you mean `{meant}`?)")
}

/// Formats a duration like Go: `1m30s`, `2.5s`, `150ms`.
pub fn format(nanos: Nanos) -> String {
    let sign = if nanos < 0 { "-" } else { "" };
    let n = nanos.unsigned_abs();
    let fraction = |value: u64, unit: u64| {
        let whole = value / unit;
        let part = value % unit;
        if part == 0 {
            return whole.to_string();
        }
        let width = unit.to_string().len() - 1;
        let digits = format!("{part:0width$}");
        format!("{whole}.{}", digits.trim_end_matches('0'))
    };
    let text = match n {
        0 => "0s".to_owned(),
        1..1_000 => format!("{n}ns"),
        1_000..1_000_000 => format!("{}µs", fraction(n, 1_000)),
        1_000_000..1_000_000_000 => format!("{}ms", fraction(n, 1_000_000)),
        _ => {
            let minutes = n / 60_000_000_000;
            let seconds = fraction(n % 60_000_000_000, 1_000_000_000);
            match (minutes / 60, minutes % 60) {
                (0, 0) => format!("{seconds}s"),
                (0, m) => format!("{m}m{seconds}s"),
                (h, m) => format!("{h}h{m}m{seconds}s"),
            }
        }
    };
    format!("{sign}{text}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_durations_become_nanoseconds() {
        for (text, nanos) in [
            ("30s", 30_000_000_000),
            ("1h30m", 5_400_000_000_000),
            ("1.5s", 1_500_000_000),
            ("250ms", 250_000_000),
            ("0", 0),
            ("-1m", -60_000_000_000),
            ("+.5s", 500_000_000),
            ("5.s", 5_000_000_000),
            ("1µs1.9ns", 1_001),
            ("2562047h47m16.854775807s", Nanos::MAX),
            ("-9223372036854775808ns", Nanos::MIN),
        ] {
            assert_eq!(parse(text), Ok(nanos), "{text}");
        }
        for text in ["", "-", "s", ".s", "1.2.3s", " 5s", "5 s", "1d", "1h2"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_mistake_is_explained() {
        for (text, why) in [
            ("15", "`15` has no unit (did you mean `15s`?)"),
            ("15sec", "`sec` is not a unit of time (did you mean `s`?)"),
            ("2562048h", "`2562048h` is too long"),
            ("-5s", "`-5s` is negative, expected a duration like `30s`"),
        ] {
            assert_eq!(parse_unsigned(text).unwrap_err(), why);
        }
    }

    #[test]
    fn a_number_without_a_unit_means_seconds_on_the_command_line() {
        assert_eq!(parse_or_seconds("90"), Ok(Duration::from_secs(90)));
        assert_eq!(parse_or_seconds("2m"), Ok(Duration::from_secs(120)));
        assert!(parse_or_seconds(&u64::MAX.to_string()).is_err());
    }

    #[test]
    fn durations_have_the_same_format_as_in_go() {
        for (nanos, text) in [
            (0, "0s"),
            (1_500_000_000, "1.5s"),
            (15_123_456_789, "15.123456789s"),
            (90_000_000_000, "1m30s"),
            (3_600_000_000_000, "1h0m0s"),
            (150_000_000, "150ms"),
            (1_500, "1.5µs"),
        ] {
            assert_eq!(format(nanos), text);
        }
    }
}
