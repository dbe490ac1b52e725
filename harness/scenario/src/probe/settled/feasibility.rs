//! Whether a group may run on a node, and fits there. Which of those nodes the scheduler prefers is its own business.

use rehearse_jobspec::constraint::{matches_datacenter, meets_constraint};
use rehearse_jobspec::types::{self, Constraint};
use serde_json::Value;

use super::objects::{Alloc, Group, Lifecycle, SettledProbeJob, SettledProbeNode};
use super::view::View;

/// A resource, and where the API has its amount.
pub(super) struct Dimension {
    /// As in an evaluation's `DimensionExhausted`.
    pub name: &'static str,
    pub unit: &'static str,
    in_task: &'static str,
    in_node_or_allocation: &'static str,
}

pub(super) const CPU: Dimension = Dimension {
    name: "cpu",
    unit: "MHz",
    in_task: "/CPU",
    in_node_or_allocation: "/Cpu/CpuShares",
};
const MEMORY: Dimension = Dimension {
    name: "memory",
    unit: "MB",
    in_task: "/MemoryMB",
    in_node_or_allocation: "/Memory/MemoryMB",
};
pub(super) const DIMENSIONS: [Dimension; 2] = [CPU, MEMORY];

impl Dimension {
    fn reserved(&self, node: &SettledProbeNode) -> i64 {
        amount(&node.reserved_resources, self.in_node_or_allocation)
    }

    /// Is negative if the node is overbooked.
    pub fn free(&self, view: &View, node: &SettledProbeNode) -> i64 {
        let booked: i64 = booked_on(view, node)
            .map(|alloc| self.taken_by(alloc))
            .sum();
        amount(&node.node_resources, self.in_node_or_allocation) - self.reserved(node) - booked
    }

    pub fn taken_by(&self, alloc: &Alloc) -> i64 {
        let allocated = &alloc.allocated_resources;
        peak(allocated.tasks.iter().map(|(name, resources)| {
            (
                allocated.task_lifecycles.get(name),
                amount(resources, self.in_node_or_allocation),
            )
        }))
    }

    fn asked_by(&self, group: &Group) -> i64 {
        peak(group.tasks.iter().map(|task| {
            (
                task.lifecycle.as_ref(),
                amount(&task.resources, self.in_task),
            )
        }))
    }
}

fn amount(resources: &Value, pointer: &str) -> i64 {
    resources
        .pointer(pointer)
        .and_then(Value::as_i64)
        .unwrap_or_default()
}

/// Returns the most that tasks need at once. Init tasks, main tasks and cleanup tasks run one after the other.
fn peak<'t>(tasks: impl Iterator<Item = (Option<&'t Lifecycle>, i64)>) -> i64 {
    let (mut sidecars, mut init, mut main, mut cleanup) = (0, 0, 0, 0);
    for (lifecycle, amount) in tasks {
        match lifecycle.map(|lifecycle| (lifecycle.hook.as_str(), lifecycle.sidecar)) {
            Some(("prestart", true)) => sidecars += amount,
            Some(("prestart", false)) => init += amount,
            Some(("poststop", _)) => cleanup += amount,
            _ => main += amount,
        }
    }
    sidecars + init.max(main).max(cleanup)
}

pub(super) fn booked_on<'v>(
    view: &'v View,
    node: &'v SettledProbeNode,
) -> impl Iterator<Item = &'v Alloc> {
    let allocations = view.allocations.iter();
    allocations.filter(|alloc| {
        alloc.node_id == node.info.id && alloc.is_live() && !alloc.is_told_to_stop()
    })
}

fn constraints<'j>(
    job: &'j SettledProbeJob,
    group: &'j Group,
) -> impl Iterator<Item = &'j Constraint> {
    let of_tasks = group.tasks.iter().flat_map(|task| &task.constraints);
    job.constraints
        .iter()
        .chain(&group.constraints)
        .chain(of_tasks)
}

/// Returns the first requirement of a group that a node does not meet.
pub(super) fn unmet_constraint(
    job: &SettledProbeJob,
    group: &Group,
    node: &SettledProbeNode,
) -> Option<String> {
    let node = &node.info;
    if !job
        .datacenters
        .iter()
        .any(|glob| matches_datacenter(glob, &node.datacenter))
    {
        return Some("datacenters".to_owned());
    }
    if job.node_pool != "all" && job.node_pool != node.node_pool {
        return Some("node_pool".to_owned());
    }
    let node = types::Node {
        id: node.id.clone(),
        name: node.name.clone(),
        datacenter: node.datacenter.clone(),
        node_class: node.node_class.clone(),
        node_pool: node.node_pool.clone(),
        attributes: node.attributes.clone(),
        meta: node.meta.clone(),
        ..types::Node::default()
    };
    let unmet = constraints(job, group).find(|constraint| {
        !constraint.operand.starts_with("distinct_") && !meets_constraint(constraint, &node)
    })?;
    Some(format!(
        "{} {} {}",
        unmet.l_target, unmet.operand, unmet.r_target
    ))
}

/// Returns how many allocations on a node count for the group's `distinct_hosts`.
pub(super) fn collisions(
    view: &View,
    job: &SettledProbeJob,
    group: &Group,
    node: &SettledProbeNode,
) -> usize {
    let (in_job, in_group) = (
        has_distinct_hosts(&job.constraints),
        has_distinct_hosts(&group.constraints),
    );
    booked_on(view, node)
        .filter(|alloc| {
            alloc.job() == job.name() && (in_job || in_group && alloc.task_group == group.name)
        })
        .count()
}

fn has_distinct_hosts(constraints: &[Constraint]) -> bool {
    constraints
        .iter()
        .any(|constraint| constraint.operand == "distinct_hosts" && constraint.r_target != "false")
}

/// Returns whether a node could get an allocation of the group, if it were empty.
pub(super) fn is_feasible(
    view: &View,
    job: &SettledProbeJob,
    group: &Group,
    node: &SettledProbeNode,
) -> bool {
    let info = &node.info;
    view.takes_work(node)
        && group.tasks.iter().all(|task| {
            info.drivers
                .get(&task.driver)
                .is_some_and(|driver| driver.healthy)
        })
        && unmet_constraint(job, group, node).is_none()
}

/// Returns whether a node could get one more allocation of the group now.
pub(super) fn has_room(
    view: &View,
    job: &SettledProbeJob,
    group: &Group,
    node: &SettledProbeNode,
) -> bool {
    is_feasible(view, job, group, node)
        && collisions(view, job, group, node) == 0
        && DIMENSIONS
            .iter()
            .all(|resource| resource.asked_by(group) <= resource.free(view, node))
}

/// Returns whether Nomad may be right to reject a node with room: for ports, disk, cores, devices or volumes.
pub(super) fn has_unmodelled_reason(view: &View, job: &SettledProbeJob, group: &Group) -> bool {
    // Without a blocked evaluation, only the newest one can still be right.
    let evaluations = Vec::from_iter(view.evaluations_of(job));
    let current = if view.is_blocked(job) {
        evaluations.len()
    } else {
        1
    };
    let mut newest_first = evaluations.iter().rev().take(current);
    let failure = newest_first.find_map(|eval| eval.failed_tg_allocs.get(&group.name));
    let Some(failure) = failure else {
        return false;
    };
    let mut exhausted = failure["DimensionExhausted"]
        .as_object()
        .into_iter()
        .flatten();
    exhausted.any(|(name, _)| DIMENSIONS.iter().all(|known| known.name != name))
        || !group.volumes.is_empty()
        || group.tasks.iter().any(|task| {
            task.resources["Devices"][0].is_object() || amount(&task.resources, "/Cores") > 0
        })
        || has_distinct_property(job, group)
}

pub(super) fn has_distinct_property(job: &SettledProbeJob, group: &Group) -> bool {
    constraints(job, group).any(|constraint| constraint.operand == "distinct_property")
}
