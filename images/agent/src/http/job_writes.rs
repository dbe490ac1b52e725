//! The writing requests of `jobs` and `job/:id/*`.

use axum::extract::Path;
use bytes::Bytes;
use rehearse_jobspec::types::{DesiredTransition, EvalTrigger, Job, JobSubmission, JobType};
use rehearse_jobspec::{clock, jobspec, multierror, version};
use rehearse_tools::plant::{self, Plant};
use semver::Version;
use serde::Deserialize;
use serde_json::{Value, json};

use super::call::{self, Call};
use super::reply::{ApiError, Reply};
use super::{job_source, submitted_job, warnings};
use crate::leader::new_eval;
use crate::state::{Command, State};

#[derive(Deserialize, Default)]
#[serde(rename_all = "PascalCase", default)]
struct Register {
    job: Option<Value>,
    enforce_index: bool,
    job_modify_index: u64,
    preserve_counts: bool,
    /// From 1.11.0 on.
    preserve_resources: bool,
    eval_priority: i64,
    namespace: String,
    submission: Option<JobSubmission>,
}

pub(crate) async fn register(call: Call, body: Bytes) -> Reply {
    let given: Register = call::body(&body)?;
    submit(&call, given, None).await
}

pub(crate) async fn register_at(call: Call, Path(id): Path<String>, body: Bytes) -> Reply {
    let given: Register = call::body(&body)?;
    submit(&call, given, Some(&id)).await
}

async fn submit(call: &Call, given: Register, at: Option<&str>) -> Reply {
    let mut job = job_of(call, given.job, &given.namespace, at)?;
    call.demand(&job.namespace, "submit-job")?;
    call.demand_registration()?;
    check(&call.state(), &job)?;
    let keeps_resources = given.preserve_resources && version::followed() >= Version::new(1, 11, 0);
    if let Some(old) = call.state().job(&job.namespace, &job.id) {
        if given.preserve_counts {
            keep_counts(old, &mut job);
        }
        if keeps_resources {
            keep_resources(old, &mut job);
        }
    }
    let mut eval = new_eval(&job, EvalTrigger::JobRegister, clock::now());
    if given.eval_priority != 0 {
        eval.priority = eval_priority(given.eval_priority)?;
    }
    let enforce = given.enforce_index.then_some(given.job_modify_index);
    // These are started later, either at the scheduled time or when they are dispatched.
    let runs = !job.is_periodic() && !job.is_parameterized();
    let (submission, too_large) = job_source::stored(given.submission);
    let mut warnings = warnings::of(&job);
    warnings.extend(too_large);
    let command = Command::JobRegister {
        job,
        eval: runs.then_some(eval),
        enforce_index: enforce,
        submission,
        now: clock::now(),
    };
    store(call, command, &warnings::joined(&warnings)).await
}

/// Returns the submitted job with the right namespace: that of the query, else of the body, else its
/// own.
pub(super) fn job_of(
    call: &Call,
    given: Option<Value>,
    namespace: &str,
    at: Option<&str>,
) -> Result<Job, ApiError> {
    let mut job = submitted_job::read(given)?;
    if at.is_some_and(|at| at != job.id) {
        return Err(ApiError::bad("Job ID does not match name"));
    }
    if let Some(requested) = call.parameter("namespace") {
        requested.clone_into(&mut job.namespace);
    } else if !namespace.is_empty() {
        namespace.clone_into(&mut job.namespace);
    }
    Ok(job)
}

fn eval_priority(given: i64) -> Result<i64, ApiError> {
    if (1..=100).contains(&given) {
        return Ok(given);
    }
    Err(ApiError::bad(
        "Eval priority must be between 1 and 100 inclusively",
    ))
}

/// Checks a job as Nomad's servers do. The error is a 500 with all problems.
pub(super) fn check(state: &State, job: &Job) -> Result<(), ApiError> {
    let errors = jobspec::validate(job);
    if !errors.is_empty() {
        return Err(ApiError::server(multierror(&errors)));
    }
    check_namespace(state, job)?;
    // A node pool exists as soon as it has a node.
    let known = |pool: &str| {
        let mut nodes = state.nodes.values();
        matches!(pool, "default" | "all") || nodes.any(|node| node.node_pool == pool)
    };
    if !known(&job.node_pool) {
        let text = format!(
            "job {:?} is in nonexistent node pool {:?}",
            job.id, job.node_pool
        );
        return Err(ApiError::server(text));
    }
    let old = state.job(&job.namespace, &job.id);
    if let Some(old) = old.filter(|old| old.job_type != job.job_type) {
        let (old, new) = (json!(old.job_type), json!(job.job_type));
        let text = format!("cannot update job from type {old} to {new}");
        return Err(ApiError::server(text));
    }
    Ok(())
}

fn check_namespace(state: &State, job: &Job) -> Result<(), ApiError> {
    let Some(namespace) = state.namespace(&job.namespace) else {
        let text = format!(
            "job {:?} is in nonexistent namespace {:?}",
            job.id, job.namespace
        );
        return Err(ApiError::server(text));
    };
    let tasks = job.task_groups.iter().flat_map(|group| &group.tasks);
    let drivers = tasks.map(|task| task.driver.as_str());
    let refused: Vec<&str> = drivers
        .filter(|driver| !namespace.takes_driver(driver))
        .collect();
    let name = &namespace.name;
    let text = match refused.as_slice() {
        [] => return Ok(()),
        [driver] => format!("used task driver {driver:?} is not allowed in namespace {name:?}"),
        many => {
            let many: Vec<_> = many.iter().map(|driver| format!("{driver:?}")).collect();
            let many = many.join(" ");
            format!("used task drivers [{many}] are not allowed in namespace {name:?}")
        }
    };
    Err(ApiError::server(text))
}

fn keep_resources(old: &Job, job: &mut Job) {
    for group in &mut job.task_groups {
        let old = old.task_groups.iter().find(|old| old.name == group.name);
        for task in &mut group.tasks {
            let mut tasks = old.iter().flat_map(|old| &old.tasks);
            if let Some(old) = tasks.find(|old| old.name == task.name) {
                task.resources.clone_from(&old.resources);
            }
        }
    }
}

fn keep_counts(old: &Job, job: &mut Job) {
    for group in &mut job.task_groups {
        let mut groups = old.task_groups.iter();
        if let Some(old) = groups.find(|old| old.name == group.name) {
            group.count = old.count;
        }
    }
}

/// Registers a job, and returns the response of all registrations.
async fn store(call: &Call, command: Command, warning: &str) -> Reply {
    let Command::JobRegister { job, eval, .. } = &command else {
        unreachable!("not a registration: {command:?}");
    };
    let eval_id = eval.as_ref().map(|eval| eval.id.clone());
    let (namespace, id) = (job.namespace.clone(), job.id.clone());
    let index = call.propose(command).await?.index;
    registered_with(call, index, &namespace, &id, eval_id, warning)
}

pub(super) fn registered(
    call: &Call,
    index: u64,
    namespace: &str,
    id: &str,
    eval_id: Option<String>,
) -> Reply {
    registered_with(call, index, namespace, id, eval_id, "")
}

fn registered_with(
    call: &Call,
    index: u64,
    namespace: &str,
    id: &str,
    eval_id: Option<String>,
    warning: &str,
) -> Reply {
    let state = call.state();
    let job_index = state.job(namespace, id).map_or(0, |j| j.job_modify_index);
    let value = json!({
        "EvalCreateIndex": if eval_id.is_some() { index } else { 0 },
        "EvalID": eval_id.unwrap_or_default(),
        "JobModifyIndex": job_index,
        "Warnings": warning,
        "Index": index,
        "LastContact": 0,
        "KnownLeader": false,
    });
    call.written(index, &value)
}

/// Returns a 501 if `?no_shutdown_delay` would change how the tasks of this job stop.
pub(super) fn refuse_to_skip_delays(call: &Call, job: &Job) -> Result<(), ApiError> {
    let has_delay = job.task_groups.iter().any(|group| {
        group.shutdown_delay > Some(0) || group.tasks.iter().any(|task| task.shutdown_delay > 0)
    });
    if call.truth("no_shutdown_delay")? && has_delay {
        Err(ApiError::not_simulated("parameter `no_shutdown_delay`"))
    } else {
        Ok(())
    }
}

/// Stops the job, or removes it with `?purge`. It is not an error if the job does not exist.
pub(crate) async fn deregister(call: Call, Path(id): Path<String>) -> Reply {
    let purge = call.truth("purge")?;
    call.demand(&call.namespace, "submit-job")?;
    let state = call.state();
    let Some(job) = state.job(&call.namespace, &id) else {
        return registered(&call, state.index, &call.namespace, &id, None);
    };
    refuse_to_skip_delays(&call, job)?;
    let now = clock::now();
    let mut eval = new_eval(job, EvalTrigger::JobDeregister, now);
    // In Nomad, these evaluations always have the type `service`.
    eval.eval_type = JobType::Service;
    if let Some(priority) = call.parameter("eval_priority") {
        let parsed: Result<i64, _> = priority.parse();
        let text = "Failed to parse value of \"eval_priority\" as a int";
        let given = parsed.map_err(|_| ApiError::server(text))?;
        // Nomad Pack sends 0 when it destroys a job.
        if given > 0 {
            eval.priority = eval_priority(given)?;
        }
    }
    let ran = !job.is_periodic() && !job.is_parameterized();
    let eval = ran.then_some(eval);
    let eval_id = eval.as_ref().map(|eval| eval.id.clone());
    let command = Command::JobDeregister {
        namespace: call.namespace.clone(),
        id: id.clone(),
        purge,
        eval,
        now,
    };
    let applied = call.propose(command).await?;
    registered(&call, applied.index, &call.namespace, &id, eval_id)
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "PascalCase", default)]
struct Revert {
    #[serde(rename = "JobID")]
    job_id: String,
    job_version: u64,
    enforce_prior_version: Option<u64>,
}

/// Registers an older version again, as the newest one.
pub(crate) async fn revert(call: Call, Path(id): Path<String>, body: Bytes) -> Reply {
    let given: Revert = call::body(&body)?;
    matches_path(&given.job_id, &id)?;
    call.demand(&call.namespace, "submit-job")?;
    let state = call.state();
    let Some(current) = state.job(&call.namespace, &id) else {
        return Err(ApiError::server(format!("job {id:?} not found")));
    };
    if current.version == given.job_version {
        return Err(ApiError::server("can't revert to current version"));
    }
    let enforced = given.enforce_prior_version;
    if let Some(wanted) = enforced.filter(|wanted| *wanted != current.version) {
        return Err(ApiError::server(format!(
            "Current job has version {}; enforcing version {wanted}",
            current.version
        )));
    }
    let versions = state.versions_of(&call.namespace, &id);
    let Some(old) = versions.iter().find(|job| job.version == given.job_version) else {
        return Err(ApiError::server(format!(
            "job {id:?} in namespace {:?} at version {} not found",
            call.namespace, given.job_version
        )));
    };
    let old = if plant::is(Plant::RevertIgnored) {
        current
    } else {
        old
    };
    let job = Job::clone(old);
    let now = clock::now();
    let command = Command::JobRegister {
        eval: Some(new_eval(&job, EvalTrigger::JobRegister, now)),
        job,
        enforce_index: Some(current.job_modify_index),
        submission: None,
        now,
    };
    store(&call, command, "").await
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "PascalCase", default)]
struct Stable {
    #[serde(rename = "JobID")]
    job_id: String,
    job_version: u64,
    stable: bool,
}

pub(crate) async fn stable(call: Call, Path(id): Path<String>, body: Bytes) -> Reply {
    let given: Stable = call::body(&body)?;
    matches_path(&given.job_id, &id)?;
    call.demand(&call.namespace, "submit-job")?;
    let command = Command::JobStable {
        namespace: call.namespace.clone(),
        id,
        version: given.job_version,
        stable: given.stable,
    };
    let index = call.propose(command).await?.index;
    call.written(index, &json!({ "JobModifyIndex": index, "Index": index }))
}

fn matches_path(given: &str, path: &str) -> Result<(), ApiError> {
    match given {
        "" => Err(ApiError::bad("JobID must be specified")),
        given if given == path => Ok(()),
        _ => Err(ApiError::bad("Job ID does not match")),
    }
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "PascalCase", default)]
struct Evaluate {
    eval_options: EvalOptions,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "PascalCase", default)]
struct EvalOptions {
    force_reschedule: bool,
}

/// Creates an evaluation for the job.
pub(crate) async fn evaluate(call: Call, Path(id): Path<String>, body: Bytes) -> Reply {
    let given: Evaluate = call::body(&body)?;
    call.demand(&call.namespace, "read-job")?;
    let state = call.state();
    let Some(job) = state.job(&call.namespace, &id) else {
        return Err(ApiError::server("job not found"));
    };
    if job.is_periodic() {
        return Err(ApiError::server("can't evaluate periodic job"));
    }
    if job.is_parameterized() {
        return Err(ApiError::server("can't evaluate parameterized job"));
    }
    let now = clock::now();
    let eval = new_eval(job, EvalTrigger::JobRegister, now);
    let eval_id = eval.id.clone();
    let failed = state
        .allocs_of_job(&call.namespace, &id)
        .filter(|alloc| alloc.client_status == rehearse_jobspec::types::AllocClientStatus::Failed)
        .filter(|_| given.eval_options.force_reschedule);
    let command = Command::AllocTransition {
        ids: failed.map(|alloc| alloc.id.clone()).collect(),
        transition: DesiredTransition {
            force_reschedule: Some(true),
            ..DesiredTransition::default()
        },
        evals: vec![eval],
        now,
    };
    let index = call.propose(command).await?.index;
    registered(&call, index, &call.namespace, &id, Some(eval_id))
}
