//! Checks that the labels of ports that a task uses exist. Servers do not check this, so a mistake appears only on the
//! client.

use std::collections::{BTreeMap, BTreeSet};

use regex::regex;
use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_nomad::spelling::suggest;

use super::refused::below;
use super::{FindingLog, JobFindingSubject};

/// Checks a file in which all blocks are known.
pub(super) fn check(file: &JobFileBlock, log: &mut FindingLog<'_>) {
    let no_group = JobFileBlock::default();
    for job in file.blocks("job") {
        for group in job.blocks("group") {
            check_tasks(group, &group.blocks("task").collect::<Vec<_>>(), log);
        }
        for task in job.blocks("task") {
            check_tasks(&no_group, &[task], log);
        }
    }
}

fn labels(owner: &JobFileBlock) -> impl Iterator<Item = &str> {
    let ports = ["port", "reserved_ports"].map(|kind| below(owner, &["network", kind]));
    ports.into_iter().flatten().map(JobFileBlock::label)
}

fn check_tasks(group: &JobFileBlock, tasks: &[&JobFileBlock], log: &mut FindingLog<'_>) {
    let resources = tasks.iter().flat_map(|task| task.blocks("resources"));
    // Ports in `resources` are deprecated, and have other rules.
    if resources.flat_map(labels).next().is_some() {
        return;
    }
    let known: BTreeSet<&str> = labels(group).collect();
    let mut modes = group.blocks("network").map(|network| network.text("mode"));
    let is_host = modes.all(|mode| matches!(mode.as_deref(), Some("" | "host")));
    for task in tasks {
        check_published(task, &known, is_host, log);
        check_variables(task, &known, log);
    }
}

/// Returns whether servers add a port with this label, for Consul Connect.
fn is_added(label: &str) -> bool {
    ["connect-", "connect_", "svc_"]
        .iter()
        .any(|begin| label.starts_with(begin))
}

fn no_such_port(label: &str, known: &BTreeSet<&str>) -> String {
    let hint = suggest(label, known.iter().copied());
    format!("no network of the group has a port `{label}`{hint}")
}

/// Checks `ports` of a container.
fn check_published(
    task: &JobFileBlock,
    known: &BTreeSet<&str>,
    is_host: bool,
    log: &mut FindingLog<'_>,
) {
    let is_container = matches!(task.text("driver").as_deref(), Some("docker" | "podman"));
    let Some(config) = task.block("config").filter(|_| is_container) else {
        return;
    };
    // The driver ignores `ports` if the container joins the network of its group, or of another container.
    let mode = config.text("network_mode");
    let may_join = mode.is_none_or(|mode| mode.contains([':', '$']));
    let reads_ports = is_host && !may_join;
    for label in config.texts("ports").unwrap_or_default() {
        if known.contains(label.as_str()) || label.contains("${") || is_added(&label) {
            continue;
        }
        let (at, why) = (config.place("ports"), no_such_port(&label, known));
        if reads_ports {
            log.task_fails(at, &why);
        } else {
            let message = format!("{why}: nothing is published for it");
            log.warn(at, JobFindingSubject::Port, message);
        }
    }
}

/// Checks `${NOMAD_PORT_label}` and similar variables in the task's command and environment.
fn check_variables(task: &JobFileBlock, known: &BTreeSet<&str>, log: &mut FindingLog<'_>) {
    let environment = task.map("env");
    let mut texts: Vec<(usize, String)> = Vec::new();
    let places: BTreeMap<_, _> = task
        .block("env")
        .into_iter()
        .flat_map(JobFileBlock::attribute_places)
        .collect();
    for (name, value) in &environment {
        let at = places.get(name.as_str()).copied();
        texts.push((at.unwrap_or_else(|| task.place("env")), value.clone()));
    }
    if let Some(config) = task.block("config") {
        if let Some(command) = config.text("command") {
            texts.push((config.place("command"), command));
        }
        if let Some(arguments) = config.texts("args") {
            texts.push((config.place("args"), arguments.join(" ")));
        }
    }
    // In the names of variables, `_` replaces other signs.
    let cleaned = |label: &str| label.replace(|c: char| !c.is_ascii_alphanumeric(), "_");
    // A variable that the client sets for each port.
    let port_variable =
        regex!(r"\$\{(?<name>NOMAD_(?:HOST_|ALLOC_)?(?:PORT|ADDR|IP)_(?<label>[\w-]+))\}");
    for (at, text) in texts {
        for found in port_variable.captures_iter(&text) {
            let (name, label) = (&found["name"], &found["label"]);
            let exists = known.iter().any(|other| cleaned(other) == cleaned(label));
            if !exists && !is_added(label) && !environment.contains_key(name) {
                let message = format!(
                    "{}: Nomad does not set `{name}`",
                    no_such_port(label, known)
                );
                log.warn(at, JobFindingSubject::Port, message);
            }
        }
    }
}
