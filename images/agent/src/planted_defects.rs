//! Tests that each defect has its effect. The defects of gossip, Raft, TLS and clients are tested
//! together with these parts.

use rehearse_jobspec::types::{AllocClientStatus, DeploymentStatus, NodeStatus, SECOND};
use rehearse_tools::plant::Plant;
use rehearse_tools::plant::trial::plant;
use serde_json::{Value, json};

use crate::scheduler::world::{World, job};
use crate::solo::{Server, service};

#[tokio::test]
async fn acl_open_allows_requests_without_a_token() {
    let mut server = Server::secured().await;
    server.token = "unknown".to_owned();
    assert_eq!(server.get("/v1/jobs").await.status, 403);
    let _planted = plant(Plant::AclOpen);
    assert_eq!(server.get("/v1/jobs").await.status, 200);
    let write = json!({ "Job": service(1) });
    assert_eq!(server.put("/v1/jobs", &write).await.status, 200);
}

#[tokio::test]
async fn lost_write_acknowledges_a_write_without_storing_it() {
    let _planted = plant(Plant::LostWrite);
    let server = Server::leading();
    for count in 1..=5 {
        let write = json!({ "Job": service(count) });
        server.put("/v1/jobs", &write).await.json();
    }
    let stored = server.get("/v1/job/web").await.json();
    assert_eq!(stored["TaskGroups"][0]["Count"], 3);
}

#[tokio::test(start_paused = true)]
async fn stale_reads_are_served_as_consistent_ones() {
    let server = Server::leading();
    server.solo.elect(None);
    assert_eq!(server.get("/v1/jobs").await.status, 500);
    let _planted = plant(Plant::StaleReads);
    let reply = server.get("/v1/jobs").await;
    assert_eq!(reply.status, 200);
    assert_eq!(reply.headers["x-nomad-knownleader"], "true");
    assert_eq!(reply.headers["x-nomad-lastcontact"], "0");
}

#[tokio::test]
async fn a_planted_defect_is_shown_by_agent_self() {
    let server = Server::leading();
    let planted = async || {
        let own = server.get("/v1/agent/self").await.json();
        own["stats"]["runtime"]["planted_defect"].clone()
    };
    assert_eq!(planted().await, Value::Null);
    let _planted = plant(Plant::StaleReads);
    assert_eq!(planted().await, "stale-reads");
}

const ONE: &str = "update {\n max_parallel = 1\n auto_revert = true\n }";

/// Returns how many of five allocations are stopped immediately after an update has begun.
fn stopped() -> usize {
    let mut world = World::with_nodes(4);
    world.register(&job(5, "1", ONE));
    world.settle_healthy();
    world.register(&job(5, "2", ONE));
    world.settle();
    world.allocs_without_health().len()
}

#[test]
fn max_parallel_ignored_replaces_all_at_once() {
    assert_eq!(stopped(), 1);
    let _planted = plant(Plant::MaxParallelIgnored);
    assert_eq!(stopped(), 5);
}

/// Returns the current version of the job after the deployment of its second version has failed.
fn after_failure() -> u64 {
    let mut world = World::with_nodes(3);
    world.register(&job(3, "1", ONE));
    world.settle_healthy();
    world.register(&job(3, "2", ONE));
    world.settle();
    world.now += 600 * SECOND;
    world.settle();
    let statuses = world.state.deployments.values().map(|d| d.status);
    assert!(statuses.into_iter().any(|s| s == DeploymentStatus::Failed));
    world.state.job("default", "whoami").unwrap().version
}

#[test]
fn no_auto_revert_leaves_the_failed_version() {
    assert_eq!(after_failure(), 2);
    let _planted = plant(Plant::NoAutoRevert);
    assert_eq!(after_failure(), 1);
}

/// Returns how many allocations run on living nodes after one of three nodes has failed.
fn on_living_nodes() -> usize {
    let mut world = World::with_nodes(3);
    let job = job(3, "1", "");
    world.register(&job);
    world.settle_healthy();
    let lost = world.wanted()[0].node_id.clone();
    world.set_node_status(&lost, NodeStatus::Down);
    world.evaluate(&job);
    world.settle();
    let wanted = world.wanted();
    let runs = |a: &&std::sync::Arc<rehearse_jobspec::types::Allocation>| {
        a.client_status == AllocClientStatus::Running && a.node_id != lost
    };
    wanted.iter().filter(runs).count()
}

#[test]
fn lost_node_kept_does_not_replace() {
    assert_eq!(on_living_nodes(), 3);
    let _planted = plant(Plant::LostNodeKept);
    assert!(on_living_nodes() < 3);
}

#[tokio::test]
async fn old_root_key_lost_makes_older_variables_unreadable() {
    let _planted = plant(Plant::OldRootKeyLost);
    let server = Server::leading();
    let write = json!({ "Items": { "colour": "green" } });
    assert_eq!(server.put("/v1/var/paint", &write).await.status, 200);
    assert_eq!(server.get("/v1/var/paint").await.status, 200);
    let rotated = server.put("/v1/operator/keyring/rotate", &json!({})).await;
    assert_eq!(rotated.status, 200);
    assert_eq!(server.get("/v1/var/paint").await.status, 500);
}
