//! The replica of a server: openraft with this agent's settings, as a [`Consensus`].

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use openraft::error::{CheckIsLeaderError, ClientWriteError, RaftError};
use openraft::{BasicNode, Config, SnapshotPolicy};
use rehearse_jobspec::clock;
use rehearse_tools::plant::{self, Plant};
use rehearse_tools::task;
use tokio::sync::watch;
use uuid::Uuid;

use super::contacts::Contacts;
use super::machine::{Machine, View};
use super::network::Network;
use super::store::{Store, StoreError};
use super::{Handle, LogId, ended, leadership, recovery};
use crate::consensus::{Consensus, ConsensusError, Leadership, Member, Peer, PeerChange};
use crate::events::EventLog;
use crate::rpc::Pool;
use crate::state::{Applied, Command, State};

/// The maximum time that a write or a barrier waits for a quorum. This is Nomad's limit for applying an
/// entry. Nomad's leader steps down long before.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a read waits until a quorum confirms the leader. It is tried several times, because a
/// request may be lost.
const BARRIER_TIMEOUT: Duration = Duration::from_secs(2);

/// The settings of a replica.
#[derive(Clone, Debug)]
pub(crate) struct RaftSettings {
    /// This server's ID (`data_dir/server/node-id`).
    pub id: Uuid,
    /// The folder of the log and the snapshots (`data_dir/server/raft`).
    pub folder: PathBuf,
    /// This server's advertised RPC address.
    pub address: SocketAddr,
    /// `raft_multiplier`, 1 to 10.
    pub multiplier: u32,
    /// The number of entries between two snapshots (`raft_snapshot_threshold`).
    pub snapshot_threshold: u64,
    /// The number of entries that are kept before a snapshot (`raft_trailing_logs`).
    pub trailing_logs: u64,
}

/// Why the replica cannot start or be bootstrapped.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReplicaError {
    /// Its files cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// An error of openraft.
    #[error("raft: {0}")]
    Raft(String),
}

#[derive(Debug)]
pub(super) struct Inner {
    address: SocketAddr,
    view: Arc<View>,
    contacts: Arc<Contacts>,
    members: watch::Receiver<Vec<Member>>,
    leadership: watch::Receiver<Leadership>,
    barriers: Barriers,
    pub(super) network: Network,
    /// Whether writes are refused because the leadership is being transferred.
    pub(super) writes_blocked: AtomicBool,
}

/// The replica of this server. Cloning it is cheap.
#[derive(Clone)]
pub(crate) struct Replica {
    pub(super) raft: Handle,
    pub(super) inner: Arc<Inner>,
}

impl std::fmt::Debug for Replica {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Replica")
            .field("inner", &self.inner)
            .finish_non_exhaustive()
    }
}

impl Replica {
    /// Opens the store, and joins the cluster of the stored configuration, if there is one. `members`
    /// are the members of gossip, which are needed for names.
    ///
    /// Fails if the store is not usable or inconsistent.
    pub(crate) async fn start(
        settings: RaftSettings,
        pool: Pool,
        members: watch::Receiver<Vec<Member>>,
    ) -> Result<Self, ReplicaError> {
        let store = Store::open(&settings.folder)?;
        let (machine, view) =
            Machine::open(store.clone()).map_err(|e| ReplicaError::Raft(e.to_string()))?;
        let contacts = Arc::new(Contacts::default());
        let moved = recovery::read(&settings.folder)?;
        let network = Network {
            pool,
            contacts: Arc::clone(&contacts),
            moved: Arc::new(moved.clone()),
        };
        let timing = Timing::new(settings.multiplier);
        let config = Arc::new(timing.config(&settings)?);
        let raft = Handle::new(settings.id, config, network.clone(), store, machine)
            .await
            .map_err(|e| ReplicaError::Raft(e.to_string()))?;
        if !moved.is_empty() {
            task::spawn(recovery::settle(raft.clone(), settings.folder, moved));
        }
        if plant::is(Plant::NoFailover) {
            // The first election starts when the cluster is formed, and not after a timeout.
            raft.runtime_config().elect(false);
        }
        let leadership = leadership::watch(raft.clone(), settings.address, timing.lease());
        Ok(Self {
            raft,
            inner: Arc::new(Inner {
                address: settings.address,
                view,
                contacts,
                members,
                leadership,
                barriers: Barriers::default(),
                network,
                writes_blocked: AtomicBool::new(false),
            }),
        })
    }

    pub(super) fn handle(&self) -> Handle {
        self.raft.clone()
    }

    /// Returns whether this server belongs to a cluster.
    pub(crate) async fn is_configured(&self) -> bool {
        self.raft.is_initialized().await.unwrap_or(true)
    }

    /// Forms a new cluster with these servers. None of them may belong to a cluster yet. Several
    /// servers can do this at the same time with the same list.
    ///
    /// Fails if this server belongs to a cluster now, or if its storage fails.
    pub(crate) async fn bootstrap(
        &self,
        servers: &BTreeMap<Uuid, SocketAddr>,
    ) -> Result<(), ReplicaError> {
        let nodes: BTreeMap<Uuid, BasicNode> = servers
            .iter()
            .map(|(id, address)| (*id, BasicNode::new(address)))
            .collect();
        self.raft
            .initialize(nodes)
            .await
            .map_err(|e| ReplicaError::Raft(e.to_string()))
    }

    /// Records that this server has just heard from the leader.
    pub(super) fn record_contact(&self) {
        self.inner.contacts.record(self.raft.metrics().borrow().id);
    }

    /// Stops the replica.
    #[cfg(test)]
    pub(crate) async fn shut_down(&self) {
        if let Err(problem) = self.raft.shutdown().await {
            tracing::error!(target: "nomad.raft", %problem, "raft ended badly");
        }
    }

    /// Waits until Raft has failed permanently (the disk is full, or the store is damaged), and returns
    /// the reason. The agent must then stop, because it can neither write nor know whether its last
    /// writes succeeded.
    pub(crate) async fn failed(&self) -> String {
        let mut metrics = self.raft.metrics();
        let failed = metrics
            .wait_for(|m| m.running_state.is_err())
            .await
            .map(|m| m.running_state.clone());
        match failed {
            Ok(Err(problem)) => problem.to_string(),
            _ => "raft ended".to_owned(),
        }
    }

    /// Waits until all servers have an entry.
    async fn wait_for_all(&self, index: u64) {
        let mut metrics = self.raft.metrics();
        let has = |at: &Option<LogId>| at.is_some_and(|at| at.index >= index);
        let all = metrics.wait_for(|seen| {
            let matched = seen.replication.as_ref();
            matched.is_none_or(|matched| matched.values().all(has))
        });
        // If Raft has stopped, do not wait.
        drop(all.await);
    }

    async fn confirm(&self) -> Result<(), ConsensusError> {
        match self.raft.ensure_linearizable().await {
            Ok(_) => Ok(()),
            Err(RaftError::APIError(CheckIsLeaderError::ForwardToLeader(other))) => {
                let address = other.leader_node.and_then(|node| node.addr.parse().ok());
                Err(ConsensusError::NotLeader(address))
            }
            Err(RaftError::APIError(CheckIsLeaderError::QuorumNotEnough(e))) => {
                Err(ConsensusError::NoQuorum(e.to_string()))
            }
            Err(RaftError::Fatal(e)) => Err(ended(&e)),
        }
    }

    /// Confirms the leadership. It is repeated while no other leader is known.
    async fn confirm_with_retries(&self) -> Result<(), ConsensusError> {
        let deadline = tokio::time::Instant::now() + BARRIER_TIMEOUT;
        loop {
            match tokio::time::timeout_at(deadline, self.confirm()).await {
                Ok(Err(ConsensusError::NoQuorum(problem))) => {
                    if tokio::time::Instant::now() >= deadline {
                        return Err(ConsensusError::NoQuorum(problem));
                    }
                    clock::sleep(Duration::from_millis(20)).await;
                }
                Ok(other) => return other,
                Err(_elapsed) => {
                    let problem = "leadership was not confirmed in time".to_owned();
                    return Err(ConsensusError::NoQuorum(problem));
                }
            }
        }
    }
}

/// Lets several reads share a confirmation. It must have started after the read arrived.
#[derive(Debug, Default)]
struct Barriers {
    arrived: AtomicU64,
    served: AtomicU64,
    turn: tokio::sync::Mutex<()>,
}

impl Barriers {
    async fn wait(&self, replica: &Replica) -> Result<(), ConsensusError> {
        let mine = self.arrived.fetch_add(1, Ordering::SeqCst) + 1;
        let _turn = self.turn.lock().await;
        if self.served.load(Ordering::SeqCst) >= mine {
            return Ok(());
        }
        let covered = self.arrived.load(Ordering::SeqCst);
        replica.confirm_with_retries().await?;
        self.served.fetch_max(covered, Ordering::SeqCst);
        Ok(())
    }
}

#[async_trait]
impl Consensus for Replica {
    fn snapshot(&self) -> Arc<State> {
        self.inner.view.state()
    }

    fn applied(&self) -> watch::Receiver<u64> {
        self.inner.view.applied()
    }

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    async fn propose(&self, command: Command) -> Result<Applied, ConsensusError> {
        let mut leadership = self.leadership();
        let now = leadership.borrow_and_update().clone();
        if !now.is_self {
            let elsewhere = now.leader.filter(|leader| *leader != self.inner.address);
            return Err(ConsensusError::NotLeader(elsewhere));
        }
        if self.is_blocked() {
            // The command was not committed, so the sender can look for the new leader.
            return Err(ConsensusError::NotLeader(None));
        }
        // From here on, the entry may be in the log, and may be committed even after an error.
        let lost = || ConsensusError::NoQuorum("leadership lost while committing log".to_owned());
        let write = async {
            let written = self.raft.client_write(command).await;
            if let (Ok(reply), true) = (&written, plant::is(Plant::WriteWaitsForAll)) {
                self.wait_for_all(reply.log_id.index).await;
            }
            written
        };
        tokio::select! {
            written = write => match written {
                Ok(reply) => Ok(reply.data),
                Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => Err(lost()),
                Err(RaftError::APIError(e @ ClientWriteError::ChangeMembershipError(_))) => {
                    Err(ConsensusError::Fatal(e.to_string()))
                }
                Err(RaftError::Fatal(e)) => Err(ended(&e)),
            },
            _ = leadership.wait_for(|l| !l.is_self || l.term != now.term) => Err(lost()),
            () = clock::sleep(QUORUM_TIMEOUT) => {
                Err(ConsensusError::NoQuorum("timed out enqueuing operation".to_owned()))
            }
        }
    }

    async fn read_barrier(&self) -> Result<(), ConsensusError> {
        let now = self.inner.leadership.borrow().clone();
        if !now.is_self {
            let elsewhere = now.leader.filter(|leader| *leader != self.inner.address);
            return Err(ConsensusError::NotLeader(elsewhere));
        }
        self.inner.barriers.wait(self).await
    }

    async fn change_peers(&self, change: PeerChange) -> Result<(), ConsensusError> {
        self.change(change).await
    }

    async fn transfer_leadership(&self, to: &str) -> Result<(), ConsensusError> {
        self.transfer(to).await
    }

    fn peers(&self) -> Vec<Peer> {
        let metrics = self.raft.metrics().borrow().clone();
        let members = self.inner.members.borrow();
        let membership = metrics.membership_config.membership();
        let voters: Vec<Uuid> = membership.voter_ids().collect();
        let leads = metrics.replication.is_some();
        let shift = self.inner.view.state().index_shift;
        let peer = |(id, node): (&Uuid, &BasicNode)| {
            let address = self.inner.network.address_of(*id, node)?;
            let text = id.to_string();
            let name = members
                .iter()
                .find(|member| member.tags.get("id") == Some(&text))
                .map_or_else(|| "(unknown)".to_owned(), |member| member.name.clone());
            let itself = *id == metrics.id;
            let last_log = match (&metrics.replication, itself) {
                (Some(_), true) => metrics.last_log_index,
                (Some(matched), false) => matched.get(id).copied().flatten().map(|log| log.index),
                (None, _) => None,
            };
            let last_contact_ms = match (leads, itself) {
                (true, true) => Some(0),
                (true, false) | (false, true) => self.inner.contacts.millis_since(*id),
                (false, false) => None,
            };
            Some(Peer {
                id: text,
                name,
                address,
                voter: voters.contains(id),
                last_index: last_log.map(|index| index + shift),
                last_contact_ms,
            })
        };
        self.nodes().iter().filter_map(peer).collect()
    }

    fn events(&self) -> Arc<EventLog> {
        self.inner.view.events()
    }

    fn members(&self) -> Vec<Member> {
        self.inner.members.borrow().clone()
    }
}

/// Raft's timers. In openraft, a follower waits for the leader's lease (the longest election timeout),
/// and then for its own election timeout. Both are half of Nomad's, so that the sum is within Nomad's
/// 1–2 s after the last heartbeat.
struct Timing {
    heartbeat: Duration,
    election: Duration,
}

impl Timing {
    fn new(multiplier: u32) -> Self {
        // Not lower than Nomad's minimum, because then slow disks and busy servers would cause
        // elections.
        let scaled = |millis: u64, floor: u64| {
            let timer = clock::scaled(Duration::from_millis(millis) * multiplier.max(1));
            timer.max(Duration::from_millis(floor))
        };
        Self {
            heartbeat: scaled(100, 100),
            election: scaled(500, 500),
        }
    }

    /// Returns how long a leader may answer requests after the last response of a quorum. During this
    /// time, no follower votes for another server. (In Nomad, it is 500 ms, half of this time.)
    fn lease(&self) -> Duration {
        self.election * 2
    }

    fn config(&self, settings: &RaftSettings) -> Result<Config, ReplicaError> {
        let millis = |d: Duration| u64::try_from(d.as_millis()).unwrap_or(u64::MAX);
        let config = Config {
            cluster_name: "nomad".to_owned(),
            heartbeat_interval: millis(self.heartbeat),
            election_timeout_min: millis(self.election),
            election_timeout_max: millis(self.election * 2),
            install_snapshot_timeout: 60_000,
            max_payload_entries: 64,
            replication_lag_threshold: settings.trailing_logs.max(settings.snapshot_threshold),
            snapshot_policy: SnapshotPolicy::LogsSinceLast(settings.snapshot_threshold),
            max_in_snapshot_log_to_keep: settings.trailing_logs,
            purge_batch_size: 64,
            ..Config::default()
        };
        config
            .validate()
            .map_err(|e| ReplicaError::Raft(e.to_string()))
    }
}
