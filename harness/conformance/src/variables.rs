//! Variables.

use rehearse_nomad::client::{Answer, Exchange};
use serde_json::{Value, json};

use super::acl::READER;
use super::answer::{Expect as _, ExpectJson as _, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;

const SECTION: &str = "Variables";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_variable_is_written_and_read).since(1, 4, 0),
    law!(an_unknown_variable_is_404).since(1, 4, 0),
    law!(variables_are_listed_without_their_values).since(1, 4, 0),
    law!(a_variable_is_changed_only_at_its_index).since(1, 4, 0),
    law!(a_deleted_variable_is_gone).since(1, 4, 0),
    law!(an_empty_variable_is_refused).since(1, 4, 0),
    law!(variables_need_separate_rights).since(1, 4, 0),
];

async fn set(fixture: &Fixture, value: &str, query: &str) -> Result<Answer, ConformanceFailure> {
    let path = fixture.named("var");
    fixture.at_end(Exchange::new("DELETE", &format!("var/{path}")));
    let body = json!({ "Path": path, "Items": { "key": value } });
    fixture.put(&format!("var/{path}{query}"), &body).await
}

async fn a_variable_is_written_and_read(fixture: &Fixture) -> ConformanceResult {
    let written = set(fixture, "secret", "").await?.value()?;
    let keys = [
        "Namespace",
        "Path",
        "CreateIndex",
        "ModifyIndex",
        "CreateTime",
        "ModifyTime",
    ];
    written.must_have_keys(&keys)?;
    let seen = fixture
        .read(&format!("var/{}", fixture.named("var")))
        .await?;
    ensure!(seen["Items"]["key"] == "secret", "got {seen}")
}

async fn an_unknown_variable_is_404(fixture: &Fixture) -> ConformanceResult {
    let path = format!("var/{}", fixture.named("none"));
    fixture.get(&path).await?.refused(404, "variable not found")
}

async fn variables_are_listed_without_their_values(fixture: &Fixture) -> ConformanceResult {
    set(fixture, "secret", "").await?.success()?;
    let list = fixture
        .read(&format!("vars?prefix={}", fixture.named("")))
        .await?;
    ensure!(texts(&list, "Path") == [fixture.named("var")], "got {list}")?;
    ensure!(list[0].get("Items").is_none(), "the values are shown")
}

async fn a_variable_is_changed_only_at_its_index(fixture: &Fixture) -> ConformanceResult {
    let first = set(fixture, "one", "?cas=0").await?.value()?;
    let conflict: Value = {
        let answer = set(fixture, "two", "?cas=0").await?.status(409)?;
        serde_json::from_slice(&answer.body).unwrap_or_default()
    };
    ensure!(conflict["Items"]["key"] == "one", "got {conflict}")?;
    let query = format!("?cas={}", first["ModifyIndex"]);
    let second = set(fixture, "two", &query).await?.value()?;
    let rose = second["ModifyIndex"].as_u64() > first["ModifyIndex"].as_u64();
    ensure!(rose, "got {second}")
}

async fn a_deleted_variable_is_gone(fixture: &Fixture) -> ConformanceResult {
    set(fixture, "one", "").await?.success()?;
    let path = format!("var/{}", fixture.named("var"));
    fixture.delete(&path).await?.status(204)?;
    fixture.get(&path).await?.status(404).map(drop)
}

async fn an_empty_variable_is_refused(fixture: &Fixture) -> ConformanceResult {
    let path = fixture.named("var");
    let body = json!({ "Path": path, "Items": {} });
    let answer = fixture.put(&format!("var/{path}"), &body).await?;
    answer.status(400).map(drop)
}

async fn variables_need_separate_rights(fixture: &Fixture) -> ConformanceResult {
    set(fixture, "one", "").await?.success()?;
    let path = fixture.named("var");
    let request = Exchange::new("GET", &format!("var/{path}"));
    let reader = fixture.with_rules("jobs", READER).await?;
    reader.exchange(&request).await?.status(403)?;
    let rules = format!(
        "namespace \"default\" {{\n  variables {{\n    path \"{path}\" {{\n      \
         capabilities = [\"read\"]\n    }}\n  }}\n}}"
    );
    let allowed = fixture.with_rules("vars", &rules).await?;
    allowed.exchange(&request).await?.success()
}
