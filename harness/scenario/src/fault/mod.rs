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
mod ec2_away;
mod full_disk;
mod gossip_key;
mod isolate;
mod little_memory;
pub(crate) mod node;
mod overlap;
mod pause;
mod process;
mod restart_engine;
mod seal;
mod shape;
mod starve;
mod trace;
mod victims;

use std::fmt;

use futures::future::BoxFuture;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentInfo, AgentState, Capability, ControlError, Shutdown, Target};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

pub(crate) use self::overlap::AgentChange;
pub(crate) use self::trace::Effect;
pub(crate) use self::victims::Victims;
pub(crate) use node::drain;

/// Generates [`Fault`] from a table with the definition of each variant.
macro_rules! faults {
    ($($(#[$doc:meta])* $name:ident => $word:expr,)+) => {
        /// A fault. Scenarios and journals call it by its name.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Fault {
            $($(#[$doc])* $name,)+
        }

        impl Fault {
            /// Returns all faults.
            pub fn all() -> impl Iterator<Item = Self> + Clone {
                [$(Self::$name),+].into_iter()
            }

            fn word(self) -> &'static FaultWord {
                match self {
                    $(Self::$name => &$word,)+
                }
            }
        }
    };
}

faults! {
    /// SIGKILL. Healing starts it.
    Kill => process::KILL,
    /// SIGTERM. Healing starts it.
    Stop => process::STOP,
    /// Freezes the process; its connections stay open. Healing resumes it.
    Pause => pause::WORD,
    /// Stops the agent and starts it at once. Healing is only needed if it does not come up.
    Restart => process::RESTART,
    /// Cuts it off from all other agents, in both directions. Healing restores the network.
    Isolate => isolate::ISOLATE,
    /// Cuts a group of agents off from all others. Healing restores the network.
    Partition => isolate::PARTITION,
    /// Cuts it off from the servers. Healing restores the network.
    Detach => isolate::DETACH,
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
    Wipe => process::WIPE,
    /// Kills it, damages its Raft log and starts it. Healing deletes its data and starts it.
    CorruptLog => corrupt_log::WORD,
    /// Restarts it with a certificate from another authority. Healing restores a valid one.
    ForeignCertificate => certificate::FOREIGN,
    /// Restarts it with an expired certificate. Healing restores a valid one.
    ExpiredCertificate => certificate::EXPIRED,
    /// Restarts it with a different gossip key. Healing restores the cluster's key.
    WrongGossipKey => gossip_key::WORD,
    /// Limits it to a small part of a processor. Healing removes the limit.
    Starve => starve::WORD,
    /// Limits its memory to little more than it uses. Healing removes the limit.
    LittleMemory => little_memory::WORD,
    /// Fills the file system with its data. Healing frees the space, and starts it if it exited.
    FullDisk => full_disk::WORD,
    /// Restarts the container engine of all agents. Healing starts the agents that exited.
    RestartEngine => restart_engine::WORD,
    /// Makes its node ineligible for new allocations. Healing makes it eligible.
    Ineligible => node::INELIGIBLE,
    /// Drains its node. Healing ends the drain and makes the node eligible.
    Drain => node::DRAIN,
    /// Breaks its authority file and makes it reload its files. Healing restores the file, and starts it if
    /// it exited.
    BrokenReload => broken_reload::WORD,
    /// Sets its clock ahead. Healing sets it right.
    Clock => clock::WORD,
    /// Replaces it by a new agent that cannot find the servers. Healing gives it their addresses.
    Ec2Away => ec2_away::WORD,
    /// Seals Vault. Healing unseals it.
    Seal => seal::WORD,
}

type Action<'a> = BoxFuture<'a, Result<(), ControlError>>;

/// Defines a fault.
pub(crate) struct FaultWord {
    /// Its name in scripts and journals.
    pub name: &'static str,
    /// What it does, in one line.
    pub about: &'static str,
    /// What the cluster must have; `None` if the HTTP API is enough.
    pub needs: Option<Capability>,
    pub victims: Victims,
    /// Whether the agent's process may not be running while the fault is active.
    pub takes_down: bool,
    /// Gets the agent, and all agents that are affected at the same time, including that one.
    pub inject: for<'a> fn(&'a dyn Target, &'a AgentName, &'a [AgentName]) -> Action<'a>,
    pub heal: for<'a> fn(&'a dyn Target, &'a AgentName) -> Action<'a>,
    pub effect: Effect,
}

impl Fault {
    /// Returns the fault with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::all().find(|fault| fault.name() == name)
    }

    /// Returns its name, e.g. `kill`.
    pub fn name(self) -> &'static str {
        self.word().name
    }

    /// Returns what it does, in one line.
    pub fn about(self) -> &'static str {
        self.word().about
    }

    /// Returns the capability that the cluster must have; `None` if the HTTP API is enough.
    pub fn needs(self) -> Option<Capability> {
        self.word().needs
    }

    /// Returns whether the agent's process may not be running while the fault is active.
    pub fn takes_down(self) -> bool {
        self.word().takes_down
    }

    /// Injects the fault into one agent. `together` contains all agents that are affected at the same time.
    pub async fn inject(
        self,
        target: &dyn Target,
        agent: &AgentName,
        together: &[AgentName],
    ) -> Result<(), ControlError> {
        (self.word().inject)(target, agent, together).await
    }

    /// Heals the fault. Does nothing to an agent that does not have it.
    pub async fn heal(self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
        (self.word().heal)(target, agent).await
    }

    /// Returns whether it affects the agent's network. Healing one such fault removes all of them from the agent.
    pub fn is_of_network(self) -> bool {
        matches!(self.word().effect, Effect::Filter | Effect::Queue)
    }

    /// Returns whether it is a network fault or a limit. These belong to the machine, and outlast a start of its agent.
    pub fn is_of_machine(self) -> bool {
        self.is_of_network() || matches!(self.word().effect, Effect::Limits)
    }

    /// Returns whether it changes a client's node in Nomad, and leaves the agent alone.
    pub fn is_of_node(self) -> bool {
        matches!(self, Self::Ineligible | Self::Drain)
    }

    /// Returns whether it can keep clients and servers from talking to each other.
    pub(crate) fn can_end_contact(self) -> bool {
        !self.is_of_node()
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Serialize for Fault {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Fault {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        Self::named(&name).ok_or_else(|| de::Error::custom(format!("unknown fault `{name}`")))
    }
}

pub fn failure(
    target: &dyn Target,
    agent: &AgentName,
    action: &'static str,
    source: impl Into<Box<dyn std::error::Error + Send + Sync>>,
) -> ControlError {
    ControlError {
        action,
        agent: target.called(agent),
        source: source.into(),
    }
}

/// Returns the names of the agents that match.
pub(crate) fn agents_where(
    target: &dyn Target,
    matches: impl Fn(&AgentInfo) -> bool,
) -> Vec<AgentName> {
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
        AgentState::Running => match target.stop(agent, Shutdown::default()).await {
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
    fn each_fault_is_stored_under_a_name_of_its_own() {
        for fault in Fault::all() {
            let json = serde_json::to_string(&fault).unwrap();
            assert_eq!(json, format!("\"{fault}\""));
            assert_eq!(serde_json::from_str::<Fault>(&json).unwrap(), fault);
        }
    }
}
