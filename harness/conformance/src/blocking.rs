//! Blocking queries, which wait for a change.

use std::time::{Duration, Instant};

use rehearse_nomad::client::Answer;
use rehearse_nomad::poll::rest;
use serde_json::{Value, json};

use super::answer::{Expect as _, items};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Blocking queries";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(index_0_is_answered_at_once),
    law!(an_old_index_is_answered_at_once),
    law!(without_a_change_the_answer_comes_after_the_wait),
    law!(a_change_ends_the_wait_of_its_object),
    law!(a_change_of_another_job_does_not_change_the_answer),
    law!(registering_the_job_ends_the_wait),
    law!(purging_the_job_ends_the_wait),
    law!(a_new_allocation_ends_the_wait_of_its_jobs_list),
    law!(an_evaluations_end_ends_its_wait),
    law!(a_list_of_jobs_waits_too),
    law!(an_index_must_be_a_number),
    law!(a_wait_must_be_a_duration),
    law!(stale_queries_wait_too),
];

/// How late an answer may be on a busy machine.
const SLACK: Duration = Duration::from_secs(5);

/// How long a query waits before its object is changed. If it arrives after the change, its law is still kept.
const HEAD_START: Duration = Duration::from_millis(300);

fn index(answer: &Answer) -> u64 {
    let text = answer.header("x-nomad-index").unwrap_or_default();
    text.parse().unwrap_or(0)
}

/// Registers a job that does not change any more, and returns the index for a blocking query.
async fn settled(fixture: &Fixture, job: &Value) -> Result<u64, ConformanceFailure> {
    fixture.evaluate(job).await?;
    let path = format!("job/{}", sample_jobs::id(job));
    // The job waits with a deployment. From 2.0.1 on, its status is then `running`.
    let status = if fixture.at_least(2, 0, 1) {
        "running"
    } else {
        "pending"
    };
    let waits = |job: &Value| job["Status"] == status;
    fixture.wait_for("a job that waits", &path, waits).await?;
    Ok(index(&fixture.get(&path).await?))
}

/// Follows a path with blocking queries while a change is made, until an answer shows the change. Each answer must have
/// a higher index, and come before the wait is over. `path` ends with `?` or `&`.
async fn wakes<T>(
    fixture: &Fixture,
    path: &str,
    change: impl Future<Output = Result<T, ConformanceFailure>>,
    shows_change: impl Fn(u16, &Value) -> bool,
) -> ConformanceResult {
    let shows = |answer: &Answer| {
        let body = serde_json::from_slice(&answer.body).unwrap_or_default();
        shows_change(answer.status, &body)
    };
    let before = fixture.get(path).await?;
    ensure!(
        !shows(&before),
        "it is already changed: {:.200}",
        before.text()
    )?;
    let following = async {
        let mut known = index(&before).max(1);
        loop {
            let start = Instant::now();
            let answer = fixture
                .get(&format!("{path}index={known}&wait=30s"))
                .await?;
            let (took, now) = (start.elapsed(), index(&answer));
            ensure!(
                now > known,
                "after {took:?}, the index is {now}; it was {known}"
            )?;
            ensure!(took < Duration::from_secs(30), "it took {took:?}")?;
            if shows(&answer) {
                return Ok(());
            }
            // Other changes of the same table may also end a query.
            known = now;
        }
    };
    let changing = async {
        rest(HEAD_START).await;
        change.await
    };
    tokio::try_join!(following, changing).map(drop)
}

async fn answers_at_once(fixture: &Fixture, path: &str) -> ConformanceResult {
    let start = Instant::now();
    fixture.get(path).await?.success()?;
    let took = start.elapsed();
    ensure!(took < SLACK, "it took {took:?}")
}

async fn index_0_is_answered_at_once(fixture: &Fixture) -> ConformanceResult {
    answers_at_once(fixture, "nodes?index=0&wait=30s").await
}

async fn an_old_index_is_answered_at_once(fixture: &Fixture) -> ConformanceResult {
    answers_at_once(fixture, "nodes?index=1&wait=30s").await
}

async fn without_a_change_the_answer_comes_after_the_wait(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let index = settled(fixture, &job).await?;
    let start = Instant::now();
    let path = format!("job/{}?index={index}&wait=2s", sample_jobs::id(&job));
    let answer = fixture.get(&path).await?.status(200)?;
    let took = start.elapsed();
    let wait = Duration::from_secs(2);
    ensure!(took >= wait, "it took only {took:?}")?;
    ensure!(took < wait + wait / 16 + SLACK, "it took {took:?}")?;
    ensure!(self::index(&answer) == index, "the index rose")
}

async fn a_change_ends_the_wait_of_its_object(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    settled(fixture, &job).await?;
    let path = format!("job/{}?", sample_jobs::id(&job));
    job["Priority"] = json!(77);
    let changed = |_, job: &Value| job["Priority"] == 77;
    wakes(fixture, &path, fixture.register(&job), changed).await
}

async fn a_change_of_another_job_does_not_change_the_answer(
    fixture: &Fixture,
) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "a");
    let other = sample_jobs::waiting(fixture, "b");
    let index = settled(fixture, &job).await?;
    let path = format!("job/{}?index={index}&wait=2s", sample_jobs::id(&job));
    let (seen, written) = tokio::join!(fixture.get(&path), fixture.register(&other));
    written?;
    let seen = seen?.status(200)?;
    ensure!(self::index(&seen) == index, "the index rose")
}

async fn registering_the_job_ends_the_wait(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let path = format!("job/{}?", sample_jobs::id(&job));
    let exists = |status, _: &Value| status == 200;
    wakes(fixture, &path, fixture.register(&job), exists).await
}

async fn purging_the_job_ends_the_wait(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    settled(fixture, &job).await?;
    let id = sample_jobs::id(&job);
    let (path, is_gone) = (format!("job/{id}?"), |status, _: &Value| status == 404);
    wakes(fixture, &path, fixture.purge("default", id), is_gone).await
}

async fn a_new_allocation_ends_the_wait_of_its_jobs_list(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    let path = format!("job/{}/allocations?", sample_jobs::id(&job));
    let placed = |_, allocs: &Value| !items(allocs).is_empty();
    wakes(fixture, &path, fixture.register(&job), placed).await
}

async fn an_evaluations_end_ends_its_wait(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let eval = fixture.evaluate(&job).await?;
    let blocked = eval["BlockedEval"].as_str().unwrap_or_default();
    let path = format!("evaluation/{blocked}?");
    job["Constraints"] = json!(null);
    let ended = |status, eval: &Value| status == 200 && eval["Status"] != "blocked";
    wakes(fixture, &path, fixture.register(&job), ended).await
}

async fn a_list_of_jobs_waits_too(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let path = format!("jobs?prefix={}&", fixture.named(""));
    let listed = |_, jobs: &Value| items(jobs).len() == 1;
    wakes(fixture, &path, fixture.register(&job), listed).await
}

async fn an_index_must_be_a_number(fixture: &Fixture) -> ConformanceResult {
    for text in ["soon", "-1", "1.5"] {
        let path = format!("nodes?index={text}");
        fixture.get(&path).await?.refused(400, "Invalid index")?;
    }
    Ok(())
}

async fn a_wait_must_be_a_duration(fixture: &Fixture) -> ConformanceResult {
    for text in ["soon", "10"] {
        let path = format!("nodes?index=1&wait={text}");
        let answer = fixture.get(&path).await?;
        answer.refused(400, "Invalid wait time")?;
    }
    Ok(())
}

async fn stale_queries_wait_too(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let index = settled(fixture, &job).await?;
    let start = Instant::now();
    let path = format!("job/{}?stale&index={index}&wait=1s", sample_jobs::id(&job));
    fixture.get(&path).await?.success()?;
    let took = start.elapsed();
    ensure!(took >= Duration::from_secs(1), "it took only {took:?}")
}
