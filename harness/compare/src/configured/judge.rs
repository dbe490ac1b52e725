//! Judges one setting in one group of peers, by the table of expected differences.

use std::collections::BTreeSet;

use rehearse_nomad::setting::expected::{ExpectedDifference, ExpectedDifferenceScope};
use rehearse_nomad::setting::prefixes;

use super::cluster::{ComparedAgent, ComparedCluster, Reading, Setting, SettingSource};
use super::column::{Columns, Difference, is_unset};
use super::peers::Peers;
use super::processes;
use crate::defaults::{default_of, is_off_if_absent, may_be_defaults};

/// What inventories of the first format lack.
const STORED_LATER: &[&str] = &[
    "client.network_interface",
    "vault*.address",
    "*_identity.file",
];
/// They also lack the users' keys with these names.
const NAMES_STORED_LATER: &[&str] = &[".Hash", ".ID", ".Name"];
/// `--from` changes these so that `raw_exec` runs.
const RAW_EXEC_SWITCHES: &[&str] = &["client.options.driver.", "plugin.raw_exec.config.enabled"];

pub(super) enum Judgement {
    /// With the agent that differs from its peers on both sides.
    Same(Option<Difference>),
    Differs(Difference),
    Redacted,
    NotComparable(&'static str, Option<Difference>),
    /// No agent of a side can have it, or a row about a larger part already says why it is not compared.
    Skipped,
}

pub(super) struct Judge<'a> {
    clusters: &'a [ComparedCluster<'a>; 2],
    setting: &'a Setting,
    key: &'a str,
    expected: Option<&'static ExpectedDifference>,
    /// The value of an agent that does not report it.
    default: Reading,
    /// The key of the namespace, driver or volume that it belongs to.
    object: Option<&'a str>,
}

impl<'a> Judge<'a> {
    pub fn new(clusters: &'a [ComparedCluster<'a>; 2], setting: &'a Setting) -> Self {
        let key = setting.path.name();
        let object = prefixes(key).find(|prefix| {
            let mut parents = clusters
                .iter()
                .filter_map(|cluster| cluster.settings.get(*prefix));
            parents.any(|parent| parent.is_object)
        });
        Self {
            clusters,
            setting,
            key,
            expected: setting.path.expected(),
            default: default_of(key)
                .map_or(Reading::Unset, |value| Reading::of(&setting.path, &value)),
            object: object.filter(|object| *object != key),
        }
    }

    pub fn judge(&'a self, peers: &Peers<'a>) -> Judgement {
        let Some(columns) = self.columns(peers) else {
            return Judgement::Skipped;
        };
        if self.is_missing_in_older_format() {
            return Judgement::NotComparable(
                "an earlier version of rehearse did not store it",
                None,
            );
        }
        let has_unknown = columns.contains(&Reading::Unknown);
        let columns =
            columns.only(|(_, value)| !matches!(value, Reading::Unknown | Reading::NotRead));
        if let Some(judgement) = self.without_local_value(&columns) {
            return judgement;
        }
        let is_redacted = columns.contains(&Reading::Redacted);
        let difference = if is_redacted {
            let readable = columns.subset(|(_, value)| **value != Reading::Redacted);
            columns
                .presence()
                .difference()
                .or_else(|| readable.difference())
        } else {
            columns.difference()
        };
        match difference {
            Some(difference) => self.explain(&columns, difference),
            None if has_unknown => {
                Judgement::NotComparable("`--from` could not find out your value", None)
            }
            None if columns.sides.iter().any(Vec::is_empty) => Judgement::Skipped,
            None if is_redacted => Judgement::Redacted,
            None => Judgement::Same(columns.outlier()),
        }
    }

    /// Returns `None` if none of the agents reports the setting.
    fn columns(&'a self, peers: &Peers<'a>) -> Option<Columns<'a>> {
        let mut sides = [Vec::new(), Vec::new()];
        let mut is_reported = false;
        let has_role = self.role_that_reads_it();
        for ((cluster, agents), cells) in self.clusters.iter().zip(&peers.sides).zip(&mut sides) {
            let own = cluster.settings.get(self.key);
            for agent in agents.iter().filter(|agent| has_role(agent)) {
                let stored = own.and_then(|own| own.values.get(&agent.index));
                is_reported |= stored.is_some();
                let value = match (stored, self.object) {
                    (Some(value), _) => value,
                    _ if !cluster.has_read(self.setting, agent) => &Reading::NotRead,
                    (None, Some(object)) if cluster.text(object, agent.index).is_none() => continue,
                    (None, _) => &self.default,
                };
                cells.push((*agent, value));
            }
        }
        let [here, there] = self.clusters;
        // Older reports do not say which machine a live agent was.
        let have_names = self
            .clusters
            .iter()
            .all(|cluster| !cluster.is_live || cluster.details().is_some());
        let is_placed_by_scheduler = self.setting.path.is_in("node.CSIControllerPlugins");
        is_reported.then_some(Columns {
            sides,
            unknown: peers.unplaced,
            lacking: peers.lacking,
            share_names: here.is_live == there.is_live && have_names && !is_placed_by_scheduler,
            preferred: usize::from(there.is_live || !here.is_live),
        })
    }

    fn role_that_reads_it(&self) -> fn(&ComparedAgent<'_>) -> bool {
        match self.key.split_once('.') {
            Some((_, "enabled")) => |_| true,
            Some(("client" | "node", _)) => |agent| agent.is_client,
            Some(("server", _)) => |agent| agent.is_server,
            _ => |_| true,
        }
    }

    fn is_missing_in_older_format(&self) -> bool {
        let mut older = self
            .clusters
            .iter()
            .filter(|cluster| !cluster.has_latest_format());
        older.any(|cluster| !cluster.settings.contains_key(self.key))
            && (self.setting.path.is_in_any(STORED_LATER)
                || NAMES_STORED_LATER
                    .iter()
                    .any(|name| self.key.ends_with(name)))
    }

    /// Judges the live side alone, if the other side is local and says nothing about the setting.
    fn without_local_value(&self, columns: &Columns<'_>) -> Option<Judgement> {
        let expected = self.expected?;
        let live = self.clusters.iter().position(|cluster| cluster.is_live)?;
        let local = &self.clusters[1 - live];
        let is_silent = match expected.scope {
            _ if local.is_live => false,
            ExpectedDifferenceScope::Host => true,
            ExpectedDifferenceScope::Device
                if !local.has_users_value(self.key) || is_unset(&columns.sides[1 - live]) =>
            {
                return Some(Judgement::NotComparable(expected.why, None));
            }
            ExpectedDifferenceScope::Preset => !local.has_users_value(self.key),
            ExpectedDifferenceScope::Applied => {
                local.original_version.is_some()
                    && self.setting.is_object
                    && is_unset(&columns.sides[1 - live])
            }
            ExpectedDifferenceScope::Installed if self.setting.is_object => {
                let mut changed = local.restored.iter();
                let is_forced = changed.any(|key| {
                    RAW_EXEC_SWITCHES
                        .iter()
                        .any(|switch| key.starts_with(switch))
                });
                is_unset(&columns.sides[1 - live])
                    || is_forced && self.key == "node.Drivers.raw_exec"
            }
            ExpectedDifferenceScope::Installed => {
                let mut unhealthy = columns.sides[live].clone();
                unhealthy.retain(|(_, value)| value.text() == "false");
                return Some(
                    Difference::on_one_side(live, &unhealthy)
                        .map_or(Judgement::Skipped, Judgement::Differs),
                );
            }
            _ => false,
        };
        is_silent.then(|| match columns.disagreement(live) {
            Some(difference) => Judgement::Differs(difference),
            None if expected.scope == ExpectedDifferenceScope::Host => Judgement::Skipped,
            None => Judgement::NotComparable(expected.why, None),
        })
    }

    /// Decides whether a difference is drift, or which part of it is.
    fn explain(&self, columns: &Columns<'_>, difference: Difference) -> Judgement {
        let versions = BTreeSet::from_iter(columns.cells().map(|(agent, _)| &agent.version));
        let (why, unexplained) = match self
            .expected
            .filter(|expected| self.applies(expected.scope, columns))
        {
            Some(expected)
                if matches!(
                    expected.scope,
                    ExpectedDifferenceScope::Unique | ExpectedDifferenceScope::Device
                ) && self.clusters.iter().any(|cluster| cluster.is_live) =>
            {
                let changed = columns.same_machines().difference();
                (
                    expected.why,
                    changed.or_else(|| columns.presence().difference()),
                )
            }
            Some(expected) => (expected.why, None),
            None if self.has_unknown_default(columns) => ("Nomad's default is unknown", None),
            None if versions.len() > 1 && self.depends_on_version(columns) => {
                let mut by_version = versions
                    .iter()
                    .map(|version| columns.subset(|(agent, _)| agent.version == **version));
                (
                    "these may be the defaults of two versions of Nomad",
                    by_version.find_map(|columns| columns.difference()),
                )
            }
            None => return Judgement::Differs(difference),
        };
        unexplained.map_or(
            Judgement::NotComparable(why, Some(difference)),
            Judgement::Differs,
        )
    }

    fn applies(&self, scope: ExpectedDifferenceScope, columns: &Columns<'_>) -> bool {
        let mut live = self.clusters.iter().filter(|cluster| cluster.is_live);
        let mut preset = (0..2).filter(|side| !self.clusters[*side].has_users_value(self.key));
        match scope {
            ExpectedDifferenceScope::Always | ExpectedDifferenceScope::Applied => false,
            ExpectedDifferenceScope::Host
            | ExpectedDifferenceScope::Installed
            | ExpectedDifferenceScope::Chosen => live.next().is_none(),
            ExpectedDifferenceScope::Preset => preset.next().is_some(),
            ExpectedDifferenceScope::Measured => {
                preset.any(|side| is_unset(&columns.sides[1 - side]))
            }
            ExpectedDifferenceScope::Target => {
                let mut sides = self.clusters.iter().zip(&columns.sides);
                preset.next().is_some()
                    && sides.all(|(cluster, cells)| {
                        cells
                            .iter()
                            .all(|cell| processes::has_own_value(cluster, cell, self.key))
                    })
            }
            ExpectedDifferenceScope::Unique => self.differs_on_all_of(3),
            ExpectedDifferenceScope::Device => preset.next().is_some() || self.differs_on_all_of(2),
        }
    }

    /// Returns whether each live machine has its own value, also within a pool and class, and a side has this many.
    fn differs_on_all_of(&self, machines: usize) -> bool {
        let mut has_enough = false;
        for cluster in self.clusters.iter().filter(|cluster| cluster.is_live) {
            let Some(own) = cluster.settings.get(self.key) else {
                continue;
            };
            if !are_distinct(own) {
                return false;
            }
            let placements = BTreeSet::from_iter(
                own.values
                    .keys()
                    .map(|index| &cluster.agents[*index].placement),
            );
            has_enough |= own.values.len() >= machines.max(placements.len() + 1);
        }
        has_enough
    }

    /// Simulated agents and older reports lack keys that the other side reports with their defaults.
    fn has_unknown_default(&self, columns: &Columns<'_>) -> bool {
        if self.setting.is_object {
            // The simulator reports no volumes.
            let mut sides = self.clusters.iter().zip(&columns.sides);
            return sides
                .any(|(cluster, cells)| cluster.inventory.engine.simulated && is_unset(cells));
        }
        self.clusters
            .iter()
            .any(|cluster| cluster.details().is_none())
            && self.clusters.iter().any(|cluster| !cluster.is_live)
            && self.may_be_unreported(columns)
    }

    fn may_be_unreported(&self, columns: &Columns<'_>) -> bool {
        columns.contains(&Reading::Unset)
            && default_of(self.key).is_none()
            && !is_off_if_absent(self.key)
    }

    /// Another version of Nomad has other keys and defaults, which are no drift of their own.
    fn depends_on_version(&self, columns: &Columns<'_>) -> bool {
        let path = &self.setting.path;
        let is_users_own = path.is_free_form()
            || path.is_secret()
            || path.is_in_any(&["client.chroot_env", "namespace"]);
        let mut restored = self
            .clusters
            .iter()
            .filter(|cluster| cluster.restored.contains(self.key));
        // Patch releases add keys, but rarely change a default. On a live cluster, such a change is worth a look.
        let releases = BTreeSet::from_iter(
            columns
                .cells()
                .map(|(agent, _)| prefixes(&agent.version).nth(1)),
        );
        let is_patch = releases.len() == 1 && self.clusters.iter().any(|cluster| cluster.is_live);
        match self.setting.source {
            _ if path.is_in("client.meta.connect") => true,
            _ if is_patch
                && (!columns.contains(&Reading::Unset)
                    || path.is_in("node.Attributes.plugins.cni")) =>
            {
                false
            }
            _ if path.is_in_any(&["*.Attributes", "node.CgroupParent"]) => true,
            _ if is_users_own || self.setting.is_object || self.key == "version" => false,
            SettingSource::OtherConfig if restored.next().is_none() => true,
            _ => {
                self.may_be_unreported(columns)
                    || may_be_defaults(self.key, columns.cells().map(|(_, value)| value.text()))
            }
        }
    }
}

fn are_distinct(setting: &Setting) -> bool {
    // Among thousands of checksums, a few are equal by chance.
    let distinct = BTreeSet::from_iter(setting.values.values()).len();
    distinct + setting.values.len() / 10 >= setting.values.len()
}
