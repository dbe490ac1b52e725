//! Deployments of service and system jobs.

use std::time::Duration;

use rehearse_nomad::client::Answer;
use rehearse_nomad::poll::throughout;
use rehearse_nomad::spec::Role;
use semver::Version;
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, moment};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs::{self, id};

const SECTION: &str = "Deployments";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_first_version_is_deployed),
    law!(a_deployments_success_makes_its_version_stable),
    law!(a_deployment_has_its_main_fields),
    law!(a_deployments_allocations_are_listed),
    law!(deployments_are_listed_by_id_prefix),
    law!(an_unknown_deployment_is_404_to_read_and_500_to_change),
    law!(a_changed_task_is_rolled_out_one_by_one),
    law!(another_count_is_deployed_in_place),
    law!(a_batch_job_has_no_deployment),
    law!(without_parallelism_there_is_no_deployment),
    law!(a_newer_version_cancels_the_deployment),
    law!(stopping_the_job_cancels_the_deployment),
    law!(no_allocation_is_healthy_before_its_time),
    law!(a_deployment_can_be_failed),
    law!(a_terminal_deployment_is_not_changed),
    law!(a_paused_deployment_places_nothing_until_it_resumes),
    law!(a_paused_deployment_misses_its_progress_deadline).until(2, 0, 1),
    law!(a_paused_deployment_outlasts_its_progress_deadline).since(2, 0, 1),
    law!(canaries_wait_for_promotion),
    law!(promotion_replaces_the_rest),
    law!(healthy_canaries_are_promoted_with_auto_promote),
    law!(promoting_a_deployment_without_canaries_changes_nothing),
    law!(unhealthy_canaries_are_not_promoted),
    law!(failing_a_deployment_stops_only_its_canaries),
    law!(without_progress_a_deployment_fails),
    law!(a_failed_deployment_goes_back_to_the_stable_version),
    law!(a_failed_first_version_has_nothing_to_go_back_to),
    law!(with_manual_health_checks_the_api_sets_the_health),
    law!(a_deployment_with_unhealthy_allocations_fails_at_once_without_a_deadline),
    law!(changing_a_deployment_needs_its_id),
    law!(a_deployment_has_its_creation_time).since(1, 9, 3),
    law!(a_system_job_has_no_deployment).until(1, 11, 0),
    law!(a_system_job_is_deployed_to_every_node).since(1, 11, 0),
    law!(a_changed_system_job_is_rolled_out_one_by_one)
        .needs_several(Role::Client)
        .since(1, 11, 0),
];

fn update(job: &mut Value, changes: &[(&str, Value)]) {
    for (key, value) in changes {
        sample_jobs::group(job)["Update"][*key] = value.clone();
    }
}

/// Deploys a job with two instances.
async fn deployed(
    fixture: &Fixture,
    changes: &[(&str, Value)],
) -> Result<Value, ConformanceFailure> {
    let mut job = sample_jobs::services(fixture, "web", 2);
    update(&mut job, changes);
    fixture.deploy(&job, "successful").await?;
    Ok(job)
}

/// Returns a new version of the job that can never become healthy.
fn broken(job: &Value) -> Value {
    let mut job = job.clone();
    // A program that does not exist. One that exits could count as healthy for a moment on a busy machine.
    sample_jobs::task(&mut job)["Config"]["command"] = json!("/nowhere/at-all");
    // From 1.6.0 on, this must be shorter than the progress deadline.
    sample_jobs::task(&mut job)["KillTimeout"] = json!(1_000_000_000);
    // Enough attempts: without any left, a deployment may fail before its deadline.
    sample_jobs::group(&mut job)["ReschedulePolicy"] = json!({
        "Attempts": 0, "Unlimited": true, "Delay": 30_000_000_000_u64,
        "DelayFunction": "constant", "MaxDelay": 0, "Interval": 0,
    });
    job
}

/// Returns a broken version of the job that soon misses its progress deadline.
fn without_progress(job: &Value) -> Value {
    let mut next = broken(job);
    let update = &mut sample_jobs::group(&mut next)["Update"];
    update["HealthyDeadline"] = json!(2_000_000_000_u64);
    update["ProgressDeadline"] = json!(3_000_000_000_u64);
    next
}

async fn becomes_stable(fixture: &Fixture, job: &Value) -> ConformanceResult {
    let path = format!("job/{}", id(job));
    let stable = |job: &Value| job["Stable"] == true;
    fixture.wait_for("a stable job", &path, stable).await?;
    Ok(())
}

async fn newest(
    fixture: &Fixture,
    job: &Value,
    version: u64,
    status: &str,
) -> Result<Value, ConformanceFailure> {
    let path = format!("job/{}/deployment", id(job));
    let what = format!("a deployment of version {version} that is {status}");
    let matches =
        |deployment: &Value| deployment["JobVersion"] == version && deployment["Status"] == status;
    fixture.wait_for(&what, &path, matches).await
}

async fn change(
    fixture: &Fixture,
    verb: &str,
    id: &str,
    mut body: Value,
) -> Result<Answer, ConformanceFailure> {
    body["DeploymentID"] = json!(id);
    fixture.put(&format!("deployment/{verb}/{id}"), &body).await
}

async fn fail(fixture: &Fixture, deployment: &Value) -> Result<Answer, ConformanceFailure> {
    change(fixture, "fail", id(deployment), json!({})).await
}

async fn promote(fixture: &Fixture, deployment: &Value) -> Result<Answer, ConformanceFailure> {
    change(fixture, "promote", id(deployment), json!({ "All": true })).await
}

async fn a_first_version_is_deployed(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 2);
    let done = fixture.deploy(&job, "successful").await?;
    done["StatusDescription"].must_be("Deployment completed successfully")?;
    let group = &done["TaskGroups"]["web"];
    for (key, expected) in [
        ("DesiredTotal", 2),
        ("PlacedAllocs", 2),
        ("HealthyAllocs", 2),
        ("UnhealthyAllocs", 0),
        ("DesiredCanaries", 0),
    ] {
        ensure!(group[key] == expected, "`{key}` is {}", group[key])?;
    }
    Ok(())
}

async fn a_deployments_success_makes_its_version_stable(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    becomes_stable(fixture, &job).await
}

async fn a_deployment_has_its_main_fields(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    let list = fixture.read_of(&job, "deployments").await?;
    let deployment = fixture
        .read(&format!("deployment/{}", id(&list[0])))
        .await?;
    let keys = [
        "ID",
        "Namespace",
        "JobID",
        "JobVersion",
        "JobModifyIndex",
        "JobSpecModifyIndex",
        "JobCreateIndex",
        "IsMultiregion",
        "TaskGroups",
        "Status",
        "StatusDescription",
        "CreateIndex",
        "ModifyIndex",
    ];
    deployment.must_have_keys(&keys)?;
    let keys = [
        "AutoRevert",
        "AutoPromote",
        "ProgressDeadline",
        "RequireProgressBy",
        "Promoted",
        "PlacedCanaries",
    ];
    let group = &deployment["TaskGroups"]["web"];
    group.must_have_keys_in(&deployment, "the group", &keys)?;
    ensure!(group["PlacedCanaries"].is_null(), "got {group}")
}

async fn a_deployments_allocations_are_listed(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    let deployment = fixture.read_of(&job, "deployment").await?;
    let path = format!("deployment/allocations/{}", id(&deployment));
    let allocs = fixture.read(&path).await?;
    allocs.must_have_items(2)?;
    for alloc in items(&allocs) {
        let health = &alloc["DeploymentStatus"];
        health.must_have("Healthy", true)?;
        health.must_have("Canary", false)?;
    }
    Ok(())
}

async fn deployments_are_listed_by_id_prefix(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    let deployment = fixture.read_of(&job, "deployment").await?;
    let id = id(&deployment);
    let list = fixture
        .read(&format!("deployments?prefix={}", &id[..8]))
        .await?;
    list.must_list("ID", id)
}

async fn an_unknown_deployment_is_404_to_read_and_500_to_change(
    fixture: &Fixture,
) -> ConformanceResult {
    let id = uuid::Uuid::new_v4().to_string();
    fixture
        .get(&format!("deployment/{id}"))
        .await?
        .refused(404, "deployment not found")?;
    for (verb, body) in [
        ("fail", json!({})),
        ("pause", json!({ "Pause": true })),
        ("promote", json!({ "All": true })),
    ] {
        let answer = change(fixture, verb, &id, body).await?;
        answer.refused(500, "deployment not found")?;
    }
    Ok(())
}

async fn a_changed_task_is_rolled_out_one_by_one(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    fixture.register(&sample_jobs::changed(&job, "new")).await?;
    newest(fixture, &job, 1, "successful").await?;
    let allocs = fixture.read_of(&job, "allocations").await?;
    let of = |version: u64| {
        let all = items(&allocs).iter();
        all.filter(move |alloc| alloc["JobVersion"] == version)
    };
    ensure!(of(1).count() == 2, "got {allocs}")?;
    ensure!(
        of(0).all(|alloc| alloc["DesiredStatus"] == "stop"),
        "got {allocs}"
    )?;
    // The second allocation must be placed after the first one is healthy.
    let mut placed: Vec<_> = of(1).map(|alloc| alloc["CreateTime"].as_u64()).collect();
    placed.sort_unstable();
    ensure!(placed[0] < placed[1], "both were placed at once")?;
    let mut made: Vec<_> = of(1).map(|alloc| alloc["CreateIndex"].as_u64()).collect();
    made.dedup();
    ensure!(made.len() == 2, "both were placed by one plan")
}

async fn another_count_is_deployed_in_place(fixture: &Fixture) -> ConformanceResult {
    let mut job = deployed(fixture, &[]).await?;
    let before = fixture.wait_running(&job, 2).await?;
    sample_jobs::group(&mut job)["Count"] = json!(3);
    fixture.register(&job).await?;
    newest(fixture, &job, 1, "successful").await?;
    let after = fixture.wait_running(&job, 3).await?;
    let kept = |old: &Value| after.iter().any(|new| new["ID"] == old["ID"]);
    ensure!(before.iter().all(kept), "some were replaced")
}

async fn a_batch_job_has_no_deployment(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    fixture.evaluate(&job).await?;
    let all = fixture.read_of(&job, "deployments").await?;
    all.must_have_items(0)
}

async fn without_parallelism_there_is_no_deployment(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 2);
    update(&mut job, &[("MaxParallel", json!(0))]);
    fixture.start(&job, 2).await?;
    fixture.register(&sample_jobs::changed(&job, "new")).await?;
    let replaced = |allocs: &Value| {
        let of = |a: &&Value| a["JobVersion"] == 1 && a["ClientStatus"] == "running";
        items(allocs).iter().filter(of).count() == 2
    };
    fixture
        .wait_allocs(&job, "2 of version 1", replaced)
        .await?;
    let all = fixture.read_of(&job, "deployments").await?;
    all.must_have_items(0)
}

/// Returns the fields of an update block with which an allocation needs 25 s to become healthy.
fn slow_update(fixture: &Fixture) -> [(&'static str, Value); 3] {
    [
        ("MinHealthyTime", json!(fixture.lasting(25))),
        ("HealthyDeadline", json!(fixture.lasting(30))),
        ("ProgressDeadline", json!(fixture.lasting(60))),
    ]
}

/// Registers a job with a slow deployment. Returns both.
async fn slow_deployment(fixture: &Fixture) -> Result<(Value, Value), ConformanceFailure> {
    let mut job = sample_jobs::service(fixture, "web");
    update(&mut job, &slow_update(fixture));
    let deployment = fixture.deploy(&job, "running").await?;
    Ok((job, deployment))
}

async fn ends(
    fixture: &Fixture,
    deployment: &Value,
    status: &str,
    words: &str,
) -> ConformanceResult {
    let path = format!("deployment/{}", id(deployment));
    let over = |deployment: &Value| deployment["Status"] == status;
    let deployment = fixture.wait_for(status, &path, over).await?;
    let description = &deployment["StatusDescription"];
    ensure!(
        *description == words,
        "expected `{words}`, got {description}"
    )
}

async fn a_newer_version_cancels_the_deployment(fixture: &Fixture) -> ConformanceResult {
    let (job, deployment) = slow_deployment(fixture).await?;
    fixture.register(&sample_jobs::changed(&job, "new")).await?;
    let words = "Cancelled due to newer version of job";
    ends(fixture, &deployment, "cancelled", words).await
}

async fn stopping_the_job_cancels_the_deployment(fixture: &Fixture) -> ConformanceResult {
    let (job, deployment) = slow_deployment(fixture).await?;
    fixture.stop(&job).await?.success()?;
    let words = "Cancelled because job is stopped";
    ends(fixture, &deployment, "cancelled", words).await
}

async fn no_allocation_is_healthy_before_its_time(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[("MinHealthyTime", json!(2_000_000_000_u64))]).await?;
    let allocs = fixture.read_of(&job, "allocations").await?;
    allocs.must_have_items(2)?;
    for stub in items(&allocs) {
        let began = moment(&stub["TaskStates"]["main"]["StartedAt"])?;
        let healthy = moment(&stub["DeploymentStatus"]["Timestamp"])?;
        let after = (healthy - began).as_seconds_f64();
        let least = fixture.seconds(2).as_secs_f64();
        ensure!(after >= least, "it was healthy {after} s after its start")?;
    }
    Ok(())
}

async fn a_deployment_can_be_failed(fixture: &Fixture) -> ConformanceResult {
    let (_, deployment) = slow_deployment(fixture).await?;
    let reply = fail(fixture, &deployment).await?.value()?;
    let keys = [
        "EvalID",
        "EvalCreateIndex",
        "DeploymentModifyIndex",
        "RevertedJobVersion",
    ];
    reply.must_have_keys_as("the reply", &keys)?;
    ensure!(reply["RevertedJobVersion"].is_null(), "got {reply}")?;
    let words = "Deployment marked as failed";
    ends(fixture, &deployment, "failed", words).await
}

async fn a_terminal_deployment_is_not_changed(fixture: &Fixture) -> ConformanceResult {
    let (_, deployment) = slow_deployment(fixture).await?;
    let id = id(&deployment);
    fail(fixture, &deployment).await?.success()?;
    for (verb, body, words) in [
        ("fail", json!({}), "can't fail terminal deployment"),
        (
            "pause",
            json!({ "Pause": true }),
            "can't pause terminal deployment",
        ),
        (
            "pause",
            json!({ "Pause": false }),
            "can't resume terminal deployment",
        ),
        (
            "promote",
            json!({ "All": true }),
            "can't promote terminal deployment",
        ),
        (
            "allocation-health",
            json!({ "HealthyAllocationIDs": [uuid::Uuid::new_v4()] }),
            "can't set health of allocations for a terminal deployment",
        ),
    ] {
        change(fixture, verb, id, body).await?.refused(500, words)?;
    }
    Ok(())
}

async fn pause(fixture: &Fixture, deployment: &Value, paused: bool) -> ConformanceResult {
    let body = json!({ "Pause": paused });
    let answer = change(fixture, "pause", id(deployment), body).await?;
    answer.success()
}

async fn a_paused_deployment_places_nothing_until_it_resumes(
    fixture: &Fixture,
) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    // With manual health, the deployment cannot continue before it is paused.
    let mut next = sample_jobs::changed(&job, "new");
    update(&mut next, &[("HealthCheck", json!("manual"))]);
    fixture.register(&next).await?;
    let running = newest(fixture, &job, 1, "running").await?;
    pause(fixture, &running, true).await?;
    ends(fixture, &running, "paused", "Deployment is paused").await?;
    let path = format!("deployment/allocations/{}", id(&running));
    let first = fixture.read(&path).await?;
    let body = json!({ "HealthyAllocationIDs": [first[0]["ID"]] });
    let reply = change(fixture, "allocation-health", id(&running), body).await?;
    // Without the pause, this evaluation would place the second allocation.
    fixture.wait_evaluated(&reply.value()?).await?;
    let allocs = fixture.read(&path).await?;
    allocs.must_have_items(1)?;
    pause(fixture, &running, false).await?;
    let both = |allocs: &Value| items(allocs).len() == 2;
    fixture
        .wait_for("a second allocation", &path, both)
        .await
        .map(drop)
}

/// The progress deadline of a paused deployment, in seconds. It must be paused before that.
const PAUSED_DEADLINE: u64 = 12;

/// Returns a paused deployment that cannot make progress.
async fn paused_without_progress(fixture: &Fixture) -> Result<Value, ConformanceFailure> {
    let mut job = sample_jobs::service(fixture, "web");
    let changes = [
        ("HealthCheck", json!("manual")),
        (
            "HealthyDeadline",
            json!(fixture.lasting(PAUSED_DEADLINE - 1)),
        ),
        ("ProgressDeadline", json!(fixture.lasting(PAUSED_DEADLINE))),
    ];
    update(&mut job, &changes);
    fixture.register(&job).await?;
    let running = newest(fixture, &job, 0, "running").await?;
    pause(fixture, &running, true).await?;
    Ok(running)
}

async fn a_paused_deployment_misses_its_progress_deadline(fixture: &Fixture) -> ConformanceResult {
    let paused = paused_without_progress(fixture).await?;
    let words = "Failed due to progress deadline";
    ends(fixture, &paused, "failed", words).await
}

async fn a_paused_deployment_outlasts_its_progress_deadline(
    fixture: &Fixture,
) -> ConformanceResult {
    let paused = paused_without_progress(fixture).await?;
    let path = format!("deployment/{}", id(&paused));
    let is_paused = || async {
        let now = fixture.read(&path).await;
        let checked = now.and_then(|now| now["Status"].must_be_as("it", "paused"));
        checked.map_err(|broken| broken.seen)
    };
    let long = Duration::from_secs(PAUSED_DEADLINE + 2);
    let tick = Duration::from_millis(500);
    throughout(long, tick, "a paused deployment", is_paused).await?;
    Ok(())
}

/// Deploys a job with two instances, and then a new version with a canary. Returns when the canary is healthy.
async fn with_canary(fixture: &Fixture) -> Result<(Value, Value), ConformanceFailure> {
    let job = deployed(fixture, &[("Canary", json!(1))]).await?;
    fixture.register(&sample_jobs::changed(&job, "new")).await?;
    let path = format!("job/{}/deployment", id(&job));
    let ready = |deployment: &Value| {
        let group = &deployment["TaskGroups"]["web"];
        deployment["JobVersion"] == 1 && group["HealthyAllocs"] == 1
    };
    let deployment = fixture.wait_for("a healthy canary", &path, ready).await?;
    Ok((job, deployment))
}

async fn canaries_wait_for_promotion(fixture: &Fixture) -> ConformanceResult {
    let (job, deployment) = with_canary(fixture).await?;
    let words = &deployment["StatusDescription"];
    let expected = "Deployment is running but requires manual promotion";
    words.must_be(expected)?;
    let group = &deployment["TaskGroups"]["web"];
    group.must_have("DesiredCanaries", 1)?;
    group.must_have("Promoted", false)?;
    let canaries = items(&group["PlacedCanaries"]);
    ensure!(canaries.len() == 1, "got {group}")?;
    let allocs = fixture.wait_running(&job, 3).await?;
    let canary = allocs.iter().find(|alloc| alloc["ID"] == canaries[0]);
    let marked = canary.map(|alloc| &alloc["DeploymentStatus"]["Canary"]);
    ensure!(marked == Some(&json!(true)), "got {canary:?}")
}

async fn promotion_replaces_the_rest(fixture: &Fixture) -> ConformanceResult {
    let (job, deployment) = with_canary(fixture).await?;
    promote(fixture, &deployment).await?.success()?;
    let done = newest(fixture, &job, 1, "successful").await?;
    ensure!(done["TaskGroups"]["web"]["Promoted"] == true, "got {done}")?;
    let allocs = fixture.wait_running(&job, 2).await?;
    let new = allocs.iter().all(|alloc| alloc["JobVersion"] == 1);
    ensure!(new, "not all are of the new version")
}

async fn healthy_canaries_are_promoted_with_auto_promote(fixture: &Fixture) -> ConformanceResult {
    let changes = [("Canary", json!(1)), ("AutoPromote", json!(true))];
    let job = deployed(fixture, &changes).await?;
    fixture.register(&sample_jobs::changed(&job, "new")).await?;
    let done = newest(fixture, &job, 1, "successful").await?;
    ensure!(done["TaskGroups"]["web"]["Promoted"] == true, "got {done}")
}

async fn promoting_a_deployment_without_canaries_changes_nothing(
    fixture: &Fixture,
) -> ConformanceResult {
    let (job, deployment) = slow_deployment(fixture).await?;
    let id = id(&deployment);
    promote(fixture, &deployment).await?.success()?;
    let now = fixture.wait_deployed(&job, "running").await?;
    ensure!(now["ID"] == id, "another deployment runs: {now}")
}

async fn unhealthy_canaries_are_not_promoted(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[("Canary", json!(1))]).await?;
    let mut next = sample_jobs::changed(&job, "new");
    update(&mut next, &slow_update(fixture));
    fixture.register(&next).await?;
    let running = newest(fixture, &job, 1, "running").await?;
    let words = "Task group \"web\" has 0/1 healthy allocations";
    promote(fixture, &running).await?.refused(500, words)
}

async fn failing_a_deployment_stops_only_its_canaries(fixture: &Fixture) -> ConformanceResult {
    let (job, deployment) = with_canary(fixture).await?;
    fail(fixture, &deployment).await?.success()?;
    let allocs = fixture.wait_running(&job, 2).await?;
    let old = allocs.iter().all(|alloc| alloc["JobVersion"] == 0);
    ensure!(old, "the canary was not the one that stopped")
}

async fn without_progress_a_deployment_fails(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    fixture.register(&without_progress(&job)).await?;
    let failed = newest(fixture, &job, 1, "failed").await?;
    failed["StatusDescription"].must_be("Failed due to progress deadline")
}

async fn a_failed_deployment_goes_back_to_the_stable_version(
    fixture: &Fixture,
) -> ConformanceResult {
    let job = deployed(fixture, &[("AutoRevert", json!(true))]).await?;
    fixture.register(&without_progress(&job)).await?;
    newest(fixture, &job, 2, "successful").await?;
    let all = fixture.read_of(&job, "deployments").await?;
    let of_1 = items(&all)
        .iter()
        .find(|deployment| deployment["JobVersion"] == 1);
    let words = of_1.map(|deployment| &deployment["StatusDescription"]);
    let expected = "Failed due to progress deadline - rolling back to job version 0";
    ensure!(words == Some(&json!(expected)), "got {words:?}")?;
    let now = fixture.read_job(&job).await?;
    let command = &now["TaskGroups"][0]["Tasks"][0]["Config"]["command"];
    ensure!(
        *command != "/nowhere/at-all",
        "it is still the broken version"
    )
}

async fn a_failed_first_version_has_nothing_to_go_back_to(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    update(&mut job, &slow_update(fixture));
    update(&mut job, &[("AutoRevert", json!(true))]);
    let deployment = fixture.deploy(&job, "running").await?;
    fail(fixture, &deployment).await?.success()?;
    let words = "Deployment marked as failed - no stable job version to auto revert to";
    ends(fixture, &deployment, "failed", words).await
}

async fn with_manual_health_checks_the_api_sets_the_health(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    update(&mut job, &[("HealthCheck", json!("manual"))]);
    let allocs = fixture.start(&job, 1).await?;
    let deployment = fixture.wait_deployed(&job, "running").await?;
    deployment["TaskGroups"]["web"].must_have("HealthyAllocs", 0)?;
    let id = id(&deployment);
    let none = change(fixture, "allocation-health", id, json!({})).await?;
    none.refused(
        500,
        "must specify at least one healthy/unhealthy allocation ID",
    )?;
    let body = json!({ "HealthyAllocationIDs": [allocs[0]["ID"]] });
    let answer = change(fixture, "allocation-health", id, body).await?;
    answer.success()?;
    fixture.wait_deployed(&job, "successful").await.map(drop)
}

/// Versions that refuse every job without a deadline: https://github.com/hashicorp/nomad/issues/17335
const REFUSE_NO_DEADLINE: [Version; 2] = [Version::new(1, 3, 14), Version::new(1, 5, 6)];

async fn a_deployment_with_unhealthy_allocations_fails_at_once_without_a_deadline(
    fixture: &Fixture,
) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    let mut next = broken(&job);
    update(&mut next, &[("ProgressDeadline", json!(0))]);
    if REFUSE_NO_DEADLINE.contains(&fixture.version) {
        let refusal = fixture.submit(&next).await?;
        return refusal.refused(500, "longer than the group's progress deadline (0s)");
    }
    fixture.register(&next).await?;
    let failed = newest(fixture, &job, 1, "failed").await?;
    failed["StatusDescription"].must_be("Failed due to unhealthy allocations")
}

async fn changing_a_deployment_needs_its_id(fixture: &Fixture) -> ConformanceResult {
    let id = uuid::Uuid::new_v4();
    for verb in ["promote", "pause", "allocation-health"] {
        let path = format!("deployment/{verb}/{id}");
        let answer = fixture.put(&path, &json!({ "All": true })).await?;
        answer.refused(400, "DeploymentID must be specified")?;
        fixture
            .put(&path, &json!({ "DeploymentID": "another" }))
            .await?
            .refused(400, "Deployment ID does not match")?;
    }
    Ok(())
}

async fn a_deployment_has_its_creation_time(fixture: &Fixture) -> ConformanceResult {
    let job = deployed(fixture, &[]).await?;
    let deployment = fixture.read_of(&job, "deployment").await?;
    let time = |key: &str| deployment[key].as_u64().unwrap_or(0);
    let (made, changed) = (time("CreateTime"), time("ModifyTime"));
    // Before 2.0.5, the end of a deployment sets `ModifyTime` to 0.
    let expected = if fixture.at_least(2, 0, 5) {
        changed >= made
    } else {
        deployment["ModifyTime"] == 0
    };
    ensure!(made > 0 && expected, "made at {made}, changed at {changed}")
}

/// Returns a system job whose allocations become healthy quickly.
fn everywhere(fixture: &Fixture) -> Value {
    let mut job = sample_jobs::system(fixture, "everywhere");
    sample_jobs::group(&mut job)["Update"] =
        sample_jobs::service(fixture, "web")["TaskGroups"][0]["Update"].clone();
    job
}

async fn a_system_job_has_no_deployment(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::system(fixture, "everywhere");
    let nodes = fixture.nodes().await?.len();
    fixture.start(&job, nodes).await?;
    let all = fixture.read_of(&job, "deployments").await?;
    all.must_have_items(0)
}

async fn a_system_job_is_deployed_to_every_node(fixture: &Fixture) -> ConformanceResult {
    let job = everywhere(fixture);
    let nodes = fixture.nodes().await?.len();
    fixture.start(&job, nodes).await?;
    let done = fixture.wait_deployed(&job, "successful").await?;
    let group = &done["TaskGroups"]["web"];
    for key in ["DesiredTotal", "PlacedAllocs", "HealthyAllocs"] {
        ensure!(group[key] == nodes, "`{key}` is {}", group[key])?;
    }
    becomes_stable(fixture, &job).await
}

async fn a_changed_system_job_is_rolled_out_one_by_one(fixture: &Fixture) -> ConformanceResult {
    let job = everywhere(fixture);
    let nodes = fixture.nodes().await?.len();
    fixture.deploy(&job, "successful").await?;
    fixture.register(&sample_jobs::changed(&job, "new")).await?;
    newest(fixture, &job, 1, "successful").await?;
    let allocs = fixture.wait_running(&job, nodes).await?;
    let new = allocs.iter().all(|alloc| alloc["JobVersion"] == 1);
    ensure!(new, "not all are of the new version")?;
    let mut made: Vec<_> = allocs
        .iter()
        .map(|alloc| alloc["CreateIndex"].as_u64())
        .collect();
    made.sort_unstable();
    made.dedup();
    ensure!(made.len() == nodes, "some were replaced by the same plan")
}
