//! Reads a job as clients send it: Go's JSON, with `null` for missing values and with fields that the
//! simulator does not support. These are refused by name, never ignored.

use rehearse_jobspec::driver_options::DOCKER_NOT_SIMULATED;
use rehearse_jobspec::types::{Job, Task};
use rehearse_jobspec::{jobspec, multierror, template};
use serde_json::{Value, json};

use super::reply::ApiError;

/// The types of jobs. If it is missing, the job is a service.
const TYPES: &[&str] = &["", "service", "batch", "system", "sysbatch"];

/// Returns whether a field has no effect here. These are fields that all jobs contain after Nomad has
/// added its defaults.
fn is_harmless(name: &str, value: &Value) -> bool {
    match name {
        "EphemeralDisk" => *value == json!({ "Sticky": false, "SizeMB": 300, "Migrate": false }),
        // Set by the servers. Clients also send them if they send back a job that they have read.
        "NomadTokenID" => true,
        "AddressMode" => is_empty(value) || matches!(value.as_str(), Some("auto" | "host")),
        "Cluster" => is_empty(value) || *value == "default",
        "Consul" => value.as_object().is_none_or(|fields| {
            let defaults = [json!(""), json!("default")];
            fields.values().all(|value| defaults.contains(value))
        }),
        _ => is_empty(value),
    }
}

/// Returns whether a value is the one that Go uses for a missing field.
pub(super) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(truth) => !truth,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_empty),
    }
}

/// Reads a job, and adds default values.
///
/// Fails with 400 if it is not a job, 501 if it needs something that is not simulated.
pub(crate) fn read(given: Option<Value>) -> Result<Job, ApiError> {
    let (job, problems) = read_with_problems(given)?;
    if problems.is_empty() {
        return Ok(job);
    }
    Err(ApiError::server(multierror(&problems)))
}

/// Like [`read`], but also returns all problems of a job with an unknown type. Its other problems are
/// found as if it were a service.
pub(crate) fn read_with_problems(given: Option<Value>) -> Result<(Job, Vec<String>), ApiError> {
    let mut given = match given {
        None | Some(Value::Null) => return Err(ApiError::bad("Job must be specified")),
        Some(given) => given,
    };
    rehearse_jobspec::drop_nulls(&mut given);
    let unknown_type = given["Type"].as_str().filter(|kind| !TYPES.contains(kind));
    let unknown_type = unknown_type.map(|kind| format!("Invalid job type: {kind:?}"));
    if unknown_type.is_some() {
        given["Type"] = json!("service");
    }
    jobspec::add_missing_values(&mut given);
    let parsed = serde_json::from_value::<Job>(given.clone());
    let mut job = parsed.map_err(|error| ApiError::bad(error.to_string()))?;
    if job.id.is_empty() {
        return Err(ApiError::bad("Job ID hasn't been provided"));
    }
    let mut unknown = Vec::new();
    collect_unsupported(&given, &json!(job), "Job", &mut unknown);
    unknown.extend(values_not_simulated(&job));
    unknown.extend(checks_not_simulated(&job));
    if !unknown.is_empty() {
        return Err(ApiError::not_simulated(&unknown.join(", ")));
    }
    // Only servers set these. Jobs that were read and are sent back contain them.
    job.stable = false;
    jobspec::canonicalize(&mut job);
    let mut problems = Vec::new();
    if let Some(unknown_type) = unknown_type {
        problems.push(unknown_type);
        problems.extend(jobspec::validate(&job));
    }
    Ok((job, problems))
}

/// Returns the values that a job can hold, but that would have no effect or make its tasks fail.
fn values_not_simulated(job: &Job) -> Vec<String> {
    let mut found = Vec::from_iter(job.all_at_once.then(|| "`Job.AllAtOnce`".to_owned()));
    for group in &job.task_groups {
        let networks = group.networks.as_deref().unwrap_or_default();
        let modes = networks.iter().map(|network| network.mode.as_str());
        let modes = modes.filter(|mode| !matches!(*mode, "" | "host"));
        let second = networks.get(1).map(|_| "a second network".to_owned());
        let refused = modes
            .map(|mode| format!("network mode `{mode}`"))
            .chain(second);
        found.extend(refused.map(|what| format!("{what} in group `{}`", group.name)));
        for task in &group.tasks {
            let refused = task_not_simulated(task).into_iter();
            found.extend(refused.map(|what| format!("{what} in task `{}`", task.name)));
        }
    }
    found
}

fn task_not_simulated(task: &Task) -> Vec<String> {
    let templates = task.templates.iter().flatten();
    let mut found: Vec<String> = templates.filter_map(template::not_simulated).collect();
    let networks = task
        .resources
        .as_ref()
        .and_then(|all| all.networks.as_ref());
    if networks.is_some_and(|networks| !networks.is_empty()) {
        found.push("a network".to_owned());
    }
    let options = match task.driver.as_str() {
        "raw_exec" => rehearse_jobspec::RAW_EXEC_NOT_SIMULATED,
        "docker" => DOCKER_NOT_SIMULATED,
        _ => &[],
    };
    let keys = task.config.iter().flat_map(serde_json::Map::keys);
    let refused = keys.filter(|key| options.contains(&key.as_str()));
    found.extend(refused.map(|key| format!("option `{key}`")));
    found
}

/// Returns the checks that Consul would run, or that need a certificate.
fn checks_not_simulated(job: &Job) -> Vec<String> {
    let mut found = Vec::new();
    for group in &job.task_groups {
        let task_services = group.tasks.iter().flat_map(|task| &task.services);
        for service in group.services.iter().chain(task_services).flatten() {
            for check in service.checks.iter().flatten() {
                let what = format!("check `{}` of service `{}`", check.name, service.name);
                if service.provider != "nomad" {
                    found.push(format!("{what}, whose provider is not Nomad"));
                } else if !matches!(check.protocol.as_str(), "" | "http") {
                    found.push(format!("{what} by `{}`", check.protocol));
                }
            }
        }
    }
    found
}

/// Collects the paths in `given` that are missing in the parsed job.
fn collect_unsupported(given: &Value, parsed: &Value, path: &str, unknown: &mut Vec<String>) {
    match (given, parsed) {
        (Value::Object(given), Value::Object(parsed)) => {
            for (name, value) in given {
                match parsed.get(name) {
                    Some(parsed) => {
                        collect_unsupported(value, parsed, &format!("{path}.{name}"), unknown)
                    }
                    None if is_harmless(name, value) => {}
                    None => unknown.push(format!("`{path}.{name}`")),
                }
            }
        }
        (Value::Array(given), Value::Array(parsed)) => {
            for (at, (given, parsed)) in given.iter().zip(parsed).enumerate() {
                collect_unsupported(given, parsed, &format!("{path}[{at}]"), unknown);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(group: &Value) -> Value {
        json!({ "ID": "web", "Priority": null, "TaskGroups": [group], "Periodic": null })
    }

    #[test]
    fn nulls_and_defaults_are_accepted() {
        let given = job(&json!({
            "Name": "web",
            "Count": 1,
            "Volumes": {},
            "EphemeralDisk": { "Sticky": false, "SizeMB": 300, "Migrate": false },
            "Tasks": null,
        }));
        let job = read(Some(given)).unwrap();
        assert_eq!((job.priority, job.namespace.as_str()), (50, "default"));
    }

    #[test]
    fn all_unsupported_fields_are_reported() {
        let given = job(&json!({
            "Name": "web",
            "Volumes": { "data": { "Type": "host" } },
            "Tasks": [{ "Name": "web", "Artifacts": [{ "GetterSource": "https://a" }] }],
        }));
        let error = read(Some(given)).unwrap_err().to_string();
        assert!(error.contains("`Job.TaskGroups[0].Volumes`"), "{error}");
        assert!(
            error.contains("`Job.TaskGroups[0].Tasks[0].Artifacts`"),
            "{error}"
        );
    }

    #[test]
    fn the_configuration_of_a_driver_is_not_changed() {
        let config =
            json!({ "command": "/bin/a", "args": ["-x"], "nested": { "a": [1, { "b": 2 }] } });
        let given = job(&json!({ "Name": "web", "Tasks": [{ "Name": "web", "Config": config }] }));
        let job = read(Some(given)).unwrap();
        assert_eq!(json!(job.task_groups[0].tasks[0].config), config);
    }

    #[test]
    fn a_missing_job_or_id_is_a_bad_request() {
        assert_eq!(
            read(None).unwrap_err(),
            ApiError::bad("Job must be specified")
        );
        let error = read(Some(json!({ "Name": "web" }))).unwrap_err();
        assert_eq!(error, ApiError::bad("Job ID hasn't been provided"));
    }
}
