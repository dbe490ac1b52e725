//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Runs scenarios on a live cluster on AWS: a small client for AWS, and the cluster as a
//! `Target`.

pub mod attach;
pub mod aws;
pub mod cluster;
