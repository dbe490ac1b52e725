//! A clean shutdown, during which the agent can hand over its work.

use async_trait::async_trait;

use super::{FaultAction, FaultInfo};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Target};

pub(super) struct Stop;

#[async_trait]
impl FaultAction for Stop {
    fn info(&self) -> FaultInfo {
        FaultInfo {
            name: "stop",
            about: "stops an agent with SIGTERM, as an operator would, and waits until it has ended",
            needs: Some(Capability::StopStart),
            takes_down: true,
        }
    }

    async fn inject(
        &self,
        target: &dyn Target,
        agent: &AgentName,
        _: &[AgentName],
    ) -> Result<(), ControlError> {
        target.stop(agent).await
    }

    async fn heal(&self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
        super::start_if_ended(target, agent).await
    }
}
