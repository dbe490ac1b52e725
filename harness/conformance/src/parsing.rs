//! Parsing of job files, and validation of jobs.

use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Job files";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_job_file_becomes_a_job),
    law!(an_empty_job_file_is_refused),
    law!(an_invalid_job_file_is_refused_with_the_position),
    law!(parsing_without_canonicalize_adds_no_defaults),
    law!(parsing_with_canonicalize_adds_defaults),
    law!(durations_in_a_job_file_become_nanoseconds),
    law!(an_unknown_block_is_refused),
    law!(locals_and_functions_are_evaluated),
    law!(variables_take_their_defaults),
    law!(variables_can_be_passed_with_the_file).since(1, 6, 0),
    law!(dynamic_blocks_are_expanded),
    law!(runtime_variables_stay_as_they_are),
    law!(a_correct_job_is_valid),
    law!(all_problems_of_a_job_are_reported_at_once),
];

async fn parse(
    fixture: &Fixture,
    text: &str,
    canonicalize: bool,
) -> Result<Value, ConformanceFailure> {
    let body = json!({ "JobHCL": text, "Canonicalize": canonicalize });
    fixture.post("jobs/parse", &body).await?.value()
}

const SMALL: &str = r#"
job "small" {
  datacenters = ["dc1"]
  group "web" {
    count = 2
    task "main" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
        args    = ["a", "b"]
      }
      kill_timeout = "1m30s"
      env {
        NODE = "${node.unique.name}"
      }
    }
  }
}
"#;

async fn a_job_file_becomes_a_job(fixture: &Fixture) -> ConformanceResult {
    let job = parse(fixture, SMALL, false).await?;
    job.must_have("ID", "small")?;
    job.must_have("Name", "small")?;
    let group = &job["TaskGroups"][0];
    group.must_have("Name", "web")?;
    group.must_have("Count", 2)?;
    let task = &group["Tasks"][0];
    task.must_have("Driver", "raw_exec")?;
    ensure!(task["Config"]["args"] == json!(["a", "b"]), "got {task}")
}

async fn an_empty_job_file_is_refused(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.post("jobs/parse", &json!({ "JobHCL": "" })).await?;
    answer.refused(400, "Job spec is empty")
}

async fn an_invalid_job_file_is_refused_with_the_position(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "JobHCL": "job \"x\" {\n  group \"g\" {\n" });
    let answer = fixture.post("jobs/parse", &body).await?;
    answer.refused(400, "input.hcl:")
}

async fn parsing_without_canonicalize_adds_no_defaults(fixture: &Fixture) -> ConformanceResult {
    let job = parse(fixture, SMALL, false).await?;
    job.must_have("ID", "small")?;
    job["Priority"].must_be_as("the priority", Value::Null)?;
    job["Type"].must_be_as("the type", Value::Null)
}

async fn parsing_with_canonicalize_adds_defaults(fixture: &Fixture) -> ConformanceResult {
    let job = parse(fixture, SMALL, true).await?;
    // In 1.5, the priority is set only when the job is registered.
    let priority = if fixture.at_least(1, 5, 0) && !fixture.at_least(1, 6, 0) {
        0
    } else {
        50
    };
    job["Priority"].must_be_as("the priority", priority)?;
    job["Type"].must_be_as("the type", "service")?;
    let group = &job["TaskGroups"][0];
    let restart = &group["RestartPolicy"];
    restart.must_have("Attempts", 2)?;
    restart.must_have("Mode", "fail")?;
    let reschedule = &group["ReschedulePolicy"];
    reschedule.must_have("Unlimited", true)?;
    reschedule.must_have("DelayFunction", "exponential")?;
    let resources = &group["Tasks"][0]["Resources"];
    resources.must_have("CPU", 100)?;
    resources.must_have("MemoryMB", 300)
}

async fn durations_in_a_job_file_become_nanoseconds(fixture: &Fixture) -> ConformanceResult {
    let job = parse(fixture, SMALL, false).await?;
    job["TaskGroups"][0]["Tasks"][0]["KillTimeout"]
        .must_be_as("the kill timeout", 90_000_000_000_u64)
}

async fn an_unknown_block_is_refused(fixture: &Fixture) -> ConformanceResult {
    let text = SMALL.replace("count = 2", "count = 2\n nonsense {}");
    let body = json!({ "JobHCL": text });
    let answer = fixture.post("jobs/parse", &body).await?;
    answer.refused(400, "nonsense")
}

async fn locals_and_functions_are_evaluated(fixture: &Fixture) -> ConformanceResult {
    let text = format!(
        "locals {{\n  name = upper(\"dc1\")\n}}\n{}",
        SMALL.replace("[\"dc1\"]", "[local.name, format(\"%s-%d\", \"dc\", 2)]")
    );
    let job = parse(fixture, &text, false).await?;
    job["Datacenters"].must_be(json!(["DC1", "dc-2"]))
}

fn with_variable() -> String {
    let job = SMALL.replace("count = 2", "count = var.count");
    format!("variable \"count\" {{\n  default = 5\n}}\n{job}")
}

async fn variables_take_their_defaults(fixture: &Fixture) -> ConformanceResult {
    let text = with_variable();
    let job = parse(fixture, &text, false).await?;
    job["TaskGroups"][0]["Count"].must_be_as("the count", 5)
}

async fn variables_can_be_passed_with_the_file(fixture: &Fixture) -> ConformanceResult {
    let text = with_variable();
    let body = json!({ "JobHCL": text, "Variables": "count = 7\n" });
    let job = fixture.post("jobs/parse", &body).await?.value()?;
    job["TaskGroups"][0]["Count"].must_be_as("the count", 7)
}

async fn dynamic_blocks_are_expanded(fixture: &Fixture) -> ConformanceResult {
    let block = r#"count = 2
    dynamic "constraint" {
      for_each = ["x86_64", "arm64"]
      content {
        attribute = "${attr.cpu.arch}"
        operator  = "!="
        value     = constraint.value
      }
    }"#;
    let job = parse(fixture, &SMALL.replace("count = 2", block), false).await?;
    let constraints = &job["TaskGroups"][0]["Constraints"];
    let targets: Vec<_> = items(constraints).iter().map(|c| &c["RTarget"]).collect();
    ensure!(targets == ["x86_64", "arm64"], "got {constraints}")
}

async fn runtime_variables_stay_as_they_are(fixture: &Fixture) -> ConformanceResult {
    let job = parse(fixture, SMALL, false).await?;
    job["TaskGroups"][0]["Tasks"][0]["Env"]["NODE"].must_be("${node.unique.name}")
}

async fn a_correct_job_is_valid(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Job": sample_jobs::service(fixture, "web") });
    let reply = fixture.write("validate/job", &body).await?;
    reply.must_have("Error", "")?;
    ensure!(reply["ValidationErrors"].is_null(), "got {reply}")?;
    reply.must_have("DriverConfigValidated", true)
}

async fn all_problems_of_a_job_are_reported_at_once(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    job["Priority"] = json!(0);
    job["Type"] = json!("nonsense");
    sample_jobs::task(&mut job)["Driver"] = json!("");
    let body = json!({ "Job": job });
    let reply = fixture.write("validate/job", &body).await?;
    let problems = reply["Error"].as_str().unwrap_or_default();
    for words in ["Invalid job type", "Missing task driver"] {
        ensure!(problems.contains(words), "`{words}` is not in `{problems}`")?;
    }
    let count = items(&reply["ValidationErrors"]).len();
    ensure!(count >= 2, "only {count} problems are reported: {reply}")
}
