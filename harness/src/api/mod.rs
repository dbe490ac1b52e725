//! What tests call. Each part turns its arguments into the calls that the command makes, and a result that has not
//! passed into an error.

mod background;
#[cfg_attr(not(feature = "terraform"), path = "no_boot.rs")]
mod boot;
mod cluster;
#[cfg(feature = "scenarios")]
mod compare;
mod deployment;
mod instance;
mod job;
mod launch;
#[cfg(feature = "scenarios")]
mod outcome;
mod output_wait;
#[cfg(feature = "scenarios")]
mod rehearsal;
#[cfg(feature = "scenario-tests")]
pub mod scenario_tests;
mod task_output;
mod test_host;
mod traffic;

pub use self::boot::Terraform;
pub use self::cluster::ClusterExt;
#[cfg(feature = "scenarios")]
pub use self::compare::{Results, compare};
pub use self::deployment::Deployment;
pub use self::instance::Instance;
pub use self::job::Job;
#[cfg(feature = "scenarios")]
pub use self::outcome::{Finding, FindingKind, Outcome};
#[cfg(feature = "scenarios")]
pub use self::rehearsal::Rehearsal;
pub use self::task_output::TaskOutput;
pub use self::traffic::{Traffic, TrafficReport};
