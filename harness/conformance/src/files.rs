//! Files and logs of tasks.

use serde_json::Value;

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Files and logs";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(an_allocations_folder_is_listed),
    law!(a_file_is_described),
    law!(a_log_is_read_as_text),
    law!(a_log_is_read_in_frames),
    law!(a_log_is_read_from_its_end),
    law!(reading_a_log_needs_a_task_and_a_type),
    law!(a_file_is_read_whole_and_in_part),
    law!(an_unknown_file_is_refused),
    law!(reading_files_needs_an_allocation),
    law!(an_unknown_allocations_files_are_404),
    law!(reading_logs_needs_the_right_to_read_them),
];

/// Runs a task that prints one line and exits. Returns the ID of its allocation.
async fn with_output(fixture: &Fixture) -> Result<String, ConformanceFailure> {
    let job = sample_jobs::batch(fixture, "once", 0);
    fixture.register(&job).await?;
    let over = |allocs: &Value| allocs[0]["ClientStatus"] == "complete";
    let allocs = fixture
        .wait_allocs(&job, "a complete allocation", over)
        .await?;
    let id = allocs[0]["ID"].as_str().unwrap_or_default();
    fixture.wait_output(id).await?;
    Ok(id.to_owned())
}

async fn an_allocations_folder_is_listed(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let files = fixture.read(&format!("client/fs/ls/{id}")).await?;
    let names = texts(&files, "Name");
    for name in ["alloc", "main"] {
        ensure!(names.contains(&name), "`{name}` is not in {names:?}")?;
    }
    let folder = items(&files).iter().find(|file| file["Name"] == "main");
    let is = folder.is_some_and(|file| file["IsDir"] == true);
    ensure!(is, "got {files}")
}

async fn a_file_is_described(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let path = format!("client/fs/stat/{id}?path=alloc/logs/main.stdout.0");
    let file = fixture.read(&path).await?;
    file.must_have("Name", "main.stdout.0")?;
    file.must_have("IsDir", false)?;
    ensure!(file["Size"].as_u64() > Some(0), "got {file}")
}

fn logs(id: &str, query: &str) -> String {
    format!("client/fs/logs/{id}?task=main&type=stdout&{query}")
}

async fn a_log_is_read_as_text(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let answer = fixture.get(&logs(&id, "plain=true")).await?.status(200)?;
    let text = answer.text();
    ensure!(text.contains("exits with 0, as told"), "got `{text}`")
}

async fn a_log_is_read_in_frames(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let answer = fixture.get(&logs(&id, "plain=false")).await?.status(200)?;
    let text = answer.text();
    let frame: Value = serde_json::Deserializer::from_str(&text)
        .into_iter()
        .next()
        .and_then(Result::ok)
        .unwrap_or_default();
    let data = frame["Data"].as_str().unwrap_or_default();
    ensure!(!data.is_empty(), "the first frame has no data: `{text}`")?;
    let file = frame["File"].as_str().unwrap_or_default();
    ensure!(file.ends_with("main.stdout.0"), "got {frame}")
}

async fn a_log_is_read_from_its_end(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let query = "plain=true&origin=end&offset=8";
    let answer = fixture.get(&logs(&id, query)).await?.status(200)?;
    let text = answer.text();
    ensure!(text.len() == 8 && text.ends_with("told\n"), "got `{text}`")?;
    fixture
        .get(&logs(&id, "plain=true&origin=middle"))
        .await?
        .refused(400, "origin must be start or end")
}

async fn reading_a_log_needs_a_task_and_a_type(fixture: &Fixture) -> ConformanceResult {
    let id = uuid::Uuid::new_v4();
    fixture
        .get(&format!("client/fs/logs/{id}?type=stdout"))
        .await?
        .refused(400, "must provide task name")?;
    fixture
        .get(&format!("client/fs/logs/{id}?task=main"))
        .await?
        .refused(400, "must provide log type (stdout/stderr)")
}

async fn a_file_is_read_whole_and_in_part(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let file = "path=alloc/logs/main.stdout.0";
    let whole = fixture.get(&format!("client/fs/cat/{id}?{file}")).await?;
    let whole = whole.status(200)?.text();
    ensure!(whole.contains("as told"), "got `{whole}`")?;
    let path = format!("client/fs/readat/{id}?{file}&offset=3&limit=5");
    let part = fixture.get(&path).await?.status(200)?.text();
    let expected = whole.get(3..8).unwrap_or_default();
    ensure!(part == expected, "expected `{expected}`, got `{part}`")
}

async fn an_unknown_file_is_refused(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let path = format!("client/fs/stat/{id}?path=nothing");
    let answer = fixture.get(&path).await?;
    if answer.status == 501 {
        return answer.status(404).map(drop);
    }
    ensure!(answer.status >= 400, "got {}", answer.text())?;
    let text = answer.text();
    ensure!(text.contains("no such file"), "got `{text}`")?;
    if !fixture.at_least(1, 3, 0) {
        return Ok(());
    }
    for what in ["stat", "ls"] {
        let path = format!("client/fs/{what}/{id}?path=nothing");
        fixture.get(&path).await?.refused(404, "no such file")?;
    }
    Ok(())
}

async fn reading_files_needs_an_allocation(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("client/fs/ls/").await?;
    answer.refused(400, "must provide a valid alloc id")
}

async fn an_unknown_allocations_files_are_404(fixture: &Fixture) -> ConformanceResult {
    let id = uuid::Uuid::new_v4();
    let answer = fixture.get(&format!("client/fs/ls/{id}")).await?;
    answer.refused(404, "Unknown allocation")
}

async fn reading_logs_needs_the_right_to_read_them(fixture: &Fixture) -> ConformanceResult {
    let id = with_output(fixture).await?;
    let rules = "namespace \"default\" { capabilities = [\"read-job\"] }";
    let reader = fixture.with_rules("reader", rules).await?;
    let request = rehearse_nomad::client::Exchange::new("GET", &logs(&id, "plain=true"));
    let answer = reader.exchange(&request).await?;
    // The refusal is in the stream.
    answer.refused(500, "Permission denied")
}
