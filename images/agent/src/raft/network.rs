//! Raft's outgoing requests.

use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{Method, Request, StatusCode};
use bytes::Bytes;
use http_body_util::BodyExt;
use openraft::error::{
    Fatal, InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, ReplicationClosed,
    StreamingError, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::storage::Snapshot;
use openraft::{AnyError, BasicNode, LogId, OptionalSend, Vote};
use rehearse_tools::task;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::task::{JoinError, JoinHandle};
use tokio::time::Instant;
use uuid::Uuid;

use super::contacts::Contacts;
use super::recovery::Addresses;
use super::{TypeConfig, encode};
use crate::rpc::{Pool, RpcError};

/// The pause before an unreachable server is tried again, because it may be restarting.
const RETRY: Duration = Duration::from_millis(200);

/// The timeout of a request in the background. After this time, its connection is considered broken.
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a response may take and still count. This is the lease of Nomad's leader.
const LATE_RESPONSE: Duration = Duration::from_millis(500);

/// The timeout for sending and installing a snapshot.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(60);

/// Creates connections to servers.
#[derive(Clone, Debug)]
pub(super) struct Network {
    pub(super) pool: Pool,
    pub(super) contacts: Arc<Contacts>,
    /// The addresses from `peers.json`, which have priority over those in the Raft configuration.
    pub(super) moved: Arc<Addresses>,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Link;

    async fn new_client(&mut self, target: Uuid, node: &BasicNode) -> Link {
        Link {
            target,
            address: self.address_of(target, node),
            network: self.clone(),
            entries: None,
            heartbeat: None,
        }
    }
}

impl Network {
    /// Returns the current address of a server.
    pub(super) fn address_of(&self, id: Uuid, node: &BasicNode) -> Option<SocketAddr> {
        let moved = self.moved.get(&id).copied();
        moved.or_else(|| node.addr.parse().ok())
    }

    /// Sends a request whose response has no content.
    pub(super) async fn notify(
        &self,
        address: SocketAddr,
        path: &'static str,
        body: Vec<u8>,
        limit: Duration,
    ) -> Result<(), String> {
        let call = exchange::<()>(&self.pool, address, path, body);
        match tokio::time::timeout(limit, call).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(Failure::Unreachable(e) | Failure::Network(e))) => Err(e.to_string()),
            Err(_elapsed) => Err("i/o timeout".to_owned()),
        }
    }

    /// Sends a snapshot independent of the replication; `None` if there was no response.
    pub(super) async fn send<T: DeserializeOwned>(
        &self,
        address: SocketAddr,
        body: Vec<u8>,
        limit: Duration,
    ) -> Option<T> {
        let call = exchange(&self.pool, address, "/raft/snapshot", body);
        tokio::time::timeout(limit, call).await.ok()?.ok()
    }
}

/// The connection to a server.
#[derive(Debug)]
pub(super) struct Link {
    target: Uuid,
    address: Option<SocketAddr>,
    network: Network,
    entries: Option<Pending>,
    heartbeat: Option<Pending>,
}

/// A request whose response openraft has not got yet.
#[derive(Debug)]
struct Pending {
    sent: SentEntries,
    since: Instant,
    call: JoinHandle<Result<Appended, Failure>>,
}

impl Pending {
    /// Returns whether its response also answers a new request, or the first part of it.
    fn answers(&self, new: &SentEntries) -> bool {
        if self.sent == *new && new.last.is_some() {
            return true;
        }
        self.sent.vote == new.vote
            && self.sent.after == new.after
            && self.sent.last <= new.last
            && self.since.elapsed() < LATE_RESPONSE
    }
}

/// The other server's response to entries.
type Appended = Result<AppendEntriesResponse<Uuid>, RaftError<Uuid>>;

/// Identifies the entries in a request: the leader's vote, the entry before them, and the last one.
#[derive(Clone, Debug, PartialEq)]
struct SentEntries {
    vote: Vote<Uuid>,
    after: Option<LogId<Uuid>>,
    last: Option<LogId<Uuid>>,
}

/// Why there was no response. It can be converted to all of openraft's errors.
#[derive(Debug)]
enum Failure {
    /// Nothing was sent. openraft makes a pause before it tries again.
    Unreachable(AnyError),
    /// The connection failed.
    Network(AnyError),
}

impl<E: std::error::Error> From<Failure> for RPCError<Uuid, BasicNode, E> {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Unreachable(e) => Unreachable::new(&e).into(),
            Failure::Network(e) => NetworkError::new(&e).into(),
        }
    }
}

impl<E: std::error::Error> From<Failure> for StreamingError<TypeConfig, E> {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Unreachable(e) => Unreachable::new(&e).into(),
            Failure::Network(e) => NetworkError::new(&e).into(),
        }
    }
}

impl Link {
    /// Returns the open request of the same kind. A heartbeat between two attempts must not replace the entries.
    fn pending(&mut self, request: &SentEntries) -> &mut Option<Pending> {
        if request.last.is_some() {
            &mut self.entries
        } else {
            &mut self.heartbeat
        }
    }

    /// Sends a request, and returns its response within `limit`. openraft drops this future after about
    /// one heartbeat interval. The request still continues, because aborting it would close the
    /// connection, and the next request would need a new handshake.
    async fn post<T: DeserializeOwned + Send + 'static>(
        &self,
        path: &'static str,
        body: Vec<u8>,
        limit: Duration,
    ) -> Result<T, Failure> {
        ended(self.start(path, body, limit)?.await)
    }

    /// Sends a request, and waits for the response in the background.
    fn start<T: DeserializeOwned + Send + 'static>(
        &self,
        path: &'static str,
        body: Vec<u8>,
        limit: Duration,
    ) -> Result<JoinHandle<Result<T, Failure>>, Failure> {
        let Some(address) = self.address else {
            let problem = format!("server {} has no address", self.target);
            return Err(Failure::Network(AnyError::error(problem)));
        };
        let network = self.network.clone();
        let target = self.target;
        Ok(task::spawn(async move {
            let call = exchange(&network.pool, address, path, body);
            let reply = tokio::time::timeout(limit, call).await;
            let reply = reply.unwrap_or_else(|_elapsed| {
                let problem = format!("{address} did not answer `{path}` within {limit:?}");
                Err(Failure::Network(AnyError::error(problem)))
            });
            if reply.is_ok() {
                network.contacts.record(target);
            }
            reply
        }))
    }

    /// Sends a request whose response is a `Result` of the other server.
    async fn request<Q, A, E>(
        &self,
        path: &'static str,
        question: &Q,
    ) -> Result<A, RPCError<Uuid, BasicNode, E>>
    where
        Q: Serialize,
        A: DeserializeOwned + Send + 'static,
        E: std::error::Error + DeserializeOwned + Send + 'static,
    {
        let answer: Result<A, E> = self.post(path, encode(question), CALL_TIMEOUT).await?;
        answer.map_err(|e| RemoteError::new(self.target, e).into())
    }
}

impl RaftNetwork<TypeConfig> for Link {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<AppendEntriesResponse<Uuid>, RPCError<Uuid, BasicNode, RaftError<Uuid>>> {
        let entries = SentEntries {
            vote: rpc.vote,
            after: rpc.prev_log_id,
            last: rpc.entries.last().map(|entry| entry.log_id),
        };
        // openraft stops waiting after one heartbeat interval, and sends the entries again, with those that were added
        // meanwhile. Entries that take longer (large ones, or on a slow network or machine) would never be accepted,
        // and the leader would lose its lease. Therefore, wait for the first request.
        if !self
            .pending(&entries)
            .as_ref()
            .is_some_and(|pending| pending.answers(&entries))
        {
            let call = self.start("/raft/append", encode(&rpc), CALL_TIMEOUT)?;
            *self.pending(&entries) = Some(Pending {
                sent: entries.clone(),
                since: Instant::now(),
                call,
            });
        }
        let pending = self.pending(&entries).as_mut().expect("it was just set");
        let (last, answer) = (pending.sent.last, ended((&mut pending.call).await));
        *self.pending(&entries) = None;
        match answer? {
            Ok(AppendEntriesResponse::Success) if last != entries.last => {
                Ok(AppendEntriesResponse::PartialSuccess(last))
            }
            answer => answer.map_err(|e| RemoteError::new(self.target, e).into()),
        }
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Uuid>,
        _option: RPCOption,
    ) -> Result<VoteResponse<Uuid>, RPCError<Uuid, BasicNode, RaftError<Uuid>>> {
        self.request("/raft/vote", &rpc).await
    }

    /// Not used, because [`Self::full_snapshot`] sends the whole snapshot.
    async fn install_snapshot(
        &mut self,
        _rpc: InstallSnapshotRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<
        InstallSnapshotResponse<Uuid>,
        RPCError<Uuid, BasicNode, RaftError<Uuid, InstallSnapshotError>>,
    > {
        let problem = AnyError::error("snapshots are sent as a whole, not in chunks");
        Err(NetworkError::new(&problem).into())
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote<Uuid>,
        snapshot: Snapshot<TypeConfig>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Uuid>, StreamingError<TypeConfig, Fatal<Uuid>>> {
        let body = pack(&encode(&(vote, snapshot.meta)), snapshot.snapshot.get_ref());
        let sent = self.post("/raft/snapshot", body, SNAPSHOT_TIMEOUT);
        let answer: Result<SnapshotResponse<Uuid>, Fatal<Uuid>> = tokio::select! {
            closed = cancel => return Err(closed.into()),
            answer = sent => answer?,
        };
        answer.map_err(|e| RemoteError::new(self.target, e).into())
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(RETRY))
    }
}

/// Returns the result of a request in the background.
fn ended<T>(call: Result<Result<T, Failure>, JoinError>) -> Result<T, Failure> {
    call.unwrap_or_else(|e| Err(Failure::Network(AnyError::error(e))))
}

async fn exchange<T: DeserializeOwned>(
    pool: &Pool,
    address: SocketAddr,
    path: &'static str,
    body: Vec<u8>,
) -> Result<T, Failure> {
    let broken = |problem: String| Failure::Network(AnyError::error(problem));
    let request = Request::builder()
        .method(Method::POST)
        .uri(path)
        .body(Bytes::from(body))
        .expect("method and path are constants");
    let response = match pool.call(address, request).await {
        Ok(response) => response,
        Err(e @ RpcError::Connect { .. }) => {
            return Err(Failure::Unreachable(AnyError::new(&e)));
        }
        Err(e) => return Err(Failure::Network(AnyError::new(&e))),
    };
    let status = response.status();
    let body = response
        .into_body()
        .collect()
        .await
        .map_err(|e| broken(e.to_string()))?
        .to_bytes();
    if status != StatusCode::OK {
        let text = String::from_utf8_lossy(&body);
        return Err(broken(format!("{address} answered {status}: {text}")));
    }
    serde_json::from_slice(&body).map_err(|e| broken(e.to_string()))
}

/// Returns the header's length (four bytes, big-endian), the header, and the data.
pub(super) fn pack(header: &[u8], data: &[u8]) -> Vec<u8> {
    let length = u32::try_from(header.len()).expect("a snapshot's header is a few hundred bytes");
    let mut body = Vec::with_capacity(4 + header.len() + data.len());
    body.extend_from_slice(&length.to_be_bytes());
    body.extend_from_slice(header);
    body.extend_from_slice(data);
    body
}

/// Splits a message of [`pack`]; `None` if it is not valid.
pub(super) fn unpack(body: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = body.split_first_chunk::<4>()?;
    let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
    rest.split_at_checked(length)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use axum::Router;
    use axum::routing::post;
    use openraft::{CommittedLeaderId, Entry, EntryPayload};
    use rehearse_jobspec::clock;
    use rehearse_tools::connection::{Kind, Listener, Tls};

    use super::*;
    use crate::rpc::trial::Authority;

    fn entries(last: u64) -> AppendEntriesRequest<TypeConfig> {
        let id = |index| LogId::new(CommittedLeaderId::new(1, Uuid::nil()), index);
        AppendEntriesRequest {
            vote: Vote::new_committed(1, Uuid::nil()),
            prev_log_id: Some(id(last - 1)),
            entries: vec![Entry {
                log_id: id(last),
                payload: EntryPayload::Blank,
            }],
            leader_commit: None,
        }
    }

    #[tokio::test]
    async fn entries_that_take_longer_than_a_heartbeat_are_sent_once() {
        static SENT: AtomicUsize = AtomicUsize::new(0);
        let authority = Authority::new();
        let tls = |name| {
            let settings = authority.settings(name, &["server.global.nomad"]);
            Arc::new(Tls::load(settings).unwrap())
        };
        let any = "127.0.0.1:0".parse().unwrap();
        let slow = Listener::bind(any, Kind::Rpc, Some(tls("server-2"))).await;
        let slow = slow.unwrap();
        let address = slow.address().unwrap();
        let router = Router::new().route(
            "/raft/append",
            post(|| async {
                SENT.fetch_add(1, Ordering::SeqCst);
                clock::sleep(Duration::from_millis(250)).await;
                encode(&Appended::Ok(AppendEntriesResponse::Success))
            }),
        );
        let serving = tokio::spawn(slow.serve(router));
        let mut network = Network {
            pool: Pool::new(Some(tls("server-1"))),
            contacts: Arc::default(),
            moved: Arc::default(),
        };
        let node = BasicNode::new(address);
        let mut link = network.new_client(Uuid::new_v4(), &node).await;
        let beat = Duration::from_millis(100);
        let mut beats = 0;
        loop {
            beats += 1;
            let call = link.append_entries(entries(7), RPCOption::new(beat));
            if let Ok(answer) = tokio::time::timeout(beat, call).await {
                assert!(matches!(answer.unwrap(), AppendEntriesResponse::Success));
                break;
            }
        }
        assert!(beats > 1, "the request was slow");
        assert_eq!(SENT.load(Ordering::SeqCst), 1);
        // Other entries are sent, and the same ones are sent again after a response.
        let call = link.append_entries(entries(8), RPCOption::new(beat));
        assert!(tokio::time::timeout(beat, call).await.is_err());
        let answer = link.append_entries(entries(7), RPCOption::new(beat)).await;
        answer.unwrap();
        assert_eq!(SENT.load(Ordering::SeqCst), 3);
        // While clients write, each attempt has one more entry, and a heartbeat may come between them.
        let mut request = entries(8);
        let call = link.append_entries(request.clone(), RPCOption::new(beat));
        assert!(futures::FutureExt::now_or_never(call).is_none());
        let heartbeat = AppendEntriesRequest {
            entries: Vec::new(),
            ..entries(8)
        };
        let call = link.append_entries(heartbeat, RPCOption::new(beat));
        assert!(futures::FutureExt::now_or_never(call).is_none());
        let first = Some(request.entries[0].log_id);
        request.entries.extend(entries(9).entries);
        let answer = link.append_entries(request, RPCOption::new(beat)).await;
        assert!(matches!(answer, Ok(AppendEntriesResponse::PartialSuccess(last)) if last == first));
        serving.abort();
    }
}
