//! Formats a comparison of configuration files for a terminal, as an HTML page, or for the summary of a
//! build.

use std::iter::repeat;

use rehearse_nomad::escape::{self, html as escaped, markdown as cell};

use super::config::{ConfigDifference, ConfigFileComparison, SourcedValue};
use super::windows::{Span, Window};
use crate::plural::counted;
use crate::report::html::tables::{section, table, table_row};
use crate::report::html::{escaped_with_code, page};

/// Returns the comparison as text for a terminal.
pub fn to_text(outcome: &ConfigFileComparison) -> String {
    let mut lines = Vec::new();
    for declared in &outcome.differences {
        if declared.declared.is_some() {
            lines.push(difference(declared));
        }
    }
    for window in &outcome.windows {
        lines.push(format!("predicted: {}", format_prediction(window)));
    }
    for (word, reason) in not_compared(outcome) {
        lines.push(format!("{word}: {reason}"));
    }
    // The drift comes last, where it is visible in a terminal.
    lines.extend(outcome.drifts().map(difference));
    lines.push(count_line(outcome));
    escape::joined(&lines) + "\n"
}

fn difference(found: &ConfigDifference) -> String {
    let (word, why) = match &found.declared {
        None => ("drift", String::new()),
        Some(why) => ("declared", format!(": {why}")),
    };
    let [of, here, there] = cells(found);
    format!("{word}: {of}: {here} here, {there} there{why}")
}

/// Returns the comparison as an HTML page. `sides` is a description of the two sides.
pub fn to_html(outcome: &ConfigFileComparison, sides: &str) -> String {
    let verdict = outcome.verdict();
    let differences: String = outcome.differences.iter().map(difference_row).collect();
    let windows: String = outcome.windows.iter().map(window_row).collect();
    let left_out: String = not_compared(outcome)
        .map(|(word, reason)| format!("<li>{word}: {}</li>\n", escaped_with_code(reason)))
        .collect();
    let head = ["", "here", "there", ""];
    let body = format!(
        "<header class=\"hero {verdict}\">\n<p class=\"verdict\">{verdict}</p>\n<h1>Configurations</h1>\n\
         <p class=\"lead\">{}</p>\n<p>{}</p>\n</header>\n{}{}<details class=\"card\" open>\n<summary>Not compared, or not executed</summary>\n\
         <ul>\n{left_out}</ul>\n</details>\n",
        escaped(&count_line(outcome)),
        escaped(sides),
        section("Differences", &table(&head, &differences)),
        section("What the timers predict", &table(&head, &windows)),
    );
    page("Comparison of configurations", &body)
}

fn difference_row(difference: &ConfigDifference) -> String {
    let class = match difference.declared {
        Some(_) => "",
        None => " class=\"beyond\"",
    };
    let [of, here, there] = cells(difference).map(|text| escaped(&text));
    let why = escaped(difference.declared.as_deref().unwrap_or("drift"));
    format!("<tr><td>{of}</td><td{class}>{here}</td><td{class}>{there}</td><td>{why}</td></tr>\n")
}

fn window_row(window: &Window) -> String {
    let (here, there) = (format_span(window.here), format_span(window.there));
    table_row(&[escaped(&window.what), here, there, String::new()])
}

/// Returns the comparison in Markdown for the summary of a build. `sides` is a description of the two sides.
pub fn to_markdown(outcome: &ConfigFileComparison, sides: &str) -> String {
    let mut text = format!(
        "### {}\n\n{}\n\n| | here | there | |\n|---|---|---|---|\n",
        count_line(outcome),
        cell(sides)
    );
    for difference in &outcome.differences {
        let [of, here, there] = cells(difference).map(|text| cell(&text));
        let why = difference
            .declared
            .as_deref()
            .map_or("**drift**".to_owned(), cell);
        text += &format!("| {of} | {here} | {there} | {why} |\n");
    }
    for window in &outcome.windows {
        let (here, there) = (format_span(window.here), format_span(window.there));
        text.push_str(&format!(
            "| {} | {here} | {there} | predicted |\n",
            cell(&window.what)
        ));
    }
    for (word, reason) in not_compared(outcome) {
        text.push_str(&format!("\n- {word}: {}", cell(reason)));
    }
    text + "\n"
}

/// Returns what was not compared, and the machines whose user data was not executed, each with a heading.
fn not_compared(outcome: &ConfigFileComparison) -> impl Iterator<Item = (&'static str, &String)> {
    let executed = repeat("not executed").zip(&outcome.not_executed);
    executed.chain(repeat("not compared").zip(&outcome.not_compared))
}

/// Returns what differs, and the values of both sides.
fn cells(difference: &ConfigDifference) -> [String; 3] {
    let of = match difference.agents.len() {
        0 => difference.key.clone(),
        _ => format!("{} of {}", difference.key, difference.agents.join(", ")),
    };
    let [here, there] = [&difference.here, &difference.there].map(format_value);
    [of, here, there]
}

fn format_value(sourced: &SourcedValue) -> String {
    let value = sourced.value.as_deref().unwrap_or("not set");
    match &sourced.place {
        Some(place) => format!("{value} ({place})"),
        None => value.to_owned(),
    }
}

pub(super) fn format_span(span: Option<Span>) -> String {
    span.map_or_else(|| "not known".to_owned(), |span| span.to_string())
}

fn format_prediction(window: &Window) -> String {
    let what = &window.what;
    let (here, there) = (format_span(window.here), format_span(window.there));
    if here == there {
        format!("{what} {here} on both sides")
    } else {
        format!("{what} {here} here, {there} there")
    }
}

fn count_line(outcome: &ConfigFileComparison) -> String {
    let drifts = outcome.drifts().count();
    format!(
        "{}: {} keys match, {}, {} declared differences",
        outcome.verdict(),
        outcome.alike,
        counted(drifts, "drift"),
        outcome.differences.len() - drifts
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drift_is_bold_in_markdown_and_the_users_text_is_not() {
        let difference = ConfigDifference {
            key: "meta.note".to_owned(),
            agents: vec!["client-1".to_owned()],
            here: SourcedValue {
                value: Some("**a**".to_owned()),
                place: None,
            },
            there: SourcedValue::default(),
            declared: None,
        };
        let outcome = ConfigFileComparison {
            differences: vec![difference],
            ..ConfigFileComparison::default()
        };
        let text = to_markdown(&outcome, "");
        assert!(
            text.contains("| **drift** |") && text.contains(r"\*\*a\*\*"),
            "{text}"
        );
    }

    #[test]
    fn machines_that_were_not_executed_are_listed_separately() {
        let outcome = ConfigFileComparison {
            alike: 1,
            not_compared: vec!["subnets: AWS alone has them".to_owned()],
            not_executed: vec!["`aws_instance.a`: its configuration is read off".to_owned()],
            ..ConfigFileComparison::default()
        };
        let text = to_text(&outcome);
        assert!(
            text.contains("not executed: `aws_instance.a`: its configuration"),
            "{text}"
        );
        assert!(text.contains("\ninconclusive: 1 keys match"), "{text}");
        assert!(!text.contains("not compared: `aws_instance.a`"), "{text}");
        assert!(to_html(&outcome, "").contains("<li>not executed: "));
        assert!(to_markdown(&outcome, "").contains("- not executed: "));
    }
}
