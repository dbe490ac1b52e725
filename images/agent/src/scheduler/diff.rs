//! Determines whether a change of a job can be applied to running allocations, or requires replacing them.

use std::collections::BTreeMap;

use rehearse_jobspec::types::{Job, Network, Task, TaskGroup};
use rehearse_jobspec::version;
use semver::Version;

/// Returns whether the change from `old` to `new` replaces the allocations of `group` (a destructive
/// update). Everything that is not compared here is updated in place.
pub(super) fn is_destructive(old: &Job, new: &Job, group: &str) -> bool {
    let find = |job: &'_ Job| job.task_groups.iter().position(|g| g.name == group);
    let (Some(a), Some(b)) = (find(old), find(new)) else {
        return true;
    };
    let (a, b) = (&old.task_groups[a], &new.task_groups[b]);
    a.tasks.len() != b.tasks.len()
        || !same_networks(a.networks.as_deref(), b.networks.as_deref())
        || preferences_differ(old, a, new, b)
        || b.tasks.iter().any(|task| {
            a.tasks
                .iter()
                .find(|other| other.name == task.name)
                .is_none_or(|other| task_differs(old, a, other, new, b, task))
        })
}

/// Returns whether affinities or spreads changed. Up to 1.9, this replaces the allocations.
fn preferences_differ(old: &Job, a: &TaskGroup, new: &Job, b: &TaskGroup) -> bool {
    version::followed() < Version::new(1, 10, 0)
        && (affinities(old, a) != affinities(new, b) || spreads(old, a) != spreads(new, b))
}

fn task_differs(
    old: &Job,
    old_group: &TaskGroup,
    a: &Task,
    new: &Job,
    new_group: &TaskGroup,
    b: &Task,
) -> bool {
    let size = |t: &Task| t.resources.as_ref().map(|r| (r.cpu, r.memory_mb));
    a.driver != b.driver
        || a.lifecycle != b.lifecycle
        || a.templates != b.templates
        || a.dispatch_payload != b.dispatch_payload
        || a.user != b.user
        || a.config.clone().unwrap_or_default() != b.config.clone().unwrap_or_default()
        || a.env.clone().unwrap_or_default() != b.env.clone().unwrap_or_default()
        || combined_meta(old, old_group, a) != combined_meta(new, new_group, b)
        || size(a) != size(b)
}

/// Returns the metadata for a task. Its own values override those of the group, and those override the job's.
pub(crate) fn combined_meta(job: &Job, group: &TaskGroup, task: &Task) -> BTreeMap<String, String> {
    let levels = [&job.meta, &group.meta, &task.meta];
    let mut merged = BTreeMap::new();
    for level in levels.into_iter().flatten() {
        merged.extend(level.clone());
    }
    merged
}

/// Returns the affinities of the job, the group and its tasks, as the scheduler uses them.
pub(super) fn affinities(job: &Job, group: &TaskGroup) -> Vec<rehearse_jobspec::types::Affinity> {
    let tasks = group
        .tasks
        .iter()
        .flat_map(|t| t.affinities.iter().flatten());
    let outer = job.affinities.iter().chain(&group.affinities).flatten();
    outer.chain(tasks).cloned().collect()
}

/// Returns the spreads of the group, followed by those of the job.
pub(super) fn spreads(job: &Job, group: &TaskGroup) -> Vec<rehearse_jobspec::types::Spread> {
    group
        .spreads
        .iter()
        .chain(&job.spreads)
        .flatten()
        .cloned()
        .collect()
}

fn same_networks(a: Option<&[Network]>, b: Option<&[Network]>) -> bool {
    type Shape<'a> = Vec<(&'a str, Vec<(&'a str, u16, i64)>)>;
    fn shape(networks: Option<&[Network]>) -> Shape<'_> {
        networks
            .unwrap_or_default()
            .iter()
            .map(|network| {
                let fixed = network.reserved_ports.iter().flatten();
                let all = fixed.chain(network.dynamic_ports.iter().flatten());
                let ports = all.map(|p| (p.label.as_str(), p.value, p.to)).collect();
                (network.mode.as_str(), ports)
            })
            .collect()
    }
    shape(a) == shape(b)
}
