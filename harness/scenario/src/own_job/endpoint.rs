//! The services of a job, each with its own health check.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{OwnService, list_field, text_field};
use crate::adapt::is_stand_in;
use crate::nomad::types::AllocStub;
use crate::probe::request::{Question, Request};

/// A port of a group, with its service if it has one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Endpoint {
    pub(crate) service: OwnService,
    /// Empty for all groups that have the port.
    pub(crate) group: String,
    /// The label of the port that its check asks.
    pub(crate) check_port: String,
    pub(crate) check: Question,
    /// Whether the port has a fixed number. Its users then need no catalog of services to find it.
    pub(crate) is_static: bool,
}

impl Endpoint {
    pub(crate) fn of_service(service: &OwnService) -> Self {
        let request = service.path.as_deref().map(Request::get);
        Self {
            service: service.clone(),
            group: String::new(),
            check_port: service.port.clone(),
            check: request.map_or(Question::Open, Question::Http),
            is_static: false,
        }
    }

    pub(crate) fn belongs_to(&self, alloc: &AllocStub) -> bool {
        self.group.is_empty() || self.group == alloc.task_group
    }
}

/// Returns the services of a job, and the ports that no service uses.
pub(super) fn of_job(job: &Value, stand_ins: &[String]) -> Vec<Endpoint> {
    let groups = list_field(job, "TaskGroups").iter();
    let groups = groups.filter(|group| super::count(group) > 0);
    groups
        .flat_map(|group| of_group(text_field(job, "ID"), group, stand_ins))
        .collect()
}

fn of_group(job: &str, group: &Value, stand_ins: &[String]) -> Vec<Endpoint> {
    let (name, tasks) = (text_field(group, "Name"), list_field(group, "Tasks"));
    let kinds = ["ReservedPorts", "DynamicPorts"].into_iter();
    let ports: Vec<&Value> = kinds
        .flat_map(|kind| list_field(&group["Networks"][0], kind))
        .collect();
    let port = |label: &str| ports.iter().find(|port| port["Label"] == label);
    let number = |label: &str| port(label)?["Value"].as_u64().filter(|number| *number > 0);
    let is_replaced = |task: &Value| {
        is_stand_in(task) || stand_ins.contains(&format!("{name}.{}", text_field(task, "Name")))
    };
    let all_replaced = tasks.iter().all(is_replaced);
    let endpoint = |service: &str, label: &str, is_replaced: bool| Endpoint {
        service: OwnService {
            name: service.to_owned(),
            job: job.to_owned(),
            port: label.to_owned(),
            path: None,
        },
        group: name.to_owned(),
        check_port: label.to_owned(),
        check: if is_replaced {
            Question::Sample
        } else {
            Question::Open
        },
        is_static: number(label).is_some(),
    };
    let owners = tasks.iter().map(|task| (task, is_replaced(task)));
    let mut found = Vec::new();
    for (owner, is_replaced) in std::iter::once((group, all_replaced)).chain(owners) {
        for service in list_field(owner, "Services") {
            let label = text_field(service, "PortLabel");
            if port(label).is_none() {
                continue;
            }
            let mut one = endpoint(text_field(service, "Name"), label, is_replaced);
            let checks = list_field(service, "Checks");
            let check = checks.iter().find(|check| request_of(check).is_some());
            if let Some(check) = check.or(checks.first()).filter(|_| !is_replaced) {
                one.check = request_of(check).map_or(Question::Open, Question::Http);
                let label = text_field(check, "PortLabel");
                if port(label).is_some() {
                    label.clone_into(&mut one.check_port);
                }
            }
            found.push(one);
        }
    }
    for label in ports.iter().map(|port| text_field(port, "Label")) {
        // A service can refer to a port by its number. The group then has a second label for the same port.
        let is_same = |other: &str| {
            other == label || number(label).is_some() && number(other) == number(label)
        };
        if !found
            .iter()
            .any(|one| is_same(&one.service.port) || is_same(&one.check_port))
        {
            found.push(endpoint(label, label, all_replaced));
        }
    }
    found
}

/// Returns the request of an HTTP check. One with HTTPS is registered as a TCP check, but keeps its request.
pub(crate) fn request_of(check: &Value) -> Option<Request> {
    let tls = text_field(check, "Protocol").eq_ignore_ascii_case("https");
    if !tls && !text_field(check, "Type").eq_ignore_ascii_case("http") {
        return None;
    }
    let path = text_field(check, "Path").trim_start_matches('/');
    let mut request = Request::get(&format!("/{path}"));
    request.tls = tls;
    if !text_field(check, "Method").is_empty() {
        request.method = text_field(check, "Method").to_uppercase();
    }
    text_field(check, "Body").clone_into(&mut request.body);
    for name in check["Header"]
        .as_object()
        .into_iter()
        .flat_map(|all| all.keys())
    {
        let values = list_field(&check["Header"], name)
            .iter()
            .filter_map(Value::as_str);
        request
            .headers
            .extend(values.map(|value| (name.clone(), value.to_owned())));
    }
    Some(request)
}
