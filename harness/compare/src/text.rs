//! Formats a comparison of runs for a terminal, or for the summary of a build.

use rehearse_nomad::escape::{self, markdown};
use rehearse_nomad::lists::counted;
use rehearse_nomad::width;

use super::outcome::{Comparison, Kind, Row};
use super::table::{Cell, Mark, TableRow};

/// The rows that are always shown, with their words.
const SHOWN: [(Kind, &str); 5] = [
    (Kind::Expiring, "expiry"),
    (Kind::Drift, "drift"),
    (Kind::NotRead, "not read"),
    (Kind::NotRecorded, "not read"),
    (Kind::Chance, "unsure"),
];

impl Comparison {
    /// Returns the text for a terminal. What is accepted or was not compared is only counted.
    pub fn to_text(&self) -> String {
        let mut lines = self.common_lines();
        if let count @ 1.. = self.not_compared().count() {
            let items = counted(count, "item");
            lines.push(format!("not compared: {items}; `--verbose` lists them"));
        }
        escape::joined(&lines)
    }

    /// Returns the text for `--verbose`.
    pub fn to_detailed_text(&self) -> String {
        let mut lines = self.common_lines();
        for row in self.timer_rows() {
            let spans: Vec<&str> = row.cells.iter().map(|cell| cell.value.as_str()).collect();
            let times = if spans.iter().all(|span| *span == spans[0]) {
                vec![format!("{} on all sides", spans[0])]
            } else {
                spans
                    .iter()
                    .enumerate()
                    .map(|(side, span)| format!("{span} in {}", self.label(side)))
                    .collect()
            };
            lines.push(format!("predicted: {} {}", row.name, times.join(", ")));
        }
        for row in self.all(Kind::Accepted) {
            lines.push(format!("accepted: {}", self.describe(row)));
        }
        for row in self.not_compared() {
            lines.push(format!("not compared: {}", self.describe(row)));
        }
        let block = self.accepting_block();
        if !block.is_empty() {
            lines.extend(
                [
                    "",
                    "# To accept these differences, put this into rehearse.hcl:",
                ]
                .map(str::to_owned),
            );
            lines.extend(block);
        }
        escape::joined(&lines)
    }

    fn common_lines(&self) -> Vec<String> {
        let mut lines = vec![self.headline()];
        for (index, side) in self.sides.iter().enumerate() {
            let about = self.about_side(index);
            lines.push(format!("side {}: {} ({about})", index + 1, side.name));
        }
        if !self.scenarios.is_empty() {
            lines.push(String::new());
            lines.extend(table(self));
            lines.push(String::new());
        }

        lines.extend(
            self.broken_rule_lines()
                .map(|line| format!("broken: {line}")),
        );
        for (kind, word) in SHOWN {
            for rows in self.by_machines(kind) {
                let described = rows.iter().map(|row| self.describe_briefly(row));
                lines.extend(described.map(|text| format!("{word}: {text}")));
                lines.extend(hosts(rows[0]).map(|hosts| format!("    {hosts}")));
            }
        }
        lines.extend(self.all_notes().iter().map(|note| format!("note: {note}")));
        lines.push(format!("compared: {}", self.extent()));
        lines
    }

    /// Returns Markdown for the summary of a build.
    pub fn to_markdown(&self) -> String {
        let mut text = format!("### {}\n\n", markdown(&self.headline()));
        // Without runs, the table has only the timers.
        let table = self.markdown_table();
        let findings = self.markdown_findings();
        if self.scenarios.is_empty() {
            text += &format!("{findings}\n{table}");
        } else {
            text += &format!("{table}\n{findings}");
        }
        text += &format!("\nCompared: {}.\n", self.extent());
        for (rows, word) in [
            (Vec::from_iter(self.all(Kind::Accepted)), "accepted"),
            (Vec::from_iter(self.not_compared()), "not compared"),
        ] {
            if !rows.is_empty() {
                let items = counted(rows.len(), "item");
                text += &format!("\n<details><summary>{items} {word}</summary>\n\n");
                text.extend(
                    rows.iter()
                        .map(|row| format!("- {}\n", markdown(&self.describe(row)))),
                );
                text += "\n</details>\n";
            }
        }
        text
    }

    fn markdown_table(&self) -> String {
        let mut heads = Vec::new();
        for (index, side) in self.sides.iter().enumerate() {
            let about = markdown(&self.about_side(index));
            heads.push(format!("{} ({about})", markdown(&side.name)));
        }
        let rule = "|---".repeat(heads.len() + 1);
        let mut text = format!("| | {} |\n{rule}|\n", heads.join(" | "));
        let rows = self.result_rows().into_iter().chain(self.timer_rows());
        text.extend(rows.map(|row| markdown_row(&row)));
        text
    }

    fn markdown_findings(&self) -> String {
        let mut text = String::new();
        for line in self.broken_rule_lines() {
            text += &format!("- *broken*: {}\n", markdown(&line));
        }
        for (kind, word) in SHOWN {
            let fails = matches!(kind, Kind::Drift | Kind::Expiring);
            let stress = if fails { "**" } else { "*" };
            for rows in self.by_machines(kind) {
                for row in &rows {
                    let described = markdown(&self.describe_briefly(row));
                    text += &format!("- {stress}{word}{stress}: {described}\n");
                }
                text.extend(hosts(rows[0]).map(|hosts| format!("  - {}\n", markdown(&hosts))));
            }
        }
        for note in self.all_notes() {
            text += &format!("\n> {}\n", markdown(&note.to_string()));
        }
        text
    }
}

/// Returns the line that says what Nomad and AWS call the machines of a row.
fn hosts(row: &Row) -> Option<String> {
    Some(format!(
        "{}: {}",
        row.machines.as_ref()?,
        row.hosts.as_ref()?
    ))
}

fn table(outcome: &Comparison) -> Vec<String> {
    let mut rows = vec![[vec![String::new()], outcome.labels()].concat()];
    for row in outcome.result_rows() {
        let indent = if row.is_heading { "" } else { "  " };
        let mut texts = vec![format!("{indent}{}", row.name)];
        texts.extend(row.cells.iter().map(cell_text));
        rows.push(texts);
    }
    let widths: Vec<usize> = (0..rows[0].len())
        .filter_map(|column| rows.iter().map(|row| width::of(&row[column])).max())
        .collect();
    let mut lines = Vec::new();
    for row in &rows {
        let mut line = String::new();
        for (text, width) in row.iter().zip(&widths) {
            line.push_str(&width::padded(text, width + 3));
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

fn markdown_row(row: &TableRow) -> String {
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
