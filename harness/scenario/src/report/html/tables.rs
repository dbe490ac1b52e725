//! Lists and tables: steps, elections, deployments, notes, advisories and all events.

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::EngineInfo;
use rehearse_nomad::timeline::{Timeline, TimelineEvent, TimelineEventKind};
use rehearse_nomad::{advisories, finding};
use semver::Version;

use super::{escaped_with_code, format_ms};
use crate::report::text::MINOR;
use crate::report::windows::leaderless;
use crate::report::{Report, ranges};

/// More events than this would make the page slow. `timeline.json` contains all of them.
const MOST_EVENTS: usize = 2_000;

pub(super) fn steps(report: &Report) -> String {
    if report.steps.is_empty() {
        return String::new();
    }
    let mut html = String::new();
    for step in &report.steps {
        html.push_str(&format!(
            "<li class=\"{}\" value=\"{}\"><span class=\"what\">{}</span>\
             <span class=\"took\">{}</span><span class=\"seen\">{}</span></li>\n",
            step.verdict,
            step.number,
            escaped_with_code(&step.step),
            format_ms(step.took_ms),
            escaped_with_code(&step.seen),
        ));
    }
    let out = report.steps_left_out;
    if out > 0 {
        html.push_str(&format!(
            "<li class=\"left\">{out} were skipped: the timeout was reached</li>\n"
        ));
    }
    let left = report.steps_total.saturating_sub(report.steps.len() + out);
    if left > 0 {
        html.push_str(&format!(
            "<li class=\"left\">{left} more were not reached</li>\n"
        ));
    }
    section("Steps", &format!("<ol class=\"steps\">\n{html}</ol>\n"))
}

pub(super) fn elections(timeline: &Timeline) -> String {
    let mut rows = String::new();
    for election in leaderless(timeline) {
        let (then, took) = match &election.end {
            Some((at, new)) => (
                code(new.as_str()),
                format!("about {}", format_ms(at - election.from_ms)),
            ),
            None => ("no server".to_owned(), "to the end".to_owned()),
        };
        let old = code(election.old.as_str());
        rows += &table_row(&[format_ms(election.from_ms), old, then, took]);
    }
    let head = ["at", "old leader", "new leader", "without a leader"];
    table_section("Elections", &head, &rows)
}

pub(super) fn deployments(timeline: &Timeline) -> String {
    let rows: String = timeline
        .of(TimelineEventKind::Deployment)
        .map(|event| table_row(&[format_ms(event.at_ms), escaped_with_code(&event.detail)]))
        .collect();
    table_section("Deployments", &["at", "deployment"], &rows)
}

pub(super) fn notes(report: &Report) -> String {
    // The others are in the head of the page.
    let notes = report.notes_of(&[&MINOR[..], &[finding::RunFindingKind::Changed]].concat());
    let mut items = Vec::from_iter(notes.iter().map(|note| escaped_with_code(note)));
    if let Some(evidence) = &report.evidence {
        items.push(format!("evidence: <code>{}</code>", escaped(evidence)));
    }
    section("Notes", &list(items))
}

/// Returns the known bugs and vulnerabilities of the Nomad that the agents ran.
pub(super) fn advisories(engine: &EngineInfo) -> String {
    if engine.simulated {
        return String::new();
    }
    let Ok(version) = Version::parse(&engine.version) else {
        return String::new();
    };

    let mut items = Vec::from_iter(advisories::newer_than_known(&version));
    for advisory in advisories::all_of(&version) {
        items.push(match advisory.fixed_after(&version) {
            Some(fixed) => format!("{}; fixed in {fixed}", advisory.named()),
            None => format!("{}; no fix is known", advisory.named()),
        });
    }
    let items = items.iter().map(|item| escaped_with_code(item));
    section(&format!("Advisories for Nomad {version}"), &list(items))
}

/// Returns the configuration that the agents reported.
pub(super) fn configuration(report: &Report) -> String {
    let Some(configuration) = &report.configuration else {
        return String::new();
    };
    let mut inside = String::new();
    for unread in &configuration.not_read {
        let (agent, why) = (code(unread.agent.as_str()), escaped_with_code(&unread.why));
        inside += &format!("<p>{agent} was not read: {why}</p>\n");
    }
    for group in &configuration.agents {
        let names = escaped(&ranges(group.names.iter().map(AgentName::as_str)));
        let rows = group.settings.iter().map(|(key, value)| {
            let value = value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned);
            let effect = if group.has_effect(key) {
                ""
            } else {
                "ignored by the simulator"
            };
            table_row(&[code(key), escaped(&value), effect.to_owned()])
        });
        let rows: String = rows.collect();
        inside.push_str(&table(&[&names, "set, or Nomad's default", ""], &rows));
    }
    folded("Configuration of the agents", &inside)
}

pub(super) fn events(timeline: &Timeline) -> String {
    let count = timeline.events.len();
    if count == 0 {
        return String::new();
    }
    let rows: String = timeline.events.iter().take(MOST_EVENTS).map(row).collect();
    let more = match count.saturating_sub(MOST_EVENTS) {
        0 => String::new(),
        more => format!("<p>{more} more are in <code>timeline.json</code>.</p>\n"),
    };
    let table = table(&["at", "agent", "what", "detail"], &rows);
    folded(&format!("All {count} events"), &(table + &more))
}

fn row(event: &TimelineEvent) -> String {
    let agent = event.agent.as_ref().map_or("", |agent| agent.as_str());
    format!(
        "<tr class=\"{kind}\"><td>{}</td><td>{}</td><td>{kind}</td><td>{}</td></tr>\n",
        format_ms(event.at_ms),
        escaped(agent),
        escaped_with_code(&event.detail),
        kind = kind_name(event.kind),
    )
}

/// Returns the name of a kind of event, as in the JSON format.
pub(super) fn kind_name(kind: TimelineEventKind) -> String {
    let word = serde_json::to_value(kind).unwrap_or_default();
    word.as_str().unwrap_or_default().to_owned()
}

pub(super) fn code(text: &str) -> String {
    format!("<code>{}</code>", escaped(text))
}

/// Puts HTML between tags. Without any, the tags are left out, too.
pub fn enclosed(open: &str, inside: &str, close: &str) -> String {
    if inside.is_empty() {
        return String::new();
    }
    format!("{open}{inside}{close}")
}

pub fn section(title: &str, inside: &str) -> String {
    let open = format!("<section class=\"card\">\n<h2>{title}</h2>\n");
    enclosed(&open, inside, "</section>\n")
}

/// Returns a section that is closed until the reader opens it.
pub fn folded(title: &str, inside: &str) -> String {
    let open = format!("<details class=\"card\">\n<summary>{title}</summary>\n");
    enclosed(&open, inside, "</details>\n")
}

/// The items are HTML.
pub fn list(items: impl IntoIterator<Item = String>) -> String {
    let items = items.into_iter().map(|item| format!("<li>{item}</li>\n"));
    enclosed("<ul>\n", &String::from_iter(items), "</ul>\n")
}

/// The cells are HTML.
pub fn table_row(cells: &[String]) -> String {
    format!("<tr><td>{}</td></tr>\n", cells.join("</td><td>"))
}

fn table_section(title: &str, head: &[&str], rows: &str) -> String {
    if rows.is_empty() {
        return String::new();
    }
    section(title, &table(head, rows))
}

pub fn table(head: &[&str], rows: &str) -> String {
    let head: String = head.iter().map(|cell| format!("<th>{cell}</th>")).collect();
    format!(
        "<div class=\"wide\"><table>\n<thead><tr>{head}</tr></thead>\n<tbody>\n{rows}</tbody>\n\
         </table></div>\n"
    )
}
