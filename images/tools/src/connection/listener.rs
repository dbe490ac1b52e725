//! Accepts connections for HTTP and RPC, including TLS, and passes their requests to a router.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::http::Request;
use hyper::service::service_fn;
use hyper_util::rt::TokioTimer;
use hyper_util::service::TowerToHyperService;
use rehearse_jobspec::clock;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

use super::{Caller, Tls, certificate};
use crate::stream::{self, Stream};
use crate::task;

/// Nomad's `limits { https_handshake_timeout, rpc_handshake_timeout }`.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// The first byte of a TLS record that starts a handshake.
const TLS_HANDSHAKE: u8 = 0x16;

/// The reply of Go's HTTPS server to a request without TLS.
const PLAIN_ON_TLS: &[u8] = b"HTTP/1.0 400 Bad Request\r\n\
    Content-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n\
    Client sent an HTTP request to an HTTPS server.\n";

/// The service of a listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The HTTP API: TLS with `tls.http`.
    Http,
    /// RPC: mutual TLS with `tls.rpc`.
    Rpc,
}

impl Kind {
    fn log_name(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Rpc => "nomad.rpc",
        }
    }
}

/// Cannot listen on the address.
#[derive(Debug, thiserror::Error)]
#[error("cannot listen on `{address}` for {kind:?}")]
pub struct ListenerError {
    pub address: SocketAddr,
    pub kind: Kind,
    #[source]
    pub source: std::io::Error,
}

/// A bound socket that does not accept connections yet.
#[derive(Debug)]
pub struct Listener {
    tcp: TcpListener,
    kind: Kind,
    tls: Option<Arc<Tls>>,
}

impl Listener {
    /// Binds `address`. The settings in `tls` decide whether this `kind` uses TLS.
    ///
    /// Fails if the address is in use, or does not belong to this machine.
    pub async fn bind(
        address: SocketAddr,
        kind: Kind,
        tls: Option<Arc<Tls>>,
    ) -> Result<Self, ListenerError> {
        let failed = |source| ListenerError {
            address,
            kind,
            source,
        };
        let tcp = TcpListener::bind(address).await.map_err(failed)?;
        let tls = tls.filter(|tls| match kind {
            Kind::Http => tls.settings().http,
            Kind::Rpc => tls.settings().rpc,
        });
        Ok(Self { tcp, kind, tls })
    }

    /// Returns the bound address. If the port was 0, it contains the port that the system has chosen.
    pub fn address(&self) -> std::io::Result<SocketAddr> {
        self.tcp.local_addr()
    }

    /// Answers requests with `router` until the task is aborted, which also closes the connections.
    /// Each request has a [`Caller`] and a [`ConnectInfo`].
    pub async fn serve(self, router: Router) {
        let mut connections = JoinSet::new();
        loop {
            let accepted = tokio::select! {
                accepted = self.tcp.accept() => accepted,
                Some(_ended) = connections.join_next() => continue,
            };
            match accepted {
                Ok((stream, address)) => {
                    let (kind, tls, router) = (self.kind, self.tls.clone(), router.clone());
                    connections.spawn(task::boxed(connection(stream, address, kind, tls, router)));
                }
                Err(problem) => {
                    // Usually, there are no more file descriptors. Try again, because other connections
                    // may be closed in between.
                    tracing::error!(target: "agent", listener = self.kind.log_name(), %problem, "accept failed");
                    clock::sleep(Duration::from_millis(50)).await;
                }
            }
        }
    }
}

async fn connection(
    mut stream: TcpStream,
    address: SocketAddr,
    kind: Kind,
    tls: Option<Arc<Tls>>,
    router: Router,
) {
    // Without this, small replies would wait for a delayed acknowledgement.
    if stream.set_nodelay(true).is_err() {
        return;
    }
    let Some(tls) = tls else {
        serve_one(stream::boxed(stream), address, Arc::from([]), router).await;
        return;
    };
    let mut first = [0_u8; 1];
    match tokio::time::timeout(HANDSHAKE_TIMEOUT, stream.peek(&mut first)).await {
        Ok(Ok(1)) if first[0] == TLS_HANDSHAKE => {}
        Ok(Ok(1)) => {
            if kind == Kind::Http && stream.write_all(PLAIN_ON_TLS).await.is_ok() {
                drop(stream.shutdown().await);
            }
            return;
        }
        _ => return,
    }
    let config = match kind {
        Kind::Http => tls.https(),
        Kind::Rpc => tls.rpc(),
    };
    let handshake = TlsAcceptor::from(config).accept(stream);
    match tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake).await {
        Ok(Ok(stream)) => {
            let names = peer_names(stream.get_ref().1);
            serve_one(stream::boxed(stream), address, names, router).await;
        }
        // A client that only checked whether the port is open.
        Ok(Err(problem)) if problem.kind() == std::io::ErrorKind::UnexpectedEof => {}
        Ok(Err(problem)) => {
            let listener = kind.log_name();
            tracing::warn!(target: "agent", listener, from = %address, %problem, "failed TLS handshake");
        }
        Err(_elapsed) => {}
    }
}

async fn serve_one(stream: Stream, address: SocketAddr, names: Arc<[String]>, router: Router) {
    let caller = Caller { address, names };
    let inner = TowerToHyperService::new(router);
    let service = service_fn(move |request: Request<hyper::body::Incoming>| {
        let mut request = request.map(Body::new);
        request.extensions_mut().insert(ConnectInfo(caller.address));
        request.extensions_mut().insert(caller.clone());
        hyper::service::Service::call(&inner, request)
    });
    let served = hyper::server::conn::http1::Builder::new()
        .timer(TokioTimer::new())
        .max_buf_size(64 * 1024)
        .serve_connection(stream, service)
        .with_upgrades()
        .await;
    if let Err(problem) = served {
        tracing::trace!(target: "http", from = %address, %problem, "connection ended");
    }
}

/// Returns the names in the client's certificate, if it has sent one.
fn peer_names(session: &rustls::ServerConnection) -> Arc<[String]> {
    let leaf = session.peer_certificates().and_then(<[_]>::first);
    leaf.map(certificate::names).unwrap_or_default().into()
}
