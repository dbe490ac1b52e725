//! Adds to a scenario what every test of an application needs: its batch jobs, requests, and the user's own check.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_job::ScenarioJob;
use rehearse_nomad::spec::Role;

use super::JobKind;
use super::replacement::{Impact, Replacement, SAMPLE_JOB, SAMPLE_JOB_V2, is_sample_load, submits};
use crate::fault::Fault;
use crate::job_test::{JobsAtStart, ScenarioJobs};
use crate::pick::AgentSelector;
use crate::probe::{AnswersProbe, Condition, OwnJobProbe};
use crate::scenario::{JOB_RESTART, JOB_START, JOB_STOP, JOB_TEMPLATE, Scenario};
use crate::step::{
    Check, CheckPhase, Dispatch, Disturbance, Expect, Heal, Hold, Launch, Parallel, Start, Step,
    StopAll, StopAllocations, When, all_steps,
};
use crate::workload::Workload;
use crate::workload::load::AllowedRequestLoss;

/// How long a proxy may take to learn of its instances. Traefik asks Nomad every 15 s.
const ANSWERS_WITHIN: Duration = Duration::from_secs(30);
/// How long a job may take to start, besides the times in its file.
const STARTS_WITHIN: Duration = Duration::from_secs(60);
/// How long batch jobs may take, if there are no others.
const ENDS_WITHIN: Duration = Duration::from_mins(10);
/// How long `app` lets a batch job run beside services. One that has not ended by then is not tested.
const MAY_RUN: Duration = Duration::from_secs(30);
/// How long a job without deployments is watched after its start.
const WATCHED: Duration = Duration::from_secs(5);
/// Requests per second, in scenarios that send none themselves, unless the variable `requests` is set.
const RATE: u32 = 20;

fn starts_workload(step: &Step) -> bool {
    matches!(step, Step::Start(_))
}

/// Returns the steps of a scenario for an application. The step at `submitted` submits the sample service.
pub(super) fn steps(
    scenario_jobs: &ScenarioJobs,
    scenario: &Scenario,
    submitted: usize,
) -> Vec<Step> {
    let all = &scenario.steps[..];

    let (before, rest) = all.split_at(submitted + 1);
    let end = rest
        .iter()
        .rposition(|step| !matches!(step, Step::StopAll(_) | Step::Measure(_)));
    let (rest, judgement) = rest.split_at(end.map_or(0, |index| index + 1));
    let begin = rest
        .iter()
        .position(|step| all_steps(std::slice::from_ref(step)).any(is_action));
    let (setup, action) = rest.split_at(begin.unwrap_or(rest.len()));

    let loss = loss_by_faults(all);
    let mut replacement = Replacement::new(scenario_jobs, loss.max(AllowedRequestLoss::NoGap));
    let disturbances = disturbances(scenario_jobs, scenario);
    replacement.impact = match &disturbances {
        Some(_) if scenario.name == JOB_STOP => Impact::Stop,
        Some(_) => Impact::Tasks,
        None => impact(action),
    };
    let is_running = scenario_jobs.at_start == JobsAtStart::Running;
    let mut steps = Vec::new();
    if !is_running {
        steps.extend(replacement.steps(before));
        steps.extend(register_batch_jobs(scenario_jobs));
        steps.extend(replacement.steps(setup));
    }
    // A scenario of the user may have this name, too.
    if scenario.name == JOB_START && action.is_empty() && judgement.is_empty() {
        return start_only(scenario_jobs, &replacement, steps);
    }
    let needs_load = !all_steps(all).any(is_sample_load)
        && (loss > AllowedRequestLoss::Nothing
            || disturbances.is_some()
            || !scenario_jobs.requests.is_empty());
    let is_tested =
        scenario_jobs.has_tests() || scenario_jobs.mode.is_app() || disturbances.is_some();
    if needs_load || is_tested || is_running {
        steps.extend(replacement.all_answer(STARTS_WITHIN));
    }
    if is_running {
        steps.extend(setup.iter().filter(|step| starts_workload(step)).cloned());
    } else {
        steps.extend(run_batch_jobs(scenario_jobs, false, Duration::ZERO));
    }
    steps.extend(tests(scenario_jobs, &replacement, CheckPhase::Before));
    let loads = if needs_load {
        replacement.loads(rate(scenario), loss, None)
    } else {
        Vec::new()
    };
    let needs_stop = !loads.is_empty() && !judgement.contains(&Step::StopAll(StopAll));
    steps.extend(loads);
    replacement.is_disturbed = true;
    steps.extend(replacement.steps(action));
    steps.extend(disturbances.map(|steps| Step::Parallel(Parallel { steps })));
    steps.extend(missing_heals(all).filter(|_| is_tested));
    if !matches!(replacement.impact, Impact::Stop | Impact::Tasks) {
        steps.extend(wait_for_templates(scenario_jobs));
    }
    if is_tested {
        steps.extend(replacement.all_answer(STARTS_WITHIN));
        steps.extend(tests(scenario_jobs, &replacement, CheckPhase::After));
    }
    if needs_stop {
        steps.push(Step::StopAll(StopAll));
    }
    steps.extend(replacement.steps(judgement));
    steps
}

fn wait_for_templates(scenario_jobs: &ScenarioJobs) -> Option<Step> {
    let watched = scenario_jobs
        .services()
        .filter(|job| scenario_jobs.watches(job));
    let lasting = watched.filter_map(ScenarioJob::template_delay).max()?;
    Some(Step::Hold(Hold { lasting }))
}

fn impact(action: &[Step]) -> Impact {
    if loss_by_faults(action) > AllowedRequestLoss::Nothing {
        Impact::Clients
    } else if all_steps(action)
        .any(|step| submits(step, SAMPLE_JOB_V2) || submits(step, SAMPLE_JOB))
    {
        Impact::Rollout
    } else {
        Impact::None
    }
}

/// Returns the steps of the scenarios whose scripts only start the jobs. One of the user may have their names.
pub(super) fn disturbances(scenario_jobs: &ScenarioJobs, scenario: &Scenario) -> Option<Vec<Step>> {
    let only_starts = scenario.steps.iter().all(|step| {
        let waits_for_job = step.awaited().is_some_and(|that| that.job().is_some());
        waits_for_job || submits(step, SAMPLE_JOB)
    });
    if !only_starts || ![JOB_STOP, JOB_RESTART, JOB_TEMPLATE].contains(&scenario.name.as_str()) {
        return None;
    }
    let mut steps = Vec::new();
    for job in scenario_jobs
        .services()
        .filter(|job| scenario_jobs.is_aimed_at(job))
    {
        let (groups, templates) = match scenario.name.as_str() {
            JOB_STOP => (job.groups_to_stop(scenario_jobs.stopped_groups), Vec::new()),
            JOB_RESTART => (job.single_groups().map(str::to_owned).collect(), Vec::new()),
            _ => (Vec::new(), job.template_changes.clone()),
        };
        if groups.is_empty() && templates.is_empty() {
            continue;
        }

        let within = 2 * STARTS_WITHIN + job.replacement_time;
        let job = job.id.clone();
        steps.push(match scenario.name.as_str() {
            JOB_STOP => Step::StopAllocations(StopAllocations {
                job,
                groups,
                within,
            }),
            _ => Step::Disturb(Disturbance {
                job,
                groups,
                templates,
                within,
            }),
        });
    }
    Some(steps)
}

fn is_action(step: &Step) -> bool {
    matches!(
        step,
        Step::Start(Start {
            workload: Workload::Rollout { .. }
        })
    ) || step.disturbs()
        || is_sample_load(step)
        || submits(step, SAMPLE_JOB_V2)
}

/// Completes the scenario that has no fault.
fn start_only(
    scenario_jobs: &ScenarioJobs,
    replacement: &Replacement<'_>,
    mut steps: Vec<Step>,
) -> Vec<Step> {
    let has_services = scenario_jobs.services().next().is_some();
    if !has_services {
        steps = register_batch_jobs(scenario_jobs);
    }
    let grace = if scenario_jobs.mode.is_app() && has_services {
        MAY_RUN
    } else {
        Duration::ZERO
    };
    steps.extend(run_batch_jobs(scenario_jobs, !has_services, grace));
    if has_services
        && !scenario_jobs
            .jobs
            .iter()
            .all(|job| job.has_deployment(false))
    {
        steps.push(Step::Hold(Hold { lasting: WATCHED }));
        steps.extend(replacement.all_answer(STARTS_WITHIN));
    }
    steps.extend(tests(scenario_jobs, replacement, CheckPhase::Before));
    steps
}

fn register_batch_jobs(scenario_jobs: &ScenarioJobs) -> Vec<Step> {
    let jobs = scenario_jobs.jobs.iter().filter(|job| !job.is_service());
    jobs.map(super::register).collect()
}

fn run_batch_jobs(scenario_jobs: &ScenarioJobs, must_end: bool, grace: Duration) -> Vec<Step> {
    let (mut steps, mut waits) = (Vec::new(), Vec::new());
    let within = if must_end { ENDS_WITHIN } else { STARTS_WITHIN };
    for own in &scenario_jobs.jobs {
        let job = own.id.clone();
        match own.kind {
            JobKind::Periodic => steps.push(Step::Launch(Launch {
                job: job.clone(),
                optional: false,
            })),
            JobKind::Dispatched => steps.push(Step::Dispatch(Dispatch {
                job: job.clone(),
                meta: BTreeMap::new(),
                payload: None,
                times: 1,
                paced: false,
            })),
            JobKind::Batch => {}
            _ => continue,
        }
        let mut expected = own.expected(false, false);
        (expected.must_end, expected.grace) = (must_end, grace);
        waits.push(expect(
            Condition::OwnJob(OwnJobProbe::new(job, expected)),
            within + grace,
        ));
    }
    steps.extend(side_by_side(scenario_jobs, waits));
    steps
}

/// If each job is judged by itself, none has to wait until the wait for another one is over.
pub(super) fn side_by_side(scenario_jobs: &ScenarioJobs, waits: Vec<Step>) -> Vec<Step> {
    if scenario_jobs.judges_each() && waits.len() > 1 {
        return vec![Step::Parallel(Parallel { steps: waits })];
    }
    waits
}

fn rate(scenario: &Scenario) -> u32 {
    let variable = scenario
        .variables
        .iter()
        .find(|variable| variable.name == "requests");
    let given =
        variable.and_then(|variable| u32::try_from(variable.value.as_ref()?.as_u64()?).ok());
    given.filter(|rate| *rate > 0).unwrap_or(RATE)
}

/// The user has not said how long a job may take, so no time here is a claim.
pub(super) fn expect(that: Condition, patience: Duration) -> Step {
    Step::Expect(Expect::new(that, When::Eventually, patience))
}

/// Returns the steps that wait for an answer to each request, and then run the user's check.
fn tests(
    scenario_jobs: &ScenarioJobs,
    replacement: &Replacement<'_>,
    phase: CheckPhase,
) -> impl Iterator<Item = Step> {
    let answers = scenario_jobs.requests().map(|(endpoint, request)| {
        let (endpoint, request) = (Box::new(replacement.current(endpoint)), request.clone());
        expect(
            Condition::Answers(AnswersProbe { endpoint, request }),
            ANSWERS_WITHIN,
        )
    });
    let check = scenario_jobs.check.iter();
    answers.chain(check.map(move |command| Step::Check(Check::in_phase(command, phase))))
}

/// Returns how many requests even a well-made job loses by the faults of these steps.
fn loss_by_faults(steps: &[Step]) -> AllowedRequestLoss {
    all_steps(steps)
        .map(loss_by_step)
        .max()
        .unwrap_or(AllowedRequestLoss::Nothing)
}

fn loss_by_step(step: &Step) -> AllowedRequestLoss {
    let is_one_by_one = matches!(step, Step::ForEach(_));
    if !all_steps(std::slice::from_ref(step)).any(Step::disturbs) {
        return AllowedRequestLoss::Nothing;
    }
    match step.agents() {
        Some(AgentSelector::All(Role::Client) | AgentSelector::Everyone) if !is_one_by_one => {
            AllowedRequestLoss::Any
        }
        Some(pick) if pick.may_choose(Role::Client) || pick.job().is_some() => {
            AllowedRequestLoss::NoGap
        }
        _ => AllowedRequestLoss::Nothing,
    }
}

/// Returns a step for each kind of fault that these steps leave active, the newest first.
fn missing_heals(steps: &[Step]) -> impl Iterator<Item = Step> {
    let mut active: Vec<Fault> = Vec::new();
    for step in all_steps(steps) {
        let (fault, is_active) = match step {
            Step::Drain(_) => (Fault::Drain, true),
            Step::Inject(inject) => (inject.fault, true),
            Step::Heal(heal) => (heal.fault, false),
            _ => continue,
        };
        active.retain(|other| *other != fault);
        if is_active {
            active.push(fault);
        }
    }
    active
        .into_iter()
        .rev()
        .map(|fault| Step::Heal(Heal { fault, of: None }))
}
