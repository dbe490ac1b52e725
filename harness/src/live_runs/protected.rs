//! Decides whose allocations no fault may stop.

use std::collections::BTreeSet;

use rehearse_live::cluster::names_production;
use rehearse_nomad::spec::AgentName;
use rehearse_scenario::guard::{CountedJob, ExistingJobs, listed};
use rehearse_scenario::job::JobName;

/// Returns the jobs whose namespace looks like production.
pub(super) fn jobs(existing_jobs: &ExistingJobs) -> impl Iterator<Item = (&JobName, &CountedJob)> {
    let jobs = existing_jobs.jobs.iter();
    jobs.filter(|(name, _)| names_production(&name.namespace))
}

pub(super) fn warning(existing_jobs: &ExistingJobs) -> Option<String> {
    let names = Vec::from_iter(jobs(existing_jobs).map(|(name, _)| name));
    if names.is_empty() {
        return None;
    }
    Some(format!(
        "the namespace of these jobs looks like production, so no fault hits their nodes: {}",
        listed(names)
    ))
}

/// Returns the agents whose nodes no fault may hit. Unless the user has named the scenario, these are all that run more
/// than system jobs, which come back by themselves.
pub(super) fn nodes(existing_jobs: &ExistingJobs, is_named: bool) -> BTreeSet<AgentName> {
    let mut nodes = BTreeSet::new();
    for (name, job) in &existing_jobs.jobs {
        if names_production(&name.namespace) || !is_named && !job.is_system() {
            nodes.extend(job.nodes());
        }
    }
    nodes
}
