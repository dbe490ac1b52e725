//! A cluster on the local Docker engine: one bridge network, and one container and one volume for each
//! agent. Its state is only in Docker's labels and the cluster's folder.
//!
//! - `ClusterRoute` in `route.rs` decides once how this process reaches agents, companions and tasks. `relay.rs` has
//!   the relay's container, and `tunnel.rs` the way there through Docker's API.
//! - Every start of an agent goes through `start_container` in `tool.rs`. `machine_faults.rs` restores its faults,
//!   while `hold.rs` holds it back. `task_faults.rs` gives its cuts to the containers of tasks.
//! - `job_network.rs` closes the network of clients. The proxy in `rehearse_tools` closes that of containers, by the
//!   same rules.
//! - `companions/` starts Consul and Vault.
//! - `reaper.rs` removes the cluster of a test that was killed, and `deputy.rs` replaces a reaper that is killed with
//!   its container.

mod addresses;
mod artifacts;
pub mod as_written;
mod authority;
mod bring_up;
mod certificates;
mod client_data;
mod client_files;
mod client_tasks;
pub mod companions;
mod conditions;
mod configuration;
mod control;
pub(crate) mod deputy;
mod engine_restart;
mod folder;
mod grow;
mod guests;
mod hold;
mod host_port;
mod job_network;
mod keep_tasks;
pub(crate) mod lifecycle;
mod machine_faults;
mod missing;
mod nomad_command;
mod order;
mod own_setting;
mod plan;
mod proxy;
pub(crate) mod reaper;
mod relay;
mod request;
mod responder;
mod route;
mod sample_jobs;
pub(crate) mod saved_logs;
pub mod snapshot;
mod sweep;
mod task_exec;
mod task_faults;
mod task_program;

/// Runs work on a runtime of its own, for code that cannot await.
pub(crate) fn block_on<E: From<std::io::Error>>(
    work: impl Future<Output = Result<(), E>>,
) -> Result<(), E> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?
        .block_on(work)
}

#[cfg(test)]
mod tests;
mod tool;
mod tunnel;
mod upgrade;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use rehearse_nomad::client::{Api, ApiConfig, ApiError, Token};
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentInfo, Capability, EngineInfo, Target as _};

use crate::docker::{AgentRuntime, DockerError};
use addresses::Moved;
use relay::RelayContainer;
use route::ClusterRoute;

pub use self::saved_logs::{folder_for_test, store_secrets};
pub use bring_up::UpError;
pub use certificates::PaperError;
pub use client_data::{ClientData, ClientDataError, clients_of_volumes};
pub use conditions::{Missing, NotReadyError};
pub use engine_restart::RestartError;
pub use folder::{
    AgentRecord, CliFiles, ClusterFolder, ClusterFolderError, ClusterLock, ClusterRecord,
    StartPhase, StateRoot,
};
pub use job_network::{CloseError, JobNetwork};
pub use lifecycle::{LifecycleError, check, recreate_hint, tear_down};
pub use reaper::watch_containers;
pub use request::ClusterRequest;
pub use route::ClusterUnreachable;
pub use sweep::{
    ClusterSummary, LocalClusterState, RemovedObjects, SweepError, SweepResult, list, sweep,
};
pub use upgrade::UpgradeError;

/// A running cluster on this machine, on the local Docker engine or as plain processes.
pub struct LocalCluster {
    docker: Arc<dyn AgentRuntime>,
    record: ClusterRecord,
    folder: ClusterFolder,
    reach: ClusterRoute,
    agents: Vec<AgentInfo>,
    hidden_clients: Vec<AgentInfo>,
    apis: BTreeMap<AgentName, Api>,
    capabilities: BTreeSet<Capability>,
    /// The command that restarts the engine, if the user provided one.
    restart_engine_with: Option<String>,
    /// Whether runs record their changes in a journal.
    keeps_journal: bool,
    as_written: Option<as_written::AdoptedClusterAccess>,
    stored: companions::CompanionState,
    members: Vec<companions::CompanionContainer>,
    grown: std::sync::OnceLock<Box<Self>>,
    moved: Moved,
    /// The settings that scenarios have given to each agent.
    changes: Mutex<BTreeMap<AgentName, BTreeMap<String, String>>>,
    /// When this process last started each agent again.
    restarts: Mutex<BTreeMap<AgentName, SystemTime>>,
    /// Held while the networks of tasks change, because the faults of several agents decide about each.
    cutting: Arc<tokio::sync::Mutex<()>>,
}

impl std::fmt::Debug for LocalCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DockerCluster")
            .field("record", &self.record)
            .finish_non_exhaustive()
    }
}

/// Why an existing cluster cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Its folder cannot be used.
    #[error(transparent)]
    Folder(#[from] ClusterFolderError),
    /// It never became ready, or its removal was interrupted.
    #[error("cluster `{name}` was only partly created or partly removed")]
    HalfMade { name: String },
    #[error("cluster `{name}` runs on another Docker daemon (its ID is `{engine}`)")]
    OtherDocker { name: String, engine: String },
    #[error("the certificates of cluster `{name}` cannot be used")]
    Api {
        name: String,
        #[source]
        source: ApiError,
    },
    /// The Docker engine refused a request.
    #[error(transparent)]
    Docker(#[from] DockerError),
}

impl OpenError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Folder(error) => error.hint(),
            Self::HalfMade { name } | Self::Api { name, .. } => {
                Some(format!("rehearse down {name} && rehearse up {name}"))
            }
            Self::OtherDocker { .. } => {
                Some("docker context ls    # and check DOCKER_HOST: use the engine that the cluster was created on".to_owned())
            }
            Self::Docker(error) => error.hint(),
        }
    }
}

impl LocalCluster {
    /// Opens an existing cluster, whatever the state of its agents.
    pub async fn open(
        name: &str,
        root: &StateRoot,
        docker: Arc<dyn AgentRuntime>,
    ) -> Result<Self, OpenError> {
        let folder = root.cluster(name);
        let record = folder.read()?;
        if record.phase == StartPhase::ComingUp {
            return Err(OpenError::HalfMade {
                name: name.to_owned(),
            });
        }
        let engine = docker.facts().await?.id;
        if engine != record.docker {
            return Err(OpenError::OtherDocker {
                name: name.to_owned(),
                engine: record.docker,
            });
        }
        let token = match record.phase {
            StartPhase::Kept if !folder.has_token() => None,
            _ => Some(folder.read_token()?),
        };
        let relay = RelayContainer {
            docker: &docker,
            record: &record,
            folder: &folder,
            labels: None,
        };
        let reach = Box::pin(ClusterRoute::find(&relay)).await;
        let api_error = |source| OpenError::Api {
            name: name.to_owned(),
            source,
        };
        Self::assemble(docker, record, folder, reach, token, api_error)
    }

    /// Creates the value from the content of the folder.
    fn assemble<E: From<ClusterFolderError>>(
        docker: Arc<dyn AgentRuntime>,
        record: ClusterRecord,
        folder: ClusterFolder,
        reach: ClusterRoute,
        token: Option<Token>,
        api_error: impl Fn(ApiError) -> E,
    ) -> Result<Self, E> {
        let (ca_pem, cli) = folder.read_cli(&record.spec.region)?;
        let as_written = folder.read_access()?;
        let (mut agents, mut apis, relay) = (Vec::new(), BTreeMap::new(), reach.relay());
        for recorded in &record.agents {
            let address = reach.agent_address(recorded, recorded.api_port);
            let (address, mut agent) = (address.map_err(&api_error)?, recorded.info());
            agent.api_addr = match &as_written {
                Some(access) if !access.tls_names.contains_key(&agent.name) => {
                    format!("http://{address}")
                }
                _ => format!("https://{address}"),
            };
            let config = ApiConfig {
                addr: agent.api_addr.clone(),
                ca_pem: ca_pem.clone(),
                cert_pem: cli.certificate.clone(),
                key_pem: cli.key.clone(),
                token: token.clone(),
            };
            let api = match &as_written {
                Some(access) => access.api(&agent.name, address, config),
                None => Api::new(config),
            };
            let mut api = api.map_err(&api_error)?;
            // Simulated agents know the path of their own program.
            if let Some(processes) = docker.processes()
                && !record.engine.simulated
            {
                let program = processes.program_of(&record.run);
                api = api.with_program(&program.display().to_string());
            }
            if let Some(relay) = &relay {
                api.use_relay(relay.clone());
            }
            apis.insert(agent.name.clone(), api);
            agents.push(agent);
        }
        let stored = folder.read_companions()?;
        let mut capabilities = capabilities(docker.as_ref(), &record);
        if stored.vault.is_some() {
            capabilities.insert(Capability::Vault);
        }
        let is_users_consul = as_written::is_users_consul(as_written.as_ref());
        if stored.consul.is_some() && !is_users_consul {
            capabilities.insert(Capability::Consul);
        }
        if record.spec.adoption.is_none() {
            capabilities.extend(capabilities_with_our_files(&record, &folder)?);
        }
        let members = stored.members(&record, &reach, is_users_consul);
        Ok(Self {
            members: members.map_err(&api_error)?,
            stored,
            docker,
            record,
            folder,
            reach,
            agents,
            hidden_clients: Vec::new(),
            apis,
            capabilities,
            restart_engine_with: None,
            keeps_journal: false,
            as_written,
            grown: std::sync::OnceLock::new(),
            moved: Moved::default(),
            changes: Mutex::default(),
            restarts: Mutex::default(),
            cutting: Arc::default(),
        })
    }

    fn restarts(&self) -> MutexGuard<'_, BTreeMap<AgentName, SystemTime>> {
        self.restarts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn changes(&self) -> MutexGuard<'_, BTreeMap<AgentName, BTreeMap<String, String>>> {
        self.changes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Uses the management token for all agents.
    fn set_token(&mut self, token: &Token) {
        for api in self.apis.values_mut() {
            *api = api.with_token(token.clone());
        }
    }

    /// Makes runs record their changes before they make them, because the cluster may exist longer than
    /// the run.
    pub fn keep_journal(&mut self) {
        self.keeps_journal = true;
    }

    /// Leaves these clients out of [`Target::agents`](rehearse_nomad::target::Target::agents), and lists all others again.
    /// They keep running, but get no faults and no files.
    pub fn hide_clients(&mut self, is_hidden: impl Fn(&AgentName) -> bool) {
        self.agents.append(&mut self.hidden_clients);
        let hidden = self.agents.extract_if(.., |agent| {
            agent.role == Role::Client && is_hidden(&agent.name)
        });
        self.hidden_clients = hidden.collect();
    }

    pub fn hidden_clients(&self) -> &[AgentInfo] {
        &self.hidden_clients
    }

    /// Returns the description of the cluster.
    pub fn record(&self) -> &ClusterRecord {
        &self.record
    }

    pub fn folder(&self) -> &ClusterFolder {
        &self.folder
    }

    /// Returns whether the agents are processes that share this machine's network.
    fn shares_network(&self) -> bool {
        self.docker.processes().is_some() && !self.record.spec.all_faults
    }

    /// Returns the Docker engine.
    pub fn docker(&self) -> &Arc<dyn AgentRuntime> {
        &self.docker
    }

    /// Returns the program that the agents run.
    pub fn engine_info(&self) -> &EngineInfo {
        &self.record.engine
    }

    /// Returns the name of an agent's container.
    ///
    /// # Panics
    /// If there is no such agent. Use names from [`ClusterRecord::agents`].
    pub fn container(&self, agent: &AgentName) -> &str {
        if let Some(member) = self.member(agent) {
            return &member.container;
        }
        &self.agent_record(agent).container
    }

    /// Returns the clients, and the servers that are clients, too.
    fn task_runners(&self) -> impl Iterator<Item = &AgentInfo> {
        let agents = self.agents().iter();
        agents.filter(|agent| self.runs_tasks(&agent.name))
    }

    /// Returns the HTTP API of the first server.
    fn first_api(&self) -> Api {
        self.api(&self.agents[0].name)
    }

    async fn upload(&self, agent: &AgentName, tar: bytes::Bytes) -> Result<(), DockerError> {
        self.docker.upload(self.container(agent), tar).await
    }

    async fn signal(&self, agent: &AgentName, signal: &str) -> Result<(), DockerError> {
        let container = self.container(agent);
        self.docker.signal_container(container, signal).await
    }
}

fn capabilities(docker: &dyn AgentRuntime, record: &ClusterRecord) -> BTreeSet<Capability> {
    let mut capabilities = BTreeSet::from([
        Capability::Kill,
        Capability::StopStart,
        Capability::Pause,
        Capability::Exec,
        Capability::Reconfigure,
        Capability::Throttle,
        Capability::Squeeze,
    ]);
    if !record.spec.further_regions.is_empty() {
        capabilities.insert(Capability::Federation);
    }
    if record.next.is_some() {
        capabilities.insert(Capability::Upgrade);
    }
    if record.engine.simulated {
        capabilities.insert(Capability::Clock);
    } else {
        capabilities.insert(Capability::RealNomad);
    }
    if docker.processes().is_some() {
        // Tests that do not work here report why.
        capabilities.insert(Capability::RestartEngine);
        if !record.spec.all_faults {
            capabilities.insert(Capability::Fill);
        }
        // If agents share this machine's network, they can use any loopback address. In separate networks, each
        // agent has only one address.
        if !record.spec.all_faults && record.spec.further_regions.is_empty() {
            capabilities.extend([Capability::Readdress, Capability::Ec2]);
        }
    }
    if record.tools.is_some() {
        capabilities.extend([Capability::Isolate, Capability::Block]);
        capabilities.extend([Capability::Wipe, Capability::Spoil]);
        capabilities.extend(record.spec.data_size.map(|_| Capability::Fill));
        capabilities.extend([Capability::Delay, Capability::Loss, Capability::Rate]);
    }
    capabilities
}

/// Returns what agents with the user's own files cannot do.
fn capabilities_with_our_files(
    record: &ClusterRecord,
    folder: &ClusterFolder,
) -> Result<Vec<Capability>, ClusterFolderError> {
    let mut capabilities = Vec::new();
    if folder.has_snapshot() {
        capabilities.push(Capability::Snapshot);
    }
    let programs = folder.read_programs()?;
    if !programs.is_empty() {
        if can_grow(record, folder) {
            capabilities.push(Capability::AddClient);
        }
        if programs.values().all(|program| program.tools) {
            capabilities.extend([Capability::KeepTasks, Capability::ClientState]);
        }
    }
    Ok(capabilities)
}

fn can_grow(record: &ClusterRecord, folder: &ClusterFolder) -> bool {
    let spec = &record.spec;
    !folder.has_snapshot() && spec.data_size.is_none() && spec.further_regions.is_empty()
}
