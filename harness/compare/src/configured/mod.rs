//! Compares the configurations that the agents of two sides reported at the start of their runs, and the
//! times that follow from their timers.

mod availability;
mod certificates;
mod checksums;
mod cluster;
mod column;
mod entries;
mod inventories;
mod judge;
mod pair;
mod peers;
mod processes;
mod twin;
mod unread;
mod version;

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::lists::first_few;
use rehearse_nomad::time_scale::TimeScale;
use rehearse_scenario::report::Configuration;
use serde::Serialize;

use self::cluster::ComparedCluster;
use self::inventories::Recorded;
use self::pair::Pair;
use super::outcome::{Comparison, Note, Row};
use super::side::{ComparisonSide, is_live};
use super::tolerance::Acceptance;
use super::windows::{self, Span};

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
            let pairs = inventories::pairs(&sides[0], &sides[other]);
            let mut scenarios_by_row: BTreeMap<Row, BTreeSet<&str>> = BTreeMap::new();
            for (scenario, pair) in &pairs {
                for row in self.compare_pair(pair, other, acceptance, &mut keys) {
                    scenarios_by_row.entry(row).or_default().insert(*scenario);
                }
            }
            for (mut row, scenarios) in scenarios_by_row {
                if scenarios.len() < pairs.len() {
                    row.only_in.extend(scenarios.into_iter().map(str::to_owned));
                }
                self.rows.push(row);
            }
        }
        self.check_certificates(sides, acceptance);
        keys.seen.extend(certificates::keys());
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
        &mut self,
        pair: &[Recorded<'_>; 2],
        other: usize,
        acceptance: &Acceptance,
        keys: &mut Keys,
    ) -> Vec<Row> {
        let labels = &[self.label(0), self.label(other)];
        let [Ok(here), Ok(there)] = pair else {
            let sides = pair.iter().zip(labels);
            return sides
                .filter_map(|(side, label)| Some(side.as_ref().err()?.row(label)))
                .collect();
        };
        let origins = [
            twin::origin_against(here, there),
            twin::origin_against(there, here),
        ];
        let originals = origins.map(|origin| Some(origin?.original.unpack()));
        let taken = [&**here, &**there];
        let compared = [0, 1].map(|side| originals[side].as_ref().unwrap_or(taken[side]));

        // Against a plain local cluster, what has really run counts.
        let with_originals = compared.iter().all(|inventory| {
            let mut findings = inventory.findings.iter();
            is_live(&inventory.engine)
                || findings.any(|found| found.kind == RunFindingKind::Original)
        });
        let clusters = &mut compared.map(|side| ComparedCluster::read(side, with_originals));
        for (side, cluster) in clusters.iter_mut().enumerate() {
            keys.restored.extend(cluster.restored.iter().cloned());
            let Some(origin) = origins[side] else {
                continue;
            };
            cluster.take_values_of(taken[side], origin);
            let note = twin::note(origin, &labels[side]);
            if !self.notes.contains(&note) {
                self.notes.push(note);
            }
        }
        peers::share_instances(clusters);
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

/// Returns the times that follow from each side's timers.
fn timers(sides: &[ComparisonSide]) -> Vec<TimerRow> {
    let none = Configuration::default();
    let (configurations, scales): (Vec<_>, Vec<_>) = sides
        .iter()
        .map(|side| timer_settings(side).unwrap_or((&none, TimeScale::default())))
        .unzip();
    let mut rows = Vec::new();
    for (rule, spans) in windows::predict(&configurations) {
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

/// Returns the configuration and the time scale of a side's inventory, or else of its first run that has one.
fn timer_settings(side: &ComparisonSide) -> Option<(&Configuration, TimeScale)> {
    if let Some(inventory) = side.written_inventory() {
        return Some((&inventory.configuration, inventory.engine.time_scale));
    }
    side.reports()
        .find_map(|report| Some((report.configuration.as_ref()?, report.engine.time_scale)))
}

#[cfg(test)]
mod tests;
