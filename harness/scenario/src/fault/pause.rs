//! A hang: the process exists and its connections are open, but it does not answer.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Capability, ControlError, Target};

use super::{Effect, FaultWord, Victims};

pub(super) const WORD: FaultWord = FaultWord {
    name: "pause",
    about: "freezes an agent; its connections stay open, but it does not respond",
    needs: Some(Capability::Pause),
    victims: Victims::Processes,
    takes_down: false,
    inject: |target, agent, _| target.pause(agent),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Process,
};

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    if target.state(agent).await? == AgentState::Paused {
        target.resume(agent).await?;
    }
    Ok(())
}
