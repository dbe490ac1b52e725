//! A gossip key that no other server has. The server cannot decrypt the others' gossip, and they cannot
//! decrypt its own.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD as BASE64;
use rehearse_nomad::client::types::MemberStatus;
use rehearse_nomad::lists::counted;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims, failure};

pub(super) const WORD: FaultWord = FaultWord {
    name: "wrong-gossip-key",
    about: "restarts a server with a gossip key that no other server has",
    needs: Some(Capability::Reconfigure),
    victims: Victims::Servers("clients take no part in gossip"),
    // The server is stopped before it gets the other key.
    takes_down: true,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Traced(|target, agent| Box::pin(trace(target, agent))),
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    let other = BASE64.encode(rand::random::<[u8; 32]>());
    restart_with(target, agent, &other).await
}

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    let known = target.local()?.gossip_key();
    let own = known
        .ok_or_else(|| failure(target, agent, "heal", "the cluster's gossip key is unknown"))?;
    restart_with(target, agent, &own).await
}

async fn trace(target: &dyn Target, agent: &AgentName) -> Option<String> {
    let seen = target.api(agent).stale().members().await.ok()?;
    let alive = seen
        .own()
        .filter(|member| member.status == MemberStatus::Alive)
        .count();
    let region = &target.agent(agent)?.region;
    let servers = super::agents_where(target, |agent| {
        agent.role == Role::Server && agent.region == *region
    });
    if alive < servers.len() {
        return Some(format!(
            "it sees {} alive in gossip",
            counted(alive, "server")
        ));
    }
    // If the others accept it with the wrong key, the fault is there, and the cluster is to blame.
    let right_key = target.local().ok()?.gossip_key()?;
    let keyring = target.api(agent).gossip_keys().await.ok()?;
    let has_wrong_key = keyring.keys.keys().any(|key| *key != right_key);
    has_wrong_key.then(|| "it has another gossip key".to_owned())
}

async fn restart_with(
    target: &dyn Target,
    agent: &AgentName,
    key: &str,
) -> Result<(), ControlError> {
    super::stop_if_running(target, agent).await?;
    // An existing keyring takes precedence over the configuration.
    target.local()?.give_gossip_key(agent, key, true).await?;
    target.start(agent).await
}
