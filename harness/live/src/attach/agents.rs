//! The agents of a live cluster, as Nomad lists them, and the machines on which they run.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::spec::{AgentName, Arch, Role};
use rehearse_nomad::target::EngineInfo;
use serde::{Deserialize, Serialize};

use super::{AttachError, SshHost};
use crate::aws::Ec2Instance;
use crate::cluster::AwsClusterDescription;

/// The agents that a run may touch, or all of them for an inventory.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct LiveAgents {
    /// The region of Nomad.
    pub(super) region: String,
    pub(super) is_simulated: bool,
    /// The servers come first.
    pub(super) agents: Vec<LiveAgentInfo>,
    /// The nodes that are never touched, each with the reason.
    pub(super) left_out: Vec<String>,
    /// Also has the machines that are left out. A stored record may lack it.
    #[serde(default)]
    pub(super) names: Names,
    /// The servers and nodes that are down. Their machines keep their names.
    #[serde(skip)]
    pub(super) down: Vec<LiveAgentInfo>,
}

/// The name of each machine, by its ID.
pub(super) type Names = BTreeMap<String, AgentName>;

/// A server or client of a live cluster, as Nomad lists it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct LiveAgentInfo {
    /// Its name in scenarios, e.g. `client-1`.
    pub(super) name: AgentName,
    pub(super) nomad_name: String,
    pub(super) role: Role,
    /// Nomad's ID of the server, or of a client's node.
    pub(super) id: String,
    /// The address that other agents and tasks use.
    pub(super) address: Ipv4Addr,
    /// The address of its API, if `network_interface` gives its tasks another one. Only an inventory uses it.
    #[serde(skip)]
    pub(super) advertised: Option<Ipv4Addr>,
    pub(super) public_ip: Option<Ipv4Addr>,
    pub(super) instance_id: Option<String>,
    pub(super) version: String,
    pub(super) arch: Option<Arch>,
    /// Whether gossip lists this server as failed.
    #[serde(skip)]
    pub(super) has_failed: bool,
    /// Whether this client shares its address with a server that is another agent. Only an inventory lists it so.
    #[serde(skip)]
    pub(super) is_beside_server: bool,
    /// Why no request may go to it. A run lists no such agent.
    #[serde(skip)]
    pub(super) why_not_called: Option<String>,
    /// A server has one if it is also a client.
    pub(super) node: Option<NodeFacts>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct NodeFacts {
    pub(super) id: String,
    pub(super) datacenter: String,
    pub(super) pool: String,
    /// Only an inventory uses it.
    #[serde(skip)]
    pub(super) class: String,
    /// The drivers that are healthy.
    pub(super) drivers: BTreeSet<String>,
    pub(super) http_port: Option<u16>,
    /// The lowest and the highest one.
    pub(super) dynamic_ports: (u16, u16),
    /// Whether it is ready and eligible.
    pub(super) takes_work: bool,
}

impl LiveAgents {
    pub(super) fn add_client(&mut self, client: LiveAgentInfo) {
        let mut servers = self
            .agents
            .iter_mut()
            .take_while(|agent| agent.role == Role::Server);
        match servers.find(|server| server.node.is_none() && client.is_same_agent_as(server)) {
            Some(server) => {
                *server = LiveAgentInfo {
                    role: Role::Server,
                    id: server.id.clone(),
                    address: server.address,
                    ..client
                };
            }
            None => self.agents.push(client),
        }
    }

    /// Like [`Self::add_client`], but tells apart two agents with one address. For a run they are one, because a fault of
    /// their machine hits both.
    pub(super) fn add_client_for_inventory(&mut self, mut client: LiveAgentInfo) {
        let servers = self.agents.iter();
        let mut servers = servers.take_while(|agent| agent.role == Role::Server);
        client.is_beside_server = servers.any(|server| {
            server.address == client.address && server.nomad_name != client.nomad_name
        });
        if client.is_beside_server {
            self.agents.push(client);
        } else {
            self.add_client(client);
        }
    }

    /// Finds the machine of each agent. A client without one is left out and returned, and a server without one is an error.
    pub(super) fn match_with(
        &mut self,
        machines: &[Ec2Instance],
    ) -> Result<Vec<LiveAgentInfo>, AttachError> {
        const HINT: &str =
            "nomad server members    # check NOMAD_ADDR; `--target nomad` needs no machines";
        let machines = MachineIndex::of(machines);
        let (mut taken, mut elsewhere) = (BTreeSet::new(), Vec::new());
        for mut agent in std::mem::take(&mut self.agents) {
            let (name, address) = (&agent.nomad_name, agent.address);
            let problem = match machines.candidates(&agent)[..] {
                [machine] if agent.instance_id.iter().any(|id| *id != machine.id) => format!(
                    "the node `{name}` has the address of `{}`, but runs on another machine, so this is another cluster",
                    machine.id
                ),
                [machine] if agent.is_beside_server || taken.insert(&machine.id) => {
                    agent.runs_on(machine);
                    self.agents.push(agent);
                    continue;
                }
                [machine] => format!(
                    "`{name}` shares the machine `{}` with another agent",
                    machine.id
                ),
                [] if agent.role == Role::Client || agent.has_failed => {
                    self.left_out
                        .push(format!("`{name}` runs on none of these machines"));
                    agent.why_not_called =
                        Some("it runs on none of the attached machines".to_owned());
                    elsewhere.push(agent);
                    continue;
                }
                [] => format!("the server `{name}` ({address}) runs on none of these machines"),
                _ => format!("several of these machines have the address {address} of `{name}`"),
            };
            return Err(AttachError::input(problem, HINT));
        }
        for mut agent in std::mem::take(&mut self.down) {
            if let [machine] = machines.candidates(&agent)[..]
                && taken.insert(&machine.id)
            {
                agent.runs_on(machine);
                self.down.push(agent);
            }
        }
        Ok(elsewhere)
    }

    /// Gives the agents the names that scenarios use. A machine keeps its `known` name as long as it is among the
    /// `existing` ones, and the state of a node has no part in any name.
    pub(super) fn number_agents(&mut self, mut known: Names, existing: &BTreeSet<String>) {
        known.retain(|id, _| existing.contains(id));
        let mut all = Vec::from_iter(self.agents.iter_mut().chain(&mut self.down));
        all.sort_by_cached_key(|agent| agent.rank());
        let mut free = FreeNames::beside(&known);
        for agent in all {
            let (id, prefix) = (agent.host().id, format!("{}-", agent.role));
            let name = known.remove(&id).filter(|name| name.0.starts_with(&prefix));
            agent.name = name.unwrap_or_else(|| free.take(agent.role));
            known.insert(id, agent.name.clone());
        }
        self.names = known;
        self.sort_by_name();
        self.leave_out_closed_nodes();
    }

    /// Names the agents for an inventory: none is left out, and no two share a name, even on one machine.
    pub(super) fn name_every_agent(&mut self, mut known: Names) {
        self.agents.sort_by_cached_key(LiveAgentInfo::rank);
        let mut free = FreeNames::beside(&known);
        for agent in &mut self.agents {
            let name = known.remove(&agent.host().id);
            agent.name = name.unwrap_or_else(|| free.take(agent.role));
        }
        self.sort_by_name();
    }

    fn sort_by_name(&mut self) {
        self.agents
            .sort_by_cached_key(|agent| (agent.role, agent.name.0.len(), agent.name.clone()));
    }

    /// Like [`Self::number_agents`], if only Nomad can be asked. An entry that is down keeps its name, but gets no new
    /// one, because its machine may be long gone.
    pub(super) fn number_without_machines(&mut self, known: Names) {
        let mut existing = self.machine_ids();
        existing.extend(self.down.drain(..).map(|agent| agent.id));
        self.number_agents(known, &existing);
    }

    /// Leaves out nodes that take no work, so that healing never makes them eligible.
    fn leave_out_closed_nodes(&mut self) {
        for agent in self.agents.iter_mut().chain(&mut self.down) {
            if agent.node.take_if(|node| !node.takes_work).is_some() {
                self.left_out.push(format!(
                    "the node `{}` of {} is not ready, or not eligible",
                    agent.nomad_name, agent.name
                ));
            }
        }
        self.agents
            .retain(|agent| agent.role == Role::Server || agent.node.is_some());
    }

    /// Returns the names of the agents that a run may touch.
    pub(super) fn listed_names(&self) -> Names {
        let agents = self.agents.iter();
        agents
            .map(|agent| (agent.host().id, agent.name.clone()))
            .collect()
    }

    /// Returns all names that belong to a machine.
    pub(super) fn names(&self) -> Names {
        let mut names = self.names.clone();
        names.extend(self.listed_names());
        names
    }

    /// Gives the agents the names that they have in the outputs of `terraform/`.
    pub(super) fn name_agents_as_in(
        &mut self,
        attachment: &AwsClusterDescription,
    ) -> Result<(), AttachError> {
        let found = std::mem::take(&mut self.agents);
        for attached in &attachment.agents {
            let (name, role, instance_id) = (&attached.name, attached.role, &attached.instance_id);
            let agent = found
                .iter()
                .find(|agent| agent.instance_id.as_ref() == Some(instance_id));
            let Some(agent) = agent.filter(|agent| agent.role == role) else {
                let problem = format!(
                    "Nomad lists no running {role} on the machine of `{name}` (`{instance_id}`)"
                );
                return Err(AttachError::environment(
                    problem,
                    "nomad server members; nomad node status",
                ));
            };
            self.agents.push(LiveAgentInfo {
                name: name.clone(),
                ..agent.clone()
            });
        }
        Ok(())
    }

    /// Returns the oldest version among the agents.
    pub(super) fn version(&self) -> String {
        let versions = self.agents.iter().map(|agent| &agent.version);
        let oldest = versions.min_by_key(|version| semver::Version::parse(version).ok());
        oldest.cloned().unwrap_or_default()
    }

    /// Returns the architecture to assume for agents that report none.
    pub(super) fn usual_arch(&self) -> Arch {
        let reported = self.agents.iter().find_map(|agent| agent.arch);
        reported.unwrap_or(Arch::Amd64)
    }

    pub(super) fn engine(&self, kind: &str) -> EngineInfo {
        EngineInfo {
            kind: kind.to_owned(),
            version: self.version(),
            simulated: self.is_simulated,
            ..EngineInfo::default()
        }
    }

    pub(super) fn servers(&self) -> impl Iterator<Item = &LiveAgentInfo> {
        self.agents
            .iter()
            .filter(|agent| agent.role == Role::Server)
    }

    /// Returns an ID for each agent's machine.
    pub(super) fn machine_ids(&self) -> BTreeSet<String> {
        self.agents.iter().map(|agent| agent.host().id).collect()
    }
}

impl LiveAgentInfo {
    pub(super) fn new(nomad_name: &str, role: Role, address: Ipv4Addr) -> Self {
        Self {
            name: AgentName(nomad_name.to_owned()),
            nomad_name: nomad_name.to_owned(),
            role,
            id: String::new(),
            address,
            advertised: None,
            public_ip: None,
            instance_id: None,
            version: String::new(),
            arch: None,
            has_failed: false,
            is_beside_server: false,
            why_not_called: None,
            node: None,
        }
    }

    /// Returns its place in the order in which agents are numbered.
    fn rank(&self) -> impl Ord + use<> {
        let node = self.node.as_ref();
        let pool = node.map(|node| (node.pool != "default", node.pool.clone()));
        let name = self.nomad_name.clone();
        (self.role, pool, name.len(), name, self.address)
    }

    /// Says what Nomad and AWS call it, if that adds anything.
    pub(super) fn finding(&self) -> Option<RunFinding> {
        let (name, nomad_name) = (self.name.as_str(), &self.nomad_name);
        let finding = RunFindingKind::Machine
            .with(format!("{name} is `{nomad_name}`"))
            .about(RunFindingSubject::Machine(name.to_owned()))
            .about(RunFindingSubject::Machine(nomad_name.clone()));
        match &self.instance_id {
            Some(id) => {
                let finding = finding.followed_by(format_args!(" on {id}"));
                Some(finding.about(RunFindingSubject::Machine(id.clone())))
            }
            None if nomad_name != name => Some(finding),
            None => None,
        }
    }

    fn is_same_agent_as(&self, server: &Self) -> bool {
        match self.advertised {
            Some(advertised) => {
                self.nomad_name == server.nomad_name
                    && [advertised, self.address].contains(&server.address)
            }
            None => self.address == server.address,
        }
    }

    pub(super) fn runs_on(&mut self, machine: &Ec2Instance) {
        self.instance_id = Some(machine.id.clone());
        self.public_ip = machine.public_ip;
        self.arch = self.arch.or(machine.architecture.parse().ok());
    }

    pub(super) fn host(&self) -> SshHost {
        SshHost::new(
            self.instance_id.as_ref().unwrap_or(&self.id),
            [self.public_ip, Some(self.address)],
        )
    }
}

/// Machines by their IDs and addresses.
#[derive(Default)]
struct MachineIndex<'m> {
    by_id: BTreeMap<&'m str, &'m Ec2Instance>,
    by_address: BTreeMap<Ipv4Addr, Vec<&'m Ec2Instance>>,
}

impl<'m> MachineIndex<'m> {
    fn of(machines: &'m [Ec2Instance]) -> Self {
        let mut index = Self::default();
        for machine in machines {
            index.by_id.insert(&machine.id, machine);
            for address in SshHost::of(machine).addresses {
                index.by_address.entry(address).or_default().push(machine);
            }
        }
        index
    }

    /// Returns the machine that the agent names itself, or else those with its address.
    fn candidates(&self, agent: &LiveAgentInfo) -> &[&'m Ec2Instance] {
        match agent
            .instance_id
            .as_deref()
            .and_then(|id| self.by_id.get(id))
        {
            Some(machine) => std::slice::from_ref(machine),
            None => self
                .by_address
                .get(&agent.address)
                .map_or(&[], Vec::as_slice),
        }
    }
}

/// Hands out the names that no machine has, the lowest number first.
struct FreeNames {
    taken: BTreeSet<AgentName>,
    last: BTreeMap<Role, usize>,
}

impl FreeNames {
    fn beside(known: &Names) -> Self {
        Self {
            taken: known.values().cloned().collect(),
            last: BTreeMap::new(),
        }
    }

    fn take(&mut self, role: Role) -> AgentName {
        let number = self.last.entry(role).or_default();
        loop {
            *number += 1;
            let name = AgentName(format!("{role}-{number}"));
            if !self.taken.contains(&name) {
                return name;
            }
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use rehearse_nomad::client::types::NodeStub;

    use super::*;
    use crate::aws::InstanceState;

    /// Returns a server at 10.0.0.1, and clients at the next addresses.
    pub(in crate::attach) fn roster(clients: u8) -> LiveAgents {
        let mut live_agents = LiveAgents::default();
        live_agents.agents.push(LiveAgentInfo::new(
            "boss",
            Role::Server,
            [10, 0, 0, 1].into(),
        ));
        for last in 2..2 + clients {
            let node = NodeFacts {
                id: format!("node-{last}"),
                datacenter: "east".to_owned(),
                pool: "work".to_owned(),
                drivers: ["exec".to_owned()].into(),
                takes_work: true,
                ..NodeFacts::default()
            };
            live_agents.add_client(LiveAgentInfo {
                id: node.id.clone(),
                node: Some(node),
                ..LiveAgentInfo::new(&format!("ip-{last}"), Role::Client, [10, 0, 0, last].into())
            });
        }
        live_agents
    }

    fn machine(last: u8) -> Ec2Instance {
        Ec2Instance {
            id: format!("i-{last}"),
            state: InstanceState::Running,
            private_ip: Some([10, 0, 0, last].into()),
            public_ip: None,
            architecture: "arm64".to_owned(),
            instance_type: String::new(),
            zone: String::new(),
            tags: BTreeMap::new(),
        }
    }

    /// Names the agents on these machines, and returns those that may be touched.
    fn listed(live_agents: &mut LiveAgents, known: Names, machines: &[u8]) -> Vec<String> {
        let machines = Vec::from_iter(machines.iter().copied().map(machine));
        live_agents.match_with(&machines).unwrap();
        live_agents.number_agents(
            known,
            &machines.into_iter().map(|machine| machine.id).collect(),
        );
        let agents = live_agents.agents.iter();
        agents
            .map(|agent| format!("{} {}", agent.name, agent.host().id))
            .collect()
    }

    fn take_down(live_agents: &mut LiveAgents, index: usize) {
        let agent = live_agents.agents.remove(index);
        live_agents.down.push(LiveAgentInfo::of_stub(NodeStub {
            id: agent.id,
            name: agent.nomad_name,
            address: agent.address.to_string(),
            node_pool: "work".to_owned(),
            ..NodeStub::default()
        }));
    }

    #[test]
    fn only_eligible_nodes_on_known_machines_are_listed_and_no_name_depends_on_that() {
        let mut live_agents = roster(4);
        live_agents.agents[1].node.as_mut().unwrap().takes_work = false;
        take_down(&mut live_agents, 3);
        let listed = listed(&mut live_agents, Names::new(), &[1, 2, 4, 5, 9]);
        assert_eq!(listed, ["server-1 i-1", "client-3 i-5"]);
        assert_eq!(live_agents.left_out.len(), 3);
    }

    #[test]
    fn an_inventory_tells_a_server_from_another_agent_on_its_machine() {
        for (node_name, expected) in [
            ("boss", &["server-1"][..]),
            ("worker", &["server-1", "client-1"]),
        ] {
            let mut live_agents = roster(0);
            live_agents.add_client_for_inventory(LiveAgentInfo {
                node: Some(NodeFacts::default()),
                ..LiveAgentInfo::new(node_name, Role::Client, [10, 0, 0, 1].into())
            });
            live_agents.match_with(&[machine(1)]).unwrap();
            live_agents.name_every_agent(Names::new());
            let names = live_agents.agents.iter().map(|agent| agent.name.as_str());
            assert_eq!(Vec::from_iter(names), expected);
        }
    }

    #[test]
    fn a_name_is_given_again_only_after_its_machine_is_gone() {
        let mut first = roster(2);
        listed(&mut first, Names::new(), &[1, 2, 3]);
        // Nomad has forgotten the node on `i-2`, and there is a new one.
        for (machines, expected) in [
            (&[1, 2, 3, 4][..], ["client-2 i-3", "client-3 i-4"]),
            (&[1, 3, 4], ["client-1 i-4", "client-2 i-3"]),
        ] {
            let mut later = roster(3);
            later.agents.remove(1);
            assert_eq!(listed(&mut later, first.names(), machines)[1..], expected);
        }
    }

    #[test]
    fn without_machines_a_node_that_is_down_keeps_its_name() {
        let mut first = roster(1);
        first.number_without_machines(Names::new());
        for (known, expected) in [(first.names(), "client-2"), (Names::new(), "client-1")] {
            let mut later = roster(2);
            take_down(&mut later, 1);
            later.number_without_machines(known);
            assert_eq!(later.agents[1].name.as_str(), expected);
        }
    }

    #[test]
    fn another_cluster_is_refused_even_if_it_has_the_same_addresses() {
        let error = roster(1).match_with(&[machine(2)]).unwrap_err();
        assert!(error.to_string().contains("the server `boss`"), "{error}");
        let mut twin = roster(1);
        twin.agents[1].instance_id = Some("i-77".to_owned());
        let error = twin.match_with(&[1, 2].map(machine)).unwrap_err();
        assert!(error.to_string().contains("another cluster"), "{error}");
    }
}
