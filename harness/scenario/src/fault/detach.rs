//! Cuts an agent off from the servers. A client keeps running, but cannot reach any server.

use super::{Effect, FaultWord, Released};
use crate::spec::{AgentName, Role};
use crate::target::{Capability, ControlError, Target};

pub(super) const WORD: FaultWord = FaultWord {
    name: "detach",
    about: "cuts an agent off from all servers, both ways; clients still reach each other",
    needs: &[Released(Capability::Isolate)],
    takes_down: false,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| target.heal(agent),
    effect: Effect::Filter,
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    let servers = super::agents_where(target, |info| {
        info.role == Role::Server && info.name != *agent
    });
    target.isolate(agent, &servers).await
}
