//! An agent: its role, its name, and its place in the cluster.

use std::fmt;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

use super::Arch;

/// The role of an agent. In Nomad, a *node* is the registration of a client, never a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Votes in Raft and schedules jobs.
    Server,
    /// Runs tasks.
    Client,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Server => "server",
            Self::Client => "client",
        })
    }
}

/// The agent's name, which is also its host name and the end of its container's name, e.g. `server-1`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AgentName(pub String);

impl AgentName {
    /// Returns the name of agent number `number` (from 1) of a role.
    pub fn new(role: Role, number: u16) -> Self {
        Self(format!("{role}-{number}"))
    }

    /// Returns the name of agent number `number` (from 1) of a role in an additional region, e.g.
    /// `west-server-1`.
    pub fn in_region(region: &str, role: Role, number: u16) -> Self {
        Self(format!("{region}-{role}-{number}"))
    }

    /// Returns the name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for AgentName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A planned agent. All of this is known before anything starts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AgentPlan {
    pub name: AgentName,
    pub role: Role,
    /// Its region; `None` for the first region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// Its address in the cluster's network.
    pub address: Ipv4Addr,
    /// Its architecture.
    pub arch: Arch,
}

impl AgentPlan {
    /// Returns its second address, for clusters with a metadata service. It is in the same network as
    /// the service's address (169.254.169.254), so that no route is needed.
    pub fn link_local(&self) -> Ipv4Addr {
        let [.., host] = self.address.octets();
        Ipv4Addr::new(169, 254, 10, host)
    }
}
