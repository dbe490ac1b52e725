//! Stops, starts and removes an existing cluster.

use std::path::PathBuf;
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use rehearse_nomad::cause_of_end::{LINES_READ, since_last_start};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::emulation::BrokenEmulation;
use rehearse_nomad::load::StartDeadline;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{AgentName, Arch, Role};
use rehearse_nomad::target::{Killed, STOP_WITHIN, Target as _};

use super::LocalCluster;
use super::bring_up::{end_text, signal};
use super::conditions::{self, NotReadyError};
use super::folder::{ClusterFolderError, StateRoot};
use super::sweep::{self, LocalClusterState, RemovedObjects, SweepError};
use super::tool::{ToolError, last_lines};
use crate::docker::{AgentRuntime, ContainerState, DockerError, DockerErrorKind, labels};
use crate::emulation::{self, ProbeError};
use crate::log_excerpt::{last_text, secrets_in_settings};
use crate::progress::{ProgressEvent, ProgressReporter};

/// How long an agent without emulation may take from its start to its first answer. Real Nomad takes
/// one or two seconds.
const ANSWERS_WITHIN: Duration = Duration::from_secs(15);
/// How often a starting agent is checked.
const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// Why a cluster could not be stopped, started or removed.
#[derive(thiserror::Error)]
pub enum LifecycleError {
    /// There is no such cluster.
    #[error("there is no cluster `{name}`")]
    Absent { name: String },
    /// It was created by another user, or with another folder for the state.
    #[error("the keys of cluster `{name}` are in `{}`: it was created by another user, or with another `XDG_STATE_HOME`", .folder.display())]
    Elsewhere {
        name: String,
        /// The folder with its keys.
        folder: PathBuf,
    },
    /// Its agents run on another engine than the current one.
    #[error("cluster `{name}` is on another Docker daemon")]
    OtherEngine { name: String, folder: PathBuf },
    /// The cluster has no agent with this name.
    #[error("cluster `{cluster}` has no agent `{agent}` (it has {known})")]
    NoAgent {
        cluster: String,
        /// The name that was given.
        agent: String,
        /// The names of its agents.
        known: String,
    },
    /// Parts of it were removed, but not by `rehearse`.
    #[error("cluster `{name}` is broken: {missing}")]
    Broken {
        name: String,
        /// What is missing, e.g. `its network is gone`.
        missing: String,
    },
    /// An agent could not be stopped or started.
    #[error("cannot {action} {agent} of cluster `{cluster}`")]
    Agent {
        action: &'static str,
        cluster: String,
        /// The agent, with its architecture if it is emulated.
        agent: String,
        /// The cause.
        #[source]
        source: DockerError,
    },
    /// The agents' data were in memory (`--data-size`) and were lost when Docker or the machine
    /// stopped.
    #[error(
        "the data of cluster `{cluster}` were in memory ({}) and are lost",
        UserOption::DataSize
    )]
    DataGone { cluster: String },
    /// An agent ended after its start.
    #[error(
        "{called} of cluster `{cluster}` ended with exit code {code}{} after it was started{}{}",
        signal(*.code),
        .emulation.as_ref().map(|why| format!(": {why}")).unwrap_or_default(),
        match .emulation {
            Some(_) => last_text(.agent, .log),
            None => end_text(.agent, *.code, .log),
        }
    )]
    Ended {
        cluster: String,
        agent: AgentName,
        /// The agent, with its architecture if it is emulated.
        called: String,
        /// Its exit code.
        code: i64,
        /// The end of its log, which contains the cause.
        log: String,
        /// What is wrong with the emulation, if it no longer works.
        emulation: Option<BrokenEmulation>,
    },
    /// The ports that an agent's security groups block could not be blocked. The agent waits for this.
    #[error("cannot block the ports that the security groups of {agent} block")]
    Ports {
        /// The agent, with its architecture if it is emulated.
        agent: String,
        /// The cause.
        #[source]
        source: ToolError,
    },
    /// The container that answers in place of AWS does not work.
    #[error("cannot start the replacement for EC2 and the metadata service")]
    Responder(#[source] ToolError),
    /// The cluster did not become ready again.
    #[error("cluster `{name}` is not ready {:.1} s after it was started{}", .unready.after.as_secs_f64(), .unready.lines())]
    NotReady {
        /// The cluster.
        name: String,
        /// The unmet conditions.
        unready: NotReadyError,
    },
    /// Its folder cannot be used.
    #[error(transparent)]
    Folder(#[from] ClusterFolderError),
    /// The Docker engine refused a request.
    #[error(transparent)]
    Docker(#[from] DockerError),
    /// Its containers, networks or volumes could not be removed.
    #[error(transparent)]
    Sweep(#[from] SweepError),
}

impl std::fmt::Debug for LifecycleError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&rehearse_nomad::causes::in_lines(
            self,
            self.hint().as_deref(),
        ))
    }
}

/// Returns the command that creates a cluster again.
pub fn recreate_hint(cluster: &str) -> String {
    format!("rehearse down {cluster} && rehearse up {cluster}    # creates it again")
}

impl LifecycleError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Absent { .. } => Some("rehearse ls".to_owned()),
            Self::Elsewhere { folder, .. } => {
                let state = folder.parent()?.parent()?.display();
                Some(format!("export XDG_STATE_HOME={state}"))
            }
            Self::OtherEngine { folder, .. } => Some(format!(
                "docker context use ITS_CONTEXT    # or, if that engine no longer exists: rm -r {}",
                folder.display()
            )),
            Self::Folder(error) => error.hint(),
            // The agent's data were removed with its container, so only a new cluster has this agent
            // again.
            Self::Agent {
                source, cluster, ..
            } if source.trouble == DockerErrorKind::NotFound => Some(recreate_hint(cluster)),
            Self::DataGone { cluster } | Self::Broken { name: cluster, .. } => {
                Some(recreate_hint(cluster))
            }
            Self::Docker(error) | Self::Agent { source: error, .. } => error.hint(),
            Self::Sweep(error) => error.hint(),
            Self::Ended {
                emulation: Some(_), ..
            } => Some("rehearse doctor    # shows how to fix the emulation".to_owned()),
            Self::Ended { cluster, agent, .. } => Some(format!("rehearse logs {cluster} {agent}")),
            Self::NotReady { name, unready } => {
                Some(format!("rehearse logs {name} {}", unready.blamed()?))
            }
            Self::NoAgent { .. } | Self::Ports { .. } | Self::Responder(_) => None,
        }
    }
}

/// Removes all objects of one run.
pub(crate) async fn remove_run(docker: &dyn AgentRuntime, run: &str) -> Result<(), SweepError> {
    for found in sweep::collect(docker, &[(labels::RUN, Some(run))]).await? {
        sweep::remove_objects(docker, found).await?;
    }
    Ok(())
}

/// Removes a whole cluster, even if parts of it are missing: containers, network, volumes, folder. Only
/// the labels are needed.
///
/// Fails with [`LifecycleError`], e.g. `Absent` if there is nothing with this name.
pub async fn tear_down(
    name: &str,
    docker: &dyn AgentRuntime,
    root: &StateRoot,
    progress: &ProgressReporter,
) -> Result<Vec<RemovedObjects>, LifecycleError> {
    let _lock = root.lock_if_possible(name)?;
    let runs = sweep::collect(docker, &[(labels::CLUSTER, Some(name))]).await?;
    let folder = root.cluster(name);
    if runs.is_empty() && !folder.exists() {
        return Err(LifecycleError::Absent {
            name: name.to_owned(),
        });
    }
    if let Some(elsewhere) = runs
        .iter()
        .find_map(|run| run.folder_other_than(folder.path()))
    {
        return Err(LifecycleError::Elsewhere {
            name: name.to_owned(),
            folder: elsewhere.to_owned(),
        });
    }
    if let Ok(record) = folder.read() {
        if runs.is_empty() && record.docker != docker.facts().await?.id {
            return Err(LifecycleError::OtherEngine {
                name: name.to_owned(),
                folder: folder.path().to_owned(),
            });
        }
        // If this process is killed now, the next sweep removes the rest.
        folder.begin_removal(record);
    }
    join_all(runs.iter().map(|run| run.remove_ready_marker(docker))).await;
    progress.report(ProgressEvent::TearingDown {
        cluster: name.to_owned(),
    });
    let removals = runs.into_iter().map(|run| run.remove(docker));
    let swept = try_join_all(removals).await?;
    if let Err(error) = folder.remove() {
        // The disk is read-only. The cluster is removed anyway, and the next `rehearse ls` or `sweep`
        // removes its folder.
        let note = format!("{}: remove it yourself", with_causes(&error));
        progress.note(note);
    }
    Ok(swept)
}

/// Checks whether parts of a cluster were removed without `rehearse`, and completes an interrupted
/// removal. Other problems are reported when the cluster is opened.
///
/// Fails with [`LifecycleError::Broken`], and errors of Docker.
pub async fn check(
    name: &str,
    docker: &dyn AgentRuntime,
    root: &StateRoot,
) -> Result<(), LifecycleError> {
    let found = sweep::list(docker, root).await?;
    let Some(found) = found.into_iter().find(|cluster| cluster.name == name) else {
        return Ok(());
    };
    match found.health {
        LocalClusterState::Broken { missing } => Err(LifecycleError::Broken {
            name: name.to_owned(),
            missing,
        }),
        LocalClusterState::Garbage | LocalClusterState::Gone => {
            tear_down(name, docker, root, &ProgressReporter::silent())
                .await
                .map(drop)
        }
        _ => Ok(()),
    }
}

impl LocalCluster {
    /// Returns the agents with these names; all agents if the list is empty.
    pub fn named(&self, names: &[String]) -> Result<Vec<AgentName>, LifecycleError> {
        self.named_among(
            names,
            self.agents.iter().map(|agent| agent.name.clone()).collect(),
        )
    }

    /// Like [`LocalCluster::named`], including Consul and Vault.
    pub fn named_with_companions(
        &self,
        names: &[String],
    ) -> Result<Vec<AgentName>, LifecycleError> {
        let mut all = self.named(&[])?;
        all.extend(self.members.iter().map(|member| member.name.clone()));
        self.named_among(names, all)
    }

    fn named_among(
        &self,
        names: &[String],
        all: Vec<AgentName>,
    ) -> Result<Vec<AgentName>, LifecycleError> {
        if names.is_empty() {
            return Ok(all);
        }
        let mut named = Vec::new();
        for name in names {
            let Some(agent) = all.iter().find(|agent| agent.as_str() == name) else {
                let known: Vec<_> = all.iter().map(|agent| format!("`{agent}`")).collect();
                return Err(LifecycleError::NoAgent {
                    cluster: self.record.spec.name.clone(),
                    agent: name.clone(),
                    known: known.join(", "),
                });
            };
            named.push(agent.clone());
        }
        Ok(named)
    }

    /// Stops agents at the same time, with SIGTERM and after [`STOP_WITHIN`] with SIGKILL. An agent that is
    /// already stopped stays stopped. Returns the agents that had to be killed.
    ///
    /// Fails with [`LifecycleError::Agent`] for the first agent that failed.
    pub async fn stop_agents(
        &self,
        agents: &[AgentName],
    ) -> Result<Vec<(AgentName, Killed)>, LifecycleError> {
        let stops = agents
            .iter()
            .map(|agent| self.stop_container(agent, STOP_WITHIN));
        let mut killed = Vec::new();
        for (agent, outcome) in agents.iter().zip(join_all(stops).await) {
            if let Some(kill) = outcome.map_err(|error| self.cannot("stop", agent, error.into()))? {
                killed.push((agent.clone(), kill));
            }
        }
        Ok(killed)
    }

    /// Starts agents with the same addresses and data: first all servers, then all clients. An agent that
    /// runs already is resumed. Networks are repaired, in case a run was killed, but the `unhealed`
    /// start with the network faults and limits that they had. Waits until each agent answers, and returns
    /// those that run but do not answer, e.g. a client that waits for servers.
    ///
    /// Fails with [`LifecycleError::Agent`] or [`LifecycleError::Ended`] for the first agent that failed.
    pub async fn start_agents(
        &self,
        agents: &[AgentName],
        unhealed: &[AgentName],
    ) -> Result<Vec<AgentName>, LifecycleError> {
        let (mut servers, mut clients) = (Vec::new(), Vec::new());
        for name in agents {
            match self.agent(name) {
                Some(agent) if agent.role == Role::Server => servers.push(name),
                Some(_) => clients.push(name),
                None => {}
            }
        }
        // A Consul agent also starts with its machine.
        let members = agents.iter().filter_map(|name| self.member(name));
        for member in
            members.filter(|member| member.machine.iter().all(|name| !agents.contains(name)))
        {
            let started = self.start_member(member).await;
            started.map_err(|error| self.cannot("start", &member.name, error))?;
        }
        self.start_responder()
            .await
            .map_err(LifecycleError::Responder)?;
        // If a client's first registration is refused, it waits 15 to 30 s before the next one.
        let mut silent = self.start_and_wait(&servers, unhealed).await?;
        silent.extend(self.start_and_wait(&clients, unhealed).await?);
        Ok(silent)
    }

    /// Waits until an agent answers on its HTTP API, even with an error. Then it also listens on its
    /// RPC port. Returns whether it answers.
    pub(crate) async fn answers(&self, agent: &AgentName) -> Result<bool, LifecycleError> {
        let api = self.api(agent).stale();
        let within = self.record.engine.slowness.allowed(ANSWERS_WITHIN);
        let waited = eventually(within, LOOK_AGAIN, "a response", || {
            self.look_for_answer(agent, &api)
        });
        match waited.await {
            Ok(Ok(None)) => Ok(true),
            Ok(Ok(Some(code))) => Err(self.ended(agent, code).await),
            Ok(Err(error)) => Err(error.into()),
            Err(_) => Ok(false),
        }
    }

    /// Is done when the agent answers, or with its exit code if it has ended.
    async fn look_for_answer(
        &self,
        agent: &AgentName,
        api: &Api,
    ) -> PollOutcome<Result<Option<i64>, DockerError>> {
        let error = match api.leader().await {
            Ok(_) | Err(ApiError::Status { .. } | ApiError::TimedOut { .. }) => {
                return PollOutcome::Done(Ok(None));
            }
            Err(error) => error,
        };
        match self.docker.container(self.container(agent)).await {
            Ok(container) => match container.state {
                ContainerState::Exited { code, .. } => PollOutcome::Done(Ok(Some(code))),
                _ => PollOutcome::NotYet(error.to_string()),
            },
            Err(error) => PollOutcome::Done(Err(error)),
        }
    }

    /// Returns the error for an agent that has ended, with the end of its log.
    pub async fn ended(&self, agent: &AgentName, code: i64) -> LifecycleError {
        let container = self.container(agent);
        // The engine may not have written the last lines yet.
        drop(self.docker.wait_container(container).await);
        let log = last_lines(self.docker.as_ref(), container, LINES_READ).await;
        let log = secrets_in_settings(&self.record.spec).hidden(since_last_start(&log));
        let emulation = match self.agent(agent).filter(|info| info.emulated) {
            Some(info) => self.emulation_fault(info.arch).await,
            None => None,
        };
        LifecycleError::Ended {
            cluster: self.record.spec.name.clone(),
            agent: agent.clone(),
            called: self.called(agent),
            code,
            log,
            emulation,
        }
    }

    /// Returns whether the engine is known to start no program of an image's architecture.
    pub async fn lacks_emulator(&self, arch: &str) -> bool {
        let Ok(arch) = arch.parse::<Arch>() else {
            return false;
        };
        if self
            .record
            .agents
            .iter()
            .any(|agent| agent.plan.arch == arch)
        {
            return false;
        }
        let why = self.emulation_fault(arch).await;
        why.is_some_and(|why| {
            matches!(
                why.fault,
                rehearse_nomad::emulation::EmulationFailure::NotRegistered
                    | rehearse_nomad::emulation::EmulationFailure::WithoutF
            )
        })
    }

    /// Checks whether programs for this architecture still work, because emulation can break at any
    /// time.
    async fn emulation_fault(&self, arch: Arch) -> Option<BrokenEmulation> {
        let own = labels::of_tool(&self.record.run);
        match emulation::probe(self.docker.as_ref(), arch, &own).await {
            Err(ProbeError::NotWorking(why)) => Some(why),
            // An error of Docker says nothing about the emulation.
            Ok(_) | Err(_) => None,
        }
    }

    /// Starts these agents, and returns those that do not answer.
    async fn start_and_wait(
        &self,
        agents: &[&AgentName],
        unhealed: &[AgentName],
    ) -> Result<Vec<AgentName>, LifecycleError> {
        let start = agents.iter().map(|agent| async {
            let container = self.container(agent);
            if self.docker.container(container).await?.state == ContainerState::Paused {
                self.docker.unpause_container(container).await?;
            }
            if !unhealed.contains(agent) {
                self.heal_network(agent).await?;
            }
            self.start_container(agent).await
        });
        for (agent, outcome) in agents.iter().zip(join_all(start).await) {
            outcome.map_err(|error| self.cannot("start", agent, error))?;
        }
        let answers = try_join_all(agents.iter().map(|agent| self.answers(agent))).await?;
        let silent = agents.iter().zip(answers).filter(|(_, answers)| !answers);
        Ok(silent.map(|(agent, _)| (*agent).clone()).collect())
    }

    fn cannot(&self, action: &'static str, agent: &AgentName, error: ToolError) -> LifecycleError {
        let (cluster, agent) = (self.record.spec.name.clone(), self.called(agent));
        match error {
            ToolError::Docker(source) => LifecycleError::Agent {
                action,
                cluster,
                agent,
                source,
            },
            ToolError::DataGone => LifecycleError::DataGone { cluster },
            ToolError::Companion(error) => self.broken(&error),
            ToolError::Folder(error) => error.into(),
            ToolError::Late(error) => LifecycleError::Broken {
                name: cluster,
                missing: format!("cannot {action} {agent}: {error}"),
            },
            source => LifecycleError::Ports { agent, source },
        }
    }

    /// Waits until the cluster is ready, as after `rehearse up`.
    ///
    /// Fails with [`LifecycleError::NotReady`] with all unmet conditions.
    pub async fn wait_ready(
        &self,
        deadline: &StartDeadline,
        progress: &ProgressReporter,
    ) -> Result<(), LifecycleError> {
        let token = self.folder.read_token()?;
        conditions::again(self, &token, deadline, progress)
            .await
            .map_err(|unready| LifecycleError::NotReady {
                name: self.record.spec.name.clone(),
                unready,
            })?;
        self.wait_for_companions()
            .await
            .map_err(|error| self.broken(&error))
    }

    fn broken(&self, error: &crate::engine::companion::CompanionError) -> LifecycleError {
        LifecycleError::Broken {
            name: self.record.spec.name.clone(),
            missing: with_causes(error),
        }
    }

    /// Removes the whole cluster.
    pub async fn tear_down(self, progress: &ProgressReporter) -> Result<(), LifecycleError> {
        self.remove(progress).await
    }

    pub(crate) async fn remove(&self, progress: &ProgressReporter) -> Result<(), LifecycleError> {
        let root = self.folder.root();
        tear_down(self.name(), self.docker.as_ref(), &root, progress).await?;
        Ok(())
    }
}
