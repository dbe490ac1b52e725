//! Reads the reports of all cells, and judges each against what its cell asks for.

use std::path::Path;

use rehearse_compare::ComparisonSide;
use rehearse_compare::matrix::{CellReport, MatrixReport};
use rehearse_nomad::timeline::TimelineRecorder;
use rehearse_scenario::files;
use rehearse_scenario::report::{self, Report, Verdict};
use rehearse_scenario::scenario::Scenario;
use serde::de::DeserializeOwned;

use super::MatrixCell;
use super::run::{RECEIPT, Receipt};
use crate::failure::Failure;

/// Writes the files about all cells.
pub fn merge(cells: &[MatrixCell], reports: &Path) -> Result<MatrixReport, Failure> {
    let mut of_cells = Vec::new();
    let mut sides = Vec::new();
    for cell in cells {
        let (name, folder) = (cell.name.clone(), cell.folder(reports)?);
        let mut runs = cell
            .read_runs(&folder)
            .unwrap_or_else(|why| cell.not_run(&why));
        let mut side = ComparisonSide::named(&name);
        // The folder may also have the runs of earlier commands.
        for run in &mut runs {
            add_to_comparison(run, &mut side);
        }
        if !side.runs.is_empty() {
            sides.push(side);
        }
        of_cells.push(CellReport { name, runs });
    }
    let matrix = MatrixReport::new(of_cells, &sides);
    let runs = matrix.all_runs();
    for (name, text) in [
        ("results.json", report::to_json(&runs)),
        ("junit.xml", report::junit_suite(&runs)),
        ("summary.md", matrix.markdown()),
        ("index.html", matrix.html()),
    ] {
        files::write_whole(&reports.join(name), &text).map_err(Failure::environment)?;
    }
    Ok(matrix)
}

fn add_to_comparison(run: &mut Report, side: &mut ComparisonSide) {
    let Some(folder) = &run.evidence else { return };
    match ComparisonSide::read(Path::new(folder)) {
        Ok(stored) => {
            for (scenario, runs) in stored.runs {
                side.runs.entry(scenario).or_default().extend(runs);
            }
        }
        Err(error) if run.verdict == Verdict::Passed => {
            run.verdict = Verdict::Inconclusive;
            run.reason = Some(format!("its report is incomplete: {error}"));
        }
        Err(_) => {}
    }
}

fn read_json<T: DeserializeOwned>(path: &Path) -> Result<T, String> {
    let unreadable = |error: &dyn std::error::Error| {
        format!(
            "its report is missing: cannot read `{}`: {error}",
            path.display()
        )
    };
    let text = rehearse_hcl::encoding::read_json_text(path).map_err(|error| unreadable(&error))?;
    serde_json::from_str(&text).map_err(|error| unreadable(&error))
}

impl MatrixCell {
    /// Returns its runs, or why there is no report.
    fn read_runs(&self, folder: &Path) -> Result<Vec<Report>, String> {
        let receipt: Receipt = read_json(&folder.join(RECEIPT))?;
        if receipt.scenarios != self.scenarios {
            return Err("its report is that of other scenarios".to_owned());
        }
        let error = receipt
            .error
            .as_deref()
            .unwrap_or("the command ended early");
        let mut runs: Vec<Report> = match read_json(&folder.join("results.json")) {
            Err(_) if !receipt.has_passed => return Ok(self.not_run(error)),
            runs => runs?,
        };
        for run in &mut runs {
            // The cell may have run on another machine.
            let name = run
                .evidence
                .as_ref()
                .and_then(|path| Path::new(path).file_name());
            run.evidence = name.map(|name| folder.join(name).display().to_string());
            if run.verdict == Verdict::Passed
                && let Some(why) = self.why_other_agents(run)
            {
                (run.verdict, run.reason) = (Verdict::Inconclusive, Some(why));
            }
        }
        let verdict = Verdict::combine(runs.iter().filter_map(Report::counts_as));
        if !receipt.has_passed && verdict == Verdict::Passed {
            runs.extend(self.not_run(error).into_iter().take(1));
        }
        if runs.is_empty() {
            return Err("its report has no runs".to_owned());
        }
        Ok(runs)
    }

    /// Returns why a run does not count for this cell.
    fn why_other_agents(&self, run: &Report) -> Option<String> {
        let is_as_asked = run.engine.simulated == (self.engine == "simulator")
            && run.agents.iter().all(|agent| agent.arch == self.arch)
            && self
                .version
                .iter()
                .all(|version| version.to_string() == run.engine.version);
        (!is_as_asked).then(|| {
            format!(
                "it ran on other agents than the cell names: {}, {}",
                run.engine_label,
                run.arch_label()
            )
        })
    }

    fn not_run(&self, why: &str) -> Vec<Report> {
        let now = TimelineRecorder::new(None).started_at();
        let scenarios = self.scenarios.iter();
        scenarios
            .map(|name| Report::not_started(&Scenario::new(name, ""), 0, &now, Some(why)))
            .collect()
    }
}
