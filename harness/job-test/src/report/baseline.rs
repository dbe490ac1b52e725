//! The block for `rehearse.hcl` that accepts all that a result has found.

use std::collections::BTreeSet;

use rehearse_nomad::accept::Acceptance;
use rehearse_nomad::finding::RunFindingKind;
use rehearse_scenario::report::Verdict;

use super::outcome::JobOutcomes;
use crate::JobTestMode;

pub(super) const INTRODUCTION: &str =
    "If you can live with these findings, set this `accept` in `rehearse.hcl`:";

/// Returns its lines, or none if no entry is missing. It repeats the user's entries, because it replaces them.
pub(super) fn block(outcomes: &JobOutcomes) -> Vec<String> {
    let mut entries = BTreeSet::new();
    for outcome in &outcomes.jobs {
        if outcome
            .counts_as()
            .is_some_and(|verdict| verdict != Verdict::Passed)
        {
            let findings = outcome.now.findings.iter().chain(&outcome.now.reason);
            let open = findings.filter(|found| found.kind != RunFindingKind::Accepted);
            entries.extend(open.filter_map(Acceptance::of));
        }
    }
    if entries.iter().all(|entry| outcomes.criteria.accepts(entry)) {
        return Vec::new();
    }

    entries.extend(outcomes.criteria.accepted.iter().cloned());
    let mut lines = vec!["accept = [".to_owned()];
    for entry in entries {
        let quoted = serde_json::Value::from(entry.to_string()).to_string();
        lines.push(format!("  {},", rehearse_hcl::without_templates(&quoted)));
    }
    lines.push("]".to_owned());

    // The block of the command wins over every other place in the file.
    let command: &[&str] = match outcomes.mode {
        JobTestMode::JobTest => &["job", "test"],
        _ => &["run"],
    };
    for name in command.iter().rev() {
        for line in &mut lines {
            line.insert_str(0, "  ");
        }
        lines.insert(0, format!("{name} {{"));
        lines.push("}".to_owned());
    }
    lines
}
