//! Faults that can be injected into agents, each with the way to undo it. They use the [`Target`] trait,
//! never Docker directly.
//!
//! Healing can be repeated, and does nothing to an agent that does not have the fault. So the runner can heal
//! every fault that it tried to inject, even if the attempt failed half-way.

mod block;
mod broken_reload;
mod certificate;
mod clock;
mod corrupt_log;
mod detach;
mod ec2_away;
mod full_disk;
mod gossip_key;
mod isolate;
mod kill;
mod little_memory;
mod node;
mod partition;
mod pause;
mod restart;
mod restart_engine;
mod seal;
mod shape;
mod starve;
mod stop;
mod trace;
mod wipe;

use std::fmt;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};

use self::trace::Effect;
use crate::companion::Product;
use crate::spec::AgentName;
use crate::target::{AgentInfo, AgentState, Capability, ControlError, Target};

pub use node::drain;

/// Generates the list of faults from a table with their names and implementations.
macro_rules! faults {
    ($($(#[$doc:meta])* $name:ident => $action:expr,)+) => {
        /// A fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Fault {
            $($(#[$doc])* $name,)+
        }

        /// All faults, for scripts, messages and the reference.
        pub const ALL_FAULTS: &[Fault] = &[$(Fault::$name),+];

        impl Fault {
            fn action(self) -> &'static dyn FaultAction {
                match self {
                    $(Self::$name => &$action,)+
                }
            }
        }
    };
}

faults! {
    /// SIGKILL. Healing starts it.
    Kill => kill::Kill,
    /// SIGTERM. Healing starts it.
    Stop => stop::Stop,
    /// Freezes the process; its connections stay open. Healing resumes it.
    Pause => pause::Pause,
    /// Stops the agent and starts it at once. Healing is only needed if it does not come up.
    Restart => restart::Restart,
    /// Cuts it off from all other agents, in both directions. Healing restores the network.
    Isolate => isolate::Isolate,
    /// Cuts a group of agents off from all others. Healing restores the network.
    Partition => partition::Partition,
    /// Cuts it off from the servers. Healing restores the network.
    Detach => detach::Detach,
    /// Drops everything that it sends. Healing restores the network.
    Mute => block::MUTE,
    /// Drops everything that it would receive. Healing restores the network.
    Deafen => block::DEAFEN,
    /// Blocks the port of the HTTP API. Healing restores the network.
    BlockHttp => block::HTTP,
    /// Blocks the port of RPC and Raft. Healing restores the network.
    BlockRpc => block::RPC,
    /// Blocks the port of gossip. Healing restores the network.
    BlockGossip => block::GOSSIP,
    /// Delays everything that it sends. Healing restores the network.
    Delay => shape::DELAY,
    /// Drops some of the packets that it sends. Healing restores the network.
    Loss => shape::LOSS,
    /// Limits the rate at which it sends. Healing restores the network.
    Rate => shape::RATE,
    /// Kills it and deletes its data. Healing starts it.
    Wipe => wipe::Wipe,
    /// Kills it, damages its Raft log and starts it. Healing deletes its data and starts it.
    CorruptLog => corrupt_log::CorruptLog,
    /// Restarts it with a certificate from another authority. Healing restores a valid one.
    ForeignCertificate => certificate::FOREIGN,
    /// Restarts it with an expired certificate. Healing restores a valid one.
    ExpiredCertificate => certificate::EXPIRED,
    /// Restarts it with a different gossip key. Healing restores the cluster's key.
    WrongGossipKey => gossip_key::WrongGossipKey,
    /// Limits it to a small part of a processor. Healing removes the limit.
    Starve => starve::Starve,
    /// Limits its memory to little more than it uses. Healing removes the limit.
    LittleMemory => little_memory::LittleMemory,
    /// Fills the file system with its data. Healing frees the space, and starts it if it exited.
    FullDisk => full_disk::FullDisk,
    /// Restarts the container engine of all agents. Healing starts the agents that exited.
    RestartEngine => restart_engine::RestartEngine,
    /// Makes its node ineligible for new allocations. Healing makes it eligible.
    Ineligible => node::Ineligible,
    /// Drains its node. Healing ends the drain and makes the node eligible.
    Drain => node::Drain,
    /// Breaks its authority file and makes it reload its files. Healing restores the file, and starts it if
    /// it exited.
    BrokenReload => broken_reload::BrokenReload,
    /// Sets its clock ahead. Healing sets it right.
    Clock => clock::Clock,
    /// Replaces it by a new agent that cannot find the servers. Healing gives it their addresses.
    Ec2Away => ec2_away::Ec2Away,
    /// Seals Vault. Healing unseals it.
    Seal => seal::Seal,
}

/// The first faults of [`ALL_FAULTS`]. Their number is a part of this type, so it cannot grow.
pub const FAULTS: [Fault; 29] = *ALL_FAULTS.first_chunk().unwrap();

/// Describes a fault.
struct FaultInfo {
    /// Its name in scripts.
    name: &'static str,
    /// What it does, in one line.
    about: &'static str,
    /// The capability that the target must have; `None` if the HTTP API is enough.
    needs: Option<Capability>,
    /// Whether the agent's process may not be running while the fault is active.
    takes_down: bool,
}

/// Injects and heals one fault.
#[async_trait]
trait FaultAction: Send + Sync {
    fn info(&self) -> FaultInfo;
    /// Injects the fault. `together` contains all agents that are affected at the same time, including
    /// `agent`.
    async fn inject(
        &self,
        target: &dyn Target,
        agent: &AgentName,
        together: &[AgentName],
    ) -> Result<(), ControlError>;
    async fn heal(&self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError>;
    /// Returns evidence that the fault is active, if there is a way to see it; see [`Fault::trace`].
    async fn trace(&self, _: &dyn Target, _: &AgentName) -> Option<String> {
        None
    }
}

impl Fault {
    /// Returns its name, e.g. `kill`.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.action().info().name
    }

    /// Returns what it does, in one line.
    #[must_use]
    pub fn about(self) -> &'static str {
        self.action().info().about
    }

    /// Returns the fault with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        ALL_FAULTS
            .iter()
            .copied()
            .find(|fault| fault.name() == name)
    }

    /// Returns the capability that the target must have; `None` if the HTTP API is enough.
    #[must_use]
    pub fn needs(self) -> Option<Capability> {
        self.action().info().needs
    }

    /// Returns whether it affects the agent's network. Healing one such fault removes all of them from the
    /// agent.
    #[must_use]
    pub fn is_of_network(self) -> bool {
        matches!(self.effect(), Effect::Filter | Effect::Queue)
    }

    /// Returns why it does not work on this product; `None` stands for Nomad.
    pub(crate) fn misfit(self, product: Option<Product>) -> Option<String> {
        match (self, product) {
            (Self::Seal, Some(Product::Vault)) => None,
            (Self::Seal, _) => Some("`seal` is for Vault".to_owned()),
            (Self::Kill | Self::Stop | Self::Restart | Self::Pause, _) | (_, None) => None,
            (_, Some(product)) => Some(format!(
                "`{self}` is for Nomad's agents: {product} takes `kill`, `stop`, `restart` and `pause`"
            )),
        }
    }

    /// Returns whether it can keep clients and servers from talking to each other.
    pub(crate) fn can_end_contact(self) -> bool {
        !matches!(self, Self::Ineligible | Self::Drain)
    }

    /// Returns whether the agent's process may not be running while the fault is active.
    #[must_use]
    pub fn takes_down(self) -> bool {
        self.action().info().takes_down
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
        self.action().inject(target, agent, together).await
    }

    /// Heals the fault. Does nothing to an agent that does not have it.
    ///
    /// # Errors
    /// If the target cannot do it.
    pub async fn heal(self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
        self.action().heal(target, agent).await
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Returns the names of the agents that match.
fn agents_where(target: &dyn Target, matches: impl Fn(&AgentInfo) -> bool) -> Vec<AgentName> {
    let agents = target.agents().iter().filter(|info| matches(info));
    agents.map(|info| info.name.clone()).collect()
}

/// Starts an agent if its process ended. Resumes a frozen one.
async fn start_if_ended(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    match target.state(agent).await? {
        AgentState::Running => Ok(()),
        AgentState::Paused => target.resume(agent).await,
        AgentState::Exited { .. } | AgentState::Gone => target.start(agent).await,
    }
}

/// Stops an agent if its process runs.
async fn stop_if_running(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    match target.state(agent).await? {
        // These faults are not about how the agent ends.
        AgentState::Running => match target.stop(agent).await {
            Err(error) if error.was_killed() => Ok(()),
            stopped => stopped,
        },
        AgentState::Paused => target.kill(agent).await,
        AgentState::Exited { .. } | AgentState::Gone => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_match_the_json() {
        for &fault in ALL_FAULTS {
            let json = serde_json::to_string(&fault).expect("plain data");
            assert_eq!(json, format!("\"{}\"", fault.name()));
        }
    }
}
