//! A task's output has no timestamps. Its length at the last change of its job or client tells old lines from new ones.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use rehearse_job::JobName;
use rehearse_nomad::client::types::{AllocStub, TaskStatus};
use rehearse_nomad::client::{Api, Stream};
use rehearse_nomad::spec::AgentName;

use super::{Step, StepContext};
use crate::probe::{Condition, TaskOutputProbe};

const RESPONSE_WITHIN: Duration = Duration::from_secs(2);

/// By allocation, task, and whether it is standard error; `None` if it could not be read.
type Lengths = BTreeMap<(String, String, bool), Option<u64>>;

/// How far a job's tasks had written when a step was about to change the job, or a client.
#[derive(Clone)]
pub(crate) struct OutputMark {
    pub at: Instant,
    /// The client, if it is only about the tasks there.
    client: Option<AgentName>,
    /// `None` if the servers did not list the allocations. Tasks that had not started are missing.
    lengths: Option<Lengths>,
}

impl OutputMark {
    /// Returns the newest of a job's marks that is about an allocation.
    pub(crate) fn last_of<'m>(marks: &'m [Self], alloc: &AllocStub) -> Option<&'m Self> {
        marks
            .iter()
            .rfind(|mark| is_on(alloc, mark.client.as_ref()))
    }

    /// Returns how much a task had written, if that is known.
    pub(crate) fn length(&self, alloc: &str, task: &str, stream: Stream) -> Option<u64> {
        let key = (alloc.to_owned(), task.to_owned(), stream == Stream::Stderr);
        self.lengths.as_ref()?.get(&key).copied().unwrap_or(Some(0))
    }

    /// Returns whether some output of an allocation could not be read.
    pub(crate) fn has_missed(&self, alloc: &AllocStub) -> bool {
        self.lengths.as_ref().is_none_or(|lengths| {
            let mut all = lengths.iter();
            all.any(|((id, ..), length)| *id == alloc.id && length.is_none())
        })
    }
}

fn is_on(alloc: &AllocStub, client: Option<&AgentName>) -> bool {
    client.is_none_or(|client| client.as_str() == alloc.node_name)
}

impl StepContext<'_> {
    /// Chooses the jobs that get marks: those whose output one of these steps searches.
    pub(crate) fn watch_outputs_for(&self, steps: &[&Step]) {
        for step in steps {
            if let Some(Condition::TaskOutput(TaskOutputProbe { job, .. })) = step.awaited() {
                self.lock().searched_outputs.insert(job.clone());
            }
        }
    }

    /// Returns a job's marks, the oldest first.
    pub(crate) fn output_marks(&self, job: &str) -> Vec<OutputMark> {
        let name = self.job_name(job);
        let marks = self.lock().output_marks.get(&name).cloned();
        marks.unwrap_or_default()
    }

    /// Marks the output of a job that is about to change.
    pub(super) async fn mark_output(&self, job: &str) {
        let name = self.job_name(job);
        let spellings = [job.to_owned(), format!("{job}@{}", name.namespace)].into();
        if !self.lock().searched_outputs.is_disjoint(&spellings) {
            self.add_mark(name, None).await;
        }
    }

    /// Marks the output of the tasks on an agent that is about to change.
    pub(super) async fn mark_outputs_on(&self, agent: &AgentName) {
        if !self.target.runs_tasks(agent) {
            return;
        }
        let searched = self.lock().searched_outputs.clone();
        for job in searched {
            if let Ok(name) = self.find_job(&job) {
                self.add_mark(name, Some(agent.clone())).await;
            }
        }
    }

    async fn add_mark(&self, job: JobName, client: Option<AgentName>) {
        let at = Instant::now();
        let lengths = self.read_lengths(&job, client.as_ref()).await;
        let mark = OutputMark {
            at,
            client,
            lengths,
        };
        self.lock().output_marks.entry(job).or_default().push(mark);
    }

    async fn read_lengths(&self, job: &JobName, client: Option<&AgentName>) -> Option<Lengths> {
        // A fault is recorded before it is injected, so servers that have one may still answer.
        let mut agents = self.untouched();
        if agents.servers().next().is_none() {
            agents = self.agents.clone();
        }
        let agents = agents.in_namespace(&job.namespace);
        let mut allocations = agents.job_allocations(&job.id).await.ok()?;
        allocations.retain(|alloc| is_on(alloc, client));

        let mut lengths = Lengths::new();
        for alloc in &allocations {
            for (task, state) in &alloc.task_states {
                let mut events = state.events.iter();
                if state.state == TaskStatus::Pending
                    && events.all(|event| event.event_type != "Started")
                {
                    continue;
                }
                for stream in [Stream::Stdout, Stream::Stderr] {
                    let read = |api: Api| async move {
                        api.timeout(self.allowed(RESPONSE_WITHIN))
                            .task_output_length(&alloc.id, task, stream)
                            .await
                    };
                    let length = agents.ask(read).await.ok();
                    let key = (alloc.id.clone(), task.clone(), stream == Stream::Stderr);
                    lengths.insert(key, length);
                }
            }
        }
        Some(lengths)
    }
}
