//! Compares the configurations that the agents of two sides reported at the start of their runs, and the
//! times that follow from their timers.
//!
//! The sides can have different versions, or one can be simulated. If one side does not report a key, Nomad's
//! default is used, if it is known. Settings that a side ignores, and differences that only depend on the
//! version, are listed as not compared.

mod inventory;
mod live;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::config::{self, Agent, Difference, Setting};
use super::defaults::{host_volume, is_off_if_absent, may_be_defaults};
use super::processes;
use super::runs::Comparison;
use super::side::{Run, Side, is_live};
use super::windows::{self, Span};
use crate::finding::Finding;
use crate::inventory::Details;
use crate::report::{Configuration, Report, Verdict, ranges};
use crate::spec::Role;

/// Settings that reports never contain, with the reason.
const NEVER_IN_REPORTS: &str = "secrets, and the agents' IDs, addresses, paths and hardware";
const WHY_NEVER_IN_REPORTS: &str = "they are expected to differ, so reports do not contain them";
/// The released [`Comparison`] has no field for these two kinds of result, so their texts begin with a mark.
const UNREAD: &str = "it was not read in ";
const OUTLIER: &str = "OUTLIER: ";

/// The time in which something happens, for all sides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimerRow {
    /// What happens.
    pub what: String,
    /// For each side, the shortest and longest time; `None` if it cannot be determined from the
    /// configuration. These are real times, also for clusters with a faster time scale.
    pub spans: Vec<Option<Span>>,
}

/// A result for two sides that does not depend on the scenario.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Mismatch {
    Drift {
        area: &'static str,
        of: String,
        values: [String; 2],
    },
    NotCompared {
        of: String,
        why: String,
    },
    Outlier(String),
}

/// The results for two sides, each with the scenarios to which it applies.
#[derive(Default)]
struct Mismatches {
    mismatches: BTreeMap<Mismatch, BTreeSet<String>>,
    /// The keys and timers that were compared.
    compared: BTreeSet<String>,
    /// The keys whose values from before `--from` were compared.
    restored: BTreeSet<String>,
}

/// The two runs of a scenario that are compared.
struct ReportPair<'a> {
    scenario: &'a str,
    /// The names of the sides.
    sides: [&'a str; 2],
    reports: [&'a Report; 2],
    findings: [&'a [Finding]; 2],
    inventories: [Option<&'a Details>; 2],
    found: &'a mut Mismatches,
}

impl Comparison {
    /// Compares each side's configurations with those of the first side for each scenario. Results that are
    /// the same for all scenarios are reported once.
    pub(super) fn configurations(&mut self, sides: &[Side]) {
        self.timers = timers(sides);
        let mut compared = BTreeSet::new();
        let mut restored = BTreeSet::new();
        for other in 1..sides.len() {
            let mut found = Mismatches::default();
            let labels = [self.label(0), self.label(other)];
            let pairs = pairs(&sides[0], &sides[other]);
            for &(scenario, here, there) in &pairs {
                let mut pair = ReportPair {
                    scenario,
                    sides: [&labels[0], &labels[1]],
                    reports: [&here.report, &there.report],
                    findings: [&here.findings, &there.findings],
                    inventories: [here.inventory.as_ref(), there.inventory.as_ref()],
                    found: &mut found,
                };
                pair.compare();
            }
            compared.append(&mut found.compared);
            restored.append(&mut found.restored);
            self.add_mismatches(found, other, pairs.len());
        }
        self.settings = compared.len();
        if !restored.is_empty() {
            self.warnings.push(format!(
                "CHANGED: `--from` ran with its own values of {}. The live cluster is compared with those of your configuration.",
                Vec::from_iter(restored).join(", ")
            ));
        }
    }

    /// Returns what a side should have, but lacks.
    pub(super) fn unread(&self) -> impl Iterator<Item = &super::NotCompared> {
        self.not_compared
            .iter()
            .filter(|item| item.why.starts_with(UNREAD))
    }

    pub(super) fn outliers(&self) -> usize {
        self.warnings
            .iter()
            .filter(|warning| warning.starts_with(OUTLIER))
            .count()
    }

    fn add_mismatches(&mut self, found: Mismatches, other: usize, scenarios: usize) {
        for (mismatch, affected_scenarios) in found.mismatches {
            // The scenarios are only named if the result does not apply to all.
            let within = if affected_scenarios.len() == scenarios {
                String::new()
            } else {
                let names: Vec<String> = affected_scenarios.into_iter().collect();
                format!(" ({})", names.join(", "))
            };
            match mismatch {
                Mismatch::Drift { area, of, values } => {
                    self.add_drift(area, &(of + &within), other, values);
                }
                Mismatch::Outlier(text) => self.warnings.push(format!("{OUTLIER}{text}{within}.")),
                Mismatch::NotCompared { of, why } => self.add_not_compared(&(of + &within), &why),
            }
        }
    }
}

/// Returns the runs whose clusters are compared: those of each scenario, which may have its own settings. A dry run has
/// no scenario, and is compared with the other side's most usual cluster.
fn pairs<'s>(here: &'s Side, there: &'s Side) -> Vec<(&'s str, &'s Run, &'s Run)> {
    if here.dry_run().or(there.dry_run()).is_some() {
        let [here, there] = [here, there].map(|side| side.dry_run().or_else(|| most_usual(side)));
        return Vec::from_iter(here.zip(there).map(|(here, there)| ("", here, there)));
    }
    let scenarios = here.runs.iter();
    scenarios
        .filter_map(|(name, runs)| Some((name.as_str(), best(runs)?, best(there.runs.get(name)?)?)))
        .collect()
}

fn most_usual(side: &Side) -> Option<&Run> {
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

impl ReportPair<'_> {
    fn add_drift(&mut self, area: &'static str, of: String, values: [String; 2]) {
        self.add(Mismatch::Drift { area, of, values });
    }

    fn add_not_compared(&mut self, of: impl Into<String>, why: impl Into<String>) {
        let (of, why) = (of.into(), why.into());
        self.add(Mismatch::NotCompared { of, why });
    }

    fn add_unread(&mut self, of: &str, side: usize, why: &str) {
        self.add_not_compared(of, format!("{UNREAD}{}: {why}", self.sides[side]));
    }

    fn add(&mut self, mismatch: Mismatch) {
        let scenarios = self.found.mismatches.entry(mismatch).or_default();
        scenarios.insert(self.scenario.to_owned());
    }

    fn compare(&mut self) {
        let [here, there] = self.reports;
        let (Some(own), Some(other)) = (&here.configuration, &there.configuration) else {
            self.report_missing_configuration();
            return;
        };
        self.add_not_compared(NEVER_IN_REPORTS, WHY_NEVER_IN_REPORTS);
        self.compare_agent_counts();
        for (side, configuration) in [own, other].into_iter().enumerate() {
            for unread in &configuration.not_read {
                let of = format!("configuration of `{}`", unread.agent);
                self.add_unread(&of, side, &unread.why);
            }
        }
        self.compare_inventories();
        self.note_outliers_in([own, other]);
        self.report_ignored_settings([own, other]);
        let is_inert = |key: &str| {
            own.agents
                .iter()
                .chain(&other.agents)
                .any(|group| !group.has_effect(key))
        };
        let [mut own, mut other] =
            [own, other].map(|configuration| to_agents(configuration, &is_inert));
        let mut own_names = BTreeMap::new();
        if is_live(here) || is_live(there) {
            for (findings, agents) in self.findings.into_iter().zip([&mut own, &mut other]) {
                self.found
                    .restored
                    .extend(live::restore_originals(findings, agents, &is_inert));
            }
            (other, own_names) = live::matched(&mut own, &other);
        }
        let outcome = config::compare_settings(&own, &other, &|_, _| None);
        for agent in own.iter().chain(&other) {
            if has_role(&own, agent.role) && has_role(&other, agent.role) {
                let keys = agent.settings.iter().map(|setting| setting.key.clone());
                self.found.compared.extend(keys);
            }
        }
        for difference in &outcome.differences {
            let names = difference.agents.iter();
            let names = if is_live(there) {
                let names = names.map(|name| own_names.get(name).unwrap_or(name).as_str());
                live::called(names.collect(), self.findings[1])
            } else if is_live(here) {
                live::called(names.map(String::as_str).collect(), self.findings[0])
            } else {
                ranges(names.map(String::as_str))
            };
            self.add_difference(difference, &names, [&own, &other]);
        }
        self.compare_timers([&own, &other]);
    }

    /// Compares the number of agents, which does not depend on the answers of the agents.
    fn compare_agent_counts(&mut self) {
        let [here, there] = self.reports;
        if here.agents.is_empty() || there.agents.is_empty() {
            return;
        }
        for role in [Role::Server, Role::Client] {
            let counts = self.reports.map(|report| report.agents_of(role).count());
            self.found.compared.insert(format!("{role}s"));
            if counts[0] != counts[1] {
                let values = counts.map(|count| count.to_string());
                self.add_drift("configuration", format!("{role}s"), values);
            }
        }
    }

    fn report_missing_configuration(&mut self) {
        for (side, report) in self.sides.into_iter().zip(self.reports) {
            if report.configuration.is_some() {
                continue;
            }
            let why = match report.verdict {
                Verdict::Skipped => format!("it was skipped in {side}"),
                _ => format!("{UNREAD}{side}: an earlier version of rehearse wrote the report"),
            };
            self.add_not_compared("configuration and timers", why);
        }
    }

    fn report_ignored_settings(&mut self, configurations: [&Configuration; 2]) {
        for (side, configuration) in self.sides.into_iter().zip(configurations) {
            let keys = configuration.agents.iter().flat_map(|group| {
                let keys = group.settings.keys().map(String::as_str);
                keys.filter(|key| !group.has_effect(key))
            });
            let keys: BTreeSet<&str> = keys.collect();
            if !keys.is_empty() {
                let keys: Vec<&str> = keys.into_iter().collect();
                let why = format!(
                    "set, but ignored by the simulator in {side}: {}",
                    keys.join(", ")
                );
                self.add_not_compared("settings", why);
            }
        }
    }

    fn add_difference(&mut self, difference: &Difference, names: &str, agents: [&[Agent]; 2]) {
        let of = format!("{} of {names}", difference.key);
        let raw_values = [&difference.here, &difference.there].map(|side| side.value.as_deref());
        // The simulator reports no volumes.
        if let Some(volume) = host_volume(&difference.key)
            && let Some(lacking) = raw_values.iter().position(Option::is_none)
            && !self.reports[lacking].engine.simulated
        {
            let values = raw_values.map(|value| value.map_or("absent", |_| "present").to_owned());
            self.add_drift(
                "configuration",
                format!("host volume `{volume}` of {names}"),
                values,
            );
            return;
        }
        let values = raw_values.map(display_value);
        let versions = self.reports.map(|report| &report.engine.version);
        let why = match raw_values {
            [Some(here), Some(there)]
                if versions[0] != versions[1] && may_be_defaults(&difference.key, here, there) =>
            {
                "these are the defaults of two versions of Nomad"
            }
            // Clusters on this machine need this for tests. The comparison of configuration files ignores it,
            // too.
            [Some(_), Some(_)]
                if difference.key == "limits.http_max_conns_per_client"
                    && self.reports.map(is_live) != [true; 2] =>
            {
                "on a local cluster, all requests come from one address"
            }
            _ if self.depends_on_target(difference, agents) => {
                "rehearse sets this differently for agents that are plain processes"
            }
            // On two live clusters of one version, somebody has set it on only one.
            [None, _] | [_, None]
                if !is_off_if_absent(&difference.key)
                    && (versions[0] != versions[1] || self.reports.map(is_live) != [true; 2]) =>
            {
                "Nomad's default is unknown"
            }
            _ => {
                self.add_drift("configuration", of, values);
                return;
            }
        };
        let [here, there] = values;
        let [first, second] = self.sides;
        let why = format!("{here} in {first}, {there} in {second}: {why}");
        self.found.compared.remove(&difference.key);
        self.add_not_compared(of, why);
    }

    /// Returns whether all agents with a difference have the values that `rehearse` chooses for their target.
    fn depends_on_target(&self, difference: &Difference, agents: [&[Agent]; 2]) -> bool {
        let mut sides = self.reports.into_iter().zip(agents);
        sides.all(|(report, agents)| {
            difference.agents.iter().all(|name| {
                let agent = agents.iter().find(|agent| agent.name == *name);
                agent.is_some_and(|agent| processes::has_own_value(report, agent, &difference.key))
            })
        })
    }

    fn compare_timers(&mut self, agents: [&[Agent]; 2]) {
        let scales = self.reports.map(|report| report.engine.time_scale);
        if scales[0] != scales[1] {
            let [here, there] = scales;
            let why =
                format!("the sides' timers ran at different time scales ({here} and {there})");
            self.add_not_compared("timers", why);
            return;
        }
        for (what, spans) in windows::predict_for_sides(&agents) {
            match spans[..] {
                [Some(Some(here)), Some(Some(there))] => {
                    self.found.compared.insert(what.to_owned());
                    if here != there {
                        let values = [here, there]
                            .map(|span| span.map(|time| scales[0].exact(time)).to_string());
                        self.add_drift("timers", what.to_owned(), values);
                    }
                }
                [Some(_), Some(_)] => {
                    self.add_not_compared(what, "one of its timers cannot be read")
                }
                _ => {}
            }
        }
    }
}

/// Returns the times that follow from each side's timers, from its first run with a configuration; empty if
/// there is none.
fn timers(sides: &[Side]) -> Vec<TimerRow> {
    let sides = sides.iter().map(|side| {
        let report = side.reports().find(|report| report.configuration.is_some());
        let configuration = report.and_then(|report| report.configuration.as_ref());
        let agents = configuration.map(|configuration| to_agents(configuration, &|_| false));
        let scale = report.map(|report| report.engine.time_scale);
        (agents.unwrap_or_default(), scale.unwrap_or_default())
    });
    let (agents, scales): (Vec<_>, Vec<_>) = sides.unzip();
    let all: Vec<&[Agent]> = agents.iter().map(Vec::as_slice).collect();
    let mut rows = Vec::new();
    for (what, spans) in windows::predict_for_sides(&all) {
        rows.push(TimerRow {
            what: what.to_owned(),
            spans: spans
                .into_iter()
                .zip(&scales)
                .map(|(span, scale)| Some(span.flatten()?.map(|time| scale.exact(time))))
                .collect(),
        });
    }
    rows
}

fn has_role(agents: &[Agent], role: Role) -> bool {
    agents.iter().any(|agent| agent.role == role)
}

fn to_agents(configuration: &Configuration, left_out: &dyn Fn(&str) -> bool) -> Vec<Agent> {
    let mut agents = Vec::new();
    for group in &configuration.agents {
        let kept = group.settings.iter().filter(|(key, _)| !left_out(key));
        let settings = kept.map(|(key, value)| Setting {
            key: key.clone(),
            value: value.clone(),
            place: None,
        });
        agents.extend(group.names.iter().map(|name| Agent {
            name: name.to_string(),
            role: group.role,
            settings: settings.clone().collect(),
        }));
    }
    // Corresponding agents are found by their order, so those of one group must be next to each other.
    agents.sort_by(|agent, other| agent.name.cmp(&other.name));
    agents
}

/// Returns a value without JSON's quotes.
fn display_value(value: Option<&str>) -> String {
    let text = value.map(|value| serde_json::from_str(value).unwrap_or_else(|_| value.to_owned()));
    text.filter(|text: &String| !text.is_empty())
        .unwrap_or_else(|| "not set".to_owned())
}

#[cfg(test)]
mod tests;
