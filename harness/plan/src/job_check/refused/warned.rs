//! Reports what servers accept, but warn of.

use rehearse_jobspec::jobspec::{JobFileBlock, stored_weight, warnings};
use rehearse_jobspec::types::{Job, SECOND};

use super::group::Group;
use super::{JobFindingSeverity, ValidationResult};

/// The default of the servers' `job_max_count`.
const JOB_MAX_COUNT: i64 = 50_000;

/// Warns of more allocations than servers accept by default. It is no error, because they can raise the limit.
fn check_total_count(job: &Job, block: &JobFileBlock, verdict: &mut ValidationResult) {
    let counts = job.task_groups.iter().map(|group| group.count);
    let total = counts.clone().fold(0, i64::saturating_add);
    if total > JOB_MAX_COUNT && verdict.since(&[(1, 11, 0)]) {
        let largest = counts.zip(block.groups()).max_by_key(|(count, _)| *count);
        let message = format!(
            "the counts of all groups add up to {total}: from Nomad 1.11.0 on, servers reject more than \
             {JOB_MAX_COUNT}, unless their `job_max_count` is higher"
        );
        verdict.warn(
            largest.map_or(block.at, |(_, group)| group.place("count")),
            message,
        );
    }
}

/// Reports warnings that depend on the whole job, with Nomad's default values.
pub(super) fn check_job(job: &Job, block: &JobFileBlock, verdict: &mut ValidationResult) {
    check_total_count(job, block, verdict);
    let groups = block.groups().map(|group| group.at);
    for (group, at) in job.task_groups.iter().zip(groups) {
        let parallel = group
            .update
            .as_ref()
            .map_or(0, |update| update.max_parallel);
        if group.count > 1 && parallel > group.count {
            let message = format!(
                "`max_parallel` ({parallel}) is more than `count` ({}): an update replaces all allocations at once",
                group.count
            );
            verdict.warn(at, message);
        }
        let mut policies = group.reschedule_policy.iter();
        if verdict.since(&[(2, 0, 6)])
            && policies.any(|policy| policy.unlimited && policy.delay < 5 * SECOND)
        {
            let message = "with unlimited attempts and a `delay` below 5s in `reschedule`, a task that cannot start keeps the scheduler busy";
            verdict.warn(at, message);
        }
        if verdict.since(&[(2, 0, 1)]) && !warnings::without_shutdown_delay(group).is_empty() {
            let message = "Nomad warns about services whose tasks have no `shutdown_delay`: requests may still reach them when they end";
            verdict
                .warned
                .push((at, JobFindingSeverity::Note, message.to_owned()));
        }
    }
    if warnings::promotes_only_some(job) {
        let message = "`auto_promote` has no effect unless all groups with canaries have it";
        verdict.warn(block.at, message);
    }
    let periodic = block
        .block("periodic")
        .filter(|periodic| periodic.has("cron"));
    if let Some(periodic) = periodic.filter(|_| verdict.since(&[(1, 6, 2)])) {
        let message = "`cron` is deprecated: use `crons`, with a list";
        verdict.warn(periodic.place("cron"), message);
    }
}

/// Warns of weights outside of the valid range, which Nomad converts to other values.
pub(super) fn check_affinities(block: &JobFileBlock, verdict: &mut ValidationResult) {
    for affinity in block.blocks("affinity") {
        let weight = affinity.int("weight", 50).unwrap_or(50);
        let kept = stored_weight(weight);
        if i64::from(kept) != weight {
            let message =
                format!("Nomad would read the weight {weight} as {kept}: use -100 to 100");
            verdict.warn(affinity.place("weight"), message);
        }
    }
}

pub(super) fn check_group(group: &Group<'_>, verdict: &mut ValidationResult) {
    check_affinities(group.block, verdict);
    for network in group.networks() {
        if network.int("mbits", 0).is_some_and(|mbits| mbits > 0) {
            let message = "`mbits` has no effect since Nomad 0.12: remove it";
            verdict.warn(network.place("mbits"), message);
        }
    }
    for task in &group.tasks {
        check_task(task, verdict);
    }
}

fn check_task(task: &JobFileBlock, verdict: &mut ValidationResult) {
    check_affinities(task, verdict);
    for resources in task.blocks("resources") {
        if let Some(network) = resources.block("network") {
            let message = "`network` in `resources` is deprecated: move it to the group";
            verdict.warn(network.at, message);
        }
        if resources.has("iops") {
            let message = "`iops` has no effect since Nomad 0.9: remove it";
            verdict.warn(resources.place("iops"), message);
        }
    }
    for template in task
        .blocks("template")
        .filter(|template| template.has("vault_grace"))
    {
        let message = "`vault_grace` has no effect since Nomad 0.11: remove it";
        verdict.warn(template.place("vault_grace"), message);
    }
    if !verdict.since(&[(1, 7, 0)]) {
        return;
    }
    for identity in task.blocks("identity") {
        let name = identity.text("name").unwrap_or_default();
        if !matches!(name.as_str(), "" | "default") {
            check_identity(identity, verdict);
        }
    }
}

fn check_identity(identity: &JobFileBlock, verdict: &mut ValidationResult) {
    match identity.texts("aud").map(|all| all.len()) {
        Some(0) => {
            let message = "an identity without `aud` is accepted by every service";
            verdict.warn(identity.at, message);
        }
        Some(2..) => {
            let message =
                "with several services in `aud`, each one can use the identity at the others";
            verdict.warn(identity.place("aud"), message);
        }
        _ => {}
    }
    if identity.duration("ttl", 0) == Some(0) {
        let message = "an identity without `ttl` never expires";
        verdict.warn(identity.at, message);
    }
    let restarts = identity.str("change_mode") == Some("restart");
    if identity.bool("env") == Some(true) && !restarts {
        let message =
            "a task with `env = true` needs `change_mode = \"restart\"` to see a renewed identity";
        verdict.warn(identity.place("env"), message);
    }
}
