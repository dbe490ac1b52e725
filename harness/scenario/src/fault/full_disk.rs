//! A full disk: everything that an agent writes to its data folder fails until there is space again.

use super::{Effect, FaultWord, Released};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Target};

pub(super) const WORD: FaultWord = FaultWord {
    name: "full-disk",
    about: "completely fills a running agent's data disk; healing frees it, and \
            starts the agent if it ended",
    needs: &[Released(Capability::Fill)],
    takes_down: true,
    inject: |target, agent, _| target.fill(agent),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Limits,
};

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.unfill(agent).await?;
    super::start_if_ended(target, agent).await
}
