//! The interface between the replicated log (Raft, gossip, RPC) and the code that uses it (HTTP API,
//! tasks of the leader). This code only uses these traits, so its tests need no network.

use std::net::SocketAddr;
use std::sync::Arc;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::events::EventLog;
use crate::state::{Applied, Command, State};

/// The current leader, as known by this server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Leadership {
    /// The Raft term.
    pub term: u64,
    /// The RPC address of the leader, if it is known.
    pub leader: Option<SocketAddr>,
    /// Whether this server is the leader and may answer requests: it has committed an entry in its
    /// term.
    pub is_self: bool,
}

/// A server in the Raft configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Peer {
    /// The server's UUID (`data_dir/server/node-id`).
    pub id: String,
    /// `server-1.global`, or `(unknown)` if gossip does not know the server.
    pub name: String,
    /// The RPC address.
    pub address: SocketAddr,
    /// Whether it is a voter.
    pub voter: bool,
    /// The index of the last log entry that it has; `None` if this server is not the leader.
    pub last_index: Option<u64>,
    /// The time since its last response to the leader in milliseconds; 0 for the leader itself.
    pub last_contact_ms: Option<u64>,
}

/// A member of gossip.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Member {
    /// `server-1.global`.
    pub name: String,
    /// The gossip address.
    pub address: SocketAddr,
    /// `alive`, `failed`, `leaving` or `left`.
    pub status: String,
    /// Nomad's tags: role, region, dc, build, id, rpc_addr, port, expect, ...
    pub tags: std::collections::BTreeMap<String, String>,
}

/// A change of the Raft configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PeerChange {
    /// Adds a server as a non-voter, which gets the log.
    Add {
        id: String,
        /// Its RPC address.
        address: SocketAddr,
    },
    /// Makes a server with the log a voter.
    Promote { id: String },
    /// Removes a voter or non-voter from the cluster.
    Remove { id: String },
}

/// A request to read or change the gossip keys of a server.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyRequest {
    /// `list`, `install`, `use` or `remove`.
    pub verb: String,
    /// The key in base64; empty for `list`.
    pub key: String,
}

impl std::fmt::Debug for KeyRequest {
    /// Does not print the key, so that it cannot appear in a log.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "KeyOrder({})", self.verb)
    }
}

/// The functions of this server's gossip.
#[async_trait]
pub(crate) trait Membership: Send + Sync + 'static {
    /// Joins the servers at these addresses. Returns how many answered, and the errors of the others.
    async fn join(&self, addresses: Vec<String>) -> (usize, Vec<String>);
    /// Marks a failed member as left. With `prune`, it is removed completely.
    async fn leave_for(&self, name: &str, prune: bool);
    /// Reads or changes this server's gossip keys. Returns the keys that it has then, or Serf's error.
    async fn keys(&self, order: KeyRequest) -> Result<Vec<String>, String>;
}

/// Why a command or a read was not confirmed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConsensusError {
    /// This server is not the leader. The value is the leader's RPC address, if it is known.
    #[error("not the leader")]
    NotLeader(Option<SocketAddr>),
    /// No quorum answered in time. The entry may or may not be committed later.
    #[error("no quorum: {0}")]
    NoQuorum(String),
    /// The server is stopping, or its storage failed.
    #[error("raft: {0}")]
    Fatal(String),
}

/// The replicated state, from the view of one server.
#[async_trait]
pub(crate) trait Consensus: Send + Sync + 'static {
    /// Returns the state of this server. This is cheap, but the state may be older than the leader's.
    fn snapshot(&self) -> Arc<State>;
    /// Returns the last applied index and its changes, for blocking queries.
    fn applied(&self) -> watch::Receiver<u64>;
    /// Returns the current leader and its changes.
    fn leadership(&self) -> watch::Receiver<Leadership>;
    /// Commits a command, and returns after it was applied on this server. Only the leader can do this.
    async fn propose(&self, command: Command) -> Result<Applied, ConsensusError>;
    /// Asks a quorum to confirm that this server is still the leader, and waits until it has applied
    /// everything that was committed. Consistent reads (the default) need this.
    async fn read_barrier(&self) -> Result<(), ConsensusError>;
    /// Changes the Raft configuration. Only the leader can do this.
    async fn change_peers(&self, change: PeerChange) -> Result<(), ConsensusError>;
    /// Transfers the leadership to the voter with this ID. Returns when this server follows it.
    async fn transfer_leadership(&self, to: &str) -> Result<(), ConsensusError>;
    /// Returns the Raft configuration.
    fn peers(&self) -> Vec<Peer>;
    /// Returns the events of this server.
    fn events(&self) -> Arc<EventLog>;
    /// Returns the gossip members.
    fn members(&self) -> Vec<Member>;
}
