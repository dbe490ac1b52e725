//! Reports for the summary page of a build, in GitHub's Markdown.

use rehearse_nomad::escape::markdown as plain;

use super::text::{failed_step, format_limits, format_number};
use super::{Report, Verdict, outages};

/// Returns a table of the runs, and a table with the measurements of each. The table of `job test` comes first.
pub fn markdown_summary(reports: &[Report], job_table: Option<&str>) -> String {
    let mut text = String::new();
    if reports.iter().any(|report| report.engine.simulated) {
        text.push_str(
            "> **SIMULATED**: runs with this mark did not use Nomad itself, but the built-in \
             simulator.\n\n",
        );
    }
    text.extend(job_table);
    if job_table.is_some() && reports.is_empty() {
        return text;
    }
    text.push_str("| scenario | verdict | engine | on | took | seed |\n");
    text.push_str("|---|---|---|---|--:|--:|\n");
    for report in reports {
        text.push_str(&format!(
            "| {} | {} {} | {} | {} | {:.1} s{} | {} |\n",
            plain(&report.title()),
            mark(report),
            report.word(),
            plain(&report.engine_label),
            plain(&report.arch_label()),
            report.took_ms / 1000.0,
            report.beside(", "),
            report.seed
        ));
    }
    for line in super::scheduler::lines(reports) {
        text.push_str(&format!("\n- {}\n", plain(&line)));
    }
    for report in reports {
        // There is nothing more to report about runs that did not start without an error.
        let needs_no_details = report.not_run && report.verdict == Verdict::Skipped;
        if !needs_no_details {
            text.push_str(&details(report));
        }
    }
    text.push_str(&outages::markdown(reports));
    text
}

fn details(report: &Report) -> String {
    let mut text = format!("\n### {}\n\n", plain(&report.title()));
    if report.verdict != Verdict::Passed {
        let reason = report.reason.as_deref().unwrap_or_default();
        let place = failed_step(report);
        text.push_str(&format!(
            "**{}**{place}: {}\n\n",
            report.word(),
            plain(reason)
        ));
        if let Some(again) = &report.again {
            text.push_str(&format!("Rerun: {}\n\n", plain(&format!("`{again}`"))));
        }
    }
    let notes = rehearse_nomad::finding::to_notes(&report.findings);
    for note in &notes {
        text.push_str(&format!("- {}\n", plain(note)));
    }
    if !notes.is_empty() {
        text.push('\n');
    }
    if report.measures.is_empty() {
        return text;
    }
    // The measurements of a run that passed are hidden until the reader opens them.
    let passed = report.verdict == Verdict::Passed;
    if passed {
        let count = report.measures.len();
        text.push_str(&format!(
            "<details><summary>{count} measurements</summary>\n\n"
        ));
    }
    text.push_str("| measure | value | allowed |\n|---|--:|--:|\n");
    for measure in &report.measures {
        text.push_str(&format!(
            "| {} | {} | {} |\n",
            plain(&measure.name),
            format_number(measure.value),
            format_limits(measure, format_number)
        ));
    }
    if passed {
        text.push_str("\n</details>\n");
    }
    text
}

/// Escapes the cells.
pub fn table_row(cells: &[impl AsRef<str>]) -> String {
    let cells = Vec::from_iter(cells.iter().map(|cell| plain(cell.as_ref())));
    format!("| {} |\n", cells.join(" | "))
}

fn mark(report: &Report) -> &'static str {
    match report.verdict {
        _ if report.is_left_out() => "⏭️",
        Verdict::Passed => "✅",
        Verdict::Skipped | Verdict::Inconclusive => "❔",
        Verdict::Failed => "❌",
    }
}
