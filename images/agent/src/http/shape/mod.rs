//! Converts objects to Nomad's JSON, if it differs from how they are stored.
//!
//! Full evaluations and allocations do not contain empty fields. All other objects are complete.

mod allocation;

use rehearse_jobspec::jobspec::{DISK_MB, OmittedFields, add_missing};
use rehearse_jobspec::types::{
    AclToken, AllocClientStatus, Deployment, EvalStatus, Evaluation, Job, JobStatus, Node,
    NodeResources,
};
use rehearse_jobspec::{clock, version};
use semver::Version;
use serde_json::{Map, Value, json};

use self::allocation::{old_resources, time};
use crate::state::State;

pub(crate) use self::allocation::{alloc, alloc_fields, alloc_stub};

/// Returns an object's fields.
fn fields(value: impl serde::Serialize) -> Map<String, Value> {
    match serde_json::to_value(value) {
        Ok(Value::Object(fields)) => fields,
        other => unreachable!("a struct serialises to an object: {other:?}"),
    }
}

/// Removes the fields that Go's `omitempty` removes.
fn without_empty(mut object: Map<String, Value>) -> Value {
    object.retain(|_, value| match value {
        Value::Null => false,
        Value::Bool(truth) => *truth,
        Value::Number(number) => number.as_f64() != Some(0.0),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(inner) => !inner.is_empty(),
    });
    Value::Object(object)
}

/// Returns a full node, without its secret.
pub(crate) fn node(node: &Node) -> Value {
    let mut object = fields(node);
    object.insert("SecretID".to_owned(), json!(""));
    object.insert(
        "NodeResources".to_owned(),
        node_resources(&node.node_resources),
    );
    object.insert("ReservedResources".to_owned(), reserved());
    let has = &node.node_resources;
    let has = old_resources(has.cpu_total, has.memory_mb, has.disk_mb);
    object.insert("Resources".to_owned(), has);
    object.insert("Reserved".to_owned(), old_resources(0, 0, 0));
    object.insert("DrainStrategy".to_owned(), drain_strategy(node));
    object.insert("LastDrain".to_owned(), last_drain(node));
    object.insert("HostVolumes".to_owned(), Value::Null);
    object.insert("ComputedClass".to_owned(), json!(computed_class(node)));
    if version::followed() >= Version::new(1, 10, 2) {
        object.insert("GCVolumesOnNodeGC".to_owned(), json!(false));
        object.insert("NodeMaxAllocs".to_owned(), json!(0));
    }
    Value::Object(object)
}

/// Returns the computed class. Nodes have the same class if they only differ in unique properties. The
/// number is not the same as in Nomad, and can only be compared with others from here.
fn computed_class(node: &Node) -> String {
    use std::hash::{DefaultHasher, Hash, Hasher};
    let mut hasher = DefaultHasher::new();
    let shared = |(key, _): &(&String, &String)| !key.starts_with("unique.");
    for attribute in node.attributes.iter().chain(&node.meta).filter(shared) {
        attribute.hash(&mut hasher);
    }
    (&node.datacenter, &node.node_class, &node.node_pool).hash(&mut hasher);
    format!("v1:{}", hasher.finish())
}

/// Returns a node as in lists.
pub(crate) fn node_stub(node: &Node, resources: bool) -> Value {
    let address = match node.http_addr.parse::<std::net::SocketAddr>() {
        Ok(address) => address.ip().to_string(),
        Err(_) => String::new(),
    };
    let mut stub = json!({
        "ID": node.id,
        "Name": node.name,
        "Address": address,
        "Datacenter": node.datacenter,
        "NodeClass": node.node_class,
        "NodePool": node.node_pool,
        "Version": node.attributes.get("nomad.version").cloned().unwrap_or_default(),
        "Drain": node.drain,
        "SchedulingEligibility": node.scheduling_eligibility,
        "Status": node.status,
        "StatusDescription": node.status_description,
        "Drivers": node.drivers,
        "HostVolumes": null,
        "LastDrain": last_drain(node),
        "CreateIndex": node.create_index,
        "ModifyIndex": node.modify_index,
    });
    if resources {
        stub["NodeResources"] = node_resources(&node.node_resources);
        stub["ReservedResources"] = reserved();
    }
    stub
}

fn drain_strategy(node: &Node) -> Value {
    node.drain_strategy.map_or(Value::Null, |strategy| {
        json!({
            "Deadline": strategy.deadline,
            "IgnoreSystemJobs": strategy.ignore_system_jobs,
            "ForceDeadline": time(strategy.force_deadline),
            "StartedAt": time(strategy.started_at),
        })
    })
}

fn last_drain(node: &Node) -> Value {
    node.last_drain.as_ref().map_or(Value::Null, |last| {
        json!({
            "StartedAt": clock::rfc3339(last.started_at),
            "UpdatedAt": clock::rfc3339(last.updated_at),
            "Status": last.status,
            "AccessorID": last.accessor_id,
            "Meta": last.meta,
        })
    })
}

fn node_resources(resources: &NodeResources) -> Value {
    json!({
        "Cpu": { "CpuShares": resources.cpu_total },
        "Memory": { "MemoryMB": resources.memory_mb },
        "Disk": { "DiskMB": resources.disk_mb },
        "Networks": [{ "Mode": "host", "IP": resources.ip, "CIDR": format!("{}/32", resources.ip) }],
        "Devices": null,
        "MinDynamicPort": resources.min_dynamic_port,
        "MaxDynamicPort": resources.max_dynamic_port,
    })
}

fn reserved() -> Value {
    json!({
        "Cpu": { "CpuShares": 0 },
        "Memory": { "MemoryMB": 0 },
        "Disk": { "DiskMB": 0 },
        "Networks": { "ReservedHostPorts": "" },
    })
}

/// Returns a full job, with those parts of Nomad's jobs that are never set here.
pub(crate) fn job(job: &Job) -> Value {
    let mut object = fields(job);
    let unset = json!({
        "Multiregion": null, "NomadTokenID": "", "ConsulNamespace": "", "VaultNamespace": "",
    });
    add_missing(&mut object, &unset);
    let followed = version::followed();
    if followed >= Version::new(1, 9, 0) {
        object.insert("VersionTag".to_owned(), Value::Null);
    }
    if followed < Version::new(1, 10, 0) {
        for no in ["VaultToken", "ConsulToken"] {
            object.insert(no.to_owned(), json!(""));
        }
    }
    let groups = object.get_mut("TaskGroups").and_then(Value::as_array_mut);
    for group in groups.into_iter().flatten() {
        group["EphemeralDisk"] = json!({ "Sticky": false, "SizeMB": DISK_MB, "Migrate": false });
        group["Volumes"] = Value::Null;
        add_to(group, "RestartPolicy", &json!({ "RenderTemplates": false }));
        let tasks = group["Tasks"].as_array_mut().into_iter().flatten();
        tasks.for_each(complete_task);
    }
    Value::Object(object)
}

/// Adds those parts of Nomad's tasks that are never set here.
fn complete_task(task: &mut Value) {
    if let Some(task) = task.as_object_mut() {
        let unset = json!({
            "Artifacts": null, "CSIPluginConfig": null, "Identity": null, "Kind": "",
            "ScalingPolicies": null, "Vault": null, "VolumeMounts": null,
        });
        add_missing(task, &unset);
    }
    add_to(task, "RestartPolicy", &json!({ "RenderTemplates": false }));
    add_to(task, "LogConfig", &json!({ "Disabled": false }));
    let resources = json!({ "Cores": 0, "MemoryMaxMB": 0, "IOPS": 0, "Devices": null });
    add_to(task, "Resources", &resources);
    let unset = json!({
        "ChangeScript": null, "ErrMissingKey": false, "Gid": null, "Uid": null, "VaultGrace": 0,
        "Wait": null,
    });
    let templates = task["Templates"].as_array_mut().into_iter().flatten();
    for template in templates.filter_map(Value::as_object_mut) {
        add_missing(template, &unset);
    }
}

fn add_to(owner: &mut Value, name: &str, defaults: &Value) {
    if let Some(Value::Object(block)) = owner.get_mut(name) {
        add_missing(block, defaults);
    }
}

/// Returns a job as in its file. Values that are missing there, or that are set by servers, are `null`.
pub(crate) fn job_as_written(written: &Job, omitted: &OmittedFields) -> Value {
    let mut shown = job(written);
    for (name, value) in shown.as_object_mut().into_iter().flatten() {
        let left_out = value.as_str() == Some("")
            || value.as_u64() == Some(0)
            || name == "Type" && omitted.job_type
            || matches!(name.as_str(), "AllAtOnce" | "Stop" | "Stable" | "Status");
        if left_out {
            *value = Value::Null;
        }
    }
    let groups = shown["TaskGroups"].as_array_mut();
    for (group, omitted) in groups.into_iter().flatten().zip(&omitted.counts) {
        group["EphemeralDisk"] = Value::Null;
        if *omitted {
            group["Count"] = Value::Null;
        }
    }
    shown
}

/// Returns a job as in lists. It has no `Version`.
pub(crate) fn job_stub(state: &State, job: &Job, meta: bool) -> Value {
    let mut stub = json!({
        "ID": job.id,
        "ParentID": job.parent_id,
        "Name": job.name,
        "Namespace": job.namespace,
        "Datacenters": job.datacenters,
        "NodePool": job.node_pool,
        "Multiregion": null,
        "Type": job.job_type,
        "Priority": job.priority,
        "Periodic": job.is_periodic(),
        "ParameterizedJob": job.is_parameterized(),
        "Stop": job.stop,
        "Status": job.status,
        "StatusDescription": job.status_description,
        "JobSummary": job_summary(state, job),
        "CreateIndex": job.create_index,
        "ModifyIndex": job.modify_index,
        "JobModifyIndex": job.job_modify_index,
        "SubmitTime": job.submit_time,
    });
    if meta {
        stub["Meta"] = json!(job.meta);
    }
    stub
}

/// Returns the number of allocations of each group, by state.
pub(crate) fn job_summary(state: &State, job: &Job) -> Value {
    let mut groups = Map::new();
    for group in &job.task_groups {
        groups.insert(group.name.clone(), counts(state, job, &group.name));
    }
    for alloc in state.allocs_of_job(&job.namespace, &job.id) {
        if !groups.contains_key(&alloc.task_group) {
            let counts = counts(state, job, &alloc.task_group);
            groups.insert(alloc.task_group.clone(), counts);
        }
    }
    json!({
        "JobID": job.id,
        "Namespace": job.namespace,
        "Summary": groups,
        "Children": children(state, job),
        "CreateIndex": job.create_index,
        "ModifyIndex": summary_index(state, job),
    })
}

/// Returns the number of jobs that were started by this one, by state.
fn children(state: &State, job: &Job) -> Value {
    let of = |status: JobStatus| {
        let children = state.children_of(job);
        children.filter(|child| child.status == status).count()
    };
    json!({
        "Pending": of(JobStatus::Pending),
        "Running": of(JobStatus::Running),
        "Dead": of(JobStatus::Dead),
    })
}

/// Returns the last index at which something changed that a summary contains.
pub(crate) fn summary_index(state: &State, job: &Job) -> u64 {
    let allocs = state.allocs_of_job(&job.namespace, &job.id);
    let newest = allocs.map(|alloc| alloc.modify_index).max();
    let child = state.children_of(job).map(|child| child.modify_index).max();
    newest.max(child).unwrap_or(0).max(job.modify_index)
}

fn counts(state: &State, job: &Job, group: &str) -> Value {
    let of = |status: AllocClientStatus| {
        let allocs = state.allocs_of_job(&job.namespace, &job.id);
        let counted = allocs.filter(|a| a.task_group == group && a.client_status == status);
        counted.count()
    };
    json!({
        "Queued": queued(state, job, group),
        "Starting": of(AllocClientStatus::Pending),
        "Running": of(AllocClientStatus::Running),
        "Complete": of(AllocClientStatus::Complete),
        "Failed": of(AllocClientStatus::Failed),
        "Lost": of(AllocClientStatus::Lost),
        "Unknown": of(AllocClientStatus::Unknown),
    })
}

/// Returns the number of allocations that the newest evaluation could not place.
fn queued(state: &State, job: &Job, group: &str) -> i64 {
    let evals = state.evals.of_job(&job.namespace, &job.id);
    evals
        .filter(|e| e.status == EvalStatus::Complete || e.status == EvalStatus::Blocked)
        .filter_map(|e| Some((e.modify_index, *e.queued_allocations.get(group)?)))
        // If several evaluations were created together, the blocked one contains no count.
        .max()
        .map(|(_, queued)| queued)
        .unwrap_or(0)
}

/// Returns a full evaluation.
pub(crate) fn eval(eval: &Evaluation) -> Value {
    without_empty(eval_object(eval))
}

/// Returns an evaluation with its empty fields, for filters.
pub(crate) fn eval_fields(eval: &Evaluation) -> Value {
    Value::Object(eval_object(eval))
}

fn eval_object(eval: &Evaluation) -> Map<String, Value> {
    let mut object = fields(eval);
    object.insert("WaitUntil".to_owned(), time(eval.wait_until));
    object
}

pub(crate) fn deployment(deployment: &Deployment) -> Value {
    let mut object = fields(deployment);
    let mut groups = Map::new();
    for (name, group) in &deployment.task_groups {
        let mut shown = fields(group);
        let by = time(group.require_progress_by);
        shown.insert("RequireProgressBy".to_owned(), by);
        if group.placed_canaries.is_empty() {
            shown.insert("PlacedCanaries".to_owned(), Value::Null);
        }
        groups.insert(name.clone(), Value::Object(shown));
    }
    object.insert("TaskGroups".to_owned(), Value::Object(groups));
    object.insert("EvalPriority".to_owned(), json!(0));
    if version::followed() < Version::new(1, 9, 3) {
        object.remove("CreateTime");
        object.remove("ModifyTime");
    }
    Value::Object(object)
}

/// Returns a full token, for management tokens and its owner.
pub(crate) fn token(state: &State, token: &AclToken) -> Value {
    let mut object = fields(token);
    // The current names of its roles. Deleted roles are missing.
    let links = token.roles.iter().flatten();
    let roles = links.filter_map(|link| state.acl_roles.get(&link.id));
    let roles: Vec<_> = roles
        .map(|role| json!({ "ID": role.id, "Name": role.name }))
        .collect();
    let none = roles.is_empty();
    object.insert(
        "Roles".to_owned(),
        if none { Value::Null } else { json!(roles) },
    );
    let ttl = match token.expiration_ttl {
        0 => String::new(),
        ttl => rehearse_hcl::duration::format(ttl),
    };
    object.insert("ExpirationTTL".to_owned(), json!(ttl));
    object.insert("ExpirationTime".to_owned(), time(token.expiration_time));
    Value::Object(object)
}

/// Returns a token as in lists.
pub(crate) fn token_stub(state: &State, token: &AclToken) -> Value {
    let mut stub = self::token(state, token);
    if let Some(fields) = stub.as_object_mut() {
        fields.remove("SecretID");
        fields.remove("ExpirationTTL");
    }
    stub
}
