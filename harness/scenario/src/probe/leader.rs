//! Finds the leader by asking each server. With `?stale`, a server answers at once without asking another one,
//! even if there is no leader.

use std::time::Duration;

use futures::future::join_all;

use super::Condition;
use crate::directory::Directory;
use crate::grammar::Word;
use crate::poll::Look;
use crate::spec::AgentName;

/// The syntax in scripts.
pub const WORD: Word<Condition> = Word {
    name: "leader",
    about: "all servers without an active fault agree on a leader, which is one of them",
    args: &[],
    takes: &[],
    build: |_| Condition::Leader,
};

/// How long one server may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// Like [`look`], but returns a description of the leader.
pub(super) async fn look_and_describe(agents: &Directory) -> Look<String> {
    match look(agents).await {
        Look::Done(name) => Look::Done(format!("`{name}` is the leader")),
        Look::NotYet(seen) => Look::NotYet(seen),
        Look::Silent(seen) => Look::Silent(seen),
        Look::Never(seen) => Look::Never(seen),
    }
}

/// Checks that all servers report the same leader, and that it is one of them.
pub async fn look(agents: &Directory) -> Look<AgentName> {
    let opinions = join_all(agents.servers().map(|entry| async move {
        let api = entry.api.stale().timeout(ANSWER_WITHIN);
        (&entry.info.name, api.leader().await)
    }))
    .await;
    let mut reported = Vec::new();
    let mut seen = Vec::new();
    for (name, opinion) in &opinions {
        match opinion {
            Ok(Some(address)) => {
                let leader = agents.at(address).map(|entry| &entry.info.name);
                seen.push(match leader {
                    Some(leader) => format!("`{name}` reports `{leader}` as leader"),
                    None => format!("`{name}` reports {address} as leader, which should be down"),
                });
                reported.push(leader);
            }
            Ok(None) => {
                seen.push(format!("`{name}` reports no leader"));
                reported.push(None);
            }
            Err(error) => {
                seen.push(format!("`{name}` does not report a leader ({error})"));
                reported.push(None);
            }
        }
    }
    match reported.first() {
        Some(Some(leader)) if reported.iter().all(|other| *other == Some(*leader)) => {
            Look::Done((*leader).clone())
        }
        Some(_) if opinions.iter().all(|(_, opinion)| opinion.is_err()) => {
            Look::Silent(seen.join(", "))
        }
        Some(_) => Look::NotYet(seen.join(", ")),
        None => Look::Never("there is no server to ask".to_owned()),
    }
}
