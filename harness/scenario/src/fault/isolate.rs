//! Complete network cuts between some agents.

use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims};

/// A network cut: the agent runs, but reaches no other agent. This machine can still reach it.
pub(super) const ISOLATE: FaultWord = FaultWord {
    name: "isolate",
    about: "cuts an agent off from all other agents, both ways",
    needs: Some(Capability::Isolate),
    victims: Victims::Agents,
    takes_down: false,
    inject: |target, agent, _| Box::pin(isolate(target, agent)),
    heal: |target, agent| target.heal(agent),
    effect: Effect::Filter,
};

async fn isolate(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    let others = super::agents_where(target, |info| info.name != *agent);
    target.isolate(agent, &others).await?;
    target.cover_new_agents(agent, &[Role::Server, Role::Client])
}

/// A network partition: the chosen agents reach each other, but no other agent.
pub(super) const PARTITION: FaultWord = FaultWord {
    name: "partition",
    about: "cuts the chosen agents off from all others, both ways; they stay connected to each other",
    inject: |target, agent, together| Box::pin(partition(target, agent, together)),
    ..ISOLATE
};

async fn partition(
    target: &dyn Target,
    agent: &AgentName,
    together: &[AgentName],
) -> Result<(), ControlError> {
    let others = super::agents_where(target, |info| !together.contains(&info.name));
    target.isolate(agent, &others).await?;
    target.cover_new_agents(agent, &[Role::Server, Role::Client])
}

/// Cuts an agent off from the servers. A client keeps running, but cannot reach any server.
pub(super) const DETACH: FaultWord = FaultWord {
    name: "detach",
    about: "cuts an agent off from all servers, both ways; clients still reach each other",
    inject: |target, agent, _| Box::pin(detach(target, agent)),
    ..ISOLATE
};

async fn detach(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    let servers = super::agents_where(target, |info| {
        info.role == Role::Server && info.name != *agent
    });
    target.isolate(agent, &servers).await?;
    target.cover_new_agents(agent, &[Role::Server])
}
