//! Namespaces.

use rehearse_nomad::client::{Api, Exchange};
use serde_json::{Value, json};

use super::acl::{denied, get, may_read, read_with};
use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Namespaces";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(the_default_namespace_exists),
    law!(the_default_namespace_cannot_be_deleted),
    law!(a_job_in_an_unknown_namespace_is_refused),
    law!(an_unknown_namespace_is_404),
    law!(a_new_namespace_is_read_and_deleted),
    law!(two_namespaces_can_have_the_same_job_id),
    law!(a_star_lists_all_namespaces),
    law!(a_namespace_with_jobs_is_not_deleted),
    law!(writing_a_namespace_returns_an_empty_body),
    law!(a_namespaces_name_must_match_the_path),
    law!(a_namespaces_name_cannot_contain_spaces),
    law!(only_management_tokens_can_manage_namespaces),
    law!(a_token_sees_only_its_namespaces),
    law!(rights_apply_only_in_their_namespace),
    // It triggers a garbage collection, which also removes evaluations of other cases.
    law!(an_allocation_is_in_its_jobs_namespace).alone(),
    law!(a_namespace_may_forbid_a_driver).since(1, 3, 0),
    law!(a_namespace_with_variables_is_not_deleted).since(1, 4, 0),
];

/// Creates a namespace, which is deleted when the case ends.
async fn create(fixture: &Fixture) -> Result<String, ConformanceFailure> {
    let name = fixture.named("space");
    let path = format!("namespace/{name}");
    fixture.at_end(Exchange::new("DELETE", &path));
    let body = json!({ "Name": name, "Description": "for a case" });
    fixture.put(&path, &body).await?.success()?;
    Ok(name)
}

async fn the_default_namespace_exists(fixture: &Fixture) -> ConformanceResult {
    let spaces = fixture.read("namespaces").await?;
    spaces.must_list("Name", "default")?;
    let namespace = fixture.read("namespace/default").await?;
    namespace.must_have("Description", "Default shared namespace")
}

async fn the_default_namespace_cannot_be_deleted(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.delete("namespace/default").await?;
    answer.refused(500, "can not delete default namespace")
}

async fn a_job_in_an_unknown_namespace_is_refused(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    job["Namespace"] = json!("nowhere");
    let answer = fixture.submit(&job).await?;
    answer.refused(500, "nonexistent namespace")
}

async fn an_unknown_namespace_is_404(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("namespace/nowhere").await?;
    answer.refused(404, "Namespace not found")
}

async fn a_new_namespace_is_read_and_deleted(fixture: &Fixture) -> ConformanceResult {
    let name = create(fixture).await?;
    let path = format!("namespace/{name}");
    let namespace = fixture.read(&path).await?;
    namespace.must_have("Description", "for a case")?;
    fixture.delete(&path).await?.success()?;
    fixture.get(&path).await?.status(404).map(drop)
}

async fn two_namespaces_can_have_the_same_job_id(fixture: &Fixture) -> ConformanceResult {
    let name = create(fixture).await?;
    let mut job = fixture.register_waiting().await?;
    let id = sample_jobs::id(&job).to_owned();
    job["Namespace"] = json!(name);
    job["Priority"] = json!(9);
    let there = format!("job/{id}?namespace={name}");
    fixture.purge_at_end_in(&name, &id);
    fixture.write("jobs", &json!({ "Job": job })).await?;
    let here = fixture.read(&format!("job/{id}")).await?;
    let there = fixture.read(&there).await?;
    here["Priority"].must_be(50)?;
    there["Priority"].must_be(9)
}

/// Creates a namespace with a job in it. Returns both names.
async fn create_with_job(fixture: &Fixture) -> Result<(String, String), ConformanceFailure> {
    let name = create(fixture).await?;
    let mut job = sample_jobs::waiting(fixture, "web");
    let id = sample_jobs::id(&job).to_owned();
    job["Namespace"] = json!(name);
    fixture.purge_at_end_in(&name, &id);
    fixture.write("jobs", &json!({ "Job": job })).await?;
    Ok((name, id))
}

async fn a_star_lists_all_namespaces(fixture: &Fixture) -> ConformanceResult {
    let (name, id) = create_with_job(fixture).await?;
    let own = fixture.read(&format!("jobs?prefix={id}")).await?;
    ensure!(items(&own).is_empty(), "the default one lists {own}")?;
    let all = fixture
        .read(&format!("jobs?prefix={id}&namespace=*"))
        .await?;
    ensure!(texts(&all, "Namespace") == [name], "got {all}")
}

async fn a_namespace_with_jobs_is_not_deleted(fixture: &Fixture) -> ConformanceResult {
    let (name, _) = create_with_job(fixture).await?;
    let path = format!("namespace/{name}");
    let answer = fixture.delete(&path).await?;
    answer.refused(500, "non-terminal jobs")
}

async fn writing_a_namespace_returns_an_empty_body(fixture: &Fixture) -> ConformanceResult {
    let name = create(fixture).await?;
    let path = format!("namespace/{name}");
    let body = json!({ "Name": name, "Description": "another" });
    fixture.put("namespace", &body).await?.empty()?;
    let namespace = fixture.read(&path).await?;
    namespace.must_have("Description", "another")?;
    let keys = ["Name", "Description", "Quota", "CreateIndex", "ModifyIndex"];
    namespace.must_have_keys(&keys)?;
    let newer = namespace["ModifyIndex"].as_u64() > namespace["CreateIndex"].as_u64();
    ensure!(newer, "got {namespace}")?;
    fixture.delete(&path).await?.empty()
}

async fn a_namespaces_name_must_match_the_path(fixture: &Fixture) -> ConformanceResult {
    let path = format!("namespace/{}", fixture.named("one"));
    let answer = fixture.put(&path, &json!({ "Name": "other" })).await?;
    answer.refused(400, "Namespace name does not match request path")
}

async fn a_namespaces_name_cannot_contain_spaces(fixture: &Fixture) -> ConformanceResult {
    fixture
        .put("namespace", &json!({ "Name": "two words" }))
        .await?
        .refused(500, "invalid name \"two words\"")
}

async fn only_management_tokens_can_manage_namespaces(fixture: &Fixture) -> ConformanceResult {
    let rules = "namespace \"*\" { policy = \"write\" }";
    let writer = fixture.with_rules("writer", rules).await?;
    let body = json!({ "Name": fixture.named("mine") });
    denied(&writer, Exchange::new("PUT", "namespace").json(&body)).await?;
    let path = format!("namespace/{}", create(fixture).await?);
    denied(&writer, Exchange::new("DELETE", &path)).await
}

/// Returns an API client that may read the jobs of one namespace.
async fn reader_of(fixture: &Fixture, name: &str) -> Result<Api, ConformanceFailure> {
    let rules = format!("namespace {name:?} {{ policy = \"read\" }}");
    fixture.with_rules("reader", &rules).await
}

async fn a_token_sees_only_its_namespaces(fixture: &Fixture) -> ConformanceResult {
    let name = create(fixture).await?;
    let reader = reader_of(fixture, &name).await?;
    let seen = read_with(&reader, "namespaces").await?;
    ensure!(texts(&seen, "Name") == [name.as_str()], "got {seen}")?;
    let path = format!("namespace/{name}");
    may_read(&reader, &path).await?;
    denied(&reader, get("namespace/default")).await
}

async fn rights_apply_only_in_their_namespace(fixture: &Fixture) -> ConformanceResult {
    let (name, id) = create_with_job(fixture).await?;
    let reader = reader_of(fixture, &name).await?;
    let path = format!("job/{id}?namespace={name}");
    may_read(&reader, &path).await?;
    denied(&reader, get("jobs")).await?;
    let all = read_with(&reader, "jobs?namespace=*").await?;
    ensure!(texts(&all, "Namespace") == [name], "got {all}")?;
    denied(&reader, Exchange::new("DELETE", &path)).await
}

async fn an_allocation_is_in_its_jobs_namespace(fixture: &Fixture) -> ConformanceResult {
    let name = create(fixture).await?;
    let mut job = sample_jobs::batch(fixture, "web", 0);
    let id = sample_jobs::id(&job).to_owned();
    job["Namespace"] = json!(name);
    let there = format!("job/{id}/allocations?namespace={name}");
    fixture.at_end(Exchange::new("PUT", "system/gc"));
    fixture.purge_at_end_in(&name, &id);
    fixture.write("jobs", &json!({ "Job": job })).await?;
    let complete = |found: &Value| found[0]["ClientStatus"] == "complete";
    let found = fixture
        .wait_for("a complete allocation", &there, complete)
        .await?;
    ensure!(found[0]["Namespace"] == name, "got {found}")?;
    let own = fixture.read(&format!("job/{id}/allocations")).await?;
    ensure!(items(&own).is_empty(), "the default one has {own}")?;
    let all = fixture.read("allocations?namespace=*").await?;
    all.must_list("Namespace", name.as_str())?;
    let evals = fixture
        .read(&format!("evaluations?namespace={name}"))
        .await?;
    ensure!(!items(&evals).is_empty(), "no evaluation")
}

async fn a_namespace_may_forbid_a_driver(fixture: &Fixture) -> ConformanceResult {
    let name = create(fixture).await?;
    let rules = json!({ "DisabledTaskDrivers": ["raw_exec"] });
    let body = json!({ "Name": name, "Capabilities": rules });
    fixture.put("namespace", &body).await?.success()?;
    let mut job = sample_jobs::waiting(fixture, "web");
    job["Namespace"] = json!(name);
    let answer = fixture.submit(&job).await?;
    answer.refused(500, "\"raw_exec\" is not allowed in namespace")
}

async fn a_namespace_with_variables_is_not_deleted(fixture: &Fixture) -> ConformanceResult {
    let name = create(fixture).await?;
    let variable = format!("var/app?namespace={name}");
    fixture.at_end(Exchange::new("DELETE", &variable));
    fixture
        .write(&variable, &json!({ "Items": { "key": "value" } }))
        .await?;
    let path = format!("namespace/{name}");
    let answer = fixture.delete(&path).await?;
    // Before 1.8.3, the answer is a success although the namespace was not deleted.
    if fixture.at_least(1, 8, 3) {
        answer.refused(500, "has variables associated with it")?;
    }
    let still = fixture.read(&path).await?;
    ensure!(still["Name"] == name, "got {still}")
}
