//! Tokens and policies.

use std::time::Duration;

use rehearse_nomad::client::{Api, Exchange, Token};
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "ACL";
/// Rules of a policy that may only read jobs of the default namespace.
pub(super) const READER: &str = "namespace \"default\" { policy = \"read\" }";
pub(super) const WRITER: &str = "namespace \"default\" { policy = \"write\" }";
pub(super) const NODE_READER: &str = "node { policy = \"read\" }";
pub(super) const AGENT_READER: &str = "agent { policy = \"read\" }";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(bootstrapping_works_once),
    law!(the_management_token_sees_itself),
    law!(anonymous_requests_cannot_list_jobs_nodes_or_tokens),
    law!(an_unknown_token_is_refused),
    law!(a_client_token_needs_a_policy),
    law!(a_token_may_name_a_policy_that_does_not_exist),
    law!(a_management_token_has_no_policy),
    law!(a_token_is_client_or_management),
    law!(a_new_token_has_an_accessor_and_a_secret),
    law!(a_list_of_tokens_hides_the_secrets),
    law!(an_unknown_accessor_is_404),
    law!(deleting_an_unknown_token_is_refused),
    law!(a_deleted_token_is_refused),
    law!(a_tokens_name_can_be_changed),
    law!(writing_a_policy_returns_an_empty_body),
    law!(a_policy_with_invalid_rules_is_refused),
    law!(a_policys_name_must_match_the_path),
    law!(a_policys_name_cannot_contain_spaces),
    law!(an_unknown_policy_is_404),
    law!(a_deleted_policy_is_gone),
    law!(a_token_sees_only_its_own_policies),
    law!(a_reader_can_read_jobs_but_not_submit_them),
    law!(a_reader_of_one_namespace_sees_no_nodes),
    law!(single_capabilities_are_granted),
    law!(node_rights_are_separate_from_namespace_rights),
    law!(deny_wins_over_all_other_rules_for_a_namespace),
    law!(only_management_tokens_can_manage_tokens_and_policies),
    law!(a_token_can_read_itself_by_its_accessor),
    law!(a_token_expires).since(1, 4, 0),
    law!(an_expired_token_is_refused)
        .since(1, 5, 0)
        .in_background(),
];

pub(super) fn get(path: &str) -> Exchange {
    Exchange::new("GET", path)
}

/// Returns an API client of the first server with the token from a reply.
pub(super) fn with_token_of(fixture: &Fixture, token: &Value) -> Result<Api, ConformanceFailure> {
    let secret = token["SecretID"].as_str().unwrap_or_default();
    Ok(fixture.api()?.with_token(Token::new(secret)))
}

fn path_of(token: &Value) -> String {
    let accessor = token["AccessorID"].as_str().unwrap_or_default();
    format!("acl/token/{accessor}")
}

/// Like [`Fixture::read`], with another token or at another agent.
pub(super) async fn read_with(api: &Api, path: &str) -> Result<Value, ConformanceFailure> {
    api.exchange(&get(path)).await?.value()
}

pub(super) async fn may_read(api: &Api, path: &str) -> ConformanceResult {
    api.exchange(&get(path)).await?.success()
}

pub(super) async fn denied(api: &Api, request: Exchange) -> ConformanceResult {
    api.exchange(&request)
        .await?
        .refused(403, "Permission denied")
}

async fn bootstrapping_works_once(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.put("acl/bootstrap", &json!({})).await?;
    answer.refused(400, "ACL bootstrap already done (reset index: ")
}

async fn the_management_token_sees_itself(fixture: &Fixture) -> ConformanceResult {
    let token = fixture.read("acl/token/self").await?;
    token["Type"].must_be("management")?;
    token["Global"].must_be(true)?;
    let keys = ["AccessorID", "SecretID", "CreateTime", "CreateIndex"];
    token.must_have_keys_as("it", &keys)
}

async fn anonymous_requests_cannot_list_jobs_nodes_or_tokens(
    fixture: &Fixture,
) -> ConformanceResult {
    let anonymous = fixture.api()?.without_token();
    for path in [
        "jobs",
        "nodes",
        "acl/tokens",
        "allocations",
        "operator/autopilot/health",
    ] {
        denied(&anonymous, get(path)).await?;
    }
    Ok(())
}

async fn an_unknown_token_is_refused(fixture: &Fixture) -> ConformanceResult {
    let unknown = uuid::Uuid::new_v4().to_string();
    let api = fixture.api()?.with_token(Token::new(unknown));
    let words = if fixture.at_least(1, 5, 0) {
        "Permission denied"
    } else {
        "ACL token not found"
    };
    api.exchange(&get("jobs")).await?.refused(403, words)
}

async fn a_client_token_needs_a_policy(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Name": "none", "Type": "client" });
    let answer = fixture.put("acl/token", &body).await?;
    answer.refused(400, "client token missing policies")
}

async fn a_token_may_name_a_policy_that_does_not_exist(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Type": "client", "Policies": [fixture.named("none")] });
    let token = fixture.token(&body).await?;
    denied(&with_token_of(fixture, &token)?, get("jobs")).await
}

async fn a_management_token_has_no_policy(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Type": "management", "Policies": ["any"] });
    let answer = fixture.put("acl/token", &body).await?;
    answer.refused(400, "management token cannot be associated with policies")
}

async fn a_token_is_client_or_management(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Type": "owner" });
    let answer = fixture.put("acl/token", &body).await?;
    answer.refused(400, "token type must be client or management")
}

async fn a_new_token_has_an_accessor_and_a_secret(fixture: &Fixture) -> ConformanceResult {
    let name = fixture.named("owner");
    let body = json!({ "Name": name, "Type": "management" });
    let token = fixture.token(&body).await?;
    ensure!(token["Name"] == name, "got {}", token["Name"])?;
    for key in ["AccessorID", "SecretID"] {
        let id = token[key].as_str().unwrap_or_default();
        ensure!(uuid::Uuid::parse_str(id).is_ok(), "`{key}` is not a UUID")?;
    }
    may_read(&with_token_of(fixture, &token)?, "nodes").await
}

async fn a_list_of_tokens_hides_the_secrets(fixture: &Fixture) -> ConformanceResult {
    let tokens = fixture.read("acl/tokens").await?;
    let some = items(&tokens);
    ensure!(!some.is_empty(), "no tokens")?;
    let shown = some.iter().filter(|token| token.get("SecretID").is_some());
    let shown = shown.count();
    ensure!(shown == 0, "{shown} tokens show their secret")?;
    let keys = ["AccessorID", "Name", "Type", "Policies", "Global"];
    some[0].must_have_keys_as("a token", &keys)
}

async fn an_unknown_accessor_is_404(fixture: &Fixture) -> ConformanceResult {
    let path = format!("acl/token/{}", uuid::Uuid::new_v4());
    let answer = fixture.get(&path).await?;
    answer.refused(404, "ACL token not found")
}

async fn deleting_an_unknown_token_is_refused(fixture: &Fixture) -> ConformanceResult {
    let path = format!("acl/token/{}", uuid::Uuid::new_v4());
    let answer = fixture.delete(&path).await?;
    answer.refused(400, "Cannot delete nonexistent tokens")
}

async fn a_deleted_token_is_refused(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Name": fixture.named("gone"), "Type": "management" });
    let token = fixture.write("acl/token", &body).await?;
    let api = with_token_of(fixture, &token)?;
    may_read(&api, "nodes").await?;
    fixture.delete(&path_of(&token)).await?.empty()?;
    api.exchange(&get("nodes")).await?.status(403).map(drop)
}

async fn a_tokens_name_can_be_changed(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Name": fixture.named("old"), "Type": "management" });
    let mut token = fixture.token(&body).await?;
    let path = path_of(&token);
    token["Name"] = json!(fixture.named("new"));
    let changed = fixture.write(&path, &token).await?;
    changed["Name"].must_be(&token["Name"])?;
    let same = changed["SecretID"] == token["SecretID"];
    ensure!(same, "the secret changed as well")
}

async fn writing_a_policy_returns_an_empty_body(fixture: &Fixture) -> ConformanceResult {
    let name = fixture.named("reader");
    let path = format!("acl/policy/{name}");
    fixture.at_end(Exchange::new("DELETE", &path));
    let body = json!({ "Name": name, "Description": "reads", "Rules": READER });
    fixture.put(&path, &body).await?.empty()?;
    let policy = fixture.read(&path).await?;
    ensure!(policy["Rules"] == READER, "got {policy}")?;
    policy.must_have("Description", "reads")
}

async fn a_policy_with_invalid_rules_is_refused(fixture: &Fixture) -> ConformanceResult {
    let name = fixture.named("wrong");
    let status = if fixture.at_least(1, 3, 0) { 400 } else { 404 };
    for rules in [
        "nonsense",
        "namespace \"default\" { policy = \"everything\" }",
    ] {
        let body = json!({ "Name": name, "Rules": rules });
        let answer = fixture.put(&format!("acl/policy/{name}"), &body).await?;
        answer.refused(status, "policy 0 invalid")?;
    }
    Ok(())
}

async fn a_policys_name_must_match_the_path(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Name": "other", "Rules": READER });
    fixture
        .put(&format!("acl/policy/{}", fixture.named("one")), &body)
        .await?
        .refused(400, "ACL policy name does not match request path")
}

async fn a_policys_name_cannot_contain_spaces(fixture: &Fixture) -> ConformanceResult {
    let status = if fixture.at_least(1, 3, 0) { 400 } else { 404 };
    let body = json!({ "Name": "two words", "Rules": READER });
    let answer = fixture.put("acl/policy/two%20words", &body).await?;
    answer.refused(status, "invalid name")
}

async fn an_unknown_policy_is_404(fixture: &Fixture) -> ConformanceResult {
    fixture
        .get(&format!("acl/policy/{}", fixture.named("none")))
        .await?
        .refused(404, "ACL policy not found")
}

async fn a_deleted_policy_is_gone(fixture: &Fixture) -> ConformanceResult {
    let name = fixture.named("gone");
    let path = format!("acl/policy/{name}");
    let body = json!({ "Name": name, "Rules": READER });
    fixture.put(&path, &body).await?.success()?;
    fixture.delete(&path).await?.empty()?;
    fixture.get(&path).await?.status(404).map(drop)
}

async fn a_token_sees_only_its_own_policies(fixture: &Fixture) -> ConformanceResult {
    let token = fixture.with_rules("one", READER).await?;
    fixture.with_rules("other", READER).await?;
    let seen = read_with(&token, "acl/policies").await?;
    let names = texts(&seen, "Name");
    ensure!(names == [fixture.named("one")], "it sees {names:?}")?;
    let other = format!("acl/policy/{}", fixture.named("other"));
    denied(&token, get(&other)).await
}

async fn a_reader_can_read_jobs_but_not_submit_them(fixture: &Fixture) -> ConformanceResult {
    let reader = fixture.with_rules("reader", READER).await?;
    for path in ["jobs", "allocations", "evaluations", "deployments"] {
        may_read(&reader, path).await?;
    }
    let job = sample_jobs::waiting(fixture, "web");
    fixture.purge_at_end(sample_jobs::id(&job));
    let request = Exchange::new("PUT", "jobs").json(&json!({ "Job": job }));
    denied(&reader, request).await?;
    let path = format!("job/{}", sample_jobs::id(&job));
    denied(&reader, Exchange::new("DELETE", &path)).await
}

async fn a_reader_of_one_namespace_sees_no_nodes(fixture: &Fixture) -> ConformanceResult {
    let reader = fixture.with_rules("reader", READER).await?;
    denied(&reader, get("nodes")).await?;
    denied(&reader, get("agent/members")).await
}

async fn single_capabilities_are_granted(fixture: &Fixture) -> ConformanceResult {
    let rules = "namespace \"default\" { capabilities = [\"list-jobs\"] }";
    let lister = fixture.with_rules("lister", rules).await?;
    let job = fixture.register_waiting().await?;
    let list = format!("jobs?prefix={}", sample_jobs::id(&job));
    let seen = read_with(&lister, &list).await?;
    seen.must_have_items(1)?;
    denied(&lister, get(&format!("job/{}", sample_jobs::id(&job)))).await
}

async fn node_rights_are_separate_from_namespace_rights(fixture: &Fixture) -> ConformanceResult {
    let reader = fixture.with_rules("nodes", NODE_READER).await?;
    may_read(&reader, "nodes").await?;
    let node = fixture.first_node().await?;
    may_read(&reader, &format!("node/{node}")).await?;
    denied(&reader, get("jobs")).await?;
    let path = format!("node/{node}/eligibility");
    let body = json!({ "Eligibility": "eligible" });
    denied(&reader, Exchange::new("PUT", &path).json(&body)).await
}

async fn deny_wins_over_all_other_rules_for_a_namespace(fixture: &Fixture) -> ConformanceResult {
    let rules = "namespace \"default\" { policy = \"deny\" }";
    let name = fixture.policy("no", rules).await?;
    fixture.with_rules("yes", READER).await?;
    let both = json!({ "Type": "client", "Policies": [name, fixture.named("yes")] });
    let token = fixture.token(&both).await?;
    denied(&with_token_of(fixture, &token)?, get("jobs")).await
}

async fn only_management_tokens_can_manage_tokens_and_policies(
    fixture: &Fixture,
) -> ConformanceResult {
    let reader = fixture.with_rules("reader", READER).await?;
    denied(&reader, get("acl/tokens")).await?;
    let body = json!({ "Type": "management" });
    denied(&reader, Exchange::new("PUT", "acl/token").json(&body)).await?;
    let name = fixture.named("mine");
    let body = json!({ "Name": name, "Rules": READER });
    let request = Exchange::new("PUT", &format!("acl/policy/{name}")).json(&body);
    denied(&reader, request).await
}

async fn a_token_can_read_itself_by_its_accessor(fixture: &Fixture) -> ConformanceResult {
    fixture.with_rules("reader", READER).await?;
    let body = json!({ "Type": "client", "Policies": [fixture.named("reader")] });
    let token = fixture.token(&body).await?;
    let own = with_token_of(fixture, &token)?;
    let path = path_of(&token);
    let seen = read_with(&own, &path).await?;
    ensure!(seen["SecretID"] == token["SecretID"], "another secret")?;
    let other = fixture.read("acl/token/self").await?;
    let path = path_of(&other);
    denied(&own, get(&path)).await
}

async fn a_token_expires(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Type": "management", "ExpirationTTL": "1h" });
    let token = fixture.token(&body).await?;
    let time = token["ExpirationTime"].as_str().unwrap_or_default();
    ensure!(time.starts_with("20"), "it expires at `{time}`")?;
    let body = json!({ "Type": "management", "ExpirationTTL": "1s" });
    fixture.put("acl/token", &body).await?.status(400).map(drop)
}

async fn an_expired_token_is_refused(fixture: &Fixture) -> ConformanceResult {
    // The shortest life that Nomad allows.
    let body = json!({ "Type": "management", "ExpirationTTL": "1m" });
    let token = fixture.token(&body).await?;
    let holder = with_token_of(fixture, &token)?;
    let request = Exchange::new("GET", "jobs");
    holder.exchange(&request).await?.success()?;
    let look = || async {
        match holder.exchange(&request).await {
            Ok(answer) if answer.status == 403 => PollOutcome::Done(Ok(())),
            Ok(answer) => PollOutcome::NotYet(format!("HTTP {}", answer.status)),
            Err(error) => PollOutcome::Done(Err(error.into())),
        }
    };
    let (life, tick) = (Duration::from_secs(70), Duration::from_millis(200));
    eventually(life, tick, "a token that is rejected", look).await?
}
