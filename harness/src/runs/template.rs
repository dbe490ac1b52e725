//! Describes new clusters. What the user has left open depends on the scenario.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{BootedConfiguration, runs_on_configuration};
use crate::engine::{EngineKind, EngineRequest};
use crate::scenario::Scenario;
use crate::spec::{Arch, ClusterSpec, DataSize, Role, Subnet};
use crate::target::Capability;
use crate::target::docker::Additions;
use crate::target::docker::companions::CompanionRequest;
use crate::target::docker::snapshot::Snapshot;
use crate::time_scale::TimeScale;

/// What the user has chosen for new clusters.
pub struct ClusterTemplate {
    pub servers: Option<u16>,
    pub clients: Option<u16>,
    /// Architectures of whole roles. Those of single agents win.
    pub role_archs: Vec<(Role, Arch)>,
    /// Everything but the name and the numbers of agents.
    pub spec: ClusterSpec,
    pub request: EngineRequest,
    pub companions: CompanionRequest,
    /// The state for clusters without clients.
    pub snapshot: Option<Snapshot>,
    /// The configuration of `--from`.
    pub from: Option<BootedConfiguration>,
    /// How long a cluster may take to be ready.
    pub timeout: Option<Duration>,
    /// The range for the clusters' networks.
    pub subnet: Option<Subnet>,
}

/// The size of a cluster, and other properties that a scenario can require.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Size {
    /// Number of servers in each region.
    pub servers: u16,
    /// Number of clients in each region.
    pub clients: u16,
    /// Regions that a scenario requires. Empty for those of the command line.
    pub regions: Vec<String>,
    /// How many times faster the timers run. Only for simulated agents.
    pub time_scale: TimeScale,
    /// Size limit for the data of each agent, if there is one.
    pub data_size: Option<DataSize>,
    /// For agents that are plain processes: give each a separate network, disk and limits, so that all faults work.
    pub all_faults: bool,
    /// Settings of the agents that a scenario requires.
    pub set: BTreeMap<String, String>,
    /// Whether the agents are those of `--from`.
    pub is_adopted: bool,
}

impl Default for Size {
    fn default() -> Self {
        Self {
            servers: 3,
            clients: 3,
            regions: Vec::new(),
            time_scale: TimeScale::default(),
            data_size: None,
            all_faults: false,
            set: BTreeMap::new(),
            is_adopted: false,
        }
    }
}

impl Size {
    pub fn agents(&self) -> u64 {
        let regions = u64::try_from(self.regions.len()).unwrap_or(u64::MAX);
        regions.max(1) * (u64::from(self.servers) + u64::from(self.clients))
    }
}

impl ClusterTemplate {
    /// Returns the size of a cluster for a scenario. Options on the command line win over what the scenario needs.
    pub fn size_for(&self, scenario: &Scenario) -> Size {
        let max_time_scale = scenario.max_time_scale.unwrap_or(self.request.time_scale);
        let size = self.size_of(
            scenario.servers,
            scenario.clients,
            self.request.time_scale.min(max_time_scale),
        );
        if let Some(from) = &self.from
            && runs_on_configuration(scenario, self.snapshot.is_some())
        {
            // A scenario that needs other agents or settings is skipped.
            return Size {
                servers: from.spec.servers,
                clients: from.spec.clients,
                data_size: size.data_size.or_else(|| scenario.data_size()),
                is_adopted: true,
                ..size
            };
        }
        let mut exact = scenario.exact_cluster();
        if self.snapshot.is_some() && scenario.clients == 0 {
            exact.clients = Some(0);
        }
        let count = |given: Option<u16>, exact: Option<usize>| {
            given.or(exact.map(|count| count.try_into().unwrap_or(u16::MAX)))
        };
        let size = Size {
            servers: count(self.servers, exact.servers).unwrap_or(size.servers),
            clients: count(
                self.clients.filter(|_| exact.clients != Some(0)),
                exact.clients,
            )
            .unwrap_or(size.clients),
            set: exact.set,
            data_size: size.data_size.or_else(|| scenario.data_size()),
            ..size
        };
        if scenario.regions.is_empty() || !self.spec.further_regions.is_empty() {
            return size;
        }
        let needed = u16::try_from(scenario.clients).unwrap_or(u16::MAX);
        Size {
            // Only as many as needed, because every region gets them.
            clients: self.clients.unwrap_or(needed),
            regions: scenario.regions.clone(),
            ..size
        }
    }

    /// Returns why a cluster of this size would have too few agents for a scenario, or the wrong version.
    pub(super) fn wrong_agents(&self, scenario: &Scenario, size: &Size) -> Option<String> {
        let name = &scenario.name;
        let (servers, clients) = (usize::from(size.servers), usize::from(size.clients));
        if !size.is_adopted && (servers < scenario.servers || clients < scenario.clients) {
            return Some(format!(
                "scenario `{name}` needs {} servers and {} clients; its cluster would have {servers} and {clients}",
                scenario.servers, scenario.clients
            ));
        }
        if let (Some(wanted), Some(version)) = (&scenario.nomad, &self.request.version)
            && !wanted.matches(version)
        {
            return Some(format!(
                "scenario `{name}` needs Nomad {wanted}; its cluster would run {version}"
            ));
        }
        None
    }

    /// Returns whether the options alone show that no cluster will have a capability.
    pub(super) fn rules_out(&self, capability: Capability) -> bool {
        let request = &self.request;
        let is_real = match request.kind {
            EngineKind::Simulator => false,
            EngineKind::Auto => request.names_nomad(),
            EngineKind::Binary | EngineKind::Release | EngineKind::Image => true,
        };
        match capability {
            Capability::Consul => self.companions.consul.is_none(),
            Capability::Vault => self.companions.vault.is_none(),
            Capability::RealNomad | Capability::Federation => self.is_simulated(),
            Capability::Upgrade => is_real && request.upgrade_to.is_none(),
            Capability::Clock => is_real,
            _ => false,
        }
    }

    fn size_of(&self, servers: usize, clients: usize, time_scale: TimeScale) -> Size {
        let default = Size::default();
        let needed = if servers > 3 { 5 } else { default.servers };
        let clients = u16::try_from(clients).unwrap_or(u16::MAX);
        Size {
            servers: self.servers.unwrap_or(needed),
            clients: self.clients.unwrap_or_else(|| default.clients.max(clients)),
            regions: default.regions,
            time_scale,
            data_size: self.spec.data_size,
            all_faults: false,
            set: BTreeMap::new(),
            is_adopted: false,
        }
    }

    /// Returns the size of a cluster that is not created for a scenario.
    pub fn size_for_all(&self) -> Size {
        self.size_of(0, 0, self.request.time_scale)
    }

    /// Returns whether the cluster may get more clients, because their number was not set.
    pub fn may_grow(&self) -> bool {
        self.clients.is_none()
    }

    /// Returns what a cluster of this size gets besides its specification.
    pub fn additions(&self, size: &Size) -> Additions<'_> {
        static NONE: std::sync::LazyLock<CompanionRequest> =
            std::sync::LazyLock::new(CompanionRequest::default);
        let snapshot = self
            .snapshot
            .as_ref()
            .filter(|_| size.clients == 0 && !size.is_adopted);
        Additions {
            companions: if snapshot.is_some() {
                &NONE
            } else {
                &self.companions
            },
            machines: None,
            snapshot,
            subnet: self.subnet,
        }
    }

    pub(super) fn configuration_for(&self, size: &Size) -> Option<&BootedConfiguration> {
        self.from.as_ref().filter(|_| size.is_adopted)
    }

    /// Returns the requested time scale.
    pub fn time_scale(&self) -> TimeScale {
        self.request.time_scale
    }

    /// Returns whether the options require simulated agents.
    pub fn is_simulated(&self) -> bool {
        self.request.kind == EngineKind::Simulator
    }

    /// Returns the specification of a cluster of this size, and of its Nomad program.
    pub fn cluster(&self, name: &str, size: &Size) -> (ClusterSpec, EngineRequest) {
        let mut spec = self
            .configuration_for(size)
            .map_or(&self.spec, |from| &from.spec)
            .clone();
        name.clone_into(&mut spec.name);
        (spec.servers, spec.clients) = (size.servers, size.clients);
        if let Some((first, further)) = size.regions.split_first() {
            (spec.region, spec.further_regions) = (first.clone(), further.to_vec());
        }
        (spec.data_size, spec.all_faults) = (size.data_size, size.all_faults);
        spec.set = size.set.clone().into_iter().chain(spec.set).collect();
        self.additions(size)
            .snapshot
            .inspect(|snapshot| snapshot.shape(&mut spec));
        for (role, arch) in &self.role_archs {
            spec.set_role_arch(*role, *arch);
        }
        spec.agent_archs.extend(self.spec.agent_archs.clone());
        let request = EngineRequest {
            time_scale: size.time_scale,
            ..self.request.clone()
        };
        (spec, request)
    }
}
