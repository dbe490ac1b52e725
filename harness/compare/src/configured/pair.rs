//! Compares two clusters in one pass over their settings.

use std::collections::BTreeMap;

use rehearse_nomad::lists::{first_few, joined};
use rehearse_nomad::setting::expected::{ExpectedDifferenceScope, TABLE};

use super::cluster::{ComparedCluster, SettingSource};
use super::entries::Entries;
use super::judge::{Judge, Judgement};
use super::{EARLIER_VERSION, Keys, peers};
use crate::outcome::{Area, Kind, Row};
use crate::tolerance::Acceptance;
use crate::windows;

pub(super) const NEVER_IN_REPORTS: &str = "the agents' IDs, addresses, paths and hardware";
const BEYOND_MAIN_CONFIG: &str = "the scheduler, autopilot, drivers, namespaces and node pools";

pub(super) struct Pair<'a> {
    pub clusters: &'a [ComparedCluster<'a>; 2],
    pub labels: &'a [String; 2],
    /// The number of the second side.
    pub other: usize,
    pub acceptance: &'a Acceptance,
    pub keys: &'a mut Keys,
    pub rows: Vec<Row>,
}

impl Pair<'_> {
    pub fn compare(mut self) -> Vec<Row> {
        self.list_gaps();
        self.compare_availability();
        self.compare_sizes();
        self.compare_settings();
        self.compare_timers();
        self.rows
    }

    fn add(&mut self, kind: Kind, name: &str, why: impl Into<String>) {
        self.rows
            .push(Row::new(kind, Area::Configuration, name).because(why));
    }

    pub fn has_whole_inventories(&self) -> bool {
        self.clusters
            .iter()
            .all(|cluster| cluster.details().is_some())
    }

    pub fn kind_of_difference(&self, key: &str) -> Kind {
        if self.acceptance.accepts(key) {
            Kind::Accepted
        } else {
            Kind::Drift
        }
    }

    /// Lists the larger parts that cannot be compared.
    fn list_gaps(&mut self) {
        self.add(
            Kind::LeftOut,
            NEVER_IN_REPORTS,
            "they are expected to differ, so reports do not contain them",
        );
        for (cluster, label) in self.clusters.iter().zip(self.labels) {
            let of_original = self.add_twin(cluster, label);
            let label = of_original.as_ref().unwrap_or(label);
            self.add_unread_agents(
                "configuration",
                &cluster.inventory.configuration.not_read,
                cluster,
                label,
            );
            match cluster.details() {
                None if cluster.inventory.engine.simulated => {
                    self.add(
                        Kind::NotComparable,
                        BEYOND_MAIN_CONFIG,
                        format!("the agents of {label} are simulated"),
                    );
                }
                None => self.add(
                    Kind::NotRecorded,
                    BEYOND_MAIN_CONFIG,
                    format!("in {label}: {EARLIER_VERSION}"),
                ),
                Some(_) if !self.has_whole_inventories() => {}
                Some(details) => {
                    self.add_unread_agents("node", &details.machines.not_read, cluster, label);
                    for (part, why) in &details.not_read {
                        self.add_unread_part(part, why, label);
                    }
                    if !details.down.is_empty() {
                        let names = first_few(10, &details.down);
                        self.add(
                            Kind::NotComparable,
                            "nodes that are down",
                            format!("in {label}: {names}"),
                        );
                    }
                }
            }
        }
        if self.has_whole_inventories() && self.clusters[0].is_live != self.clusters[1].is_live {
            // Also what neither side has: all live machines may have lost it.
            for entry in TABLE
                .iter()
                .filter(|entry| entry.scope == ExpectedDifferenceScope::Host)
            {
                self.add(Kind::NotComparable, entry.pattern, entry.why);
            }
        }
    }

    /// Lists what a twin has left out or has not answered. Returns the name of its original's inventory.
    fn add_twin(&mut self, cluster: &ComparedCluster<'_>, label: &str) -> Option<String> {
        let origin = cluster.twin_origin()?;
        for why in &origin.not_copied {
            self.add(Kind::LeftOut, "the twin's own values", why);
        }
        if let Some(unread) = cluster.as_run().configuration.not_read.first() {
            let why = format!("{}: {}", unread.agent, unread.why);
            self.add_unread_part("twin", &why, label);
        }
        Some(format!("`{}`", origin.source))
    }

    fn compare_sizes(&mut self) {
        if self
            .clusters
            .iter()
            .any(|cluster| cluster.agents.iter().all(|agent| agent.role.is_none()))
        {
            return;
        }
        for (key, counts) in peers::sizes(self.clusters) {
            if counts[0] != counts[1] {
                let mut row = Row::new(self.kind_of_difference(&key), Area::Configuration, &key);
                row.keys.push(key.clone());
                self.rows
                    .push(row.with_values(self.other, counts.map(|count| count.to_string())));
            }
            self.keys.seen.insert(key.clone());
            self.keys.compared.insert(key);
        }
    }

    fn compare_settings(&mut self) {
        let clusters = self.clusters;
        let mut settings =
            BTreeMap::from_iter(clusters.iter().flat_map(|cluster| &cluster.settings));
        self.keys.seen.extend(settings.keys().copied().cloned());
        settings.retain(|_, setting| {
            self.has_whole_inventories() || setting.source == SettingSource::MainConfig
        });
        for (cluster, label) in clusters.iter().zip(self.labels) {
            let groups = Vec::from_iter(
                cluster
                    .inventory
                    .configuration
                    .agents
                    .iter()
                    .filter(|group| !group.inert.is_empty()),
            );
            let ignored: BTreeMap<_, _>;
            (settings, ignored) = settings
                .into_iter()
                .partition(|(key, _)| groups.iter().all(|group| group.has_effect(key)));
            if !ignored.is_empty() {
                let why = format!(
                    "set, but ignored by the simulator in {label}: {}",
                    joined(ignored.keys())
                );
                self.add(Kind::NotComparable, "settings", why);
            }
        }
        let groups = peers::groups(clusters);
        let mut entries = Entries::default();
        for (key, setting) in settings {
            let judge = Judge::new(clusters, setting);
            for peers in &groups {
                let judgement = judge.judge(peers);
                if matches!(judgement, Judgement::Same(_) | Judgement::Differs(_)) {
                    self.keys.compared.insert(key.clone());
                }
                match judgement {
                    Judgement::Same(None) | Judgement::Skipped => {}
                    Judgement::Same(Some(_)) if self.acceptance.accepts(key) => {}
                    Judgement::Same(Some(outlier)) => {
                        entries.add(Kind::Outlier, key, outlier, None)
                    }
                    Judgement::Differs(difference) => {
                        let why = peers.lacking.map(|side| {
                            format!("{} has no agent of this pool and class", self.labels[side])
                        });
                        entries.add(self.kind_of_difference(key), key, difference, why);
                    }
                    Judgement::Redacted => self.add(
                        Kind::Redacted,
                        key,
                        "both sides set it, but a secret is not stored",
                    ),
                    Judgement::NotComparable(why, None) => self.add(Kind::NotComparable, key, why),
                    Judgement::NotComparable(why, Some(difference)) => {
                        entries.add(Kind::NotComparable, key, difference, Some(why.to_owned()));
                    }
                }
            }
        }
        self.rows.extend(entries.into_rows(clusters, self.other));
    }

    fn compare_timers(&mut self) {
        let [scale, other_scale] = self
            .clusters
            .each_ref()
            .map(|cluster| cluster.as_run().engine.time_scale);
        if scale != other_scale {
            let why = format!(
                "the sides' timers ran at different time scales ({scale} and {other_scale})"
            );
            return self.add(Kind::LeftOut, "timers", why);
        }
        let configurations = self
            .clusters
            .each_ref()
            .map(|cluster| &cluster.as_run().configuration);
        for (rule, spans) in windows::predict(&configurations) {
            match spans[..] {
                [Some(Some(here)), Some(Some(there))] => {
                    self.keys.compared.insert(rule.what.to_owned());
                    // A time only shows the effect of its settings, so it is drift or accepted with them.
                    let causes = self
                        .rows
                        .iter()
                        .filter(|row| row.keys.iter().any(|key| rule.reads(key)));
                    if here != there
                        && let Some(kind @ (Kind::Drift | Kind::Accepted)) =
                            causes.map(|row| row.kind).min()
                    {
                        let values = [here, there]
                            .map(|span| span.map(|time| scale.exact(time)).to_string());
                        self.rows.push(
                            Row::new(kind, Area::Timers, rule.what).with_values(self.other, values),
                        );
                    }
                }
                [Some(_), Some(_)] => {
                    self.add(Kind::LeftOut, rule.what, "one of its timers cannot be read")
                }
                _ => {}
            }
        }
    }
}
