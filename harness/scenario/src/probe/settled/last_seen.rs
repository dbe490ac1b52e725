//! Keeps allocations as they were last seen, because garbage collection removes those that explain a failure.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rehearse_job::JobName;
use rehearse_nomad::client::{Api, Query};

use super::objects::{Alloc, SettledProbeJob};
use super::view::View;
use crate::step::StepContext;

const RESPONSE_WITHIN: Duration = Duration::from_secs(1);

/// The allocations of one region, by job and ID.
#[derive(Default)]
pub(super) struct LastSeen(BTreeMap<JobName, BTreeMap<String, Alloc>>);

impl LastSeen {
    fn add(&mut self, alloc: Alloc) {
        let of_job = self.0.entry(alloc.job()).or_default();
        of_job.insert(alloc.id.clone(), alloc);
    }

    /// Records the allocations of a view's jobs, and gives it those that the servers no longer list.
    pub fn exchange_with(&mut self, view: &mut View) {
        let mut removed = Vec::new();
        for job in &view.jobs {
            let listed = view.allocations_of(job);
            let ids = BTreeSet::from_iter(listed.clone().map(|alloc| &alloc.id));
            let known = self.0.entry(job.name()).or_default();
            // Older ones are of a purged job with the same ID.
            known.retain(|id, alloc| !ids.contains(id) && alloc.create_index >= job.create_index);
            removed.extend(known.values().cloned());
            listed.cloned().for_each(|alloc| self.add(alloc));
        }
        removed.sort_by_key(|alloc| alloc.create_index);
        view.removed = removed;
    }

    /// Forgets the jobs that a view of all jobs lacks, so that a long soak does not collect them.
    pub fn keep_only(&mut self, jobs: &[SettledProbeJob]) {
        let names = BTreeSet::from_iter(jobs.iter().map(SettledProbeJob::name));
        self.0.retain(|name, _| names.contains(name));
    }
}

/// Records all allocations before a step collects garbage. One request is quick enough to keep the step's timing.
pub(crate) async fn remember_allocations(context: &StepContext<'_>) {
    let agents = context.in_all_namespaces(&context.untouched());
    let read = |api: Api| async move {
        api.get_list::<Alloc>("allocations", &Query::default())
            .await
    };
    let Ok(listed) = agents.read_or_stale(RESPONSE_WITHIN, read).await else {
        return;
    };

    let mut violations = context.violations();
    let last_seen = violations.last_seen_in(context.region_of_agents());
    for alloc in listed.into_value() {
        last_seen.add(alloc);
    }
}
