//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Compares two or more sides that should be equal, and reports differences that are larger than tolerated.
//! It only reads files, so clusters can be compared on another machine, and after they were removed.
//!
//! [`runs`] compares runs of scenarios: their verdicts, the order of events, and the ratios of measurements.
//! `configured/` compares the inventories.
//!
//! A side can be simulated or run Nomad, and have any architecture and version. Everything that cannot be
//! compared is listed.
//!
//! `configured/cluster.rs` reads a side into one map, and `judge.rs` beside it judges each setting. `outcome.rs` has
//! the rows, `verdict.rs` decides, and `json.rs` writes the JSON. `rehearse_nomad::setting` has a setting's name,
//! what is stored of it, and what is expected to differ.

mod answer;
mod chance;
mod configured;
mod defaults;
mod html;
mod inventory_file;
mod json;
mod known;
mod last_results;
pub mod matrix;
mod order;
mod outcome;
pub mod runs;
mod side;
mod soaks;
mod table;
mod text;
mod tolerance;
mod verdict;
mod windows;

pub use configured::TimerRow;
pub use inventory_file::store_inventory;
pub use last_results::LastResults;
pub use outcome::Comparison;
pub use side::{ComparisonSide, SideError};
pub use tolerance::{Tolerance, ToleranceError, Tolerances};
pub use verdict::Gate;

#[cfg(test)]
mod recorded;
#[cfg(test)]
#[path = "../../scenario/src/report/schema.rs"]
mod schema;
#[cfg(test)]
mod tests;
