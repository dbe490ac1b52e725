//! Implements [`Target`] for the fake cluster, and records all actions.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use rehearse_nomad::client::{Api, ApiConfig, Token};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::poll;
use rehearse_nomad::spec::{AgentName, Arch, Role};
use rehearse_nomad::target::{
    AgentInfo, AgentState, Capability, ControlError, EngineInfo, Shutdown, Target,
};

use super::{AfterStart, Cluster, Defects, PANICKED, Shared, lock, nomad};

pub(crate) struct FakeTarget {
    engine: EngineInfo,
    agents: Vec<AgentInfo>,
    apis: BTreeMap<AgentName, Api>,
    pub(crate) capabilities: BTreeSet<Capability>,
    /// The notes for reports.
    pub(crate) notes: Vec<String>,
    pub(crate) cluster: Shared,
    /// The text of all agents' logs; default: the agent's name.
    pub(crate) log: Option<String>,
    /// The path of the runs' journal.
    pub(crate) journal: Option<PathBuf>,
}

fn api_of(agent: &AgentInfo) -> Api {
    let config = ApiConfig {
        addr: agent.api_addr.clone(),
        ca_pem: String::new(),
        cert_pem: String::new(),
        key_pem: String::new(),
        token: Some(Token::new("secret")),
    };
    Api::new(config).expect("a plain address")
}

impl FakeTarget {
    /// Starts a cluster with three servers and three clients. `server-1` is the leader. Its API has its own
    /// port.
    pub(crate) async fn start(outage: Duration, defects: Defects) -> Self {
        let mut agents = Vec::new();
        let cluster = Cluster {
            states: BTreeMap::new(),
            hanging: None,
            just_started: None,
            started: None,
            unaware: None,
            leader: Some(AgentName::new(Role::Server, 1)),
            election: None,
            outage,
            actual_outage_times: None,
            last_heartbeat: Instant::now(),
            index: 10,
            writes: 0,
            jobs: BTreeMap::new(),
            children: BTreeMap::new(),
            answers: 0,
            stopping: false,
            calls: Vec::new(),
            network: BTreeMap::new(),
            defects,
            live: None,
        };
        let cluster = Arc::new(Mutex::new(cluster));
        let port = nomad::serve(Arc::clone(&cluster)).await;
        for (role, block) in [(Role::Server, 10_u8), (Role::Client, 100)] {
            for number in 1..=3_u8 {
                let name = AgentName::new(role, u16::from(number));
                let mut table = lock(&cluster);
                table.states.insert(name.clone(), AgentState::Running);
                table
                    .network
                    .insert(name.clone(), "default via 10.0.0.1".into());
                agents.push(AgentInfo {
                    api_addr: format!("http://127.0.0.1:{port}/{name}"),
                    name,
                    role,
                    region: None,
                    address: Ipv4Addr::new(10, 0, 0, block + number),
                    arch: Arch::Amd64,
                    emulated: false,
                });
            }
        }
        Self {
            engine: EngineInfo {
                kind: "fake".into(),
                version: "0.0.0".into(),
                simulated: true,
                ..EngineInfo::default()
            },
            apis: agents
                .iter()
                .map(|info| (info.name.clone(), api_of(info)))
                .collect(),
            agents,
            capabilities: BTreeSet::from([
                Capability::Kill,
                Capability::StopStart,
                Capability::Pause,
                Capability::Isolate,
            ]),
            notes: Vec::new(),
            cluster,
            log: None,
            journal: None,
        }
    }

    /// Returns the actions so far, e.g. `kill server-1`.
    pub(crate) fn calls(&self) -> Vec<String> {
        lock(&self.cluster).calls.clone()
    }

    /// Sets the version that the agents report.
    pub(crate) fn set_version(&mut self, version: &str) {
        version.clone_into(&mut self.engine.version);
    }

    /// Sets the time scale that the agents report.
    pub(crate) fn set_time_scale(&mut self, times: &str) {
        self.engine.time_scale = times.parse().expect("a time scale");
    }

    /// Marks all agents as emulated.
    pub(crate) fn emulate(&mut self) {
        for agent in &mut self.agents {
            agent.arch = Arch::S390x;
            agent.emulated = true;
        }
    }

    fn record_action(&self, verb: &str, agent: &AgentName, state: Option<AgentState>) {
        let panics = lock(&self.cluster).defects.panics == Some(verb);
        assert!(!panics, "a planted mistake");
        let mut cluster = lock(&self.cluster);
        cluster.calls.push(format!("{verb} {agent}"));
        if let Some(state) = state.filter(|_| !cluster.defects.ignores_faults) {
            if state != AgentState::Running {
                cluster.lose_leader(agent);
            }
            cluster.states.insert(agent.clone(), state);
        }
    }
}

const ENDED: AgentState = AgentState::Exited {
    code: 137,
    oom_killed: false,
};

#[async_trait]
impl Target for FakeTarget {
    fn name(&self) -> &str {
        "fake"
    }

    fn engine(&self) -> &EngineInfo {
        &self.engine
    }

    async fn own_failure(&self) -> Option<String> {
        let is_dead = lock(&self.cluster).defects.proxy_is_dead;
        is_dead.then(|| "the Docker proxy has ended".to_owned())
    }

    fn findings(&self) -> Vec<RunFinding> {
        Vec::from_iter(
            self.notes
                .iter()
                .map(|note| RunFindingKind::Note.with(note)),
        )
    }

    fn agents(&self) -> &[AgentInfo] {
        &self.agents
    }

    fn journal(&self) -> Option<PathBuf> {
        self.journal.clone()
    }

    fn capabilities(&self) -> &BTreeSet<Capability> {
        &self.capabilities
    }

    fn api(&self, agent: &AgentName) -> Api {
        self.apis[agent].clone()
    }

    async fn state(&self, agent: &AgentName) -> Result<AgentState, ControlError> {
        Ok(lock(&self.cluster).states[agent].clone())
    }

    async fn kill(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.record_action("kill", agent, Some(ENDED));
        Ok(())
    }

    async fn stop(&self, agent: &AgentName, _: Shutdown) -> Result<(), ControlError> {
        let panics = lock(&self.cluster).defects.panics_at_stop;
        self.record_action("stop", agent, Some(if panics { PANICKED } else { ENDED }));
        Ok(())
    }

    async fn start(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.record_action("start", agent, Some(AgentState::Running));
        let mut cluster = lock(&self.cluster);
        cluster.started = Some(agent.clone());
        if matches!(cluster.defects.after_start, Some(AfterStart::Hangs)) {
            cluster.hanging = Some(agent.clone());
        }
        if cluster.has(agent, AfterStart::LosesFault) {
            let cause = rehearse_nomad::target::FaultInterrupted::MachineStopped;
            return Err(crate::fault::failure(
                self,
                agent,
                "keep the fault of",
                cause,
            ));
        }
        Ok(())
    }

    async fn pause(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.record_action("pause", agent, Some(AgentState::Paused));
        Ok(())
    }

    async fn resume(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.record_action("resume", agent, Some(AgentState::Running));
        Ok(())
    }

    async fn isolate(&self, agent: &AgentName, _: &[AgentName]) -> Result<(), ControlError> {
        self.record_action("isolate", agent, None);
        let mut cluster = lock(&self.cluster);
        if !cluster.defects.ignores_faults
            && let Some(state) = cluster.network.get_mut(agent)
        {
            state.push_str("\nblackhole 10.0.0.0/24");
        }
        Ok(())
    }

    async fn heal(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.record_action("heal", agent, None);
        let mut cluster = lock(&self.cluster);
        if !cluster.defects.residue {
            let state = "default via 10.0.0.1".to_owned();
            cluster.network.insert(agent.clone(), state);
        }
        Ok(())
    }

    async fn network_state(&self, agent: &AgentName) -> Result<String, ControlError> {
        // This takes some time, as with Docker, so that tests can check that nothing waits for it.
        poll::rest(Duration::from_millis(20)).await;
        let state = lock(&self.cluster).network[agent].clone();
        if lock(&self.cluster).defects.shows_network_slowly && state.contains("blackhole") {
            poll::rest(super::EFFECT_WITHIN * 2).await;
        }
        Ok(state)
    }

    async fn restart_engine(&self) -> Result<(), ControlError> {
        let mut cluster = lock(&self.cluster);
        cluster.calls.push("restart engine".to_owned());
        for state in cluster.states.values_mut() {
            *state = ENDED;
        }
        Ok(())
    }

    fn next_version(&self) -> Option<semver::Version> {
        Some(semver::Version::new(0, 0, 1))
    }

    async fn upgrade(&self, agent: &AgentName) -> Result<(), ControlError> {
        self.record_action("upgrade", agent, Some(AgentState::Running));
        Ok(())
    }

    async fn logs(&self, agent: &AgentName, _: usize) -> Result<String, ControlError> {
        let own = || format!("the log of {agent}\n");
        Ok(self.log.clone().unwrap_or_else(own))
    }
}
