//! Updates the Raft configuration when servers join or leave, and applies autopilot's rules.
//!
//! A server that appears in gossip is added as a non-voter, and one that has left is removed. Every ten
//! seconds, autopilot makes servers voters that were healthy for `ServerStabilizationTime`. It removes
//! dead servers (`CleanupDeadServers`) if these are fewer than half of the voters and `MinQuorum`
//! servers remain.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use rehearse_hcl::duration::{self, Nanos};
use rehearse_jobspec::clock;
use tokio::time::Instant;

use super::autopilot::{AutopilotConfig, Health, autopilot_config, autopilot_health};
use crate::consensus::{Member, Peer, PeerChange};
use crate::http::Context;

/// How often gossip is checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Autopilot's own interval (`autopilot.ReconcileInterval`).
const AUTOPILOT: Duration = Duration::from_secs(10);

/// How often Nomad's leader compares all members of gossip and Raft (`ReconcileInterval`).
const RECONCILE: Duration = Duration::from_secs(60);

pub(super) async fn run(ctx: Context) {
    let mut last_status = BTreeMap::new();
    let (mut autopilot, mut reconcile) = (Instant::now(), Instant::now());
    loop {
        let members = ctx.consensus.members();
        if reconcile.elapsed() >= clock::scaled(RECONCILE) {
            reconcile = Instant::now();
            last_status.clear();
        }
        let changed_members = changed_members(&mut last_status, &members);
        act(&ctx, changes_for(&ctx.consensus.peers(), &changed_members)).await;
        if autopilot.elapsed() >= clock::scaled(AUTOPILOT) {
            autopilot = Instant::now();
            let config = autopilot_config(&ctx);
            let health = autopilot_health(&ctx);
            act(&ctx, promotions(&config, &health, clock::now())).await;
            act(&ctx, removals(&config, &health)).await;
        }
        clock::sleep(clock::scaled(CHECK_INTERVAL)).await;
    }
}

async fn act(ctx: &Context, changes: Vec<PeerChange>) {
    for change in changes {
        tracing::info!(target: "nomad.autopilot", "changing the Raft configuration: {change:?}");
        if let PeerChange::Remove { id } = &change {
            let members = ctx.consensus.members();
            let member = members.iter().find(|m| m.tags.get("id") == Some(id));
            if let Some(member) = member.filter(|m| m.status == "failed") {
                crate::http::force_leave(ctx, &member.name, false).await;
            }
        }
        if let Err(problem) = ctx.consensus.change_peers(change).await {
            tracing::warn!(target: "nomad.autopilot", %problem, "the Raft configuration was not changed");
        }
    }
}

/// Returns the members whose status has changed since the last check. A member that comes back before
/// it was missed is not included, even if it has another ID. Nomad also ignores such updates
/// (`serf.EventMemberUpdate`) until it compares all members.
fn changed_members(last_status: &mut BTreeMap<String, String>, members: &[Member]) -> Vec<Member> {
    let mut changed_members = members.to_vec();
    changed_members.retain(|member| last_status.get(&member.name) != Some(&member.status));
    *last_status = members
        .iter()
        .map(|member| (member.name.clone(), member.status.clone()))
        .collect();
    changed_members
}

/// Returns the changes of the Raft configuration after these changes in gossip.
fn changes_for(peers: &[Peer], changed_members: &[Member]) -> Vec<PeerChange> {
    let mut changes = Vec::new();
    for member in changed_members {
        let Some((id, address)) = server(member) else {
            continue;
        };
        let known = peers.iter().find(|peer| peer.id == id);
        match member.status.as_str() {
            // Its address has changed: it is removed, and added again without a vote.
            "alive" if known.is_some_and(|peer| peer.address != address) => {
                changes.push(PeerChange::Remove { id: id.clone() });
                changes.push(PeerChange::Add { id, address });
            }
            "alive" if known.is_none() => {
                // A server that has lost its data has a new ID, but the same address.
                let before = peers.iter().filter(|peer| peer.address == address);
                changes.extend(before.map(|peer| PeerChange::Remove {
                    id: peer.id.clone(),
                }));
                changes.push(PeerChange::Add { id, address });
            }
            "left" if known.is_some_and(|peer| peer.address == address) => {
                changes.push(PeerChange::Remove { id })
            }
            _ => {}
        }
    }
    changes
}

fn server(member: &Member) -> Option<(String, SocketAddr)> {
    let ip = member.tags.get("rpc_addr")?.parse().ok()?;
    let port = member.tags.get("port")?.parse().ok()?;
    Some((member.tags.get("id")?.clone(), SocketAddr::new(ip, port)))
}

/// Returns the changes that make servers voters which have been healthy long enough.
fn promotions(config: &AutopilotConfig, health: &Health, now: Nanos) -> Vec<PeerChange> {
    let needed = duration::parse(&config.server_stabilization_time).unwrap_or(0);
    let needed = clock::scaled_time(needed);
    let servers = health.servers.iter();
    servers
        .filter(|server| !server.voter && server.healthy && now - server.since >= needed)
        .map(|server| PeerChange::Promote {
            id: server.id.clone(),
        })
        .collect()
}

/// Returns the changes that remove dead servers, as far as autopilot's rule allows it.
fn removals(config: &AutopilotConfig, health: &Health) -> Vec<PeerChange> {
    if !config.cleanup_dead_servers {
        return Vec::new();
    }
    let voters = health.servers.iter().filter(|s| s.voter).count();
    let mut changes = Vec::new();
    let mut removed = 0;
    for server in health.servers.iter().filter(|s| s.serf_status == "failed") {
        if server.voter {
            let remain = voters - removed - 1;
            let enough = u64::try_from(remain).is_ok_and(|remain| remain >= config.min_quorum);
            if (removed + 1) * 2 >= voters || !enough {
                continue;
            }
            removed += 1;
        }
        changes.push(PeerChange::Remove {
            id: server.id.clone(),
        });
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::leader::autopilot::ServerHealth;

    fn member(n: u8, status: &str) -> Member {
        let tags = [
            ("id", format!("id-{n}")),
            ("rpc_addr", format!("10.0.0.{n}")),
            ("port", "4647".to_owned()),
        ];
        Member {
            name: format!("server-{n}.global"),
            address: SocketAddr::from(([10, 0, 0, n], 4648)),
            status: status.to_owned(),
            tags: tags.map(|(k, v)| (k.to_owned(), v)).into(),
        }
    }

    fn peer(n: u8) -> Peer {
        Peer {
            id: format!("id-{n}"),
            name: format!("server-{n}.global"),
            address: SocketAddr::from(([10, 0, 0, n], 4647)),
            voter: true,
            last_index: None,
            last_contact_ms: None,
        }
    }

    fn health(failed: &[usize], of: usize) -> Health {
        let server = |n: usize| ServerHealth {
            id: format!("id-{n}"),
            serf_status: if failed.contains(&n) {
                "failed"
            } else {
                "alive"
            }
            .to_owned(),
            healthy: !failed.contains(&n),
            voter: true,
            ..ServerHealth::default()
        };
        Health {
            healthy: failed.is_empty(),
            failure_tolerance: 0,
            leader: "id-1".to_owned(),
            voters: Vec::new(),
            servers: (1..=of).map(server).collect(),
        }
    }

    fn removed(changes: &[PeerChange]) -> Vec<&str> {
        let id = |change: &PeerChange| matches!(change, PeerChange::Remove { .. });
        assert!(changes.iter().all(id));
        changes
            .iter()
            .map(|change| match change {
                PeerChange::Remove { id } => id.as_str(),
                _ => unreachable!(),
            })
            .collect()
    }

    #[test]
    fn fewer_than_half_of_the_voters_are_removed_when_dead() {
        let config = AutopilotConfig::default();
        assert_eq!(removed(&removals(&config, &health(&[3], 3))), ["id-3"]);
        assert_eq!(removed(&removals(&config, &health(&[2, 3], 3))), ["id-2"]);
        assert!(removals(&config, &health(&[2], 2)).is_empty());
        assert_eq!(removed(&removals(&config, &health(&[4, 5], 5))).len(), 2);
    }

    #[test]
    fn min_quorum_and_the_switch_keep_dead_servers() {
        let mut config = AutopilotConfig {
            min_quorum: 3,
            ..AutopilotConfig::default()
        };
        assert!(removals(&config, &health(&[3], 3)).is_empty());
        assert_eq!(removals(&config, &health(&[4], 4)).len(), 1);
        config.min_quorum = 0;
        config.cleanup_dead_servers = false;
        assert!(removals(&config, &health(&[3], 3)).is_empty());
    }

    #[test]
    fn each_change_in_gossip_is_applied_once() {
        let peers = [peer(1), peer(2)];
        let mut last_status = BTreeMap::new();
        let members = [member(1, "alive"), member(2, "left"), member(3, "alive")];
        let changes = changes_for(&peers, &changed_members(&mut last_status, &members));
        let added = PeerChange::Add {
            id: "id-3".to_owned(),
            address: "10.0.0.3:4647".parse().unwrap(),
        };
        let left = PeerChange::Remove {
            id: "id-2".to_owned(),
        };
        assert_eq!(changes, [left, added]);
        // A server that an operator has removed is not added again immediately.
        assert!(changes_for(&peers, &changed_members(&mut last_status, &members)).is_empty());
        // It has come back with another ID before it was missed, which is ignored, too.
        let mut members = members;
        members[0].tags.insert("id".to_owned(), "id-9".to_owned());
        assert!(changed_members(&mut last_status, &members).is_empty());
        members[0].status = "failed".to_owned();
        assert_eq!(changed_members(&mut last_status, &members).len(), 1);
    }

    #[test]
    fn a_server_with_a_new_id_replaces_the_old_one_at_its_address() {
        let mut again = member(2, "alive");
        again.tags.insert("id".to_owned(), "id-9".to_owned());
        let changes = changes_for(&[peer(1), peer(2)], &[again]);
        assert_eq!(changes.len(), 2);
        assert_eq!(removed(&changes[..1]), ["id-2"]);
        assert!(matches!(&changes[1], PeerChange::Add { id, .. } if id == "id-9"));
    }

    #[test]
    fn a_new_server_gets_its_vote_after_the_stabilization_time() {
        let mut health = health(&[], 3);
        health.servers[2].voter = false;
        health.servers[2].since = 1_000_000_000;
        let config = AutopilotConfig::default();
        assert!(promotions(&config, &health, 10_000_000_000).is_empty());
        let promote = PeerChange::Promote {
            id: "id-3".to_owned(),
        };
        assert_eq!(promotions(&config, &health, 11_000_000_000), [promote]);
        health.servers[2].healthy = false;
        assert!(promotions(&config, &health, 12_000_000_000).is_empty());
    }

    /// Returns a cluster of three servers whose third one has failed, with the leader's tasks.
    fn cluster(status: &str) -> crate::solo::Server {
        let server = crate::solo::Server::leading();
        let mut members: Vec<_> = [1, 2].map(|n| member(n, "alive")).into();
        members.push(member(3, status));
        *server.solo.members.lock().unwrap() = members;
        let peers = [1, 2, 3].map(|n| Peer {
            last_contact_ms: Some(0),
            last_index: Some(u64::MAX),
            ..peer(n)
        });
        *server.solo.peers.lock().unwrap() = peers.into();
        server.on_duty()
    }

    fn voters(server: &crate::solo::Server) -> Vec<String> {
        let peers = server.solo.peers.lock().unwrap();
        let voters = peers.iter().filter(|peer| peer.voter);
        voters.map(|peer| peer.id.clone()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_dead_server_is_removed_and_comes_back_as_a_non_voter() {
        let server = cluster("failed");
        clock::sleep(Duration::from_secs(8)).await;
        assert_eq!(voters(&server).len(), 3);
        clock::sleep(Duration::from_secs(4)).await;
        assert_eq!(voters(&server), ["id-1", "id-2"]);
        server.solo.members.lock().unwrap()[2] = member(3, "alive");
        clock::sleep(Duration::from_secs(2)).await;
        let peers = server.solo.peers.lock().unwrap().clone();
        assert!(!peers[2].voter, "at first it is not a voter");
    }

    #[test]
    fn a_server_with_another_address_is_added_there() {
        let mut moved = member(3, "alive");
        let new = "10.0.0.9";
        moved.tags.insert("rpc_addr".to_owned(), new.to_owned());
        let changes = changes_for(&[peer(1), peer(2), peer(3)], &[moved.clone()]);
        let (id, address) = server(&moved).unwrap();
        let remove = PeerChange::Remove { id: id.clone() };
        assert_eq!(changes, [remove, PeerChange::Add { id, address }]);
        // Gossip may still report the old address. It is ignored.
        let mut there = peer(3);
        there.address = address;
        assert_eq!(changes_for(&[there], &[member(3, "left")]), []);
    }

    #[tokio::test(start_paused = true)]
    async fn a_server_that_left_is_removed_at_once() {
        let server = cluster("left");
        clock::sleep(Duration::from_secs(2)).await;
        assert_eq!(voters(&server), ["id-1", "id-2"]);
    }
}
