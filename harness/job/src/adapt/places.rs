//! Checks where a job can run. Requirements that no client satisfies would keep it pending forever.

use std::collections::BTreeSet;

use rehearse_jobspec::constraint::matches_datacenter;
use rehearse_jobspec::types::{Constraint, Node};
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::target::AgentInfo;
use serde_json::{Value, json};

use super::constraints::{self, GROUP_WIDE};
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath, queries, room, sizes};
use crate::json::{list, list_mut, remove_fields, strings, text, text_or};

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
        changes.assume(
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
        let why = format!(
            "without {}, it finds its Consul services only there",
            UserOption::Consul
        );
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
/// resources that no client has. Returns whether its clients are the nodes that it has in production.
pub(super) fn fit_group(
    group: &mut Value,
    written: &Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) -> bool {
    let place = text(group, "Name").to_owned();
    let mut eligible = features.clone();
    constraints::fit(group, &place, &mut eligible, changes);
    for task in list_mut(group, "Tasks") {
        let of_task = format!("{place}.{}", text(task, "Name"));
        constraints::fit(task, &of_task, &mut eligible, changes);
    }
    let is_on_real_nodes = room::is_as_in_production(written, &place, &eligible);
    sizes::fit(group, written, &eligible, is_on_real_nodes, changes);
    is_on_real_nodes
}
