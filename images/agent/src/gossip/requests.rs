//! Requests to gossip from the rest of the agent.

use std::net::SocketAddr;

use async_trait::async_trait;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::consensus::{KeyRequest, Membership};

#[derive(Debug)]
pub(super) enum Request {
    Join {
        addresses: Vec<String>,
        reply: oneshot::Sender<JoinResult>,
    },
    Leave {
        name: String,
        prune: bool,
    },
    Keys {
        order: KeyRequest,
        reply: oneshot::Sender<Result<Vec<String>, String>>,
    },
}

/// How many addresses answered, and the errors of the others.
pub(super) type JoinResult = (usize, Vec<String>);

/// A join whose addresses have not all answered yet.
#[derive(Debug)]
pub(super) struct Joining {
    pub(super) by: Instant,
    pub(super) waited: Vec<SocketAddr>,
    pub(super) failures: Vec<String>,
    pub(super) reply: Option<oneshot::Sender<JoinResult>>,
}

/// Sends requests to the engine. Cloning it is cheap.
#[derive(Clone, Debug)]
pub(crate) struct GossipHandle(pub(super) mpsc::Sender<Request>);

#[async_trait]
impl Membership for GossipHandle {
    async fn join(&self, addresses: Vec<String>) -> (usize, Vec<String>) {
        let (reply, answer) = oneshot::channel();
        let order = Request::Join { addresses, reply };
        let sent = self.0.send(order).await;
        match (sent, answer.await) {
            (Ok(()), Ok(joined)) => joined,
            _ => (0, vec!["the agent is stopping".to_owned()]),
        }
    }

    async fn leave_for(&self, name: &str, prune: bool) {
        let name = name.to_owned();
        drop(self.0.send(Request::Leave { name, prune }).await);
    }

    async fn keys(&self, order: KeyRequest) -> Result<Vec<String>, String> {
        let (reply, answer) = oneshot::channel();
        let sent = self.0.send(Request::Keys { order, reply }).await;
        match (sent, answer.await) {
            (Ok(()), Ok(keys)) => keys,
            _ => Err("the agent is stopping".to_owned()),
        }
    }
}
