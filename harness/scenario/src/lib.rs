//! Scenarios: their language, their runs on a cluster, the reports, and the comparison of runs.
//!
//! Clusters are used through the trait [`target::Target`], so the same scenario runs on Docker and on AWS.

#[doc(hidden)]
pub mod adapt;
mod diagnosis;
mod failure_kind;
pub mod fault;
mod files;
mod former_names;
mod former_types;
#[doc(hidden)]
pub mod grammar;
#[doc(hidden)]
pub mod guard;
#[doc(hidden)]
pub mod inventory;
#[doc(hidden)]
mod job;
mod lists;
#[doc(hidden)]
pub mod mutex;
mod need;
#[doc(hidden)]
pub mod own_job;
#[doc(hidden)]
pub mod parity;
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

/// The former name of [`adapt`].
#[doc(hidden)]
pub use self::adapt as stand_in;
