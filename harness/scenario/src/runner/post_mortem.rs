//! Reads what explains a failed run, while its cluster is still there.

use std::time::Duration;

use semver::Version;

use crate::nomad::types::{AllocStub, Evaluation};
use crate::nomad::{Api, ApiError, Query};
use crate::scenario::Scenario;
use crate::step::Scene;

const RESPONSE_WITHIN: Duration = Duration::from_secs(2);
/// Their `raw_exec` passes an invalid cgroup to every task, unless the client runs as root.
const NEED_CGROUPS: std::ops::Range<Version> = Version::new(1, 7, 0)..Version::new(1, 9, 6);

/// Returns the evaluations of the jobs that broke a rule, or else of all the run's jobs, by job and the oldest first.
pub(super) async fn evaluations(scene: &Scene<'_>) -> Vec<Evaluation> {
    let mut all = Vec::from_iter(
        scene
            .violations()
            .confirmed
            .iter()
            .flat_map(|found| found.evaluations.clone()),
    );
    if all.is_empty() {
        let mut jobs =
            std::collections::BTreeSet::from_iter(scene.jobs().into_iter().map(|job| job.id));
        jobs.extend(scene.inputs.own_jobs().map(|job| job.id.clone()));
        for job in &jobs {
            let read = |api: Api| async move {
                api.stale()
                    .timeout(RESPONSE_WITHIN)
                    .job_evaluations(job)
                    .await
            };
            let Ok(of_job) = scene.agents.ask(read).await else {
                break;
            };
            all.extend(of_job);
        }
    }
    all.sort_by_key(|eval| (eval.job_id.clone(), eval.create_index));
    all
}

/// Returns why tasks cannot start, if that is because of how this cluster's clients run.
pub(super) async fn obstacle(scenario: &Scenario, scene: &Scene<'_>) -> Option<String> {
    let has_samples = scenario
        .steps
        .iter()
        .any(|step| step.sample_job().is_some());
    match missing_cgroups(scene).await {
        None if has_samples => driver_failure(scene).await,
        found => found,
    }
}

async fn missing_cgroups(scene: &Scene<'_>) -> Option<String> {
    let engine = scene.target.engine();
    let version = engine.version.parse().ok()?;
    if engine.simulated || scene.target.is_live() || !NEED_CGROUPS.contains(&version) {
        return None;
    }
    let client = scene
        .agents
        .ask(|api| failing_without_cgroups(api.stale().timeout(RESPONSE_WITHIN)))
        .await
        .ok()??;
    Some(format!(
        "`{client}` has no cgroups as a process here, and Nomad {version} cannot start a `raw_exec` task without them \
         (hint: use `--target docker`)"
    ))
}

/// Returns why not one task has started. For jobs that only sleep, that says nothing about the scheduler.
async fn driver_failure(scene: &Scene<'_>) -> Option<String> {
    let read = |api: Api| async move {
        api.stale()
            .timeout(RESPONSE_WITHIN)
            .get_pages::<AllocStub>("allocations", &Query::default())
            .await
    };
    let allocations = scene.agents.ask(read).await.ok()?;
    let tasks = allocations
        .iter()
        .flat_map(|alloc| alloc.task_states.values());
    let mut events = tasks.flat_map(|task| &task.events);
    if events.clone().any(|event| event.event_type == "Started") {
        return None;
    }
    let failure = events.find(|event| event.event_type == "Driver Failure")?;
    Some(format!(
        "the clients cannot start any task: {}",
        crate::escape::words(&failure.display_message)
    ))
}

async fn failing_without_cgroups(api: Api) -> Result<Option<String>, ApiError> {
    for alloc in api
        .get_pages::<AllocStub>("allocations", &Query::default())
        .await?
    {
        let mut events = alloc.task_states.values().flat_map(|task| &task.events);
        if events.any(|event| event.event_type == "Driver Failure") {
            let node = api.node(&alloc.node_id).await?;
            return Ok((!node.attributes.contains_key("os.cgroups.version")).then_some(node.name));
        }
    }
    Ok(None)
}
