//! Formats a comparison of runs as an HTML page, with a column for each side.

use super::NotCompared;
use super::runs::Comparison;
use super::table::{Cell, Mark, Row};
use crate::exit::Exit;
use crate::plural::counted;
use crate::report::html::tables::{enclosed, folded, list, section};
use crate::report::html::{escaped, escaped_with_code, page};

/// Returns the page.
#[must_use]
pub fn to_html(comparison: &Comparison) -> String {
    let (class, word) = match comparison.exit() {
        Exit::Passed if comparison.has_all_verdicts() && comparison.unread().next().is_none() => {
            ("passed", "no drift")
        }
        Exit::Passed => ("inconclusive", "partly compared"),
        Exit::Inconclusive if comparison.scenarios.is_empty() => {
            ("inconclusive", "partly compared")
        }
        Exit::Inconclusive => ("inconclusive", "nothing compared"),
        _ => ("failed", "drift"),
    };
    let mut answer = comparison.answer();
    if let Some(first) = answer.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    let mut body = format!(
        "<header class=\"hero {class}\">\n<p class=\"verdict\">{word}</p>\n<h1>{}</h1>\n\
         <p class=\"lead\">Compared: {}.</p>\n",
        escaped(&answer),
        escaped(&comparison.extent()),
    );
    body.push_str("<dl class=\"facts\">\n");
    for side in &comparison.sides {
        let (name, ground) = (escaped(&side.name), escaped(&side.ground));
        body.push_str(&format!("<div><dt>{name}</dt><dd>{ground}</dd></div>\n"));
    }
    body.push_str("</dl>\n</header>\n");
    body += &findings(comparison);
    for warning in &comparison.warnings {
        let (word, rest) = warning.split_once(": ").unwrap_or(("", warning));
        body.push_str(&format!(
            "<p class=\"banner\"><strong>{}</strong> {}</p>\n",
            escaped(word),
            escaped_with_code(rest)
        ));
    }
    page("Comparison of runs", &(body + &details(comparison)))
}

/// Returns all of the page but its head and its notices.
pub(crate) fn sections(comparison: &Comparison) -> String {
    findings(comparison) + &details(comparison)
}

fn findings(comparison: &Comparison) -> String {
    let drifts = comparison.drifts.iter();
    let drifts = list(drifts.map(|drift| escaped_with_code(&comparison.describe(drift))));
    let open = "<section class=\"card failed\">\n<h2>Drift</h2>\n";
    enclosed(open, &drifts, "</section>\n")
        + &section("Not read", &list(comparison.unread().map(list_item)))
        + &section("Unsure", &list(comparison.unsure().map(list_item)))
}

fn details(comparison: &Comparison) -> String {
    let mut body = section("Results", &table(comparison, &comparison.rows()));
    let timers = comparison.timer_rows();
    body += &section("What the timers predict", &table(comparison, &timers));
    let left_out = &comparison.not_compared;
    let title = format!("{} not compared", counted(left_out.len(), "item"));
    body + &folded(&title, &list(left_out.iter().map(list_item)))
}

fn list_item(item: &NotCompared) -> String {
    let (of, why) = (escaped_with_code(&item.of), escaped_with_code(&item.why));
    format!("{of}: {why}")
}

fn table(comparison: &Comparison, rows: &[Row]) -> String {
    let head: String = (comparison.labels().iter())
        .map(|label| format!("<th><b>{}</b></th>", escaped(label)))
        .collect();
    let rows: String = rows.iter().map(table_row).collect();
    let open = format!(
        "<div class=\"wide\"><table class=\"sides\">\n<thead><tr><th></th>{head}</tr></thead>\n<tbody>\n"
    );
    enclosed(&open, &rows, "</tbody>\n</table></div>\n")
}

fn table_row(row: &Row) -> String {
    let class = if row.is_heading {
        " class=\"scenario\""
    } else {
        ""
    };
    let cells: String = row.cells.iter().map(cell).collect();
    format!("<tr{class}><td>{}</td>{cells}</tr>\n", escaped(&row.name))
}

fn cell(cell: &Cell) -> String {
    let mut html = match cell.verdict {
        Some(verdict) => format!("<span class=\"pill {verdict}\">{verdict}</span>"),
        None => escaped(&cell.value),
    };
    if let Some(ratio) = &cell.ratio {
        html.push_str(&format!(" <small>{ratio}</small>"));
    }
    match cell.mark {
        None => format!("<td>{html}</td>"),
        Some(mark @ Mark::NotCompared) => format!("<td>{html} <small>{}</small></td>", mark.word()),
        Some(mark) => format!("<td class=\"{0}\">{html} <b>{0}</b></td>", mark.word()),
    }
}
