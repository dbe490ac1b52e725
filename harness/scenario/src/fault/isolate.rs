//! A network cut: the agent runs, but reaches no other agent. This machine can still reach it.

use super::{Effect, FaultWord, Released};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Target};

pub(super) const WORD: FaultWord = FaultWord {
    name: "isolate",
    about: "cuts an agent off from all other agents, both ways",
    needs: &[Released(Capability::Isolate)],
    takes_down: false,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| target.heal(agent),
    effect: Effect::Filter,
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    let others = super::agents_where(target, |info| info.name != *agent);
    target.isolate(agent, &others).await
}
