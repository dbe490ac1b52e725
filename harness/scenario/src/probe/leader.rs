//! Finds the leader by asking each server. With `?stale`, a server answers at once without asking another one,
//! even if there is no leader.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;

use super::evidence::{Grounds, first_hand};
use super::{Condition, Probe};
use crate::grammar::Keyword;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword::plain(
    "leader",
    "all servers without an active fault agree on a leader, which is one of them. If they are not a \
            majority, it must also commit a write that changes nothing",
    |_| Condition::Leader,
);

/// How long one server may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// All servers that should run report the same leader, which is one of them.
pub(super) struct LeaderProbe;

impl fmt::Display for LeaderProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("one leader on all running servers")
    }
}

#[async_trait]
impl Probe for LeaderProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        match look(agents).await {
            PollOutcome::Done(name) => match prove_majority(agents, &name).await {
                Ok(()) => PollOutcome::Done(format!("`{name}` is the leader")),
                Err(error) => PollOutcome::NotYet(format!(
                    "`{name}` reports itself as leader, but cannot write: {error}"
                )),
            },
            PollOutcome::NotYet(seen) => PollOutcome::NotYet(seen),
            PollOutcome::Silent(seen) => PollOutcome::Silent(seen),
            PollOutcome::Never(seen) => PollOutcome::Never(seen),
        }
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }
}

/// A leader that has lost its majority still reports itself for up to a second. So if most servers have a fault, it has
/// to commit something.
async fn prove_majority(agents: &AgentDirectory, leader: &AgentName) -> Result<(), ApiError> {
    let is_majority = agents.servers().count() > agents.left_out().servers().count();
    let Some(AgentWithApi { api, .. }) = agents.get(leader).filter(|_| !is_majority) else {
        return Ok(());
    };
    api.commit_nothing().await
}

/// Asks each server for the address of the leader.
pub(super) async fn opinions(
    agents: &AgentDirectory,
) -> Vec<(&AgentName, Result<Option<String>, ApiError>)> {
    join_all(agents.servers().map(|entry| async move {
        let api = entry.api.stale().timeout(ANSWER_WITHIN);
        (&entry.info.name, api.leader().await)
    }))
    .await
}

/// Says that a server reports the leader at this address.
pub(super) fn in_words(agents: &AgentDirectory, server: &AgentName, address: &str) -> String {
    match agents.at(address) {
        Some(leader) => format!("`{server}` reports `{}` as leader", leader.info.name),
        None => format!("`{server}` reports {address} as leader, which should be down"),
    }
}

/// Checks that all servers report the same leader, and that it is one of them.
pub(crate) async fn look(agents: &AgentDirectory) -> PollOutcome<AgentName> {
    let opinions = opinions(agents).await;
    let mut reported = Vec::new();
    let mut seen = Vec::new();
    for (name, opinion) in &opinions {
        match opinion {
            Ok(Some(address)) => {
                seen.push(in_words(agents, name, address));
                reported.push(agents.at(address).map(|entry| &entry.info.name));
            }
            Ok(None) => {
                seen.push(format!("`{name}` reports no leader"));
                reported.push(None);
            }
            Err(error) => {
                seen.push(format!("`{name}` does not report a leader ({error})"));
            }
        }
    }
    let agreed = reported.first().copied().flatten();
    let agreed = agreed.filter(|leader| reported.iter().all(|other| *other == Some(*leader)));
    match agreed {
        _ if opinions.is_empty() => PollOutcome::Never("there is no server to ask".to_owned()),
        Some(leader) if reported.len() == opinions.len() => PollOutcome::Done(leader.clone()),
        None if !reported.is_empty() => PollOutcome::NotYet(seen.join(", ")),
        // Only missing answers speak against it.
        _ => PollOutcome::Silent(seen.join(", ")),
    }
}
