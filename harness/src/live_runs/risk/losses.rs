//! Says what other people's jobs may lose. Where Nomad places them afterwards is not known, so nothing is promised about
//! that.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, stream};
use rehearse_job::JobName;
use rehearse_job::json::list;
use rehearse_nomad::client::Api;
use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::spec::AgentName;
use rehearse_scenario::guard::{CountedJob, ExistingJobs, listed};

use super::ScenarioRisk;

/// By default, Nomad accepts 100 connections from one address.
const READS_AT_ONCE: usize = 16;

/// Returns the jobs that are known to keep no data on a sticky disk.
pub(in crate::live_runs) async fn read_disks(
    api: &Api,
    existing_jobs: &ExistingJobs,
) -> BTreeSet<JobName> {
    let mut names = Vec::new();
    for (name, job) in &existing_jobs.jobs {
        if job.placed().next().is_some() {
            names.push(name.clone());
        }
    }
    let reads = stream::iter(names).map(|name| async move {
        let job = api
            .in_namespace(&name.namespace)
            .job_whole(&name.id)
            .await
            .ok()?;
        let mut disks = list(&job, "TaskGroups")
            .iter()
            .map(|group| &group["EphemeralDisk"]);
        let keeps_data = disks.any(|disk| disk["Sticky"] == true || disk["Migrate"] == true);
        (!keeps_data).then_some(name)
    });
    let reads = reads.buffered(READS_AT_ONCE);
    reads.filter_map(std::future::ready).collect().await
}

impl ScenarioRisk<'_> {
    /// Returns the jobs on the nodes that may be hit.
    pub(in crate::live_runs) fn announced(&self) -> Vec<(&JobName, &CountedJob)> {
        let (nodes, _) = self.reach.nodes();
        let mut jobs = Vec::from_iter(&self.others.jobs);
        jobs.retain(|(_, job)| job.nodes().iter().any(|node| nodes.contains(node)));
        jobs
    }

    pub(super) fn on_other_jobs(&self) -> Vec<String> {
        let jobs = self.announced();
        let mut sentences = Vec::new();
        let moved = match self.most_hit(jobs.iter().flat_map(|(_, job)| job.placed())) {
            0 => None,
            1 => Some("One allocation".to_owned()),
            count => Some(format!("Up to {count} allocations")),
        };
        if let Some(moved) = moved {
            let names = listed(jobs.iter().map(|(name, _)| name));
            sentences.push(format!(
                "{moved} would stop or move, of these other jobs: {names}."
            ));
        }
        let mut fates = BTreeMap::<&str, Vec<&JobName>>::new();
        for (name, job) in jobs {
            for fate in self.fates(name, job) {
                fates.entry(fate).or_default().push(name);
            }
        }
        for (fate, names) in fates {
            sentences.push(format!("These may {fate}: {}.", listed(names)));
        }
        if self.reach.may_swallow_heartbeats() {
            sentences.push(
                "A client whose heartbeats go to a frozen or cut-off server may lose all its allocations."
                    .to_owned(),
            );
            if self.lever.is_none() {
                sentences.push("The run then heals at once.".to_owned());
            }
        }
        if sentences.is_empty() {
            sentences.push("No allocation of another job would stop or move.".to_owned());
        }
        sentences
    }

    fn fates(&self, name: &JobName, job: &CountedJob) -> Vec<&'static str> {
        let mut fates = Vec::new();
        if job.is_batch() {
            fates.push("start again from their beginning");
        } else if self.may_lose_a_whole_group(job) {
            fates.push("be down, because all instances of a group can be hit");
        }
        if !self.without_sticky_disk.contains(name) {
            fates.push("lose the data on a sticky disk");
        }
        fates
    }

    pub(super) fn may_lose_a_whole_group(&self, job: &CountedJob) -> bool {
        let mut groups = BTreeMap::<&str, Vec<&AllocStub>>::new();
        for alloc in job.placed() {
            groups.entry(&alloc.task_group).or_default().push(alloc);
        }
        groups
            .values()
            .any(|group| self.most_hit(group.iter().copied()) == group.len())
    }

    /// Returns how many of these allocations the faults reach at most.
    fn most_hit<'a>(&self, allocations: impl Iterator<Item = &'a AllocStub>) -> usize {
        let (nodes, at_most) = self.reach.nodes();
        let mut by_node = BTreeMap::<&str, usize>::new();
        for alloc in allocations {
            if nodes.contains(&AgentName(alloc.node_name.clone())) {
                *by_node.entry(&alloc.node_name).or_default() += 1;
            }
        }
        let mut counts = Vec::from_iter(by_node.into_values());
        counts.sort_unstable();
        counts.iter().rev().take(at_most).sum()
    }
}
