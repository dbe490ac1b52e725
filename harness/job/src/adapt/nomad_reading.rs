//! What a real Nomad has made of a job's file.
//!
//! `nomad job run -output` prints only what the file sets, and the agent that receives the job adds the rest
//! (`Canonicalize` in Nomad's package `api`). The adaptations and the timeouts need those values, so they are added here.

use rehearse_jobspec::drop_nulls;
use rehearse_jobspec::jobspec::{add_missing, add_missing_values};
use rehearse_jobspec::types::SECOND;
use semver::Version;
use serde_json::{Value, json};

use crate::json::{list_mut, text};

/// The first Nomad whose system jobs have deployments.
const SYSTEM_DEPLOYMENTS: Version = Version::new(1, 11, 0);

/// The answer of one version of Nomad.
#[derive(Debug)]
pub struct NomadReading {
    pub version: Version,
    /// The job as Nomad has printed it; `None` if it cannot parse the file.
    pub printed: Option<Value>,
    /// What its parser or its validation says against the file.
    pub rejection: Option<String>,
    /// Whether it has read the file with `-hcl1`.
    pub is_hcl1: bool,
    /// Whether `nomad job validate` could judge the job without an agent.
    pub is_validated: bool,
}

impl NomadReading {
    /// Returns the job with the defaults that an agent would add.
    pub fn job(&self) -> Option<Value> {
        let mut job = self.printed.clone()?;
        drop_nulls(&mut job);
        fill_job(&mut job, &self.version);
        Some(job)
    }
}

/// Does nothing if the block does not exist.
fn fill(block: Option<&mut Value>, defaults: &Value) {
    if let Some(Value::Object(fields)) = block {
        add_missing(fields, defaults);
    }
}

/// Some texts are printed as empty, instead of being left out.
fn fill_text(block: &mut Value, name: &str, default: &str) {
    if text(block, name).is_empty() {
        block[name] = default.into();
    }
}

fn fill_job(job: &mut Value, version: &Version) {
    let defaults =
        json!({ "Name": job["ID"], "Namespace": "default", "Region": "global", "Type": "service" });
    fill(Some(job), &defaults);
    let is_service = job["Type"] == "service";
    if is_service || job["Type"] == "system" && *version >= SYSTEM_DEPLOYMENTS {
        fill(Some(job), &json!({ "Update": {} }));
    }
    fill(job.get_mut("Update"), &default_update());
    let periodic = json!({ "Enabled": true, "ProhibitOverlap": false, "TimeZone": "UTC" });
    fill(job.get_mut("Periodic"), &periodic);

    let mut blocks = json!({ "EphemeralDisk": {}, "RestartPolicy": {} });
    if is_service {
        blocks["Migrate"] = json!({});
    }
    if is_service || job["Type"] == "batch" {
        blocks["ReschedulePolicy"] = json!({});
    }
    if job.get("Update").is_some() {
        blocks["Update"] = json!({});
    }
    for group in list_mut(job, "TaskGroups") {
        fill(Some(group), &blocks);
        for task in list_mut(group, "Tasks") {
            fill(Some(task), &json!({ "RestartPolicy": {}, "LogConfig": {} }));
        }
    }
    add_missing_values(job);

    let name = text(job, "Name").to_owned();
    let consul = job.get("Consul").cloned();
    for group in list_mut(job, "TaskGroups") {
        if let Some(consul) = &consul {
            fill(Some(group), &json!({ "Consul": consul }));
        }
        fill_group(group, &name);
    }
}

fn default_update() -> Value {
    json!({
        "Stagger": 30 * SECOND, "MaxParallel": 1, "HealthCheck": "checks", "MinHealthyTime": 10 * SECOND,
        "HealthyDeadline": 300 * SECOND, "ProgressDeadline": 600 * SECOND,
        "Canary": 0, "AutoRevert": false, "AutoPromote": false,
    })
}

fn fill_group(group: &mut Value, job: &str) {
    fill(group.get_mut("Update"), &default_update());
    let scaling = json!({ "Enabled": true, "Min": group["Count"] });
    fill(group.get_mut("Scaling"), &scaling);
    let disconnect = json!({ "Replace": true, "Reconcile": "best_score" });
    fill(group.get_mut("Disconnect"), &disconnect);

    let name = text(group, "Name").to_owned();
    for service in list_mut(group, "Services") {
        fill_service(service, &format!("{job}-{name}"));
    }
    for task in list_mut(group, "Tasks") {
        fill_task(task);
        let default_name = format!("{job}-{name}-{}", text(task, "Name"));
        for service in list_mut(task, "Services") {
            fill_service(service, &default_name);
        }
    }
}

fn fill_task(task: &mut Value) {
    let defaults = json!({ "Resources": {}, "KillTimeout": 5 * SECOND });
    fill(Some(task), &defaults);
    let has_cores = task["Resources"]["Cores"].as_u64() > Some(0);
    let resources = json!({ "CPU": if has_cores { 0 } else { 100 }, "MemoryMB": 300 });
    fill(task.get_mut("Resources"), &resources);
    let vault = json!({ "Env": true, "ChangeMode": "restart", "ChangeSignal": "SIGHUP" });
    fill(task.get_mut("Vault"), &vault);

    for template in list_mut(task, "Templates") {
        let defaults = json!({
            "ChangeMode": "restart", "Splay": 5 * SECOND, "Perms": "0644",
            "LeftDelim": "{{", "RightDelim": "}}", "Envvars": false,
        });
        fill(Some(template), &defaults);
        if template["ChangeMode"] == "signal" {
            fill(Some(template), &json!({ "ChangeSignal": "SIGHUP" }));
        }
    }
    for artifact in list_mut(task, "Artifacts") {
        let source = text(artifact, "GetterSource");
        let file = source.trim_end_matches('/').rsplit('/').next();
        let destination = match text(artifact, "GetterMode") {
            "file" => format!("local/{}", file.unwrap_or_default()),
            _ => "local/".to_owned(),
        };
        let defaults = json!({ "GetterMode": "any", "RelativeDest": destination });
        fill(Some(artifact), &defaults);
    }
}

fn fill_service(service: &mut Value, default_name: &str) {
    fill_text(service, "Name", default_name);
    fill_text(service, "AddressMode", "auto");
    fill_text(service, "OnUpdate", "require_healthy");
    fill_text(service, "Provider", "consul");

    let on_update = text(service, "OnUpdate").to_owned();
    let of_service = service.get("CheckRestart").cloned();
    for check in list_mut(service, "Checks") {
        fill_text(check, "OnUpdate", &on_update);
        if let Some(of_service) = &of_service {
            fill(Some(check), &json!({ "CheckRestart": {} }));
            inherit_check_restart(&mut check["CheckRestart"], of_service);
        }
        fill(check.get_mut("CheckRestart"), &json!({ "Grace": SECOND }));
    }
}

/// A check's own `limit = 0` or `ignore_warnings = false` counts as not set.
fn inherit_check_restart(own: &mut Value, of_service: &Value) {
    if let Some(fields) = own.as_object_mut() {
        fields.retain(|name, value| name == "Grace" || *value != 0 && *value != false);
        add_missing(fields, of_service);
    }
}
