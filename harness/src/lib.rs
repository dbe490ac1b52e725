#![doc = include_str!("front_page.md")]
// Without this feature, some shared code has no caller. The build with it reports what is dead.
#![cfg_attr(not(feature = "cli"), allow(dead_code, unused_imports))]

#[warn(missing_docs)]
mod api;
mod ignored_settings;
mod newer_nomad;

// What the command does between reading its options and printing.
#[doc(hidden)]
pub mod access;
#[doc(hidden)]
pub mod deploy;
#[doc(hidden)]
pub mod excerpt;
#[doc(hidden)]
pub mod failure;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod fleet;
#[cfg(feature = "terraform")]
#[doc(hidden)]
pub mod from;
#[doc(hidden)]
pub mod host;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod job_test;
// While it is private, no machine code is generated for `--since` and `--render`.
#[cfg(all(feature = "scenarios", not(feature = "cli")))]
mod job_test;
#[cfg(feature = "live")]
#[doc(hidden)]
pub mod live_runs;
#[cfg(feature = "live")]
#[doc(hidden)]
pub mod mark;
#[doc(hidden)]
pub mod proxy;
#[cfg(feature = "scenarios")]
#[doc(hidden)]
pub mod runs;
#[doc(hidden)]
pub mod secrets;
#[cfg(feature = "terraform")]
#[doc(hidden)]
pub mod up;

#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod matrix;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod settings;

pub mod prelude {
    //! Everything that a test needs: `use nomad_harness::prelude::*;`.

    #[cfg(feature = "scenario-tests")]
    pub use crate::scenario_tests;
    #[cfg(feature = "testcontainers")]
    pub use crate::testcontainers::{
        ContainerAsync, GenericImage, ImageExt, core::WaitFor, runners::AsyncRunner,
    };
    pub use crate::{
        Arch, Cluster, ClusterBuilder, ClusterExt, Deployment, EngineKind, FailureKind, Fault, Job,
        Report, Source, Terraform, TestResult, Verdict,
    };
    #[cfg(feature = "scenarios")]
    pub use crate::{Gate, Rehearsal, compare};
}

/// What a test returns. `?` works with every error, and those of this crate are printed as the command prints them.
pub type TestResult<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[cfg(feature = "scenario-tests")]
#[doc(hidden)]
pub use self::api::scenario_tests::run_scenario_tests;
pub use self::api::{
    ClusterExt, Deployment, Instance, Job, TaskOutput, Terraform, Traffic, TrafficReport,
};
#[cfg(feature = "scenarios")]
pub use self::api::{Finding, FindingKind, Outcome, Rehearsal, Results, compare};
#[doc(inline)]
pub use self::failure::{Failure, FailureKind};
#[doc(inline)]
pub use rehearse_cluster::{
    Agent, AgentInfo, AgentName, AgentState, Api, ApiError, Arch, Cluster, ClusterBuilder,
    Companion, ControlError, DataSize, EngineInfo, EngineKind, LifecycleError, Role, Source,
    StartError, Subnet, TimeScale, nomad,
};
#[cfg(feature = "testcontainers")]
pub use rehearse_cluster::{dev_agent, testcontainers};
#[cfg(feature = "scenarios")]
#[doc(inline)]
pub use rehearse_compare::Gate;
#[doc(inline)]
pub use rehearse_scenario::{
    fault::Fault,
    report::{Report, Verdict},
};
