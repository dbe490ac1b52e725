//! A Nomad cluster on local Docker, secured as in production: for `cargo test` and for `rehearse up`.
//!
//! [`Cluster`] is where a test begins:
//!
//! ```no_run
//! use rehearse_cluster::{Cluster, EngineKind};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let cluster = Cluster::builder().engine(EngineKind::Simulator).start().await?;
//! let leader = cluster.leader().await?;
//! leader.kill().await?;
//! assert_ne!(cluster.leader().await?.name(), leader.name());
//! assert_eq!(cluster.api().await?.nodes().await?.len(), 3);
//! leader.start().await?;
//! cluster.tear_down().await?;
//! # Ok(())
//! # }
//! ```
//!
//! A cluster is removed when it is dropped, also after a panic. If the process is killed, a background process
//! removes it; if that process is killed too, `rehearse sweep` does.
//! The crate `nomad-harness` adds jobs, scenarios and Terraform.

// Without this feature, some shared code has no caller. The build with it reports what is dead.
#![cfg_attr(not(feature = "cli"), allow(dead_code, unused_imports))]

#[doc(hidden)]
pub mod cluster;
#[cfg(feature = "testcontainers")]
pub mod dev_agent;
#[doc(hidden)]
pub mod docker;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod doctor;
#[doc(hidden)]
pub mod emulation;
#[doc(hidden)]
pub mod engine;
#[doc(hidden)]
pub mod local;
mod log_excerpt;
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod pki;
#[doc(hidden)]
pub mod process;
#[doc(hidden)]
pub mod progress;

#[cfg(feature = "testcontainers")]
pub use testcontainers;

#[doc(inline)]
pub use self::{
    cluster::{Agent, Cluster, ClusterBuilder, StartError},
    engine::{EngineKind, companion::Source},
    local::LifecycleError,
};
#[doc(inline)]
pub use rehearse_nomad::{
    client::{self as nomad, Api, ApiError},
    companion::Companion,
    spec::{AgentName, Arch, DataSize, Role, Subnet},
    target::{AgentInfo, AgentState, ControlError, EngineInfo},
    time_scale::TimeScale,
};
