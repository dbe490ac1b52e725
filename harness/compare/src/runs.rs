//! Compares the runs of scenarios. Each side is compared with the first one.

use std::collections::BTreeSet;

use rehearse_scenario::report::Verdict;
use rehearse_scenario::report::text::format_number;
use serde::Serialize;

use super::chance::{self, Samples};
use super::outcome::{Area, Comparison, Kind, Note, Row};
use super::side::{
    ComparisonSide, InventoryOrigin, Run, combined_verdict, is_live, median, was_busy,
};
use super::table::is_conclusive;
use super::tolerance::{Tolerance, Tolerances};
use super::verdict::Gate;
use super::{known, order, soaks};

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SideReport {
    /// Its path.
    pub name: String,
    /// The engines and architectures of its runs.
    pub ground: String,
    /// Whether any of its runs was simulated.
    pub simulated: bool,
    /// Whether any of its agents was emulated.
    pub emulated: bool,
}

/// The results of a scenario on all sides.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ScenarioRow {
    /// Its name.
    pub scenario: String,
    /// Its verdict on each side; `None` if it was not run there.
    pub verdicts: Vec<Option<Verdict>>,
    /// Its measurements.
    pub measures: Vec<MeasureRow>,
}

/// A measurement on all sides.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MeasureRow {
    pub name: String,
    /// Its value on each side.
    pub values: Vec<Option<f64>>,
    /// The ratio of each side's value to that of the first side, if they were compared.
    pub ratios: Vec<Option<f64>>,
}

fn side_report(side: &ComparisonSide) -> SideReport {
    SideReport {
        name: side.name.clone(),
        ground: side.ground(),
        simulated: side.is_simulated(),
        emulated: side.is_emulated(),
    }
}

fn inventory_origins(sides: &[ComparisonSide]) -> Vec<InventoryOrigin> {
    let mut origins = Vec::new();
    for (number, side) in sides.iter().enumerate() {
        if let Some(inventory) = side.written_inventory() {
            origins.push(InventoryOrigin {
                side: number,
                cluster: inventory.cluster.clone(),
                started_at: inventory.taken_at.clone(),
            });
        }
    }
    origins
}

impl Comparison {
    /// Compares each side with the first one.
    ///
    /// # Panics
    /// If there is no side.
    pub fn of(sides: &[ComparisonSide], tolerances: &Tolerances, gate: Gate) -> Self {
        let names = BTreeSet::from_iter(sides.iter().flat_map(|side| side.runs.keys()));
        let mut outcome = Self {
            sides: sides.iter().map(side_report).collect(),
            inventories: inventory_origins(sides),
            gate,
            broken_rules: soaks::broken_rules(sides),
            tolerances: tolerances.added(),
            ..Self::default()
        };
        for name in names {
            let runs: Vec<&[Run]> = sides
                .iter()
                .map(|side| side.runs.get(name).map_or(&[][..], Vec::as_slice))
                .collect();
            outcome.compare_scenario(name, &runs, tolerances);
        }
        let measures = sides
            .iter()
            .flat_map(ComparisonSide::reports)
            .flat_map(|report| &report.measures);
        let measures = Vec::from_iter(measures.map(|measure| measure.name.as_str()));
        outcome.compare_clusters(sides, &tolerances.for_settings(&measures));
        // What the first side lacks is found once for each other side.
        let mut seen = BTreeSet::new();
        outcome.rows.retain(|row| seen.insert(row.clone()));
        outcome.add_notes(sides);
        outcome
    }

    fn add_notes(&mut self, sides: &[ComparisonSide]) {
        let simulated = (0..sides.len()).filter(|side| self.sides[*side].simulated);
        let simulated: Vec<String> = simulated.map(|side| self.label(side)).collect();
        if !simulated.is_empty() {
            let text = format!(
                "{} ran on the built-in simulator, whose times are not Nomad's.",
                simulated.join(", ")
            );
            self.notes.push(Note::new("SIMULATED", text));
        }
        if self.known_differences() > 0 {
            self.notes.push(known::warning());
        }
        for (number, side) in sides.iter().enumerate() {
            let busy = side.runs.iter().filter(|(_, runs)| was_busy(runs));
            let busy: Vec<&str> = busy.map(|(name, _)| name.as_str()).collect();
            if !busy.is_empty() {
                let text = format!(
                    "{} ran on a busy machine, so its times may be too long: {}.",
                    self.label(number),
                    busy.join(", ")
                );
                self.notes.push(Note::new("BUSY", text));
            }
        }
        for side in 0..sides.len() {
            self.notes.extend(self.missing_verdicts(side));
        }
        if self.has(Kind::Chance) {
            self.notes.push(chance::warning());
        }
        let emulated = self.sides.iter().any(|side| side.emulated);
        let native = self.sides.iter().any(|side| !side.emulated);
        if emulated && native {
            let text = "values that depend on the speed of the machine are not compared between emulated and native runs.";
            self.notes.push(Note::new("EMULATED", text));
        }
    }

    fn compare_scenario(&mut self, name: &str, runs: &[&[Run]], tolerances: &Tolerances) {
        if runs
            .iter()
            .copied()
            .flatten()
            .all(|run| run.report.is_left_out())
        {
            let row = Row::new(Kind::LeftOut, Area::Verdict, name);
            self.rows.push(row.because("it is left out on all sides"));
            return;
        }

        let mut row = ScenarioRow {
            scenario: name.to_owned(),
            verdicts: runs
                .iter()
                .map(|side| has_run(side).then(|| combined_verdict(side)))
                .collect(),
            measures: measure_rows(runs),
        };
        for other in 1..runs.len() {
            if self.compare_verdicts(name, runs, other) {
                self.compare_orders(name, runs, other);
                for measure in &mut row.measures {
                    self.compare_measure(name, measure, runs, other, tolerances);
                }
            }
        }
        self.scenarios.push(row);
    }

    /// Compares the verdicts. Returns whether the other values can be compared, too.
    fn compare_verdicts(&mut self, name: &str, runs: &[&[Run]], other: usize) -> bool {
        for side in [0, other] {
            if !has_run(runs[side]) {
                let why = format!("it did not run in {}", self.label(side));
                self.rows
                    .push(Row::new(Kind::LeftOut, Area::Verdict, name).because(why));
                return false;
            }
        }
        let (here, there) = (combined_verdict(runs[0]), combined_verdict(runs[other]));
        for (side, verdict) in [(0, here), (other, there)] {
            if matches!(verdict, Verdict::Skipped | Verdict::Inconclusive) {
                let why = format!(
                    "it is {verdict} in {}, which proves nothing",
                    self.label(side)
                );
                self.rows
                    .push(Row::new(Kind::LeftOut, Area::Verdict, name).because(why));
                return false;
            }
        }
        self.compared += 1;
        if here != there {
            let values = [(0, here), (other, there)].map(|(side, verdict)| {
                match runs[side].iter().find_map(|run| run.report.reason.as_ref()) {
                    Some(reason) => format!("{verdict} ({reason})"),
                    None => verdict.to_string(),
                }
            });
            self.rows
                .push(Row::new(Kind::Drift, Area::Verdict, name).with_values(other, values));
            return false;
        }
        true
    }

    fn compare_orders(&mut self, name: &str, runs: &[&[Run]], other: usize) {
        if runs[0].iter().any(Run::is_scheduler_soak) {
            let row = Row::new(Kind::LeftOut, Area::Order, "order of events").in_scenario(name);
            self.rows
                .push(row.because("how far a soak gets, and what it hits, is chance"));
            return;
        }
        if runs[0]
            .iter()
            .chain(runs[other])
            .all(|run| run.timeline.is_none())
        {
            let row = Row::new(Kind::LeftOut, Area::Order, "order of faults").in_scenario(name);
            self.rows.push(row.because("neither side has a timeline"));
        }
        // If there are several runs, use the first one with the same verdict as its side.
        let [own, others] = [runs[0], runs[other]].map(|side| {
            let verdict_of_side = combined_verdict(side);
            let first = side
                .iter()
                .find(|run| run.report.verdict == verdict_of_side);
            order::orders_of(first.unwrap_or(&side[0]))
        });
        for (what, here) in &own {
            let row =
                |kind| Row::new(kind, Area::Order, format!("order of {what}")).in_scenario(name);
            let Some(there) = others.get(what) else {
                self.rows.push(
                    row(Kind::LeftOut).because(format!("{} has no timeline", self.label(other))),
                );
                continue;
            };
            self.compared += 1;
            let Some((here, there)) = order::first_difference(here, there) else {
                continue;
            };
            match order::doubt(what, [runs[0], runs[other]]) {
                Some(doubt) => self.add_chance(row(Kind::Chance), other, [here, there], doubt),
                None => self
                    .rows
                    .push(row(Kind::Drift).with_values(other, [here, there])),
            }
        }
        for what in others.keys().filter(|what| !own.contains_key(*what)) {
            let row =
                |kind| Row::new(kind, Area::Order, format!("order of {what}")).in_scenario(name);
            self.rows
                .push(row(Kind::LeftOut).because(format!("{} has no timeline", self.label(0))));
        }
    }

    fn compare_measure(
        &mut self,
        name: &str,
        measure: &mut MeasureRow,
        runs: &[&[Run]],
        other: usize,
        tolerances: &Tolerances,
    ) {
        let row = |kind| Row::new(kind, Area::Measure, &measure.name).in_scenario(name);
        let (here, there) = match (measure.values[0], measure.values[other]) {
            (Some(here), Some(there)) => (here, there),
            (None, None) => return,
            (here, _) => {
                let absent = self.label(if here.is_none() { 0 } else { other });
                self.rows.push(
                    row(Kind::LeftOut).because(format!("{absent} does not have this measurement")),
                );
                return;
            }
        };
        let mut tolerance = tolerances.of(&measure.name);
        if let Some(why) = why_not_comparable(tolerance, [runs[0], runs[other]]) {
            self.rows.push(row(Kind::LeftOut).because(why));
            return;
        }
        let is_default = !tolerances.was_added_for(&measure.name);
        let has_live_run =
            [0, other].map(|side| runs[side].iter().any(|run| is_live(&run.report.engine)));
        if is_default && chance::is_percentile(&measure.name) && has_live_run[0] != has_live_run[1]
        {
            self.rows.push(
                row(Kind::LeftOut).because("only one side's requests travel to a live cluster"),
            );
            return;
        }
        self.compared += 1;
        measure.ratios[other] = (here != 0.0).then(|| there / here);
        // A side can contain runs of both engines. Then its real runs get no allowance.
        let have_one_engine = [0, other].into_iter().all(|side| {
            let mut engines = runs[side].iter().map(|run| &run.report.engine);
            engines.all(|engine| engine.simulated == self.sides[side].simulated)
        });
        if is_default {
            tolerance = chance::widened(tolerance, &measure.name, [here, there]);
        }
        if is_default && have_one_engine {
            let simulated = [0, other].map(|side| self.sides[side].simulated);
            tolerance = known::widened(tolerance, &measure.name, [here, there], simulated);
        }
        let Some(mut beyond) = tolerance.broken_by(here, there) else {
            return;
        };
        let (low, high) = if here > there { (other, 0) } else { (0, other) };
        let [here, there] = [here, there].map(format_number);
        let samples = Samples {
            name: &measure.name,
            low: runs[low],
            high: runs[high],
        };
        if is_default && let Some(doubt) = samples.doubt(tolerance) {
            self.add_chance(row(Kind::Chance), other, [here, there], &doubt);
            return;
        }
        if chance::is_time(&measure.name) && was_busy(runs[high]) {
            beyond = format!("{beyond}; {} ran on a busy machine", self.label(high));
        }
        let mut drift = row(Kind::Drift).with_values(other, [here, there]);
        drift.keys.push(measure.name.clone());
        self.rows.push(drift.because(beyond));
    }

    fn add_chance(&mut self, row: Row, side: usize, [here, there]: [String; 2], doubt: &str) {
        let why = format!(
            "{} differs: {there} against {here}, but {doubt}",
            self.label(side)
        );
        self.rows.push(Row { side, ..row }.because(why));
    }

    /// Returns a note that names the scenarios without a verdict on a side, if there are any.
    fn missing_verdicts(&self, side: usize) -> Option<Note> {
        let mut missing = Vec::new();
        for row in &self.scenarios {
            let verdict = row.verdicts[side];
            if !is_conclusive(verdict) {
                let word = verdict.map_or("not run", Verdict::word);
                missing.push(format!("{} ({word})", row.scenario));
            }
        }
        let (label, missing) = (
            self.label(side),
            rehearse_nomad::lists::joined_if_any(missing)?,
        );
        let text = format!("{label} has no verdict for {missing}.");
        Some(Note::new("MISSING", text))
    }
}

fn has_run(runs: &[Run]) -> bool {
    runs.iter().any(|run| !run.report.not_run)
}

/// Returns why a measurement of two sides cannot be compared; `None` if it can.
fn why_not_comparable(tolerance: Tolerance, sides: [&[Run]; 2]) -> Option<&'static str> {
    let emulated = sides.map(|runs| runs.iter().any(|run| run.report.is_emulated()));
    let scales = sides.map(|runs| runs.first().map(|run| run.report.engine.time_scale));
    match tolerance {
        Tolerance::Free => {
            Some("it depends on the duration of the run, or `--tolerance` excludes it")
        }
        Tolerance::Ratio { .. } if emulated[0] != emulated[1] => {
            Some("one side is emulated, the other native")
        }
        Tolerance::Ratio { .. } if scales[0] != scales[1] => {
            Some("the sides' timers ran at different time scales")
        }
        Tolerance::Ratio { .. } | Tolerance::Exact => None,
    }
}

fn measure_rows(sides: &[&[Run]]) -> Vec<MeasureRow> {
    let mut rows: Vec<MeasureRow> = Vec::new();
    let runs = sides.iter().copied().flatten();
    for measure in runs.flat_map(|run| &run.report.measures) {
        if rows.iter().all(|row| row.name != measure.name) {
            rows.push(MeasureRow {
                name: measure.name.clone(),
                values: sides
                    .iter()
                    .map(|runs| median(runs, &measure.name))
                    .collect(),
                ratios: vec![None; sides.len()],
            });
        }
    }
    rows
}
