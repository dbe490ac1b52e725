//! Checks how many nodes are completely drained.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::Query;
use rehearse_nomad::client::types::{ClientStatus, DesiredStatus, Eligibility};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::poll::PollOutcome;
use serde::{Deserialize, Serialize};

use super::evidence::{Grounds, first_hand};
use super::{Condition, CountBound, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::{answer, done_if};
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "drained",
    about: "this many nodes are drained: they get no new work, and their tasks have ended, except those of \
            system jobs that may stay",
    args: &[ArgumentSyntax::required(
        "nodes",
        ArgumentType::ExactCount { from: 0 },
        "how many",
    )],
    takes: &[],
    build: |args| {
        Condition::Drained(DrainedProbe {
            nodes: CountBound::required(args, "nodes"),
        })
    },
};

/// This many nodes are completely drained.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DrainedProbe {
    /// How many.
    pub nodes: CountBound,
}

impl fmt::Display for DrainedProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} drained", self.nodes.counted("node"))
    }
}

#[async_trait]
impl Probe for DrainedProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        look_at(agents, None, self.nodes).await
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }
}

/// An allocation in a list, with the type of its job.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Placed {
    #[serde(rename = "NodeID")]
    node_id: String,
    job_type: String,
    desired_status: DesiredStatus,
    client_status: ClientStatus,
    desired_transition: serde_json::Value,
}

impl Placed {
    /// Returns whether a drain has yet to end it.
    fn is_left(&self) -> bool {
        // A drain ends when it has marked them, and the scheduler stops them a moment later.
        let may_stay = self.job_type == "system"
            && self.desired_status == DesiredStatus::Run
            && self.desired_transition["Migrate"] != true;
        !may_stay && self.client_status.is_active()
    }
}

/// Checks that `wanted` nodes are ineligible, no longer draining, and empty. Nomad ends a drain when it has
/// asked the last task to stop, and an ineligible node may never have been drained. With a `name`, only that node
/// counts.
pub async fn look_at(
    agents: &AgentDirectory,
    name: Option<&str>,
    wanted: CountBound,
) -> PollOutcome<String> {
    let answers = agents.ask(|api| async move {
        let nodes = api.nodes().await?;
        let query = Query::default().param("namespace", "*");
        let placed = api
            .get::<Option<Vec<Placed>>>("allocations", &query)
            .await?;
        Ok((nodes, placed.value.unwrap_or_default()))
    });
    let (nodes, placed) = answer!(answers.await);
    let (mut drained, mut words) = (0, Vec::new());
    for node in nodes
        .iter()
        .filter(|node| name.is_none_or(|name| node.name == name))
    {
        let on_node = placed.iter().filter(|alloc| alloc.node_id == node.id);
        let left = on_node.filter(|alloc| alloc.is_left()).count();
        let state = if node.drain {
            "draining".to_owned()
        } else if node.scheduling_eligibility != Eligibility::Ineligible {
            node.scheduling_eligibility.to_string()
        } else if left > 0 {
            format!("ineligible, but still runs {}", counted(left, "allocation"))
        } else {
            drained += 1;
            "drained".to_owned()
        };
        words.push(format!("`{}` {state}", node.name));
    }
    done_if(wanted.allows(drained), words.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_system_job_that_the_drain_has_marked_does_not_stay() {
        for is_marked in [false, true] {
            let placed = Placed {
                job_type: "system".to_owned(),
                desired_status: DesiredStatus::Run,
                client_status: ClientStatus::Running,
                desired_transition: serde_json::json!({ "Migrate": is_marked }),
                ..Placed::default()
            };
            assert_eq!(placed.is_left(), is_marked);
        }
    }
}
