//! Reduces what a run has seen of each job to what the next runs must know.

use std::collections::BTreeMap;

use rehearse_job::OldVersionUse;
use rehearse_job::json::field_texts;
use rehearse_job::observed::ObservedJob;
use rehearse_nomad::timeline::millis;
use rehearse_scenario::report::Report;

use crate::instance::Instance;
use crate::{Group, RunObservations, diagnose, stages, untested};

impl RunObservations {
    pub(crate) fn observed(&self) -> BTreeMap<String, ObservedJob> {
        let (groups, diagnoses) = (self.groups(), diagnose(self));
        let mut all = BTreeMap::new();
        for job in &self.jobs {
            let mut names = field_texts(&job.last().job, "TaskGroups", "Name");
            let mut observed = ObservedJob {
                has_next: job.has_next(),
                old_version: job.old_version,
                has_own_program: names.any(|group| job.last().has_own_program(group)),
                substitutes: job.first.substitute_keys().cloned().collect(),
                stages: stages::of_job(self, job, &diagnoses),
                ..ObservedJob::default()
            };
            for group in groups.iter().filter(|group| group.job.id == job.id) {
                add_group(&mut observed, self, group);
            }
            all.insert(job.id.clone(), observed);
        }
        all
    }
}

fn add_group(observed: &mut ObservedJob, seen: &RunObservations, group: &Group<'_>) {
    for alloc in group.iter() {
        observed.has_crashed |= alloc.has_crashed();
        if group.is_updated(alloc) {
            continue;
        }

        let blocked = untested::blocked_egress(&Instance { seen, group, alloc }).into_iter();
        observed
            .substitutes
            .extend(blocked.flat_map(|substitute| substitute.keys));
        if let Some(skipped) = group.job.skipped_healthy_time() {
            let mut crashes = alloc.lives().filter(|life| life.has_crashed);
            observed.has_old_version_crashed |=
                crashes.any(|life| life.length_ms(seen.end_ms) < millis(skipped));
        }
    }
}

/// Returns the jobs whose versions from before the change of `--since` cannot be rolled out from. The change may be
/// the one that mends them, so the run has removed all jobs, and must be repeated with the new versions of these.
pub fn old_versions_to_replace(report: &Report) -> Vec<&str> {
    let mut jobs = Vec::new();
    for (job, observed) in &report.observed {
        let has_failed = report.cause_in(job).is_some() || report.has_abandoned(job);
        let is_replaced = match observed.old_version {
            None => false,
            Some(OldVersionUse::Comparison) => true,
            Some(OldVersionUse::Rollout) => {
                has_failed && (report.starts_jobs() || observed.has_old_version_crashed)
            }
        };
        if is_replaced {
            jobs.push(job.as_str());
        }
    }
    jobs
}
