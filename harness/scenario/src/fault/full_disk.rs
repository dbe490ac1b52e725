//! A full disk: everything that an agent writes to its data folder fails until there is space again.

use async_trait::async_trait;

use super::{FaultAction, FaultInfo};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Target};

pub(super) struct FullDisk;

#[async_trait]
impl FaultAction for FullDisk {
    fn info(&self) -> FaultInfo {
        FaultInfo {
            name: "full-disk",
            about: "completely fills a running agent's data disk; healing frees it, and \
                    starts the agent if it ended",
            needs: Some(Capability::Fill),
            takes_down: true,
        }
    }

    async fn inject(
        &self,
        target: &dyn Target,
        agent: &AgentName,
        _: &[AgentName],
    ) -> Result<(), ControlError> {
        target.fill(agent).await
    }

    async fn heal(&self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
        target.unfill(agent).await?;
        super::start_if_ended(target, agent).await
    }
}
