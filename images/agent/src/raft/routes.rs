//! Raft's incoming requests: `/raft/append`, `/raft/vote`, `/raft/snapshot`, `/raft/transfer` for a
//! transfer of the leadership, and `/raft/status`. Servers use the last one before they bootstrap, to
//! find out whether another server already belongs to a cluster.

use std::io::Cursor;

use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::StatusCode;
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use openraft::Vote;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, VoteRequest};
use openraft::storage::Snapshot;
use rehearse_tools::connection::Caller;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::network::unpack;
use super::{Handle, Replica, SnapshotMeta, TypeConfig};

/// The response of `/raft/status`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RaftStatus {
    /// Whether the server belongs to a cluster, i.e. has a Raft configuration.
    pub configured: bool,
}

/// Returns the routes. With `required_region` (if `verify_server_hostname` is set), the caller's
/// certificate must be for `server.<region>.nomad`.
pub(crate) fn routes(replica: &Replica, required_region: Option<String>) -> Router {
    let guard = middleware::from_fn_with_state(required_region, servers_only);
    let log = Router::new()
        .route("/raft/vote", post(vote))
        .route("/raft/snapshot", post(snapshot))
        .route("/raft/status", get(status))
        .with_state(replica.handle());
    let of_leader = Router::new()
        .route("/raft/append", post(append))
        .route("/raft/transfer", post(transfer))
        .with_state(replica.clone());
    log.merge(of_leader)
        .layer(DefaultBodyLimit::disable())
        .layer(guard)
}

/// Refuses requests that are not from a server of the region, if a region is required.
pub(crate) async fn servers_only(
    State(region): State<Option<String>>,
    caller: Option<Extension<Caller>>,
    request: Request,
    next: Next,
) -> Response {
    if let Some(region) = region {
        let allowed = caller.is_some_and(|caller| caller.is("server", &region));
        if !allowed {
            tracing::warn!(target: "nomad.rpc", path = request.uri().path(), "unauthorized raft connection: certificate lacks the server name");
            let text = format!("certificate lacks `server.{region}.nomad`");
            return (StatusCode::FORBIDDEN, text).into_response();
        }
    }
    next.run(request).await
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, (StatusCode, String)> {
    serde_json::from_slice(body).map_err(|e| (StatusCode::BAD_REQUEST, e.to_string()))
}

async fn append(
    State(replica): State<Replica>,
    body: Bytes,
) -> Result<Response, (StatusCode, String)> {
    let rpc: AppendEntriesRequest<TypeConfig> = parse(&body)?;
    let answer = replica.raft.append_entries(rpc).await;
    // A request with an old term is not from the leader.
    if !matches!(answer, Err(_) | Ok(AppendEntriesResponse::HigherVote(_))) {
        replica.record_contact();
    }
    Ok(Json(answer).into_response())
}

async fn vote(State(raft): State<Handle>, body: Bytes) -> Result<Response, (StatusCode, String)> {
    let rpc: VoteRequest<Uuid> = parse(&body)?;
    Ok(Json(raft.vote(rpc).await).into_response())
}

async fn snapshot(
    State(raft): State<Handle>,
    body: Bytes,
) -> Result<Response, (StatusCode, String)> {
    let malformed = || (StatusCode::BAD_REQUEST, "malformed snapshot".to_owned());
    let (header, data) = unpack(&body).ok_or_else(malformed)?;
    let (vote, meta): (Vote<Uuid>, SnapshotMeta) = parse(header)?;
    let snapshot = Snapshot {
        meta,
        snapshot: Box::new(Cursor::new(data.to_vec())),
    };
    Ok(Json(raft.install_full_snapshot(vote, snapshot).await).into_response())
}

/// The leader wants to transfer the leadership to this server.
async fn transfer(State(replica): State<Replica>) -> Result<Json<()>, (StatusCode, String)> {
    let taken = replica.take_over().await;
    taken.map_err(|problem| (StatusCode::INTERNAL_SERVER_ERROR, problem))?;
    Ok(Json(()))
}

async fn status(State(raft): State<Handle>) -> Result<Json<RaftStatus>, (StatusCode, String)> {
    match raft.is_initialized().await {
        Ok(configured) => Ok(Json(RaftStatus { configured })),
        Err(e) => Err((StatusCode::INTERNAL_SERVER_ERROR, e.to_string())),
    }
}
