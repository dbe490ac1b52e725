//! Sends a single HTTP request to a task. Each request uses a new connection, because an open one would hide
//! that the task no longer accepts connections.
//!
//! The request goes from this machine to the allocation's address, through the cluster's relay if it has one.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Empty, Limited};
use hyper::{Request, header};
use hyper_util::rt::TokioIo;
use rehearse_nomad::relay::Relay;
use tokio::net::TcpStream;

use crate::directory::Directory;

/// The maximum number of bytes that are read from an answer.
const BODY_LIMIT: usize = 64 * 1024;

/// Why there was no valid answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GetError {
    /// The connection was refused or failed.
    #[error("cannot connect: {0}")]
    Connect(String),
    /// The connection broke before the answer was complete.
    #[error("broken: {0}")]
    Broken(String),
    /// The answer took too long.
    #[error("no answer within {0:?}")]
    TimedOut(Duration),
    /// The status was not 200.
    #[error("HTTP {status}: {body}")]
    Status {
        /// The status.
        status: u16,
        /// The body.
        body: String,
    },
}

/// Returns the body of `http://IP:PORT/`.
///
/// # Errors
/// [`GetError`].
pub async fn get(at: (Ipv4Addr, u16), within: Duration) -> Result<String, GetError> {
    Port { at, relay: None }.get(within).await
}

/// Checks a service of the user like its own health check does. With a path, sends an HTTP request and
/// accepts every status below 400. Without one, only checks that the port is open. Returns the body.
///
/// # Errors
/// [`GetError`].
pub async fn check_health(
    at: (Ipv4Addr, u16),
    path: Option<&str>,
    within: Duration,
) -> Result<String, GetError> {
    Port { at, relay: None }.check_health(path, within).await
}

/// A port of a task, and the way to it.
pub(crate) struct Port {
    at: (Ipv4Addr, u16),
    relay: Option<Relay>,
}

impl Port {
    /// `at` is the address that Nomad reports.
    pub(crate) fn of(agents: &Directory, at: (Ipv4Addr, u16)) -> Self {
        Self {
            at: agents.way_to(at),
            relay: agents.relay().cloned(),
        }
    }

    /// See [`get`].
    pub(crate) async fn get(&self, within: Duration) -> Result<String, GetError> {
        let answer = tokio::time::timeout(within, request(self, "/")).await;
        answer.unwrap_or(Err(GetError::TimedOut(within)))
    }

    /// See [`check_health`].
    pub(crate) async fn check_health(
        &self,
        path: Option<&str>,
        within: Duration,
    ) -> Result<String, GetError> {
        let check = async {
            match path {
                None => self.connect().await.map(|_open| String::new()),
                Some(path) => match request(self, path).await {
                    Err(GetError::Status { status, body }) if status < 400 => Ok(body),
                    answer => answer,
                },
            }
        };
        let answer = tokio::time::timeout(within, check).await;
        answer.unwrap_or(Err(GetError::TimedOut(within)))
    }

    async fn connect(&self) -> Result<TcpStream, GetError> {
        let stream = match &self.relay {
            Some(relay) => relay.connect(self.at.into()).await,
            None => TcpStream::connect(self.at).await,
        };
        stream.map_err(|error| GetError::Connect(error.to_string()))
    }
}

async fn request(port: &Port, path: &str) -> Result<String, GetError> {
    let address = SocketAddr::from(port.at);
    let stream = port.connect().await?;
    let broken = |error: hyper::Error| GetError::Broken(error.to_string());
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
        .await
        .map_err(broken)?;
    let request = Request::get(path)
        .header(header::HOST, address.to_string())
        .header(header::CONNECTION, "close")
        .body(Empty::<Bytes>::new())
        .map_err(|error| GetError::Broken(error.to_string()))?;
    // `sender` is moved into the block, because the connection closes when it is dropped.
    let exchange = async move {
        let response = sender.send_request(request).await.map_err(broken)?;
        let status = response.status().as_u16();
        let body = Limited::new(response.into_body(), BODY_LIMIT)
            .collect()
            .await
            .map_err(|error| GetError::Broken(error.to_string()))?
            .to_bytes();
        let body = String::from_utf8_lossy(&body).into_owned();
        if status == 200 {
            Ok(body)
        } else {
            Err(GetError::Status { status, body })
        }
    };
    // The request only makes progress while the connection is polled. The connection's own result does not
    // matter.
    let (outcome, _closed) = tokio::join!(exchange, connection);
    outcome
}
