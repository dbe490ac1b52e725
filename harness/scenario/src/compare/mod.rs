//! Compares two or more sides that should be equal, and reports differences that are larger than tolerated.
//! It only reads files, so clusters can be compared on another machine, and after they were removed.
//!
//! Two things can be compared. [`runs`] compares runs of scenarios: their verdicts, the order of events, the
//! ratios of measurements, and the configuration that the agents reported. [`config`] compares the
//! configuration files of two clusters' agents, and the times that follow from them; [`drifts`] formats the
//! result.
//!
//! A side can be simulated or run Nomad, and have any architecture and version. Everything that cannot be
//! compared is listed.
//!
//! `configured/cluster.rs` reads a side into one map, and `judge.rs` beside it judges each setting. `outcome.rs` has
//! the rows, `verdict.rs` decides, and `released.rs` writes the JSON. `rehearse_nomad::setting` has a setting's name,
//! what is stored of it, and what is expected to differ.

mod answer;
mod chance;
pub mod config;
mod configured;
mod defaults;
pub mod drifts;
mod html;
mod known;
mod last_results;
pub mod matrix;
mod order;
mod outcome;
mod released;
pub mod runs;
mod side;
mod soaks;
mod table;
mod text;
mod tolerance;
mod verdict;
mod windows;

use std::fmt;

use serde::{Deserialize, Serialize};

pub use configured::TimerRow;
pub use last_results::LastResults;
pub use outcome::ComparisonOutcome;
pub use released::{to_detailed_text, to_html, to_markdown, to_text};
pub use runs::{Comparison, compare};
pub use side::{ComparisonSide, SideError};
pub use tolerance::{Tolerance, ToleranceError, Tolerances};
pub use verdict::Gate;

/// A difference between two sides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drift {
    /// The kind of difference: `verdict`, `order`, `measure`, `configuration` or `timers`.
    pub area: String,
    /// What differs, e.g. `leader-failover: leaderless_ms`.
    pub of: String,
    /// The numbers of the two sides, starting at 0.
    pub sides: (usize, usize),
    /// A description of the first side's value.
    pub here: String,
    /// A description of the other side's value.
    pub there: String,
    /// The size of the difference or the tolerance, if that is useful.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub beyond: Option<String>,
    /// The position in a file, e.g. `terraform/server.tf:31`, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub place: Option<String>,
}

impl fmt::Display for Drift {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}: {} on one side, {} on the other",
            self.of, self.here, self.there
        )?;
        if let Some(beyond) = &self.beyond {
            write!(f, ": {beyond}")?;
        }
        if let Some(place) = &self.place {
            write!(f, " ({place})")?;
        }
        Ok(())
    }
}

/// Something that could not be compared.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NotCompared {
    /// What it is, e.g. `leader-failover: leaderless_ms`.
    pub of: String,
    /// The reason.
    pub why: String,
}

#[cfg(test)]
mod recorded;
#[cfg(test)]
mod tests;
