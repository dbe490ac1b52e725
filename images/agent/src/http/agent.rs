//! `agent/*`: information about this agent. Each agent answers for itself.

use std::sync::LazyLock;

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use rehearse_jobspec::clock;
use rehearse_tools::plant;
use serde_json::{Value, json};

use super::call::Call;
use super::context::{AgentInfo, Context};
use super::reply::{self, ApiError, Reply};
use crate::acl::Level;
use crate::consensus::{Leadership, Member};

pub(crate) fn routes() -> Router<Context> {
    Router::new()
        .route("/v1/agent/self", get(agent_self))
        .route("/v1/agent/members", get(members))
        .route("/v1/agent/health", get(health))
        .route("/v1/agent/schedulers", get(schedulers))
        .route(
            "/v1/agent/schedulers/config",
            get(schedulers_config).fallback(schedulers_are_fixed),
        )
        .route("/v1/agent/servers", any(clients_only))
}

/// Only clients have a list of servers.
async fn clients_only() -> ApiError {
    ApiError::new(StatusCode::NOT_IMPLEMENTED, "Invalid method")
}

async fn agent_self(call: Call) -> Reply {
    call.demand_agent(Level::Read)?;
    let ctx = &call.ctx;
    let leadership = ctx.consensus.leadership().borrow().clone();
    let members = ctx.consensus.members();
    let name = member_name(&ctx.agent);
    let own = members.iter().find(|member| member.name == name);
    let state = call.state();
    call.plain(&json!({
        "config": config(&ctx.agent),
        "member": own.map(member),
        "stats": {
            "nomad": {
                "server": "true",
                "leader": leadership.is_self.to_string(),
                "leader_addr": leadership.leader.map(|a| a.to_string()).unwrap_or_default(),
                "bootstrap": (ctx.agent.bootstrap_expect == 1).to_string(),
                "known_regions": "1",
            },
            "raft": raft_stats(&leadership, state.index, ctx.consensus.peers().len()),
            "serf": serf_stats(&members, ctx.agent.gossip_encrypted),
            "runtime": runtime(&ctx.agent),
        },
    }))
}

/// Returns the agent's configuration and version, with a mark that it is simulated.
pub(super) fn config(agent: &AgentInfo) -> Value {
    let mut config = agent.config.clone();
    if !config.is_object() {
        config = json!({});
    }
    config["Version"] = json!({
        "Version": agent.version,
        "VersionPrerelease": "",
        "VersionMetadata": "rehearse-simulator",
        "Revision": "",
    });
    for (key, value) in [
        ("NodeName", &agent.name),
        ("Region", &agent.region),
        ("Datacenter", &agent.datacenter),
    ] {
        config[key] = json!(value);
    }
    config
}

/// `inert_keys` does not exist in Nomad. It lists the configured keys that have no effect in the
/// simulator.
pub(super) fn runtime(agent: &AgentInfo) -> Value {
    let mut runtime = json!({
        "arch": std::env::consts::ARCH,
        "kernel.name": std::env::consts::OS,
        "simulated": "true",
        "inert_keys": agent.inert.join(","),
    });
    let ahead = clock::ahead();
    if ahead != 0 {
        runtime["clock_ahead"] = json!(format!("{ahead}s"));
    }
    if let Some(planted) = plant::planted() {
        runtime["planted_defect"] = json!(planted.name());
    }
    runtime
}

fn raft_stats(leadership: &Leadership, applied: u64, peers: usize) -> Value {
    let role = match (leadership.is_self, leadership.leader) {
        (true, _) => "Leader",
        (false, Some(_)) => "Follower",
        (false, None) => "Candidate",
    };
    json!({
        "state": role,
        "term": leadership.term.to_string(),
        "commit_index": applied.to_string(),
        "applied_index": applied.to_string(),
        "last_log_index": applied.to_string(),
        "num_peers": peers.saturating_sub(1).to_string(),
        "protocol_version": "3",
    })
}

fn serf_stats(members: &[Member], encrypted: bool) -> Value {
    let of = |status: &str| members.iter().filter(|m| m.status == status).count();
    json!({
        "members": members.len().to_string(),
        "failed": of("failed").to_string(),
        "left": of("left").to_string(),
        "encrypted": encrypted.to_string(),
    })
}

async fn members(call: Call) -> Reply {
    call.demand_node(Level::Read)?;
    let mut members = call.ctx.consensus.members();
    members.sort_by(|a, b| a.name.cmp(&b.name));
    let agent = &call.ctx.agent;
    call.plain(&json!({
        "ServerName": agent.name,
        "ServerRegion": agent.region,
        "ServerDC": agent.datacenter,
        "Members": members.iter().map(member).collect::<Vec<_>>(),
    }))
}

fn member_name(agent: &AgentInfo) -> String {
    format!("{}.{}", agent.name, agent.region)
}

fn member(member: &Member) -> Value {
    json!({
        "Name": member.name,
        "Addr": member.address.ip().to_string(),
        "Port": member.address.port(),
        "Tags": member.tags,
        "Status": member.status,
        "ProtocolMin": 1,
        "ProtocolMax": 5,
        "ProtocolCur": 2,
        "DelegateMin": 2,
        "DelegateMax": 5,
        "DelegateCur": 4,
    })
}

/// Returns the response if `agent/health?type=` asks for a role that this agent does not have.
pub(super) fn absent(uri: &axum::http::Uri, role: &'static str) -> Option<Response> {
    let query = uri.query().unwrap_or_default();
    if !query.split('&').any(|pair| pair == format!("type={role}")) {
        return None;
    }
    let message = format!("{role} not enabled");
    let body = json!({ role: { "ok": false, "message": message } });
    Some(ApiError::server(body.to_string()).into_response())
}

/// Returns 200, or 500 if this server knows no leader.
async fn health(State(ctx): State<Context>, uri: axum::http::Uri) -> Response {
    if let Some(refusal) = absent(&uri, "client") {
        return refusal;
    }
    let known = ctx.consensus.leadership().borrow().leader.is_some();
    let (ok, message) = if known {
        (true, "ok")
    } else {
        (false, "No cluster leader")
    };
    let body = json!({ "server": { "ok": ok, "message": message } });
    let mut response = reply::json(&body, false);
    if !ok {
        *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
    }
    response
}

/// The types of evaluations that a worker processes, as Nomad lists them.
const SCHEDULERS: [&str; 5] = ["service", "batch", "system", "sysbatch", "_core"];

/// The only worker of this server: its ID and its start time.
static WORKER: LazyLock<(String, String)> = LazyLock::new(|| {
    let started = chrono::Utc::now().to_rfc3339_opts(chrono::SecondsFormat::Nanos, true);
    (uuid::Uuid::new_v4().to_string(), started)
});

/// Returns the types of evaluations that the server's files enable. Nomad always adds `_core`.
fn enabled_schedulers(agent: &AgentInfo) -> Vec<&'static str> {
    let named = agent.config["Server"]["EnabledSchedulers"].as_array();
    let mut enabled = SCHEDULERS.to_vec();
    if let Some(named) = named.filter(|named| !named.is_empty()) {
        enabled.retain(|name| *name == "_core" || named.contains(&json!(name)));
    }
    enabled
}

fn has_worker(agent: &AgentInfo) -> bool {
    agent.config["Server"]["NumSchedulers"] != 0
}

async fn schedulers(call: Call) -> Reply {
    call.demand_agent(Level::Read)?;
    let agent = &call.ctx.agent;
    let (id, started) = &*WORKER;
    let worker = json!({
        "id": id,
        "enabled_schedulers": enabled_schedulers(agent),
        "started": started,
        "status": "Started",
        "workload_status": "WaitingToDequeue",
    });
    call.plain(&json!({
        "server_id": member_name(agent),
        "schedulers": Vec::from_iter(has_worker(agent).then_some(worker)),
    }))
}

async fn schedulers_config(call: Call) -> Reply {
    call.demand_agent(Level::Read)?;
    let agent = &call.ctx.agent;
    call.plain(&json!({
        "server_id": member_name(agent),
        "num_schedulers": u8::from(has_worker(agent)),
        "enabled_schedulers": enabled_schedulers(agent),
    }))
}

async fn schedulers_are_fixed(call: Call) -> Result<(), ApiError> {
    call.demand_agent(Level::Write)?;
    let what = "a change of `agent/schedulers/config`";
    Err(ApiError::not_simulated(what))
}
