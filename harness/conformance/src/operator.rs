//! Endpoints for operators: Raft, autopilot, licence, snapshots.

use rehearse_nomad::client::{Api, Exchange};
use rehearse_nomad::spec::Role;
use serde_json::{Value, json};

use super::acl::{denied, get};
use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Operator";
const HEALTH: &str = "operator/autopilot/health";
const AUTOPILOT: &str = "operator/autopilot/configuration";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(every_server_votes_and_one_leads),
    law!(the_raft_configuration_needs_a_management_token),
    law!(removing_a_peer_needs_exactly_one_name).until(1, 10, 1),
    law!(removing_a_peer_needs_its_id).since(1, 10, 1),
    law!(removing_an_unknown_peer_is_refused),
    law!(autopilot_reports_a_complete_cluster_as_healthy),
    law!(autopilot_shows_since_when_each_server_is_stable),
    law!(autopilots_health_comes_from_the_leader_even_for_stale_reads).needs_several(Role::Server),
    law!(autopilots_health_needs_the_right_to_read_operators),
    law!(autopilots_durations_are_strings),
    law!(autopilots_configuration_is_changed_only_at_its_index).alone(),
    law!(an_invalid_autopilot_configuration_is_refused),
    law!(a_community_edition_has_no_licence),
    law!(a_snapshot_is_an_archive_with_its_digest),
    law!(a_snapshot_needs_a_management_token),
    law!(a_restored_snapshot_brings_back_deleted_jobs).alone(),
    law!(leadership_is_transferred_to_exactly_one_named_peer).since(1, 7, 0),
    law!(an_unknown_operator_path_is_404).since(1, 7, 0),
];

async fn every_server_votes_and_one_leads(fixture: &Fixture) -> ConformanceResult {
    let raft = fixture.read("operator/raft/configuration").await?;
    let servers = items(&raft["Servers"]);
    let count = |key: &str| servers.iter().filter(|s| s[key] == true).count();
    let expected = fixture.directory.servers().count();
    ensure!(servers.len() == expected, "got {raft}")?;
    ensure!(count("Voter") == expected, "got {raft}")?;
    ensure!(count("Leader") == 1, "got {raft}")?;
    for server in servers {
        server.must_have("RaftProtocol", "3")?;
        let node = server["Node"].as_str().unwrap_or_default();
        let suffix = format!(".{}", fixture.region);
        ensure!(node.ends_with(&suffix), "got {server}")?;
        let address = server["Address"].as_str().unwrap_or_default();
        let known = fixture.directory.at(address).is_some();
        ensure!(known, "{address} is not one of the servers")?;
    }
    Ok(())
}

async fn the_raft_configuration_needs_a_management_token(fixture: &Fixture) -> ConformanceResult {
    let reader = fixture
        .with_rules("operator", "operator { policy = \"deny\" }")
        .await?;
    denied(&reader, get("operator/raft/configuration")).await
}

async fn removing_a_peer_needs_its_id(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.delete("operator/raft/peer").await?;
    answer.refused(400, "Must specify the peer's ID to remove")?;
    let words = "Removing a peer by address is not supported";
    let answer = fixture.delete("operator/raft/peer?address=b").await?;
    answer.refused(400, words)
}

async fn removing_a_peer_needs_exactly_one_name(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.delete("operator/raft/peer").await?;
    answer.refused(400, "Must specify either ?id")?;
    let answer = fixture.delete("operator/raft/peer?id=a&address=b").await?;
    answer.refused(400, "Must specify only one of ?id or ?address")
}

async fn removing_an_unknown_peer_is_refused(fixture: &Fixture) -> ConformanceResult {
    let id = uuid::Uuid::new_v4();
    fixture
        .delete(&format!("operator/raft/peer?id={id}"))
        .await?
        .refused(500, "was not found in the Raft configuration")
}

/// Waits until a server reports a healthy cluster. On a busy machine, a follower can fall behind for a moment.
async fn healthy(fixture: &Fixture, api: &Api, path: &str) -> Result<Value, ConformanceFailure> {
    let is = |health: &Value| health["Healthy"] == true && !items(&health["Servers"]).is_empty();
    fixture.wait_at(api, "a healthy cluster", path, is).await
}

async fn autopilot_reports_a_complete_cluster_as_healthy(fixture: &Fixture) -> ConformanceResult {
    let health = healthy(fixture, fixture.api()?, HEALTH).await?;
    let servers = fixture.directory.servers().count();
    let tolerance = (servers - 1) / 2;
    health.must_have("FailureTolerance", tolerance)?;
    ensure!(items(&health["Servers"]).len() == servers, "got {health}")
}

async fn autopilot_shows_since_when_each_server_is_stable(fixture: &Fixture) -> ConformanceResult {
    let health = healthy(fixture, fixture.api()?, HEALTH).await?;
    let keys = [
        "ID",
        "Name",
        "Address",
        "SerfStatus",
        "Version",
        "Leader",
        "LastContact",
        "LastTerm",
        "LastIndex",
        "Healthy",
        "Voter",
        "StableSince",
    ];
    for server in items(&health["Servers"]) {
        server.must_have_keys(&keys)?;
        server.must_have("SerfStatus", "alive")?;
        let contact = server["LastContact"].as_str().unwrap_or_default();
        ensure!(contact.ends_with('s'), "got {server}")?;
        let since = server["StableSince"].as_str().unwrap_or_default();
        ensure!(since.starts_with("20"), "got {server}")?;
    }
    Ok(())
}

/// Nomad ignores `stale` here (`nomad/operator_endpoint.go` resets `AllowStale`), because only the leader knows when
/// it last heard of the other servers.
async fn autopilots_health_comes_from_the_leader_even_for_stale_reads(
    fixture: &Fixture,
) -> ConformanceResult {
    for server in fixture.directory.servers() {
        healthy(fixture, &server.api, &format!("{HEALTH}?stale")).await?;
    }
    Ok(())
}

async fn autopilots_health_needs_the_right_to_read_operators(
    fixture: &Fixture,
) -> ConformanceResult {
    let request = Exchange::new("GET", HEALTH);
    let anonymous = fixture.api()?.without_token();
    denied(&anonymous, request.clone()).await?;
    let reader = fixture
        .with_rules("operator", "operator { policy = \"read\" }")
        .await?;
    let mut answer = reader.exchange(&request).await?;
    // The same report has the status 429 while the cluster is not healthy.
    if answer.status == 429 {
        answer.status = 200;
    }
    let health = answer.value()?;
    ensure!(health["Healthy"].is_boolean(), "got {health}")
}

async fn autopilots_durations_are_strings(fixture: &Fixture) -> ConformanceResult {
    let config = fixture.read(AUTOPILOT).await?;
    config.must_have("LastContactThreshold", "200ms")?;
    config.must_have("ServerStabilizationTime", "10s")?;
    config.must_have("MaxTrailingLogs", 250)?;
    ensure!(config["CleanupDeadServers"].is_boolean(), "got {config}")
}

async fn autopilots_configuration_is_changed_only_at_its_index(
    fixture: &Fixture,
) -> ConformanceResult {
    let before = fixture.read(AUTOPILOT).await?;
    let index = before["ModifyIndex"].as_u64().unwrap_or_default();
    fixture.at_end(Exchange::new("PUT", AUTOPILOT).json(&before));
    let mut other = before.clone();
    other["MaxTrailingLogs"] = json!(300);
    let wrong = format!("{AUTOPILOT}?cas={}", index + 1_000_000);
    let refused = fixture.write(&wrong, &other).await?;
    ensure!(refused == false, "expected false, got {refused}")?;
    let right = format!("{AUTOPILOT}?cas={index}");
    let taken = fixture.write(&right, &other).await?;
    ensure!(taken == true, "expected true, got {taken}")?;
    let after = fixture.read(AUTOPILOT).await?;
    after.must_have("MaxTrailingLogs", 300)?;
    ensure!(after["ModifyIndex"].as_u64() > Some(index), "got {after}")
}

async fn an_invalid_autopilot_configuration_is_refused(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "LastContactThreshold": "soon" });
    let answer = fixture.put(AUTOPILOT, &body).await?;
    answer.refused(400, "Error parsing autopilot config")
}

async fn a_community_edition_has_no_licence(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("operator/license").await?.status(204)?;
    ensure!(answer.body.is_empty(), "got {}", answer.text())
}

async fn a_snapshot_is_an_archive_with_its_digest(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("operator/snapshot").await?.status(200)?;
    let digest = answer.header("digest").unwrap_or_default();
    ensure!(digest.starts_with("sha-256="), "the digest is `{digest}`")?;
    let gzip = answer.body.starts_with(&[0x1f, 0x8b]);
    ensure!(gzip, "{} bytes that are not gzip", answer.body.len())
}

async fn a_snapshot_needs_a_management_token(fixture: &Fixture) -> ConformanceResult {
    let anonymous = fixture.api()?.without_token();
    denied(&anonymous, get("operator/snapshot")).await
}

async fn a_restored_snapshot_brings_back_deleted_jobs(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    fixture.evaluate(&job).await?;
    let path = format!("job/{}", sample_jobs::id(&job));
    wait_idle(fixture).await?;
    // Makes the snapshot smaller: removes what other cases left.
    fixture.put("system/gc", &json!({})).await?.empty()?;
    let snapshot = fixture.get("operator/snapshot").await?.status(200)?.body;
    fixture.purge("default", sample_jobs::id(&job)).await?;
    fixture.get(&path).await?.refused(404, "job not found")?;
    let restore = Exchange::new("PUT", "operator/snapshot").raw(snapshot);
    fixture.ask(restore).await?.status(200)?;
    fixture.read(&path).await.map(drop)
}

/// Waits until no allocation or evaluation of other cases is still ending. A restore loses what clients reported
/// since the snapshot, and they do not report it again: the servers would believe forever that such an allocation is
/// running, and a drain of its node would never end.
async fn wait_idle(fixture: &Fixture) -> Result<(), ConformanceFailure> {
    // An evaluation that is delayed, e.g. after a failed allocation, changes nothing now.
    let waits = |eval: &Value| {
        let until = eval["WaitUntil"].as_str();
        until.is_some_and(|until| !until.starts_with("0001-"))
    };
    let decided = |evals: &Value| {
        let mut evals = items(evals).iter();
        evals.all(|eval| eval["Status"] != "pending" || waits(eval))
    };
    let evals = "evaluations?namespace=*";
    fixture
        .wait_for("no pending evaluation", evals, decided)
        .await?;
    let ended = |alloc: &Value| {
        let status = alloc["ClientStatus"].as_str();
        alloc["DesiredStatus"] == "run" || !matches!(status, Some("pending" | "running"))
    };
    let over = |allocs: &Value| items(allocs).iter().all(ended);
    let allocs = "allocations?namespace=*";
    fixture
        .wait_for("no allocation that is being stopped", allocs, over)
        .await
        .map(drop)
}

async fn leadership_is_transferred_to_exactly_one_named_peer(
    fixture: &Fixture,
) -> ConformanceResult {
    let path = "operator/raft/transfer-leadership";
    let answer = fixture.put(path, &json!({})).await?;
    answer.refused(400, "must specify id or address")?;
    let id = uuid::Uuid::new_v4();
    let both = format!("{path}?id={id}&address=10.0.0.1:4647");
    let answer = fixture.put(&both, &json!({})).await?;
    answer.refused(400, "must specify either id or address")
}

async fn an_unknown_operator_path_is_404(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("operator/raft/nothing").await?;
    answer.refused(404, "Invalid method")
}
