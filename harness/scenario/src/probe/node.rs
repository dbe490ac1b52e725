//! Checks the status and the eligibility of certain nodes.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::types::{Eligibility, NodeStatus};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::evidence::{Grounds, first_hand, of_heartbeats};
use super::look::{answer, done_if};
use super::nodes::is_node_of;
use super::{Condition, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::pick::AgentSelector;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "node",
    about: "the servers of real Nomad list the node of each of these clients like this. To count as ready, a client \
            must send a new heartbeat, as for `nodes`",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which clients"),
        ArgumentSyntax::optional(
            "status",
            ArgumentType::Choice(&["ready", "down", "disconnected", "initializing"]),
            "default: `\"ready\"`",
        ),
        ArgumentSyntax::optional(
            "eligible",
            ArgumentType::Flag,
            "whether it takes new work; default: either",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Node(NodeStatusProbe {
            on: AgentSelector::of(args.word("on")),
            status: args
                .opt_text("status")
                .map_or(NodeStatus::Ready, NodeStatus::from),
            eligible: args.opt_flag("eligible"),
        })
    },
};

/// The probe that checks the status and the eligibility of the selected nodes.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct NodeStatusProbe {
    on: AgentSelector,
    status: NodeStatus,
    eligible: Option<bool>,
}

impl fmt::Display for NodeStatusProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let more = match self.eligible {
            Some(true) => " and eligible",
            Some(false) => " and ineligible",
            None => "",
        };
        write!(f, "{} {}{more}", self.on, self.status)
    }
}

#[async_trait]
impl Probe for NodeStatusProbe {
    async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        let mut nodes = answer!(agents.ask(|api| async move { api.nodes().await }).await);
        // A client that has lost its data also has an old node, which is down.
        nodes.sort_by_key(|node| node.status == NodeStatus::Down);
        let (mut is_true, mut seen) = (true, Vec::new());
        for name in self.on.names() {
            let Some(client) = context
                .agents
                .clients()
                .find(|client| client.info.name == *name)
            else {
                return PollOutcome::Silent(format!("`{name}` is not a client of this region"));
            };
            let Some(node) = nodes.iter().find(|node| is_node_of(node, client)) else {
                return PollOutcome::NotYet(format!("`{name}` has no node"));
            };
            let (status, eligibility) = (&node.status, &node.scheduling_eligibility);
            is_true &= *status == self.status
                && self
                    .eligible
                    .is_none_or(|wanted| wanted == (*eligibility == Eligibility::Eligible));
            seen.push(format!("`{name}` is {status} and {eligibility}"));
        }
        done_if(is_true, seen.join(", "))
    }

    async fn evidence(&self, context: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        // The other states are the servers' own decisions.
        if self.status != NodeStatus::Ready {
            return first_hand();
        }
        let clients = self.on.names().iter();
        let clients = clients.filter_map(|name| context.agents.get(name));
        Ok(of_heartbeats(context, clients.collect()).await)
    }

    fn jobs(&self) -> Vec<&str> {
        Vec::from_iter(self.on.job())
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}
