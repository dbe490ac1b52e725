//! The API of a client agent: it answers requests about itself, and forwards all others to a server.

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::middleware::map_response;
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use bytes::Bytes;
use hyper::service::Service as _;
use hyper_util::service::TowerToHyperService;
use rehearse_hcl::duration;
use rehearse_jobspec::clock;
use serde_json::json;

use super::context::ClientContext;
use super::gate::{MAX_BODY, outgoing, relayed};
use super::reply::{self, ApiError};
use super::{agent, client_requests, compression, unknown, with_simulated_header};
use crate::leader::MayRequest;

/// Returns the API of a client agent.
pub(crate) fn client_router(ctx: ClientContext) -> Router {
    let all = Router::new()
        .route("/v1/agent/self", get(agent_self))
        .route("/v1/agent/health", get(health))
        .route("/v1/agent/servers", get(servers).fallback(not_simulated))
        .route("/v1/agent/join", any(servers_only))
        .route("/v1/agent/force-leave", any(servers_only))
        .route("/v1/agent/keyring/{operation}", any(servers_only))
        // These belong to servers, not to this agent.
        .route("/v1/metrics", any(not_simulated))
        .route("/v1/agent/host", any(not_simulated))
        .route("/v1/agent/monitor", any(not_simulated))
        .route("/v1/agent/schedulers", any(not_simulated))
        .route("/v1/agent/schedulers/config", any(not_simulated))
        .fallback(forward)
        .layer(map_response(with_simulated_header))
        .with_state(ctx);
    compression::with_gzip(all)
}

/// The error of Nomad's clients for requests that only servers can answer.
async fn servers_only() -> Response {
    ApiError::new(StatusCode::NOT_IMPLEMENTED, "Invalid method").into_response()
}

async fn not_simulated(request: Request) -> Response {
    let (method, path) = (request.method(), request.uri().path());
    ApiError::not_simulated(&format!("{method} {path} of a client agent")).into_response()
}

async fn forward(State(ctx): State<ClientContext>, request: Request) -> Response {
    if !request.uri().path().starts_with("/v1/") {
        return unknown(request).await;
    }
    let (parts, body) = request.into_parts();
    match client_requests::is_for_this_client(&ctx, &parts.uri, &parts.headers).await {
        Some(Ok(())) => {
            let request = Request::from_parts(parts, body);
            let inner = TowerToHyperService::new(client_requests::own_router(ctx.client));
            let answered = inner.call(request).await;
            return answered.unwrap_or_else(|never| match never {});
        }
        Some(Err(refused)) => return refused,
        None => {}
    }
    match axum::body::to_bytes(body, MAX_BODY).await {
        Ok(body) => forward_to_servers(&ctx, &parts, &body).await,
        Err(error) => ApiError::bad(error.to_string()).into_response(),
    }
}

/// Sends a request to one server after the other until one answers. A read may be repeated with each
/// server, but a write only if the last server could not be reached.
async fn forward_to_servers(ctx: &ClientContext, parts: &Parts, body: &Bytes) -> Response {
    let mut failure = "no servers".to_owned();
    for server in (ctx.servers)() {
        let request = outgoing(parts, body, false);
        let error = match ctx.forward.forward(server, request).await {
            Ok(reply) => return relayed(reply),
            Err(error) => error,
        };
        failure = error.to_string();
        if error.may_have_been_sent() && parts.method != Method::GET {
            break;
        }
    }
    ApiError::server(format!("rpc error: {failure}")).into_response()
}

/// Asks a server whether the sender of a request has permission.
pub(super) async fn check_permission(
    ctx: &ClientContext,
    question: &MayRequest,
) -> Result<(), Response> {
    let body = serde_json::to_vec(question).expect("questions are JSON");
    let (mut parts, ()) = axum::http::Request::new(()).into_parts();
    parts.method = Method::POST;
    parts.uri = axum::http::Uri::from_static("/client/may");
    let json = axum::http::HeaderValue::from_static("application/json");
    parts.headers.insert(axum::http::header::CONTENT_TYPE, json);
    let reply = forward_to_servers(ctx, &parts, &Bytes::from(body)).await;
    if reply.status() == StatusCode::OK {
        return Ok(());
    }
    Err(reply)
}

/// Returns information about this agent. Only servers can check permissions, so the same request is
/// first sent to one of them.
async fn agent_self(State(ctx): State<ClientContext>, request: Request<Body>) -> Response {
    let (parts, _) = request.into_parts();
    let allowed = forward_to_servers(&ctx, &parts, &Bytes::new()).await;
    if allowed.status() != StatusCode::OK {
        return allowed;
    }
    let stats = ctx.client.stats();
    let known: Vec<_> = (ctx.servers)().iter().map(ToString::to_string).collect();
    let value = json!({
        "config": agent::config(&ctx.agent),
        "member": null,
        "stats": {
            "client": {
                "node_id": ctx.client.node_id(),
                "known_servers": known.join(","),
                "num_allocations": stats.num_allocations.to_string(),
                "last_heartbeat": duration::format(clock::now() - stats.last_heartbeat),
                "heartbeat_ttl": format!("{}s", stats.heartbeat_ttl.as_secs_f64()),
            },
            "runtime": agent::runtime(&ctx.agent),
        },
    });
    reply::json(&value, false)
}

/// Returns 200, or 500 if this client knows no server.
async fn health(State(ctx): State<ClientContext>, uri: axum::http::Uri) -> Response {
    if let Some(refusal) = agent::absent(&uri, "server") {
        return refusal;
    }
    let ok = !(ctx.servers)().is_empty();
    let message = if ok { "ok" } else { "no known servers" };
    let body = json!({ "client": { "ok": ok, "message": message } });
    let mut response = reply::json(&body, false);
    if !ok {
        *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
    }
    response
}

async fn servers(State(ctx): State<ClientContext>) -> Response {
    let known: Vec<_> = (ctx.servers)().iter().map(ToString::to_string).collect();
    reply::json(&json!(known), false)
}
