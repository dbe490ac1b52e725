//! The result of `rehearse run app`: one row for each job, and then what to change.

use super::html::{escaped, escaped_with_code, tables};
use super::text::{details_of_job, total_line};
use super::{FullReport, Verdict, assumptions, distinct};
use crate::adapt::STAND_INS;
use crate::escape;
use crate::finding::{Finding, Kind, to_notes};
use crate::plural::counted;
use crate::scenario::JOB_START;

const HEAD: [&str; 4] = ["job", "result", "runs", "details"];

pub struct AppTable<'r> {
    reports: Vec<&'r FullReport>,
    rows: Vec<Row<'r>>,
    assumptions: Vec<&'r Finding>,
    /// All else that the user should read.
    remarks: Vec<String>,
}

struct Row<'r> {
    job: &'r str,
    verdict: Verdict,
    /// The runs that it has passed, or else the one that it has not.
    runs: Vec<&'r FullReport>,
    cause: Option<&'r Finding>,
    details: String,
}

impl<'r> Row<'r> {
    fn of(job: &'r str, reports: &[&'r FullReport]) -> Self {
        let mut runs = reports.to_vec();
        runs.retain(|run| {
            (run.not_run || run.verdict != Verdict::Skipped)
                && (run.jobs().contains(&job) || run.cause_in(job).is_some())
        });
        let open = runs.iter().copied().filter(|run| !run.has_passed(job));
        let Some(run) = open.min_by_key(|run| (run.cause_in(job).is_none(), run.not_run)) else {
            let verdict = if runs.is_empty() {
                Verdict::Skipped
            } else {
                Verdict::Passed
            };
            return Self {
                job,
                verdict,
                details: limits_of_pass(job, &runs),
                runs,
                cause: None,
            };
        };
        let of_run = run
            .all(Kind::Cause)
            .find(|cause| !run.not_run && run.jobs() == [job] && cause.jobs().next().is_none());
        let cause = run.cause_in(job).or(of_run);
        let was_cut = !run.blames_job();
        let verdict = match cause.map(|cause| cause.kind) {
            None | Some(Kind::Doubt) => Verdict::Inconclusive,
            Some(Kind::Problem) if was_cut => Verdict::Failed,
            Some(_) => run.verdict,
        };
        let details = match cause {
            Some(cause) => cause
                .places
                .first()
                .map(ToString::to_string)
                .unwrap_or_default(),
            None if run.not_run => "not run".to_owned(),
            None => "the run ended for another reason".to_owned(),
        };
        Self {
            job,
            verdict,
            runs: vec![run],
            cause,
            details,
        }
    }

    fn cells(&self, with_cause: bool) -> Vec<String> {
        let mut runs = Vec::from_iter(self.runs.iter().map(|run| short_name(run)));
        runs.dedup();
        let details = self
            .cause
            .filter(|_| with_cause)
            .map_or(&self.details, |cause| &cause.text);
        vec![
            self.job.to_owned(),
            self.verdict.to_string(),
            runs.join(", "),
            details.clone(),
        ]
    }

    /// Returns what stands below its cause.
    fn evidence(&self) -> Vec<String> {
        let (Some(cause), [run]) = (self.cause, &self.runs[..]) else {
            return Vec::new();
        };
        let mut lines = details_of_job(&run.findings, Some(self.job));
        let others = run
            .all(Kind::Problem)
            .filter(|other| *other != cause && other.jobs().all(|job| job == self.job));
        lines.extend(others.map(|other| format!("    {other}")));
        lines
    }
}

fn short_name(run: &FullReport) -> &str {
    let name = &run.scenario;
    ["job-", "node-", "leader-"]
        .iter()
        .find_map(|start| name.strip_prefix(start))
        .unwrap_or(name)
}

/// Returns what a reader must know about a job that has passed. The pause of a stand-in would mean nothing.
fn limits_of_pass(job: &str, runs: &[&FullReport]) -> String {
    let own = |kind| {
        distinct(kind, runs.to_vec())
            .into_iter()
            .filter(|finding| finding.is_about(job))
    };
    let stand_ins =
        own(Kind::Assumed).filter(|finding| assumptions::topic(finding) == Some(STAND_INS));
    let limit = match stand_ins.count() {
        0 => own(Kind::Pause).next().map(|pause| pause.text.clone()),
        count => Some(format!("with {}", counted(count, "stand-in"))),
    };
    let warned = own(Kind::Warning)
        .next()
        .map(|_| "see the warnings".to_owned());
    Vec::from_iter(limit.into_iter().chain(warned)).join("; ")
}

impl<'r> AppTable<'r> {
    /// Returns `None` unless these are the runs of `app`.
    pub fn of(reports: impl IntoIterator<Item = &'r FullReport>) -> Option<Self> {
        let mut reports = Vec::from_iter(reports);
        let start = reports
            .iter()
            .find(|run| run.scenario == JOB_START && !run.not_run && !run.jobs().is_empty())?;
        let mut rows = Vec::from_iter(start.jobs().into_iter().map(|job| Row::of(job, &reports)));
        rows.sort_by_key(|row| (std::cmp::Reverse(row.verdict), row.job));
        reports.retain(|run| !run.not_run);
        let mut shown = Vec::from_iter(rows.iter().filter_map(|row| row.cause));
        let mut remarks = Vec::new();
        for run in &reports {
            if let Some(reason) = &run.reason
                && shown.iter().all(|cause| cause.text != *reason)
            {
                remarks.push(format!("{}: {}: {reason}", run.verdict, run.scenario));
            }
        }
        for finding in [Kind::Doubt, Kind::Warning, Kind::NotTested]
            .map(|kind| distinct(kind, reports.clone()))
            .concat()
        {
            // Each run finds the same mistake in another instance.
            let is_same = |other: &&Finding| {
                *other == finding
                    || !other.places.is_empty()
                        && (&other.places, &other.remedy) == (&finding.places, &finding.remedy)
            };
            if !shown.iter().any(is_same) {
                shown.push(finding);
                remarks.push(finding.to_string());
            }
        }
        remarks.dedup();
        Some(Self {
            assumptions: distinct(Kind::Assumed, reports.clone()),
            reports,
            rows,
            remarks,
        })
    }

    pub(super) fn title(&self) -> String {
        match &self.rows[..] {
            [row] => row.job.to_owned(),
            rows => counted(rows.len(), "job"),
        }
    }

    pub(super) fn tally(&self) -> String {
        let passed = self
            .rows
            .iter()
            .filter(|row| row.verdict == Verdict::Passed)
            .count();
        format!("{passed} of {} passed", counted(self.rows.len(), "job"))
    }

    /// The start runs all tasks, and the other runs send the requests.
    fn tested(&self) -> Vec<String> {
        let Some(tasks) = self
            .reports
            .iter()
            .find_map(|run| run.all(Kind::Tested).next())
        else {
            return Vec::new();
        };
        let tasks = Kind::Tested.with(format!(
            "on {}, {}",
            self.reports[0].engine_label, tasks.text
        ));
        let last = self
            .reports
            .iter()
            .rfind(|run| run.tested().is_some())
            .into_iter();
        let requests =
            last.flat_map(|run| run.all(Kind::NoRequests).chain(run.all(Kind::OnlyChecks)));
        to_notes([&tasks].into_iter().chain(requests))
    }

    /// Returns the text for a terminal. `all` includes the runs that did not start, and `table` lays out rows.
    pub fn text(&self, all: &[FullReport], table: fn(&[&str], &[Vec<String>]) -> String) -> String {
        let mut lines = Vec::new();
        for row in &self.rows {
            lines.extend(
                row.cause
                    .map(|cause| format!("{}: {}", row.verdict, cause.text)),
            );
            lines.extend(row.evidence());
        }
        lines.extend_from_slice(&self.remarks);
        lines.extend(assumptions::lines(&self.assumptions));
        lines.extend(self.tested());
        let failed = self
            .reports
            .iter()
            .find(|run| run.verdict > Verdict::Skipped);
        lines.extend(failed.and_then(|run| Some(format!("rerun: {}", run.again.as_ref()?))));
        lines.push(format!("{}; runs: {}", self.tally(), total_line(all)));
        let rows = Vec::from_iter(self.rows.iter().map(|row| row.cells(false)));
        format!("{}\n\n{}", table(&HEAD, &rows), escape::joined(&lines))
    }

    pub(super) fn markdown(&self) -> String {
        let mut text = format!("| {} |\n{}|\n", HEAD.join(" | "), "|---".repeat(HEAD.len()));
        for row in &self.rows {
            text += &super::markdown::table_row(&row.cells(true));
        }
        for (sentence, _) in assumptions::grouped(&self.assumptions) {
            text += &format!("\n- assumed: {}", escape::markdown(&sentence));
        }
        text + "\n\n"
    }

    /// `runs` has the address of the page of each run.
    pub(super) fn html(&self, runs: &[(&FullReport, Option<String>)]) -> String {
        let link =
            |run: &&FullReport| match runs.iter().find(|(other, _)| std::ptr::eq(*other, *run)) {
                Some((_, Some(address))) => format!(
                    "<a href=\"{}\">{}</a>",
                    escaped(address),
                    escaped(short_name(run))
                ),
                _ => escaped(short_name(run)),
            };
        let mut rows = String::new();
        for row in &self.rows {
            let mut cells =
                Vec::from_iter(row.cells(true).iter().map(|cell| escaped_with_code(cell)));
            cells[2] = Vec::from_iter(row.runs.iter().map(link)).join(", ");
            cells[3] += &preformatted(&row.evidence());
            rows += &format!(
                "<tr class=\"app {}\"><td>{}</td></tr>\n",
                row.verdict,
                cells.join("</td><td>")
            );
        }
        let mut html = tables::section(
            &format!("Your jobs on {}", escaped(&self.reports[0].engine_label)),
            &tables::table(&HEAD, &rows),
        );
        let others = self
            .reports
            .iter()
            .filter(|run| self.rows.iter().all(|row| !row.runs.contains(run)));
        let others = Vec::from_iter(others.map(link)).join(", ");
        let mut assumed = String::new();
        for (sentence, group) in assumptions::grouped(&self.assumptions) {
            let items = list(group.iter().map(|finding| &finding.text));
            assumed += &format!(
                "<details><summary>{}</summary>{items}</details>\n",
                escaped_with_code(&sentence)
            );
        }
        assumed += &preformatted(&assumptions::answers(&self.assumptions));
        let remarks = list(self.tested().iter().chain(&self.remarks));
        html += &tables::section("Remarks", &remarks);
        html += &tables::section("Assumptions", &assumed);
        html + &tables::section("Other runs", &others)
    }
}

fn list<'t>(texts: impl Iterator<Item = &'t String>) -> String {
    tables::list(texts.map(|text| escaped_with_code(text)))
}

fn preformatted(lines: &[String]) -> String {
    let text = Vec::from_iter(lines.iter().map(|line| escaped(line))).join("\n");
    tables::enclosed("<pre class=\"answers\">", &text, "</pre>")
}
