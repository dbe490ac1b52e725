//! Small jobs for the cases. Their tasks run the web server that is in every image.

use rehearse_nomad::client::Api;
use serde_json::{Value, json};

use super::fixture::Fixture;

const SECOND: i64 = 1_000_000_000;

/// Returns a batch job with one task that exits at once with this code, and is not rescheduled.
pub(super) fn batch(fixture: &Fixture, what: &str, code: u8) -> Value {
    let code = code.to_string();
    let mut job = job(fixture, what, "batch", &["workload", "-exit", &code]);
    job["TaskGroups"][0]["ReschedulePolicy"] = json!({ "Attempts": 0, "Unlimited": false });
    job
}

/// Returns a service job with one web server on a dynamic port, healthy after 0.1 s.
pub(super) fn service(fixture: &Fixture, what: &str) -> Value {
    let mut job = job(fixture, what, "service", &["workload"]);
    let group = &mut job["TaskGroups"][0];
    group["Networks"] = json!([{ "DynamicPorts": [{ "Label": "http" }] }]);
    group["ReschedulePolicy"] = json!({
        "Attempts": 0, "Unlimited": false, "Delay": 5 * SECOND, "DelayFunction": "constant",
        "Interval": 60 * SECOND,
    });
    group["Update"] = json!({
        "MaxParallel": 1,
        "HealthCheck": "task_states",
        "MinHealthyTime": SECOND / 10,
        "HealthyDeadline": 30 * SECOND,
        "ProgressDeadline": 60 * SECOND,
        "Stagger": 30 * SECOND,
    });
    job
}

/// Returns a system job with a web server on every node.
pub(super) fn system(fixture: &Fixture, what: &str) -> Value {
    let mut job = job(fixture, what, "system", &["workload"]);
    job["TaskGroups"][0]["Networks"] = json!([{ "DynamicPorts": [{ "Label": "http" }] }]);
    job
}

/// Returns a service job with `count` web servers.
pub(super) fn services(fixture: &Fixture, what: &str, count: u32) -> Value {
    let mut job = service(fixture, what);
    job["TaskGroups"][0]["Count"] = json!(count);
    job
}

/// Returns a service job with a constraint that no node fulfils. It stays pending, and free capacity does not cause
/// another evaluation.
pub(super) fn waiting(fixture: &Fixture, what: &str) -> Value {
    let mut job = service(fixture, what);
    job["Constraints"] = json!([
        { "LTarget": "${attr.kernel.name}", "Operand": "=", "RTarget": "nothing" },
    ]);
    job
}

/// Returns a service job that needs more CPU than any node has.
pub(super) fn too_large(fixture: &Fixture, what: &str) -> Value {
    let mut job = service(fixture, what);
    job["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = json!(1_000_000);
    job
}

/// Returns the same job with a change that replaces its allocations.
pub(super) fn changed(job: &Value, mark: &str) -> Value {
    let mut job = job.clone();
    job["TaskGroups"][0]["Tasks"][0]["Env"] = json!({ "MARK": mark });
    job
}

/// Sets the arguments of the task.
pub(super) fn with_arguments(mut job: Value, arguments: &[&str]) -> Value {
    job["TaskGroups"][0]["Tasks"][0]["Config"]["args"] = json!(arguments);
    job
}

/// Returns the ID of a job or an allocation.
pub(super) fn id(job: &Value) -> &str {
    job["ID"].as_str().unwrap_or_default()
}

/// Returns a job's first group.
pub(super) fn group(job: &mut Value) -> &mut Value {
    &mut job["TaskGroups"][0]
}

/// Returns a job's first task.
pub(super) fn task(job: &mut Value) -> &mut Value {
    &mut job["TaskGroups"][0]["Tasks"][0]
}

fn job(fixture: &Fixture, what: &str, kind: &str, arguments: &[&str]) -> Value {
    let id = fixture.named(what);
    // Without a server, the case fails when it submits the job.
    let program = fixture.api().map(Api::program).unwrap_or_default();
    json!({
        "ID": id,
        "Name": id,
        "Type": kind,
        "Datacenters": [fixture.datacenter],
        "TaskGroups": [{
            "Name": "web",
            "Count": 1,
            "RestartPolicy": {
                "Attempts": 0, "Mode": "fail", "Interval": 60 * SECOND, "Delay": SECOND,
            },
            "Tasks": [{
                "Name": "main",
                "Driver": "raw_exec",
                "Config": { "command": program, "args": arguments },
                "Resources": { "CPU": 20, "MemoryMB": 16 },
                "LogConfig": { "MaxFiles": 1, "MaxFileSizeMB": 1 },
            }],
        }],
    })
}
