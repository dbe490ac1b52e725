//! Scenarios: a name, a description and a list of steps. A scenario is plain data, so it can be created in
//! Rust, and printed before it runs.
//!
//! Scenarios are written as scripts in HCL (`docs/writing-scenarios.md`). This module parses, checks and
//! formats them, and contains the built-in ones.

mod agents;
mod arguments;
mod format;
mod incident;
mod job_file;
mod library;
mod network_faults;
mod problem;
mod reader;
#[cfg(test)]
mod reference;
mod script;
mod tolerance;
mod value;
mod variables;

use std::collections::BTreeSet;

use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{DataSize, Role};
use rehearse_nomad::target::{Capability, Target};
use rehearse_nomad::time_scale::TimeScale;
use semver::{Version, VersionReq};
use serde::Serialize;

use crate::step::{ExactCluster, Step, all_steps};

pub use format::format;
pub use incident::RealIncident;
pub(crate) use job_file::job_id;
pub use library::{
    APP, APP_SCENARIOS, JOB_RESTART, JOB_ROLLOUT, JOB_START, JOB_STOP, JOB_TEMPLATE,
    LEADER_FAILOVER, LibraryError, ScenarioSource, built_in, built_in_scripts, chosen,
    is_built_in_job, left_out, script_names, scripts, valid,
};
pub use problem::{ScenarioProblem, ScriptError};
pub(crate) use script::OTHER_BLOCKS;
pub use script::{ParsedScript, read};
pub use tolerance::ToleratedLoss;
pub(crate) use tolerance::keeps_majority;
pub use variables::ScenarioVariable;

/// The ending of a script's file name.
pub const ENDING: &str = ".scenario.hcl";

/// Returns the hint for a run that needs more than simulated agents.
pub(crate) fn use_nomad() -> String {
    let binary = UserOption::NomadBinary.with("PATH").in_hint();
    format!("hint: run it on real Nomad, with {binary}")
}

/// A scenario.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Scenario {
    /// Its name, e.g. `leader-failover`.
    pub name: String,
    /// What it shows, in one sentence.
    pub description: String,
    /// The real incidents that it would have found.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub incidents: Vec<RealIncident>,
    /// What the cluster must be able to lose, or else the run fails at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tolerates: Option<ToleratedLoss>,
    /// The minimum number of servers in each region.
    pub servers: usize,
    /// The minimum number of clients in each region.
    pub clients: usize,
    /// The names of the federated regions that it needs, beginning with the authoritative one; empty if it
    /// needs only one region with any name.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub regions: Vec<String>,
    /// Capabilities that it needs in addition to those of its steps.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub capabilities: BTreeSet<Capability>,
    /// The versions of Nomad that it supports.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nomad: Option<VersionReq>,
    /// The highest time scale for simulated clusters. With faster timers, this machine itself would be too
    /// slow for them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_time_scale: Option<TimeScale>,
    /// Its variables, with their current values.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub variables: Vec<ScenarioVariable>,
    /// The steps, in order.
    pub steps: Vec<Step>,
}

/// Counts the agents of the first region. All others have as many.
pub(crate) fn agents_per_region(target: &dyn Target, role: Role) -> usize {
    let agents = target.agents().iter();
    agents
        .filter(|agent| agent.role == role && agent.region.is_none())
        .count()
}

impl Scenario {
    /// Returns whether it takes nodes of a snapshot away. It submits the user's jobs as they are written.
    pub fn checks_capacity(&self) -> bool {
        let mut steps = self.all_steps().into_iter();
        steps.any(|step| matches!(step, Step::CheckCapacity(_)))
    }

    /// Returns a scenario without steps, for three servers and three clients.
    pub fn new(name: impl Into<String>, description: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            description: description.into(),
            incidents: Vec::new(),
            tolerates: None,
            servers: 3,
            clients: 3,
            regions: Vec::new(),
            capabilities: BTreeSet::new(),
            nomad: None,
            max_time_scale: None,
            variables: Vec::new(),
            steps: Vec::new(),
        }
    }

    /// Adds a step.
    pub fn then(mut self, step: Step) -> Self {
        self.steps.push(step);
        self
    }

    /// Returns all capabilities that the scenario needs.
    pub fn needs(&self) -> BTreeSet<Capability> {
        let of_steps = self.steps.iter().flat_map(Step::needs);
        let further = self.regions.get(1).map(|_| Capability::Federation);
        let own = self.capabilities.iter().copied();
        of_steps.chain(own).chain(further).collect()
    }

    /// Returns what its step `cluster` asks for.
    pub fn exact_cluster(&self) -> ExactCluster {
        match self.steps.first() {
            Some(Step::Cluster(wanted)) => wanted.clone(),
            _ => ExactCluster::default(),
        }
    }

    /// Returns whether it has the name and the steps of a built-in scenario.
    pub fn has_built_in_steps(&self) -> bool {
        let script = library::built_in_script(&self.name);
        let built_in = script.and_then(|script| script.read(&[].into()).ok());
        built_in.is_some_and(|built_in| built_in.steps == self.steps)
    }

    pub fn has_built_in_name(&self) -> bool {
        library::built_in_script(&self.name).is_some()
    }

    /// Returns a note if the scenario needs fewer agents than usual, and has got more.
    pub(crate) fn note_on_size(&self, target: &dyn Target) -> Option<String> {
        if self.has_built_in_name() {
            return None;
        }
        let mut larger = Vec::new();
        for (role, needed) in [(Role::Server, self.servers), (Role::Client, self.clients)] {
            let count = agents_per_region(target, role);
            if needed < count.min(3) {
                larger.push(format!("{count} {role}s, not {needed}"));
            }
        }
        if larger.is_empty() {
            return None;
        }
        let larger = larger.join(", and ");
        Some(format!(
            "the cluster has {larger}: `needs` is a minimum, and `cluster` is exact"
        ))
    }

    /// Returns the first command that it would run on this machine.
    pub fn first_command(&self) -> Option<&str> {
        self.all_steps().into_iter().find_map(|step| match step {
            Step::Check(check) => Some(check.command.as_str()),
            _ => None,
        })
    }

    /// Returns all steps in their order, including those inside others.
    pub fn all_steps(&self) -> Vec<&Step> {
        all_steps(&self.steps).collect()
    }

    /// Returns the size of the agents' data if the user does not choose one. Scenarios that fill it need a
    /// fixed size.
    pub fn data_size(&self) -> Option<DataSize> {
        self.needs()
            .contains(&Capability::Fill)
            .then_some(DataSize::USUAL)
    }

    /// Returns why simulated agents cannot run the scenario, if one of its jobs needs something that they lack. It
    /// completes "the scenario ...".
    pub fn not_simulated(&self) -> Option<String> {
        let (job, what) = job_file::first_not_simulated(&self.steps)?;
        Some(format!(
            "submits `{job}`, in which {what} ({})",
            use_nomad()
        ))
    }

    /// Returns whether a version of Nomad meets its `needs`. A pre-release counts as the release that it leads to.
    pub fn runs_on(&self, version: &Version) -> bool {
        let release = Version::new(version.major, version.minor, version.patch);
        self.nomad
            .as_ref()
            .is_none_or(|wanted| wanted.matches(version) || wanted.matches(&release))
    }

    /// Returns why the scenario cannot run on a target, to complete "the scenario ...". `None` if it can.
    pub fn missing_on(&self, target: &dyn Target) -> Option<String> {
        let absent = &self.needs() - target.capabilities();
        if !absent.is_empty() {
            let how_to_enable = absent.iter().find_map(|need| need.how_to_enable());
            return Some(format!(
                "needs {}, which cluster `{}` does not support{}",
                rehearse_nomad::lists::quoted(absent.iter().map(|need| need.word())),
                target.name(),
                how_to_enable.map_or(String::new(), |how| format!(" (to get it: {how})"))
            ));
        }
        if target.engine().simulated
            && let Some(why) = self.not_simulated()
        {
            return Some(why);
        }
        let scale = target.engine().time_scale;
        if let Some(most) = self.max_time_scale
            && scale > most
        {
            return Some(format!(
                "runs at time scale {most} at most; cluster `{}` runs at {scale}",
                target.name()
            ));
        }
        if let Some(wanted) = &self.nomad
            // A version that cannot be parsed is accepted.
            && let Ok(version) = Version::parse(&target.engine().version)
            && !self.runs_on(&version)
        {
            return Some(format!(
                "needs Nomad {wanted}; cluster `{}` runs {version}",
                target.name()
            ));
        }
        self.missing_agents(target)
    }

    fn missing_agents(&self, target: &dyn Target) -> Option<String> {
        if let Some(what) = self.exact_cluster().missing_on(target) {
            return Some(format!("needs a cluster with {what}"));
        }
        let there = target.regions();
        if !self.regions.is_empty() && self.regions != there {
            return Some(format!(
                "needs the regions `{}`; cluster `{}` has `{}` (hint: {})",
                self.regions.join("`, `"),
                target.name(),
                there.join("`, `"),
                UserOption::Region
                    .with(self.regions.join(","))
                    .in_command("up")
            ));
        }
        let servers = agents_per_region(target, Role::Server);
        let clients = agents_per_region(target, Role::Client);
        (servers < self.servers || clients < self.clients).then(|| {
            format!(
                "needs {} servers and {} clients; cluster `{}` has {servers} and \
                 {clients}",
                self.servers,
                self.clients,
                target.name()
            )
        })
    }
}

#[cfg(test)]
mod tests;
