//! The report of a run as a single HTML page. It contains no scripts and loads no other files.

mod allocations;
mod capacity;
mod causes;
mod charts;
mod head;
mod index;
mod lanes;
mod legend;
mod measures;
pub mod page;
mod scale;
pub mod tables;

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::Timeline;

use super::allocations::ReportedAllocation;
use super::{Report, scheduler};

pub use index::{JobTableHtml, index_page};
pub use page::{escaped_with_code, format_ms, page};

/// Returns the page of one run.
pub fn run_page(report: &Report, timeline: &Timeline) -> String {
    with_evidence(report, timeline, &[], &[])
}

pub(crate) fn with_evidence(
    report: &Report,
    timeline: &Timeline,
    all: &[ReportedAllocation],
    logs: &[(AgentName, String)],
) -> String {
    let mut body = head::head(report);
    body.extend(report.capacity.as_ref().map(capacity::capacity));
    body.push_str(&scheduler::broken_rules([report].into_iter()));
    body.push_str(&lanes::timeline(report, timeline, all));
    body.push_str(&tables::steps(report));

    body.push_str(&allocations::outputs(all));
    // The history of a job that broke a rule has its evaluations.
    if report.scheduler.violations.is_empty() {
        body.push_str(&causes::evaluations(&report.evaluations));
    }
    body.push_str(&causes::errors(logs, &report.started_at));

    body.push_str(&measures::measures(&report.measures));
    body.push_str(&scheduler::accepted_actions([report].into_iter()));
    body.push_str(&tables::elections(timeline));
    body.push_str(&tables::deployments(timeline));
    body.push_str(&tables::notes(report));
    body.push_str(&tables::advisories(&report.engine));
    body.push_str(&allocations::events(all));
    body.push_str(&tables::configuration(report));
    body.push_str(&tables::events(timeline));

    let title = format!(
        "{}: {} ({})",
        report.title(),
        report.verdict,
        report.engine_label
    );
    page(&title, &body)
}

#[cfg(test)]
mod tests;
