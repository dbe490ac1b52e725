//! Evidence that a fault is active: whether it has an effect, and the words for the report.

use futures::future::BoxFuture;
use rehearse_nomad::lists::joined_if_any;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Target};

use super::Fault;

/// Prints how many packets the kernel dropped in the agent's network.
const COUNT_DROPPED_PACKETS: [&str; 3] = ["/usr/local/bin/rehearse-agent", "net", "dropped"];

/// What a fault changes in an agent.
pub(crate) enum Effect {
    /// Its packet filter.
    Filter,
    /// The queue of the packets that it sends.
    Queue,
    /// Its process ends; only `pause` freezes it.
    Process,
    /// Its limits for processor, memory or disk.
    Limits,
    /// Something else. The function describes it, and returns `None` while it cannot be seen.
    Traced(for<'a> fn(&'a dyn Target, &'a AgentName) -> BoxFuture<'a, Option<String>>),
}

impl Fault {
    /// Returns how many packets from or to an agent were dropped so far; `None` if this fault drops none or the target
    /// cannot count them.
    pub async fn dropped_packets(self, target: &dyn Target, agent: &AgentName) -> Option<u64> {
        match self.word().effect {
            Effect::Filter => dropped_packets(target, agent).await,
            _ => None,
        }
    }

    /// Returns whether its effect is cheap to see, and is there as soon as it is injected. The effect of other faults
    /// is checked before they are healed, so that the check does not delay the next step.
    pub(crate) fn shows_at_once(self) -> bool {
        matches!(self.word().effect, Effect::Process) || !self.can_end_contact()
    }

    /// Returns the state of the agent's network or limits, if this fault changes one of them.
    pub(crate) async fn changed_state(
        self,
        target: &dyn Target,
        agent: &AgentName,
    ) -> Option<String> {
        match self.word().effect {
            Effect::Filter | Effect::Queue => target.network_state(agent).await.ok(),
            Effect::Limits => target.limits(agent).await.ok(),
            Effect::Process | Effect::Traced(_) => None,
        }
    }

    /// Returns whether its effect can be seen now. `before` is [`Self::changed_state`] from before the injection.
    pub(crate) async fn has_effect(
        self,
        target: &dyn Target,
        agent: &AgentName,
        before: Option<&str>,
    ) -> bool {
        match self.word().effect {
            Effect::Filter | Effect::Queue | Effect::Limits => {
                let now = self.changed_state(target, agent).await;
                now.zip(before).is_some_and(|(now, before)| now != before)
            }
            // The target fails unless it has seen the engine end. The engine may let its containers run on.
            Effect::Process if self == Fault::RestartEngine => true,
            Effect::Process => match target.state(agent).await {
                Ok(AgentState::Paused) => self == Fault::Pause,
                Ok(AgentState::Exited { .. } | AgentState::Gone) => self != Fault::Pause,
                Ok(AgentState::Running) | Err(_) => false,
            },
            Effect::Traced(trace) => trace(target, agent).await.is_some(),
        }
    }

    /// Returns evidence that the fault is active, if there is any. `before` is [`Self::dropped_packets`] from before the
    /// injection.
    pub async fn trace(
        self,
        target: &dyn Target,
        agent: &AgentName,
        before: Option<u64>,
    ) -> Option<String> {
        match self.word().effect {
            Effect::Filter => {
                let packets = dropped_packets(target, agent).await?.checked_sub(before?)?;
                Some(match packets {
                    // There may have been no traffic, and not every lost packet is counted.
                    0 => "no packets counted, but the kernel was seen to reject them".to_owned(),
                    _ => format!("at least {packets} packets dropped"),
                })
            }
            Effect::Process => process_state(target, agent).await,
            Effect::Queue => {
                let state = target.network_state(agent).await.ok()?;
                joined_if_any(state.lines().filter(|line| line.starts_with("queue ")))
            }
            Effect::Limits => joined_if_any(target.limits(agent).await.ok()?.lines()),
            Effect::Traced(trace) => trace(target, agent).await,
        }
    }
}

async fn dropped_packets(target: &dyn Target, agent: &AgentName) -> Option<u64> {
    if target.is_live() {
        return None;
    }
    let output = target
        .exec(agent, &COUNT_DROPPED_PACKETS.map(str::to_owned))
        .await
        .ok()?;
    output.text.trim().parse().ok()
}

pub(super) async fn process_state(target: &dyn Target, agent: &AgentName) -> Option<String> {
    Some(match target.state(agent).await.ok()? {
        AgentState::Running => "process running".to_owned(),
        AgentState::Paused => "process frozen".to_owned(),
        // EC2 reports only that the machine has stopped.
        AgentState::Exited { code: 0, .. } if target.is_live() => "process ended".to_owned(),
        AgentState::Exited { code, .. } => format!("process ended with exit code {code}"),
        AgentState::Gone => "process gone".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rehearse_nomad::spec::Role;

    use super::*;
    use crate::fake::{Defects, FakeTarget};

    #[tokio::test]
    async fn a_trace_shows_whether_the_fault_is_active() {
        let target = FakeTarget::start(Duration::ZERO, Defects::default()).await;
        let agent = AgentName::new(Role::Server, 2);
        for (fault, shows) in [
            (Fault::Pause, "process frozen"),
            (Fault::Kill, "process ended with exit code 137"),
        ] {
            let trace = fault.trace(&target, &agent, None).await;
            assert_eq!(trace.as_deref(), Some("process running"), "before {fault}");
            fault.inject(&target, &agent, &[]).await.unwrap();
            let trace = fault.trace(&target, &agent, None).await;
            assert_eq!(trace.as_deref(), Some(shows));
            fault.heal(&target, &agent).await.unwrap();
        }
    }

    #[tokio::test]
    async fn without_a_packet_counter_there_is_no_trace() {
        let target = FakeTarget::start(Duration::ZERO, Defects::default()).await;
        let agent = AgentName::new(Role::Server, 2);
        assert_eq!(Fault::Isolate.dropped_packets(&target, &agent).await, None);
        assert_eq!(Fault::Isolate.trace(&target, &agent, None).await, None);
        assert_eq!(Fault::Drain.trace(&target, &agent, None).await, None);
    }
}
