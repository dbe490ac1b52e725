//! A clean shutdown, during which the agent can hand over its work.

use super::{Effect, FaultWord, Released};
use crate::target::Capability;

pub(super) const WORD: FaultWord = FaultWord {
    name: "stop",
    about: "stops an agent with SIGTERM, as an operator would, and waits until it has ended",
    needs: &[Released(Capability::StopStart)],
    takes_down: true,
    inject: |target, agent, _| target.stop(agent),
    heal: |target, agent| Box::pin(super::start_if_ended(target, agent)),
    effect: Effect::Process,
};
