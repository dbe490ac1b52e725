//! Placement: on which nodes allocations run, and what happens if no node fits.

use std::collections::BTreeSet;

use rehearse_nomad::spec::Role;
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Placement";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(as_many_allocations_run_as_the_count_says),
    law!(names_count_from_0_and_fill_gaps),
    law!(a_count_of_0_runs_nothing),
    law!(a_lower_count_stops_allocations),
    law!(a_system_job_runs_once_on_every_node),
    law!(distinct_hosts_separate_allocations).needs_several(Role::Client),
    law!(with_too_few_distinct_hosts_allocations_wait),
    law!(distinct_properties_separate_allocations),
    law!(a_constraint_chooses_the_node).needs_several(Role::Client),
    law!(a_constraint_by_pattern_chooses_nodes).needs_several(Role::Client),
    law!(a_constraint_by_version_chooses_nodes),
    law!(a_constraint_by_set_chooses_nodes),
    law!(an_unsatisfied_constraint_leaves_the_job_waiting),
    law!(a_job_that_waits_for_nodes_is_pending).until(2, 0, 1),
    law!(a_job_whose_deployment_waits_is_running).since(2, 0, 1),
    law!(a_job_that_waits_without_a_deployment_is_pending),
    law!(changed_affinities_replace_nothing).since(1, 10, 0),
    law!(an_unknown_datacenter_leaves_the_job_waiting),
    law!(an_unknown_driver_leaves_the_job_waiting),
    law!(a_failed_placement_names_the_exhausted_resource),
    law!(removing_the_constraint_ends_the_wait),
    law!(lower_resource_needs_end_the_wait),
    law!(an_affinity_prefers_a_node).needs_several(Role::Client),
    law!(a_spread_spreads_evenly).needs_several(Role::Client),
    law!(a_reserved_port_is_used_once_on_each_node).needs_own_addresses(),
    law!(a_waiting_allocation_is_placed_when_there_is_capacity).needs_own_addresses(),
    law!(dynamic_ports_are_in_their_range).needs_own_addresses(),
    law!(an_allocation_has_its_scores),
    law!(a_sysbatch_job_runs_once_on_every_node_to_its_end).since(1, 2, 2),
    law!(a_datacenter_may_be_a_pattern).since(1, 5, 0),
    law!(an_unknown_node_pool_is_refused).since(1, 6, 0),
];

fn constraint(left: &str, operand: &str, right: &str) -> Value {
    json!([{ "LTarget": left, "Operand": operand, "RTarget": right }])
}

fn nodes_of(allocs: &[Value]) -> BTreeSet<&str> {
    allocs.iter().filter_map(|a| a["NodeID"].as_str()).collect()
}

fn run_on_distinct_nodes(allocs: &[Value], nodes: usize) -> ConformanceResult {
    let used = nodes_of(allocs);
    ensure!(used.len() == nodes, "it runs on {used:?}")
}

/// Registers a job that cannot be placed. Returns its evaluation and the blocked one.
async fn blocked(fixture: &Fixture, job: &Value) -> Result<(Value, Value), ConformanceFailure> {
    let eval = fixture.evaluate(job).await?;
    let id = eval["BlockedEval"].as_str().unwrap_or_default();
    eval.must_have("Status", "complete")?;
    ensure!(!id.is_empty(), "no blocked evaluation: {eval}")?;
    let blocked = fixture.read(&format!("evaluation/{id}")).await?;
    Ok((eval, blocked))
}

async fn as_many_allocations_run_as_the_count_says(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 3);
    let allocs = fixture.start(&job, 3).await?;
    let jobs: Vec<_> = allocs.iter().map(|alloc| &alloc["JobID"]).collect();
    ensure!(
        jobs.iter().all(|id| **id == sample_jobs::id(&job)),
        "got {jobs:?}"
    )
}

async fn names_count_from_0_and_fill_gaps(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 3);
    let id = sample_jobs::id(&job).to_owned();
    let names = |allocs: &[Value]| -> BTreeSet<String> {
        let names = allocs.iter().filter_map(|a| a["Name"].as_str());
        names.map(str::to_owned).collect()
    };
    let expected =
        |count| -> BTreeSet<String> { (0..count).map(|n| format!("{id}.web[{n}]")).collect() };
    let seen = names(&fixture.start(&job, 3).await?);
    ensure!(seen == expected(3), "got {seen:?}")?;
    fixture.wait_deployed(&job, "successful").await?;
    sample_jobs::group(&mut job)["Count"] = json!(2);
    let seen = names(&fixture.start(&job, 2).await?);
    ensure!(seen == expected(2), "after one less: {seen:?}")
}

async fn a_count_of_0_runs_nothing(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 0);
    let eval = fixture.evaluate(&job).await?;
    eval.must_have("Status", "complete")?;
    let allocs = fixture.read_of(&job, "allocations").await?;
    allocs.must_have_items(0)
}

async fn a_lower_count_stops_allocations(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 2);
    fixture.deploy(&job, "successful").await?;
    sample_jobs::group(&mut job)["Count"] = json!(1);
    fixture.start(&job, 1).await?;
    let over = |allocs: &Value| {
        let mut stopped = items(allocs)
            .iter()
            .filter(|a| a["DesiredStatus"] == "stop");
        stopped.any(|alloc| alloc["ClientStatus"] == "complete")
    };
    let allocs = fixture.wait_allocs(&job, "one stopped", over).await?;
    allocs.must_list("DesiredDescription", "alloc not needed due to job update")
}

async fn a_system_job_runs_once_on_every_node(fixture: &Fixture) -> ConformanceResult {
    let nodes = fixture.nodes().await?.len();
    let job = sample_jobs::system(fixture, "everywhere");
    let allocs = fixture.start(&job, nodes).await?;
    run_on_distinct_nodes(&allocs, nodes)
}

async fn distinct_hosts_separate_allocations(fixture: &Fixture) -> ConformanceResult {
    let nodes = u32::try_from(fixture.nodes().await?.len()).unwrap_or(1);
    let mut job = sample_jobs::services(fixture, "web", nodes);
    job["Constraints"] = json!([{ "Operand": "distinct_hosts", "RTarget": "true" }]);
    let allocs = fixture.start(&job, nodes as usize).await?;
    run_on_distinct_nodes(&allocs, nodes as usize)
}

async fn with_too_few_distinct_hosts_allocations_wait(fixture: &Fixture) -> ConformanceResult {
    let nodes = u32::try_from(fixture.nodes().await?.len()).unwrap_or(1);
    let mut job = sample_jobs::services(fixture, "web", nodes + 1);
    job["Constraints"] = json!([{ "Operand": "distinct_hosts", "RTarget": "true" }]);
    let (eval, _) = blocked(fixture, &job).await?;
    let queued = &eval["QueuedAllocations"]["web"];
    ensure!(*queued == 1, "{queued} wait")?;
    let filtered = &eval["FailedTGAllocs"]["web"]["ConstraintFiltered"];
    ensure!(filtered["distinct_hosts"] == nodes, "got {eval}")
}

async fn distinct_properties_separate_allocations(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 2);
    job["Constraints"] = constraint("${attr.kernel.name}", "distinct_property", "1");
    let (eval, _) = blocked(fixture, &job).await?;
    let queued = &eval["QueuedAllocations"]["web"];
    ensure!(*queued == 1, "{queued} wait: {eval}")
}

async fn chosen_by(fixture: &Fixture, operand: &str, right: &str) -> ConformanceResult {
    let node = fixture.first_node().await?;
    let mut job = sample_jobs::services(fixture, "web", 2);
    job["Constraints"] = constraint("${node.unique.name}", operand, right);
    let allocs = fixture.start(&job, 2).await?;
    let used = nodes_of(&allocs);
    ensure!(
        used == BTreeSet::from([node.as_str()]),
        "it runs on {used:?}"
    )
}

async fn a_constraint_chooses_the_node(fixture: &Fixture) -> ConformanceResult {
    chosen_by(fixture, "=", "client-1").await
}

async fn a_constraint_by_pattern_chooses_nodes(fixture: &Fixture) -> ConformanceResult {
    chosen_by(fixture, "regexp", "^c.*-1$").await
}

async fn a_constraint_by_version_chooses_nodes(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    // For the operator `version`, a pre-release is in no range of releases.
    let operator = if fixture.version.pre.is_empty() {
        "version"
    } else {
        "semver"
    };
    job["Constraints"] = constraint("${attr.nomad.version}", operator, ">= 1.0, < 9.0");
    fixture.start(&job, 1).await?;
    let mut none = sample_jobs::service(fixture, "none");
    none["Constraints"] = constraint("${attr.nomad.version}", "version", ">= 9.0");
    blocked(fixture, &none).await.map(drop)
}

async fn a_constraint_by_set_chooses_nodes(fixture: &Fixture) -> ConformanceResult {
    let names = "${node.unique.name}";
    chosen_by(fixture, "set_contains_any", "client-1,client-99").await?;
    let mut none = sample_jobs::service(fixture, "none");
    none["Constraints"] = constraint(names, "set_contains", "client-1,client-99");
    blocked(fixture, &none).await.map(drop)
}

async fn an_unsatisfied_constraint_leaves_the_job_waiting(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let (eval, blocked) = blocked(fixture, &job).await?;
    let failed = &eval["FailedTGAllocs"]["web"];
    let nodes = fixture.nodes().await?.len();
    failed.must_have("NodesFiltered", nodes)?;
    let filtered = &failed["ConstraintFiltered"]["${attr.kernel.name} = nothing"];
    ensure!(filtered.as_u64() > Some(0), "got {failed}")?;
    blocked.must_have("Status", "blocked")?;
    blocked.must_have("TriggeredBy", "queued-allocs")?;
    blocked.must_have("PreviousEval", &eval["ID"])
}

/// Checks the status of a job whose allocations wait for a node.
async fn waits_as(fixture: &Fixture, job: &Value, status: &str) -> ConformanceResult {
    blocked(fixture, job).await?;
    fixture.read_job(job).await?["Status"].must_be_as("the job", status)
}

async fn a_job_that_waits_for_nodes_is_pending(fixture: &Fixture) -> ConformanceResult {
    waits_as(fixture, &sample_jobs::waiting(fixture, "web"), "pending").await
}

async fn a_job_whose_deployment_waits_is_running(fixture: &Fixture) -> ConformanceResult {
    waits_as(fixture, &sample_jobs::waiting(fixture, "web"), "running").await
}

async fn a_job_that_waits_without_a_deployment_is_pending(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    sample_jobs::group(&mut job)["Update"]["MaxParallel"] = json!(0);
    waits_as(fixture, &job, "pending").await
}

async fn changed_affinities_replace_nothing(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    let before = fixture.start(&job, 1).await?;
    job["Affinities"] = json!([{
        "LTarget": "${attr.kernel.name}", "Operand": "=", "RTarget": "linux", "Weight": 50,
    }]);
    fixture.evaluate(&job).await?;
    let after = fixture.wait_running(&job, 1).await?;
    ensure!(after[0]["ID"] == before[0]["ID"], "it was replaced")
}

async fn an_unknown_datacenter_leaves_the_job_waiting(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    job["Datacenters"] = json!(["nowhere"]);
    let (eval, _) = blocked(fixture, &job).await?;
    let failed = &eval["FailedTGAllocs"]["web"];
    let evaluated = failed["NodesEvaluated"].as_u64().unwrap_or(0);
    ensure!(evaluated == 0, "{evaluated} nodes were evaluated: {failed}")
}

async fn an_unknown_driver_leaves_the_job_waiting(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    sample_jobs::task(&mut job)["Driver"] = json!("nonsense");
    let (eval, _) = blocked(fixture, &job).await?;
    let filtered = &eval["FailedTGAllocs"]["web"]["ConstraintFiltered"];
    ensure!(filtered["missing drivers"].as_u64() > Some(0), "got {eval}")
}

async fn a_failed_placement_names_the_exhausted_resource(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::too_large(fixture, "web");
    let (eval, _) = blocked(fixture, &job).await?;
    let failed = &eval["FailedTGAllocs"]["web"];
    let nodes = fixture.nodes().await?.len();
    failed.must_have("NodesExhausted", nodes)?;
    ensure!(failed["DimensionExhausted"]["cpu"] == nodes, "got {failed}")
}

async fn removing_the_constraint_ends_the_wait(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let (_, waiting) = blocked(fixture, &job).await?;
    job["Constraints"] = json!(null);
    fixture.start(&job, 1).await?;
    let id = waiting["ID"].as_str().unwrap_or_default();
    let over = |eval: &Value| eval["Status"] != "blocked";
    let path = format!("evaluation/{id}");
    let eval = fixture.wait_for("an end of the wait", &path, over).await?;
    let status = &eval["Status"];
    let canceled = *status == "canceled" || *status == "cancelled";
    ensure!(canceled || *status == "complete", "it is {status}")
}

async fn lower_resource_needs_end_the_wait(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::too_large(fixture, "web");
    blocked(fixture, &job).await?;
    sample_jobs::task(&mut job)["Resources"]["CPU"] = json!(20);
    fixture.start(&job, 1).await.map(drop)
}

async fn an_affinity_prefers_a_node(fixture: &Fixture) -> ConformanceResult {
    let node = fixture.first_node().await?;
    let mut job = sample_jobs::service(fixture, "web");
    job["Affinities"] = json!([{
        "LTarget": "${node.unique.id}", "Operand": "=", "RTarget": node, "Weight": 100,
    }]);
    let allocs = fixture.start(&job, 1).await?;
    ensure!(
        allocs[0]["NodeID"] == node,
        "it runs on {}",
        allocs[0]["NodeID"]
    )
}

async fn a_spread_spreads_evenly(fixture: &Fixture) -> ConformanceResult {
    let nodes = u32::try_from(fixture.nodes().await?.len()).unwrap_or(1);
    let mut job = sample_jobs::services(fixture, "web", nodes);
    job["Spreads"] = json!([{ "Attribute": "${node.unique.id}", "Weight": 100 }]);
    let allocs = fixture.start(&job, nodes as usize).await?;
    run_on_distinct_nodes(&allocs, nodes as usize)
}

async fn a_reserved_port_is_used_once_on_each_node(fixture: &Fixture) -> ConformanceResult {
    let nodes = u32::try_from(fixture.nodes().await?.len()).unwrap_or(1);
    let mut job = sample_jobs::services(fixture, "web", nodes + 1);
    sample_jobs::group(&mut job)["Networks"] = json!([
        { "ReservedPorts": [{ "Label": "http", "Value": 15_021 }] },
    ]);
    let (eval, _) = blocked(fixture, &job).await?;
    let queued = &eval["QueuedAllocations"]["web"];
    ensure!(*queued == 1, "{queued} wait: {eval}")?;
    let allocs = fixture.wait_running(&job, nodes as usize).await?;
    run_on_distinct_nodes(&allocs, nodes as usize)
}

async fn a_waiting_allocation_is_placed_when_there_is_capacity(
    fixture: &Fixture,
) -> ConformanceResult {
    let nodes = fixture.nodes().await?.len();
    let port = json!([{ "ReservedPorts": [{ "Label": "http", "Value": 15_022 }] }]);
    let mut all = sample_jobs::services(fixture, "all", u32::try_from(nodes).unwrap_or(1));
    let mut single = sample_jobs::service(fixture, "one");
    sample_jobs::group(&mut all)["Networks"] = port.clone();
    sample_jobs::group(&mut single)["Networks"] = port;
    fixture.start(&all, nodes).await?;
    blocked(fixture, &single).await?;
    fixture.stop_when_deployed(&all).await?;
    fixture.wait_running(&single, 1).await.map(drop)
}

async fn dynamic_ports_are_in_their_range(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 2);
    for stub in fixture.start(&job, 2).await? {
        let alloc = fixture.read_allocation(&stub).await?;
        let port = &alloc["AllocatedResources"]["Shared"]["Ports"][0];
        port.must_have("Label", "http")?;
        let value = port["Value"].as_u64().unwrap_or(0);
        ensure!((20_000..=32_000).contains(&value), "the port is {value}")?;
        let address = port["HostIP"].as_str().unwrap_or_default();
        let at = fixture.directory.at(&format!("{address}:0"));
        let here = at.is_some_and(|entry| stub["NodeName"] == entry.info.name.as_str());
        ensure!(here, "the port is on {address}: {stub}")?;
    }
    Ok(())
}

async fn an_allocation_has_its_scores(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    let allocs = fixture.start(&job, 1).await?;
    let alloc = fixture.read_allocation(&allocs[0]).await?;
    let metrics = &alloc["Metrics"];
    ensure!(
        metrics["NodesEvaluated"].as_u64() > Some(0),
        "got {metrics}"
    )?;
    let scores = items(&metrics["ScoreMetaData"]);
    let chosen = scores
        .iter()
        .find(|score| score["NodeID"] == alloc["NodeID"]);
    let Some(chosen) = chosen else {
        return Err(ConformanceFailure::new(format!(
            "its node has no score: {metrics}"
        )));
    };
    let binpack = chosen["Scores"]["binpack"].as_f64().unwrap_or(-1.0);
    ensure!((0.0..=1.0).contains(&binpack), "binpack is {binpack}")?;
    let norm = chosen["NormScore"].as_f64().unwrap_or(-9.0);
    ensure!((-1.0..=1.0).contains(&norm), "the score is {norm}")
}

async fn a_sysbatch_job_runs_once_on_every_node_to_its_end(fixture: &Fixture) -> ConformanceResult {
    let nodes = fixture.nodes().await?.len();
    let mut job = sample_jobs::batch(fixture, "everywhere", 0);
    job["Type"] = json!("sysbatch");
    sample_jobs::group(&mut job)["ReschedulePolicy"] = json!(null);
    fixture.register(&job).await?;
    let over = |allocs: &Value| {
        let allocs = items(allocs);
        allocs.len() == nodes && allocs.iter().all(|a| a["ClientStatus"] == "complete")
    };
    let allocs = fixture.wait_allocs(&job, "all complete", over).await?;
    let used = nodes_of(items(&allocs));
    ensure!(used.len() == nodes, "it ran on {used:?}")
}

async fn a_datacenter_may_be_a_pattern(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    let start: String = fixture.datacenter.chars().take(1).collect();
    job["Datacenters"] = json!([format!("{start}*")]);
    fixture.start(&job, 1).await.map(drop)
}

async fn an_unknown_node_pool_is_refused(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    job["NodePool"] = json!("nowhere");
    let answer = fixture.submit(&job).await?;
    answer.refused(500, "nonexistent node pool \"nowhere\"")
}
