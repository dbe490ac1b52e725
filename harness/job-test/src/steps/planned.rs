//! The runs that start, stop or restart the user's jobs, or change their templates. Their steps follow from the jobs.

use std::time::Duration;

use rehearse_diagnosis::JobsAtStart;
use rehearse_job::{ScenarioJob, StoppedGroups};
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_scenario::probe::{Condition, DeploymentProbe};
use rehearse_scenario::step::{
    CheckPhase, Disturbance, Expect, Hold, Parallel, Step, StopAll, StopAllocations, When,
};
use rehearse_scenario::workload::load::AllowedRequestLoss;

use super::{DEPLOYED_ANSWERS_WITHIN, Impact, JobSteps, RATE, STARTS_WITHIN, at_once};
use crate::ScenarioJobs;

/// How long `app` lets a batch job run beside services. One that has not ended by then is not tested.
const MAY_RUN: Duration = Duration::from_secs(30);
/// How long a job without deployments is watched after its start.
const WATCHED: Duration = Duration::from_secs(5);

/// Returns the steps of `job-start`.
pub(crate) fn start(scenario_jobs: &ScenarioJobs) -> Vec<Step> {
    let mut own = JobSteps::new(scenario_jobs);
    let mut steps = own.deploy();
    if own.jobs.is_empty() {
        steps.extend(own.run_batch_jobs(true, Duration::ZERO));
    } else {
        let grace = if scenario_jobs.is_planned() {
            MAY_RUN
        } else {
            Duration::ZERO
        };
        steps.extend(own.run_batch_jobs(false, grace));
        if !scenario_jobs
            .jobs
            .iter()
            .all(|job| job.has_deployment(false))
        {
            steps.push(Step::Hold(Hold { lasting: WATCHED }));
            steps.extend(own.all_answer(STARTS_WITHIN));
        }
    }
    steps.extend(own.tests(CheckPhase::Before));
    steps
}

/// Returns the steps of `job-stop`; `None` if no job has such a group.
pub(crate) fn stop(scenario_jobs: &ScenarioJobs, which: StoppedGroups) -> Option<Vec<Step>> {
    disturb(scenario_jobs, Impact::Stop(which), |job| {
        let groups = job.groups_to_stop(which);
        (!groups.is_empty()).then(|| {
            Step::StopAllocations(StopAllocations {
                job: job.id.clone(),
                groups,
                within: time_to_recover(job),
            })
        })
    })
}

/// Returns the steps of `job-restart`; `None` if no group has a single instance.
pub(crate) fn restart(scenario_jobs: &ScenarioJobs) -> Option<Vec<Step>> {
    disturb(scenario_jobs, Impact::Tasks, |job| {
        let groups = Vec::from_iter(job.single_groups().map(str::to_owned));
        (!groups.is_empty()).then(|| {
            Step::Disturb(Disturbance {
                job: job.id.clone(),
                groups,
                templates: Vec::new(),
                within: time_to_recover(job),
            })
        })
    })
}

/// Returns the steps of `job-template`; `None` if no template can change.
pub(crate) fn change_templates(scenario_jobs: &ScenarioJobs) -> Option<Vec<Step>> {
    disturb(scenario_jobs, Impact::Tasks, |job| {
        (!job.template_changes.is_empty()).then(|| {
            Step::Disturb(Disturbance {
                job: job.id.clone(),
                groups: Vec::new(),
                templates: job.template_changes.clone(),
                within: time_to_recover(job),
            })
        })
    })
}

fn time_to_recover(job: &ScenarioJob) -> Duration {
    2 * STARTS_WITHIN + job.replacement_time
}

/// Returns a run in which all jobs that it is aimed at get their step at the same time, under requests.
fn disturb(
    scenario_jobs: &ScenarioJobs,
    impact: Impact,
    step_for: impl Fn(&ScenarioJob) -> Option<Step>,
) -> Option<Vec<Step>> {
    let aimed = scenario_jobs
        .services()
        .filter(|job| scenario_jobs.is_aimed_at(job));
    let disturbances = Vec::from_iter(aimed.filter_map(step_for));
    if disturbances.is_empty() {
        return None;
    }

    let mut own = JobSteps::new(scenario_jobs);
    own.impact = impact;
    let mut steps = Vec::new();
    if scenario_jobs.at_start == JobsAtStart::Running {
        steps.extend(own.all_answer(STARTS_WITHIN));
    } else {
        steps.extend(own.deploy());
        steps.extend(own.all_answer(STARTS_WITHIN));
        steps.extend(own.run_batch_jobs(false, Duration::ZERO));
    }
    steps.extend(own.tests(CheckPhase::Before));

    let loads = own.loads(RATE, AllowedRequestLoss::Nothing, None);
    let has_loads = !loads.is_empty();
    steps.extend(loads);
    steps.push(Step::Parallel(Parallel {
        steps: disturbances,
    }));

    steps.extend(own.all_answer(STARTS_WITHIN));
    steps.extend(own.tests(CheckPhase::After));
    if has_loads {
        steps.push(Step::StopAll(StopAll));
    }
    Some(steps)
}

impl JobSteps<'_> {
    /// Returns the steps that register all jobs, and wait until the services are deployed and answer.
    fn deploy(&mut self) -> Vec<Step> {
        let mut steps = self.register_services();
        steps.extend(self.register_batch_jobs());
        let deployments = self.jobs.iter().map(|job| self.wait_for_deployment(job));
        steps.extend(at_once(deployments.collect()));

        self.is_deployed = true;
        steps.extend(self.all_answer(DEPLOYED_ANSWERS_WITHIN + self.grace_for_ports()));
        steps
    }

    fn wait_for_deployment(&self, job: &ScenarioJob) -> Step {
        let mut that = Condition::Deployment(DeploymentProbe {
            job: job.id.clone(),
            status: DeploymentStatus::Successful,
        });
        let within = that.probe().patience() + self.extra_time(Some(&job.id), true);
        if !job.has_deployment(false) {
            that = Condition::OwnJob(self.runs(job, false));
        }
        Step::Expect(Expect {
            measured_as: Some(self.measure_name(&job.id, "deploy_ms")),
            ..Expect::new(that, When::Eventually, within)
        })
    }
}
