//! Evaluations.

use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Evaluations";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(an_evaluation_has_its_job_and_its_trigger),
    law!(an_evaluation_names_its_deployment),
    law!(a_later_evaluation_names_the_last_deployment),
    law!(an_unknown_evaluation_is_404),
    law!(evaluations_are_listed_by_id_prefix),
    law!(all_evaluations_of_a_job_are_listed),
    law!(an_evaluations_allocations_are_listed),
    law!(a_deregistration_is_an_evaluation),
    law!(an_evaluation_shows_what_could_not_be_placed),
    law!(a_batch_jobs_evaluation_is_of_its_type),
    law!(evaluations_are_listed_by_job_and_status).since(1, 2, 4),
    law!(evaluations_are_counted).since(1, 4, 3),
    law!(an_evaluation_lists_related_ones_on_request).since(1, 3, 0),
];

async fn an_evaluation_has_its_job_and_its_trigger(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    let reply = fixture.register(&job).await?;
    let eval = fixture.wait_evaluated(&reply).await?;
    eval.must_have("Status", "complete")?;
    eval.must_have("JobModifyIndex", &reply["JobModifyIndex"])?;
    eval.must_have("Namespace", "default")?;
    for key in [
        "CreateTime",
        "ModifyTime",
        "CreateIndex",
        "ModifyIndex",
        "SnapshotIndex",
    ] {
        ensure!(eval[key].as_u64() > Some(0), "`{key}` is {}", eval[key])?;
    }
    Ok(())
}

async fn an_evaluation_names_its_deployment(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    let eval = fixture.evaluate(&job).await?;
    let deployment = fixture.read_of(&job, "deployment").await?;
    ensure!(deployment["ID"].is_string(), "got {deployment}")?;
    eval.must_have("DeploymentID", &deployment["ID"])
}

async fn a_later_evaluation_names_the_last_deployment(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    let deployment = fixture.deploy(&job, "successful").await?;
    let body = json!({ "JobID": sample_jobs::id(&job) });
    let path = format!("job/{}/evaluate", sample_jobs::id(&job));
    let eval = fixture
        .wait_evaluated(&fixture.write(&path, &body).await?)
        .await?;
    eval.must_have("DeploymentID", &deployment["ID"])
}

async fn an_unknown_evaluation_is_404(fixture: &Fixture) -> ConformanceResult {
    let path = format!("evaluation/{}", uuid::Uuid::new_v4());
    fixture.get(&path).await?.refused(404, "eval not found")
}

async fn evaluations_are_listed_by_id_prefix(fixture: &Fixture) -> ConformanceResult {
    let eval = fixture
        .evaluate(&sample_jobs::batch(fixture, "once", 0))
        .await?;
    let id = eval["ID"].as_str().unwrap_or_default();
    let list = fixture
        .read(&format!("evaluations?prefix={}", &id[..8]))
        .await?;
    list.must_list("ID", id)
}

async fn all_evaluations_of_a_job_are_listed(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    let (first, second) = (fixture.evaluate(&job).await?, fixture.evaluate(&job).await?);
    let evals = fixture.read_of(&job, "evaluations").await?;
    // Their order is not defined.
    let ids = texts(&evals, "ID");
    for eval in [first, second] {
        let id = eval["ID"].as_str().unwrap_or_default();
        ensure!(ids.contains(&id), "`{id}` is not in {ids:?}")?;
    }
    Ok(())
}

async fn an_evaluations_allocations_are_listed(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 2);
    let eval = fixture.evaluate(&job).await?;
    let id = eval["ID"].as_str().unwrap_or_default();
    let path = format!("evaluation/{id}/allocations");
    let allocs = fixture.read(&path).await?;
    allocs.must_have_items(2)?;
    let its = items(&allocs).iter().all(|alloc| alloc["EvalID"] == id);
    ensure!(its, "got {allocs}")
}

async fn a_deregistration_is_an_evaluation(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    fixture.evaluate(&job).await?;
    let reply = fixture.stop(&job).await?.value()?;
    let eval = fixture.wait_evaluated(&reply).await?;
    // From 2.1.0 on, it has the type of its job (Nomad's pull request 28533).
    let expected = if fixture.at_least(2, 1, 0) {
        "batch"
    } else {
        "service"
    };
    eval.must_have("Type", expected)?;
    eval.must_have("TriggeredBy", "job-deregister")
}

async fn an_evaluation_shows_what_could_not_be_placed(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    sample_jobs::group(&mut job)["Count"] = serde_json::json!(3);
    let eval = fixture.evaluate(&job).await?;
    let queued = &eval["QueuedAllocations"]["web"];
    ensure!(*queued == 3, "{queued} wait: {eval}")?;
    eval["FailedTGAllocs"]["web"].must_have("CoalescedFailures", 2)
}

async fn a_batch_jobs_evaluation_is_of_its_type(fixture: &Fixture) -> ConformanceResult {
    let eval = fixture
        .evaluate(&sample_jobs::batch(fixture, "once", 0))
        .await?;
    eval.must_have("Type", "batch")?;
    let mut job = sample_jobs::system(fixture, "everywhere");
    job["Datacenters"] = serde_json::json!(["nowhere"]);
    let eval = fixture.evaluate(&job).await?;
    eval.must_have("Type", "system")
}

async fn evaluations_are_listed_by_job_and_status(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let eval = fixture.evaluate(&job).await?;
    let id = sample_jobs::id(&job);
    let path = format!("evaluations?job={id}&status=blocked");
    let blocked = fixture.read(&path).await?;
    ensure!(
        texts(&blocked, "ID") == [eval["BlockedEval"].as_str().unwrap_or_default()],
        "got {blocked}"
    )
}

async fn evaluations_are_counted(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    fixture.evaluate(&job).await?;
    let filter = format!("JobID%20%3D%3D%20%22{}%22", sample_jobs::id(&job));
    let count = fixture
        .read(&format!("evaluations/count?filter={filter}"))
        .await?;
    count.must_have("Count", 2)
}

async fn an_evaluation_lists_related_ones_on_request(fixture: &Fixture) -> ConformanceResult {
    let eval = fixture
        .evaluate(&sample_jobs::waiting(fixture, "web"))
        .await?;
    let id = eval["ID"].as_str().unwrap_or_default();
    let path = format!("evaluation/{id}?related=true");
    let found: Value = fixture.read(&path).await?;
    let relatives = texts(&found["RelatedEvals"], "ID");
    let blocked = eval["BlockedEval"].as_str().unwrap_or_default();
    ensure!(relatives == [blocked], "got {relatives:?}")
}
