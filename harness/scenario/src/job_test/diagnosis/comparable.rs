//! Reduces what a run has seen of each job to what `--since` compares.

use std::collections::BTreeMap;

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::timeline::millis;
use serde_json::Value;

use super::instance::{Instance, InstanceTask};
use super::{Group, RunObservations, diagnose, output, stages, untested};
use crate::job::adapt::json::{count, field_texts, list, text};
use crate::job::adapt::{
    JobCoverage, NETWORK_TASK, PROXY_TASK, TaskRun, is_stand_in, writable_volumes,
};
use crate::job::observed::{JobSymptom, ObservedJob, signature};
use crate::job::{ScenarioJob, is_poststop};
use crate::step::Step;

impl RunObservations {
    /// `failed` is the step at which the run has ended.
    pub(crate) fn observed(&self, failed: Option<&Step>) -> BTreeMap<String, ObservedJob> {
        let (groups, diagnoses) = (self.groups(), diagnose(self));
        let mut all = BTreeMap::new();
        for job in &self.jobs {
            let mut observed = of_job(self, job);
            let own = Vec::from_iter(groups.iter().filter(|group| group.job.id == job.id));
            for group in &own {
                add_group(&mut observed, self, group);
            }
            for found in &diagnoses {
                if found.finding.is_about(&job.id)
                    && matches!(
                        found.finding.kind,
                        RunFindingKind::Problem | RunFindingKind::Doubt
                    )
                {
                    observed.symptoms.extend(found.symptom.clone());
                }
            }
            if observed.symptoms.is_empty() {
                observed.symptoms.extend(failed.map(symptom_of));
            }
            observed.stages = stages::of_job(self, job, &own, &observed.symptoms);
            observed.coverage = coverage(job, &own);
            all.insert(job.id.clone(), observed);
        }
        all
    }
}

fn symptom_of(failed: &Step) -> JobSymptom {
    match failed {
        Step::Measure(measure) => JobSymptom::Measure(measure.name.clone()),
        Step::Check(_) => JobSymptom::Check,
        Step::StopAll(_) => JobSymptom::Workload,
        _ => JobSymptom::Wait,
    }
}

fn coverage(job: &ScenarioJob, groups: &[&Group<'_>]) -> JobCoverage {
    let mut tasks = BTreeMap::new();
    for written in job.last().groups() {
        let name = text(written, "Name");
        let group = groups.iter().find(|group| group.name == name);
        for task in list(written, "Tasks") {
            let run = match group {
                _ if [NETWORK_TASK, PROXY_TASK].contains(&text(task, "Name")) => continue,
                _ if is_stand_in(task) => TaskRun::Never("a stand-in replaces it"),
                _ if count(written) == 0 => TaskRun::Never("its group has `count = 0`"),
                None => TaskRun::Never("its job was only registered"),
                Some(group) => run_of(group, task),
            };
            tasks.insert((name.to_owned(), text(task, "Name").to_owned()), run);
        }
    }
    JobCoverage {
        tasks,
        replaced: job.last().lines.replaced.clone(),
    }
}

/// A rollout leaves the allocations alone whose tasks have not changed. So those of the old version count, except for
/// what they run when they stop.
fn run_of(group: &Group<'_>, task: &Value) -> TaskRun {
    let must_end = !group.job.is_service() || is_poststop(task);
    let allocations = group
        .iter()
        .filter(|alloc| !is_poststop(task) || !group.job.has_next() || group.is_updated(alloc));
    let seen = allocations.filter_map(|alloc| alloc.tasks.get(text(task, "Name")));
    let lives = Vec::from_iter(seen.flat_map(|task| task.lives()));
    let mut ended = Vec::from_iter(&lives);
    ended.retain(|life| life.end.is_some());
    if lives.is_empty() {
        TaskRun::Never("its task never started")
    } else if must_end && ended.is_empty() {
        TaskRun::Never("its task had not ended when the run did")
    } else if must_end && ended.iter().all(|life| life.has_crashed) {
        TaskRun::Failed
    } else {
        TaskRun::Ran
    }
}

fn of_job(seen: &RunObservations, job: &ScenarioJob) -> ObservedJob {
    let last = job.last();
    let suspects = untested::suspected_substitutes(seen, job).into_iter();
    ObservedJob {
        is_baseline: job.is_baseline,
        has_next: job.has_next(),
        has_own_program: field_texts(&last.job, "TaskGroups", "Name")
            .any(|group| last.has_own_program(group)),
        first_stand_ins: job.first.stand_ins(),
        last_stand_ins: last.stand_ins(),
        substitutes: job.first.substitute_keys().cloned().collect(),
        suspects: suspects.flat_map(|substitute| substitute.keys).collect(),
        ..ObservedJob::default()
    }
}

fn add_group(observed: &mut ObservedJob, seen: &RunObservations, group: &Group<'_>) {
    let mut errors = BTreeMap::<&str, String>::new();
    for alloc in group.iter() {
        let instance = Instance { seen, group, alloc };
        observed.has_crashed |= alloc.has_crashed();
        for task in instance.tasks() {
            if let Some(error) = error_of(&task) {
                // The output of some allocations may not have been read.
                let known = errors.entry(task.name).or_default();
                if error.len() > known.len() {
                    *known = error;
                }
            }
        }
        if group.is_updated(alloc) {
            observed.was_updated_and_healthy |= alloc.healthy_ms.is_some();
            observed.fails_where_old_started |= group.job.has_next() && fails_at_start(&instance);
            continue;
        }
        let blocked = untested::blocked_egress(&instance).into_iter();
        observed
            .substitutes
            .extend(blocked.flat_map(|substitute| substitute.keys));
        if let Some(skipped) = group.job.skipped_healthy_time() {
            let mut crashes = alloc.lives().filter(|life| life.has_crashed);
            observed.has_old_version_crashed |=
                crashes.any(|life| life.length_ms(seen.end_ms) < millis(skipped));
        }
    }
    observed.errors.extend(errors.into_values());
    let inspection = group
        .troubled(seen)
        .and_then(|alloc| seen.inspections.get(&alloc.id));
    let refusal = inspection.and_then(|found| found.first_refused()?.refusal.as_ref());
    if let Some(status) = refusal.and_then(|refusal| refusal.status()) {
        observed.errors.insert(format!("HTTP {status}"));
    }
}

fn error_of(task: &InstanceTask<'_>) -> Option<String> {
    if let Some(event) = task.seen.start_error().or(task.seen.missing_data()) {
        return Some(signature(&event.message));
    }
    let end = task
        .seen
        .lives()
        .into_iter()
        .find(|life| life.has_crashed)?
        .end?;
    let message = signature(output::message(task.seen).unwrap_or_default());
    Some(format!("{} {message}", end.detail("exit_code")))
}

/// Returns whether a new allocation has failed at a point that the old ones got past. If it inherits their data, a
/// replacement of the old version might have failed, too.
fn fails_at_start(Instance { seen, group, alloc }: &Instance<'_>) -> bool {
    let written = group.written(alloc);
    let has_data = written["EphemeralDisk"]["Sticky"] == true
        || written["EphemeralDisk"]["Migrate"] == true
        || list(written, "Tasks")
            .iter()
            .any(|task| writable_volumes(task).next().is_some());
    if has_data || alloc.healthy_ms.is_some() {
        return false;
    }
    match alloc.lives().find(|life| life.has_crashed) {
        Some(crash) => {
            let old = group.iter().filter(|other| !group.is_updated(other));
            let mut lives = old.flat_map(|old| old.lives());
            lives.any(|life| life.length_ms(seen.end_ms) > crash.length_ms(seen.end_ms))
        }
        None => {
            // If it only misses a timer, the old version might have, too.
            let inspection = seen.inspections.get(&alloc.id);
            alloc.is_unhealthy && inspection.is_some_and(|found| found.first_refused().is_some())
                || alloc
                    .start_errors()
                    .chain(alloc.missing_data())
                    .next()
                    .is_some()
        }
    }
}
