//! The services of a job, each with its own health check.

use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::spelling::suggest;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::OwnService;
use super::http_check::{HttpCheck, PortCheck};
use crate::adapt::{NETWORK_TASK, is_stand_in};
use crate::json::{list, network_ports, strings, text};

/// A port of a group, with its service if it has one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ServiceEndpoint {
    pub service: OwnService,
    /// Empty for all groups that have the port.
    pub group: String,
    /// The label of the port that its check asks.
    pub check_port: String,
    pub check: PortCheck,
    /// Whether the port has a fixed number. Its users then need no catalog of services to find it.
    pub is_static: bool,
    /// Whether nothing says that the port accepts TCP: it may be for UDP, or its service may only carry tags.
    #[serde(default)]
    pub is_optional: bool,
}

impl ServiceEndpoint {
    pub fn of_service(service: &OwnService) -> Self {
        let request = service.path.as_deref().map(HttpCheck::get);
        Self {
            service: service.clone(),
            group: String::new(),
            check_port: service.port.clone(),
            check: request.map_or(PortCheck::Open, PortCheck::Http),
            is_static: false,
            is_optional: false,
        }
    }

    /// Finds a service of a job by its name, or by the label of its port.
    pub fn named(job: &Value, name: &str) -> Result<Self, String> {
        let (id, mut all) = (text(job, "ID"), of_job(job, &[]));
        let hint = suggest(name, all.iter().map(|to| to.service.port.as_str()));
        all.retain(|to| to.service.name == name || to.service.port == name);
        match all.first() {
            None => Err(format!("job `{id}` has no service or port `{name}`{hint}")),
            Some(first) if all.iter().all(|to| to.group == first.group) => Ok(first.clone()),
            Some(_) => Err(format!(
                "several groups of job `{id}` have `{name}`: name a service that only one has"
            )),
        }
    }

    pub fn belongs_to(&self, alloc: &AllocStub) -> bool {
        self.group.is_empty() || self.group == alloc.task_group
    }
}

/// Returns the services of a job, and the ports that no service uses.
pub fn of_job(job: &Value, stand_ins: &[String]) -> Vec<ServiceEndpoint> {
    let groups = list(job, "TaskGroups").iter();
    let groups = groups.filter(|group| super::count(group) > 0);
    groups
        .flat_map(|group| of_group(text(job, "ID"), group, stand_ins))
        .collect()
}

fn of_group(job: &str, group: &Value, stand_ins: &[String]) -> Vec<ServiceEndpoint> {
    let name = text(group, "Name");
    let mut tasks = Vec::new();
    for task in list(group, "Tasks") {
        if task["Name"] == NETWORK_TASK {
            continue;
        }
        let place = format!("{name}.{}", text(task, "Name"));
        tasks.push((task, is_stand_in(task) || stand_ins.contains(&place)));
    }
    let all_replaced = tasks.iter().all(|(_, is_replaced)| *is_replaced);
    let mut found = Vec::new();
    for (owner, is_replaced) in std::iter::once((group, all_replaced)).chain(tasks) {
        for service in list(owner, "Services") {
            found.extend(of_service_block(job, group, service, is_replaced));
        }
    }
    for port in network_ports(&group["Networks"][0]) {
        let label = text(port, "Label");
        let is_used = found.iter().any(|endpoint| {
            is_same_port(group, label, &endpoint.service.port)
                || is_same_port(group, label, &endpoint.check_port)
        });
        if !is_used {
            found.push(of_port(job, group, label, all_replaced));
        }
    }
    found
}

/// Returns `None` if the group does not have the service's port.
fn of_service_block(
    job: &str,
    group: &Value,
    service: &Value,
    is_replaced: bool,
) -> Option<ServiceEndpoint> {
    let label = text(service, "PortLabel");
    find_port(group, label)?;
    let mut endpoint = of_port(job, group, label, is_replaced);
    endpoint.service.name = text(service, "Name").to_owned();
    let checks = list(service, "Checks");
    let http_check = checks.iter().find(|check| request_of(check).is_some());
    let check = http_check.or(checks.iter().find(|check| check["Type"] != "script"));
    endpoint.is_optional = check.is_none();
    if !is_replaced && let Some(check) = check {
        endpoint.check = request_of(check).map_or(PortCheck::Open, PortCheck::Http);
        let label = text(check, "PortLabel");
        if find_port(group, label).is_some() {
            label.clone_into(&mut endpoint.check_port);
        }
    }
    Some(endpoint)
}

fn of_port(job: &str, group: &Value, label: &str, is_replaced: bool) -> ServiceEndpoint {
    ServiceEndpoint {
        service: OwnService {
            name: label.to_owned(),
            job: job.to_owned(),
            port: label.to_owned(),
            path: None,
        },
        group: text(group, "Name").to_owned(),
        check_port: label.to_owned(),
        check: if is_replaced {
            PortCheck::Sample
        } else {
            PortCheck::Open
        },
        is_static: static_number(group, label).is_some(),
        is_optional: true,
    }
}

fn find_port<'g>(group: &'g Value, label: &str) -> Option<&'g Value> {
    network_ports(&group["Networks"][0]).find(|port| port["Label"] == label)
}

fn static_number(group: &Value, label: &str) -> Option<u64> {
    find_port(group, label)?["Value"]
        .as_u64()
        .filter(|number| *number > 0)
}

/// A service can refer to a port by its number. The group then has a second label for the same port.
fn is_same_port(group: &Value, label: &str, other: &str) -> bool {
    let number = static_number(group, label);
    label == other || (number.is_some() && number == static_number(group, other))
}

/// Returns the request of an HTTP check. One with HTTPS is registered as a TCP check, but keeps its request.
pub fn request_of(check: &Value) -> Option<HttpCheck> {
    let tls = text(check, "Protocol").eq_ignore_ascii_case("https");
    if !tls && !text(check, "Type").eq_ignore_ascii_case("http") {
        return None;
    }
    let path = text(check, "Path").trim_start_matches('/');
    let mut request = HttpCheck::get(&format!("/{path}"));
    request.tls = tls;
    if !text(check, "Method").is_empty() {
        request.method = text(check, "Method").to_uppercase();
    }
    text(check, "Body").clone_into(&mut request.body);
    for (name, _) in check["Header"].as_object().into_iter().flatten() {
        for value in strings(&check["Header"], name) {
            request.headers.push((name.clone(), value.to_owned()));
        }
    }
    Some(request)
}
