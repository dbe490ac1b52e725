//! Checks where a job can run. Requirements that no client satisfies would keep it pending forever.

use std::collections::BTreeSet;

use rehearse_jobspec::constraint::matches_datacenter;
use rehearse_jobspec::types::{Constraint, Node};
use rehearse_nomad::agent_config::{CLIENT_COMPUTE_MHZ, CLIENT_MEMORY_MB};
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::target::AgentInfo;
use serde_json::{Value, json};

use super::constraints::{self, GROUP_WIDE};
use super::json::{list, list_mut, remove_fields, strings, text, text_or};
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath, queries};

/// How many clients a cluster has by default.
const USUAL_CLIENTS: u64 = 3;

/// The disk space that Nomad reserves for a group by default.
const USUAL_DISK_MIB: u64 = 300;
/// A group may reserve this fraction of the free disk space.
const DISK_SHARE: u64 = 10;
/// The processor time that replaces a core.
const MHZ_PER_CORE: u64 = 1000;

impl ClusterFeatures {
    /// Forgets clients on which the jobs will not run.
    pub fn leave_out_clients(&mut self, clients: &[AgentInfo]) {
        for client in clients {
            self.nodes.retain(|node| node.name != client.name.as_str());
        }
    }

    /// Takes note of a service that runs already. Nomad does not list those in Consul.
    pub fn add_service(&mut self, name: &str) {
        let namespaces = self.services.entry(name.to_owned()).or_default();
        namespaces.insert(DEFAULT_NAMESPACE.to_owned());
    }
}

/// Changes the job's region, namespace, datacenters and node pool to those of the cluster, and removes constraints that
/// no client satisfies. Returns the cluster with only the clients on which the job can run.
pub(super) fn fit_job(
    job: &mut Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) -> ClusterFeatures {
    if job["Multiregion"].is_object() {
        changes.replace(
            JobSettingPath::new("", "multiregion"),
            Assumption::Enterprise,
            "`multiregion` needs Nomad Enterprise: it runs in one region",
        );
        remove_fields(job, &["Multiregion"]);
    }
    let region = text(job, "Region").to_owned();
    if !region.is_empty()
        && !features.regions.contains(&region)
        && let Some(own) = features.regions.first()
    {
        // `global` is only Nomad's default, so changing it is not reported.
        let setting_path = JobSettingPath::new("", "region");
        let is_fixed = features.is_given("region")
            && matches!(&features.spec, Some(spec) if spec.further_regions.is_empty());
        if region != "global" && is_fixed {
            let why =
                format!("the job is for the region `{region}`, and your cluster is in `{own}`");
            changes.mistake(setting_path, why);
        } else if region != "global" {
            let what = format!("region `{region}`: replaced by the cluster's region `{own}`");
            changes.assume(setting_path, Assumption::Region(region), what);
        }
        job["Region"] = json!(own);
    }
    fit_namespace(job, features, changes);
    fit_datacenters(job, features, changes);
    fit_pool(job, features, changes);
    let mut eligible = features.clone();
    eligible.nodes.retain(|node| is_eligible(node, job));
    constraints::fit(job, "", &mut eligible, changes);
    eligible
}

/// Moves a job if the cluster lacks its namespace, or if it would not find its Consul services there.
fn fit_namespace(job: &mut Value, features: &ClusterFeatures, changes: &mut Changes) {
    let namespace = text(job, "Namespace").to_owned();
    if !matches!(namespace.as_str(), "" | "default") && !features.namespaces.contains(&namespace) {
        let what = format!("namespace `{namespace}`: it runs in `default`");
        changes.assume(
            JobSettingPath::new("", "namespace"),
            Assumption::Namespace(namespace),
            what,
        );
        job["Namespace"] = json!("default");
    }

    if let Some(other) = queries::namespace_of_consul_services(job, features) {
        let why = "without `--consul`, it finds its Consul services only there";
        changes.harmless("", format!("it runs in the namespace `{other}`: {why}"));
        job["Namespace"] = json!(other);
    }
}

/// Returns whether a client is in a job's datacenters and node pool.
fn is_eligible(node: &Node, job: &Value) -> bool {
    let wanted = strings(job, "Datacenters");
    allows_datacenter(&wanted, &node.datacenter) && is_in_pool(node, text(job, "NodePool"))
}

/// Returns whether a job with these patterns may run in a datacenter. Without any, it may run in all.
pub(super) fn allows_datacenter(patterns: &[&str], datacenter: &str) -> bool {
    patterns.is_empty()
        || patterns
            .iter()
            .any(|pattern| matches_datacenter(pattern, datacenter))
}

/// Returns the IDs of the clients on which a group can run.
pub(super) fn candidates(
    job: &Value,
    group: &Value,
    features: &ClusterFeatures,
) -> BTreeSet<String> {
    let owners = [job, group].into_iter().chain(list(group, "Tasks"));
    let all: Vec<Constraint> = owners
        .flat_map(|owner| list(owner, "Constraints"))
        .cloned()
        .filter_map(|constraint| serde_json::from_value(constraint).ok())
        .filter(|constraint: &Constraint| !GROUP_WIDE.contains(&constraint.operand.as_str()))
        .collect();
    let nodes = features.nodes.iter().filter(|node| is_eligible(node, job));
    let nodes = nodes.filter(|node| {
        all.iter()
            .all(|constraint| rehearse_jobspec::constraint::meets_constraint(constraint, node))
    });
    nodes.map(|node| node.id.clone()).collect()
}

/// Returns whether a client is in a job's node pool. An empty name means the default pool.
pub(super) fn is_in_pool(node: &Node, pool: &str) -> bool {
    pool == "all" || pool_or_default(&node.node_pool) == pool_or_default(pool)
}

pub(super) fn pool_or_default(pool: &str) -> &str {
    if pool.is_empty() { "default" } else { pool }
}

fn fit_pool(job: &mut Value, features: &ClusterFeatures, changes: &mut Changes) {
    let pool = text_or(job, "NodePool", "default").to_owned();
    let (setting_path, fact) = (
        JobSettingPath::new("", "node_pool"),
        Assumption::NodePool(pool.clone()),
    );
    if features.nodes.is_empty() || features.nodes.iter().any(|node| is_in_pool(node, &pool)) {
        if features.is_made_up("client.node_pool") && pool != "default" && pool != "all" {
            changes.assume(setting_path, fact, "");
        }
    } else if features.is_given("client.node_pool") {
        changes.mistake(
            setting_path,
            format!("none of your clients is in the node pool `{pool}`"),
        );
    } else {
        changes.assume(
            setting_path,
            fact,
            format!("node pool `{pool}`: has no clients, so the job runs in any pool"),
        );
        job["NodePool"] = json!("all");
    }
}

fn fit_datacenters(job: &mut Value, features: &ClusterFeatures, changes: &mut Changes) {
    let wanted = strings(job, "Datacenters");
    let available: BTreeSet<&str> = features
        .nodes
        .iter()
        .map(|node| &*node.datacenter)
        .collect();
    let has_client = available.iter().any(|own| allows_datacenter(&wanted, own));
    let setting_path = JobSettingPath::new("", "datacenters");
    let fact = Assumption::Datacenter(wanted.join(","));
    if has_client || features.nodes.is_empty() {
        if features.is_made_up("datacenter") && !allows_datacenter(&wanted, "dc1") {
            changes.assume(setting_path, fact, "");
        }
        return;
    }
    let available = Vec::from_iter(available);
    let what = format!(
        "datacenters `{}`: the clients are in `{}`",
        wanted.join("`, `"),
        available.join("`, `")
    );
    if features.is_given("datacenter") {
        changes.mistake(
            setting_path,
            format!("none of your clients is in the {what}"),
        );
    } else {
        changes.assume(setting_path, fact, what);
    }
    job["Datacenters"] = json!(available);
}

/// Removes requirements that no client of the job satisfies: constraints of the group and its tasks, and
/// resources that no client has.
pub(super) fn fit_group(
    group: &mut Value,
    written: &Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let place = text(group, "Name").to_owned();
    let mut eligible = features.clone();
    constraints::fit(group, &place, &mut eligible, changes);
    for task in list_mut(group, "Tasks") {
        let of_task = format!("{place}.{}", text(task, "Name"));
        constraints::fit(task, &of_task, &mut eligible, changes);
    }
    let features = &eligible;
    limit_count(group, written, features, changes);
    limit_disk(group, features, changes);
    replace_cores(group, features, changes);
    limit_resources(
        group,
        ["CPU", "cpu", "MHz"],
        CLIENT_COMPUTE_MHZ,
        features.highest("cpu.totalcompute"),
        changes,
    );
    limit_resources(
        group,
        ["MemoryMB", "memory", "MiB"],
        CLIENT_MEMORY_MB,
        features.highest("memory.totalbytes") >> 20,
        changes,
    );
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
    match (wanted > nodes, features.has_all_clients() && is_written) {
        (true, true) => changes.mistake(setting_path, what),
        (true, false) => changes.replace(setting_path, Assumption::Clients(wanted), what),
        (false, false) if wanted > USUAL_CLIENTS && !features.production.has_client_count => {
            changes.assume(setting_path, Assumption::Clients(wanted), "")
        }
        (false, _) => {}
    }
    group["Count"] = json!(wanted.min(nodes));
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
        for owner in ["", text(group, "Name")] {
            changes.leave_out(JobSettingPath::new(owner, "update.canary"), None, what);
        }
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
        changes.replace(setting_path, Assumption::Size("size", wanted), format!("{wanted} MiB of disk space: only {USUAL_DISK_MIB} MiB are reserved, because all clients share a disk"));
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
            changes.replace(
                JobSettingPath::new(&place, "resources.cores"),
                Assumption::Size("cores", cores),
                format!("`cores = {cores}`: clients cannot reserve cores, so it gets {time} MHz"),
            );
            remove_fields(&mut task["Resources"], &["Cores"]);
            task["Resources"]["CPU"] = json!(time);
        }
    }
}

/// Reduces the resources of a group's tasks if the largest client does not have enough.
fn limit_resources(
    group: &mut Value,
    [field, name, unit]: [&'static str; 3],
    usual: u32,
    most: u64,
    changes: &mut Changes,
) {
    let requested = |task: &Value| task["Resources"][field].as_u64().unwrap_or(0);
    let sum: u64 = list(group, "Tasks").iter().map(requested).sum();
    // Only half of the client is used, so that there is space for other jobs and for a replacement.
    let share = most / 2;
    let largest = super::json::tasks(group).max_by_key(|(_, task)| requested(task));
    let setting_path = largest
        .map(|(task, _)| task.join("resources").join(name))
        .unwrap_or_default();
    if sum <= share {
        if sum > u64::from(usual) {
            changes.assume(setting_path, Assumption::Size(name, sum), "");
        }
        return;
    }
    let what = format!("{sum} {unit}: it gets {share} {unit}, half of the largest client");
    let fact = Assumption::Size(name, sum);
    for (task, _) in super::json::tasks(group) {
        changes.leave_out(task.join("resources").join(name), Some(&fact), &what);
    }
    changes.assume(setting_path, fact, what);
    for task in list_mut(group, "Tasks") {
        let own = u128::from(requested(task)) * u128::from(share) / u128::from(sum);
        let least = if field == "CPU" { 1 } else { 10 };
        task["Resources"][field] = json!(u64::try_from(own).unwrap_or(share).max(least));
    }
}
