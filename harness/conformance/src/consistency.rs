//! Which servers answer, and how old an answer may be.

use rehearse_nomad::client::Exchange;
use rehearse_nomad::directory::AgentWithApi;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::Role;
use serde_json::{Value, json};

use super::acl::read_with;
use super::answer::Expect as _;
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Leader and followers";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(reads_return_an_index_and_whether_there_is_a_leader),
    law!(a_404_also_has_an_index),
    law!(a_write_returns_its_index),
    law!(every_agent_accepts_writes),
    law!(a_write_is_seen_by_a_read_of_any_server),
    law!(a_follower_answers_stale_reads_itself).needs_several(Role::Server),
    law!(the_leaders_answer_is_not_stale),
    law!(indexes_never_go_down),
    law!(an_objects_index_is_that_of_its_write),
];

async fn leader(fixture: &Fixture) -> Result<AgentWithApi, ConformanceFailure> {
    let address = fixture.read("status/leader").await?;
    let found = fixture.directory.at(address.as_str().unwrap_or_default());
    found
        .cloned()
        .ok_or_else(|| ConformanceFailure::new(format!("{address} is not one of the servers")))
}

async fn reads_return_an_index_and_whether_there_is_a_leader(
    fixture: &Fixture,
) -> ConformanceResult {
    // The index can be 0 if nothing was ever written, so write something first.
    fixture
        .evaluate(&sample_jobs::batch(fixture, "once", 0))
        .await?;
    for path in ["jobs", "nodes", "evaluations", "allocations"] {
        let answer = fixture.get(path).await?.status(200)?;
        let index = answer.header("x-nomad-index").unwrap_or_default();
        let number: u64 = index.parse().unwrap_or(0);
        ensure!(number >= 1, "{path}: the index is `{index}`")?;
        let known = answer.header("x-nomad-knownleader");
        ensure!(known == Some("true"), "{path}: known leader {known:?}")?;
        let contact = answer.header("x-nomad-lastcontact");
        ensure!(contact == Some("0"), "{path}: last contact {contact:?}")?;
    }
    Ok(())
}

async fn a_404_also_has_an_index(fixture: &Fixture) -> ConformanceResult {
    let id = uuid::Uuid::new_v4();
    for path in ["job", "node", "evaluation", "allocation", "deployment"] {
        let answer = fixture.get(&format!("{path}/{id}")).await?.status(404)?;
        let has = answer.header("x-nomad-index").is_some();
        ensure!(has, "{path}: no index")?;
        let known = answer.header("x-nomad-knownleader");
        ensure!(known == Some("true"), "{path}: known leader {known:?}")?;
    }
    Ok(())
}

async fn a_write_returns_its_index(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    fixture.purge_at_end(sample_jobs::id(&job));
    let answer = fixture.submit(&job).await?;
    let header = answer.header("x-nomad-index").map(str::to_owned);
    let reply = answer.value()?;
    let index = reply["Index"].as_u64().map(|index| index.to_string());
    ensure!(header.is_some() && header == index, "{header:?}, {reply}")
}

async fn every_agent_accepts_writes(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let path = format!("job/{}", sample_jobs::id(&job));
    fixture.purge_at_end(sample_jobs::id(&job));
    for entry in fixture.directory.all() {
        let agent = entry.info.name.as_str();
        job["Meta"] = json!({ "agent": agent });
        let request = Exchange::new("PUT", "jobs").json(&json!({ "Job": job }));
        entry.api.exchange(&request).await?.success()?;
        let seen = &fixture.read(&path).await?["Meta"];
        ensure!(seen["agent"] == agent, "after a write at `{agent}`: {seen}")?;
    }
    Ok(())
}

async fn a_write_is_seen_by_a_read_of_any_server(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let path = format!("job/{}", sample_jobs::id(&job));
    fixture.register(&job).await?;
    for (turn, entry) in fixture.directory.servers().enumerate() {
        job["Priority"] = json!(20 + turn);
        fixture.register(&job).await?;
        let seen = read_with(&entry.api, &path).await?;
        let who = &entry.info.name;
        ensure!(
            seen["Priority"] == 20 + turn,
            "{who} still has {}",
            seen["Priority"]
        )?;
    }
    Ok(())
}

async fn a_follower_answers_stale_reads_itself(fixture: &Fixture) -> ConformanceResult {
    let leader = leader(fixture).await?;
    let mut others = fixture.directory.servers();
    let follower = others.find(|server| server.info.name != leader.info.name);
    let follower = follower.ok_or_else(|| ConformanceFailure::new("there is no follower"))?;
    let request = Exchange::new("GET", "nodes?stale");
    // An answer of the leader is always 0 ms old. That of a follower only sometimes.
    let look = || async {
        match follower.api.exchange(&request).await {
            Ok(answer) if answer.header("x-nomad-lastcontact") == Some("0") => {
                PollOutcome::NotYet("it is 0 ms old".to_owned())
            }
            answer => PollOutcome::Done(answer.map_err(ConformanceFailure::from)),
        }
    };
    let answer = fixture
        .until("a response with an age", look)
        .await?
        .status(200)?;
    let contact = answer.header("x-nomad-lastcontact").unwrap_or_default();
    let age: u64 = contact.parse().unwrap_or(u64::MAX);
    ensure!(age < 10_000, "it is {contact} ms old")?;
    let known = answer.header("x-nomad-knownleader");
    ensure!(known == Some("true"), "known leader {known:?}")
}

async fn the_leaders_answer_is_not_stale(fixture: &Fixture) -> ConformanceResult {
    let leader = leader(fixture).await?;
    let request = Exchange::new("GET", "nodes?stale");
    let answer = leader.api.exchange(&request).await?.status(200)?;
    let contact = answer.header("x-nomad-lastcontact");
    ensure!(contact == Some("0"), "it is {contact:?} ms old")
}

async fn indexes_never_go_down(fixture: &Fixture) -> ConformanceResult {
    let mut last = 0;
    for turn in 0..4 {
        let mut job = sample_jobs::waiting(fixture, "web");
        job["Priority"] = json!(30 + turn);
        let reply = fixture.register(&job).await?;
        let index = reply["Index"].as_u64().unwrap_or(0);
        ensure!(index > last, "after {last} came {reply}")?;
        last = index;
    }
    Ok(())
}

async fn an_objects_index_is_that_of_its_write(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let reply = fixture.register(&job).await?;
    let seen: Value = fixture.read_job(&job).await?;
    let written = &reply["JobModifyIndex"];
    ensure!(written.is_u64(), "got {reply}")?;
    ensure!(seen["JobModifyIndex"] == *written, "{reply}, {seen}")?;
    ensure!(seen["CreateIndex"] == *written, "{reply}, {seen}")?;
    ensure!(
        seen["ModifyIndex"].as_u64() >= written.as_u64(),
        "{reply}, {seen}"
    )
}
