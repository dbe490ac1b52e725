//! Reduces what a run has seen of each job to what the next runs must know.

use std::collections::BTreeMap;

use rehearse_job::json::field_texts;
use rehearse_job::observed::ObservedJob;
use rehearse_nomad::timeline::millis;

use super::instance::Instance;
use super::{Group, RunObservations, diagnose, stages, untested};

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
