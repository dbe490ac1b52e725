//! Uses a comparison to stop a build.

use super::runs::Comparison;
use super::table::is_conclusive;
use crate::exit::Exit;
use crate::report::Verdict;

/// The differences that fail a gate. A missing verdict fails every gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Gate {
    /// Only different verdicts.
    Verdicts,
    /// All drift.
    All,
}

impl Comparison {
    /// Returns the exit code for a gate, and adds the reason to the warnings.
    #[doc(hidden)]
    pub fn apply_gate(&mut self, gate: Gate) -> u8 {
        let (exit, why) = if self.drifts.iter().any(|drift| drift.area == "verdict") {
            (Exit::Findings, "It fails, because verdicts differ.")
        } else if gate == Gate::All && !self.drifts.is_empty() {
            (Exit::Findings, "It fails, because there is drift.")
        } else if self.compared == 0 || !self.has_all_verdicts() {
            (
                Exit::Inconclusive,
                "It fails, because verdicts are missing.",
            )
        } else if self.drifts.is_empty() {
            (Exit::Passed, "It passes.")
        } else {
            (
                Exit::Passed,
                "It passes despite the drift, because only verdicts count.",
            )
        };
        self.warnings.insert(0, format!("GATE: {why}"));
        exit as u8
    }

    /// Returns a warning that names the scenarios without a verdict on a side, if there are any.
    pub(super) fn missing_verdicts(&self, side: usize) -> Option<String> {
        let mut missing = Vec::new();
        for row in &self.scenarios {
            let verdict = row.verdicts[side];
            if !is_conclusive(verdict) {
                let word = verdict.map_or("not run", Verdict::word);
                missing.push(format!("{} ({word})", row.scenario));
            }
        }
        (!missing.is_empty()).then(|| {
            format!(
                "MISSING: {} has no verdict for {}. With `--gate`, that is a failure.",
                self.label(side),
                missing.join(", ")
            )
        })
    }
}
