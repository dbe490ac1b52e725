//! A comparison as JSON. Its format is described in `docs/report-schema.json`.

use rehearse_scenario::report::Verdict;
use serde::{Serialize, Serializer};

use super::configured::TimerRow;
use super::outcome::{Area, Comparison, Kind, Note, Row};
use super::runs::{ScenarioRow, SideReport};
use super::side::InventoryOrigin;
use super::soaks::BrokenRule;

/// The version of the format. It is increased when a field is removed or changes its meaning.
const SCHEMA: u32 = 1;

#[derive(Serialize)]
struct Document<'c> {
    verdict: Verdict,
    schema: u32,
    sides: &'c [SideReport],
    scenarios: &'c [ScenarioRow],
    drifts: Vec<Drift>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    expiring: Vec<String>,
    not_compared: Vec<NotCompared>,
    warnings: Vec<String>,
    compared: usize,
    settings: usize,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    timers: &'c [TimerRow],
    #[serde(skip_serializing_if = "Option::is_none")]
    broken_rules: Option<&'c [BrokenRule]>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    inventories: &'c [InventoryOrigin],
}

/// A difference between two sides that is larger than tolerated.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Drift {
    pub area: Area,
    /// What differs, e.g. `leader-failover: leaderless_ms`.
    pub of: String,
    /// The numbers of the two sides, starting at 0.
    pub sides: (usize, usize),
    pub here: String,
    pub there: String,
    /// The size of the difference or the tolerance, if that is useful.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub beyond: Option<String>,
}

/// Something that is neither drift nor known to be the same.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct NotCompared {
    pub of: String,
    pub why: String,
    pub kind: Kind,
}

impl Serialize for Comparison {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let document = Document {
            verdict: self.verdict(),
            schema: SCHEMA,
            sides: &self.sides,
            scenarios: &self.scenarios,
            drifts: self.drifts(),
            expiring: self
                .all(Kind::Expiring)
                .map(|row| self.describe(row))
                .collect(),
            not_compared: self.undecided(),
            warnings: self.warnings(),
            compared: self.compared,
            settings: self.settings,
            timers: &self.timers,
            broken_rules: self.broken_rules.as_deref(),
            inventories: &self.inventories,
        };
        document.serialize(serializer)
    }
}

impl Comparison {
    pub(super) fn drifts(&self) -> Vec<Drift> {
        self.all(Kind::Drift).map(Drift::of).collect()
    }

    pub(super) fn undecided(&self) -> Vec<NotCompared> {
        let mut entries = Vec::new();
        for row in &self.rows {
            let opening = match row.kind {
                Kind::Drift | Kind::Expiring | Kind::Outlier => continue,
                Kind::Accepted => "it is accepted: ",
                Kind::Chance => "it may be chance that ",
                Kind::NotRead => "it was not read ",
                Kind::NotRecorded => "it was not recorded ",
                Kind::Redacted => "it is redacted: ",
                Kind::NotComparable => "it is not comparable: ",
                Kind::Unavailable => "it is the state of the moment",
                Kind::LeftOut => "",
            };
            entries.push(NotCompared {
                of: row.subject(),
                why: format!("{opening}{}", self.explain(row)),
                kind: row.kind,
            });
        }
        entries.sort();
        entries
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        self.all_notes().iter().map(Note::to_string).collect()
    }
}

impl Drift {
    fn of(row: &Row) -> Self {
        let [here, there] = row.values.clone().unwrap_or_default();
        Self {
            area: row.area,
            of: row.subject(),
            sides: (0, row.side),
            here,
            there,
            beyond: row.why.clone(),
        }
    }
}
