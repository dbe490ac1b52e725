//! Scenarios: their language, their runs on a cluster, the reports, and the comparison of runs.
//!
//! Clusters are used through the trait [`target::Target`], so the same scenario runs on Docker and on AWS.

#[doc(hidden)]
pub mod accept;
#[doc(hidden)]
pub mod compare;
mod failure_kind;
pub mod fault;
mod files;
#[doc(hidden)]
pub mod grammar;
#[doc(hidden)]
pub mod guard;
#[doc(hidden)]
pub mod inventory;
#[doc(hidden)]
pub mod job;
#[doc(hidden)]
pub mod job_test;
mod lists;
#[doc(hidden)]
pub mod mutex;
mod need;
pub mod pick;
mod plural;
pub mod probe;
pub mod report;
pub mod runner;
pub mod scenario;
#[doc(hidden)]
pub mod shrink;
#[doc(hidden)]
pub mod soak;
pub mod step;
pub mod workload;

#[cfg(test)]
mod fake;
