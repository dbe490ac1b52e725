//! The combinations of architecture, Nomad version, engine and scenarios that CI runs, and when.
//! `matrix.hcl` defines them, and this module expands it. CI workflows and laptops use the same
//! expanded list.

pub mod gitlab;
pub mod merge;
mod read;
pub mod run;

use std::collections::BTreeMap;

use rehearse_nomad::spec::Arch;
use semver::Version;
use serde::Serialize;

pub use read::{MatrixError, Problem, read};

/// When CI runs a cell of the test matrix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum CellTrigger {
    /// For every pull request.
    Change,
    /// Once a night.
    Nightly,
}

impl CellTrigger {
    /// All occasions with their names.
    pub(crate) const ALL: [(&'static str, Self); 2] =
        [("change", Self::Change), ("nightly", Self::Nightly)];
}

/// One combination of Nomad program and architecture in the test matrix, which CI runs as one job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct MatrixCell {
    /// Unique name, e.g. `releases-1.8.4-arm64`.
    pub name: String,
    /// When it runs.
    pub when: Vec<CellTrigger>,
    /// `simulator`, `release` or `binary`.
    pub engine: String,
    /// The release's version.
    pub version: Option<Version>,
    /// Architecture of the agents.
    pub arch: Arch,
    /// Whether the agents run under QEMU.
    pub emulated: bool,
    /// Label of the CI runner.
    pub runner: String,
    /// Names of the scenarios.
    pub scenarios: Vec<String>,
    /// Options of `rehearse run`.
    #[serde(skip)]
    pub options: Vec<String>,
    /// Whether the file names its scenarios.
    #[serde(skip)]
    has_names: bool,
    /// Whether the file names its runner.
    #[serde(skip)]
    has_own_runner: bool,
}

/// One block of the file, checked.
pub(crate) struct Group {
    name: String,
    when: Vec<CellTrigger>,
    engine: String,
    versions: Vec<Version>,
    archs: Vec<Arch>,
    emulated: Vec<Arch>,
    options: Vec<String>,
    has_names: bool,
    scenarios: Vec<String>,
}

/// Returns one cell for each combination of version and architecture.
fn expand(group: &Group, runners: Option<&BTreeMap<Arch, String>>) -> Vec<MatrixCell> {
    let of_github = BTreeMap::from([
        (Arch::Amd64, "ubuntu-24.04".to_owned()),
        (Arch::Arm64, "ubuntu-24.04-arm".to_owned()),
    ]);
    // The simulator has no versions: one cell for each architecture.
    let versions: Vec<Option<&Version>> = if group.versions.is_empty() {
        vec![None]
    } else {
        group.versions.iter().map(Some).collect()
    };
    let mut cells = Vec::new();
    for version in versions {
        for &arch in &group.archs {
            let emulated = group.emulated.contains(&arch)
                || runners.is_none() && !of_github.contains_key(&arch);
            let runs_on = if emulated { Arch::Amd64 } else { arch };
            let infix = version.map(|v| format!("-{v}")).unwrap_or_default();
            let options = group.options.iter().map(|option| {
                option
                    .replace("{arch}", &arch.to_string())
                    .replace("{version}", infix.trim_start_matches('-'))
            });
            cells.push(MatrixCell {
                name: format!("{}{infix}-{arch}", group.name),
                when: group.when.clone(),
                engine: group.engine.clone(),
                version: version.cloned(),
                arch,
                emulated,
                runner: runners
                    .unwrap_or(&of_github)
                    .get(&runs_on)
                    .cloned()
                    .unwrap_or_default(),
                scenarios: group.scenarios.clone(),
                options: options.collect(),
                has_names: group.has_names,
                has_own_runner: runners.is_some(),
            });
        }
    }
    cells
}

#[cfg(test)]
mod tests;
