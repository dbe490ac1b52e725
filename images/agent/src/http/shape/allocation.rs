//! The JSON of allocations in the API.

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use rehearse_jobspec::jobspec::{DISK_MB, add_missing};
use rehearse_jobspec::types::Allocation;
use serde_json::{Map, Value, json};

use super::{fields, job, without_empty};

/// Returns a full allocation.
pub(crate) fn alloc(alloc: &Allocation) -> Value {
    without_empty(alloc_object(alloc))
}

/// Returns an allocation with its empty fields, for filters.
pub(crate) fn alloc_fields(alloc: &Allocation) -> Value {
    Value::Object(alloc_object(alloc))
}

fn alloc_object(alloc: &Allocation) -> Map<String, Value> {
    let mut object = fields(alloc);
    for internal in ["Ports", "Cpu", "MemoryMb", "Reschedules", "UnknownSince"] {
        object.remove(internal);
    }
    if let Some(running) = &alloc.job {
        object.insert("Job".to_owned(), job(running));
    }
    object.insert("TaskStates".to_owned(), task_states(alloc));
    object.insert("DeploymentStatus".to_owned(), deployment_status(alloc));
    object.insert("AllocatedResources".to_owned(), allocated(alloc));
    let resources = old_resources(alloc.cpu, alloc.memory_mb, DISK_MB);
    object.insert("Resources".to_owned(), resources);
    object.insert("SharedResources".to_owned(), old_resources(0, 0, DISK_MB));
    object.insert("TaskResources".to_owned(), task_resources(alloc));
    object.insert("RescheduleTracker".to_owned(), tracker(alloc));
    object
}

/// Returns resources in the format from before Nomad 0.9, which is still part of the API. The command
/// line of 1.1 uses it.
pub(super) fn old_resources(cpu: i64, memory_mb: i64, disk_mb: i64) -> Value {
    json!({
        "CPU": cpu,
        "Cores": 0,
        "MemoryMB": memory_mb,
        "MemoryMaxMB": 0,
        "DiskMB": disk_mb,
        "IOPS": 0,
        "Networks": null,
        "Devices": null,
    })
}

fn task_resources(alloc: &Allocation) -> Value {
    let groups = alloc.job.iter().flat_map(|job| &job.task_groups);
    let mut groups = groups.filter(|group| group.name == alloc.task_group);
    let tasks = groups.next().map_or(&[][..], |group| &group.tasks);
    let task_entry = |task: &rehearse_jobspec::types::Task| {
        let required = task.resources.clone().unwrap_or_default();
        let resources = old_resources(required.cpu, required.memory_mb, 0);
        (task.name.clone(), resources)
    };
    Value::Object(tasks.iter().map(task_entry).collect())
}

/// Returns an allocation as in lists.
pub(crate) fn alloc_stub(alloc: &Allocation, resources: bool, with_tasks: bool) -> Value {
    let job = alloc.job.as_ref();
    let mut stub = json!({
        "ID": alloc.id,
        "EvalID": alloc.eval_id,
        "Name": alloc.name,
        "Namespace": alloc.namespace,
        "NodeID": alloc.node_id,
        "NodeName": alloc.node_name,
        "JobID": alloc.job_id,
        "JobType": job.map(|job| job.job_type).unwrap_or_default(),
        "JobVersion": alloc.job_version(),
        "TaskGroup": alloc.task_group,
        "DesiredStatus": alloc.desired_status,
        "DesiredDescription": alloc.desired_description,
        "DesiredTransition": alloc.desired_transition,
        "ClientStatus": alloc.client_status,
        "ClientDescription": alloc.client_description,
        "TaskStates": if with_tasks { task_states(alloc) } else { Value::Null },
        "DeploymentStatus": deployment_status(alloc),
        "FollowupEvalID": alloc.followup_eval_id,
        "NextAllocation": alloc.next_allocation,
        "RescheduleTracker": tracker(alloc),
        "PreemptedAllocations": null,
        "PreemptedByAllocation": "",
        "CreateIndex": alloc.create_index,
        "ModifyIndex": alloc.modify_index,
        "CreateTime": alloc.create_time,
        "ModifyTime": alloc.modify_time,
    });
    if resources {
        stub["AllocatedResources"] = allocated(alloc);
    }
    stub
}

/// Returns those fields of a task's event that are never set here.
fn event_defaults() -> Value {
    json!({
        "DiskLimit": 0, "DownloadError": "", "DriverError": "", "DriverMessage": "", "ExitCode": 0,
        "FailedSibling": "", "FailsTask": false, "GenericSource": "", "KillError": "",
        "KillReason": "", "KillTimeout": 0, "Message": "", "RestartReason": "", "SetupError": "",
        "Signal": 0, "StartDelay": 0, "TaskSignal": "", "TaskSignalReason": "",
        "ValidationError": "", "VaultError": "",
    })
}

fn task_states(alloc: &Allocation) -> Value {
    let mut states = json!(alloc.task_states);
    for state in states.as_object_mut().into_iter().flat_map(Map::values_mut) {
        for key in ["LastRestart", "StartedAt", "FinishedAt"] {
            null_if_unset(&mut state[key]);
        }
        let events = state["Events"].as_array_mut().into_iter().flatten();
        let defaults = event_defaults();
        for event in events.filter_map(Value::as_object_mut) {
            add_missing(event, &defaults);
        }
    }
    states
}

fn deployment_status(alloc: &Allocation) -> Value {
    let mut status = json!(alloc.deployment_status);
    if status.is_object() {
        null_if_unset(&mut status["Timestamp"]);
    }
    status
}

/// Nomad uses `null` for times that are not set.
fn null_if_unset(time: &mut Value) {
    if time == "" {
        *time = Value::Null;
    }
}

/// Returns a time in nanoseconds since 1970 in the same way.
pub(super) fn time(at: Nanos) -> Value {
    match at {
        0 => Value::Null,
        at => json!(clock::rfc3339(at)),
    }
}

fn tracker(alloc: &Allocation) -> Value {
    if alloc.reschedules.is_empty() {
        return Value::Null;
    }
    json!({ "Events": alloc.reschedules })
}

fn allocated(alloc: &Allocation) -> Value {
    let groups = alloc.job.iter().flat_map(|job| &job.task_groups);
    let group = groups
        .into_iter()
        .find(|group| group.name == alloc.task_group);
    let mut tasks = Map::new();
    for task in group.iter().flat_map(|group| &group.tasks) {
        let required = task.resources.clone().unwrap_or_default();
        let allocated = json!({
            "Cpu": { "CpuShares": required.cpu },
            "Memory": { "MemoryMB": required.memory_mb, "MemoryMaxMB": 0 },
            "Networks": null,
            "Devices": null,
        });
        tasks.insert(task.name.clone(), allocated);
    }
    let ip = alloc.ports.first().map(|port| port.host_ip.clone());
    let labelled = |port: &rehearse_jobspec::types::AllocatedPort| {
        json!({
            "Label": port.label,
            "Value": port.value,
            "To": port.to,
            "HostNetwork": "default",
        })
    };
    let networks = ip.map(|ip| {
        let ports: Vec<_> = alloc.ports.iter().map(labelled).collect();
        json!([{ "Mode": "host", "IP": ip, "DynamicPorts": ports, "ReservedPorts": null }])
    });
    json!({
        "Tasks": tasks,
        "TaskLifecycles": null,
        "Shared": { "DiskMB": DISK_MB, "Networks": networks, "Ports": alloc.ports },
    })
}
