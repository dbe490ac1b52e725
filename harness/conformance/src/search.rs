//! Search by prefix.

use rehearse_nomad::client::Exchange;
use serde_json::json;

use super::acl::{NODE_READER, denied};
use super::answer::{Expect as _, items};
use super::case::{ConformanceCase, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Search";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(jobs_and_nodes_are_found),
    law!(a_search_in_all_contexts_lists_all_contexts),
    law!(a_search_returns_at_most_20_matches),
    law!(a_search_needs_the_right_to_read_its_context),
];

async fn jobs_and_nodes_are_found(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let node = fixture.first_node().await?;
    for (context, prefix, expected) in [
        ("jobs", sample_jobs::id(&job), sample_jobs::id(&job)),
        ("nodes", &node[..8], node.as_str()),
    ] {
        let body = json!({ "Prefix": prefix, "Context": context });
        let found = fixture.post("search", &body).await?.value()?;
        let matches = items(&found["Matches"][context]);
        let has = matches.iter().any(|found| found == expected);
        ensure!(has, "`{expected}` is not in {found}")?;
        ensure!(found["Truncations"][context] == false, "got {found}")?;
    }
    Ok(())
}

async fn a_search_in_all_contexts_lists_all_contexts(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Prefix": fixture.named("none"), "Context": "all" });
    let found = fixture.post("search", &body).await?.value()?;
    let matches = found["Matches"].as_object();
    let count = matches.map_or(0, serde_json::Map::len);
    ensure!(
        matches.is_some_and(|all| all.contains_key("jobs")),
        "got {found}"
    )?;
    ensure!(count > 1, "got {found}")
}

async fn a_search_returns_at_most_20_matches(fixture: &Fixture) -> ConformanceResult {
    for number in 0..21 {
        let job = sample_jobs::waiting(fixture, &format!("many-{number}"));
        fixture.register(&job).await?;
    }
    let body = json!({ "Prefix": fixture.named("many-"), "Context": "jobs" });
    let found = fixture.post("search", &body).await?.value()?;
    let count = items(&found["Matches"]["jobs"]).len();
    ensure!(count == 20, "{count} are found")?;
    ensure!(found["Truncations"]["jobs"] == true, "got {found}")
}

async fn a_search_needs_the_right_to_read_its_context(fixture: &Fixture) -> ConformanceResult {
    let reader = fixture.with_rules("reader", NODE_READER).await?;
    let of = |context: &str| {
        let body = json!({ "Prefix": "", "Context": context });
        Exchange::new("POST", "search").json(&body)
    };
    reader.exchange(&of("nodes")).await?.success()?;
    denied(&reader, of("jobs")).await
}
