//! The functions that only local clusters have, because `rehearse` owns their machines and files.

use std::collections::BTreeMap;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};

use super::{ClientTask, ControlError, ExecOutput, Line, Target, Traffic, Way};
use crate::spec::{AgentName, Role};
use crate::tls::CertificateAndKey;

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

/// A cluster that `rehearse` has started. [`Target::local`] returns it.
#[async_trait]
pub trait LocalTarget: Target {
    /// Runs a shell script without a network. It gets these files, and the first or the next version as `nomad`.
    async fn run_alone(
        &self,
        is_next: bool,
        script: &str,
        files: &[(String, Vec<u8>)],
    ) -> Result<ExecOutput, ControlError>;
    /// Returns the tasks that are found on a client itself; `None` if its machine is off.
    async fn client_tasks(
        &self,
        client: &AgentName,
    ) -> Result<Option<Vec<ClientTask>>, ControlError>;
    /// Starts one more agent, with the first or the next version, and with changes of the settings. From then on,
    /// [`Target::agents`] lists it.
    async fn add_agent(
        &self,
        role: Role,
        is_next: bool,
        changes: &BTreeMap<String, String>,
    ) -> Result<AgentName, ControlError>;
    /// Gives a running client the version of [`Target::upgrade`], for its next start.
    async fn install_upgrade(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Like [`Target::upgrade`], back to the first version.
    async fn downgrade(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Blocks some traffic between the agent and `peers`; [`Target::heal`] undoes it.
    async fn block(
        &self,
        agent: &AgentName,
        peers: &[AgentName],
        way: Way,
        traffic: Traffic,
    ) -> Result<(), ControlError>;
    /// Adds a network problem for the agent; [`Target::heal`] undoes it.
    async fn shape(&self, agent: &AgentName, line: Line) -> Result<(), ControlError>;
    /// Removes the data of a stopped agent.
    async fn wipe(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Writes a certificate for the agent. The agent reads it at its start or when it reloads its
    /// files.
    async fn give_certificate(
        &self,
        agent: &AgentName,
        kind: CertificateKind,
    ) -> Result<(), ControlError>;
    /// Returns a certificate and key for a caller of the API.
    async fn caller_certificate(
        &self,
        kind: CertificateKind,
    ) -> Result<(String, String), ControlError>;
    /// Returns the authority that signs such certificates; for `Foreign`, a new one.
    async fn signer(&self, kind: CertificateKind) -> Result<Signer, ControlError>;
    /// Writes the agent's configuration with these changes. It reads that when it starts or reloads its files.
    async fn give_settings(
        &self,
        agent: &AgentName,
        changes: &BTreeMap<String, String>,
    ) -> Result<(), ControlError>;
    /// Gives the agent its trusted authorities (PEM). It reads them when it starts or reloads its files.
    async fn give_authorities(&self, agent: &AgentName, pem: &str) -> Result<(), ControlError>;
    /// Stores the authority that signs from now on. Callers of the agents present its certificate, and trust it and
    /// the authorities after it.
    async fn keep_authority(&self, signer: &Signer) -> Result<(), ControlError>;
    /// Writes a gossip key to a server's configuration, and with `ring` also to its keyring. The server
    /// reads it at its start.
    async fn give_gossip_key(
        &self,
        agent: &AgentName,
        key: &str,
        ring: bool,
    ) -> Result<(), ControlError>;
    /// Returns the gossip key in the cluster's files.
    fn gossip_key(&self) -> Option<String>;
    /// Stores the new gossip key of the cluster.
    async fn keep_gossip_key(&self, key: &str) -> Result<(), ControlError>;
    /// Limits the agent to this many processors; `None` removes the limit.
    async fn throttle(&self, agent: &AgentName, cpus: Option<f64>) -> Result<(), ControlError>;
    /// Limits the agent to this many more bytes of memory than it uses now; `None` removes the limit.
    async fn squeeze(&self, agent: &AgentName, spare: Option<u64>) -> Result<(), ControlError>;
    /// Damages the Raft log of a stopped server.
    async fn spoil_log(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Returns whether the Raft log was damaged by [`LocalTarget::spoil_log`] and its data still exist.
    async fn log_is_spoiled(&self, agent: &AgentName) -> Result<bool, ControlError>;
    /// Fills the file system with the agent's data completely; [`LocalTarget::unfill`] undoes it.
    async fn fill(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Frees the file system with the agent's data again.
    async fn unfill(&self, agent: &AgentName) -> Result<(), ControlError>;
    /// Sets the clock of a simulated agent so many seconds ahead of the machine's clock, which is not changed.
    async fn set_clock(&self, agent: &AgentName, ahead: u64) -> Result<(), ControlError>;
    /// Gives stopped servers new addresses and, if `renamed`, new names. All agents learn them at their next start. This
    /// cannot be undone.
    async fn readdress(&self, servers: &[AgentName], renamed: bool) -> Result<(), ControlError>;
    /// Writes the IDs and addresses of stopped servers to the `peers.json` of each. Returns the addresses.
    async fn give_peers(&self, servers: &[AgentName]) -> Result<Vec<String>, ControlError>;
    /// Makes a stopped client find the servers through a simulated EC2 API, which returns errors.
    async fn search_by_ec2(&self, client: &AgentName) -> Result<(), ControlError>;
    /// From now on, the simulated EC2 API answers. At its next start, the client finds the servers as before. Returns
    /// `false` if there is no simulated EC2 API.
    async fn ec2_answers(&self, client: &AgentName) -> Result<bool, ControlError>;
    /// Returns how many requests the simulated EC2 API has refused.
    async fn ec2_refusals(&self) -> u64;
}
