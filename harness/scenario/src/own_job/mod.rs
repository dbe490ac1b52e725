//! Runs scenarios with jobs of the user: they replace the sample service, and are checked according to their
//! own files.

mod replacement;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub use self::replacement::replace_sample_service;

/// Nomad's defaults for `min_healthy_time` and `kill_timeout`, in nanoseconds.
const DEFAULT_MIN_HEALTHY_NANOS: u64 = 10_000_000_000;
const DEFAULT_KILL_TIMEOUT_NANOS: u64 = 5_000_000_000;

/// A service of a job, and how to check it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnService {
    /// Its name; if no service is registered for the port, the name of the port.
    pub name: String,
    pub job: String,
    /// The label of its port.
    pub port: String,
    /// The path for HTTP requests; without it, only the port is checked.
    pub path: Option<String>,
}

impl OwnService {
    /// Returns the name of a measurement of this service in the report, because there may be several
    /// services.
    #[must_use]
    pub fn measure_name(&self, name: &str) -> String {
        let label = match self.name == self.job {
            true => self.job.clone(),
            false => format!("{}_{}", self.job, self.name),
        };
        let keep = |c: char| if c.is_ascii_alphanumeric() { c } else { '_' };
        let label: String = label.chars().map(keep).collect();
        format!("{label}_{name}")
    }
}

/// A job that a scenario must watch.
#[derive(Clone, Debug, PartialEq)]
pub struct OwnJob {
    pub id: String,
    job: Value,
    next: Value,
    services: Vec<OwnService>,
    /// How many instances run. If the job runs on every client, this is the number of clients.
    instances: usize,
    /// The highest number of instances that can be replaced at the same time, according to its file.
    max_parallel: u64,
    /// How long it may take to replace all its instances one after the other.
    replacement_time: Duration,
    /// Whether Nomad creates deployments for it.
    has_deployments: bool,
}

impl OwnJob {
    /// Reads the details of a job in the API's format. `stand_ins` are the tasks that are replaced by the
    /// built-in workload. `next` is the version that a rollout uses; by default, only the job's metadata
    /// changes.
    #[must_use]
    pub fn new(job: Value, next: Option<Value>, stand_ins: &[String], clients: usize) -> Self {
        let id = text_field(&job, "ID").to_owned();
        let next = next.unwrap_or_else(|| {
            let mut next = job.clone();
            match &mut next["Meta"] {
                Value::Object(meta) => drop(meta.insert("rehearse_rollout".to_owned(), json!("2"))),
                meta => *meta = json!({ "rehearse_rollout": "2" }),
            }
            next
        });
        let groups = list_field(&job, "TaskGroups");
        let is_system = text_field(&job, "Type") == "system";
        let instances_of = |group: &Value| match is_system {
            true => clients,
            false => usize::try_from(group["Count"].as_u64().unwrap_or(1)).unwrap_or(usize::MAX),
        };
        let updates = groups.iter().map(|group| &group["Update"]);
        let parallel = updates.filter_map(|update| update["MaxParallel"].as_u64());
        Self {
            services: services(&id, &job, stand_ins),
            instances: groups.iter().map(instances_of).sum(),
            max_parallel: parallel.max().unwrap_or(1).max(1),
            replacement_time: groups
                .iter()
                .map(|group| replacement_time(group, instances_of(group)))
                .sum(),
            has_deployments: text_field(&job, "Type") == "service"
                && groups.iter().any(|one| one["Update"]["MaxParallel"] != 0),
            id,
            next,
            job,
        }
    }

    /// Returns whether it runs until it is stopped, so that its services can be watched.
    #[must_use]
    pub fn is_service(&self) -> bool {
        let runs_until_stopped = ["Periodic", "ParameterizedJob"]
            .iter()
            .all(|kind| self.job[kind].is_null());
        runs_until_stopped && matches!(text_field(&self.job, "Type"), "service" | "system")
    }
}

fn text_field<'v>(value: &'v Value, name: &str) -> &'v str {
    value[name].as_str().unwrap_or_default()
}

fn list_field<'v>(value: &'v Value, name: &str) -> &'v [Value] {
    value[name].as_array().map_or(&[], Vec::as_slice)
}

/// Returns how long it takes to replace a group's instances one after the other, according to the job's file.
fn replacement_time(group: &Value, count: usize) -> Duration {
    let or_default = |value: &Value, default: u64| value.as_u64().unwrap_or(default);
    let healthy_times = ["Update", "Migrate"]
        .map(|block| or_default(&group[block]["MinHealthyTime"], DEFAULT_MIN_HEALTHY_NANOS));
    let stop_times = list_field(group, "Tasks").iter().map(|task| {
        or_default(&task["KillTimeout"], DEFAULT_KILL_TIMEOUT_NANOS)
            + or_default(&task["ShutdownDelay"], 0)
    });
    let per_instance = healthy_times.into_iter().max().unwrap_or(0)
        + stop_times.max().unwrap_or(0)
        + or_default(&group["ShutdownDelay"], 0);
    Duration::from_nanos(per_instance) * u32::try_from(count).unwrap_or(u32::MAX)
}

/// Returns the services of a job, one for each port. This includes ports without a registered service.
fn services(id: &str, job: &Value, stand_ins: &[String]) -> Vec<OwnService> {
    let mut found: BTreeMap<String, OwnService> = BTreeMap::new();
    for group in list_field(job, "TaskGroups") {
        let network = &group["Networks"][0];
        let ports = ["ReservedPorts", "DynamicPorts"].into_iter();
        let ports: Vec<&str> = ports
            .flat_map(|kind| list_field(network, kind))
            .map(|port| text_field(port, "Label"))
            .collect();
        let is_stand_in =
            |task: &str| stand_ins.contains(&format!("{}.{task}", text_field(group, "Name")));
        let all_stand_ins = list_field(group, "Tasks")
            .iter()
            .all(|task| is_stand_in(text_field(task, "Name")));
        let of_tasks = list_field(group, "Tasks").iter().flat_map(|task| {
            let is_stand_in = is_stand_in(text_field(task, "Name"));
            list_field(task, "Services")
                .iter()
                .map(move |service| (service, is_stand_in))
        });
        let of_group = list_field(group, "Services")
            .iter()
            .map(|service| (service, all_stand_ins));
        for (service, is_stand_in) in of_group.chain(of_tasks) {
            let port = text_field(service, "PortLabel");
            if !ports.contains(&port) {
                continue;
            }
            let mut checks = list_field(service, "Checks").iter();
            let http = checks.find(|check| text_field(check, "Type") == "http");
            let path = http.map(|check| text_field(check, "Path").to_owned());
            found.entry(port.to_owned()).or_insert(OwnService {
                name: text_field(service, "Name").to_owned(),
                job: id.to_owned(),
                port: port.to_owned(),
                // The built-in workload reports in its answer which instance it is.
                path: if is_stand_in {
                    Some("/".to_owned())
                } else {
                    path
                },
            });
        }
        let number = |label: &str| {
            let all = ["ReservedPorts", "DynamicPorts"].into_iter();
            let mut all = all.flat_map(|kind| list_field(network, kind));
            let port = all.find(|port| text_field(port, "Label") == label)?;
            port["Value"].as_u64().filter(|number| *number > 0)
        };
        for port in &ports {
            // A service can refer to a port by its number. The group then has a second label for the same port.
            let is_same = |other: &&str| number(port).is_some() && number(other) == number(port);
            if found
                .keys()
                .any(|other| other != port && is_same(&other.as_str()))
            {
                continue;
            }
            found.entry((*port).to_owned()).or_insert(OwnService {
                name: (*port).to_owned(),
                job: id.to_owned(),
                port: (*port).to_owned(),
                path: all_stand_ins.then(|| "/".to_owned()),
            });
        }
    }
    found.into_values().collect()
}

#[cfg(test)]
mod tests;
