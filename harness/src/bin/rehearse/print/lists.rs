//! Lists that several commands show.

use rehearse_job::JobName;
use rehearse_nomad::target::AgentState;
use rehearse_scenario::scenario::{APP, APP_SCENARIOS, Scenario};
use serde::Serialize;

use super::output::{self, OutputFormat};

/// Prints the names and descriptions of scenarios.
pub fn print_scenarios(scenarios: &[Scenario], format: OutputFormat) {
    if format == OutputFormat::Json {
        output::json(&scenarios);
        return;
    }
    let mut rows = Vec::new();
    for scenario in scenarios {
        let takes_jobs = rehearse_job_test::replace_sample_service(scenario, &[]).is_ok();
        rows.push(vec![
            scenario.name.clone(),
            if takes_jobs { "yes" } else { "no" }.to_owned(),
            scenario.description.clone(),
        ]);
    }
    output::text(&output::table(&["Scenario", "--job", "Shows"], &rows));
}

/// Prints the names that stand for several scenarios.
pub fn print_groups() {
    let of_app = format!(
        "your jobs of `--job`, with those of these that fit them: {}",
        APP_SCENARIOS.join(", ")
    );
    let rows = [
        (APP, of_app.as_str()),
        ("outages", "the scenarios that repeat a real outage"),
        (
            "bugs",
            "scenarios that fail if this version of Nomad has a known bug",
        ),
    ];
    let rows = rows.map(|(name, runs)| vec![name.to_owned(), runs.to_owned()]);
    output::text(&format!("\n{}", output::table(&["Group", "Runs"], &rows)));
}

/// A job in the list of jobs.
#[derive(Default, Serialize, serde::Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct JobStub {
    #[serde(rename = "ID")]
    id: String,
    namespace: String,
    #[serde(rename = "Type")]
    job_type: String,
    priority: i64,
    status: String,
    stop: bool,
}

/// Returns a table of jobs.
pub fn jobs_table(jobs: &[JobStub]) -> String {
    let mut rows = Vec::new();
    for job in jobs {
        let stopped = if job.stop { " (stopped)" } else { "" };
        rows.push(vec![
            JobName::new(&job.namespace, &job.id).label(),
            job.job_type.clone(),
            job.priority.to_string(),
            format!("{}{stopped}", job.status),
        ]);
    }
    output::table(&["Job", "Type", "Priority", "Status"], &rows)
}

pub fn process_text(process: &AgentState) -> String {
    match process {
        AgentState::Running => "running".to_owned(),
        AgentState::Paused => "paused".to_owned(),
        AgentState::Exited {
            oom_killed: true, ..
        } => "out of memory".to_owned(),
        AgentState::Exited { code, .. } => format!("exited ({code})"),
        AgentState::Gone => "gone".to_owned(),
    }
}
