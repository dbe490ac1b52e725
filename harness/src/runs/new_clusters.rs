//! Fits the cluster that the user has described to each scenario.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use rehearse_cluster::engine::EngineKind;
use rehearse_cluster::local::ClusterRequest;
use rehearse_cluster::local::snapshot::Snapshot;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::spec::{ClusterSpec, DataSize, Role};
use rehearse_nomad::target::Capability;
use rehearse_nomad::time_scale::TimeScale;
use rehearse_scenario::scenario::{Scenario, ToleratedLoss};

use super::start_turns::StartTurns;
use super::{BootedConfiguration, ScenarioRun, SubmittedFiles, runs_on_configuration};
use crate::failure::Failure;
use crate::job_test::{JobsUnderTest, SupportingJobs};
use crate::newer_nomad;

/// The clusters that runs create, and what only some of them get.
pub struct NewClusters {
    pub request: ClusterRequest,
    /// The state for clusters without clients.
    pub snapshot: Option<Arc<Snapshot>>,
    /// Settings of the user's own servers, for those that get the snapshot.
    pub snapshot_settings: BTreeMap<String, String>,
    /// What runs on each cluster before the first scenario.
    pub supporting_jobs: Option<SupportingJobs>,
    /// The configuration of `--from`.
    pub(super) from: Option<BootedConfiguration>,
    pub(super) start_turns: StartTurns,
    /// Why the default release is too old for the runs.
    why_newer: OnceLock<String>,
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
    /// The job files of the scenario that it must fit.
    pub submitted: SubmittedFiles,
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
            submitted: SubmittedFiles::default(),
        }
    }
}

impl Size {
    pub(crate) fn agents(&self) -> u64 {
        let regions = u64::try_from(self.regions.len()).unwrap_or(u64::MAX);
        regions.max(1) * (u64::from(self.servers) + u64::from(self.clients))
    }
}

impl NewClusters {
    pub fn like(request: ClusterRequest) -> Self {
        Self {
            request,
            snapshot: None,
            snapshot_settings: BTreeMap::new(),
            supporting_jobs: None,
            from: None,
            start_turns: StartTurns::default(),
            why_newer: OnceLock::new(),
        }
    }

    /// Gives all clusters the newest release instead of the default, if a job or a scenario needs that.
    pub(super) fn fit_version(
        &self,
        runs: &[ScenarioRun],
        jobs_under_test: Option<&JobsUnderTest>,
    ) {
        let engine = &self.request.engine;
        if engine.names_nomad() || !matches!(engine.kind, EngineKind::Auto | EngineKind::Release) {
            return;
        }
        let of_jobs = jobs_under_test.and_then(JobsUnderTest::why_newer_nomad);
        let mut scenarios = runs.iter().map(|run| &run.scenario);
        if let Some(why) = of_jobs.or_else(|| scenarios.find_map(newer_nomad::for_scenario)) {
            self.why_newer.get_or_init(|| why);
        }
    }

    /// Returns the size of a cluster for a scenario. Options on the command line win over what the scenario needs.
    pub(crate) fn size_for(&self, scenario: &Scenario) -> Size {
        let scale = self.time_scale();
        let mut size = Size {
            time_scale: scale.min(scenario.max_time_scale.unwrap_or(scale)),
            data_size: self.request.spec.data_size.or_else(|| scenario.data_size()),
            ..Size::default()
        };
        if let Some(from) = &self.from
            && runs_on_configuration(scenario, self.snapshot.is_some())
        {
            // A scenario that needs other agents or settings is skipped.
            return Size {
                servers: from.spec.servers,
                clients: from.spec.clients,
                is_adopted: true,
                ..size
            };
        }
        let mut exact = scenario.exact_cluster();
        if self.snapshot.is_some() && scenario.clients == 0 {
            exact.clients = Some(0);
        }
        let mut usual = if scenario.servers > 3 {
            5
        } else {
            size.servers
        };
        if self.request.twin.is_some() {
            usual = self.request.spec.servers;
            size.clients = self.request.spec.clients;
        }
        let servers = exact.servers.map_or(usual, agent_count);
        size.servers = self.request.fixed_count(Role::Server).unwrap_or(servers);
        let fixed = self.request.fixed_count(Role::Client);
        let needed = agent_count(scenario.clients);
        size.clients = match exact.clients {
            Some(0) => 0,
            exact => fixed.unwrap_or(exact.map_or(size.clients.max(needed), agent_count)),
        };
        size.set = exact.set;
        if size.clients > 0 {
            size.submitted = SubmittedFiles::of(scenario);
        }
        if !scenario.regions.is_empty() && self.request.spec.further_regions.is_empty() {
            // Only as many as needed, because every region gets them.
            size.clients = fixed.unwrap_or(needed);
            size.regions.clone_from(&scenario.regions);
        }
        size
    }

    /// Returns why a cluster of this size would have too few agents for a scenario, or the wrong version.
    pub(super) fn wrong_agents(&self, scenario: &Scenario, size: &Size) -> Option<String> {
        let name = &scenario.name;
        let (servers, clients) = (usize::from(size.servers), usize::from(size.clients));
        // The run itself reports that.
        if scenario.failure_with_servers(servers).is_some() {
            return None;
        }
        // How they are spread over the zones may decide the run, too.
        let may_fail = scenario.tolerates == Some(ToleratedLoss::Zone);
        if !size.is_adopted
            && !may_fail
            && (servers < scenario.servers || clients < scenario.clients)
        {
            return Some(format!(
                "scenario `{name}` needs {} servers and {} clients; its cluster would have {servers} and {clients}",
                scenario.servers, scenario.clients
            ));
        }
        if let (Some(wanted), Some(version)) = (&scenario.nomad, &self.request.engine.version)
            && !scenario.runs_on(version)
        {
            return Some(format!(
                "scenario `{name}` needs Nomad {wanted}; its cluster would run {version}"
            ));
        }
        None
    }

    /// Returns whether the options alone show that no cluster will have a capability.
    pub(super) fn rules_out(&self, capability: Capability) -> bool {
        let request = &self.request.engine;
        let is_real = match request.kind {
            EngineKind::Simulator => false,
            EngineKind::Auto => request.names_nomad(),
            EngineKind::Binary | EngineKind::Release | EngineKind::Image => true,
        };
        match capability {
            Capability::Consul => self.request.companions.consul.is_none(),
            Capability::Vault => self.request.companions.vault.is_none(),
            Capability::RealNomad | Capability::Federation => self.is_simulated(),
            Capability::Upgrade => is_real && request.upgrade_to.is_none(),
            Capability::Snapshot => self.snapshot.is_none(),
            Capability::Clock => is_real,
            _ => false,
        }
    }

    pub(super) fn configuration_for(&self, size: &Size) -> Option<&BootedConfiguration> {
        self.from.as_ref().filter(|_| size.is_adopted)
    }

    /// Returns the requested time scale.
    pub(crate) fn time_scale(&self) -> TimeScale {
        self.request.engine.time_scale
    }

    /// Returns whether the options require simulated agents.
    pub(crate) fn is_simulated(&self) -> bool {
        self.request.engine.kind == EngineKind::Simulator
    }

    /// Returns the description of a cluster of this size, with a new name.
    pub(super) fn of_size(&self, size: &Size, keep: bool) -> ClusterRequest {
        let mut request = self.for_run(keep);
        let spec = &mut request.spec;
        if let Some(from) = self.configuration_for(size) {
            *spec = ClusterSpec {
                name: spec.name.clone(),
                ..from.spec.clone()
            };
            request.origin.clone_from(&from.origin);
        }
        (spec.servers, spec.clients) = (size.servers, size.clients);
        if let Some((first, further)) = size.regions.split_first() {
            (spec.region, spec.further_regions) = (first.clone(), further.to_vec());
        }
        (spec.data_size, spec.all_faults) = (size.data_size, size.all_faults);
        for (key, value) in &size.set {
            spec.set.entry(key.clone()).or_insert_with(|| value.clone());
        }
        request.engine.time_scale = size.time_scale;
        if let Some(snapshot) = &self.snapshot
            && size.clients == 0
            && !size.is_adopted
        {
            for (key, value) in &self.snapshot_settings {
                spec.set.entry(key.clone()).or_insert_with(|| value.clone());
            }
            request.restore(snapshot.clone());
        }
        request
    }

    pub(super) fn for_run(&self, keep: bool) -> ClusterRequest {
        let mut request = self.request.clone();
        request.spec.name = format!("run-{:08x}", rand::random::<u32>());
        request.why_newer = request.why_newer.or(self.why_newer.get().cloned());
        request.keep = keep;
        // `sweep` must not remove a kept cluster after this process has ended.
        request.ephemeral = !keep;
        request
    }
}

pub fn read_snapshot(path: &Path) -> Result<Arc<Snapshot>, Failure> {
    Snapshot::read(path).map(Arc::new).map_err(|error| {
        Failure::input(with_causes(&error)).hint("nomad operator snapshot save FILE")
    })
}

fn agent_count(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}
