//! The methods of the released enum [`Fault`].

use std::fmt;

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, ControlError, Target};

use super::{AnyFault, Fault};

impl Fault {
    /// Returns its name, e.g. `kill`.
    pub fn name(self) -> &'static str {
        AnyFault::from(self).0.name
    }

    /// Returns what it does, in one line.
    pub fn about(self) -> &'static str {
        AnyFault::from(self).0.about
    }

    /// Returns the fault with this name.
    pub fn named(name: &str) -> Option<Self> {
        AnyFault::named(name)?.released()
    }

    /// Returns the capability that the target must have; `None` if the HTTP API is enough.
    pub fn needs(self) -> Option<Capability> {
        AnyFault::from(self).needs().first()?.released()
    }

    /// Returns whether it affects the agent's network. Healing one such fault removes all of them from the
    /// agent.
    pub fn is_of_network(self) -> bool {
        AnyFault::from(self).is_of_network()
    }

    /// Returns whether the agent's process may not be running while the fault is active.
    pub fn takes_down(self) -> bool {
        AnyFault::from(self).0.takes_down
    }

    /// Injects the fault into one agent. `together` contains all agents that are affected at the same time.
    ///
    /// # Errors
    /// If the target cannot do it.
    pub async fn inject(
        self,
        target: &dyn Target,
        agent: &AgentName,
        together: &[AgentName],
    ) -> Result<(), ControlError> {
        (AnyFault::from(self).0.inject)(target, agent, together).await
    }

    /// Heals the fault. Does nothing to an agent that does not have it.
    ///
    /// # Errors
    /// If the target cannot do it.
    pub async fn heal(self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
        (AnyFault::from(self).0.heal)(target, agent).await
    }

    /// Returns how many packets from or to an agent were dropped so far; `None` if this fault drops none or
    /// the target cannot count them.
    pub async fn dropped_packets(self, target: &dyn Target, agent: &AgentName) -> Option<u64> {
        AnyFault::from(self).dropped_packets(target, agent).await
    }

    /// Returns evidence that the fault is active, if there is any. `before` is the result of
    /// [`Fault::dropped_packets`] from before the fault was injected.
    pub async fn trace(
        self,
        target: &dyn Target,
        agent: &AgentName,
        before: Option<u64>,
    ) -> Option<String> {
        AnyFault::from(self).trace(target, agent, before).await
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
