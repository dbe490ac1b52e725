//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

#[doc(hidden)]
pub use rehearse_cluster::{cluster, docker, doctor, emulation, engine, pki, process, progress};
#[doc(hidden)]
pub use rehearse_conformance as conformance;
#[doc(hidden)]
pub use rehearse_first_boot as boot;
#[doc(hidden)]
pub use rehearse_live::aws;
#[doc(hidden)]
pub use rehearse_nomad::{
    advisories, agent_config, causes, directory, environment, escape, files, finding, owner, poll,
    setting, slowness, spent, time_scale, timeline, tls,
};
#[doc(hidden)]
pub use rehearse_plan::{job_check, lint};
#[doc(hidden)]
pub use rehearse_scenario::job::{adapt, adapt as stand_in};
#[doc(hidden)]
pub use rehearse_scenario::{
    compare as parity, grammar, job_test as own_job, pick, probe, runner, scenario, shrink, soak,
    step, workload,
};

#[doc(hidden)]
pub mod terraform {
    pub use rehearse_plan::aws;
    pub use rehearse_terraform::*;
}

pub(crate) mod in_matrix {
    #[doc(hidden)]
    pub use crate::matrix::{CellTrigger as Occasion, MatrixCell as Cell};
}

pub(crate) mod in_settings {
    #[doc(hidden)]
    pub use crate::settings::ProjectSetting as Setting;
}

pub(crate) mod in_target {
    #[doc(hidden)]
    pub use rehearse_cluster::local as docker;
    #[doc(hidden)]
    pub use rehearse_live::cluster as aws;
}
