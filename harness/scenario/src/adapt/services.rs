//! Replaces Consul services by Nomad's own services, if there is no Consul.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::json::{list, list_mut, remove_fields, text};
use super::{ClusterFeatures, Notes};

/// Settings that only Consul services have.
const CONSUL_SETTINGS: &[&str] = &[
    "CanaryMeta",
    "Cluster",
    "Connect",
    "EnableTagOverride",
    "Identity",
    "Kind",
    "Meta",
    "TaggedAddresses",
    "Weights",
];
/// Settings that only checks of Consul services have.
const CONSUL_CHECK_SETTINGS: &[&str] = &[
    "AddressMode",
    "Advertise",
    "Args",
    "Command",
    "Expose",
    "FailuresBeforeCritical",
    "FailuresBeforeWarning",
    "GRPCService",
    "GRPCUseTLS",
    "InitialStatus",
    "Notes",
    "SuccessBeforePassing",
    "TLSServerName",
    "TLSSkipVerify",
];
/// How the labels of ports begin that Nomad adds for Connect.
const CONNECT_PORT: &str = "connect-";
/// The default interval and timeout of a check. Nomad requires both; Consul has defaults.
const SECOND: u64 = 1_000_000_000;
/// The longest interval of a check that replaces one of Consul. Nomad does the first check at once, when the
/// program may not listen yet; Consul does it later.
const MAX_CHECK_INTERVAL: u64 = 10 * SECOND;

/// Converts the services of a group and its tasks to Nomad services.
pub(super) fn fit(
    group: &mut Value,
    replaced: &[String],
    features: &ClusterFeatures,
    notes: &mut Notes,
) {
    let place = text(group, "Name").to_owned();
    let mut names = Vec::new();
    let mut checked_more_often = false;
    let network = group["Networks"][0].clone();
    let all_replaced = list(group, "Tasks")
        .iter()
        .all(|task| replaced.iter().any(|name| name == text(task, "Name")));
    let mut convert = |services: &mut [Value], is_replaced: bool| {
        for service in services {
            if text(service, "Provider") != "nomad" && !features.has_consul() {
                names.push(text(service, "Name").to_owned());
                service["Provider"] = json!("nomad");
                service["AddressMode"] = json!("auto");
                remove_fields(service, CONSUL_SETTINGS);
                check_own_port(service, &network, &place, notes);
                for check in list_mut(service, "Checks") {
                    if check["Interval"]
                        .as_u64()
                        .is_some_and(|time| time > MAX_CHECK_INTERVAL)
                    {
                        check["Interval"] = json!(MAX_CHECK_INTERVAL);
                        checked_more_often = true;
                    }
                }
            }
            without_connect(service, &network, &place, notes);
            fit_checks(service, is_replaced, &place, notes);
        }
    };
    convert(list_mut(group, "Services"), all_replaced);
    for task in list_mut(group, "Tasks") {
        let is_replaced = replaced.iter().any(|name| name == text(task, "Name"));
        convert(list_mut(task, "Services"), is_replaced);
    }
    for task in list(group, "Tasks")
        .iter()
        .filter(|_| !features.has_consul())
    {
        let name = text(task, "Name");
        if !replaced.iter().any(|one| one == name) {
            for what in uses_of_consul(task) {
                notes.add(
                    &format!("{place}.{name}"),
                    format!("{what}, because there is no Consul here (`--consul` adds it)"),
                );
            }
        }
    }
    if !names.is_empty() {
        let checked_more_often = if checked_more_often {
            ", and checked every 10 s"
        } else {
            ""
        };
        let names = names.join(", ");
        let what = format!("Consul services: registered with Nomad{checked_more_often} ({names})");
        notes.add(&place, what);
    }
}

/// Returns what happens to the names of Consul's DNS, and to the addresses of its API, that a task's program gets.
fn uses_of_consul(task: &Value) -> BTreeSet<String> {
    let mut values = vec![&task["Config"], &task["Env"]];
    values.extend(
        list(task, "Templates")
            .iter()
            .map(|one| &one["EmbeddedTmpl"]),
    );
    let mut uses = BTreeSet::new();
    while let Some(value) = values.pop() {
        values.extend(value.as_array().into_iter().flatten());
        values.extend(
            value
                .as_object()
                .into_iter()
                .flat_map(|fields| fields.values()),
        );
        let text = value.as_str().unwrap_or_default();
        for word in text.split(|c: char| !c.is_ascii_alphanumeric() && !"-_.:".contains(c)) {
            let has_kind = |host: &str| {
                [".service.", ".node.", ".query.", ".virtual.", ".connect."]
                    .iter()
                    .any(|kind| host.contains(kind))
            };
            let hosts = word.split(':').map(|host| host.trim_end_matches('.'));
            let names = hosts.filter(|host| host.ends_with(".consul") && has_kind(host));
            uses.extend(names.map(|name| format!("`{name}`: does not resolve")));
            uses.extend(
                word.ends_with(":8500")
                    .then(|| "port 8500: nothing answers".to_owned()),
            );
        }
    }
    uses
}

/// Removes from a Consul service what needs Envoy, or a network that clients cannot create here.
fn without_connect(service: &mut Value, network: &Value, place: &str, notes: &mut Notes) {
    if text(service, "Provider") == "nomad" {
        return;
    }
    let name = text(service, "Name").to_owned();
    if !service["Connect"].is_null() {
        notes.add(
            place,
            format!("service `{name}`: plain connections in place of Consul Connect"),
        );
        remove_fields(service, &["Connect", "Kind"]);
        check_own_port(service, network, place, notes);
    }
    let mut use_client_address = |of: &mut Value| {
        remove_fields(of, &["Expose"]);
        if text(of, "AddressMode").starts_with("alloc") {
            notes.add(
                place,
                format!("service `{name}`: has the address of its client, not of its allocation"),
            );
            remove_fields(of, &["AddressMode"]);
        }
    };
    use_client_address(service);
    list_mut(service, "Checks")
        .iter_mut()
        .for_each(use_client_address);
}

/// Changes checks of ports that only Connect has, because its proxies do not run here.
fn check_own_port(service: &mut Value, network: &Value, place: &str, notes: &mut Notes) {
    let name = text(service, "Name").to_owned();
    let exists = |label: &str| {
        let mut ports = ["ReservedPorts", "DynamicPorts"]
            .into_iter()
            .flat_map(|kind| list(network, kind));
        ports.any(|port| text(port, "Label") == label)
    };
    for check in list_mut(service, "Checks") {
        let label = text(check, "PortLabel").to_owned();
        if label.starts_with(CONNECT_PORT) && !exists(&label) {
            let what = format!(
                "service `{name}`: its check of port `{label}` uses the service's own port"
            );
            notes.add(place, what);
            check["PortLabel"] = json!("");
        }
    }
}

/// Removes or changes checks that Nomad does not support, or that the built-in workload would not pass.
fn fit_checks(service: &mut Value, is_replaced: bool, place: &str, notes: &mut Notes) {
    if text(service, "Provider") != "nomad" && !is_replaced {
        return;
    }
    let name = text(service, "Name").to_owned();
    let owner = if service["Provider"] == "nomad" {
        "Nomad services"
    } else {
        "stand-ins"
    };
    let Some(Value::Array(checks)) = service.get_mut("Checks") else {
        return;
    };
    checks.retain(|check| {
        let script = text(check, "Type").eq_ignore_ascii_case("script");
        if script {
            let what = format!(
                "service `{name}`: its script check is left out, because {owner} cannot have one"
            );
            notes.add(place, what);
        }
        !script
    });
    for check in checks {
        let kind = text(check, "Type").to_lowercase();
        let encrypted = text(check, "Protocol").eq_ignore_ascii_case("https");
        match kind.as_str() {
            "http" if encrypted && is_replaced => {
                notes.add(
                    place,
                    format!("service `{name}`: its check uses HTTP, not HTTPS"),
                );
            }
            "http" if !encrypted => {}
            "tcp" => {}
            _ => {
                let what = format!("service `{name}`: its {kind} check only opens the port");
                notes.add(place, what);
                check["Type"] = json!("tcp");
                // Nomad ignores the request of a TCP check, but the load of a scenario sends it.
                if kind != "http" {
                    remove_fields(check, &["Path", "Method", "Header", "Body"]);
                }
            }
        }
        if !(kind == "http" && encrypted && !is_replaced) {
            check["Protocol"] = json!("");
        }
        for time in ["Interval", "Timeout"] {
            let given = check[time].as_u64().unwrap_or(0);
            check[time] = json!(given.max(SECOND));
        }
        // Checks of Nomad have no warnings. `ignore` would also ignore failures, which Nomad refuses together with
        // `check_restart`.
        if text(check, "OnUpdate") == "ignore_warnings" {
            check["OnUpdate"] = json!("require_healthy");
        }
        if let Some(Value::Object(restart)) = check.get_mut("CheckRestart") {
            restart.remove("IgnoreWarnings");
        }
        remove_fields(check, CONSUL_CHECK_SETTINGS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn check_restart_of_a_nomad_service_has_no_option_of_consul() {
        let restart = json!({ "Limit": 3, "IgnoreWarnings": true });
        let check = json!({ "Type": "http", "CheckRestart": restart });
        let mut service = json!({ "Provider": "nomad", "Name": "web", "Checks": [check] });
        fit_checks(&mut service, false, "web", &mut Notes::default());
        assert_eq!(service["Checks"][0]["CheckRestart"], json!({ "Limit": 3 }));
    }
}
