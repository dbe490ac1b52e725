//! Answers the question "Would your cluster have survived?" for the real incidents behind the scenarios.

use rehearse_nomad::escape::{html as escaped, markdown as plain};

use super::html::escaped_with_code;
use super::{Report, Verdict};

const QUESTION: &str = "Would your cluster have survived?";

/// What these runs cannot prove.
const LIMITS: &str = "Not proved by any run: the effects of your cluster's size and load, and of jobs that did not run here.";

/// The result of a scenario for one incident.
struct IncidentResult<'a> {
    verdict: Verdict,
    scenario: &'a str,
    what: &'a str,
    link: &'a str,
    /// The reason, unless the answer is yes.
    reason: Option<&'a str>,
}

impl IncidentResult<'_> {
    fn word(&self) -> &'static str {
        match self.verdict {
            Verdict::Passed => "yes",
            Verdict::Failed => "no",
            Verdict::Inconclusive | Verdict::Skipped => "not proved",
        }
    }
}

/// Returns an answer for each incident. The worst run of a scenario counts.
fn answers<'a>(reports: &[&'a Report]) -> Vec<IncidentResult<'a>> {
    let mut found: Vec<IncidentResult<'a>> = Vec::new();
    for report in reports {
        for incident in &report.incidents {
            let answer = IncidentResult {
                verdict: report.verdict,
                scenario: &report.scenario,
                what: &incident.what,
                link: &incident.link,
                reason: report.reason.as_deref(),
            };
            let known = found
                .iter_mut()
                .find(|known| (known.scenario, known.link) == (answer.scenario, answer.link));
            match known {
                Some(known) if known.verdict < answer.verdict => *known = answer,
                Some(_) => {}
                None => found.push(answer),
            }
        }
    }
    found
}

/// Returns a warning if the agents were simulated.
fn simulation_warning(reports: &[&Report]) -> Option<&'static str> {
    let simulated = reports.iter().any(|report| report.engine.simulated);
    simulated.then_some(
        "SIMULATED agents answered. Only a run on your own Nomad version proves anything about it.",
    )
}

/// Returns the lines for a terminal; none if no run has an incident.
pub(super) fn lines(reports: &[Report]) -> Vec<String> {
    let reports: Vec<_> = reports.iter().collect();
    let answers = answers(&reports);
    if answers.is_empty() {
        return Vec::new();
    }
    let mut lines = vec![String::new(), QUESTION.to_owned()];
    lines.extend(simulation_warning(&reports).map(|basis| format!("  {basis}")));
    for answer in answers {
        lines.push(format!("  {:<10}  {}", answer.word(), answer.what));
        lines.push(format!("  {:<10}  {}", "", answer.link));
        if let Some(reason) = answer.reason {
            let scenario = answer.scenario;
            lines.push(format!("  {:<10}  `{scenario}`: {reason}", ""));
        }
    }
    lines.push(format!("  {LIMITS}"));
    lines.push(String::new());
    lines
}

/// Returns the answers in Markdown.
pub(super) fn markdown(reports: &[Report]) -> String {
    let reports: Vec<_> = reports.iter().collect();
    let answers = answers(&reports);
    if answers.is_empty() {
        return String::new();
    }
    let mut text = format!("\n## {QUESTION}\n\n");
    if let Some(basis) = simulation_warning(&reports) {
        text.push_str(&format!("{basis}\n\n"));
    }
    text.push_str("| answer | incident | scenario |\n|---|---|---|\n");
    for answer in answers {
        let why = answer
            .reason
            .map_or_else(String::new, |reason| format!(": {}", plain(reason)));
        text.push_str(&format!(
            "| {} | {} ({}) | {}{why} |\n",
            answer.word(),
            plain(answer.what),
            plain(answer.link),
            plain(answer.scenario)
        ));
    }
    text.push_str(&format!("\n{LIMITS}\n"));
    text
}

/// Returns the answers in HTML, for the page with all runs.
pub(super) fn html<'a>(reports: impl Iterator<Item = &'a Report>) -> String {
    let reports: Vec<_> = reports.collect();
    let answers = answers(&reports);
    if answers.is_empty() {
        return String::new();
    }
    let basis =
        simulation_warning(&reports).map_or_else(String::new, |basis| format!("<p>{basis}</p>\n"));
    let mut html = format!(
        "<section class=\"card wide\">\n<h2>{QUESTION}</h2>\n{basis}<table>\n\
         <tr><th>answer</th><th>incident</th><th>scenario</th></tr>\n"
    );
    for answer in answers {
        let why = answer.reason.map_or_else(String::new, |reason| {
            format!(": {}", escaped_with_code(reason))
        });
        html.push_str(&format!(
            "<tr><td>{}</td><td>{} {}</td><td>{}{why}</td></tr>\n",
            answer.word(),
            escaped(answer.what),
            address(answer.link),
            escaped(answer.scenario),
        ));
    }
    html.push_str(&format!("</table>\n<p>{LIMITS}</p>\n</section>\n"));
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
    use crate::scenario::RealIncident;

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
    fn each_incident_gets_its_worst_answer() {
        let reports = [
            report_with_incident("held", Verdict::Passed),
            report_with_incident("broken", Verdict::Passed),
            report_with_incident("broken", Verdict::Failed),
            report_with_incident("left-out", Verdict::Skipped),
        ];
        let all: Vec<_> = reports.iter().collect();
        let words = answers(&all)
            .iter()
            .map(IncidentResult::word)
            .collect::<Vec<_>>();
        assert_eq!(words, ["yes", "no", "not proved"]);
        let pages: Vec<_> = reports.iter().map(|report| (report, None)).collect();
        let shown = [summary(&reports), to_markdown(&reports), to_index(&pages)];
        for text in shown {
            assert!(text.contains(QUESTION) && text.contains(LIMITS), "{text}");
            assert!(text.contains("SIMULATED agents answered"), "{text}");
        }
        let page = to_index(&pages);
        assert!(page.contains("what &lt;held&gt; is about"), "{page}");
        assert!(
            page.contains("href=\"https://example.org/a?b=1&amp;c=2\""),
            "{page}"
        );
    }

    #[test]
    fn without_incidents_the_question_is_not_shown() {
        let reports = [report(Verdict::Passed)];
        assert!(!summary(&reports).contains(QUESTION));
        assert!(!to_markdown(&reports).contains(QUESTION));
        assert!(!to_index(&[(&reports[0], None)]).contains(QUESTION));
    }
}
