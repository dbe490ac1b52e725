//! Reduces a group's count and resources to what the clients have.

use rehearse_nomad::agent_config::{CLIENT_COMPUTE_MHZ, CLIENT_MEMORY_MB};
use serde_json::{Value, json};

use super::requirement::NodeResource;
use super::{Assumption, Changes, ClusterFeatures, FittedJob, JobSettingPath};
use crate::json::{count, list, list_mut, remove_fields, text};

/// How many clients a cluster has by default.
const USUAL_CLIENTS: u64 = 3;

/// More instances of stand-ins would show nothing new, and can keep a machine so busy that they miss their deadlines.
const MOST_STAND_INS: u64 = 3;

/// The disk space that Nomad reserves for a group by default.
const USUAL_DISK_MIB: u64 = 300;
/// A group may reserve this fraction of the free disk space.
const DISK_SHARE: u64 = 10;
/// The processor time that replaces a core.
const MHZ_PER_CORE: u64 = 1000;

struct Resource {
    of_node: NodeResource,
    /// Its name in the API.
    field: &'static str,
    /// Its name in job files.
    name: &'static str,
    unit: &'static str,
    /// The least that Nomad accepts for a task.
    least: u64,
    /// How much a client has by default.
    usual: u32,
}

const CPU: Resource = Resource {
    of_node: NodeResource::Cpu,
    field: "CPU",
    name: "cpu",
    unit: "MHz",
    least: 1,
    usual: CLIENT_COMPUTE_MHZ,
};
const MEMORY: Resource = Resource {
    of_node: NodeResource::Memory,
    field: "MemoryMB",
    name: "memory",
    unit: "MiB",
    least: 10,
    usual: CLIENT_MEMORY_MB,
};

impl FittedJob {
    /// Lowers the count of each group that has only stand-ins, and the settings that must not exceed it.
    pub fn limit_stand_ins(&mut self) {
        let groups = list_mut(&mut self.job, "TaskGroups").iter_mut();
        for (group, written) in groups.zip(list(&self.written, "TaskGroups")) {
            let count = group["Count"].as_u64().unwrap_or(1);
            let mut tasks = crate::json::tasks(written);
            if count <= MOST_STAND_INS
                || !tasks.all(|(task, _)| self.stand_ins.contains(&task.owner))
            {
                continue;
            }
            for pointer in [
                "/Count",
                "/Scaling/Min",
                "/Update/Canary",
                "/Update/MaxParallel",
            ] {
                if let Some(number) = group.pointer_mut(pointer)
                    && number.as_u64() > Some(MOST_STAND_INS)
                {
                    *number = json!(MOST_STAND_INS);
                }
            }
            let what = format!("count {count}: it has only stand-ins, so {MOST_STAND_INS} run");
            self.changes.harmless(text(group, "Name"), what);
        }
    }
}

/// `features` has only the clients that can run the group. With `is_on_real_nodes`, these are as in production, so what
/// does not fit must not be made to.
pub(super) fn fit(
    group: &mut Value,
    written: &Value,
    features: &ClusterFeatures,
    is_on_real_nodes: bool,
    changes: &mut Changes,
) {
    limit_count(group, written, features, changes);
    limit_disk(group, features, changes);
    replace_cores(group, features, changes);
    if !is_on_real_nodes {
        let instances = instances_at_once(written, group);
        limit_resources(group, CPU, instances, features, changes);
        limit_resources(group, MEMORY, instances, features, changes);
    }
}

/// Returns how many instances of a group run at the same time. Those of batch jobs may wait for each other.
pub(super) fn instances_at_once(job: &Value, group: &Value) -> usize {
    if !matches!(text(job, "Type"), "" | "service") {
        return 1;
    }
    count(group).saturating_add(canaries(group))
}

/// Limits the count to the number of clients if each client can only run one instance.
fn limit_count(
    group: &mut Value,
    written: &Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let mut nodes = u64::try_from(features.nodes.len()).unwrap_or(u64::MAX);
    let name = text(group, "Name").to_owned();
    let wanted = group["Count"].as_u64().unwrap_or(1);
    let is_apart = has_distinct_hosts(written, group);
    if nodes == 0 || !is_apart && !has_static_port(group) {
        return;
    }
    if !features.has_all_clients() {
        nodes = clients_for_one_group(written, nodes);
    }
    if changes.is_known(&Assumption::Clients(wanted)) {
        nodes -= keep_clients_for_canaries(group, nodes, changes);
    }
    // A group can also get a static port by a change of its network.
    let is_written = is_apart
        || list(written, "TaskGroups")
            .iter()
            .any(|other| other["Name"] == name && has_static_port(other));
    let why = if is_apart {
        "`distinct_hosts`"
    } else {
        "a static port"
    };
    let what = format!(
        "count {wanted}: with {why}, each instance needs its own client, and only {nodes} can run them"
    );
    let setting_path = JobSettingPath::new(&name, "count");
    let is_as_in_production = features.has_all_clients() && is_written;
    if wanted > nodes && is_as_in_production {
        changes.mistake(setting_path, what);
    } else if wanted > nodes {
        changes.assume(setting_path, Assumption::Clients(wanted), what);
    } else if wanted > USUAL_CLIENTS
        && !is_as_in_production
        && !features.production.has_client_count
    {
        changes.assume(setting_path, Assumption::Clients(wanted), "");
    }
    group["Count"] = json!(wanted.min(nodes));
}

/// The `distinct_hosts` of a job also keeps its groups apart, so they divide the clients if those are too few.
fn clients_for_one_group(job: &Value, clients: u64) -> u64 {
    let groups = list(job, "TaskGroups");
    let counts = groups
        .iter()
        .map(|group| group["Count"].as_u64().unwrap_or(1));
    if has_distinct_hosts(job, &Value::Null) && counts.fold(0, u64::saturating_add) > clients {
        (clients / groups.len() as u64).max(1)
    } else {
        clients
    }
}

/// Returns how many clients must stay free, because production has nodes for the canaries. Reduces those to half of the
/// clients if not all instances fit here.
fn keep_clients_for_canaries(group: &mut Value, clients: u64, changes: &mut Changes) -> u64 {
    let count = group["Count"].as_u64().unwrap_or(1);
    let wanted = group["Update"]["Canary"].as_u64().unwrap_or(0);
    if wanted == 0 || count.saturating_add(wanted) <= clients {
        return 0;
    }

    let kept = wanted.min(clients / 2);
    group["Update"]["Canary"] = json!(kept);
    if kept == 0 {
        // Nomad rejects it without a canary.
        group["Update"]["AutoPromote"] = json!(false);
        let what = "`canary`: left out, because only one client can run this group";
        changes.harmless(text(group, "Name"), what);
    }
    kept
}

pub(super) fn canaries(job_or_group: &Value) -> usize {
    let canaries = job_or_group["Update"]["Canary"].as_u64().unwrap_or(0);
    usize::try_from(canaries).unwrap_or(usize::MAX)
}

pub(super) fn has_distinct_hosts(job: &Value, group: &Value) -> bool {
    let mut constraints = list(job, "Constraints")
        .iter()
        .chain(list(group, "Constraints"));
    constraints.any(|constraint| {
        constraint["Operand"] == "distinct_hosts" && constraint["RTarget"] != "false"
    })
}

pub(super) fn has_static_port(group: &Value) -> bool {
    !list(&group["Networks"][0], "ReservedPorts").is_empty()
}

/// Reduces the disk space that a group reserves if it is a large part of the free space. All clients share the disk of
/// this machine, and nothing limits how much a group really writes.
fn limit_disk(group: &mut Value, features: &ClusterFeatures, changes: &mut Changes) {
    let free = features.highest("unique.storage.bytesfree") >> 20;
    let wanted = group["EphemeralDisk"]["SizeMB"].as_u64().unwrap_or(0);
    if wanted > USUAL_DISK_MIB && wanted > free / DISK_SHARE {
        let setting_path = JobSettingPath::new(text(group, "Name"), "ephemeral_disk.size");
        let what = format!(
            "{wanted} MiB of disk space: only {USUAL_DISK_MIB} MiB are reserved, because all clients share a disk"
        );
        changes.assume(setting_path, Assumption::Size("size", wanted), what);
        group["EphemeralDisk"]["SizeMB"] = json!(USUAL_DISK_MIB);
    }
}

/// Replaces reserved cores by processor time if clients cannot reserve cores.
fn replace_cores(group: &mut Value, features: &ClusterFeatures, changes: &mut Changes) {
    const CORES: &str = "cpu.reservablecores";
    if features.has(CORES) && features.highest(CORES) > 0 {
        return;
    }
    let place = text(group, "Name").to_owned();
    for task in list_mut(group, "Tasks") {
        let cores = task["Resources"]["Cores"].as_u64().unwrap_or(0);
        if cores > 0 {
            let place = format!("{place}.{}", text(task, "Name"));
            let time = cores.saturating_mul(MHZ_PER_CORE);
            changes.assume(
                JobSettingPath::new(&place, "resources.cores"),
                Assumption::Size("cores", cores),
                format!("`cores = {cores}`: clients cannot reserve cores, so it gets {time} MHz"),
            );
            remove_fields(&mut task["Resources"], &["Cores"]);
            task["Resources"]["CPU"] = json!(time);
        }
    }
}

/// Reduces the resources of a group's tasks if this many instances do not fit on the clients.
fn limit_resources(
    group: &mut Value,
    resource: Resource,
    instances: usize,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let Resource {
        of_node,
        field,
        name,
        unit,
        least,
        usual,
    } = resource;
    let requested = |task: &Value| task["Resources"][field].as_u64().unwrap_or(0);
    let sum: u64 = list(group, "Tasks").iter().map(requested).sum();
    let nodes = features.nodes.iter();
    let capacities = nodes.filter_map(|node| features.capacity(node, of_node));
    let needed = of_node.of_instance(group).max(1);
    let room: u64 = capacities.clone().map(|capacity| capacity / needed).sum();
    // Only half of the client is used, so that there is space for other jobs and for a replacement.
    let share = capacities.max().unwrap_or(u64::MAX) / 2;
    let largest = crate::json::tasks(group).max_by_key(|(_, task)| requested(task));
    let setting_path = largest
        .map(|(task, _)| task.join("resources").join(name))
        .unwrap_or_default();
    if room >= instances as u64 || sum <= share {
        if sum > u64::from(usual) {
            changes.assume(setting_path, Assumption::Size(name, sum), "");
        }
        return;
    }
    let what = format!("{sum} {unit}: it gets {share} {unit}, half of the largest client");
    let fact = Assumption::Size(name, sum);
    changes.assume(setting_path, fact, what);
    for task in list_mut(group, "Tasks") {
        let own = u128::from(requested(task)) * u128::from(share) / u128::from(sum);
        task["Resources"][field] = json!(u64::try_from(own).unwrap_or(share).max(least));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_group_of_stand_ins_gets_fewer_instances() {
        let group = |name, count| {
            let tasks = json!([{ "Name": "a" }, { "Name": "b" }]);
            json!({ "Name": name, "Count": count, "Scaling": { "Min": count, "Max": 60 }, "Tasks": tasks })
        };
        let job = json!({ "TaskGroups": [group("all", 54), group("some", 54)] });
        let mut fitted = FittedJob {
            job: job.clone(),
            written: job,
            stand_ins: ["all.a", "all.b", "some.a"].map(String::from).into(),
            ..FittedJob::default()
        };

        fitted.limit_stand_ins();

        let expected = json!([group("all", 3), group("some", 54)]);
        assert_eq!(fitted.job["TaskGroups"], expected);
        assert_eq!(fitted.changes.differences().len(), 1);
    }
}
