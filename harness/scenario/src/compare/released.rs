//! Converts between an [`ComparisonOutcome`] and the released [`Comparison`], which is also the JSON format.
//!
//! That type cannot get a field for the kind of a row, so each reason begins with a mark. The marks are read only here,
//! for the released functions that take a `Comparison`. The command and `compare` in tests never go this way.

use super::outcome::{Area, ComparisonOutcome, Kind, Note, OUTLIER, Row};
use super::runs::{Comparison, SCHEMA};
use super::side::InventoryOrigin;
use super::soaks::BrokenRule;
use super::{Drift, NotCompared};
use crate::report::Verdict;

const AREAS: [(Area, &str); 5] = [
    (Area::Verdict, "verdict"),
    (Area::Order, "order"),
    (Area::Measure, "measure"),
    (Area::Configuration, "configuration"),
    (Area::Timers, "timers"),
];

const MARKS: [(Kind, &str); 8] = [
    (Kind::Accepted, "it is accepted: "),
    (Kind::Chance, "it may be chance that "),
    (Kind::NotRead, "it was not read "),
    (Kind::NotRecorded, "it was not recorded "),
    (Kind::Redacted, "it is redacted: "),
    (Kind::NotComparable, "it is not comparable: "),
    (Kind::Unavailable, "it is the state of the moment"),
    (Kind::LeftOut, ""),
];

impl From<&ComparisonOutcome> for Comparison {
    fn from(outcome: &ComparisonOutcome) -> Self {
        let mut not_compared = Vec::new();
        for (kind, mark) in MARKS {
            not_compared.extend(outcome.all(kind).map(|row| NotCompared {
                of: row.subject(),
                why: format!("{mark}{}", outcome.explain(row)),
            }));
        }
        not_compared.sort();
        Self {
            schema: SCHEMA,
            sides: outcome.sides.clone(),
            scenarios: outcome.scenarios.clone(),
            drifts: outcome.all(Kind::Drift).map(to_drift).collect(),
            not_compared,
            warnings: outcome.all_notes().iter().map(Note::to_string).collect(),
            compared: outcome.compared,
            settings: outcome.settings,
            timers: outcome.timers.clone(),
        }
    }
}

fn to_drift(row: &Row) -> Drift {
    let [here, there] = row.values.clone().unwrap_or_default();
    let area = AREAS.iter().find(|(area, _)| *area == row.area);
    Drift {
        area: area.map_or("", |(_, word)| word).to_owned(),
        of: row.subject(),
        sides: (0, row.side),
        here,
        there,
        beyond: row.why.clone(),
        place: None,
    }
}

impl serde::Serialize for ComparisonOutcome {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(serde::Serialize)]
        struct Whole<'o> {
            verdict: Verdict,
            #[serde(flatten)]
            comparison: Comparison,
            #[serde(skip_serializing_if = "Option::is_none")]
            broken_rules: &'o Option<Vec<BrokenRule>>,
            #[serde(skip_serializing_if = "<[_]>::is_empty")]
            inventories: &'o [InventoryOrigin],
        }
        let whole = Whole {
            verdict: self.verdict(),
            comparison: self.into(),
            broken_rules: &self.broken_rules,
            inventories: &self.inventories,
        };
        whole.serialize(serializer)
    }
}

impl From<&Comparison> for ComparisonOutcome {
    fn from(comparison: &Comparison) -> Self {
        let mut outcome = Self {
            sides: comparison.sides.clone(),
            scenarios: comparison.scenarios.clone(),
            timers: comparison.timers.clone(),
            compared: comparison.compared,
            settings: comparison.settings,
            ..Self::default()
        };
        for drift in &comparison.drifts {
            let area = AREAS.iter().find(|(_, word)| *word == drift.area);
            let area = area.map_or(Area::Configuration, |(area, _)| *area);
            let mut row = read_subject(Kind::Drift, area, &drift.of);
            row.why.clone_from(&drift.beyond);
            outcome
                .rows
                .push(row.with_values(drift.sides.1, [drift.here.clone(), drift.there.clone()]));
        }
        for item in &comparison.not_compared {
            let marked = MARKS
                .iter()
                .find_map(|(kind, mark)| Some((*kind, item.why.strip_prefix(mark)?)));
            let (kind, why) = marked.unwrap_or((Kind::LeftOut, &item.why));
            let mut row = read_subject(kind, Area::Measure, &item.of).because(why);
            if kind == Kind::Chance {
                let side =
                    (0..outcome.sides.len()).find(|side| why.starts_with(&outcome.label(*side)));
                row.side = side.unwrap_or_default();
            }
            outcome.rows.push(row);
        }
        for warning in &comparison.warnings {
            match warning.split_once(": ").unwrap_or(("", warning)) {
                (OUTLIER, text) => {
                    outcome
                        .rows
                        .push(Row::new(Kind::Outlier, Area::Configuration, text))
                }
                (title, text) => outcome.notes.push(Note::new(title, text)),
            }
        }
        outcome
    }
}

/// The reverse of [`Row::subject`], as far as the table of results needs it.
fn read_subject(kind: Kind, area: Area, subject: &str) -> Row {
    match (area, subject.split_once(": "), subject.split_once(" (")) {
        (Area::Order | Area::Measure, Some((scenario, name)), _) => {
            Row::new(kind, area, name).in_scenario(scenario)
        }
        (Area::Timers, _, Some((name, scenarios))) => Row {
            only_in: vec![scenarios.trim_end_matches(')').to_owned()],
            ..Row::new(kind, area, name)
        },
        _ => Row::new(kind, area, subject),
    }
}

/// Returns the answer, the sides, the differences, and the measurements next to each other. What was not
/// compared is only counted.
pub fn to_text(comparison: &Comparison) -> String {
    ComparisonOutcome::from(comparison).to_text()
}

/// Like [`to_text`], but also lists the times that follow from the timers, and what was not compared.
pub fn to_detailed_text(comparison: &Comparison) -> String {
    ComparisonOutcome::from(comparison).to_detailed_text()
}

/// Returns the comparison in Markdown for the summary of a build.
pub fn to_markdown(comparison: &Comparison) -> String {
    ComparisonOutcome::from(comparison).to_markdown()
}

/// Returns the comparison as a page.
pub fn to_html(comparison: &Comparison) -> String {
    ComparisonOutcome::from(comparison).to_html()
}
