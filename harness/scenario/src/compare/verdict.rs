//! Decides the result of a comparison.

use rehearse_nomad::exit::Exit;

use super::outcome::{Area, ComparisonOutcome, Kind};

/// The differences that fail a gate. A missing verdict fails every gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Gate {
    /// Only different verdicts.
    Verdicts,
    /// All drift, and a part of an inventory whose read has failed. Inventories without runs need no verdict.
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    VerdictsDiffer,
    Drift,
    NothingCompared,
    VerdictsMissing,
    NotRead,
    /// A simulated inventory says too little about a real one.
    OnlySimulated,
    PassesDespiteDrift,
    PassesInPart,
    Passes,
}

impl ComparisonOutcome {
    /// The exit code, the page's badge and the library all follow from this.
    pub(super) fn decision(&self) -> Decision {
        let has_drift = self.has(Kind::Drift);
        let has_runs = !self.scenarios.is_empty();
        let has_unread = self.unread().next().is_some();
        let simulated = self.sides.iter().filter(|side| side.simulated).count();
        let is_mixed = simulated > 0 && simulated < self.sides.len();
        match self.gate {
            _ if self.all(Kind::Drift).any(|row| row.area == Area::Verdict) => {
                Decision::VerdictsDiffer
            }
            None | Some(Gate::All) if has_drift => Decision::Drift,
            _ if self.compared == 0 && (has_runs || self.settings == 0) => {
                Decision::NothingCompared
            }
            Some(_) if !self.has_all_verdicts() => Decision::VerdictsMissing,
            Some(Gate::Verdicts) if self.compared == 0 => Decision::VerdictsMissing,
            Some(Gate::All) if self.has(Kind::NotRead) => Decision::NotRead,
            // Without runs, the inventories are all that was asked for.
            _ if !has_runs && has_unread => Decision::NotRead,
            Some(Gate::All) if !has_runs && is_mixed => Decision::OnlySimulated,
            _ if has_drift => Decision::PassesDespiteDrift,
            _ if has_unread || !self.has_all_verdicts() => Decision::PassesInPart,
            _ => Decision::Passes,
        }
    }

    /// Returns how the command ends.
    #[must_use]
    pub fn exit(&self) -> Exit {
        match self.decision() {
            Decision::VerdictsDiffer | Decision::Drift => Exit::Findings,
            Decision::NothingCompared
            | Decision::VerdictsMissing
            | Decision::NotRead
            | Decision::OnlySimulated => Exit::Inconclusive,
            Decision::PassesDespiteDrift | Decision::PassesInPart | Decision::Passes => {
                Exit::Passed
            }
        }
    }
}

impl Decision {
    pub(super) fn for_gate(self) -> &'static str {
        match self {
            Self::VerdictsDiffer => "It fails, because verdicts differ.",
            Self::Drift => "It fails, because there is drift.",
            Self::NothingCompared | Self::VerdictsMissing => {
                "It fails, because verdicts are missing."
            }
            Self::NotRead => "It fails, because a part was not read.",
            Self::OnlySimulated => {
                "It fails, because simulated agents have only a part of an inventory."
            }
            Self::PassesDespiteDrift => "It passes despite the drift, because only verdicts count.",
            Self::PassesInPart | Self::Passes => "It passes.",
        }
    }

    pub(super) fn badge(self) -> &'static str {
        match self {
            Self::VerdictsDiffer | Self::Drift => "drift",
            Self::NothingCompared => "nothing compared",
            Self::VerdictsMissing | Self::NotRead | Self::OnlySimulated | Self::PassesInPart => {
                "partly compared"
            }
            Self::PassesDespiteDrift => "verdicts agree",
            Self::Passes => "no drift",
        }
    }
}
