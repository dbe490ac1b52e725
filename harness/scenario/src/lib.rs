//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Scenarios: their language, their runs on a cluster, and the reports.
//!
//! Clusters are used through the trait `Target`, so the same scenario runs on Docker and on AWS.

pub mod failure_kind;
pub mod fault;
pub mod files;
pub mod grammar;
pub mod guard;
pub mod inventory;
pub mod pick;
pub mod probe;
pub mod report;
pub mod runner;
pub mod scenario;
pub mod shrink;
pub mod soak;
pub mod step;
pub mod workload;

#[cfg(test)]
mod fake;
