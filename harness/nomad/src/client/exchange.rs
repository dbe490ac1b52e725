//! Raw requests and replies, to test the API itself, where status, headers and exact texts matter.

use std::collections::BTreeMap;

use serde_json::Value;

use super::api::Call;

/// A request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// `GET`, `PUT`, ...
    pub method: &'static str,
    /// Path and query, e.g. `/v1/jobs?prefix=web`.
    pub path: String,
    /// Headers in addition to the token.
    pub headers: Vec<(String, String)>,
    /// The body, which is sent without changes.
    pub body: Option<Vec<u8>>,
}

impl Exchange {
    /// Creates a request for `/v1/PATH` (`path` has no `/v1/`).
    pub fn new(method: &'static str, path: &str) -> Self {
        Self::at_root(method, &format!("/v1/{path}"))
    }

    /// Creates a request for a path that does not begin with `/v1`.
    pub fn at_root(method: &'static str, path: &str) -> Self {
        Self {
            method,
            path: path.to_owned(),
            headers: Vec::new(),
            body: None,
        }
    }

    /// Adds a JSON body.
    pub fn json(self, body: &Value) -> Self {
        let text = body.to_string();
        self.header("Content-Type", "application/json").raw(text)
    }

    /// Adds a body without changes.
    pub fn raw(mut self, body: impl Into<Vec<u8>>) -> Self {
        self.body = Some(body.into());
        self
    }

    /// Adds a header.
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Identifies the call in errors.
    pub(super) fn call(&self, addr: &str) -> Call {
        Call {
            method: self.method,
            path: self.path.clone(),
            addr: addr.to_owned(),
        }
    }
}

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The call.
    pub call: Call,
    /// HTTP status.
    pub status: u16,
    /// Headers, with names in lower case.
    pub headers: BTreeMap<String, String>,
    /// The body without changes.
    pub body: Vec<u8>,
}

impl Answer {
    /// Returns a header. `name` must be in lower case.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(String::as_str)
    }

    /// Returns the body as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }
}
