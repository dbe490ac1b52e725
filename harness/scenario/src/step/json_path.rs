//! Finds values in a JSON reply by their paths, e.g. `Servers[0].Healthy`, `[*].Status` or `Meta["a.b"]`.

use serde_json::Value;

/// One part of a path.
#[derive(Debug, PartialEq, Eq)]
enum Part {
    Key(String),
    Index(usize),
    Every,
}

/// Checks the syntax of a path.
pub(crate) fn check_path(path: &str) -> Result<(), String> {
    parse_path(path).map(drop)
}

fn parse_path(path: &str) -> Result<Vec<Part>, String> {
    let mut parts = Vec::new();
    let mut rest = path.strip_prefix('$').unwrap_or(path);
    while !rest.is_empty() {
        if let Some(inside) = rest.strip_prefix('[') {
            let (word, after) = inside
                .split_once(']')
                .ok_or_else(|| format!("path `{path}` has a `[` without `]`"))?;
            let quoted = word
                .strip_prefix('"')
                .and_then(|word| word.strip_suffix('"'));
            parts.push(match (word, quoted) {
                ("*", _) => Part::Every,
                (_, Some(key)) => Part::Key(key.to_owned()),
                (number, None) => Part::Index(number.parse().map_err(|_| {
                    format!(
                        "`[{number}]` in path `{path}` must be a number, `*` or a key in quotes"
                    )
                })?),
            });
            rest = after;
            continue;
        }
        let word = rest.strip_prefix('.').unwrap_or(rest);
        let end = word.find(['.', '[']).unwrap_or(word.len());
        if end == 0 {
            return Err(format!("path `{path}` has a `.` with no key after it"));
        }
        parts.push(Part::Key(word[..end].to_owned()));
        rest = &word[end..];
    }
    Ok(parts)
}

/// Returns the values at a path. `[*]` stands for all elements of a list.
pub(super) fn find<'a>(reply: &'a Value, path: &str) -> Result<Vec<&'a Value>, String> {
    let mut found = vec![reply];
    for part in parse_path(path)? {
        let mut next = Vec::new();
        for value in found {
            match &part {
                Part::Key(key) => next.push(value.get(key).unwrap_or(&Value::Null)),
                Part::Index(index) => next.push(value.get(index).unwrap_or(&Value::Null)),
                Part::Every => next.extend(value.as_array().into_iter().flatten()),
            }
        }
        found = next;
    }
    Ok(found)
}

/// Checks that there are values at a path, and that all equal the expected one.
pub(super) fn compare(reply: &Value, path: &str, wanted: &Value) -> Result<(), String> {
    let found = find(reply, path)?;
    if found.is_empty() {
        return Err(format!("`{path}` does not exist"));
    }
    match found.iter().find(|value| !equal_values(value, wanted)) {
        None => Ok(()),
        Some(other) => Err(format!("`{path}` is {other}, expected {wanted}")),
    }
}

/// Compares two values. Numbers are equal with or without a fraction, e.g. `1` and `1.0`.
fn equal_values(value: &Value, other: &Value) -> bool {
    match (value.as_f64(), other.as_f64()) {
        (Some(value), Some(other)) => (value - other).abs() < f64::EPSILON,
        _ => value == other,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_path_can_contain_keys_indexes_and_a_star() {
        let reply = json!({ "Servers": [{ "Voter": true }, { "Voter": true }], "a.b": 1.0 });
        assert_eq!(compare(&reply, "Servers[1].Voter", &json!(true)), Ok(()));
        assert_eq!(compare(&reply, "$.Servers[*].Voter", &json!(true)), Ok(()));
        assert_eq!(compare(&reply, "[\"a.b\"]", &json!(1)), Ok(()));
        assert_eq!(compare(&json!("x"), "", &json!("x")), Ok(()));
    }

    #[test]
    fn different_and_missing_values_are_reported() {
        let reply = json!({ "Servers": [{ "Voter": true }, { "Voter": false }] });
        let message = compare(&reply, "Servers[*].Voter", &json!(true)).unwrap_err();
        assert_eq!(message, "`Servers[*].Voter` is false, expected true");
        assert!(compare(&reply, "Servers[7].Voter", &json!(true)).is_err());
        assert!(compare(&json!([]), "[*].Voter", &json!(true)).is_err());
    }

    #[test]
    fn an_invalid_path_is_refused() {
        for path in ["a[", "a[x]", "a..b", "."] {
            assert!(check_path(path).is_err(), "{path}");
        }
        assert_eq!(check_path("a.b[0][*]"), Ok(()));
    }
}
