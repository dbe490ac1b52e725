//! A cluster as an inventory sees it. Unlike a [`crate::target::Target`], it offers no way to change anything.

use async_trait::async_trait;
use serde_json::Value;

use crate::client::ApiError;
use crate::finding::RunFinding;
use crate::secrets::RunSecrets;
use crate::spec::{AgentName, Arch, Role};
use crate::target::EngineInfo;

/// How many agents are called at a time. Most may never respond, and macOS allows 256 open files by default.
pub const AGENTS_AT_ONCE: usize = 128;

/// A cluster as `rehearse inventory` reads it, with no way to change anything.
#[async_trait]
pub trait ReadOnlyCluster: Sync {
    fn outline(&self) -> &ClusterOutline;

    /// Reads `/v1/PATH` from the servers of a region; `None` is the first one.
    async fn get(&self, region: Option<&str>, path: &str) -> Result<Value, ApiError>;

    /// Reads `/v1/agent/self` from the agent with this index in [`ClusterOutline::agents`].
    async fn agent_self(&self, index: usize) -> Result<Value, String>;
}

/// What is known about a cluster before its settings are read.
#[derive(Clone)]
pub struct ClusterOutline {
    pub name: String,
    pub engine: EngineInfo,
    /// The servers come first.
    pub agents: Vec<ListedAgent>,
    /// Nomad's names of the nodes that are down. They are not among the agents.
    pub down: Vec<String>,
    /// What `compare` must know: the machines' names, and the original settings.
    pub findings: Vec<RunFinding>,
    /// The tokens with which it is read.
    pub secrets: RunSecrets,
}

#[derive(Clone)]
pub struct ListedAgent {
    pub name: AgentName,
    pub role: Role,
    pub region: Option<String>,
    pub arch: Arch,
    pub emulated: bool,
    pub node: NodeId,
}

#[derive(Clone)]
pub enum NodeId {
    /// The agent has no node to read.
    Absent,
    Known(String),
    /// The reason.
    Unknown(String),
}
