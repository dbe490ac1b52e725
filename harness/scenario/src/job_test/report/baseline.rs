//! The block for `rehearse.hcl` that accepts all that a result has found.

use std::collections::BTreeSet;

use rehearse_nomad::finding::RunFindingKind;

use super::outcome::JobOutcomes;
use crate::accept::Acceptance;
use crate::report::Verdict;

pub(super) const INTRODUCTION: &str =
    "If you can live with these findings, put this into `rehearse.hcl`:";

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
    let mut lines = ["job {", "  test {", "    accept = ["]
        .map(str::to_owned)
        .to_vec();
    for entry in entries {
        let quoted = serde_json::Value::from(entry.to_string()).to_string();
        lines.push(format!(
            "      {},",
            rehearse_hcl::without_templates(&quoted)
        ));
    }
    lines.extend(["    ]", "  }", "}"].map(str::to_owned));
    lines
}
