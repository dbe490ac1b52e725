//! Nomad's HTTP API, as far as scenarios use it. There is one file per family of endpoints.
//!
//! `gate.rs` decides where a request is served, `call.rs` parses the common parts of all requests, and
//! `shape/` converts objects to Nomad's JSON. Requests that are not simulated return 501.

mod acl;
mod agent;
mod allocs;
mod call;
mod client;
mod client_alloc;
mod client_fs;
mod client_requests;
mod compression;
mod context;
mod deployments;
mod drain;
mod evals;
mod events;
mod filter;
mod gate;
mod gossip;
mod host;
mod job_launch;
mod job_path;
mod job_scale;
mod job_source;
mod job_writes;
mod jobs;
mod keyring;
mod listing;
mod metrics;
mod namespaces;
mod node_pools;
mod nodes;
mod operator;
mod plan;
mod raft;
mod reply;
mod roles;
mod scaling_policies;
mod search;
mod services;
mod shape;
mod snapshot;
mod status;
mod submitted_job;
mod system;
#[cfg(test)]
mod tests;
mod unsupported_objects;
mod variables;
mod warnings;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::handler::Handler;
use axum::http::header::LOCATION;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, post};

pub(crate) use client::client_router;
pub(crate) use client_requests::own_router;
pub(crate) use context::{
    AgentInfo, ClientContext, Context, Forward, ForwardError, Forwarded, Settings,
};
pub(crate) use gate::gate;
pub(crate) use gossip::{force_leave, gossip_rpc};
pub(crate) use reply::ApiError;

/// Header that marks responses of the simulator.
const SIMULATED_HEADER: &str = "x-rehearse-simulated";

/// Returns the API of a server, for its HTTP listener and (with [`Forwarded`]) its RPC listener.
pub(crate) fn router(ctx: Context) -> Router {
    let gated = Router::new()
        .merge(operator::routes())
        .merge(raft::routes())
        .merge(snapshot::routes())
        .merge(acl::routes())
        .merge(roles::routes())
        .merge(namespaces::routes())
        .merge(nodes::routes())
        .merge(node_pools::routes())
        .merge(unsupported_objects::routes())
        .merge(drain::routes())
        .merge(jobs::routes())
        .merge(job_scale::routes())
        .merge(job_source::routes())
        .merge(scaling_policies::routes())
        .merge(job_launch::routes())
        .merge(search::routes())
        .merge(evals::routes())
        .merge(allocs::routes())
        .merge(deployments::routes())
        .merge(system::routes())
        .merge(variables::routes())
        .merge(keyring::routes())
        .merge(services::routes())
        .method_not_allowed_fallback(invalid_method)
        .route_layer(from_fn_with_state(ctx.clone(), gate));
    let local = Router::new()
        .merge(status::routes())
        .merge(agent::routes())
        .merge(host::routes())
        .merge(metrics::routes())
        .merge(gossip::routes())
        .merge(events::routes())
        .merge(jobs::local_routes())
        .merge(client_requests::routes())
        .method_not_allowed_fallback(invalid_method);
    let all = gated
        .merge(raft::transfer_route(ctx.clone()))
        .merge(local)
        .fallback(unknown)
        // `gate` has its own limit for the size of bodies. The default of axum is too small for the
        // updates of large clusters.
        .layer(DefaultBodyLimit::disable())
        .layer(map_response(with_simulated_header))
        .with_state(ctx);
    compression::with_gzip(job_path::with_slashes_in_ids(all))
}

/// Nomad treats PUT and POST in the same way.
fn write<H, T>(handler: H) -> MethodRouter<Context>
where
    H: Handler<T, Context>,
    T: 'static,
{
    post(handler.clone()).put(handler)
}

async fn invalid_method() -> Response {
    let error = ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "Invalid method");
    error.into_response()
}

/// Nomad's families of endpoints, by the first part of the path after `/v1/`.
const FAMILIES: &[&str] = &[
    "acl",
    "agent",
    "allocation",
    "allocations",
    "client",
    "deployment",
    "deployments",
    "evaluation",
    "evaluations",
    "event",
    "job",
    "jobs",
    "metrics",
    "namespace",
    "namespaces",
    "node",
    "nodes",
    "operator",
    "plugin",
    "plugins",
    "regions",
    "scaling",
    "search",
    "service",
    "services",
    "status",
    "system",
    "validate",
    "var",
    "vars",
    "volume",
    "volumes",
];

/// How Nomad's paths outside of `/v1` begin.
const OUTSIDE: &[&str] = &["/ui", "/.well-known/"];

/// Families that only exist in Nomad Enterprise.
const ENTERPRISE: &[&str] = &[
    "quota",
    "quota-usage",
    "quota-usages",
    "quotas",
    "recommendation",
    "recommendations",
    "sentinel",
];

/// Answers requests to unknown paths. In these families and outside of `/v1`, Nomad may have an endpoint,
/// so it is not simulated. Other paths do not exist, and `/` redirects to the web interface.
async fn unknown(request: Request) -> Response {
    let path = request.uri().path();
    if path == "/" {
        return (StatusCode::TEMPORARY_REDIRECT, [(LOCATION, "/ui/")]).into_response();
    }
    if path.starts_with("/v1/operator/raft/") {
        return ApiError::missing("Invalid method").into_response();
    }
    let alloc_path = path.strip_prefix("/v1/allocation/");
    if alloc_path.is_some_and(|rest| rest.contains('/')) {
        return ApiError::missing("resource not found").into_response();
    }
    let family = path
        .strip_prefix("/v1/")
        .and_then(|rest| rest.split('/').next());
    if family.is_some_and(|family| ENTERPRISE.contains(&family)) {
        let text = "Nomad Enterprise only endpoint";
        return ApiError::new(StatusCode::NOT_IMPLEMENTED, text).into_response();
    }
    let is_outside = OUTSIDE.iter().any(|start| path.starts_with(start));
    if is_outside || family.is_some_and(|family| FAMILIES.contains(&family)) {
        let what = format!("{} {path}", request.method());
        return ApiError::not_simulated(&what).into_response();
    }
    StatusCode::NOT_FOUND.into_response()
}

async fn with_simulated_header(mut response: Response) -> Response {
    let name = HeaderName::from_static(SIMULATED_HEADER);
    let yes = HeaderValue::from_static("true");
    response.headers_mut().insert(name, yes);
    response
}
