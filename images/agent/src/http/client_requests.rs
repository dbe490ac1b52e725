//! `client/*`: requests to a client. Servers forward them to the client, and other clients forward them
//! to a server.

use std::collections::HashMap;
use std::sync::Arc;

use axum::extract::Query;
use axum::http::{HeaderMap, HeaderValue, Method, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Extension, Router};
use bytes::Bytes;

use super::call::{Call, secret};
use super::context::{ClientContext, Context, Forwarded, HOP_HEADER};
use super::gate::{outgoing_to, relayed};
use super::reply::ApiError;
use super::{client_alloc, client_fs};
use crate::acl::Level;
use crate::client::Client;
use crate::leader::MayRequest;
use crate::rpc::ReverseError;

/// Header of an error that says that the client has no connection to this server. Another server may
/// have one.
const NO_PATH_HEADER: &str = "x-rehearse-no-path";

/// Returns a server's routes. They find the right client and forward the request to it.
pub(crate) fn routes() -> Router<Context> {
    Router::new().route("/v1/client/{*rest}", any(forward))
}

/// Returns the routes of a client. The permissions must be checked before.
pub(crate) fn own_router(client: Arc<Client>) -> Router {
    Router::new()
        .merge(client_fs::routes())
        .merge(client_alloc::routes())
        .method_not_allowed_fallback(super::invalid_method)
        .fallback(super::unknown)
        .with_state(client)
}

/// The client that a request is for, and the required permissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// The client with this allocation. One of these capabilities is required.
    Alloc(String, &'static [&'static str]),
    /// The client with this node ID; if it is empty, the agent that received the request.
    Node(String),
}

impl Target {
    /// Parses path and query; `None` if the request is not simulated.
    pub(crate) fn of(uri: &Uri) -> Option<Self> {
        let path = uri.path().strip_prefix("/v1/client/")?;
        let parts: Vec<&str> = path.split('/').collect();
        let rights: &[&str] = match parts.as_slice() {
            ["stats"] => return Some(Self::Node(query(uri).remove("node_id").unwrap_or_default())),
            ["fs", "logs", _] => &["read-logs", "read-fs"],
            ["fs", "ls" | "stat" | "cat" | "readat" | "stream", _] => &["read-fs"],
            ["allocation", _, "restart" | "signal"] => &["alloc-lifecycle"],
            ["allocation", _, "stats" | "checks"] => &["read-job"],
            _ => return None,
        };
        let id = if parts[0] == "fs" { parts[2] } else { parts[1] };
        Some(Self::Alloc(id.to_owned(), rights))
    }
}

/// Returns the parameters of a query. If there are several with the same name, the last one is used.
pub(crate) fn query(uri: &Uri) -> HashMap<String, String> {
    Query::<HashMap<String, String>>::try_from_uri(uri)
        .map(|Query(parameters)| parameters)
        .unwrap_or_default()
}

fn not_simulated(method: &Method, uri: &Uri) -> Response {
    ApiError::not_simulated(&format!("{method} {}", uri.path())).into_response()
}

fn unknown_alloc(id: &str) -> ApiError {
    ApiError::missing(format!("Unknown allocation {id:?}"))
}

async fn forward(
    call: Call,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    forwarded: Option<Extension<Forwarded>>,
    body: Bytes,
) -> Response {
    let Some(target) = Target::of(&uri) else {
        return not_simulated(&method, &uri);
    };
    let node_id = match check_parameters(&uri).and_then(|()| node_of(&call, &target)) {
        Ok(node_id) => node_id,
        // For streaming responses, the error is part of the stream, which has no separate status code.
        Err(error) if error == ApiError::denied() && streams(&uri) => {
            return ApiError::server(error.to_string()).into_response();
        }
        Err(error) => return error.into_response(),
    };
    let request = || outgoing_to(&method, &uri, &headers, &body);
    let failure = match call.ctx.clients.ask(&node_id, request()).await {
        Ok(reply) => return relayed(reply),
        Err(error) => error,
    };
    let passed_on = forwarded.is_some() && headers.contains_key(HOP_HEADER);
    if failure == ReverseError::NoPath && !passed_on {
        for peer in call.ctx.consensus.peers() {
            if peer.address == call.ctx.agent.rpc_addr {
                continue;
            }
            let mut request = request();
            let yes = HeaderValue::from_static("1");
            request.headers_mut().insert(HOP_HEADER, yes);
            match call.ctx.forward.forward(peer.address, request).await {
                Ok(reply) if !reply.headers().contains_key(NO_PATH_HEADER) => {
                    return relayed(reply);
                }
                _ => {}
            }
        }
    }
    if failure != ReverseError::NoPath {
        return ApiError::server(failure.to_string()).into_response();
    }
    let mut response = ApiError::missing(failure.to_string()).into_response();
    let yes = HeaderValue::from_static("true");
    response.headers_mut().insert(NO_PATH_HEADER, yes);
    response
}

/// Returns whether the response is a stream.
fn streams(uri: &Uri) -> bool {
    let kinds = ["logs/", "stream/", "cat/", "readat/"];
    let kind = uri.path().strip_prefix("/v1/client/fs/");
    kind.is_some_and(|rest| kinds.iter().any(|kind| rest.starts_with(kind)))
}

/// Checks the parameters of a request. Nomad checks them before the allocation.
fn check_parameters(uri: &Uri) -> Result<(), ApiError> {
    let of_task = query(uri).get("task").is_some_and(|task| !task.is_empty());
    if of_task && uri.path().ends_with("/stats") {
        return Err(ApiError::not_simulated("parameter `task`"));
    }
    let Some((verb, alloc)) = uri
        .path()
        .strip_prefix("/v1/client/fs/")
        .and_then(|rest| rest.split_once('/'))
    else {
        return Ok(());
    };
    if alloc.is_empty() {
        return Err(ApiError::bad("must provide a valid alloc id"));
    }
    let parameters = query(uri);
    let lacks = |name: &str| parameters.get(name).is_none_or(String::is_empty);
    let text = match verb {
        "logs" if lacks("task") => "must provide task name",
        "logs" if lacks("type") => "must provide log type (stdout/stderr)",
        "stat" | "cat" | "readat" | "stream" if lacks("path") => "must provide a file name",
        _ => return Ok(()),
    };
    Err(ApiError::bad(text))
}

/// Returns the ID of the node, if the sender has permission.
fn node_of(call: &Call, target: &Target) -> Result<String, ApiError> {
    let state = call.state();
    match target {
        Target::Alloc(id, rights) => {
            let alloc = state.allocs.get(id);
            let namespace = alloc.map_or(&call.namespace, |alloc| &alloc.namespace);
            if !rights.iter().any(|right| call.acl.allows(namespace, right)) {
                return Err(ApiError::denied());
            }
            Ok(alloc.ok_or_else(|| unknown_alloc(id))?.node_id.clone())
        }
        Target::Node(id) => {
            call.demand_node(Level::Read)?;
            if id.is_empty() {
                return Err(ApiError::bad("missing node_id"));
            }
            let node = state.nodes.get(id);
            let node = node.ok_or_else(|| ApiError::missing(format!("Unknown node {id:?}")))?;
            Ok(node.id.clone())
        }
    }
}

/// For a client agent: returns whether a request is for this client and allowed. `None` if it is for
/// another client.
pub(crate) async fn is_for_this_client(
    ctx: &ClientContext,
    uri: &Uri,
    headers: &HeaderMap,
) -> Option<Result<(), Response>> {
    // A server refuses invalid parameters.
    check_parameters(uri).ok()?;
    let question = match Target::of(uri)? {
        Target::Alloc(id, rights) => MayRequest {
            namespace: Some(ctx.client.allocation(&id)?.namespace),
            capabilities: rights.iter().map(|right| (*right).to_owned()).collect(),
            ..MayRequest::default()
        },
        Target::Node(id) if id.is_empty() || id == ctx.client.node_id() => MayRequest::default(),
        Target::Node(_) => return None,
    };
    if !ctx.acl_enabled {
        return Some(Ok(()));
    }
    let question = MayRequest {
        token: secret(headers),
        ..question
    };
    Some(super::client::check_permission(ctx, &question).await)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_contains_the_allocation_and_the_required_capabilities() {
        let of = |path: &str| Target::of(&path.parse().unwrap());
        let alloc = |id: &str, rights| Some(Target::Alloc(id.to_owned(), rights));
        assert_eq!(of("/v1/client/fs/ls/a1?path=/"), alloc("a1", &["read-fs"]));
        assert_eq!(
            of("/v1/client/fs/logs/a1"),
            alloc("a1", &["read-logs", "read-fs"])
        );
        let restart = of("/v1/client/allocation/a1/restart");
        assert_eq!(restart, alloc("a1", &["alloc-lifecycle"]));
        let stats = of("/v1/client/stats?node_id=n1");
        assert_eq!(stats, Some(Target::Node("n1".to_owned())));
        assert_eq!(of("/v1/client/allocation/a1/exec"), None);
    }
}
