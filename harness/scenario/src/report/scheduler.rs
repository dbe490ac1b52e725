//! What `expect "settled"` has found in one run or many, and which combinations a scheduler soak has reached.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::FullReport;
use super::html::tables::{enclosed, section, table, table_row};
use super::html::{escaped, escaped_with_code};
use crate::lists::first_few;
use crate::plural::counted;
use crate::probe::settled::Violation;

/// How often Nomad has accepted an action, by the fault with the timing, and by the action.
pub(crate) type Reached = BTreeMap<String, BTreeMap<String, usize>>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct SchedulerReport {
    pub violations: Vec<Violation>,
    pub reached: Reached,
}

impl SchedulerReport {
    pub(super) fn is_empty(&self) -> bool {
        self.violations.is_empty() && self.reached.is_empty()
    }
}

/// Violations with the seeds of their runs.
type Group<'r> = Vec<(u64, &'r Violation)>;

/// Returns the violations by rule and known bug, each group with its heading. Unknown ones come first.
fn grouped<'r>(reports: impl IntoIterator<Item = &'r FullReport>) -> Vec<(String, Group<'r>)> {
    let mut groups: BTreeMap<_, Group<'r>> = BTreeMap::new();
    for report in reports {
        for violation in &report.scheduler.violations {
            let key = (violation.known_bug.is_some(), violation.signature());
            groups
                .entry(key)
                .or_default()
                .push((report.seed, violation));
        }
    }
    let headed = groups.into_iter().map(|((_, signature), group)| {
        let seeds = first_few(10, BTreeSet::from_iter(group.iter().map(|(seed, _)| seed)));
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

pub(super) fn lines(reports: &[FullReport]) -> Vec<String> {
    grouped(reports)
        .into_iter()
        .map(|(heading, _)| heading)
        .collect()
}

pub(super) fn html<'r>(reports: impl Iterator<Item = &'r FullReport> + Clone) -> String {
    const EXAMPLES: usize = 10;
    let mut broken = String::new();
    for (heading, group) in grouped(reports.clone()) {
        broken += &format!("<p><strong>{}</strong></p>\n", escaped_with_code(&heading));
        for (seed, violation) in group.into_iter().take(EXAMPLES) {
            let Violation {
                step, job, text, ..
            } = violation;
            let summary = escaped_with_code(&format!("seed {seed}, step {step}, `{job}`: {text}"));
            let allocations = enclosed(
                "<pre>",
                &escaped(&violation.allocations.join("\n")),
                "</pre>",
            );
            broken += &format!("<details><summary>{summary}</summary>{allocations}</details>\n");
        }
    }
    section("Broken rules", &broken)
        + &section("Accepted operator actions", &reached_table(reports))
}

fn reached_table<'r>(reports: impl Iterator<Item = &'r FullReport>) -> String {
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
    let actions = BTreeSet::from_iter(total.values().flat_map(BTreeMap::keys).copied());
    let mut rows = String::new();
    for (situation, counts) in &total {
        let mut cells = vec![escaped_with_code(situation)];
        cells.extend(
            actions
                .iter()
                .map(|action| counts.get(action).map_or("–".to_owned(), usize::to_string)),
        );
        rows += &table_row(&cells);
    }
    let head = Vec::from_iter(["fault and timing"].into_iter().chain(actions).map(escaped));
    table(&Vec::from_iter(head.iter().map(String::as_str)), &rows)
}
