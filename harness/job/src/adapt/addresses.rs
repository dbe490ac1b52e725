//! Checks, in a group as it is written, that the address of each service leads to a task. Its network is replaced
//! afterwards, which would hide that it does not.

use serde_json::Value;

use super::networks::for_each_service_and_check;
use super::tasks::DOCKER;
use super::{Assumption, Changes, JobSettingPath};
use crate::json::{blocks, list, list_mut, ports, remove_fields, services, tasks, text};

/// Docker refuses these for a container that joins the network of another.
const OF_OWN_NETWORK: [&str; 3] = ["dns_servers", "hostname", "mac_address"];

/// Also gives each service and check the address of its client.
pub(super) fn fit(group: &mut Value, changes: &mut Changes) {
    for (setting_path, service) in services(group) {
        // Its address is that of another machine, or of a proxy.
        if !text(service, "Address").is_empty() || !service["Connect"].is_null() {
            continue;
        }
        let label = text(service, "PortLabel");
        check_address(group, service, &setting_path, label, changes);
        if has_inner_address(service) {
            let name = text(service, "Name");
            changes.assume(
                setting_path.join("address_mode"),
                Assumption::Route(name.to_owned()),
                format!("service `{name}`: has the address of its client, not of its container"),
            );
        }
        for (setting_path, check) in blocks(service, &setting_path, "Checks", "check") {
            let own_label = Some(text(check, "PortLabel")).filter(|own| !own.is_empty());
            if check["Type"] != "script"
                && (own_label.is_some() || has_inner_address(check) != has_inner_address(service))
            {
                check_address(
                    group,
                    check,
                    &setting_path,
                    own_label.unwrap_or(label),
                    changes,
                );
            }
        }
    }
    for port in ports(group).filter(|port| port["To"].as_i64() > Some(0)) {
        let label = text(port, "Label");
        if services(group).all(|(_, service)| !crate::json::texts(service).contains(&label)) {
            check_address(group, port, &JobSettingPath::default(), label, changes);
        }
    }
    if has_own_network(group) {
        check_containers(group, changes);
    }
    use_client_address(group);
    list_mut(group, "Tasks")
        .iter_mut()
        .for_each(use_client_address);
}

fn has_own_network(group: &Value) -> bool {
    !matches!(text(&group["Networks"][0], "Mode"), "" | "host")
}

fn has_inner_address(service_or_check: &Value) -> bool {
    matches!(
        text(service_or_check, "AddressMode"),
        "alloc" | "alloc_ipv6" | "driver"
    )
}

fn check_address(
    group: &Value,
    service_or_check: &Value,
    setting_path: &JobSettingPath,
    label: &str,
    changes: &mut Changes,
) {
    if text(service_or_check, "AddressMode").starts_with("alloc") && !has_own_network(group) {
        changes.mistake(setting_path.join("address_mode"), "`address_mode = \"alloc\"` needs a network in mode `bridge`: in mode `host`, an allocation has no address");
    }
    if has_inner_address(service_or_check) {
        return;
    }
    // A service without a check may only carry tags. With one, Nomad never calls it healthy.
    let is_checked = !service_or_check["Type"].is_null()
        || list(service_or_check, "Checks").iter().any(|check| {
            check["Type"] != "script"
                && text(check, "PortLabel").is_empty()
                && !has_inner_address(check)
        });
    let mut lasting: Vec<_> = tasks(group)
        .filter(|(_, task)| task["Lifecycle"].is_null() || task["Lifecycle"]["Sidecar"] == true)
        .collect();
    lasting.sort_by_key(|(_, task)| !task["Lifecycle"].is_null());
    let are_isolated = lasting.iter().all(|(_, task)| {
        task["Driver"] == DOCKER
            && matches!(
                text(&task["Config"], "network_mode"),
                "" | "bridge" | "default"
            )
            && list(&task["Resources"], "Networks").is_empty()
    });
    if ports(group).any(|port| port["Label"] == label) {
        let is_published = lasting.iter().any(|(_, task)| {
            list(&task["Config"], "ports")
                .iter()
                .any(|port| port == label || port.to_string().contains("${"))
        });
        if let Some((task, _)) = lasting.first()
            && are_isolated
            && !has_own_network(group)
            && !is_published
        {
            changes.flaw(is_checked, task.join("config.ports"), format!("port `{label}` is not in `ports` of any task, so no request reaches a container"));
        }
    } else if let Ok(number) = label.parse::<u64>()
        && (are_isolated || has_own_network(group))
        && !ports(group).any(|port| port["Value"] == number)
    {
        changes.flaw(is_checked, setting_path.join("port"), format!("port {number} is one of the client, which does not lead into the task's network: use the label of a port"));
    }
}

/// Checks that the containers of a group with its own network can join it.
fn check_containers(group: &Value, changes: &mut Changes) {
    for (setting_path, task) in tasks(group).filter(|(_, task)| task["Driver"] == DOCKER) {
        let (setting_path, config) = (setting_path.join("config"), &task["Config"]);
        let mode = text(config, "network_mode");
        let has_ports = ports(group).next().is_some()
            && (list(group, "Tasks").len() == 1 || !list(config, "ports").is_empty());
        if mode.is_empty() {
            for key in OF_OWN_NETWORK
                .into_iter()
                .filter(|key| !config[key].is_null())
            {
                changes.mistake(setting_path.join(key), format!("Docker rejects `{key}` for a container in the network of its group: set it in the group's `network`"));
            }
        } else if has_ports {
            let is_checked =
                services(group).any(|(_, service)| !list(service, "Checks").is_empty());
            changes.flaw(is_checked, setting_path.join("network_mode"), format!("`network_mode = \"{mode}\"` takes the container out of the group's network, to which its ports lead"));
        } else {
            changes.assume(
                setting_path.join("network_mode"),
                Assumption::Network(mode.to_owned()),
                "`network_mode`: replaced by the group's network",
            );
        }
    }
}

fn use_client_address(owner: &mut Value) {
    let mut labels = Vec::new();
    for_each_service_and_check(owner, |block| {
        if has_inner_address(block) {
            remove_fields(block, &["AddressMode"]);
            labels.push(text(block, "PortLabel").to_owned());
        }
    });
    for label in labels {
        if !label.is_empty() && label.parse::<u16>().is_err() {
            super::containers::publish_mapped_port(owner, &label);
        }
    }
}
