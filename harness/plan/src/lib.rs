//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Shows which cluster a Terraform configuration would create on AWS, and finds mistakes in the
//! configuration and in job files.

// Without this feature, some shared code has no caller. The build with it reports what is dead.
#![cfg_attr(not(feature = "terraform"), allow(dead_code, unused_imports))]

#[cfg(feature = "terraform")]
pub mod aws;
pub mod job_check;
#[cfg(feature = "terraform")]
pub mod lint;
pub mod lists;
