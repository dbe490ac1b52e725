//! Checks task groups.

use std::collections::HashMap;

use super::{Rules, Violations, conditions, policies, ports, services, task};
use crate::types::{Job, JobType, Scaling, TaskGroup};

/// Returns errors in the combination of groups, in one list for each group.
pub(super) fn errors_between_groups(job: &Job, rules: Rules<'_>) -> Vec<Violations> {
    let mut all = Vec::new();
    let mut seen: HashMap<&str, usize> = HashMap::new();
    for (i, group) in job.task_groups.iter().enumerate() {
        let mut found = Violations::default();
        if group.name.is_empty() {
            found.push(format!("Job task group {} missing name", i + 1));
        } else if let Some(first) = seen.get(group.name.as_str()) {
            found.push(format!(
                "Job task group {} redefines '{}' from group {}",
                i + 1,
                group.name,
                first + 1
            ));
        }
        seen.entry(&group.name).or_insert(i);
        if group.shutdown_delay.is_some_and(|delay| delay < 0) {
            found.push_at("shutdown_delay", "ShutdownDelay must be a positive value");
        }
        if let Some(text) = policies::stop_after_disconnect(group, job.job_type, rules) {
            found.push_at("stop_after_client_disconnect", text);
        }
        if job.job_type == JobType::System && group.count > 1 {
            let text = format!(
                "Job task group {} has count {}. Count cannot exceed 1 with system scheduler",
                group.name, group.count
            );
            found.push_at("count", text);
        }
        if let Some(text) = policies::disconnect_with_reschedule(group, rules) {
            found.push_at("max_client_disconnect", text);
        }
        all.push(found);
    }
    all
}

/// Returns the errors of a group, including its tasks.
pub(super) fn errors(group: &TaskGroup, kind: JobType, rules: Rules<'_>) -> Violations {
    let mut found = own_errors(group, kind, rules);
    for (_, text) in errors_between_tasks(group) {
        found.push(text);
    }
    for task in &group.tasks {
        let title = format!("Task {} validation failed", task.name);
        found.push_titled(None, &title, task::errors(task, group, kind, rules));
    }
    found
}

/// Returns the errors of a group, without its tasks.
pub(super) fn own_errors(group: &TaskGroup, kind: JobType, rules: Rules<'_>) -> Violations {
    let mut found = Violations::default();
    found.push_if(group.name.is_empty(), "Missing task group name");
    found.push_if(
        group.name.contains('\0'),
        "Task group name contains null character",
    );
    if group.count < 0 {
        found.push_at("count", "Task group count can't be negative");
    }
    found.push_if(
        rules.is_job_only && group.tasks.is_empty(),
        "Missing tasks for task group",
    );
    found.append(policies::disconnect(group, kind, rules));
    conditions::constraints(group.constraints.as_deref(), rules, &mut found);
    conditions::affinities(group.affinities.as_deref(), kind, &mut found);
    check_policies(group, kind, rules, &mut found);
    if rules.is_job_only {
        let errors = ports::group_errors(group);
        found.push_titled(None, "Task group network validation failed", errors);
    }
    let title = "Task group service validation failed";
    found.push_titled(None, title, services::group_errors(group, rules));
    if let Some(scaling) = &group.scaling {
        let title = "Task group scaling policy validation failed";
        let errors = scaling_errors(scaling, group.count);
        found.push_titled(Some(("scaling", 0)), title, errors);
    }
    found
}

/// Checks `restart`, `spread`, `reschedule`, `update` and `migrate`.
fn check_policies(group: &TaskGroup, kind: JobType, rules: Rules<'_>, found: &mut Violations) {
    match &group.restart_policy {
        Some(policy) => found.push_combined(Some("restart"), policies::restart(policy)),
        None => found.push(format!(
            "Task Group {} should have a restart policy",
            group.name
        )),
    }
    conditions::spreads(group.spreads.as_deref(), kind, found);
    if let Some(policy) = &group.reschedule_policy {
        match kind {
            JobType::System | JobType::Sysbatch if rules.since(&[(1, 11, 0)]) => {
                let text = "System or sysbatch jobs should not have a reschedule policy";
                found.push_at("reschedule", text);
            }
            JobType::System => {
                let text = "System jobs should not have a reschedule policy";
                found.push_at("reschedule", text);
            }
            _ => found.push_combined(Some("reschedule"), policies::reschedule(policy, rules)),
        }
    }
    let word = serde_json::json!(kind);
    if let Some(update) = &group.update {
        if !matches!(kind, JobType::Service | JobType::System) {
            let text = format!("Job type {word} does not allow update block");
            found.push_at("update", text);
        }
        found.push_combined(Some("update"), policies::update(update));
    }
    if let Some(migrate) = &group.migrate {
        match kind {
            JobType::Service => found.push_combined(Some("migrate"), policies::migrate(migrate)),
            _ => {
                let text = format!("Job type {word} does not allow migrate block");
                found.push_at("migrate", text);
            }
        }
    }
}

fn scaling_errors(scaling: &Scaling, count: i64) -> Violations {
    // These are Nomad's defaults.
    let (min, max) = (scaling.min.unwrap_or(count), scaling.max.unwrap_or(-1));
    let wrong = [
        (max < 0, "maximum count must be specified and non-negative"),
        (
            max >= 0 && max < min,
            "maximum count must not be less than minimum count",
        ),
        (min < 0, "minimum count must be specified and non-negative"),
        (
            max < count,
            "task group count must not be greater than maximum count in scaling policy",
        ),
        (
            count < min,
            "task group count must not be less than minimum count in scaling policy",
        ),
    ];
    let wrong = wrong.iter().filter(|(wrong, _)| *wrong);
    wrong
        .map(|(_, text)| format!("Scaling policy invalid: {text}"))
        .collect()
}

/// Returns errors in the combination of tasks, with the number of the task; `None` if several are concerned.
pub(super) fn errors_between_tasks(group: &TaskGroup) -> Vec<(Option<usize>, String)> {
    let mut found = Vec::new();
    let mut seen: HashMap<&str, usize> = HashMap::new();
    for (i, task) in group.tasks.iter().enumerate() {
        if task.name.is_empty() {
            found.push((Some(i), format!("Task {} missing name", i + 1)));
        } else if let Some(first) = seen.get(task.name.as_str()) {
            let text = format!(
                "Task {} redefines '{}' from task {}",
                i + 1,
                task.name,
                first + 1
            );
            found.push((Some(i), text));
        }
        seen.entry(&task.name).or_insert(i);
    }
    if group.tasks.iter().filter(|task| task.leader).count() > 1 {
        let text = "Only one task may be marked as leader".to_owned();
        found.push((None, text));
    }
    found
}
