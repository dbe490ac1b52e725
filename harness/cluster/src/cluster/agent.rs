//! The handle of one agent.

use rehearse_nomad::client::Api;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentInfo, AgentState, ControlError, Shutdown, Target as _};

use super::{Cluster, ClusterInternals as _};
use crate::local::LocalCluster;

/// One agent of a running cluster.
#[derive(Clone, Copy, Debug)]
pub struct Agent<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) info: &'a AgentInfo,
}

impl Agent<'_> {
    /// Returns its name, e.g. `server-1`.
    pub fn name(&self) -> &AgentName {
        &self.info.name
    }

    /// Returns whether it is a server or a client.
    pub fn role(&self) -> Role {
        self.info.role
    }

    /// Returns its address, role and architecture.
    pub fn info(&self) -> &AgentInfo {
        self.info
    }

    /// Returns the client of its HTTP API, with the management token.
    pub fn api(&self) -> Api {
        self.cluster.inner.api(self.name())
    }

    /// Returns the state of its process.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn state(&self) -> Result<AgentState, ControlError> {
        self.cluster.inner.state(self.name()).await
    }

    /// Ends its process with SIGKILL and waits until it is gone.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn kill(&self) -> Result<(), ControlError> {
        self.target_of("kill").kill(self.name()).await
    }

    /// Ends its process with SIGTERM.
    ///
    /// # Errors
    /// [`ControlError`], also if it did not end within 90 s and was killed.
    pub async fn stop(&self) -> Result<(), ControlError> {
        let target = self.target_of("stop");
        target.stop(self.name(), Shutdown::default()).await
    }

    /// Starts it again, with the same address and data, and waits until its API answers. A client that finds no server
    /// may not answer yet. A network fault or a limit stays until it is healed.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn start(&self) -> Result<(), ControlError> {
        let cluster = &self.cluster.inner;
        cluster.start(self.name()).await?;
        match cluster.answers(self.name()).await {
            Ok(_) => Ok(()),
            Err(error) => Err(ControlError {
                action: "start",
                agent: cluster.called(self.name()),
                source: error.into(),
            }),
        }
    }

    /// [Stops](Agent::stop) it, and [starts](Agent::start) it again.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn restart(&self) -> Result<(), ControlError> {
        self.stop().await?;
        self.start().await
    }

    /// Freezes its process. Its connections stay open.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn pause(&self) -> Result<(), ControlError> {
        self.target_of("pause").pause(self.name()).await
    }

    /// Lets a frozen process continue.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn resume(&self) -> Result<(), ControlError> {
        self.cluster.inner.resume(self.name()).await
    }

    /// Blocks traffic between it and all other agents, in both directions.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn isolate(&self) -> Result<(), ControlError> {
        let others = self.cluster.inner.agents().iter().map(|agent| &agent.name);
        let others: Vec<AgentName> = others
            .filter(|name| *name != self.name())
            .cloned()
            .collect();
        self.isolate_from(&others).await?;
        let roles = [Role::Server, Role::Client];
        self.cluster.inner.cover_new_agents(self.name(), &roles)
    }

    /// Blocks traffic between it and some agents, in both directions.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn isolate_from(&self, peers: &[AgentName]) -> Result<(), ControlError> {
        if self
            .cluster
            .servers()
            .all(|server| server.name() == self.name() || peers.contains(server.name()))
        {
            self.cluster.changes().isolated.insert(self.name().clone());
        }
        self.target_of("isolate").isolate(self.name(), peers).await
    }

    /// Undoes [`Agent::isolate`] and [`Agent::isolate_from`].
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn heal(&self) -> Result<(), ControlError> {
        self.cluster.changes().isolated.remove(self.name());
        self.cluster.inner.heal(self.name()).await
    }

    /// Returns the last `lines` lines of its log.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn logs(&self, lines: usize) -> Result<String, ControlError> {
        self.cluster.inner.logs(self.name(), lines).await
    }

    fn target_of(&self, fault: &'static str) -> &LocalCluster {
        self.cluster.changes().record_fault(self.name(), fault);
        self.cluster.target()
    }
}
