//! Checks that no server reports a leader.

use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;

use super::{Condition, leader};
use crate::grammar::Keyword;

/// The syntax in scripts.
pub const WORD: Keyword<Condition> = Keyword::plain(
    "no_leader",
    "no server without an active fault reports a leader",
    |_| Condition::NoLeader,
);

/// Checks that all servers answer and none knows a leader. A server that does not answer proves nothing.
pub async fn look(agents: &AgentDirectory) -> PollOutcome<String> {
    let opinions = leader::opinions(agents).await;
    if opinions.is_empty() {
        return PollOutcome::Never("there is no server to ask".to_owned());
    }
    let mut others = Vec::new();
    for (name, opinion) in &opinions {
        match opinion {
            Ok(None) => {}
            Ok(Some(address)) => others.push(leader::in_words(agents, name, address)),
            Err(error) => others.push(format!("`{name}` does not respond ({error})")),
        }
    }
    if others.is_empty() {
        PollOutcome::Done("no server reports a leader".to_owned())
    } else if opinions
        .iter()
        .any(|(_, opinion)| matches!(opinion, Ok(Some(_))))
    {
        PollOutcome::NotYet(others.join(", "))
    } else {
        PollOutcome::Silent(others.join(", "))
    }
}
