//! The operations that a target may support.

use serde::{Deserialize, Serialize};

use crate::remedy::UserOption;

/// A function that a target may support. Scenarios that need a missing one are skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Capability {
    /// Stop an agent with SIGKILL.
    Kill,
    /// Stop an agent with SIGTERM, and start it again.
    StopStart,
    /// Freeze an agent's process. Its connections stay open.
    Pause,
    /// Block all traffic between an agent and others.
    Isolate,
    /// Run a command in an agent's container.
    Exec,
    /// Block an agent's traffic in one direction, or on one port.
    Block,
    /// Delay the packets that an agent sends.
    Delay,
    /// Lose some of the packets that an agent sends.
    Loss,
    /// Limit the bandwidth for an agent's packets.
    Rate,
    /// Remove the data of a stopped agent.
    Wipe,
    /// Replace an agent's certificates and keys.
    Reconfigure,
    /// Limit an agent's processor time.
    Throttle,
    /// Limit an agent's memory.
    Squeeze,
    /// Damage the Raft log of a stopped agent.
    Spoil,
    /// Fill the file system with an agent's data.
    Fill,
    /// Restart the engine that runs the agents. This stops all of its containers, including those of
    /// others.
    RestartEngine,
    /// Replace an agent's program with another version.
    Upgrade,
    /// Run several regions in one gossip pool.
    Federation,
    /// Set the clock of an agent, without changing the machine's clock.
    Clock,
    /// Give servers other addresses.
    Readdress,
    /// Simulate the EC2 API for agents.
    Ec2,
    /// Run real Consul beside Nomad.
    Consul,
    /// Run real Vault beside Nomad.
    Vault,
    /// Stop a client's agent while its tasks keep running.
    KeepTasks,
    /// Start one more client.
    AddClient,
    /// Run Nomad itself on this machine, not simulated agents.
    RealNomad,
    /// List the tasks of a client without asking a server.
    ClientState,
    /// Hold a copy of another cluster's state, on servers without clients.
    Snapshot,
}

impl Capability {
    /// All capabilities.
    pub const ALL: &[Self] = &[
        Self::Kill,
        Self::StopStart,
        Self::Pause,
        Self::Isolate,
        Self::Exec,
        Self::Block,
        Self::Delay,
        Self::Loss,
        Self::Rate,
        Self::Wipe,
        Self::Reconfigure,
        Self::Throttle,
        Self::Squeeze,
        Self::Spoil,
        Self::Fill,
        Self::RestartEngine,
        Self::Upgrade,
        Self::Federation,
        Self::Clock,
        Self::Readdress,
        Self::Ec2,
        Self::Consul,
        Self::Vault,
        Self::KeepTasks,
        Self::AddClient,
        Self::RealNomad,
        Self::ClientState,
        Self::Snapshot,
    ];

    /// Returns its name in scenarios and messages, e.g. `stop-start`.
    pub fn word(self) -> String {
        let word = serde_json::to_value(self).unwrap_or_default();
        word.as_str().unwrap_or_default().to_owned()
    }

    /// Returns the command that enables it, if it depends on an option.
    pub fn how_to_enable(self) -> Option<String> {
        use UserOption::{Consul, DataSize, Engine, NomadBinary, Region, Target, UpgradeTo, Vault};
        Some(match self {
            Self::Consul => Consul.in_command("run") + ", with real Nomad",
            Self::Vault => Vault.in_command("run") + ", with real Nomad",
            Self::KeepTasks => "a new cluster on this machine, without --from".to_owned(),
            Self::AddClient => {
                "a new cluster on this machine with one region, without --from, --data-size or --snapshot".to_owned()
            }
            Self::RealNomad => NomadBinary.with("PATH").in_command("run"),
            Self::ClientState => format!(
                "a local cluster with {} or {}",
                Engine.with("binary"),
                Engine.with("release")
            ),
            Self::Snapshot => {
                "nomad operator snapshot save FILE, and rehearse run --snapshot FILE".to_owned()
            }
            Self::Fill => DataSize.with("1GiB").in_command("up"),
            Self::RestartEngine => {
                "rehearse run --restart-engine-with 'sudo systemctl restart docker', which stops \
                    all containers of that engine"
                    .to_owned()
            }
            Self::Upgrade => UpgradeTo.with("VERSION").in_command("run") + " or PATH",
            Self::Federation => {
                Region.with("east,west").in_command("up")
                    + ", with real Nomad: simulated agents support one region"
            }
            Self::Clock => {
                Engine.with("simulator").in_command("run")
                    + ": only simulated agents have separate clocks"
            }
            Self::Readdress | Self::Ec2 => {
                Target.with("process").in_command("run") + ", where every local address is free"
            }
            _ => return None,
        })
    }
}
