//! Low memory: the agent keeps what it uses, but the kernel kills processes if they need much more.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims};

/// How much more memory the agent may use. With less, even an idle agent is killed at once.
const SPARE_BYTES: u64 = 8 << 20;

pub(super) const WORD: FaultWord = FaultWord {
    name: "little-memory",
    about: "limits the memory of an agent and its tasks to 8 MiB more than they use, without \
            swap: the kernel kills processes that need more",
    needs: Some(Capability::Squeeze),
    victims: Victims::Agents,
    takes_down: true,
    inject: |target, agent, _| {
        Box::pin(async move { target.local()?.squeeze(agent, Some(SPARE_BYTES)).await })
    },
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Limits,
};

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.local()?.squeeze(agent, None).await?;
    super::start_if_ended(target, agent).await
}
