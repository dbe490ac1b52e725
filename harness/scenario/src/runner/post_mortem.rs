//! Reads what explains a failed run, while its cluster is still there.

use std::time::Duration;

use rehearse_job::json::{list, text};
use rehearse_nomad::advisories::CRASH_ON_OOM_SCORE;
use rehearse_nomad::client::types::{AllocStub, Evaluation};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Role;
use semver::Version;
use serde_json::Value;

use crate::scenario::Scenario;
use crate::step::{Step, StepContext};

const RESPONSE_WITHIN: Duration = Duration::from_secs(2);
/// Their `raw_exec` passes an invalid cgroup to every task, unless the client runs as root.
const NEED_CGROUPS: std::ops::Range<Version> = Version::new(1, 7, 0)..Version::new(1, 9, 6);
/// An exit code that a shell does not choose by itself.
const RESET_DENIED: i64 = 13;

/// Returns the evaluations of the jobs that broke a rule, or else of all the run's jobs, by job and the oldest first.
pub(super) async fn evaluations(context: &StepContext<'_>) -> Vec<Evaluation> {
    let mut all = Vec::from_iter(
        context
            .violations()
            .confirmed
            .iter()
            .flat_map(|found| found.evaluations.clone()),
    );
    if all.is_empty() {
        for job in &context.names_of_jobs() {
            let read = |api: Api| async move { api.job_evaluations(&job.id).await };
            let agents = context.agents.in_namespace(&job.namespace);
            let Ok(of_job) = agents.read_or_stale(RESPONSE_WITHIN, read).await else {
                break;
            };
            all.extend(of_job.into_value());
        }
    }
    all.sort_by_key(|eval| (eval.job_id.clone(), eval.create_index));
    all
}

/// Returns why tasks cannot start, if that is because of how this cluster's clients run.
pub(super) async fn obstacle(scenario: &Scenario, context: &StepContext<'_>) -> Option<String> {
    if let Some(cause) = context.missing_task_api() {
        return Some(cause);
    }
    let has_samples = scenario
        .steps
        .iter()
        .any(|step| matches!(step, Step::SampleJob(_)));
    let engine = context.target.engine();
    let is_local_nomad = !engine.simulated && !context.target.is_live();
    let version = Version::parse(&engine.version)
        .ok()
        .filter(|_| is_local_nomad);
    if let Some(version) = &version
        && let Some(obstacle) = oom_score_obstacle(context, version).await
    {
        return Some(obstacle);
    }
    let needs_cgroups = version.is_some_and(|version| NEED_CGROUPS.contains(&version));
    if !has_samples && !needs_cgroups {
        return None;
    }
    let read = |api: Api| async move {
        let allocations = api
            .get_list::<AllocStub>("allocations", &Query::default())
            .await?;
        if needs_cgroups && let Some(client) = failing_without_cgroups(&api, &allocations).await? {
            return Ok(Some(format!(
                "`{client}` has no cgroups as a process here, and Nomad {} cannot start a `raw_exec` task without them \
                 (hint: use {})",
                engine.version,
                UserOption::Target.with("docker")
            )));
        }
        Ok(driver_failure(&allocations).filter(|_| has_samples))
    };
    let agents = context.in_all_namespaces(&context.agents);
    let found = agents.read_or_stale(RESPONSE_WITHIN, read).await;
    found.ok()?.into_value()
}

/// Returns why a `raw_exec` task has not started, if this Nomad must reset `oom_score_adj` and may not do so here.
async fn oom_score_obstacle(context: &StepContext<'_>, version: &Version) -> Option<String> {
    let fixed = CRASH_ON_OOM_SCORE.fixed_after(version)?;
    let agents = context.in_all_namespaces(&context.agents);
    let failed = agents
        .read_or_stale(RESPONSE_WITHIN, has_failed_raw_exec)
        .await;
    if !failed.ok()?.into_value() {
        return None;
    }

    // All clients have inherited the same lower limit.
    let mut agents = context.target.agents().iter();
    let client = agents.find(|agent| agent.role == Role::Client)?;
    let script = format!("echo 0 > /proc/self/oom_score_adj || exit {RESET_DENIED}");
    let command = ["/bin/sh".to_owned(), "-c".to_owned(), script];
    let reset = context.target.exec(&client.name, &command).await.ok()?;
    if reset.code != RESET_DENIED {
        return None;
    }
    Some(format!(
        "the clients may not reset `oom_score_adj` here, as in a desktop session, and Nomad {version} then cannot start a \
         `raw_exec` task (hint: use Nomad {fixed} or later, or a Docker daemon that runs as root)"
    ))
}

/// Returns whether the driver `raw_exec` has failed to start a task.
async fn has_failed_raw_exec(api: Api) -> Result<bool, ApiError> {
    let all = Query::default();
    for alloc in api.get_list::<AllocStub>("allocations", &all).await? {
        for (task, state) in &alloc.task_states {
            if !state
                .events
                .iter()
                .any(|event| event.event_type == "Driver Failure")
            {
                continue;
            }
            let whole = api
                .get_value(&format!("allocation/{}", alloc.id), &all)
                .await?
                .value;
            if driver_of(&whole["Job"], &alloc.task_group, task) == Some("raw_exec") {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn driver_of<'j>(job: &'j Value, group_name: &str, task_name: &str) -> Option<&'j str> {
    let group = list(job, "TaskGroups")
        .iter()
        .find(|group| text(group, "Name") == group_name)?;
    let task = list(group, "Tasks")
        .iter()
        .find(|task| text(task, "Name") == task_name)?;
    Some(text(task, "Driver"))
}

/// Returns why not one task has started. For jobs that only sleep, that says nothing about the scheduler.
fn driver_failure(allocations: &[AllocStub]) -> Option<String> {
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
        rehearse_nomad::escape::words(&failure.display_message)
    ))
}

async fn failing_without_cgroups(
    api: &Api,
    allocations: &[AllocStub],
) -> Result<Option<String>, ApiError> {
    for alloc in allocations {
        let mut events = alloc.task_states.values().flat_map(|task| &task.events);
        if events.any(|event| event.event_type == "Driver Failure") {
            let node = api.node(&alloc.node_id).await?;
            return Ok((!node.attributes.contains_key("os.cgroups.version")).then_some(node.name));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_driver_failure_is_an_excuse_only_if_no_task_has_started() {
        let with_event = |event: &str| -> AllocStub {
            let events = json!([{ "Type": event, "DisplayMessage": "no sleep" }]);
            serde_json::from_value(json!({ "TaskStates": { "main": { "Events": events } } }))
                .unwrap()
        };
        for (events, excuse) in [
            (
                ["Received", "Driver Failure"],
                Some("the clients cannot start any task: no sleep"),
            ),
            (["Started", "Driver Failure"], None),
            (["Received", "Received"], None),
        ] {
            assert_eq!(driver_failure(&events.map(with_event)).as_deref(), excuse);
        }
    }
}
