//! Bad network connections: what an agent sends is delayed, partly lost or slow.

use async_trait::async_trait;

use super::{FaultAction, FaultInfo};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Line, Target};

pub(super) struct BadConnection {
    name: &'static str,
    about: &'static str,
    needs: Capability,
    line: Line,
}

pub(super) const DELAY: BadConnection = BadConnection {
    name: "delay",
    about: "delays everything that an agent sends by 100 ms",
    needs: Capability::Delay,
    line: Line::Late { ms: 100 },
};

pub(super) const LOSS: BadConnection = BadConnection {
    name: "loss",
    about: "drops a tenth of the packets that an agent sends",
    needs: Capability::Loss,
    line: Line::Lossy { percent: 10 },
};

pub(super) const RATE: BadConnection = BadConnection {
    name: "rate",
    about: "limits an agent to sending 256 kbit/s; packets that wait for more than 2 s are dropped",
    needs: Capability::Rate,
    line: Line::Slow { kbit_per_s: 256 },
};

#[async_trait]
impl FaultAction for BadConnection {
    fn info(&self) -> FaultInfo {
        FaultInfo {
            name: self.name,
            about: self.about,
            needs: Some(self.needs),
            takes_down: false,
        }
    }

    async fn inject(
        &self,
        target: &dyn Target,
        agent: &AgentName,
        _: &[AgentName],
    ) -> Result<(), ControlError> {
        target.shape(agent, self.line).await
    }

    async fn heal(&self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
        target.heal(agent).await
    }
}
