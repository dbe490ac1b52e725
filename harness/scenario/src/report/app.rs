//! The one table with which `rehearse run app` ends.

use super::html::{escaped, escaped_with_code, tables};
use super::text::{details_of_cause, total_line};
use super::{FullReport, Verdict, distinct};
use crate::escape;
use crate::finding::{Finding, Kind, Subject, to_notes};
use crate::scenario::JOB_START;

const HEAD: [&str; 6] = ["job", "fault", "result", "cause", "line", "assumptions"];
/// How many characters of a cause a terminal shows in the table. All of it stands above.
const CAUSE_MAX: usize = 60;

pub struct AppTable<'r> {
    reports: Vec<&'r FullReport>,
    assumptions: Vec<&'r Finding>,
    warnings: Vec<&'r Finding>,
}

impl<'r> AppTable<'r> {
    /// Returns `None` unless these are the runs of `app`.
    pub fn of(reports: impl IntoIterator<Item = &'r FullReport>) -> Option<Self> {
        let reports: Vec<_> = reports
            .into_iter()
            .filter(|report| !report.not_run)
            .collect();
        let is_app = reports
            .iter()
            .any(|report| report.scenario == JOB_START && !report.jobs().is_empty());
        is_app.then(|| Self {
            assumptions: distinct(Kind::Assumed, reports.clone()),
            warnings: [Kind::Doubt, Kind::Warning]
                .map(|kind| distinct(kind, reports.clone()))
                .concat(),
            reports,
        })
    }

    /// Returns the names of the jobs.
    pub(super) fn jobs(&self) -> &str {
        let jobs = self.reports[0].all(Kind::Jobs).next();
        jobs.map_or("", |jobs| &jobs.text)
    }

    fn row(&self, report: &FullReport) -> Vec<String> {
        let jobs = report.jobs();
        let mut numbers = Vec::new();
        for (index, assumption) in self.assumptions.iter().enumerate() {
            if jobs.iter().any(|job| assumption.subjects.contains(job)) {
                numbers.push(format!("[{}]", index + 1));
            }
        }
        let line = report.all(Kind::Line).find_map(|line| line.places.first());
        vec![
            match jobs {
                [] => String::new(),
                [Subject::Job(job)] => job.clone(),
                _ => "all".to_owned(),
            },
            report.scenario.clone(),
            report.verdict.to_string(),
            report.reason.clone().unwrap_or_default(),
            line.map(ToString::to_string).unwrap_or_default(),
            numbers.join(" "),
        ]
    }

    /// Returns the text for a terminal. `all` includes the runs that did not start, and `table` lays out rows.
    pub fn text(&self, all: &[FullReport], table: fn(&[&str], &[Vec<String>]) -> String) -> String {
        let (mut lines, mut rows) = (Vec::new(), Vec::new());
        for report in &self.reports {
            if let Some(reason) = &report.reason {
                lines.push(format!("{}: {}: {reason}", report.verdict, report.title()));
                lines.extend(details_of_cause(&report.findings));
                lines.extend(
                    report
                        .again
                        .iter()
                        .filter(|_| report.verdict > Verdict::Skipped)
                        .map(|again| format!("    rerun: {again}")),
                );
            }
            let mut row = self.row(report);
            if let Some((end, _)) = row[3].char_indices().nth(CAUSE_MAX) {
                row[3].replace_range(end.., "...");
            }
            rows.push(row);
        }
        lines.extend(self.warnings.iter().map(ToString::to_string));
        for (index, assumption) in self.assumptions.iter().enumerate() {
            lines.push(format!("[{}] {assumption}", index + 1));
        }
        // The start runs all tasks, and the other runs send the requests.
        let mut tested = self.reports.iter().filter(|run| run.tested().is_some());
        if let Some(tasks) = distinct(Kind::Tested, self.reports.clone()).first()
            && let Some(last) = tested.next_back()
        {
            let engine = &self.reports[0].engine_label;
            let tasks = Kind::Tested.with(format!("on {engine}, {}", tasks.text));
            let requests = last.all(Kind::NoRequests).chain(last.all(Kind::OnlyChecks));
            lines.extend(to_notes([&tasks].into_iter().chain(requests)));
        }
        format!(
            "{}\n\n{}\n{}",
            escape::joined(&lines),
            table(&HEAD, &rows),
            total_line(all)
        )
    }

    pub(super) fn markdown(&self) -> String {
        let mut text = format!("| {} |\n{}|\n", HEAD.join(" | "), "|---".repeat(HEAD.len()));
        for report in &self.reports {
            text += &format!(
                "| {} |\n",
                Vec::from_iter(self.row(report).iter().map(|cell| escape::markdown(cell)))
                    .join(" | ")
            );
        }
        for (index, assumption) in self.assumptions.iter().enumerate() {
            text += &format!("\n{}. {}", index + 1, escape::markdown(&assumption.text));
        }
        text + "\n\n"
    }

    /// `runs` has the address of the page of each run.
    pub(super) fn html(&self, runs: &[(&FullReport, Option<String>)]) -> String {
        let mut rows = String::new();
        for (report, address) in runs.iter().filter(|(report, _)| !report.not_run) {
            let mut cells: Vec<_> = self
                .row(report)
                .iter()
                .map(|cell| escaped_with_code(cell))
                .collect();
            if let Some(address) = address {
                cells[1] = format!("<a href=\"{}\">{}</a>", escaped(address), cells[1]);
            }
            rows += &format!(
                "<tr class=\"app {}\"><td>{}</td></tr>\n",
                report.verdict,
                cells.join("</td><td>")
            );
        }
        let mut html = tables::section(
            &format!("Your jobs on {}", escaped(&self.reports[0].engine_label)),
            &tables::table(&HEAD, &rows),
        );
        for (title, findings) in [
            ("Assumptions", &self.assumptions),
            ("Warnings", &self.warnings),
        ] {
            let items: String = findings
                .iter()
                .map(|finding| format!("<li>{}</li>\n", escaped_with_code(&finding.text)))
                .collect();
            if !items.is_empty() {
                html += &tables::section(title, &format!("<ol>\n{items}</ol>\n"));
            }
        }
        html
    }
}
