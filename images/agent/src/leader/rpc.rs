//! Handles the requests of clients: `/client/register|heartbeat|allocs|update|template`.
//!
//! Only the leader handles them, and other servers forward them. After its registration, a client
//! authenticates with its node's secret.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{DefaultBodyLimit, Request, State as Shared};
use axum::middleware::from_fn_with_state;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use rehearse_jobspec::template::Question;
use rehearse_jobspec::types::{
    AllocClientStatus, AllocDesiredStatus, Allocation, EvalTrigger, Evaluation, Node, NodeStatus,
};
use rehearse_tools::plant::{self, Plant};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::time::{Instant, timeout_at};

use super::{evals, heartbeats, identities};
use crate::acl::{Acl, Level};
use crate::client::HeartbeatReply;
use crate::http::{ApiError, Context, gate};
use crate::rpc::{Message, REVERSE_PATH, Reverse};
use crate::scheduler;
use crate::state::{Command, State};

/// The maximum time that `/client/allocs` blocks.
const MAX_WAIT: Duration = Duration::from_secs(300);

/// The body of `/client/register`. The reply is a [`HeartbeatReply`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct RegisterRequest {
    /// The node, with its secret.
    pub node: Node,
}

/// The body of `/client/heartbeat`. The reply is a [`HeartbeatReply`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct HeartbeatRequest {
    pub node_id: String,
    pub secret_id: String,
    /// The status that the client reports.
    pub status: NodeStatus,
}

/// The body of `/client/allocs`. The reply is an [`AllocsReply`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct AllocsRequest {
    pub node_id: String,
    pub secret_id: String,
    /// The last index that the client has seen; 0 for an immediate reply.
    pub index: u64,
    /// How long to wait for a higher index.
    pub wait: Duration,
}

/// All allocations of a node. Terminal ones are included until they are removed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct AllocsReply {
    /// The highest `alloc_modify_index` of these allocations, at least 1.
    pub index: u64,
    pub allocs: Vec<Arc<Allocation>>,
}

/// The body of `/client/update`. The reply is empty.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct UpdateRequest {
    pub node_id: String,
    pub secret_id: String,
    /// The changed allocations. Those of other nodes are ignored.
    pub allocs: Vec<Allocation>,
}

/// Body of `/client/template`. The reply is the answer to the question, or null.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TemplateRequest {
    pub node_id: String,
    pub secret_id: String,
    /// The namespace of the job.
    pub namespace: String,
    /// The data that its template needs.
    pub question: Question,
}

/// Returns the routes for clients.
pub(crate) fn rpc_routes(ctx: Context) -> Router {
    Router::new()
        .route("/client/register", post(register))
        .route("/client/heartbeat", post(heartbeat))
        .route("/client/allocs", post(allocs))
        .route("/client/update", post(update))
        .route("/client/template", post(template))
        .layer(from_fn_with_state(ctx.clone(), identities::judge))
        .layer(from_fn_with_state(ctx.clone(), gate))
        // `gate` has its own limit for the size of bodies. The default of axum is too small for the
        // updates of large clients.
        .layer(DefaultBodyLimit::disable())
        // All servers handle these themselves.
        .route(REVERSE_PATH, get(connect))
        .route("/client/may", post(may))
        .with_state(ctx)
}

/// Accepts a connection on which this server can send requests to the client.
async fn connect(Shared(ctx): Shared<Context>, request: Request) -> Reply {
    let node_credentials = Reverse::node_credentials(request.headers());
    let (id, secret) =
        node_credentials.ok_or_else(|| ApiError::bad("missing node ID or secret ID"))?;
    own_node(&ctx.consensus.snapshot(), &id, &secret)?;
    Ok(ctx.clients.accept(id, request))
}

/// The body of `/client/may`: a client asks whether a token allows an action. The reply is empty.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct MayRequest {
    /// The secret of the token.
    pub token: String,
    /// The namespace; `None` if the action is for the node.
    pub namespace: Option<String>,
    /// The capabilities. One of them is enough.
    pub capabilities: Vec<String>,
}

async fn may(Shared(ctx): Shared<Context>, Message(given): Message<MayRequest>) -> Reply {
    if !ctx.settings.acl_enabled {
        return Ok(().into_response());
    }
    let state = ctx.consensus.snapshot();
    let acl = Acl::of(&state, &given.token, clock::now()).map_err(|_| ApiError::denied())?;
    let allowed = match &given.namespace {
        Some(namespace) => given.capabilities.iter().any(|c| acl.allows(namespace, c)),
        None => acl.node(Level::Read),
    };
    if allowed {
        Ok(().into_response())
    } else {
        Err(ApiError::denied())
    }
}

type Reply = Result<Response, ApiError>;

async fn register(Shared(ctx): Shared<Context>, Message(given): Message<RegisterRequest>) -> Reply {
    let node = given.node;
    if node.id.is_empty() || node.secret_id.is_empty() {
        return Err(ApiError::bad("missing node ID or secret ID"));
    }
    let id = node.id.clone();
    let now = clock::now();
    let state = ctx.consensus.snapshot();
    let old = state.nodes.get(&id).map(|node| node.status);
    let took_over = ctx.leader.took_over();
    if old.is_some() && took_over && plant::is(Plant::ReturnRefused) {
        return Err(ApiError::bad("planted defect: the node is known already"));
    }
    let evals = transition_evals(&state, &node, old, now);
    let register = Command::NodeRegister { node, now };
    let upsert = Command::EvalUpsert { evals };
    let commands = vec![register, upsert];
    propose(&ctx, Command::Batch { commands }).await?;
    Ok(granted(&ctx, &id))
}

/// Returns the evaluations for a node that becomes ready.
fn transition_evals(
    state: &State,
    node: &Node,
    old: Option<NodeStatus>,
    now: Nanos,
) -> Vec<Evaluation> {
    if node.status == NodeStatus::Ready && old != Some(NodeStatus::Ready) {
        evals::node_evals(state, node, now)
    } else {
        Vec::new()
    }
}

async fn heartbeat(
    Shared(ctx): Shared<Context>,
    Message(given): Message<HeartbeatRequest>,
) -> Reply {
    let state = ctx.consensus.snapshot();
    let node = own_node(&state, &given.node_id, &given.secret_id)?;
    if node.status != given.status {
        let now = clock::now();
        let unseen = [NodeStatus::Down, NodeStatus::Disconnected];
        let returns = unseen.contains(&node.status) && !unseen.contains(&given.status);
        let message = if returns {
            "Node reregistered by heartbeat"
        } else {
            ""
        };
        let mut changed = Node::clone(node);
        changed.status = given.status;
        let command = Command::NodeStatus {
            id: node.id.clone(),
            status: given.status,
            message: message.to_owned(),
            now,
            evals: transition_evals(&state, &changed, Some(node.status), now),
        };
        propose(&ctx, command).await?;
    }
    Ok(granted(&ctx, &given.node_id))
}

fn granted(ctx: &Context, node_id: &str) -> Response {
    let state = ctx.consensus.snapshot();
    let reply = HeartbeatReply {
        ttl: heartbeats::renew(ctx, &state, node_id),
        servers: servers(ctx),
    };
    Json(reply).into_response()
}

/// Returns the RPC addresses of the servers in gossip, or of those in the Raft configuration.
fn servers(ctx: &Context) -> Vec<SocketAddr> {
    let members = ctx.consensus.members();
    let alive = members.iter().filter(|member| member.status == "alive");
    let found: Vec<_> = alive
        .filter_map(|member| {
            let ip = member.tags.get("rpc_addr")?.parse().ok()?;
            let port = member.tags.get("port")?.parse().ok()?;
            Some(SocketAddr::new(ip, port))
        })
        .collect();
    if found.is_empty() {
        let peers = ctx.consensus.peers();
        return peers.iter().map(|peer| peer.address).collect();
    }
    found
}

async fn allocs(Shared(ctx): Shared<Context>, Message(given): Message<AllocsRequest>) -> Reply {
    let deadline = Instant::now() + given.wait.min(MAX_WAIT);
    let mut applied = ctx.consensus.applied();
    let restores = ctx.consensus.snapshot().restores;
    loop {
        applied.borrow_and_update();
        let state = ctx.consensus.snapshot();
        own_node(&state, &given.node_id, &given.secret_id)?;
        let index = state
            .allocs_of_node(&given.node_id)
            .map(|alloc| alloc.alloc_modify_index)
            .max()
            .unwrap_or(1);
        let over = Instant::now() >= deadline || state.restores != restores;
        if given.index == 0 || index > given.index || over {
            let allocs = state.allocs_of_node(&given.node_id).cloned().collect();
            return Ok(Json(AllocsReply { index, allocs }).into_response());
        }
        drop(state);
        if let Ok(Err(_)) = timeout_at(deadline, applied.changed()).await {
            return Err(ApiError::server("the server is stopping"));
        }
    }
}

/// A job's templates see all variables and services of its namespace.
async fn template(Shared(ctx): Shared<Context>, Message(given): Message<TemplateRequest>) -> Reply {
    let state = ctx.consensus.snapshot();
    own_node(&state, &given.node_id, &given.secret_id)?;
    Ok(Json(answer(&state, &given.namespace, &given.question)).into_response())
}

fn answer(state: &State, namespace: &str, question: &Question) -> Option<serde_json::Value> {
    let services = state
        .services
        .values()
        .filter(|service| service.namespace == namespace);
    match question {
        Question::Variable(path) => {
            let variable = state.variables.get(&State::job_key(namespace, path))?;
            Some(json!(variable.items))
        }
        Question::Variables(prefix) => {
            let all = state.variables.values();
            let found = all.filter(|variable| {
                variable.namespace == namespace && variable.path.starts_with(prefix)
            });
            let shown = found
                .map(|variable| json!({ "Path": variable.path, "Namespace": variable.namespace }));
            Some(shown.collect())
        }
        Question::Service(name) => {
            let found = services.filter(|service| service.service_name == *name);
            let nodes = |id: &str| state.nodes.get(id).map(|node| node.name.clone());
            let shown = found.map(|service| {
                json!({
                    "ID": service.id,
                    "Name": service.service_name,
                    "Node": nodes(&service.node_id),
                    "Address": service.address,
                    "Port": service.port,
                    "Datacenter": service.datacenter,
                    "Tags": service.tags,
                    "JobID": service.job_id,
                    "AllocID": service.alloc_id,
                })
            });
            Some(shown.collect())
        }
        Question::Services => {
            let mut named = BTreeMap::<&str, BTreeSet<&str>>::new();
            for service in services {
                let tags = service.tags.iter().flatten().map(String::as_str);
                named.entry(&service.service_name).or_default().extend(tags);
            }
            let shown = named.into_iter();
            Some(
                shown
                    .map(|(name, tags)| json!({ "Name": name, "Tags": tags }))
                    .collect(),
            )
        }
    }
}

async fn update(Shared(ctx): Shared<Context>, Message(given): Message<UpdateRequest>) -> Reply {
    let state = ctx.consensus.snapshot();
    let node = own_node(&state, &given.node_id, &given.secret_id)?;
    if matches!(node.status, NodeStatus::Down | NodeStatus::Disconnected) {
        let status = json!(node.status);
        let status = status.as_str().unwrap_or_default();
        return Err(ApiError::server(format!(
            "node {} is not allowed to update allocs while in status {status}",
            node.id
        )));
    }
    let mut reported = given.allocs;
    reported.retain(|alloc| {
        let stored = state.allocs.get(&alloc.id);
        stored.is_some_and(|stored| stored.node_id == given.node_id)
    });
    if reported.is_empty() {
        return Ok(().into_response());
    }
    let now = clock::now();
    let command = Command::AllocClientUpdate {
        evals: failure_evals(&state, &reported, now),
        allocs: reported,
        now,
    };
    propose(&ctx, command).await?;
    Ok(().into_response())
}

/// Returns one evaluation for each job with an allocation that has failed unexpectedly, or that has
/// come back.
fn failure_evals(state: &State, reported: &[Allocation], now: Nanos) -> Vec<Evaluation> {
    let mut evals = Vec::<Evaluation>::new();
    for report in reported {
        let Some(stored) = state.allocs.get(&report.id) else {
            continue;
        };
        let trigger = match (stored.client_status, report.client_status) {
            (AllocClientStatus::Failed, _) => continue,
            (_, AllocClientStatus::Failed) => EvalTrigger::AllocFailure,
            (AllocClientStatus::Unknown, _) => EvalTrigger::Reconnect,
            _ => continue,
        };
        let mut wanted = stored.desired_status == AllocDesiredStatus::Run;
        if trigger == EvalTrigger::AllocFailure {
            wanted &= scheduler::has_attempts_left(stored, now);
        }
        let Some(job) = state.job(&stored.namespace, &stored.job_id) else {
            continue;
        };
        let covered = evals
            .iter()
            .any(|eval| eval.job_id == job.id && eval.namespace == job.namespace);
        if wanted && !job.stop && !covered {
            evals.push(evals::new_eval(job, trigger, now));
        }
    }
    evals
}

/// Returns the node of a request, if its secret is correct.
fn own_node<'a>(state: &'a State, id: &str, secret: &str) -> Result<&'a Arc<Node>, ApiError> {
    let node = state.nodes.get(id);
    let node = node.ok_or_else(|| ApiError::missing("node not found"))?;
    if node.secret_id != secret {
        return Err(ApiError::denied());
    }
    Ok(node)
}

async fn propose(ctx: &Context, command: Command) -> Result<(), ApiError> {
    let applied = ctx.consensus.propose(command).await?;
    applied
        .refused
        .map_or(Ok(()), |text| Err(ApiError::server(text)))
}
