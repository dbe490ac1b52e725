//! Scaling: changing the count of a group through the API.

use rehearse_nomad::client::Answer;
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Scaling";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(scaling_changes_the_count_and_the_version),
    law!(scaling_creates_an_evaluation_with_its_own_trigger),
    law!(the_scales_status_counts_each_group),
    law!(scaling_an_unknown_job_is_404),
    law!(scaling_an_unknown_group_is_refused),
    law!(scaling_is_refused_during_a_deployment),
    law!(scaling_stays_within_the_policys_bounds),
    law!(scaling_is_recorded_as_an_event),
    law!(a_scaling_event_can_be_recorded_without_a_count),
    law!(scaling_policies_are_listed),
    law!(a_negative_count_is_refused),
    law!(registering_may_preserve_the_counts),
];

async fn scale(fixture: &Fixture, id: &str, body: Value) -> Result<Answer, ConformanceFailure> {
    fixture.put(&format!("job/{id}/scale"), &body).await
}

fn to(count: i64) -> Value {
    json!({ "Target": { "Group": "web" }, "Count": count, "Message": "for a case" })
}

async fn scaling_changes_the_count_and_the_version(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    sample_jobs::group(&mut job)["Update"] = json!(null);
    job["Update"] = json!({ "MaxParallel": 0 });
    let id = sample_jobs::id(&job);
    fixture.register(&job).await?;
    let reply = scale(fixture, id, to(3)).await?.value()?;
    let keys = ["EvalID", "EvalCreateIndex", "JobModifyIndex", "Index"];
    reply.must_have_keys_as("the reply", &keys)?;
    let job = fixture.read(&format!("job/{id}")).await?;
    ensure!(job["TaskGroups"][0]["Count"] == 3, "got {job}")?;
    job["Version"].must_be(1)
}

async fn scaling_creates_an_evaluation_with_its_own_trigger(
    fixture: &Fixture,
) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "web", 0);
    let id = sample_jobs::id(&job);
    fixture.evaluate(&job).await?;
    let reply = scale(fixture, id, to(2)).await?.value()?;
    let eval = fixture.wait_evaluated(&reply).await?;
    eval.must_have("TriggeredBy", "job-scaling")
}

async fn the_scales_status_counts_each_group(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 2);
    let id = sample_jobs::id(&job);
    fixture.start(&job, 2).await?;
    fixture.wait_deployed(&job, "successful").await?;
    let status = fixture.read(&format!("job/{id}/scale")).await?;
    ensure!(status["JobID"] == id, "got {status}")?;
    status.must_have("JobStopped", false)?;
    let group = &status["TaskGroups"]["web"];
    for (key, expected) in [
        ("Desired", 2),
        ("Placed", 2),
        ("Running", 2),
        ("Healthy", 2),
        ("Unhealthy", 0),
    ] {
        ensure!(group[key] == expected, "`{key}` is {}", group[key])?;
    }
    Ok(())
}

async fn scaling_an_unknown_job_is_404(fixture: &Fixture) -> ConformanceResult {
    let answer = scale(fixture, &fixture.named("none"), to(1)).await?;
    answer.refused(404, "not found")
}

async fn scaling_an_unknown_group_is_refused(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let body = json!({ "Target": { "Group": "nothing" }, "Count": 1 });
    scale(fixture, sample_jobs::id(&job), body).await?.refused(
        400,
        "task group \"nothing\" specified for scaling does not exist in job",
    )
}

async fn scaling_is_refused_during_a_deployment(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    let update = &mut sample_jobs::group(&mut job)["Update"];
    update["MinHealthyTime"] = json!(20_000_000_000_u64);
    fixture.deploy(&job, "running").await?;
    let answer = scale(fixture, sample_jobs::id(&job), to(2)).await?;
    answer.refused(400, "job scaling blocked due to active deployment")
}

fn bounded(fixture: &Fixture) -> Value {
    let mut job = sample_jobs::batch(fixture, "web", 0);
    sample_jobs::group(&mut job)["Scaling"] = json!({
        "Min": 1, "Max": 3, "Enabled": true, "Policy": { "key": "value" },
    });
    job
}

async fn scaling_stays_within_the_policys_bounds(fixture: &Fixture) -> ConformanceResult {
    let job = bounded(fixture);
    let id = sample_jobs::id(&job);
    fixture.evaluate(&job).await?;
    let over = "group count was greater than scaling policy maximum: 4 > 3";
    scale(fixture, id, to(4)).await?.refused(400, over)?;
    let under = "group count was less than scaling policy minimum: 0 < 1";
    scale(fixture, id, to(0)).await?.refused(400, under)?;
    scale(fixture, id, to(3)).await?.success()
}

async fn scaling_is_recorded_as_an_event(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "web", 0);
    let id = sample_jobs::id(&job);
    fixture.evaluate(&job).await?;
    scale(fixture, id, to(2)).await?.success()?;
    let status = fixture.read(&format!("job/{id}/scale")).await?;
    let events = items(&status["TaskGroups"]["web"]["Events"]);
    ensure!(events.len() == 1, "got {status}")?;
    events[0].must_have("Count", 2)?;
    events[0].must_have("PreviousCount", 1)?;
    events[0].must_have("Message", "for a case")
}

async fn a_scaling_event_can_be_recorded_without_a_count(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let id = sample_jobs::id(&job);
    let body = json!({ "Target": { "Group": "web" }, "Message": "no change", "Error": true });
    let reply = scale(fixture, id, body).await?.value()?;
    reply.must_have("EvalID", "")?;
    let status = fixture.read(&format!("job/{id}/scale")).await?;
    let event = &status["TaskGroups"]["web"]["Events"][0];
    ensure!(event["Error"] == true, "got {status}")?;
    ensure!(event["Count"].is_null(), "got {status}")
}

async fn scaling_policies_are_listed(fixture: &Fixture) -> ConformanceResult {
    let job = bounded(fixture);
    fixture.evaluate(&job).await?;
    let path = format!("scaling/policies?job={}", sample_jobs::id(&job));
    let policies = fixture.read(&path).await?;
    let policy = &policies[0];
    ensure!(policy["Enabled"] == true, "got {policies}")?;
    let target = &policy["Target"]["Job"];
    ensure!(*target == sample_jobs::id(&job), "got {policies}")?;
    let id = policy["ID"].as_str().unwrap_or_default();
    let whole = fixture.read(&format!("scaling/policy/{id}")).await?;
    whole.must_have("Max", 3)
}

async fn a_negative_count_is_refused(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let answer = scale(fixture, sample_jobs::id(&job), to(-1)).await?;
    answer.status(400).map(drop)
}

async fn registering_may_preserve_the_counts(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "web", 0);
    let id = sample_jobs::id(&job);
    fixture.evaluate(&job).await?;
    scale(fixture, id, to(2)).await?.success()?;
    let body = json!({ "Job": job, "PreserveCounts": true });
    fixture.write("jobs", &body).await?;
    let seen = fixture.read(&format!("job/{id}")).await?;
    let count = &seen["TaskGroups"][0]["Count"];
    ensure!(*count == 2, "the count became {count}")
}
