//! Lists that several commands show.

use nomad_harness::scenario::Scenario;
use nomad_harness::target::AgentState;
use serde::Serialize;

use super::output::{self, Format};

/// Formats names as a list.
pub fn agents(agents: &[nomad_harness::spec::AgentName]) -> String {
    let names: Vec<String> = agents.iter().map(|agent| format!("`{agent}`")).collect();
    names.join(", ")
}

/// Prints the names and descriptions of scenarios.
pub fn print_scenarios(scenarios: &[Scenario], format: Format) {
    if format == Format::Json {
        output::json(&scenarios);
        return;
    }
    let mut rows = Vec::new();
    for scenario in scenarios {
        let takes_jobs = nomad_harness::own_job::replace_sample_service(scenario, &[]).is_ok();
        rows.push(vec![
            scenario.name.clone(),
            if takes_jobs { "yes" } else { "no" }.to_owned(),
            scenario.description.clone(),
        ]);
    }
    output::text(&output::table(&["Scenario", "--job", "Shows"], &rows));
}

/// A job in the list of jobs.
#[derive(Serialize, serde::Deserialize)]
#[serde(rename_all = "PascalCase", default)]
#[derive(Default)]
pub struct JobStub {
    #[serde(rename = "ID")]
    id: String,
    #[serde(rename = "Type")]
    job_type: String,
    priority: i64,
    status: String,
    stop: bool,
}

/// Returns a table of jobs.
pub fn jobs_table(jobs: &[JobStub]) -> String {
    let rows: Vec<Vec<String>> = jobs.iter().map(JobStub::cells).collect();
    output::table(&["Job", "Type", "Priority", "Status"], &rows)
}

impl JobStub {
    fn cells(&self) -> Vec<String> {
        let status = if self.stop {
            format!("{} (stopped)", self.status)
        } else {
            self.status.clone()
        };
        vec![
            self.id.clone(),
            self.job_type.clone(),
            self.priority.to_string(),
            status,
        ]
    }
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
