//! Formats a comparison of runs as an HTML page, with a column for each side.

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::lists::counted;
use rehearse_scenario::report::html::tables::{self, enclosed, folded, list, section};
use rehearse_scenario::report::html::{escaped_with_code, page};
use rehearse_scenario::report::scheduler::link_to;

use super::outcome::{Area, Comparison, Kind, Row};
use super::table::{Cell, Mark, TableRow};

impl Comparison {
    /// Returns the page.
    pub fn to_html(&self) -> String {
        let verdict = self.verdict();
        let mut answer = self.answer();
        if let Some(first) = answer.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        let mut body = format!(
            "<header class=\"hero {verdict}\">\n<p class=\"verdict\">{verdict}</p>\n<h1>{}</h1>\n\
             <p class=\"lead\">Compared: {}.</p>\n",
            escaped_with_code(&answer),
            escaped(&self.extent()),
        );
        body.push_str("<dl class=\"facts\">\n");
        for (index, side) in self.sides.iter().enumerate() {
            let (name, about) = (escaped(&side.name), escaped(&self.about_side(index)));
            body.push_str(&format!("<div><dt>{name}</dt><dd>{about}</dd></div>\n"));
        }
        body.push_str("</dl>\n</header>\n");
        let title = if self.scenarios.is_empty() {
            "Comparison of inventories"
        } else {
            "Comparison of runs"
        };
        page(title, &(body + &self.sections()))
    }

    /// Returns all of the page but its head.
    pub(crate) fn sections(&self) -> String {
        let mut body = section("Results", &self.values(&self.result_rows()));
        body += &section("Broken rules", &self.broken_rule_table());
        body += &failed("Certificates", &self.list(self.all(Kind::Expiring)));
        body += &failed("Drift", &self.differences(Kind::Drift));
        body += &section("Not read", &self.list(self.unread()));
        body += &section("Unsure", &self.list(self.all(Kind::Chance)));
        for note in self.all_notes() {
            let (title, text) = (escaped(&note.title), escaped_with_code(&note.text));
            body += &format!("<p class=\"banner\"><strong>{title}</strong> {text}</p>\n");
        }
        let timers = self.values(&self.timer_rows());
        let have_equal_timers = self
            .timers
            .iter()
            .all(|timer| timer.spans.windows(2).all(|pair| pair[0] == pair[1]));
        let block = if have_equal_timers { folded } else { section };
        body += &block("What the timers predict", &timers);
        let accepted = counted(self.all(Kind::Accepted).count(), "item");
        body += &folded(
            &format!("{accepted} accepted"),
            &self.differences(Kind::Accepted),
        );
        let left_out = counted(self.not_compared().count(), "item");
        body + &folded(
            &format!("{left_out} not compared"),
            &self.list(self.not_compared()),
        )
    }

    fn values(&self, rows: &[TableRow]) -> String {
        self.table("sides", &String::from_iter(rows.iter().map(table_row)))
    }

    fn broken_rule_table(&self) -> String {
        let mut rows = String::new();
        for rule in self.broken_rules.iter().flatten() {
            let mut cells = vec![escaped_with_code(&rule.title()) + &link_to(rule.bug())];
            cells.extend(rule.cells().map(|cell| escaped(&cell)));
            rows += &tables::table_row(&cells);
        }
        self.table("sides differences", &rows)
    }

    fn list<'r>(&self, rows: impl Iterator<Item = &'r Row>) -> String {
        list(rows.map(|row| escaped_with_code(&self.describe(row))))
    }

    /// Returns a table with a heading for each set of machines.
    fn differences(&self, kind: Kind) -> String {
        let mut html = String::new();
        for rows in self.by_machines(kind) {
            if let Some(heading) = heading(rows[0]) {
                let span = self.sides.len() + 1;
                html +=
                    &format!("<tr class=\"scenario\"><td colspan=\"{span}\">{heading}</td></tr>\n");
            }
            for row in rows {
                let why = escaped_with_code(row.why.as_deref().unwrap_or_default());
                let why = enclosed(" <small>", &why, "</small>");
                html += &format!("<tr><td>{}{why}</td>", escaped(&row.subject_on(None)));
                for side in 0..self.sides.len() {
                    let value = match &row.values {
                        Some([here, _]) if side == 0 => here,
                        Some([_, there]) if side == row.side => there,
                        _ => "",
                    };
                    html += &format!("<td>{}</td>", escaped(value));
                }
                html += "</tr>\n";
            }
        }
        self.table("sides differences", &html)
    }

    fn table(&self, class: &str, rows: &str) -> String {
        let head: String = (self.labels().iter())
            .map(|label| format!("<th><b>{}</b></th>", escaped(label)))
            .collect();
        let open = format!(
            "<div class=\"wide\"><table class=\"{class}\">\n<thead><tr><th></th>{head}</tr></thead>\n<tbody>\n"
        );
        enclosed(&open, rows, "</tbody>\n</table></div>\n")
    }
}

/// Returns the heading of the group of differences that a row begins.
fn heading(row: &Row) -> Option<String> {
    if row.area == Area::Timers {
        return Some("what follows from these settings".to_owned());
    }
    let hosts = escaped_with_code(row.hosts.as_deref().unwrap_or_default());
    Some(escaped(row.machines.as_ref()?) + &enclosed(" <small>", &hosts, "</small>"))
}

fn failed(title: &str, content: &str) -> String {
    let open = format!("<section class=\"card failed\">\n<h2>{title}</h2>\n");
    enclosed(&open, content, "</section>\n")
}

fn table_row(row: &TableRow) -> String {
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
