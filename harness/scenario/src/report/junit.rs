//! Reports for build servers in JUnit's XML format, with one test case for each run. The engine is used as
//! class name.

use std::collections::BTreeMap;

use rehearse_nomad::escape::xml as escape;
use rehearse_nomad::finding::to_notes;

use super::text::MINOR;
use super::{Report, Verdict};

/// A test case. Its texts are not escaped yet.
pub struct JunitCase<'r> {
    pub class: &'r str,
    pub name: String,
    pub took_ms: f64,
    /// `None` if it does not count for the result.
    pub verdict: Option<Verdict>,
    pub reason: String,
    pub output: Vec<String>,
}

/// Returns a test suite with a test case for each report.
pub fn junit_suite(reports: &[Report]) -> String {
    let mut cases = Vec::new();
    let is_app = reports.iter().any(Report::starts_jobs);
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
        cases.push(case(report, &name, number));
    }
    suite(&cases)
}

/// Returns the test case of a report. `number` is added to the name if it is not 1, because some build
/// servers show only the first of several test cases with the same name.
fn case<'r>(report: &'r Report, name: &str, number: usize) -> JunitCase<'r> {
    let findings = report.findings.iter();
    JunitCase {
        class: &report.engine_label,
        name: match number {
            1 => name.to_owned(),
            number => format!("{name} #{number}"),
        },
        took_ms: report.took_ms,
        verdict: (!report.is_left_out()).then_some(report.verdict),
        reason: report.reason.clone().unwrap_or_default(),
        output: to_notes(findings.filter(|finding| !MINOR.contains(&finding.kind))),
    }
}

pub fn suite(cases: &[JunitCase<'_>]) -> String {
    let count = |element| {
        cases
            .iter()
            .filter(|case| case.element() == Some(element))
            .count()
    };
    let seconds: f64 = cases.iter().map(JunitCase::seconds).sum();
    let mut xml = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    xml.push_str(&format!(
        "<testsuite name=\"rehearse\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\" \
         time=\"{seconds:.3}\">\n",
        cases.len(),
        count("failure"),
        count("error"),
        count("skipped"),
    ));
    xml.extend(cases.iter().map(JunitCase::to_xml));
    xml + "</testsuite>\n"
}

impl JunitCase<'_> {
    /// Returns the element that says why it has not passed. Build servers show `skipped` as green.
    fn element(&self) -> Option<&'static str> {
        match self.verdict {
            Some(Verdict::Passed) => None,
            Some(Verdict::Failed) => Some("failure"),
            Some(Verdict::Inconclusive | Verdict::Skipped) => Some("error"),
            None => Some("skipped"),
        }
    }

    /// The sum of no times is `-0.0`.
    fn seconds(&self) -> f64 {
        self.took_ms.abs() / 1000.0
    }

    fn to_xml(&self) -> String {
        let head = format!(
            "  <testcase classname=\"{}\" name=\"{}\" time=\"{:.3}\">",
            escape(self.class),
            escape(&self.name),
            self.seconds()
        );
        let reason = escape(&self.reason);
        let body = match self.element() {
            None => String::new(),
            Some(element) if self.verdict.is_none() => format!("<{element} message=\"{reason}\"/>"),
            Some(element) => format!("<{element} message=\"{reason}\">{reason}</{element}>"),
        };
        let output = if self.output.is_empty() {
            String::new()
        } else {
            format!(
                "<system-out>{}</system-out>",
                escape(&self.output.join("\n"))
            )
        };
        format!("{head}{body}{output}</testcase>\n")
    }
}
