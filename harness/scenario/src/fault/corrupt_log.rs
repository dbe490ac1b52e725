//! A damaged disk: a part of a server's Raft log is overwritten. Nomad cannot repair this. An operator
//! removes the server's data and lets it join as a new server.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims};

pub(super) const WORD: FaultWord = FaultWord {
    name: "corrupt-log",
    about: "kills a server with SIGKILL, overwrites every other page of its Raft log and \
            starts it again; healing deletes its data and starts it as a new server at the \
            same address",
    needs: Some(Capability::Spoil),
    victims: Victims::Agents,
    takes_down: true,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Traced(|target, agent| Box::pin(trace(target, agent))),
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.kill(agent).await?;
    target.local()?.spoil_log(agent).await?;
    target.start(agent).await
}

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    // Only once, and only if the log was damaged: this deletes the server's data.
    if target.local()?.log_is_spoiled(agent).await? {
        if target.state(agent).await? == AgentState::Running {
            target.kill(agent).await?;
        }
        target.local()?.wipe(agent).await?;
    }
    super::start_if_ended(target, agent).await
}

async fn trace(target: &dyn Target, agent: &AgentName) -> Option<String> {
    let spoiled = target.local().ok()?.log_is_spoiled(agent).await.ok()?;
    let process = super::trace::process_state(target, agent).await?;
    spoiled.then(|| format!("Raft log damaged, {process}"))
}
