//! Tests how a HashiCorp Nomad cluster handles failures, on local Docker, before it is deployed to AWS.
//!
//! Begin with [`Cluster`] for a test of your own, or with [`scenario`] and [`runner`] to run scenarios.

// What the command does between reading its options and printing.
#[doc(hidden)]
pub mod excerpt;
#[doc(hidden)]
pub mod failure;
#[doc(hidden)]
pub mod fleet;
#[doc(hidden)]
pub mod jobs;
#[doc(hidden)]
pub mod live;
#[doc(hidden)]
pub mod runs;

#[doc(hidden)]
pub mod matrix;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod settings;

pub mod target {
    //! Running clusters, local or on AWS, and the operations that they support.

    #[doc(hidden)]
    pub use rehearse_cluster::backend as docker;
    pub use rehearse_live::cluster as aws;
    pub use rehearse_nomad::target::*;
}

#[doc(hidden)]
pub mod terraform {
    pub use rehearse_plan::aws;
    pub use rehearse_terraform::*;
}

#[cfg(feature = "testcontainers")]
pub use rehearse_cluster::dev_agent;
pub use rehearse_cluster::{Agent, Cluster, ClusterBuilder, Source};
pub use rehearse_conformance as conformance;
pub use rehearse_nomad::client as nomad;
pub use rehearse_nomad::{companion, directory, measure, poll, spec, time_scale, timeline};
pub use rehearse_scenario::{fault, pick, probe, report, runner, scenario, step, workload};

#[doc(hidden)]
pub use {
    rehearse_cluster::{cluster, docker, doctor, emulation, engine, owner, pki, process, progress},
    rehearse_first_boot as boot,
    rehearse_live::aws,
    rehearse_nomad::{
        advisories, agent_config, causes, environment, escape, files, slowness, spent, tls,
    },
    rehearse_plan::{job_check, lint},
    rehearse_scenario::{adapt, adapt as stand_in, grammar, own_job, parity, shrink, soak},
};
