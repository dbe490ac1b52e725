//! Holds an agent back while its container already runs: until it is the agent's turn, or until the container's new
//! network has the faults of the old one.

use rehearse_nomad::agent_config::CONFIG_DIR;
use rehearse_nomad::spec::AgentName;

use super::LocalCluster;
use crate::docker::{ContainerPlan, DockerError, labels};
use crate::engine::BUILT_IN;

/// Returns the file that holds the agent back while it has content. Nomad ignores it among its configuration files.
fn hold_file() -> String {
    format!("{CONFIG_DIR}/.hold")
}

/// Makes a container obey [`LocalCluster::hold`]. Its image must have the built-in program.
pub(super) fn enable(plan: &mut ContainerPlan) {
    let wait = [BUILT_IN, "after", "-hold", &hold_file(), "--"].map(str::to_owned);
    plan.command.splice(0..0, wait);
    labels::set(&mut plan.labels, labels::CAN_HOLD, true);
}

impl LocalCluster {
    pub(super) async fn can_hold(&self, agent: &AgentName) -> Result<bool, DockerError> {
        let container = self.docker.container(self.container(agent)).await?;
        Ok(container.labels.contains_key(labels::CAN_HOLD))
    }

    /// Makes the agent wait for [`LocalCluster::release`] at the next start of its container.
    pub(super) async fn hold(&self, agent: &AgentName) -> Result<(), DockerError> {
        self.write_file(agent, hold_file(), "held").await
    }

    pub(super) async fn release(&self, agent: &AgentName) -> Result<(), DockerError> {
        self.write_file(agent, hold_file(), "").await
    }
}
