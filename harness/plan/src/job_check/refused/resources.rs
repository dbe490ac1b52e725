//! Checks a task's resources, as far as the simulated agent does not support them.

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_jobspec::types::{Job, Resources};

use super::ValidationResult;

/// The default memory of a task, in MB.
const MEMORY_MB: i64 = 300;

/// The value of `memory_max` for no limit.
const NO_LIMIT: i64 = -1;

/// Gives tasks with `cores` the default `cpu`. They may have none, but a [`Job`] does not contain their cores.
pub(super) fn replace_cores(written: &JobFileBlock, job: &mut Job) {
    let blocks = super::below(written, &["group", "task"]).into_iter();
    let tasks = job
        .task_groups
        .iter_mut()
        .flat_map(|group| &mut group.tasks);
    for (block, task) in blocks.chain(written.blocks("task")).zip(tasks) {
        let cores = block
            .block("resources")
            .and_then(|resources| resources.int("cores", 0));
        if let Some(resources) = task.resources.as_mut().filter(|_| cores > Some(0)) {
            resources.cpu = Resources::default().cpu;
        }
    }
}

pub(super) fn validate(resources: &JobFileBlock, verdict: &mut ValidationResult) {
    let cores = resources.int("cores", 0).unwrap_or(0);
    let cpu = resources.int("cpu", 0).unwrap_or(0);
    let at = resources.place("cores");
    let message = "Task can only ask for 'cpu' or 'cores' resource, not both.";
    verdict.refuse_if(cores > 0 && cpu > 0, at, message);
    let message = format!("`cores` must not be less than 0, but it is {cores}");
    verdict.refuse_if(cores < 0 && verdict.since(&[(2, 0, 5)]), at, message);
    if let Some(memory) = resources.int("memory", MEMORY_MB) {
        let most = resources.int("memory_max", 0).unwrap_or(0);
        let is_unlimited = most == NO_LIMIT && verdict.since(&[(1, 7, 3)]);
        let message =
            format!("MemoryMaxMB value ({most}) should be larger than MemoryMB value ({memory})");
        let wrong = most != 0 && !is_unlimited && most < memory;
        verdict.refuse_if(wrong, resources.place("memory_max"), message);
        let secrets = resources.int("secrets", 0).unwrap_or(0);
        let message = format!("`secrets` ({secrets} MB) must be from 0 to `memory` ({memory} MB)");
        let wrong = secrets < 0 || secrets > memory;
        verdict.refuse_if(wrong, resources.place("secrets"), message);
    }
    let devices: Vec<_> = resources.blocks("device").collect();
    for device in &devices {
        let message = "`device` needs a name: a type, `vendor/type` or `vendor/type/name`";
        verdict.refuse_if(device.label().is_empty(), device.at, message);
        for constraint in device.blocks("constraint") {
            let operator = constraint.text("operator").unwrap_or_default();
            let wrong = matches!(operator.as_str(), "distinct_hosts" | "distinct_property")
                || constraint.bool("distinct_hosts") == Some(true)
                || constraint.has("distinct_property");
            let message = "a constraint of a `device` cannot compare allocations";
            verdict.refuse_if(wrong, constraint.at, message);
        }
    }
    if let Some(numa) = resources.block("numa") {
        validate_numa(numa, &devices, verdict);
    }
}

fn validate_numa(numa: &JobFileBlock, devices: &[&JobFileBlock], verdict: &mut ValidationResult) {
    let Some(affinity) = numa.str("affinity") else {
        return;
    };
    let known = ["", "none", "prefer", "require"];
    verdict.one_of(numa, "affinity", &known, |affinity| {
        format!("invalid affinity `{affinity}` of `numa`: use none, prefer or require")
    });
    if matches!(affinity, "prefer" | "require") {
        let what = format!("`affinity = \"{affinity}\"` in `numa`");
        verdict.refuse_without_enterprise(numa.place("affinity"), &what);
    }
    for name in numa.texts("devices").unwrap_or_default() {
        let is_known = devices.iter().any(|device| device.label() == name);
        let message = format!("the task asks for no device `{name}`");
        verdict.refuse_if(!is_known, numa.place("devices"), message);
    }
}
