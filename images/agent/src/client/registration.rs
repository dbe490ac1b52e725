//! Registers the node and sends its heartbeats.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rand::RngExt as _;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::{Node, NodeStatus};
use rehearse_tools::plant::{self, Plant};
use tokio::sync::watch;

use super::identity::Identity;
use super::{ClientStats, HeartbeatReply, Servers, ServersError};

/// The pause between attempts while a cluster starts, and their number. After that, Nomad's pause of 15
/// to 30 s is used. (Nomad uses it immediately, which would make tests slow.)
const STARTUP_RETRY: (Duration, u32) = (Duration::from_millis(100), 100);

/// Nomad's `registerRetryIntv`.
const REGISTER_RETRY: Duration = Duration::from_secs(15);

/// First pause after a failed heartbeat, and the longest one. It doubles after each failure.
const HEARTBEAT_RETRY: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(30));

/// Pause if there is no leader.
const NO_LEADER_RETRY: Duration = Duration::from_secs(15);

/// The time to live if the servers return none.
const DEFAULT_TTL: Duration = Duration::from_secs(10);

/// The data for registering the node.
pub(super) struct Registration {
    pub(super) identity: Identity,
    pub(super) servers: Arc<dyn Servers>,
    pub(super) node: Arc<Node>,
    pub(super) stats: Arc<Mutex<ClientStats>>,
    /// Becomes true after the first heartbeat that a server accepts.
    pub(super) ready: watch::Sender<bool>,
}

/// Makes a pause up to twice as long at random, so that not all clients send requests at the same time.
fn staggered(pause: Duration) -> Duration {
    pause + pause.mul_f64(rand::rng().random_range(0.0..1.0))
}

impl Registration {
    /// Keeps the node registered until this is aborted.
    pub(super) async fn keep_registered(self) {
        loop {
            self.register().await;
            self.send_heartbeats().await;
        }
    }

    async fn register(&self) {
        let mut tries = 0;
        loop {
            match self.servers.register(&self.node).await {
                Ok(reply) => {
                    self.record_reply(&reply, false);
                    tracing::info!(target: "client", "node registration complete");
                    return;
                }
                Err(error) => {
                    tracing::error!(target: "client", %error, "error registering");
                    tries += 1;
                    let pause = if tries <= STARTUP_RETRY.1 {
                        staggered(STARTUP_RETRY.0)
                    } else {
                        clock::scaled(staggered(REGISTER_RETRY))
                    };
                    clock::sleep(pause).await;
                }
            }
        }
    }

    /// Sends heartbeats until a server replies that it does not know the node.
    async fn send_heartbeats(&self) {
        let mut pause = HEARTBEAT_RETRY.0;
        loop {
            let Identity { node_id, secret_id } = &self.identity;
            let sent = self
                .servers
                .heartbeat(node_id, secret_id, NodeStatus::Ready)
                .await;
            match sent {
                Ok(reply) => {
                    let ttl = self.record_reply(&reply, true);
                    self.ready.send_replace(true);
                    pause = HEARTBEAT_RETRY.0;
                    clock::sleep(ttl).await;
                }
                Err(ServersError::Refused(text)) if text.contains("node not found") => {
                    tracing::info!(target: "client", "re-registering node");
                    return;
                }
                Err(error) => {
                    let text = error.to_string();
                    tracing::error!(target: "client", error = text, "error heartbeating. retrying");
                    if text.contains("Permission denied") && plant::is(Plant::RefusedForEver) {
                        std::future::pending::<()>().await;
                    }
                    let wait = if text.contains("No cluster leader") {
                        NO_LEADER_RETRY
                    } else {
                        pause
                    };
                    clock::sleep(clock::scaled(staggered(wait))).await;
                    pause = (pause * 2).min(HEARTBEAT_RETRY.1);
                }
            }
        }
    }

    /// Records a server's answer. Returns the time until the next heartbeat. As in Nomad, this is the
    /// whole time to live, because the servers wait a little longer.
    fn record_reply(&self, reply: &HeartbeatReply, heartbeat: bool) -> Duration {
        let mut stats = self.stats.lock().unwrap_or_else(PoisonError::into_inner);
        if !reply.servers.is_empty() {
            stats.known_servers.clone_from(&reply.servers);
        }
        stats.heartbeat_ttl = reply.ttl;
        if heartbeat {
            stats.last_heartbeat = clock::now();
        }
        if reply.ttl.is_zero() {
            clock::scaled(DEFAULT_TTL)
        } else {
            reply.ttl
        }
    }
}
