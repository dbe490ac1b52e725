//! Adapts jobs so that they can run together on one cluster: each gets a unique ID, and two jobs cannot use
//! the same port of a client.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::json::{list, list_mut, remove_fields, text};
use super::places::candidates;
use super::tasks::DOCKER;
use super::{AdaptedJob, ClusterFeatures, Notes};
use crate::spec::{HTTP_PORT, RPC_PORT, SERF_PORT};

/// Adapts jobs to each other that run on one cluster. Each has the name of its file.
pub fn fit_together(jobs: &mut [(String, &mut AdaptedJob)], features: &ClusterFeatures) {
    let mut together = JobsOnCluster::default();
    let mut notes = Vec::new();
    for (file, adapted) in &mut *jobs {
        let mut own = Notes::default();
        together.make_id_unique(adapted, file, &mut own);
        notes.push(own);
    }
    // Programs in the client's network cannot get other ports, so they come first.
    for fixed in [true, false] {
        for ((_, adapted), notes) in jobs.iter_mut().zip(&mut notes) {
            together.reserve_ports_of_job(adapted, fixed, features, notes);
        }
    }
    for ((_, adapted), notes) in jobs.iter_mut().zip(notes) {
        adapted.differences.extend(notes.0);
    }
}

/// The jobs of a cluster, as far as they are known.
#[derive(Debug, Default)]
struct JobsOnCluster {
    /// The file of each job, by its ID.
    files: BTreeMap<String, String>,
    /// For each port, the groups that use it: their number of instances, and the IDs of the clients on which
    /// these may run.
    ports: BTreeMap<u64, Vec<(usize, BTreeSet<String>)>>,
}

impl JobsOnCluster {
    /// Reserves the fixed ports of a job's groups. With `fixed`, does this only for groups that cannot get other ports;
    /// otherwise, only for the others.
    fn reserve_ports_of_job(
        &mut self,
        adapted: &mut AdaptedJob,
        fixed: bool,
        features: &ClusterFeatures,
        notes: &mut Notes,
    ) {
        let is_system = text(&adapted.job, "Type") == "system";
        let job = adapted.job.clone();
        for group in list_mut(&mut adapted.job, "TaskGroups") {
            let port_use = PortUse::of(group, &adapted.stand_ins);
            if (port_use == PortUse::ClientNetwork) != fixed {
                continue;
            }
            let nodes = candidates(&job, group, features);
            let count = if is_system {
                nodes.len()
            } else {
                usize::try_from(group["Count"].as_u64().unwrap_or(1)).unwrap_or(usize::MAX)
            };
            self.reserve_ports(group, (&nodes, count), port_use, notes);
        }
    }

    /// Changes the ID of a job if it is already used.
    fn make_id_unique(&mut self, adapted: &mut AdaptedJob, file: &str, notes: &mut Notes) {
        let own = text(&adapted.job, "ID").to_owned();
        let mut id = own.clone();
        let mut number = 2;
        while self.files.contains_key(&id) {
            id = format!("{own}-{number}");
            number += 1;
        }
        if let Some(other) = self.files.get(&own) {
            notes.add(
                "",
                format!("job `{own}` is also in `{other}`, so this one is called `{id}`"),
            );
            adapted.job["ID"] = json!(id);
            adapted.job["Name"] = json!(id);
        }
        self.files.insert(id, file.to_owned());
    }

    /// Reserves a group's fixed ports if enough clients have them free. Otherwise replaces them by any free
    /// ports.
    fn reserve_ports(
        &mut self,
        group: &mut Value,
        (nodes, count): (&BTreeSet<String>, usize),
        port_use: PortUse,
        notes: &mut Notes,
    ) {
        let place = text(group, "Name").to_owned();
        let Some(network) = list_mut(group, "Networks").first_mut() else {
            return;
        };
        let fixed = list(network, "ReservedPorts").to_vec();
        let agent_ports = [HTTP_PORT, RPC_PORT, SERF_PORT].map(u64::from);
        let numbers = fixed.iter().filter_map(|port| port["Value"].as_u64());
        // Only the servers decide where the other jobs run, so assume that they block as many of these
        // clients as possible.
        let blocked_clients = |port: &u64| -> usize {
            let others = self.ports.get(port).into_iter().flatten();
            let here = others.map(|(count, there)| there.intersection(nodes).count().min(*count));
            here.sum()
        };
        let mut kept: BTreeSet<u64> = numbers.filter(|port| !agent_ports.contains(port)).collect();
        if port_use != PortUse::ClientNetwork
            && kept.iter().map(blocked_clients).sum::<usize>() + count > nodes.len()
        {
            kept.retain(|port| blocked_clients(port) == 0 && count <= nodes.len());
        }
        for port in &kept {
            let users = self.ports.entry(*port).or_default();
            users.push((count, nodes.clone()));
        }
        let (mut kept_ports, moved_ports): (Vec<Value>, Vec<Value>) =
            fixed.into_iter().partition(|port| {
                port["Value"]
                    .as_u64()
                    .is_some_and(|value| kept.contains(&value))
            });
        if moved_ports.is_empty() || port_use == PortUse::ClientNetwork {
            return;
        }
        let mut dynamic = list(network, "DynamicPorts").to_vec();
        for mut port in moved_ports {
            let (label, value) = (
                text(&port, "Label").to_owned(),
                port["Value"].as_u64().unwrap_or(0),
            );
            let what =
                format!("port `{label}`: {value} is in use on the clients, so it gets a free one");
            notes.add(&place, what);
            if port["To"].as_i64().unwrap_or(0) == 0 && port_use != PortUse::AnyPort {
                port["To"] = json!(value);
            }
            port["Value"] = json!(0);
            dynamic.push(port);
        }
        if port_use == PortUse::CouldMove {
            // The group now gets a network of its own, so all its ports must be published.
            for port in kept_ports.iter().cloned().chain(dynamic.clone()) {
                let label = text(&port, "Label").to_owned();
                publish(&mut group["Tasks"][0], &label);
            }
            for port in &mut kept_ports {
                if port["To"].as_i64().unwrap_or(0) == 0 {
                    port["To"] = port["Value"].clone();
                }
            }
            notes.add(&place, "the client's network: replaced by a separate one");
        }
        let network = &mut group["Networks"][0];
        network["ReservedPorts"] = json!(kept_ports);
        network["DynamicPorts"] = json!(dynamic);
    }
}

/// Opens a port of a container that no longer uses its client's network.
fn publish(task: &mut Value, label: &str) {
    remove_fields(&mut task["Config"], &["network_mode"]);
    let mut all = list(&task["Config"], "ports").to_vec();
    if !all.iter().any(|one| one == label) {
        all.push(json!(label));
    }
    task["Config"]["ports"] = json!(all);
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
        let own = |task: &&Value| !replaced.contains(&format!("{name}.{}", text(task, "Name")));
        let own: Vec<&Value> = list(group, "Tasks").iter().filter(own).collect();
        let is_inside = |task: &&Value| {
            text(task, "Driver") == DOCKER && text(&task["Config"], "network_mode") != "host"
        };
        match own.as_slice() {
            [] => Self::AnyPort,
            all if all.iter().all(is_inside) => Self::OwnNetwork,
            [one] if text(one, "Driver") == DOCKER && list(group, "Tasks").len() == 1 => {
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

    fn job(id: &str, count: u64, ports: &[u64]) -> AdaptedJob {
        let ports: Vec<Value> = ports
            .iter()
            .map(|port| json!({ "Label": format!("p{port}"), "Value": port, "To": 0 }))
            .collect();
        let task = json!({ "Name": "t", "Driver": "docker" });
        let group = json!({ "Name": "g", "Count": count, "Networks": [{ "ReservedPorts": ports }], "Tasks": [task] });
        AdaptedJob {
            job: json!({ "ID": id, "Type": "service", "TaskGroups": [group] }),
            differences: Vec::new(),
            stand_ins: Vec::new(),
            variables: BTreeMap::new(),
        }
    }

    /// Returns a job's ID, the number of its fixed ports, the ports in its own network, and its number of differences.
    fn seen(adapted: &AdaptedJob) -> (String, usize, Vec<Value>, usize) {
        let network = &adapted.job["TaskGroups"][0]["Networks"][0];
        let to = list(network, "DynamicPorts").iter();
        let id = text(&adapted.job, "ID").to_owned();
        (
            id,
            list(network, "ReservedPorts").len(),
            to.map(|port| port["To"].clone()).collect(),
            adapted.differences.len(),
        )
    }

    fn together(mut jobs: Vec<AdaptedJob>) -> Vec<AdaptedJob> {
        let mut named: Vec<(String, &mut AdaptedJob)> = jobs
            .iter_mut()
            .map(|job| ("file.hcl".to_owned(), job))
            .collect();
        fit_together(&mut named, &features());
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
            |adapted: &AdaptedJob| adapted.job["TaskGroups"][0]["Tasks"][0]["Config"].clone();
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
