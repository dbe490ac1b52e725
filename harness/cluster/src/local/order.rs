//! Starts the agents of a cluster in the right order.

use std::net::SocketAddr;
use std::time::Duration;

use futures::future::{BoxFuture, Shared, ready, try_join_all};
use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _, stream};
use rehearse_nomad::client::Exchange;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Target as _;
use semver::Version;
use serde_json::Value;

use super::{AgentRecord, LocalCluster, UpError};

/// How many clients start at the same time. More would take processor time from the servers, so that
/// they lose their leader repeatedly.
const CLIENTS_AT_ONCE: usize = 8;
/// How long to wait for the servers or a client before continuing. If it takes longer, the check for
/// readiness reports it.
const WITHIN: Duration = Duration::from_secs(60);
/// How often this is checked.
const LOOK_AGAIN: Duration = Duration::from_millis(10);

/// From this version on, the leader signs an identity for each node that registers. Without a root key it refuses the
/// node, whose client then waits 15 to 30 s.
const SIGNS_NODES_SINCE: Version = Version::new(1, 11, 0);

/// Completes when an agent may run. Docker takes a second to start its container, which can pass during the election if
/// the agent is held back.
pub(super) type Turn<'a> = Shared<BoxFuture<'a, ()>>;

/// Starts agents, and returns the results of `start` in the order of the agents, servers first. Clients wait until the
/// servers can accept them. If there are many, they start a few at a time.
pub(super) async fn start_all<'a, F>(
    cluster: &'a LocalCluster,
    agents: impl Iterator<Item = &'a AgentRecord>,
    start: impl Fn(&'a AgentRecord, Turn<'a>) -> F,
) -> Result<Vec<u16>, UpError>
where
    F: Future<Output = Result<u16, UpError>>,
{
    let (servers, clients): (Vec<_>, Vec<_>) =
        agents.partition(|agent| agent.plan.role == Role::Server);
    let are_many = clients.len() > CLIENTS_AT_ONCE;
    let record = &cluster.record;
    let need_key = !record.engine.simulated && record.version >= SIGNS_NODES_SINCE;
    let at_once = |agent| start(agent, ready(()).boxed().shared());
    if clients.is_empty() || !(are_many || need_key) {
        return try_join_all(servers.into_iter().chain(clients).map(at_once)).await;
    }
    let first = servers.first().copied();
    let mut ports = try_join_all(servers.into_iter().map(at_once)).await?;
    let accept_clients = async move {
        let asked = async {
            match first {
                Some(server) if need_key => wait_for_root_key(cluster, server).await,
                Some(server) => wait_for_leader(cluster, server).await,
                None => {}
            }
        };
        tokio::select! {
            () = asked => {}
            () = cluster.is_up_by_logs(false) => {}
        }
    };
    let turn = accept_clients.boxed().shared();
    let starts = clients.into_iter().map(|client| async {
        let port = start(client, turn.clone()).await?;
        if are_many {
            wait_for_port(cluster.reach.agent_address(client, port)?).await;
        }
        Ok::<_, UpError>(port)
    });
    let starts = stream::iter(Vec::from_iter(starts)).buffered(CLIENTS_AT_ONCE);
    ports.extend(starts.try_collect::<Vec<_>>().await?);
    Ok(ports)
}

async fn wait_for_leader(cluster: &LocalCluster, server: &AgentRecord) {
    let api = cluster.api(&server.plan.name).stale();
    let waited = eventually(WITHIN, LOOK_AGAIN, "a leader", || async {
        match api.leader().await {
            Ok(Some(_)) => PollOutcome::Done(()),
            Ok(None) => PollOutcome::NotYet("no leader".to_owned()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    });
    drop(waited.await);
}

/// Waits until a server lists the public part of a root key, which needs no token.
async fn wait_for_root_key(cluster: &LocalCluster, server: &AgentRecord) {
    let api = cluster.api(&server.plan.name);
    let request = Exchange::at_root("GET", "/.well-known/jwks.json?stale");
    let waited = eventually(WITHIN, LOOK_AGAIN, "a root key", || async {
        let body = match api.exchange(&request).await {
            Ok(answer) => answer.body,
            Err(error) => return PollOutcome::NotYet(error.to_string()),
        };
        let listed: Value = serde_json::from_slice(&body).unwrap_or_default();
        match listed["keys"].get(0) {
            Some(_) => PollOutcome::Done(()),
            None => PollOutcome::NotYet("no key".to_owned()),
        }
    });
    drop(waited.await);
}

async fn wait_for_port(address: SocketAddr) {
    let waited = eventually(WITHIN, LOOK_AGAIN, "a client that listens", || async {
        match tokio::net::TcpStream::connect(address).await {
            Ok(_) => PollOutcome::Done(()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    });
    drop(waited.await);
}
