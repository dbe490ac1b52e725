//! The formats of reports that come without their findings.

use rehearse_nomad::timeline::Timeline;

use super::{FullReport, Report, html, junit, markdown, text};
use crate::job_test::report::{AppTable, JobOutcomes};

fn full<'r>(reports: impl IntoIterator<Item = &'r Report>) -> Vec<FullReport> {
    reports.into_iter().cloned().map(Into::into).collect()
}

/// Returns a table of several runs, with details of those that did not pass.
#[must_use]
pub fn summary(reports: &[Report]) -> String {
    text::terminal_summary(&full(reports), false)
}

/// Returns a test suite with a test case for each report.
#[must_use]
pub fn to_junit(reports: &[Report]) -> String {
    junit::junit_suite(&full(reports))
}

/// Returns a table of the runs, and a table with the measurements of each.
#[must_use]
pub fn to_markdown(reports: &[Report]) -> String {
    let reports = full(reports);
    let outcomes = JobOutcomes::of(&reports);
    let job_table = AppTable::new(&outcomes, &reports).map(|table| table.markdown());
    markdown::markdown_summary(&reports, job_table.as_deref())
}

/// Returns the page of one run.
#[must_use]
pub fn to_html(report: &Report, timeline: &Timeline) -> String {
    html::run_page(&report.clone().into(), timeline)
}

/// Returns a page for several runs, each with the address of its own page if it has one.
#[must_use]
pub fn to_index(runs: &[(&Report, Option<String>)]) -> String {
    let (reports, addresses): (Vec<_>, Vec<_>) = runs.iter().cloned().unzip();
    let reports = full(reports);
    let runs = Vec::from_iter(reports.iter().zip(addresses));
    let outcomes = JobOutcomes::of(&reports);
    let job_table = AppTable::new(&outcomes, &reports).map(|table| table.render(&runs));
    html::index_page(&runs, job_table.as_ref())
}
