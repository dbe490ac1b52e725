//! Formats a comparison of runs for a terminal, or for the summary of a build.

use super::runs::Comparison;
use super::table::{Cell, Mark, Row};
use crate::escape::{self, markdown};
use crate::plural::counted;

/// Returns the answer, the sides, the differences, and the measurements next to each other. What was not
/// compared is only counted.
#[must_use]
pub fn to_text(comparison: &Comparison) -> String {
    let mut lines = common_lines(comparison);
    if let count @ 1.. = comparison.not_compared.len() {
        let items = counted(count, "item");
        lines.push(format!("not compared: {items}; `--details` lists them"));
    }
    escape::joined(&lines)
}

/// Like [`to_text`], but also lists the times that follow from the timers, and what was not compared.
#[must_use]
pub fn to_detailed_text(comparison: &Comparison) -> String {
    let mut lines = common_lines(comparison);
    for row in comparison.timer_rows() {
        let spans: Vec<&str> = row.cells.iter().map(|cell| cell.value.as_str()).collect();
        let times = if spans.iter().all(|span| *span == spans[0]) {
            vec![format!("{} on all sides", spans[0])]
        } else {
            spans
                .iter()
                .enumerate()
                .map(|(side, span)| format!("{span} in {}", comparison.label(side)))
                .collect()
        };
        lines.push(format!("predicted: {} {}", row.name, times.join(", ")));
    }
    for left_out in &comparison.not_compared {
        lines.push(format!("not compared: {}: {}", left_out.of, left_out.why));
    }
    escape::joined(&lines)
}

fn common_lines(comparison: &Comparison) -> Vec<String> {
    let mut lines = vec![comparison.answer()];
    for (number, side) in (1..).zip(&comparison.sides) {
        lines.push(format!("side {number}: {} ({})", side.name, side.ground));
    }
    lines.push(format!("compared: {}", comparison.extent()));
    for drift in &comparison.drifts {
        lines.push(format!("drift: {}", comparison.describe(drift)));
    }
    for unread in comparison.unread() {
        lines.push(format!("not read: {}: {}", unread.of, unread.why));
    }
    for unsure in comparison.unsure() {
        lines.push(format!("unsure: {}: {}", unsure.of, unsure.why));
    }
    for warning in &comparison.warnings {
        lines.push(format!("note: {warning}"));
    }
    if !comparison.scenarios.is_empty() {
        lines.push(String::new());
        lines.extend(table(comparison));
        lines.push(String::new());
    }
    lines
}

fn table(comparison: &Comparison) -> Vec<String> {
    let mut rows = vec![[vec![String::new()], comparison.labels()].concat()];
    for row in comparison.rows() {
        let indent = if row.is_heading { "" } else { "  " };
        let mut texts = vec![format!("{indent}{}", row.name)];
        texts.extend(row.cells.iter().map(cell_text));
        rows.push(texts);
    }
    let widths: Vec<usize> = (0..rows[0].len())
        .filter_map(|column| rows.iter().map(|row| row[column].chars().count()).max())
        .collect();
    let mut lines = Vec::new();
    for row in &rows {
        let mut line = String::new();
        for (text, width) in row.iter().zip(&widths) {
            line.push_str(text);
            line.push_str(&" ".repeat(width + 3 - text.chars().count()));
        }
        lines.push(line.trim_end().to_owned());
    }
    lines
}

fn value_with_ratio(cell: &Cell) -> String {
    match &cell.ratio {
        Some(ratio) => format!("{} ({ratio})", cell.value),
        None => cell.value.clone(),
    }
}

fn cell_text(cell: &Cell) -> String {
    let value = value_with_ratio(cell);
    match cell.mark {
        None => value,
        Some(mark @ Mark::NotCompared) => format!("{value} ({})", mark.word()),
        Some(mark) => format!("{value} <- {}", mark.word()),
    }
}

/// Returns the comparison in Markdown for the summary of a build.
#[must_use]
pub fn to_markdown(comparison: &Comparison) -> String {
    let mut text = format!("### {}\n\n", comparison.answer());
    for drift in &comparison.drifts {
        let drift = markdown(&comparison.describe(drift));
        text.push_str(&format!("- **drift**: {drift}\n"));
    }
    for unsure in comparison.unsure() {
        let (of, why) = (markdown(&unsure.of), markdown(&unsure.why));
        text.push_str(&format!("- *unsure*: {of}: {why}\n"));
    }
    for warning in &comparison.warnings {
        text.push_str(&format!("\n> {}\n", markdown(warning)));
    }
    let heads: Vec<String> = (comparison.sides.iter())
        .map(|side| format!("{} ({})", markdown(&side.name), markdown(&side.ground)))
        .collect();
    let rule = "|---".repeat(heads.len() + 1);
    text.push_str(&format!("\n| | {} |\n{rule}|\n", heads.join(" | ")));
    let rows = comparison.rows().into_iter().chain(comparison.timer_rows());
    text.extend(rows.map(|row| markdown_row(&row)));
    text.push_str(&format!("\nCompared: {}.\n", comparison.extent()));
    if let count @ 1.. = comparison.not_compared.len() {
        let items = counted(count, "item");
        text.push_str(&format!(
            "\n<details><summary>{items} not compared</summary>\n\n"
        ));
        for left_out in &comparison.not_compared {
            let (of, why) = (markdown(&left_out.of), markdown(&left_out.why));
            text.push_str(&format!("- {of}: {why}\n"));
        }
        text.push_str("\n</details>\n");
    }
    text
}

fn markdown_row(row: &Row) -> String {
    let cells: Vec<String> = row.cells.iter().map(markdown_cell).collect();
    let bold = if row.is_heading { "**" } else { "" };
    let name = markdown(&row.name);
    format!("| {bold}{name}{bold} | {} |\n", cells.join(" | "))
}

fn markdown_cell(cell: &Cell) -> String {
    let value = value_with_ratio(cell);
    match cell.mark {
        None => value,
        Some(mark @ Mark::Drift) => format!("{value} **{}**", mark.word()),
        Some(mark) => format!("{value} *{}*", mark.word()),
    }
}
