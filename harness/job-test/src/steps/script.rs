//! Puts the user's jobs into a scenario, and adds what each test of them needs: batch jobs, requests and their check.

use std::time::Duration;

use rehearse_diagnosis::JobsAtStart;
use rehearse_job::ScenarioJob;
use rehearse_nomad::spec::Role;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::{CheckPhase, Heal, Hold, Start, Step, StopAll, all_steps};
use rehearse_scenario::workload::Workload;
use rehearse_scenario::workload::load::AllowedRequestLoss;

use super::binding::{Binding, SAMPLE_JOB, SAMPLE_JOB_V2, is_sample_load, submits};
use super::{Impact, RATE, STARTS_WITHIN};
use crate::ScenarioJobs;

/// The parts of a script, in their order.
struct Script<'s> {
    /// The steps up to the one that submits the sample service.
    submission: &'s [Step],
    /// Those before the first that disturbs it, or sends requests to it.
    setup: &'s [Step],
    action: &'s [Step],
    /// The last steps, which stop the workloads and check their measurements.
    judgement: &'s [Step],
}

impl<'s> Script<'s> {
    fn split(all: &'s [Step], submitted: usize) -> Self {
        let (submission, rest) = all.split_at(submitted + 1);
        let end = rest
            .iter()
            .rposition(|step| !matches!(step, Step::StopAll(_) | Step::Measure(_)));
        let (rest, judgement) = rest.split_at(end.map_or(0, |index| index + 1));
        let begin = rest
            .iter()
            .position(|step| all_steps(std::slice::from_ref(step)).any(is_action));
        let (setup, action) = rest.split_at(begin.unwrap_or(rest.len()));
        Self {
            submission,
            setup,
            action,
            judgement,
        }
    }
}

/// Returns the steps of a scenario with the user's jobs. The step at `submitted` submits the sample service.
pub(crate) fn steps(
    scenario_jobs: &ScenarioJobs,
    scenario: &Scenario,
    submitted: usize,
) -> Vec<Step> {
    let all = &scenario.steps[..];
    let script = Script::split(all, submitted);
    let loss = loss_by_faults(all);
    let needs_load = !all_steps(all).any(is_sample_load)
        && (loss > AllowedRequestLoss::Nothing || !scenario_jobs.requests.is_empty());
    let is_tested = scenario_jobs.has_tests() || scenario_jobs.is_planned();
    let mut binding = Binding::new(scenario_jobs, loss.max(AllowedRequestLoss::NoGap));
    binding.own.impact = impact(script.action);

    let mut steps = Vec::new();
    if scenario_jobs.at_start == JobsAtStart::Running {
        steps.extend(binding.own.all_answer(STARTS_WITHIN));
        steps.extend(
            script
                .setup
                .iter()
                .filter(|step| starts_workload(step))
                .cloned(),
        );
    } else {
        steps.extend(binding.steps(script.submission));
        steps.extend(binding.own.register_batch_jobs());
        steps.extend(binding.steps(script.setup));
        if needs_load || is_tested {
            steps.extend(binding.own.all_answer(STARTS_WITHIN));
        }
        steps.extend(binding.own.run_batch_jobs(false, Duration::ZERO));
    }
    steps.extend(binding.own.tests(CheckPhase::Before));

    let mut loads = Vec::new();
    if needs_load {
        loads = binding.own.loads(rate(scenario), loss, None);
    }
    let needs_stop = !loads.is_empty() && !script.judgement.contains(&Step::StopAll(StopAll));
    steps.extend(loads);

    binding.own.is_disturbed = true;
    steps.extend(binding.steps(script.action));
    if is_tested {
        steps.extend(missing_heals(all));
    }
    steps.extend(wait_for_templates(scenario_jobs));
    if is_tested {
        steps.extend(binding.own.all_answer(STARTS_WITHIN));
        steps.extend(binding.own.tests(CheckPhase::After));
    }
    if needs_stop {
        steps.push(Step::StopAll(StopAll));
    }
    steps.extend(binding.steps(script.judgement));
    steps
}

fn starts_workload(step: &Step) -> bool {
    matches!(step, Step::Start(_))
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

fn rate(scenario: &Scenario) -> u32 {
    let variable = scenario
        .variables
        .iter()
        .find(|variable| variable.name == "requests");
    let given =
        variable.and_then(|variable| u32::try_from(variable.value.as_ref()?.as_u64()?).ok());
    given.filter(|rate| *rate > 0).unwrap_or(RATE)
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
