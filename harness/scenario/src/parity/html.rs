//! Formats a comparison of runs as an HTML page, with a column for each side.

use super::runs::{Comparison, MeasureRow, format_number};
use super::text::{describe_drift, format_spans, result_line};
use crate::report::html::{escaped, escaped_with_code, page};

/// Returns the page.
#[must_use]
pub fn to_html(comparison: &Comparison) -> String {
    let verdict = match comparison.exit_code() {
        0 => ("passed", "no drift"),
        31 => ("inconclusive", "nothing compared"),
        _ => ("failed", "drift"),
    };
    let mut body = format!(
        "<header class=\"hero {}\">\n<p class=\"verdict\">{}</p>\n<h1>Comparison</h1>\n\
         <p class=\"lead\">{}</p>\n",
        verdict.0,
        verdict.1,
        escaped(&result_line(comparison)),
    );
    for warning in &comparison.warnings {
        let (word, rest) = warning.split_once(": ").unwrap_or(("", warning));
        body.push_str(&format!(
            "<p class=\"banner\"><strong>{}</strong> {}</p>\n",
            escaped(word),
            escaped_with_code(rest)
        ));
    }
    body.push_str("</header>\n");
    body.push_str(&drifts(comparison));
    body.push_str(&columns(comparison));
    body.push_str(&left_out(comparison));
    page("Comparison of runs", &body)
}

fn drifts(comparison: &Comparison) -> String {
    if comparison.drifts.is_empty() {
        return String::new();
    }
    let items: String = comparison
        .drifts
        .iter()
        .map(|drift| {
            format!(
                "<li>{}</li>\n",
                escaped_with_code(&describe_drift(comparison, drift))
            )
        })
        .collect();
    format!("<section class=\"card failed\">\n<h2>Drift</h2>\n<ul>\n{items}</ul>\n</section>\n")
}

fn columns(comparison: &Comparison) -> String {
    let head: String = comparison
        .sides
        .iter()
        .enumerate()
        .map(|(place, side)| {
            format!(
                "<th><b>{}. {}</b><br>{}</th>",
                place + 1,
                escaped(&side.name),
                escaped(&side.ground)
            )
        })
        .collect();
    let mut rows = String::new();
    for row in &comparison.scenarios {
        let cells: String = row
            .verdicts
            .iter()
            .map(|verdict| match verdict {
                Some(verdict) => {
                    format!("<td><span class=\"pill {verdict}\">{verdict}</span></td>")
                }
                None => "<td>-</td>".to_owned(),
            })
            .collect();
        let name = escaped(&row.scenario);
        rows.push_str(&format!(
            "<tr class=\"scenario\"><td>{name}</td>{cells}</tr>\n"
        ));
        for measure in &row.measures {
            rows.push_str(&measure_row(comparison, &row.scenario, measure));
        }
    }
    rows.push_str(&timers(comparison));
    format!(
        "<section class=\"card\">\n<h2>Results</h2>\n<div class=\"wide\"><table>\n\
         <thead><tr><th></th>{head}</tr></thead>\n<tbody>\n{rows}</tbody>\n</table></div>\n\
         </section>\n"
    )
}

/// Returns the rows with the times that follow from the timers.
fn timers(comparison: &Comparison) -> String {
    if comparison.timers.is_empty() {
        return String::new();
    }
    let empty = "<td></td>".repeat(comparison.sides.len());
    let mut rows = format!("<tr class=\"scenario\"><td>what the timers predict</td>{empty}</tr>\n");
    for row in &comparison.timers {
        let spans = format_spans(row);
        let cells: String = spans
            .iter()
            .map(|span| match *span == spans[0] {
                true => format!("<td>{}</td>", escaped(span)),
                false => format!("<td class=\"beyond\">{}</td>", escaped(span)),
            })
            .collect();
        rows.push_str(&format!(
            "<tr><td>{}</td>{cells}</tr>\n",
            escaped(&row.what)
        ));
    }
    rows
}

fn measure_row(comparison: &Comparison, scenario: &str, row: &MeasureRow) -> String {
    let of = format!("{scenario}: {}", row.name);
    let cells: String = (0..comparison.sides.len())
        .map(|side| {
            let drifts = |drift: &super::Drift| drift.of == of && drift.sides.1 == side;
            let class = match comparison.drifts.iter().any(drifts) {
                true => " class=\"beyond\"",
                false => "",
            };
            let value = row.values[side].map_or("-".to_owned(), format_number);
            let ratio = match (side, row.ratios[side]) {
                (1.., Some(ratio)) => format!(" <small>× {ratio:.2}</small>"),
                _ => String::new(),
            };
            format!("<td{class}>{value}{ratio}</td>")
        })
        .collect();
    format!("<tr><td>{}</td>{cells}</tr>\n", escaped(&row.name))
}

fn left_out(comparison: &Comparison) -> String {
    if comparison.not_compared.is_empty() {
        return String::new();
    }
    let items: String = comparison
        .not_compared
        .iter()
        .map(|one| {
            format!(
                "<li>{}: {}</li>\n",
                escaped_with_code(&one.of),
                escaped_with_code(&one.why)
            )
        })
        .collect();
    let count = comparison.not_compared.len();
    format!(
        "<details class=\"card\">\n<summary>{count} items not compared</summary>\n<ul>\n{items}\
         </ul>\n</details>\n"
    )
}
