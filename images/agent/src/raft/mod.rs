//! The replicated log: openraft, with this agent's RPC as the network, and redb as the storage.
//!
//! `store` stores the log, the vote and snapshots on disk. `machine` applies committed entries to
//! [`crate::state::State`]. `network` sends RPC requests, and `routes` answers them. `replica` is the
//! interface for the rest of the agent, a [`crate::consensus::Consensus`].
//!
//! `transfer` transfers the leadership, `peers` changes which servers belong to the cluster, and `recovery` reads
//! `peers.json`.

mod contacts;
mod leadership;
mod machine;
mod network;
mod peers;
mod recovery;
mod replica;
mod routes;
mod store;
mod transfer;

use std::io::Cursor;

use openraft::BasicNode;
use openraft::error::Fatal;
use uuid::Uuid;

pub(crate) use replica::{RaftSettings, Replica, ReplicaError};
pub(crate) use routes::{RaftStatus, routes, servers_only};
pub(crate) use store::Store;

use crate::consensus::ConsensusError;
use crate::state::{Applied, Command};

openraft::declare_raft_types!(
    /// The types for openraft.
    pub(crate) TypeConfig:
        D = Command,
        R = Applied,
        NodeId = Uuid,
        Node = BasicNode,
);

type StorageError = openraft::StorageError<Uuid>;
type LogId = openraft::LogId<Uuid>;
type Membership = openraft::StoredMembership<Uuid, BasicNode>;
type SnapshotMeta = openraft::SnapshotMeta<Uuid, BasicNode>;
type Handle = openraft::Raft<TypeConfig>;

/// Returns the error after Raft has stopped, with the message of `hashicorp/raft` (`ErrRaftShutdown`).
/// Nomad's clients use this message to detect that another server may accept the request.
fn ended(fatal: &Fatal<Uuid>) -> ConsensusError {
    ConsensusError::Fatal(match fatal {
        Fatal::Stopped => "raft is already shutdown".to_owned(),
        other => other.to_string(),
    })
}

/// Encodes a value for disk and network. JSON is the same on all architectures.
fn encode<T: serde::Serialize>(value: &T) -> Vec<u8> {
    serde_json::to_vec(value).expect("the log's types have text keys only, so they are JSON")
}

#[cfg(test)]
mod tests;
