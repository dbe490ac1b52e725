//! Lists the real outages that the scenarios repeat. A verdict is about a scenario, and says nothing of its outage,
//! which may have turned on size, load or an operator's action.

use rehearse_nomad::escape::{html as escaped, markdown as plain};

use super::{Report, Verdict};
use crate::scenario::RealIncident;

const TITLE: &str = "Real outages behind these scenarios";

/// Returns each incident of the scenarios that have run once, with the scenario's name.
fn incidents<'a>(reports: impl Iterator<Item = &'a Report>) -> Vec<(&'a str, &'a RealIncident)> {
    let mut found = Vec::new();
    for report in reports.filter(|report| report.verdict != Verdict::Skipped) {
        for incident in &report.incidents {
            let entry = (report.scenario.as_str(), incident);
            if !found.contains(&entry) {
                found.push(entry);
            }
        }
    }
    found
}

/// Returns the lines for a terminal; none if no run has an incident.
pub(super) fn lines(reports: &[Report]) -> Vec<String> {
    let incidents = incidents(reports.iter());
    if incidents.is_empty() {
        return Vec::new();
    }
    let mut lines = vec![String::new(), format!("{TITLE}:")];
    for (scenario, RealIncident { what, link }) in incidents {
        lines.push(format!("  `{scenario}`: {what}"));
        lines.push(format!("    {link}"));
    }
    lines.push(String::new());
    lines
}

pub(super) fn markdown(reports: &[Report]) -> String {
    let incidents = incidents(reports.iter());
    if incidents.is_empty() {
        return String::new();
    }
    let mut text = format!("\n## {TITLE}\n\n| scenario | outage |\n|---|---|\n");
    for (scenario, RealIncident { what, link }) in incidents {
        text.push_str(&format!(
            "| {} | {} ({}) |\n",
            plain(scenario),
            plain(what),
            plain(link)
        ));
    }
    text
}

/// Returns the list for the page with all runs.
pub(super) fn html<'a>(reports: impl Iterator<Item = &'a Report>) -> String {
    let incidents = incidents(reports);
    if incidents.is_empty() {
        return String::new();
    }
    let mut html = format!(
        "<section class=\"card wide\">\n<h2>{TITLE}</h2>\n<table>\n\
         <tr><th>scenario</th><th>outage</th></tr>\n"
    );
    for (scenario, RealIncident { what, link }) in incidents {
        html.push_str(&format!(
            "<tr><td>{}</td><td>{} {}</td></tr>\n",
            escaped(scenario),
            escaped(what),
            address(link),
        ));
    }
    html.push_str("</table>\n</section>\n");
    html
}

/// Returns a link. Other addresses, e.g. `javascript:...` in a file from another source, are shown as text.
fn address(link: &str) -> String {
    let shown = escaped(link);
    if link.starts_with("https://") || link.starts_with("http://") {
        format!("<a href=\"{shown}\">{shown}</a>")
    } else {
        shown
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::tests::{report, summary, to_index, to_markdown};

    fn report_with_incident(scenario: &str, verdict: Verdict) -> Report {
        let incident = RealIncident {
            what: format!("what <{scenario}> is about"),
            link: "https://example.org/a?b=1&c=2".to_owned(),
        };
        Report {
            scenario: scenario.to_owned(),
            incidents: vec![incident],
            ..report(verdict)
        }
    }

    #[test]
    fn the_incident_of_each_scenario_that_has_run_is_listed_once() {
        let reports = [
            report_with_incident("held", Verdict::Passed),
            report_with_incident("held", Verdict::Failed),
            report_with_incident("left-out", Verdict::Skipped),
        ];
        let pages: Vec<_> = reports.iter().map(|report| (report, None)).collect();
        for text in [summary(&reports), to_markdown(&reports), to_index(&pages)] {
            assert!(text.contains(TITLE), "{text}");
            assert_eq!(text.matches(" is about").count(), 1, "{text}");
        }
        let page = to_index(&pages);
        assert!(page.contains("what &lt;held&gt; is about"), "{page}");
        assert!(
            page.contains("href=\"https://example.org/a?b=1&amp;c=2\""),
            "{page}"
        );
    }

    #[test]
    fn without_incidents_there_is_no_list() {
        let reports = [report(Verdict::Passed)];
        assert!(!summary(&reports).contains(TITLE));
        assert!(!to_markdown(&reports).contains(TITLE));
        assert!(!to_index(&[(&reports[0], None)]).contains(TITLE));
    }
}
