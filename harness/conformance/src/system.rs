//! Garbage collection and other housekeeping of the servers.

use rehearse_nomad::client::Exchange;
use serde_json::json;

use super::acl::{WRITER, denied};
use super::answer::Expect as _;
use super::case::{ConformanceCase, ConformanceResult, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Housekeeping";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(reconciling_summaries_returns_an_empty_body).alone(),
    law!(garbage_collection_needs_a_management_token),
    law!(garbage_collection_removes_dead_jobs).alone(),
];

async fn reconciling_summaries_returns_an_empty_body(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture
        .put("system/reconcile/summaries", &json!({}))
        .await?;
    answer.empty()
}

async fn garbage_collection_needs_a_management_token(fixture: &Fixture) -> ConformanceResult {
    let writer = fixture.with_rules("writer", WRITER).await?;
    denied(&writer, Exchange::new("PUT", "system/gc")).await
}

async fn garbage_collection_removes_dead_jobs(fixture: &Fixture) -> ConformanceResult {
    let over = sample_jobs::batch(fixture, "once", 0);
    let on = sample_jobs::waiting(fixture, "web");
    fixture.evaluate(&on).await?;
    let eval = fixture.evaluate(&over).await?;
    let path = format!("job/{}", sample_jobs::id(&over));
    fixture.wait_dead(&over).await?;
    fixture.put("system/gc", &json!({})).await?.empty()?;
    // The servers do this in an internal evaluation, a moment later.
    let gone = || async {
        match fixture.get(&path).await {
            Ok(answer) if answer.status == 404 => rehearse_nomad::poll::PollOutcome::Done(()),
            Ok(answer) => {
                rehearse_nomad::poll::PollOutcome::NotYet(format!("HTTP {}", answer.status))
            }
            Err(broken) => rehearse_nomad::poll::PollOutcome::Never(broken.seen),
        }
    };
    let soon = std::time::Duration::from_secs(20);
    let tick = std::time::Duration::from_millis(100);
    rehearse_nomad::poll::eventually(soon, tick, "a job that is gone", gone).await?;
    let eval = eval["ID"].as_str().unwrap_or_default();
    fixture
        .get(&format!("evaluation/{eval}"))
        .await?
        .refused(404, "eval not found")?;
    fixture
        .get(&format!("job/{}", sample_jobs::id(&on)))
        .await?
        .success()
}
