//! Runs agents without containers: each agent is a process on this machine with its own folder and
//! loopback address. It implements the same trait as Docker, so configuration, certificates, access
//! control, waiting, scenarios and removal use the same code.
//!
//! Its state is in files below `STATE_ROOT/.processes`. `rehearse_tools::processes` explains how an agent is
//! supervised, and what happens when the process that started the run is killed. Faults on networks,
//! processors, memory and disks need namespaces and control groups. A cluster gets them if it requests
//! them and the system allows it.

mod engine;
mod folders;
mod freeze;
mod limits;
mod namespaces;
mod run;
mod store;

use std::path::PathBuf;
use std::sync::Arc;

use rehearse_nomad::environment::Environment;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{Arch, ClusterSpec};
use rehearse_nomad::target::Capability;
use tokio::sync::broadcast;

use crate::docker::{self, AgentRuntime, ConnectError, DockerError, DockerErrorKind};

pub(crate) use self::engine::is_taken;
pub(crate) use self::store::{private_folder, remove as remove_folder};
pub use crate::docker::processes::ProcessRuntime;

/// The ID of this engine in a cluster's record, in place of a Docker engine's ID.
pub const ID: &str = "processes";

/// Reported before jobs can run.
pub(crate) const TASKS: &str = "jobs run as processes of this machine. They get their own environment, home directory and temporary \
    directory, but can read and change your files: run only jobs that you trust";

impl ProcessRuntime {
    /// Returns the engine of this machine.
    pub fn new(environment: &Environment) -> Self {
        Self {
            root: environment.state_root.join(".processes"),
            program: crate::engine::find_built_in(environment).ok(),
            deaths: broadcast::channel(256).0,
            codes: Arc::default(),
        }
    }

    /// Returns the path of the built-in program for the jobs of a run.
    pub(crate) fn program_of(&self, run: &str) -> PathBuf {
        self.root.join(run).join("bin/rehearse-agent")
    }

    /// Returns whether this operating system is supported.
    pub fn is_supported() -> bool {
        cfg!(target_os = "linux")
    }
}

/// Where agents run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum RuntimeChoice {
    Docker,
    Processes,
}

/// Returns the chosen engine for a new cluster. `timeout` raises the time limit for Docker's answers.
pub async fn connect(
    runtime: RuntimeChoice,
    environment: &Environment,
    timeout: Option<std::time::Duration>,
) -> Result<Arc<dyn AgentRuntime>, ConnectError> {
    if runtime == RuntimeChoice::Processes {
        return Ok(Arc::new(ProcessRuntime::new(environment)));
    }
    match docker::connect(environment).await {
        Ok(docker) => Ok(Arc::new(docker.waiting_at_least(timeout))),
        Err(error) => Err(ConnectError::ForNewCluster(Box::new(error))),
    }
}

/// Returns the first part of the cluster that needs containers.
fn needs_containers(spec: &ClusterSpec) -> Option<String> {
    if let Some(adoption) = &spec.adoption {
        return Some(format!("a cluster like `{}`", adoption.source));
    }
    let foreign = spec
        .archs()
        .into_iter()
        .find(|arch| Arch::host() != Some(*arch));
    foreign.map(|arch| format!("an agent on {arch}"))
}

/// Returns whether a fault needs agents with their own networks, disks or limits.
pub fn needs_namespaces(capability: Capability) -> bool {
    matches!(
        capability,
        Capability::Isolate
            | Capability::Block
            | Capability::Delay
            | Capability::Loss
            | Capability::Rate
            | Capability::Throttle
            | Capability::Squeeze
            | Capability::Fill
    )
}

impl ProcessRuntime {
    /// Adapts a cluster to what is possible here: if agents cannot have their own networks, they share
    /// this machine's. The error names what needs containers.
    pub(crate) async fn fit(&self, spec: &ClusterSpec) -> Result<ClusterSpec, String> {
        if let Some(what) = needs_containers(spec) {
            return Err(what);
        }
        let mut spec = spec.clone();
        spec.all_faults |= spec.data_size.is_some();
        if spec.all_faults
            && let Some(why) = self.lacks_namespaces().await
        {
            if spec.data_size.is_some() {
                return Err(format!(
                    "data of a fixed size ({}), because {why}",
                    UserOption::DataSize
                ));
            }
            spec.all_faults = false;
        }
        Ok(spec)
    }

    /// Returns why a fault is not available. `shared` says whether the agents share this machine's
    /// network.
    pub(crate) async fn why_unavailable(
        &self,
        capability: Capability,
        shared: bool,
    ) -> Option<String> {
        if capability == Capability::RestartEngine {
            let reason = format!(
                "the agents run as processes, so there is no engine to restart (use {})",
                UserOption::Target.with("docker")
            );
            return Some(reason.to_owned());
        }
        if !shared || !needs_namespaces(capability) {
            return None;
        }
        let remedy = match self.lacks_namespaces().await {
            Some(why) => {
                format!(
                    "separate ones are not possible here: {why}; use {}",
                    UserOption::Target.with("docker")
                )
            }
            None => {
                format!(
                    "use `rehearse run` without {}, which gives each agent its own",
                    UserOption::Cluster
                )
            }
        };
        Some(format!(
            "the agents run as processes and share this machine's network, disk and limits ({remedy})"
        ))
    }
}

/// Converts an error of the operating system.
fn io_error<'a>(
    action: &'static str,
    object: &'a str,
) -> impl FnOnce(std::io::Error) -> DockerError + 'a {
    use std::io::ErrorKind;
    move |error| {
        let trouble = match error.kind() {
            ErrorKind::NotFound => DockerErrorKind::NotFound,
            ErrorKind::StorageFull => DockerErrorKind::DiskFull,
            _ => DockerErrorKind::Other,
        };
        trouble.error(action, object, error)
    }
}
