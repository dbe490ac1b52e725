//! The result of a matrix: one table of scenarios by cells, and the comparison of the cells.

use std::collections::BTreeMap;
use std::path::Path;

use rehearse_nomad::escape::{self, html as escaped};
use rehearse_nomad::finding::RunFindingKind;
use rehearse_scenario::files::PAGE;
use rehearse_scenario::report::html::{escaped_with_code, page, tables};
use rehearse_scenario::report::text::details_of_cause;
use rehearse_scenario::report::{Report, Verdict, markdown};
use serde::Serialize;

use super::{Comparison, ComparisonSide, Gate, Tolerances};

#[derive(Serialize)]
pub struct CellReport {
    /// It is also the name of its folder.
    pub name: String,
    pub runs: Vec<Report>,
}

#[derive(Serialize)]
pub struct MatrixReport {
    pub verdict: Verdict,
    cells: Vec<CellReport>,
    comparison: Option<Comparison>,
}

/// A line of the table: its title, and the run of each cell.
type Row<'r> = (String, Vec<Option<&'r Report>>);

impl CellReport {
    fn verdict(&self) -> Verdict {
        Verdict::combine(self.runs.iter().filter_map(Report::counts_as))
    }

    /// Returns whether its agents were real, and whether they were emulated.
    fn kind(&self) -> [String; 2] {
        let Some(run) = self.runs.iter().find(|run| !run.agents.is_empty()) else {
            return ["-".to_owned(), "-".to_owned()];
        };
        let agents = if run.engine.simulated {
            "SIMULATED".to_owned()
        } else {
            format!("Nomad {}", run.engine.version)
        };
        let how = if run.is_emulated() {
            "emulated"
        } else {
            "native"
        };
        [agents, format!("{}, {how}", run.agents[0].arch)]
    }
}

fn result(run: Option<&Report>) -> &'static str {
    run.map_or("-", Report::word)
}

impl MatrixReport {
    /// `sides` are the cells that have run.
    pub fn new(cells: Vec<CellReport>, sides: &[ComparisonSide]) -> Self {
        Self {
            verdict: Verdict::combine(cells.iter().map(CellReport::verdict)),
            comparison: (sides.len() > 1)
                .then(|| Comparison::of(sides, &Tolerances::default(), Gate::All)),
            cells,
        }
    }

    /// Returns the runs of all cells. The label of each engine begins with its cell.
    pub fn all_runs(&self) -> Vec<Report> {
        let mut runs = Vec::new();
        for cell in &self.cells {
            for run in &cell.runs {
                let mut run = run.clone();
                run.engine_label = format!("{}: {}", cell.name, run.engine_label);
                runs.push(run);
            }
        }
        runs
    }

    fn cells_with(&self, verdict: Verdict) -> impl Iterator<Item = &CellReport> {
        let cells = self.cells.iter();
        cells.filter(move |cell| cell.verdict() == verdict)
    }

    fn answer(&self) -> String {
        let mut parts = Vec::new();
        for verdict in [Verdict::Failed, Verdict::Inconclusive, Verdict::Skipped] {
            let cells = self.cells_with(verdict);
            let names: Vec<&str> = cells.map(|cell| cell.name.as_str()).collect();
            if !names.is_empty() {
                parts.push(format!("{verdict}: `{}`", names.join("`, `")));
            }
        }
        let passed = self.cells_with(Verdict::Passed).count();
        parts.push(format!("{passed} of {} cells passed", self.cells.len()));
        match self
            .cells_with(Verdict::Passed)
            .filter(|cell| cell.runs.iter().any(|run| run.engine.simulated))
            .count()
        {
            0 => parts.join("; "),
            simulated => format!("{} ({simulated} SIMULATED)", parts.join("; ")),
        }
    }

    fn head(&self) -> Vec<&str> {
        std::iter::once("")
            .chain(self.cells.iter().map(|cell| cell.name.as_str()))
            .collect()
    }

    fn kind_rows(&self) -> Vec<Vec<String>> {
        let mut rows = vec![vec!["agents".to_owned()], vec!["architecture".to_owned()]];
        for cell in &self.cells {
            for (row, text) in rows.iter_mut().zip(cell.kind()) {
                row.push(text);
            }
        }
        rows
    }

    fn scenario_rows(&self) -> Vec<Row<'_>> {
        let (mut rows, mut positions) = (Vec::<Row<'_>>::new(), BTreeMap::new());
        for (column, cell) in self.cells.iter().enumerate() {
            let mut turns = BTreeMap::<String, usize>::new();
            for run in &cell.runs {
                let turn = turns.entry(run.title()).or_default();
                *turn += 1;
                let position = *positions.entry((run.title(), *turn)).or_insert(rows.len());
                if position == rows.len() {
                    rows.push((run.title(), vec![None; self.cells.len()]));
                }
                rows[position].1[column] = Some(run);
            }
        }
        rows
    }

    fn text_rows(&self) -> Vec<Vec<String>> {
        let mut rows = self.kind_rows();
        for (title, runs) in self.scenario_rows() {
            rows.push(
                std::iter::once(title)
                    .chain(runs.into_iter().map(|run| result(run).to_owned()))
                    .collect(),
            );
        }
        rows
    }

    /// Returns a sentence about each run that counts against its cell. Those that did not start share one.
    fn problems(&self) -> Vec<(String, &Report)> {
        let mut problems = Vec::new();
        for cell in &self.cells {
            for run in &cell.runs {
                let (name, reason) = (&cell.name, run.reason.as_deref().unwrap_or_default());
                let problem = match run.verdict {
                    Verdict::Passed => continue,
                    _ if run.is_left_out() => continue,
                    _ if run.not_run => format!("`{name}`: {reason}"),
                    _ => format!("`{name}`, {}: {reason}", run.title()),
                };
                problems.push((problem, run));
            }
        }
        problems.dedup_by(|later, earlier| later.0 == earlier.0);
        problems
    }

    /// Returns the warnings of the runs, and how much of the user's jobs they have tested.
    fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::new();
        for kinds in [
            &[
                RunFindingKind::Accepted,
                RunFindingKind::Doubt,
                RunFindingKind::Warning,
            ][..],
            &[
                RunFindingKind::Tested,
                RunFindingKind::NoRequests,
                RunFindingKind::OnlyChecks,
            ],
        ] {
            let runs = self.cells.iter().flat_map(|cell| &cell.runs);
            for note in runs.flat_map(|run| run.notes_of(kinds)) {
                if !remarks.contains(&note) {
                    remarks.push(note);
                }
            }
        }
        remarks
    }

    fn compared(&self) -> Option<String> {
        let comparison = self.comparison.as_ref()?;
        Some(format!(
            "Compared with `{}`: {}",
            comparison.sides[0].name,
            comparison.answer()
        ))
    }

    /// Returns the text for a terminal. `table` lays out rows.
    pub fn text(&self, table: fn(&[&str], &[Vec<String>]) -> String) -> String {
        let mut lines = vec![self.answer()];
        for (problem, run) in self.problems() {
            lines.push(format!("  {problem}"));
            lines.extend(details_of_cause(&run.findings));
            lines.extend(run.again.iter().map(|again| format!("    rerun: {again}")));
        }
        lines.extend(self.remarks());
        lines.extend(self.compared());
        format!(
            "{}\n\n{}",
            escape::joined(&lines),
            table(&self.head(), &self.text_rows())
        )
    }

    pub fn markdown(&self) -> String {
        let mut text = format!("### {}\n\n", escape::markdown(&self.answer()));
        text += &markdown::table_row(&self.head());
        text += &format!("{}|\n", "|---".repeat(self.head().len()));
        text.extend(self.text_rows().iter().map(|row| markdown::table_row(row)));
        let problems = self.problems().into_iter().map(|(problem, _)| problem);
        for line in problems.chain(self.remarks()).chain(self.compared()) {
            text += &format!("\n- {}", escape::markdown(&line));
        }
        text + "\n"
    }

    pub fn html(&self) -> String {
        let (verdict, answer) = (self.verdict, self.answer());
        let mut body = format!(
            "<header class=\"hero {verdict}\">\n<p class=\"verdict\">{verdict}</p>\n<h1>{}</h1>\n",
            escaped_with_code(&answer)
        );
        for (problem, _) in self.problems() {
            body += &format!("<p class=\"why\">{}</p>\n", escaped_with_code(&problem));
        }
        for remark in self.remarks() {
            body += &format!("<p class=\"lead\">{}</p>\n", escaped_with_code(&remark));
        }
        body += &format!(
            "</header>\n<section class=\"card matrix\">\n{}</section>\n",
            self.html_table()
        );
        if let Some((comparison, compared)) = self.comparison.as_ref().zip(self.compared()) {
            body += &format!("<h2>{}</h2>\n", escaped_with_code(&compared));
            body += &comparison.sections();
        }
        page(&answer, &body)
    }

    fn html_table(&self) -> String {
        let mut rows = String::new();
        for row in self.kind_rows() {
            let cells: Vec<String> = row.iter().map(|text| escaped(text)).collect();
            rows += &tables::table_row(&cells);
        }
        for (title, runs) in self.scenario_rows() {
            rows += &format!("<tr><td>{}</td>", escaped(&title));
            for (cell, run) in self.cells.iter().zip(runs) {
                let mut html = result(run).to_owned();
                if let Some(folder) =
                    run.and_then(|run| Path::new(run.evidence.as_ref()?).file_name())
                {
                    let address = format!("./{}/{}/{PAGE}", cell.name, folder.display());
                    html = format!("<a href=\"{}\">{html}</a>", escaped(&address));
                }
                rows += &format!(
                    "<td class=\"{}\">{html}</td>",
                    run.map_or(Verdict::Skipped, |run| run.verdict)
                );
            }
            rows += "</tr>\n";
        }
        let head: Vec<String> = self.head().into_iter().map(escaped).collect();
        tables::table(&Vec::from_iter(head.iter().map(String::as_str)), &rows)
    }
}
