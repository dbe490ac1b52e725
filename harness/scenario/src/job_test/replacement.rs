//! Replaces the sample service of a scenario by the jobs of the user.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_job::http_check::PortCheck;
use rehearse_job::json::{count, field_texts};
use rehearse_job::{ScenarioJob, ServiceEndpoint, StoppedGroups};
use rehearse_nomad::client;
use rehearse_nomad::client::types::DeploymentStatus;
use serde_json::json;

use super::additions::{expect, side_by_side};
use super::as_word;
use crate::job_test::ScenarioJobs;
use crate::pick::AgentSelector;
use crate::probe::{Condition, OtherJob, OwnJobProbe};
use crate::step::{
    ApiCallStep, Expect, ForEach, InRegion, Measure, Parallel, PromoteWhenHealthy, Start,
    StartLoad, Step, Submit, WatchRollout, When, all_steps,
};
use crate::workload::load::{self, AllowedRequestLoss, HttpLoad};
use crate::workload::{Workload, rollout};

/// The job that built-in scenarios use as the service that must keep working.
pub(super) const SAMPLE_JOB: &str = "whoami";
/// Its next version.
pub(super) const SAMPLE_JOB_V2: &str = "whoami-v2";
/// The sample job with Consul and with Vault. If one is submitted again, that is its next version.
const WITH_COMPANIONS: [&str; 2] = ["whoami-consul", "whoami-vault"];
/// The secret that the sample job with Vault reads.
const SAMPLE_SECRET: &str = "rehearse/whoami";
/// How long canaries may take to be healthy, besides the times in their file.
const CANARIES_WITHIN: Duration = Duration::from_secs(90);
/// How long a job may take to answer after its deployment, which has waited for its instances already.
const DEPLOYED_ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// Returns the first step that still refers to the sample job, whichever job has replaced it. Such a step depends on
/// its count, its versions or its answers.
pub(super) fn first_step_for_sample_job(steps: &[Step]) -> Option<Step> {
    let with_deployments = json!({ "TaskGroups": [{ "Count": 1 }] });
    first_step_unfit_for(steps, ScenarioJob::new(with_deployments, None, &[], 1))
}

/// Returns the first step that still refers to the sample job after this service has replaced it.
pub(super) fn first_step_unfit_for(steps: &[Step], mut job: ScenarioJob) -> Option<Step> {
    // The user's job may have the name of the sample job.
    "unrelated".clone_into(&mut job.id);
    for endpoint in &mut job.endpoints {
        endpoint.service.job.clone_from(&job.id);
    }
    let unrelated = ScenarioJobs {
        jobs: vec![job],
        ..ScenarioJobs::default()
    };
    let steps = Replacement::new(&unrelated, AllowedRequestLoss::Any).steps(steps);
    all_steps(&steps)
        .find(|step| is_for_sample_job(step))
        .cloned()
}

fn is_for_sample_job(step: &Step) -> bool {
    step.jobs().iter().any(|job| job == SAMPLE_JOB)
        || matches!(step, Step::Secret(secret) if secret.path == SAMPLE_SECRET)
}

/// Returns whether a step submits this version of the sample job. A file of that name may contain another job.
pub(super) fn submits(step: &Step, job: &str) -> bool {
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

/// How long a program may take to open a port that has no check. The user's own test may need the port.
const GRACE: Duration = Duration::from_secs(15);
const GRACE_WITH_CHECK: Duration = Duration::from_secs(60);
/// The fewest requests per second that each instance gets while one is stopped. Otherwise none might reach that one.
const RATE_FOR_STOP: usize = 5;

/// What a scenario does to the instances of jobs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Impact {
    None,
    Rollout,
    /// It stops one allocation of some groups.
    Stop,
    /// It restarts or signals their tasks.
    Tasks,
    /// It drains their clients, or injects faults there.
    Clients,
}

/// Replaces steps, in the order in which they run.
pub(super) struct Replacement<'a> {
    scenario_jobs: &'a ScenarioJobs,
    /// The jobs that run all the time.
    jobs: Vec<&'a ScenarioJob>,
    /// What a load may lose if its script calls it tolerant.
    tolerated: AllowedRequestLoss,
    pub(super) impact: Impact,
    /// Whether the steps that only start the jobs are over.
    pub(super) is_disturbed: bool,
    is_submitted: bool,
    /// Whether the next version has been submitted.
    is_updated: bool,
    /// What the sample job would report as its version. After a failed deployment, that is not known.
    sample_version: Option<&'static str>,
    /// Whether the last thing that happened to the jobs was the end of a deployment.
    is_deployed: bool,
    /// The measurements that replace each one of the script, some with a highest value of their own.
    measures: BTreeMap<String, Vec<(String, Option<f64>)>>,
}

impl<'a> Replacement<'a> {
    pub(super) fn new(scenario_jobs: &'a ScenarioJobs, tolerated: AllowedRequestLoss) -> Self {
        Self {
            scenario_jobs,
            jobs: scenario_jobs.services().collect(),
            tolerated,
            impact: Impact::None,
            is_disturbed: false,
            is_submitted: false,
            is_updated: false,
            sample_version: Some("1"),
            is_deployed: false,
            measures: BTreeMap::new(),
        }
    }

    pub(super) fn steps(&mut self, all: &[Step]) -> Vec<Step> {
        if self.jobs.is_empty() {
            return all.to_vec();
        }
        let mut steps = Vec::new();
        for step in all {
            self.is_deployed &= !step.disturbs();
            steps.extend(self.step(step));
            if let Some(Condition::Deployment(deployment)) = step.awaited() {
                self.is_deployed = true;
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
                if !self.is_updated && self.jobs.iter().any(|job| job.old_version.is_some()) =>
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
                self.jobs.iter().map(|job| call_for(call, job)).collect()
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
            }) if job == SAMPLE_JOB => self.loads(
                *rate,
                AllowedRequestLoss::of(*tolerant).min(self.tolerated),
                None,
            ),
            Step::Load(StartLoad { load }) if load.job == SAMPLE_JOB => self.loads(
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
            }) if self.measures.contains_key(name) => self.own_measures(name, *at_most, *at_least),
            other => vec![self.adapt(other.clone())],
        }
    }

    /// Returns the checks that replace one of the sample service's measurements.
    fn own_measures(&self, name: &str, at_most: Option<f64>, at_least: Option<f64>) -> Vec<Step> {
        self.measures[name]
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
        (self.is_submitted, self.is_updated) = (true, false);
        self.sample_version = Some("1");
        self.jobs.iter().map(|job| super::register(job)).collect()
    }

    /// Returns how much longer than the sample service the jobs may take. With `are_starting`, that is as long as Nomad
    /// itself waits for new instances. If each job is judged by itself, only the `awaited` one and those that it needs count.
    fn extra_time(&self, awaited: Option<&str>, are_starting: bool) -> Duration {
        let (mut to_start, mut to_replace) = (Duration::ZERO, Duration::ZERO);
        let own = self
            .jobs
            .iter()
            .find(|job| self.scenario_jobs.judges_each() && Some(job.id.as_str()) == awaited);
        for job in &self.jobs {
            if own.is_some_and(|own| own.id != job.id && !own.needs.contains(&job.id)) {
                continue;
            }
            if are_starting || !job.has_deployment(self.has_updated(job)) {
                to_start = to_start.max(job.time_to_start());
            }
            to_replace += job.replacement_time;
        }
        to_start + to_replace
    }

    /// Returns the name of a measurement of a job. It begins with the job's name if there are several.
    fn measure_name(&self, job: &str, name: &str) -> String {
        match self.jobs.len() {
            1 => name.to_owned(),
            _ => format!("{}_{name}", as_word(job)),
        }
    }

    /// Registers the next versions. Canaries are promoted as an operator would do it.
    fn update(&mut self) -> Vec<Step> {
        self.is_updated = true;
        self.sample_version = Some("2");
        let mut steps: Vec<Step> = self.scenario_jobs.updated().map(super::update).collect();
        for job in self.scenario_jobs.updated() {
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
        let has_optional = self
            .scenario_jobs
            .endpoints()
            .any(|endpoint| endpoint.is_optional);
        if matches!(that, Condition::Service(_)) {
            if self.is_deployed && expect.when == When::Eventually {
                time = DEPLOYED_ANSWERS_WITHIN;
            }
            if has_optional {
                time += self.grace();
            }
        }
        let waits_for_jobs = that.job().is_some() || matches!(that, Condition::Drained(_));
        let are_starting = !self.is_deployed || matches!(that, Condition::Deployment(_));
        let (mut steps, mut names) = (Vec::new(), Vec::new());
        for that in self.conditions(that) {
            let measured_as = measured_as.map(|name| match that.job() {
                Some(job) if is_of_jobs => self.measure_name(job, name),
                _ => name.to_owned(),
            });
            names.extend(measured_as.clone().map(|name| (name, None)));
            let mut time = time;
            if waits_for_jobs {
                time += self.extra_time(that.job(), are_starting);
            }
            steps.push(Step::Expect(Expect {
                measured_as,
                ..Expect::new(that, expect.when, time)
            }));
        }
        let Some(name) = measured_as else {
            return side_by_side(self.scenario_jobs, steps);
        };
        self.measures.insert(name.to_owned(), names);
        match steps.len() {
            0 | 1 => steps,
            // So that all times begin at the same moment.
            _ => vec![Step::Parallel(Parallel { steps })],
        }
    }

    /// Returns the steps that wait until all jobs run and pass their checks.
    pub(super) fn all_answer(&self, within: Duration) -> Vec<Step> {
        let mut waits = Vec::new();
        for job in &self.jobs {
            let extra = self.extra_time(Some(&job.id), !self.is_deployed);
            waits.push(expect(
                Condition::OwnJob(self.runs(job, true)),
                within + extra,
            ));
        }
        side_by_side(self.scenario_jobs, waits)
    }

    /// Returns a service as it is after the steps so far.
    pub(super) fn current(&self, endpoint: &ServiceEndpoint) -> ServiceEndpoint {
        match self.scenario_jobs.next_of(endpoint) {
            Some(next) if self.is_updated => next,
            _ => endpoint.clone(),
        }
    }

    fn has_updated(&self, job: &ScenarioJob) -> bool {
        self.is_updated && self.updates(job)
    }

    fn updates(&self, job: &ScenarioJob) -> bool {
        self.scenario_jobs.updated().any(|other| other.id == job.id)
    }

    fn grace(&self) -> Duration {
        if self.scenario_jobs.check.is_some() {
            GRACE_WITH_CHECK
        } else {
            GRACE
        }
    }

    fn runs(&self, job: &ScenarioJob, answering: bool) -> OwnJobProbe {
        let mut expected = job.expected(self.has_updated(job), answering);
        expected.grace = self.grace();
        for endpoint in &mut expected.endpoints {
            endpoint.is_optional &= self
                .scenario_jobs
                .requests()
                .all(|(to, _)| to.service != endpoint.service);
        }
        OwnJobProbe::new(job.id.clone(), expected)
    }

    /// Like [`Self::runs`]. In `app`, a single instance may be away for as long as its client is.
    fn survives(&self, job: &ScenarioJob, answering: bool) -> OwnJobProbe {
        let mut that = self.runs(job, answering);
        if self.scenario_jobs.mode.is_app() && self.is_disturbed && self.impact == Impact::Clients {
            let expected = &mut that.expected;
            expected
                .counts
                .retain(|(group, _)| !job.is_single(group) || job.has_canary(group));
            if job
                .needs
                .iter()
                .any(|id| self.scenario_jobs.singles_on_node.contains(id))
            {
                expected.endpoints.clear();
            }
        }
        that
    }

    /// Returns whether the scenario may take away the only instance of a group.
    fn pauses(&self, job: &ScenarioJob, group: &str) -> bool {
        match self.impact {
            Impact::None => false,
            Impact::Rollout => {
                let is_scaled_to_zero = count(job.last().group(group)) == 0;
                self.updates(job)
                    && (is_scaled_to_zero || job.runs_alone(group) && !job.has_canary(group))
            }
            Impact::Stop => match self.scenario_jobs.stopped_groups {
                StoppedGroups::Redundant => self.stops_alone(job).iter().any(|own| own == group),
                StoppedGroups::All | StoppedGroups::Single => !self.stops_alone(job).is_empty(),
            },
            Impact::Tasks => self.scenario_jobs.is_aimed_at(job),
            Impact::Clients => job.is_single(group),
        }
    }

    /// Returns the groups of a job whose only instance the scenario stops.
    fn stops_alone(&self, job: &ScenarioJob) -> Vec<String> {
        if self.impact != Impact::Stop || !self.scenario_jobs.is_aimed_at(job) {
            return Vec::new();
        }
        let mut groups = job.groups_to_stop(self.scenario_jobs.stopped_groups);
        groups.retain(|group| job.runs_alone(group));
        groups
    }

    /// In a deployment, a canary takes over from such an instance. So it must answer for as long as it gets requests.
    fn stops_alone_despite_canary(&self, to: &ServiceEndpoint) -> bool {
        self.jobs.iter().any(|job| {
            job.id == to.service.job
                && job.has_canary(&to.group)
                && self.stops_alone(job) == [to.group.as_str()]
        })
    }

    fn rate_for(&self, to: &ServiceEndpoint, rate: u32) -> u32 {
        match self.jobs.iter().find(|job| job.id == to.service.job) {
            Some(job) if self.impact == Impact::Stop => {
                let least = RATE_FOR_STOP.saturating_mul(count(job.last().group(&to.group)));
                rate.max(u32::try_from(least).unwrap_or(rate))
            }
            _ => rate,
        }
    }

    /// Returns whether lost requests to a service are only measured. The user's requests may go through a proxy.
    fn may_pause(&self, to: &ServiceEndpoint, is_check: bool) -> bool {
        let scenario_jobs = self.scenario_jobs;
        let Some(own) = self.jobs.iter().find(|job| job.id == to.service.job) else {
            return false;
        };
        if !scenario_jobs.mode.is_app() {
            return is_check && self.pauses(own, &to.group);
        }
        let mut needed = self.jobs.iter().filter(|job| {
            if is_check {
                return own.needs.contains(&job.id);
            }
            job.id == own.id
                || scenario_jobs.is_aimed_at(job)
                || self.jobs.iter().any(|other| other.needs.contains(&job.id))
        });
        is_check && self.pauses(own, &to.group)
            || needed.any(|job| match self.impact {
                Impact::Clients if scenario_jobs.node.is_some() => {
                    scenario_jobs.singles_on_node.contains(&job.id)
                }
                Impact::Clients => {
                    scenario_jobs.is_aimed_at(job) && job.single_groups().next().is_some()
                }
                Impact::Tasks => scenario_jobs.is_aimed_at(job),
                Impact::None | Impact::Rollout | Impact::Stop => {
                    let mut groups = field_texts(&job.first.job, "TaskGroups", "Name");
                    groups.any(|group| self.pauses(job, group))
                }
            })
    }

    /// Returns the services whose health checks are asked. In `app`, one stands for all single instances of its job.
    fn checked_endpoints(&self) -> Vec<&'a ServiceEndpoint> {
        let mut endpoints = Vec::new();
        for job in self
            .jobs
            .iter()
            .filter(|job| self.scenario_jobs.watches(job))
        {
            let (single, others): (Vec<_>, Vec<_>) = job.endpoints.iter().partition(|to| {
                self.scenario_jobs.mode.is_app()
                    && job.is_single(&to.group)
                    && !job.has_canary(&to.group)
            });
            endpoints.extend(others);
            endpoints.extend(single.into_iter().min_by_key(|to| to.is_optional));
        }
        endpoints
    }

    /// Returns the conditions that replace a condition for the sample job. One that cannot be asked of these jobs stays.
    fn conditions(&self, that: &Condition) -> Vec<Condition> {
        if !that.probe().jobs().contains(&SAMPLE_JOB) {
            return vec![that.clone()];
        }
        let is_for_all = !self.scenario_jobs.mode.is_app() || !self.is_disturbed;
        let jobs = self
            .jobs
            .iter()
            .filter(|job| is_for_all || self.scenario_jobs.is_aimed_at(job));
        let others = Vec::from_iter(jobs.map(|job| OtherJob {
            job,
            sample_version: self.sample_version,
            was_submitted_last: !self.is_updated || self.has_updated(job),
            has_deployment: job.has_deployment(self.has_updated(job)),
            complete: self.runs(job, false),
            running: self.survives(job, false),
            answering: self.survives(job, true),
        }));
        let replaced = that.probe().for_other_jobs(&others);
        replaced.unwrap_or_else(|| vec![that.clone()])
    }

    /// Returns the steps that start the user's requests. Without any, these ask what the script asks, or else the
    /// health checks.
    pub(super) fn loads(
        &mut self,
        rate: u32,
        loss: AllowedRequestLoss,
        of_script: Option<&PortCheck>,
    ) -> Vec<Step> {
        let scenario_jobs = self.scenario_jobs;
        let given = scenario_jobs.requests();
        let mut asked: Vec<(&ServiceEndpoint, Option<PortCheck>)> = given
            .map(|(to, request)| (to, Some(PortCheck::Http(request.clone()))))
            .collect();
        if let (true, Some(question), Some(job)) =
            (asked.is_empty(), of_script, scenario_jobs.aimed_at())
        {
            asked.extend(job.endpoints.first().map(|to| (to, Some(question.clone()))));
        }
        if asked.is_empty() {
            asked.extend(self.checked_endpoints().into_iter().map(|to| (to, None)));
        }
        let mut unlimited = Vec::new();
        let mut labels: Vec<String> = Vec::new();
        let mut steps = Vec::new();
        for (endpoint, question) in asked {
            let own = endpoint.service.measure_name("");
            let numbered = (2..).map(|number| format!("{own}{number}_"));
            let mut free = std::iter::once(own.clone()).chain(numbered);
            let label = free
                .find(|label| !labels.contains(label))
                .unwrap_or_default();
            labels.push(label.clone());
            let may_lack_instance = self.stops_alone_despite_canary(endpoint);
            let may_pause = !may_lack_instance && self.may_pause(endpoint, question.is_none());
            let loss = if may_pause {
                AllowedRequestLoss::Any
            } else {
                loss
            };
            let rate = self.rate_for(endpoint, rate);
            // A port that is not asked has no measurements. If it is asked, its load sets the limit.
            if may_pause || endpoint.is_optional && question.is_none() {
                unlimited.push(format!("{label}requests_lost"));
            }
            let load = |to: &ServiceEndpoint| {
                HttpLoad::of_user(to, question.clone(), label.clone(), rate, loss)
            };
            let mut first = load(&self.current(endpoint));
            first.may_lack_instance = may_lack_instance;
            first.next = scenario_jobs
                .next_of(endpoint)
                .map(|to| Box::new(load(&to)));
            steps.push(Step::Load(StartLoad {
                load: Box::new(first),
            }));
        }
        for name in load::measure_names() {
            let each = labels.iter().map(|label| (format!("{label}{name}"), None));
            let each = each.filter(|(name, _)| !unlimited.contains(name));
            self.measures.insert(name.to_owned(), each.collect());
        }
        steps
    }

    fn rollout_watches(&mut self) -> Vec<Step> {
        let updated = self.scenario_jobs.updated();
        let watched: Vec<&ScenarioJob> = updated.filter(|job| job.has_deployment(true)).collect();
        for name in [rollout::HEALTHY_LEAST, rollout::REPLACING_MOST] {
            #[expect(clippy::cast_precision_loss, reason = "a small number")]
            let limit = |job: &ScenarioJob| {
                (name == rollout::REPLACING_MOST).then(|| job.max_parallel() as f64)
            };
            let each = watched
                .iter()
                .map(|job| (self.measure_name(&job.id, name), limit(job)));
            self.measures.insert(name.to_owned(), each.collect());
        }
        let all = self.scenario_jobs.updated();
        all.map(|job| {
            Step::WatchRollout(WatchRollout {
                job: job.id.clone(),
                prefix: self.measure_name(&job.id, ""),
            })
        })
        .collect()
    }

    /// Adapts a step, and the steps inside it, to the nodes of the jobs and to the time that they need.
    fn adapt(&mut self, mut step: Step) -> Step {
        if let (Some(pick), Some(aim)) = (step.agents_mut(), self.scenario_jobs.aimed_at()) {
            match pick {
                AgentSelector::NodeRunning { job } if job == SAMPLE_JOB => {
                    match &self.scenario_jobs.node {
                        Some(node) => {
                            *pick = AgentSelector::Named(vec![rehearse_nomad::spec::AgentName(
                                node.clone(),
                            )])
                        }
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
                    .map(|deadline| deadline + self.extra_time(None, true));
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
