//! Transfers the leadership to a selected server.
//!
//! openraft does not support this. Here, the leader stops accepting writes, waits until the other
//! server has the complete log, and sends it a request. This server first makes all voters forget the
//! old leader's lease, with a message from a newer term without a leader. To them, this looks like an
//! election without a winner. It then starts a normal election. openraft still decides about the votes
//! and which logs can win, so in the worst case, the attempt only causes an election.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use openraft::error::Fatal;
use openraft::raft::SnapshotResponse;
use openraft::storage::Snapshot;
use openraft::{BasicNode, RaftMetrics, Vote};
use uuid::Uuid;

use super::network::pack;
use super::{Replica, SnapshotMeta, encode};
use crate::consensus::{Consensus, ConsensusError};

/// How long the selected server can take to get the complete log. This is Nomad's election timeout.
const CATCH_UP: Duration = Duration::from_secs(1);

/// How long to wait for a voter's response. Dead servers do not answer.
const REPLY_TIMEOUT: Duration = Duration::from_millis(500);

/// The timeout for the whole transfer, until the new leader is known.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Blocks writes until it is dropped.
struct WriteBlock<'a>(&'a Replica);

impl Drop for WriteBlock<'_> {
    fn drop(&mut self) {
        self.0.inner.writes_blocked.store(false, Ordering::SeqCst);
    }
}

impl Replica {
    /// Returns whether writes are refused because the leadership is being transferred.
    pub(super) fn is_blocked(&self) -> bool {
        self.inner.writes_blocked.load(Ordering::SeqCst)
    }

    pub(super) async fn transfer(&self, to: &str) -> Result<(), ConsensusError> {
        let (target, address) = self.voter(to)?;
        if self.inner.writes_blocked.swap(true, Ordering::SeqCst) {
            let text = "leadership transfer already in progress";
            return Err(ConsensusError::Fatal(text.to_owned()));
        }
        let _hold = WriteBlock(self);
        self.wait_until_up_to_date(target).await?;
        tracing::info!(target: "nomad.raft", %address, "starting leadership transfer");
        let mut leadership = self.leadership();
        let done = async {
            self.inner
                .network
                .notify(address, "/raft/transfer", Vec::new(), TIMEOUT)
                .await?;
            let followed = leadership.wait_for(|now| now.leader == Some(address));
            followed.await.map(drop).map_err(|e| e.to_string())
        };
        match tokio::time::timeout(TIMEOUT, done).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(problem)) => Err(ConsensusError::NoQuorum(problem)),
            Err(_elapsed) => {
                let text = "leadership transfer timeout";
                Err(ConsensusError::NoQuorum(text.to_owned()))
            }
        }
    }

    /// Returns the ID and the address of another voter.
    fn voter(&self, id: &str) -> Result<(Uuid, std::net::SocketAddr), ConsensusError> {
        let peers = self.peers();
        let peer = peers.iter().find(|peer| peer.id == id && peer.voter);
        let found = peer.and_then(|peer| Some((peer.id.parse().ok()?, peer.address)));
        found.ok_or_else(|| ConsensusError::Fatal(format!("server {id} is not a voter")))
    }

    async fn wait_until_up_to_date(&self, target: Uuid) -> Result<(), ConsensusError> {
        let has_all = |seen: &RaftMetrics<Uuid, BasicNode>| {
            let matched = seen.replication.as_ref().and_then(|all| all.get(&target));
            let matched = matched.copied().flatten().map(|log| log.index);
            matched.is_some() && matched >= seen.last_log_index
        };
        let mut metrics = self.raft.metrics();
        let waited = tokio::time::timeout(CATCH_UP, metrics.wait_for(has_all));
        match waited.await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => {
                let text = "leadership transfer timeout: the server is not up to date";
                Err(ConsensusError::NoQuorum(text.to_owned()))
            }
        }
    }

    /// Becomes the leader on request of the current one.
    pub(super) async fn take_over(&self) -> Result<(), String> {
        let seen = self.raft.metrics().borrow().clone();
        let vote = Vote::new(seen.current_term + 1, Uuid::nil());
        // openraft checks the vote of a snapshot first, and then ignores the snapshot, because it does
        // not need it.
        let meta = SnapshotMeta::default();
        let message = pack(&encode(&(vote, &meta)), &[]);
        let others = self.peers().into_iter().filter(|peer| {
            let itself = peer.id == seen.id.to_string();
            peer.voter && !itself
        });
        let requests = others.map(|peer| {
            let network = self.inner.network.clone();
            let message = message.clone();
            async move {
                let reply: Option<LeaseReply> = network.send(peer.address, message, REPLY_TIMEOUT).await;
                if reply.is_none() {
                    tracing::debug!(target: "nomad.raft", address = %peer.address, "cannot be informed about the transfer");
                }
            }
        });
        join_all(requests).await;
        let snapshot = Snapshot {
            meta,
            snapshot: Box::default(),
        };
        let result = self.raft.install_full_snapshot(vote, snapshot).await;
        result.map_err(|e| e.to_string())?;
        self.raft.trigger().elect().await.map_err(|e| e.to_string())
    }
}

/// A voter's reply to the message from the newer term. Its content does not matter, because the voter
/// has updated its term.
type LeaseReply = Result<SnapshotResponse<Uuid>, Fatal<Uuid>>;
