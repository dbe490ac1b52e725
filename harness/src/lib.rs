//! Tests how a HashiCorp Nomad cluster handles failures, on local Docker, before it is deployed to AWS.
//!
//! This crate re-exports the crates below `harness/`. `docs/architecture.md` describes each of them.

// What the command does between reading its options and printing.
#[doc(hidden)]
pub mod failure;
#[doc(hidden)]
pub mod fleet;
#[doc(hidden)]
pub mod jobs;
#[doc(hidden)]
pub mod runs;

pub mod matrix;
pub mod settings;

pub mod target {
    //! Running clusters, local or on AWS, and the operations that they support.

    pub use rehearse_cluster::backend as docker;
    pub use rehearse_live::cluster as aws;
    pub use rehearse_nomad::target::*;
}

pub mod terraform {
    //! Reads a Terraform configuration and the AWS cluster that it describes.

    pub use rehearse_plan::aws;
    pub use rehearse_terraform::*;
}

#[cfg(feature = "testcontainers")]
pub use rehearse_cluster::dev_agent;
pub use rehearse_cluster::{
    Agent, Cluster, ClusterBuilder, cluster, docker, doctor, emulation, engine, owner, pki,
    process, progress,
};
pub use rehearse_conformance as conformance;
pub use rehearse_first_boot as boot;
pub use rehearse_live::aws;
pub use rehearse_nomad::client as nomad;
pub use rehearse_nomad::{
    advisories, agent_config, causes, directory, environment, escape, files, measure, poll,
    slowness, spec, spent, time_scale, timeline, tls,
};
pub use rehearse_plan::{job_check, lint};
pub use rehearse_scenario::{
    adapt, fault, grammar, own_job, parity, pick, probe, report, runner, scenario, shrink, soak,
    step, workload,
};

/// The former name of [`adapt`].
#[doc(hidden)]
pub use self::adapt as stand_in;
