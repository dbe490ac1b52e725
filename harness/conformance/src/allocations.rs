//! Allocations: the states of their tasks, and requests that stop, restart or signal them.

use serde_json::{Value, json};

use super::acl::{READER, denied};
use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Allocations";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_listed_allocation_has_its_main_fields),
    law!(a_running_tasks_events_come_in_order),
    law!(a_running_task_has_no_finish_time),
    law!(an_unknown_allocation_is_404),
    law!(allocations_are_listed_by_id_prefix),
    law!(an_allocation_shows_its_resources),
    law!(an_allocation_carries_its_job_as_it_was),
    law!(a_healthy_allocation_is_marked_as_healthy),
    law!(a_stopped_allocation_is_replaced),
    law!(stopping_an_unknown_allocation_is_404),
    law!(stopping_an_allocation_needs_the_right),
    law!(a_stopped_task_gets_an_interrupt_and_exits_with_0),
    law!(a_task_can_be_restarted),
    law!(restarting_an_unknown_task_is_refused),
    law!(a_task_can_be_sent_a_signal),
    law!(a_running_allocation_has_resource_statistics),
    law!(a_client_has_resource_statistics),
    law!(a_stub_has_resources_only_on_request),
    law!(an_unknown_path_of_an_allocation_is_404),
    law!(a_replacement_names_its_predecessor),
];

/// Starts a web server. Returns the job and the ID of its allocation.
async fn one(fixture: &Fixture) -> Result<(Value, String), ConformanceFailure> {
    let job = sample_jobs::service(fixture, "web");
    let allocs = fixture.start(&job, 1).await?;
    let id = allocs[0]["ID"].as_str().unwrap_or_default();
    Ok((job, id.to_owned()))
}

async fn a_listed_allocation_has_its_main_fields(fixture: &Fixture) -> ConformanceResult {
    let (job, _) = one(fixture).await?;
    let list = fixture.read_of(&job, "allocations").await?;
    let stub = &list[0];
    let keys = [
        "ID",
        "EvalID",
        "Name",
        "Namespace",
        "NodeID",
        "NodeName",
        "JobID",
        "JobType",
        "JobVersion",
        "TaskGroup",
        "DesiredStatus",
        "DesiredDescription",
        "ClientStatus",
        "ClientDescription",
        "DesiredTransition",
        "TaskStates",
        "DeploymentStatus",
        "FollowupEvalID",
        "RescheduleTracker",
        "PreemptedAllocations",
        "PreemptedByAllocation",
        "CreateIndex",
        "ModifyIndex",
        "CreateTime",
        "ModifyTime",
    ];
    stub.must_have_keys(&keys)?;
    stub.must_have("JobType", "service")?;
    stub.must_have("TaskGroup", "web")?;
    stub["ClientDescription"].must_be("Tasks are running")
}

async fn a_running_tasks_events_come_in_order(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let alloc = fixture.read(&format!("allocation/{id}")).await?;
    let state = &alloc["TaskStates"]["main"];
    state.must_have("State", "running")?;
    let events = texts(&state["Events"], "Type");
    ensure!(
        events == ["Received", "Task Setup", "Started"],
        "got {events:?}"
    )?;
    let words = texts(&state["Events"], "DisplayMessage");
    let expected = [
        "Task received by client",
        "Building Task Directory",
        "Task started by client",
    ];
    ensure!(words == expected, "got {words:?}")?;
    let times: Vec<_> = items(&state["Events"])
        .iter()
        .map(|event| event["Time"].as_u64())
        .collect();
    ensure!(times.is_sorted(), "got {times:?}")
}

async fn a_running_task_has_no_finish_time(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let alloc = fixture.read(&format!("allocation/{id}")).await?;
    let state = &alloc["TaskStates"]["main"];
    for time in ["FinishedAt", "LastRestart"] {
        let is_null = state.get(time).is_some_and(Value::is_null);
        ensure!(is_null, "`{time}` is not null: {state}")?;
    }
    let event = &state["Events"][0];
    let keys = ["ExitCode", "Signal", "FailsTask", "Message", "KillReason"];
    event.must_have_keys(&keys)
}

async fn an_unknown_allocation_is_404(fixture: &Fixture) -> ConformanceResult {
    let path = format!("allocation/{}", uuid::Uuid::new_v4());
    fixture.get(&path).await?.refused(404, "alloc not found")
}

async fn allocations_are_listed_by_id_prefix(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let list = fixture
        .read(&format!("allocations?prefix={}", &id[..8]))
        .await?;
    list.must_list("ID", id.as_str())?;
    let odd = format!("allocations?prefix={}", &id[..5]);
    fixture.get(&odd).await?.status(500).map(drop)
}

async fn an_allocation_shows_its_resources(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let alloc = fixture.read(&format!("allocation/{id}")).await?;
    let given = &alloc["AllocatedResources"];
    let task = &given["Tasks"]["main"];
    ensure!(task["Cpu"]["CpuShares"] == 20, "got {given}")?;
    ensure!(task["Memory"]["MemoryMB"] == 16, "got {given}")?;
    ensure!(given["Shared"]["DiskMB"] == 300, "got {given}")
}

async fn an_allocation_carries_its_job_as_it_was(fixture: &Fixture) -> ConformanceResult {
    let (mut job, id) = one(fixture).await?;
    fixture.wait_deployed(&job, "successful").await?;
    job = sample_jobs::changed(&job, "new");
    fixture.register(&job).await?;
    let two = |allocs: &Value| items(allocs).len() == 2;
    fixture.wait_allocs(&job, "a replacement", two).await?;
    let old = fixture.read(&format!("allocation/{id}")).await?;
    let version = &old["Job"]["Version"];
    ensure!(*version == 0, "it carries version {version}")
}

async fn a_healthy_allocation_is_marked_as_healthy(fixture: &Fixture) -> ConformanceResult {
    let (job, id) = one(fixture).await?;
    fixture.wait_deployed(&job, "successful").await?;
    let alloc = fixture.read(&format!("allocation/{id}")).await?;
    let health = &alloc["DeploymentStatus"];
    health.must_have("Healthy", true)?;
    let time = health["Timestamp"].as_str().unwrap_or_default();
    ensure!(time.starts_with("20"), "got {health}")?;
    let has = alloc["DeploymentID"].as_str().is_some();
    ensure!(has, "it names no deployment")
}

async fn a_stopped_allocation_is_replaced(fixture: &Fixture) -> ConformanceResult {
    let (job, id) = one(fixture).await?;
    let path = format!("allocation/{id}/stop");
    let reply = fixture.write(&path, &json!({})).await?;
    let eval = fixture.wait_evaluated(&reply).await?;
    eval.must_have("TriggeredBy", "alloc-stop")?;
    let allocs = fixture.wait_running(&job, 1).await?;
    ensure!(allocs[0]["ID"] != id, "the same still runs")?;
    let old = fixture.read(&format!("allocation/{id}")).await?;
    old["DesiredStatus"].must_be("stop")?;
    old["DesiredDescription"].must_be("alloc is being migrated")
}

async fn stopping_an_unknown_allocation_is_404(fixture: &Fixture) -> ConformanceResult {
    let path = format!("allocation/{}/stop", uuid::Uuid::new_v4());
    let answer = fixture.put(&path, &json!({})).await?;
    answer.refused(404, "allocation not found")
}

async fn stopping_an_allocation_needs_the_right(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let reader = fixture.with_rules("reader", READER).await?;
    let request = rehearse_nomad::client::Exchange::new("PUT", &format!("allocation/{id}/stop"));
    denied(&reader, request).await
}

async fn a_stopped_task_gets_an_interrupt_and_exits_with_0(fixture: &Fixture) -> ConformanceResult {
    let (job, id) = one(fixture).await?;
    // The web server handles signals before it prints its first line.
    fixture.wait_output(&id).await?;
    fixture.stop_when_deployed(&job).await?;
    let path = format!("allocation/{id}");
    let over = |alloc: &Value| alloc["ClientStatus"] == "complete";
    let alloc = fixture
        .wait_for("a complete allocation", &path, over)
        .await?;
    let state = &alloc["TaskStates"]["main"];
    let events = texts(&state["Events"], "Type");
    let end = events.get(events.len().saturating_sub(3)..);
    let expected = ["Killing", "Terminated", "Killed"];
    ensure!(end == Some(&expected[..]), "got {events:?}")?;
    let events = items(&state["Events"]);
    let end = &events[events.len() - 2]["Details"];
    // When Nomad stops a task, it sometimes ends the executor before it has read the exit code. It then reports its own
    // error, and -1: https://github.com/hashicorp/nomad/issues/10430.
    let is_code_lost = end["exit_code"] == "-1" && end["exit_message"].is_string();
    ensure!(
        end["exit_code"] == "0" || is_code_lost,
        "it ended with {end}"
    )?;
    let killing = events.iter().find(|event| event["Type"] == "Killing");
    let words = killing.map(|event| &event["DisplayMessage"]);
    let expected = json!("Sent interrupt. Waiting 5s before force killing");
    ensure!(words == Some(&expected), "got {words:?}")
}

async fn a_task_can_be_restarted(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let path = format!("client/allocation/{id}/restart");
    let answer = fixture.put(&path, &json!({ "TaskName": "main" })).await?;
    answer.success()?;
    let again = |alloc: &Value| {
        let state = &alloc["TaskStates"]["main"];
        let kinds = texts(&state["Events"], "Type");
        let starts = kinds.iter().filter(|kind| **kind == "Started").count();
        state["State"] == "running" && starts == 2
    };
    let path = format!("allocation/{id}");
    let alloc = fixture.wait_for("a second start", &path, again).await?;
    alloc["TaskStates"]["main"]["Events"].must_list("Type", "Restart Signaled")
}

async fn restarting_an_unknown_task_is_refused(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let path = format!("client/allocation/{id}/restart");
    let answer = fixture.put(&path, &json!({ "TaskName": "nobody" })).await?;
    answer.refused(500, "Could not find task")
}

async fn a_task_can_be_sent_a_signal(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let path = format!("client/allocation/{id}/signal");
    let body = json!({ "Task": "main", "Signal": "SIGCONT" });
    fixture.put(&path, &body).await?.success()?;
    let signaled = |alloc: &Value| {
        let kinds = texts(&alloc["TaskStates"]["main"]["Events"], "Type");
        kinds.contains(&"Signaling")
    };
    let path = format!("allocation/{id}");
    fixture
        .wait_for("a signal", &path, signaled)
        .await
        .map(drop)
}

async fn a_running_allocation_has_resource_statistics(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let path = format!("client/allocation/{id}/stats");
    let stats = fixture.read(&path).await?;
    stats.must_have_keys(&["ResourceUsage", "Tasks", "Timestamp"])
}

async fn a_client_has_resource_statistics(fixture: &Fixture) -> ConformanceResult {
    let node = fixture.first_node().await?;
    let stats = fixture
        .read(&format!("client/stats?node_id={node}"))
        .await?;
    stats.must_have_keys(&["Memory", "CPU", "Uptime", "Timestamp"])?;
    fixture.get("client/stats").await?.status(400).map(drop)
}

async fn a_stub_has_resources_only_on_request(fixture: &Fixture) -> ConformanceResult {
    let (_, id) = one(fixture).await?;
    let path = format!("allocations?prefix={id}");
    let plain = fixture.read(&path).await?;
    let hidden = plain[0]["AllocatedResources"].is_null();
    ensure!(hidden, "unasked: {plain}")?;
    let with = fixture.read(&format!("{path}&resources=true")).await?;
    let shown = with[0]["AllocatedResources"].is_object();
    ensure!(shown, "request for, and absent: {with}")?;
    let without = fixture.read(&format!("{path}&task_states=false")).await?;
    ensure!(without[0]["TaskStates"].is_null(), "got {without}")
}

async fn an_unknown_path_of_an_allocation_is_404(fixture: &Fixture) -> ConformanceResult {
    let path = format!("allocation/{}/nothing", uuid::Uuid::new_v4());
    fixture.get(&path).await?.refused(404, "resource not found")
}

async fn a_replacement_names_its_predecessor(fixture: &Fixture) -> ConformanceResult {
    let (job, id) = one(fixture).await?;
    fixture
        .write(&format!("allocation/{id}/stop"), &json!({}))
        .await?;
    let two = |allocs: &Value| items(allocs).len() == 2;
    let allocs = fixture.wait_allocs(&job, "a replacement", two).await?;
    let new = items(&allocs).iter().find(|alloc| alloc["ID"] != id);
    let new = new
        .and_then(|alloc| alloc["ID"].as_str())
        .unwrap_or_default();
    let new = fixture.read(&format!("allocation/{new}")).await?;
    ensure!(new["PreviousAllocation"] == id, "got {new}")
}
