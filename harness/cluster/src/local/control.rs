//! Implements [`Target`] for a cluster on Docker.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use rehearse_nomad::client::Api;
use rehearse_nomad::companion::{Companion, Product};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::inventory::TwinOrigin;
use rehearse_nomad::poll::rest;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{AgentName, AgentZone, HTTP_PORT, RPC_PORT, Role, SERF_PORT};
use rehearse_nomad::target::{
    AgentInfo, AgentState, Capability, CertificateKind, ClientTask, ControlError, EngineInfo,
    ExecOutput, Killed, Line, LocalTarget, STOP_WITHIN, Shutdown, Signer, Target, Traffic,
    Unsupported, Way, all_agents,
};
use semver::Version;
use tokio::time::Instant;

use super::LocalCluster;
use super::machine_faults::BLOCK;
use super::tool::ToolError;
use crate::docker::{ContainerState, DockerError, DockerErrorKind, read_log};
use crate::engine::AGENT_USER;

/// The exit code of a program that SIGKILL ended.
const SIGKILL_CODE: i64 = 137;

/// How long freezing an agent is repeated: a process that waits for its disk cannot be frozen.
pub(super) const FREEZE_WITHIN: Duration = Duration::from_secs(10);

/// The time between two attempts.
const FREEZE_INTERVAL: Duration = Duration::from_millis(50);

const RECORD_FAULT: &str = "record the faults of";

/// The agent is not in the right state for the action.
#[derive(Debug, thiserror::Error)]
#[error("its container is {seen}, expected {expected}")]
struct WrongState {
    seen: String,
    expected: &'static str,
}

impl LocalCluster {
    pub(super) fn failed<E>(
        &self,
        action: &'static str,
        agent: &AgentName,
    ) -> impl FnOnce(E) -> ControlError + use<E>
    where
        E: std::error::Error + Send + Sync + 'static,
    {
        let agent = self.called(agent);
        move |source| ControlError {
            action,
            agent,
            source: Box::new(source),
        }
    }

    /// Checks that the agent is in the state that the action needs, so that e.g. pausing it twice is an
    /// error.
    async fn expect(
        &self,
        action: &'static str,
        agent: &AgentName,
        expected: AgentState,
    ) -> Result<(), ControlError> {
        let seen = self.state(agent).await?;
        if seen == expected {
            return Ok(());
        }
        let expected = match expected {
            AgentState::Paused => "paused",
            _ => "running",
        };
        let seen = match seen {
            AgentState::Running => "running".to_owned(),
            AgentState::Paused => "paused".to_owned(),
            AgentState::Exited { code, .. } => format!("stopped (exit code {code})"),
            AgentState::Gone => "missing".to_owned(),
        };
        Err(self.failed(action, agent)(WrongState { seen, expected }))
    }

    /// Returns the state of the agent's container.
    async fn agent_state(&self, agent: &AgentName) -> Result<AgentState, DockerError> {
        match self.docker.container(self.container(agent)).await {
            Ok(found) => Ok(match found.state {
                ContainerState::Running => AgentState::Running,
                ContainerState::Paused => AgentState::Paused,
                ContainerState::Created => AgentState::Exited {
                    code: 0,
                    oom_killed: false,
                },
                ContainerState::Exited { code, oom_killed } => {
                    AgentState::Exited { code, oom_killed }
                }
            }),
            Err(error) if error.trouble == DockerErrorKind::NotFound => Ok(AgentState::Gone),
            Err(error) => Err(error),
        }
    }

    /// Sends SIGTERM to the agent, and SIGKILL if it has not ended in time. Returns whether that was necessary.
    pub(super) async fn stop_container(
        &self,
        agent: &AgentName,
        limit: Duration,
    ) -> Result<Option<Killed>, DockerError> {
        // Docker takes whole seconds.
        let secs = u32::try_from(limit.as_millis().div_ceil(1000)).unwrap_or(u32::MAX);
        let started = Instant::now();
        let container = self.container(agent);
        self.docker.stop_container(container, secs).await?;
        let is_late = started.elapsed() >= limit;
        self.let_consul_follow(agent).await?;
        let state = self.agent_state(agent).await?;
        let was_killed = matches!(
            state,
            AgentState::Exited {
                code: SIGKILL_CODE,
                ..
            }
        );
        Ok((is_late && was_killed).then(|| Killed(Duration::from_secs(secs.into()))))
    }

    /// Returns why this kind of cluster cannot have a fault. Unlike [`Target::lacks`], this tries nothing on an
    /// agent.
    pub async fn why_unavailable(&self, capability: Capability) -> Option<String> {
        let writes_files = matches!(
            capability,
            Capability::Reconfigure | Capability::Upgrade | Capability::Clock
        );
        if writes_files && self.has_users_files() {
            return Some(
                "it would replace your files: use a twin of this cluster (`--like`)".to_owned(),
            );
        }
        let processes = self.docker.processes()?;
        processes
            .why_unavailable(capability, self.shares_network())
            .await
    }

    /// Checks whether this machine's kernel supports this change of the network.
    async fn try_shape(&self, agent: &AgentName, line: Line) -> Result<(), String> {
        let arguments = shape_arguments("try-shape", line);
        let tried = self.net_tool(agent, &arguments).await;
        tried.map(drop).map_err(|error| error.to_string())
    }

    async fn change_data(
        &self,
        action: &'static str,
        agent: &AgentName,
        verb: &str,
    ) -> Result<(), ControlError> {
        let outcome = self.data_tool(agent, verb).await;
        outcome.map(drop).map_err(self.failed(action, agent))
    }

    fn record_network_fault(
        &self,
        agent: &AgentName,
        arguments: Vec<String>,
    ) -> Result<(), ControlError> {
        let recorded = self.record_faults(agent, |faults| faults.network.push(arguments));
        recorded.map_err(self.failed(RECORD_FAULT, agent))
    }

    fn addresses(&self, peers: &[AgentName]) -> BTreeSet<Ipv4Addr> {
        self.agents()
            .iter()
            .filter(|agent| peers.contains(&agent.name))
            .map(|agent| agent.address)
            .collect()
    }

    /// Returns an agent on which a capability can be tested without undoing a fault.
    fn agent_to_test(&self) -> Option<&AgentName> {
        let mut names = self.agents.iter().map(|agent| &agent.name);
        names.find(|name| {
            let faults = self.folder.read_faults(name).unwrap_or_default();
            !faults.has_network_fault_or_limit()
        })
    }
}

#[async_trait]
impl Target for LocalCluster {
    fn name(&self) -> &str {
        &self.record.spec.name
    }

    fn engine(&self) -> &EngineInfo {
        &self.record.engine
    }

    fn agents(&self) -> &[AgentInfo] {
        &self.latest().agents
    }

    fn has_snapshot(&self) -> bool {
        self.folder.has_snapshot()
    }

    fn has_users_files(&self) -> bool {
        self.record.spec.adoption.is_some()
    }

    async fn own_failure(&self) -> Option<String> {
        if let Some(refused) = self.refused_setting().await {
            return Some(refused.to_string());
        }
        // Only the start of a client starts the proxy again.
        self.task_runners().next()?;
        self.end_of_proxy().await
    }

    fn missing_task_api(&self) -> Option<String> {
        let processes = self.docker.processes()?;
        if self.record.engine.simulated || self.setting("client.alloc_dir").is_some() {
            return None;
        }
        self.task_runners().find_map(|client| {
            let name = &client.name;
            let why = processes.why_alloc_dir_is_long(self.container(name))?;
            Some(format!(
                "tasks on `{name}` have no socket of the Task API: it runs as a process and {why}, so the path is too \
                 long (use {})", UserOption::Target.with("docker")
            ))
        })
    }

    fn setting(&self, key: &str) -> Option<&str> {
        self.record.spec.set.get(key).map(String::as_str)
    }

    fn zones(&self) -> BTreeMap<AgentName, AgentZone> {
        self.record.spec.zones()
    }

    fn fit_sample_job(&self, job: &mut serde_json::Value) {
        super::sample_jobs::place(job, &self.record.spec);
    }

    fn regions(&self) -> Vec<&str> {
        self.record.spec.regions().collect()
    }

    fn twin_origin(&self) -> Option<Box<TwinOrigin>> {
        // Without it, `compare` takes the twin for an ordinary cluster, and so finds more drift.
        self.folder.read_twin_origin().ok()?
    }

    fn findings(&self) -> Vec<RunFinding> {
        let mut findings = Vec::new();
        if let Some(adoption) = &self.record.spec.adoption {
            findings.push(RunFindingKind::Note.with(format!(
                "the agents are configured as in {}",
                adoption.source
            )));
            findings.extend(rehearse_nomad::agent_config::originals::findings(
                &adoption.agents,
                &self.our_products(),
            ));
        }
        match self.folder.read_origin() {
            Ok(origin) => findings.extend(origin),
            Err(error) => findings.push(RunFindingKind::Warning.with(error.to_string())),
        }
        if let Some(label) = self.companions_label() {
            findings.push(RunFindingKind::Note.with(format!("with real {label}")));
        }
        if self.has_snapshot() {
            findings.push(RunFindingKind::Note.with(super::snapshot::NOTE));
        }
        findings
    }

    fn companions(&self) -> Vec<Companion> {
        let members = self.latest().members.iter();
        members.map(|member| member.companion.clone()).collect()
    }

    fn disk(&self) -> Option<&Path> {
        Some(self.folder.path())
    }

    fn journal(&self) -> Option<PathBuf> {
        self.keeps_journal.then(|| self.folder.journal())
    }

    fn capabilities(&self) -> &BTreeSet<Capability> {
        &self.capabilities
    }

    fn api(&self, agent: &AgentName) -> Api {
        let api = self.latest().apis.get(agent);
        api.expect("agents are named from the cluster's own list")
            .clone()
    }

    fn local(&self) -> Result<&dyn LocalTarget, ControlError> {
        Ok(self)
    }

    async fn state(&self, agent: &AgentName) -> Result<AgentState, ControlError> {
        if let Some(code) = self.code_of_stopped(agent).await {
            return Ok(AgentState::Exited {
                code,
                oom_killed: false,
            });
        }
        self.agent_state(agent)
            .await
            .map_err(self.failed("get the state of", agent))
    }

    async fn kill(&self, agent: &AgentName) -> Result<(), ControlError> {
        let act = async {
            let container = self.container(agent);
            self.docker.kill_container(container).await?;
            self.docker.wait_container(container).await?;
            self.let_consul_follow(agent).await
        };
        act.await.map_err(self.failed("kill", agent))
    }

    async fn stop(&self, agent: &AgentName, how: Shutdown) -> Result<(), ControlError> {
        self.expect("stop", agent, AgentState::Running).await?;
        let usual = self.record.engine.slowness.allowed(STOP_WITHIN);
        let limit = how.within.unwrap_or(usual);
        let killed = if how.keep_tasks {
            let stopped = self.stop_agent_alone(agent, limit).await;
            stopped.map_err(self.failed("stop", agent))?
        } else {
            let stopped = self.stop_container(agent, limit).await;
            stopped.map_err(self.failed("stop", agent))?
        };
        match killed {
            Some(killed) => Err(self.failed("cleanly stop", agent)(killed)),
            None => Ok(()),
        }
    }

    fn runs_tasks(&self, agent: &AgentName) -> bool {
        self.agent(agent).is_some()
            && super::plan::runs_tasks(&self.record, self.agent_record(agent))
    }

    async fn tasks_ended_at(&self, agent: &AgentName) -> Option<SystemTime> {
        match self.agent_state(agent).await {
            Ok(AgentState::Exited { .. } | AgentState::Gone) => Some(SystemTime::now()),
            _ => self.restarts().get(agent).copied(),
        }
    }

    async fn start(&self, agent: &AgentName) -> Result<(), ControlError> {
        let was_up = self.is_machine_up(agent).await;
        let was_up = was_up.map_err(self.failed("start", agent))?;
        let outcome = self.start_container(agent).await;
        outcome.map_err(self.failed("start", agent))?;
        if was_up {
            return Ok(());
        }
        self.check_faults_lasted(agent).await
    }

    async fn pause(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.expect("pause", agent, AgentState::Running).await?;
        let started = Instant::now();
        loop {
            match self.docker.pause_container(self.container(agent)).await {
                Err(error)
                    if error.trouble == DockerErrorKind::NotFrozen
                        && started.elapsed() < FREEZE_WITHIN =>
                {
                    rest(FREEZE_INTERVAL).await;
                }
                outcome => {
                    return outcome
                        .and(self.let_consul_follow(agent).await)
                        .map_err(self.failed("pause", agent));
                }
            }
        }
    }

    async fn resume(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.expect("resume", agent, AgentState::Paused).await?;
        let outcome = self.docker.unpause_container(self.container(agent)).await;
        outcome
            .and(self.let_consul_follow(agent).await)
            .map_err(self.failed("resume", agent))
    }

    async fn isolate(&self, agent: &AgentName, peers: &[AgentName]) -> Result<(), ControlError> {
        self.expect("isolate", agent, AgentState::Running).await?;
        let outcome = self.cut_network_of(agent, self.addresses(peers)).await;
        outcome.map_err(self.failed("isolate", agent))
    }

    fn cover_new_agents(&self, agent: &AgentName, roles: &[Role]) -> Result<(), ControlError> {
        let recorded = self.record_faults(agent, |faults| faults.covered_roles.extend(roles));
        recorded.map_err(self.failed(RECORD_FAULT, agent))
    }

    async fn heal(&self, agent: &AgentName) -> Result<(), ControlError> {
        let outcome = self.heal_network(agent).await;
        outcome.map_err(self.failed("heal", agent))
    }

    async fn network_state(&self, agent: &AgentName) -> Result<String, ControlError> {
        if self.shares_network() {
            // No fault changes this machine's own network.
            return Ok(String::new());
        }
        let outcome = self.net_tool(agent, &["state".to_owned()]).await;
        outcome.map_err(self.failed("read the network state of", agent))
    }

    async fn limits(&self, agent: &AgentName) -> Result<String, ControlError> {
        let found = self.docker.container(self.container(agent)).await;
        let limits = found
            .map_err(self.failed("read the limits of", agent))?
            .limits;
        let cpus = limits.cpus.map(|cpus| format!("{cpus} processors\n"));
        let memory = limits
            .memory
            .map(|bytes| format!("{bytes} bytes of memory\n"));
        let filler = match self.record.spec.data_size {
            Some(_) => {
                let filled = self.data_tool(agent, "filled").await;
                Some(filled.map_err(self.failed("check the disk of", agent))?)
            }
            None => None,
        };
        Ok(cpus.into_iter().chain(memory).chain(filler).collect())
    }

    async fn logs(&self, agent: &AgentName, lines: usize) -> Result<String, ControlError> {
        let log = self.docker.logs(self.container(agent), Some(lines), false);
        let outcome = read_log(log).await;
        outcome.map_err(self.failed("read the log of", agent))
    }

    async fn lacks(&self, capability: Capability) -> Option<String> {
        if let Some(why) = self.why_unavailable(capability).await {
            return Some(why);
        }
        let agent = self.agent_to_test();
        let outcome: Result<(), String> = match capability {
            Capability::Block => {
                let tried = self.net_tool(agent?, &["try-block".to_owned()]).await;
                tried.map(drop).map_err(|error| error.to_string())
            }
            Capability::Delay => self.try_shape(agent?, Line::Late { ms: 1 }).await,
            Capability::Loss => self.try_shape(agent?, Line::Lossy { percent: 1 }).await,
            Capability::Rate => {
                self.try_shape(agent?, Line::Slow { kbit_per_s: 1000 })
                    .await
            }
            // Removing a limit that does not exist changes nothing, but shows whether limits work.
            Capability::Throttle => {
                let tried = self.docker.limit_cpus(self.container(agent?), None).await;
                tried.map_err(|error| error.with_source())
            }
            Capability::Squeeze => {
                let tried = self.docker.limit_memory(self.container(agent?), None).await;
                tried.map_err(|error| error.with_source())
            }
            Capability::Fill => {
                let available = self.check_data().await;
                available.map_err(|error| error.to_string())
            }
            Capability::Consul => return self.why_unusable(Product::Consul).map(str::to_owned),
            Capability::Vault => return self.why_unusable(Product::Vault).map(str::to_owned),
            Capability::Ec2 => self.check_ec2(),
            Capability::RestartEngine => self.check_engine_restart(),
            Capability::Upgrade => match self.upgraded() {
                Some(agent) => Err(format!("`{agent}` was already upgraded")),
                None => Ok(()),
            },
            Capability::Readdress if self.keeps_journal => Err(format!(
                "its servers would be left with different addresses: run `rehearse run` without {} and {} to use a temporary cluster",
                UserOption::Cluster,
                UserOption::Keep
            )),
            _ => Ok(()),
        };
        outcome.err()
    }

    async fn reload(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.expect("reload", agent, AgentState::Running).await?;
        let outcome = self.signal(agent, "HUP").await;
        outcome.map_err(self.failed("reload", agent))
    }

    async fn restart_engine(&self) -> Result<(), ControlError> {
        let outcome = self.run_engine_restart().await;
        outcome.map_err(self.failed("restart the engine of", &all_agents()))
    }

    async fn engine_is_back(&self) -> Result<(), ControlError> {
        let outcome = self.wait_for_engine().await;
        outcome.map_err(self.failed("reach the engine of", &all_agents()))?;
        if let Some(vault) = self.first(Product::Vault) {
            self.start(&vault.name).await?;
        }
        Ok(())
    }

    fn next_version(&self) -> Option<Version> {
        self.next().map(|next| next.version.clone())
    }

    async fn upgrade(&self, agent: &AgentName) -> Result<(), ControlError> {
        let outcome = self.replace_program(agent, true).await;
        outcome.map_err(self.failed("upgrade", agent))?;
        self.check_faults_lasted(agent).await
    }

    async fn unsaved_paths(&self, client: &AgentName, container: &str) -> Vec<String> {
        match self.task_container(client, container).await {
            Some(id) => self.docker.unsaved_paths(&id).await.unwrap_or_default(),
            None => Vec::new(),
        }
    }

    async fn is_empty_path(&self, client: &AgentName, container: &str, path: &str) -> Option<bool> {
        let id = self.task_container(client, container).await?;
        self.docker.is_empty_path(&id, path).await
    }

    async fn blocked_egress(&self) -> Vec<(String, Option<String>)> {
        self.read_egress_logs().await.unwrap_or_default()
    }

    async fn listeners(
        &self,
        client: &AgentName,
        container: Option<&str>,
    ) -> Option<Vec<std::net::SocketAddr>> {
        self.open_addresses(client, container).await
    }

    async fn exec(
        &self,
        agent: &AgentName,
        command: &[String],
    ) -> Result<ExecOutput, ControlError> {
        self.exec_in_container(self.container(agent), command)
            .await
            .map_err(self.failed("run a command in the container of", agent))
    }
}

#[async_trait]
impl LocalTarget for LocalCluster {
    async fn run_alone(
        &self,
        is_next: bool,
        script: &str,
        files: &[(String, Vec<u8>)],
    ) -> Result<ExecOutput, ControlError> {
        const ACTION: &str = "run a container beside";
        let first = &self.record.agents[0];
        let image = match self.next() {
            _ if self.docker.processes().is_some() => {
                return Err(self.failed(ACTION, &all_agents())(Unsupported));
            }
            Some(next) if is_next => &next.programs[&first.plan.arch].image,
            _ => &first.image,
        };
        self.run_script(image, script, files)
            .await
            .map_err(self.failed(ACTION, &all_agents()))
    }

    async fn client_tasks(
        &self,
        client: &AgentName,
    ) -> Result<Option<Vec<ClientTask>>, ControlError> {
        let tasks = self.read_client_tasks(client).await;
        tasks.map_err(|source| ControlError {
            action: "list the tasks of",
            agent: self.called(client),
            source,
        })
    }

    async fn add_agent(
        &self,
        role: Role,
        is_next: bool,
        changes: &BTreeMap<String, String>,
    ) -> Result<AgentName, ControlError> {
        self.grow(role, is_next, changes)
            .await
            .map_err(|source| ControlError {
                action: match role {
                    Role::Server => "add a server to",
                    Role::Client => "add a client to",
                },
                agent: format!("cluster `{}`", self.name()),
                source,
            })
    }

    async fn install_upgrade(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.install_next(agent)
            .await
            .map_err(self.failed("upgrade", agent))
    }

    async fn downgrade(&self, agent: &AgentName) -> Result<(), ControlError> {
        let outcome = self.replace_program(agent, false).await;
        outcome.map_err(self.failed("downgrade", agent))?;
        self.check_faults_lasted(agent).await
    }

    async fn block(
        &self,
        agent: &AgentName,
        peers: &[AgentName],
        way: Way,
        traffic: Traffic,
    ) -> Result<(), ControlError> {
        self.expect("block", agent, AgentState::Running).await?;
        let way = match way {
            Way::Both => "both",
            Way::Out => "out",
            Way::In => "in",
        };
        let traffic = match traffic {
            Traffic::All => "all".to_owned(),
            Traffic::Http => format!("{HTTP_PORT}/tcp"),
            Traffic::Rpc => format!("{RPC_PORT}/tcp"),
            Traffic::Gossip => format!("{SERF_PORT}/tcp,{SERF_PORT}/udp"),
        };
        let user = AGENT_USER.to_string();
        let words = [BLOCK.to_owned(), way.to_owned(), user, traffic];
        let mut arguments: Vec<String> = words.into();
        arguments.extend(self.addresses(peers).iter().map(Ipv4Addr::to_string));
        let outcome = self.net_tool(agent, &arguments).await;
        outcome.map_err(self.failed("block", agent))?;
        self.record_network_fault(agent, arguments)
    }

    async fn shape(&self, agent: &AgentName, line: Line) -> Result<(), ControlError> {
        self.expect("change the network of", agent, AgentState::Running)
            .await?;
        let arguments = shape_arguments("shape", line);
        let outcome = self.net_tool(agent, &arguments).await;
        outcome.map_err(self.failed("change the network of", agent))?;
        self.record_network_fault(agent, arguments.into())
    }

    async fn wipe(&self, agent: &AgentName) -> Result<(), ControlError> {
        const ACTION: &str = "wipe the data of";
        self.change_data(ACTION, agent, "wipe").await?;
        let volumes = super::plan::empty_volumes(&self.record.spec, self.plan(agent));
        let outcome = self.upload(agent, volumes).await;
        outcome.map_err(self.failed(ACTION, agent))
    }

    async fn give_certificate(
        &self,
        agent: &AgentName,
        kind: CertificateKind,
    ) -> Result<(), ControlError> {
        let outcome = self.write_certificate(agent, kind).await;
        outcome.map_err(self.failed("write the certificate of", agent))
    }

    async fn caller_certificate(
        &self,
        kind: CertificateKind,
    ) -> Result<(String, String), ControlError> {
        let caller = AgentName("the caller".to_owned());
        let leaf = self.caller_leaf(kind);
        leaf.map(|pair| (pair.certificate, pair.key))
            .map_err(self.failed("create a certificate for", &caller))
    }

    async fn signer(&self, kind: CertificateKind) -> Result<Signer, ControlError> {
        let signer = self.signer_of(kind);
        signer.map_err(self.failed("find the CA of", &all_agents()))
    }

    async fn give_settings(
        &self,
        agent: &AgentName,
        changes: &BTreeMap<String, String>,
    ) -> Result<(), ControlError> {
        self.write_settings(agent, changes)
            .await
            .map_err(self.failed("give settings to", agent))?;
        if let Some(value) = changes.get("tls.http") {
            self.api(agent).set_plain(value == "false");
        }
        Ok(())
    }

    async fn give_authorities(&self, agent: &AgentName, pem: &str) -> Result<(), ControlError> {
        let outcome = self.put_authorities(agent, pem).await;
        outcome.map_err(self.failed("give a CA to", agent))
    }

    async fn keep_authority(&self, signer: &Signer) -> Result<(), ControlError> {
        let outcome = self.take_up_authority(signer);
        outcome.map_err(self.failed("keep the CA of", &all_agents()))
    }

    async fn give_gossip_key(
        &self,
        agent: &AgentName,
        key: &str,
        ring: bool,
    ) -> Result<(), ControlError> {
        let outcome = self.write_gossip_key(agent, key, ring).await;
        outcome.map_err(self.failed("write the gossip key of", agent))
    }

    fn gossip_key(&self) -> Option<String> {
        self.folder.read_gossip_key().ok()
    }

    async fn keep_gossip_key(&self, key: &str) -> Result<(), ControlError> {
        let outcome = self.folder.write_gossip_key(key);
        outcome.map_err(self.failed("save the gossip key of", &all_agents()))
    }

    async fn throttle(&self, agent: &AgentName, cpus: Option<f64>) -> Result<(), ControlError> {
        let outcome = self.docker.limit_cpus(self.container(agent), cpus).await;
        outcome.map_err(self.failed("throttle", agent))?;
        let recorded = self.record_faults(agent, |faults| faults.cpus = cpus);
        recorded.map_err(self.failed(RECORD_FAULT, agent))
    }

    async fn squeeze(&self, agent: &AgentName, spare: Option<u64>) -> Result<(), ControlError> {
        let container = self.container(agent);
        let act = async {
            let limit = match spare {
                Some(spare) => Some(self.docker.memory_held(container).await? + spare),
                None => None,
            };
            self.docker.limit_memory(container, limit).await?;
            self.record_faults(agent, |faults| faults.memory_bytes = limit)?;
            Ok::<_, ToolError>(())
        };
        act.await.map_err(self.failed("limit the memory of", agent))
    }

    async fn spoil_log(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.change_data("damage the Raft log of", agent, "spoil")
            .await
    }

    async fn log_is_spoiled(&self, agent: &AgentName) -> Result<bool, ControlError> {
        let outcome = self.data_tool(agent, "spoiled").await;
        outcome
            .map(|output| output.trim() == "yes")
            .map_err(self.failed("check the Raft log of", agent))
    }

    async fn fill(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.change_data("fill the disk of", agent, "fill").await?;
        let recorded = self.record_faults(agent, |faults| faults.is_disk_full = true);
        recorded.map_err(self.failed(RECORD_FAULT, agent))
    }

    async fn unfill(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.change_data("free the disk of", agent, "unfill")
            .await?;
        let recorded = self.record_faults(agent, |faults| faults.is_disk_full = false);
        recorded.map_err(self.failed(RECORD_FAULT, agent))
    }

    async fn set_clock(&self, agent: &AgentName, ahead: u64) -> Result<(), ControlError> {
        let outcome = self.put_clock(agent, ahead).await;
        outcome.map_err(self.failed("set the clock of", agent))
    }

    async fn readdress(&self, servers: &[AgentName], renamed: bool) -> Result<(), ControlError> {
        let outcome = self.move_servers(servers, renamed).await;
        outcome.map_err(self.failed("change the addresses of servers of", &all_agents()))
    }

    async fn give_peers(&self, servers: &[AgentName]) -> Result<Vec<String>, ControlError> {
        let outcome = self.put_peers(servers).await;
        outcome.map_err(self.failed("write `peers.json` for", &all_agents()))
    }

    async fn search_by_ec2(&self, client: &AgentName) -> Result<(), ControlError> {
        let outcome = self.start_refusing_ec2(client).await;
        outcome.map_err(self.failed("simulate an EC2 failure for", client))
    }

    async fn ec2_answers(&self, client: &AgentName) -> Result<bool, ControlError> {
        let outcome = self.let_ec2_answer(client).await;
        outcome.map_err(self.failed("simulate EC2 for", client))
    }

    async fn ec2_refusals(&self) -> u64 {
        self.count_ec2_refusals().await
    }
}

fn shape_arguments(verb: &str, line: Line) -> [String; 3] {
    let (kind, number) = match line {
        Line::Late { ms } => ("delay", ms),
        Line::Lossy { percent } => ("loss", percent),
        Line::Slow { kbit_per_s } => ("rate", kbit_per_s),
    };
    [verb.to_owned(), kind.to_owned(), number.to_string()]
}
