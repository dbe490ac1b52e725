//! A cluster for `cargo test`: the same code as `rehearse up`, with one handle for each agent.

use std::sync::Arc;
use std::time::Duration;

use crate::backend::companions::CompanionRequest;
use crate::backend::{
    Additions, DockerCluster, LifecycleError, Options, StateRoot, UpError, bring_up_with, tear_down,
};
use crate::companion::Companion;
use crate::docker::{self, ConnectError, DockerEngine};
use crate::engine::companion::Source;
use crate::engine::{EngineKind, EngineRequest};
use crate::environment::Environment;
use crate::nomad::{Api, ApiError};
use crate::process::{self, Processes};
use crate::progress::{Event, Progress};
use crate::spec::{AgentName, Arch, ClusterSpec, DataSize, Role, Subnet};
use crate::target::{AgentInfo, AgentState, ControlError, EngineInfo, Target};
use crate::time_scale::TimeScale;

/// Why a cluster did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// This machine's architecture is not supported, and no other was chosen.
    #[error("this machine's architecture is not supported (expected amd64, arm64 or s390x)")]
    Arch,
    /// There is no Docker engine.
    #[error(transparent)]
    Connect(#[from] ConnectError),
    /// The cluster did not become ready.
    #[error(transparent)]
    Up(#[from] UpError),
}

/// The cluster to start. By default: three servers, three clients, the engine `auto`, a unique name.
#[derive(Clone, Debug)]
#[must_use = "a builder does nothing until it is started"]
pub struct ClusterBuilder {
    name: Option<String>,
    servers: u16,
    clients: u16,
    region: String,
    further_regions: Vec<String>,
    datacenter: String,
    arch: Option<Arch>,
    role_archs: Vec<(Role, Arch)>,
    engine: EngineRequest,
    companions: CompanionRequest,
    subnet: Option<Subnet>,
    settings: Vec<(String, String)>,
    data_size: Option<DataSize>,
    timeout: Option<Duration>,
    environment: Environment,
    progress: Progress,
    as_processes: bool,
    all_faults: bool,
}

impl Default for ClusterBuilder {
    fn default() -> Self {
        Self {
            name: None,
            servers: 3,
            clients: 3,
            region: "global".to_owned(),
            further_regions: Vec::new(),
            datacenter: "dc1".to_owned(),
            arch: None,
            role_archs: Vec::new(),
            engine: EngineRequest::default(),
            companions: CompanionRequest::default(),
            subnet: None,
            settings: Vec::new(),
            data_size: None,
            timeout: None,
            environment: Environment::of_process(),
            progress: Progress::silent(),
            as_processes: false,
            all_faults: false,
        }
    }
}

impl ClusterBuilder {
    /// Sets the name of the cluster. Default: a unique name.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Sets the number of servers in each region: 1, 3 or 5.
    pub fn servers(mut self, servers: u16) -> Self {
        self.servers = servers;
        self
    }

    /// Sets the number of clients in each region.
    pub fn clients(mut self, clients: u16) -> Self {
        self.clients = clients;
        self
    }

    /// Sets Nomad's region.
    pub fn region(mut self, region: impl Into<String>) -> Self {
        self.region = region.into();
        self
    }

    /// Federates the region with others and makes it the authoritative one. Each region has as many
    /// servers and clients. Only real Nomad supports it, the simulator does not.
    pub fn federated_with<R: Into<String>>(mut self, others: impl IntoIterator<Item = R>) -> Self {
        self.further_regions = others.into_iter().map(Into::into).collect();
        self
    }

    /// Sets Nomad's datacenter.
    pub fn datacenter(mut self, datacenter: impl Into<String>) -> Self {
        self.datacenter = datacenter.into();
        self
    }

    /// Sets the agents' architecture. Default: this machine's.
    pub fn arch(mut self, arch: Arch) -> Self {
        self.arch = Some(arch);
        self
    }

    /// Sets another architecture for all servers or for all clients.
    pub fn role_arch(mut self, role: Role, arch: Arch) -> Self {
        self.role_archs.push((role, arch));
        self
    }

    /// Sets where the agents' program comes from.
    pub fn engine(mut self, kind: EngineKind) -> Self {
        self.engine.kind = kind;
        self
    }

    /// Sets where the agents' program comes from, with a version, a binary or an image.
    pub fn engine_request(mut self, request: EngineRequest) -> Self {
        self.engine = request;
        self
    }

    /// Runs real Consul on every machine. It needs real Nomad, and Docker.
    pub fn consul(mut self, source: Source) -> Self {
        self.companions.consul = Some(source);
        self
    }

    /// Runs a real Vault server. It needs real Nomad, and Docker.
    pub fn vault(mut self, source: Source) -> Self {
        self.companions.vault = Some(source);
        self
    }

    /// Makes Nomad's timers run this many times faster. Only the simulator supports it.
    pub fn time_scale(mut self, scale: TimeScale) -> Self {
        self.engine.time_scale = scale;
        self
    }

    /// Plants a defect in the agents, to check that a test finds it. Only the simulator supports it.
    /// Every output then names the defect.
    pub fn plant(mut self, defect: impl Into<String>) -> Self {
        self.engine.plant = Some(defect.into());
        self
    }

    /// Adds agent configuration, e.g. `("server.raft_multiplier", "2")`.
    pub fn set(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.settings.push((key.into(), value.into()));
        self
    }

    /// Puts each agent's data on a file system in memory of this size, so that it can be filled. `None`
    /// leaves the data on the engine's disk.
    pub fn data_size(mut self, size: Option<DataSize>) -> Self {
        self.data_size = size;
        self
    }

    /// Takes the cluster's network, a /24, from this range, even if this machine has a route to it. Plain processes
    /// without their own networks always get loopback addresses.
    pub fn subnet(mut self, range: Subnet) -> Self {
        self.subnet = Some(range);
        self
    }

    /// Sets how long the cluster may take until it is ready.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Sets a listener for what happens while the cluster starts.
    pub fn progress(mut self, progress: Progress) -> Self {
        self.progress = progress;
        self
    }

    /// Sets the environment: folders and the address of the Docker engine.
    pub fn environment(mut self, environment: Environment) -> Self {
        self.environment = environment;
        self
    }

    /// Runs the agents as processes on this machine, without Docker. This is also the default if there
    /// is no Docker engine. Such a cluster starts faster; for some faults it needs
    /// [`ClusterBuilder::all_faults`].
    pub fn as_processes(mut self) -> Self {
        self.as_processes = true;
        self
    }

    /// Gives agents that run as processes their own networks, disks and limits, which some faults need.
    /// This requires root; without it, such faults are refused. Containers always have them.
    pub fn all_faults(mut self) -> Self {
        self.all_faults = true;
        self
    }

    /// Returns the engine that runs the agents: Docker, or processes of this machine.
    async fn runtime(&self) -> Result<Arc<dyn DockerEngine>, StartError> {
        if self.as_processes {
            return Ok(Arc::new(Processes::new(&self.environment)));
        }
        let report = |note| self.progress.report(Event::Note(note));
        Ok(process::docker_or_processes_within(&self.environment, self.timeout, &report).await?)
    }

    /// Starts the cluster and returns it when it is ready.
    ///
    /// # Errors
    /// [`StartError`]. Everything that was made is removed then.
    pub async fn start(self) -> Result<Cluster, StartError> {
        let arch = self.arch.or_else(Arch::host).ok_or(StartError::Arch)?;
        let docker = self.runtime().await?;
        let unique = || format!("test-{}", &uuid::Uuid::new_v4().simple().to_string()[..8]);
        let mut spec = ClusterSpec::new(self.name.unwrap_or_else(unique), arch);
        spec.servers = self.servers;
        spec.clients = self.clients;
        spec.region = self.region;
        spec.further_regions = self.further_regions;
        for (role, arch) in self.role_archs {
            spec.set_role_arch(role, arch);
        }
        spec.datacenter = self.datacenter;
        spec.data_size = self.data_size;
        spec.all_faults = self.all_faults;
        spec.set = self.settings.into_iter().collect();
        let options = Options {
            timeout: self.timeout,
            keep: false,
            ephemeral: true,
        };
        let inner = bring_up_with(
            (
                &spec,
                Additions {
                    subnet: self.subnet,
                    ..Additions::new(&self.companions)
                },
            ),
            &self.engine,
            &options,
            &self.environment,
            docker,
            &self.progress,
            Box::pin(std::future::pending()),
        )
        .await?;
        let environment = Some(self.environment);
        Ok(Cluster { inner, environment })
    }
}

/// A running cluster that belongs to this process. It is removed when it is dropped.
#[derive(Debug)]
pub struct Cluster {
    inner: DockerCluster,
    /// For removing it; `None` if that was done.
    environment: Option<Environment>,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let Some(environment) = self.environment.take() else {
            return;
        };
        let (name, as_processes) = (self.name(), self.inner.docker().processes().is_some());
        // The test's runtime cannot work while this waits, and its connections neither. So this has its own.
        let remove = || -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
            let mut runtime = tokio::runtime::Builder::new_current_thread();
            runtime.enable_all().build()?.block_on(async {
                let engine: Box<dyn DockerEngine> = if as_processes {
                    Box::new(Processes::new(&environment))
                } else {
                    Box::new(docker::connect(&environment).await?)
                };
                let root = StateRoot::new(&environment.state_root);
                tear_down(name, engine.as_ref(), &root, &Progress::silent()).await?;
                Ok(())
            })
        };
        if let Ok(Err(error)) = std::thread::scope(|scope| scope.spawn(remove).join()) {
            tracing::warn!(%error, name, "the cluster stays until the next sweep");
        }
    }
}

impl Cluster {
    /// Returns a builder with the default settings.
    pub fn builder() -> ClusterBuilder {
        ClusterBuilder::default()
    }

    /// Returns the cluster's name.
    #[must_use]
    pub fn name(&self) -> &str {
        self.inner.name()
    }

    /// Returns the program that the agents run.
    #[must_use]
    pub fn engine(&self) -> &EngineInfo {
        self.inner.engine()
    }

    /// Returns the cluster as the target of faults, probes and scenarios.
    #[must_use]
    pub fn target(&self) -> &DockerCluster {
        &self.inner
    }

    /// Returns all agents, servers first.
    pub fn agents(&self) -> impl Iterator<Item = Agent<'_>> {
        let cluster = &self.inner;
        let agent = move |info| Agent { cluster, info };
        self.inner.agents().iter().map(agent)
    }

    pub fn servers(&self) -> impl Iterator<Item = Agent<'_>> {
        self.agents().filter(|agent| agent.role() == Role::Server)
    }

    pub fn clients(&self) -> impl Iterator<Item = Agent<'_>> {
        self.agents().filter(|agent| agent.role() == Role::Client)
    }

    /// Returns a process of Consul or Vault, e.g. `consul.server-1` or `vault.server`.
    #[must_use]
    pub fn companion(&self, name: &str) -> Option<Companion> {
        self.inner
            .companions()
            .into_iter()
            .find(|one| one.name.as_str() == name)
    }

    /// Returns the agent with this name, e.g. `server-1`.
    #[must_use]
    pub fn agent(&self, name: &str) -> Option<Agent<'_>> {
        self.agents().find(|agent| agent.name().as_str() == name)
    }

    /// Returns the server that leads the region, according to the first server that answers. If there
    /// are several regions, it is the leader of the first one.
    ///
    /// # Errors
    /// The error of the last server, if none answers.
    ///
    /// # Panics
    /// If the leader is not a server of this cluster.
    pub async fn leader(&self) -> Result<Agent<'_>, ApiError> {
        let mut refusal = None;
        let here = |server: &Agent<'_>| server.info.region.is_none();
        for server in self.servers().filter(here) {
            match server.api().leader().await {
                Ok(address) => {
                    let address = address.unwrap_or_default();
                    let host = address.split(':').next().unwrap_or_default().to_owned();
                    let leads = |agent: &Agent<'_>| agent.info.address.to_string() == host;
                    let found = self.servers().find(leads);
                    return Ok(found.expect("only servers of the cluster lead it"));
                }
                Err(error) => refusal = Some(error),
            }
        }
        Err(refusal.expect("a cluster has a server"))
    }

    /// Removes the whole cluster: containers, network, volumes, folder.
    ///
    /// # Errors
    /// [`LifecycleError`]. The next sweep removes what is left.
    pub async fn tear_down(mut self) -> Result<(), LifecycleError> {
        self.environment = None;
        self.inner.remove(&Progress::silent()).await
    }
}

/// One agent of a running cluster.
#[derive(Clone, Copy, Debug)]
pub struct Agent<'a> {
    cluster: &'a DockerCluster,
    info: &'a AgentInfo,
}

impl Agent<'_> {
    #[must_use]
    pub fn name(&self) -> &AgentName {
        &self.info.name
    }

    #[must_use]
    pub fn role(&self) -> Role {
        self.info.role
    }

    /// Returns its address, role and architecture.
    #[must_use]
    pub fn info(&self) -> &AgentInfo {
        self.info
    }

    /// Returns the client of its HTTP API, with the management token.
    #[must_use]
    pub fn api(&self) -> Api {
        self.cluster.api(self.name())
    }

    /// Returns the state of its process.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn state(&self) -> Result<AgentState, ControlError> {
        self.cluster.state(self.name()).await
    }

    /// Ends its process with SIGKILL and waits until it is gone.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn kill(&self) -> Result<(), ControlError> {
        self.cluster.kill(self.name()).await
    }

    /// Ends its process with SIGTERM.
    ///
    /// # Errors
    /// [`ControlError`], also if it did not end within 90 s and was killed.
    pub async fn stop(&self) -> Result<(), ControlError> {
        self.cluster.stop(self.name()).await
    }

    /// Starts it again, with the same address and data.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn start(&self) -> Result<(), ControlError> {
        self.cluster.start(self.name()).await
    }

    /// Freezes its process. Its connections stay open.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn pause(&self) -> Result<(), ControlError> {
        self.cluster.pause(self.name()).await
    }

    /// Lets a frozen process continue.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn resume(&self) -> Result<(), ControlError> {
        self.cluster.resume(self.name()).await
    }

    /// Blocks traffic between it and all other agents, in both directions.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn isolate(&self) -> Result<(), ControlError> {
        let others = self.cluster.agents().iter().map(|agent| &agent.name);
        let others: Vec<AgentName> = others
            .filter(|name| *name != self.name())
            .cloned()
            .collect();
        self.isolate_from(&others).await
    }

    /// Blocks traffic between it and some agents, in both directions.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn isolate_from(&self, peers: &[AgentName]) -> Result<(), ControlError> {
        self.cluster.isolate(self.name(), peers).await
    }

    /// Undoes [`Agent::isolate`] and [`Agent::isolate_from`].
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn heal(&self) -> Result<(), ControlError> {
        self.cluster.heal(self.name()).await
    }

    /// Returns the last `lines` lines of its log.
    ///
    /// # Errors
    /// [`ControlError`].
    pub async fn logs(&self, lines: usize) -> Result<String, ControlError> {
        self.cluster.logs(self.name(), lines).await
    }
}
