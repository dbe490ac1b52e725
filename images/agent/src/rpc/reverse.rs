//! Requests from servers to clients, on connections that the clients have opened.
//!
//! As in Nomad, servers do not have to be able to reach clients. A client keeps a few connections open
//! to all known servers, and servers send requests on them. Each connection is used for one request,
//! and then the client opens another one.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Request, Response, StatusCode, header};
use axum::response::IntoResponse;
use bytes::Bytes;
use http_body_util::Full;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::service::service_fn;
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use rehearse_jobspec::clock;
use rehearse_tools::{stream, task};
use tokio::sync::Notify;
use tokio::task::JoinSet;

use super::Pool;

/// The path on a server for such connections.
pub(crate) const PATH: &str = "/client/connect";

/// The header with the node's ID.
const NODE: &str = "x-rehearse-node";

/// The header with the node's secret.
const SECRET: &str = "x-rehearse-secret";

/// The protocol after the upgrade of the connection.
const PROTOCOL: &str = "rehearse-reverse";

/// The number of unused connections to each server.
const UNUSED_CONNECTIONS: usize = 2;

/// The pause after a connection has failed.
const RETRY: Duration = Duration::from_secs(1);

/// How often the client checks whether the list of servers has changed.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The timeout for the head of a client's response. It is short, because the body is streamed.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a request waits until the client has opened another connection.
const CONNECTION_TIMEOUT: Duration = Duration::from_millis(500);

type Sender = SendRequest<Full<Bytes>>;

/// Why a request to a client failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ReverseError {
    /// The client has no connection to this server.
    #[error("No path to node")]
    NoPath,
    /// The client did not answer.
    #[error("rpc error: i/o timeout")]
    Timeout,
    /// The connection failed.
    #[error("rpc error: EOF")]
    Broken,
}

/// A server's connections to its clients. Cloning it is cheap.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reverse(Arc<Waiting>);

#[derive(Debug, Default)]
struct Waiting {
    nodes: Mutex<HashMap<String, Vec<Sender>>>,
    added: Notify,
}

impl Reverse {
    /// Returns the ID and the secret of the node in a request to [`PATH`].
    pub(crate) fn node_credentials(headers: &HeaderMap) -> Option<(String, String)> {
        let text = |name| Some(headers.get(name)?.to_str().ok()?.to_owned());
        Some((text(NODE)?, text(SECRET)?))
    }

    /// Takes over the connection of a request whose secret was checked.
    pub(crate) fn accept(&self, node_id: String, mut request: Request<Body>) -> Response<Body> {
        let upgrade = hyper::upgrade::on(&mut request);
        let reverse = self.clone();
        task::spawn(async move {
            let Ok(upgraded) = upgrade.await else { return };
            match http1::handshake(stream::boxed(TokioIo::new(upgraded))).await {
                Ok((sender, connection)) => {
                    reverse.add(node_id, sender);
                    // If the connection fails, the next request notices it.
                    drop(connection.await);
                }
                Err(problem) => {
                    tracing::debug!(target: "nomad.rpc", %problem, "client connection failed");
                }
            }
        });
        let mut response = StatusCode::SWITCHING_PROTOCOLS.into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONNECTION, HeaderValue::from_static("upgrade"));
        headers.insert(header::UPGRADE, HeaderValue::from_static(PROTOCOL));
        response
    }

    fn add(&self, node_id: String, sender: Sender) {
        let mut nodes = self.0.nodes.lock().unwrap_or_else(PoisonError::into_inner);
        let senders = nodes.entry(node_id).or_default();
        senders.retain(|sender| !sender.is_closed());
        senders.push(sender);
        drop(nodes);
        self.0.added.notify_waiters();
    }

    /// Returns the newest connection, because an older one may belong to a network that is isolated
    /// now.
    fn take(&self, node_id: &str) -> Option<Sender> {
        let mut nodes = self.0.nodes.lock().unwrap_or_else(PoisonError::into_inner);
        let senders = nodes.get_mut(node_id)?;
        while let Some(sender) = senders.pop() {
            if !sender.is_closed() {
                return Some(sender);
            }
        }
        None
    }

    async fn wait_for_connection(&self, node_id: &str) -> Option<Sender> {
        let deadline = tokio::time::Instant::now() + CONNECTION_TIMEOUT;
        loop {
            let added = self.0.added.notified();
            if let Some(sender) = self.take(node_id) {
                return Some(sender);
            }
            if tokio::time::timeout_at(deadline, added).await.is_err() {
                return self.take(node_id);
            }
        }
    }

    /// Sends a request to a client, and returns the response while its body is still streaming.
    ///
    /// Fails if the client has no connection to this server, or does not answer.
    pub(crate) async fn ask(
        &self,
        node_id: &str,
        request: Request<Bytes>,
    ) -> Result<Response<Body>, ReverseError> {
        let mut sender = self
            .wait_for_connection(node_id)
            .await
            .ok_or(ReverseError::NoPath)?;
        let mut request = request.map(Full::new);
        let host = HeaderValue::from_static("client");
        request.headers_mut().insert(header::HOST, host);
        match tokio::time::timeout(RESPONSE_TIMEOUT, sender.send_request(request)).await {
            Ok(Ok(response)) => {
                // If the sender were dropped, the connection would end before the response's body.
                task::spawn(async move { drop(sender.ready().await) });
                Ok(response.map(Body::new))
            }
            Ok(Err(_broken)) => Err(ReverseError::Broken),
            Err(_elapsed) => Err(ReverseError::Timeout),
        }
    }
}

/// The client's side: keeps connections open to all servers, and answers requests with `router`.
pub(crate) struct Callee {
    /// Connects to servers.
    pub pool: Pool,
    /// The current addresses of the servers.
    pub servers: Arc<dyn Fn() -> Vec<SocketAddr> + Send + Sync>,
    pub node_id: String,
    /// The node's secret.
    pub secret_id: String,
    /// Answers the requests.
    pub router: Router,
}

impl Callee {
    /// Keeps the connections open until it is aborted.
    pub(crate) async fn keep(self) {
        let callee = Arc::new(self);
        let mut open: BTreeMap<SocketAddr, JoinSet<()>> = BTreeMap::new();
        loop {
            let servers = (callee.servers)();
            open.retain(|server, _| servers.contains(server));
            for server in servers {
                open.entry(server).or_insert_with(|| {
                    let mut slots = JoinSet::new();
                    for _ in 0..UNUSED_CONNECTIONS {
                        slots.spawn(task::boxed(Arc::clone(&callee).serve(server)));
                    }
                    slots
                });
            }
            clock::sleep(CHECK_INTERVAL).await;
        }
    }

    /// Keeps one unused connection to a server. Connections that are in use continue separately.
    async fn serve(self: Arc<Self>, server: SocketAddr) {
        let mut busy = JoinSet::new();
        loop {
            while busy.try_join_next().is_some() {}
            let Some(connection) = self.connect(server).await else {
                clock::sleep(RETRY).await;
                continue;
            };
            let begun = Arc::new(Notify::new());
            let answering = answer(connection, self.router.clone(), Arc::clone(&begun));
            let mut answering = Box::pin(answering);
            tokio::select! {
                () = begun.notified() => {
                    busy.spawn(task::boxed(async move {
                        answering.await;
                    }));
                }
                served = &mut answering => if !served {
                    // The server has closed it, maybe because it restarts.
                    clock::sleep(RETRY).await;
                },
            }
        }
    }

    async fn connect(&self, server: SocketAddr) -> Option<Upgraded> {
        let stream = self.pool.stream(server).await.ok()?;
        let (mut sender, connection) = http1::handshake(stream).await.ok()?;
        task::spawn(async move {
            // If the connection fails, the user of the upgraded connection notices it.
            drop(connection.with_upgrades().await);
        });
        let request = Request::get(PATH)
            .header(header::HOST, server.to_string())
            .header(header::CONNECTION, "upgrade")
            .header(header::UPGRADE, PROTOCOL)
            .header(NODE, &self.node_id)
            .header(SECRET, &self.secret_id)
            .body(Full::new(Bytes::new()))
            .ok()?;
        let response = sender.send_request(request).await.ok()?;
        if response.status() != StatusCode::SWITCHING_PROTOCOLS {
            return None;
        }
        hyper::upgrade::on(response).await.ok()
    }
}

/// Answers one request, and returns whether there was one. `begun` is notified when it arrives.
async fn answer(connection: Upgraded, router: Router, begun: Arc<Notify>) -> bool {
    let inner = TowerToHyperService::new(router);
    let came = Arc::new(AtomicBool::new(false));
    let comes = Arc::clone(&came);
    let service = service_fn(move |request: Request<hyper::body::Incoming>| {
        comes.store(true, Ordering::Relaxed);
        begun.notify_one();
        hyper::service::Service::call(&inner, request.map(Body::new))
    });
    let served = hyper::server::conn::http1::Builder::new()
        .keep_alive(false)
        .serve_connection(connection, service)
        .await;
    if let Err(problem) = served {
        tracing::trace!(target: "client.rpc", %problem, "connection ended");
    }
    came.load(Ordering::Relaxed)
}
