//! Checks how many allocations of a job run.

use std::fmt;

use async_trait::async_trait;
use rehearse_nomad::client::cause;
use rehearse_nomad::client::types::{AllocStub, ClientStatus, Evaluation, TaskState};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::{joined, tally};
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use serde::Serialize;

use super::evidence::{EvidenceSubject, Grounds, OnStaleEvidence, ProbeEvidence, of_running};
use super::other_job::SAMPLE_COUNT;
use super::{Condition, CountBound, OtherJob, OwnJobProbe, Probe, deployment};
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword};
use crate::probe::look::answer;
use crate::step::StepContext;

pub(super) const WORD: Keyword<Condition> = Keyword {
    name: "allocations",
    about: "this many allocations of a job are running, and should be. `at_most` also counts those that are \
            still stopping, and those of a disconnected client",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the job"),
        ArgumentSyntax::required("running", ArgumentType::ExactCount { from: 0 }, "how many"),
        ArgumentSyntax::optional("nodes", ArgumentType::Count, "on how many different nodes"),
        ArgumentSyntax::optional(
            "per_node",
            ArgumentType::Count,
            "at most how many on one node",
        ),
    ],
    takes: &[],
    build: |args| {
        Condition::Allocations(AllocationsProbe {
            job: args.text("job"),
            running: CountBound::required(args, "running"),
            nodes: args.opt_size("nodes"),
            per_node: args.opt_size("per_node"),
        })
    },
};

/// This many allocations of a job run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct AllocationsProbe {
    pub job: String,
    /// How many.
    pub running: CountBound,
    /// The number of different nodes that they run on.
    pub nodes: Option<usize>,
    /// The highest number of allocations on one node.
    pub per_node: Option<usize>,
}

impl AllocationsProbe {
    fn spread(&self) -> NodeSpread {
        NodeSpread {
            nodes: self.nodes,
            per_node: self.per_node,
        }
    }
}

impl fmt::Display for AllocationsProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.running.counted("allocation");
        write!(f, "{count} of `{}` running{}", self.job, self.spread())
    }
}

/// How the running allocations of a job must be spread over nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub(crate) struct NodeSpread {
    #[serde(skip_serializing_if = "Option::is_none")]
    nodes: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    per_node: Option<usize>,
}

impl NodeSpread {
    /// Returns whether these allocations are spread like this, and a description of them.
    pub(super) fn judge(self, allocations: &[AllocStub]) -> (bool, String) {
        let running = allocations.iter().filter(|alloc| alloc.is_running());
        let by_node = tally(running.map(|alloc| &alloc.node_id));
        let most_on_one_node = by_node.values().copied().max().unwrap_or_default();

        let mut seen = in_words(allocations);
        if self != Self::default() {
            let used = counted(by_node.len(), "node");
            seen.push_str(&format!(", on {used}, at most {most_on_one_node} on one"));
        }
        let is_met = self.nodes.is_none_or(|nodes| nodes == by_node.len())
            && self.per_node.is_none_or(|limit| most_on_one_node <= limit);
        (is_met, seen)
    }
}

/// Continues the description of a probe.
impl fmt::Display for NodeSpread {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(nodes) = self.nodes {
            write!(f, " on {}", counted(nodes, "node"))?;
        }
        match self.per_node {
            Some(limit) => write!(f, ", at most {limit} on one"),
            None => Ok(()),
        }
    }
}

#[async_trait]
impl Probe for AllocationsProbe {
    /// Checks that `running` allocations run and should run. If given, they must be on exactly `nodes`
    /// nodes, with at most `per_node` on each.
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let job = self.job.as_str();
        let allocations = answer!(agents.job_allocations(job).await);
        let (is_spread, mut seen) = self.spread().judge(&allocations);
        let running = allocations
            .iter()
            .filter(|alloc| alloc.is_running())
            .count();
        let has_count = match self.running {
            CountBound::Exactly(count) => running == count,
            bound @ CountBound::Between { .. } => {
                let copies = allocations.iter().filter(|alloc| may_run(alloc)).count();
                if copies > running {
                    seen.push_str(&format!("; the tasks of {copies} have not ended"));
                }
                running >= bound.lowest() && !bound.is_exceeded_by(copies)
            }
        };
        if has_count && is_spread {
            return PollOutcome::Done(seen);
        }
        if let Some(why) = deployment::waits_for_promotion(agents, job).await {
            seen.push_str(&format!("; {why}"));
        }
        PollOutcome::NotYet(seen)
    }

    /// An allocation that is told to stop does not count as running, although its tasks may take a while to exit.
    async fn evidence(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        let job = self.job.as_str();
        let mut evidence = of_running(context, agents, job).await?;
        if let CountBound::Between {
            at_most: Some(_), ..
        } = self.running
        {
            evidence.extend(of_lost_copies(context, agents, job).await?);
        }
        if self.running.exact() == Some(0) {
            let all = crate::step::fresh::with_ended_tasks(context, agents)
                .await
                .job_allocations(job)
                .await
                .map_err(|error| error.to_string())?;
            if let Some(alloc) = all
                .iter()
                .find(|alloc| has_running_task(alloc) && alloc.is_told_to_stop())
            {
                evidence.push(ProbeEvidence {
                    about: EvidenceSubject::Job(job.to_owned()),
                    time: None,
                    doubt: format!("`{}` is still stopping", alloc.name),
                    if_old: OnStaleEvidence::WaitUnlessThroughout,
                });
            }
        }
        Ok(evidence)
    }

    fn for_other_jobs(&self, others: &[OtherJob<'_>]) -> Option<Vec<Condition>> {
        let for_job = |other: &OtherJob<'_>| {
            Condition::OwnJob(OwnJobProbe {
                spread: self.spread(),
                ..other.running.clone()
            })
        };
        (self.running == SAMPLE_COUNT).then(|| others.iter().map(for_job).collect())
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

/// Returns whether a task of an allocation runs, whether it should or not.
fn has_running_task(alloc: &AllocStub) -> bool {
    // Nomad calls an allocation pending while its task waits for its `shutdown_delay`.
    let has_not_ended = |task: &TaskState| {
        let mut kinds = task.events.iter().map(|event| event.event_type.as_str());
        kinds.rfind(|kind| ["Started", "Terminated", "Killed"].contains(kind)) == Some("Started")
    };
    match alloc.client_status {
        ClientStatus::Running => true,
        ClientStatus::Pending => alloc.task_states.values().any(has_not_ended),
        _ => false,
    }
}

/// A disconnected client keeps its tasks.
fn may_run(alloc: &AllocStub) -> bool {
    has_running_task(alloc) || alloc.client_status == ClientStatus::Unknown
}

/// Returns the allocations that the servers have given up, on clients that are cut off and may still run them.
async fn of_lost_copies(context: &StepContext<'_>, agents: &AgentDirectory, job: &str) -> Grounds {
    let cut_off = context.ledger.agents_with(Fault::is_of_network);
    let all = agents.job_allocations(job).await;
    let mut evidence = Vec::new();
    for alloc in all.map_err(|error| error.to_string())? {
        let client = AgentName(alloc.node_name);
        if alloc.client_status == ClientStatus::Lost && cut_off.contains(&client) {
            evidence.push(ProbeEvidence {
                doubt: format!(
                    "`{client}` may still run `{}`, which only `client_tasks` can see",
                    alloc.name
                ),
                about: EvidenceSubject::Agent(client),
                time: None,
                if_old: OnStaleEvidence::CannotAsk,
            });
        }
    }
    Ok(evidence)
}

/// Returns how many allocations are in each state.
pub fn in_words(allocations: &[AllocStub]) -> String {
    if allocations.is_empty() {
        return "no allocation".to_owned();
    }
    let states = allocations
        .iter()
        .map(|alloc| (alloc.client_status.as_str(), alloc.desired_status.as_str()));
    let counts = tally(states).into_iter();
    joined(counts.map(|((client, desired), count)| format!("{count} {client} (wanted: {desired})")))
}

/// Returns what an evaluation says beside its status.
pub(crate) fn evaluation_details(eval: &Evaluation) -> Vec<String> {
    let mut parts = vec![eval.status_description.clone()];
    for (group, metrics) in &eval.failed_tg_allocs {
        let why = cause::of_placement(metrics);
        parts.push(format!("failed to place {group}: {why}"));
    }
    parts.retain(|part| !part.is_empty());
    parts
}
