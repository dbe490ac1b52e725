//! Tasks that exit or fail, and how Nomad restarts and reschedules them.

use rehearse_nomad::advisories::BATCH_JOB_RUNS_AGAIN;
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, moment, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Restarts and rescheduling";
const SECOND: u64 = 1_000_000_000;

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_batch_task_that_exits_with_0_is_complete),
    law!(a_batch_task_that_exits_otherwise_has_failed),
    law!(a_complete_batch_job_is_dead),
    law!(registering_the_same_batch_job_runs_nothing),
    law!(a_failed_task_is_restarted_as_often_as_configured),
    law!(restarts_are_recorded_with_their_reason),
    law!(an_update_in_place_does_not_change_the_restart_policy),
    law!(a_missing_command_fails_the_task),
    law!(a_failed_service_is_rescheduled),
    law!(a_failed_batch_allocation_is_rescheduled_after_its_delay),
    law!(rescheduling_ends_with_its_attempts),
    law!(rescheduling_is_recorded),
    law!(a_failed_task_stops_the_other_tasks_of_its_group),
    law!(the_end_of_a_leader_task_stops_the_others),
    law!(a_prestart_task_comes_first),
    law!(a_dead_system_allocation_is_not_rescheduled).until(1, 11, 0),
    law!(a_changed_job_replaces_what_waits_for_its_reschedule),
];

fn restarts(job: &mut Value, attempts: u64) {
    sample_jobs::group(job)["RestartPolicy"] = json!({
        "Attempts": attempts, "Mode": "fail", "Interval": 600 * SECOND, "Delay": SECOND / 10,
    });
}

fn reschedules(job: &mut Value, attempts: u64) {
    sample_jobs::group(job)["ReschedulePolicy"] = json!({
        "Attempts": attempts, "Unlimited": false, "Delay": 5 * SECOND,
        "DelayFunction": "constant", "Interval": 3600 * SECOND, "MaxDelay": 0,
    });
}

/// Registers a job and waits until `count` allocations have ended. Returns their stubs, the newest first.
async fn ended(
    fixture: &Fixture,
    job: &Value,
    count: usize,
) -> Result<Vec<Value>, ConformanceFailure> {
    fixture.register(job).await?;
    // An allocation has failed as soon as one of its tasks has, while the others are still stopping.
    let is_dead = |task: &Value| task["State"] == "dead";
    let ended = |alloc: &Value| {
        let tasks = alloc["TaskStates"].as_object();
        (alloc["ClientStatus"] == "complete" || alloc["ClientStatus"] == "failed")
            && tasks.is_none_or(|tasks| tasks.values().all(is_dead))
    };
    let all = |allocs: &Value| {
        let allocs = items(allocs);
        allocs.len() == count && allocs.iter().all(ended)
    };
    let what = format!("{count} allocations that have ended");
    let allocs = fixture.wait_allocs(job, &what, all).await?;
    let mut allocs = items(&allocs).to_vec();
    allocs.sort_by_key(|alloc| std::cmp::Reverse(alloc["CreateIndex"].as_u64()));
    Ok(allocs)
}

fn events(alloc: &Value) -> Vec<&str> {
    texts(&alloc["TaskStates"]["main"]["Events"], "Type")
}

async fn a_batch_task_that_exits_with_0_is_complete(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    let allocs = ended(fixture, &job, 1).await?;
    let alloc = &allocs[0];
    alloc.must_have("ClientStatus", "complete")?;
    alloc.must_have("DesiredStatus", "run")?;
    let state = &alloc["TaskStates"]["main"];
    state.must_have("State", "dead")?;
    state.must_have("Failed", false)?;
    let events = events(alloc);
    ensure!(
        events == ["Received", "Task Setup", "Started", "Terminated"],
        "got {events:?}"
    )
}

async fn a_batch_task_that_exits_otherwise_has_failed(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 3);
    let allocs = ended(fixture, &job, 1).await?;
    let alloc = &allocs[0];
    alloc.must_have("ClientStatus", "failed")?;
    let state = &alloc["TaskStates"]["main"];
    state.must_have("Failed", true)?;
    let ends = items(&state["Events"])
        .iter()
        .find(|event| event["Type"] == "Terminated");
    let code = ends.map(|event| &event["Details"]["exit_code"]);
    ensure!(code == Some(&json!("3")), "got {state}")?;
    let words = ends.and_then(|event| event["DisplayMessage"].as_str());
    let matches = words.is_some_and(|words| words.starts_with("Exit Code: 3"));
    ensure!(matches, "got {words:?}")
}

async fn a_complete_batch_job_is_dead(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    ended(fixture, &job, 1).await?;
    let job = fixture.wait_dead(&job).await?;
    ensure!(job["Stop"] == false, "it was stopped")
}

async fn registering_the_same_batch_job_runs_nothing(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    ended(fixture, &job, 1).await?;
    let eval = fixture.evaluate(&job).await?;
    eval.must_have("Status", "complete")?;
    let is_new_version = fixture.read_job(&job).await?["Version"] != 0;
    ensure!(
        !(is_new_version && BATCH_JOB_RUNS_AGAIN.affects(&fixture.version)),
        "a known bug of Nomad from {} on: {}",
        BATCH_JOB_RUNS_AGAIN.since(),
        BATCH_JOB_RUNS_AGAIN.what
    )?;
    ended(fixture, &job, 1).await.map(drop)
}

async fn a_failed_task_is_restarted_as_often_as_configured(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "once", 1);
    restarts(&mut job, 2);
    let allocs = ended(fixture, &job, 1).await?;
    let state = &allocs[0]["TaskStates"]["main"];
    ensure!(state["Restarts"] == 2, "{} restarts", state["Restarts"])?;
    let events = events(&allocs[0]);
    let starts = events.iter().filter(|kind| **kind == "Started").count();
    ensure!(starts == 3, "it started {starts} times: {events:?}")
}

async fn restarts_are_recorded_with_their_reason(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "once", 1);
    restarts(&mut job, 1);
    let allocs = ended(fixture, &job, 1).await?;
    let events = &allocs[0]["TaskStates"]["main"]["Events"];
    let words: Vec<_> = items(events)
        .iter()
        .filter(|event| event["Type"] == "Not Restarting")
        .filter_map(|event| event["DisplayMessage"].as_str())
        .collect();
    let matches = words
        .iter()
        .any(|message| message.starts_with("Exceeded allowed attempts 1"));
    ensure!(matches, "got {words:?}")?;
    events.must_list("Type", "Restarting")
}

async fn an_update_in_place_does_not_change_the_restart_policy(
    fixture: &Fixture,
) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    restarts(&mut job, 2);
    let allocs = fixture.start(&job, 1).await?;
    let id = allocs[0]["ID"].as_str().unwrap_or_default();
    let path = format!("allocation/{id}");
    restarts(&mut job, 0);
    fixture.register(&job).await?;
    // The client reports the health for the new deployment, so it has seen the new version.
    let updated = |alloc: &Value| {
        alloc["Job"]["Version"] == 1 && alloc["DeploymentStatus"]["Healthy"] == true
    };
    fixture
        .wait_for("an update in place", &path, updated)
        .await?;
    let kill = json!({ "Task": "main", "Signal": "SIGKILL" });
    let signal = format!("client/allocation/{id}/signal");
    fixture.put(&signal, &kill).await?.success()?;
    let decided = |alloc: &Value| {
        let events = events(alloc);
        events.contains(&"Restarting") || events.contains(&"Not Restarting")
    };
    let alloc = fixture.wait_for("a decision", &path, decided).await?;
    alloc["TaskStates"]["main"]["Events"].must_list("Type", "Restarting")
}

async fn a_missing_command_fails_the_task(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "once", 0);
    sample_jobs::task(&mut job)["Config"] = json!({ "command": "/nowhere/at-all" });
    let allocs = ended(fixture, &job, 1).await?;
    allocs[0].must_have("ClientStatus", "failed")?;
    let events = events(&allocs[0]);
    ensure!(events.contains(&"Driver Failure"), "got {events:?}")?;
    ensure!(!events.contains(&"Started"), "got {events:?}")
}

async fn a_failed_service_is_rescheduled(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    sample_jobs::group(&mut job)["Update"] = json!(null);
    job["Update"] = json!({ "MaxParallel": 0 });
    job = sample_jobs::with_arguments(job, &["workload", "-fail-after", "100ms"]);
    reschedules(&mut job, 1);
    let allocs = ended(fixture, &job, 2).await?;
    let (new, old) = (&allocs[0], &allocs[1]);
    old.must_have("DesiredStatus", "stop")?;
    let words = &old["DesiredDescription"];
    // From 1.10.1 on, the plan loses the description when it records the reschedule.
    let expected = if fixture.at_least(1, 10, 1) {
        ""
    } else {
        "alloc was rescheduled because it failed"
    };
    words.must_be(expected)?;
    let whole = fixture.read_allocation(new).await?;
    whole.must_have("PreviousAllocation", &old["ID"])?;
    ensure!(
        new["Name"] == old["Name"],
        "got {} and {}",
        new["Name"],
        old["Name"]
    )
}

async fn a_failed_batch_allocation_is_rescheduled_after_its_delay(
    fixture: &Fixture,
) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "once", 1);
    reschedules(&mut job, 1);
    let allocs = ended(fixture, &job, 2).await?;
    let time = |alloc: &Value, key: &str| alloc[key].as_u64().unwrap_or(0);
    let failed = time(&allocs[1], "CreateTime");
    let placed = time(&allocs[0], "CreateTime");
    let waited = placed.saturating_sub(failed);
    // The delay is 5 s, but an evaluation in its last second already replaces the allocation.
    let least = fixture.seconds(4).as_nanos();
    ensure!(u128::from(waited) >= least, "it waited only {waited} ns")?;
    let evals = fixture.read_of(&job, "evaluations").await?;
    evals.must_list("TriggeredBy", "alloc-failure")
}

async fn rescheduling_ends_with_its_attempts(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "once", 1);
    reschedules(&mut job, 1);
    ended(fixture, &job, 2).await?;
    fixture.wait_dead(&job).await?;
    let allocs = fixture.read_of(&job, "allocations").await?;
    let count = items(&allocs).len();
    ensure!(count == 2, "there are {count} allocations")
}

async fn rescheduling_is_recorded(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "once", 1);
    reschedules(&mut job, 1);
    let allocs = ended(fixture, &job, 2).await?;
    let events = &allocs[0]["RescheduleTracker"]["Events"];
    ensure!(items(events).len() == 1, "got {}", allocs[0])?;
    let event = &events[0];
    event.must_have("PrevAllocID", &allocs[1]["ID"])?;
    event.must_have("PrevNodeID", &allocs[1]["NodeID"])?;
    let delay = u64::try_from(fixture.seconds(5).as_nanos()).unwrap_or(0);
    event.must_have("Delay", delay)
}

/// Returns a job with two tasks: one that exits with this code, and one that keeps running.
fn pair(fixture: &Fixture, code: &str) -> Value {
    let mut job = sample_jobs::batch(fixture, "pair", 0);
    let mut other = sample_jobs::task(&mut job).clone();
    other["Name"] = json!("other");
    other["Config"]["args"] = json!(["workload", "-start-delay", "10m"]);
    let main = json!(["workload", "-start-delay", "500ms", "-exit", code]);
    sample_jobs::task(&mut job)["Config"]["args"] = main;
    let main = sample_jobs::task(&mut job).clone();
    sample_jobs::group(&mut job)["Tasks"] = json!([main, other]);
    job
}

async fn a_failed_task_stops_the_other_tasks_of_its_group(fixture: &Fixture) -> ConformanceResult {
    let job = pair(fixture, "1");
    let allocs = ended(fixture, &job, 1).await?;
    allocs[0].must_have("ClientStatus", "failed")?;
    let other = &allocs[0]["TaskStates"]["other"];
    other["Events"].must_list("Type", "Sibling Task Failed")?;
    other["Events"].must_list("Type", "Killed")
}

async fn the_end_of_a_leader_task_stops_the_others(fixture: &Fixture) -> ConformanceResult {
    let mut job = pair(fixture, "0");
    sample_jobs::task(&mut job)["Leader"] = json!(true);
    let allocs = ended(fixture, &job, 1).await?;
    allocs[0].must_have("ClientStatus", "complete")?;
    let other = &allocs[0]["TaskStates"]["other"];
    other["Events"].must_list("Type", "Leader Task Dead")
}

async fn a_prestart_task_comes_first(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "pair", 0);
    let main = sample_jobs::task(&mut job).clone();
    let mut first = main.clone();
    first["Name"] = json!("first");
    first["Lifecycle"] = json!({ "Hook": "prestart", "Sidecar": false });
    sample_jobs::group(&mut job)["Tasks"] = json!([main, first]);
    let allocs = ended(fixture, &job, 1).await?;
    let states = &allocs[0]["TaskStates"];
    let ended = moment(&states["first"]["FinishedAt"])?;
    let started = moment(&states["main"]["StartedAt"])?;
    ensure!(ended <= started, "{ended}, {started}")
}

async fn a_dead_system_allocation_is_not_rescheduled(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::system(fixture, "everywhere");
    let job = sample_jobs::with_arguments(job, &["workload", "-fail-after", "100ms"]);
    let nodes = fixture.nodes().await?.len();
    let allocs = ended(fixture, &job, nodes).await?;
    let failed = allocs.iter().all(|a| a["ClientStatus"] == "failed");
    ensure!(failed, "not all have failed")
}

async fn a_changed_job_replaces_what_waits_for_its_reschedule(
    fixture: &Fixture,
) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    let mut broken = job.clone();
    sample_jobs::task(&mut broken)["Config"]["command"] = json!("/nowhere/at-all");
    sample_jobs::group(&mut broken)["ReschedulePolicy"] = json!({
        "Attempts": 0, "Unlimited": true, "Delay": fixture.lasting(600),
        "DelayFunction": "constant", "MaxDelay": 0, "Interval": 0,
    });
    ended(fixture, &broken, 1).await?;
    fixture.register(&job).await?;
    // On real Nomad, the failed allocation may still be in the list with its replacement.
    let replaced = |allocs: &Value| {
        let mut allocs = items(allocs).iter();
        allocs.any(|alloc| alloc["JobVersion"] == 1 && alloc["ClientStatus"] == "running")
    };
    fixture
        .wait_allocs(&job, "a running allocation of version 1", replaced)
        .await
        .map(drop)
}
