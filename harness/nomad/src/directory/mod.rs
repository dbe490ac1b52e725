//! Lists the agents of a cluster with their API clients. Background tasks can own a clone of it, which
//! is cheap, while the target itself is only borrowed.
//!
//! `ask.rs` chooses the server for a request. `ask` needs a leader; `read_or_stale` does without if no server reaches
//! one, and its result says so. Use `Api::stale` only to ask one server about itself. Commands, the proxy and tests do
//! not know where the faults are, so they use `ask_leader` in `choice.rs`, which waits for an election and follows a
//! failover.

mod ask;
mod choice;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::Instant;

use crate::client::types::{AllocStub, ClientStatus, TaskState, TaskStatus};
use crate::client::{Api, ApiError, DEFAULT_NAMESPACE};
use crate::companion::Companion;
use crate::relay::Relay;
use crate::slowness::EmulationSlowdown;
use crate::spec::{AgentName, Role, other_address};
use crate::target::{AgentInfo, Target};
use crate::token_wait::TokenWait;

pub use self::ask::MaybeStale;

/// An agent with its API client.
#[derive(Clone, Debug)]
pub struct AgentWithApi {
    /// Name, role and address.
    pub info: AgentInfo,
    /// Its HTTP API, with the management token.
    pub api: Api,
}

/// Some or all agents of a cluster, each with its API client.
#[derive(Clone, Debug)]
pub struct AgentDirectory {
    entries: Arc<Vec<AgentWithApi>>,
    /// The agents that [`AgentDirectory::without`] has removed.
    left_out: Arc<Vec<AgentWithApi>>,
    companions: Arc<Vec<Companion>>,
    /// See [`Target::runs_tasks`].
    with_nodes: Arc<BTreeSet<AgentName>>,
    /// When all tasks of a client had ended together with it.
    tasks_ended: Arc<BTreeMap<AgentName, SystemTime>>,
    token_wait: TokenWait,
    slowness: EmulationSlowdown,
    /// Since when [`AgentDirectory::wait_for_server`] has found no leader.
    no_leader_since: Arc<Mutex<Option<Instant>>>,
}

impl AgentDirectory {
    /// Lists all agents of a target.
    pub fn of(target: &dyn Target) -> Self {
        let entries = target.agents().iter().map(|info| AgentWithApi {
            info: info.clone(),
            api: target.api(&info.name),
        });
        let names = target.agents().iter().map(|agent| agent.name.clone());
        Self {
            with_nodes: Arc::new(names.filter(|name| target.runs_tasks(name)).collect()),
            companions: target.companions().into(),
            token_wait: TokenWait::new(target.engine().slowness),
            slowness: target.engine().slowness,
            ..Self::new(entries.collect())
        }
    }

    /// Returns the processes of Consul and Vault.
    pub fn companions(&self) -> &[Companion] {
        &self.companions
    }

    fn new(entries: Vec<AgentWithApi>) -> Self {
        Self {
            entries: Arc::new(entries),
            left_out: Arc::default(),
            companions: Arc::default(),
            with_nodes: Arc::default(),
            tasks_ended: Arc::default(),
            token_wait: TokenWait::default(),
            slowness: EmulationSlowdown::default(),
            no_leader_since: Arc::default(),
        }
    }

    /// Returns the list without some agents, e.g. those that are down on purpose.
    pub fn without(&self, names: &BTreeSet<AgentName>) -> Self {
        let entries = self.entries.iter().cloned();
        let (mut left_out, kept): (Vec<_>, _) =
            entries.partition(|entry| names.contains(&entry.info.name));
        left_out.extend(self.left_out.iter().cloned());
        let mut companions = self.companions.to_vec();
        companions.retain(|companion| {
            !companion
                .machine
                .iter()
                .chain([&companion.name])
                .any(|name| names.contains(name))
        });
        Self {
            companions: companions.into(),
            entries: Arc::new(kept),
            left_out: Arc::new(left_out),
            ..self.clone()
        }
    }

    /// Returns the agents that [`AgentDirectory::without`] has removed.
    pub fn left_out(&self) -> Self {
        Self {
            with_nodes: self.with_nodes.clone(),
            ..Self::new(self.left_out.to_vec())
        }
    }

    /// Returns a list that knows when the tasks of these clients had ended, see [`Target::tasks_ended_at`].
    pub fn with_ended_tasks(&self, ended: BTreeMap<AgentName, SystemTime>) -> Self {
        Self {
            tasks_ended: Arc::new(ended),
            ..self.clone()
        }
    }

    /// Returns the agents of one region; `None` means the first region.
    pub fn of_region(&self, region: Option<&str>) -> Self {
        Self {
            entries: Arc::new(in_region(&self.entries, region)),
            left_out: Arc::new(in_region(&self.left_out, region)),
            ..self.clone()
        }
    }

    /// Returns the namespace of its calls.
    pub fn namespace(&self) -> &str {
        let mut all = self.entries.iter().chain(self.left_out.iter());
        all.next()
            .map_or(DEFAULT_NAMESPACE, |entry| entry.api.namespace())
    }

    /// Returns the same agents, with calls in another namespace.
    pub fn in_namespace(&self, namespace: &str) -> Self {
        if namespace == self.namespace() {
            return self.clone();
        }
        let Ok(moved) = self.with_clients(|api| Ok::<_, Infallible>(api.in_namespace(namespace)));
        moved
    }

    /// Returns the same agents, with this timeout for their calls.
    pub fn with_timeout(&self, after: Duration) -> Self {
        let Ok(changed) = self.with_clients(|api| Ok::<_, Infallible>(api.timeout(after)));
        changed
    }

    /// Returns the same agents, each with a client that is made from its own.
    pub fn with_clients<E>(&self, make: impl Fn(&Api) -> Result<Api, E>) -> Result<Self, E> {
        let mut changed = self.clone();
        for entries in [&mut changed.entries, &mut changed.left_out] {
            for entry in Arc::make_mut(entries) {
                entry.api = make(&entry.api)?;
            }
        }
        Ok(changed)
    }

    /// Returns the agents of each region, the cluster's first region first.
    pub fn by_region(&self) -> Vec<Self> {
        let mut regions: Vec<Option<&str>> = Vec::new();
        for entry in self.entries.iter() {
            let region = entry.info.region.as_deref();
            if !regions.contains(&region) {
                regions.push(region);
            }
        }
        regions
            .into_iter()
            .map(|region| self.of_region(region))
            .collect()
    }

    /// Returns all agents, servers first.
    pub fn all(&self) -> &[AgentWithApi] {
        &self.entries
    }

    /// Returns the agents of one role.
    pub fn of_role(&self, role: Role) -> impl Iterator<Item = &AgentWithApi> {
        self.entries
            .iter()
            .filter(move |entry| entry.info.role == role)
    }

    pub fn servers(&self) -> impl Iterator<Item = &AgentWithApi> {
        self.of_role(Role::Server)
    }

    /// Returns the clients, including servers that are also clients.
    pub fn clients(&self) -> impl Iterator<Item = &AgentWithApi> {
        self.entries
            .iter()
            .filter(|entry| self.with_nodes.contains(&entry.info.name))
    }

    /// Returns an agent by its name.
    pub fn get(&self, name: &AgentName) -> Option<&AgentWithApi> {
        self.entries.iter().find(|entry| &entry.info.name == name)
    }

    /// Returns the agent with this address, `IP:PORT`.
    pub fn at(&self, address: &str) -> Option<&AgentWithApi> {
        let ip: Ipv4Addr = address.rsplit_once(':')?.0.parse().ok()?;
        if let Some(entry) = self.entries.iter().find(|entry| entry.info.address == ip) {
            return Some(entry);
        }
        // Servers can be given another address.
        self.entries
            .iter()
            .find(|entry| other_address(entry.info.address) == Some(ip))
    }

    /// Returns the address at which this machine reaches an agent's address. Machines in a cloud also
    /// have a public address, which changes when they are stopped and started.
    pub fn way_to(&self, (ip, port): (Ipv4Addr, u16)) -> (Ipv4Addr, u16) {
        let entry = self
            .machine_at(ip)
            .filter(|entry| entry.api.relay.is_none());
        let place = entry.and_then(|entry| match &entry.api.live {
            Some(live) => Some(live.task_address.address()),
            None => entry.api.place(),
        });
        match place {
            // At 127.0.0.1, a container has only its API.
            Some(SocketAddr::V4(place)) if *place.ip() != Ipv4Addr::LOCALHOST => {
                (*place.ip(), port)
            }
            _ => (ip, port),
        }
    }

    /// Returns an address at which any program of this machine reaches a task. Without a route, that is a port of this
    /// process, which works until `forwarders` is dropped.
    pub async fn open_way_to(
        &self,
        at: (Ipv4Addr, u16),
        forwarders: &mut tokio::task::JoinSet<()>,
    ) -> std::io::Result<SocketAddr> {
        match self.relay_to(at.0) {
            Some(relay) => relay.forward(at.into(), forwarders).await,
            None => Ok(self.way_to(at).into()),
        }
    }

    /// Returns the relay for requests to tasks, if this machine has no route to them.
    pub fn relay(&self) -> Option<&Relay> {
        self.relays().next()
    }

    /// Returns the relay for requests to tasks at this address. On a live cluster, each machine has its own, or none.
    pub fn relay_to(&self, ip: Ipv4Addr) -> Option<&Relay> {
        match self.machine_at(ip) {
            Some(entry) if entry.api.live.is_some() => entry.api.relay.as_ref(),
            _ => self.relay(),
        }
    }

    /// Returns what went wrong with a relay since the last call.
    pub fn take_relay_trouble(&self) -> Option<String> {
        let troubles: Vec<_> = self.relays().filter_map(Relay::take_trouble).collect();
        troubles.into_iter().next()
    }

    fn relays(&self) -> impl Iterator<Item = &Relay> {
        let all = self.entries.iter().chain(self.left_out.iter());
        all.filter_map(|entry| entry.api.relay.as_ref())
    }

    fn machine_at(&self, ip: Ipv4Addr) -> Option<&AgentWithApi> {
        let mut all = self.entries.iter().chain(self.left_out.iter());
        all.find(|entry| entry.info.address == ip)
    }

    /// Returns the allocations of a job, from the first server that answers. The servers list an allocation as running
    /// until its client reports something else, or its node is down. If its tasks are known to have ended with their
    /// client, it gets another status here.
    pub async fn job_allocations(&self, job: &str) -> Result<Vec<AllocStub>, ApiError> {
        let listed = self.ask(|api| async move { api.job_allocations(job).await });
        let mut listed = listed.await?;
        for alloc in &mut listed {
            if self.has_ended_with_client(alloc) {
                alloc.client_status = ClientStatus::EndedWithClient;
            }
        }
        Ok(listed)
    }

    /// Returns whether an allocation is listed as running, although its tasks have ended with their client.
    pub fn has_ended_with_client(&self, alloc: &AllocStub) -> bool {
        let ended = self.tasks_ended.get(&AgentName(alloc.node_name.clone()));
        ended.is_some_and(|ended| is_running_since_before(alloc, *ended))
    }
}

fn in_region(entries: &[AgentWithApi], region: Option<&str>) -> Vec<AgentWithApi> {
    entries
        .iter()
        .filter(|entry| entry.info.region.as_deref() == region)
        .cloned()
        .collect()
}

/// Returns whether an allocation is listed as running, with a task that was last started before this time.
fn is_running_since_before(alloc: &AllocStub, time: SystemTime) -> bool {
    let since_1970 = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    let nanos = i64::try_from(since_1970.as_nanos()).unwrap_or(i64::MAX);
    alloc.client_status == ClientStatus::Running
        && alloc.task_states.values().any(|task| {
            task.state == TaskStatus::Running && start_time(task).is_some_and(|start| start < nanos)
        })
}

/// Returns when the task last started, in nanoseconds since 1970.
fn start_time(task: &TaskState) -> Option<i64> {
    let start = task
        .events
        .iter()
        .rfind(|event| event.event_type == "Started");
    // Nomad keeps only the last ten events.
    start.or(task.events.first()).map(|event| event.time)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::{ApiConfig, SharedAddress};
    use crate::spec::Arch;

    #[test]
    fn a_server_is_known_by_either_of_its_addresses() {
        let config = |addr: &str| ApiConfig {
            addr: addr.to_owned(),
            ca_pem: String::new(),
            cert_pem: String::new(),
            key_pem: String::new(),
            token: None,
        };
        let entry = |number: u16, address: [u8; 4]| AgentWithApi {
            info: AgentInfo {
                name: AgentName::new(Role::Server, number),
                role: Role::Server,
                region: None,
                address: address.into(),
                arch: Arch::Amd64,
                emulated: false,
                api_addr: String::new(),
            },
            api: Api::new(config("http://127.0.0.1")).unwrap(),
        };
        // The last one is in a cloud, where the second address of the first one is in use.
        let agents = AgentDirectory::new(vec![
            entry(1, [127, 1, 2, 11]),
            entry(2, [127, 1, 2, 12]),
            entry(3, [127, 1, 2, 247]),
        ]);
        let name = |address: &str| agents.at(address).map(|entry| entry.info.name.to_string());
        for (address, server) in [
            ("127.1.2.11:4647", Some("server-1")),
            ("127.1.2.246:4647", Some("server-1")),
            ("127.1.2.247:4647", Some("server-3")),
            ("127.1.2.248:4647", None),
        ] {
            assert_eq!(name(address).as_deref(), server, "{address}");
        }
    }

    #[test]
    fn a_machine_in_a_cloud_is_reached_at_its_current_address() {
        let place = SharedAddress::new(([203, 0, 113, 5], 4646).into());
        let config = ApiConfig {
            addr: "http://client.global.nomad:4646".to_owned(),
            ca_pem: String::new(),
            cert_pem: String::new(),
            key_pem: String::new(),
            token: None,
        };
        let info = AgentInfo {
            name: AgentName::new(Role::Client, 1),
            role: Role::Client,
            region: None,
            address: [10, 0, 1, 7].into(),
            arch: Arch::Amd64,
            emulated: false,
            api_addr: String::new(),
        };
        let api = Api::at(config, place.clone()).unwrap();
        let agents = AgentDirectory::new(vec![AgentWithApi { info, api }]);
        let task = ([10, 0, 1, 7].into(), 20_001);
        assert_eq!(agents.way_to(task), ([203, 0, 113, 5].into(), 20_001));
        place.move_to(([203, 0, 113, 6], 4646).into());
        assert_eq!(agents.way_to(task), ([203, 0, 113, 6].into(), 20_001));
        let other = ([10, 0, 1, 8].into(), 20_001);
        assert_eq!(agents.way_to(other), other);
    }
}
