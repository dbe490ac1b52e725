//! Finds the leader without knowing which servers have a fault.

use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use rehearse_nomad::client::{ApiError, Call, ConnectionFailure};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::{PollOutcome, eventually};

use super::{Agent, Cluster};

/// Allows several elections with split votes.
const WITHIN: Duration = Duration::from_secs(30);
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
const INTERVAL: Duration = Duration::from_millis(50);

pub(super) async fn wait(cluster: &Cluster) -> Result<Agent<'_>, ApiError> {
    let within = cluster.engine().slowness.allowed(WITHIN);
    let found = eventually(within, INTERVAL, "an election", || look(cluster)).await;
    found.map_err(|error| ApiError::Unreachable {
        call: Call {
            method: "GET",
            path: "/v1/status/leader".to_owned(),
            addr: format!("the leader of `{}`", cluster.name()),
        },
        reason: ConnectionFailure::Other(error.to_string()),
    })
}

async fn look(cluster: &Cluster) -> PollOutcome<Agent<'_>> {
    let mut answers = FuturesUnordered::new();
    for server in cluster.servers() {
        if server.info.region.is_none() {
            answers.push(async move { (server, leads(server).await) });
        }
    }
    let mut seen = Vec::new();
    while let Some((server, answer)) = answers.next().await {
        match answer {
            Ok(true) => return PollOutcome::Done(server),
            Ok(false) => seen.push(format!("`{}` does not lead", server.name())),
            Err(error) => seen.push(format!("`{}`: {error}", server.name())),
        }
    }
    seen.sort();
    PollOutcome::NotYet(seen.join("; "))
}

async fn leads(server: Agent<'_>) -> Result<bool, ApiError> {
    let api = server
        .api()
        .timeout(server.cluster.engine().slowness.allowed(ANSWER_WITHIN));
    let agents = AgentDirectory::of(&*server.cluster.inner);
    let reported = api.stale().leader().await?;
    let leader = reported.as_ref().and_then(|address| agents.at(address));
    if leader.is_none_or(|leader| leader.info.name != *server.name()) {
        return Ok(false);
    }
    api.commit_nothing().await?;
    // It may have stepped down, and forwarded the write.
    Ok(api.stale().leader().await? == reported)
}
