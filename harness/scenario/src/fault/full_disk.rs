//! A full disk: everything that an agent writes to its data folder fails until there is space again.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims};

pub(super) const WORD: FaultWord = FaultWord {
    name: "full-disk",
    about: "completely fills a running agent's data disk; healing frees it, and \
            starts the agent if it ended",
    needs: Some(Capability::Fill),
    victims: Victims::Agents,
    takes_down: true,
    inject: |target, agent, _| Box::pin(async move { target.local()?.fill(agent).await }),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Limits,
};

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.local()?.unfill(agent).await?;
    super::start_if_ended(target, agent).await
}
