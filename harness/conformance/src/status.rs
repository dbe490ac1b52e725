//! Status, regions and health: endpoints that need no token.

use rehearse_nomad::client::{Answer, Exchange};
use rehearse_nomad::spec::Role;
use serde_json::{Value, json};

use super::acl::{may_read, read_with};
use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;

const SECTION: &str = "Status, regions, health";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(the_leader_is_named_by_its_rpc_address),
    law!(every_agent_names_the_same_leader),
    law!(the_peers_are_the_servers_rpc_addresses),
    law!(the_regions_are_listed),
    law!(status_needs_no_token),
    law!(status_returns_no_index),
    law!(a_wrong_method_is_405),
    law!(a_server_reports_only_the_health_of_the_server),
    law!(a_client_reports_only_the_health_of_the_client),
    law!(the_health_of_a_missing_role_is_500_in_json),
    law!(an_unknown_region_has_no_path),
];

async fn the_leader_is_named_by_its_rpc_address(fixture: &Fixture) -> ConformanceResult {
    let leader = fixture.read("status/leader").await?;
    let address = leader.as_str().unwrap_or_default();
    ensure!(address.ends_with(":4647"), "expected IP:4647, got {leader}")?;
    ensure!(
        fixture.directory.at(address).is_some(),
        "{leader} is not one of the cluster's servers"
    )
}

async fn every_agent_names_the_same_leader(fixture: &Fixture) -> ConformanceResult {
    let mut seen: Vec<Value> = Vec::new();
    for entry in fixture.directory.all() {
        seen.push(read_with(&entry.api, "status/leader").await?);
    }
    let first = &seen[0];
    let is_address = first.as_str().is_some_and(|text| !text.is_empty());
    ensure!(is_address, "the leader is {first}")?;
    ensure!(
        seen.iter().all(|leader| leader == first),
        "the agents name {seen:?}"
    )
}

async fn the_peers_are_the_servers_rpc_addresses(fixture: &Fixture) -> ConformanceResult {
    let peers = fixture.read("status/peers").await?;
    let servers = fixture.directory.servers();
    let mut expected: Vec<Value> = servers
        .map(|server| json!(format!("{}:4647", server.info.address)))
        .collect();
    let mut seen = items(&peers).to_vec();
    for list in [&mut expected, &mut seen] {
        list.sort_by_key(ToString::to_string);
    }
    ensure!(seen == expected, "expected {expected:?}, got {seen:?}")
}

async fn the_regions_are_listed(fixture: &Fixture) -> ConformanceResult {
    let regions = fixture.read("regions").await?;
    regions.must_be(json!([fixture.region]))
}

async fn status_needs_no_token(fixture: &Fixture) -> ConformanceResult {
    let anonymous = fixture.api()?.without_token();
    for path in ["status/leader", "status/peers", "regions", "agent/health"] {
        may_read(&anonymous, path).await?;
    }
    Ok(())
}

async fn status_returns_no_index(fixture: &Fixture) -> ConformanceResult {
    for path in ["status/leader", "status/peers", "regions"] {
        let answer = fixture.get(path).await?.status(200)?;
        let index = answer.header("x-nomad-index");
        ensure!(index.is_none(), "{path} carries the index {index:?}")?;
    }
    Ok(())
}

async fn a_wrong_method_is_405(fixture: &Fixture) -> ConformanceResult {
    for path in ["status/leader", "status/peers", "nodes", "allocations"] {
        fixture.delete(path).await?.refused(405, "Invalid method")?;
    }
    Ok(())
}

async fn health_of(
    fixture: &Fixture,
    role: Role,
    query: &str,
) -> Result<Answer, ConformanceFailure> {
    let request = Exchange::new("GET", &format!("agent/health{query}"));
    Ok(fixture.first(role)?.api.exchange(&request).await?)
}

async fn a_server_reports_only_the_health_of_the_server(fixture: &Fixture) -> ConformanceResult {
    let health = health_of(fixture, Role::Server, "").await?.value()?;
    let expected = json!({ "server": { "ok": true, "message": "ok" } });
    health.must_be(expected)
}

async fn a_client_reports_only_the_health_of_the_client(fixture: &Fixture) -> ConformanceResult {
    let health = health_of(fixture, Role::Client, "").await?.value()?;
    let expected = json!({ "client": { "ok": true, "message": "ok" } });
    health.must_be(expected)
}

async fn the_health_of_a_missing_role_is_500_in_json(fixture: &Fixture) -> ConformanceResult {
    for (request, other) in [(Role::Server, Role::Client), (Role::Client, Role::Server)] {
        let answer = health_of(fixture, request, &format!("?type={other}")).await?;
        let words = format!("{other} not enabled");
        answer.refused(500, &words)?;
    }
    Ok(())
}

async fn an_unknown_region_has_no_path(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("jobs?region=nowhere").await?;
    answer.refused(500, "No path to region")
}
