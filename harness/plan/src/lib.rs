//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Shows which cluster a Terraform configuration would create on AWS, and finds mistakes in the
//! configuration and in job files.

#[cfg(feature = "terraform")]
pub mod aws;
pub mod job_check;
#[cfg(feature = "terraform")]
pub mod lint;
pub mod lists;
pub mod secret_names;
