//! Checks tasks.

use std::collections::BTreeMap;

use rehearse_hcl::duration;

use super::{
    DISK_MB, Rules, Violations, conditions, escapes, escapes_from, parse_uint_error, ports,
    services,
};
use crate::types::{JobType, LogConfig, Resources, Task, TaskGroup, Template};

pub(super) fn errors(
    task: &Task,
    group: &TaskGroup,
    kind: JobType,
    rules: Rules<'_>,
) -> Violations {
    let mut found = Violations::default();
    found.push_if(task.name.is_empty(), "Missing task name");
    found.push_if(
        task.name == "alloc" && rules.since(&[(1, 11, 0)]),
        "Task cannot be named \"alloc\"",
    );
    found.push_if(
        task.name.contains(['/', '\\']),
        "Task name cannot include slashes",
    );
    found.push_if(
        task.name.contains('\0'),
        "Task name cannot include null characters",
    );
    found.push_if(task.driver.is_empty(), "Missing task driver");
    if task.kill_timeout.is_some_and(|t| t < 0) {
        found.push_at("kill_timeout", "KillTimeout must be a positive value");
    }
    if rules.since(&[(1, 3, 14), (1, 4, 10), (1, 5, 6)]) {
        if let Some(text) = kill_timeout_error(task, group, kind) {
            found.push_at("kill_timeout", text);
        }
    }
    if task.shutdown_delay < 0 {
        found.push_at("shutdown_delay", "ShutdownDelay must be a positive value");
    }
    match &task.resources {
        None => found.push("Missing task resources"),
        Some(resources) => found.push_combined(Some("resources"), resource_errors(resources)),
    }
    if let Some(logs) = &task.log_config {
        found.push_combined(Some("logs"), log_errors(logs));
    }
    check_conditions(task, kind, rules, &mut found);
    let mut service_errors = services::task_errors(task.services.as_deref());
    if rules.is_job_only {
        service_errors.append(ports::service_errors(task, group));
    }
    found.push_combined(None, service_errors);
    check_templates(task, &mut found);
    let payload = task.dispatch_payload.as_ref();
    if payload.is_some_and(|payload| escapes_from(2, &payload.file)) {
        let text = "Dispatch Payload validation failed: destination escapes allocation directory";
        found.push_at("dispatch_payload.file", text);
    }
    if rules.is_job_only {
        found.append(log_size_error(task).into_iter().collect());
    }
    found
}

fn check_conditions(task: &Task, kind: JobType, rules: Rules<'_>, found: &mut Violations) {
    let all = task.constraints.as_deref();
    conditions::constraints(all, rules, found);
    for (i, constraint) in all.unwrap_or_default().iter().enumerate() {
        let (number, operand) = (i + 1, constraint.operand.as_str());
        if matches!(operand, "distinct_hosts" | "distinct_property") {
            let text =
                format!("Constraint {number} has disallowed Operand at task level: {operand}");
            found.push_in(("constraint", i), text);
        }
    }
    conditions::affinities(task.affinities.as_deref(), kind, found);
}

/// Reports a task that may need more time to end than its deployment may wait. The spelling is Nomad's.
fn kill_timeout_error(task: &Task, group: &TaskGroup, kind: JobType) -> Option<String> {
    let (kill, progress) = (task.kill_timeout?, group.update.as_ref()?.progress_deadline);
    let late = kind == JobType::Service && progress > 0 && kill > progress;
    late.then(|| {
        let (kill, progress) = (duration::format(kill), duration::format(progress));
        format!("KillTimout ({kill}) longer than the group's ProgressDeadline ({progress})")
    })
}

/// Reports logs that may be larger than the disk of the allocation. Its size is always Nomad's default here.
fn log_size_error(task: &Task) -> Option<String> {
    let logs = task.log_config.as_ref()?;
    let size = logs.max_files.saturating_mul(logs.max_file_size_mb);
    (size >= DISK_MB).then(|| {
        format!("log storage ({size} MB) must be less than requested disk capacity ({DISK_MB} MB)")
    })
}

fn check_templates(task: &Task, found: &mut Violations) {
    let mut destinations: BTreeMap<&str, usize> = BTreeMap::new();
    for (i, template) in task.templates.iter().flatten().enumerate() {
        let title = format!("Template {} validation failed", i + 1);
        found.push_titled(Some(("template", i)), &title, template_errors(template));
        if let Some(other) = destinations.get(template.dest_path.as_str()) {
            let text = format!("Template {} has same destination as {other}", i + 1);
            found.push_in(("template", i), text);
        } else {
            destinations.insert(&template.dest_path, i + 1);
        }
    }
}

fn template_errors(template: &Template) -> Violations {
    let mut found = Violations::default();
    found.push_if(
        template.source_path.is_empty() && template.embedded_tmpl.is_empty(),
        "Must specify a source path or have an embedded template",
    );
    found.push_if(
        template.dest_path.is_empty(),
        "Must specify a destination for the template",
    );
    found.push_if(
        escapes(&template.dest_path),
        "destination escapes allocation directory",
    );
    match template.change_mode.as_str() {
        "noop" | "restart" | "script" => {}
        // The default signal is SIGHUP, which was already set.
        "signal" => found.push_if(
            template.envvars,
            "cannot use signals with env var templates",
        ),
        _ => found.push(
            "Invalid change mode. Must be one of the following: noop, signal, script, restart",
        ),
    }
    found.push_if(template.splay < 0, "Must specify positive splay value");
    let octal = u32::from_str_radix(&template.perms, 8);
    found.push_if(
        !template.perms.is_empty() && octal.map_or(true, |mode| mode > 0o7777),
        format!(
            "Failed to parse {:?} as octal: {}",
            template.perms,
            parse_uint_error(&template.perms)
        ),
    );
    found
}

fn resource_errors(resources: &Resources) -> Violations {
    let mut least = Violations::default();
    if resources.cpu < 1 {
        let text = format!("minimum CPU value is 1; got {}", resources.cpu);
        least.push_at("cpu", text);
    }
    if resources.memory_mb < 10 {
        let text = format!("minimum MemoryMB value is 10; got {}", resources.memory_mb);
        least.push_at("memory", text);
    }
    let mut found = Violations::default();
    found.push_combined(None, least);
    found
}

fn log_errors(logs: &LogConfig) -> Violations {
    let mut found = Violations::default();
    if logs.max_files < 1 {
        let text = format!("minimum number of files is 1; got {}", logs.max_files);
        found.push_at("max_files", text);
    }
    if logs.max_file_size_mb < 1 {
        let text = format!("minimum file size is 1MB; got {}", logs.max_file_size_mb);
        found.push_at("max_file_size", text);
    }
    found
}
