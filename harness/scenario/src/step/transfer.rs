//! Transfers the leadership to another server, as an operator does before maintenance.

use std::fmt;

use serde::Serialize;

use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "transfer_leadership",
    topic: Topic::Servers,
    about: "makes another server the leader without waiting for an election timeout; needs Nomad 1.7 or later",
    args: &[ArgumentSyntax::required(
        "to",
        ArgumentType::Agents,
        "the new leader",
    )],
    example: r#"transfer_leadership {
  to = follower
}"#,
    build: |statement| {
        Step::TransferLeadership(TransferLeadership {
            to: AgentSelector::of(statement.args.word("to")),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `transfer_leadership`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct TransferLeadership {
    pub to: AgentSelector,
}

impl fmt::Display for TransferLeadership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "transfer leadership to {}", self.to)
    }
}

impl Action for TransferLeadership {
    const DISTURBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let to = &self.to;
        let picked = context.pick(to).await?;
        let chosen = picked.first().and_then(|name| context.agents.get(name));
        let Some(entry) = chosen else {
            return Err(StepError::Inconclusive {
                why: format!("{to} matches no server"),
            });
        };
        let name = &entry.info.name;
        let what = format!("transferring leadership to `{name}`");
        // Repeating this is harmless, because a transfer to the current leader changes nothing.
        let peer = write(context, &what, Resend::Always, |api| async move {
            let peers = api.raft_configuration().await?.servers;
            let chosen_peer = peers.into_iter().find(|peer| {
                let agent = context.agents.at(&peer.address);
                agent.is_some_and(|agent| agent.info.name == *name)
            });
            let Some(peer) = chosen_peer else {
                return Ok(None);
            };
            api.transfer_leadership(&peer.id).await?;
            Ok(Some(peer.id))
        })
        .await?;
        context.disturb_servers();
        match peer {
            Some(_) => Ok(format!("transferred to `{name}`")),
            None => {
                Err(StepFailureKind::GivenUp
                    .error(format!("`{name}` is not in Raft's configuration")))
            }
        }
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.to)
    }
}
