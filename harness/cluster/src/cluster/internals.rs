//! What `nomad-harness` and this project's tests need of a cluster and its builder. These are traits, so that users do
//! not get the methods.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{MutexGuard, PoisonError};
use std::time::Instant;

use rehearse_nomad::environment::Environment;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::ControlError;

use super::{Cluster, ClusterBuilder, StartError, TestClusterSetup, failed};
use crate::engine::EngineRequest;
use crate::local::{LocalCluster, store_secrets};

/// What a test has done with its cluster.
#[derive(Default)]
pub struct Changes {
    /// Whether it may have got a fault.
    pub is_disturbed: bool,
    /// The faults that it has given to agents.
    pub faults: Vec<InjectedFault>,
    /// What its logs must not show.
    pub secrets: RunSecrets,
    /// The agents that are cut off from others.
    pub isolated: BTreeSet<AgentName>,
    /// The user's containers that are cut off.
    pub(super) cut_off: Vec<String>,
    /// The address of each, and what keeps it running.
    pub listeners: BTreeMap<Listener, (SocketAddr, Box<dyn Send>)>,
    /// The file, the namespace and the ID in that file of each deployed job, by its namespace and ID here.
    pub jobs: BTreeMap<[String; 2], [String; 3]>,
    /// Whether it has dropped the cluster.
    pub has_ended: bool,
}

pub struct InjectedFault {
    pub at: Instant,
    pub agent: AgentName,
    /// As in scenarios, e.g. `kill`.
    pub name: &'static str,
}

impl Changes {
    pub fn record_fault(&mut self, agent: &AgentName, name: &'static str) {
        self.faults.push(InjectedFault {
            at: Instant::now(),
            agent: agent.clone(),
            name,
        });
    }
}

/// A port that stays open until the test drops its cluster.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub enum Listener {
    ApiProxy,
    LoadBalancer {
        job: String,
        port: String,
    },
    /// It leads tasks to this port of the test.
    HostPort(u16),
}

pub trait ClusterInternals {
    /// Returns the cluster as the target of faults, probes and scenarios. No other test gets a shared cluster after this.
    fn target(&self) -> &LocalCluster;

    /// Like [`Self::target`], for callers that record their [`Changes`] themselves.
    fn inner(&self) -> &LocalCluster;

    fn setup(&self) -> &TestClusterSetup;

    fn changes(&self) -> MutexGuard<'_, Changes>;

    /// Returns a value that does not keep the cluster. Otherwise, a test that still has a deployment could not give a
    /// shared cluster back.
    fn handle(&self) -> Self;

    /// Hides these in errors, and in the logs that are saved.
    fn add_secrets(&self, secrets: &RunSecrets) -> std::io::Result<()>;

    /// Undoes [`Cluster::cut_off`].
    fn heal_containers(&self) -> impl Future<Output = Result<(), ControlError>> + Send;
}

impl ClusterInternals for Cluster {
    fn target(&self) -> &LocalCluster {
        self.changes().is_disturbed = true;
        &self.inner
    }

    fn inner(&self) -> &LocalCluster {
        &self.inner
    }

    fn setup(&self) -> &TestClusterSetup {
        &self.setup
    }

    fn changes(&self) -> MutexGuard<'_, Changes> {
        self.changes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn handle(&self) -> Self {
        Self {
            inner: self.inner.clone(),
            setup: self.setup.clone(),
            log_folder: self.log_folder.clone(),
            turn: None,
            changes: self.changes.clone(),
            is_owner: false,
        }
    }

    fn add_secrets(&self, secrets: &RunSecrets) -> std::io::Result<()> {
        let mut changes = self.changes();
        changes.secrets.add_all(secrets);
        store_secrets(&self.inner, secrets)
    }

    async fn heal_containers(&self) -> Result<(), ControlError> {
        let containers = self.changes().cut_off.clone();
        for container in &containers {
            self.inner
                .heal_guest(container)
                .await
                .map_err(failed("heal the container", container))?;
        }
        self.changes().cut_off.clear();
        Ok(())
    }
}

pub trait BuilderInternals {
    /// Sets where the agents' program comes from. No environment variable changes that.
    fn engine_request(self, request: EngineRequest) -> Self;

    /// Sets the folders and the address of the Docker engine.
    fn environment(self, environment: Environment) -> Self;

    /// Fills in what the code has left open.
    fn into_setup(self) -> Result<TestClusterSetup, StartError>;
}

impl BuilderInternals for ClusterBuilder {
    fn engine_request(mut self, request: EngineRequest) -> Self {
        self.choices.kind = Some(request.kind);
        self.choices.is_whole_engine = true;
        self.setup.request.engine = request;
        self
    }

    fn environment(mut self, environment: Environment) -> Self {
        self.setup.environment = environment;
        self
    }

    fn into_setup(mut self) -> Result<TestClusterSetup, StartError> {
        self.choices
            .complete(&mut self.setup.request, &read_variable)?;
        Ok(self.setup)
    }
}

fn read_variable(name: &str) -> Option<String> {
    Some(std::env::var_os(name)?.to_string_lossy().into_owned())
}
