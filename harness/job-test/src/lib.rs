//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Tests the user's jobs. [`ScenarioJobs::prepare`] makes the steps of one run, for a [`RunPurpose`] of `job test` or for
//! any scenario. [`report`] has the result of each job after all runs.

mod jobs;
mod prepare;
mod purpose;
pub mod report;
mod steps;
#[cfg(test)]
mod tests;

pub use self::jobs::{ScenarioJobs, UserRequest};
pub use self::prepare::{replace_sample_service, takes_jobs};
pub use self::purpose::RunPurpose;

/// How the user's jobs are tested.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum JobTestMode {
    /// By scenarios that the user has named, each of which asks what its script says.
    #[default]
    Scenario,
    /// By `run app`, which asks of each job only what its file promises. The runs decide the exit code.
    App,
    /// By `job test`: like `app`, but the jobs decide the exit code.
    JobTest,
}

impl JobTestMode {
    /// Returns whether it runs the scenarios of `app`.
    pub fn is_app(self) -> bool {
        self != Self::Scenario
    }
}
