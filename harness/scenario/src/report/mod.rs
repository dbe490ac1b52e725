//! Reports: the result of a run as plain data, and functions that convert it to several formats without any
//! input or output.

pub mod allocations;
pub mod assumptions;
mod findings;
pub mod html;
mod inventory;
mod json;
pub mod junit;
pub mod markdown;
mod notes;
mod outages;
pub mod scheduler;
#[cfg(test)]
pub(crate) mod schema;
pub mod text;
mod verdict;
pub mod windows;

use std::collections::BTreeMap;
use std::fmt;

use rehearse_job::observed::ObservedJob;
use rehearse_nomad::client::types::Evaluation;
use rehearse_nomad::finding::{FileLocation, RunFinding, RunFindingKind};
use rehearse_nomad::inventory::{InventoryDetails, SeenCertificate, TwinOrigin};
use rehearse_nomad::measure::Measure;
use rehearse_nomad::spec::Role;
use rehearse_nomad::spent::TimeSpent;
use rehearse_nomad::target::EngineInfo;
use serde::{Deserialize, Serialize};

use self::scheduler::SchedulerReport;
use crate::scenario::{RealIncident, Scenario};
use crate::step::capacity::result::CapacityResult;

pub use findings::distinct;
pub use html::{JobTableHtml, index_page, run_page};
pub use json::to_json;
pub use junit::junit_suite;
pub use markdown::markdown_summary;
pub use rehearse_nomad::inventory::{
    AgentReport, Answer, Configuration, Configured, NotRead, ranges,
};
pub use text::{live_line, terminal_summary};
pub use verdict::Verdict;

/// The version of the format of `result.json`. It is increased when a field is removed or changes its
/// meaning.
pub const SCHEMA: u32 = 1;

/// Returns how many runs had each result, e.g. `7 passed, 1 failed, 2 not run`.
fn verdict_counts<'r>(reports: impl Iterator<Item = &'r Report> + Clone) -> String {
    let mut counts = Vec::new();
    for word in [
        "passed",
        "failed",
        "inconclusive",
        "skipped",
        "left out",
        "not run",
    ] {
        let count = reports.clone().filter(|run| run.word() == word).count();
        if count > 0 {
            counts.push(format!("{count} {word}"));
        }
    }
    counts.join(", ")
}

/// The result of a step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StepReport {
    /// Its number, starting at 1.
    pub number: usize,
    /// A description of the step.
    pub step: String,
    pub verdict: Verdict,
    /// What was observed at the end.
    pub seen: String,
    /// When it started, relative to the start of the run.
    pub started_ms: f64,
    /// How long it took.
    pub took_ms: f64,
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
// `json.rs` wraps the derived code.
#[serde(remote = "Self")]
#[must_use = "look at its verdict or its measurements; `Rehearsal::verify` needs neither"]
#[non_exhaustive]
pub struct Report {
    /// See [`SCHEMA`].
    pub schema: u32,
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's description.
    pub description: String,
    /// The real incidents that it would have found.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub incidents: Vec<RealIncident>,
    /// The verdict.
    pub verdict: Verdict,
    /// The reason in one sentence, unless it passed.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub reason: Option<String>,
    /// The cluster's name.
    pub cluster: String,
    /// Its agents, servers first.
    #[serde(default)]
    pub agents: Vec<AgentReport>,
    /// The configuration that its agents reported at the start of the run; `None` if it was not read.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub configuration: Option<Configuration>,
    /// The program that its agents run.
    pub engine: EngineInfo,
    /// A description of that program, which is the same in all formats.
    pub engine_label: String,
    /// The seed of all random choices.
    pub seed: u64,
    /// When it started, in RFC 3339.
    pub started_at: String,
    /// How long it took, including healing.
    pub took_ms: f64,
    /// How that time was spent.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub spent: Option<TimeSpent>,
    /// The most other runs of the command that shared the machine with it. They can make its times longer.
    #[serde(skip_serializing_if = "is_zero", default)]
    pub runs_beside: usize,
    /// The number of steps in the scenario.
    pub steps_total: usize,
    /// The steps that were run.
    pub steps: Vec<StepReport>,
    /// How many steps were skipped because the time limit was reached.
    #[serde(skip_serializing_if = "is_zero", default)]
    pub steps_left_out: usize,
    /// The measurements.
    pub measures: Vec<Measure>,
    /// Whether the cluster is as healthy as before, so that another scenario can use it.
    pub cluster_fit: bool,
    /// The folder with the run's files.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub evidence: Option<String>,
    /// The command that repeats the run.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub again: Option<String>,
    /// Whether the run was requested, but did not start.
    #[serde(skip_serializing_if = "std::ops::Not::not", default)]
    pub not_run: bool,
    /// What the run has found. [`Report::notes`] has the same as sentences.
    #[serde(default)]
    pub findings: Vec<RunFinding>,
    /// What was seen of each of the user's jobs, by its ID.
    #[serde(skip)]
    pub observed: BTreeMap<String, ObservedJob>,
    /// Where [`Self::failed_step`] is written, if the scenario is a file of the user.
    #[serde(skip)]
    pub failed_step_location: Option<FileLocation>,
    /// Whether it would have passed, but for a stand-in or an assumption. Its jobs go on to their next runs.
    #[serde(skip)]
    pub lacks_only_proof: bool,
    #[serde(skip_serializing_if = "SchedulerReport::is_empty", default)]
    pub scheduler: SchedulerReport,
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub inventory: Option<InventoryDetails>,
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub(crate) certificates: Vec<SeenCertificate>,
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub(crate) twin: Option<Box<TwinOrigin>>,
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub(crate) capacity: Option<CapacityResult>,
    /// Only after a failure. They have a file of their own.
    #[serde(skip)]
    pub(crate) evaluations: Vec<Evaluation>,
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference"
)]
fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// A run has no measurement with this name.
#[derive(thiserror::Error)]
#[error("the run has no measurement `{name}`; it has: {known}")]
pub struct NoSuchMeasure {
    name: String,
    known: String,
}

impl fmt::Debug for NoSuchMeasure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Report {
    /// Returns the value of a measurement, e.g. of `leaderless_ms`.
    ///
    /// Fails with [`NoSuchMeasure`], which lists those that the run has.
    pub fn measure(&self, name: &str) -> Result<f64, NoSuchMeasure> {
        if let Some(measure) = self.measures.iter().find(|measure| measure.name == name) {
            return Ok(measure.value);
        }
        let known: Vec<_> = self
            .measures
            .iter()
            .map(|measure| measure.name.as_str())
            .collect();
        Err(NoSuchMeasure {
            name: name.to_owned(),
            known: known.join(", "),
        })
    }

    /// Returns `separator` and how many runs shared the machine with it, if any did.
    fn beside(&self, separator: &str) -> String {
        match self.runs_beside {
            0 => String::new(),
            count => format!(
                "{separator}beside {}",
                rehearse_nomad::lists::counted(count, "other run")
            ),
        }
    }

    /// Returns the report of a run that was requested at a time (RFC 3339) but did not start. `failure`
    /// contains the error that prevented it, if there was one.
    pub fn not_started(
        scenario: &Scenario,
        seed: u64,
        asked_at: &str,
        failure: Option<&str>,
    ) -> Self {
        let (verdict, reason) = match failure {
            Some(failure) => (Verdict::Inconclusive, format!("not run: {failure}")),
            None => (
                Verdict::Skipped,
                "not run: the command ended early".to_owned(),
            ),
        };
        Self {
            verdict,
            findings: vec![RunFindingKind::Cause.with(&reason)],
            reason: Some(reason),
            engine_label: "not run".to_owned(),
            not_run: true,
            ..Self::new(scenario, seed, asked_at)
        }
    }

    /// Returns the report of a run that has no cluster and no result yet.
    pub(crate) fn new(scenario: &Scenario, seed: u64, started_at: &str) -> Self {
        Self {
            schema: SCHEMA,
            scenario: scenario.name.clone(),
            description: scenario.description.clone(),
            verdict: Verdict::Inconclusive,
            reason: None,
            cluster: String::new(),
            agents: Vec::new(),
            configuration: None,
            engine: EngineInfo::default(),
            engine_label: "no cluster".to_owned(),
            seed,
            started_at: started_at.to_owned(),
            took_ms: 0.0,
            spent: None,
            runs_beside: 0,
            steps_total: scenario.steps.len(),
            steps: Vec::new(),
            steps_left_out: 0,
            measures: Vec::new(),
            cluster_fit: true,
            evidence: None,
            again: None,
            incidents: scenario.incidents.clone(),
            not_run: false,
            findings: Vec::new(),
            observed: BTreeMap::new(),
            failed_step_location: None,
            lacks_only_proof: false,
            scheduler: SchedulerReport::default(),
            inventory: None,
            certificates: Vec::new(),
            twin: None,
            capacity: None,
            evaluations: Vec::new(),
        }
    }

    /// Returns the agents' architecture, e.g. `s390x (emulated)`; an empty text if it is not known.
    pub fn arch_label(&self) -> String {
        AgentReport::arch_label(&self.agents)
    }

    pub(crate) fn agents_of(&self, role: Role) -> impl Iterator<Item = &AgentReport> + Clone {
        self.agents.iter().filter(move |agent| agent.role == role)
    }

    /// Returns whether any agent was emulated.
    pub fn is_emulated(&self) -> bool {
        self.agents.iter().any(|agent| agent.emulated)
    }
}

#[cfg(test)]
pub(crate) mod tests;
