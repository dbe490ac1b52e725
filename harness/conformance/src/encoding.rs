//! The format of requests and answers.

use rehearse_nomad::client::Exchange;
use serde_json::json;

use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Requests and answers";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(answers_are_json),
    law!(answers_are_indented_on_request),
    law!(answers_are_not_indented_by_default),
    law!(answers_are_compressed_when_accepted),
    law!(errors_are_plain_text),
    law!(a_body_that_is_not_json_is_a_bad_request),
    law!(a_missing_body_is_a_bad_request),
    law!(put_and_post_do_the_same),
    law!(an_unknown_path_is_404),
    law!(the_root_redirects_to_the_web_page),
    law!(an_empty_list_is_not_null),
    law!(full_evaluations_leave_out_what_is_empty),
    law!(full_allocations_leave_out_what_is_empty),
    law!(durations_are_nanoseconds),
    law!(a_bearer_token_is_accepted).since(1, 3, 2),
    law!(lists_are_given_in_pages).since(1, 3, 0),
    law!(lists_are_filtered_by_an_expression).since(1, 3, 0),
];

async fn answers_are_json(fixture: &Fixture) -> ConformanceResult {
    for path in ["jobs", "status/leader", "agent/members"] {
        let answer = fixture.get(path).await?.status(200)?;
        let kind = answer.header("content-type").unwrap_or_default();
        ensure!(kind.starts_with("application/json"), "{path} is `{kind}`")?;
    }
    Ok(())
}

async fn answers_are_indented_on_request(fixture: &Fixture) -> ConformanceResult {
    for query in ["?pretty", "?pretty=1", "?pretty=true"] {
        let answer = fixture.get(&format!("agent/members{query}")).await?;
        let text = answer.status(200)?.text();
        let indented = text.starts_with("{\n  ") || text.starts_with("{\n    ");
        ensure!(indented && text.ends_with("}\n"), "{query}: `{text:.80}`")?;
    }
    Ok(())
}

async fn answers_are_not_indented_by_default(fixture: &Fixture) -> ConformanceResult {
    for query in ["", "?pretty=0"] {
        let answer = fixture.get(&format!("agent/members{query}")).await?;
        let text = answer.status(200)?.text();
        let is_one_line = text.contains("Members") && !text.contains('\n');
        ensure!(is_one_line, "{query}: `{text:.80}`")?;
    }
    Ok(())
}

async fn answers_are_compressed_when_accepted(fixture: &Fixture) -> ConformanceResult {
    let request = Exchange::new("GET", "nodes").header("Accept-Encoding", "gzip");
    let answer = fixture.ask(request).await?.status(200)?;
    let encoding = answer.header("content-encoding");
    ensure!(encoding == Some("gzip"), "the encoding is {encoding:?}")?;
    ensure!(answer.body.starts_with(&[0x1f, 0x8b]), "it is not gzip")
}

async fn errors_are_plain_text(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("job/nowhere").await?.status(404)?;
    let kind = answer.header("content-type").unwrap_or_default();
    ensure!(kind.starts_with("text/plain"), "it is `{kind}`")?;
    ensure!(answer.text() == "job not found", "got `{}`", answer.text())
}

async fn a_body_that_is_not_json_is_a_bad_request(fixture: &Fixture) -> ConformanceResult {
    for path in ["jobs", "validate/job", "jobs/parse", "search"] {
        let request = Exchange::new("PUT", path).raw("{nonsense");
        fixture.ask(request).await?.status(400)?;
    }
    Ok(())
}

async fn a_missing_body_is_a_bad_request(fixture: &Fixture) -> ConformanceResult {
    for path in ["jobs", "job/nowhere/revert", "job/nowhere/plan"] {
        let request = Exchange::new("PUT", path);
        fixture.ask(request).await?.status(400)?;
    }
    Ok(())
}

async fn put_and_post_do_the_same(fixture: &Fixture) -> ConformanceResult {
    let mut job = fixture.register_waiting().await?;
    let own = format!("job/{}", sample_jobs::id(&job));
    for (method, path, priority) in [("POST", "jobs", 1), ("POST", &own, 2), ("PUT", &own, 3)] {
        job["Priority"] = json!(priority);
        let request = Exchange::new(method, path).json(&json!({ "Job": job }));
        fixture.ask(request).await?.success()?;
        let seen = &fixture.read(&own).await?["Priority"];
        ensure!(
            *seen == priority,
            "after {method} {path}, the priority is {seen}"
        )?;
    }
    Ok(())
}

async fn an_unknown_path_is_404(fixture: &Fixture) -> ConformanceResult {
    fixture.get("nothing/of/the/kind").await?.status(404)?;
    let request = Exchange::at_root("GET", "/nothing");
    fixture.ask(request).await?.status(404).map(drop)
}

async fn the_root_redirects_to_the_web_page(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.ask(Exchange::at_root("GET", "/")).await?;
    let answer = answer.status(307)?;
    let place = answer.header("location").unwrap_or_default();
    ensure!(place == "/ui/", "it leads to `{place}`")
}

async fn an_empty_list_is_not_null(fixture: &Fixture) -> ConformanceResult {
    let prefix = fixture.named("nobody");
    let jobs = fixture.read(&format!("jobs?prefix={prefix}")).await?;
    ensure!(jobs == json!([]), "jobs: {jobs}")?;
    let path = format!("job/{prefix}/allocations");
    let allocs = fixture.read(&path).await?;
    ensure!(allocs == json!([]), "allocations: {allocs}")?;
    for path in ["volumes?type=csi", "plugins?type=csi"] {
        let found = fixture.read(path).await?;
        ensure!(found == json!([]), "{path}: {found}")?;
    }
    Ok(())
}

async fn full_evaluations_leave_out_what_is_empty(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    let eval = fixture.evaluate(&job).await?;
    let keys = ["ID", "Type", "Status", "JobID", "TriggeredBy"];
    eval.must_have_keys_as("it", &keys)?;
    for key in [
        "NextEval",
        "PreviousEval",
        "BlockedEval",
        "NodeID",
        "FailedTGAllocs",
    ] {
        ensure!(eval.get(key).is_none(), "it has an empty `{key}`: {eval}")?;
    }
    Ok(())
}

async fn full_allocations_leave_out_what_is_empty(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    let allocs = fixture.start(&job, 1).await?;
    let alloc = fixture.read_allocation(&allocs[0]).await?;
    let keys = [
        "ID",
        "Job",
        "TaskStates",
        "AllocatedResources",
        "Metrics",
        "NodeName",
    ];
    alloc.must_have_keys_as("it", &keys)?;
    for key in [
        "PreviousAllocation",
        "NextAllocation",
        "FollowupEvalID",
        "DesiredDescription",
    ] {
        ensure!(alloc.get(key).is_none(), "it has an empty `{key}`")?;
    }
    Ok(())
}

async fn durations_are_nanoseconds(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    sample_jobs::task(&mut job)["KillTimeout"] = json!(7_000_000_000_u64);
    fixture.register(&job).await?;
    let job = fixture.read_job(&job).await?;
    let group = &job["TaskGroups"][0];
    group["Tasks"][0]["KillTimeout"].must_be_as("the kill timeout", 7_000_000_000_u64)?;
    group["Update"]["HealthyDeadline"].must_be_as("the deadline", 30_000_000_000_u64)
}

async fn a_bearer_token_is_accepted(fixture: &Fixture) -> ConformanceResult {
    let api = fixture.api()?;
    let secret = api.token().map(|token| token.secret().to_owned());
    let bearer = format!("Bearer {}", secret.unwrap_or_default());
    let request = Exchange::new("GET", "nodes").header("Authorization", &bearer);
    api.without_token().exchange(&request).await?.success()
}

async fn lists_are_given_in_pages(fixture: &Fixture) -> ConformanceResult {
    let jobs = ["a", "b", "c"].map(|what| sample_jobs::waiting(fixture, what));
    for job in &jobs {
        fixture.register(job).await?;
    }
    let list = format!("jobs?prefix={}&per_page=2", fixture.named(""));
    let first = fixture.get(&list).await?.status(200)?;
    let next = first.header("x-nomad-nexttoken").unwrap_or_default();
    let rest = fixture.get(&format!("{list}&next_token={next}")).await?;
    ensure!(!next.is_empty(), "no token for the next page")?;
    let end = rest.header("x-nomad-nexttoken").map(str::to_owned);
    let (first, rest) = (first.value()?, rest.value()?);
    let sizes = (items(&first).len(), items(&rest).len());
    ensure!(sizes == (2, 1), "the pages hold {sizes:?}")?;
    ensure!(end.is_none(), "the last page leads on to {end:?}")
}

async fn lists_are_filtered_by_an_expression(fixture: &Fixture) -> ConformanceResult {
    let first = sample_jobs::waiting(fixture, "a");
    let other = sample_jobs::waiting(fixture, "b");
    fixture.register(&first).await?;
    fixture.register(&other).await?;
    let name = sample_jobs::id(&first);
    let path = format!("jobs?filter=Name%20%3D%3D%20%22{name}%22");
    let found = fixture.read(&path).await?;
    found.must_have_items(1)?;
    ensure!(found[0]["ID"] == name, "got {found}")?;
    let answer = fixture.get("jobs?filter=nonsense%20%3D").await?;
    answer.status(400)?;
    Ok(())
}
