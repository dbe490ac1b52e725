//! The event stream. Its cases run alone: servers keep only the last hundred events, so other cases could cause the
//! error that some were dropped.
//!
//! They subscribe at the index of their own registration. Index 0 stands for the oldest of those events, and if the next
//! event pushes that one out, the subscription ends with it.

use std::time::Duration;

use rehearse_nomad::client::{Answer, Exchange};
use serde_json::Value;

use super::acl::NODE_READER;
use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Events";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_registered_job_is_an_event).alone(),
    law!(an_evaluation_event_contains_the_evaluation).alone(),
    law!(a_topic_can_select_one_key).alone(),
    law!(the_index_of_events_must_be_a_number),
    law!(a_topic_is_one_name_and_one_key),
    law!(events_need_the_right_to_read_their_objects).until(1, 9, 6),
    law!(a_listener_without_rights_is_refused)
        .since(1, 9, 6)
        .until(1, 11, 2),
    law!(a_listener_without_rights_gets_no_events).since(1, 11, 2),
    law!(followers_and_clients_stream_events_too).alone(),
];

/// Reads a stream until it contains an event that fulfils a condition.
async fn event(
    api: &rehearse_nomad::client::Api,
    query: &str,
    wanted: impl Fn(&Value) -> bool + Send + Sync,
) -> Result<Value, ConformanceFailure> {
    let find = |bytes: &[u8]| -> Option<Value> {
        let text = String::from_utf8_lossy(bytes);
        let frames = text
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok());
        frames
            .flat_map(|frame: Value| items(&frame["Events"]).to_vec())
            .find(|event| wanted(event))
    };
    let request = Exchange::new("GET", &format!("event/stream?{query}"));
    let enough = |bytes: &[u8]| find(bytes).is_some();
    let answer = api.exchange_until(&request, enough).await?.status(200)?;
    find(&answer.body).ok_or_else(|| {
        let text = answer.text();
        ConformanceFailure::new(format!("the stream ended without it: `{text:.200}`"))
    })
}

/// Returns the query for the events of a topic, beginning with those of a registration.
fn since(registration: &Value, topic: &str, key: &str) -> String {
    format!(
        "topic={topic}:{key}&index={}",
        registration["JobModifyIndex"]
    )
}

async fn a_registered_job_is_an_event(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let reply = fixture.register(&job).await?;
    let query = since(&reply, "Job", sample_jobs::id(&job));
    let received = event(fixture.api()?, &query, |event| {
        event["Type"] == "JobRegistered"
    })
    .await?;
    received.must_have("Topic", "Job")?;
    received.must_have("Key", sample_jobs::id(&job))?;
    received.must_have("Namespace", "default")?;
    received.must_have("Index", &reply["JobModifyIndex"])?;
    ensure!(
        received["Payload"]["Job"]["ID"] == sample_jobs::id(&job),
        "got {received}"
    )
}

async fn an_evaluation_event_contains_the_evaluation(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let reply = fixture.register(&job).await?;
    let id = reply["EvalID"].as_str().unwrap_or_default();
    let query = since(&reply, "Evaluation", id);
    let done = |event: &Value| event["Payload"]["Evaluation"]["Status"] == "complete";
    let received = event(fixture.api()?, &query, done).await?;
    received.must_have("Type", "EvaluationUpdated")
}

async fn a_topic_can_select_one_key(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "a");
    let other = sample_jobs::waiting(fixture, "b");
    let reply = fixture.register(&other).await?;
    fixture.register(&job).await?;
    let query = since(&reply, "Job", sample_jobs::id(&job));
    let received = event(fixture.api()?, &query, |_| true).await?;
    received.must_have("Key", sample_jobs::id(&job))
}

async fn the_index_of_events_must_be_a_number(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("event/stream?index=soon").await?;
    answer.refused(400, "Unable to parse index")
}

async fn a_topic_is_one_name_and_one_key(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("event/stream?topic=Job:a:b").await?;
    answer.refused(400, "Invalid topic query")
}

/// Requests events of jobs with a token that may only read nodes. Returns what arrives within two seconds: with the
/// right, there would be an event at once.
async fn without_rights(fixture: &Fixture) -> Result<Answer, ConformanceFailure> {
    let reader = fixture.with_rules("reader", NODE_READER).await?;
    let reply = fixture
        .register(&sample_jobs::waiting(fixture, "web"))
        .await?;
    let request = Exchange::new(
        "GET",
        &format!("event/stream?{}", since(&reply, "Job", "*")),
    );
    Ok(reader.listen(&request, Duration::from_secs(2)).await?)
}

async fn events_need_the_right_to_read_their_objects(fixture: &Fixture) -> ConformanceResult {
    // The refusal is in the stream, so the status is 200.
    let answer = without_rights(fixture).await?;
    answer.refused(500, "Permission denied")
}

async fn a_listener_without_rights_is_refused(fixture: &Fixture) -> ConformanceResult {
    let answer = without_rights(fixture).await?;
    answer.refused(403, "Permission denied")
}

async fn a_listener_without_rights_gets_no_events(fixture: &Fixture) -> ConformanceResult {
    let answer = without_rights(fixture).await?.status(200)?;
    ensure!(answer.body.is_empty(), "got `{:.200}`", answer.text())
}

async fn followers_and_clients_stream_events_too(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let reply = fixture.register(&job).await?;
    let query = since(&reply, "Job", sample_jobs::id(&job));
    for entry in fixture.directory.all() {
        let received = event(&entry.api, &query, |event| event["Type"] == "JobRegistered").await?;
        ensure!(
            received["Key"] == sample_jobs::id(&job),
            "{}: {received}",
            entry.info.name
        )?;
    }
    Ok(())
}
