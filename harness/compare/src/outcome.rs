//! The result of a comparison, as typed rows. The verdict and all outputs are made from them.

use std::collections::BTreeMap;

use serde::Serialize;

use super::configured::TimerRow;
use super::runs::{ScenarioRow, SideReport};
use super::side::InventoryOrigin;
use super::soaks::BrokenRule;
use super::verdict::Gate;

/// The result of comparing the runs and settings of several sides.
#[derive(Clone, Debug, Default)]
pub struct Comparison {
    pub(crate) sides: Vec<SideReport>,
    /// For the sides that have an inventory file.
    pub(super) inventories: Vec<InventoryOrigin>,
    pub(super) scenarios: Vec<ScenarioRow>,
    pub(super) timers: Vec<TimerRow>,
    /// Everything that is not known to be the same.
    pub(super) rows: Vec<Row>,
    pub(super) notes: Vec<Note>,
    /// `None` unless a side has a scheduler soak.
    pub(super) broken_rules: Option<Vec<BrokenRule>>,
    /// How many values of runs were compared.
    pub(super) compared: usize,
    /// How many settings and timers were compared.
    pub(super) settings: usize,
    pub(super) gate: Gate,
    /// Those that the user has given, as for `--tolerance`.
    pub(super) tolerances: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Kind {
    Drift,
    /// A certificate expires soon, or has expired. That fails a comparison, as drift does.
    Expiring,
    /// A difference that a tolerance accepts.
    Accepted,
    /// A difference that may be chance.
    Chance,
    /// An agent differs from all its peers, on both sides.
    Outlier,
    /// Nodes that cannot take work, or machines without an agent. Its name is a part of the answer, and fails nothing.
    Unavailable,
    /// The read has failed.
    NotRead,
    /// It is missing, but a side is simulated or an older report, and so has no whole inventory.
    NotRecorded,
    /// A secret that both sides have.
    Redacted,
    /// A side cannot judge it, e.g. a laptop the kernel of a live machine.
    NotComparable,
    /// Comparing it would mean nothing.
    LeftOut,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Area {
    Verdict,
    Order,
    Measure,
    Configuration,
    Timers,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Row {
    pub kind: Kind,
    pub area: Area,
    /// The side that differs from the first one, or 0.
    pub side: usize,
    /// The agents that have the setting.
    pub machines: Option<String>,
    /// What Nomad and AWS call the first few of them.
    pub hosts: Option<String>,
    /// The scenario of a measurement or an order.
    pub scenario: Option<String>,
    pub name: String,
    /// The scenarios whose clusters have the difference, unless all do.
    pub only_in: Vec<String>,
    pub values: Option<[String; 2]>,
    pub why: Option<String>,
    /// The keys that a tolerance must cover to accept it.
    pub keys: Vec<String>,
}

/// What is important for any conclusion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Note {
    /// One word in capitals.
    pub(super) title: String,
    pub(super) text: String,
}

impl Note {
    pub(super) fn new(title: &str, text: impl Into<String>) -> Self {
        Self {
            title: title.to_owned(),
            text: text.into(),
        }
    }
}

impl std::fmt::Display for Note {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.title, self.text)
    }
}

impl Row {
    pub fn new(kind: Kind, area: Area, name: impl Into<String>) -> Self {
        Self {
            kind,
            area,
            side: 0,
            machines: None,
            hosts: None,
            scenario: None,
            name: name.into(),
            only_in: Vec::new(),
            values: None,
            why: None,
            keys: Vec::new(),
        }
    }

    pub fn in_scenario(mut self, scenario: &str) -> Self {
        self.scenario = Some(scenario.to_owned());
        self
    }

    pub fn with_values(mut self, side: usize, values: [String; 2]) -> Self {
        (self.side, self.values) = (side, Some(values));
        self
    }

    pub fn because(mut self, why: impl Into<String>) -> Self {
        self.why = Some(why.into());
        self
    }

    /// Returns what it is about, e.g. `leader-failover: leaderless_ms`.
    pub fn subject(&self) -> String {
        match (&self.machines, &self.hosts) {
            (Some(machines), Some(hosts)) => {
                self.subject_on(Some(&format!("{machines} ({hosts})")))
            }
            (machines, _) => self.subject_on(machines.as_deref()),
        }
    }

    pub fn subject_on(&self, machines: Option<&str>) -> String {
        let mut subject = match &self.scenario {
            Some(scenario) => format!("{scenario}: {}", self.name),
            None => self.name.clone(),
        };
        if let Some(machines) = machines {
            subject += &format!(" of {machines}");
        }
        if !self.only_in.is_empty() {
            subject += &format!(" ({})", self.only_in.join(", "));
        }
        subject
    }
}

impl Comparison {
    pub(super) fn all(&self, kind: Kind) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(move |row| row.kind == kind)
    }

    pub(super) fn has(&self, kind: Kind) -> bool {
        self.all(kind).next().is_some()
    }

    /// Returns the rows of a kind in groups with the same machines. Those about runs are first, and timers last.
    pub(super) fn by_machines(&self, kind: Kind) -> Vec<Vec<&Row>> {
        let mut groups: BTreeMap<_, Vec<&Row>> = BTreeMap::new();
        for row in self.all(kind) {
            let place = (row.area, &row.machines, &row.hosts);
            groups.entry(place).or_default().push(row);
        }
        groups.into_values().collect()
    }

    /// Returns what a side should have, but lacks.
    pub(super) fn unread(&self) -> impl Iterator<Item = &Row> {
        self.all(Kind::NotRead).chain(self.all(Kind::NotRecorded))
    }

    /// Returns what is neither the same nor different, and needs nobody's attention.
    pub(super) fn not_compared(&self) -> impl Iterator<Item = &Row> {
        let kinds = [Kind::NotComparable, Kind::Redacted, Kind::LeftOut];
        kinds.into_iter().flat_map(|kind| self.all(kind))
    }

    /// Returns the notes, with those about the gate and about outliers.
    pub(super) fn all_notes(&self) -> Vec<Note> {
        let gate = (self.gate == Gate::Verdicts)
            .then(|| Note::new("GATE", "Only the verdicts count, and no other drift."));
        let outliers = self
            .all(Kind::Outlier)
            .map(|row| Note::new("OUTLIER", self.describe(row)));
        gate.into_iter()
            .chain(self.notes.clone())
            .chain(outliers)
            .collect()
    }
}
