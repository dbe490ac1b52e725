//! Autopilot: its configuration, and the health of the servers.
//!
//! `membership` uses it to remove dead servers and to make new ones voters.

use std::time::Duration;

use rehearse_hcl::duration::{self, Nanos};
use rehearse_jobspec::clock;
use serde::{Deserialize, Serialize};

use super::commit;
use crate::consensus::{Member, Peer};
use crate::http::Context;
use crate::state::Command;

/// The update interval in Nomad (`autopilot.UpdateInterval`).
const INTERVAL: Duration = Duration::from_secs(2);

/// Autopilot's configuration in the API's JSON. Durations are texts in Go's format (`200ms`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct AutopilotConfig {
    pub cleanup_dead_servers: bool,
    pub last_contact_threshold: String,
    pub max_trailing_logs: u64,
    pub min_quorum: u64,
    pub server_stabilization_time: String,
    pub enable_redundancy_zones: bool,
    pub disable_upgrade_migration: bool,
    pub enable_custom_upgrades: bool,
    pub create_index: u64,
    pub modify_index: u64,
}

impl Default for AutopilotConfig {
    /// Nomad's defaults (`nomad/config.go`).
    fn default() -> Self {
        Self {
            cleanup_dead_servers: true,
            last_contact_threshold: "200ms".to_owned(),
            max_trailing_logs: 250,
            min_quorum: 0,
            server_stabilization_time: "10s".to_owned(),
            enable_redundancy_zones: false,
            disable_upgrade_migration: false,
            enable_custom_upgrades: false,
            create_index: 0,
            modify_index: 0,
        }
    }
}

/// The reply of `operator/autopilot/health`.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Health {
    /// Whether all servers are healthy.
    pub healthy: bool,
    /// How many more voters can fail before the quorum is lost.
    pub failure_tolerance: usize,
    /// The ID of the leader.
    pub leader: String,
    /// The IDs of the voters.
    pub voters: Vec<String>,
    /// All servers of the Raft configuration.
    pub servers: Vec<ServerHealth>,
}

/// A server in [`Health`].
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ServerHealth {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    pub address: String,
    pub serf_status: String,
    pub version: String,
    pub leader: bool,
    /// In Go's format: `12ms`.
    pub last_contact: String,
    pub last_term: u64,
    pub last_index: u64,
    pub healthy: bool,
    pub voter: bool,
    /// RFC 3339.
    pub stable_since: String,
    /// The same as a number.
    #[serde(skip)]
    pub since: Nanos,
}

/// Stores the configuration from the file if there is none yet, and then updates the health of the
/// servers.
pub(super) async fn run(ctx: Context) {
    let state = ctx.consensus.snapshot();
    if state.autopilot.is_none() {
        let config = serde_json::json!(ctx.settings.autopilot);
        commit(&ctx, Command::Autopilot { config, cas: None }).await;
    }
    if state.scheduler_config.is_none() {
        let config = super::scheduler_config(&ctx);
        commit(&ctx, Command::SchedulerConfig { config, cas: None }).await;
    }
    if state.root_keys.is_empty() {
        let key = super::new_root_key();
        commit(&ctx, Command::RootKeyRotate { key }).await;
    }
    loop {
        drop(autopilot_health(&ctx));
        clock::sleep(clock::scaled(INTERVAL)).await;
    }
}

/// Returns the stored configuration, or that of this server's file if there is none.
pub(crate) fn autopilot_config(ctx: &Context) -> AutopilotConfig {
    let state = ctx.consensus.snapshot();
    let stored = state.autopilot.clone();
    stored
        .and_then(|stored| serde_json::from_value(stored).ok())
        .unwrap_or_else(|| ctx.settings.autopilot.clone())
}

/// Returns the current health of all servers, as seen by the leader.
pub(crate) fn autopilot_health(ctx: &Context) -> Health {
    let config = autopilot_config(ctx);
    let threshold = duration::parse(&config.last_contact_threshold).unwrap_or(0);
    let leadership = ctx.consensus.leadership().borrow().clone();
    let members = ctx.consensus.members();
    let newest = ctx.consensus.snapshot().index;
    let now = clock::now();
    let mut stability = ctx.leader.lock_stability();
    let mut servers = Vec::new();
    for peer in ctx.consensus.peers() {
        let mut of_peer = members
            .iter()
            .filter(|m| m.tags.get("id") == Some(&peer.id));
        // After a server's address has changed, gossip contains the server twice for a while.
        let alive = of_peer.clone().find(|m| m.status == "alive");
        let member = alive.or_else(|| of_peer.next());
        let member = member.or_else(|| members.iter().find(|m| m.name == peer.name));
        let leads = leadership.leader == Some(peer.address);
        let contact = if leads { Some(0) } else { peer.last_contact_ms };
        let in_touch = contact.is_some_and(|ms| nanos(ms) <= threshold);
        let index = if leads {
            newest
        } else {
            peer.last_index.unwrap_or(0)
        };
        let close = newest.saturating_sub(index) <= config.max_trailing_logs;
        let healthy = member.is_some_and(|m| m.status == "alive") && in_touch && close;
        let entry = stability.entry(peer.id.clone()).or_insert((healthy, now));
        if entry.0 != healthy {
            *entry = (healthy, now);
        }
        servers.push(ServerHealth {
            leader: leads,
            last_contact: duration::format(nanos(contact.unwrap_or(0))),
            last_term: leadership.term,
            last_index: index,
            healthy,
            stable_since: clock::rfc3339(entry.1),
            since: entry.1,
            ..identity(&peer, member)
        });
    }
    drop(stability);
    summary(servers)
}

fn nanos(ms: u64) -> Nanos {
    Nanos::try_from(ms)
        .unwrap_or(Nanos::MAX)
        .saturating_mul(1_000_000)
}

fn identity(peer: &Peer, member: Option<&Member>) -> ServerHealth {
    let build = member.and_then(|member| member.tags.get("build"));
    ServerHealth {
        id: peer.id.clone(),
        name: peer.name.clone(),
        address: peer.address.to_string(),
        serf_status: member.map_or("none", |m| m.status.as_str()).to_owned(),
        version: build.cloned().unwrap_or_default(),
        voter: peer.voter,
        ..ServerHealth::default()
    }
}

fn summary(servers: Vec<ServerHealth>) -> Health {
    let voters = servers.iter().filter(|server| server.voter);
    let quorum = voters.clone().count() / 2 + 1;
    let healthy_voters = voters.clone().filter(|server| server.healthy).count();
    let leader = servers.iter().find(|server| server.leader);
    Health {
        healthy: !servers.is_empty() && servers.iter().all(|server| server.healthy),
        failure_tolerance: healthy_voters.saturating_sub(quorum),
        leader: leader.map(|leader| leader.id.clone()).unwrap_or_default(),
        voters: voters.map(|voter| voter.id.clone()).collect(),
        servers,
    }
}
