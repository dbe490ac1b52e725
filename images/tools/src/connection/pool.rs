//! Outgoing requests. Connections are reused, with one request at a time on each.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderValue, Request, Response, header};
use bytes::Bytes;
use http_body_util::Full;
use hyper::client::conn::http1::{self, SendRequest};
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio_rustls::TlsConnector;

use super::Tls;
use crate::stream::{self, Stream};
use crate::task;

/// The timeout for connecting, including the TLS handshake. Servers are on the same network, and a
/// paused one must not block requests to others for long.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The number of idle connections that are kept for each address. Further ones are closed.
const IDLE_PER_ADDRESS: usize = 4;

/// Why there was no reply. The messages are those of Nomad's API.
#[derive(Debug, thiserror::Error)]
pub enum RpcError {
    /// There was no connection, so nothing was sent.
    #[error("{}: dial tcp {to}: {problem}", Self::NOT_CONNECTED)]
    Connect {
        to: SocketAddr,
        /// The cause, if possible with Go's message.
        problem: String,
    },
    /// The connection failed. The request may have been sent.
    #[error("{problem}")]
    Broken {
        /// The cause, if possible with Go's message.
        problem: String,
    },
}

impl RpcError {
    /// The beginning of the message if nothing was sent.
    pub const NOT_CONNECTED: &str = "failed to get conn";
    /// The message if the other agent closed the connection.
    pub const EOF: &str = "EOF";
}

type Sender = SendRequest<Full<Bytes>>;

/// Outgoing connections. Cloning it is cheap.
#[derive(Clone, Debug)]
pub struct Pool(Arc<Connections>);

#[derive(Debug)]
struct Connections {
    tls: Option<Arc<Tls>>,
    idle: Mutex<HashMap<SocketAddr, Vec<Sender>>>,
}

impl Pool {
    /// Returns an empty pool. Without `tls`, the connections are not encrypted.
    pub fn new(tls: Option<Arc<Tls>>) -> Self {
        Self(Arc::new(Connections {
            tls,
            idle: Mutex::default(),
        }))
    }

    /// Sends a request, and returns the head of its reply while the body is still streaming. Only
    /// connecting has a time limit, because blocking queries take minutes.
    ///
    /// Fails with [`RpcError::Connect`] if nothing was sent, [`RpcError::Broken`] if the request may have been sent.
    pub async fn call(
        &self,
        to: SocketAddr,
        request: Request<Bytes>,
    ) -> Result<Response<Body>, RpcError> {
        let mut request = request.map(Full::new);
        if !request.headers().contains_key(header::HOST) {
            let host =
                HeaderValue::from_str(&to.to_string()).expect("an address is a valid header");
            request.headers_mut().insert(header::HOST, host);
        }
        while let Some(sender) = self.take(to) {
            // If the other end has closed an idle connection, the request is returned and can be sent
            // again.
            match self.send(to, sender, request).await? {
                Ok(response) => return Ok(response),
                Err(unsent) => request = unsent,
            }
        }
        let sender = self.connect(to).await?;
        match self.send(to, sender, request).await? {
            Ok(response) => Ok(response),
            Err(_unsent) => Err(RpcError::Broken {
                problem: RpcError::EOF.to_owned(),
            }),
        }
    }

    /// Closes idle connections, so that new ones use the new certificates.
    pub fn clear(&self) {
        self.lock().clear();
    }

    /// The inner error returns a request that was not sent.
    async fn send(
        &self,
        to: SocketAddr,
        mut sender: Sender,
        request: Request<Full<Bytes>>,
    ) -> Result<Result<Response<Body>, Request<Full<Bytes>>>, RpcError> {
        match sender.try_send_request(request).await {
            Ok(response) => {
                let pool = self.clone();
                // The connection can be used again after the reply's body was read. If the body was
                // dropped, it cannot.
                task::spawn(async move {
                    if sender.ready().await.is_ok() {
                        pool.keep(to, sender);
                    }
                });
                Ok(Ok(response.map(Body::new)))
            }
            Err(mut failed) => match failed.take_message() {
                Some(unsent) => Ok(Err(unsent)),
                None => Err(RpcError::Broken {
                    problem: describe(&failed.into_error()),
                }),
            },
        }
    }

    fn take(&self, to: SocketAddr) -> Option<Sender> {
        let mut idle = self.lock();
        let senders = idle.get_mut(&to)?;
        while let Some(sender) = senders.pop() {
            if sender.is_ready() {
                return Some(sender);
            }
        }
        None
    }

    fn keep(&self, to: SocketAddr, sender: Sender) {
        let mut idle = self.lock();
        let senders = idle.entry(to).or_default();
        senders.retain(|s| !s.is_closed());
        if senders.len() < IDLE_PER_ADDRESS {
            senders.push(sender);
        }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, HashMap<SocketAddr, Vec<Sender>>> {
        self.0.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Connects in a separate task. If the caller stops waiting, as Raft does after one heartbeat
    /// interval, the connection is kept for its next request. Otherwise, there would never be a
    /// connection on a busy machine on which a handshake takes longer.
    async fn connect(&self, to: SocketAddr) -> Result<Sender, RpcError> {
        let (done, waiting) = oneshot::channel();
        let pool = self.clone();
        task::spawn(async move {
            let dialed = tokio::time::timeout(CONNECT_TIMEOUT, pool.dial(to)).await;
            let dialed = dialed.unwrap_or_else(|_elapsed| Err("i/o timeout".to_owned()));
            if let Err(Ok(unclaimed)) = done.send(dialed) {
                pool.keep(to, unclaimed);
            }
        });
        let ended = || Err("the agent is stopping".to_owned());
        let dialed = waiting.await.unwrap_or_else(|_closed| ended());
        dialed.map_err(|problem| RpcError::Connect { to, problem })
    }

    async fn dial(&self, to: SocketAddr) -> Result<Sender, String> {
        start(self.open(to).await?).await
    }

    /// Returns a new connection that is not part of the pool.
    ///
    /// Fails if connecting fails or takes too long.
    pub async fn stream(&self, to: SocketAddr) -> Result<Stream, RpcError> {
        let opened = tokio::time::timeout(CONNECT_TIMEOUT, self.open(to)).await;
        let opened = opened.unwrap_or_else(|_elapsed| Err("i/o timeout".to_owned()));
        opened.map_err(|problem| RpcError::Connect { to, problem })
    }

    async fn open(&self, to: SocketAddr) -> Result<Stream, String> {
        let tcp = TcpStream::connect(to).await.map_err(|e| in_gos_words(&e))?;
        tcp.set_nodelay(true).map_err(|e| e.to_string())?;
        let Some(tls) = &self.0.tls else {
            return Ok(stream::boxed(tcp));
        };
        let name = ServerName::try_from(tls.server_name()).map_err(|e| e.to_string())?;
        let stream = TlsConnector::from(tls.client())
            .connect(name, tcp)
            .await
            .map_err(|e| in_gos_words(&e))?;
        Ok(stream::boxed(stream))
    }
}

async fn start(io: Stream) -> Result<Sender, String> {
    let (sender, connection) = http1::handshake(io).await.map_err(|e| e.to_string())?;
    task::spawn(async move {
        if let Err(problem) = connection.await {
            tracing::trace!(target: "nomad.rpc", %problem, "connection ended");
        }
    });
    Ok(sender)
}

/// Returns Go's message for the usual errors of a connection, because scripts search for them.
pub fn in_gos_words(error: &std::io::Error) -> String {
    use std::io::ErrorKind;
    match error.kind() {
        ErrorKind::ConnectionRefused => "connect: connection refused".to_owned(),
        ErrorKind::HostUnreachable => "connect: no route to host".to_owned(),
        ErrorKind::NetworkUnreachable => "connect: network is unreachable".to_owned(),
        ErrorKind::ConnectionReset => "read: connection reset by peer".to_owned(),
        ErrorKind::TimedOut => "i/o timeout".to_owned(),
        ErrorKind::UnexpectedEof => RpcError::EOF.to_owned(),
        _ => error.to_string(),
    }
}

fn describe(error: &hyper::Error) -> String {
    if error.is_incomplete_message() || error.is_closed() {
        return RpcError::EOF.to_owned();
    }
    std::error::Error::source(error)
        .and_then(|cause| cause.downcast_ref::<std::io::Error>())
        .map_or_else(|| error.to_string(), in_gos_words)
}
