//! An overloaded machine: the agent still works, but very slowly.

use rehearse_nomad::target::Capability;

use super::{Effect, FaultWord, Victims};

/// The remaining share of a processor, which is the smallest that Docker accepts. With 3 %, a simulated leader of a
/// release build still sends its heartbeats in time.
const CPUS: f64 = 0.01;

pub(super) const WORD: FaultWord = FaultWord {
    name: "starve",
    about: "limits an agent to 1 % of one CPU core",
    needs: Some(Capability::Throttle),
    victims: Victims::Agents,
    takes_down: false,
    inject: |target, agent, _| {
        Box::pin(async move { target.local()?.throttle(agent, Some(CPUS)).await })
    },
    heal: |target, agent| Box::pin(async move { target.local()?.throttle(agent, None).await }),
    effect: Effect::Limits,
};
