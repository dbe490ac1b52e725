//! Watches the user's jobs while a step waits for them. The step may wait as long as Nomad does, so this ends it when
//! the result is certain.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use rehearse_job::adapt::NETWORK_TASK;
use rehearse_job::healthy_deadline;
use rehearse_nomad::client::cause::EventOfTask;
use rehearse_nomad::client::types::{ClientStatus, DeploymentStatus};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::poll;
use rehearse_nomad::timeline::{TimelineEventKind, millis};
use rehearse_scenario::failure_kind::StepFailureKind;
use rehearse_scenario::probe::{Condition, DeploymentProbe, own_services};
use rehearse_scenario::report::allocations::{ReportedAllocation, ReportedTaskEvent, hide_secrets};
use rehearse_scenario::runner::StepWatcher;
use rehearse_scenario::step::{Step, StepContext, StepError, StepPosition};

use crate::history::may_have_unread_output;
use crate::inspect::inspect;
use crate::instance::Instance;
use crate::{
    Group, History, JobsAtStart, RunObservations, WatchedJobs, data, gaps, observe, seconds,
};

const INTERVAL: Duration = Duration::from_millis(250);
/// How long the scheduler and templates may take to react to a change.
const REACTS_WITHIN: Duration = Duration::from_secs(10);
/// An instance that is not ready at this age is inspected, because Nomad may end it before the run does.
const INSPECT_AFTER_MS: f64 = 6_000.0;
const INSPECT_EVERY_MS: f64 = 8_000.0;
/// How long no allocation must have become healthy before the rest count as stragglers. Twice this time must be left
/// until their deadline, so that another cluster pays off.
const STRAGGLES_AFTER: Duration = Duration::from_secs(30);
/// An instance that is not ready this long after its `min_healthy_time` is shown to the user, and then at most this
/// often, if its state has changed.
const SHOW_AFTER_MS: f64 = 15_000.0;

/// Watches the user's jobs while a step waits for them, and ends the wait when the result is certain.
#[derive(Default)]
pub(crate) struct FailureWatcher {
    /// Whether the last step has not got to the end of its wait for the jobs.
    is_waiting: bool,
    /// When the state of each late group was last shown, and that state, by the group's title.
    shown: BTreeMap<String, (f64, String)>,
    watched: Option<WatchedJobs>,
    /// `None` before the start, and after the stop.
    history: Option<History>,
    /// How long before the start the jobs were registered.
    head_start: Duration,
    /// After the stop: why instances were not ready yet, if the run was cut short while it waited for them.
    pub(crate) unfinished_waits: Vec<RunFinding>,
    pub(crate) seen: RunObservations,
    /// Since when the scheduler has found no node, while nothing else has changed.
    blocked_since_ms: Option<f64>,
}

#[async_trait]
impl StepWatcher for FailureWatcher {
    async fn start(&mut self, context: &StepContext<'_>) {
        for mistake in &self.seen.mistakes {
            for job in mistake.jobs() {
                context.drop_job(job, &mistake.text, false, true);
            }
        }
        let at_start = self.watched.as_ref().map(|watched| watched.at_start);
        self.history = Some(History::start(context, at_start, self.head_start).await);
    }

    async fn play(
        &mut self,
        context: &StepContext<'_>,
        step: &Step,
        position: StepPosition,
    ) -> Result<String, StepError> {
        if may_replace_containers(step) {
            Box::pin(self.read_containers(context)).await;
        }
        self.is_waiting = false;
        if self.seen.jobs.is_empty() || !waits_for_jobs(step, context) {
            return step.play(context, position).await;
        }
        let outcome = self.watch(step, context, position).await;
        self.is_waiting &= matches!(outcome, Err(StepError::Inconclusive { .. }));
        outcome
    }

    async fn stop(&mut self, context: &StepContext<'_>, failed: Option<&Step>) {
        self.unfinished_waits = self.why_still_waiting();
        if let Some(history) = self.history.take() {
            self.seen.allocations = history.finish(context).await;
        }
        observe::complete(context, self.watched.as_ref(), failed, &mut self.seen).await;
    }
}

impl FailureWatcher {
    pub(crate) fn new(watched: Option<WatchedJobs>) -> Self {
        let mut seen = RunObservations::default();
        if let Some(watched) = &watched {
            seen.jobs.clone_from(&watched.jobs);
            seen.mistakes.clone_from(&watched.mistakes);
            seen.standard = watched.standard;
            seen.were_running = watched.at_start == JobsAtStart::Running;
        }
        Self {
            watched,
            seen,
            ..Self::default()
        }
    }

    /// For jobs that were registered this long before the start.
    pub(crate) fn with_head_start(self, head_start: Duration) -> Self {
        Self { head_start, ..self }
    }

    fn allocations_so_far(&self) -> Vec<ReportedAllocation> {
        let first_version = self.watched.as_ref().map_or(0, |jobs| jobs.first_version);
        let all = self.history.iter().flat_map(History::so_far);
        all.filter(|alloc| alloc.version >= first_version).collect()
    }

    fn why_still_waiting(&self) -> Vec<RunFinding> {
        if !self.is_waiting {
            return Vec::new();
        }

        let seen = &self.seen;
        let mut findings = Vec::new();
        for group in &seen.groups() {
            if let Some(alloc) = most_telling(seen, group)
                && (alloc.cause_kind().is_some() || seen.inspections.contains_key(&alloc.id))
            {
                let instance = Instance { seen, group, alloc };
                let mut finding = instance.why_unready().after("so far: ");
                finding.kind = RunFindingKind::Doubt;
                findings.push(finding.about(instance.job()));
            }
        }
        findings
    }

    /// Looks at what containers that may keep data have written, before a step replaces them.
    async fn read_containers(&mut self, context: &StepContext<'_>) {
        self.seen.allocations = self.allocations_so_far();
        let (now, mut found) = (millis(context.recorder.elapsed()), Vec::new());
        for group in self.seen.groups() {
            let is_single = group.job.is_single(group.name);
            for alloc in Vec::from_iter(group.running_at(now)) {
                let written = group.written(alloc);
                if (is_single || data::has_writable_volume(written))
                    && group.ready_ms(alloc, now).is_some()
                    && !self.seen.unsaved.contains_key(&alloc.id)
                {
                    let unsaved = data::unsaved(context.target, alloc, written).await;
                    // Several instances may each keep a copy of what is stored elsewhere.
                    let unsaved = unsaved.filter(|files| is_single || files.has_empty_volume());
                    found.push((alloc.id.clone(), unsaved));
                }
            }
        }
        self.seen.unsaved.extend(found);
    }

    async fn watch(
        &mut self,
        step: &Step,
        context: &StepContext<'_>,
        position: StepPosition,
    ) -> Result<String, StepError> {
        let why = "the jobs cannot become healthy, so the run does not wait longer";
        let mut playing = step.play(context, position);
        self.blocked_since_ms = None;
        loop {
            let hopeless = match self.wait(context, Pin::new(&mut playing)).await {
                Ok(outcome) => return outcome,
                Err(hopeless) => hopeless,
            };
            if !context.spares_other_jobs(step) {
                context
                    .recorder
                    .record(TimelineEventKind::StepFailed, None, why);
                return Err(StepFailureKind::GivenUp.error(why.to_owned()));
            }
            for job in hopeless {
                context.drop_job(&job, why, true, true);
            }
        }
    }

    /// Returns the result of a wait for the jobs, or else the IDs of some that cannot become healthy.
    pub(crate) async fn wait<T>(
        &mut self,
        context: &StepContext<'_>,
        mut waiting: Pin<&mut impl Future<Output = T>>,
    ) -> Result<T, Vec<String>> {
        let interval = INTERVAL.max(context.inputs.pause_between_looks());
        loop {
            tokio::select! {
                outcome = &mut waiting => return Ok(outcome),
                () = poll::rest(interval) => {}
            }
            let mut look = Box::pin(self.hopeless_jobs(context));
            let hopeless = tokio::select! {
                outcome = &mut waiting => {
                    // It may have started a container, which it must remove.
                    look.await;
                    return Ok(outcome);
                }
                hopeless = &mut look => hopeless,
            };
            if !hopeless.is_empty() {
                return Err(hopeless);
            }
        }
    }

    async fn hopeless_jobs(&mut self, context: &StepContext<'_>) -> Vec<String> {
        let now = millis(context.recorder.elapsed());
        let patience = millis(
            context.allowed(REACTS_WITHIN) + context.extra_time(REACTS_WITHIN, Instant::now()),
        );
        (self.seen.allocations, self.seen.end_ms) = (self.allocations_so_far(), now);
        let dropped = context.dropped_jobs();
        self.seen
            .allocations
            .retain(|alloc| !dropped.contains_key(&alloc.job));
        if context.ledger.ever_touched().is_empty() {
            self.inspect_late_instances(context).await;
            self.show_late_instances(context);
            self.report_stragglers(context);
            let mut jobs = self.cannot_start(patience);
            jobs.extend(self.dead_jobs(context).await);
            if !jobs.is_empty() {
                return jobs;
            }
        } else {
            self.seen.hits = observe::hits(&context.recorder.timeline());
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
            self.seen.read_evaluations(context, None).await;
        }
        let mut blocked = Vec::new();
        for found in gaps::unplaced(&self.seen) {
            blocked.extend(found.finding.jobs().map(str::to_owned));
        }
        blocked.retain(|job| !dropped.contains_key(job));
        let is_blocked = is_calm && !blocked.is_empty();
        self.blocked_since_ms = is_blocked.then(|| self.blocked_since_ms.unwrap_or(now));
        let is_hopeless = self
            .blocked_since_ms
            .is_some_and(|since| now > since + patience);
        if !is_hopeless {
            self.seen.evaluations.clear();
            blocked.clear();
        }
        blocked
    }

    /// Returns the jobs that have failed, and of which Nomad will start nothing more.
    async fn dead_jobs(&self, context: &StepContext<'_>) -> Vec<String> {
        let mut dead = Vec::new();
        for job in &self.seen.jobs {
            let mut all = self.seen.allocations.iter();
            // An instance that has failed may have a successor that has done its work.
            let has_failed = all.any(|alloc| {
                alloc.job == job.id
                    && alloc.status == ClientStatus::Failed
                    && !self.seen.allocations.iter().any(|next| next.follows(alloc))
            });
            if has_failed {
                let is_dead = own_services::is_dead(&context.agents, &job.id, job.kind).await;
                if is_dead.unwrap_or(false) {
                    dead.push(job.id.clone());
                }
            }
        }
        dead
    }

    fn report_stragglers(&self, context: &StepContext<'_>) {
        let watched = self.watched.as_ref();
        let Some(sender) = watched.and_then(|watched| watched.stragglers.as_ref()) else {
            return;
        };
        let scaled = |time| millis(context.target.engine().time_scale.exact(time));
        let (groups, now, lag) = (
            self.seen.groups(),
            self.seen.end_ms,
            scaled(STRAGGLES_AFTER),
        );
        let is_settled = groups
            .iter()
            .flat_map(|group| group.ready_times(now))
            .all(|ready| now > ready + lag);
        let mut has_straggler = false;
        for group in groups.iter().filter(|group| group.job.is_service()) {
            for alloc in group
                .unready(now)
                .filter(|alloc| !alloc.has_crashed() && alloc.status != ClientStatus::Failed)
            {
                let (written, age) = (group.written(alloc), now - alloc.created_ms);
                let min_healthy =
                    Duration::from_nanos(written["Update"]["MinHealthyTime"].as_u64().unwrap_or(0));
                has_straggler |= age > lag + scaled(min_healthy)
                    && age + 2.0 * lag < scaled(healthy_deadline(written));
            }
        }
        if is_settled && has_straggler {
            let waiting = self.seen.jobs.iter().filter(|job| {
                let mut own = groups
                    .iter()
                    .filter(|group| group.job.id == job.id)
                    .peekable();
                own.peek().is_none() || own.any(|group| group.unready(now).next().is_some())
            });
            // Only the first message is read.
            let _full = sender.try_send(waiting.map(|job| job.id.clone()).collect());
        }
    }

    /// Says what the run waits for, and names no cause: a program that starts slowly may have only another port open,
    /// or answer 404, until its deadline.
    fn show_late_instances(&mut self, context: &StepContext<'_>) {
        self.is_waiting = true;
        hide_secrets(context.recorder.secrets(), &mut self.seen.allocations);
        let (seen, now) = (&self.seen, self.seen.end_ms);
        for group in &seen.groups() {
            let Some(alloc) = most_telling(seen, group) else {
                continue;
            };
            let written = group.written(alloc);
            let min_healthy = written["Update"]["MinHealthyTime"].as_u64().unwrap_or(0);
            let late_ms = alloc.created_ms + millis(Duration::from_nanos(min_healthy));
            let last = self.shown.get(&group.title());
            let (since_ms, known) = last.map_or((0.0, ""), |(at_ms, state)| (*at_ms, state));
            let instance = Instance { seen, group, alloc };
            let mut state = instance.facts().join("; ");
            if group.job.is_service() && instance.passes_checks() {
                state += ". Nomad must still see that for `min_healthy_time`";
            }
            if now < late_ms.max(since_ms) + SHOW_AFTER_MS || state == known {
                continue;
            }

            let mut waited = seconds(now - alloc.created_ms);
            if group.job.is_service() {
                let deadline = seconds(millis(healthy_deadline(written)));
                waited += &format!(" of its `healthy_deadline` of {deadline}");
            }
            let line = format!("waiting for `{}` ({waited}): {state}", alloc.name);
            context
                .recorder
                .record(TimelineEventKind::Progress, None, line);
            self.shown.insert(group.title(), (now, state));
        }
    }

    /// A task may crash or wait until another job is up. So nothing is certain while any instance can still become ready.
    fn cannot_start(&self, patience_ms: f64) -> Vec<String> {
        let (groups, now) = (self.seen.groups(), self.seen.end_ms);
        let ready = groups.iter().flat_map(|group| group.ready_times(now));
        let settled_ms = ready.fold(0.0, f64::max);
        let ends_at_panic = self.watched.as_ref().is_some_and(|jobs| jobs.ends_at_panic);
        let (mut stuck, mut is_starting) = (Vec::new(), false);
        for group in &groups {
            for alloc in awaited(&self.seen, group) {
                if is_beyond_help(alloc) || ends_at_panic && has_panicked(alloc) {
                    return vec![alloc.job.clone()];
                }
                let is_overdue = group.job.is_service()
                    && now
                        > alloc.created_ms
                            + patience_ms
                            + millis(healthy_deadline(group.written(alloc)));
                // Its predecessors count, too. Otherwise, one of many broken jobs would always be starting.
                let mut attempts = group.allocations.iter().filter(|other| {
                    other.id == alloc.id
                        || other.name == alloc.name
                            && other.status == ClientStatus::Failed
                            && !group.runs_main_tasks(alloc)
                });
                // After the deployment of a system job has failed, Nomad still goes on to its next client.
                let has_failed_elsewhere = group.job.is_system()
                    && group
                        .iter()
                        .any(|other| other.version == alloc.version && other.is_unhealthy);
                if is_overdue
                    || has_failed_elsewhere
                    || attempts.any(|alloc| is_stuck(group, alloc, (settled_ms, now), patience_ms))
                {
                    stuck.push(alloc.job.clone());
                } else {
                    is_starting = true;
                }
            }
        }
        if is_starting { Vec::new() } else { stuck }
    }

    async fn inspect_late_instances(&mut self, context: &StepContext<'_>) {
        let Some(watched) = &self.watched else {
            return;
        };

        let seen = &self.seen;
        let mut inspections = Vec::new();
        for group in seen.groups() {
            let Some(alloc) = most_telling(seen, &group) else {
                continue;
            };
            let due_ms = match seen.inspections.get(&alloc.id) {
                Some(last) => last.at_ms + INSPECT_EVERY_MS,
                None => alloc.created_ms + INSPECT_AFTER_MS,
            };
            if seen.end_ms > due_ms && group.runs_main_tasks(alloc) {
                let inspection = inspect(context, watched, alloc, group.written(alloc)).await;
                inspections.push((alloc.id.clone(), inspection));
            }
        }
        self.seen.inspections.extend(inspections);
    }
}

/// Returns the instances of a group for which a step may still wait. Without a deployment, Nomad judges none. Such an
/// instance counts as ready once it keeps running, but the step also waits for its checks.
fn awaited<'s>(
    seen: &RunObservations,
    group: &Group<'s>,
) -> impl Iterator<Item = &'s ReportedAllocation> {
    let failing = group.iter().filter(|alloc| {
        let inspection = seen.inspections.get(&alloc.id);
        alloc.healthy_ms.is_none()
            && alloc.stop_ms.is_none()
            && group.ready_ms(alloc, seen.end_ms).is_some()
            && inspection.is_some_and(|last| last.first_failed_check().is_some())
    });
    group.unready(seen.end_ms).chain(failing)
}

/// Returns the first of them, or rather one of which Nomad reports a failure.
fn most_telling<'s>(seen: &RunObservations, group: &Group<'s>) -> Option<&'s ReportedAllocation> {
    awaited(seen, group).min_by_key(|alloc| alloc.cause_kind().is_none())
}

fn may_replace_containers(step: &Step) -> bool {
    match step {
        Step::Register(_) => true,
        Step::Parallel(parallel) => !parallel.steps.iter().all(|step| step.awaited().is_some()),
        Step::ForEach(each) => each.steps.iter().any(may_replace_containers),
        _ => step.disturbs(),
    }
}

/// After a fault, a job may run with fewer instances, and the step's own condition decides.
fn waits_for_jobs(step: &Step, context: &StepContext<'_>) -> bool {
    let is_before_faults = context.ledger.ever_touched().is_empty();
    match step {
        Step::Expect(_) => match step.awaited() {
            Some(Condition::Deployment(DeploymentProbe { status, .. })) => {
                is_before_faults && *status != DeploymentStatus::Failed
            }
            Some(Condition::OwnJob(_)) => is_before_faults,
            Some(Condition::Drained(_)) => true,
            _ => false,
        },
        Step::PromoteWhenHealthy(_) => is_before_faults,
        Step::Parallel(parallel) => parallel
            .steps
            .iter()
            .all(|step| waits_for_jobs(step, context)),
        _ => false,
    }
}

/// Returns whether an instance fails whatever the other jobs do.
fn is_beyond_help(alloc: &ReportedAllocation) -> bool {
    let is_out_of_memory = alloc.events().any(ReportedTaskEvent::is_out_of_memory);
    // A template may fail because a service is not there yet, and so may a driver that gets its values.
    let is_invalid = alloc
        .start_errors()
        .any(|event| event.kind == "Failed Validation");
    is_out_of_memory || is_invalid
}

/// With other exit codes than those of a panic, a task may only be waiting for another one.
fn has_panicked(alloc: &ReportedAllocation) -> bool {
    alloc.events().any(EventOfTask::is_panic)
}

/// Returns whether an instance has failed although nothing else has changed since `settled_ms`.
fn is_stuck(
    group: &Group<'_>,
    alloc: &ReportedAllocation,
    (settled_ms, now): (f64, f64),
    patience_ms: f64,
) -> bool {
    if alloc.status == ClientStatus::Failed {
        let starts = alloc.last_lives().map(|life| life.start.at_ms);
        return starts.fold(alloc.created_ms, f64::max) >= settled_ms;
    }
    let waits_in_vain = alloc
        .missing_data()
        .any(|event| now > event.at_ms.max(settled_ms) + patience_ms);
    let lives = alloc.lives();
    let crashes: Vec<f64> = lives
        .filter(|life| life.has_crashed)
        .map(|life| life.start.at_ms)
        .collect();
    let first = crashes.iter().find(|start| **start >= settled_ms);
    // With several tasks, one may wait for another. A batch job may be meant to try again.
    let is_alone = alloc
        .tasks
        .keys()
        .filter(|name| *name != NETWORK_TASK)
        .count()
        == 1;
    // Otherwise, it may have crashed because its template did not know a new instance yet.
    let needs_no_other = group.job.needs.is_empty() && group.job.last().groups().len() == 1;
    let is_undisturbed =
        |start: f64| needs_no_other || settled_ms == 0.0 || start > settled_ms + patience_ms;
    let mut crashed = alloc.tasks.values().filter(|task| task.has_crashed());
    let has_last_line = crashed.all(|task| !may_have_unread_output(task, now));
    let is_one_enough = group.job.ends_at_first_crash && group.job.has_next() && has_last_line;
    let keeps_crashing = is_alone
        && group.job.is_service()
        && first.zip(crashes.last()).is_some_and(|(first, last)| {
            last - first > patience_ms || is_one_enough && is_undisturbed(*last)
        });
    waits_in_vain || keeps_crashing || alloc.is_unhealthy && crashes.is_empty()
}
