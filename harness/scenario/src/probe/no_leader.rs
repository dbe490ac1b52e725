//! Checks that no server reports a leader.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;

use super::evidence::{Grounds, first_hand};
use super::{Condition, Probe, leader};
use crate::grammar::Keyword;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword::plain(
    "no_leader",
    "no server without an active fault reports a leader",
    |_| Condition::NoLeader,
);

/// No server that should run knows a leader.
pub(super) struct NoLeaderProbe;

impl fmt::Display for NoLeaderProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("no leader on any running server")
    }
}

#[async_trait]
impl Probe for NoLeaderProbe {
    /// Checks that all servers answer and none knows a leader. A server that does not answer proves nothing.
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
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

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }
}
