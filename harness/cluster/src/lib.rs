//! A Nomad cluster on local Docker, secured as in production: for `cargo test` and for `rehearse up`.
//!
//! [`Cluster`] is where a test begins.

pub mod backend;
pub mod cluster;
#[cfg(feature = "testcontainers")]
pub mod dev_agent;
pub mod docker;
pub mod doctor;
pub mod emulation;
pub mod engine;
pub mod pki;
pub mod process;
pub mod progress;

pub use rehearse_nomad::client as nomad;
use rehearse_nomad::{advisories, cause_of_end};
pub use rehearse_nomad::{
    agent_config, causes, environment, escape, files, owner, poll, slowness, spec, target,
    time_scale, tls,
};

pub use cluster::{Agent, Cluster, ClusterBuilder};
