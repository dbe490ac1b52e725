//! A clock that jumps ahead, so that everything that the servers issued before has expired. Only the clock of
//! the simulated agent changes, not the machine's.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, Target};

use super::{Effect, FaultWord, Victims};

/// 30 days: longer than the lifetime of workload identities (24 h), and shorter than that of certificates.
const AHEAD_SECONDS: u64 = 30 * 24 * 3600;

pub(super) const WORD: FaultWord = FaultWord {
    name: "clock",
    about: "sets the clock of a simulated agent 30 days ahead; the machine's own clock does not change",
    needs: Some(Capability::Clock),
    victims: Victims::Agents,
    takes_down: false,
    inject: |target, agent, _| {
        Box::pin(async move { target.local()?.set_clock(agent, AHEAD_SECONDS).await })
    },
    heal: |target, agent| Box::pin(async move { target.local()?.set_clock(agent, 0).await }),
    effect: Effect::Traced(|target, agent| Box::pin(trace(target, agent))),
};

async fn trace(target: &dyn Target, agent: &AgentName) -> Option<String> {
    let itself = target.api(agent).agent_self().await.ok()?;
    let ahead = itself.stat("runtime", "clock_ahead")?;
    Some(format!("clock {ahead} ahead"))
}
