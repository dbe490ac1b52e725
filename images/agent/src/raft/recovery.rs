//! `peers.json`: the current addresses of the servers, written by an operator. This is necessary if so many addresses
//! in the Raft configuration are outdated that no leader can be elected (Nomad, "Outage recovery"). The file has
//! Nomad's format for Raft protocol 3. It is removed as soon as the Raft configuration contains the same addresses.
//!
//! Nomad replaces the whole Raft configuration with the content of the file. Here, only addresses can be changed, and a
//! file with other servers is refused.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use openraft::{BasicNode, ChangeMembers, ServerState};
use rehearse_jobspec::clock;
use rehearse_tools::plant::{self, Plant};
use serde::Deserialize;
use uuid::Uuid;

use super::{Handle, ReplicaError};

/// The addresses of servers, by their IDs.
pub(super) type Addresses = BTreeMap<Uuid, SocketAddr>;

/// The pause after a failed change of the Raft configuration.
const RETRY: Duration = Duration::from_millis(200);

#[derive(Deserialize)]
struct Server {
    id: Uuid,
    address: SocketAddr,
}

fn file(folder: &Path) -> PathBuf {
    folder.join("peers.json")
}

/// Reads the file, if there is one.
pub(super) fn read(folder: &Path) -> Result<Addresses, ReplicaError> {
    let text = match std::fs::read_to_string(file(folder)) {
        Ok(text) if !plant::is(Plant::PeersFileIgnored) => text,
        // A file that cannot be read is treated like a missing one.
        _ => return Ok(Addresses::new()),
    };
    tracing::info!(target: "nomad", "found peers.json file, recovering Raft configuration...");
    let servers: Vec<Server> = serde_json::from_str(&text).map_err(|error| {
        ReplicaError::Raft(format!("recovery failed to parse peers.json: {error}"))
    })?;
    let addresses = servers.iter().map(|server| (server.id, server.address));
    Ok(addresses.collect())
}

/// Writes the addresses to the Raft configuration when this server is the leader. Removes the file as soon as the
/// configuration contains them.
pub(super) async fn settle(raft: Handle, folder: PathBuf, addresses: Addresses) {
    let node = |(id, address): (&Uuid, &SocketAddr)| (*id, BasicNode::new(address));
    let wanted: BTreeMap<Uuid, BasicNode> = addresses.iter().map(node).collect();
    let mut metrics = raft.metrics();
    loop {
        let seen = metrics.borrow_and_update().clone();
        let membership = seen.membership_config.membership();
        let known: BTreeMap<Uuid, BasicNode> = membership
            .nodes()
            .map(|(id, node)| (*id, node.clone()))
            .collect();
        if known == wanted {
            drop(std::fs::remove_file(file(&folder)));
            tracing::info!(target: "nomad", "deleted peers.json file after successful recovery");
            return;
        }
        let names =
            |nodes: &BTreeMap<Uuid, BasicNode>| nodes.keys().copied().collect::<BTreeSet<_>>();
        if !known.is_empty() && names(&known) != names(&wanted) {
            tracing::error!(target: "nomad", "peers.json names other servers than the Raft configuration: this is not simulated");
            return;
        }
        if seen.state == ServerState::Leader {
            let change = ChangeMembers::SetNodes(wanted.clone());
            if let Err(problem) = raft.change_membership(change, true).await {
                tracing::warn!(target: "nomad", %problem, "the addresses of peers.json are not in the Raft configuration yet");
                clock::sleep(RETRY).await;
            }
            continue;
        }
        if metrics.changed().await.is_err() {
            return;
        }
    }
}
