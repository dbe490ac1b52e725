//! Tests with three servers in one process, with mutual TLS on the loopback interface.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use rehearse_jobspec::clock;
use rehearse_jobspec::types::Job;
use rehearse_tools::connection::{Kind, Listener, Tls};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use uuid::Uuid;

use super::{RaftSettings, Replica, Store, routes};
use crate::consensus::{Consensus, ConsensusError, PeerChange};
use crate::rpc::Pool;
use crate::rpc::trial::Authority;
use crate::state::{ArchiveMeta, Command, State, pack, wrap};
use crate::test_ports::free_port;

const TIMEOUT: Duration = Duration::from_secs(20);

struct Server {
    id: Uuid,
    address: SocketAddr,
    folder: tempfile::TempDir,
    tls: Arc<Tls>,
    running: Option<(Replica, JoinHandle<()>)>,
}

impl Server {
    async fn start(&mut self) {
        let pool = Pool::new(Some(Arc::clone(&self.tls)));
        let settings = RaftSettings {
            id: self.id,
            folder: self.folder.path().join("raft"),
            address: self.address,
            multiplier: 1,
            snapshot_threshold: 50,
            trailing_logs: 10,
        };
        let (_, members) = watch::channel(Vec::new());
        let replica = Replica::start(settings, pool, members).await.unwrap();
        let listener = Listener::bind(self.address, Kind::Rpc, Some(Arc::clone(&self.tls)))
            .await
            .unwrap();
        let router = routes(&replica, Some("global".to_owned()));
        self.running = Some((replica, tokio::spawn(listener.serve(router))));
    }

    async fn kill(&mut self) {
        let (replica, listener) = self.running.take().unwrap();
        listener.abort();
        replica.shut_down().await;
        drop(replica);
        assert!(listener.await.unwrap_err().is_cancelled());
        // openraft's tasks close the store shortly after its core has ended.
        let released = async {
            while Store::open(&self.folder.path().join("raft")).is_err() {
                clock::sleep(Duration::from_millis(10)).await;
            }
        };
        tokio::time::timeout(TIMEOUT, released)
            .await
            .expect("released");
    }

    fn replica(&self) -> &Replica {
        &self.running.as_ref().unwrap().0
    }
}

struct Trio {
    authority: Authority,
    servers: Vec<Server>,
}

impl Trio {
    async fn start() -> Self {
        let authority = Authority::new();
        let mut servers = Vec::new();
        for n in 1..=3 {
            let settings = authority.settings(&format!("server-{n}"), &["server.global.nomad"]);
            servers.push(Server {
                id: Uuid::new_v4(),
                address: SocketAddr::from(([127, 0, 0, 1], free_port())),
                folder: tempfile::tempdir().unwrap(),
                tls: Arc::new(Tls::load(settings).unwrap()),
                running: None,
            });
        }
        for server in &mut servers {
            server.start().await;
        }
        let ids: BTreeMap<Uuid, SocketAddr> = servers.iter().map(|s| (s.id, s.address)).collect();
        servers[0].replica().bootstrap(&ids).await.unwrap();
        Self { authority, servers }
    }

    fn alive(&self) -> impl Iterator<Item = (usize, &Server)> {
        self.servers
            .iter()
            .enumerate()
            .filter(|(_, s)| s.running.is_some())
    }

    /// Waits for a leader other than `not`, and returns its position.
    async fn leader(&self, not: Option<usize>) -> usize {
        let look = async {
            loop {
                for (n, server) in self.alive() {
                    if Some(n) != not && server.replica().leadership().borrow().is_self {
                        return n;
                    }
                }
                clock::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(TIMEOUT, look).await.expect("a leader")
    }

    async fn write(&self, leader: usize, value: u64) -> u64 {
        let command = Command::Autopilot {
            config: serde_json::json!(value),
            cas: None,
        };
        let replica = self.servers[leader].replica();
        replica.propose(command).await.unwrap().index
    }

    /// Returns the state of the first leader that a quorum confirms, as the HTTP API does. After a
    /// restart, that need not be the first server that leads.
    async fn read(&self) -> Arc<State> {
        let confirmed = async {
            loop {
                let replica = self.servers[self.leader(None).await].replica();
                match replica.read_barrier().await {
                    Ok(()) => return replica.snapshot(),
                    Err(ConsensusError::NotLeader(_) | ConsensusError::NoQuorum(_)) => {}
                    Err(other) => panic!("{other}"),
                }
                clock::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(TIMEOUT, confirmed)
            .await
            .expect("a confirmed leader")
    }

    /// Waits until a server has seen a term after `term`.
    async fn wait_for_term_after(&self, server: usize, term: u64) {
        let mut leadership = self.servers[server].replica().leadership();
        tokio::time::timeout(TIMEOUT, leadership.wait_for(|seen| seen.term > term))
            .await
            .expect("a later term")
            .unwrap();
    }

    async fn wait_for_value(&self, server: usize, index: u64, value: u64) {
        let replica = self.servers[server].replica();
        let mut applied = replica.applied();
        tokio::time::timeout(TIMEOUT, applied.wait_for(|at| *at >= index))
            .await
            .expect("applied in time")
            .unwrap();
        let state = replica.snapshot();
        assert_eq!(state.autopilot, Some(serde_json::json!(value)));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_reaches_every_server() {
    let trio = Trio::start().await;
    let leader = trio.leader(None).await;
    let index = trio.write(leader, 7).await;
    for n in 0..3 {
        trio.wait_for_value(n, index, 7).await;
    }
    // The leader knows this only after the follower's response.
    let replica = trio.servers[leader].replica();
    let known = async {
        while !replica.peers().iter().all(|p| p.last_index >= Some(index)) {
            clock::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, known)
        .await
        .expect("all answer");
    let peers = replica.peers();
    assert!(peers.len() == 3 && peers.iter().all(|p| p.voter));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_leader_is_replaced_and_restarts_with_its_data() {
    let mut trio = Trio::start().await;
    let first = trio.leader(None).await;
    trio.write(first, 1).await;
    trio.servers[first].kill().await;
    let second = trio.leader(Some(first)).await;
    let index = trio.write(second, 2).await;
    trio.servers[first].start().await;
    trio.wait_for_value(first, index, 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_is_far_behind_gets_a_snapshot() {
    let mut trio = Trio::start().await;
    let leader = trio.leader(None).await;
    let behind = (leader + 1) % 3;
    trio.servers[behind].kill().await;
    let mut index = 0;
    for value in 0..150 {
        index = trio.write(leader, value).await;
    }
    trio.servers[behind].start().await;
    trio.wait_for_value(behind, index, 149).await;
}

/// Returns a state of about ten megabytes as JSON.
fn large() -> State {
    let mut state = State::default();
    for number in 0..6000 {
        let filling = Uuid::new_v4().to_string().repeat(8);
        let job = Arc::new(Job {
            id: format!("job-{number}"),
            namespace: "default".to_owned(),
            meta: Some([("filling".to_owned(), filling)].into()),
            ..Job::default()
        });
        let key = State::job_key("default", &job.id);
        state.job_versions.insert(key.clone(), vec![job.clone()]);
        state.jobs.insert(key, job);
    }
    state
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restoring_a_large_snapshot_does_not_change_the_leader() {
    let trio = Trio::start().await;
    let leader = trio.leader(None).await;
    let large = large();
    let meta = ArchiveMeta::new(&large, 1, 0, &[]);
    let archive = wrap(&pack(&large, meta).unwrap());
    let restore = Command::Restore { archive };
    let address = Some(trio.servers[leader].address);
    let mut watched = Vec::new();
    for (_, server) in trio.alive() {
        let mut leadership = server.replica().leadership();
        let known = leadership.wait_for(|seen| seen.leader == address);
        tokio::time::timeout(TIMEOUT, known).await.unwrap().unwrap();
        watched.push(leadership);
    }
    let index = trio.servers[leader].replica().propose(restore).await;
    let index = index.unwrap().index;
    for (_, server) in trio.alive() {
        let mut applied = server.replica().applied();
        let reached = applied.wait_for(|at| *at >= index);
        tokio::time::timeout(TIMEOUT, reached)
            .await
            .unwrap()
            .unwrap();
        assert_eq!(server.replica().snapshot().jobs.len(), 6000);
    }
    for leadership in watched {
        let changed = leadership.has_changed().unwrap();
        assert!(!changed, "came to {:?}", leadership.borrow());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restart_of_all_servers_loses_nothing() {
    let mut trio = Trio::start().await;
    let leader = trio.leader(None).await;
    trio.write(leader, 42).await;
    for server in &mut trio.servers {
        server.kill().await;
    }
    for server in &mut trio.servers {
        server.start().await;
    }
    assert_eq!(trio.read().await.autopilot, Some(serde_json::json!(42)));
}

/// A server that is left alone starts elections, and stores a higher term. After the restart, the old
/// leader leads again, but only until it reaches that server.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restart_of_all_servers_loses_nothing_if_one_has_a_higher_term() {
    let mut trio = Trio::start().await;
    let leader = trio.leader(None).await;
    trio.write(leader, 42).await;
    let (follower, alone) = ((leader + 1) % 3, (leader + 2) % 3);
    let term = trio.servers[leader].replica().leadership().borrow().term;
    trio.servers[follower].kill().await;
    trio.servers[leader].kill().await;
    trio.wait_for_term_after(alone, term).await;
    trio.servers[alone].kill().await;
    for n in [leader, follower, alone] {
        trio.servers[n].start().await;
    }
    assert_eq!(trio.read().await.autopilot, Some(serde_json::json!(42)));
    trio.wait_for_term_after(leader, term).await;
    assert_eq!(trio.read().await.autopilot, Some(serde_json::json!(42)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_a_quorum_stops_serving() {
    let mut trio = Trio::start().await;
    let leader = trio.leader(None).await;
    for (n, server) in trio.servers.iter_mut().enumerate() {
        if n != leader {
            server.kill().await;
        }
    }
    let replica = trio.servers[leader].replica();
    // There must be no stale read from the beginning, even if the leader does not know yet that it is
    // isolated.
    let read = replica.read_barrier().await;
    assert!(read.is_err(), "a read was confirmed without a quorum");
    let mut leadership = replica.leadership();
    tokio::time::timeout(
        TIMEOUT,
        leadership.wait_for(|l| !l.is_self && l.leader.is_none()),
    )
    .await
    .expect("it gives up")
    .unwrap();
    let refused = replica.propose(Command::Barrier).await.unwrap_err();
    assert!(
        matches!(refused, ConsensusError::NotLeader(None)),
        "{refused}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_certificate_is_refused_by_raft() {
    let trio = Trio::start().await;
    let settings = trio
        .authority
        .settings("client-1", &["client.global.nomad"]);
    let pool = Pool::new(Some(Arc::new(Tls::load(settings).unwrap())));
    let request = axum::http::Request::get("/raft/status")
        .body(bytes::Bytes::new())
        .unwrap();
    let reply = pool.call(trio.servers[0].address, request).await.unwrap();
    assert_eq!(reply.status(), StatusCode::FORBIDDEN);
}

#[test]
fn a_damaged_store_is_refused_with_its_name() {
    let folder = tempfile::tempdir().unwrap();
    drop(Store::open(folder.path()).unwrap());
    let path: &Path = &folder.path().join("raft.redb");
    std::fs::write(path, b"not a store at all").unwrap();
    let problem = Store::open(folder.path()).unwrap_err().to_string();
    assert!(problem.contains("raft.redb"), "{problem}");
}

#[test]
fn a_store_in_use_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let held = Store::open(folder.path()).unwrap();
    let problem = Store::open(folder.path()).unwrap_err().to_string();
    drop(held);
    assert!(problem.contains("another agent is using it"), "{problem}");
}

/// Transfers the leadership from `leader` to another server.
async fn transfer_leadership(trio: &Trio, leader: usize, to: usize) {
    let id = trio.servers[to].id.to_string();
    let replica = trio.servers[leader].replica();
    replica.transfer_leadership(&id).await.unwrap();
    assert_eq!(trio.leader(None).await, to);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leadership_transfer_loses_no_entries() {
    let trio = Trio::start().await;
    let mut leader = trio.leader(None).await;
    for (round, step) in [1, 2, 1].into_iter().enumerate() {
        let to = (leader + step) % 3;
        let value = u64::try_from(round).unwrap();
        let index = trio.write(leader, value).await;
        transfer_leadership(&trio, leader, to).await;
        leader = to;
        trio.wait_for_value(leader, index, value).await;
    }
    trio.write(leader, 9).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leadership_is_not_transferred_to_dead_or_unknown_servers() {
    let mut trio = Trio::start().await;
    let leader = trio.leader(None).await;
    let dead = (leader + 1) % 3;
    trio.servers[dead].kill().await;
    // This entry is written after its death, so it is not up to date.
    trio.write(leader, 1).await;
    let replica = trio.servers[leader].replica();
    let id = trio.servers[dead].id.to_string();
    let refused = replica.transfer_leadership(&id).await.unwrap_err();
    assert!(refused.to_string().contains("not up to date"), "{refused}");
    let stranger = Uuid::new_v4().to_string();
    assert!(replica.transfer_leadership(&stranger).await.is_err());
    assert_eq!(trio.leader(None).await, leader);
    trio.write(leader, 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_server_can_join_again() {
    let mut trio = Trio::start().await;
    let leader = trio.leader(None).await;
    let removed = (leader + 1) % 3;
    trio.servers[removed].kill().await;
    let id = trio.servers[removed].id.to_string();
    let address = trio.servers[removed].address;
    let replica = trio.servers[leader].replica().clone();
    let remove = PeerChange::Remove { id: id.clone() };
    replica.change_peers(remove).await.unwrap();
    assert_eq!(replica.peers().len(), 2);
    let index = trio.write(leader, 5).await;
    trio.servers[removed].start().await;
    let leader = trio.leader(Some(removed)).await;
    let replica = trio.servers[leader].replica().clone();
    let add = PeerChange::Add {
        id: id.clone(),
        address,
    };
    replica.change_peers(add).await.unwrap();
    let own = |peers: Vec<crate::consensus::Peer>| peers.into_iter().find(|p| p.id == id).unwrap();
    assert!(!own(replica.peers()).voter);
    let leader = trio.leader(Some(removed)).await;
    trio.wait_for_value(removed, index, 5).await;
    let replica = trio.servers[leader].replica().clone();
    let promote = PeerChange::Promote { id: id.clone() };
    replica.change_peers(promote).await.unwrap();
    assert!(own(replica.peers()).voter);
}

#[tokio::test]
async fn the_defect_no_failover_leaves_the_cluster_without_a_leader() {
    let _planted = rehearse_tools::plant::trial::plant(rehearse_tools::plant::Plant::NoFailover);
    let mut trio = Trio::start().await;
    let first = trio.leader(None).await;
    trio.write(first, 1).await;
    trio.servers[first].kill().await;
    // Several times as long as an election.
    let none = tokio::time::timeout(Duration::from_secs(6), trio.leader(Some(first)));
    assert!(none.await.is_err(), "a leader was elected");
}
