//! Checks whether the data of an ephemeral disk can move between the clients of an AWS cluster.
//!
//! The new client fetches it from the HTTP API of the old one. If that fails, Nomad starts the tasks without the data.

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_nomad::spec::{HTTP_PORT, Transport};

use crate::aws::{AwsCluster, PlannedMachine};
use crate::job_check::{FindingLog, JobFindingSubject};

/// Reports each `migrate = true`, if a client certainly cannot reach another one.
pub(super) fn check(file: &JobFileBlock, aws: &AwsCluster, log: &mut FindingLog<'_>) {
    let places: Vec<usize> = file
        .blocks("job")
        // Their allocations never move to another client.
        .filter(|job| !matches!(job.text("type").as_deref(), Some("system" | "sysbatch")))
        .flat_map(|job| job.blocks("group"))
        .filter_map(|group| group.block("ephemeral_disk"))
        .filter(|disk| disk.bool("migrate") == Some(true))
        .map(|disk| disk.place("migrate"))
        .collect();
    if places.is_empty() {
        return;
    }
    let Some((from, to, port)) = closed_connection(aws) else {
        return;
    };
    let between = if from.address == to.address {
        format!("between the machines of `{}`", from.address)
    } else {
        format!("from `{}` to `{}`", from.address, to.address)
    };
    for place in places {
        let message = format!(
            "this disk loses its data if it moves between these clients: the security groups close {port}/tcp {between}"
        );
        log.warn(place, JobFindingSubject::OpenPort, message);
    }
}

/// Returns a client, another one whose API it cannot reach, and the port of that API.
fn closed_connection(aws: &AwsCluster) -> Option<(&PlannedMachine, &PlannedMachine, u16)> {
    let clients = Vec::from_iter(aws.machines.iter().filter(|machine| machine.runs_tasks()));
    for to in &clients {
        let Some(port) = to.port("ports.http", HTTP_PORT) else {
            continue;
        };
        for from in &clients {
            let is_same_machine = from.address == to.address && to.count.known() == Some(&1);
            if is_same_machine || region(from) != region(to) {
                continue;
            }
            let closed = aws.closed_ports(from, to).unwrap_or_default();
            if closed.iter().any(|ports| ports.has(Transport::Tcp, port)) {
                return Some((from, to, port));
            }
        }
    }
    None
}

/// Returns the region of Nomad in which a machine is. Allocations never leave their region.
fn region(machine: &PlannedMachine) -> Option<String> {
    match machine.agent.get("region") {
        Some(setting) => setting.value.to_text(),
        None => Some("global".to_owned()),
    }
}
