//! Checks on which clients a job runs.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Capability;
use serde::Serialize;

use super::evidence::{Grounds, of_running};
use super::look::{answer, done_if};
use super::nodes::is_node_of;
use super::{Condition, Probe};
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::pick::AgentSelector;
use crate::step::{StepContext, fresh};

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "placement",
    about: "on real Nomad, each of these clients runs an allocation of the job",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("on", ArgumentType::Agents, "which clients"),
        ArgumentSyntax::optional(
            "only",
            ArgumentType::Flag,
            "`true`: no other client runs one",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Placement(Placement {
            on: AgentSelector::of(args.word("on")),
            job: args.text("job"),
            only: args.is_on("only"),
        })
    },
};

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Placement {
    on: AgentSelector,
    job: String,
    only: bool,
}

impl fmt::Display for Placement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let only = if self.only { "only " } else { "" };
        write!(f, "`{}` running {only}on {}", self.job, self.on)
    }
}

impl Placement {
    /// Returns its job, if it is about every client of the cluster.
    pub(crate) fn job_on_all_clients(&self, context: &StepContext<'_>) -> Option<&str> {
        let is_all =
            self.on == AgentSelector::All(Role::Client) || context.agents.clients().count() == 1;
        is_all.then_some(&self.job)
    }
}

#[async_trait]
impl Probe for Placement {
    async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        let agents = fresh::with_ended_tasks(context, agents).await;
        let allocations = answer!(agents.job_allocations(&self.job).await);
        let mut nodes = answer!(agents.ask(|api| async move { api.nodes().await }).await);
        nodes.retain(|node| {
            allocations
                .iter()
                .any(|alloc| alloc.is_running() && alloc.node_id == node.id)
        });
        if nodes.is_empty() {
            return PollOutcome::NotYet("it runs nowhere".to_owned());
        }
        let wanted = self.on.names();
        let clients = wanted.iter().filter_map(|name| context.agents.get(name));
        let found = clients
            .filter(|client| nodes.iter().any(|node| is_node_of(node, client)))
            .count();
        let mut names = Vec::from_iter(nodes.iter().map(|node| node.name.as_str()));
        names.sort_unstable();
        done_if(
            found == wanted.len() && (!self.only || found == nodes.len()),
            format!("it runs on {}", quoted(names)),
        )
    }

    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        of_running(context, agents, &self.job).await
    }

    fn jobs(&self) -> Vec<&str> {
        self.on
            .job()
            .into_iter()
            .chain([self.job.as_str()])
            .collect()
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad]
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}
