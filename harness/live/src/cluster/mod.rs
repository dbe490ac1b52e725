//! A cluster on AWS that was created with Terraform. It is only used here, never created or removed.
//!
//! To *stop* an agent, EC2 stops its machine, which takes a minute. *Kill*, *pause* and *isolate* run
//! scripts on the machine with Systems Manager or `ssh`. Such a fault ends by itself if this process does.
//! Each change is recorded in the heal journal first.
//!
//! Not supported: blocking one direction or one port, removing data, other certificates and keys,
//! limiting processors. If an agent's process ends unexpectedly, this is only noticed if its machine
//! stops.

pub(crate) mod attachment;
pub(crate) mod capabilities;
mod descriptions;
pub(crate) mod discovery;
mod journal;
mod machines;
mod scripts;

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::spec::{AgentName, AgentZone};
use rehearse_nomad::target::{
    AgentInfo, AgentState, Capability, ControlError, EngineInfo, ExecOutput, FaultInterrupted,
    Shutdown, Target,
};
use tokio::sync::Semaphore;

use self::capabilities::MachineCapabilities;
use self::descriptions::Descriptions;
use crate::attach::NomadCluster;
use crate::aws::{AwsError, Ec2Instance, InstanceState};

pub use attachment::{ApiCredentialFiles, AttachedAgent, AttachmentError, AwsClusterDescription};
pub(crate) use discovery::discover;
pub use discovery::{AgentMachine, MachineDiscovery, Refused, Row};
pub use journal::{MachineChange, MachineJournal, MachineJournalEntry};
pub(crate) use machines::ScriptTransport;
pub use machines::{AwsTimeouts, LiveMachines, MachineError};

/// Why Nomad's API cannot be accessed.
#[derive(Debug, thiserror::Error)]
pub enum ApiConnectError {
    #[error("cannot read the {what} `{}`", .path.display())]
    File {
        /// `authority's certificate`, `token`, ...
        what: &'static str,
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    /// A certificate or key is not valid.
    #[error(transparent)]
    Api(#[from] ApiError),
    /// A machine does not run, so it has no address at which it answers.
    #[error("`{agent}` cannot be reached (its machine is {state})")]
    NoAddress {
        agent: AgentName,
        /// The state of its machine.
        state: String,
    },
}

impl ApiConnectError {
    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        Some(match self {
            Self::File { what: "token", .. } => {
                "scripts/bootstrap-acl.sh    # in the Terraform directory".to_owned()
            }
            Self::File { .. } => "rehearse pki show --dir pki".to_owned(),
            Self::NoAddress { agent, .. } => {
                format!("rehearse lever start {agent} --target aws --attach FILE --yes")
            }
            Self::Api(_) => return None,
        })
    }
}

/// Capabilities that need scripts on a machine.
const NEED_SSM: [Capability; 4] = [
    Capability::Kill,
    Capability::Pause,
    Capability::Isolate,
    Capability::Exec,
];

/// Returns the capabilities of a live cluster, with or without Systems Manager.
pub(crate) fn capabilities(with_ssm: bool) -> BTreeSet<Capability> {
    let scripts = NEED_SSM.into_iter().filter(|_| with_ssm);
    scripts.chain([Capability::StopStart]).collect()
}

/// A running cluster on AWS.
pub struct LiveCluster {
    machines: LiveMachines,
    pub(crate) nomad: NomadCluster,
    pub(crate) abilities: MachineCapabilities,
    descriptions: Descriptions,
    /// From EC2, which also knows those of the servers.
    zones: BTreeMap<AgentName, AgentZone>,
    /// Limits the scripts that read from all machines at once.
    readers: Semaphore,
    /// The states of agents' processes that scripts have seen end or freeze while their machines are running.
    processes: Mutex<BTreeMap<AgentName, AgentState>>,
}

impl std::fmt::Debug for LiveCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LiveCluster")
            .field("machines", &self.machines)
            .finish_non_exhaustive()
    }
}

impl LiveCluster {
    pub(crate) fn of(
        machines: LiveMachines,
        discovery: &MachineDiscovery,
        nomad: NomadCluster,
    ) -> Self {
        machines.renew_faults();
        let zones = discovery.machines.iter().filter_map(|machine| {
            let zone = &machine.instance.as_ref()?.zone;
            (!zone.is_empty()).then(|| (machine.agent.name.clone(), AgentZone::Named(zone.clone())))
        });
        Self {
            zones: zones.collect(),
            abilities: MachineCapabilities::assumed(&machines, discovery.without_ssm()),
            machines,
            nomad,
            readers: Semaphore::new(machines::AT_ONCE),
            descriptions: Descriptions::default(),
            processes: Mutex::default(),
        }
    }

    /// Finds out which faults work here. It changes nothing.
    pub(crate) async fn inspect(&mut self, discovery: &MachineDiscovery) {
        self.abilities = MachineCapabilities::inspect(&self.machines, discovery).await;
        self.nomad.samples.without_python = self.abilities.without_python.clone();
    }

    pub(crate) fn machines(&self) -> &LiveMachines {
        &self.machines
    }

    fn processes(&self) -> MutexGuard<'_, BTreeMap<AgentName, AgentState>> {
        self.processes
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Kills or stops an agent. It counts as ended only if the script has seen that.
    async fn end_process(
        &self,
        action: &'static str,
        agent: &AgentName,
        script: &str,
    ) -> Result<(), ControlError> {
        if matches!(self.processes().get(agent), Some(AgentState::Exited { .. })) {
            return Ok(());
        }
        let ended = self.machines.end_process(agent, script).await;
        if let Ok(Some(code)) = ended {
            self.processes().insert(agent.clone(), exited(code));
        } else {
            // The script may have done half of its work. If this fails, too, the journal keeps the entry.
            drop(self.machines.start(agent).await);
        }
        ended.map(drop).map_err(failed(action, agent))
    }

    /// Fails if the fault that was just undone had not lasted until then.
    fn check_lasted(&self, agent: &AgentName) -> Result<(), ControlError> {
        if self.machines.take_early_end(agent) {
            return Err(failed("count the fault of", agent)(EndedEarly));
        }
        Ok(())
    }

    async fn described(&self, agent: &AgentName) -> Result<Option<Ec2Instance>, Arc<AwsError>> {
        let described = self.descriptions.get(|| self.machines.look_later()).await?;
        let attached = self.machines.attachment().agent(agent);
        Ok(attached.and_then(|agent| described.get(&agent.instance_id).cloned()))
    }

    /// Runs a script that only reads, and returns its output.
    async fn read(&self, agent: &AgentName, script: &str) -> Result<String, MachineError> {
        let _turn = self.readers.acquire().await;
        let machine = match self.described(agent).await {
            Ok(Some(machine)) => machine,
            _ => self.machines.machine_to_heal(agent).await?,
        };
        Ok(self
            .machines
            .script_runner
            .run(&machine, script)
            .await?
            .output)
    }

    fn peers(&self, names: &[AgentName]) -> Vec<Ipv4Addr> {
        names
            .iter()
            .filter_map(|name| self.machines.attachment().agent(name))
            .map(|agent| agent.private_ip)
            .collect()
    }
}

pub(crate) fn failed<E>(action: &'static str, agent: &AgentName) -> impl FnOnce(E) -> ControlError
where
    E: std::error::Error + Send + Sync + 'static,
{
    let agent = format!("`{agent}`");
    move |source| ControlError {
        action,
        agent,
        source: Box::new(source),
    }
}

#[derive(Debug, thiserror::Error)]
#[error("it was over too early: somebody else has healed it, or this computer could not renew it")]
struct EndedEarly;

fn exited(code: i64) -> AgentState {
    AgentState::Exited {
        code,
        oom_killed: false,
    }
}

#[async_trait]
impl Target for LiveCluster {
    fn name(&self) -> &str {
        &self.machines.attachment().name
    }

    fn engine(&self) -> &EngineInfo {
        self.nomad.engine()
    }

    fn agents(&self) -> &[AgentInfo] {
        self.nomad.agents()
    }

    fn runs_tasks(&self, agent: &AgentName) -> bool {
        self.nomad.runs_tasks(agent)
    }

    fn zones(&self) -> BTreeMap<AgentName, AgentZone> {
        self.zones.clone()
    }

    fn is_live(&self) -> bool {
        true
    }

    fn fit_sample_job(&self, job: &mut serde_json::Value) {
        self.nomad.fit_sample_job(job);
    }

    fn findings(&self) -> Vec<RunFinding> {
        self.nomad.findings()
    }

    fn journal(&self) -> Option<PathBuf> {
        self.nomad.journal()
    }

    fn capabilities(&self) -> &BTreeSet<Capability> {
        &self.abilities.capabilities
    }

    fn api(&self, agent: &AgentName) -> Api {
        self.nomad.api(agent)
    }

    async fn lacks(&self, capability: Capability) -> Option<String> {
        if self.capabilities().contains(&capability) {
            return None;
        }
        self.abilities
            .lacking
            .get(&capability)?
            .values()
            .next()
            .cloned()
    }

    async fn state(&self, agent: &AgentName) -> Result<AgentState, ControlError> {
        if let Some(seen) = self.processes().get(agent) {
            return Ok(seen.clone());
        }
        let machine = self
            .described(agent)
            .await
            .map_err(failed("get the state of", agent))?;
        Ok(match machine.map(|machine| machine.state) {
            Some(InstanceState::Running) => AgentState::Running,
            // EC2 knows no exit code.
            Some(state) if !state.is_gone() => exited(0),
            _ => AgentState::Gone,
        })
    }

    async fn kill(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.end_process("kill", agent, scripts::KILL).await
    }

    async fn stop(&self, agent: &AgentName, how: Shutdown) -> Result<(), ControlError> {
        let keeps_tasks =
            how.keep_tasks && self.abilities.lacks(agent, Capability::KeepTasks).is_none();
        if keeps_tasks
            || !self.abilities.stops_machine(agent)
            || self.abilities.lacks(agent, Capability::StopStart).is_some()
        {
            return self.end_process("stop", agent, scripts::STOP).await;
        }
        let stopped = self.machines.stop(agent).await;
        self.descriptions.clear();
        stopped.map_err(failed("stop", agent))?;
        self.processes().remove(agent);
        self.nomad.disconnect(agent).await;
        Ok(())
    }

    async fn start(&self, agent: &AgentName) -> Result<(), ControlError> {
        let has_lost_filter = self.machines.has_lost_filter(agent);
        let started = self.machines.start(agent).await;
        self.descriptions.clear();
        let machine = started.map_err(failed("start", agent))?;
        self.processes().remove(agent);
        let reconnected = self.nomad.reconnect(agent, &machine, self.machines.waits());
        reconnected.await.map_err(failed("start", agent))?;
        self.check_lasted(agent)?;
        if has_lost_filter {
            let cause = FaultInterrupted::MachineStopped;
            return Err(failed("keep the network fault of", agent)(cause));
        }
        Ok(())
    }

    async fn pause(&self, agent: &AgentName) -> Result<(), ControlError> {
        let paused = self.machines.pause(agent).await;
        if paused.is_ok() {
            self.processes().insert(agent.clone(), AgentState::Paused);
        } else {
            drop(self.machines.resume(agent).await);
        }
        paused.map_err(failed("pause", agent))
    }

    async fn resume(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.machines
            .resume(agent)
            .await
            .map_err(failed("resume", agent))?;
        self.processes().remove(agent);
        self.check_lasted(agent)
    }

    async fn isolate(&self, agent: &AgentName, peers: &[AgentName]) -> Result<(), ControlError> {
        let peers = self.peers(peers);
        let isolated = self.machines.isolate(agent, &peers).await;
        isolated.map_err(failed("isolate", agent))
    }

    async fn heal(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.machines
            .rejoin(agent)
            .await
            .map_err(failed("heal", agent))
    }

    async fn record_drain(&self, agent: &AgentName, draining: bool) -> Result<(), ControlError> {
        let recorded = self.machines.record_drain(agent, draining).await;
        recorded.map_err(failed("record the drain of", agent))
    }

    async fn network_state(&self, agent: &AgentName) -> Result<String, ControlError> {
        self.read(agent, scripts::NETWORK)
            .await
            .map_err(failed("read the network of", agent))
    }

    async fn logs(&self, agent: &AgentName, lines: usize) -> Result<String, ControlError> {
        self.read(agent, &scripts::logs(lines))
            .await
            .map_err(failed("read the log of", agent))
    }

    async fn reload(&self, agent: &AgentName) -> Result<(), ControlError> {
        let ran = self.machines.run(agent, scripts::RELOAD).await;
        ran.map(drop).map_err(failed("reload", agent))
    }

    async fn exec(&self, agent: &AgentName, words: &[String]) -> Result<ExecOutput, ControlError> {
        let ran = self.machines.exec(agent, &scripts::exec(words)).await;
        let ran = ran.map_err(failed("run a command on the machine of", agent))?;
        Ok(ExecOutput {
            code: ran.code,
            text: ran.output,
        })
    }
}
