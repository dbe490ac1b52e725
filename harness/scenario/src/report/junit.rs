//! Reports for build servers in JUnit's XML format, with one test case for each run. The engine is used as
//! class name.

use std::collections::BTreeMap;

use super::app::AppTable;
use super::text::MINOR;
use super::{FullReport, Verdict};
use crate::escape::xml as escape;
use crate::finding::to_notes;

/// Returns a test suite with a test case for each report.
#[must_use]
pub fn junit_suite(reports: &[FullReport]) -> String {
    let count = |verdict| reports.iter().filter(|r| r.verdict == verdict).count();
    let seconds: f64 = reports.iter().map(|report| report.took_ms / 1000.0).sum();
    let mut xml = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    xml.push_str(&format!(
        "<testsuite name=\"rehearse\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\" \
         time=\"{seconds:.3}\">\n",
        reports.len(),
        count(Verdict::Failed),
        count(Verdict::Inconclusive),
        count(Verdict::Skipped),
    ));
    let is_app = AppTable::of(reports).is_some();
    let mut seen: BTreeMap<(&str, String), usize> = BTreeMap::new();
    let mut turns: BTreeMap<&str, usize> = BTreeMap::new();
    for report in reports {
        let of_scenario = turns.entry(report.scenario.as_str()).or_default();
        *of_scenario += 1;
        // `app` runs each scenario for several jobs.
        let name = if is_app {
            report.title()
        } else {
            report.scenario.clone()
        };
        let number = seen
            .entry((&report.engine_label, name.clone()))
            .or_default();
        *number += 1;
        // The engine of a run that did not start is not known. So its number includes all runs of the
        // scenario.
        let number = if report.not_run {
            *of_scenario
        } else {
            *number
        };
        xml.push_str(&case(report, &name, number));
    }
    xml.push_str("</testsuite>\n");
    xml
}

/// Returns the test case of a report. `number` is added to the name if it is not 1, because some build
/// servers show only the first of several test cases with the same name.
fn case(report: &FullReport, name: &str, number: usize) -> String {
    let again = match number {
        1 => String::new(),
        number => format!(" #{number}"),
    };
    let head = format!(
        "  <testcase classname=\"{}\" name=\"{}{again}\" time=\"{:.3}\">",
        escape(&report.engine_label),
        escape(name),
        report.took_ms / 1000.0
    );
    let reason = escape(report.reason.as_deref().unwrap_or_default());
    let body = match report.verdict {
        Verdict::Passed => String::new(),
        Verdict::Failed => format!("<failure message=\"{reason}\">{reason}</failure>"),
        Verdict::Inconclusive => format!("<error message=\"{reason}\">{reason}</error>"),
        Verdict::Skipped => format!("<skipped message=\"{reason}\"/>"),
    };
    let findings = report.findings.iter();
    let notes = to_notes(findings.filter(|finding| !MINOR.contains(&finding.kind)));
    let notes = if notes.is_empty() {
        String::new()
    } else {
        format!("<system-out>{}</system-out>", escape(&notes.join("\n")))
    };
    format!("{head}{body}{notes}</testcase>\n")
}
