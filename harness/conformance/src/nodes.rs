//! Nodes: the registrations of clients.

use rehearse_nomad::client::Exchange;
use rehearse_nomad::spec::Role;
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Nodes";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(every_client_is_a_ready_node),
    law!(a_listed_node_has_its_main_fields),
    law!(a_nodes_driver_is_detected_and_healthy),
    law!(a_node_hides_its_secret),
    law!(a_node_has_its_attributes),
    law!(a_node_has_its_resources),
    law!(a_node_has_the_address_of_its_api),
    law!(a_nodes_registration_is_recorded_in_its_events),
    law!(nodes_are_listed_by_id_prefix),
    law!(an_invalid_id_prefix_is_refused),
    law!(resources_are_listed_on_request),
    law!(an_unknown_node_is_404_to_read),
    law!(an_unknown_node_is_500_to_change),
    law!(eligibility_is_one_of_two_words),
    law!(an_ineligible_node_gets_nothing_new_and_keeps_what_it_has).alone(),
    law!(eligibility_is_recorded_as_an_event).alone(),
    law!(a_nodes_allocations_are_listed_with_their_jobs),
    // It evaluates the jobs of other cases, too, which can cancel their own evaluations.
    law!(evaluating_a_node_evaluates_its_jobs).alone(),
    law!(a_nodes_pool_is_default).since(1, 6, 0),
    law!(the_built_in_pools_exist).since(1, 6, 0),
    law!(a_pool_lists_its_nodes_and_jobs).since(1, 6, 0),
];

async fn every_client_is_a_ready_node(fixture: &Fixture) -> ConformanceResult {
    let nodes = fixture.nodes().await?;
    let names: Vec<_> = nodes.iter().filter_map(|n| n["Name"].as_str()).collect();
    for client in fixture.directory.of_role(Role::Client) {
        let name = client.info.name.as_str();
        ensure!(names.contains(&name), "`{name}` is not in {names:?}")?;
    }
    Ok(())
}

async fn a_listed_node_has_its_main_fields(fixture: &Fixture) -> ConformanceResult {
    let keys = [
        "ID",
        "Name",
        "Address",
        "Datacenter",
        "NodeClass",
        "Version",
        "Drain",
        "SchedulingEligibility",
        "Status",
        "StatusDescription",
        "Drivers",
        "HostVolumes",
        "CreateIndex",
        "ModifyIndex",
    ];
    for node in fixture.nodes().await? {
        node.must_have_keys(&keys)?;
        node.must_have("Datacenter", &fixture.datacenter)?;
        node["Version"].must_be(fixture.version.to_string())?;
        let address = node["Address"].as_str().unwrap_or_default();
        let entries = fixture.directory.of_role(Role::Client);
        let mut addresses = entries.map(|entry| entry.info.address.to_string());
        let is = addresses.any(|listed| listed == address);
        ensure!(is, "{address} is not one of the clients")?;
    }
    Ok(())
}

async fn a_nodes_driver_is_detected_and_healthy(fixture: &Fixture) -> ConformanceResult {
    for node in fixture.nodes().await? {
        let driver = &node["Drivers"]["raw_exec"];
        driver.must_have("Detected", true)?;
        driver.must_have("Healthy", true)?;
        driver.must_have("HealthDescription", "Healthy")?;
    }
    Ok(())
}

async fn read_first_node(fixture: &Fixture) -> Result<Value, ConformanceFailure> {
    let id = fixture.first_node().await?;
    fixture.read(&format!("node/{id}")).await
}

async fn a_node_hides_its_secret(fixture: &Fixture) -> ConformanceResult {
    let node = read_first_node(fixture).await?;
    ensure!(node["SecretID"] == "", "its secret is shown")
}

async fn a_node_has_its_attributes(fixture: &Fixture) -> ConformanceResult {
    let node = read_first_node(fixture).await?;
    let keys = [
        "cpu.arch",
        "cpu.numcores",
        "cpu.totalcompute",
        "kernel.name",
        "memory.totalbytes",
        "nomad.version",
        "driver.raw_exec",
        "unique.hostname",
        "unique.network.ip-address",
        "unique.storage.bytestotal",
    ];
    node["Attributes"].must_have_keys_as("it", &keys)?;
    let attributes = node["Attributes"].as_object().into_iter().flatten();
    let texts = attributes.clone().all(|(_, value)| value.is_string());
    ensure!(texts, "not all attributes are texts")?;
    ensure!(node["Attributes"]["kernel.name"] == "linux", "no linux")?;
    ensure!(node["Attributes"]["driver.raw_exec"] == "1", "no raw_exec")
}

async fn a_node_has_its_resources(fixture: &Fixture) -> ConformanceResult {
    let node = read_first_node(fixture).await?;
    let resources = &node["NodeResources"];
    ensure!(resources["Cpu"]["CpuShares"] == 4000, "got {resources}")?;
    ensure!(resources["Memory"]["MemoryMB"] == 4096, "got {resources}")?;
    ensure!(
        resources["Disk"]["DiskMB"].as_u64() > Some(0),
        "got {resources}"
    )?;
    let reserved = &node["ReservedResources"];
    ensure!(reserved["Cpu"]["CpuShares"] == 0, "got {reserved}")
}

async fn a_node_has_the_address_of_its_api(fixture: &Fixture) -> ConformanceResult {
    let node = read_first_node(fixture).await?;
    let client = &fixture.first(Role::Client)?.info;
    node["HTTPAddr"].must_be(match client.api_addr.split_once("://") {
        Some((_, direct)) if client.address.is_loopback() => direct.to_owned(),
        _ => format!("{}:4646", client.address),
    })?;
    node["TLSEnabled"].must_be(true)?;
    let class = node["ComputedClass"].as_str().unwrap_or_default();
    ensure!(class.starts_with("v1:"), "its class is `{class}`")?;
    let at = node["StatusUpdatedAt"].as_u64().unwrap_or(0);
    ensure!(
        at > 1_600_000_000 && at < 20_000_000_000,
        "{at} is not a time in seconds"
    )
}

async fn a_nodes_registration_is_recorded_in_its_events(fixture: &Fixture) -> ConformanceResult {
    let node = read_first_node(fixture).await?;
    let events = items(&node["Events"]);
    ensure!(events.len() <= 10, "it has {} events", events.len())?;
    for event in events {
        event.must_have_keys(&["Message", "Subsystem", "Timestamp", "Details"])?;
    }
    let words = texts(&node["Events"], "Message");
    let known = words.iter().any(|word| word.starts_with("Node "));
    ensure!(known, "got {words:?}")
}

async fn nodes_are_listed_by_id_prefix(fixture: &Fixture) -> ConformanceResult {
    let id = fixture.first_node().await?;
    let found = fixture.read(&format!("nodes?prefix={}", &id[..8])).await?;
    ensure!(texts(&found, "ID").contains(&id.as_str()), "got {found}")?;
    let others = items(&found).iter().filter(|node| {
        let id_of = node["ID"].as_str().unwrap_or_default();
        !id_of.starts_with(&id[..8])
    });
    ensure!(others.count() == 0, "got {found}")
}

async fn an_invalid_id_prefix_is_refused(fixture: &Fixture) -> ConformanceResult {
    let id = fixture.first_node().await?;
    for prefix in [&id[..3], "nonsense"] {
        let path = format!("nodes?prefix={prefix}");
        fixture.get(&path).await?.status(500)?;
    }
    Ok(())
}

async fn resources_are_listed_on_request(fixture: &Fixture) -> ConformanceResult {
    // By default they are missing or null.
    let plain = fixture.read("nodes").await?;
    ensure!(plain[0]["NodeResources"].is_null(), "unasked: {plain}")?;
    let with = fixture.read("nodes?resources=true").await?;
    for key in ["NodeResources", "ReservedResources"] {
        ensure!(with[0][key].is_object(), "`{key}` is {}", with[0][key])?;
    }
    Ok(())
}

async fn an_unknown_node_is_404_to_read(fixture: &Fixture) -> ConformanceResult {
    let path = format!("node/{}", uuid::Uuid::new_v4());
    fixture.get(&path).await?.refused(404, "node not found")
}

async fn an_unknown_node_is_500_to_change(fixture: &Fixture) -> ConformanceResult {
    let path = format!("node/{}", uuid::Uuid::new_v4());
    let body = json!({ "Eligibility": "eligible" });
    let answer = fixture.put(&format!("{path}/eligibility"), &body).await?;
    answer.refused(500, "node not found")?;
    for verb in ["evaluate", "purge"] {
        let answer = fixture.put(&format!("{path}/{verb}"), &json!({})).await?;
        answer.refused(500, "node not found")?;
    }
    Ok(())
}

async fn eligibility_is_one_of_two_words(fixture: &Fixture) -> ConformanceResult {
    let path = format!("node/{}/eligibility", fixture.first_node().await?);
    fixture
        .put(&path, &json!({ "Eligibility": "perhaps" }))
        .await?
        .refused(500, "invalid scheduling eligibility \"perhaps\"")
}

async fn an_ineligible_node_gets_nothing_new_and_keeps_what_it_has(
    fixture: &Fixture,
) -> ConformanceResult {
    let node = fixture.first_node().await?;
    let mut job = sample_jobs::service(fixture, "web");
    job["Constraints"] = json!([
        { "LTarget": "${node.unique.id}", "Operand": "=", "RTarget": node },
    ]);
    fixture.start(&job, 1).await?;
    let path = format!("node/{node}/eligibility");
    let eligible = json!({ "Eligibility": "eligible" });
    fixture.at_end(Exchange::new("PUT", &path).json(&eligible));
    let reply = fixture
        .write(&path, &json!({ "Eligibility": "ineligible" }))
        .await?;
    let keys = ["NodeModifyIndex", "EvalIDs", "EvalCreateIndex", "Index"];
    reply.must_have_keys_as("the reply", &keys)?;
    let mut more = sample_jobs::service(fixture, "more");
    more["Constraints"] = job["Constraints"].clone();
    let eval = fixture.evaluate(&more).await?;
    ensure!(eval["QueuedAllocations"]["web"] == 1, "got {eval}")?;
    fixture.wait_running(&job, 1).await?;
    fixture.write(&path, &eligible).await?;
    fixture.wait_running(&more, 1).await?;
    Ok(())
}

async fn eligibility_is_recorded_as_an_event(fixture: &Fixture) -> ConformanceResult {
    let node = fixture.first_node().await?;
    let path = format!("node/{node}/eligibility");
    let eligible = json!({ "Eligibility": "eligible" });
    fixture.at_end(Exchange::new("PUT", &path).json(&eligible));
    fixture
        .write(&path, &json!({ "Eligibility": "ineligible" }))
        .await?;
    fixture.write(&path, &eligible).await?;
    let node = fixture.read(&format!("node/{node}")).await?;
    node["Events"].must_list("Message", "Node marked as ineligible for scheduling")?;
    node["Events"].must_list("Message", "Node marked as eligible for scheduling")
}

async fn a_nodes_allocations_are_listed_with_their_jobs(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    let allocs = fixture.start(&job, 1).await?;
    let node = allocs[0]["NodeID"].as_str().unwrap_or_default();
    let there = fixture.read(&format!("node/{node}/allocations")).await?;
    let found = items(&there).iter().find(|a| a["ID"] == allocs[0]["ID"]);
    ensure!(found.is_some(), "it is not among its node's")?;
    let whole = found.is_some_and(|alloc| alloc["Job"]["ID"] == sample_jobs::id(&job));
    ensure!(whole, "its job is not in it")
}

async fn evaluating_a_node_evaluates_its_jobs(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    let allocs = fixture.start(&job, 1).await?;
    let node = allocs[0]["NodeID"].as_str().unwrap_or_default();
    let reply = fixture
        .write(&format!("node/{node}/evaluate"), &json!({}))
        .await?;
    ensure!(!items(&reply["EvalIDs"]).is_empty(), "got {reply}")?;
    let evals = fixture.read_of(&job, "evaluations").await?;
    evals.must_list("TriggeredBy", "node-update")
}

async fn a_nodes_pool_is_default(fixture: &Fixture) -> ConformanceResult {
    let nodes = fixture.nodes().await?;
    let pools: Vec<_> = nodes.iter().map(|node| &node["NodePool"]).collect();
    let all = pools.iter().all(|pool| **pool == "default");
    ensure!(all, "got {pools:?}")
}

async fn the_built_in_pools_exist(fixture: &Fixture) -> ConformanceResult {
    let pools = fixture.read("node/pools").await?;
    let names = texts(&pools, "Name");
    for name in ["default", "all"] {
        ensure!(names.contains(&name), "`{name}` is not in {names:?}")?;
    }
    Ok(())
}

async fn a_pool_lists_its_nodes_and_jobs(fixture: &Fixture) -> ConformanceResult {
    let pool = fixture.read("node/pool/default").await?;
    pool.must_have("Name", "default")?;
    let node = fixture.first_node().await?;
    for name in ["default", "all"] {
        let nodes = fixture.read(&format!("node/pool/{name}/nodes")).await?;
        let ids = texts(&nodes, "ID");
        ensure!(
            ids.contains(&node.as_str()),
            "{name}: {node} is not in {ids:?}"
        )?;
    }
    let job = fixture.register_waiting().await?;
    for (name, expected) in [("default", true), ("all", false)] {
        let jobs = fixture.read(&format!("node/pool/{name}/jobs")).await?;
        let is_there = texts(&jobs, "ID").contains(&sample_jobs::id(&job));
        ensure!(is_there == expected, "{name}: {jobs}")?;
    }
    fixture
        .get(&format!("node/pool/{}", fixture.named("none")))
        .await?
        .refused(404, "node pool not found")
}
