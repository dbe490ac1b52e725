//! Compares every key of two inventories, apart from those in `inventory/expected.rs`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{Mismatch, ReportPair, live};
use crate::inventory::expected::{is_of_local_machine, matches_any};
use crate::inventory::flatten::PRESENT;
use crate::inventory::{Details, Settings};
use crate::lists::{first_few, tally};
use crate::parity::side::is_live;
use crate::report::Configuration;
use crate::spec::Role;

const VERSION: &str = "version";
const NOT_SET: &str = "not set";

/// The values of one key on one side, by agent.
type Column<'a> = BTreeMap<&'a str, String>;

fn shown(value: Option<&Value>) -> String {
    match value {
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
        None => NOT_SET.to_owned(),
    }
}

fn agents_of(configuration: &Configuration, role: Role) -> Vec<(&str, &Settings)> {
    let groups = configuration
        .agents
        .iter()
        .filter(|group| group.role == role);
    groups
        .flat_map(|group| {
            group
                .names
                .iter()
                .map(|name| (name.as_str(), &group.settings))
        })
        .collect()
}

fn column<'a>(agents: &[(&'a str, &Settings)], key: &str) -> Column<'a> {
    agents
        .iter()
        .map(|(name, settings)| (*name, shown(settings.get(key))))
        .collect()
}

/// Returns the only agent that differs from at least two others, and their value.
fn outlier<'a>(column: &'a Column<'_>) -> Option<(&'a str, &'a String)> {
    let (usual, _) = tally(column.values())
        .into_iter()
        .find(|(_, count)| *count >= 2 && count + 1 == column.len())?;
    let (name, _) = column.iter().find(|(_, value)| *value != usual)?;
    Some((name, usual))
}

/// Returns the agents whose value the other side does not have, or not as often. The numbers of live agents mean
/// nothing, so agents are not paired by name.
fn surplus<'a>(own: &Column<'a>, other: &Column<'_>) -> Column<'a> {
    let (ours, theirs) = (tally(own.values()), tally(other.values()));
    let mut surplus = own.clone();
    surplus.retain(|name, value| match theirs.get(&*value) {
        None => true,
        Some(count) => {
            own.len() == other.len() && ours[&*value] > *count && other.get(name) != Some(value)
        }
    });
    surplus
}

fn values(column: &Column<'_>) -> String {
    first_few(3, BTreeSet::from_iter(column.values()))
}

/// Returns whether an agent can have a value for a key: its part was read, and it has the driver or volume in question.
fn can_have(settings: &Settings, key: &str, objects: &BTreeSet<&str>) -> bool {
    let mut parents = key.match_indices('.').map(|(at, _)| &key[..at]);
    let part = key.split('.').next().unwrap_or_default();
    parents.all(|parent| !objects.contains(parent) || settings.contains_key(parent))
        && settings
            .range(part.to_owned()..)
            .next()
            .is_some_and(|(first, _)| first.starts_with(part))
}

impl ReportPair<'_> {
    pub(super) fn compare_inventories(&mut self) {
        const OF: &str = "the scheduler, autopilot, drivers, namespaces and node pools";
        let [Some(here), Some(there)] = self.inventories else {
            for side in 0..2 {
                let label = self.sides[side];
                if self.reports[side].engine.simulated {
                    self.add_not_compared(OF, format!("the agents of {label} are simulated"));
                } else if self.inventories[side].is_none() {
                    self.add_unread(OF, side, "an earlier version of rehearse wrote the report");
                }
            }
            return;
        };
        let both: [&Details; 2] = [here, there];
        for (side, details) in both.into_iter().enumerate() {
            for (part, why) in &details.not_read {
                self.add_unread(part, side, why);
            }
            for unread in &details.machines.not_read {
                self.add_unread(&format!("node of `{}`", unread.agent), side, &unread.why);
            }
        }
        let version = |role| {
            let [here, there] =
                both.map(|details| column(&agents_of(&details.machines, role), VERSION));
            let counts = tally(
                here.values()
                    .filter(|version| there.values().any(|other| other == *version)),
            );
            counts
                .into_iter()
                .max_by_key(|(_, count)| *count)
                .map(|(version, _)| version.clone())
        };
        self.compare_keys(
            both.map(|details| vec![("", &details.cluster)]),
            version(Role::Server).as_deref(),
        );
        for role in [Role::Server, Role::Client] {
            self.compare_keys(
                both.map(|details| agents_of(&details.machines, role)),
                version(role).as_deref(),
            );
        }
    }

    /// `version` is the one that both sides run. Another one has other keys and defaults, which are no drift of their own.
    fn compare_keys(&mut self, sides: [Vec<(&str, &Settings)>; 2], version: Option<&str>) {
        let all = sides.iter().flatten().flat_map(|(_, settings)| *settings);
        let objects = BTreeSet::from_iter(
            all.clone()
                .filter(|(_, value)| *value == PRESENT)
                .map(|(key, _)| key.as_str()),
        );
        for key in BTreeSet::from_iter(all.map(|(key, _)| key.as_str())) {
            let has_defaults = matches_any(
                "agent node.Meta.connect node.Attributes node.Drivers.*.Attributes node.CgroupParent",
                key,
            );
            let columns = sides.each_ref().map(|agents| {
                let mut agents = agents.clone();
                agents.retain(|(_, settings)| {
                    let is_same_version = version.is_some()
                        && settings
                            .get(VERSION)
                            .is_none_or(|own| own.as_str() == version);
                    let is_comparable = is_same_version
                        || objects.contains(key)
                        || !has_defaults && settings.contains_key(key);
                    is_comparable && can_have(settings, key, &objects)
                });
                column(&agents, key)
            });
            if columns.iter().all(|column| !column.is_empty()) {
                self.compare_key(key, &columns);
            } else if version.is_none() && has_defaults {
                self.add_not_compared(
                    "the agents' other settings",
                    "the two versions of Nomad have different defaults",
                );
            }
        }
    }

    fn compare_key(&mut self, key: &str, columns: &[Column<'_>; 2]) {
        let live = self.reports.map(is_live);
        if self.is_expected(key, columns) {
            // The local side says nothing about this key, but the live agents can still disagree with each other.
            for side in [0, 1].into_iter().filter(|side| live[*side]) {
                if let Some((agent, usual)) = outlier(&columns[side]) {
                    let mut values = ["not comparable".to_owned(), "not comparable".to_owned()];
                    values[side] = format!("{} (the others: {usual})", columns[side][agent]);
                    self.add_drift("configuration", self.key_of(key, side, vec![agent]), values);
                }
            }
            return;
        }
        self.found.compared.insert(key.to_owned());
        let extra = [
            surplus(&columns[0], &columns[1]),
            surplus(&columns[1], &columns[0]),
        ];
        let named = [0, 1]
            .into_iter()
            .filter(|side| !extra[*side].is_empty())
            .max_by_key(|side| live[*side]);
        match named {
            Some(side) => {
                let values = [0, 1].map(|side| {
                    values(if extra[side].is_empty() {
                        &columns[side]
                    } else {
                        &extra[side]
                    })
                });
                self.add_drift(
                    "configuration",
                    self.key_of(key, side, extra[side].keys().copied().collect()),
                    values,
                );
            }
            None => self.note_common_outlier(key, columns),
        }
    }

    fn is_expected(&self, key: &str, columns: &[Column<'_>; 2]) -> bool {
        // Metadata such as an instance's ID.
        let is_per_node = key.starts_with("node.Meta.")
            && columns
                .iter()
                .any(|column| column.len() > 2 && tally(column.values()).len() == column.len());
        let is_driver = key.starts_with("node.Drivers.");
        is_per_node
            || match self.reports.map(is_live) {
                [true, true] => false,
                // Comparing versions, or processes with containers, is what local clusters are for.
                [false, false] => {
                    is_of_local_machine(key)
                        || is_driver
                        || matches_any("version agent.Version", key)
                }
                [is_first_live, _] => {
                    let local = &columns[usize::from(is_first_live)];
                    is_of_local_machine(key)
                        || is_driver && local.values().all(|value| value == NOT_SET)
                }
            }
    }

    fn key_of(&self, key: &str, side: usize, agents: Vec<&str>) -> String {
        if agents == [""] {
            return key.to_owned();
        }
        format!("{key} of {}", live::called(agents, self.findings[side]))
    }

    /// An agent that differs from its peers on both sides is no drift, but nobody may have meant it.
    fn note_common_outlier(&mut self, key: &str, columns: &[Column<'_>; 2]) {
        if let Some((agent, usual)) = outlier(&columns[1])
            && values(&columns[0]) == values(&columns[1])
        {
            let (of, own) = (self.key_of(key, 1, vec![agent]), &columns[1][agent]);
            self.add(Mismatch::Outlier(format!(
                "{of} is {own}, and {usual} on the others, on both sides"
            )));
        }
    }

    pub(super) fn note_outliers_in(&mut self, configurations: [&Configuration; 2]) {
        for role in [Role::Server, Role::Client] {
            let sides = configurations.map(|configuration| agents_of(configuration, role));
            for key in
                BTreeSet::from_iter(sides[1].iter().flat_map(|(_, settings)| settings.keys()))
            {
                self.note_common_outlier(key, &sides.each_ref().map(|agents| column(agents, key)));
            }
        }
    }
}

#[cfg(test)]
mod tests;
