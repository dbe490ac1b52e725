//! Formats a comparison of runs for a terminal, or for the summary of a build.

use super::Drift;
use super::configured::TimerRow;
use super::runs::{Comparison, format_cell};
use crate::escape;

/// Returns the sides, their measurements next to each other, the drift, and what was not compared.
#[must_use]
pub fn to_text(comparison: &Comparison) -> String {
    let mut lines = Vec::new();
    for (number, side) in comparison.sides.iter().enumerate() {
        lines.push(format!(
            "side {}: {} ({})",
            number + 1,
            side.name,
            side.ground
        ));
    }
    for warning in &comparison.warnings {
        lines.push(format!("note: {warning}"));
    }
    for row in &comparison.scenarios {
        let verdicts: Vec<String> = row
            .verdicts
            .iter()
            .map(|one| one.map_or("-".to_owned(), |verdict| verdict.to_string()))
            .collect();
        lines.push(format!("{:<26} {}", row.scenario, padded(&verdicts)));
        for measure in &row.measures {
            let cells: Vec<String> = (0..comparison.sides.len())
                .map(|side| format_cell(measure, side))
                .collect();
            lines.push(format!("  {:<24} {}", measure.name, padded(&cells)));
        }
    }
    for row in &comparison.timers {
        let spans = format_spans(row);
        let times = match spans.iter().all(|span| *span == spans[0]) {
            true => format!("{} on all sides", spans[0]),
            false => spans.join(", "),
        };
        lines.push(format!("predicted: {} {times}", row.what));
    }
    for left_out in &comparison.not_compared {
        lines.push(format!("not compared: {}: {}", left_out.of, left_out.why));
    }
    for drift in &comparison.drifts {
        lines.push(format!("drift: {}", describe_drift(comparison, drift)));
    }
    lines.push(result_line(comparison));
    escape::joined(&lines)
}

/// Returns the comparison in Markdown for the summary of a build.
#[must_use]
pub fn to_markdown(comparison: &Comparison) -> String {
    let mut text = format!("### {}\n\n", result_line(comparison));
    for warning in &comparison.warnings {
        text.push_str(&format!("> {}\n\n", escape::markdown(warning)));
    }
    let heads: Vec<String> = comparison
        .sides
        .iter()
        .map(|side| {
            format!(
                "{} ({})",
                escape::markdown(&side.name),
                escape::markdown(&side.ground)
            )
        })
        .collect();
    let rule = "|---".repeat(heads.len() + 1);
    text.push_str(&format!("| | {} |\n{rule}|\n", heads.join(" | ")));
    for row in &comparison.scenarios {
        let verdicts = row.verdicts.iter();
        let verdicts: Vec<String> = verdicts
            .map(|one| one.map_or("-".to_owned(), |verdict| format!("**{verdict}**")))
            .collect();
        text.push_str(&format!(
            "| **{}** | {} |\n",
            escape::markdown(&row.scenario),
            verdicts.join(" | ")
        ));
        for measure in &row.measures {
            let cells: Vec<String> = (0..heads.len())
                .map(|side| format_cell(measure, side))
                .collect();
            text.push_str(&format!(
                "| {} | {} |\n",
                escape::markdown(&measure.name),
                cells.join(" | ")
            ));
        }
    }
    for row in &comparison.timers {
        let cells = format_spans(row).join(" | ");
        text.push_str(&format!("| {} | {cells} |\n", escape::markdown(&row.what)));
    }
    for drift in &comparison.drifts {
        text.push_str(&format!(
            "\n- **drift**: {}",
            escape::markdown(&describe_drift(comparison, drift))
        ));
    }
    for left_out in &comparison.not_compared {
        let (of, why) = (
            escape::markdown(&left_out.of),
            escape::markdown(&left_out.why),
        );
        text.push_str(&format!("\n- not compared: {of}: {why}"));
    }
    text + "\n"
}

/// Returns the times that follow from each side's timers.
pub(super) fn format_spans(row: &TimerRow) -> Vec<String> {
    let spans = row.spans.iter();
    spans
        .map(|span| span.map_or_else(|| "not known".to_owned(), |span| span.to_string()))
        .collect()
}

/// Returns a description of a drift. It contains the numbers of the sides if there are more than two, or
/// their names if it is about the configuration.
pub(super) fn describe_drift(comparison: &Comparison, drift: &Drift) -> String {
    let (here, there) = drift.sides;
    if matches!(drift.area.as_str(), "configuration" | "timers") {
        let name = |side: usize| &comparison.sides[side].name;
        let beginning = format!("{}: {} in {}", drift.of, drift.here, name(here));
        return format!("{beginning}, {} in {}", drift.there, name(there));
    }
    if comparison.sides.len() == 2 {
        return drift.to_string();
    }
    format!("{drift} (sides {} and {})", here + 1, there + 1)
}

fn padded(cells: &[String]) -> String {
    let padded: Vec<String> = cells.iter().map(|cell| format!("{cell:<24}")).collect();
    padded.concat().trim_end().to_owned()
}

pub(super) fn result_line(comparison: &Comparison) -> String {
    let (drifts, compared) = (comparison.drifts.len(), comparison.compared);
    let things = match comparison.settings {
        0 => format!("{compared} items"),
        settings => format!("{compared} items and {settings} settings"),
    };
    match (drifts, compared, comparison.settings) {
        (_, 0, 0) => "nothing could be compared".to_owned(),
        (0, 0, settings) => format!("no run could be compared; no drift in {settings} settings"),
        (drifts, 0, settings) => {
            format!("no run could be compared; drift in {drifts} of {settings} settings")
        }
        (0, ..) => format!("no drift in {things} compared"),
        (drifts, ..) => format!("drift in {drifts} of {things} compared"),
    }
}
