//! A crash: the process ends at once, without a clean shutdown.

use super::{Effect, FaultWord, Released};
use crate::target::Capability;

pub(super) const WORD: FaultWord = FaultWord {
    name: "kill",
    about: "kills an agent with SIGKILL, as if its machine lost power: its tasks die, too, \
            and its connections are reset",
    needs: &[Released(Capability::Kill)],
    takes_down: true,
    inject: |target, agent, _| target.kill(agent),
    heal: |target, agent| Box::pin(super::start_if_ended(target, agent)),
    effect: Effect::Process,
};
