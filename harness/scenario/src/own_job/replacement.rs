//! Replaces the sample service of a scenario by the jobs of the user.

use std::time::Duration;

use serde_json::json;

use super::{OwnJob, text_field};
use crate::nomad;
use crate::pick::Pick;
use crate::probe::Condition;
use crate::scenario::Scenario;
use crate::step::{Call, Step};
use crate::workload::{Workload, load};

/// The job that built-in scenarios use as the service that must keep working.
pub(super) const SAMPLE_JOB: &str = "whoami";
/// Its next version.
const SAMPLE_JOB_V2: &str = "whoami-v2";

/// Replaces the sample service of a scenario by these jobs.
///
/// # Errors
/// A description of the reason, if the scenario cannot be used with other jobs.
pub fn replace_sample_service(scenario: &Scenario, jobs: &[OwnJob]) -> Result<Scenario, String> {
    let name = &scenario.name;
    if !all_steps(&scenario.steps).any(|step| submits(step, SAMPLE_JOB)) {
        return Err(format!(
            "scenario `{name}` does not submit the sample service `builtin.whoami`, so it ignores your jobs"
        ));
    }
    if let Some(step) =
        first_step_for_sample_job(&replace_steps(&scenario.steps, &[unrelated_job()]))
    {
        return Err(format!(
            "scenario `{name}` has a step `{step}` that only works with its sample job, so it ignores your jobs"
        ));
    }
    let steps = replace_steps(&scenario.steps, jobs);
    Ok(Scenario {
        steps,
        ..scenario.clone()
    })
}

/// Returns a job whose name differs from the sample job's. Steps that still mention the sample job after this
/// job has replaced it depend on its count, its versions or its answers.
fn unrelated_job() -> OwnJob {
    OwnJob::new(json!({ "ID": "unrelated" }), None, &[], 1)
}

/// Returns the kind of the first step that mentions the sample job.
fn first_step_for_sample_job(steps: &[Step]) -> Option<String> {
    let innermost = all_steps(steps).filter(|step| step.inner().is_empty());
    let as_json = innermost.filter_map(|step| serde_json::to_value(step).ok());
    let mut for_sample_job = as_json.filter(|step| step.to_string().contains(SAMPLE_JOB));
    for_sample_job
        .next()
        .map(|step| text_field(&step, "step").to_owned())
}

fn all_steps(steps: &[Step]) -> Box<dyn Iterator<Item = &Step> + '_> {
    let inner = |step| std::iter::once(step).chain(all_steps(Step::inner(step)));
    Box::new(steps.iter().flat_map(inner))
}

fn submits(step: &Step, job: &str) -> bool {
    matches!(step, Step::Submit { name, .. } if name == job)
}

fn replace_steps(all: &[Step], jobs: &[OwnJob]) -> Vec<Step> {
    all.iter()
        .flat_map(|step| replacement_steps(step, jobs))
        .collect()
}

/// Returns the steps that replace a step.
fn replacement_steps(step: &Step, jobs: &[OwnJob]) -> Vec<Step> {
    let replacement_time: Duration = jobs.iter().map(|job| job.replacement_time).sum();
    match step {
        Step::Submit { name, to: None, .. } if name == SAMPLE_JOB || name == SAMPLE_JOB_V2 => {
            let register = |job: &OwnJob| Step::Register {
                id: job.id.clone(),
                job: if name == SAMPLE_JOB_V2 {
                    job.next.clone()
                } else {
                    job.job.clone()
                },
            };
            jobs.iter().map(register).collect()
        }
        Step::Expect {
            that,
            within,
            measured_as,
        } => {
            let each = replacement_conditions(that, jobs).into_iter().enumerate();
            each.map(|(at, that)| Step::Expect {
                within: match &that {
                    Condition::Drained { .. } => *within + replacement_time,
                    that if that.job().is_some() => *within + replacement_time,
                    _ => *within,
                },
                that,
                measured_as: measured_as.clone().filter(|_| at == 0),
            })
            .collect()
        }
        Step::Hold {
            that: Some(that),
            lasting,
        } => replacement_conditions(that, jobs)
            .into_iter()
            .map(|that| Step::Hold {
                that: Some(that),
                lasting: *lasting,
            })
            .collect(),
        Step::Call(call) => replacement_calls(call, jobs)
            .into_iter()
            .map(Step::Call)
            .collect(),
        Step::Never { that, lasting } => replacement_conditions(that, jobs)
            .into_iter()
            .map(|that| Step::Never {
                that,
                lasting: *lasting,
            })
            .collect(),
        Step::Start { workload } => replacement_workloads(workload, jobs)
            .into_iter()
            .map(|workload| Step::Start { workload })
            .collect(),
        Step::Measure {
            name,
            at_most,
            at_least,
        } => replacement_measures(name, (*at_most, *at_least), jobs),
        other => vec![adapt_step(other.clone(), jobs, replacement_time)],
    }
}

/// Returns the steps that replace a check of a measured number.
fn replacement_measures(
    name: &str,
    limits: (Option<f64>, Option<f64>),
    jobs: &[OwnJob],
) -> Vec<Step> {
    let measure = |name: String, at_most| Step::Measure {
        name,
        at_most,
        at_least: limits.1,
    };
    if load::provides_measure(name) {
        let services = jobs.iter().flat_map(|job| &job.services);
        return services
            .map(|service| measure(service.measure_name(name), limits.0))
            .collect();
    }
    let most = jobs.iter().map(|job| job.max_parallel).max().unwrap_or(1);
    #[expect(clippy::cast_precision_loss, reason = "a small number")]
    let most = limits.0.map(|_| most as f64);
    let at_most = if name == "replacing_most" {
        most
    } else {
        limits.0
    };
    vec![measure(name.to_owned(), at_most)]
}

/// Adapts a step, and the steps inside it, to the nodes of these jobs and to the time that they need.
fn adapt_step(mut step: Step, jobs: &[OwnJob], replacement_time: Duration) -> Step {
    if let Some(agents) = step.agents_mut() {
        *agents = adapt_pick(agents, jobs);
    }
    match &mut step {
        Step::Drain { deadline, .. } => {
            *deadline = deadline.map(|deadline| deadline + replacement_time);
        }
        Step::ForEach { steps, .. } | Step::Parallel { steps } | Step::InRegion { steps, .. } => {
            *steps = replace_steps(steps, jobs);
        }
        _ => {}
    }
    step
}

fn adapt_pick(on: &Pick, jobs: &[OwnJob]) -> Pick {
    match (on, jobs.first()) {
        (Pick::NodeRunning { job }, Some(first)) if job == SAMPLE_JOB => Pick::NodeRunning {
            job: first.id.clone(),
        },
        _ => on.clone(),
    }
}

/// Returns the conditions that replace a condition for the sample job.
fn replacement_conditions(that: &Condition, jobs: &[OwnJob]) -> Vec<Condition> {
    match that {
        _ if that.job() != Some(SAMPLE_JOB) => vec![that.clone()],
        Condition::Version { .. } => vec![that.clone()],
        Condition::SameAllocations { restarts, .. } => jobs
            .iter()
            .map(|job| Condition::SameAllocations {
                job: job.id.clone(),
                running: job.instances,
                restarts: *restarts,
            })
            .collect(),
        Condition::Deployment { status, .. } => jobs
            .iter()
            .filter(|job| job.has_deployments)
            .map(|job| Condition::Deployment {
                job: job.id.clone(),
                status: status.clone(),
            })
            .collect(),
        Condition::Service { .. } => jobs
            .iter()
            .map(|job| Condition::OwnServices {
                job: job.id.clone(),
                instances: job.instances,
                services: job.services.clone(),
            })
            .collect(),
        // Other conditions say nothing about the user's jobs. Expect as many instances as their files ask for.
        _ => jobs
            .iter()
            .map(|job| Condition::Allocations {
                job: job.id.clone(),
                running: job.instances,
                nodes: None,
                per_node: None,
            })
            .collect(),
    }
}

/// Returns the calls that replace a call that reads the sample job.
fn replacement_calls(call: &Call, jobs: &[OwnJob]) -> Vec<Call> {
    let path_end = call
        .path
        .strip_prefix("/v1/job/")
        .and_then(|path| path.strip_prefix(SAMPLE_JOB));
    let Some(path_end) =
        path_end.filter(|end| call.method == "GET" && (end.is_empty() || end.starts_with('?')))
    else {
        return vec![call.clone()];
    };
    let call_for = |job: &OwnJob| {
        let mut call = Call {
            path: format!("/v1/job/{}{path_end}", nomad::segment(&job.id)),
            ..call.clone()
        };
        for value in call.check.values_mut().filter(|value| *value == SAMPLE_JOB) {
            *value = json!(job.id);
        }
        call
    };
    jobs.iter().map(call_for).collect()
}

fn replacement_workloads(workload: &Workload, jobs: &[OwnJob]) -> Vec<Workload> {
    match workload {
        Workload::Load {
            job,
            rate,
            tolerant,
            ..
        } if job == SAMPLE_JOB => jobs
            .iter()
            .flat_map(|job| &job.services)
            .map(|service| Workload::Service {
                service: service.clone(),
                rate: *rate,
                tolerant: *tolerant,
            })
            .collect(),
        Workload::Rollout { job } if job == SAMPLE_JOB => jobs
            .iter()
            .filter(|job| job.has_deployments)
            .map(|job| Workload::Rollout {
                job: job.id.clone(),
            })
            .collect(),
        other => vec![other.clone()],
    }
}
