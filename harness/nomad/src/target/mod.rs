//! The interface to a running cluster, and to the functions for faults. Faults and probes only use
//! [`Target`], never Docker or AWS directly, so each of them works on every kind of cluster.
//!
//! It is a single trait because users may implement it: moving a method to another trait would break their code.

mod capability;
mod client_task;
mod engine;
mod network;

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::companion::Companion;
use crate::finding::{RunFinding, RunFindingKind};
use crate::spec::{AgentName, Arch, Role};
use crate::tls::CertificateAndKey;

pub use self::capability::Capability;
pub use self::client_task::ClientTask;
pub use self::engine::EngineInfo;
pub use self::network::{Line, Traffic, Way};

/// An agent of a running cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AgentInfo {
    /// The name, e.g. `server-1`.
    pub name: AgentName,
    /// Server or client.
    pub role: Role,
    /// The agent's region; `None` for the first region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// The address in the cluster's network.
    pub address: Ipv4Addr,
    /// The architecture of its program.
    pub arch: Arch,
    /// Whether it runs in an emulator.
    pub emulated: bool,
    /// The address of its HTTP API on this machine, e.g. `https://127.0.0.1:PORT`.
    pub api_addr: String,
}

impl AgentInfo {
    /// Returns its architecture for outputs. It always says if the agent is emulated.
    pub fn platform(&self) -> String {
        if self.emulated {
            format!("{} (emulated)", self.arch)
        } else {
            self.arch.to_string()
        }
    }

    /// Returns the agent's name for errors, with the architecture if it is emulated.
    pub fn called(&self) -> String {
        if self.emulated {
            format!("`{}` on {}", self.name, self.platform())
        } else {
            format!("`{}`", self.name)
        }
    }
}

/// The kind of a certificate for an agent or a caller of the API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CertificateKind {
    /// A new valid certificate of the cluster's authority.
    Own,
    /// A certificate of the cluster's authority that expired yesterday.
    Expired,
    /// A certificate of another authority with the same name.
    Foreign,
    /// A certificate of the cluster's authority for another region.
    OtherRegion,
}

/// An authority, and a certificate signed by it that callers can present.
#[derive(Clone, Debug)]
pub struct Signer {
    /// The authority. Further trusted authorities may follow its certificate.
    pub authority: CertificateAndKey,
    /// What callers present.
    pub caller: CertificateAndKey,
}

/// The target does not support a function.
#[derive(Debug, thiserror::Error)]
#[error("this cluster does not support it")]
pub struct Unsupported;

/// How long an agent may take to end after SIGTERM, unless a scenario sets another limit. This is systemd's default.
pub const STOP_WITHIN: Duration = Duration::from_secs(90);

/// An agent was stopped, but only by SIGKILL, because it had not ended this long after SIGTERM.
#[derive(Debug, thiserror::Error)]
#[error("it had not ended {} s after SIGTERM, and was killed", .0.as_secs_f64())]
pub struct Killed(pub Duration);

/// An agent has started, but its network fault was not there from the beginning.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FaultInterrupted {
    /// Its container does not wait for the fault.
    #[error(
        "the agent may have started before the fault was restored, because an earlier `rehearse` has created this cluster, or `rehearse-agent` does not run in its image"
    )]
    NotHeld,
    /// The packet filter of a live machine does not survive a stop.
    #[error(
        "the fault has ended with the stop of its machine: use `kill` or `restart`, which leave the machine running"
    )]
    MachineStopped,
}

/// The result of a command in an agent's container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExecOutput {
    /// Its exit code.
    pub code: i64,
    /// Its output, including standard error.
    pub text: String,
}

/// The state of an agent's process, as Docker or AWS report it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum AgentState {
    /// Its process is running.
    Running,
    /// Its process is frozen.
    Paused,
    /// Its process ended.
    Exited {
        /// Exit code.
        code: i64,
        /// Whether the kernel killed it because there was no memory left.
        oom_killed: bool,
    },
    /// Its container or machine no longer exists.
    Gone,
}

/// An action on an agent failed.
#[derive(thiserror::Error)]
#[error("cannot {action} {agent}")]
pub struct ControlError {
    /// The action, e.g. `kill`.
    pub action: &'static str,
    /// The agent, as returned by [`AgentInfo::called`].
    pub agent: String,
    /// The cause.
    #[source]
    pub source: Box<dyn std::error::Error + Send + Sync>,
}

impl std::fmt::Debug for ControlError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&crate::causes::in_lines(self, None))
    }
}

impl ControlError {
    /// Returns whether the cause is [`Killed`]. The agent has ended then.
    pub fn was_killed(&self) -> bool {
        self.source.is::<Killed>()
    }

    /// Returns whether the cause is [`FaultInterrupted`]. The agent has started then.
    pub fn was_fault_interrupted(&self) -> bool {
        self.source.is::<FaultInterrupted>()
    }
}

/// Returns the error for an action that the target does not support.
fn unsupported<T>(action: &'static str, agent: &AgentName) -> Result<T, ControlError> {
    Err(ControlError {
        action,
        agent: format!("`{agent}`"),
        source: Box::new(Unsupported),
    })
}

/// The name in errors that concern the whole cluster.
pub fn all_agents() -> AgentName {
    AgentName("the cluster".to_owned())
}

/// A running cluster.
#[async_trait]
pub trait Target: Send + Sync {
    /// Returns the cluster's name.
    fn name(&self) -> &str;
    /// Returns the program that the agents run.
    fn engine(&self) -> &EngineInfo;
    /// Returns the agents, servers first.
    fn agents(&self) -> &[AgentInfo];
    /// Returns the processes of Consul and Vault, if the cluster has any.
    fn companions(&self) -> Vec<Companion> {
        Vec::new()
    }
    /// Returns the agent of this name.
    fn agent(&self, name: &AgentName) -> Option<&AgentInfo> {
        self.agents().iter().find(|agent| agent.name == *name)
    }
    /// Returns an agent's name for errors, see [`AgentInfo::called`].
    fn called(&self, agent: &AgentName) -> String {
        let known = self.agent(agent);
        known.map_or_else(|| format!("`{agent}`"), AgentInfo::called)
    }
    /// Returns the names of the regions, the authoritative one first; empty if they are unknown.
    fn regions(&self) -> Vec<&str> {
        Vec::new()
    }
    /// Returns the value that the agents were given for a setting, as by `--set`.
    fn setting(&self, _key: &str) -> Option<&str> {
        None
    }
    /// Returns whether the servers have the state of another cluster, whose nodes are not here.
    fn has_snapshot(&self) -> bool {
        false
    }
    /// Returns whether this is the user's own cluster, which `rehearse` has not started.
    fn is_live(&self) -> bool {
        false
    }
    /// Changes a built-in job, in the API's format, so that it runs on this cluster.
    fn fit_sample_job(&self, _job: &mut serde_json::Value) {}

    /// Returns the TCP addresses that are open in the network of a task's container, or else in that of its client.
    /// Returns `None` if they cannot be read.
    async fn listeners(
        &self,
        _client: &AgentName,
        _container: Option<&str>,
    ) -> Option<Vec<std::net::SocketAddr>> {
        None
    }
    /// Returns what the closed network has blocked: the name of a task's container or of a client, with a name that did
    /// not resolve there, or with `None` for a refused connection.
    async fn blocked_egress(&self) -> Vec<(String, Option<String>)> {
        Vec::new()
    }
    /// Returns the files and folders that a task's container has written, and that end with it.
    async fn unsaved_paths(&self, _client: &AgentName, _container: &str) -> Vec<String> {
        Vec::new()
    }
    /// Returns whether a file or a folder in a task's container is empty, if that can be read.
    async fn is_empty_path(
        &self,
        _client: &AgentName,
        _container: &str,
        _path: &str,
    ) -> Option<bool> {
        None
    }
    /// Runs a shell script without a network. It gets these files, and the first or the next version as `nomad`.
    async fn run_alone(
        &self,
        _is_next: bool,
        _script: &str,
        _files: &[(String, Vec<u8>)],
    ) -> Result<ExecOutput, ControlError> {
        unsupported("run a container beside", &all_agents())
    }
    /// Returns how a part of `rehearse` has failed: the cluster's Docker proxy, or a setting that it wrote.
    async fn own_failure(&self) -> Option<String> {
        None
    }
    /// Returns why tasks lack the socket of the Task API, which they would have on a real machine.
    fn missing_task_api(&self) -> Option<String> {
        None
    }
    /// Returns the tasks that are found on a client itself; `None` if its machine is off.
    async fn client_tasks(
        &self,
        client: &AgentName,
    ) -> Result<Option<Vec<ClientTask>>, ControlError> {
        unsupported("list the tasks of", client)
    }
    /// Starts one more client. From then on, [`Target::agents`] lists it.
    async fn add_client(&self) -> Result<AgentName, ControlError> {
        unsupported("add a client to", &all_agents())
    }
    /// Like [`Target::add_client`], with any role, the first or the next version, and changes of the settings.
    async fn add_agent(
        &self,
        _: Role,
        _is_next: bool,
        _changes: &std::collections::BTreeMap<String, String>,
    ) -> Result<AgentName, ControlError> {
        unsupported("add an agent to", &all_agents())
    }
    /// Like [`Target::upgrade`], back to the first version.
    async fn downgrade(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("downgrade", agent)
    }
    /// Returns notes for all reports, e.g. differences from the cluster that it imitates.
    fn notes(&self) -> Vec<String> {
        Vec::new()
    }
    /// Returns these notes as data.
    fn findings(&self) -> Vec<RunFinding> {
        Vec::from_iter(
            self.notes()
                .iter()
                .map(|note| RunFindingKind::Note.with(note)),
        )
    }
    /// Returns a folder on this machine's disk to which the agents write, if it is known.
    fn disk(&self) -> Option<&Path> {
        None
    }
    /// Returns the file in which runs record their changes, if the cluster can exist longer than a run.
    fn journal(&self) -> Option<PathBuf> {
        None
    }
    /// Returns the functions that this target supports.
    fn capabilities(&self) -> &BTreeSet<Capability>;
    /// Returns the client of one agent's HTTP API, with the management token.
    fn api(&self, agent: &AgentName) -> crate::client::Api;

    /// Returns the state of the agent's process.
    async fn state(&self, agent: &AgentName) -> Result<AgentState, ControlError>;
    /// Ends the agent's process with SIGKILL and waits until it is gone.
    async fn kill(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Ends the agent's process with SIGTERM, and waits for it. If it had to be killed after [`STOP_WITHIN`], the
    /// error's cause is [`Killed`].
    async fn stop(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Like [`Target::stop`], with another time limit. Targets that cannot choose the limit use their own.
    async fn stop_within(&self, agent: &AgentName, _: Duration) -> Result<(), ControlError> {
        self.stop(agent).await
    }
    /// Returns whether an agent is a client, or a server that is also a client.
    fn runs_tasks(&self, agent: &AgentName) -> bool {
        self.agent(agent)
            .is_some_and(|info| info.role == Role::Client)
    }
    /// Like [`Target::stop_within`] for a client, but its tasks keep running.
    async fn stop_keeping_tasks(&self, agent: &AgentName, _: Duration) -> Result<(), ControlError> {
        unsupported("keep the tasks of", agent)
    }
    /// Gives a running client the version of [`Target::upgrade`], for its next start.
    async fn install_upgrade(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("upgrade", agent)
    }
    /// Returns the last time at which all tasks of a client had ended together with it: now, if it does not run.
    /// Returns `None` if that has not happened, or is not known.
    async fn tasks_ended_at(&self, _: &AgentName) -> Option<SystemTime> {
        None
    }
    /// Starts a stopped agent again, with the same address and data, and with the network faults and limits that were not
    /// healed. A target that cannot restore them before the agent runs starts it, and fails with [`FaultInterrupted`].
    async fn start(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Freezes the agent's process. Its connections stay open.
    async fn pause(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Lets a frozen agent continue.
    async fn resume(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Blocks all traffic between the agent and `peers`. It can still be reached from this machine.
    async fn isolate(&self, agent: &AgentName, peers: &[AgentName]) -> Result<(), ControlError>;
    /// Makes the agents of these roles that are added later peers of the agent's [`Target::isolate`] or [`Target::block`],
    /// until it is healed. A target that cannot add agents has nothing to do.
    fn cover_new_agents(&self, _: &AgentName, _: &[Role]) -> Result<(), ControlError> {
        Ok(())
    }
    /// Undoes [`Target::isolate`] and the other changes of the network.
    async fn heal(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Returns the agent's network state (routes, filters) as text, to check later that nothing was
    /// left.
    async fn network_state(&self, agent: &AgentName) -> Result<String, ControlError>;
    /// Returns the agent's limits of processors and memory, and whether its disk is filled, as lines of
    /// text, to check later that nothing was left.
    async fn limits(&self, _: &AgentName) -> Result<String, ControlError> {
        Ok(String::new())
    }
    /// Returns the last `lines` lines of the agent's log.
    async fn logs(&self, agent: &AgentName, lines: usize) -> Result<String, ControlError>;

    /// Records that the agent's node is about to be drained or made ineligible (`draining`), or that
    /// this was undone. Targets that can exist longer than this process store it, so that another one
    /// can undo it.
    async fn record_drain(&self, _: &AgentName, _draining: bool) -> Result<(), ControlError> {
        Ok(())
    }

    /// Tests a function that does not work on every machine. Returns why it does not work here.
    async fn lacks(&self, _: Capability) -> Option<String> {
        None
    }
    /// Blocks some traffic between the agent and `peers`; [`Target::heal`] undoes it.
    async fn block(
        &self,
        agent: &AgentName,
        _peers: &[AgentName],
        _way: Way,
        _traffic: Traffic,
    ) -> Result<(), ControlError> {
        unsupported("block", agent)
    }
    /// Adds a network problem for the agent; [`Target::heal`] undoes it.
    async fn shape(&self, agent: &AgentName, _: Line) -> Result<(), ControlError> {
        unsupported("change the network of", agent)
    }
    /// Removes the data of a stopped agent.
    async fn wipe(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("wipe", agent)
    }
    /// Writes a certificate for the agent. The agent reads it at its start or when it reloads its
    /// files.
    async fn give_certificate(
        &self,
        agent: &AgentName,
        _: CertificateKind,
    ) -> Result<(), ControlError> {
        unsupported("write the certificate of", agent)
    }
    /// Returns a certificate and key for a caller of the API.
    async fn caller_certificate(
        &self,
        _: CertificateKind,
    ) -> Result<(String, String), ControlError> {
        let caller = AgentName("the caller".to_owned());
        unsupported("create a certificate for", &caller)
    }
    /// Returns the authority that signs such certificates; for `Foreign`, a new one.
    async fn signer(&self, _: CertificateKind) -> Result<Signer, ControlError> {
        unsupported("find the CA of", &all_agents())
    }
    /// Writes the agent's configuration with these changes. It reads that when it starts or reloads its files.
    async fn give_settings(
        &self,
        agent: &AgentName,
        _changes: &std::collections::BTreeMap<String, String>,
    ) -> Result<(), ControlError> {
        unsupported("give settings to", agent)
    }
    /// Gives the agent its trusted authorities (PEM). It reads them when it starts or reloads its files.
    async fn give_authorities(&self, agent: &AgentName, _pem: &str) -> Result<(), ControlError> {
        unsupported("give a CA to", agent)
    }
    /// Stores the authority that signs from now on. Callers of the agents present its certificate, and trust it and
    /// the authorities after it.
    async fn keep_authority(&self, _: &Signer) -> Result<(), ControlError> {
        unsupported("keep the CA of", &all_agents())
    }
    /// Makes the agent read its files again (SIGHUP).
    async fn reload(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("reload", agent)
    }
    /// Writes a gossip key to a server's configuration, and with `ring` also to its keyring. The server
    /// reads it at its start.
    async fn give_gossip_key(
        &self,
        agent: &AgentName,
        _key: &str,
        _ring: bool,
    ) -> Result<(), ControlError> {
        unsupported("write the gossip key of", agent)
    }
    /// Returns the gossip key in the cluster's files.
    fn gossip_key(&self) -> Option<String> {
        None
    }
    /// Stores the new gossip key of the cluster.
    async fn keep_gossip_key(&self, _: &str) -> Result<(), ControlError> {
        unsupported("save the gossip key of", &all_agents())
    }
    /// Limits the agent to this many processors; `None` removes the limit.
    async fn throttle(&self, agent: &AgentName, _: Option<f64>) -> Result<(), ControlError> {
        unsupported("throttle", agent)
    }
    /// Limits the agent to this many more bytes of memory than it uses now; `None` removes the limit.
    async fn squeeze(&self, agent: &AgentName, _: Option<u64>) -> Result<(), ControlError> {
        unsupported("limit the memory of", agent)
    }
    /// Damages the Raft log of a stopped server.
    async fn spoil_log(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("damage the Raft log of", agent)
    }
    /// Returns whether the Raft log was damaged by [`Target::spoil_log`] and its data still exist.
    async fn log_is_spoiled(&self, agent: &AgentName) -> Result<bool, ControlError> {
        unsupported("check the Raft log of", agent)
    }
    /// Fills the file system with the agent's data completely; [`Target::unfill`] undoes it.
    async fn fill(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("fill the disk of", agent)
    }
    /// Frees the file system with the agent's data again.
    async fn unfill(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("free the disk of", agent)
    }
    /// Restarts the engine that runs the agents, which stops all of its containers, including those of
    /// others. Returns when it answers again.
    async fn restart_engine(&self) -> Result<(), ControlError> {
        unsupported("restart the engine of", &all_agents())
    }
    /// Waits until the engine that runs the agents answers.
    async fn engine_is_back(&self) -> Result<(), ControlError> {
        Ok(())
    }
    /// Returns the version for [`Target::upgrade`].
    fn next_version(&self) -> Option<Version> {
        None
    }
    /// Stops the agent and starts it with another version, with the same name, address and data.
    async fn upgrade(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("upgrade", agent)
    }
    /// Sets the clock of a simulated agent so many seconds ahead of the machine's clock, which is not changed.
    async fn set_clock(&self, agent: &AgentName, _ahead: u64) -> Result<(), ControlError> {
        unsupported("set the clock of", agent)
    }
    /// Gives stopped servers new addresses and, if `renamed`, new names. All agents learn them at their next start. This
    /// cannot be undone.
    async fn readdress(&self, servers: &[AgentName], _renamed: bool) -> Result<(), ControlError> {
        let all = all_agents();
        let first = servers.first().unwrap_or(&all);
        unsupported("change the address of", first)
    }
    /// Writes the IDs and addresses of stopped servers to the `peers.json` of each. Returns the addresses.
    async fn give_peers(&self, servers: &[AgentName]) -> Result<Vec<String>, ControlError> {
        let all = all_agents();
        let first = servers.first().unwrap_or(&all);
        unsupported("write `peers.json` for", first)
    }
    /// Makes a stopped client find the servers through a simulated EC2 API, which returns errors.
    async fn search_by_ec2(&self, client: &AgentName) -> Result<(), ControlError> {
        unsupported("simulate EC2 for", client)
    }
    /// From now on, the simulated EC2 API answers. At its next start, the client finds the servers as before. Returns
    /// `false` if there is no simulated EC2 API.
    async fn ec2_answers(&self, client: &AgentName) -> Result<bool, ControlError> {
        unsupported("simulate EC2 for", client)
    }
    /// Returns how many requests the simulated EC2 API has refused.
    async fn ec2_refusals(&self) -> u64 {
        0
    }
    /// Runs a command in the agent's container.
    async fn exec(&self, agent: &AgentName, _: &[String]) -> Result<ExecOutput, ControlError> {
        unsupported("run a command in the container of", agent)
    }
}
