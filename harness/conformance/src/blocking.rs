//! Blocking queries, which wait for a change.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::answer::{Expect as _, items};
use super::case::{Broken, Case, Law, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;
use crate::nomad::Answer;

const SECTION: &str = "Blocking queries";

pub(super) const CASES: &[Case] = &[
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

fn index(answer: &Answer) -> u64 {
    let text = answer.header("x-nomad-index").unwrap_or_default();
    text.parse().unwrap_or(0)
}

/// Registers a job that does not change any more, and returns the index for a blocking query.
async fn settled(fixture: &Fixture, job: &Value) -> Result<u64, Broken> {
    fixture.evaluate(job).await?;
    let path = format!("job/{}", sample_jobs::id(job));
    // The job waits with a deployment. From 2.0.1 on, its status is then `running`.
    let status = match fixture.at_least(2, 0, 1) {
        true => "running",
        false => "pending",
    };
    let waits = |job: &Value| job["Status"] == status;
    fixture.wait_for("a job that waits", &path, waits).await?;
    Ok(index(&fixture.get(&path).await?))
}

async fn index_0_is_answered_at_once(fixture: &Fixture) -> Law {
    let start = Instant::now();
    fixture.get("nodes?index=0&wait=30s").await?.success()?;
    let took = start.elapsed();
    ensure!(took < SLACK, "it took {took:?}");
    Ok(())
}

async fn an_old_index_is_answered_at_once(fixture: &Fixture) -> Law {
    let start = Instant::now();
    fixture.get("nodes?index=1&wait=30s").await?.success()?;
    let took = start.elapsed();
    ensure!(took < SLACK, "it took {took:?}");
    Ok(())
}

async fn without_a_change_the_answer_comes_after_the_wait(fixture: &Fixture) -> Law {
    let job = sample_jobs::waiting(fixture, "web");
    let index = settled(fixture, &job).await?;
    let start = Instant::now();
    let path = format!("job/{}?index={index}&wait=2s", sample_jobs::id(&job));
    let answer = fixture.get(&path).await?.status(200)?;
    let took = start.elapsed();
    let wait = Duration::from_secs(2);
    ensure!(took >= wait, "it took only {took:?}");
    ensure!(took < wait + wait / 16 + SLACK, "it took {took:?}");
    ensure!(self::index(&answer) == index, "the index rose");
    Ok(())
}

async fn a_change_ends_the_wait_of_its_object(fixture: &Fixture) -> Law {
    let mut job = sample_jobs::waiting(fixture, "web");
    let index = settled(fixture, &job).await?;
    let path = format!("job/{}?index={index}&wait=30s", sample_jobs::id(&job));
    job["Priority"] = json!(77);
    let start = Instant::now();
    let (seen, written) = tokio::join!(fixture.get(&path), fixture.register(&job));
    written?;
    let (seen, took) = (seen?, start.elapsed());
    ensure!(self::index(&seen) > index, "the index did not rise");
    let seen = seen.value()?;
    ensure!(seen["Priority"] == 77, "got priority {}", seen["Priority"]);
    ensure!(took < Duration::from_secs(20), "it took {took:?}");
    Ok(())
}

async fn a_change_of_another_job_does_not_change_the_answer(fixture: &Fixture) -> Law {
    let (job, other) = (
        sample_jobs::waiting(fixture, "a"),
        sample_jobs::waiting(fixture, "b"),
    );
    let index = settled(fixture, &job).await?;
    let path = format!("job/{}?index={index}&wait=2s", sample_jobs::id(&job));
    let (seen, written) = tokio::join!(fixture.get(&path), fixture.register(&other));
    written?;
    let seen = seen?.status(200)?;
    ensure!(self::index(&seen) == index, "the index rose");
    Ok(())
}

async fn registering_the_job_ends_the_wait(fixture: &Fixture) -> Law {
    let job = sample_jobs::waiting(fixture, "web");
    let path = format!("job/{}", sample_jobs::id(&job));
    let before = fixture.get(&path).await?.status(404)?;
    let waiting = format!("{path}?index={}&wait=5s", index(&before));
    let start = Instant::now();
    fixture.register(&job).await?;
    // Other changes may also end the query, so repeat it until the job is in the list.
    loop {
        let answer = fixture.get(&waiting).await?;
        if answer.status == 200 {
            return Ok(());
        }
        ensure!(start.elapsed() < SLACK * 3, "it is not seen");
    }
}

async fn purging_the_job_ends_the_wait(fixture: &Fixture) -> Law {
    let job = sample_jobs::waiting(fixture, "web");
    let index = settled(fixture, &job).await?;
    let path = format!("job/{}", sample_jobs::id(&job));
    let waiting = format!("{path}?index={index}&wait=30s");
    let purge = format!("{path}?purge=true");
    let (seen, gone) = tokio::join!(fixture.get(&waiting), fixture.delete(&purge));
    gone?.success()?;
    seen?.refused(404, "job not found")
}

async fn a_new_allocation_ends_the_wait_of_its_jobs_list(fixture: &Fixture) -> Law {
    let job = sample_jobs::batch(fixture, "once", 0);
    let path = format!("job/{}/allocations", sample_jobs::id(&job));
    let before = index(&fixture.get(&path).await?.status(200)?);
    fixture.register(&job).await?;
    let mut known = before;
    let start = Instant::now();
    loop {
        let answer = fixture
            .get(&format!("{path}?index={known}&wait=10s"))
            .await?;
        known = index(&answer);
        if !items(&answer.value()?).is_empty() {
            break;
        }
        ensure!(start.elapsed() < SLACK * 4, "no allocation is seen");
    }
    ensure!(known > before, "the index did not rise");
    Ok(())
}

async fn an_evaluations_end_ends_its_wait(fixture: &Fixture) -> Law {
    let reply = fixture
        .register(&sample_jobs::batch(fixture, "once", 0))
        .await?;
    let id = reply["EvalID"].as_str().unwrap_or_default();
    let (mut known, start) = (1, Instant::now());
    loop {
        let answer = fixture
            .get(&format!("evaluation/{id}?index={known}&wait=10s"))
            .await?;
        known = index(&answer);
        if answer.value()?["Status"] == "complete" {
            return Ok(());
        }
        ensure!(start.elapsed() < SLACK * 4, "it is not complete");
    }
}

async fn a_list_of_jobs_waits_too(fixture: &Fixture) -> Law {
    let job = sample_jobs::waiting(fixture, "web");
    let prefix = fixture.named("");
    let mut known = index(&fixture.get(&format!("jobs?prefix={prefix}")).await?);
    fixture.register(&job).await?;
    let start = Instant::now();
    loop {
        let path = format!("jobs?prefix={prefix}&index={known}&wait=10s");
        let answer = fixture.get(&path).await?;
        known = index(&answer);
        if items(&answer.value()?).len() == 1 {
            return Ok(());
        }
        ensure!(start.elapsed() < SLACK * 4, "the job is not seen");
    }
}

async fn an_index_must_be_a_number(fixture: &Fixture) -> Law {
    for text in ["soon", "-1", "1.5"] {
        let path = format!("nodes?index={text}");
        fixture.get(&path).await?.refused(400, "Invalid index")?;
    }
    Ok(())
}

async fn a_wait_must_be_a_duration(fixture: &Fixture) -> Law {
    for text in ["soon", "10"] {
        let path = format!("nodes?index=1&wait={text}");
        fixture
            .get(&path)
            .await?
            .refused(400, "Invalid wait time")?;
    }
    Ok(())
}

async fn stale_queries_wait_too(fixture: &Fixture) -> Law {
    let job = sample_jobs::waiting(fixture, "web");
    let index = settled(fixture, &job).await?;
    let start = Instant::now();
    let path = format!("job/{}?stale&index={index}&wait=1s", sample_jobs::id(&job));
    fixture.get(&path).await?.success()?;
    let took = start.elapsed();
    ensure!(took >= Duration::from_secs(1), "it took only {took:?}");
    Ok(())
}
