//! Reads one side of a comparison: the last runs of each scenario at a path, in any of the supported formats.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use rehearse_nomad::inventory::{FILE, InventoryError, StoredInventory};
use rehearse_nomad::measure::quantile;
use rehearse_nomad::timeline::{Timeline, TimelineEventKind};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::last_results::{self, LastResults};
use crate::inventory::WITHOUT_RUN;
use crate::report::{Report, SCHEMA, Verdict};
use crate::scenario::Scenario;

/// The runs on one side of a comparison.
#[derive(Clone, Debug)]
pub struct ComparisonSide {
    /// Its name, which is its path.
    pub name: String,
    /// The runs by scenario. A scenario can have several runs.
    pub runs: BTreeMap<String, Vec<Run>>,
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
        /// The cause.
        #[source]
        source: std::io::Error,
    },
    /// The file is not a report.
    #[error("`{}` is not the report of a run: line {}, column {}: {source}", path.display(), source.line(), source.column())]
    Json {
        path: PathBuf,
        /// The cause.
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
    /// There is no report.
    #[error("no report of a run in `{}` (expected `result.json`, or directories that contain one)", path.display())]
    Empty { path: PathBuf },
}

impl ComparisonSide {
    /// Reads the folder of a run, a folder with such folders, a `result.json`, or the output of
    /// `rehearse run --format json`.
    pub fn read(path: &Path) -> Result<Self, SideError> {
        let runs = if path.is_dir() {
            read_folder(path)?
        } else if path.ends_with(FILE) && last_results(&path.with_file_name(""))?.lacks_inventory {
            vec![Run::without_result(WITHOUT_RUN)]
        } else {
            read_file(path)?
        };
        if runs.is_empty() {
            return Err(SideError::Empty {
                path: path.to_owned(),
            });
        }
        let mut side = Self {
            name: path.display().to_string(),
            runs: BTreeMap::new(),
        };
        for run in runs {
            let same = side.runs.entry(run.report.scenario.clone());
            same.or_default().push(run);
        }
        Ok(side)
    }

    pub(super) fn dry_run(&self) -> Option<&Run> {
        self.runs.get(WITHOUT_RUN)?.first()
    }

    /// Returns the reports of all runs.
    pub fn reports(&self) -> impl Iterator<Item = &Report> {
        self.runs.values().flatten().map(|run| &run.report)
    }

    /// Returns the engines and architectures of all runs in one line.
    pub fn ground(&self) -> String {
        let all: BTreeSet<String> = self
            .reports()
            // A scenario may have been skipped without a cluster.
            .filter(|report| !report.engine.kind.is_empty())
            .map(|report| match report.arch_label() {
                none if none.is_empty() => report.engine_label.clone(),
                arch => format!("{}, {arch}", report.engine_label),
            })
            .collect();
        if all.is_empty() {
            return "no cluster".to_owned();
        }
        Vec::from_iter(all).join("; ")
    }

    /// Returns whether any of its runs was simulated.
    pub fn is_simulated(&self) -> bool {
        self.reports().any(|report| report.engine.simulated)
    }
}

fn read_folder(path: &Path) -> Result<Vec<Run>, SideError> {
    let result = path.join("result.json");
    if result.is_file() {
        return read_file(&result);
    }

    let last = last_results(path)?;
    let mut runs = Vec::new();
    for (scenario, folders) in &last.scenarios {
        for folder in folders {
            let result = folder
                .as_ref()
                .map(|run| path.join(run).join("result.json"));
            match result.filter(|result| result.is_file()) {
                Some(result) => runs.extend(read_file(&result)?),
                None => runs.push(Run::without_result(scenario)),
            }
        }
    }
    runs.extend(unrecorded_runs(path, &last)?);

    let inventory = path.join(FILE);
    if last.lacks_inventory {
        runs.push(Run::without_result(WITHOUT_RUN));
    } else if inventory.is_file() {
        // An inventory never takes the place of verdicts, but it may know the cluster's newer state.
        let mut newer = read_file(&inventory)?;
        newer.retain(|dry| {
            runs.iter()
                .all(|run| run.report.started_at < dry.report.started_at)
        });
        runs.extend(newer);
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
            runs.extend(read_file(&result)?);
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

fn read_file(path: &Path) -> Result<Vec<Run>, SideError> {
    let text = read_text(path)?;
    let text = text.as_str();
    let is_many = text.trim_start().starts_with('[');
    if !is_many && parse_json::<Heading>(path, text)?.scenario == WITHOUT_RUN {
        let stored = StoredInventory::parse(&path.display().to_string(), text)?;
        return Ok(vec![Run::of_inventory(stored)]);
    }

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
    let timeline_path = path.with_file_name("timeline.json");
    let timeline = if !is_many && timeline_path.is_file() {
        Some(parse_json(&timeline_path, &read_text(&timeline_path)?)?)
    } else {
        None
    };
    let runs = reports.into_iter().map(|report| Run {
        report,
        timeline: timeline.clone(),
    });
    Ok(runs.collect())
}

fn read_text(path: &Path) -> Result<String, SideError> {
    rehearse_hcl::encoding::read_text(path).map_err(|source| unreadable(path, source))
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

    fn of_inventory(stored: StoredInventory) -> Self {
        let empty = Self::without_result(WITHOUT_RUN);
        let report = Report {
            cluster: stored.cluster,
            started_at: stored.started_at,
            engine_label: stored.engine.label(),
            engine: stored.engine,
            agents: stored.agents,
            configuration: Some(stored.configuration),
            not_run: false,
            findings: stored.findings,
            inventory: stored.details,
            ..empty.report
        };
        Self {
            report,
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

/// Returns whether a run was on a cluster that `rehearse` did not start.
pub(super) fn is_live(report: &Report) -> bool {
    matches!(report.engine.kind.as_str(), "aws" | "nomad")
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
