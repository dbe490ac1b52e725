//! Finds what Nomad's servers accept in a job, but warn of.

use std::collections::BTreeSet;

use crate::types::{Job, TaskGroup};

/// Returns whether `auto_promote` is set, but not in all groups with canaries.
pub fn promotes_only_some(job: &Job) -> bool {
    let mut updates = job.task_groups.iter().flat_map(|group| &group.update);
    updates.clone().any(|update| update.auto_promote)
        && updates.any(|update| update.canary > 0 && !update.auto_promote)
}

/// Returns the warnings about a missing `shutdown_delay`. Without it, instances of a service get
/// requests until their task has ended.
pub fn without_shutdown_delay(group: &TaskGroup) -> Vec<String> {
    let mut warnings = Vec::new();
    let services = || group.services.iter().flatten();
    let scoped: BTreeSet<&str> = services()
        .map(|service| service.task_name.as_str())
        .filter(|task| !task.is_empty())
        .collect();
    let name = &group.name;
    for task in &group.tasks {
        if task.shutdown_delay > 0 {
            continue;
        }
        if scoped.contains(task.name.as_str()) {
            warnings.push(format!(
                "group {name:?} references task {:?} in a service definition, but the task has no shutdown_delay set",
                task.name
            ));
        }
        if task.services.iter().flatten().next().is_some() {
            warnings.push(format!(
                "task {:?} in group {name:?} defines services, but has no shutdown_delay set",
                task.name
            ));
        }
    }
    let waits = group.shutdown_delay.is_some_and(|delay| delay > 0)
        || group.tasks.iter().any(|task| task.shutdown_delay > 0);
    if !waits && services().any(|service| service.task_name.is_empty()) {
        warnings.push(format!(
            "group {name:?} defines services, but neither the group nor any of its tasks have shutdown_delay set"
        ));
    }
    warnings
}
