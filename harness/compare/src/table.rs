//! The table of a comparison of runs, with its differences marked. All formats show the same one.

use rehearse_scenario::report::Verdict;
use rehearse_scenario::report::text::format_number;

use super::configured::TimerRow;
use super::known;
use super::outcome::{Area, Comparison, Kind, Row};
use super::runs::{MeasureRow, ScenarioRow};

/// What a cell shows, compared with the first side.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    Drift,
    Known,
    Unsure,
    NotCompared,
}

impl Mark {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Drift => "drift",
            Self::Known => "known",
            Self::Unsure => "unsure",
            Self::NotCompared => "not compared",
        }
    }
}

/// The value of one side.
pub(super) struct Cell {
    pub(super) value: String,
    /// The verdict, if the value is one.
    pub(super) verdict: Option<Verdict>,
    /// Its ratio to the first side's value, e.g. `2.10 times`.
    pub(super) ratio: Option<String>,
    pub(super) mark: Option<Mark>,
}

impl Cell {
    fn new(value: impl Into<String>, mark: Option<Mark>) -> Self {
        Self {
            value: value.into(),
            verdict: None,
            ratio: None,
            mark,
        }
    }
}

/// A row, with a cell for each side.
pub(super) struct TableRow {
    pub(super) name: String,
    /// Whether it is the first row of a scenario, with the verdicts.
    pub(super) is_heading: bool,
    pub(super) cells: Vec<Cell>,
}

/// Returns whether a scenario has a verdict that proves something.
pub(super) fn is_conclusive(verdict: Option<Verdict>) -> bool {
    matches!(verdict, Some(Verdict::Passed | Verdict::Failed))
}

impl Comparison {
    /// Returns the rows of all scenarios.
    pub(super) fn result_rows(&self) -> Vec<TableRow> {
        let mut rows = Vec::new();
        for scenario in &self.scenarios {
            rows.push(self.verdict_row(scenario));
            rows.extend(self.order_row(scenario));
            for measure in &scenario.measures {
                rows.push(self.row(&measure.name, |side| {
                    self.measure_cell(scenario, measure, side)
                }));
            }
        }
        rows
    }

    /// Returns the rows with the times that follow from the timers.
    pub(super) fn timer_rows(&self) -> Vec<TableRow> {
        self.timers
            .iter()
            .map(|timer| self.row(&timer.what, |side| self.timer_cell(timer, side)))
            .collect()
    }

    fn timer_cell(&self, timer: &TimerRow, side: usize) -> Cell {
        let span = timer.spans[side];
        let value = span.map_or_else(|| "not known".to_owned(), |span| span.to_string());
        let mut drifts = self.drifts_of(Area::Timers, side);
        let mark = if span == timer.spans[0] {
            None
        } else if drifts.any(|drift| drift.name == timer.what) {
            Some(Mark::Drift)
        } else {
            Some(Mark::NotCompared)
        };
        Cell::new(value, mark)
    }

    /// Returns the number of known differences.
    pub(super) fn known_differences(&self) -> usize {
        let cells = self.result_rows().into_iter().flat_map(|row| row.cells);
        cells.filter(|cell| cell.mark == Some(Mark::Known)).count()
    }

    fn row(&self, name: &str, cell: impl Fn(usize) -> Cell) -> TableRow {
        TableRow {
            name: name.to_owned(),
            is_heading: false,
            cells: (0..self.sides.len()).map(cell).collect(),
        }
    }

    fn drifts_of(&self, area: Area, side: usize) -> impl Iterator<Item = &Row> {
        self.all(Kind::Drift)
            .filter(move |drift| drift.area == area && drift.side == side)
    }

    fn verdict_row(&self, scenario: &ScenarioRow) -> TableRow {
        let row = self.row(&scenario.scenario, |side| {
            let (first, verdict) = (scenario.verdicts[0], scenario.verdicts[side]);
            let mark = if is_conclusive(first) && is_conclusive(verdict) {
                (first != verdict).then_some(Mark::Drift)
            } else {
                (side > 0).then_some(Mark::NotCompared)
            };
            Cell {
                verdict,
                ..Cell::new(verdict.map_or("not run", Verdict::word), mark)
            }
        });
        TableRow {
            is_heading: true,
            ..row
        }
    }

    /// Returns a row if the order of events differs.
    fn order_row(&self, scenario: &ScenarioRow) -> Option<TableRow> {
        let row = self.row("order of events", |side| {
            let mut drifts = self.drifts_of(Area::Order, side);
            if drifts.any(|drift| drift.scenario.as_ref() == Some(&scenario.scenario)) {
                Cell::new("differs", Some(Mark::Drift))
            } else {
                Cell::new("", None)
            }
        });
        let differs = row.cells.iter().any(|cell| cell.mark.is_some());
        differs.then_some(row)
    }

    fn measure_cell(&self, scenario: &ScenarioRow, row: &MeasureRow, side: usize) -> Cell {
        let Some(value) = row.values[side] else {
            return Cell::new("-", None);
        };
        let is = |kind, side| {
            self.all(kind).any(|own| {
                own.side == side
                    && own.name == row.name
                    && own.scenario.as_ref() == Some(&scenario.scenario)
            })
        };
        let mark = if is(Kind::Drift, side) {
            Some(Mark::Drift)
        } else if is(Kind::Chance, side) {
            Some(Mark::Unsure)
        } else if known::explains(self, row, side) {
            Some(Mark::Known)
        } else if row.ratios[side].is_none() && row.values[0] != Some(value) && is(Kind::LeftOut, 0)
        {
            // Otherwise it would look like a difference that was missed.
            Some(Mark::NotCompared)
        } else {
            None
        };
        Cell {
            ratio: row.ratios[side].and_then(format_ratio),
            ..Cell::new(format_number(value), mark)
        }
    }
}

/// Formats a ratio; `None` if it says nothing that the two values do not.
fn format_ratio(ratio: f64) -> Option<String> {
    match ratio {
        ..=0.0 | 0.995..1.005 => None,
        ..0.1 => Some(format!("1/{:.0}", 1.0 / ratio)),
        _ => Some(format!("{ratio:.2} times")),
    }
}
