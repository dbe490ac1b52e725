//! A network partition: the chosen agents reach each other, but no other agent.

use super::{Effect, FaultWord, Released};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Target};

pub(super) const WORD: FaultWord = FaultWord {
    name: "partition",
    about: "cuts the chosen agents off from all others, both ways; they stay connected to each other",
    needs: &[Released(Capability::Isolate)],
    takes_down: false,
    inject: |target, agent, together| Box::pin(inject(target, agent, together)),
    heal: |target, agent| target.heal(agent),
    effect: Effect::Filter,
};

async fn inject(
    target: &dyn Target,
    agent: &AgentName,
    together: &[AgentName],
) -> Result<(), ControlError> {
    let others = super::agents_where(target, |info| !together.contains(&info.name));
    target.isolate(agent, &others).await
}
