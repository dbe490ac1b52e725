//! Adapts jobs so that they can run together on one cluster: each gets a unique ID, and two jobs cannot use
//! the same port of a client.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{FIRST_CLOSED_PORT, HTTP_PORT, RPC_PORT, SERF_PORT};
use rehearse_nomad::spelling::suggest;
use serde_json::{Value, json};

use super::places::candidates;
use super::queries::namespace;
use super::tasks::DOCKER;
use super::{Assumption, ChangeKind, Changes, ClusterFeatures, FittedJob, JobSettingPath};
use crate::json::{list, list_mut, remove_fields, text};

/// With Consul, each client has a name server here.
const DNS_PORT: u64 = 53;

/// Adapts jobs to each other that run on one cluster. Each has the name of its file.
pub fn fit_to_each_other(jobs: &mut [(&str, &mut FittedJob)], features: &ClusterFeatures) {
    let mut together = JobsOnCluster {
        has_name_server: features.has_consul(),
        is_closed: features.is_closed,
        ..JobsOnCluster::default()
    };
    for (here, [file, its_namespace, id]) in &features.production.deployed {
        let is_updated = jobs
            .iter()
            .any(|(_, fitted)| namespace(&fitted.written) == its_namespace && fitted.id() == id);
        if !is_updated {
            let origin = (file.clone(), its_namespace.clone());
            together.files.insert(here.clone(), origin);
        }
    }
    for (file, fitted) in &mut *jobs {
        together.make_id_unique(fitted, file);
    }
    check_static_ports(jobs, features);
    check_host_volumes(jobs, features);
    // Programs in the client's network cannot get other ports, so they come first.
    for fixed in [true, false] {
        for (_, fitted) in &mut *jobs {
            together.reserve_ports_of_job(fitted, fixed, features);
        }
    }
}

/// Finds the static ports for which production cannot have enough clients.
fn check_static_ports(jobs: &mut [(&str, &mut FittedJob)], features: &ClusterFeatures) {
    // The file, the clients, and the count unless it is a system job.
    type User<'f> = (&'f str, BTreeSet<String>, Option<usize>);
    // By the host network and the number.
    let mut users: BTreeMap<_, Vec<User<'_>>> = BTreeMap::new();
    for (file, fitted) in jobs {
        let (written, changes) = (&fitted.written, &mut fitted.changes);
        if fitted.job["ID"] != written["ID"] || text(written, "Type").ends_with("batch") {
            continue;
        }
        for group in list(written, "TaskGroups") {
            let nodes = candidates(written, group, features);
            let count = (written["Type"] != "system").then(|| crate::json::count(group));
            // Constraints may keep groups apart in production, although our clients satisfy all of them.
            let is_known = features.is_adopted()
                || list(written, "Constraints").is_empty() && list(group, "Constraints").is_empty();
            if !is_known || nodes.is_empty() || count == Some(0) {
                continue;
            }
            let ports = list(&group["Networks"][0], "ReservedPorts");
            for port in ports.iter().filter(|port| port["IgnoreCollision"] != true) {
                let number = port["Value"].as_u64().unwrap_or(0);
                let others = users
                    .entry((text(port, "HostNetwork").to_owned(), number))
                    .or_default();
                let rival = others.iter().find(|(_, other_nodes, other_count)| {
                    *other_nodes == nodes
                        && count.zip(*other_count).is_none_or(|(own, other)| {
                            features.has_all_clients() && own + other > nodes.len()
                        })
                });
                if let Some((other, ..)) = rival {
                    let setting_path = JobSettingPath::new(text(group, "Name"), "network.port")
                        .join(text(port, "Label"))
                        .join("static");
                    changes.flaw(features.has_all_clients(), setting_path, format!("a group in {other} needs the static port {number} on the same clients, so Nomad cannot place all instances"));
                }
                others.push((file, nodes.clone(), count));
            }
        }
    }
}

/// If the user has named a host volume that no job uses, a job that asks for an unknown one has the wrong name.
fn check_host_volumes(jobs: &mut [(&str, &mut FittedJob)], features: &ClusterFeatures) {
    let mut unused = features.production.volume_clients.clone();
    for (_, fitted) in &*jobs {
        for group in list(&fitted.written, "TaskGroups") {
            for (_, volume) in group["Volumes"].as_object().into_iter().flatten() {
                unused.remove(text(volume, "Source"));
            }
        }
    }
    for (_, fitted) in jobs.iter_mut().filter(|_| !unused.is_empty()) {
        for change in fitted.changes.clone().all() {
            if let ChangeKind::Assumption(Assumption::HostVolume(name)) = &change.kind {
                let hint = suggest(name, unused.keys().map(String::as_str));
                let why = format!("no client has the host volume `{name}`{hint}");
                fitted.changes.mistake(change.spot.clone(), why);
            }
        }
    }
}

/// The jobs of a cluster, as far as they are known.
#[derive(Debug, Default)]
struct JobsOnCluster {
    /// The file of each job and the namespace in that file, by the job's namespace and ID here.
    files: BTreeMap<[String; 2], (String, String)>,
    /// For each port, the groups that use it: their number of instances, and the IDs of the clients on which
    /// these may run.
    ports: BTreeMap<u64, Vec<(usize, BTreeSet<String>)>>,
    has_name_server: bool,
    is_closed: bool,
}

impl JobsOnCluster {
    /// Reserves the fixed ports of a job's groups. With `fixed`, does this only for groups that cannot get other ports;
    /// otherwise, only for the others.
    fn reserve_ports_of_job(
        &mut self,
        adapted: &mut FittedJob,
        fixed: bool,
        features: &ClusterFeatures,
    ) {
        let is_system = text(&adapted.job, "Type") == "system";
        let job = adapted.job.clone();
        for group in list_mut(&mut adapted.job, "TaskGroups") {
            let port_use = PortUse::of(group, &adapted.stand_ins);
            if (port_use == PortUse::ClientNetwork) != fixed {
                continue;
            }
            if fixed {
                self.leave_out_closed_checks(group, &mut adapted.changes);
            }
            let nodes = candidates(&job, group, features);
            let count = if is_system {
                nodes.len()
            } else {
                crate::json::count(group)
            };
            self.reserve_ports(group, (&nodes, count), port_use, &mut adapted.changes);
        }
    }

    /// Returns whether this machine cannot reach a port of the clients.
    fn is_closed_port(&self, number: u64) -> bool {
        self.is_closed && number >= u64::from(FIRST_CLOSED_PORT)
    }

    /// Removes the checks of ports that this machine cannot reach, from a group that cannot get other ports.
    fn leave_out_closed_checks(&self, group: &mut Value, changes: &mut Changes) {
        let setting_path = JobSettingPath::new(text(group, "Name"), "network");
        let ports = list(&group["Networks"][0], "ReservedPorts").iter();
        let ports = ports.filter(|port| self.is_closed_port(port["Value"].as_u64().unwrap_or(0)));
        let closed = Vec::from_iter(ports.map(|port| port["Label"].clone()));
        let mut leave_out = |owner: &mut Value| {
            for service in list_mut(owner, "Services") {
                let is_closed = |asks: &Value| closed.contains(&asks["PortLabel"]);
                let checks = list(service, "Checks");
                if !checks.is_empty() && (is_closed(service) || checks.iter().any(is_closed)) {
                    let name = text(service, "Name").to_owned();
                    let what = format!(
                        "service `{name}`: its checks are left out, because ports from {FIRST_CLOSED_PORT} on \
                         cannot be reached without {}",
                        UserOption::JobNetwork.with("open")
                    );
                    changes.assume(setting_path.clone(), Assumption::Check(name), what);
                    remove_fields(service, &["Checks"]);
                }
            }
        };
        leave_out(group);
        list_mut(group, "Tasks").iter_mut().for_each(leave_out);
    }

    /// Changes the ID of a job if it is already used in its namespace.
    fn make_id_unique(&mut self, adapted: &mut FittedJob, file: &str) {
        let here = adapted.namespace().to_owned();
        let key = |id: &str| [here.clone(), id.to_owned()];
        let own = text(&adapted.job, "ID").to_owned();
        let mut id = own.clone();
        let mut number = 2;
        while self.files.contains_key(&key(&id)) {
            id = format!("{own}-{number}");
            number += 1;
        }
        let namespace = namespace(&adapted.written).to_owned();
        if let Some((other, other_namespace)) = self.files.get(&key(&own)) {
            let what = format!("job `{own}` is also in `{other}`, so this one is called `{id}`");
            if *other_namespace == namespace {
                adapted.changes.assume(
                    JobSettingPath::default(),
                    Assumption::SeparateJobs(own),
                    what,
                );
            } else {
                adapted.changes.harmless("", what);
            }
            adapted.job["ID"] = json!(id);
            adapted.job["Name"] = json!(id);
        }
        self.files.insert(key(&id), (file.to_owned(), namespace));
    }

    /// Reserves a group's fixed ports if enough clients have them free. Otherwise replaces them by any free
    /// ports.
    fn reserve_ports(
        &mut self,
        group: &mut Value,
        (nodes, count): (&BTreeSet<String>, usize),
        port_use: PortUse,
        changes: &mut Changes,
    ) {
        let place = text(group, "Name").to_owned();
        let Some(network) = list_mut(group, "Networks").first_mut() else {
            return;
        };
        let fixed = list(network, "ReservedPorts").to_vec();
        let agent_ports = [HTTP_PORT, RPC_PORT, SERF_PORT].map(u64::from);
        let numbers = fixed.iter().filter_map(|port| port["Value"].as_u64());
        let mut kept: BTreeSet<u64> = numbers.filter(|port| !agent_ports.contains(port)).collect();
        let lacks_dns_port = self.has_name_server && kept.remove(&DNS_PORT);
        if lacks_dns_port && port_use == PortUse::ClientNetwork {
            let what =
                format!("port {DNS_PORT} is in use on the clients, which ask Consul for names");
            changes.assume(
                JobSettingPath::new(&place, "network"),
                Assumption::FreePort(DNS_PORT),
                what,
            );
        }
        if port_use != PortUse::ClientNetwork {
            kept.retain(|port| !self.is_closed_port(*port));
            let blocked: usize = kept
                .iter()
                .map(|port| self.blocked_clients(*port, nodes))
                .sum();
            if blocked + count > nodes.len() {
                kept.retain(|port| self.blocked_clients(*port, nodes) == 0 && count <= nodes.len());
            }
        }
        for port in &kept {
            let users = self.ports.entry(*port).or_default();
            users.push((count, nodes.clone()));
        }
        let is_kept = |port: &Value| kept.iter().any(|number| port["Value"] == *number);
        let (mut kept_ports, moved_ports): (Vec<_>, Vec<_>) = fixed.into_iter().partition(is_kept);
        if moved_ports.is_empty() || port_use == PortUse::ClientNetwork {
            return;
        }
        let mut dynamic = list(network, "DynamicPorts").to_vec();
        for mut port in moved_ports {
            let label = text(&port, "Label");
            let value = port["Value"].as_u64().unwrap_or(0);
            let why = if self.is_closed_port(value) {
                "cannot be reached in a closed network"
            } else {
                "is in use on the clients"
            };
            let what = format!("port `{label}`: {value} {why}, so it gets a free one");
            let setting_path = JobSettingPath::new(&place, &format!("network.port.{label}.static"));
            changes.assume(setting_path, Assumption::FreePort(value), what);
            if port["To"].as_i64().unwrap_or(0) == 0 && port_use != PortUse::AnyPort {
                port["To"] = json!(value);
            }
            port["Value"] = json!(0);
            dynamic.push(port);
        }
        if port_use == PortUse::CouldMove {
            leave_client_network(&mut group["Tasks"][0], &mut kept_ports, &dynamic);
            changes.assume(
                JobSettingPath::new(&place, "network"),
                Assumption::Network("host".to_owned()),
                "the client's network: replaced by a separate one",
            );
        }
        let network = &mut group["Networks"][0];
        network["ReservedPorts"] = json!(kept_ports);
        network["DynamicPorts"] = json!(dynamic);
    }

    /// Returns on how many of these clients other jobs use a port. Only the servers decide where those jobs
    /// run, so this assumes that they block as many as possible.
    fn blocked_clients(&self, port: u64, nodes: &BTreeSet<String>) -> usize {
        let users = self.ports.get(&port).into_iter().flatten();
        users
            .map(|(count, their_nodes)| their_nodes.intersection(nodes).count().min(*count))
            .sum()
    }
}

/// Gives a container a network of its own, in which all its ports must be published.
fn leave_client_network(task: &mut Value, fixed: &mut [Value], dynamic: &[Value]) {
    remove_fields(&mut task["Config"], &["network_mode"]);
    for port in fixed.iter().chain(dynamic) {
        super::containers::publish_port(task, text(port, "Label"));
    }
    for port in fixed {
        if port["To"].as_i64().unwrap_or(0) == 0 {
            port["To"] = port["Value"].clone();
        }
    }
}

/// How a group's programs use their ports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PortUse {
    /// They listen on any port that they are given.
    AnyPort,
    /// They listen on fixed ports in a network of their own.
    OwnNetwork,
    /// They listen on fixed ports in the client's network, but could also use a network of their own.
    CouldMove,
    /// They listen on fixed ports in the client's network.
    ClientNetwork,
}

impl PortUse {
    fn of(group: &Value, replaced: &[String]) -> Self {
        let name = text(group, "Name");
        let own: Vec<&Value> = list(group, "Tasks")
            .iter()
            .filter(|task| !replaced.contains(&format!("{name}.{}", text(task, "Name"))))
            .collect();
        let have_own_network = own.iter().all(|task| {
            text(task, "Driver") == DOCKER && text(&task["Config"], "network_mode") != "host"
        });
        match own.as_slice() {
            [] => Self::AnyPort,
            _ if have_own_network => Self::OwnNetwork,
            [task] if text(task, "Driver") == DOCKER && list(group, "Tasks").len() == 1 => {
                Self::CouldMove
            }
            _ => Self::ClientNetwork,
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::types::Node;

    use super::*;

    fn features() -> ClusterFeatures {
        let node = |id: &str| Node {
            id: id.to_owned(),
            datacenter: "dc1".to_owned(),
            ..Node::default()
        };
        ClusterFeatures {
            nodes: vec![node("a"), node("b")],
            ..ClusterFeatures::default()
        }
    }

    fn job(id: &str, count: u64, ports: &[u64]) -> FittedJob {
        let ports: Vec<Value> = ports
            .iter()
            .map(|port| json!({ "Label": format!("p{port}"), "Value": port, "To": 0 }))
            .collect();
        let task = json!({ "Name": "t", "Driver": "docker" });
        let group = json!({ "Name": "g", "Count": count, "Networks": [{ "ReservedPorts": ports }], "Tasks": [task] });
        FittedJob {
            job: json!({ "ID": id, "Type": "service", "TaskGroups": [group] }),
            ..FittedJob::default()
        }
    }

    /// Returns a job's ID, the number of its fixed ports, the ports in its own network, and its number of differences.
    fn seen(adapted: &FittedJob) -> (String, usize, Vec<Value>, usize) {
        let network = &adapted.job["TaskGroups"][0]["Networks"][0];
        let to = list(network, "DynamicPorts").iter();
        let id = text(&adapted.job, "ID").to_owned();
        (
            id,
            list(network, "ReservedPorts").len(),
            to.map(|port| port["To"].clone()).collect(),
            adapted.changes.differences().len(),
        )
    }

    fn together(mut jobs: Vec<FittedJob>) -> Vec<FittedJob> {
        let mut named: Vec<(&str, &mut FittedJob)> =
            jobs.iter_mut().map(|job| ("file.hcl", job)).collect();
        fit_to_each_other(&mut named, &features());
        jobs
    }

    #[test]
    fn a_program_with_a_fixed_port_keeps_it_or_gets_its_own_network() {
        let with = |driver: &str, network_mode: &str| {
            let mut adapted = job("web", 2, &[80]);
            let task = &mut adapted.job["TaskGroups"][0]["Tasks"][0];
            *task = json!({ "Name": "t", "Driver": driver, "Config": { "network_mode": network_mode } });
            adapted
        };
        let config =
            |adapted: &FittedJob| adapted.job["TaskGroups"][0]["Tasks"][0]["Config"].clone();
        let jobs = together(vec![with("docker", "host"), with("docker", "host")]);
        assert_eq!(seen(&jobs[0]), ("web".to_owned(), 1, vec![], 0));
        assert_eq!(config(&jobs[0]), json!({ "network_mode": "host" }));
        assert_eq!(seen(&jobs[1]).2, [json!(80)]);
        assert_eq!(config(&jobs[1]), json!({ "ports": ["p80"] }));
        // A program without a container cannot get another port, so it keeps this one, even if it comes last.
        let jobs = together(vec![with("docker", "host"), with("raw_exec", "")]);
        assert_eq!((seen(&jobs[0]).1, seen(&jobs[1]).1), (0, 1));
    }

    #[test]
    fn no_check_asks_a_port_that_a_closed_network_hides() {
        let fitted = |driver: &str, port: u16, is_closed: bool| {
            let mut adapted = job("web", 1, &[port.into()]);
            let group = &mut adapted.job["TaskGroups"][0];
            group["Tasks"][0]["Driver"] = json!(driver);
            group["Services"] = json!([{ "PortLabel": format!("p{port}"), "Checks": [{}] }]);
            let features = ClusterFeatures {
                is_closed,
                ..features()
            };
            fit_to_each_other(&mut [("web.hcl", &mut adapted)], &features);
            let checks = list(&adapted.job["TaskGroups"][0]["Services"][0], "Checks").len();
            let (_, static_ports, _, differences) = seen(&adapted);
            (static_ports, checks, differences)
        };
        assert_eq!(fitted("docker", FIRST_CLOSED_PORT, true), (0, 1, 1));
        assert_eq!(fitted("raw_exec", FIRST_CLOSED_PORT, true), (1, 0, 1));
        for driver in ["docker", "raw_exec"] {
            assert_eq!(fitted(driver, FIRST_CLOSED_PORT, false), (1, 1, 0));
            assert_eq!(fitted(driver, FIRST_CLOSED_PORT - 1, true), (1, 1, 0));
        }
    }

    #[test]
    fn jobs_on_one_cluster_get_unique_ids_and_ports() {
        let jobs = together(vec![
            job("web", 1, &[80]),
            job("web", 1, &[80, 81]),
            // Both clients already use this port.
            job("web", 1, &[80]),
            job("dns", 2, &[53, 81]),
            // Nomad itself uses this port.
            job("nomad", 1, &[4646]),
        ]);
        let expected = [
            ("web", 1, vec![], 0),
            ("web-2", 2, vec![], 1),
            ("web-3", 0, vec![json!(80)], 2),
            ("dns", 1, vec![json!(81)], 1),
            ("nomad", 0, vec![json!(4646)], 1),
        ];
        for (job, (id, fixed, to, differences)) in jobs.iter().zip(expected) {
            assert_eq!(seen(job), (id.to_owned(), fixed, to, differences));
        }
    }
}
