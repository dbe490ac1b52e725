//! Sends a client agent's requests to the servers. Any server can be used, because it forwards them to
//! the leader.

use std::net::SocketAddr;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use axum::http::{Method, Request, StatusCode};
use bytes::Bytes;
use http_body_util::BodyExt;
use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::template::Question;
use rehearse_jobspec::types::{Allocation, Node, NodeStatus};
use rehearse_tools::plant::{self, Plant};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{Pool, RpcError};
use crate::client::{HeartbeatReply, Servers, ServersError};
use crate::leader::identities;

/// The maximum time to wait for a reply. If there is no leader, servers wait 5 s before they answer.
const REPLY_TIMEOUT: Duration = Duration::from_secs(7);

/// The maximum time of a blocking query. After it, a server that was paused is replaced by another one.
/// (Nomad's connections detect this by keep-alive, also within 30 s.)
const LONGEST_WAIT: Duration = Duration::from_secs(30);

/// The known servers: first those of the configuration, then those in replies.
#[derive(Debug)]
pub(crate) struct ServerClient {
    pool: Pool,
    /// The first server is tried first.
    known: Mutex<Vec<SocketAddr>>,
    /// The time at which the newest identity from a server expires: see [`identities`].
    identity: Mutex<Option<Nanos>>,
}

impl ServerClient {
    /// Starts with the servers of the configuration.
    pub(crate) fn new(pool: Pool, servers: Vec<SocketAddr>) -> Self {
        Self {
            pool,
            known: Mutex::new(servers),
            identity: Mutex::new(None),
        }
    }

    /// Returns the known servers. The one that is currently used is the first.
    pub(crate) fn servers(&self) -> Vec<SocketAddr> {
        self.lock().clone()
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Vec<SocketAddr>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn identity(&self) -> std::sync::MutexGuard<'_, Option<Nanos>> {
        self.identity.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the known servers with those of a reply. The one that is currently used stays the
    /// first.
    pub(crate) fn update_servers(&self, servers: &[SocketAddr]) {
        if servers.is_empty() || plant::is(Plant::OldServersKept) {
            return;
        }
        let mut known = self.lock();
        let first = known.first().copied().filter(|s| servers.contains(s));
        known.clear();
        known.extend(first);
        known.extend(servers.iter().filter(|s| Some(**s) != first));
    }

    /// Moves a server that has failed to the end, if it is the first one.
    fn demote(&self, server: SocketAddr) {
        let mut known = self.lock();
        if known.first() == Some(&server) {
            known.rotate_left(1);
        }
    }

    /// Sends a request to one server after the other until one answers.
    async fn send<A: DeserializeOwned>(
        &self,
        path: &'static str,
        question: &impl Serialize,
        limit: Duration,
    ) -> Result<A, ServersError> {
        let body = serde_json::to_vec(question).expect("requests can be serialized");
        let body = Bytes::from(body);
        let mut last = ServersError::Unavailable("no servers".to_owned());
        for server in self.servers() {
            let call = self.send_to(server, path, body.clone());
            match tokio::time::timeout(limit, call).await {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(refused @ ServersError::Refused(_))) => return Err(refused),
                Ok(Err(failed)) => last = failed,
                Err(_elapsed) => {
                    last = ServersError::Unavailable(format!("{server}: i/o timeout"));
                }
            }
            self.demote(server);
        }
        Err(last)
    }

    async fn send_to<A: DeserializeOwned>(
        &self,
        server: SocketAddr,
        path: &'static str,
        body: Bytes,
    ) -> Result<A, ServersError> {
        let unavailable = |problem: String| ServersError::Unavailable(problem);
        let mut request = Request::builder()
            .method(Method::POST)
            .uri(path)
            .header("content-type", "application/json");
        if let Some(end) = *self.identity() {
            request = request.header(identities::HEADER, end);
        }
        let request = request.body(body).expect("method and path are constants");
        let response = self
            .pool
            .call(server, request)
            .await
            .map_err(|e: RpcError| unavailable(e.to_string()))?;
        let status = response.status();
        if let Some(end) = identities::end(response.headers()) {
            *self.identity() = Some(end);
        }
        let body = response
            .into_body()
            .collect()
            .await
            .map_err(|e| unavailable(e.to_string()))?
            .to_bytes();
        if status != StatusCode::OK {
            let text = String::from_utf8_lossy(&body).trim().to_owned();
            return Err(ServersError::Refused(text));
        }
        // Some replies are empty.
        let json: &[u8] = if body.is_empty() { b"null" } else { &body };
        serde_json::from_slice(json).map_err(|e| unavailable(format!("{server}: {e}")))
    }
}

#[derive(Serialize)]
struct Registration<'a> {
    node: &'a Node,
}

#[derive(Serialize)]
struct Heartbeat<'a> {
    node_id: &'a str,
    secret_id: &'a str,
    status: NodeStatus,
}

#[derive(Serialize)]
struct AllocsQuery<'a> {
    node_id: &'a str,
    secret_id: &'a str,
    index: u64,
    wait: Duration,
}

#[derive(Deserialize)]
struct AllocsReply {
    index: u64,
    allocs: Vec<Allocation>,
}

#[derive(Serialize)]
struct AllocsUpdate<'a> {
    node_id: &'a str,
    secret_id: &'a str,
    allocs: Vec<Allocation>,
}

#[derive(Serialize)]
struct TemplateQuery<'a> {
    node_id: &'a str,
    secret_id: &'a str,
    namespace: &'a str,
    question: &'a Question,
}

#[async_trait]
impl Servers for ServerClient {
    async fn register(&self, node: &Node) -> Result<HeartbeatReply, ServersError> {
        let reply: HeartbeatReply = self
            .send("/client/register", &Registration { node }, REPLY_TIMEOUT)
            .await?;
        self.update_servers(&reply.servers);
        Ok(reply)
    }

    async fn heartbeat(
        &self,
        node_id: &str,
        secret_id: &str,
        status: NodeStatus,
    ) -> Result<HeartbeatReply, ServersError> {
        let question = Heartbeat {
            node_id,
            secret_id,
            status,
        };
        let path = "/client/heartbeat";
        let reply: HeartbeatReply = self.send(path, &question, REPLY_TIMEOUT).await?;
        self.update_servers(&reply.servers);
        Ok(reply)
    }

    async fn allocs(
        &self,
        node_id: &str,
        secret_id: &str,
        index: u64,
        wait: Duration,
    ) -> Result<(u64, Vec<Allocation>), ServersError> {
        let wait = wait.min(LONGEST_WAIT);
        let question = AllocsQuery {
            node_id,
            secret_id,
            index,
            wait,
        };
        let limit = wait + REPLY_TIMEOUT;
        let reply: AllocsReply = self.send("/client/allocs", &question, limit).await?;
        Ok((reply.index, reply.allocs))
    }

    async fn update_allocs(
        &self,
        node_id: &str,
        secret_id: &str,
        allocs: Vec<Allocation>,
    ) -> Result<(), ServersError> {
        let question = AllocsUpdate {
            node_id,
            secret_id,
            allocs,
        };
        self.send("/client/update", &question, REPLY_TIMEOUT).await
    }

    async fn template_data(
        &self,
        node_id: &str,
        secret_id: &str,
        namespace: &str,
        question: &Question,
    ) -> Result<Option<serde_json::Value>, ServersError> {
        let question = TemplateQuery {
            node_id,
            secret_id,
            namespace,
            question,
        };
        self.send("/client/template", &question, REPLY_TIMEOUT)
            .await
    }
}
