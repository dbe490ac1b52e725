//! The head of a run's page: the verdict, the cluster, and the command that repeats the run.

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::lists::counted;
use rehearse_nomad::spec::Role;

use super::tables::{code, enclosed};
use super::{escaped_with_code, format_ms};
use crate::report::Report;

pub(super) fn head(report: &Report) -> String {
    let mut html = format!(
        "<header class=\"hero {verdict}\">\n<p class=\"verdict\">{word}</p>\n<h1>{}</h1>\n\
         <p class=\"lead\">{}</p>\n",
        escaped(&report.title()),
        escaped_with_code(&report.description),
        verdict = report.verdict,
        word = report.word(),
    );
    html.push_str(&banners(report));
    if let Some(reason) = &report.reason {
        let place = match report.failed_step_position() {
            Some(position) => format!("Step {}: ", escaped(&position)),
            None => String::new(),
        };
        html.push_str(&format!(
            "<p class=\"why\">{place}{}</p>\n",
            escaped_with_code(reason)
        ));
    }
    // That has a table of its own.
    if report.capacity.is_none() {
        html.push_str(&details_of_cause(report));
    }
    for (kind, class, label) in [
        (RunFindingKind::Problem, "why", "Also"),
        (RunFindingKind::Advice, "why skipped", "Advice"),
        (RunFindingKind::Accepted, "why skipped", "Accepted"),
        (RunFindingKind::Abandoned, "why skipped", "Not tested"),
        (RunFindingKind::Unproven, "why inconclusive", "Not tested"),
        (RunFindingKind::Doubt, "why inconclusive", "Warning"),
        (RunFindingKind::Warning, "why inconclusive", "Warning"),
        (RunFindingKind::Assumed, "why inconclusive", "Assumed"),
    ] {
        for finding in report.all(kind) {
            if Some(&finding.text) != report.reason.as_ref() {
                html.push_str(&labelled(class, label, &finding.text));
            }
        }
    }
    if let Some(tested) = report.tested() {
        html.push_str(&labelled("why skipped", "Tested", &tested));
    }
    // The first one sums up the others, which are among the notes.
    if let Some(summary) = report.all(RunFindingKind::OtherJobs).next() {
        html.push_str(&labelled("why skipped", "Other jobs", &summary.text));
    }
    html.push_str("<dl class=\"facts\">\n");
    for (name, value) in facts(report) {
        html.push_str(&format!(
            "<div><dt>{name}</dt><dd>{}</dd></div>\n",
            escaped(&value)
        ));
    }
    let again = match &report.again {
        Some(command) => code(command),
        None => format!(
            "<code>rehearse run {} --seed {}</code> with the same options",
            escaped(&report.scenario),
            report.seed
        ),
    };
    html.push_str(&format!(
        "<div class=\"wide\"><dt>Rerun</dt><dd>{again}</dd></div>\n"
    ));
    html.push_str("</dl>\n</header>\n");
    html
}

fn labelled(class: &str, label: &str, text: &str) -> String {
    let text = escaped_with_code(text);
    format!("<p class=\"{class}\"><strong>{label}:</strong> {text}</p>\n")
}

/// Returns the lines of the job's file that the reason names, and what was seen of the instance.
fn details_of_cause(report: &Report) -> String {
    let mut lines = Vec::new();
    for line in report.all(RunFindingKind::Line) {
        let text = if line.text.is_empty() {
            "(not shown, because it may have a secret)".to_owned()
        } else {
            format!("<mark>{}</mark>", escaped(&line.text))
        };
        for place in &line.places {
            lines.push(format!("{} | {text}", escaped(&place.to_string())));
        }
    }
    for note in report.notes_of(&[
        RunFindingKind::Seen,
        RunFindingKind::Output,
        RunFindingKind::Substitute,
    ]) {
        lines.push(escaped(&note));
    }
    enclosed("<pre>", &lines.join("\n"), "</pre>\n")
}

/// Returns warnings about simulated and emulated agents.
pub(super) fn banners(report: &Report) -> String {
    let mut html = String::new();
    if report.engine.simulated {
        html.push_str(
            "<p class=\"banner simulated\"><strong>SIMULATED</strong> Nothing here ran on Nomad \
             itself: the agents are the built-in simulator.</p>\n",
        );
    }
    if report.is_emulated() {
        html.push_str(
            "<p class=\"banner emulated\"><strong>EMULATED</strong> The agents ran in an emulator for another architecture: the times are not Nomad's.</p>\n",
        );
    }
    html
}

fn facts(report: &Report) -> Vec<(&'static str, String)> {
    let [servers, clients] =
        [Role::Server, Role::Client].map(|role| counted(report.agents_of(role).count(), role));
    let mut facts = vec![("Engine", report.engine_label.clone())];
    if !report.agents.is_empty() {
        facts.push(("Architecture", report.arch_label()));
    }
    let size = format!("{} ({servers}, {clients})", report.cluster);
    facts.push(("Cluster", size));
    facts.push((
        "Began",
        report.started_at.chars().take(19).collect::<String>() + "Z",
    ));
    facts.push(("Took", format_ms(report.took_ms) + &report.beside(", ")));
    facts
}
