//! The types of values in a job file, and their conversion as in HCL.

use hcl::{Number, Value};
use rehearse_hcl::duration::{self, Nanos};

use super::values::text_of;

/// A type in the table `fields.txt`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Type {
    /// Anything.
    Any,
    /// Anything. It is checked when the variables are read.
    CheckedElsewhere,
    Text,
    /// `true` or `false`.
    Bool,
    Number,
    /// An integer between these two values, inclusive.
    Integer(i128, i128),
    /// A duration in Go's format, or a number of nanoseconds.
    Duration,
    /// A list of texts.
    Texts,
    /// A list of port numbers.
    Ports,
    /// A map of texts.
    Map,
}

impl Type {
    /// Returns the type with this name in the table.
    pub(super) fn named(name: &str) -> Self {
        let unsigned = |bits: u32| Self::Integer(0, (1 << bits) - 1);
        match name {
            "any" => Self::Any,
            "own" => Self::CheckedElsewhere,
            "string" => Self::Text,
            "bool" => Self::Bool,
            "number" => Self::Number,
            "int" => Self::Integer(i64::MIN.into(), i64::MAX.into()),
            "int8" => Self::Integer(i8::MIN.into(), i8::MAX.into()),
            "uint8" => unsigned(8),
            "uint16" => unsigned(16),
            "uint32" => unsigned(32),
            "uint64" => unsigned(64),
            "duration" => Self::Duration,
            "strings" => Self::Texts,
            "uint16s" => Self::Ports,
            "map" => Self::Map,
            other => panic!("the table has an unknown type `{other}`"),
        }
    }

    /// Returns whether null is a valid value of the type.
    pub(super) fn allows_null(self) -> bool {
        matches!(
            self,
            Self::Any | Self::CheckedElsewhere | Self::Texts | Self::Ports | Self::Map
        )
    }

    /// Checks whether HCL can convert a value to this type.
    ///
    /// Fails with the expected type, and the actual value.
    pub(super) fn check(self, value: &Value) -> Result<(), String> {
        match self {
            Self::Any | Self::CheckedElsewhere => Ok(()),
            Self::Text => text_of(value).map(drop),
            Self::Bool => boolean(value).map(drop),
            Self::Number => number(value).map(drop),
            Self::Integer(min, max) => integer(value, min, max).map(drop),
            Self::Duration => nanos(value).map(drop),
            Self::Texts => texts(value).map(drop),
            Self::Ports => {
                let ports = elements(value, "a list of ports")?;
                let mut ports = ports.iter();
                ports.try_for_each(|port| integer(port, 0, u16::MAX.into()).map(drop))
            }
            Self::Map => {
                let map = value.as_object();
                let map =
                    map.ok_or_else(|| format!("expected a map, found {}", describe(value)))?;
                map.iter().try_for_each(|(key, value)| {
                    let text = text_of(value);
                    text.map(drop).map_err(|why| format!("`{key}`: {why}"))
                })
            }
        }
    }
}

/// Describes a value for messages.
pub(super) fn describe(value: &Value) -> String {
    match value {
        Value::Array(_) => "a list".to_owned(),
        Value::Object(_) => "a map".to_owned(),
        other => format!("`{other}`"),
    }
}

/// Converts a boolean, or a text that contains one.
pub(super) fn boolean(value: &Value) -> Result<bool, String> {
    match value {
        Value::Bool(truth) => Ok(*truth),
        Value::String(text) if matches!(text.as_str(), "true" | "1") => Ok(true),
        Value::String(text) if matches!(text.as_str(), "false" | "0") => Ok(false),
        other => Err(format!(
            "expected `true` or `false`, found {}",
            describe(other)
        )),
    }
}

/// Converts a number, or a text that contains one.
pub(super) fn number(value: &Value) -> Result<Value, String> {
    let number = match value {
        Value::Number(_) => return Ok(value.clone()),
        Value::String(text) if is_number(text) => match text.parse::<i64>() {
            Ok(whole) => Some(Value::from(whole)),
            Err(_) => text
                .parse()
                .ok()
                .and_then(Number::from_f64)
                .map(Value::Number),
        },
        _ => None,
    };
    number.ok_or_else(|| format!("expected a number, found {}", describe(value)))
}

/// Returns whether a text is a number in HCL, which does not allow Rust's `inf` and `nan`.
fn is_number(text: &str) -> bool {
    !text.contains(|c: char| c.is_alphabetic() && !matches!(c, 'e' | 'E'))
}

/// Converts an integer in this range, or a text that contains one.
fn integer(value: &Value, min: i128, max: i128) -> Result<i64, String> {
    let exact = match value {
        Value::Number(number) => number
            .as_i64()
            .map(i128::from)
            .or_else(|| number.as_u64().map(i128::from)),
        Value::String(text) => text.parse().ok(),
        _ => None,
    };
    #[allow(
        clippy::cast_possible_truncation,
        reason = "checked to be whole, and compared with limits that fit"
    )]
    let found = exact.or_else(|| {
        let number = number(value).ok()?.as_number()?.as_f64()?;
        (number.fract() == 0.0).then_some(number as i128)
    });
    let found =
        found.ok_or_else(|| format!("expected a whole number, found {}", describe(value)))?;
    if (min..=max).contains(&found) {
        // Only unsigned 64-bit types allow larger values, and those are never used.
        return Ok(i64::try_from(found).unwrap_or(i64::MAX));
    }
    Err(format!(
        "expected a whole number from {min} to {max}, found `{found}`"
    ))
}

/// Converts an integer, or a text that contains one.
pub(super) fn int(value: &Value) -> Result<i64, String> {
    integer(value, i64::MIN.into(), i64::MAX.into())
}

/// Converts a duration: a text in Go's format, or a number of nanoseconds.
pub(super) fn nanos(value: &Value) -> Result<Nanos, String> {
    match value {
        Value::String(text) => duration::parse(text),
        Value::Number(number) => number
            .as_i64()
            .ok_or_else(|| format!("expected whole nanoseconds, found `{value}`")),
        other => Err(format!(
            "expected a duration like `30s`, `5m` or `1h30m`, found {}",
            describe(other)
        )),
    }
}

fn elements<'v>(value: &'v Value, wanted: &str) -> Result<&'v Vec<Value>, String> {
    let list = value.as_array();
    list.ok_or_else(|| format!("expected {wanted}, found {}", describe(value)))
}

/// Converts a list of texts.
pub(super) fn texts(value: &Value) -> Result<Vec<String>, String> {
    let list = elements(value, "a list of strings")?;
    list.iter().map(text_of).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected results are those of the HCL library cty, and of Nomad for durations.
    #[test]
    fn values_are_converted_as_in_hcl() {
        let list = || Value::from(vec!["a"]);
        let good = [
            ("string", Value::from(1)),
            ("string", Value::from(true)),
            ("bool", Value::from("true")),
            ("bool", Value::from("0")),
            ("int", Value::from("12")),
            ("int", Value::from("1e3")),
            ("int", Value::from(2.0)),
            ("uint8", Value::from(255)),
            ("duration", Value::from("1h30m")),
            ("duration", Value::from(5_000_000)),
            ("strings", list()),
            ("strings", Value::from(vec![1, 2])),
            ("uint16s", Value::from(vec!["80"])),
        ];
        for (name, value) in good {
            assert_eq!(Type::named(name).check(&value), Ok(()), "{name} {value}");
        }
        let bad = [
            ("string", list()),
            ("bool", Value::from("yes")),
            ("bool", Value::from(1)),
            ("int", Value::from("12 ")),
            ("int", Value::from("12MB")),
            ("int", Value::from(1.5)),
            ("int", Value::from(true)),
            ("number", Value::from("inf")),
            ("uint8", Value::from(256)),
            ("uint16", Value::from(-1)),
            ("duration", Value::from("1d")),
            ("duration", Value::from("30")),
            ("duration", Value::from(true)),
            ("strings", Value::from("a")),
            ("strings", Value::from(vec![list()])),
            ("uint16s", Value::from(vec!["http"])),
            ("map", list()),
        ];
        for (name, value) in bad {
            assert!(Type::named(name).check(&value).is_err(), "{name} {value}");
        }
    }
}
