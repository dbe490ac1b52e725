//! Partial network cuts: only one direction, or only one of Nomad's ports.

use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{Capability, ControlError, Target, Traffic, Way};

use super::{Effect, FaultWord, Victims};

pub(super) const MUTE: FaultWord = FaultWord {
    name: "mute",
    about: "drops everything that an agent sends to other agents; it still receives",
    needs: Some(Capability::Block),
    victims: Victims::Agents,
    takes_down: false,
    inject: |target, agent, _| Box::pin(block(target, agent, Way::Out, Traffic::All)),
    heal: |target, agent| target.heal(agent),
    effect: Effect::Filter,
};

pub(super) const DEAFEN: FaultWord = FaultWord {
    name: "deafen",
    about: "drops everything that other agents send to an agent; it can still send",
    inject: |target, agent, _| Box::pin(block(target, agent, Way::In, Traffic::All)),
    ..MUTE
};

pub(super) const HTTP: FaultWord = FaultWord {
    name: "block-http",
    about: "drops traffic between an agent and the others on port 4646 (HTTP API)",
    inject: |target, agent, _| Box::pin(block(target, agent, Way::Both, Traffic::Http)),
    ..MUTE
};

pub(super) const RPC: FaultWord = FaultWord {
    name: "block-rpc",
    about: "drops traffic between an agent and the others on port 4647 (RPC and Raft)",
    inject: |target, agent, _| Box::pin(block(target, agent, Way::Both, Traffic::Rpc)),
    ..MUTE
};

pub(super) const GOSSIP: FaultWord = FaultWord {
    name: "block-gossip",
    about: "drops traffic between an agent and the others on port 4648 (gossip, TCP and UDP)",
    inject: |target, agent, _| Box::pin(block(target, agent, Way::Both, Traffic::Gossip)),
    ..MUTE
};

async fn block(
    target: &dyn Target,
    agent: &AgentName,
    way: Way,
    traffic: Traffic,
) -> Result<(), ControlError> {
    let others = super::agents_where(target, |info| info.name != *agent);
    target.local()?.block(agent, &others, way, traffic).await?;
    target.cover_new_agents(agent, &[Role::Server, Role::Client])
}
