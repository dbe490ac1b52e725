//! Checks of HTTP answers: status, text, JSON.

use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::case::{Broken, Law};
use crate::nomad::Answer;

/// How many characters of a body a message contains at most.
const BODY_MAX: usize = 300;

/// Checks of an answer. Each returns an error if the answer is different.
pub(super) trait Expect: Sized {
    /// The answer must have this status.
    fn status(self, expected: u16) -> Result<Self, Broken>;
    /// The answer must have this status, and a body that contains this text.
    fn refused(self, expected: u16, text: &str) -> Law;
    /// The answer must be a success with JSON, which is returned.
    fn value(self) -> Result<Value, Broken>;
    /// The answer must be a success with an empty body.
    fn empty(self) -> Law;
    /// The answer must be a success.
    fn success(self) -> Law;
}

impl Expect for Answer {
    fn status(self, expected: u16) -> Result<Self, Broken> {
        if self.status == expected {
            return Ok(self);
        }
        Err(Broken {
            not_simulated: self.status == 501,
            seen: format!(
                "{}: expected HTTP {expected}, got {}: {}",
                self.call,
                self.status,
                truncated(&self.text())
            ),
        })
    }

    fn refused(self, expected: u16, text: &str) -> Law {
        let answer = self.status(expected)?;
        let body = answer.text();
        if body.contains(text) {
            return Ok(());
        }
        let call = &answer.call;
        let body = truncated(&body);
        Err(Broken::new(format!(
            "{call}: expected the text `{text}`, got `{body}`"
        )))
    }

    fn value(self) -> Result<Value, Broken> {
        let answer = self.status(200)?;
        serde_json::from_slice(&answer.body).map_err(|error| {
            let (call, body) = (&answer.call, truncated(&answer.text()));
            Broken::new(format!("{call}: expected JSON ({error}), got `{body}`"))
        })
    }

    fn empty(self) -> Law {
        let answer = self.status(200)?;
        if answer.body.is_empty() {
            return Ok(());
        }
        let (call, body) = (&answer.call, truncated(&answer.text()));
        Err(Broken::new(format!(
            "{call}: expected no body, got `{body}`"
        )))
    }

    fn success(self) -> Law {
        self.status(200).map(drop)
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
pub(super) fn moment(text: &Value) -> Result<OffsetDateTime, Broken> {
    let read = OffsetDateTime::parse(text.as_str().unwrap_or_default(), &Rfc3339);
    read.map_err(|_| Broken::new(format!("expected a time, got {text}")))
}
