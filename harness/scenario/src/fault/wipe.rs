//! A lost disk: the agent crashes, and starts again without its data.

use super::{Effect, FaultWord, Released};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Target};

pub(super) const WORD: FaultWord = FaultWord {
    name: "wipe",
    about: "kills an agent with SIGKILL and deletes its data; healing starts it as a new \
            agent at the same address. If all servers were wiped, their ACLs are bootstrapped again",
    needs: &[Released(Capability::Wipe)],
    takes_down: true,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| Box::pin(super::start_if_ended(target, agent)),
    effect: Effect::Process,
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.kill(agent).await?;
    target.wipe(agent).await
}
