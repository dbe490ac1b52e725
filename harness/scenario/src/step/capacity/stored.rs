//! The parts of Nomad's nodes, jobs and allocations that say how much room there is.

use std::collections::BTreeMap;
use std::ops::Add;

use rehearse_job::JobName;
use rehearse_nomad::client::types::{AllocDeploymentStatus, DesiredStatus};
use serde::Deserialize;

/// MHz and MiB.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(from = "StoredResources")]
pub(super) struct Room {
    pub cpu: u64,
    pub memory: u64,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct StoredResources {
    cpu: StoredCpu,
    memory: StoredMemory,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct StoredCpu {
    cpu_shares: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct StoredMemory {
    #[serde(rename = "MemoryMB")]
    memory_mb: u64,
}

impl From<StoredResources> for Room {
    fn from(stored: StoredResources) -> Self {
        Self {
            cpu: stored.cpu.cpu_shares,
            memory: stored.memory.memory_mb,
        }
    }
}

impl Add for Room {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            cpu: self.cpu + other.cpu,
            memory: self.memory + other.memory,
        }
    }
}

impl Room {
    /// Returns which share of `total` it is, in percent.
    pub fn percent_of(self, total: Self) -> Self {
        Self {
            cpu: 100 * self.cpu / total.cpu.max(1),
            memory: 100 * self.memory / total.memory.max(1),
        }
    }

    fn max(self, other: Self) -> Self {
        Self {
            cpu: self.cpu.max(other.cpu),
            memory: self.memory.max(other.memory),
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct StoredNode {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    pub datacenter: String,
    pub node_class: String,
    pub node_pool: String,
    pub attributes: BTreeMap<String, String>,
    pub meta: BTreeMap<String, String>,
    node_resources: Room,
    reserved_resources: Room,
}

impl StoredNode {
    /// Returns what the scheduler may use.
    pub fn room(&self) -> Room {
        let reserved = self.reserved_resources;
        Room {
            cpu: self.node_resources.cpu.saturating_sub(reserved.cpu),
            memory: self.node_resources.memory.saturating_sub(reserved.memory),
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Scheduler {
    #[default]
    Service,
    Batch,
    /// Such an instance belongs to its node, and never moves.
    #[serde(alias = "sysbatch")]
    System,
}

/// A job in a list.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct ListedJob {
    #[serde(rename = "ID")]
    id: String,
    namespace: String,
    #[serde(rename = "ParentID")]
    parent_id: String,
    pub periodic: bool,
    pub stop: bool,
}

impl ListedJob {
    pub fn name(&self) -> JobName {
        JobName::new(&self.namespace, &self.id)
    }

    pub fn parent(&self) -> Option<JobName> {
        (!self.parent_id.is_empty()).then(|| JobName::new(&self.namespace, &self.parent_id))
    }
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct StoredJob {
    #[serde(rename = "ParentID")]
    pub parent_id: String,
    #[serde(rename = "Type")]
    pub scheduler: Scheduler,
    pub stop: bool,
    pub task_groups: Vec<StoredGroup>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct StoredGroup {
    pub name: String,
    pub count: usize,
    volumes: BTreeMap<String, StoredVolume>,
    disconnect: StoredDisconnect,
    reschedule_policy: StoredReschedule,
    /// Before Nomad 1.8, these three stood for `disconnect`.
    max_client_disconnect: i64,
    stop_after_client_disconnect: i64,
    prevent_reschedule_on_lost: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct StoredVolume {
    #[serde(rename = "Type")]
    kind: String,
    #[serde(rename = "Sticky")]
    is_sticky: bool,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct StoredDisconnect {
    lost_after: i64,
    stop_on_client_after: i64,
    replace: Option<bool>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct StoredReschedule {
    attempts: i64,
    unlimited: bool,
}

/// Why a server without clients cannot show what happens to a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Doubt {
    /// The plugins attach a volume, and the servers take it as unusable while their controller has no node.
    CsiVolume,
    /// The scheduler replaces the instances of a purged node, but not those of a silent one.
    WaitsForNode,
    /// The scheduler binds an instance to its volume only as long as it knows the node.
    StickyVolume,
    /// Whether a lost canary comes back depends on how many evaluations follow.
    Canary,
}

impl Doubt {
    pub fn reason(self) -> &'static str {
        match self {
            Self::CsiVolume => "only its CSI plugin can attach its volume to another node",
            Self::WaitsForNode => {
                "with its `disconnect` settings, Nomad moves it in a drain, but waits for a node that has crashed"
            }
            Self::StickyVolume => "its `sticky` volume keeps it on a node that is down or drained",
            Self::Canary => "its deployment has a canary, which Nomad may not replace",
        }
    }
}

impl StoredGroup {
    pub fn doubt(&self) -> Option<Doubt> {
        if self.volumes.values().any(|volume| volume.kind == "csi") {
            return Some(Doubt::CsiVolume);
        }
        if self.volumes.values().any(|volume| volume.is_sticky) {
            return Some(Doubt::StickyVolume);
        }

        let disconnect = &self.disconnect;
        let can_disconnect = disconnect.lost_after > 0 || self.max_client_disconnect > 0;
        let reschedules = self.reschedule_policy.unlimited || self.reschedule_policy.attempts > 0;
        let waits = can_disconnect && (disconnect.replace == Some(false) || !reschedules)
            || disconnect.stop_on_client_after > 0
            || self.stop_after_client_disconnect > 0
            || self.prevent_reschedule_on_lost;
        waits.then_some(Doubt::WaitsForNode)
    }
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct ListedAllocation {
    #[serde(rename = "ID")]
    pub id: String,
    #[serde(rename = "NodeID")]
    pub node_id: String,
    namespace: String,
    #[serde(rename = "JobID")]
    job_id: String,
    pub task_group: String,
    pub desired_status: DesiredStatus,
    pub deployment_status: AllocDeploymentStatus,
    allocated_resources: AllocatedRoom,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct AllocatedRoom {
    tasks: BTreeMap<String, Room>,
    task_lifecycles: BTreeMap<String, Lifecycle>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Lifecycle {
    hook: String,
    sidecar: bool,
}

impl ListedAllocation {
    pub fn job(&self) -> JobName {
        JobName::new(&self.namespace, &self.job_id)
    }

    /// Returns what it takes of its node. Tasks that run before or after the others share their room.
    pub fn room(&self) -> Room {
        let allocated = &self.allocated_resources;
        let mut sidecars = Room::default();
        let mut phases = BTreeMap::<&str, Room>::new();
        for (task, &room) in &allocated.tasks {
            let sum = match allocated.task_lifecycles.get(task) {
                Some(lifecycle) if lifecycle.sidecar => &mut sidecars,
                Some(lifecycle) if lifecycle.hook != "poststart" => {
                    phases.entry(&lifecycle.hook).or_default()
                }
                _ => phases.entry("").or_default(),
            };
            *sum = *sum + room;
        }
        sidecars + phases.into_values().fold(Room::default(), Room::max)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_group_is_doubted_if_a_purged_node_is_not_like_a_silent_one() {
        let again = json!({ "Unlimited": true });
        for (group, doubt) in [
            (json!({ "Volumes": { "a": { "Type": "host" } } }), None),
            (
                json!({ "Volumes": { "a": { "Type": "csi" } } }),
                Some(Doubt::CsiVolume),
            ),
            (
                json!({ "Disconnect": { "LostAfter": 5, "Replace": true }, "ReschedulePolicy": again }),
                None,
            ),
            (
                json!({ "Disconnect": { "LostAfter": 5, "Replace": false }, "ReschedulePolicy": again }),
                Some(Doubt::WaitsForNode),
            ),
            (
                json!({ "Volumes": { "a": { "Type": "host", "Sticky": true } } }),
                Some(Doubt::StickyVolume),
            ),
            (json!({ "Disconnect": { "Replace": false } }), None),
            (
                json!({ "Disconnect": { "StopOnClientAfter": 5 } }),
                Some(Doubt::WaitsForNode),
            ),
            (
                json!({ "MaxClientDisconnect": 5 }),
                Some(Doubt::WaitsForNode),
            ),
        ] {
            let stored = StoredGroup::deserialize(&group).unwrap();
            assert_eq!(stored.doubt(), doubt, "{group}");
        }
    }

    #[test]
    fn a_task_that_runs_before_the_others_takes_no_room_of_its_own() {
        let task = |memory: u64| -> Value { json!({ "Memory": { "MemoryMB": memory } }) };
        let allocation = json!({ "AllocatedResources": {
            "Tasks": { "init": task(300), "main": task(500), "proxy": task(20) },
            "TaskLifecycles": { "init": { "Hook": "prestart" }, "proxy": { "Hook": "prestart", "Sidecar": true } },
        } });
        let allocation = ListedAllocation::deserialize(allocation).unwrap();
        assert_eq!(allocation.room().memory, 520);
    }
}
