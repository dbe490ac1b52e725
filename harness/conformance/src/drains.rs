//! Drains of nodes.

use rehearse_nomad::client::Exchange;
use rehearse_nomad::spec::Role;
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Drains";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(draining_an_unknown_node_is_refused),
    law!(a_drained_node_is_empty_and_stays_ineligible)
        .needs_several(Role::Client)
        .alone(),
    law!(a_drain_moves_services_one_by_one)
        .needs_several(Role::Client)
        .alone(),
    law!(a_running_drain_is_shown).alone(),
    law!(a_draining_node_cannot_be_made_eligible).alone(),
    law!(a_cancelled_drain_leaves_the_node_as_requested).alone(),
    law!(a_drain_waits_for_batch_work_until_its_deadline).alone(),
    law!(a_forced_drain_waits_for_nothing).alone(),
    law!(drained_batch_work_is_placed_again)
        .needs_several(Role::Client)
        .until(1, 11, 0)
        .alone(),
    law!(drained_batch_work_ends)
        .needs_several(Role::Client)
        .since(1, 11, 0)
        .alone(),
    law!(system_jobs_are_drained_last_or_left).alone(),
    law!(a_drain_is_recorded_in_the_nodes_events).alone(),
];

const SECOND: i64 = 1_000_000_000;

/// Drains a node. It becomes eligible again when the case ends.
async fn drain(
    fixture: &Fixture,
    node: &str,
    deadline: i64,
    system: bool,
) -> Result<Value, ConformanceFailure> {
    let path = format!("node/{node}/drain");
    let end = json!({ "DrainSpec": null, "MarkEligible": true });
    fixture.at_end(Exchange::new("PUT", &path).json(&end));
    let spec = json!({ "Deadline": deadline, "IgnoreSystemJobs": !system });
    fixture.write(&path, &json!({ "DrainSpec": spec })).await
}

/// Starts a service on one node, from which it can move to others. Returns the node.
async fn on_a_node(
    fixture: &Fixture,
    job: &mut Value,
    count: usize,
) -> Result<String, ConformanceFailure> {
    let node = fixture.first_node().await?;
    job["Affinities"] = json!([{
        "LTarget": "${node.unique.id}", "Operand": "=", "RTarget": node, "Weight": 100,
    }]);
    fixture.start(job, count).await?;
    Ok(node)
}

async fn drained(fixture: &Fixture, node: &str) -> Result<Value, ConformanceFailure> {
    let path = format!("node/{node}");
    let over = |node: &Value| node["DrainStrategy"].is_null() && node["Drain"] != true;
    fixture.wait_for("an end of the drain", &path, over).await
}

async fn draining_an_unknown_node_is_refused(fixture: &Fixture) -> ConformanceResult {
    let path = format!("node/{}/drain", uuid::Uuid::new_v4());
    let body = json!({ "DrainSpec": { "Deadline": SECOND } });
    let answer = fixture.put(&path, &body).await?;
    answer.refused(500, "node not found")
}

async fn a_drained_node_is_empty_and_stays_ineligible(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    let node = on_a_node(fixture, &mut job, 1).await?;
    let reply = drain(fixture, &node, 60 * SECOND, true).await?;
    let keys = ["NodeModifyIndex", "EvalIDs", "EvalCreateIndex", "Index"];
    reply.must_have_keys_as("the reply", &keys)?;
    let after = drained(fixture, &node).await?;
    after["SchedulingEligibility"].must_be_as("it", "ineligible")?;
    let allocs = fixture.wait_running(&job, 1).await?;
    ensure!(allocs[0]["NodeID"] != node, "it is still there")
}

async fn a_drain_moves_services_one_by_one(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 6);
    job["Spreads"] = json!([{ "Attribute": "${node.unique.id}", "Weight": 100 }]);
    let before = fixture.start(&job, 6).await?;
    fixture.wait_deployed(&job, "successful").await?;
    let node = fixture.first_node().await?;
    let there = before.iter().filter(|a| a["NodeID"] == node).count();
    ensure!(there >= 2, "only {there} began on the node")?;
    drain(fixture, &node, 60 * SECOND, true).await?;
    drained(fixture, &node).await?;
    let after = fixture.wait_running(&job, 6).await?;
    let away = after.iter().all(|alloc| alloc["NodeID"] != node);
    ensure!(away, "some are still there")?;
    let all = fixture.read_of(&job, "allocations").await?;
    let words = texts(&all, "DesiredDescription");
    let moved = words.iter().filter(|w| **w == "alloc is being migrated");
    ensure!(moved.count() == there, "got {words:?}")?;
    let old = |alloc: &Value| before.iter().any(|earlier| earlier["ID"] == alloc["ID"]);
    let new = after.iter().filter(|alloc| !old(alloc));
    let mut made: Vec<_> = new.map(|alloc| alloc["CreateIndex"].as_u64()).collect();
    made.sort_unstable();
    made.dedup();
    ensure!(made.len() == there, "some were moved by the same plan")
}

/// Starts a long batch job. Returns the job and its node.
async fn busy(fixture: &Fixture) -> Result<(Value, String), ConformanceFailure> {
    let mut job = sample_jobs::batch(fixture, "long", 0);
    job = sample_jobs::with_arguments(job, &["workload", "-start-delay", "10m"]);
    let node = on_a_node(fixture, &mut job, 1).await?;
    Ok((job, node))
}

async fn a_running_drain_is_shown(fixture: &Fixture) -> ConformanceResult {
    let (_, node) = busy(fixture).await?;
    drain(fixture, &node, 600 * SECOND, true).await?;
    let seen = fixture.read(&format!("node/{node}")).await?;
    let strategy = &seen["DrainStrategy"];
    ensure!(strategy["Deadline"] == 600 * SECOND, "got {strategy}")?;
    strategy.must_have("IgnoreSystemJobs", false)?;
    let keys = ["ForceDeadline", "StartedAt"];
    strategy.must_have_keys_as("it", &keys)?;
    let list = fixture.read(&format!("nodes?prefix={node}")).await?;
    ensure!(list[0]["Drain"] == true, "got {list}")?;
    list[0]["SchedulingEligibility"].must_be_as("it", "ineligible")?;
    if fixture.at_least(1, 1, 0) {
        seen["LastDrain"].must_have("Status", "draining")?;
    }
    Ok(())
}

async fn a_draining_node_cannot_be_made_eligible(fixture: &Fixture) -> ConformanceResult {
    let (_, node) = busy(fixture).await?;
    drain(fixture, &node, 600 * SECOND, true).await?;
    let words = "can not set node's scheduling eligibility to eligible while it is draining";
    let path = format!("node/{node}/eligibility");
    let body = json!({ "Eligibility": "eligible" });
    fixture.put(&path, &body).await?.refused(500, words)
}

async fn a_cancelled_drain_leaves_the_node_as_requested(fixture: &Fixture) -> ConformanceResult {
    let (job, node) = busy(fixture).await?;
    drain(fixture, &node, 600 * SECOND, true).await?;
    let path = format!("node/{node}/drain");
    let stay = json!({ "DrainSpec": null, "MarkEligible": false });
    fixture.write(&path, &stay).await?;
    let seen = drained(fixture, &node).await?;
    seen.must_have("SchedulingEligibility", "ineligible")?;
    seen["LastDrain"].must_have("Status", "canceled")?;
    drain(fixture, &node, 600 * SECOND, true).await?;
    let back = json!({ "DrainSpec": null, "MarkEligible": true });
    fixture.write(&path, &back).await?;
    let seen = drained(fixture, &node).await?;
    seen.must_have("SchedulingEligibility", "eligible")?;
    fixture.wait_running(&job, 1).await.map(drop)
}

/// Waits until an allocation is replaced by another one that is running.
async fn replaced(
    fixture: &Fixture,
    job: &Value,
    old: &Value,
) -> Result<Value, ConformanceFailure> {
    let new = |alloc: &&Value| {
        alloc["DesiredStatus"] == "run"
            && alloc["ClientStatus"] == "running"
            && alloc["ID"] != old["ID"]
    };
    let is_old = |alloc: &&Value| alloc["ID"] == old["ID"];
    let replaced = |allocs: &Value| {
        let stops = items(allocs).iter().find(is_old);
        stops.is_none_or(|old| old["DesiredStatus"] == "stop")
            && items(allocs).iter().filter(new).count() == 1
    };
    let allocs = fixture.wait_allocs(job, "a replacement", replaced).await?;
    let found = items(&allocs).iter().find(new).cloned();
    found.ok_or_else(|| ConformanceFailure::new("it was there a moment ago"))
}

async fn a_drain_waits_for_batch_work_until_its_deadline(fixture: &Fixture) -> ConformanceResult {
    let (job, node) = busy(fixture).await?;
    let before = fixture.wait_running(&job, 1).await?;
    let start = std::time::Instant::now();
    drain(fixture, &node, 4 * SECOND, true).await?;
    drained(fixture, &node).await?;
    let took = start.elapsed();
    ensure!(took >= fixture.seconds(3), "it took only {took:?}")?;
    stopped(fixture, &before[0]).await
}

async fn a_forced_drain_waits_for_nothing(fixture: &Fixture) -> ConformanceResult {
    let (job, node) = busy(fixture).await?;
    let before = fixture.wait_running(&job, 1).await?;
    drain(fixture, &node, -1, true).await?;
    drained(fixture, &node).await?;
    stopped(fixture, &before[0]).await
}

/// Waits until an allocation has ended. A drain is complete a moment before that, because the scheduler stops the
/// allocation afterwards.
async fn stopped(fixture: &Fixture, alloc: &Value) -> ConformanceResult {
    let path = format!("allocation/{}", alloc["ID"].as_str().unwrap_or_default());
    let over =
        |alloc: &Value| alloc["DesiredStatus"] == "stop" && alloc["ClientStatus"] != "running";
    let found = fixture
        .wait_for("an allocation that is over", &path, over)
        .await;
    found.map(drop)
}

async fn drained_batch_work_is_placed_again(fixture: &Fixture) -> ConformanceResult {
    let (job, node) = busy(fixture).await?;
    let before = fixture.wait_running(&job, 1).await?;
    drain(fixture, &node, -1, true).await?;
    drained(fixture, &node).await?;
    let after = replaced(fixture, &job, &before[0]).await?;
    ensure!(after["NodeID"] != node, "it is still there")
}

async fn drained_batch_work_ends(fixture: &Fixture) -> ConformanceResult {
    let (job, node) = busy(fixture).await?;
    let before = fixture.wait_running(&job, 1).await?;
    drain(fixture, &node, -1, true).await?;
    drained(fixture, &node).await?;
    stopped(fixture, &before[0]).await?;
    fixture.wait_dead(&job).await?;
    let allocs = fixture.read_of(&job, "allocations").await?;
    ensure!(items(&allocs).len() == 1, "it was placed again: {allocs}")
}

async fn system_jobs_are_drained_last_or_left(fixture: &Fixture) -> ConformanceResult {
    let nodes = fixture.nodes().await?.len();
    let job = sample_jobs::system(fixture, "everywhere");
    fixture.start(&job, nodes).await?;
    let node = fixture.first_node().await?;
    drain(fixture, &node, 30 * SECOND, false).await?;
    drained(fixture, &node).await?;
    fixture.wait_running(&job, nodes).await?;
    drain(fixture, &node, 30 * SECOND, true).await?;
    drained(fixture, &node).await?;
    let left = fixture.wait_running(&job, nodes - 1).await?;
    let away = left.iter().all(|alloc| alloc["NodeID"] != node);
    ensure!(away, "it is still there")
}

async fn a_drain_is_recorded_in_the_nodes_events(fixture: &Fixture) -> ConformanceResult {
    let node = fixture.first_node().await?;
    drain(fixture, &node, 30 * SECOND, true).await?;
    let seen = drained(fixture, &node).await?;
    seen["Events"].must_list("Message", "Node drain strategy set")?;
    seen["Events"].must_list("Message", "Node drain complete")?;
    seen["LastDrain"].must_have("Status", "complete")
}
