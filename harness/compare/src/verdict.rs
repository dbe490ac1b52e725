//! Decides the result of a comparison.

use rehearse_nomad::exit::Exit;
use rehearse_scenario::report::Verdict;

use super::outcome::{Comparison, Kind};

/// What counts in a comparison. Each scenario must have passed on all sides in any case.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Gate {
    /// Only the verdicts.
    Verdicts,
    /// Also all drift, a certificate that expires soon, and a part of an inventory whose read has failed. Inventories without runs need no verdict.
    #[default]
    All,
}

impl Comparison {
    /// Returns the result. The headline, the page, the exit code and the library all show this value.
    pub(crate) fn verdict(&self) -> Verdict {
        let mut verdicts = Vec::new();
        for verdict in self.scenarios.iter().flat_map(|row| &row.verdicts) {
            verdicts.push(match verdict {
                Some(Verdict::Skipped) | None => Verdict::Inconclusive,
                Some(verdict) => *verdict,
            });
        }
        if self.gate == Gate::All {
            verdicts.push(self.verdict_of_differences());
        }
        Verdict::combine(verdicts)
    }

    fn verdict_of_differences(&self) -> Verdict {
        // Without runs, the inventories are all that was asked for.
        let lacks_inventories = self.scenarios.is_empty()
            && (self.settings == 0 || self.has(Kind::NotRecorded) || self.is_partly_simulated());

        if self.has(Kind::Drift) || self.has(Kind::Expiring) {
            Verdict::Failed
        } else if self.has(Kind::NotRead) || lacks_inventories {
            Verdict::Inconclusive
        } else {
            Verdict::Passed
        }
    }

    /// A simulated inventory says too little about a real one.
    pub(super) fn is_partly_simulated(&self) -> bool {
        let simulated = self.sides.iter().filter(|side| side.simulated).count();
        simulated > 0 && simulated < self.sides.len()
    }

    /// Returns how the command ends.
    pub fn exit(&self) -> Exit {
        self.verdict().exit_with_findings()
    }
}
