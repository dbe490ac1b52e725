//! Watches the user's jobs while a step waits for them. The step may wait as long as Nomad does, so this ends it when
//! the result is certain.

use std::time::Duration;

use super::inspect::inspect;
use super::{Group, History, Seen, gaps};
use crate::failure_kind::FailureKind;
use crate::own_job::healthy_deadline;
use crate::poll;
use crate::probe::Condition;
use crate::report::allocations::{Allocation, Task};
use crate::step::{Scene, Step, StepError, StepPosition};
use crate::timeline::{Kind, millis};

const INTERVAL: Duration = Duration::from_secs(1);
/// How long the scheduler and templates may take to react to a change.
const REACTS_WITHIN: Duration = Duration::from_secs(10);
/// An instance that is not ready at this age is inspected, and again whenever its age has doubled. Nomad may end it
/// before the run does.
const INSPECT_AFTER_MS: f64 = 6_000.0;

pub(crate) struct Lookout {
    pub(super) history: History,
    pub(super) seen: Seen,
    /// Since when the scheduler has found no node, while nothing else has changed.
    blocked_since_ms: Option<f64>,
}

impl Lookout {
    pub(crate) async fn start(scene: &Scene<'_>, head_start: Duration) -> Self {
        let jobs = scene
            .request
            .application
            .iter()
            .flat_map(|application| application.jobs.clone())
            .collect();
        Self {
            history: History::start(scene, head_start).await,
            seen: Seen {
                jobs,
                ..Seen::default()
            },
            blocked_since_ms: None,
        }
    }

    /// Runs a step.
    pub(crate) async fn play(
        &mut self,
        step: &Step,
        scene: &Scene<'_>,
        position: StepPosition,
    ) -> Result<String, StepError> {
        let mut playing = step.play(scene, position);
        if self.seen.jobs.is_empty() || !waits_for_jobs(step, scene) {
            return playing.await;
        }
        self.blocked_since_ms = None;
        loop {
            tokio::select! {
                outcome = &mut playing => return outcome,
                () = poll::rest(INTERVAL) => {}
            }
            let mut look = Box::pin(self.is_hopeless(scene));
            let is_hopeless = tokio::select! {
                outcome = &mut playing => {
                    // It may have started a container, which it must remove.
                    look.await;
                    return outcome;
                }
                is_hopeless = &mut look => is_hopeless,
            };
            if is_hopeless {
                let why = "the jobs cannot become healthy, so the run does not wait longer";
                scene.recorder.record(Kind::StepFailed, None, why);
                return Err(FailureKind::GivenUp.error(why.to_owned()));
            }
        }
    }

    async fn is_hopeless(&mut self, scene: &Scene<'_>) -> bool {
        let (now, patience) = (
            millis(scene.recorder.elapsed()),
            millis(scene.allowed(REACTS_WITHIN)),
        );
        (self.seen.allocations, self.seen.end_ms) = (self.history.so_far(), now);
        let has_had_fault = !scene.ledger.ever_touched().is_empty();
        if !has_had_fault {
            if cannot_start(&self.seen, patience) {
                return true;
            }
            self.inspect_late_instances(scene).await;
        }
        let is_stopping = self
            .seen
            .allocations
            .iter()
            .any(|alloc| alloc.stop_ms.is_some() && alloc.ended_ms().is_none());
        let is_calm = !is_stopping
            && self
                .seen
                .groups()
                .iter()
                .all(|group| group.unready(now).next().is_none());
        if is_calm {
            self.seen.read_evaluations(scene, None).await;
        }
        let is_blocked = is_calm && gaps::unplaced(&self.seen).is_some();
        self.blocked_since_ms = is_blocked.then(|| self.blocked_since_ms.unwrap_or(now));
        let is_hopeless = self
            .blocked_since_ms
            .is_some_and(|since| now > since + patience);
        if !is_hopeless {
            self.seen.evaluations.clear();
        }
        is_hopeless
    }

    async fn inspect_late_instances(&mut self, scene: &Scene<'_>) {
        let (seen, mut inspections) = (&self.seen, Vec::new());
        for group in seen.groups() {
            for alloc in Vec::from_iter(group.unready(seen.end_ms).take(1)) {
                let last = seen
                    .inspections
                    .get(&alloc.id)
                    .map_or(0.0, |last| last.at_ms - alloc.created_ms);
                if seen.end_ms - alloc.created_ms > INSPECT_AFTER_MS.max(2.0 * last)
                    && group.runs_main_tasks(alloc)
                {
                    inspections.push((
                        alloc.id.clone(),
                        inspect(scene, alloc, group.written(alloc)).await,
                    ));
                }
            }
        }
        self.seen.inspections.extend(inspections);
    }
}

/// After a fault, a job may run with fewer instances, and the step's own condition decides.
fn waits_for_jobs(step: &Step, scene: &Scene<'_>) -> bool {
    let is_before_faults = scene.ledger.ever_touched().is_empty();
    match step {
        Step::Expect { that, .. } => match that {
            Condition::Deployment { status, .. } => {
                is_before_faults && status != crate::probe::deployment::FAILED
            }
            Condition::OwnJob { .. } => is_before_faults,
            Condition::Drained { .. } => true,
            _ => false,
        },
        Step::PromoteWhenHealthy { .. } => is_before_faults,
        Step::Parallel { steps } => steps.iter().all(|step| waits_for_jobs(step, scene)),
        _ => false,
    }
}

/// A task may crash or wait until another job is up. So nothing is certain while any instance can still become ready.
fn cannot_start(seen: &Seen, patience_ms: f64) -> bool {
    let (groups, now) = (seen.groups(), seen.end_ms);
    let ready = groups.iter().flat_map(|group| {
        group
            .allocations
            .iter()
            .filter_map(|alloc| group.ready_ms(alloc, now))
    });
    let settled_ms = ready.fold(0.0, f64::max);
    let (mut stuck, mut starting) = (0, 0);
    for group in &groups {
        for alloc in group.unready(now) {
            if is_beyond_help(alloc) {
                return true;
            }
            let is_overdue = group.job.is_service()
                && now
                    > alloc.created_ms
                        + patience_ms
                        + millis(healthy_deadline(group.written(alloc)));
            if is_overdue || is_stuck(group, alloc, (settled_ms, now), patience_ms) {
                stuck += 1;
            } else {
                starting += 1;
            }
        }
    }
    stuck > 0 && starting == 0
}

/// Returns whether an instance fails whatever the other jobs do.
fn is_beyond_help(alloc: &Allocation) -> bool {
    let is_out_of_memory = alloc
        .events()
        .any(|event| event.detail("oom_killed") == "true");
    // A template may fail because a service is not there yet, and so may a driver that gets its values.
    let is_invalid = alloc
        .tasks
        .values()
        .filter_map(Task::start_error)
        .any(|event| event.kind == "Failed Validation");
    is_out_of_memory || is_invalid
}

/// Returns whether an instance has failed although nothing else has changed since `settled_ms`.
fn is_stuck(
    group: &Group<'_>,
    alloc: &Allocation,
    (settled_ms, now): (f64, f64),
    patience_ms: f64,
) -> bool {
    if alloc.status == "failed" {
        let starts = alloc
            .tasks
            .values()
            .filter_map(|task| Some(task.lives().last()?.start.at_ms));
        return starts.fold(alloc.created_ms, f64::max) >= settled_ms;
    }
    let waits_in_vain = alloc
        .tasks
        .values()
        .filter_map(Task::missing_data)
        .any(|event| now > event.at_ms.max(settled_ms) + patience_ms);
    let lives = alloc.lives();
    let crashes: Vec<f64> = lives
        .filter(|life| life.has_crashed)
        .map(|life| life.start.at_ms)
        .collect();
    let first = crashes.iter().find(|start| **start >= settled_ms);
    // With several tasks, one may wait for another. A batch job may be meant to try again.
    let keeps_crashing = alloc.tasks.len() == 1
        && group.job.is_service()
        && first
            .zip(crashes.last())
            .is_some_and(|(first, last)| last - first > patience_ms);
    waits_in_vain || keeps_crashing || alloc.is_unhealthy && crashes.is_empty()
}
