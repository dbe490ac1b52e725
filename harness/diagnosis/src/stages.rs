//! Reads from the events of each task how far it has got.

use rehearse_job::ScenarioJob;
use rehearse_job::adapt::is_stand_in;
use rehearse_job::json::{count, tasks, text};
use rehearse_job::stage::{JobStages, TaskProgress, TaskStage};

use crate::symptom::JobSymptom;

use crate::instance::{Instance, InstanceTask};
use crate::{Diagnosis, RunObservations};

/// Returns the stages of the newest version of a job that has allocations in this run.
pub(crate) fn of_job(
    seen: &RunObservations,
    job: &ScenarioJob,
    diagnoses: &[Diagnosis],
) -> JobStages {
    let mut groups = seen.groups();
    groups.retain(|group| group.job.id == job.id);
    let own = diagnoses
        .iter()
        .filter(|found| found.fails() && found.finding.is_about(&job.id));
    let symptoms = Vec::from_iter(own.filter_map(|found| found.symptom.as_ref()));

    let mut stages = JobStages::default();
    for group in &groups {
        let is_unready = symptoms
            .iter()
            .any(|symptom| matches!(symptom, JobSymptom::Unready(name) if name == group.name));
        let newest = group.iter().map(|alloc| alloc.version).max();
        for alloc in group.iter().filter(|alloc| Some(alloc.version) == newest) {
            add_instance(&mut stages, &Instance { seen, group, alloc }, is_unready);
        }
    }

    let not_placed = TaskProgress {
        stage: TaskStage::Accepted,
        has_stopped: symptoms
            .iter()
            .any(|symptom| matches!(symptom, JobSymptom::Unplaced | JobSymptom::NotRegistered)),
    };
    for written in job.first.groups().iter().filter(|group| count(group) > 0) {
        let name = text(written, "Name");
        if groups.iter().all(|group| group.name != name) {
            for (path, _) in tasks(written) {
                stages.record(path.owner, not_placed);
            }
        }
    }
    stages
}

/// `is_unready` says that the run has waited in vain for the instances of this group.
fn add_instance(stages: &mut JobStages, instance: &Instance<'_>, is_unready: bool) {
    let Instance { seen, group, alloc } = instance;
    // A program that waits for a connection can outlast `min_healthy_time` before it gives up.
    let is_ready = group
        .ready_ms(alloc, seen.end_ms)
        .is_some_and(|ready_ms| !instance.has_crashed_after(ready_ms));
    // Health belongs to the allocation. If no task has an error, each one that runs may be the cause.
    let is_unhealthy = is_unready && !instance.tasks().any(|task| task.has_error());

    for task in instance.tasks() {
        let stage = if is_ready {
            TaskStage::Healthy
        } else {
            task.stage()
        };
        let has_stopped =
            !is_ready && (task.has_error() || is_unhealthy && stage == TaskStage::Started);
        let progress = if is_stand_in(task.written) && stage >= TaskStage::Prepared {
            // Its own program is never tried.
            TaskProgress {
                stage: TaskStage::Prepared,
                has_stopped: false,
            }
        } else {
            TaskProgress { stage, has_stopped }
        };
        stages.record(task.spot.owner, progress);
    }
}

impl Instance<'_> {
    fn has_crashed_after(&self, at_ms: f64) -> bool {
        let crashes = self.alloc.lives().filter(|attempt| attempt.has_crashed);
        crashes
            .filter_map(|attempt| attempt.end)
            .any(|end| end.at_ms > at_ms)
    }
}

impl InstanceTask<'_> {
    /// Returns how far its client has got with it.
    pub(crate) fn stage(&self) -> TaskStage {
        match self.seen.start_error() {
            Some(event) if event.kind == "Driver Failure" => TaskStage::Prepared,
            Some(_) => TaskStage::Placed,
            None if self.seen.lives().is_empty() => TaskStage::Placed,
            None => TaskStage::Started,
        }
    }

    fn has_error(&self) -> bool {
        self.seen.cause().is_some() || self.seen.has_crashed()
    }
}
