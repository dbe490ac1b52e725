//! Parameterized and periodic jobs, which create child jobs.

use rehearse_nomad::client::{Answer, segment};
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Parameterized and periodic jobs";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_parameterized_job_runs_and_has_no_evaluation),
    law!(a_dispatch_creates_a_child_job),
    law!(a_dispatched_job_is_evaluated_from_the_start).since(1, 10, 5),
    law!(a_dispatched_job_gets_the_meta_and_payload),
    law!(a_dispatch_without_required_data_is_refused),
    law!(a_dispatch_with_unknown_meta_is_refused),
    law!(a_payload_may_be_forbidden),
    law!(dispatching_an_ordinary_job_is_refused),
    law!(a_parameterized_job_is_not_evaluated),
    law!(a_parents_summary_counts_its_children),
    law!(the_same_idempotency_token_creates_one_child_job).since(1, 1, 3),
    law!(a_periodic_job_runs_and_has_no_evaluation),
    law!(a_periodic_job_can_be_forced_to_run),
    law!(only_a_periodic_job_can_be_forced_to_run),
    law!(a_periodic_job_must_be_a_batch_job),
    law!(an_invalid_cron_expression_is_refused),
    law!(a_periodic_job_has_a_time_zone),
    law!(a_plan_shows_the_next_launch),
    law!(a_filter_finds_the_jobs_that_create_others).since(1, 11, 3),
];

fn parameterized(fixture: &Fixture, payload: &str) -> Value {
    let mut job = sample_jobs::batch(fixture, "parent", 0);
    job["ParameterizedJob"] = json!({
        "Payload": payload, "MetaRequired": ["must"], "MetaOptional": ["may"],
    });
    job
}

async fn register_parent(fixture: &Fixture, payload: &str) -> Result<Value, ConformanceFailure> {
    let job = parameterized(fixture, payload);
    fixture.register(&job).await?;
    Ok(job)
}

fn periodic(fixture: &Fixture) -> Value {
    let mut job = sample_jobs::batch(fixture, "clock", 0);
    job["Periodic"] = json!({
        "Enabled": true, "Spec": "0 0 1 1 *", "SpecType": "cron", "ProhibitOverlap": false,
        "TimeZone": "UTC",
    });
    job
}

async fn dispatch(
    fixture: &Fixture,
    job: &Value,
    body: Value,
) -> Result<Answer, ConformanceFailure> {
    fixture.put_to(job, "dispatch", &body).await
}

/// Dispatches a job. The child job is purged when the case ends.
async fn child(fixture: &Fixture, job: &Value, body: Value) -> Result<Value, ConformanceFailure> {
    let reply = dispatch(fixture, job, body).await?.value()?;
    let child = reply["DispatchedJobID"].as_str().unwrap_or_default();
    fixture.purge_at_end(child);
    Ok(reply)
}

/// Checks that a job that only creates others is running at once, and has its mark in the list of jobs.
async fn runs_without_evaluation(
    fixture: &Fixture,
    job: &Value,
    marked: &str,
) -> ConformanceResult {
    let reply = fixture.register(job).await?;
    reply.must_have("EvalID", "")?;
    let seen = fixture.read_job(job).await?;
    seen["Status"].must_be("running")?;
    let list = fixture.list_job(job).await?;
    ensure!(list[0][marked] == true, "got {list}")
}

async fn a_parameterized_job_runs_and_has_no_evaluation(fixture: &Fixture) -> ConformanceResult {
    let job = parameterized(fixture, "optional");
    runs_without_evaluation(fixture, &job, "ParameterizedJob").await
}

async fn a_dispatch_creates_a_child_job(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "optional").await?;
    let reply = child(fixture, &job, json!({ "Meta": { "must": "1" } })).await?;
    let id = reply["DispatchedJobID"].as_str().unwrap_or_default();
    let start = format!("{}/dispatch-", sample_jobs::id(&job));
    ensure!(id.starts_with(&start), "the child is `{id}`")?;
    fixture.wait_evaluated(&reply).await?;
    let path = format!("job/{}", id.replace('/', "%2F"));
    let dead = |job: &Value| job["Status"] == "dead";
    let seen = fixture
        .wait_for("a child that is over", &path, dead)
        .await?;
    seen["ParentID"].must_be(sample_jobs::id(&job))?;
    seen["Dispatched"].must_be(true)
}

async fn a_dispatched_job_is_evaluated_from_the_start(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "optional").await?;
    let reply = child(fixture, &job, json!({ "Meta": { "must": "1" } })).await?;
    let (job, eval) = (&reply["JobCreateIndex"], &reply["EvalCreateIndex"]);
    ensure!(
        job.is_u64() && job == eval,
        "the job has the index {job}, its evaluation {eval}"
    )
}

async fn a_dispatched_job_gets_the_meta_and_payload(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "optional").await?;
    let body = json!({ "Meta": { "must": "1", "may": "2" }, "Payload": "aGVsbG8=" });
    let reply = child(fixture, &job, body).await?;
    let id = reply["DispatchedJobID"].as_str().unwrap_or_default();
    let path = format!("job/{}", id.replace('/', "%2F"));
    let seen = fixture.read(&path).await?;
    let meta = &seen["Meta"];
    meta.must_have("must", "1")?;
    meta.must_have("may", "2")?;
    let payload = seen["Payload"].as_str().unwrap_or_default();
    ensure!(!payload.is_empty(), "no payload")
}

async fn a_dispatch_without_required_data_is_refused(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "required").await?;
    let words = "Payload is not provided but required by parameterized job";
    let answer = dispatch(fixture, &job, json!({ "Meta": { "must": "1" } })).await?;
    answer.refused(500, words)?;
    let words = "Dispatch did not provide required meta keys: [must]";
    let answer = dispatch(fixture, &job, json!({ "Payload": "aGVsbG8=" })).await?;
    answer.refused(500, words)
}

async fn a_dispatch_with_unknown_meta_is_refused(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "optional").await?;
    let words = "Dispatch request included unpermitted metadata keys: [other]";
    let body = json!({ "Meta": { "must": "1", "other": "2" } });
    dispatch(fixture, &job, body).await?.refused(500, words)
}

async fn a_payload_may_be_forbidden(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "forbidden").await?;
    let body = json!({ "Meta": { "must": "1" }, "Payload": "aGVsbG8=" });
    let words = "Payload provided but forbidden by parameterized job";
    dispatch(fixture, &job, body).await?.refused(500, words)
}

async fn dispatching_an_ordinary_job_is_refused(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let words = format!(
        "Specified job \"{}\" is not a parameterized job",
        sample_jobs::id(&job)
    );
    let answer = dispatch(fixture, &job, json!({})).await?;
    answer.refused(500, &words)
}

async fn a_parameterized_job_is_not_evaluated(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "optional").await?;
    fixture
        .put_to(&job, "evaluate", &json!({ "JobID": sample_jobs::id(&job) }))
        .await?
        .refused(500, "can't evaluate parameterized job")
}

async fn a_parents_summary_counts_its_children(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "optional").await?;
    child(fixture, &job, json!({ "Meta": { "must": "1" } })).await?;
    let path = format!("job/{}/summary", sample_jobs::id(&job));
    let dead = |summary: &Value| summary["Children"]["Dead"] == 1;
    fixture
        .wait_for("a dead child", &path, dead)
        .await
        .map(drop)
}

async fn the_same_idempotency_token_creates_one_child_job(fixture: &Fixture) -> ConformanceResult {
    let job = register_parent(fixture, "optional").await?;
    let path = format!(
        "job/{}/dispatch?idempotency_token=once",
        sample_jobs::id(&job)
    );
    let body = json!({ "Meta": { "must": "1" } });
    let first = fixture.write(&path, &body).await?;
    let id = first["DispatchedJobID"].as_str().unwrap_or_default();
    fixture.purge_at_end(id);
    let second = fixture.write(&path, &body).await?;
    ensure!(second["DispatchedJobID"] == id, "got {first}, {second}")
}

async fn a_periodic_job_runs_and_has_no_evaluation(fixture: &Fixture) -> ConformanceResult {
    let job = periodic(fixture);
    runs_without_evaluation(fixture, &job, "Periodic").await
}

async fn a_periodic_job_can_be_forced_to_run(fixture: &Fixture) -> ConformanceResult {
    let job = periodic(fixture);
    fixture.register(&job).await?;
    let path = format!("job/{}/periodic/force", sample_jobs::id(&job));
    let reply = fixture.write(&path, &json!({})).await?;
    let eval = fixture.wait_evaluated(&reply).await?;
    eval.must_have("TriggeredBy", "periodic-job")?;
    let child = eval["JobID"].as_str().unwrap_or_default();
    fixture.purge_at_end(child);
    let start = format!("{}/periodic-", sample_jobs::id(&job));
    ensure!(child.starts_with(&start), "the child is `{child}`")?;
    let path = format!("job/{}", child.replace('/', "%2F"));
    let seen = fixture.read(&path).await?;
    seen["ParentID"].must_be(sample_jobs::id(&job))?;
    ensure!(items(&seen["TaskGroups"]).len() == 1, "got {seen}")
}

async fn only_a_periodic_job_can_be_forced_to_run(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let answer = fixture.put_to(&job, "periodic/force", &json!({})).await?;
    answer.refused(500, "can't force launch non-periodic job")
}

async fn a_periodic_job_must_be_a_batch_job(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    job["Periodic"] = periodic(fixture)["Periodic"].clone();
    let answer = fixture.submit(&job).await?;
    answer.refused(500, "Periodic can only be used with \"batch\"")
}

async fn an_invalid_cron_expression_is_refused(fixture: &Fixture) -> ConformanceResult {
    let mut job = periodic(fixture);
    job["Periodic"]["Spec"] = json!("now and then");
    let answer = fixture.submit(&job).await?;
    answer.refused(500, "Invalid cron spec")
}

async fn a_plan_shows_the_next_launch(fixture: &Fixture) -> ConformanceResult {
    let job = periodic(fixture);
    let path = format!("job/{}/plan", sample_jobs::id(&job));
    let plan = fixture.write(&path, &json!({ "Job": job })).await?;
    let next = plan["NextPeriodicLaunch"].as_str().unwrap_or_default();
    ensure!(
        next.contains("-01-01T00:00:00Z"),
        "the next launch is {next}"
    )
}

async fn a_periodic_job_has_a_time_zone(fixture: &Fixture) -> ConformanceResult {
    let mut job = periodic(fixture);
    for zone in ["Europe/Berlin", "America/Chicago"] {
        job["Periodic"]["TimeZone"] = json!(zone);
        fixture.register(&job).await?;
        let read = fixture.read_job(&job).await?;
        read["Periodic"].must_have("TimeZone", zone)?;
    }
    job["Periodic"]["TimeZone"] = json!("Atlantis/Capital");
    fixture.submit(&job).await?.refused(500, "Atlantis/Capital")
}

/// The first two filters are those of `nomad job dispatch` and `nomad job periodic force`.
async fn a_filter_finds_the_jobs_that_create_others(fixture: &Fixture) -> ConformanceResult {
    let (parent, clock) = (parameterized(fixture, "optional"), periodic(fixture));
    let plain = sample_jobs::waiting(fixture, "web");
    for job in [&parent, &clock, &plain] {
        fixture.register(job).await?;
    }
    child(fixture, &parent, json!({ "Meta": { "must": "1" } })).await?;
    for (filter, job) in [
        (r#"ParentID == "" and ParameterizedJob is not nil"#, &parent),
        ("Periodic is not nil", &clock),
        ("Periodic is nil and ParameterizedJob is nil", &plain),
    ] {
        let path = format!(
            "jobs?prefix={}&filter={}",
            fixture.named(""),
            segment(filter)
        );
        let found = fixture.read(&path).await?;
        let ids = texts(&found, "ID");
        ensure!(ids == [sample_jobs::id(job)], "`{filter}` finds {ids:?}")?;
    }
    Ok(())
}
