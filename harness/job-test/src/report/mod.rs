//! The result of `rehearse job test` and `rehearse run app`: one row for each job, and then what to change.

mod annotations;
mod baseline;
mod outcome;
mod row;
#[cfg(test)]
mod tests;
mod trial;

use rehearse_nomad::escape::{self, html as escaped};
use rehearse_nomad::finding::{RunFinding, RunFindingKind, to_notes};
use rehearse_nomad::lists::counted;
use rehearse_scenario::report::html::{escaped_with_code, tables};
use rehearse_scenario::report::text::{accepted_entries, total_line};
use rehearse_scenario::report::{JobTableHtml, Report, Verdict, assumptions, distinct};
use serde_json::{Value, json};

pub use self::annotations::annotations;
pub use self::outcome::JobOutcomes;
use self::outcome::{JobOutcome, JobResult};
use self::row::{SKIPPED, names, short_name};
use self::trial::Evidence;
use crate::JobTestMode;

const HEAD: [&str; 4] = ["job", "result", "runs", "details"];
/// How many details of each kind the result of a pull request shows without `--verbose`.
const BRIEF_MAX: usize = 2;

/// The result of `rehearse job test` or `rehearse run app`: one row for each job, with assumptions and remarks.
pub struct JobTestTable<'r> {
    reports: Vec<&'r Report>,
    outcomes: &'r JobOutcomes,
    /// The worst first.
    rows: Vec<&'r JobOutcome>,
    assumptions: Vec<&'r RunFinding>,
    /// The findings that the user has accepted.
    accepted: Vec<String>,
    /// All else that the user should read.
    remarks: Vec<String>,
}

impl<'r> JobTestTable<'r> {
    /// Returns `None` if there are no jobs.
    pub fn new(outcomes: &'r JobOutcomes, reports: &'r [Report]) -> Option<Self> {
        if outcomes.jobs.is_empty() {
            return None;
        }
        let mut rows = Vec::from_iter(&outcomes.jobs);
        rows.sort_by_key(|row| (std::cmp::Reverse(row.result()), &row.job));
        let reports = Vec::from_iter(reports.iter().filter(|run| !run.not_run));
        let mut shown = Vec::from_iter(rows.iter().filter_map(|row| row.reason()));
        let mut accepted_texts = Vec::new();
        let mut remarks = Vec::new();
        for run in &reports {
            if let Some(reason) = &run.reason
                && !run.lacks_only_proof
                && shown.iter().all(|cause| cause.text != *reason)
            {
                remarks.push(format!("{}: {}: {reason}", run.word(), run.scenario));
            }
        }
        let kinds = [
            RunFindingKind::Doubt,
            RunFindingKind::Warning,
            RunFindingKind::NotTested,
        ];
        let mut findings = kinds.map(|kind| distinct(kind, reports.clone())).concat();
        findings.splice(0..0, accepted(outcomes, &reports));
        // A mistake matters more than an assumption.
        findings.sort_by_key(|finding| assumptions::topic(finding).is_some());
        for finding in findings {
            // Each run finds the same mistake in another instance.
            let is_same = |other: &&RunFinding| {
                *other == finding
                    || !other.places.is_empty()
                        && (&other.places, &other.remedy) == (&finding.places, &finding.remedy)
            };
            if !shown.iter().any(is_same) {
                shown.push(finding);
                match finding.kind {
                    RunFindingKind::Accepted | RunFindingKind::Abandoned => {
                        accepted_texts.push(finding.to_string())
                    }
                    _ => remarks.push(finding.to_string()),
                }
            }
        }
        remarks.dedup();
        Some(Self {
            assumptions: distinct(RunFindingKind::Assumed, reports.clone()),
            reports,
            outcomes,
            rows,
            accepted: accepted_texts,
            remarks,
        })
    }

    pub(crate) fn title(&self) -> String {
        match &self.rows[..] {
            [row] => row.job.clone(),
            rows => counted(rows.len(), "job"),
        }
    }

    /// Counts the results. That of jobs which have stopped at an accepted failure is rare.
    pub(crate) fn tally(&self) -> String {
        let mut counts = Vec::new();
        for result in [
            JobResult::Passed,
            JobResult::Accepted,
            JobResult::Failed,
            JobResult::NotTested,
        ] {
            let count = self
                .rows
                .iter()
                .filter(|row| row.result() == result)
                .count();
            if count > 0 || result != JobResult::Accepted {
                counts.push(format!("{count} {result}"));
            }
        }
        counts.join(", ")
    }

    fn engine_label(&self) -> &'r str {
        self.reports
            .first()
            .map_or("no cluster", |run| &run.engine_label)
    }

    fn rows_with(&self, verdict: Verdict) -> Vec<&'r JobOutcome> {
        let rows = self.rows.iter().copied();
        rows.filter(|row| row.verdict() == verdict).collect()
    }

    /// Returns the table for the page of these runs, each of which has the address of its own page if there is one.
    pub fn render(&self, runs: &[(&Report, Option<String>)]) -> JobTableHtml {
        JobTableHtml {
            title: self.title().to_string(),
            tally: self.tally(),
            headline: self.headline(),
            html: self.html(runs),
        }
    }

    /// Returns the colour, the result and its subject, for the top of each output. It is green only if all jobs have passed.
    pub(crate) fn headline(&self) -> (Verdict, &'static str, String) {
        let verdicts = self.rows.iter().map(|row| row.verdict());
        let worst = verdicts.max().unwrap_or(Verdict::Passed);
        let jobs = names(&self.rows_with(worst));
        match worst {
            Verdict::Failed => (worst, "failed", jobs),
            Verdict::Inconclusive => (worst, "not tested", jobs),
            Verdict::Skipped => (worst, SKIPPED, jobs),
            Verdict::Passed => {
                let mut passed = self.rows_with(worst);
                passed.retain(|row| row.result() == JobResult::Passed);
                match passed[..] {
                    [] => (worst, "accepted", jobs),
                    _ => (worst, "passed", names(&passed)),
                }
            }
        }
    }

    /// Returns the headline of `job test` as one line.
    fn first_line(&self) -> Option<String> {
        let (_, result, subject) = self.headline();
        let is_simulated = self.reports.iter().any(|run| run.engine.simulated);
        let mark = if is_simulated { " (SIMULATED)" } else { "" };
        let accepted = self
            .outcomes
            .findings()
            .filter(|found| found.kind == RunFindingKind::Accepted);
        let accepted = accepted_entries(accepted).map(|entries| format!(" ({entries})"));
        let line = format!("{result}: {subject}{}{mark}", accepted.unwrap_or_default());
        (self.outcomes.mode == JobTestMode::JobTest).then_some(line)
    }

    /// Returns an object for each job.
    pub fn json(&self) -> Vec<Value> {
        let mut objects = Vec::new();
        for row in &self.rows {
            objects.push(json!({
                "job": row.job,
                "result": row.result(),
                "engine_label": self.engine_label(),
                "runs": Vec::from_iter(row.now.runs.iter().map(|run| &run.scenario)),
                "reason": row.reason(),
                "accepted": Vec::from_iter(row.now.all(RunFindingKind::Accepted)),
                "advice": row.now.all(RunFindingKind::Advice).next(),
                "substitutes": Vec::from_iter(row.now.all(RunFindingKind::Substitute)),
            }));
        }
        objects
    }

    /// Returns a test suite with a test case for each job.
    pub fn junit(&self) -> String {
        let cases = self.rows.iter().map(|row| {
            let verdict = row.counts_as();
            let verdict = verdict.filter(|_| row.result() != JobResult::Accepted);
            let cells = row.cells(true);
            rehearse_scenario::report::junit::JunitCase {
                class: self.engine_label(),
                name: row.job.clone(),
                took_ms: row.now.runs.iter().map(|run| run.took_ms).sum(),
                verdict,
                reason: format!("{}: {}", cells[1], cells[3]),
                output: [
                    row.lines_below(usize::MAX),
                    to_notes(row.now.all(RunFindingKind::Advice)),
                    to_notes(row.now.all(RunFindingKind::Accepted)),
                ]
                .concat(),
            }
        });
        rehearse_scenario::report::junit::suite(&Vec::from_iter(cases))
    }

    /// The start runs all tasks, and the other runs send the requests.
    fn tested(&self) -> Vec<String> {
        let Some(tasks) = self
            .reports
            .iter()
            .find_map(|run| run.all(RunFindingKind::Tested).next())
        else {
            return Vec::new();
        };
        let mut text = tasks.text.clone();
        if self.outcomes.mode == JobTestMode::JobTest {
            // The start also counts old versions, and programs that exit at once.
            let trials = self.rows.iter().map(|row| &row.now);
            let started = trials
                .filter(|now| {
                    now.has_started
                        && now.evidence != Evidence::Unproven
                        && now.stand_ins().next().is_none()
                })
                .count();
            text = format!(
                "{started} of {} started and ran without a stand-in",
                counted(self.rows.len(), "job")
            );
        }
        let tasks = RunFindingKind::Tested.with(format!("on {}, {text}", self.engine_label()));
        let last = self
            .reports
            .iter()
            .rfind(|run| run.tested().is_some())
            .into_iter();
        let requests = last.flat_map(|run| {
            run.all(RunFindingKind::NoRequests)
                .chain(run.all(RunFindingKind::OnlyChecks))
        });
        to_notes([&tasks].into_iter().chain(requests))
    }

    /// Returns the text for a terminal. `all` includes the runs that did not start, and `table` lays out rows.
    pub fn text(
        &self,
        all: &[Report],
        is_verbose: bool,
        table: fn(&[&str], &[Vec<String>]) -> String,
    ) -> String {
        // A pull request gets what is new. Its new assumptions are among the warnings, and the rows name the entries.
        let is_brief = !is_verbose && self.outcomes.is_about_change;
        let shown_max = if is_brief { BRIEF_MAX } else { usize::MAX };

        let mut lines = Vec::new();
        let mut assumed = self.assumptions.clone();
        for row in &self.rows {
            if let Some(reason) = row.reason() {
                assumed.retain(|other| {
                    (&other.subjects, &other.places) != (&reason.subjects, &reason.places)
                });
                if !row.is_reason_printed {
                    lines.push(format!("{}: {}", row.result(), reason.text));
                }
                lines.extend(row.lines_below(shown_max));
            }
        }
        if !is_brief {
            lines.extend_from_slice(&self.accepted);
        }
        lines.extend_from_slice(&self.remarks);
        if is_brief {
            lines.extend(left_to_verbose(self.accepted.len(), assumed.len()));
        } else {
            lines.extend(assumptions::lines(&assumed));
        }
        lines.extend(self.tested());
        let block = baseline::block(self.outcomes);
        if !block.is_empty() {
            lines.extend([String::new(), baseline::INTRODUCTION.to_owned()]);
            lines.extend(block);
            lines.push(String::new());
        }
        let failed = self
            .reports
            .iter()
            .find(|run| run.verdict > Verdict::Skipped);
        let counts = self.outcomes.verdict(all) != Verdict::Passed;
        if counts || !is_brief {
            lines.extend(failed.and_then(|run| Some(format!("rerun: {}", run.again.as_ref()?))));
        }
        let runs = if all.is_empty() {
            "none".to_owned()
        } else {
            total_line(all)
        };
        lines.push(format!("jobs: {}; runs: {runs}", self.tally()));
        let rows = Vec::from_iter(self.rows.iter().map(|row| row.cells(false)));
        let head = self.first_line().map(|line| escape::line(&line) + "\n\n");
        format!(
            "{}{}\n\n{}",
            head.unwrap_or_default(),
            table(&HEAD, &rows),
            escape::joined(&lines)
        )
    }

    pub fn markdown(&self) -> String {
        let head = self
            .first_line()
            .map(|line| format!("## {}\n\n", escape::markdown(&line)));
        let mut text = format!("{}**Jobs: {}**\n\n", head.unwrap_or_default(), self.tally());
        text += &format!("| {} |\n{}|\n", HEAD.join(" | "), "|---".repeat(HEAD.len()));
        for row in &self.rows {
            text += &rehearse_scenario::report::markdown::table_row(&row.cells(true));
        }
        for row in self
            .rows
            .iter()
            .filter(|row| row.result() == JobResult::NotTested)
        {
            for found in row.now.all(RunFindingKind::Substitute) {
                text += &format!(
                    "\n- {}",
                    escape::markdown(&format!("`{}`, {found}", row.job))
                );
            }
        }
        for (sentence, _) in assumptions::grouped(&self.assumptions) {
            text += &format!("\n- assumed: {}", escape::markdown(&sentence));
        }
        let block = baseline::block(self.outcomes);
        if !block.is_empty() {
            text += &format!(
                "\n\n{}\n```hcl\n{}\n```",
                baseline::INTRODUCTION,
                escape::joined(&block)
            );
        }
        text + "\n\n"
    }

    /// `runs` has the address of the page of each run.
    pub(crate) fn html(&self, runs: &[(&Report, Option<String>)]) -> String {
        let link = |run: &Report| match runs.iter().find(|(other, _)| is_same_run(other, run)) {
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
            if !row.now.runs.is_empty() {
                cells[2] = Vec::from_iter(row.now.runs.iter().map(|run| link(run))).join(", ");
            }
            cells[3] += &preformatted(&row.lines_below(usize::MAX));
            rows += &format!(
                "<tr class=\"app {}\"><td>{}</td></tr>\n",
                row.result().verdict(),
                cells.join("</td><td>")
            );
        }
        let mut html = tables::section(
            &format!("Your jobs on {}", escaped(self.engine_label())),
            &tables::table(&HEAD, &rows),
        );
        let others = self.reports.iter().filter(|run| {
            self.rows
                .iter()
                .flat_map(|row| &row.now.runs)
                .all(|own| !is_same_run(own, run))
        });
        let others = Vec::from_iter(others.copied().map(link)).join(", ");
        let mut assumed = String::new();
        for (sentence, group) in assumptions::grouped(&self.assumptions) {
            let items = list(group.iter().map(|finding| &finding.text));
            assumed += &format!(
                "<details><summary>{}</summary>{items}</details>\n",
                escaped_with_code(&sentence)
            );
        }
        assumed += &preformatted(&assumptions::answers(&self.assumptions));
        let block = baseline::block(self.outcomes);
        if !block.is_empty() {
            let introduction = escaped_with_code(baseline::INTRODUCTION);
            html += &format!("<p>{introduction}</p>\n{}", preformatted(&block));
        }
        let remarks = list(
            self.tested()
                .iter()
                .chain(&self.accepted)
                .chain(&self.remarks),
        );
        html += &tables::section("Remarks", &remarks);
        html += &tables::section("Assumptions", &assumed);
        html + &tables::section("Other runs", &others)
    }
}

/// Returns what the user has accepted, and what was left out after that.
fn accepted<'r>(outcomes: &'r JobOutcomes, reports: &[&'r Report]) -> Vec<&'r RunFinding> {
    let of_runs = reports.iter().flat_map(|run| &run.findings);
    let mut all = Vec::from_iter(outcomes.findings().chain(of_runs));
    all.retain(|found| {
        matches!(
            found.kind,
            RunFindingKind::Accepted | RunFindingKind::Abandoned
        )
    });
    all
}

fn left_to_verbose(accepted: usize, assumptions: usize) -> Option<String> {
    let counts = [(accepted, "accepted finding"), (assumptions, "assumption")];
    let present = counts.into_iter().filter(|(count, _)| *count > 0);
    let parts = Vec::from_iter(present.map(|(count, noun)| counted(count, noun)));
    (!parts.is_empty()).then(|| format!("not shown: {} (add `--verbose`)", parts.join(" and ")))
}

fn list<'t>(texts: impl Iterator<Item = &'t String>) -> String {
    tables::list(texts.map(|text| escaped_with_code(text)))
}

fn preformatted(lines: &[String]) -> String {
    let text = Vec::from_iter(lines.iter().map(|line| escaped(line))).join("\n");
    tables::enclosed("<pre class=\"answers\">", &text, "</pre>")
}

/// A report can get more findings after a row has copied it.
fn is_same_run(one: &Report, other: &Report) -> bool {
    one.scenario == other.scenario
        && one.started_at == other.started_at
        && one.evidence == other.evidence
}
