//! A cluster for `cargo test`: the same code as `rehearse up`, with one handle for each agent.

#[warn(missing_docs)]
mod agent;
#[warn(missing_docs)]
mod builder;
mod claim;
mod disclosure;
mod internals;
mod leader;
mod setup;
mod shared;

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::companion::Companion;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::{ControlError, EngineInfo, Target as _};

pub use self::agent::Agent;
pub use self::builder::{ClusterBuilder, StartError};
pub use self::disclosure::disclose;
pub use self::internals::{BuilderInternals, Changes, ClusterInternals, Listener};
pub use self::setup::{KEEP_CLUSTER, TestClusterSetup};
use crate::local::{LifecycleError, LocalCluster, StateRoot, block_on, folder_for_test, tear_down};
use crate::progress::ProgressReporter;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// A running cluster that belongs to a test.
///
/// ```no_run
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// # use rehearse_cluster::Cluster;
/// let cluster = Cluster::builder().nomad_version("1.11.3").start().await?;
/// let old = cluster.leader().await?;
/// old.kill().await?;
/// assert_ne!(cluster.leader().await?.name(), old.name());
/// # Ok(())
/// # }
/// ```
///
/// The trait `ClusterExt` of `nomad-harness` adds the methods for jobs and faults, such as `deploy`, `job` and `heal`.
///
/// When it is dropped, the logs of its agents and tasks are written to [`Cluster::log_folder`], and it is removed. With
/// `REHEARSE_KEEP_CLUSTER=1`, it stays until `rehearse down`.
pub struct Cluster {
    inner: Arc<LocalCluster>,
    setup: Arc<TestClusterSetup>,
    log_folder: PathBuf,
    turn: Option<Turn>,
    changes: Arc<Mutex<Changes>>,
    /// Whether the cluster ends with this value.
    is_owner: bool,
}

/// A test's turn on a shared cluster.
struct Turn {
    /// It is locked. While it is empty, no other test may get the cluster as it is.
    file: File,
    /// Allocations up to this index are those of earlier tests.
    first_index: u64,
    _claim: claim::Claim,
}

impl std::fmt::Debug for Cluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cluster")
            .field("name", &self.name())
            .field("engine", &self.engine().label())
            .finish_non_exhaustive()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if !self.is_owner {
            return;
        }
        self.end_handles();
        // The test's runtime cannot work while this waits, and its connections neither. So this has its own.
        let ended = std::thread::scope(|scope| scope.spawn(|| block_on(self.end())).join());
        if let Ok(Err(error)) = ended {
            eprintln!(
                "warning: cluster `{}` stays until the next sweep: {}",
                self.name(),
                with_causes(error.as_ref())
            );
        }
    }
}

impl Cluster {
    fn new(inner: LocalCluster, setup: TestClusterSetup) -> Self {
        setup.announce(&inner);
        Self {
            inner: Arc::new(inner),
            log_folder: setup
                .request
                .log_folder
                .clone()
                .unwrap_or_else(|| folder_for_test("cluster")),
            setup: Arc::new(setup),
            turn: None,
            changes: Arc::default(),
            is_owner: true,
        }
    }

    fn end_handles(&self) {
        self.changes().has_ended = true;
        self.changes().listeners.clear();
    }

    /// A returned `Err` cannot be seen from here, so the logs are written for every test. The test runner shows these
    /// lines only if it fails.
    async fn end(&self) -> Result<(), Error> {
        let (name, docker) = (self.name(), self.setup.connect().await?);
        let root = StateRoot::new(&self.setup.environment.state_root);
        let save = async {
            // Its own connections belong to the test's runtime.
            let opened = LocalCluster::open(name, &root, docker.clone()).await?;
            crate::local::saved_logs::write(
                &opened,
                self.turn.as_ref().map_or(0, |turn| turn.first_index),
                &self.log_folder,
            )
            .await
        };
        match save.await {
            Ok(()) => eprintln!(
                "logs of `{name}`, {}: {}",
                self.engine().label(),
                self.log_folder.display()
            ),
            Err(error) => eprintln!(
                "warning: cannot write all logs to `{}`: {error}",
                self.log_folder.display()
            ),
        }
        if self.setup.request.keep {
            writeln!(
                std::io::stderr(),
                "kept: cluster `{name}` (rehearse status {name}; rehearse down {name})"
            )?;
        } else if let Some(turn) = self.turn.as_ref().filter(|_| !self.changes().is_disturbed) {
            turn.file.set_len(1)?;
        } else {
            tear_down(name, docker.as_ref(), &root, &ProgressReporter::silent()).await?;
        }
        Ok(())
    }
}

fn failed(action: &'static str, object: &str) -> impl FnOnce(Error) -> ControlError {
    move |source| ControlError {
        action,
        agent: format!("`{object}`"),
        source,
    }
}

#[warn(missing_docs)]
impl Cluster {
    /// Returns a builder with the default settings.
    pub fn builder() -> ClusterBuilder {
        ClusterBuilder::default()
    }

    /// Returns the cluster's name.
    pub fn name(&self) -> &str {
        self.inner.name()
    }

    /// Returns the program that the agents run.
    pub fn engine(&self) -> &EngineInfo {
        self.inner.engine()
    }

    /// Returns all agents, servers first.
    pub fn agents(&self) -> impl Iterator<Item = Agent<'_>> {
        self.inner.agents().iter().map(|info| Agent {
            cluster: self,
            info,
        })
    }

    /// Returns the servers.
    pub fn servers(&self) -> impl Iterator<Item = Agent<'_>> {
        self.agents().filter(|agent| agent.role() == Role::Server)
    }

    /// Returns the clients.
    pub fn clients(&self) -> impl Iterator<Item = Agent<'_>> {
        self.agents().filter(|agent| agent.role() == Role::Client)
    }

    /// Returns a process of Consul or Vault, e.g. `consul.server-1` or `vault.server`.
    pub fn companion(&self, name: &str) -> Option<Companion> {
        self.inner
            .companions()
            .into_iter()
            .find(|companion| companion.name.as_str() == name)
    }

    /// Returns the agent with this name, e.g. `server-1`.
    pub fn agent(&self, name: &str) -> Option<Agent<'_>> {
        self.agents().find(|agent| agent.name().as_str() == name)
    }

    /// Returns the leader, and waits up to 30 s if there is none. It is never a server that is dead, frozen or cut off
    /// from the majority, because it has to commit a write that changes nothing. If there are several regions, it is the
    /// leader of the first one.
    ///
    /// # Errors
    /// [`ApiError`] if no server leads in time.
    #[doc(alias = "wait_for_leader")]
    pub async fn leader(&self) -> Result<Agent<'_>, ApiError> {
        leader::wait(self).await
    }

    /// Returns the HTTP API of the [leader](Cluster::leader), with the management token.
    ///
    /// # Errors
    /// [`ApiError`] if no server leads in time.
    pub async fn api(&self) -> Result<Api, ApiError> {
        Ok(self.leader().await?.api())
    }

    /// Returns the name of its Docker network. Jobs reach a container in it by its address. The container and the
    /// cluster may be dropped in any order.
    ///
    /// # Errors
    /// [`ControlError`] if the agents are not containers.
    pub fn network(&self) -> Result<String, ControlError> {
        self.inner
            .network_for_guests()
            .map_err(failed("join the network of", self.name()))
    }

    /// Blocks the traffic between a container in the cluster's [network](Cluster::network) and all agents and tasks.
    /// The test itself still reaches it. `heal` of `nomad-harness` undoes this.
    ///
    /// # Errors
    /// [`ControlError`], e.g. if no container with this ID or name is in the network.
    pub async fn cut_off(&self, container: &str) -> Result<(), ControlError> {
        self.inner
            .cut_off_guest(container)
            .await
            .map_err(failed("cut off the container", container))?;
        self.changes().cut_off.push(container.to_owned());
        Ok(())
    }

    /// Returns the folder that gets the logs of the agents and tasks when the cluster is dropped.
    pub fn log_folder(&self) -> &Path {
        &self.log_folder
    }

    /// Removes the whole cluster: containers, network, volumes, folder. Unlike dropping it, this writes no logs.
    ///
    /// # Errors
    /// [`LifecycleError`]. The next sweep removes what is left.
    pub async fn tear_down(mut self) -> Result<(), LifecycleError> {
        self.is_owner = false;
        self.end_handles();
        self.inner.remove(&ProgressReporter::silent()).await
    }
}
