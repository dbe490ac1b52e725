//! The scheduler's configuration.

use rehearse_nomad::client::Exchange;
use serde_json::{Value, json};

use super::acl::{WRITER, denied};
use super::answer::{Expect as _, ExpectJson as _};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Scheduler configuration";
const PATH: &str = "operator/scheduler/configuration";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(the_scheduler_packs_by_default),
    law!(only_system_jobs_preempt_by_default),
    law!(an_unknown_algorithm_is_refused),
    law!(the_configuration_is_changed_only_at_its_index).alone(),
    law!(the_spread_algorithm_spreads).alone(),
    law!(reading_the_configuration_needs_the_right_to_read_operators),
    law!(registration_can_be_rejected).since(1, 3, 0).alone(),
];

/// Returns the configuration, and restores it when the case ends.
async fn configuration(fixture: &Fixture) -> Result<Value, ConformanceFailure> {
    let config = fixture.read(PATH).await?["SchedulerConfig"].clone();
    fixture.at_end(Exchange::new("PUT", PATH).json(&config));
    Ok(config)
}

async fn the_scheduler_packs_by_default(fixture: &Fixture) -> ConformanceResult {
    let reply = fixture.read(PATH).await?;
    let keys = ["SchedulerConfig", "Index", "LastContact", "KnownLeader"];
    reply.must_have_keys_as("the reply", &keys)?;
    let config = &reply["SchedulerConfig"];
    config.must_have("SchedulerAlgorithm", "binpack")?;
    config.must_have("MemoryOversubscriptionEnabled", false)
}

async fn only_system_jobs_preempt_by_default(fixture: &Fixture) -> ConformanceResult {
    let reply = fixture.read(PATH).await?;
    let config = &reply["SchedulerConfig"]["PreemptionConfig"];
    for (key, expected) in [
        ("SystemSchedulerEnabled", true),
        ("BatchSchedulerEnabled", false),
        ("ServiceSchedulerEnabled", false),
    ] {
        ensure!(config[key] == expected, "`{key}` is {}", config[key])?;
    }
    Ok(())
}

async fn an_unknown_algorithm_is_refused(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "SchedulerAlgorithm": "nonsense" });
    let answer = fixture.put(PATH, &body).await?;
    answer.refused(400, "invalid scheduler algorithm: nonsense")
}

async fn the_configuration_is_changed_only_at_its_index(fixture: &Fixture) -> ConformanceResult {
    let mut config = configuration(fixture).await?;
    let index = config["ModifyIndex"].as_u64().unwrap_or(0);
    config["PreemptionConfig"]["BatchSchedulerEnabled"] = json!(true);
    let wrong = format!("{PATH}?cas={}", index + 1_000_000);
    let reply = fixture.write(&wrong, &config).await?;
    reply.must_have("Updated", false)?;
    let right = format!("{PATH}?cas={index}");
    let reply = fixture.write(&right, &config).await?;
    reply.must_have("Updated", true)?;
    let after = fixture.read(PATH).await?["SchedulerConfig"].clone();
    let seen = &after["PreemptionConfig"]["BatchSchedulerEnabled"];
    ensure!(*seen == true, "got {after}")?;
    ensure!(after["ModifyIndex"].as_u64() > Some(index), "got {after}")
}

async fn the_spread_algorithm_spreads(fixture: &Fixture) -> ConformanceResult {
    let mut config = configuration(fixture).await?;
    config["SchedulerAlgorithm"] = json!("spread");
    fixture.write(PATH, &config).await?;
    let job = sample_jobs::service(fixture, "web");
    let allocs = fixture.start(&job, 1).await?;
    let alloc = fixture.read_allocation(&allocs[0]).await?;
    let scores = &alloc["Metrics"]["ScoreMetaData"];
    let spreads = super::answer::items(scores)
        .iter()
        .filter_map(|score| score["Scores"]["binpack"].as_f64());
    // An almost empty node scores high when spreading, low when packing.
    let highest = spreads.fold(0.0, f64::max);
    ensure!(highest > 0.7, "the highest score is {highest}: {scores}")
}

async fn reading_the_configuration_needs_the_right_to_read_operators(
    fixture: &Fixture,
) -> ConformanceResult {
    let writer = fixture.with_rules("writer", WRITER).await?;
    denied(&writer, Exchange::new("GET", PATH)).await
}

async fn registration_can_be_rejected(fixture: &Fixture) -> ConformanceResult {
    let mut config = configuration(fixture).await?;
    config["RejectJobRegistration"] = json!(true);
    fixture.write(PATH, &config).await?;
    let job = sample_jobs::waiting(fixture, "web");
    fixture.purge_at_end(sample_jobs::id(&job));
    // A management token can still register jobs.
    fixture.submit(&job).await?.success()?;
    let writer = fixture.with_rules("writer", WRITER).await?;
    let request = Exchange::new("PUT", "jobs").json(&json!({ "Job": job }));
    writer.exchange(&request).await?.status(403).map(drop)
}
