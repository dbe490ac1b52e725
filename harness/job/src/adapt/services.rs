//! Replaces Consul services by Nomad's own services, if there is no Consul.

use std::collections::BTreeSet;

use rehearse_nomad::remedy::UserOption;
use serde_json::{Value, json};

use super::{Assumption, Changes, ClusterFeatures, JobSettingPath};
use crate::json::{list_mut, network_ports, program_inputs, remove_fields, tasks, text};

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
    "Changes",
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
    changes: &mut Changes,
) {
    let (place, network) = (text(group, "Name").to_owned(), group["Networks"][0].clone());
    let is_replaced = |task: &Value| replaced.iter().any(|name| name == text(task, "Name"));
    let all_replaced = super::tasks::kept_tasks(group, replaced).is_empty();
    fit_services(group, &place, all_replaced, &network, features, changes);
    for task in list_mut(group, "Tasks") {
        let (place, is_replaced) = (format!("{place}.{}", text(task, "Name")), is_replaced(task));
        fit_services(task, &place, is_replaced, &network, features, changes);
    }
    for (setting_path, task) in
        tasks(group).filter(|(_, task)| !features.has_consul() && !is_replaced(task))
    {
        for (what, word) in uses_of_consul(task) {
            changes.assume(
                setting_path.with_text(word),
                Assumption::Consul,
                format!(
                    "{what}, because there is no Consul here ({} adds it)",
                    UserOption::Consul
                ),
            );
        }
    }
}

/// Adapts the services of one group or task.
fn fit_services(
    owner: &mut Value,
    place: &str,
    is_replaced: bool,
    network: &Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    for (index, service) in list_mut(owner, "Services").iter_mut().enumerate() {
        let setting_path = JobSettingPath::new(place, &format!("service[{index}]"));
        let is_converted = service["Provider"] != "nomad" && !features.has_consul();
        without_connect(service, network, &setting_path, changes);
        if is_converted {
            register_with_nomad(service, &setting_path, changes);
        }
        if is_converted || is_replaced || features.is_simulated() {
            fit_checks(service, is_replaced, &setting_path, changes);
        }
    }
}

fn register_with_nomad(service: &mut Value, setting_path: &JobSettingPath, changes: &mut Changes) {
    let name = text(service, "Name").to_owned();
    let what = format!("Consul services: registered with Nomad ({name})");
    changes.assume(setting_path.join("provider"), Assumption::Consul, what);
    service["Provider"] = json!("nomad");
    service["AddressMode"] = json!("auto");
    remove_fields(service, CONSUL_SETTINGS);
    for check in list_mut(service, "Checks") {
        if check["Interval"].as_u64() > Some(MAX_CHECK_INTERVAL) {
            check["Interval"] = json!(MAX_CHECK_INTERVAL);
            changes.assume(
                setting_path.clone(),
                Assumption::Consul,
                format!("service `{name}`: checked every 10 s"),
            );
        }
    }
}

/// Returns the names of Consul's DNS and the addresses of its API that a task's program gets, and what happens to each.
pub(super) fn uses_of_consul(task: &Value) -> BTreeSet<(String, &str)> {
    const KINDS: [&str; 5] = [".service.", ".node.", ".query.", ".virtual.", ".connect."];
    let mut uses = BTreeSet::new();
    for input in program_inputs(task) {
        for word in input.split(|c: char| !c.is_ascii_alphanumeric() && !"-_.:".contains(c)) {
            for host in word.split(':').map(|host| host.trim_end_matches('.')) {
                if host.ends_with(".consul") && KINDS.iter().any(|kind| host.contains(kind)) {
                    uses.insert((format!("`{host}`: does not resolve"), host));
                }
            }
            if word.ends_with(":8500") {
                uses.insert(("port 8500: nothing responds".to_owned(), ":8500"));
            }
        }
    }
    uses
}

/// Removes from a Consul service what needs Envoy.
fn without_connect(
    service: &mut Value,
    network: &Value,
    setting_path: &JobSettingPath,
    changes: &mut Changes,
) {
    let name = text(service, "Name").to_owned();
    if !service["Connect"].is_null() {
        let what = format!("service `{name}`: plain connections in place of Consul Connect");
        changes.assume(setting_path.join("connect"), Assumption::Connect, what);
        remove_fields(service, &["Connect", "Kind"]);
    }
    for check in list_mut(service, "Checks") {
        remove_fields(check, &["Expose"]);
        // Connect's proxies do not run here, so its own ports do not exist.
        let label = text(check, "PortLabel").to_owned();
        if label.starts_with(CONNECT_PORT)
            && network_ports(network).all(|port| port["Label"] != label)
        {
            let what = format!(
                "service `{name}`: its check of port `{label}` uses the service's own port"
            );
            changes.assume(setting_path.join("check"), Assumption::Connect, what);
            check["PortLabel"] = json!("");
        }
    }
}

/// Removes or changes checks that Nomad does not support, or that the built-in workload would not pass.
fn fit_checks(
    service: &mut Value,
    is_replaced: bool,
    setting_path: &JobSettingPath,
    changes: &mut Changes,
) {
    let name = text(service, "Name").to_owned();
    let owner = if service["Provider"] == "nomad" {
        "Nomad services"
    } else {
        "stand-ins"
    };
    let Some(Value::Array(checks)) = service.get_mut("Checks") else {
        return;
    };
    for mut check in std::mem::take(checks) {
        let mut note = |what: &str| {
            let (what, fact) = (
                format!("service `{name}`: its {what}"),
                Assumption::Check(name.clone()),
            );
            changes.assume(setting_path.join("check"), fact, what);
        };
        if text(&check, "Type").eq_ignore_ascii_case("script") {
            note(&format!(
                "script check is left out, because {owner} cannot have one"
            ));
            continue;
        }
        fit_check(&mut check, is_replaced, &mut note);
        checks.push(check);
    }
}

/// `note` gets what a check does in place of what it should.
fn fit_check(check: &mut Value, is_replaced: bool, note: &mut dyn FnMut(&str)) {
    let kind = text(check, "Type").to_lowercase();
    let encrypted = text(check, "Protocol").eq_ignore_ascii_case("https");
    match kind.as_str() {
        "http" if encrypted && is_replaced => note("check uses HTTP, not HTTPS"),
        "http" if !encrypted => {}
        "tcp" => {}
        _ => {
            note(&format!("{kind} check only opens the port"));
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
    if is_replaced && check["Interval"].as_u64() > Some(2 * SECOND) {
        // A stand-in answers at once, so a longer wait would show nothing.
        check["Interval"] = json!(2 * SECOND);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn check_restart_of_a_nomad_service_has_no_option_of_consul() {
        let restart = json!({ "Limit": 3, "IgnoreWarnings": true });
        let check = json!({ "Type": "http", "CheckRestart": restart });
        let mut service = json!({ "Provider": "nomad", "Name": "web", "Checks": [check] });
        fit_checks(
            &mut service,
            false,
            &JobSettingPath::default(),
            &mut Changes::default(),
        );
        assert_eq!(service["Checks"][0]["CheckRestart"], json!({ "Limit": 3 }));
    }
}
