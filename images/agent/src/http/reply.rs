//! Replies: JSON with Nomad's headers, or an error as a line of text.

use axum::Json;
use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde_json::Value;

use crate::consensus::ConsensusError;

/// The result of a handler.
pub(crate) type Reply = Result<Response, ApiError>;

/// Response extension: this server lost the leadership before it accepted the write, so the request can
/// be forwarded to the new leader.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NotLeader;

/// Response extension: no leader was found in time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NoLeader;

/// An error with Nomad's message as `text/plain`. The default status is 500.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub(crate) struct ApiError {
    status: StatusCode,
    text: String,
    not_leader: bool,
    no_leader: bool,
}

impl ApiError {
    /// An error with another status.
    pub(crate) fn new(status: StatusCode, text: impl Into<String>) -> Self {
        Self {
            status,
            text: text.into(),
            not_leader: false,
            no_leader: false,
        }
    }

    /// 400: a parameter or the body is not valid.
    pub(crate) fn bad(text: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, text)
    }

    /// 404: the object does not exist.
    pub(crate) fn missing(text: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, text)
    }

    /// 500: all errors for which Nomad sets no other status.
    pub(crate) fn server(text: impl Into<String>) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, text)
    }

    /// 403: the token has no permission.
    pub(crate) fn denied() -> Self {
        Self::new(StatusCode::FORBIDDEN, "Permission denied")
    }

    /// 501: Nomad supports this, but the simulator does not.
    pub(crate) fn not_simulated(what: &str) -> Self {
        Self::unsupported(&format!("{what} is not simulated"))
    }

    /// Like [`ApiError::not_simulated`], with a whole message.
    pub(super) fn unsupported(message: &str) -> Self {
        let text = format!("rehearse-simulator: {message}");
        Self::new(StatusCode::NOT_IMPLEMENTED, text)
    }

    /// 500, after the time that requests wait for a leader.
    pub(crate) fn no_leader() -> Self {
        Self {
            no_leader: true,
            ..Self::server("No cluster leader")
        }
    }
}

impl From<ConsensusError> for ApiError {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::NotLeader(_) => Self {
                not_leader: true,
                ..Self::server("node is not the leader")
            },
            // Raft's own message, which Nomad returns, too. The entry may still be committed.
            ConsensusError::NoQuorum(_) => Self::server("leadership lost while committing log"),
            ConsensusError::Fatal(text) => Self::server(text),
        }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let mut response = (self.status, self.text).into_response();
        if self.not_leader {
            response.extensions_mut().insert(NotLeader);
        }
        if self.no_leader {
            response.extensions_mut().insert(NoLeader);
        }
        response
    }
}

/// Returns a 200 with JSON. It is indented if the request has `?pretty`.
pub(crate) fn json(value: &Value, pretty: bool) -> Response {
    if !pretty {
        return Json(value).into_response();
    }
    let mut text = serde_json::to_string_pretty(value).expect("a JSON value can be printed");
    text.push('\n');
    let mut response = Response::new(Body::from(text));
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(header::CONTENT_TYPE, json);
    response
}

/// Returns a 200 without a body.
pub(crate) fn empty() -> Response {
    StatusCode::OK.into_response()
}
