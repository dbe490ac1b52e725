//! Checks the ports of networks, and the services that use them.

use std::collections::{BTreeMap, BTreeSet};

use super::Violations;
use crate::types::{Network, Service, ServiceCheck, Task, TaskGroup};

/// The highest port.
const PORT_MAX: i64 = 65_535;

/// A port of a network, as written in the job.
#[derive(Clone, Copy, Debug)]
pub struct Port<'a> {
    pub label: &'a str,
    /// The port on the node; 0 if Nomad chooses it.
    pub value: i64,
    /// The port in the allocation; 0 for none, -1 for the same as on the node.
    pub to: i64,
    /// The network of the node; empty for `default`.
    pub host_network: &'a str,
    /// Whether several allocations on a node may use it.
    pub ignore_collision: bool,
    /// Its position in the file.
    pub at: usize,
}

/// The ports so far.
#[derive(Default)]
struct UsedPorts<'a> {
    labels: BTreeSet<&'a str>,
    /// The owner of each port, by the node's network and the port.
    fixed: BTreeMap<(&'a str, i64), String>,
}

impl<'a> UsedPorts<'a> {
    /// Adds a port. Returns conflicts with earlier ones.
    fn add(&mut self, port: &Port<'a>, owner: &str) -> Violations {
        let mut found = Violations::default();
        let Port { label, value, .. } = *port;
        found.push_if(
            self.labels.contains(label),
            format!("Port label {label} already in use by taskgroup network"),
        );
        if value == 0 {
            return found;
        }
        let network = match port.host_network {
            "" => "default",
            other => other,
        };
        match self.fixed.get(&(network, value)) {
            Some(other) => found.push_if(
                !port.ignore_collision,
                format!("Static port {value} already reserved by {other}"),
            ),
            None if value > PORT_MAX => found.push(format!(
                "Port {label} ({value}) cannot be greater than {PORT_MAX}"
            )),
            None => {
                let owner = format!("{owner}:{label}");
                self.fixed.insert((network, value), owner);
            }
        }
        found
    }
}

/// Returns the errors in the ports of a group, and in those that its tasks define in the old way, each
/// with its position.
pub fn errors(group: &[Port<'_>], tasks: &[(&str, Vec<Port<'_>>)]) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    let mut seen = UsedPorts::default();
    for port in group {
        let mut errors = seen.add(port, "taskgroup network");
        seen.labels.insert(port.label);
        let (label, to) = (port.label, port.to);
        errors.push_if(
            to < -1,
            format!("Port {label:?} cannot be mapped to negative value {to}"),
        );
        errors.push_if(
            to > PORT_MAX,
            format!("Port {label:?} cannot be mapped to a port ({to}) greater than {PORT_MAX}"),
        );
        found.extend(errors.messages().into_iter().map(|text| (port.at, text)));
    }
    for (task, ports) in tasks {
        for port in ports {
            let errors = seen.add(port, task);
            found.extend(errors.messages().into_iter().map(|text| (port.at, text)));
        }
    }
    found
}

/// The ports that a task's service uses.
#[derive(Clone, Debug)]
pub struct PortUser<'a> {
    /// The service's name.
    pub name: &'a str,
    /// Its port: a label, or a number.
    pub port: &'a str,
    /// Whether `address_mode` is `driver`. Then the port may be a number.
    pub by_driver: bool,
    /// Its health checks that need a port.
    pub checks: Vec<CheckedPort<'a>>,
    /// Its position in the file.
    pub at: usize,
}

/// The port that a health check asks.
#[derive(Clone, Debug)]
pub struct CheckedPort<'a> {
    /// The check's name.
    pub check: &'a str,
    /// Empty for that of the service.
    pub port: &'a str,
    /// Whether the check's `address_mode` is `driver`.
    pub by_driver: bool,
    /// Its position in the file.
    pub at: usize,
}

/// Returns the errors in the ports that a task's services use. (Those of a group's services are not checked.)
pub fn unknown_port_errors(
    services: &[PortUser<'_>],
    labels: &BTreeSet<&str>,
) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    for service in services {
        // Each label, with the first place that names it.
        let mut named = BTreeMap::new();
        let is_driver_port = service.by_driver && is_number(service.port);
        if !service.port.is_empty() && !is_driver_port {
            named.insert(service.port, service.at);
        }
        for checked in &service.checks {
            let check = checked.check;
            let (port, at) = match checked.port {
                "" => (service.port, service.at),
                own => (own, checked.at),
            };
            let error = match port.parse::<i64>() {
                _ if port.is_empty() => format!("check {check:?} is missing a port"),
                Ok(1..) if checked.by_driver => continue,
                Ok(number) if checked.by_driver => {
                    format!("check {check:?} has invalid numeric port {number}")
                }
                Ok(number) => format!(
                    "check {check:?} cannot use a numeric port {number} without setting address_mode=\"driver\""
                ),
                Err(_) => {
                    named.entry(port).or_insert(at);
                    continue;
                }
            };
            found.push((at, error));
        }
        for (port, at) in named {
            if !labels.contains(port) {
                let name = service.name;
                let error =
                    format!("port label {port:?} referenced by services {name} does not exist");
                found.push((at, error));
            }
        }
    }
    found
}

fn is_number(port: &str) -> bool {
    port.parse::<i64>().is_ok()
}

/// Returns the ports of a job's networks.
fn network_ports(networks: Option<&[Network]>) -> Vec<Port<'_>> {
    let networks = networks.into_iter().flatten();
    let ports = networks.flat_map(|n| n.reserved_ports.iter().chain(&n.dynamic_ports).flatten());
    ports
        .map(|port| Port {
            label: &port.label,
            value: i64::from(port.value),
            to: port.to,
            host_network: &port.host_network,
            ignore_collision: false,
            at: 0,
        })
        .collect()
}

fn task_ports(task: &Task) -> Vec<Port<'_>> {
    let resources = task.resources.as_ref();
    network_ports(resources.and_then(|own| own.networks.as_deref()))
}

/// Returns the errors in the ports of a group and its tasks.
pub(super) fn group_errors(group: &TaskGroup) -> Violations {
    let tasks = group.tasks.iter();
    let tasks: Vec<_> = tasks
        .map(|task| (task.name.as_str(), task_ports(task)))
        .collect();
    let errors = errors(&network_ports(group.networks.as_deref()), &tasks);
    errors.into_iter().map(|(_, text)| text).collect()
}

/// Returns the errors in the ports that a task's services use.
pub(super) fn service_errors(task: &Task, group: &TaskGroup) -> Violations {
    let ports = network_ports(group.networks.as_deref());
    let ports = ports.into_iter().chain(task_ports(task));
    let labels = ports.map(|port| port.label).collect();
    let services: Vec<_> = task.services.iter().flatten().map(port_user).collect();
    let errors = unknown_port_errors(&services, &labels);
    errors.into_iter().map(|(_, text)| text).collect()
}

fn port_user(service: &Service) -> PortUser<'_> {
    let checks = service.checks.iter().flatten();
    let needs_port = |check: &&ServiceCheck| needs_port(&check.check_type);
    PortUser {
        name: &service.name,
        port: &service.port_label,
        by_driver: false,
        checks: checks
            .filter(needs_port)
            .map(|check| CheckedPort {
                check: &check.name,
                port: &check.port_label,
                by_driver: false,
                at: 0,
            })
            .collect(),
        at: 0,
    }
}

/// Returns whether a check of this type needs a port. Unlike elsewhere in Nomad, case matters here.
pub fn needs_port(check_type: &str) -> bool {
    matches!(check_type, "grpc" | "http" | "tcp")
}
