//! Checks which servers vote in Raft, and whether autopilot considers them healthy. Both are necessary: a
//! dead server is still a voter, and autopilot's list may be 2 s behind Raft's.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::client::types::{Member, RaftServer};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::joined_if_any;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, first_hand, of_contacts};
use super::{Condition, CountBound, Probe, counted_or_all, leader};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::{answer, done_if};
use crate::step::StepContext;

/// How long one server may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "voters",
    about: "this many servers vote in Raft, autopilot reports each of them as healthy, and each \
            knows the leader. `at_least` counts the healthy voters without an active fault, and `at_most` all voters",
    args: &[ArgumentSyntax::optional(
        "healthy",
        ArgumentType::ExactCount { from: 0 },
        "how many; default: all servers without an active fault",
    )],
    takes: &[],
    build: |args| {
        Condition::Voters(VotersProbe {
            healthy: CountBound::given(args, "healthy"),
        })
    },
};

/// This many servers vote in Raft, and autopilot considers each of them healthy.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct VotersProbe {
    /// How many; default: all servers without an active fault.
    pub healthy: Option<CountBound>,
}

impl fmt::Display for VotersProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&counted_or_all(self.healthy, "healthy voter"))
    }
}

#[async_trait]
impl Probe for VotersProbe {
    /// Checks that exactly `healthy` servers vote, that autopilot considers each of them healthy, and that each
    /// reports the leader.
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let healthy = self
            .healthy
            .unwrap_or_else(|| agents.servers().count().into());
        let configuration = agents.ask(|api| async move { api.raft_configuration().await });
        let configuration = answer!(configuration.await);
        let health = agents.ask(|api| async move { api.autopilot_health().await });
        let health = answer!(health.await);
        let voters: Vec<_> = configuration
            .servers
            .iter()
            .filter(|peer| peer.voter)
            .collect();
        let mut unhealthy = Vec::new();
        let mut working = 0;
        for peer in &voters {
            let is_healthy = health
                .servers
                .iter()
                .any(|server| server.id == peer.id && server.healthy && server.voter);
            if !is_healthy {
                unhealthy.push(format!("`{}` ({})", peer.node, peer.address));
            } else if agents.at(&peer.address).is_some() {
                working += 1;
            }
        }
        let count = counted(voters.len(), "voter");
        if healthy.exact().is_none() {
            return done_if(
                working >= healthy.lowest() && !healthy.is_exceeded_by(voters.len()),
                format!("{count}, of which {working} healthy and without a fault"),
            );
        }
        if healthy.allows(voters.len()) && unhealthy.is_empty() && health.healthy {
            // Autopilot checks the servers every 2 s, so it does not notice if a server was restarted in between.
            // A server that reports a leader has joined the cluster again.
            return match leader::look(agents).await {
                PollOutcome::Done(_) => match contradiction(agents, &voters).await {
                    Ok(None) => PollOutcome::Done(format!("{count}, all healthy")),
                    Ok(Some(seen)) => PollOutcome::NotYet(format!("{count}, but {seen}")),
                    Err(error) => PollOutcome::Silent(format!("{count}, but {error}")),
                },
                PollOutcome::NotYet(seen) => PollOutcome::NotYet(format!("{count}, but {seen}")),
                PollOutcome::Silent(seen) => PollOutcome::Silent(format!("{count}, but {seen}")),
                PollOutcome::Never(why) => PollOutcome::Never(why),
            };
        }
        PollOutcome::NotYet(match joined_if_any(unhealthy) {
            Some(names) => format!("{count}, not healthy: {names}"),
            None if health.healthy => format!("{count}, autopilot healthy"),
            None => format!("{count}, autopilot unhealthy"),
        })
    }

    /// Returns the last contact of the voters with a fault. One that is cut off still names its leader for a second.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let faulty = agents.left_out();
        let has_bounds = matches!(self.healthy, Some(CountBound::Between { .. }));
        if has_bounds || faulty.servers().next().is_none() {
            return first_hand();
        }
        let configuration = agents.ask(|api| async move { api.raft_configuration().await });
        let peers = configuration.await.map_err(|error| error.to_string())?;
        let voters = peers.servers.iter().filter(|peer| peer.voter);
        let servers = voters.filter_map(|peer| faulty.at(&peer.address));
        Ok(of_contacts(context, servers.collect()).await)
    }

    fn patience(&self) -> Duration {
        super::PATIENCE_WITH_GOSSIP
    }
}

/// Asks the servers themselves, and returns the first answer that contradicts autopilot. It still considers a server
/// healthy that has just been killed, or replaced by one without a vote.
async fn contradiction(
    agents: &AgentDirectory,
    voters: &[&RaftServer],
) -> Result<Option<String>, ApiError> {
    let quick = |entry: &AgentWithApi| entry.api.stale().timeout(ANSWER_WITHIN);
    let answers = join_all(
        agents
            .servers()
            .filter(|entry| !entry.api.is_shared())
            .map(|entry| async move { quick(entry).agent_self().await }),
    );
    for own in answers.await {
        let member = own?.member;
        if !voters.iter().any(|peer| is_same_server(peer, &member)) {
            return Ok(Some(format!("`{}` does not vote", member.name)));
        }
    }
    let faulty = agents.left_out();
    for entry in voters.iter().filter_map(|peer| faulty.at(&peer.address)) {
        let name = &entry.info.name;
        match quick(entry).leader().await {
            Ok(Some(_)) => {}
            Ok(None) => return Ok(Some(format!("`{name}` reports no leader"))),
            // Whether the other servers accept this certificate is for autopilot to say.
            Err(error) if error.certificate_problem().is_some() => {}
            Err(error) => return Ok(Some(format!("`{name}` does not respond ({error})"))),
        }
    }
    Ok(None)
}

/// A server that has lost its data keeps its name, but gets a new ID. With Raft protocol 2, the ID is the address.
fn is_same_server(peer: &RaftServer, member: &Member) -> bool {
    match member.tags.get("id") {
        Some(id) if peer.id != peer.address => peer.id == *id,
        _ => peer.node == member.name,
    }
}
