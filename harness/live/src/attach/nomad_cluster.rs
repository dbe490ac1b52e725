//! A live cluster, as far as Nomad's API and the tasks' ports reach. It cannot do anything to machines.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use futures::future::join_all;
use rehearse_nomad::client::{Api, LiveAgent};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::poll::{self, PollError};
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{
    AgentInfo, AgentState, Capability, ControlError, EngineInfo, Shutdown, Target, Unsupported,
};
use serde_json::Value;

use super::agents::{LiveAgentInfo, LiveAgents, NodeFacts};
use super::route::Route;
use super::sample_jobs::SampleJobs;
use super::{ApiCredentials, AttachError, DiscoveredCluster, Ssh};
use crate::aws::{Ec2Instance, InstanceState};
use crate::cluster::{ApiConnectError, AwsTimeouts, MachineDiscovery, failed};

/// The ports of tasks to which a scenario sends requests.
#[derive(Default)]
pub struct TaskPorts {
    pub fixed: BTreeSet<u16>,
    pub dynamic: bool,
    /// Whether the tasks may run on any client, and not only on those for sample jobs.
    pub on_any_client: bool,
}

/// The agents of a live cluster, and the ways to them.
pub struct NomadCluster {
    name: String,
    engine: EngineInfo,
    roster: LiveAgents,
    agents: Vec<AgentInfo>,
    pub(super) routes: BTreeMap<AgentName, Route>,
    /// The agents' names by the IDs of their nodes.
    node_names: Arc<BTreeMap<String, AgentName>>,
    namespace: String,
    keys: ApiCredentials,
    ssh: Arc<Ssh>,
    journal: PathBuf,
    pub samples: SampleJobs,
}

impl NomadCluster {
    pub(super) async fn connect(
        discovered: &DiscoveredCluster,
        namespace: &str,
    ) -> Result<Self, AttachError> {
        let roster = &discovered.roster;
        let routes = find_routes(discovered).await?;
        let node_names = roster
            .agents
            .iter()
            .filter_map(|agent| Some((agent.node.as_ref()?.id.clone(), agent.name.clone())));
        Ok(Self {
            name: discovered.name.clone(),
            engine: roster.engine(discovered.kind()),
            roster: roster.clone(),
            agents: agent_infos(roster, &routes),
            routes,
            node_names: Arc::new(node_names.collect()),
            namespace: namespace.to_owned(),
            keys: discovered.keys.clone(),
            ssh: discovered.ssh.clone(),
            journal: discovered.folder.run_journal(),
            samples: SampleJobs::default(),
        })
    }

    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// Returns the variables that give the user's own commands the same access.
    pub fn variables(&self) -> BTreeMap<String, String> {
        let mut variables = self.keys.variables().clone();
        variables.insert("NOMAD_NAMESPACE".to_owned(), self.namespace.clone());
        variables.insert("NOMAD_REGION".to_owned(), self.roster.region.clone());
        variables
    }

    /// Returns the first agent with this role whose own API cannot be reached, and the reason.
    pub fn unreachable(&self, role: Role) -> Option<(&AgentName, &str)> {
        let mut agents = self.agents.iter().filter(|agent| agent.role == role);
        agents.find_map(|agent| Some((&agent.name, self.routes[&agent.name].problem.as_deref()?)))
    }

    /// Makes sure that requests reach the tasks, through `ssh` if necessary. Otherwise, returns the rule to add.
    pub async fn reach_tasks(&mut self, wanted: &TaskPorts) -> Result<(), String> {
        let samples = self.sample_clients();
        let mut tries = Vec::new();
        for (name, route) in &mut self.routes {
            let agent = self.roster.agents.iter().find(|agent| agent.name == *name);
            if let Some(node) = agent.and_then(|agent| agent.node.as_ref())
                && (wanted.on_any_client || samples.contains(name))
            {
                tries.push(reach_client(name, node, route, wanted, &self.ssh));
            }
        }
        join_all(tries).await.into_iter().collect()
    }

    /// Returns the agents on which sample jobs run.
    pub fn sample_clients(&self) -> Vec<AgentName> {
        let clients = self.samples.clients(&self.roster).0;
        clients.iter().map(|client| client.name.clone()).collect()
    }

    /// Returns how a job from [`Target::fit_sample_job`] runs here, or why it cannot.
    pub fn describe_sample_job(&self, job: &Value) -> Result<String, String> {
        self.samples.describe(job, &self.roster)
    }

    /// Returns a line for each agent: what Nomad calls it, and how it is reached.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for agent in &self.roster.agents {
            let route = &self.routes[&agent.name];
            let way = match (&route.problem, route.tunnel()) {
                (Some(why), _) => format!("its API is not reached ({why})"),
                (None, Some(_)) => "reached through ssh".to_owned(),
                (None, None) => format!("reached at {}", route.task_address().address()),
            };
            lines.push(format!(
                "{} is `{}` ({}), Nomad {}, {way}",
                agent.name, agent.nomad_name, agent.address, agent.version
            ));
        }
        for why in &self.roster.left_out {
            lines.push(format!("{why}, so it is left alone"));
        }
        lines
    }

    pub(crate) async fn disconnect(&self, agent: &AgentName) {
        if let Some(tunnel) = self.routes[agent].tunnel() {
            tunnel.disconnect().await;
        }
    }

    /// Waits until an agent answers on its API. This takes longer than the start of its machine.
    pub(crate) async fn reconnect(
        &self,
        agent: &AgentName,
        machine: &Ec2Instance,
        waits: &AwsTimeouts,
    ) -> Result<(), PollError> {
        let what = format!("the API of `{agent}` responds");
        let interval = waits.interval.min(std::time::Duration::from_millis(250));
        poll::eventually(waits.agent, interval, &what, || {
            self.routes[agent].reconnect(machine, &self.ssh)
        })
        .await
    }
}

/// Finds the way to each agent. `NOMAD_ADDR` stands for the servers that cannot be reached themselves.
async fn find_routes(
    discovered: &DiscoveredCluster,
) -> Result<BTreeMap<AgentName, Route>, ApiConnectError> {
    let DiscoveredCluster {
        roster, keys, ssh, ..
    } = discovered;
    let mut routes = BTreeMap::new();
    for agent in &roster.agents {
        let route = Route::assumed(agent, &roster.region, keys)?;
        routes.insert(agent.name.clone(), route);
    }

    let tries = routes.values_mut().map(async |route| {
        route.try_directly(keys, Some(roster)).await;
        route.try_through(ssh, keys, Some(roster)).await;
    });
    join_all(tries).await;

    for (name, route) in &mut routes {
        if route.problem.is_some() && roster.servers().any(|server| server.name == *name) {
            route.api = discovered.api.shared();
        }
    }
    Ok(routes)
}

async fn reach_client(
    name: &AgentName,
    node: &NodeFacts,
    route: &mut Route,
    wanted: &TaskPorts,
    ssh: &Arc<Ssh>,
) -> Result<(), String> {
    let (lowest, highest) = node.dynamic_ports;
    let mut ports: Vec<u16> = wanted.fixed.iter().copied().collect();
    if wanted.dynamic {
        ports.extend([lowest, lowest.midpoint(highest), highest]);
    }
    let Err((closed, ssh_error)) = route.reach_ports(&ports, ssh).await else {
        return Ok(());
    };

    let fixed = closed.iter().filter(|port| wanted.fixed.contains(port));
    let mut ranges: Vec<String> = fixed.map(u16::to_string).collect();
    if ranges.len() < closed.len() {
        ranges.push(format!("{lowest}-{highest}"));
    }
    Err(format!(
        "requests from this machine do not reach the tasks on `{name}` ({}). Allow TCP {} from your address in \
         the clients' security group, or make `ssh` work ({ssh_error})",
        route.task_address().address().ip(),
        ranges.join(", ")
    ))
}

pub(super) fn running_machine<'d>(
    discovery: &'d MachineDiscovery,
    agent: &AgentName,
) -> Result<&'d Ec2Instance, ApiConnectError> {
    match discovery.instance(agent) {
        Some(machine) if machine.state == InstanceState::Running => Ok(machine),
        machine => Err(ApiConnectError::NoAddress {
            agent: agent.clone(),
            state: machine.map_or("missing".to_owned(), |machine| machine.state.to_string()),
        }),
    }
}

fn agent_infos(live_agents: &LiveAgents, routes: &BTreeMap<AgentName, Route>) -> Vec<AgentInfo> {
    let usual_arch = live_agents.usual_arch();
    let infos = live_agents.agents.iter().map(|agent| AgentInfo {
        name: agent.name.clone(),
        role: agent.role,
        region: None,
        address: agent.address,
        arch: agent.arch.unwrap_or(usual_arch),
        emulated: false,
        api_addr: routes[&agent.name].api.address_for_commands(),
    });
    infos.collect()
}

#[async_trait]
impl Target for NomadCluster {
    fn name(&self) -> &str {
        &self.name
    }

    fn engine(&self) -> &EngineInfo {
        &self.engine
    }

    fn agents(&self) -> &[AgentInfo] {
        &self.agents
    }

    fn runs_tasks(&self, name: &AgentName) -> bool {
        let mut agents = self.roster.agents.iter();
        agents.any(|agent| {
            agent.name == *name && (agent.role == Role::Client || agent.node.is_some())
        })
    }

    fn is_live(&self) -> bool {
        true
    }

    fn fit_sample_job(&self, job: &mut Value) {
        self.samples.fit(job, &self.roster);
    }

    fn findings(&self) -> Vec<RunFinding> {
        let mut notes = Vec::new();
        let mut by_version = BTreeMap::<&str, Vec<&str>>::new();
        for agent in &self.roster.agents {
            by_version
                .entry(&agent.version)
                .or_default()
                .push(agent.name.as_str());
        }
        if by_version.len() > 1 {
            let groups = by_version
                .iter()
                .map(|(version, names)| format!("{version} on {}", names.join(", ")));
            notes.push(format!(
                "the agents' versions differ, and the oldest counts for `needs`: {}",
                Vec::from_iter(groups).join("; ")
            ));
        }
        if let Some((server, _)) = self.unreachable(Role::Server) {
            notes.push(format!(
                "`{server}` cannot be reached from here, so another agent responded in its place"
            ));
        }
        let mut findings = Vec::from_iter(notes.iter().map(|note| RunFindingKind::Note.with(note)));
        findings.extend(self.roster.agents.iter().filter_map(LiveAgentInfo::finding));
        findings
    }

    fn journal(&self) -> Option<PathBuf> {
        Some(self.journal.clone())
    }

    fn capabilities(&self) -> &BTreeSet<Capability> {
        static NONE: BTreeSet<Capability> = BTreeSet::new();
        &NONE
    }

    fn api(&self, agent: &AgentName) -> Api {
        let route = &self.routes[agent];
        let mut api = route.api.in_namespace(&self.namespace);
        api.use_live_agent(LiveAgent {
            node_names: self.node_names.clone(),
            task_address: route.task_address(),
        });
        if let Some(tunnel) = route.tunnel() {
            api.use_relay(tunnel.relay.clone());
        }
        match &self.samples.program {
            Some(program) => api.with_program(program),
            None => api,
        }
    }

    async fn lacks(&self, capability: Capability) -> Option<String> {
        let works_on_aws = crate::cluster::capabilities(true).contains(&capability);
        works_on_aws.then(|| "Nomad's API cannot do that, but `--target aws` can".to_owned())
    }

    /// An agent that has ended shows only in the scenario's own checks.
    async fn state(&self, _: &AgentName) -> Result<AgentState, ControlError> {
        Ok(AgentState::Running)
    }

    async fn kill(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("kill", agent)
    }

    async fn stop(&self, agent: &AgentName, _: Shutdown) -> Result<(), ControlError> {
        unsupported("stop", agent)
    }

    async fn start(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("start", agent)
    }

    async fn pause(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("pause", agent)
    }

    async fn resume(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("resume", agent)
    }

    async fn isolate(&self, agent: &AgentName, _: &[AgentName]) -> Result<(), ControlError> {
        unsupported("isolate", agent)
    }

    async fn heal(&self, agent: &AgentName) -> Result<(), ControlError> {
        unsupported("heal", agent)
    }

    async fn network_state(&self, agent: &AgentName) -> Result<String, ControlError> {
        unsupported("read the network of", agent)
    }

    async fn logs(&self, agent: &AgentName, _: usize) -> Result<String, ControlError> {
        unsupported("read the log of", agent)
    }
}

fn unsupported<T>(action: &'static str, agent: &AgentName) -> Result<T, ControlError> {
    Err(failed(action, agent)(Unsupported))
}
