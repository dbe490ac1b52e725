//! The specification of a cluster, and its validation. No input or output happens here.

mod addresses;
mod adoption;
mod agent;
mod arch;
mod data_size;
mod pull;
mod subnet;
mod validation;
mod zones;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

pub use self::addresses::{SERVER_HOST_FIRST, other_address};
pub use self::adoption::{
    Adopted, AdoptedSetting, Adoption, Cloud, CloudJoin, CloudMachine, Filter, PLACEHOLDER,
    PLACEHOLDER_ADDRESS, PLACEHOLDER_INSTANCE, Ports, Substitution, Transport, closed_line,
    is_closed, member_address, public_address,
};
pub use self::agent::{AgentName, AgentPlan, Role};
pub use self::arch::{Arch, ArchError};
pub use self::data_size::{DataSize, DataSizeError};
pub use self::pull::{Pull, PullError};
pub use self::subnet::{Subnet, SubnetError, parse_network};
pub use self::validation::{SpecError, SpecProblem};
pub use self::zones::{AgentZone, ZONE_ATTRIBUTE};

/// Port of the HTTP API (`nomad/config.go`: 4646).
pub const HTTP_PORT: u16 = 4646;
/// Port of RPC and Raft (4647).
pub const RPC_PORT: u16 = 4647;
/// Port for gossip, TCP and UDP, only on servers (4648).
pub const SERF_PORT: u16 = 4648;
/// In a closed cluster, clients use the ports from here on for their own connections. This machine cannot reach them.
pub const FIRST_CLOSED_PORT: u16 = 56000;

/// The region of a cluster for which none is chosen.
pub const DEFAULT_REGION: &str = "global";
/// The datacenter of a cluster for which none is chosen.
pub const DEFAULT_DATACENTER: &str = "dc1";

/// Maximum number of clients: the addresses of all agents must fit into a /24.
pub(crate) const CLIENTS_MAX: u16 = 200;

/// The specification of a cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterSpec {
    /// Name: lower-case letters, digits and dashes; at most 32 characters.
    pub name: String,
    /// Number of servers in each region: 1, 3 or 5.
    pub servers: u16,
    /// Number of clients in each region.
    pub clients: u16,
    /// Nomad region, by default `global`. With several regions, it is the authoritative one.
    pub region: String,
    /// Regions that are federated with the first one. Each has as many servers and clients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further_regions: Vec<String>,
    /// Nomad datacenter, by default `dc1`.
    pub datacenter: String,
    /// Architecture of the agents that are not in [`agent_archs`](Self::agent_archs).
    pub arch: Arch,
    /// Architectures of single agents. A cluster can have several.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub agent_archs: BTreeMap<AgentName, Arch>,
    /// Additional agent configuration. Keys are dotted paths, e.g. `server.raft_multiplier`.
    pub set: BTreeMap<String, String>,
    /// The same for single agents. These win over `set`, and may contain `datacenter`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub agent_settings: BTreeMap<AgentName, BTreeMap<String, String>>,
    /// The size of the file system for each agent's data, which is then in memory. `None` for the
    /// engine's disk without a limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_size: Option<DataSize>,
    /// Whether agents that run as processes get their own networks, disks and limits, like in
    /// containers. Some faults need them, and creating them requires root. Whatever is not possible is
    /// left out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_faults: bool,
    /// The agents of another configuration that this cluster adopts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub adoption: Option<Adoption>,
    /// If the layout of the agents is the user's: the zones that their datacenters do not show. See [`Self::zones`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub given_zones: Option<BTreeMap<AgentName, AgentZone>>,
    /// Which images are pulled for jobs.
    #[serde(default, skip_serializing_if = "Pull::is_usual")]
    pub pull: Pull,
}

impl ClusterSpec {
    /// Returns the default cluster: three servers, three clients, region `global`, datacenter `dc1`.
    pub fn new(name: impl Into<String>, arch: Arch) -> Self {
        Self {
            name: name.into(),
            servers: 3,
            clients: 3,
            region: DEFAULT_REGION.to_owned(),
            further_regions: Vec::new(),
            datacenter: DEFAULT_DATACENTER.to_owned(),
            arch,
            agent_archs: BTreeMap::new(),
            set: BTreeMap::new(),
            agent_settings: BTreeMap::new(),
            data_size: None,
            all_faults: false,
            adoption: None,
            given_zones: None,
            pull: Pull::default(),
        }
    }

    /// Sets the architecture for all agents of a role. Set the number of agents before.
    pub fn set_role_arch(&mut self, role: Role, arch: Arch) {
        let names = self.names(role).collect::<Vec<_>>();
        self.agent_archs
            .extend(names.into_iter().map(|name| (name, arch)));
    }

    /// Returns the names of all regions. The first one is authoritative.
    pub fn regions(&self) -> impl Iterator<Item = &str> {
        let first = self.region.as_str();
        self.regions_of_agents()
            .map(move |region| region.unwrap_or(first))
    }

    /// Returns all regions as in [`AgentPlan::region`], where the first one is `None`.
    pub fn regions_of_agents(&self) -> impl Iterator<Item = Option<&str>> {
        let further = self.further_regions.iter();
        std::iter::once(None).chain(further.map(|region| Some(region.as_str())))
    }

    /// Returns an agent's region.
    pub fn region_of<'a>(&'a self, agent: &'a AgentPlan) -> &'a str {
        agent.region.as_deref().unwrap_or(&self.region)
    }

    /// Returns the names of all agents of a role.
    pub fn names(&self, role: Role) -> impl Iterator<Item = AgentName> {
        let count = match role {
            Role::Server => self.servers,
            Role::Client => self.clients,
        };
        let further = self.further_regions.iter().flat_map(move |region| {
            (1..=count).map(move |number| AgentName::in_region(region, role, number))
        });
        let first = (1..=count).map(move |number| self.name_of(role, number));
        first.chain(further)
    }

    /// Returns the name of agent number `number` (from 1) of a role in the first region.
    fn name_of(&self, role: Role, number: u16) -> AgentName {
        let adopted = self.adoption.iter().flat_map(|adoption| &adoption.agents);
        let mut of_role = adopted.filter(|agent| agent.role == role);
        match of_role.nth(usize::from(number.saturating_sub(1))) {
            Some(agent) => agent.name.clone(),
            None => AgentName::new(role, number),
        }
    }

    /// Returns an agent's architecture.
    pub(crate) fn arch_of(&self, agent: &AgentName) -> Arch {
        self.agent_archs.get(agent).copied().unwrap_or(self.arch)
    }

    /// Returns the architectures of all agents.
    pub fn archs(&self) -> BTreeSet<Arch> {
        let mut archs = self.archs_of(Role::Server);
        archs.append(&mut self.archs_of(Role::Client));
        archs
    }

    /// Returns the architectures of a role's agents.
    pub fn archs_of(&self, role: Role) -> BTreeSet<Arch> {
        self.names(role).map(|name| self.arch_of(&name)).collect()
    }
}

#[cfg(test)]
mod tests;
