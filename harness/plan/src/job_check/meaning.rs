//! Checks which versions of Nomad and which nodes the values of a job file require.

use std::collections::BTreeSet;

use hcl_edit::Span as _;
use hcl_edit::structure::{Block, Body};
use rehearse_hcl::nearest;
use rehearse_jobspec::driver_options::{DOCKER_NOT_SIMULATED, DOCKER_SIMULATED};
use rehearse_jobspec::types::{Job, JobType};
use rehearse_nomad::agent_config::{DOCKER_MODES, MODES_RESTRICTED};
use rehearse_nomad::spelling::suggest;
use semver::Version;

use super::{FindingLog, JobFindingSeverity, JobFindingSubject, REHEARSED_DRIVERS};

/// Known drivers: Nomad's own, and plugins with similar names. They never count as misspelled.
const DRIVERS: &[&str] = &[
    "raw_exec", "exec", "exec2", "docker", "java", "qemu", "podman",
];

/// Beginnings of names of template functions, with the first version that has them.
const TEMPLATE_FUNCTIONS: &[(&str, Version)] = &[
    ("nomadService", Version::new(1, 3, 0)),
    ("nomadVar", Version::new(1, 4, 0)),
];

/// Blocks that later versions accept, but ignore.
const IGNORED_FROM_1_10: &[&str] = &[
    "max_client_disconnect",
    "stop_after_client_disconnect",
    "prevent_reschedule_on_lost",
];

/// Returns the drivers of a job's tasks.
pub(super) fn drivers(job: &Job) -> Vec<String> {
    let tasks = job.task_groups.iter().flat_map(|group| &group.tasks);
    let names: BTreeSet<_> = tasks.map(|task| task.driver.clone()).collect();
    names.into_iter().filter(|name| !name.is_empty()).collect()
}

/// Checks a whole file.
pub(super) fn check_values(body: &Body, job: &Job, log: &mut FindingLog<'_>) {
    for block in body.get_blocks("job") {
        check_job(block, job, log);
        for group in block.body.get_blocks("group") {
            check_group(group, log);
        }
        for task in block.body.get_blocks("task") {
            check_task(task, log);
        }
    }
}

/// Returns the position of an attribute's value, or of the block if the attribute is missing.
pub(super) fn value_position(block: &Block, name: &str) -> usize {
    let attribute = block.body.get_attribute(name);
    let span = attribute
        .and_then(|attribute| attribute.value.span())
        .or_else(|| block.ident.span());
    span.map_or(0, |span| span.start)
}

/// Returns the text of an attribute, if it is a constant.
pub(super) fn text<'b>(block: &'b Block, name: &str) -> Option<&'b str> {
    block.body.get_attribute(name)?.value.as_str()
}

/// Returns whether `dynamic` creates blocks with this name. Their content is not checked.
pub(super) fn has_dynamic_block(block: &Block, kind: &str) -> bool {
    let mut dynamic = block.body.get_blocks("dynamic");
    dynamic.any(|block| block.has_exact_labels(&[kind]))
}

fn check_job(block: &Block, job: &Job, log: &mut FindingLog<'_>) {
    if job.job_type == JobType::Sysbatch {
        let what = "job type `sysbatch`";
        log.needs_version(value_position(block, "type"), what, &Version::new(1, 2, 0));
    }
    let at = value_position(block, "datacenters");
    match job.datacenters.as_deref() {
        None | Some([]) => {
            let what = "a job without `datacenters`";
            log.needs_version(at, what, &Version::new(1, 5, 0));
        }
        Some(names) if names.iter().any(|name| name.contains('*')) => {
            let what = "`*` in `datacenters`";
            log.needs_version(at, what, &Version::new(1, 5, 0));
        }
        Some(_) => {}
    }
    let groups = block.body.get_blocks("group");
    let updates = groups.flat_map(|group| group.body.get_blocks("update"));
    let update = block.body.get_blocks("update").chain(updates).next();
    let deployments = Version::new(1, 11, 0);
    if let Some(update) = update
        && job.job_type == JobType::System
        && log.version.is_none_or(|version| *version < deployments)
    {
        let message = "before Nomad 1.11.0, system jobs have no deployments: in `update`, only `max_parallel` and `stagger` have an effect";
        let at = update.ident.span().map_or(0, |span| span.start);
        log.report(
            at,
            JobFindingSeverity::Note,
            JobFindingSubject::Version,
            message,
        );
    }
}

fn check_group(group: &Block, log: &mut FindingLog<'_>) {
    let ignoring = Version::new(1, 10, 0);
    for name in IGNORED_FROM_1_10 {
        if group.body.has_attribute(name) && log.version.is_some_and(|v| *v >= ignoring) {
            let message = format!("Nomad ignores `{name}` from 1.10.0 on: use `disconnect`");
            log.warn(
                value_position(group, name),
                JobFindingSubject::Version,
                message,
            );
        }
    }
    check_services(group, log);
    for task in group.body.get_blocks("task") {
        check_services(task, log);
        check_task(task, log);
    }
}

fn check_services(block: &Block, log: &mut FindingLog<'_>) {
    for service in block.body.get_blocks("service") {
        if text(service, "provider") != Some("nomad") {
            continue;
        }
        let at = value_position(service, "provider");
        let what = "`provider = \"nomad\"`";
        log.needs_version(at, what, &Version::new(1, 3, 0));
        for check in service.body.get_blocks("check") {
            let what = "a `check` of a service with `provider = \"nomad\"`";
            let at = check.ident.span().map_or(at, |span| span.start);
            log.needs_version(at, what, &Version::new(1, 4, 0));
        }
    }
}

fn check_task(task: &Block, log: &mut FindingLog<'_>) {
    if let Some(driver) = text(task, "driver") {
        check_driver(driver, value_position(task, "driver"), log);
        check_driver_options(task, driver, log);
    }
    for template in task.body.get_blocks("template") {
        let Some(data) = template.body.get_attribute("data") else {
            continue;
        };
        let data = data.value.to_string();
        for (function, first) in TEMPLATE_FUNCTIONS {
            if data.contains(function) {
                let what = format!("`{function}` in a template");
                let at = value_position(template, "data");
                log.on_clients(|log| log.needs_version(at, &what, first));
            }
        }
    }
}

/// Options of the driver `raw_exec`.
const RAW_EXEC: &[&str] = &[
    "args",
    "cgroup_v1_override",
    "cgroup_v2_override",
    "command",
    "denied_envvars",
    "oom_score_adj",
    "work_dir",
];

/// Returns the option that was meant. No client would see the typo in a job that is only registered, or whose template
/// waits. Other unknown names are left to the client, because a newer Nomad may have them.
fn misspelled_docker_option(name: &str) -> Option<&'static str> {
    let known = DOCKER_SIMULATED.iter().chain(DOCKER_NOT_SIMULATED).copied();
    if known.clone().any(|known| known == name) {
        return None;
    }
    nearest(name, known)
}

/// Checks the options of a driver, and whether the task says what to run. Servers do not check
/// `config`, so mistakes appear only on the client. The names are from the drivers' own schemas. Those
/// of `java` are checked when the task starts.
fn check_driver_options(task: &Block, driver: &str, log: &mut FindingLog<'_>) {
    let (required, description): (&[&str], _) = match driver {
        "raw_exec" | "exec" => (&["command"], "`command`"),
        "docker" => (&["image"], "`image`"),
        "java" => (&["jar_path", "class"], "`jar_path` or `class`"),
        _ => return,
    };
    let config = task.body.get_blocks("config").next();
    for option in config.iter().flat_map(|config| config.body.attributes()) {
        let name = option.key.as_str();
        let at = option.key.span().map_or(0, |span| span.start);
        if driver == "docker"
            && DOCKER_MODES.contains(&name)
            && log
                .version
                .is_none_or(|version| *version >= MODES_RESTRICTED)
        {
            let message = format!(
                "from Nomad {MODES_RESTRICTED} on, a task with `{name}` starts only on clients with `allowed_modes` or `allow_privileged`"
            );
            log.warn(at, JobFindingSubject::Version, message);
        }
        if driver == "raw_exec" && !RAW_EXEC.contains(&name) {
            let hint = suggest(name, RAW_EXEC.iter().copied());
            log.task_fails(at, &format!("`raw_exec` has no option `{name}`{hint}"));
        }
        if driver == "docker"
            && let Some(meant) = misspelled_docker_option(name)
        {
            let message = format!("`docker` has no option `{name}` (did you mean `{meant}`?)");
            log.task_fails(at, &message);
        }
    }
    let has_required =
        config.is_some_and(|config| required.iter().any(|name| config.body.has_attribute(name)));
    if has_required || has_dynamic_block(task, "config") {
        return;
    }
    let at = config.map_or_else(
        || value_position(task, "driver"),
        |config| config.ident.span().map_or(0, |span| span.start),
    );
    log.task_fails(at, &format!("`{driver}` needs {description} in `config`"));
}

/// Checks whether any node supports the driver.
fn check_driver(driver: &str, at: usize, log: &mut FindingLog<'_>) {
    match &log.options.drivers {
        Some(offered) if !offered.iter().any(|name| name == driver) => {
            let known = offered.join("`, `");
            let message = format!("no node offers driver `{driver}` (offered: `{known}`)");
            log.error(at, JobFindingSubject::Driver, message);
        }
        None if !REHEARSED_DRIVERS.contains(&driver) => {
            let reason = match driver {
                "exec" | "java" | "qemu" => "needs an agent that runs as root",
                _ => "is not built into Nomad: the nodes need a plugin with this name",
            };
            let similar = nearest(driver, DRIVERS.iter().copied()).filter(|near| *near != driver);
            if let Some(similar) = similar {
                let message = format!(
                    "Nomad has no driver `{driver}` (did you mean `{similar}`?): without a plugin with this name, the job stays pending"
                );
                return log.warn(at, JobFindingSubject::Driver, message);
            }
            let here = match driver {
                "exec" => "its program runs without isolation here (`raw_exec`)",
                _ => "the built-in web server replaces the task here",
            };
            let message = format!(
                "clusters of `rehearse` have the drivers `raw_exec` and `docker`: `{driver}` {reason}, so {here}"
            );
            log.report(
                at,
                JobFindingSeverity::Note,
                JobFindingSubject::Rehearsal,
                message,
            );
        }
        _ => {}
    }
}
