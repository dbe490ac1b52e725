//! Collects the state of a cluster from its containers and from one server of each region.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::client::types::{
    AllocStub, ClientStatus, Deployment as Stub, DeploymentStatus, NodeStub,
};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::{AgentInfo, AgentState, Target as _};
use time::OffsetDateTime;

use super::events::RecentEvents;
use super::state::{ClusterState, TopAgent, TopAllocation, TopDeployment};

/// How long a server may take to answer. Nomad delays some replies by 5 s while there is no leader, which would be
/// too old for a live view.
const ANSWER_MAX: Duration = Duration::from_secs(2);

/// The answers of the servers.
#[derive(Default)]
struct Answers {
    leader: Option<String>,
    /// State in gossip, role in Raft and health of each server, by address.
    servers: BTreeMap<String, (String, String, String)>,
    nodes: Vec<NodeStub>,
    allocations: Vec<AllocStub>,
    deployments: Vec<Stub>,
    error: Option<String>,
}

/// Returns the current state.
pub async fn cluster_state(cluster: &LocalCluster, events: &Mutex<RecentEvents>) -> ClusterState {
    let mut processes = Vec::new();
    for info in cluster.agents() {
        let state = cluster.state(&info.name).await;
        processes.push((info.clone(), state.unwrap_or(AgentState::Gone)));
    }
    let further = cluster.record().spec.further_regions.iter();
    let mut answers = query_region(cluster, &processes, None).await;
    for region in further {
        answers.add(query_region(cluster, &processes, Some(region.as_str())).await);
    }
    let now = OffsetDateTime::now_utc();
    ClusterState {
        cluster: cluster.name().to_owned(),
        engine: cluster.engine().label(),
        time: format!(
            "{:02}:{:02}:{:02} UTC",
            now.hour(),
            now.minute(),
            now.second()
        ),
        leader: answers.leader_name(&processes),
        agents: processes
            .iter()
            .map(|(info, state)| answers.agent(info, state))
            .collect(),
        allocations: answers.allocations(),
        deployments: answers.deployments(),
        events: lock(events).lines(),
        error: answers.error,
    }
}

/// Asks the leader of a region, or without one any server that responds. A live view does not wait for an election.
async fn query_region(
    cluster: &LocalCluster,
    processes: &[(AgentInfo, AgentState)],
    region: Option<&str>,
) -> Answers {
    let stopped = processes
        .iter()
        .filter(|(_, state)| *state != AgentState::Running)
        .map(|(info, _)| info.name.clone())
        .collect();
    let servers = AgentDirectory::of(cluster)
        .of_region(region)
        .without(&stopped);
    let answers = match servers.choose_server().await {
        Ok(server) => query(&server.into_value().api.stale().timeout(ANSWER_MAX)).await,
        Err(error) => Err(error),
    };
    let error = match answers {
        Ok(answers) => return answers,
        Err(ApiError::NoServer) => "no server is running".to_owned(),
        Err(error) => error.to_string(),
    };
    Answers {
        error: Some(error),
        ..Answers::default()
    }
}

async fn query(api: &Api) -> Result<Answers, ApiError> {
    let query = Query::default();
    let everywhere = api.in_namespace("*");
    let allocations = everywhere.get::<Vec<AllocStub>>("allocations", &query);
    let (leader, members, raft, autopilot, nodes, allocations, deployments) = futures::join!(
        api.leader(),
        api.members(),
        api.raft_configuration(),
        api.autopilot_health(),
        api.nodes(),
        allocations,
        everywhere.deployments()
    );
    let members = members?;
    let mut answers = Answers {
        error: nodes.as_ref().err().map(ToString::to_string),
        leader: leader.ok().flatten(),
        nodes: nodes.unwrap_or_default(),
        allocations: allocations.map(|reply| reply.value).unwrap_or_default(),
        deployments: deployments.unwrap_or_default(),
        ..Answers::default()
    };
    for member in members.own() {
        let address = format!("{}:", member.addr);
        let mut peers = raft.iter().flat_map(|raft| &raft.servers);
        let peer = peers.find(|peer| peer.address.starts_with(&address));
        let leads = answers
            .leader
            .as_ref()
            .is_some_and(|leader| leader.starts_with(&address));
        let role = match peer {
            _ if leads => "leader",
            Some(peer) if peer.voter => "follower",
            Some(_) => "non-voter",
            None => "not a peer",
        };
        let mut servers = autopilot.iter().flat_map(|health| &health.servers);
        let health = match servers.find(|server| server.name == member.name) {
            Some(server) if server.healthy => "healthy",
            Some(_) => "not healthy",
            None => "unknown",
        };
        let server = (
            member.status.to_string(),
            role.to_owned(),
            health.to_owned(),
        );
        answers.servers.insert(member.addr.clone(), server);
    }
    Ok(answers)
}

impl Answers {
    /// Adds the answers of another region. The leader is that of the first region.
    fn add(&mut self, other: Self) {
        self.servers.extend(other.servers);
        self.nodes.extend(other.nodes);
        self.allocations.extend(other.allocations);
        self.deployments.extend(other.deployments);
        self.error = self.error.take().or(other.error);
    }

    fn leader_name(&self, processes: &[(AgentInfo, AgentState)]) -> Option<String> {
        let host = self.leader.as_ref()?.split(':').next()?.to_owned();
        for (info, _) in processes {
            if info.address.to_string() == host {
                return Some(info.name.to_string());
            }
        }
        Some(host)
    }

    fn agent(&self, info: &AgentInfo, state: &AgentState) -> TopAgent {
        let in_nomad = match info.role {
            Role::Server => self.servers.get(&info.address.to_string()).cloned(),
            Role::Client => self.node(&info.name.to_string()),
        };
        let (status, role, health) = in_nomad.unwrap_or_default();
        let is_healthy = *state == AgentState::Running
            && ["alive", "ready"].contains(&status.as_str())
            && !["not healthy", "unknown"].contains(&health.as_str())
            && role != "ineligible";
        TopAgent {
            name: info.name.to_string(),
            process: crate::print::lists::process_text(state),
            platform: info.platform(),
            status,
            role,
            health,
            has_problem: !is_healthy,
        }
    }

    fn node(&self, name: &str) -> Option<(String, String, String)> {
        let node = self.nodes.iter().find(|node| node.name == name)?;
        let runs = self.allocations.iter().filter(|alloc| {
            alloc.node_id == node.id && alloc.client_status == ClientStatus::Running
        });
        let eligibility = if node.drain {
            "draining".to_owned()
        } else {
            node.scheduling_eligibility.to_string()
        };
        let count = match runs.count() {
            1 => "1 allocation".to_owned(),
            n => format!("{n} allocations"),
        };
        Some((node.status.to_string(), eligibility, count))
    }

    fn allocations(&self) -> Vec<TopAllocation> {
        let mut stubs: Vec<&AllocStub> = self.allocations.iter().collect();
        // Running and pending ones come first.
        stubs.sort_by_key(|stub| (!is_live(stub), std::cmp::Reverse(stub.modify_index)));
        stubs.into_iter().map(allocation).collect()
    }

    fn deployments(&self) -> Vec<TopDeployment> {
        let mut stubs: Vec<&Stub> = self.deployments.iter().collect();
        stubs.sort_by_key(|stub| std::cmp::Reverse(stub.create_index));
        stubs.into_iter().map(deployment).collect()
    }
}

fn is_live(stub: &AllocStub) -> bool {
    stub.client_status.is_active()
}

fn allocation(stub: &AllocStub) -> TopAllocation {
    let mut status = stub.client_status.to_string();
    if stub.is_told_to_stop() && is_live(stub) {
        status.push_str(", stopping");
    }
    let healthy = stub
        .deployment_status
        .as_ref()
        .and_then(|health| health.healthy);
    let health = match healthy {
        Some(true) => "healthy",
        Some(false) => "unhealthy",
        None => "",
    };
    TopAllocation {
        name: stub.name.clone(),
        id: stub.id.chars().take(8).collect(),
        node: stub.node_name.clone(),
        version: stub.job_version,
        is_live: is_live(stub),
        has_problem: matches!(
            stub.client_status,
            ClientStatus::Failed | ClientStatus::Lost | ClientStatus::Unknown
        ) || healthy == Some(false),
        status,
        health: health.to_owned(),
    }
}

fn deployment(stub: &Stub) -> TopDeployment {
    let groups = stub.task_groups.iter().map(|(name, group)| {
        format!(
            "{name} {} of {} healthy",
            group.healthy_allocs, group.desired_total
        )
    });
    TopDeployment {
        job: stub.job_id.clone(),
        version: stub.job_version,
        status: stub.status.to_string(),
        groups: groups.collect::<Vec<_>>().join(", "),
        has_problem: stub.status == DeploymentStatus::Failed,
    }
}
