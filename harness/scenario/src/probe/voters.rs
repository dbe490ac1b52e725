//! Checks which servers vote in Raft, and whether autopilot considers them healthy. Both are necessary: a
//! dead server is still a voter, and autopilot's list may be 2 s behind Raft's.

use std::time::Duration;

use futures::future::join_all;

use super::{Condition, leader};
use crate::directory::Directory;
use crate::grammar::{Arg, Type, Word};
use crate::nomad::types::RaftServer;
use crate::poll::Look;

/// How long one server may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// The syntax in scripts.
pub const WORD: Word<Condition> = Word {
    name: "voters",
    about: "exactly this many servers vote in Raft, autopilot reports each of them as healthy, and each \
            without an active fault knows the leader",
    args: &[Arg::optional(
        "healthy",
        Type::Count,
        "how many; default: all servers without an active fault",
    )],
    takes: &[],
    build: |args| Condition::Voters {
        healthy: args.opt_size("healthy"),
    },
};

/// Checks that exactly `healthy` servers vote, that autopilot considers each of them healthy, and that each
/// reports the leader.
pub async fn look(agents: &Directory, healthy: usize) -> Look<String> {
    let configuration = agents
        .ask(|api| async move { api.raft_configuration().await })
        .await;
    let configuration = match configuration {
        Ok(configuration) => configuration,
        Err(error) => return Look::failed(&error),
    };
    let health = agents
        .ask(|api| async move { api.autopilot_health().await })
        .await;
    let health = match health {
        Ok(health) => health,
        Err(error) => return Look::failed(&error),
    };
    let voters: Vec<_> = configuration
        .servers
        .iter()
        .filter(|peer| peer.voter)
        .collect();
    let is_healthy = |id: &str| {
        let mut servers = health.servers.iter();
        servers.any(|server| server.id == id && server.healthy && server.voter)
    };
    let unhealthy: Vec<_> = voters
        .iter()
        .filter(|peer| !is_healthy(&peer.id))
        .map(|peer| format!("`{}` ({})", peer.node, peer.address))
        .collect();
    if voters.len() == healthy && unhealthy.is_empty() && health.healthy {
        // Autopilot checks the servers every 2 s, so it does not notice if a server was restarted in between.
        // A server that reports a leader has joined the cluster again.
        return match leader::look(agents).await {
            Look::Done(_) => match server_without_vote(agents, &voters).await {
                Some(name) => Look::NotYet(format!("{healthy} voters, but `{name}` does not vote")),
                None => Look::Done(format!("{healthy} voters, all healthy")),
            },
            Look::NotYet(seen) | Look::Silent(seen) => {
                Look::NotYet(format!("{healthy} voters, but {seen}"))
            }
            Look::Never(why) => Look::Never(why),
        };
    }
    let mut seen = format!("{} voters", voters.len());
    if unhealthy.is_empty() {
        let verdict = if health.healthy {
            "healthy"
        } else {
            "unhealthy"
        };
        seen.push_str(&format!(", autopilot {verdict}"));
    } else {
        seen.push_str(&format!(", not healthy: {}", unhealthy.join(", ")));
    }
    Look::NotYet(seen)
}

/// Returns the first of these servers that does not vote. Right after a server was replaced, autopilot still considers
/// the old one healthy, and the new one has no vote yet.
async fn server_without_vote(agents: &Directory, voters: &[&RaftServer]) -> Option<String> {
    let names = join_all(agents.servers().map(|entry| async move {
        let api = entry.api.stale().timeout(ANSWER_WITHIN);
        let own = api.agent_self().await;
        own.map(|own| own.member.name).unwrap_or_default()
    }));
    let votes = |name: &String| name.is_empty() || voters.iter().any(|peer| peer.node == *name);
    names.await.into_iter().find(|name| !votes(name))
}
