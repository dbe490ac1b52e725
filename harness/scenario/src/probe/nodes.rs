//! Checks how many nodes can get new allocations.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use rehearse_nomad::client::types::{Eligibility, NodeStatus, NodeStub};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::joined_if_any;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::evidence::{Grounds, of_heartbeats};
use super::{Condition, CountBound, Probe, counted_or_all};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "nodes",
    about: "this many nodes are ready and eligible for work. After a fault, a restart or a restore, each of their \
            clients must also send a heartbeat. It may come up to 50 s later than `within` or \
            `throughout`, because a client sends one only every 10 to 20 s",
    args: &[ArgumentSyntax::optional(
        "ready",
        ArgumentType::ExactCount { from: 0 },
        "how many; default: all clients without an active fault",
    )],
    takes: &[],
    build: |args| {
        Condition::Nodes(NodesProbe {
            ready: CountBound::given(args, "ready"),
        })
    },
};

/// This many nodes are ready and eligible.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct NodesProbe {
    /// How many; default: all clients without an active fault.
    pub ready: Option<CountBound>,
}

impl fmt::Display for NodesProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} ready and eligible",
            counted_or_all(self.ready, "node")
        )
    }
}

#[async_trait]
impl Probe for NodesProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        check(agents, |nodes| {
            let ready = nodes.iter().filter(|node| is_ready(node)).count();
            match self.ready {
                Some(wanted) => wanted.allows(ready),
                // Checks that the nodes of exactly these clients are ready and eligible. Their number alone could be right because one
                // of them is down, while the servers have not noticed yet that another client is.
                None => {
                    ready == agents.clients().count()
                        && agents
                            .clients()
                            .all(|client| is_ready_or_unknown(nodes, client))
                }
            }
        })
        .await
    }

    /// Returns the heartbeats of the clients whose nodes the servers list as ready and eligible.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let nodes = agents.ask(|api| async move { api.nodes().await }).await;
        let mut nodes = nodes.map_err(|error| error.to_string())?;
        nodes.retain(is_ready);
        let counts = |client: &&AgentWithApi| nodes.iter().any(|node| is_node_of(node, client));
        let faulty = agents.left_out();
        let clients = agents.clients().chain(faulty.clients()).filter(counts);
        Ok(of_heartbeats(context, clients.collect()).await)
    }

    fn patience(&self) -> Duration {
        super::PATIENCE_WITH_CLIENTS
    }
}

/// Returns whether a client has a ready node, or no node at all.
fn is_ready_or_unknown(nodes: &[NodeStub], client: &AgentWithApi) -> bool {
    let mut own = nodes
        .iter()
        .filter(|node| is_node_of(node, client))
        .peekable();
    own.peek().is_none() || own.any(is_ready)
}

fn is_ready(node: &NodeStub) -> bool {
    node.status == NodeStatus::Ready && node.scheduling_eligibility == Eligibility::Eligible
}

/// On AWS, a node is named after its machine, so only the address is the same.
pub(super) fn is_node_of(node: &NodeStub, client: &AgentWithApi) -> bool {
    node.name == client.info.name.as_str() || node.address == client.info.address.to_string()
}

async fn check(
    agents: &AgentDirectory,
    is_expected: impl Fn(&[NodeStub]) -> bool,
) -> PollOutcome<String> {
    let nodes = answer!(agents.ask(|api| async move { api.nodes().await }).await);
    if is_expected(&nodes) {
        let ready = nodes.iter().filter(|node| is_ready(node)).count();
        return PollOutcome::Done(format!("{} ready", counted(ready, "node")));
    }
    let words = nodes.iter().map(|node| {
        format!(
            "`{}` {} {}",
            node.name, node.status, node.scheduling_eligibility
        )
    });
    PollOutcome::NotYet(joined_if_any(words).unwrap_or("no node has registered".to_owned()))
}
