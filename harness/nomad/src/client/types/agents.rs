//! Agents: gossip, Raft and autopilot.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::status::MemberStatus;

/// `GET agent/members`: servers only.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Members {
    pub server_name: String,
    pub server_region: String,
    #[serde(rename = "ServerDC")]
    pub server_dc: String,
    pub members: Vec<Member>,
}

impl Members {
    /// Returns the members in the server's own region. The gossip pool contains all regions.
    pub fn own(&self) -> impl Iterator<Item = &Member> {
        let region = &self.server_region;
        self.members.iter().filter(move |member| {
            region.is_empty() || member.tags.get("region").is_none_or(|tag| tag == region)
        })
    }
}

/// A server as gossip sees it.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Member {
    /// `server-1.global`.
    pub name: String,
    pub addr: String,
    pub port: u16,
    pub tags: BTreeMap<String, String>,
    pub status: MemberStatus,
}

/// `GET agent/self`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(default)]
pub struct AgentSelf {
    pub config: AgentSelfConfig,
    pub member: Member,
    /// All values are texts, including numbers.
    pub stats: BTreeMap<String, BTreeMap<String, String>>,
}

impl AgentSelf {
    /// Returns one of the agent's statistics, e.g. `stat("raft", "term")`.
    pub fn stat(&self, group: &str, name: &str) -> Option<&str> {
        self.stats.get(group)?.get(name).map(String::as_str)
    }
}

/// The part of the agent's configuration that is used here.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AgentSelfConfig {
    pub node_name: String,
    pub region: String,
    pub datacenter: String,
    pub version: VersionInfo,
}

/// The version of the agent's program.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VersionInfo {
    pub revision: String,
    pub version: String,
    pub version_prerelease: String,
    pub version_metadata: String,
}

/// `GET operator/raft/configuration`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RaftConfiguration {
    pub servers: Vec<RaftServer>,
    pub index: u64,
}

/// Reply of `agent/keyring/...`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct GossipKeys {
    /// The errors of servers on which the request failed, by the servers' names.
    pub messages: BTreeMap<String, String>,
    /// How many servers have each key.
    pub keys: BTreeMap<String, u64>,
    pub num_nodes: u64,
}

/// A Raft peer.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct RaftServer {
    #[serde(rename = "ID")]
    pub id: String,
    /// `server-1.global`, or `(unknown)` if the server is not in the gossip pool.
    pub node: String,
    pub address: String,
    pub leader: bool,
    pub voter: bool,
    pub raft_protocol: String,
}

/// `GET operator/autopilot/health`.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AutopilotHealth {
    pub healthy: bool,
    pub failure_tolerance: i64,
    pub leader: String,
    pub servers: Vec<ServerHealth>,
}

/// A server in autopilot's report.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServerHealth {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    pub address: String,
    pub serf_status: MemberStatus,
    pub version: String,
    pub leader: bool,
    /// A duration in Go's format, e.g. `12.3ms`.
    pub last_contact: String,
    pub last_term: u64,
    pub last_index: u64,
    pub healthy: bool,
    pub voter: bool,
    pub stable_since: String,
}
