//! The parts of an agent that its HTTP API and the leader's tasks use.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use axum::body::Body;
use axum::http::{Request, Response};
use bytes::Bytes;
use rehearse_jobspec::clock;

use crate::client::Client;
use crate::consensus::{Consensus, KeyRequest, Membership};
use crate::leader::{AutopilotConfig, LeaderState};
use crate::rpc::{Reverse, RpcError};

/// Header of a request that a server has forwarded to the leader. The receiver answers or refuses it,
/// but never forwards it again. It is only valid together with [`Forwarded`].
pub(crate) const HOP_HEADER: &str = "x-rehearse-hop";

/// Header of an error that says that the receiver of a forwarded request is not the leader, so that the
/// sender can look for the leader again.
pub(crate) const NOT_LEADER_HEADER: &str = "x-rehearse-not-leader";

/// Request extension of the RPC listener: the request came from another agent, so that [`HOP_HEADER`]
/// is valid.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Forwarded;

/// A request could not be forwarded.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct ForwardError(
    /// Nomad's message: `failed to get conn: dial tcp ...: connect: connection refused`, `EOF`.
    pub String,
);

impl ForwardError {
    pub(super) fn may_have_been_sent(&self) -> bool {
        !self.0.starts_with(RpcError::NOT_CONNECTED)
    }

    pub(super) fn is_eof(&self) -> bool {
        self.0 == RpcError::EOF
    }
}

/// Forwards requests to another server's RPC address.
#[async_trait]
pub(crate) trait Forward: Send + Sync + 'static {
    /// Sends `request` (path and query under `/v1` or `/client`), and returns the response while its
    /// body is still streaming. There is no time limit, because blocking queries take minutes.
    ///
    /// Fails if the server could not be reached, or closed the connection before the head of the response.
    async fn forward(
        &self,
        to: SocketAddr,
        request: Request<Bytes>,
    ) -> Result<Response<Body>, ForwardError>;
}

/// Information for `agent/self` and `agent/members`.
#[derive(Clone, Debug)]
pub(crate) struct AgentInfo {
    /// The name of the agent, without region (`server-1`).
    pub name: String,
    pub region: String,
    pub datacenter: String,
    /// The version that the agent reports.
    pub version: String,
    /// The advertised RPC address.
    pub rpc_addr: SocketAddr,
    /// `bootstrap_expect`; 0 for a client.
    pub bootstrap_expect: u64,
    /// The agent's configuration in Nomad's JSON (`config` of `agent/self`). `Version` is added later.
    pub config: serde_json::Value,
    /// Keys of its configuration that the simulator knows, but that have no effect.
    pub inert: Vec<String>,
    /// Whether its gossip is encrypted.
    pub gossip_encrypted: bool,
}

/// Nomad's timers and other settings. The time scale is not applied yet; `clock::scaled` is called
/// where they are used.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub acl_enabled: bool,
    pub min_heartbeat_ttl: Duration,
    pub heartbeat_grace: Duration,
    pub max_heartbeats_per_second: f64,
    pub failover_heartbeat_ttl: Duration,
    /// How long a request waits for a leader (Nomad's `RPCHoldTimeout`).
    pub rpc_hold: Duration,
    /// `autopilot { ... }`, which the first leader stores.
    pub autopilot: AutopilotConfig,
    /// `default_scheduler_config { ... }` as JSON of the API, which the first leader stores.
    pub scheduler: Option<serde_json::Value>,
}

/// How long an election can take. The time scale does not change Raft's timers.
const ELECTION: Duration = Duration::from_secs(3);

impl Settings {
    /// Returns how long a request waits for a leader at this agent's time scale.
    pub(crate) fn wait_for_leader(&self) -> Duration {
        self.long_enough_to_elect(clock::scaled(self.rpc_hold))
    }

    /// Returns at least the time of an election. Otherwise requests would fail during each election.
    fn long_enough_to_elect(&self, scaled: Duration) -> Duration {
        scaled.max(self.rpc_hold.min(ELECTION))
    }
}

impl Default for Settings {
    /// Nomad's defaults (`nomad/config.go`).
    fn default() -> Self {
        Self {
            acl_enabled: false,
            min_heartbeat_ttl: Duration::from_secs(10),
            heartbeat_grace: Duration::from_secs(10),
            max_heartbeats_per_second: 50.0,
            failover_heartbeat_ttl: Duration::from_secs(300),
            rpc_hold: Duration::from_secs(5),
            autopilot: AutopilotConfig::default(),
            scheduler: None,
        }
    }
}

/// Everything that a server's handlers and the leader share. Cloning it is cheap.
#[derive(Clone)]
pub(crate) struct Context {
    /// The replicated state.
    pub consensus: Arc<dyn Consensus>,
    /// Sends requests to other servers.
    pub forward: Arc<dyn Forward>,
    pub agent: Arc<AgentInfo>,
    /// Timers and other settings.
    pub settings: Arc<Settings>,
    /// The gossip's functions.
    pub membership: Arc<dyn Membership>,
    /// Information that only the leader has: heartbeat deadlines and autopilot's history. It is empty
    /// on other servers.
    pub leader: Arc<LeaderState>,
    /// Sends requests to clients.
    pub clients: Reverse,
}

impl Context {
    /// Combines the parts. The same context must be used for [`super::router`],
    /// [`crate::leader::start`] and [`crate::leader::rpc_routes`].
    pub(crate) fn new(
        consensus: Arc<dyn Consensus>,
        forward: Arc<dyn Forward>,
        agent: AgentInfo,
        settings: Settings,
    ) -> Self {
        Self {
            consensus,
            forward,
            agent: Arc::new(agent),
            settings: Arc::new(settings),
            membership: Arc::new(NoGossip),
            leader: Arc::new(LeaderState::default()),
            clients: Reverse::default(),
        }
    }

    /// Adds gossip. Without it, servers cannot join and there are no keys.
    pub(crate) fn with_membership(mut self, membership: Arc<dyn Membership>) -> Self {
        self.membership = membership;
        self
    }
}

/// A server without gossip.
struct NoGossip;

#[async_trait]
impl Membership for NoGossip {
    async fn join(&self, addresses: Vec<String>) -> (usize, Vec<String>) {
        let error = |address: String| format!("Failed to join {address}: no gossip");
        (0, addresses.into_iter().map(error).collect())
    }

    async fn leave_for(&self, _name: &str, _prune: bool) {}

    async fn keys(&self, _order: KeyRequest) -> Result<Vec<String>, String> {
        Err("Keyring is empty (encryption not enabled)".to_owned())
    }
}

/// The parts for a client agent's HTTP API.
#[derive(Clone)]
pub(crate) struct ClientContext {
    /// The RPC addresses of the currently known servers.
    pub servers: Arc<dyn Fn() -> Vec<SocketAddr> + Send + Sync>,
    /// Sends requests to servers.
    pub forward: Arc<dyn Forward>,
    pub agent: Arc<AgentInfo>,
    pub client: Arc<Client>,
    pub acl_enabled: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_wait_longer_than_an_election_at_all_time_scales() {
        let seconds = Duration::from_secs;
        let nomads = Settings::default();
        assert_eq!(nomads.long_enough_to_elect(seconds(5)), seconds(5));
        assert_eq!(nomads.long_enough_to_elect(seconds(5) / 10), ELECTION);
        let shorter = Settings {
            rpc_hold: seconds(1),
            ..nomads
        };
        assert_eq!(shorter.long_enough_to_elect(seconds(1) / 10), seconds(1));
    }
}
