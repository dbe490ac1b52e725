//! Checks of HTTP answers: status, text, JSON.

use rehearse_nomad::client::Answer;
use serde::Serialize;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::case::{ConformanceFailure, ConformanceResult, ensure};

/// How many characters of a body a message contains at most.
const BODY_MAX: usize = 300;

/// Checks of an answer. Each returns an error if the answer is different.
pub(super) trait Expect: Sized {
    /// The answer must have this status.
    fn status(self, expected: u16) -> Result<Self, ConformanceFailure>;
    /// The answer must have this status, and a body that contains this text.
    fn refused(self, expected: u16, text: &str) -> ConformanceResult;
    /// The answer must be a success with JSON, which is returned.
    fn value(self) -> Result<Value, ConformanceFailure>;
    /// The answer must be a success with an empty body.
    fn empty(self) -> ConformanceResult;
    /// The answer must be a success.
    fn success(self) -> ConformanceResult;
}

impl Expect for Answer {
    fn status(self, expected: u16) -> Result<Self, ConformanceFailure> {
        if self.status == expected {
            return Ok(self);
        }
        Err(ConformanceFailure {
            not_simulated: self.status == 501,
            seen: format!(
                "{}: expected HTTP {expected}, got {}: {}",
                self.call,
                self.status,
                truncated(&self.text())
            ),
        })
    }

    fn refused(self, expected: u16, text: &str) -> ConformanceResult {
        let answer = self.status(expected)?;
        let body = answer.text();
        ensure!(
            body.contains(text),
            "{}: expected the text `{text}`, got `{}`",
            answer.call,
            truncated(&body)
        )
    }

    fn value(self) -> Result<Value, ConformanceFailure> {
        let answer = self.status(200)?;
        serde_json::from_slice(&answer.body).map_err(|error| {
            let (call, body) = (&answer.call, truncated(&answer.text()));
            ConformanceFailure::new(format!("{call}: expected JSON ({error}), got `{body}`"))
        })
    }

    fn empty(self) -> ConformanceResult {
        let answer = self.status(200)?;
        let (call, body) = (&answer.call, truncated(&answer.text()));
        ensure!(
            answer.body.is_empty(),
            "{call}: expected no body, got `{body}`"
        )
    }

    fn success(self) -> ConformanceResult {
        self.status(200).map(drop)
    }
}

/// Checks of JSON. Each returns an error with what was seen if the JSON is different.
pub(super) trait ExpectJson {
    /// It must be this value.
    fn must_be(&self, expected: impl Serialize) -> ConformanceResult;
    /// The same, but the error says that `name` is something else.
    fn must_be_as(&self, name: &str, expected: impl Serialize) -> ConformanceResult;
    /// It must be an object with this value under this key.
    fn must_have(&self, key: &str, expected: impl Serialize) -> ConformanceResult;
    /// It must have no value under this key. Some builds of Nomad leave out an empty one, and others send it.
    fn must_have_no(&self, key: &str) -> ConformanceResult;
    /// It must be an object with all these keys.
    fn must_have_keys(&self, keys: &[&str]) -> ConformanceResult;
    /// The same for an object that is large or has secrets: the error calls it `name`, and does not show it.
    fn must_have_keys_as(&self, name: &str, keys: &[&str]) -> ConformanceResult;
    /// The same for a part of `whole`, which the error shows.
    fn must_have_keys_in(&self, whole: &Value, name: &str, keys: &[&str]) -> ConformanceResult;
    /// It must have this many [`items`].
    fn must_have_items(&self, count: usize) -> ConformanceResult;
    /// It must be an array in which some element has this text under this key.
    fn must_list(&self, key: &str, text: &str) -> ConformanceResult;
}

impl ExpectJson for Value {
    fn must_be(&self, expected: impl Serialize) -> ConformanceResult {
        ensure!(*self == json!(expected), "got {self}")
    }

    fn must_be_as(&self, name: &str, expected: impl Serialize) -> ConformanceResult {
        ensure!(*self == json!(expected), "{name} is {self}")
    }

    fn must_have(&self, key: &str, expected: impl Serialize) -> ConformanceResult {
        ensure!(self[key] == json!(expected), "got {self}")
    }

    fn must_have_no(&self, key: &str) -> ConformanceResult {
        let empty = [
            Value::Null,
            json!(0),
            json!(""),
            json!(false),
            json!([]),
            json!({}),
        ];
        ensure!(empty.contains(&self[key]), "got {self}")
    }

    fn must_have_keys(&self, keys: &[&str]) -> ConformanceResult {
        self.must_have_keys_in(self, "it", keys)
    }

    fn must_have_keys_in(&self, whole: &Value, name: &str, keys: &[&str]) -> ConformanceResult {
        let checked = self.must_have_keys_as(name, keys);
        checked.map_err(|broken| ConformanceFailure::new(format!("{}: {whole}", broken.seen)))
    }

    fn must_have_keys_as(&self, name: &str, keys: &[&str]) -> ConformanceResult {
        let lacking = missing_keys(self, keys);
        ensure!(lacking.is_empty(), "{name} does not have {lacking:?}")
    }

    fn must_have_items(&self, count: usize) -> ConformanceResult {
        ensure!(items(self).len() == count, "got {self}")
    }

    fn must_list(&self, key: &str, text: &str) -> ConformanceResult {
        let listed = texts(self, key);
        ensure!(listed.contains(&text), "got {listed:?}")
    }
}

/// Shortens a body for a message.
pub(super) fn truncated(text: &str) -> String {
    let text = text.trim();
    if text.chars().count() <= BODY_MAX {
        return text.to_owned();
    }
    let start: String = text.chars().take(BODY_MAX).collect();
    format!("{start}...")
}

/// Returns the texts of an array's elements under a key.
pub(super) fn texts<'v>(list: &'v Value, key: &str) -> Vec<&'v str> {
    let items = list.as_array().into_iter().flatten();
    items.filter_map(|item| item[key].as_str()).collect()
}

/// Returns the elements of an array, or an empty slice if the value is not an array.
pub(super) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Returns the keys that an object does not have.
pub(super) fn missing_keys<'k>(object: &Value, keys: &[&'k str]) -> Vec<&'k str> {
    let absent = |key: &&&str| object.get(**key).is_none();
    keys.iter().filter(absent).copied().collect()
}

/// Parses a time in RFC 3339.
pub(super) fn moment(text: &Value) -> Result<OffsetDateTime, ConformanceFailure> {
    let read = OffsetDateTime::parse(text.as_str().unwrap_or_default(), &Rfc3339);
    read.map_err(|_| ConformanceFailure::new(format!("expected a time, got {text}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_field_and_its_empty_value_are_alike() {
        let result = json!({ "StatusCode": 0, "Task": "", "Items": null, "Timestamp": 1 });
        for key in ["StatusCode", "Task", "Items", "Missing"] {
            assert_eq!(result.must_have_no(key), Ok(()));
        }
        assert!(result.must_have_no("Timestamp").is_err());
    }

    #[test]
    fn checks_of_json_fail_with_what_they_saw() {
        let list = json!([{ "ID": "a" }]);
        let job = &list[0];
        for (kept, broken, seen) in [
            (job["ID"].must_be("a"), job["ID"].must_be("b"), r#"got "a""#),
            (
                job.must_have("ID", "a"),
                job.must_have("Stop", false),
                r#"got {"ID":"a"}"#,
            ),
            (
                job.must_have_keys(&["ID"]),
                job.must_have_keys(&["ID", "Stop"]),
                r#"it does not have ["Stop"]: {"ID":"a"}"#,
            ),
            (
                job.must_have_keys_as("a job", &["ID"]),
                job.must_have_keys_as("a job", &["Stop"]),
                r#"a job does not have ["Stop"]"#,
            ),
            (
                list.must_have_items(1),
                list.must_have_items(0),
                r#"got [{"ID":"a"}]"#,
            ),
            (
                list.must_list("ID", "a"),
                list.must_list("ID", "b"),
                r#"got ["a"]"#,
            ),
        ] {
            assert_eq!(kept, Ok(()));
            assert_eq!(broken, Err(ConformanceFailure::new(seen)));
        }
    }
}
