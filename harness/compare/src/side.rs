//! Reads one side of a comparison: the last runs of each scenario at a path, in any of the supported formats.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use rehearse_nomad::inventory::{AgentReport, FILE, FILE_MARK, Inventory, InventoryError};
use rehearse_nomad::measure::quantile;
use rehearse_nomad::target::EngineInfo;
use rehearse_nomad::timeline::{Timeline, TimelineEventKind};
use rehearse_scenario::report::{Report, SCHEMA, Verdict};
use rehearse_scenario::scenario::Scenario;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::last_results::{self, LastResults};

/// The runs and the inventory on one side of a comparison.
#[derive(Clone)]
pub struct ComparisonSide {
    /// Its name, which is its path.
    pub name: String,
    /// The runs by scenario. A scenario can have several runs.
    pub runs: BTreeMap<String, Vec<Run>>,
    /// The inventory that was taken without a run, unless a run is newer.
    pub(super) inventory: Option<InventoryFile>,
}

/// What the last command that was to take an inventory has left.
#[derive(Clone)]
pub(super) enum InventoryFile {
    Written(Box<Inventory>),
    NotWritten,
}

/// A run that was read from files.
#[derive(Clone, Debug)]
pub struct Run {
    pub report: Report,
    /// Its timeline; `None` if there is no such file.
    pub timeline: Option<Timeline>,
}

/// Which cluster an inventory is of, and when it was taken.
#[derive(Clone, Debug, Serialize)]
pub(super) struct InventoryOrigin {
    /// The number of its side, starting at 0.
    pub side: usize,
    pub cluster: String,
    pub started_at: String,
}

/// A side cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum SideError {
    /// A file or folder cannot be read.
    #[error("cannot read `{}`", path.display())]
    Read {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    #[error("`{}` is not the report of a run: line {}, column {}: {source}", path.display(), source.line(), source.column())]
    Json {
        path: PathBuf,
        #[source]
        source: serde_json::Error,
    },
    /// The report was written by a newer version of the program.
    #[error("`{}` has schema {found}; this program reads {SCHEMA}", path.display())]
    Schema {
        path: PathBuf,
        /// The version of its format.
        found: u32,
    },
    /// The file is an inventory, but no valid one.
    #[error(transparent)]
    Inventory(#[from] InventoryError),
    #[error("no report of a run in `{}` (expected `result.json`, or directories that contain one)", path.display())]
    Empty { path: PathBuf },
}

impl ComparisonSide {
    /// Returns a side that has nothing yet.
    pub fn named(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            runs: BTreeMap::new(),
            inventory: None,
        }
    }

    /// Reads the folder of a run, a folder with such folders, a `result.json`, an inventory, or the output of
    /// `rehearse run --format json`.
    pub fn read(path: &Path) -> Result<Self, SideError> {
        let mut side = Self::named(path.display().to_string());
        if path.is_dir() {
            side.add_folder(path)?;
        } else if path.ends_with(FILE) && last_results(&path.with_file_name(""))?.lacks_inventory {
            side.inventory = Some(InventoryFile::NotWritten);
        } else {
            side.add_file(path)?;
        }
        if side.runs.is_empty() && side.inventory.is_none() {
            return Err(SideError::Empty {
                path: path.to_owned(),
            });
        }
        Ok(side)
    }

    fn add_file(&mut self, path: &Path) -> Result<(), SideError> {
        let text = read_text(path)?;
        let text = text.as_str();
        if !is_list(text) && parse_json::<Heading>(path, text)?.scenario == FILE_MARK {
            let inventory = Inventory::parse(&path.display().to_string(), text)?;
            self.inventory = Some(InventoryFile::Written(Box::new(inventory)));
        } else {
            self.add_runs(parse_runs(path, text)?);
        }
        Ok(())
    }

    fn add_folder(&mut self, path: &Path) -> Result<(), SideError> {
        let result = path.join("result.json");
        if result.is_file() {
            return self.add_file(&result);
        }

        let last = last_results(path)?;
        self.add_runs(recorded_runs(path, &last)?);
        self.add_runs(unrecorded_runs(path, &last)?);
        if last.lacks_inventory {
            self.inventory = Some(InventoryFile::NotWritten);
        } else if path.join(FILE).is_file() {
            // An inventory never takes the place of verdicts, but it may know the cluster's newer state.
            let inventory = Inventory::read(&path.join(FILE))?;
            if self
                .reports()
                .all(|run| run.started_at < inventory.taken_at)
            {
                self.inventory = Some(InventoryFile::Written(Box::new(inventory)));
            }
        }
        Ok(())
    }

    pub(super) fn add_runs(&mut self, runs: impl IntoIterator<Item = Run>) {
        for run in runs {
            let same = self.runs.entry(run.report.scenario.clone());
            same.or_default().push(run);
        }
    }

    pub(super) fn written_inventory(&self) -> Option<&Inventory> {
        match self.inventory.as_ref()? {
            InventoryFile::Written(inventory) => Some(inventory),
            InventoryFile::NotWritten => None,
        }
    }

    /// Returns the reports of all runs.
    pub(super) fn reports(&self) -> impl Iterator<Item = &Report> {
        self.runs.values().flatten().map(|run| &run.report)
    }

    /// Returns the engines and architectures of its runs and its inventory in one line.
    pub(super) fn ground(&self) -> String {
        let mut all = BTreeSet::new();
        // A scenario may have been skipped without a cluster.
        for report in self
            .reports()
            .filter(|report| !report.engine.kind.is_empty())
        {
            all.insert(ground(&report.engine_label, &report.agents));
        }
        if let Some(inventory) = self.written_inventory() {
            all.insert(ground(&inventory.engine.label(), &inventory.agents));
        }
        if all.is_empty() {
            return "no cluster".to_owned();
        }
        Vec::from_iter(all).join("; ")
    }

    /// Returns whether any of its clusters was simulated.
    pub(super) fn is_simulated(&self) -> bool {
        let inventory = self.written_inventory();
        inventory.is_some_and(|inventory| inventory.engine.simulated)
            || self.reports().any(|report| report.engine.simulated)
    }

    /// Returns whether any of its agents was emulated.
    pub(super) fn is_emulated(&self) -> bool {
        let inventory = self.written_inventory();
        inventory.is_some_and(|inventory| inventory.agents.iter().any(|agent| agent.emulated))
            || self.reports().any(Report::is_emulated)
    }
}

fn ground(engine: &str, agents: &[AgentReport]) -> String {
    if agents.is_empty() {
        return engine.to_owned();
    }
    format!("{engine}, {}", AgentReport::arch_label(agents))
}

/// Returns the runs of the last command for each scenario.
fn recorded_runs(path: &Path, last: &LastResults) -> Result<Vec<Run>, SideError> {
    let mut runs = Vec::new();
    for (scenario, folders) in &last.scenarios {
        for folder in folders {
            let result = folder
                .as_ref()
                .map(|run| path.join(run).join("result.json"));
            match result.filter(|result| result.is_file()) {
                Some(result) => runs.extend(read_runs(&result)?),
                None => runs.push(Run::without_result(scenario)),
            }
        }
    }
    Ok(runs)
}

fn last_results(folder: &Path) -> Result<LastResults, SideError> {
    LastResults::read(folder).map_err(|source| unreadable(&folder.join(last_results::FILE), source))
}

/// Returns all runs of the scenarios for which it is not known which command came last.
fn unrecorded_runs(path: &Path, last: &LastResults) -> Result<Vec<Run>, SideError> {
    let failed = |source| unreadable(path, source);
    let mut below = BTreeSet::new();
    for entry in std::fs::read_dir(path).map_err(failed)? {
        below.insert(entry.map_err(failed)?.path());
    }
    for recorded in last.scenarios.values().flatten().flatten() {
        below.remove(&path.join(recorded));
    }

    let mut runs = Vec::new();
    for folder in below {
        let result = folder.join("result.json");
        if result.is_file() {
            runs.extend(read_runs(&result)?);
        }
    }
    runs.retain(|run| !last.scenarios.contains_key(&run.report.scenario));
    Ok(runs)
}

/// What tells an inventory from the report of a run, whatever its file is called.
#[derive(Deserialize)]
struct Heading {
    scenario: String,
}

fn is_list(json: &str) -> bool {
    json.trim_start().starts_with('[')
}

fn read_runs(path: &Path) -> Result<Vec<Run>, SideError> {
    parse_runs(path, &read_text(path)?)
}

fn parse_runs(path: &Path, text: &str) -> Result<Vec<Run>, SideError> {
    let is_many = is_list(text);
    let reports: Vec<Report> = if is_many {
        parse_json(path, text)?
    } else {
        vec![parse_json(path, text)?]
    };
    if let Some(newer) = reports.iter().find(|report| report.schema > SCHEMA) {
        return Err(SideError::Schema {
            path: path.to_owned(),
            found: newer.schema,
        });
    }
    let runs = reports.into_iter().map(|report| {
        let folder = if is_many {
            // The directory may have been moved since.
            let name = report
                .evidence
                .as_deref()
                .map(Path::new)
                .and_then(Path::file_name);
            name.map(|name| path.with_file_name(name))
        } else {
            Some(path.with_file_name(""))
        };
        let file = folder.map(|folder| folder.join("timeline.json"));
        let timeline = file
            .filter(|file| file.is_file())
            .map(|file| parse_json(&file, &read_text(&file)?))
            .transpose()?;
        Ok(Run { report, timeline })
    });
    runs.collect()
}

fn read_text(path: &Path) -> Result<String, SideError> {
    rehearse_hcl::encoding::read_json_text(path).map_err(|source| unreadable(path, source))
}

fn unreadable(path: &Path, source: std::io::Error) -> SideError {
    let path = path.to_owned();
    SideError::Read { path, source }
}

fn parse_json<T: DeserializeOwned>(path: &Path, text: &str) -> Result<T, SideError> {
    serde_json::from_str(text).map_err(|source| SideError::Json {
        path: path.to_owned(),
        source,
    })
}

impl Run {
    /// Returns a run that was asked for, and has left nothing.
    fn without_result(scenario: &str) -> Self {
        Self {
            report: Report::not_started(&Scenario::new(scenario, ""), 0, "", None),
            timeline: None,
        }
    }

    pub(super) fn is_scheduler_soak(&self) -> bool {
        !self.report.scheduler.reached.is_empty()
    }

    /// Returns whether the machine was too busy. Only a timeline shows that.
    pub(super) fn was_busy(&self) -> bool {
        self.timeline
            .as_ref()
            .is_some_and(|timeline| timeline.of(TimelineEventKind::Stalled).next().is_some())
    }
}

/// Returns whether the machine was too busy during any of the runs.
pub(super) fn was_busy(runs: &[Run]) -> bool {
    runs.iter().any(Run::was_busy)
}

/// Returns whether the engine is that of a cluster that `rehearse` did not start.
pub(super) fn is_live(engine: &EngineInfo) -> bool {
    matches!(engine.kind.as_str(), "aws" | "nomad")
}

/// Returns the worst verdict of several runs. One that was left out counts only if all were.
pub(super) fn combined_verdict(runs: &[Run]) -> Verdict {
    let are_all_left_out = runs.iter().all(|run| run.report.is_left_out());
    let counted = runs
        .iter()
        .filter(|run| are_all_left_out || !run.report.is_left_out());
    Verdict::combine(counted.map(|run| run.report.verdict))
}

/// Returns the median of a measurement over several runs. If a run has several values with this name, all of them
/// are used.
pub(super) fn median(runs: &[Run], name: &str) -> Option<f64> {
    let measures = runs.iter().flat_map(|run| &run.report.measures);
    let named = measures.filter(|measure| measure.name == name);
    let mut values: Vec<f64> = named.map(|measure| measure.value).collect();
    values.sort_by(f64::total_cmp);
    quantile(&values, 0.5)
}
