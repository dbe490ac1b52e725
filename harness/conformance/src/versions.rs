//! Versions of jobs: how they are created, and how to revert to them.

use rehearse_nomad::client::Answer;
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Job versions";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(the_first_version_is_0),
    law!(registering_the_same_job_creates_no_new_version),
    law!(an_evaluated_constraint_creates_no_new_version).since(1, 1, 3),
    law!(a_changed_job_gets_the_next_version),
    law!(versions_are_listed_newest_first),
    law!(six_versions_are_kept),
    law!(stopping_a_job_creates_a_version),
    law!(reverting_registers_an_old_version_again),
    law!(reverting_to_the_current_version_is_refused),
    law!(reverting_to_an_unknown_version_is_refused),
    law!(reverting_an_unknown_job_is_refused),
    law!(reverting_can_enforce_the_current_version),
    law!(reverting_needs_the_jobs_id),
    law!(a_version_can_be_marked_as_stable),
    law!(versions_show_their_differences_on_request),
];

/// Registers `count` versions of a job. Returns the last one.
async fn versions(fixture: &Fixture, count: usize) -> Result<Value, ConformanceFailure> {
    let mut job = sample_jobs::waiting(fixture, "web");
    for version in 0..count {
        job["Meta"] = json!({ "version": version.to_string() });
        fixture.register(&job).await?;
    }
    Ok(job)
}

async fn the_first_version_is_0(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 1).await?;
    let seen = fixture.read_job(&registered).await?;
    seen["Version"].must_be(0)
}

async fn registering_the_same_job_creates_no_new_version(fixture: &Fixture) -> ConformanceResult {
    same_again(fixture, &sample_jobs::services(fixture, "web", 0)).await
}

/// Before 1.1.3, a worker that evaluates a constraint stores its text in the job. If that worker is on the leader,
/// Nomad then considers the same job changed, and creates a new version.
async fn an_evaluated_constraint_creates_no_new_version(fixture: &Fixture) -> ConformanceResult {
    same_again(fixture, &sample_jobs::waiting(fixture, "web")).await
}

/// Registers a job, waits until it is evaluated, and registers it again.
async fn same_again(fixture: &Fixture, registered: &Value) -> ConformanceResult {
    fixture.evaluate(registered).await?;
    let before = fixture.read_job(registered).await?;
    let reply = fixture.register(registered).await?;
    let has = reply["EvalID"].as_str().is_some_and(|id| !id.is_empty());
    ensure!(has, "no evaluation: {reply}")?;
    let after = fixture.read_job(registered).await?;
    for key in ["Version", "JobModifyIndex", "CreateIndex"] {
        ensure!(before[key].is_u64(), "`{key}` is {}", before[key])?;
        ensure!(before[key] == after[key], "`{key}` became {}", after[key])?;
    }
    Ok(())
}

async fn a_changed_job_gets_the_next_version(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 3).await?;
    let seen = fixture.read_job(&registered).await?;
    seen["Version"].must_be(2)?;
    ensure!(seen["JobModifyIndex"] != seen["CreateIndex"], "got {seen}")
}

async fn versions_are_listed_newest_first(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 3).await?;
    let seen = fixture.read_of(&registered, "versions").await?;
    let numbers: Vec<_> = items(&seen["Versions"])
        .iter()
        .map(|job| job["Version"].as_u64())
        .collect();
    let expected = [Some(2), Some(1), Some(0)];
    ensure!(numbers == expected, "got {numbers:?}")?;
    ensure!(seen["Diffs"].is_null(), "unasked: {}", seen["Diffs"])
}

async fn six_versions_are_kept(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 8).await?;
    let seen = fixture.read_of(&registered, "versions").await?;
    let numbers: Vec<_> = items(&seen["Versions"])
        .iter()
        .filter_map(|job| job["Version"].as_u64())
        .collect();
    ensure!(numbers == [7, 6, 5, 4, 3, 2], "got {numbers:?}")
}

async fn stopping_a_job_creates_a_version(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 1).await?;
    fixture.stop(&registered).await?.success()?;
    let seen = fixture.read_job(&registered).await?;
    seen["Version"].must_be(1)?;
    seen["Stop"].must_be(true)?;
    fixture.register(&registered).await?;
    let seen = fixture.read_job(&registered).await?;
    seen["Version"].must_be(2)?;
    seen["Stop"].must_be(false)
}

async fn revert(
    fixture: &Fixture,
    job: &Value,
    mut body: Value,
) -> Result<Answer, ConformanceFailure> {
    body["JobID"] = json!(sample_jobs::id(job));
    fixture.put_to(job, "revert", &body).await
}

async fn reverting_registers_an_old_version_again(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 2).await?;
    let reply = revert(fixture, &registered, json!({ "JobVersion": 0 })).await?;
    let reply = reply.value()?;
    fixture.wait_evaluated(&reply).await?;
    let seen = fixture.read_job(&registered).await?;
    seen["Version"].must_be(2)?;
    seen["Meta"].must_have("version", "0")
}

async fn reverting_to_the_current_version_is_refused(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 2).await?;
    let answer = revert(fixture, &registered, json!({ "JobVersion": 1 })).await?;
    answer.refused(500, "can't revert to current version")
}

async fn reverting_to_an_unknown_version_is_refused(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 2).await?;
    let id = sample_jobs::id(&registered);
    let words = format!("job \"{id}\" in namespace \"default\" at version 9 not found");
    let answer = revert(fixture, &registered, json!({ "JobVersion": 9 })).await?;
    answer.refused(500, &words)
}

async fn reverting_an_unknown_job_is_refused(fixture: &Fixture) -> ConformanceResult {
    let registered = sample_jobs::waiting(fixture, "none");
    let words = format!("job \"{}\" not found", sample_jobs::id(&registered));
    let answer = revert(fixture, &registered, json!({ "JobVersion": 0 })).await?;
    answer.refused(500, &words)
}

async fn reverting_can_enforce_the_current_version(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 3).await?;
    let body = json!({ "JobVersion": 0, "EnforcePriorVersion": 1 });
    let answer = revert(fixture, &registered, body).await?;
    answer.refused(500, "Current job has version 2; enforcing version 1")?;
    let body = json!({ "JobVersion": 0, "EnforcePriorVersion": 2 });
    revert(fixture, &registered, body).await?.success()
}

async fn reverting_needs_the_jobs_id(fixture: &Fixture) -> ConformanceResult {
    let path = format!("job/{}/revert", fixture.named("none"));
    let answer = fixture.put(&path, &json!({ "JobVersion": 0 })).await?;
    answer.refused(400, "JobID must be specified")?;
    fixture
        .put(&path, &json!({ "JobID": "another", "JobVersion": 0 }))
        .await?
        .refused(400, "Job ID does not match")
}

async fn a_version_can_be_marked_as_stable(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 1).await?;
    let id = sample_jobs::id(&registered);
    let path = format!("job/{id}/stable");
    let body = json!({ "JobID": id, "JobVersion": 0, "Stable": true });
    let reply = fixture.write(&path, &body).await?;
    ensure!(reply["Index"].as_u64() > Some(0), "got {reply}")?;
    let seen = fixture.read_job(&registered).await?;
    seen["Stable"].must_be(true)?;
    let body = json!({ "JobID": id, "JobVersion": 9, "Stable": true });
    let answer = fixture.put(&path, &body).await?;
    answer.refused(500, "at version 9 not found")
}

async fn versions_show_their_differences_on_request(fixture: &Fixture) -> ConformanceResult {
    let registered = versions(fixture, 2).await?;
    let seen = fixture.read_of(&registered, "versions?diffs=true").await?;
    let kinds = texts(&seen["Diffs"], "Type");
    ensure!(kinds == ["Edited"], "got {}", seen["Diffs"])?;
    seen["Diffs"][0]["Fields"].must_list("Name", "Meta[version]")
}
