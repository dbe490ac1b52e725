//! The description of a cluster, as its folder keeps it.

use std::net::Ipv4Addr;

use rehearse_nomad::companion::Product;
use rehearse_nomad::owner::OwnerProcess;
use rehearse_nomad::spec::{AgentName, AgentPlan, Arch, ClusterSpec, HTTP_PORT, Subnet};
use rehearse_nomad::target::{AgentInfo, EngineInfo};
use semver::Version;
use serde::{Deserialize, Serialize};

use super::NoContainers;
use crate::docker::{ContainerPlan, Labels, labels};
use crate::engine::{AGENT_USER, BUILT_IN, UpgradeProgram};

/// The version of the format of `cluster.json`. Files with another version are refused.
pub(super) const SCHEMA: u32 = 2;

/// The state of a cluster's start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartPhase {
    /// The cluster is being created.
    ComingUp,
    /// The cluster became ready.
    Ready,
    /// The cluster did not become ready, and was kept for inspection.
    Kept,
}

/// A planned agent, with its container and the port of its API on this machine.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AgentRecord {
    /// Name, role, address.
    pub plan: AgentPlan,
    /// Its container's name.
    pub container: String,
    /// Port on 127.0.0.1 of its HTTP API.
    pub api_port: u16,
    pub image: String,
    /// Whether it runs in an emulator.
    pub emulated: bool,
    /// Whether it was upgraded to the program in [`ClusterRecord::next`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub upgraded: bool,
}

impl AgentRecord {
    /// Returns the public information about it, with the address of its API on the engine's machine.
    pub(crate) fn info(&self) -> AgentInfo {
        let (address, port) = match self.api_port {
            0 => (self.plan.address, HTTP_PORT),
            port => (Ipv4Addr::LOCALHOST, port),
        };
        AgentInfo {
            name: self.plan.name.clone(),
            role: self.plan.role,
            region: self.plan.region.clone(),
            address: self.plan.address,
            arch: self.plan.arch,
            emulated: self.emulated,
            api_addr: format!("https://{address}:{port}"),
        }
    }
}

/// An image with the built-in program, for the engine's own architecture if possible.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToolImage {
    /// Its name.
    pub image: String,
    /// Its architecture.
    pub arch: Arch,
}

impl ToolImage {
    /// Returns the plan of a container that runs the built-in program for a cluster.
    pub(in crate::local) fn helper(
        &self,
        name: String,
        role: &str,
        of_cluster: &Labels,
        arguments: &[&str],
    ) -> ContainerPlan {
        let mut command = vec![BUILT_IN.to_owned()];
        command.extend(arguments.iter().map(ToString::to_string));
        let mut tags = of_cluster.clone();
        tags.insert(labels::ROLE.to_owned(), role.to_owned());
        ContainerPlan {
            user: AGENT_USER.to_string(),
            labels: tags,
            // As process 1, it would ignore SIGTERM.
            init: true,
            ..ContainerPlan::alone(name, self.image.clone(), self.arch.platform(), command)
        }
    }
}

/// The description of a cluster: the content of `cluster.json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterRecord {
    /// The version of the format.
    pub schema: u32,
    /// The ID of the `rehearse up` that created it.
    pub run: String,
    /// The process that created it.
    pub owner: String,
    /// The state of its start.
    pub phase: StartPhase,
    /// When it was created, in seconds since 1970.
    pub created: u64,
    /// The specification of the cluster.
    pub spec: ClusterSpec,
    /// The agents' program.
    pub engine: EngineInfo,
    pub version: Version,
    /// What its agents can be upgraded to; `None` if no upgrade was requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<UpgradeProgram>,
    /// The image for tools that run beside an agent; `None` if no image contains them.
    pub tools: Option<ToolImage>,
    /// Why clients cannot run containers on this engine; `None` if they can.
    #[serde(default = "no_containers_by_default")]
    pub no_containers: Option<NoContainers>,
    /// What the user has chosen to mock for the jobs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mocks: Vec<Product>,
    /// The Docker engine's own ID.
    pub docker: String,
    /// The Docker engine's version.
    #[serde(default)]
    pub docker_version: String,
    /// The network's addresses.
    pub subnet: Subnet,
    /// The agents, servers first.
    pub agents: Vec<AgentRecord>,
}

/// The value for a stored record without this entry.
fn no_containers_by_default() -> Option<NoContainers> {
    let why = "this cluster was created by an earlier version of rehearse";
    Some(NoContainers::Unsupported(why.to_owned()))
}

impl ClusterRecord {
    /// Returns the current version of the format.
    pub(crate) fn schema() -> u32 {
        SCHEMA
    }

    /// Returns the images of its agents, of their upgrades and of its tools.
    pub fn images(&self) -> Vec<String> {
        let agents = self.agents.iter().map(|agent| agent.image.clone());
        let next = self.next.iter().flat_map(|next| next.programs.values());
        let tools = self.tools.iter().map(|tools| tools.image.clone());
        let next = next.map(|program| program.image.clone());
        agents.chain(next).chain(tools).collect()
    }

    pub(in crate::local) fn agent(&self, name: &AgentName) -> Option<&AgentRecord> {
        self.agents.iter().find(|agent| agent.plan.name == *name)
    }

    /// Returns the agents of a region; `None` means the first region.
    pub(crate) fn agents_of(&self, region: Option<&str>) -> impl Iterator<Item = &AgentRecord> {
        let agents = self.agents.iter();
        agents.filter(move |agent| agent.plan.region.as_deref() == region)
    }
}

/// Returns whether the process that created the cluster is running; `None` if this cannot be known.
pub(in crate::local) fn owner_lives(record: &ClusterRecord) -> Option<bool> {
    record.owner.parse::<OwnerProcess>().ok()?.lives()
}
