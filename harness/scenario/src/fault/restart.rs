//! A clean stop followed by a start, as in an upgrade.

use super::{Effect, FaultWord, Released};
use crate::spec::AgentName;
use crate::target::{Capability, ControlError, Target};

pub(super) const WORD: FaultWord = FaultWord {
    name: "restart",
    about: "stops an agent with SIGTERM and starts it again at once",
    needs: &[Released(Capability::StopStart)],
    takes_down: true,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| Box::pin(super::start_if_ended(target, agent)),
    effect: Effect::Process,
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.stop(agent).await?;
    target.start(agent).await
}
