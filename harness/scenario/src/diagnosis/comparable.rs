//! Reduces what a run has seen of each job to what `--since` compares.

use std::collections::BTreeMap;

use super::instance::{Instance, InstanceTask};
use super::{Group, Seen, output, untested};
use crate::adapt::json::{field_texts, list};
use crate::adapt::writable_volumes;
use crate::job::OwnJob;
use crate::job::observed::{Observed, signature};
use crate::timeline::millis;

impl Seen {
    pub(crate) fn observed(&self) -> BTreeMap<String, Observed> {
        let mut all = BTreeMap::from_iter(
            self.jobs
                .iter()
                .map(|job| (job.id.clone(), of_job(self, job))),
        );
        for group in &self.groups() {
            add_group(all.entry(group.job.id.clone()).or_default(), self, group);
        }
        all
    }
}

fn of_job(seen: &Seen, job: &OwnJob) -> Observed {
    let last = job.last();
    let suspects = untested::suspected_substitutes(seen, job).into_iter();
    Observed {
        is_baseline: job.is_baseline,
        has_next: job.has_next(),
        has_own_program: field_texts(&last.job, "TaskGroups", "Name")
            .any(|group| last.has_own_program(group)),
        first_stand_ins: job.first.stand_ins(),
        last_stand_ins: last.stand_ins(),
        substitutes: job.first.substitute_keys().cloned().collect(),
        suspects: suspects.flat_map(|substitute| substitute.keys).collect(),
        ..Observed::default()
    }
}

fn add_group(observed: &mut Observed, seen: &Seen, group: &Group<'_>) {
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
