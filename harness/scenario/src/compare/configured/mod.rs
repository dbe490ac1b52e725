//! Compares the configurations that the agents of two sides reported at the start of their runs, and the
//! times that follow from their timers.

mod availability;
mod checksums;
mod cluster;
mod column;
mod entries;
mod judge;
mod pair;
mod peers;
mod processes;
mod unread;
mod version;

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::finding;
use rehearse_nomad::spec::Role;
use serde::Serialize;

use self::cluster::ComparedCluster;
pub(super) use self::cluster::{BLOCKS, Reading};
use self::pair::Pair;
use super::config::{ComparedAgentConfig, ComparedSetting};
use super::outcome::{Area, Comparison, Kind, Note, Row};
use super::side::{ComparisonSide, Run, is_live};
use super::tolerance::Acceptance;
use super::windows::{self, Span};
use crate::inventory::WITHOUT_RUN;
use crate::lists::first_few;
use crate::report::{Configuration, Verdict};

const EARLIER_VERSION: &str = "an earlier version of rehearse wrote the report";

/// The time in which something happens, for all sides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TimerRow {
    /// What happens.
    pub what: String,
    /// For each side, the shortest and longest time; `None` if it cannot be determined from the
    /// configuration. These are real times, also for clusters with a faster time scale.
    pub spans: Vec<Option<Span>>,
}

/// The keys of all clusters.
#[derive(Default)]
struct Keys {
    seen: BTreeSet<String>,
    /// Also has the timers.
    compared: BTreeSet<String>,
    /// Those with their values from before `--from`.
    restored: BTreeSet<String>,
}

impl Comparison {
    /// Compares each side's clusters with those of the first side.
    pub(super) fn compare_clusters(&mut self, sides: &[ComparisonSide], acceptance: &Acceptance) {
        self.timers = timers(sides);
        let mut keys = Keys::default();
        for other in 1..sides.len() {
            let pairs = pairs(&sides[0], &sides[other]);
            let mut scenarios_by_row: BTreeMap<Row, BTreeSet<&str>> = BTreeMap::new();
            for &(scenario, here, there) in &pairs {
                for row in self.compare_pair([here, there], other, acceptance, &mut keys) {
                    scenarios_by_row.entry(row).or_default().insert(scenario);
                }
            }
            for (mut row, scenarios) in scenarios_by_row {
                if scenarios.len() < pairs.len() {
                    row.only_in.extend(scenarios.into_iter().map(str::to_owned));
                }
                self.rows.push(row);
            }
        }
        self.settings = keys.compared.len();
        if !keys.restored.is_empty() {
            let keys = first_few(8, keys.restored);
            let text = format!(
                "`--from` ran with its own values of {keys}. Those of your configuration are compared."
            );
            self.notes.push(Note::new("CHANGED", text));
        }
        self.notes.extend(acceptance.warnings(&keys.seen));
    }

    fn compare_pair(
        &self,
        runs: [&Run; 2],
        other: usize,
        acceptance: &Acceptance,
        keys: &mut Keys,
    ) -> Vec<Row> {
        let labels = &[self.label(0), self.label(other)];
        // Against a plain local cluster, what has really run counts.
        let with_originals = runs.iter().all(|run| {
            is_live(&run.report)
                || run
                    .report
                    .findings
                    .iter()
                    .any(|found| found.kind == finding::RunFindingKind::Original)
        });
        let [Some(here), Some(there)] = runs.map(|run| ComparedCluster::read(run, with_originals))
        else {
            return runs
                .into_iter()
                .zip(labels)
                .filter_map(|(run, label)| missing_configuration(run, label))
                .collect();
        };
        keys.restored
            .extend(here.restored.union(&there.restored).cloned());
        let clusters = &mut [here, there];
        checksums::resolve(clusters);
        version::restore(clusters);
        Pair {
            clusters,
            labels,
            other,
            acceptance,
            keys,
            rows: Vec::new(),
        }
        .compare()
    }
}

fn missing_configuration(run: &Run, label: &str) -> Option<Row> {
    let (kind, why) = match (&run.report.configuration, run.report.verdict) {
        (Some(_), _) => return None,
        _ if run.report.scenario == WITHOUT_RUN => (
            Kind::NotRead,
            format!("in {label}: the last command that was to take an inventory has written none"),
        ),
        _ if run.report.not_run => (Kind::LeftOut, format!("it did not run in {label}")),
        (None, Verdict::Skipped) => (Kind::LeftOut, format!("it was skipped in {label}")),
        (None, _) => (Kind::NotRecorded, format!("in {label}: {EARLIER_VERSION}")),
    };
    Some(Row::new(kind, Area::Configuration, "configuration and timers").because(why))
}

/// Returns the runs whose clusters are compared: those of each scenario, which may have its own settings. A dry run has
/// no scenario, and is compared with the other side's most usual cluster.
fn pairs<'s>(
    here: &'s ComparisonSide,
    there: &'s ComparisonSide,
) -> Vec<(&'s str, &'s Run, &'s Run)> {
    if here.dry_run().or(there.dry_run()).is_some() {
        let [here, there] = [here, there].map(|side| side.dry_run().or_else(|| most_usual(side)));
        return Vec::from_iter(here.zip(there).map(|(here, there)| ("", here, there)));
    }
    let scenarios = here.runs.iter();
    scenarios
        .filter_map(|(name, runs)| Some((name.as_str(), best(runs)?, best(there.runs.get(name)?)?)))
        .collect()
}

fn most_usual(side: &ComparisonSide) -> Option<&Run> {
    let runs = side.runs.values().filter_map(|runs| best(runs));
    runs.clone().max_by_key(|run| {
        let own = &run.report.configuration;
        (
            own.is_some(),
            runs.clone()
                .filter(|other| other.report.configuration == *own)
                .count(),
        )
    })
}

/// Returns the newest run with a configuration, or else the newest one.
fn best(runs: &[Run]) -> Option<&Run> {
    runs.iter()
        .max_by_key(|run| (run.report.configuration.is_some(), &run.report.started_at))
}

/// Returns the times that follow from each side's timers, from its first run with a configuration; empty if
/// there is none.
fn timers(sides: &[ComparisonSide]) -> Vec<TimerRow> {
    let sides = sides.iter().map(|side| {
        let report = side.reports().find(|report| report.configuration.is_some());
        let configuration = report.and_then(|report| report.configuration.as_ref());
        let agents = configuration.map(first_agents);
        let scale = report.map(|report| report.engine.time_scale);
        (agents.unwrap_or_default(), scale.unwrap_or_default())
    });
    let (agents, scales): (Vec<_>, Vec<_>) = sides.unzip();
    let all: Vec<&[ComparedAgentConfig]> = agents.iter().map(Vec::as_slice).collect();
    let mut rows = Vec::new();
    for (rule, spans) in windows::predict_for_sides(&all) {
        rows.push(TimerRow {
            what: rule.what.to_owned(),
            spans: spans
                .into_iter()
                .zip(&scales)
                .map(|(span, scale)| Some(span.flatten()?.map(|time| scale.exact(time))))
                .collect(),
        });
    }
    rows
}

/// Returns the first agent of each role, whose timers stand for all.
fn first_agents(configuration: &Configuration) -> Vec<ComparedAgentConfig> {
    let mut agents = Vec::new();
    for role in [Role::Server, Role::Client] {
        if let Some(group) = configuration.agents.iter().find(|group| group.role == role) {
            let settings = group.settings.clone().into_iter();
            agents.push(ComparedAgentConfig {
                name: String::new(),
                role,
                settings: settings
                    .map(|(key, value)| ComparedSetting {
                        key,
                        value,
                        place: None,
                    })
                    .collect(),
            });
        }
    }
    agents
}

#[cfg(test)]
mod tests;
