//! Checks where a job can run. Requirements that no client satisfies would keep it pending forever.

use std::collections::BTreeSet;

use rehearse_jobspec::types::{Constraint, Node};
use serde_json::{Value, json};

use super::json::{list, list_mut, remove_fields, text};
use super::{ClusterFeatures, Notes};

/// Constraints that compare the instances of a group with each other.
const GROUP_WIDE: [&str; 2] = ["distinct_hosts", "distinct_property"];

/// The disk space that Nomad reserves for a group by default.
const USUAL_DISK_MIB: u64 = 300;
/// A group may reserve this fraction of the free disk space.
const DISK_SHARE: u64 = 10;
/// The processor time that replaces a core.
const MHZ_PER_CORE: u64 = 1000;

/// Changes the job's region, datacenters and node pool to those of the cluster, and removes constraints that
/// no client satisfies. Returns the cluster with only the clients on which the job can run.
pub(super) fn fit_job(
    job: &mut Value,
    features: &ClusterFeatures,
    notes: &mut Notes,
) -> ClusterFeatures {
    if job["Multiregion"].is_object() {
        notes.add(
            "",
            "`multiregion` needs Nomad Enterprise: it runs in one region",
        );
        remove_fields(job, &["Multiregion"]);
    }
    let region = text(job, "Region").to_owned();
    if let (false, Some(own)) = (
        region.is_empty() || features.regions.contains(&region),
        features.regions.first(),
    ) {
        // `global` is only Nomad's default, so changing it is not reported.
        if region != "global" {
            notes.add(
                "",
                format!("region `{region}`: replaced by the cluster's region `{own}`"),
            );
        }
        job["Region"] = json!(own);
    }
    let namespace = text(job, "Namespace").to_owned();
    if !matches!(namespace.as_str(), "" | "default") {
        notes.add("", format!("namespace `{namespace}`: it runs in `default`"));
        job["Namespace"] = json!("default");
    }
    fit_datacenters(job, features, notes);
    let pool = text(job, "NodePool").to_owned();
    if !features.nodes.iter().any(|node| is_in_pool(node, &pool)) && !features.nodes.is_empty() {
        let pool = if pool.is_empty() { "default" } else { &pool };
        notes.add(
            "",
            format!("node pool `{pool}`: has no clients, so the job runs in any pool"),
        );
        job["NodePool"] = json!("all");
    }
    let mut eligible = features.clone();
    eligible.nodes.retain(|node| is_eligible(node, job));
    fit_constraints(job, "", &mut eligible, notes);
    eligible
}

/// Returns whether a client is in a job's datacenters and node pool.
fn is_eligible(node: &Node, job: &Value) -> bool {
    let globs = list(job, "Datacenters");
    let mut globs = globs.iter().filter_map(Value::as_str).peekable();
    let is_there = globs.peek().is_none()
        || globs
            .any(|glob| rehearse_jobspec::constraint::matches_datacenter(glob, &node.datacenter));
    is_there && is_in_pool(node, text(job, "NodePool"))
}

/// Returns the IDs of the clients on which a group can run.
pub(super) fn candidates(
    job: &Value,
    group: &Value,
    features: &ClusterFeatures,
) -> BTreeSet<String> {
    let of_tasks = list(group, "Tasks")
        .iter()
        .flat_map(|task| list(task, "Constraints"));
    let all = list(job, "Constraints").iter();
    let all = all.chain(list(group, "Constraints")).chain(of_tasks);
    let all: Vec<Constraint> = all
        .cloned()
        .filter_map(|one| serde_json::from_value(one).ok())
        .filter(|one: &Constraint| !GROUP_WIDE.contains(&one.operand.as_str()))
        .collect();
    let nodes = features.nodes.iter().filter(|node| is_eligible(node, job));
    let nodes = nodes.filter(|node| {
        all.iter()
            .all(|one| rehearse_jobspec::constraint::meets_constraint(one, node))
    });
    nodes.map(|node| node.id.clone()).collect()
}

/// Returns whether a client is in a job's node pool. An empty name means the default pool.
pub(super) fn is_in_pool(node: &Node, pool: &str) -> bool {
    let or_default = |pool: &str| if pool.is_empty() { "default" } else { pool }.to_owned();
    pool == "all" || or_default(&node.node_pool) == or_default(pool)
}

fn fit_datacenters(job: &mut Value, features: &ClusterFeatures, notes: &mut Notes) {
    let wanted: Vec<&str> = list(job, "Datacenters")
        .iter()
        .filter_map(Value::as_str)
        .collect();
    let reaches = |node: &rehearse_jobspec::types::Node| {
        let in_reach =
            |glob: &&str| rehearse_jobspec::constraint::matches_datacenter(glob, &node.datacenter);
        wanted.is_empty() || wanted.iter().any(in_reach)
    };
    if features.nodes.iter().any(reaches) || features.nodes.is_empty() {
        return;
    }
    let mut available: Vec<&str> = features
        .nodes
        .iter()
        .map(|one| one.datacenter.as_str())
        .collect();
    available.sort_unstable();
    available.dedup();
    let what = format!(
        "datacenters `{}`: the clients are in `{}`",
        wanted.join("`, `"),
        available.join("`, `")
    );
    notes.add("", what);
    job["Datacenters"] = json!(available);
}

/// Removes requirements that no client of the job satisfies: constraints of the group and its tasks, and
/// resources that no client has.
pub(super) fn fit_group(group: &mut Value, features: &ClusterFeatures, notes: &mut Notes) {
    let place = text(group, "Name").to_owned();
    let mut eligible = features.clone();
    fit_constraints(group, &place, &mut eligible, notes);
    for task in list_mut(group, "Tasks") {
        let of_task = format!("{place}.{}", text(task, "Name"));
        fit_constraints(task, &of_task, &mut eligible, notes);
    }
    let features = &eligible;
    limit_count(group, &place, features, notes);
    limit_disk(group, &place, features, notes);
    replace_cores(group, &place, features, notes);
    for (field, unit, most) in [
        ("CPU", "MHz", features.highest("cpu.totalcompute")),
        (
            "MemoryMB",
            "MiB",
            features.highest("memory.totalbytes") >> 20,
        ),
    ] {
        limit_resources(group, &place, (field, unit), most, notes);
    }
}

/// Removes constraints that none of the clients satisfies. Then removes the clients that do not satisfy the
/// others.
fn fit_constraints(of: &mut Value, place: &str, eligible: &mut ClusterFeatures, notes: &mut Notes) {
    let Some(Value::Array(all)) = of.get_mut("Constraints") else {
        return;
    };
    let mut number = 0;
    all.retain(|one| {
        let line = notes.1.line_suffix(place, number);
        number += 1;
        let Ok(constraint) = serde_json::from_value::<Constraint>(one.clone()) else {
            return true;
        };
        let is_group_wide = GROUP_WIDE.contains(&constraint.operand.as_str());
        if is_group_wide && has_property(&constraint, eligible) {
            return true;
        }
        let met = !is_group_wide && eligible.satisfies(&constraint);
        if met {
            eligible.nodes.retain(|node| rehearse_jobspec::constraint::meets_constraint(&constraint, node));
        } else {
            let Constraint { l_target, operand, r_target } = &constraint;
            let what = format!("constraint `{l_target} {operand} {r_target}`: left out, because no client satisfies it{line}");
            notes.add(place, what);
        }
        met
    });
}

/// Returns whether a client has the property that `distinct_property` compares. Nomad places nothing on clients without
/// it. Returns true for other constraints.
fn has_property(constraint: &Constraint, eligible: &ClusterFeatures) -> bool {
    let is_set = Constraint {
        operand: "is_set".to_owned(),
        ..constraint.clone()
    };
    constraint.operand != "distinct_property" || eligible.satisfies(&is_set)
}

/// Limits the count to the number of clients if each client can only run one instance.
fn limit_count(group: &mut Value, place: &str, features: &ClusterFeatures, notes: &mut Notes) {
    let nodes = u64::try_from(features.nodes.len()).unwrap_or(u64::MAX);
    let wanted = group["Count"].as_u64().unwrap_or(1);
    let needs_separate_clients = list(group, "Constraints")
        .iter()
        .any(|one| text(one, "Operand") == "distinct_hosts");
    let has_fixed_ports = !list(&group["Networks"][0], "ReservedPorts").is_empty();
    if wanted > nodes && nodes > 0 && (needs_separate_clients || has_fixed_ports) {
        let why = if needs_separate_clients {
            "each needs a separate client"
        } else {
            "each needs the same port"
        };
        notes.add(
            place,
            match nodes {
                1 => format!("count {wanted}: there is 1 client, and {why}"),
                _ => format!("count {wanted}: there are {nodes} clients, and {why}"),
            },
        );
        group["Count"] = json!(nodes);
    }
}

/// Reduces the disk space that a group reserves if it is a large part of the free space. All clients share the disk of
/// this machine, and nothing limits how much a group really writes.
fn limit_disk(group: &mut Value, place: &str, features: &ClusterFeatures, notes: &mut Notes) {
    let free = features.highest("unique.storage.bytesfree") >> 20;
    let wanted = group["EphemeralDisk"]["SizeMB"].as_u64().unwrap_or(0);
    if wanted > USUAL_DISK_MIB && wanted > free / DISK_SHARE {
        notes.add(
            place,
            format!(
                "{wanted} MiB of disk space: only {USUAL_DISK_MIB} MiB are reserved, because all clients share a disk"
            ),
        );
        group["EphemeralDisk"]["SizeMB"] = json!(USUAL_DISK_MIB);
    }
}

/// Replaces reserved cores by processor time if clients cannot reserve cores.
fn replace_cores(group: &mut Value, place: &str, features: &ClusterFeatures, notes: &mut Notes) {
    const CORES: &str = "cpu.reservablecores";
    if features.has(CORES) && features.highest(CORES) > 0 {
        return;
    }
    for task in list_mut(group, "Tasks") {
        let cores = task["Resources"]["Cores"].as_u64().unwrap_or(0);
        if cores > 0 {
            let place = format!("{place}.{}", text(task, "Name"));
            let time = cores.saturating_mul(MHZ_PER_CORE);
            notes.add(
                &place,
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
    place: &str,
    (field, unit): (&str, &str),
    most: u64,
    notes: &mut Notes,
) {
    let requested = |task: &Value| task["Resources"][field].as_u64().unwrap_or(0);
    let sum: u64 = list(group, "Tasks").iter().map(requested).sum();
    // Only half of the client is used, so that there is space for other jobs and for a replacement.
    let share = most / 2;
    if sum <= share {
        return;
    }
    notes.add(
        place,
        format!("{sum} {unit}: it gets {share} {unit}, half of the largest client"),
    );
    for task in list_mut(group, "Tasks") {
        let own = u128::from(requested(task)) * u128::from(share) / u128::from(sum);
        let least = if field == "CPU" { 1 } else { 10 };
        task["Resources"][field] = json!(u64::try_from(own).unwrap_or(share).max(least));
    }
}
