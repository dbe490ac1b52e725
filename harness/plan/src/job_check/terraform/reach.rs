//! Checks whether a job's ports can be reached on an AWS cluster, and whether its tasks can run there.
//!
//! Datacenters are from the clients' configuration, and only checked if they are known for all clients.
//! Security groups with unknown rules are not checked, because an unknown rule may open the port.

use std::collections::BTreeSet;

use hcl_edit::structure::{Block, Body};
use rehearse_jobspec::types::{Job, Port};
use rehearse_jobspec::wildcard::Wildcards;
use rehearse_nomad::spec::Role;

use crate::aws::{AwsCluster, MergedAgentConfig, PlannedMachine, RulePeer, words_of};
use crate::job_check::meaning::{self, value_position};
use crate::job_check::{FindingLog, JobFindingSeverity, JobFindingSubject};

/// Checks a job's ports and drivers against the machines that run clients.
pub(super) fn check_against_clients(
    body: &Body,
    job: &Job,
    aws: &AwsCluster,
    log: &mut FindingLog<'_>,
) {
    let Some(client) = aws.of_role(Role::Client).next() else {
        let message = if aws.machines.iter().any(|machine| machine.role.is_none()) {
            "it is unknown which machines of the configuration are clients"
        } else {
            "the configuration has no clients"
        };
        log.report(
            0,
            JobFindingSeverity::Note,
            JobFindingSubject::Port,
            message,
        );
        return;
    };
    check_datacenters(body, job, aws, log);
    let jobs = body.get_blocks("job");
    let groups: Vec<&Block> = jobs.flat_map(|job| job.body.get_blocks("group")).collect();
    for (group, block) in job.task_groups.iter().zip(&groups) {
        check_drivers(block, client, log);
        if !aws.knows_rules_of(client) {
            let message = "some rules of the clients' security groups are unknown, so it was not checked whether ports can be reached";
            log.report(
                0,
                JobFindingSeverity::Note,
                JobFindingSubject::Port,
                message,
            );
            continue;
        }
        for network in group.networks.iter().flatten() {
            for port in network.reserved_ports.iter().flatten() {
                let allowed = allowed_peers(aws, client, port.value.into());
                report_port(block, port, &format!("port {}", port.value), &allowed, log);
            }
            for port in network.dynamic_ports.iter().flatten() {
                // Nomad chooses a port between 20000 and 32000. Only the lowest and the highest are checked.
                let mut allowed = allowed_peers(aws, client, 20_000);
                let last = allowed_peers(aws, client, 32_000);
                allowed.retain(|source| last.contains(source));
                report_port(block, port, "a port between 20000 and 32000", &allowed, log);
            }
        }
    }
}

/// Reports a job whose datacenters do not contain any client.
fn check_datacenters(body: &Body, job: &Job, aws: &AwsCluster, log: &mut FindingLog<'_>) {
    let available: Option<BTreeSet<String>> = aws.of_role(Role::Client).map(datacenter).collect();
    let (Some(available), Some(wanted)) = (available, job.datacenters.as_deref()) else {
        return;
    };
    let is_available = wanted.iter().any(|pattern| {
        available
            .iter()
            .any(|name| Wildcards::Star.matches(pattern, name))
    });
    // The datacenters may depend on a variable without a value.
    if wanted.is_empty() || is_available || crate::job_check::lacks_value(&log.findings) {
        return;
    }
    let block = body.get_blocks("job").next();
    let message = format!(
        "no client is in the job's datacenters (`{}`): the clients are in `{}`",
        wanted.join("`, `"),
        Vec::from_iter(available).join("`, `")
    );
    let at = block.map_or(0, |block| value_position(block, "datacenters"));
    log.error(at, JobFindingSubject::Datacenter, message);
}

/// Returns the datacenter of a machine's agent; `None` if it is unknown.
fn datacenter(machine: &PlannedMachine) -> Option<String> {
    let agent = &machine.agent;
    match agent.get("datacenter") {
        _ if !agent.is_known() => None,
        None => Some("dc1".to_owned()),
        Some(setting) => setting
            .value
            .to_text()
            .filter(|name| !name.contains(['$', '`']) && !machine.user_data.may_be_unknown(name)),
    }
}

/// For each driver, words that occur in a script that installs its requirements.
const PROGRAMS: [(&str, &[&str]); 4] = [
    ("docker", &["docker"]),
    ("java", &["java", "jdk", "jre", "corretto"]),
    ("podman", &["podman"]),
    ("qemu", &["qemu"]),
];

/// Reports tasks with drivers that the clients do not seem to have, according to their configuration and user data.
fn check_drivers(group: &Block, client: &PlannedMachine, log: &mut FindingLog<'_>) {
    for task in group.body.get_blocks("task") {
        if let Some(driver) = meaning::text(task, "driver")
            && let Some((severity, message)) = missing_driver(driver, client)
        {
            let at = value_position(task, "driver");
            log.report(at, severity, JobFindingSubject::Driver, message);
        }
    }
}

/// Returns why a driver is missing; `None` if it is available, or this is unknown.
fn missing_driver(driver: &str, client: &PlannedMachine) -> Option<(JobFindingSeverity, String)> {
    if driver == "raw_exec" {
        let agent = &client.agent;
        let plugin = agent.flag("plugin.raw_exec.config.enabled");
        let offered = agent.is_empty() || plugin.unwrap_or_else(|| is_enabled_by_old_option(agent));
        let message = "the clients' configuration does not enable `raw_exec`";
        return (!offered).then(|| (JobFindingSeverity::Error, message.to_owned()));
    }
    let (_, words) = PROGRAMS.iter().find(|(name, _)| *name == driver)?;
    let script = words_of(client.user_data.text.as_ref()?)
        .as_str()
        .to_lowercase();
    let known = client.user_data.unknown.is_empty();
    let mut plain = script.split_whitespace().filter(|text| !is_encoded(text));
    if !known || plain.any(|text| words.iter().any(|word| text.contains(word))) {
        return None;
    }
    let message = format!(
        "the clients' user data does not install what `{driver}` needs: unless their image contains it, the job stays pending"
    );
    Some((JobFindingSeverity::Warning, message))
}

/// Whether a text looks like the base64 of a key or a certificate, which can contain any short word.
fn is_encoded(text: &str) -> bool {
    text.len() >= 60
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "+/=".contains(c))
}

/// Returns whether `raw_exec` is enabled with the old option, which Nomad still supports.
fn is_enabled_by_old_option(agent: &MergedAgentConfig) -> bool {
    let text = agent.text("client.options.driver.raw_exec.enable");
    text.is_some_and(|text| ["1", "t", "T", "true", "True", "TRUE"].contains(&text.as_str()))
}

/// Returns who can reach a port of the clients.
fn allowed_peers(aws: &AwsCluster, client: &PlannedMachine, port: i64) -> Vec<String> {
    let mut peers = BTreeSet::new();
    for rule in aws.rules_to(client, port) {
        let (RulePeer::Cidr(peer) | RulePeer::Group(peer) | RulePeer::Unknown(peer)) = &rule.peer;
        peers.insert(peer.clone());
    }
    Vec::from_iter(peers)
}

fn report_port(
    group: &Block,
    port: &Port,
    what: &str,
    allowed: &[String],
    log: &mut FindingLog<'_>,
) {
    let networks = group.body.get_blocks("network");
    let mut ports = networks.flat_map(|network| network.body.get_blocks("port"));
    let at = ports
        .find(|block| block.has_labels(&[&port.label]))
        .map_or(0, |block| value_position(block, "static"));
    let label = &port.label;
    if allowed.is_empty() {
        let message =
            format!("no rule of the clients' security groups allows `{label}` ({what}/tcp)");
        log.warn(at, JobFindingSubject::Port, message);
    } else {
        let message = format!("`{label}` ({what}/tcp) is open to {}", allowed.join(", "));
        log.report(
            at,
            JobFindingSeverity::Note,
            JobFindingSubject::OpenPort,
            message,
        );
    }
}
