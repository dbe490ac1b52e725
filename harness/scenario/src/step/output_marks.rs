//! A task's output has no timestamps. Its length at the job's last change tells old lines from new ones.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use rehearse_nomad::client::{Api, Stream};

use super::{Step, StepContext};
use crate::probe::Condition;

const RESPONSE_WITHIN: Duration = Duration::from_secs(2);

/// How far a job's tasks had written when a step was about to change it.
#[derive(Clone)]
pub(crate) struct OutputMark {
    pub at: Instant,
    /// Whether the step gave the tasks a new configuration, about which older output says nothing.
    pub is_new_configuration: bool,
    /// By allocation, task, and whether it is standard error. What could not be read is missing.
    lengths: BTreeMap<(String, String, bool), usize>,
}

impl OutputMark {
    pub(crate) fn length(&self, alloc: &str, task: &str, stream: Stream) -> Option<usize> {
        self.lengths
            .get(&(alloc.to_owned(), task.to_owned(), stream == Stream::Stderr))
            .copied()
    }
}

impl StepContext<'_> {
    /// Chooses the jobs that get marks: those whose output one of these steps searches.
    pub(crate) fn watch_outputs_for(&self, steps: &[&Step]) {
        for step in steps {
            if let Step::Expect {
                that: Condition::TaskOutput { job, .. },
                ..
            } = step
            {
                self.lock().searched_outputs.insert(job.clone());
            }
        }
    }

    pub(crate) fn output_mark(&self, job: &str) -> Option<OutputMark> {
        self.lock().output_marks.get(&self.job_name(job)).cloned()
    }

    pub(super) async fn mark_output(&self, job: &str, is_new_configuration: bool) {
        let name = self.job_name(job);
        let spellings = [job.to_owned(), format!("{job}@{}", name.namespace)].into();
        if self.lock().searched_outputs.is_disjoint(&spellings) {
            return;
        }
        let (agents, at, mut lengths) = (self.untouched(), Instant::now(), BTreeMap::new());
        for alloc in &agents.job_allocations(job).await.unwrap_or_default() {
            for task in alloc.task_states.keys() {
                for stream in [Stream::Stdout, Stream::Stderr] {
                    let read = |api: Api| async move {
                        api.timeout(RESPONSE_WITHIN)
                            .task_output(&alloc.id, task, stream)
                            .await
                    };
                    if let Ok(output) = agents.ask(read).await {
                        lengths.insert(
                            (alloc.id.clone(), task.clone(), stream == Stream::Stderr),
                            output.len(),
                        );
                    }
                }
            }
        }
        let mark = OutputMark {
            at,
            is_new_configuration,
            lengths,
        };
        self.lock().output_marks.insert(name, mark);
    }
}
