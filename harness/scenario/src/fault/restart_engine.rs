//! A restart of the container engine, as in an upgrade of its package. All containers end at once, and the
//! engine does not start them again.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims};

pub(super) const WORD: FaultWord = FaultWord {
    name: "restart-engine",
    about: "restarts the Docker daemon, which ends all containers on it; needs \
            `--restart-engine-with`; healing waits for the engine and starts the agents that \
            ended",
    needs: Some(Capability::RestartEngine),
    victims: Victims::Everyone,
    takes_down: true,
    inject: |target, agent, together| Box::pin(inject(target, agent, together)),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Process,
};

async fn inject(
    target: &dyn Target,
    agent: &AgentName,
    together: &[AgentName],
) -> Result<(), ControlError> {
    // The engine is restarted once for all agents.
    if together.first().is_none_or(|first| first == agent) {
        target.restart_engine().await?;
    }
    Ok(())
}

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.engine_is_back().await?;
    super::start_if_ended(target, agent).await
}
