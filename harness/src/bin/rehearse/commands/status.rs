//! `rehearse status`: shows what `nomad server members` and `nomad node status` would show, and more.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use nomad_harness::failure::Failure;
use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::client::types::{
    AutopilotHealth, Members, NodeStatus, NodeStub, RaftConfiguration,
};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::companion::{Companion, Product};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::escape;
use rehearse_nomad::target::{AgentState, Target as _};
use serde::Serialize;

use crate::context::Context;
use crate::options::names;
use crate::print::lists::{JobStub, jobs_table, process_text};
use crate::print::output::{self, OutputFormat};

/// How long a request may take. Nomad delays some replies by 5 s while there is no leader.
const ANSWER_MAX: Duration = Duration::from_secs(7);

/// Show a cluster: agents, servers, nodes, jobs.
#[derive(clap::Args)]
pub struct StatusArgs {
    #[command(flatten)]
    cluster: names::ClusterName,
}

/// What is printed. The field names are part of the JSON output.
#[derive(Serialize)]
struct Status {
    name: String,
    engine: rehearse_nomad::target::EngineInfo,
    agents: Vec<AgentRow>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    companions: Vec<CompanionRow>,
    /// The state as a server of the (first) region reports it. `None` if no server answers.
    nomad: Option<Nomad>,
    /// The same for each further region.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    regions: BTreeMap<String, Option<Nomad>>,
}

#[derive(Serialize)]
struct AgentRow {
    #[serde(flatten)]
    info: rehearse_nomad::target::AgentInfo,
    process: AgentState,
}

#[derive(Serialize)]
struct CompanionRow {
    #[serde(flatten)]
    info: Companion,
    process: AgentState,
    /// For example `leader` or `sealed`.
    state: &'static str,
}

impl CompanionRow {
    fn cells(&self) -> Vec<String> {
        vec![
            self.info.name.to_string(),
            process_text(&self.process),
            self.info.version.to_string(),
            self.state.to_owned(),
            self.info.api_addr(),
        ]
    }
}

async fn companions(cluster: &LocalCluster) -> Result<Vec<CompanionRow>, Failure> {
    let rows = cluster.companions().into_iter().map(|info| async {
        let process = cluster
            .state(&info.name)
            .await
            .map_err(Failure::environment)?;
        let state = match process {
            AgentState::Running => state_of(&info).await.unwrap_or("no response"),
            _ => "",
        };
        Ok(CompanionRow {
            info,
            process,
            state,
        })
    });
    futures::future::try_join_all(rows).await
}

async fn state_of(companion: &Companion) -> Result<&'static str, ApiError> {
    Ok(match companion.product {
        Product::Vault if companion.get("sys/seal-status").await?["sealed"] == true => "sealed",
        Product::Vault => "unsealed",
        Product::Consul => match companion
            .get("status/leader")
            .await?
            .as_str()
            .and_then(|at| at.split_once(':'))
        {
            None => "no leader",
            Some((address, _)) if address == companion.address.to_string() => "leader",
            Some(_) if companion.is_server => "follower",
            Some(_) => "client",
        },
    })
}

/// The state of a region, as one server reports it.
#[derive(Serialize)]
struct Nomad {
    /// The server that was asked.
    asked: String,
    /// The error, if some requests failed.
    trouble: Option<String>,
    leader: Option<String>,
    members: Members,
    raft: Option<RaftConfiguration>,
    autopilot: Option<AutopilotHealth>,
    nodes: Vec<NodeStub>,
    jobs: Vec<JobStub>,
}

/// Runs the command. Succeeds even if the cluster has problems, which are printed.
pub async fn run(args: StatusArgs, context: &Context) -> Result<ExitCode, Failure> {
    let name = context.cluster_name(&args.cluster)?;
    let name = context.or_only_cluster(name);
    let broken = context.check_complete(&name).await.err();
    let cluster = match context.open(&name).await {
        Ok(cluster) => cluster,
        Err(failure) => return Err(broken.unwrap_or(failure)),
    };
    let mut agents = Vec::new();
    for info in cluster.agents() {
        let process = cluster
            .state(&info.name)
            .await
            .map_err(Failure::environment)?;
        agents.push(AgentRow {
            info: info.clone(),
            process,
        });
    }
    let mut regions = BTreeMap::new();
    for region in &cluster.record().spec.further_regions {
        let state = query_region(&cluster, &agents, Some(region)).await;
        regions.insert(region.clone(), state);
    }
    let status = Status {
        name,
        engine: cluster.engine().clone(),
        companions: companions(&cluster).await?,
        nomad: query_region(&cluster, &agents, None).await,
        regions,
        agents,
    };
    match context.format {
        OutputFormat::Json => output::json(&status),
        OutputFormat::Text => output::text(&status.text()),
    }
    if cluster.is_tunnelled() {
        output::message(super::env::NO_LASTING_ADDRESS);
    }
    if let Some(broken) = broken {
        output::failure(&broken);
    } else if let Err(error) = cluster.check_reach().await {
        output::failure(&error.into());
    }
    Ok(ExitCode::SUCCESS)
}

/// Asks the leader of a region, or without one any server that responds.
async fn query_region(
    cluster: &LocalCluster,
    agents: &[AgentRow],
    region: Option<&str>,
) -> Option<Nomad> {
    let stopped = agents
        .iter()
        .filter(|agent| agent.process != AgentState::Running)
        .map(|agent| agent.info.name.clone())
        .collect();
    let servers = AgentDirectory::of(cluster)
        .of_region(region)
        .without(&stopped);
    let server = servers.wait_for_server().await.ok()?.into_value();
    let api = server.api.stale().timeout(ANSWER_MAX);
    query(server.info.name.as_str(), &api).await.ok()
}

async fn query(name: &str, api: &Api) -> Result<Nomad, ApiError> {
    let query = Query::default();
    let everywhere = api.in_namespace("*");
    let jobs = everywhere.get::<Vec<JobStub>>("jobs", &query);
    let (leader, members, raft, autopilot, nodes, jobs) = futures::join!(
        api.leader(),
        api.members(),
        api.raft_configuration(),
        api.autopilot_health(),
        api.nodes(),
        jobs
    );
    // A server without a leader or without the token still answers some requests.
    let trouble = nodes.as_ref().err().map(ToString::to_string);
    let leader = match (leader, &members) {
        (Err(error), Err(_)) => return Err(error),
        (leader, _) => leader.ok().flatten(),
    };
    Ok(Nomad {
        asked: name.to_owned(),
        trouble,
        leader,
        members: members.unwrap_or_default(),
        raft: raft.ok(),
        autopilot: autopilot.ok(),
        nodes: nodes.unwrap_or_default(),
        jobs: jobs.map(|reply| reply.value).unwrap_or_default(),
    })
}

impl Status {
    fn text(&self) -> String {
        let head = format!("cluster `{}`: {}", self.name, self.engine.label());
        let mut parts = vec![escape::line(&head)];
        let rows: Vec<Vec<String>> = self.agents.iter().map(AgentRow::cells).collect();
        parts.push(output::table(
            &["Agent", "Process", "Arch", "Address", "API"],
            &rows,
        ));
        let rows: Vec<Vec<String>> = self.companions.iter().map(CompanionRow::cells).collect();
        if !rows.is_empty() {
            parts.push(output::table(
                &["Beside Nomad", "Process", "Version", "State", "API"],
                &rows,
            ));
        }
        if self
            .agents
            .iter()
            .any(|row| matches!(row.process, AgentState::Exited { code: 1, .. }))
        {
            parts.push(
                "exited (1): Nomad's exit code after `rehearse stop`, and after an error"
                    .to_owned(),
            );
        }
        match &self.nomad {
            None => parts.push("no server responds".to_owned()),
            Some(nomad) => parts.extend(nomad.text(&self.agents)),
        }
        for (region, nomad) in &self.regions {
            match nomad {
                None => parts.push(format!("no server of region `{region}` responds")),
                Some(nomad) => parts.extend(nomad.text(&self.agents)),
            }
        }
        parts.join("\n\n")
    }
}

impl AgentRow {
    fn cells(&self) -> Vec<String> {
        vec![
            self.info.name.to_string(),
            process_text(&self.process),
            self.info.platform(),
            self.info.address.to_string(),
            self.info.api_addr.clone(),
        ]
    }
}

impl Nomad {
    fn text(&self, agents: &[AgentRow]) -> Vec<String> {
        let mut parts = vec![escape::line(&self.summary())];
        if let Some(trouble) = &self.trouble {
            let text = format!("some information is missing: {trouble}");
            parts.push(escape::line(&text));
        }
        let rows: Vec<Vec<String>> = self.members.own().map(|m| self.member(m)).collect();
        let head = [
            "Server",
            "Gossip",
            "Raft",
            "Healthy",
            "Build",
            "Datacenter",
            "Region",
        ];
        parts.push(output::table(&head, &rows));
        let rows: Vec<Vec<String>> = self
            .nodes
            .iter()
            .map(|node| node_cells(node, agents))
            .collect();
        if !rows.is_empty() {
            let head = [
                "Node",
                "ID",
                "Status",
                "Eligibility",
                "Drain",
                "Drivers",
                "Datacenter",
            ];
            parts.push(output::table(&head, &rows));
        }
        if !self.jobs.is_empty() {
            parts.push(jobs_table(&self.jobs));
        }
        parts
    }

    fn summary(&self) -> String {
        let leader = match &self.leader {
            None => "no leader".to_owned(),
            Some(address) => {
                let host = address.split(':').next().unwrap_or(address);
                let member = self.members.members.iter().find(|m| m.addr == host);
                format!("leader {}", member.map_or(address, |member| &member.name))
            }
        };
        let voters = self.raft.as_ref().map_or(0, |raft| {
            raft.servers.iter().filter(|server| server.voter).count()
        });
        let autopilot = match &self.autopilot {
            Some(health) if health.healthy => match health.failure_tolerance {
                1 => "healthy, tolerates 1 failure".to_owned(),
                n => format!("healthy, tolerates {n} failures"),
            },
            Some(_) => "not healthy".to_owned(),
            None => "unknown".to_owned(),
        };
        let plural = if voters == 1 { "" } else { "s" };
        format!(
            "{leader}; {voters} voter{plural}; autopilot: {autopilot} (reported by {})",
            self.asked
        )
    }

    fn member(&self, member: &rehearse_nomad::client::types::Member) -> Vec<String> {
        let tag = |key: &str| member.tags.get(key).cloned().unwrap_or_default();
        let mut peers = self.raft.iter().flat_map(|raft| &raft.servers);
        let raft = peers.find(|peer| peer.address.split(':').next() == Some(member.addr.as_str()));
        let role = match raft {
            None => "not a peer",
            Some(peer) if peer.leader => "leader",
            Some(peer) if peer.voter => "follower",
            Some(_) => "non-voter",
        };
        let mut servers = self.autopilot.iter().flat_map(|health| &health.servers);
        let healthy = servers.find(|server| server.name == member.name);
        vec![
            member.name.clone(),
            member.status.to_string(),
            role.to_owned(),
            healthy
                .map_or("unknown", |s| if s.healthy { "yes" } else { "no" })
                .to_owned(),
            tag("build"),
            tag("dc"),
            tag("region"),
        ]
    }
}

fn node_cells(node: &NodeStub, agents: &[AgentRow]) -> Vec<String> {
    // Nomad notices a stopped agent only when its heartbeats have been missing for some time.
    let agent = agents
        .iter()
        .find(|agent| agent.info.name.as_str() == node.name);
    let is_stopped = agent.is_some_and(|agent| agent.process != AgentState::Running);
    let status = if is_stopped && node.status == NodeStatus::Ready {
        "ready (agent is not running)".to_owned()
    } else {
        node.status.to_string()
    };
    let mut drivers = Vec::new();
    for (name, driver) in node.drivers.iter().filter(|(_, driver)| driver.detected) {
        let health = if driver.healthy { "" } else { " (unhealthy)" };
        drivers.push(format!("{name}{health}"));
    }
    vec![
        node.name.clone(),
        node.id.chars().take(8).collect(),
        status,
        node.scheduling_eligibility.to_string(),
        node.drain.to_string(),
        drivers.join(", "),
        node.datacenter.clone(),
    ]
}
