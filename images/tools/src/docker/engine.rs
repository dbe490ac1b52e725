//! Requests to a Docker engine, or to the proxy that a client uses instead, over a Unix socket.

use std::path::{Path, PathBuf};

use axum::body::{Body, to_bytes};
use axum::http::{HeaderValue, Method, Request, Response, StatusCode, header};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::net::UnixStream;

use crate::{stream, task};

/// The maximum size of a response. Descriptions of an engine or a container have some kilobytes.
const ANSWER_MAX: usize = 16 * 1024 * 1024;

/// Why a request to the engine failed.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// There is no response, or it is incomplete.
    #[error("no answer from the Docker engine: {0}")]
    Unreachable(String),
    /// The engine refused the request.
    #[error("{message}")]
    Refused { status: StatusCode, message: String },
}

impl EngineError {
    fn connection_error(error: &impl ToString) -> Self {
        Self::Unreachable(error.to_string())
    }

    /// Returns whether the object does not exist.
    pub fn is_missing(&self) -> bool {
        matches!(self, Self::Refused { status, .. } if *status == StatusCode::NOT_FOUND)
    }
}

/// A client for an engine's socket. Each request uses a new connection, because some of them last as
/// long as a task.
#[derive(Clone, Debug)]
pub struct Engine {
    socket: PathBuf,
}

impl Engine {
    /// Returns the engine that listens on this socket.
    pub fn at(socket: &Path) -> Self {
        Self {
            socket: socket.to_owned(),
        }
    }

    /// Sends a request, and returns the head of the response. The body can then be read as a stream.
    pub(crate) async fn send(
        &self,
        mut request: Request<Body>,
    ) -> Result<Response<Incoming>, EngineError> {
        let connection_error = |error| EngineError::connection_error(&error);
        let stream = UnixStream::connect(&self.socket).await;
        let stream = stream.map_err(|error| EngineError::connection_error(&error))?;
        let (mut sender, connection) = http1::handshake(stream::boxed(stream))
            .await
            .map_err(connection_error)?;
        // If the connection fails, reading the response returns the error.
        task::spawn(async move { drop(connection.with_upgrades().await) });
        let host = HeaderValue::from_static("docker");
        request.headers_mut().insert(header::HOST, host);
        sender.send_request(request).await.map_err(connection_error)
    }

    /// Sends a request, and returns the response; `Null` if it is empty.
    pub async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value, EngineError> {
        let response = self.stream(method, path, body).await?;
        let bytes = read_body(Body::new(response.into_body())).await?;
        if bytes.is_empty() {
            return Ok(Value::Null);
        }
        serde_json::from_slice(&bytes).map_err(|error| EngineError::connection_error(&error))
    }

    /// Sends a request whose response is read as a stream.
    pub async fn stream(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Response<Incoming>, EngineError> {
        checked(self.send(request(method, path, body)).await?).await
    }

    /// Pulls an image, and returns the progress messages. `login` is the value of the header
    /// `X-Registry-Auth`.
    pub async fn pull(&self, path: &str, login: Option<&str>) -> Result<Incoming, EngineError> {
        let mut request = request(Method::POST, path, None);
        if let Some(login) = login.and_then(|login| HeaderValue::from_str(login).ok()) {
            request.headers_mut().insert("x-registry-auth", login);
        }
        Ok(checked(self.send(request).await?).await?.into_body())
    }

    /// Starts a command that was created in a container, and returns its input and output.
    pub(crate) async fn attach(&self, exec: &str) -> Result<TokioIo<Upgraded>, EngineError> {
        let body = serde_json::json!({ "Detach": false, "Tty": false });
        let mut request = request(Method::POST, &format!("/exec/{exec}/start"), Some(&body));
        let headers = request.headers_mut();
        headers.insert(header::CONNECTION, HeaderValue::from_static("Upgrade"));
        headers.insert(header::UPGRADE, HeaderValue::from_static("tcp"));
        let response = self.send(request).await?;
        let response = match response.status() {
            StatusCode::SWITCHING_PROTOCOLS => response,
            _ => checked(response).await?,
        };
        let upgraded = hyper::upgrade::on(response).await;
        upgraded
            .map(TokioIo::new)
            .map_err(|error| EngineError::connection_error(&error))
    }
}

fn request(method: Method, path: &str, body: Option<&Value>) -> Request<Body> {
    let text = body.map(Value::to_string);
    let builder = Request::builder().method(method).uri(path);
    let request = match text {
        Some(text) => builder
            .header(header::CONTENT_TYPE, "application/json")
            .body(Body::from(text)),
        None => builder.body(Body::empty()),
    };
    request.expect("paths consist of IDs and escaped text")
}

/// Reads a complete body.
pub(super) async fn read_body(body: Body) -> Result<bytes::Bytes, EngineError> {
    let read = to_bytes(body, ANSWER_MAX).await;
    read.map_err(|error| EngineError::connection_error(&error))
}

/// Returns an error if the engine refused the request.
async fn checked(response: Response<Incoming>) -> Result<Response<Incoming>, EngineError> {
    let status = response.status();
    if status.is_success() || status == StatusCode::NOT_MODIFIED {
        return Ok(response);
    }
    let text = read_body(Body::new(response.into_body())).await?;
    let body: Option<Value> = serde_json::from_slice(&text).ok();
    let message = body.and_then(|body| Some(body["message"].as_str()?.to_owned()));
    Err(EngineError::Refused {
        status,
        message: message.unwrap_or_else(|| String::from_utf8_lossy(&text).trim().to_owned()),
    })
}
