//! Decides where a request is served: here or by the leader.
//!
//! This works like Nomad's `rpcHandler.forward`. A stale read is answered by the server that received
//! it, and everything else by the leader. If there is no leader, a request waits for `rpc_hold`, and
//! then fails. A forwarded request is never forwarded again. Otherwise two servers that each consider
//! the other one the leader would send it back and forth.

use std::net::SocketAddr;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, Uri};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use rand::RngExt as _;
use rehearse_tools::plant::{self, Plant};
use tokio::time::{Instant, timeout, timeout_at};

use super::call::is_stale;
use super::context::{Context, Forwarded, HOP_HEADER, NOT_LEADER_HEADER};
use super::reply::{ApiError, NotLeader};

/// The maximum size of a request's body. Job files are much smaller.
pub(super) const MAX_BODY: usize = 16 << 20;

/// Nomad looks for a leader again after a random time of up to hold / 16.
const HOLD_STEPS: u32 = 16;

/// Only the leader has this information. Nomad ignores the parameter `stale` for it
/// (`Operator.ServerHealth`).
const LEADER_ONLY: &str = "/v1/operator/autopilot/health";

/// The result of one attempt.
enum Attempt {
    /// A response, which may be an error.
    Done(Response),
    /// There was no leader, or the server is no longer the leader.
    Again,
}

/// Middleware of all routes that need the leader, except for stale reads.
pub(crate) async fn gate(State(ctx): State<Context>, request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let body = match axum::body::to_bytes(body, MAX_BODY).await {
        Ok(body) => body,
        Err(error) => return ApiError::bad(error.to_string()).into_response(),
    };
    let may_be_stale = is_stale(&parts.uri) && parts.uri.path() != LEADER_ONLY;
    let here = may_be_stale || plant::is(Plant::StaleReads);
    if parts.method == Method::GET && here {
        return next.run(rebuilt(&parts, &body)).await;
    }
    let passed_on =
        parts.extensions.get::<Forwarded>().is_some() && parts.headers.contains_key(HOP_HEADER);
    let hold = ctx.settings.wait_for_leader();
    let mut deadline = Instant::now() + hold;
    let mut leadership = ctx.consensus.leadership();
    loop {
        let seen = leadership.borrow_and_update().clone();
        let attempt = if seen.is_self {
            serve(&ctx, &parts, &body, &next, deadline).await
        } else if passed_on {
            return refusal();
        } else if let Some(leader) = seen.leader.filter(|leader| *leader != ctx.agent.rpc_addr) {
            let passed = forward(&ctx, leader, &parts, &body);
            if is_read(&parts) {
                // A leader that has stopped does not answer, but the next leader will.
                let mut watch = ctx.consensus.leadership();
                let moved =
                    watch.wait_for(|now| now.leader != Some(leader) && now.leader.is_some());
                tokio::select! {
                    attempt = passed => attempt,
                    _changed = moved => {
                        deadline = Instant::now() + hold;
                        Attempt::Again
                    }
                }
            } else {
                passed.await
            }
        } else {
            Attempt::Again
        };
        if let Attempt::Done(response) = attempt {
            return response;
        }
        if Instant::now() >= deadline {
            return ApiError::no_leader().into_response();
        }
        let pause = pause(hold).min(deadline - Instant::now());
        drop(timeout(pause, leadership.changed()).await);
    }
}

async fn serve(
    ctx: &Context,
    parts: &Parts,
    body: &Bytes,
    next: &Next,
    deadline: Instant,
) -> Attempt {
    if parts.method == Method::GET {
        // A leader that is cut off waits for a quorum, which may never answer.
        let barrier = timeout_at(deadline, ctx.consensus.read_barrier()).await;
        if !matches!(barrier, Ok(Ok(()))) {
            return Attempt::Again;
        }
    }
    let response = next.clone().run(rebuilt(parts, body)).await;
    if response.extensions().get::<NotLeader>().is_some() {
        return Attempt::Again;
    }
    Attempt::Done(response)
}

async fn forward(ctx: &Context, leader: SocketAddr, parts: &Parts, body: &Bytes) -> Attempt {
    match ctx
        .forward
        .forward(leader, outgoing(parts, body, true))
        .await
    {
        Ok(reply) if reply.headers().contains_key(NOT_LEADER_HEADER) => Attempt::Again,
        Ok(reply) => Attempt::Done(relayed(reply)),
        // The leader died while it processed the request. Only requests that change nothing can be
        // repeated.
        Err(error) if error.is_eof() && is_read(parts) => Attempt::Again,
        Err(error) => {
            let text = format!("rpc error: {error}");
            Attempt::Done(ApiError::server(text).into_response())
        }
    }
}

/// Returns whether a request changes nothing.
fn is_read(parts: &Parts) -> bool {
    parts.method == Method::GET || parts.uri.path() == "/client/allocs"
}

/// Returns the request that is sent to another agent.
pub(super) fn outgoing(parts: &Parts, body: &Bytes, hop: bool) -> axum::http::Request<Bytes> {
    let mut request = outgoing_to(&parts.method, &parts.uri, &parts.headers, body);
    if hop {
        let yes = HeaderValue::from_static("1");
        request.headers_mut().insert(HOP_HEADER, yes);
    }
    request
}

/// Like [`outgoing`], for the separate parts of a request.
pub(super) fn outgoing_to(
    method: &Method,
    uri: &Uri,
    headers: &HeaderMap,
    body: &Bytes,
) -> axum::http::Request<Bytes> {
    let mut request = axum::http::Request::new(body.clone());
    *request.method_mut() = method.clone();
    *request.uri_mut() = uri.clone();
    for name in ["x-nomad-token", "authorization", "content-type", "accept"] {
        if let Some(value) = headers.get(name) {
            request.headers_mut().insert(name, value.clone());
        }
    }
    request
}

/// Returns a response of another agent without the headers that only apply to its connection.
pub(super) fn relayed(mut reply: Response) -> Response {
    for name in ["connection", "keep-alive", "transfer-encoding", "date"] {
        reply.headers_mut().remove(name);
    }
    reply
}

fn refusal() -> Response {
    let mut response = ApiError::no_leader().into_response();
    let yes = HeaderValue::from_static("true");
    response.headers_mut().insert(NOT_LEADER_HEADER, yes);
    response
}

fn rebuilt(parts: &Parts, body: &Bytes) -> Request {
    Request::from_parts(parts.clone(), Body::from(body.clone()))
}

fn pause(hold: Duration) -> Duration {
    let step = hold / HOLD_STEPS;
    step.mul_f64(rand::rng().random::<f64>())
        .max(Duration::from_millis(1))
}
