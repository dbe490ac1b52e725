//! What a group of a job requires of its node, and whether a node of an inventory offers that.

use std::collections::BTreeSet;
use std::fmt;

use rehearse_jobspec::constraint::operand;
use rehearse_jobspec::types::Constraint;
use rehearse_nomad::lists::first_few;
use rehearse_nomad::twin::{NodeGroup, StoredText};
use serde_json::Value;

use super::constraints::{self, of_single_node};
use super::places::{allows_datacenter, pool_or_default};
use super::profile::DEFAULT_MEMORY_MB;
use super::shape::client_setting;
use super::{Assumption, JobSettingPath};
use crate::json::{blocks, group_and_tasks, list, strings, tasks, text};

/// How many of the nodes' values a message shows.
pub(super) const SHOWN_VALUES: usize = 8;

/// Nomad's default for a task's `cpu`.
const DEFAULT_CPU_MHZ: u64 = 100;

pub(super) enum NodeRequirement<'j> {
    Datacenters(Vec<&'j str>),
    Pool(&'j str),
    Constraint(Constraint),
    Driver(&'j str),
    HostVolume {
        name: &'j str,
        is_read_only: bool,
    },
    /// How much one instance reserves.
    Resource(NodeResource, u64),
}

#[derive(Clone, Copy)]
pub(super) enum NodeResource {
    Cpu,
    Memory,
}

/// Whether a node meets a requirement.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Suitability {
    Suitable,
    Unsuitable,
    /// The inventory lacks the value.
    Unknown,
}

impl From<Option<bool>> for Suitability {
    fn from(is_met: Option<bool>) -> Self {
        match is_met {
            Some(true) => Self::Suitable,
            Some(false) => Self::Unsuitable,
            None => Self::Unknown,
        }
    }
}

/// What an inventory has for one side of a constraint.
#[derive(Clone, Copy)]
enum StoredOperand<'a> {
    /// `None` if it is not set.
    Known(Option<&'a str>),
    /// It is set, to a value that is stored as a checksum or not at all.
    Hidden,
    Unknown,
}

impl NodeResource {
    /// Returns its name in a job file.
    fn name(self) -> &'static str {
        match self {
            Self::Cpu => "cpu",
            Self::Memory => "memory",
        }
    }

    /// Returns the agent's setting for its total.
    fn setting(self) -> &'static str {
        match self {
            Self::Cpu => "client.cpu_total_compute",
            Self::Memory => "client.memory_total_mb",
        }
    }

    /// Returns how much of it the scheduler may use on one of these nodes.
    pub(super) fn capacity(self, nodes: &NodeGroup) -> Option<u64> {
        match self {
            Self::Cpu => nodes.cpu_mhz,
            Self::Memory => nodes.memory_mb,
        }
    }

    fn of_task(self, task: &Value) -> u64 {
        let resources = &task["Resources"];
        match self {
            Self::Cpu if resources["Cores"].as_u64() > Some(0) => 0,
            Self::Cpu => resources["CPU"].as_u64().unwrap_or(DEFAULT_CPU_MHZ),
            Self::Memory => resources["MemoryMB"].as_u64().unwrap_or(DEFAULT_MEMORY_MB),
        }
    }

    /// Returns what Nomad reserves for one instance. Tasks that never run at the same time share their resources.
    pub(super) fn of_instance(self, group: &Value) -> u64 {
        let (mut sidecars, mut prestart, mut main, mut poststop) = (0_u64, 0, 0, 0);
        for task in list(group, "Tasks") {
            let lifecycle = &task["Lifecycle"];
            let sum = match text(lifecycle, "Hook") {
                "prestart" if lifecycle["Sidecar"] == true => &mut sidecars,
                "prestart" => &mut prestart,
                "poststop" => &mut poststop,
                _ => &mut main,
            };
            *sum = sum.saturating_add(self.of_task(task));
        }
        sidecars.saturating_add(main.max(prestart).max(poststop))
    }
}

impl<'j> NodeRequirement<'j> {
    /// Returns all requirements of a group, each with its setting, in the order in which Nomad filters nodes.
    pub(super) fn of_group(job: &'j Value, group: &'j Value) -> Vec<(JobSettingPath, Self)> {
        let of_job = JobSettingPath::default();
        let datacenters = Self::Datacenters(strings(job, "Datacenters"));
        let pool = Self::Pool(pool_or_default(text(job, "NodePool")));
        let mut all = vec![
            (of_job.join("datacenters"), datacenters),
            (of_job.join("node_pool"), pool),
        ];

        for (path, owner) in std::iter::once((of_job, job)).chain(group_and_tasks(group)) {
            for (block, written) in blocks(owner, &path, "Constraints", "constraint") {
                if let Ok(constraint) = serde_json::from_value(written.clone()) {
                    all.push((block.join("attribute"), Self::Constraint(constraint)));
                }
            }
        }
        for (path, task) in tasks(group) {
            all.push((path.join("driver"), Self::Driver(text(task, "Driver"))));
        }
        for (label, volume) in group["Volumes"].as_object().into_iter().flatten() {
            // With `per_alloc`, each instance needs another volume.
            if volume["Type"] == "host" && volume["PerAlloc"] != true {
                let block = JobSettingPath::new(text(group, "Name"), "volume").join(label);
                let requirement = Self::HostVolume {
                    name: text(volume, "Source"),
                    is_read_only: volume["ReadOnly"] == true,
                };
                all.push((block.join("source"), requirement));
            }
        }
        for resource in [NodeResource::Cpu, NodeResource::Memory] {
            if let Some((largest, _)) = tasks(group).max_by_key(|(_, task)| resource.of_task(task))
            {
                let path = largest.join("resources").join(resource.name());
                all.push((path, Self::Resource(resource, resource.of_instance(group))));
            }
        }
        all
    }

    /// Returns what a test assumes about it without an inventory.
    pub(super) fn assumption(&self) -> Option<Assumption> {
        Some(match self {
            Self::Datacenters(patterns) => Assumption::Datacenter(patterns.join(",")),
            Self::Pool(pool) => Assumption::NodePool((*pool).to_owned()),
            Self::Constraint(constraint) => constraints::fact(constraint),
            Self::Driver(_) => return None,
            Self::HostVolume { name, .. } => Assumption::HostVolume((*name).to_owned()),
            Self::Resource(resource, amount) => Assumption::Size(resource.name(), *amount),
        })
    }

    /// Returns the setting of an agent that decides whether it is met.
    pub(super) fn setting(&self) -> Option<String> {
        Some(match self {
            Self::Datacenters(_) => "datacenter".to_owned(),
            Self::Pool(_) => "client.node_pool".to_owned(),
            Self::Constraint(constraint) => client_setting(constraint)?,
            Self::Driver(name) => format!("plugin.{name}.config.enabled"),
            Self::HostVolume { name, .. } => format!("client.host_volume.{name}.path"),
            Self::Resource(resource, _) => resource.setting().to_owned(),
        })
    }

    pub(super) fn suitability(&self, nodes: &NodeGroup) -> Suitability {
        let is_met = match self {
            Self::Datacenters(patterns) => Some(allows_datacenter(patterns, &nodes.datacenter)),
            Self::Pool(pool) => Some(*pool == "all" || *pool == nodes.pool),
            Self::Constraint(constraint) => meets(constraint, nodes),
            Self::Driver(name) => nodes.drivers.as_ref().map(|all| all.contains(*name)),
            Self::HostVolume { name, is_read_only } => nodes.host_volumes.as_ref().map(|all| {
                all.get(*name)
                    .is_some_and(|only_reads| *is_read_only || !only_reads)
            }),
            Self::Resource(resource, amount) => resource.capacity(nodes).map(|has| has >= *amount),
        };
        is_met.into()
    }

    /// Describes what these nodes have instead, as the end of a sentence about them.
    pub(super) fn describe_offer(&self, groups: &[&NodeGroup]) -> String {
        let mut values = BTreeSet::new();
        for nodes in groups {
            match self {
                Self::Datacenters(_) => values.extend([format!("`{}`", nodes.datacenter)]),
                Self::Pool(_) => values.extend([format!("`{}`", nodes.pool)]),
                Self::Constraint(constraint) => match look_up(&constraint.l_target, nodes) {
                    StoredOperand::Known(None | Some("")) => {}
                    StoredOperand::Known(Some(value)) => values.extend([format!("`{value}`")]),
                    StoredOperand::Hidden | StoredOperand::Unknown => {
                        values.extend(["a value".to_owned()]);
                    }
                },
                Self::Driver(_) => {
                    values.extend(
                        nodes
                            .drivers
                            .iter()
                            .flatten()
                            .map(|name| format!("`{name}`")),
                    );
                }
                Self::HostVolume { .. } => {
                    for (name, is_read_only) in nodes.host_volumes.iter().flatten() {
                        let access = if *is_read_only { " (read-only)" } else { "" };
                        values.insert(format!("`{name}`{access}"));
                    }
                }
                Self::Resource(resource, _) => {
                    let capacities = groups.iter().filter_map(|nodes| resource.capacity(nodes));
                    return format!("have at most {}", capacities.max().unwrap_or(0));
                }
            }
        }
        if values.is_empty() {
            return "have none".to_owned();
        }
        format!("have {}", first_few(SHOWN_VALUES, values))
    }
}

impl fmt::Display for NodeRequirement<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Datacenters(patterns) => {
                write!(f, "the datacenter `{}`", patterns.join("` or `"))
            }
            Self::Pool(pool) => write!(f, "the node pool `{pool}`"),
            Self::Constraint(constraint) => {
                let Constraint {
                    l_target,
                    operand,
                    r_target,
                } = constraint;
                write!(f, "`{}`", format!("{l_target} {operand} {r_target}").trim())
            }
            Self::Driver(name) => write!(f, "the driver `{name}`"),
            Self::HostVolume { name, .. } => write!(f, "the host volume `{name}`"),
            Self::Resource(resource, amount) => write!(f, "`{} = {amount}`", resource.name()),
        }
    }
}

/// Returns `None` if the inventory does not tell.
fn meets(constraint: &Constraint, nodes: &NodeGroup) -> Option<bool> {
    let Some(constraint) = of_single_node(constraint) else {
        return Some(true);
    };
    let operator = constraint.operand.as_str();
    let left = look_up(&constraint.l_target, nodes);
    match (left, look_up(&constraint.r_target, nodes)) {
        (StoredOperand::Known(left), StoredOperand::Known(right)) => {
            Some(operand::holds(left, operator, right))
        }
        (StoredOperand::Hidden, _) if operator == "is_set" => Some(true),
        (StoredOperand::Hidden, _) if operator == "is_not_set" => Some(false),
        _ => None,
    }
}

fn look_up<'a>(target: &'a str, nodes: &'a NodeGroup) -> StoredOperand<'a> {
    let Some(reference) = target
        .strip_prefix("${")
        .and_then(|rest| rest.strip_suffix('}'))
    else {
        return StoredOperand::Known(Some(target));
    };
    match reference.split_once('.').unwrap_or_default() {
        ("node", "datacenter") => StoredOperand::Known(Some(&nodes.datacenter)),
        ("node", "pool") => StoredOperand::Known(Some(&nodes.pool)),
        ("node", "class") => StoredOperand::Known(Some(&nodes.class)),
        ("attr", key) => match nodes.attributes.get(key) {
            // The driver reports `true`, and the scheduler sees `1`.
            Some(_)
                if key
                    .rsplit_once('.')
                    .is_some_and(|(kind, _)| kind == "driver") =>
            {
                StoredOperand::Known(Some("1"))
            }
            Some(value) => StoredOperand::Known(Some(value)),
            None if nodes.stores_attribute(key) => StoredOperand::Known(None),
            None => StoredOperand::Unknown,
        },
        ("meta", key) => match nodes.meta.as_ref().map(|meta| meta.get(key)) {
            Some(Some(StoredText::Plain(value))) => StoredOperand::Known(Some(value)),
            Some(Some(StoredText::Checksum(_) | StoredText::Secret)) => StoredOperand::Hidden,
            Some(None) => StoredOperand::Known(None),
            None => StoredOperand::Unknown,
        },
        _ => StoredOperand::Unknown,
    }
}
