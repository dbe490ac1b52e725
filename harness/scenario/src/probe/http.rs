//! Sends a single HTTP request to a task. Each request uses a new connection, because an open one would hide
//! that the task no longer accepts connections.
//!
//! The request goes from this machine to the allocation's address, through the cluster's relay if it has one.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper_util::rt::TokioIo;
use rehearse_job::http_check::{HttpCheck, PortCheck};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::relay::Relay;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use super::any_certificate;
use super::service::shortened;

/// The maximum number of bytes that are read from an answer.
const BODY_LIMIT: usize = 4 << 20;

/// Why there was no valid answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum GetError {
    /// The connection was refused or failed.
    #[error("cannot connect: {0}")]
    Connect(String),
    /// The connection broke before the answer was complete.
    #[error("broken: {0}")]
    Broken(String),
    /// The answer took too long.
    #[error("no response within {0:?}")]
    TimedOut(Duration),
    /// The status was not 200.
    #[error("HTTP {status}: {body}")]
    Status { status: u16, body: String },
}

/// Why a request to a task did not get the expected response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum HttpProbeFailure {
    #[error(transparent)]
    Error(#[from] GetError),
    #[error("the response does not contain `{expected}`: {body}")]
    Lacks { expected: String, body: String },
}

impl HttpProbeFailure {
    /// Returns the HTTP status, if there was an answer.
    pub fn status(&self) -> Option<u16> {
        match self {
            Self::Error(GetError::Status { status, .. }) => Some(*status),
            Self::Lacks { .. } => Some(200),
            Self::Error(_) => None,
        }
    }
}

/// The address and port of a task, and the relay that reaches it, if any.
#[derive(Clone)]
pub struct TaskPort {
    at: (Ipv4Addr, u16),
    relay: Option<Relay>,
}

impl TaskPort {
    /// `at` is the address that Nomad reports.
    pub fn of(agents: &AgentDirectory, at: (Ipv4Addr, u16)) -> Self {
        Self {
            at: agents.way_to(at),
            relay: agents.relay_to(at.0).cloned(),
        }
    }

    /// See [`get`].
    pub(crate) async fn get(&self, within: Duration) -> Result<String, GetError> {
        let page = async { self.sample_page(self.connect().await?).await };
        let page = tokio::time::timeout(within, page).await;
        page.unwrap_or(Err(GetError::TimedOut(within)))
    }

    /// Returns the body of the answer.
    pub async fn ask(
        &self,
        question: &PortCheck,
        within: Duration,
    ) -> Result<String, HttpProbeFailure> {
        let answer = async { self.ask_on(self.connect().await?, question).await };
        let answer = tokio::time::timeout(within, answer).await;
        answer.unwrap_or(Err(GetError::TimedOut(within).into()))
    }

    /// Like [`Self::ask`], on a connection to this port, and without a time limit.
    pub(crate) async fn ask_on(
        &self,
        stream: TcpStream,
        question: &PortCheck,
    ) -> Result<String, HttpProbeFailure> {
        let request = match question {
            PortCheck::Open => return Ok(String::new()),
            PortCheck::Sample => return Ok(self.sample_page(stream).await?),
            PortCheck::Http(request) => request,
        };
        let (status, body) = self.send(stream, request).await?;
        match &request.expect {
            _ if status >= 400 => Err(GetError::Status {
                status,
                body: shortened(&body),
            }
            .into()),
            Some(text) if !body.contains(text) => Err(HttpProbeFailure::Lacks {
                expected: text.clone(),
                body: shortened(&body),
            }),
            _ => Ok(body),
        }
    }

    async fn sample_page(&self, stream: TcpStream) -> Result<String, GetError> {
        match self.send(stream, &HttpCheck::get("/")).await? {
            (200, body) => Ok(body),
            (status, body) => Err(GetError::Status { status, body }),
        }
    }

    pub(crate) async fn connect(&self) -> Result<TcpStream, GetError> {
        let stream = match &self.relay {
            Some(relay) => relay.connect(self.at.into()).await,
            None => TcpStream::connect(self.at).await,
        };
        stream.map_err(|error| GetError::Connect(error.to_string()))
    }

    async fn send(
        &self,
        stream: TcpStream,
        request: &HttpCheck,
    ) -> Result<(u16, String), GetError> {
        let address = SocketAddr::from(self.at).to_string();
        if !request.tls {
            return exchange(stream, request, &address).await;
        }
        let stream = any_certificate::connect(stream, request.host().unwrap_or(&address)).await;
        let stream = stream.map_err(|error| GetError::Broken(format!("TLS: {error}")))?;
        exchange(stream, request, &address).await
    }
}

/// Returns the status and the body of the answer.
async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    request: &HttpCheck,
    address: &str,
) -> Result<(u16, String), GetError> {
    let broken = |error: hyper::Error| GetError::Broken(with_causes(&error));
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
        .await
        .map_err(broken)?;
    let request = request.build(address).map_err(GetError::Broken)?;
    // `sender` is moved into the block, because the connection closes when it is dropped.
    let exchange = async move {
        let mut response = sender.send_request(request).await.map_err(broken)?;
        let mut body = Vec::new();
        while body.len() < BODY_LIMIT
            && let Some(frame) = response.frame().await
        {
            body.extend(frame.map_err(broken)?.into_data().unwrap_or_default());
        }
        let body = String::from_utf8_lossy(&body).into_owned();
        Ok((response.status().as_u16(), body))
    };
    // The request only makes progress while the connection is polled. The connection's own result does not
    // matter.
    let (outcome, _closed) = tokio::join!(exchange, connection);
    outcome
}
