//! Decides which jobs are neither passed nor failed. A task that got a substitute and does not start is not tested,
//! unless the cause is surely another one. Nor is a job tested whose programs have not run.

use std::collections::BTreeSet;
use std::path::Path;

use rehearse_job::ScenarioJob;
use rehearse_job::adapt::{Substitute, TaskFailure, queries, runs_in_client_network};
use rehearse_job::json::{list, text, texts, unknown_port};
use rehearse_job::stage::TaskStage;
use rehearse_nomad::accept::ConcernKind;
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::remedy::UserOption;
use rehearse_scenario::report::allocations::{ReportedAllocation, ReportedTaskEvent};
use serde_json::Value;

use crate::JobStandard;

use crate::instance::{Instance, InstanceTask};
use crate::{Diagnosis, Group, RunObservations, crashes, gaps};

/// Takes the failures that a substitute can explain out of the diagnoses. Returns what to report in their place: for
/// each such job its first failure as a doubt, what was seen, and the substitutes.
pub(crate) fn take_untested(
    seen: &RunObservations,
    diagnoses: &mut Vec<Diagnosis>,
) -> Vec<RunFinding> {
    let mut findings = Vec::new();
    for job in &seen.jobs {
        let is_own = |found: &Diagnosis| found.fails() && found.finding.is_about(&job.id);
        let Some(mut first) = diagnoses.iter().find(|found| is_own(found)).cloned() else {
            continue;
        };
        let suspects = suspects(seen, job);
        if suspects.is_empty() || first.is_regression {
            continue;
        }
        diagnoses.retain(|found| !is_own(found));
        first.finding.kind = RunFindingKind::Doubt;
        findings.push(first.finding);
        findings.extend(first.details);
        findings.extend(suspects);
    }
    findings
}

/// Describes the substitutes that may have kept a job from starting.
pub(crate) fn suspects(seen: &RunObservations, job: &ScenarioJob) -> Vec<RunFinding> {
    let substitutes = suspected_substitutes(seen, job).into_iter();
    substitutes
        .map(|substitute| {
            substitute
                .finding
                .about(RunFindingSubject::Job(job.id.clone()))
        })
        .collect()
}

pub(crate) fn suspected_substitutes(seen: &RunObservations, job: &ScenarioJob) -> Vec<Substitute> {
    if gaps::unplaced(seen).any(|found| found.finding.is_about(&job.id)) {
        return Vec::new();
    }
    let mut suspects = Vec::new();
    let mut missing = Vec::new();
    // A job that has worked loses another one whose new version does not run here.
    for other in missing_jobs(seen, job).filter(|other| other.has_next() && seen.were_running) {
        suspects.push(Substitute::missing_job(&other.id));
    }
    for group in seen.groups().iter().filter(|group| group.job.id == job.id) {
        for alloc in group
            .iter()
            .filter(|alloc| has_never_worked(seen, group, alloc))
        {
            let instance = Instance { seen, group, alloc };
            let substitutes = untried_substitutes(&instance);
            for task in instance.tasks() {
                let Some(own) = suspects_of_task(group.written(alloc), &task, &substitutes) else {
                    return Vec::new();
                };
                if let Some((.., fact)) = task
                    .seen
                    .missing_data()
                    .and_then(ReportedTaskEvent::missing)
                {
                    missing.push(Substitute::missing_data(&fact));
                }
                for substitute in own {
                    if suspects
                        .iter()
                        .all(|known| known.finding != substitute.finding)
                    {
                        suspects.push(substitute.clone());
                    }
                }
            }
        }
    }

    // Nomad has named what is missing, so the other substitutes would only be guesses.
    missing.sort_by(|a, b| a.finding.text.cmp(&b.finding.text));
    missing.dedup();
    if missing.is_empty() {
        suspects
    } else {
        missing
    }
}

/// Returns the substitutes of an instance, without those with which the programs of the old version have worked.
fn untried_substitutes(instance: &Instance<'_>) -> Vec<Substitute> {
    let Instance { seen, group, alloc } = instance;
    let job = group.job;
    // A short result shows only the first ones, so those that the run has seen lead.
    let mut substitutes = blocked_egress(instance);
    substitutes.extend(missing_jobs(seen, job).map(|other| Substitute::missing_job(&other.id)));
    substitutes.extend_from_slice(&group.version(alloc).lines.substitutes);
    if group.is_updated(alloc) && job.has_next() && job.first.stand_ins() <= job.last().stand_ins()
    {
        let tried = BTreeSet::from_iter(job.first.substitute_keys().chain(&job.worked_with));
        substitutes.retain(|substitute| substitute.keys.iter().any(|key| !tried.contains(key)));
    }
    substitutes
}

/// Returns what the closed network has kept an instance from reaching.
pub(crate) fn blocked_egress(instance: &Instance<'_>) -> Vec<Substitute> {
    let Instance { seen, alloc, .. } = instance;
    let shares_network = instance
        .tasks()
        .any(|task| runs_in_client_network(task.written))
        || alloc.has_event("Failed Artifact Download");
    let mut substitutes = Vec::new();
    for (network, name) in &seen.blocked {
        let is_of_client = shares_network && *network == alloc.node;
        // The driver names a container after its task and its allocation.
        if is_of_client || network.ends_with(&alloc.id) {
            substitutes.push(Substitute::closed_network(name.as_deref(), is_of_client));
        }
    }
    substitutes
}

/// Says what the closed network has kept the jobs of the scenario itself from reaching.
pub(crate) fn blocked_for_scenario(seen: &RunObservations) -> Option<String> {
    if !seen.jobs.is_empty() && seen.standard != JobStandard::OwnSteps {
        return None;
    }

    let of_this_run = seen.blocked.iter().filter(|(network, _)| {
        let mut allocations = seen.allocations.iter();
        allocations.any(|alloc| *network == alloc.node || network.ends_with(&alloc.id))
    });
    // A name says more than a refused connection.
    let (_, name) = of_this_run.max_by_key(|(_, name)| name.is_some())?;
    Some(match name {
        Some(name) => format!(
            "`{name}` did not resolve in the closed network: {} lets tasks reach it",
            UserOption::AllowHost.with_quoted(name)
        ),
        None => format!(
            "the closed network refused a task's connection to the outside: {} allows it",
            UserOption::AllowHost.with("HOST")
        ),
    })
}

/// Returns the jobs that it needs, and whose programs are gone. If two jobs need each other, neither excuses the other.
fn missing_jobs<'s>(
    seen: &'s RunObservations,
    job: &'s ScenarioJob,
) -> impl Iterator<Item = &'s ScenarioJob> {
    seen.jobs.iter().filter(|other| {
        let is_down = seen
            .dropped
            .get(&other.id)
            .is_some_and(|job| job.has_waited);
        let becomes_stand_in =
            seen.were_running && other.last().stand_ins() > other.first.stand_ins();
        job.needs.contains(&other.id)
            && !other.needs.contains(&job.id)
            && (is_down || becomes_stand_in)
    })
}

/// Returns `None` if the task has surely failed for another reason.
fn suspects_of_task<'s>(
    group: &Value,
    task: &InstanceTask<'_>,
    substitutes: &'s [Substitute],
) -> Option<Vec<&'s Substitute>> {
    let is_mistake_in_file = match task.stage() {
        TaskStage::Placed => !queries::syntax_errors(task.written, &task.spot).is_empty(),
        TaskStage::Prepared => unknown_port(group, task.written).is_some(),
        _ => false,
    };
    if is_mistake_in_file {
        return None;
    }

    let failure = failure_of(task);
    let mut own = Vec::from_iter(substitutes);
    own.retain(|substitute| substitute.can_explain(&task.spot.owner, failure));
    // A program may also fail because of what another task of its job has got.
    (failure == TaskFailure::At(TaskStage::Started) || !own.is_empty()).then_some(own)
}

fn failure_of(task: &InstanceTask<'_>) -> TaskFailure {
    let mut events = task.seen.events.iter();
    if events.any(ReportedTaskEvent::is_out_of_memory) {
        return TaskFailure::OutOfMemory;
    }

    let start_error = task.seen.start_error();
    let is_invalid = start_error.is_some_and(|event| event.kind == "Failed Validation");
    if is_invalid && !config_may_lack_values(task.written) {
        return TaskFailure::Schema;
    }

    // A download needs the network, as a program does.
    let has_failed_download =
        start_error.is_some_and(|event| event.kind == "Failed Artifact Download");
    let is_held_up_by_another = start_error.or(task.seen.missing_data()).is_none();
    let depends_on_data =
        config_depends_on_templates(task.written) || is_program_in_volume(task.written);
    match task.stage() {
        TaskStage::Prepared if !depends_on_data => TaskFailure::Config,
        _ if has_failed_download || is_held_up_by_another => TaskFailure::At(TaskStage::Started),
        stage => TaskFailure::At(stage),
    }
}

fn is_program_in_volume(task: &Value) -> bool {
    let config = &task["Config"];
    let programs = [
        &config["entrypoint"][0],
        &config["command"],
        &config["args"][0],
    ];
    let Some(program) = programs.into_iter().find_map(Value::as_str) else {
        return false;
    };

    let path = Path::new(text(config, "work_dir")).join(program);
    let mut mounts = list(config, "mount").iter();
    mounts.any(|mount| path.starts_with(text(mount, "target")))
}

/// Returns whether the `config` of a task uses a variable that Nomad does not set.
fn config_uses_variable(task: &Value) -> bool {
    const SET_BY_NOMAD: [&str; 4] = ["NOMAD_", "attr.", "meta.", "node."];
    let mut variables = texts(&task["Config"])
        .into_iter()
        .flat_map(|value| value.split("${").skip(1));
    variables.any(|name| !SET_BY_NOMAD.iter().any(|own| name.starts_with(own)))
}

/// Returns whether a template that is left out here, or a renderer, may give values to the `config` of a task.
fn config_may_lack_values(task: &Value) -> bool {
    let mut values = texts(&task["Config"]).into_iter();
    config_uses_variable(task) || values.any(|value| value.starts_with("[["))
}

/// Returns whether a template may be the program of a task, or set a variable that its `config` uses.
fn config_depends_on_templates(task: &Value) -> bool {
    let command = text(&task["Config"], "command");
    let uses_variable = config_uses_variable(task);
    list(task, "Templates").iter().any(|template| {
        let file_name = text(template, "DestPath").rsplit('/').next();
        template["Envvars"] == true && uses_variable || file_name == command.rsplit('/').next()
    })
}

/// Returns whether an instance has failed, and nothing shows that its group can work with its substitutes.
fn has_never_worked(seen: &RunObservations, group: &Group<'_>, alloc: &ReportedAllocation) -> bool {
    let is_updated = group.is_updated(alloc);
    if seen.struck_ms(alloc).is_some() {
        return false;
    }
    if !group.job.is_service() {
        return group.ready_times(seen.end_ms).next().is_none();
    }
    let is_first_start = !seen.were_running && !is_updated && seen.hits.is_empty();
    let answers_wrongly = seen
        .wrong_answers
        .iter()
        .any(|wrong| wrong.alloc == alloc.id);
    let is_next_version = is_updated && group.job.has_next();
    let has_no_ready_peer = group.iter().all(|other| {
        other.version != alloc.version || group.ready_ms(other, seen.end_ms).is_none()
    });
    (is_first_start || is_next_version)
        && (has_no_ready_peer || alloc.is_unhealthy || answers_wrongly)
        || crashes::has_ended_by_itself(alloc)
}

/// Returns why jobs of `app` that have not failed are not proven either.
pub(crate) fn unfinished(seen: &RunObservations, diagnoses: &[Diagnosis]) -> Vec<RunFinding> {
    let mut findings = Vec::new();
    for job in seen
        .jobs
        .iter()
        .filter(|_| seen.standard == JobStandard::JobFile)
    {
        let id = &job.id;
        let own = Vec::from_iter(seen.allocations.iter().filter(|alloc| alloc.job == *id));
        let has_failed = diagnoses
            .iter()
            .any(|found| found.fails() && found.finding.is_about(id));
        if !has_failed
            && !seen.were_running
            && !seen.has_failed_for(id)
            && let Some(why) = why_unproven(job, &own)
        {
            let finding = RunFindingKind::Unproven.with(why).of_job(id);
            findings.push(ConcernKind::Unfinished.of(id).with(finding));
        }
    }
    findings
}

fn why_unproven(job: &ScenarioJob, allocations: &[&ReportedAllocation]) -> Option<&'static str> {
    let is_running = |alloc: &&ReportedAllocation| alloc.status.is_active();
    if allocations.is_empty() {
        Some("it was only registered")
    } else if !job.is_service() && allocations.iter().any(is_running) {
        Some("it had not ended when the run did")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_empty_volume_can_lack_only_a_program_that_is_in_it() {
        for (mut config, expected) in [
            (json!({ "command": "/srv/app" }), true),
            (json!({ "command": "./app", "work_dir": "/srv" }), true),
            (json!({ "args": ["/srv/app"] }), true),
            (json!({ "command": "/srv2/app" }), false),
            (json!({ "command": "app", "args": ["/srv/data"] }), false),
        ] {
            config["mount"] = json!([{ "target": "/srv/" }]);
            let task = json!({ "Config": config });
            assert_eq!(is_program_in_volume(&task), expected, "{task}");
        }
    }
}
