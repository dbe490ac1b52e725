//! How far the tasks of a job get. With `--since`, no entry of `--accept` lets a job get less far than its old version.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// The last stage that a task has reached, from the first to the last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TaskStage {
    Accepted,
    /// A client has its allocation.
    Placed,
    /// Its artifacts and templates are written, so its driver tries to start it.
    Prepared,
    Started,
    /// For a batch job, it has completed.
    Healthy,
}

impl fmt::Display for TaskStage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Accepted => "accepted",
            Self::Placed => "placed",
            Self::Prepared => "prepared",
            Self::Started => "started",
            Self::Healthy => "healthy",
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TaskProgress {
    pub stage: TaskStage,
    /// Whether the task itself has failed there. Otherwise it may have waited for another, or ended with it.
    pub has_stopped: bool,
}

/// The progress of each task of one version of a job, by names such as `group.task`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobStages(BTreeMap<String, TaskProgress>);

impl JobStages {
    /// Adds one instance of a task. The instance that has got furthest counts.
    pub fn record(&mut self, task: String, progress: TaskProgress) {
        let known = self.0.entry(task).or_insert(progress);
        *known = progress.max(*known);
    }

    fn stops(&self) -> impl Iterator<Item = (&str, TaskStage)> {
        let stopped = self.0.iter().filter(|(_, progress)| progress.has_stopped);
        stopped.map(|(task, progress)| (task.as_str(), progress.stage))
    }

    /// Returns the earliest stage at which a task has stopped.
    pub fn first_stop(&self) -> Option<TaskStage> {
        self.stops().map(|(_, stage)| stage).min()
    }

    /// Returns the stage that a task reached in the `old` version, if it now stops at an earlier one. A task that the
    /// old version lacks must get as far as all of that did.
    pub fn lost_stage(&self, old: &Self) -> Option<TaskStage> {
        let of_all_tasks = old.0.values().map(|progress| progress.stage).min()?;
        self.stops().find_map(|(task, stage)| {
            let before = old.0.get(task).map_or(of_all_tasks, |old| old.stage);
            (stage < before).then_some(before)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::TaskStage::{Healthy, Placed, Prepared, Started};
    use super::*;

    fn stages(tasks: &[(&str, TaskStage, bool)]) -> JobStages {
        let mut stages = JobStages::default();
        for &(task, stage, has_stopped) in tasks {
            stages.record(task.to_owned(), TaskProgress { stage, has_stopped });
        }
        stages
    }

    #[test]
    fn each_task_is_compared_with_itself() {
        let old = stages(&[("api", Started, true), ("cache", Healthy, false)]);
        let breaks_cache = stages(&[("api", Started, true), ("cache", Started, true)]);
        assert_eq!(breaks_cache.lost_stage(&old), Some(Healthy));
        assert_eq!(old.lost_stage(&breaks_cache), None);
    }

    #[test]
    fn a_task_that_ends_with_another_has_lost_nothing() {
        let old = stages(&[("api", Started, true), ("logs", Started, false)]);
        let new = stages(&[("api", Started, true), ("logs", Placed, false)]);
        assert_eq!(new.lost_stage(&old), None);
    }

    #[test]
    fn a_renamed_task_must_get_as_far_as_the_old_job() {
        let old = stages(&[("api", Started, true)]);
        assert_eq!(stages(&[("web", Started, true)]).lost_stage(&old), None);
        assert_eq!(
            stages(&[("web", Prepared, true)]).lost_stage(&old),
            Some(Started)
        );
    }

    #[test]
    fn a_replacement_that_has_just_been_placed_hides_no_stop() {
        let new = stages(&[("api", Started, true), ("api", Placed, false)]);
        assert_eq!(new.first_stop(), Some(Started));
    }
}
