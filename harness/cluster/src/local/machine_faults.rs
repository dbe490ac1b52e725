//! The faults that belong to an agent's machine, and last until they are healed.
//!
//! A container gets a new network at each start, an upgrade replaces the container, and `wipe` empties its disk. So the
//! cluster's folder records these faults, and each start restores them before the agent runs.

use std::sync::{Mutex, PoisonError};

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{ControlError, FaultInterrupted};
use serde::{Deserialize, Serialize};

use super::tool::ToolError;
use super::{ClusterFolderError, LocalCluster};
use crate::docker::{ContainerState, DockerError};

/// Steps may change the faults of one agent at the same time.
static RECORDING: Mutex<()> = Mutex::new(());

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct MachineFaults {
    /// The arguments of the tool `net` for each network fault.
    pub network: Vec<Vec<String>>,
    pub cpus: Option<f64>,
    pub memory_bytes: Option<u64>,
    pub is_disk_full: bool,
    pub clock_ahead_seconds: u64,
    /// Whether the agent waits for its network faults. It stays set if the process that starts the agent is killed.
    is_held: bool,
}

impl LocalCluster {
    pub(super) fn record_faults(
        &self,
        agent: &AgentName,
        change: impl FnOnce(&mut MachineFaults),
    ) -> Result<(), ClusterFolderError> {
        let _lock = RECORDING.lock().unwrap_or_else(PoisonError::into_inner);
        let mut faults = self.folder.read_faults(agent)?;
        change(&mut faults);
        self.folder.write_faults(agent, &faults)
    }

    /// Returns whether the agent's container runs or is paused. Only then does it have a network.
    pub(super) async fn is_machine_up(&self, agent: &AgentName) -> Result<bool, DockerError> {
        let state = self.docker.container(self.container(agent)).await?.state;
        Ok(matches!(
            state,
            ContainerState::Running | ContainerState::Paused
        ))
    }

    /// Starts the agent's container with all faults of its machine, and with the ports that are always closed.
    pub(super) async fn start_machine(&self, agent: &AgentName) -> Result<(), ToolError> {
        let was_up = self.is_machine_up(agent).await?;
        if !was_up {
            self.restore_before_start(agent).await?;
        }

        self.docker.start_container(self.container(agent)).await?;
        // This comes first, because it may rename the interface, which removes its routes.
        self.close_ports(agent).await?;

        let faults = self.folder.read_faults(agent)?;
        if faults.is_held {
            if was_up {
                // A start that was interrupted may have restored some of the faults.
                self.net_tool(agent, &["heal".to_owned()]).await?;
            }
            for arguments in &faults.network {
                self.net_tool(agent, arguments).await?;
            }
            self.release_if_held(agent).await?;
        }
        Ok(())
    }

    /// Restores the faults that need no running container, and holds the agent back for the others.
    async fn restore_before_start(&self, agent: &AgentName) -> Result<(), ToolError> {
        let faults = self.folder.read_faults(agent)?;
        let container = self.container(agent);
        if faults.cpus.is_some() {
            self.docker.limit_cpus(container, faults.cpus).await?;
        }
        if faults.memory_bytes.is_some() {
            self.docker
                .limit_memory(container, faults.memory_bytes)
                .await?;
        }
        if faults.is_disk_full {
            self.data_tool(agent, "fill").await?;
        }
        if faults.clock_ahead_seconds != 0 {
            self.write_clock(agent, faults.clock_ahead_seconds).await?;
        }
        if !faults.network.is_empty() {
            self.record_faults(agent, |faults| faults.is_held = true)?;
            self.hold(agent).await?;
        }
        Ok(())
    }

    async fn release_if_held(&self, agent: &AgentName) -> Result<(), ToolError> {
        if self.folder.read_faults(agent)?.is_held {
            self.release(agent).await?;
            self.record_faults(agent, |faults| faults.is_held = false)?;
        }
        Ok(())
    }

    /// Fails if an agent whose container has just started did not wait for its network faults.
    pub(super) async fn check_faults_lasted(&self, agent: &AgentName) -> Result<(), ControlError> {
        const ACTION: &str = "keep the network fault of";
        let faults = self.folder.read_faults(agent);
        if faults
            .map_err(self.failed(ACTION, agent))?
            .network
            .is_empty()
        {
            return Ok(());
        }

        let can_hold = self.can_hold(agent).await;
        if can_hold.map_err(self.failed(ACTION, agent))? {
            return Ok(());
        }
        Err(self.failed(ACTION, agent)(FaultInterrupted::NotHeld))
    }

    /// Removes the network faults of an agent, whether it runs or not.
    pub(super) async fn heal_network(&self, agent: &AgentName) -> Result<(), ToolError> {
        // No fault changes this machine's own network, or one that the tool cannot reach.
        if self.shares_network() || self.record.tools.is_none() {
            return Ok(());
        }

        self.record_faults(agent, |faults| faults.network.clear())?;
        if self.is_machine_up(agent).await? {
            self.net_tool_with_tasks(agent, &["heal".to_owned()])
                .await?;
        }
        self.release_if_held(agent).await
    }
}
