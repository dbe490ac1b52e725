//! Ports. All ports of a group are moved to the network of its client, wherever the file defines them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::containers::{self, ContainerShare};
use super::tasks::kept_tasks;
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath, upstreams};
use crate::json::{field_texts, list, list_mut, network_ports, text};

/// A port that a group, or one of its tasks, declares.
struct DeclaredPort {
    label: String,
    /// The port number; 0 for any free port.
    value: u64,
    /// The port on which the program listens in a network of its own; 0 if it has none, or if it is not
    /// specified.
    to: i64,
}

/// Replaces a group's networks by the client's network, with all ports of the group and its tasks.
pub(super) fn fit(
    group: &mut Value,
    replaced: &[String],
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let place = text(group, "Name").to_owned();
    let modes: BTreeSet<String> = field_texts(group, "Networks", "Mode")
        .filter(|mode| !matches!(*mode, "" | "host"))
        .map(str::to_owned)
        .collect();
    let uses_client_network = modes.is_empty();
    note_dns(group, &place, changes);
    note_host_networks(group, &place, changes);
    let mut contained = containers::container_share(group);
    let is_shared = contained == ContainerShare::All
        || contained == ContainerShare::Alone && upstreams::has_upstreams(group);
    if let (true, false, Some(image)) = (is_shared, uses_client_network, &features.own_image) {
        changes.harmless(&place, "its network belongs to an additional container");
        containers::add_network_task(group, image);
        // One container owns the network, and the others use it.
        contained = ContainerShare::Alone;
    }
    // A single container gets a network of its own, so nothing changes for it. All others use the client's
    // network.
    for mode in modes
        .iter()
        .filter(|mode| contained != ContainerShare::Alone || *mode != "bridge")
    {
        changes.assume(
            JobSettingPath::new(&place, "network.mode"),
            Assumption::Network(mode.clone()),
            format!("network mode `{mode}`: replaced by the client's network"),
        );
    }
    let mut ports = take_ports(group);
    let all_replaced = kept_tasks(group, replaced).is_empty();
    if contained == ContainerShare::Alone && !uses_client_network {
        containers::publish_ports(group, labels(&ports));
    } else if !uses_client_network {
        containers::use_client_network(group);
        // In the client's network, a program listens on the same port as in a network of its own. A stand-in takes any.
        for port in &mut ports {
            if !all_replaced && port.value == 0 && port.to > 0 {
                port.value = port.to.unsigned_abs();
            }
        }
    }
    let into_containers = contained == ContainerShare::Alone
        || contained != ContainerShare::None && uses_client_network;
    // Docker maps no ports of a container in the client's network.
    let is_mapped = into_containers && !containers::first_uses_client_network(group);
    let numbered = add_numbered_ports(group, &ports, all_replaced, is_mapped);
    containers::publish_ports(group, labels(&numbered));
    ports.extend(numbered);
    free_repeated_ports(&mut ports, &place, changes);
    // More ports may have been published.
    list_mut(group, "Tasks")
        .iter_mut()
        .for_each(containers::remove_port_map);
    let keeps_to = into_containers || uses_client_network && !all_replaced;
    // To Nomad, no mode and `host` differ, so a change would replace the allocations of `nomad job run`.
    let mode = match text(&group["Networks"][0], "Mode") {
        "" => "",
        _ => "host",
    };
    group["Networks"] = network(mode, &ports, keeps_to);
}

/// Returns the ports of a group and its tasks, and removes those of the tasks.
fn take_ports(group: &mut Value) -> Vec<DeclaredPort> {
    let mut ports = ports_of(list(group, "Networks"));
    for task in list_mut(group, "Tasks") {
        let mut own = ports_of(list(&task["Resources"], "Networks"));
        for port in &mut own {
            port.to = containers::publish_mapped_port(task, &port.label);
        }
        containers::remove_port_map(task);
        if task["Resources"].is_object() {
            task["Resources"]["Networks"] = Value::Null;
        }
        ports.extend(with_unique_labels(own, &ports, task));
    }
    ports
}

fn note_host_networks(group: &Value, place: &str, changes: &mut Changes) {
    for port in crate::json::ports(group) {
        let (label, network) = (text(port, "Label"), text(port, "HostNetwork"));
        if !matches!(network, "" | "default") {
            let setting_path =
                JobSettingPath::new(place, &format!("network.port.{label}.host_network"));
            changes.assume(
                setting_path,
                Assumption::Network(network.to_owned()),
                format!("port `{label}`: in the client's only network, not in `{network}`"),
            );
        }
    }
}

fn note_dns(group: &Value, place: &str, changes: &mut Changes) {
    let of_tasks = list(group, "Tasks").iter().map(|task| &task["Resources"]);
    let owners = of_tasks.chain([group]);
    let mut networks = owners.flat_map(|owner| list(owner, "Networks"));
    if networks.any(|network| network["DNS"].is_object()) {
        changes.assume(
            JobSettingPath::new(place, "network.dns"),
            Assumption::Dns,
            "`dns`: left out, so its tasks resolve names as their client does",
        );
    }
}

/// Makes each fixed port dynamic if an earlier one has the same number.
fn free_repeated_ports(ports: &mut [DeclaredPort], place: &str, changes: &mut Changes) {
    let mut seen = BTreeSet::new();
    for port in ports {
        if port.value != 0 && !seen.insert(port.value) {
            let what = format!(
                "port `{}`: {} is used by another port of the group, so it gets a free one",
                port.label, port.value
            );
            let setting_path = JobSettingPath::new(place, "network.port").join(&port.label);
            changes.assume(setting_path, Assumption::FreePort(port.value), what);
            port.value = 0;
        }
    }
}

fn labels(ports: &[DeclaredPort]) -> Vec<String> {
    ports.iter().map(|port| port.label.clone()).collect()
}

fn ports_of(networks: &[Value]) -> Vec<DeclaredPort> {
    networks
        .iter()
        .flat_map(network_ports)
        .map(|port| DeclaredPort {
            label: text(port, "Label").to_owned(),
            value: port["Value"].as_u64().unwrap_or(0),
            to: port["To"].as_i64().unwrap_or(0),
        })
        .collect()
}

/// Returns a task's ports for its group. If a label is already used there, the port is renamed, also in the
/// task's services.
fn with_unique_labels(
    mut own: Vec<DeclaredPort>,
    others: &[DeclaredPort],
    task: &mut Value,
) -> Vec<DeclaredPort> {
    let mut renamed = BTreeMap::new();
    for port in &mut own {
        if others.iter().any(|other| other.label == port.label) {
            let new = format!("{}-{}", text(task, "Name"), port.label);
            renamed.insert(port.label.clone(), new.clone());
            port.label = new;
        }
    }
    for label in list_mut(&mut task["Config"], "ports") {
        if let Some(new) = label.as_str().and_then(|label| renamed.get(label)) {
            *label = json!(new);
        }
    }
    for_each_service_and_check(task, |block| {
        if let Some(new) = renamed.get(text(block, "PortLabel")) {
            block["PortLabel"] = json!(new);
        }
    });
    own
}

pub(super) fn for_each_service_and_check(owner: &mut Value, mut change: impl FnMut(&mut Value)) {
    for service in list_mut(owner, "Services") {
        change(service);
        for check in list_mut(service, "Checks") {
            change(check);
        }
    }
}

/// Adds a port for each number that services use in place of a label, and makes them use its label.
fn add_numbered_ports(
    group: &mut Value,
    ports: &[DeclaredPort],
    any_port: bool,
    into_containers: bool,
) -> Vec<DeclaredPort> {
    let mut numbers = BTreeSet::new();
    let mut replace_number = |of: &mut Value| {
        let label = text(of, "PortLabel").to_owned();
        let known = ports.iter().any(|port| port.label == label);
        if !known && let Ok(number) = label.parse::<u16>() {
            numbers.insert(number);
            of["PortLabel"] = json!(label_of(number));
        }
    };
    for_each_service_and_check(group, &mut replace_number);
    for task in list_mut(group, "Tasks") {
        for_each_service_and_check(task, &mut replace_number);
    }
    let mut added = Vec::new();
    for number in numbers {
        let (value, to) = if into_containers {
            (0, i64::from(number))
        } else if any_port {
            (0, 0)
        } else {
            (u64::from(number), 0)
        };
        let label = label_of(number);
        added.push(DeclaredPort { label, value, to });
    }
    added
}

fn label_of(number: u16) -> String {
    format!("port-{number}")
}

/// Returns the group's network. With `keeps_to`, its ports are mapped as in the file.
fn network(mode: &str, ports: &[DeclaredPort], keeps_to: bool) -> Value {
    if ports.is_empty() {
        return Value::Null;
    }
    let (mut reserved, mut dynamic) = (Vec::new(), Vec::new());
    for port in ports {
        let to = if keeps_to { port.to } else { 0 };
        let entry =
            json!({ "Label": port.label, "Value": port.value, "To": to, "HostNetwork": "default" });
        if port.value == 0 {
            dynamic.push(entry);
        } else {
            reserved.push(entry);
        }
    }
    json!([{ "Mode": mode, "ReservedPorts": reserved, "DynamicPorts": dynamic }])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_network_of_the_client_keeps_its_mode() {
        for (written, fitted) in [("", ""), ("host", "host"), ("bridge", "host")] {
            let network = json!({ "Mode": written, "DynamicPorts": [{ "Label": "http" }] });
            let mut group = json!({ "Name": "g", "Networks": [network] });
            let features = ClusterFeatures::default();
            fit(&mut group, &[], &features, &mut Changes::default());
            assert_eq!(group["Networks"][0]["Mode"], fitted);
        }
    }

    #[test]
    fn a_dns_block_is_a_listed_change() {
        let mut group =
            json!({ "Name": "g", "Networks": [{ "DNS": { "Servers": ["10.0.0.2"] } }] });
        let mut changes = Changes::default();
        fit(&mut group, &[], &ClusterFeatures::default(), &mut changes);
        assert!(
            changes.all()[0].what.starts_with("`dns`: left out"),
            "{changes:?}"
        );
    }
}
