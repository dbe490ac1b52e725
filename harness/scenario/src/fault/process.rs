//! Ways to end an agent's process. Healing starts it.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, ControlError, Shutdown, Target};

use super::{Effect, FaultWord, Victims};

/// A crash: the process ends at once, without a clean shutdown.
pub(super) const KILL: FaultWord = FaultWord {
    name: "kill",
    about: "kills an agent with SIGKILL, as if its machine lost power: its tasks die, too, \
            and its connections are reset",
    needs: Some(Capability::Kill),
    victims: Victims::Processes,
    takes_down: true,
    inject: |target, agent, _| target.kill(agent),
    heal: |target, agent| Box::pin(super::start_if_ended(target, agent)),
    effect: Effect::Process,
};

/// A clean shutdown, during which the agent can hand over its work.
pub(super) const STOP: FaultWord = FaultWord {
    name: "stop",
    about: "stops an agent with SIGTERM, as an operator would, and waits until it has ended",
    needs: Some(Capability::StopStart),
    inject: |target, agent, _| target.stop(agent, Shutdown::default()),
    ..KILL
};

/// A clean stop followed by a start, as in an upgrade.
pub(super) const RESTART: FaultWord = FaultWord {
    name: "restart",
    about: "stops an agent with SIGTERM and starts it again at once",
    needs: Some(Capability::StopStart),
    inject: |target, agent, _| Box::pin(restart(target, agent)),
    ..KILL
};

async fn restart(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.stop(agent, Shutdown::default()).await?;
    target.start(agent).await
}

/// A lost disk: the agent crashes, and starts again without its data.
pub(super) const WIPE: FaultWord = FaultWord {
    name: "wipe",
    about: "kills an agent with SIGKILL and deletes its data; healing starts it as a new \
            agent at the same address. If all servers were wiped, their ACLs are bootstrapped again",
    needs: Some(Capability::Wipe),
    victims: Victims::Agents,
    inject: |target, agent, _| Box::pin(wipe(target, agent)),
    ..KILL
};

async fn wipe(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.kill(agent).await?;
    target.local()?.wipe(agent).await
}
