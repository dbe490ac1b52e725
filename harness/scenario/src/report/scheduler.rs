//! What `expect "settled"` has found in one run or many, and which combinations a scheduler soak has reached.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::first_few;
use serde::{Deserialize, Serialize};

use super::Report;
use super::html::escaped_with_code;
use super::html::tables::{enclosed, section, table, table_row};
use crate::probe::settled::{KnownBug, Violation};

/// How often Nomad has accepted an action, by the fault with the timing, and by the action.
pub(crate) type ActionCoverage = BTreeMap<String, BTreeMap<String, usize>>;

/// The actions and the faults that a soak can draw, as [`ActionCoverage`] names them.
pub(crate) const ACTIONS: [&str; 12] = [
    "submit",
    "destructive update",
    "in-place update",
    "new placement",
    "scale",
    "promote",
    "revert",
    "stop",
    "purge",
    "kill a task",
    "force periodic",
    "collect garbage",
];
const FAULTS: [&str; 7] = [
    "`drain` of a client",
    "`ineligible` of a client",
    "`pause` of a client",
    "`kill` of a client",
    "`stop` of a client",
    "`kill` of the leader",
    "`stop` of the leader",
];

pub(crate) fn situations() -> Vec<String> {
    let mut all = vec!["no fault".to_owned()];
    for fault in FAULTS {
        all.extend(["before", "during", "after"].map(|timing| format!("{fault}, {timing}")));
    }
    all
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SchedulerReport {
    pub violations: Vec<Violation>,
    pub reached: ActionCoverage,
}

impl SchedulerReport {
    pub(super) fn is_empty(&self) -> bool {
        self.violations.is_empty() && self.reached.is_empty()
    }
}

/// Violations with their runs.
type Group<'r> = Vec<(&'r Report, &'r Violation)>;

/// Returns the violations by rule and known bug, each group with its heading. Unknown ones come first.
fn grouped<'r>(reports: impl IntoIterator<Item = &'r Report>) -> Vec<(String, Group<'r>)> {
    let mut groups: BTreeMap<_, Group<'r>> = BTreeMap::new();
    for report in reports {
        for violation in &report.scheduler.violations {
            let key = (violation.known_bug.is_some(), violation.signature());
            groups.entry(key).or_default().push((report, violation));
        }
    }
    let headed = groups.into_iter().map(|((_, signature), group)| {
        let seeds = first_few(
            10,
            BTreeSet::from_iter(group.iter().map(|(run, _)| run.seed)),
        );
        (
            format!(
                "{} (seed {seeds}) broke the {signature}",
                counted(group.len(), "job")
            ),
            group,
        )
    });
    headed.collect()
}

pub(super) fn lines(reports: &[Report]) -> Vec<String> {
    grouped(reports)
        .into_iter()
        .map(|(heading, _)| heading)
        .collect()
}

pub(super) fn broken_rules<'r>(reports: impl Iterator<Item = &'r Report>) -> String {
    const EXAMPLES: usize = 10;
    let mut broken = String::new();
    for (heading, group) in grouped(reports) {
        let bug = group[0].1.known_bug.as_deref().and_then(KnownBug::named);
        broken += &format!(
            "<p><strong>{}</strong>{}</p>\n",
            escaped_with_code(&heading),
            link_to(bug)
        );
        for (report, violation) in group.into_iter().take(EXAMPLES) {
            let Violation {
                step, job, text, ..
            } = violation;
            let summary = escaped_with_code(&format!(
                "seed {}, step {step}, `{job}`: {text}",
                report.seed
            ));
            let allocations = enclosed(
                "<pre>",
                &escaped(&violation.allocations.join("\n")),
                "</pre>",
            );
            let history = history(report, violation);
            broken +=
                &format!("<details><summary>{summary}</summary>{history}{allocations}</details>\n");
        }
    }
    section("Broken rules", &broken)
}

pub(super) fn accepted_actions<'r>(reports: impl Iterator<Item = &'r Report>) -> String {
    section("Accepted operator actions", &reached_table(reports))
}

pub fn link_to(bug: Option<&KnownBug>) -> String {
    let link = bug.and_then(KnownBug::link);
    link.map_or(String::new(), |link| {
        format!(" <a href=\"{link}\">on GitHub</a>")
    })
}

/// Returns a job's actions, the faults and its evaluations in one table, by time.
fn history(report: &Report, violation: &Violation) -> String {
    let mut events = Vec::new();
    for step in &report.steps {
        if step.number == violation.step {
            let text = format!("breaks the rule `{}`", violation.rule);
            events.push((
                step.started_ms + step.took_ms,
                format!("step {}", step.number),
                text,
            ));
        } else if violation.steps.contains(&step.number) {
            let text = format!("{}: {}", step.step, step.seen);
            events.push((step.started_ms, format!("step {}", step.number), text));
        }
    }
    for (at_ms, text) in &violation.scheduled {
        events.push((*at_ms, "evaluation".to_owned(), text.clone()));
    }
    events.sort_by(|left, right| left.0.total_cmp(&right.0));
    let rows = events.into_iter().map(|(at_ms, what, text)| {
        table_row(&[
            format!("{:.2} s", at_ms / 1000.0),
            what,
            escaped_with_code(&text),
        ])
    });
    let table = table(&["at", "what", ""], &String::from_iter(rows));
    enclosed("<div class=\"words history\">", &table, "</div>")
}

fn reached_table<'r>(reports: impl Iterator<Item = &'r Report>) -> String {
    let mut total: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
    for (situation, counts) in reports.flat_map(|report| &report.scheduler.reached) {
        for (action, count) in counts {
            *total
                .entry(situation)
                .or_default()
                .entry(action)
                .or_default() += count;
        }
    }
    if total.is_empty() {
        return String::new();
    }
    let (mut rows, mut missed) = (String::new(), Vec::new());
    for situation in situations() {
        let Some(counts) = total.get(situation.as_str()) else {
            missed.push(situation);
            continue;
        };
        let mut cells = vec![escaped_with_code(&situation)];
        cells.extend(
            ACTIONS.map(|action| counts.get(action).map_or("–".to_owned(), usize::to_string)),
        );
        rows += &table_row(&cells);
    }
    for fault in FAULTS {
        if !total.keys().any(|situation| situation.starts_with(fault)) {
            missed.retain(|situation| !situation.starts_with(fault));
            missed.push(fault.to_owned());
        }
    }
    for action in ACTIONS {
        if !total.values().any(|counts| counts.contains_key(action)) {
            missed.push(format!("the action \"{action}\""));
        }
    }
    let head = [&["fault and timing"][..], &ACTIONS].concat();
    let missed = escaped_with_code(&missed.join("; "));
    enclosed("<p><strong>Never reached:</strong> ", &missed, ".</p>\n") + &table(&head, &rows)
}
