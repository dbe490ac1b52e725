//! ACL roles: named sets of policies.

use rehearse_nomad::client::{Api, Exchange};
use serde_json::{Value, json};

use super::acl::{READER, denied, get, may_read, read_with, with_token_of};
use super::answer::{Expect as _, ExpectJson as _, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;

const SECTION: &str = "ACL";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_role_grants_its_policies).since(1, 4, 0),
    law!(a_role_is_read_by_id_and_by_name).since(1, 4, 0),
    law!(a_role_needs_an_existing_policy).since(1, 4, 0),
    law!(a_roles_name_must_be_unique_and_valid).since(1, 4, 0),
    law!(an_unknown_role_is_404).since(1, 4, 0),
    law!(a_token_needs_an_existing_role).since(1, 4, 0),
    law!(a_token_shows_the_new_name_of_its_role).since(1, 4, 0),
    law!(a_deleted_role_grants_nothing).since(1, 4, 0),
    law!(a_token_sees_only_its_own_roles).since(1, 4, 0),
];

/// Creates a role with a read policy, which is deleted when the case ends.
async fn create(fixture: &Fixture, what: &str) -> Result<Value, ConformanceFailure> {
    let policy = fixture.policy("reader", READER).await?;
    let body = json!({
        "Name": fixture.named(what), "Description": "reads", "Policies": [{ "Name": policy }],
    });
    let role = fixture.write("acl/role", &body).await?;
    fixture.at_end(Exchange::new("DELETE", &path_of(&role)));
    Ok(role)
}

fn path_of(role: &Value) -> String {
    format!("acl/role/{}", role["ID"].as_str().unwrap_or_default())
}

/// Creates a token with this role. Returns the token and an API client that uses it.
async fn token_with_role(
    fixture: &Fixture,
    role: &Value,
) -> Result<(Value, Api), ConformanceFailure> {
    let body = json!({ "Type": "client", "Roles": [{ "Name": role["Name"] }] });
    let token = fixture.token(&body).await?;
    let api = with_token_of(fixture, &token)?;
    Ok((token, api))
}

async fn a_role_grants_its_policies(fixture: &Fixture) -> ConformanceResult {
    let role = create(fixture, "role").await?;
    let (token, api) = token_with_role(fixture, &role).await?;
    let link = json!([{ "ID": role["ID"], "Name": role["Name"] }]);
    ensure!(token["Roles"] == link, "got {}", token["Roles"])?;
    may_read(&api, "jobs").await?;
    denied(&api, get("nodes")).await
}

async fn a_role_is_read_by_id_and_by_name(fixture: &Fixture) -> ConformanceResult {
    let role = create(fixture, "role").await?;
    let keys = [
        "ID",
        "Name",
        "Description",
        "Policies",
        "CreateIndex",
        "ModifyIndex",
    ];
    role.must_have_keys(&keys)?;
    let by_id = fixture.read(&path_of(&role)).await?;
    let path = format!("acl/role/name/{}", fixture.named("role"));
    let by_name = fixture.read(&path).await?;
    by_id.must_have("Name", &role["Name"])?;
    by_name.must_have("ID", &role["ID"])?;
    let all = fixture.read("acl/roles").await?;
    let name = fixture.named("role");
    ensure!(texts(&all, "Name").contains(&name.as_str()), "got {all}")
}

async fn a_role_needs_an_existing_policy(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Name": fixture.named("none") });
    let answer = fixture.put("acl/role", &body).await?;
    answer.refused(400, "at least one policy should be specified")?;
    let body = json!({ "Name": fixture.named("none"), "Policies": [{ "Name": "nowhere" }] });
    let answer = fixture.put("acl/role", &body).await?;
    answer.refused(400, "cannot find policy nowhere")
}

async fn a_roles_name_must_be_unique_and_valid(fixture: &Fixture) -> ConformanceResult {
    let role = create(fixture, "role").await?;
    let body = json!({ "Name": role["Name"], "Policies": role["Policies"] });
    let answer = fixture.put("acl/role", &body).await?;
    answer.refused(400, "already exists")?;
    let body = json!({ "Name": "two words", "Policies": role["Policies"] });
    let answer = fixture.put("acl/role", &body).await?;
    answer.refused(400, "invalid name 'two words'")
}

async fn an_unknown_role_is_404(fixture: &Fixture) -> ConformanceResult {
    let path = format!("acl/role/{}", uuid::Uuid::new_v4());
    let answer = fixture.get(&path).await?;
    answer.refused(404, "ACL role not found")?;
    let answer = fixture.get("acl/role/name/nowhere").await?;
    answer.refused(404, "ACL role not found")
}

async fn a_token_needs_an_existing_role(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Type": "client", "Roles": [{ "Name": "nowhere" }] });
    let answer = fixture.put("acl/token", &body).await?;
    answer.refused(400, "cannot find role nowhere")
}

async fn a_token_shows_the_new_name_of_its_role(fixture: &Fixture) -> ConformanceResult {
    let mut role = create(fixture, "old").await?;
    let (token, _) = token_with_role(fixture, &role).await?;
    role["Name"] = json!(fixture.named("new"));
    fixture.write(&path_of(&role), &role).await?;
    let accessor = token["AccessorID"].as_str().unwrap_or_default();
    let seen = fixture.read(&format!("acl/token/{accessor}")).await?;
    ensure!(
        seen["Roles"][0]["Name"] == role["Name"],
        "got {}",
        seen["Roles"]
    )
}

async fn a_deleted_role_grants_nothing(fixture: &Fixture) -> ConformanceResult {
    let role = create(fixture, "role").await?;
    let (_, api) = token_with_role(fixture, &role).await?;
    may_read(&api, "jobs").await?;
    fixture.delete(&path_of(&role)).await?.empty()?;
    denied(&api, get("jobs")).await
}

async fn a_token_sees_only_its_own_roles(fixture: &Fixture) -> ConformanceResult {
    let own = create(fixture, "own").await?;
    let other = create(fixture, "other").await?;
    let (_, api) = token_with_role(fixture, &own).await?;
    let seen = read_with(&api, "acl/roles").await?;
    ensure!(
        texts(&seen, "ID") == [own["ID"].as_str().unwrap_or_default()],
        "got {seen}"
    )?;
    may_read(&api, &path_of(&own)).await?;
    denied(&api, get(&path_of(&other))).await?;
    let body = json!({ "Name": "any", "Policies": own["Policies"] });
    denied(&api, Exchange::new("PUT", "acl/role").json(&body)).await
}
