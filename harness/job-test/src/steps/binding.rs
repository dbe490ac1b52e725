//! Binds what a script says about the sample service to the user's jobs.

use std::time::Duration;

use rehearse_job::ScenarioJob;
use rehearse_nomad::client;
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_nomad::spec::AgentName;
use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::probe::{Condition, OtherJob, OwnJobProbe};
use rehearse_scenario::step::{
    ApiCallStep, Expect, ForEach, InRegion, Measure, Parallel, PromoteWhenHealthy, Register, Start,
    StartLoad, Step, Submit, WatchRollout, When, all_steps,
};
use rehearse_scenario::workload::load::AllowedRequestLoss;
use rehearse_scenario::workload::{Workload, rollout};
use serde_json::json;

use super::{DEPLOYED_ANSWERS_WITHIN, Impact, JobSteps, at_once};
use crate::ScenarioJobs;

/// The job that built-in scenarios use as the service that must keep working.
pub(crate) const SAMPLE_JOB: &str = "whoami";
/// Its next version.
pub(super) const SAMPLE_JOB_V2: &str = "whoami-v2";
/// The sample job with Consul and with Vault. If one is submitted again, that is its next version.
const WITH_COMPANIONS: [&str; 2] = ["whoami-consul", "whoami-vault"];
/// The secret that the sample job with Vault reads.
const SAMPLE_SECRET: &str = "rehearse/whoami";
/// How long canaries may take to be healthy, besides the times in their file.
const CANARIES_WITHIN: Duration = Duration::from_secs(90);

/// Returns the first step that still refers to the sample job, whichever job has replaced it. Such a step depends on
/// its count, its versions or its answers.
pub(crate) fn first_step_for_sample_job(steps: &[Step]) -> Option<Step> {
    let with_deployments = json!({ "TaskGroups": [{ "Count": 1 }] });
    first_step_unfit_for(steps, ScenarioJob::new(with_deployments, None, &[], 1))
}

/// Returns the first step that still refers to the sample job after this service has replaced it.
pub(crate) fn first_step_unfit_for(steps: &[Step], mut job: ScenarioJob) -> Option<Step> {
    // The user's job may have the name of the sample job.
    "unrelated".clone_into(&mut job.id);
    for endpoint in &mut job.endpoints {
        endpoint.service.job.clone_from(&job.id);
    }
    let unrelated = ScenarioJobs {
        jobs: vec![job],
        ..ScenarioJobs::default()
    };
    let steps = Binding::new(&unrelated, AllowedRequestLoss::Any).steps(steps);
    all_steps(&steps)
        .find(|step| is_for_sample_job(step))
        .cloned()
}

fn is_for_sample_job(step: &Step) -> bool {
    step.jobs().iter().any(|job| job == SAMPLE_JOB)
        || matches!(step, Step::Secret(secret) if secret.path == SAMPLE_SECRET)
}

/// Returns whether a step submits this version of the sample job. A file of that name may contain another job.
pub(crate) fn submits(step: &Step, job: &str) -> bool {
    matches!(step, Step::Submit(Submit { name, refused: false, .. }) if name == job || job == SAMPLE_JOB && WITH_COMPANIONS.contains(&name.as_str()))
        && is_for_sample_job(step)
}

pub(super) fn is_sample_load(step: &Step) -> bool {
    match step {
        Step::Start(Start {
            workload: Workload::Load { job, .. },
        }) => job == SAMPLE_JOB,
        Step::Load(StartLoad { load }) => load.job == SAMPLE_JOB,
        _ => false,
    }
}

/// Replaces the steps of a script, in the order in which they run.
pub(super) struct Binding<'a> {
    pub(super) own: JobSteps<'a>,
    /// What a load may lose if its script calls it tolerant.
    tolerated: AllowedRequestLoss,
    is_submitted: bool,
    /// What the sample job would report as its version. After a failed deployment, that is not known.
    sample_version: Option<&'static str>,
}

impl<'a> Binding<'a> {
    pub(super) fn new(scenario_jobs: &'a ScenarioJobs, tolerated: AllowedRequestLoss) -> Self {
        Self {
            own: JobSteps::new(scenario_jobs),
            tolerated,
            is_submitted: false,
            sample_version: Some("1"),
        }
    }

    pub(super) fn steps(&mut self, all: &[Step]) -> Vec<Step> {
        if self.own.jobs.is_empty() {
            return all.to_vec();
        }
        let mut steps = Vec::new();
        for step in all {
            self.own.is_deployed &= !step.disturbs();
            steps.extend(self.step(step));
            if let Some(Condition::Deployment(deployment)) = step.awaited() {
                self.own.is_deployed = true;
                if deployment.job == SAMPLE_JOB && deployment.status == DeploymentStatus::Failed {
                    self.sample_version = None;
                }
            }
        }
        steps
    }

    fn step(&mut self, step: &Step) -> Vec<Step> {
        match step {
            Step::Secret(secret) if !self.is_submitted && secret.path == SAMPLE_SECRET => {
                Vec::new()
            }
            Step::Submit(submit) if submit.refused || !is_for_sample_job(step) => {
                vec![step.clone()]
            }
            Step::Submit(Submit { name, .. })
                if self.is_submitted && WITH_COMPANIONS.contains(&name.as_str()) =>
            {
                self.update()
            }
            Step::Submit(Submit { to: None, .. }) if submits(step, SAMPLE_JOB) => self.register(),
            Step::Submit(Submit { name, to: None, .. }) if name == SAMPLE_JOB_V2 => self.update(),
            // It only measures the old version.
            Step::Hold(_)
                if !self.own.is_updated
                    && self.own.jobs.iter().any(|job| job.old_version.is_some()) =>
            {
                Vec::new()
            }
            Step::Expect(expect) if expect.waits() => self.expect(&expect.that, expect),
            Step::Expect(expect) => self
                .conditions(&expect.that)
                .into_iter()
                .map(|that| Step::Expect(Expect::new(that, expect.when, expect.time)))
                .collect(),
            Step::Call(call)
                if call.save.is_empty()
                    && call.method == "GET"
                    && call.segments() == ["job", SAMPLE_JOB] =>
            {
                self.own
                    .jobs
                    .iter()
                    .map(|job| call_for(call, job))
                    .collect()
            }
            Step::Call(_) => vec![step.clone()],
            Step::Start(Start {
                workload:
                    Workload::Load {
                        job,
                        rate,
                        tolerant,
                        ..
                    },
            }) if job == SAMPLE_JOB => self.own.loads(
                *rate,
                AllowedRequestLoss::of(*tolerant).min(self.tolerated),
                None,
            ),
            Step::Load(StartLoad { load }) if load.job == SAMPLE_JOB => self.own.loads(
                load.rate,
                load.loss.min(self.tolerated),
                Some(&load.question),
            ),
            Step::Start(Start {
                workload: Workload::Rollout { job },
            }) if job == SAMPLE_JOB => self.rollout_watches(),
            Step::Measure(Measure {
                name,
                at_most,
                at_least,
            }) if self.own.measures.contains_key(name) => {
                self.own_measures(name, *at_most, *at_least)
            }
            other => vec![self.adapt(other.clone())],
        }
    }

    /// Returns the checks that replace one of the sample service's measurements.
    fn own_measures(&self, name: &str, at_most: Option<f64>, at_least: Option<f64>) -> Vec<Step> {
        self.own.measures[name]
            .iter()
            .map(|(name, own_limit)| {
                Step::Measure(Measure {
                    name: name.clone(),
                    at_most: at_most.map(|limit| own_limit.unwrap_or(limit)),
                    at_least,
                })
            })
            .collect()
    }

    fn register(&mut self) -> Vec<Step> {
        self.is_submitted = true;
        self.own.is_updated = false;
        self.sample_version = Some("1");
        self.own.register_services()
    }

    /// Registers the next versions. Canaries are promoted as an operator would do it.
    fn update(&mut self) -> Vec<Step> {
        self.own.is_updated = true;
        self.sample_version = Some("2");
        let mut steps: Vec<Step> = self.own.scenario_jobs.updated().map(update).collect();
        for job in self.own.scenario_jobs.updated() {
            if job.has_canaries_to_promote() {
                steps.push(Step::PromoteWhenHealthy(PromoteWhenHealthy {
                    job: job.id.clone(),
                    within: CANARIES_WITHIN + job.replacement_time + job.time_to_start(),
                }));
            }
        }
        steps
    }

    fn expect(&mut self, that: &Condition, expect: &Expect) -> Vec<Step> {
        let measured_as = expect.measured_as.as_deref();
        let mut time = expect.time;
        let is_of_jobs = that.job() == Some(SAMPLE_JOB);
        if matches!(that, Condition::Service(_)) {
            if self.own.is_deployed && expect.when == When::Eventually {
                time = DEPLOYED_ANSWERS_WITHIN;
            }
            time += self.own.grace_for_ports();
        }
        let waits_for_jobs = that.job().is_some() || matches!(that, Condition::Drained(_));
        let are_starting = !self.own.is_deployed || matches!(that, Condition::Deployment(_));
        let (mut steps, mut names) = (Vec::new(), Vec::new());
        for that in self.conditions(that) {
            let measured_as = measured_as.map(|name| match that.job() {
                Some(job) if is_of_jobs => self.own.measure_name(job, name),
                _ => name.to_owned(),
            });
            names.extend(measured_as.clone().map(|name| (name, None)));
            let mut time = time;
            if waits_for_jobs {
                time += self.own.extra_time(that.job(), are_starting);
            }
            steps.push(Step::Expect(Expect {
                measured_as,
                ..Expect::new(that, expect.when, time)
            }));
        }
        let Some(name) = measured_as else {
            return self.own.side_by_side(steps);
        };
        self.own.measures.insert(name.to_owned(), names);
        at_once(steps)
    }

    /// Returns the conditions that replace a condition for the sample job. One that cannot be asked of these jobs stays.
    fn conditions(&self, that: &Condition) -> Vec<Condition> {
        if !that.probe().jobs().contains(&SAMPLE_JOB) {
            return vec![that.clone()];
        }
        let is_for_all = !self.own.scenario_jobs.is_planned() || !self.own.is_disturbed;
        let jobs = self
            .own
            .jobs
            .iter()
            .filter(|job| is_for_all || self.own.scenario_jobs.is_aimed_at(job));
        let others = Vec::from_iter(jobs.map(|job| OtherJob {
            job,
            sample_version: self.sample_version,
            was_submitted_last: !self.own.is_updated || self.own.has_updated(job),
            has_deployment: job.has_deployment(self.own.has_updated(job)),
            complete: self.own.runs(job, false),
            running: self.survives(job, false),
            answering: self.survives(job, true),
        }));
        let replaced = that.probe().for_other_jobs(&others);
        replaced.unwrap_or_else(|| vec![that.clone()])
    }

    fn rollout_watches(&mut self) -> Vec<Step> {
        let updated = self.own.scenario_jobs.updated();
        let watched: Vec<&ScenarioJob> = updated.filter(|job| job.has_deployment(true)).collect();
        for name in [rollout::HEALTHY_LEAST, rollout::REPLACING_MOST] {
            #[expect(clippy::cast_precision_loss, reason = "a small number")]
            let limit = |job: &ScenarioJob| {
                (name == rollout::REPLACING_MOST).then(|| job.max_parallel() as f64)
            };
            let each = watched
                .iter()
                .map(|job| (self.own.measure_name(&job.id, name), limit(job)));
            self.own.measures.insert(name.to_owned(), each.collect());
        }
        let all = self.own.scenario_jobs.updated();
        all.map(|job| {
            Step::WatchRollout(WatchRollout {
                job: job.id.clone(),
                prefix: self.own.measure_name(&job.id, ""),
            })
        })
        .collect()
    }

    /// Adapts a step, and the steps inside it, to the nodes of the jobs and to the time that they need.
    fn adapt(&mut self, mut step: Step) -> Step {
        if let (Some(pick), Some(aim)) = (step.agents_mut(), self.own.scenario_jobs.aimed_at()) {
            match pick {
                AgentSelector::NodeRunning { job } if job == SAMPLE_JOB => {
                    match &self.own.scenario_jobs.node {
                        Some(node) => *pick = AgentSelector::Named(vec![AgentName(node.clone())]),
                        None => job.clone_from(&aim.id),
                    }
                }
                AgentSelector::ConsulBeside { job } if job == SAMPLE_JOB => job.clone_from(&aim.id),
                _ => {}
            }
        }
        match &mut step {
            Step::Drain(drain) => {
                drain.deadline = drain
                    .deadline
                    .map(|deadline| deadline + self.own.extra_time(None, true));
            }
            Step::ForEach(ForEach { steps, .. })
            | Step::Parallel(Parallel { steps })
            | Step::InRegion(InRegion { steps, .. }) => {
                *steps = self.steps(steps);
            }
            _ => {}
        }
        step
    }

    /// Like [`Self::runs`]. In `app`, a single instance may be away for as long as its client is.
    fn survives(&self, job: &ScenarioJob, answering: bool) -> OwnJobProbe {
        let mut that = self.own.runs(job, answering);
        if self.own.scenario_jobs.is_planned()
            && self.own.is_disturbed
            && self.own.impact == Impact::Clients
        {
            let expected = &mut that.expected;
            expected
                .counts
                .retain(|(group, _)| !job.is_single(group) || job.has_canary(group));
            if job
                .needs
                .iter()
                .any(|id| self.own.scenario_jobs.singles_on_node.contains(id))
            {
                expected.endpoints.clear();
            }
        }
        that
    }
}

/// Returns the step that begins the rollout of a job.
fn update(own: &ScenarioJob) -> Step {
    let mut job = own.last().job.clone();
    if own.next.is_none() {
        job["Meta"]["rehearse_rollout"] = json!("2");
    }
    Step::Register(Register {
        id: own.id.clone(),
        job,
    })
}

/// Returns the step that reads a job as `call` reads the sample job.
fn call_for(call: &ApiCallStep, job: &ScenarioJob) -> Step {
    let mut call = ApiCallStep {
        path: call.path.replacen(SAMPLE_JOB, &client::segment(&job.id), 1),
        ..call.clone()
    };
    for value in call.check.values_mut().filter(|value| *value == SAMPLE_JOB) {
        *value = json!(job.id);
    }
    Step::Call(call)
}
