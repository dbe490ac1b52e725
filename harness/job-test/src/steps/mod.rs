//! Builds the steps of a run with the user's jobs.
//!
//! `planned` has the runs that need no script. `script` puts the jobs into a scenario, with the help of `binding`.

pub(crate) mod binding;
mod loads;
pub(crate) mod planned;
pub(crate) mod script;

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_job::{JobKind, ScenarioJob, ServiceEndpoint, StoppedGroups, as_word};
use rehearse_scenario::probe::{AnswersProbe, Condition, OwnJobProbe};
use rehearse_scenario::step::{
    Check, CheckPhase, Dispatch, Expect, Launch, Parallel, Register, Step, When,
};

use crate::ScenarioJobs;

/// How long a proxy may take to learn of its instances. Traefik asks Nomad every 15 s.
const ANSWERS_WITHIN: Duration = Duration::from_secs(30);
/// How long a job may take to start, besides the times in its file.
const STARTS_WITHIN: Duration = Duration::from_secs(60);
/// How long batch jobs may take, if there are no others.
const ENDS_WITHIN: Duration = Duration::from_mins(10);
/// Requests per second, in scenarios that send none themselves, unless the variable `requests` is set.
const RATE: u32 = 20;
/// How long a job may take to answer after its deployment, which has waited for its instances already.
const DEPLOYED_ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// How long a program may take to open a port that has no check. The user's own test may need the port.
const GRACE: Duration = Duration::from_secs(15);
const GRACE_WITH_CHECK: Duration = Duration::from_secs(60);

/// What a scenario does to the instances of jobs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Impact {
    None,
    Rollout,
    /// It stops one allocation of these groups.
    Stop(StoppedGroups),
    /// It restarts or signals their tasks.
    Tasks,
    /// It drains their clients, or injects faults there.
    Clients,
}

/// Builds steps for the user's jobs. They must be asked for in the order in which they run.
struct JobSteps<'a> {
    scenario_jobs: &'a ScenarioJobs,
    /// The jobs that run all the time.
    jobs: Vec<&'a ScenarioJob>,
    impact: Impact,
    /// Whether the steps that only start the jobs are over.
    is_disturbed: bool,
    /// Whether the next version has been submitted.
    is_updated: bool,
    /// Whether the last thing that happened to the jobs was the end of a deployment.
    is_deployed: bool,
    /// The measurements that replace each one of a script, some with a highest value of their own.
    measures: BTreeMap<String, Vec<(String, Option<f64>)>>,
}

impl<'a> JobSteps<'a> {
    fn new(scenario_jobs: &'a ScenarioJobs) -> Self {
        Self {
            scenario_jobs,
            jobs: scenario_jobs.services().collect(),
            impact: Impact::None,
            is_disturbed: false,
            is_updated: false,
            is_deployed: false,
            measures: BTreeMap::new(),
        }
    }

    fn register_services(&self) -> Vec<Step> {
        self.jobs.iter().map(|job| register(job)).collect()
    }

    fn register_batch_jobs(&self) -> Vec<Step> {
        let jobs = self
            .scenario_jobs
            .jobs
            .iter()
            .filter(|job| !job.is_service());
        jobs.map(register).collect()
    }

    fn run_batch_jobs(&self, must_end: bool, grace: Duration) -> Vec<Step> {
        let (mut steps, mut waits) = (Vec::new(), Vec::new());
        let within = if must_end { ENDS_WITHIN } else { STARTS_WITHIN };
        for own in &self.scenario_jobs.jobs {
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
        steps.extend(self.side_by_side(waits));
        steps
    }

    /// If each job is judged by itself, none has to wait until the wait for another one is over.
    fn side_by_side(&self, waits: Vec<Step>) -> Vec<Step> {
        if self.scenario_jobs.judges_each() {
            at_once(waits)
        } else {
            waits
        }
    }

    /// Returns the steps that wait for an answer to each request, and then run the user's check.
    fn tests(&self, phase: CheckPhase) -> impl Iterator<Item = Step> {
        let answers = self.scenario_jobs.requests().map(|(endpoint, request)| {
            let (endpoint, request) = (Box::new(self.current(endpoint)), request.clone());
            expect(
                Condition::Answers(AnswersProbe { endpoint, request }),
                ANSWERS_WITHIN,
            )
        });
        let check = self.scenario_jobs.check.iter();
        answers.chain(check.map(move |command| Step::Check(Check::in_phase(command, phase))))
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

    /// Returns the steps that wait until all jobs run and pass their checks.
    fn all_answer(&self, within: Duration) -> Vec<Step> {
        let mut waits = Vec::new();
        for job in &self.jobs {
            let extra = self.extra_time(Some(&job.id), !self.is_deployed);
            waits.push(expect(
                Condition::OwnJob(self.runs(job, true)),
                within + extra,
            ));
        }
        self.side_by_side(waits)
    }

    /// Returns a service as it is after the steps so far.
    fn current(&self, endpoint: &ServiceEndpoint) -> ServiceEndpoint {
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

    /// Returns the time for the ports without a check, if there are any.
    fn grace_for_ports(&self) -> Duration {
        if self.scenario_jobs.endpoints().any(|to| to.is_optional) {
            self.grace()
        } else {
            Duration::ZERO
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
}

/// Returns the step that registers the first version of a job.
fn register(own: &ScenarioJob) -> Step {
    Step::Register(Register {
        id: own.id.clone(),
        job: own.first.job.clone(),
    })
}

/// The user has not said how long a job may take, so no time here is a claim.
fn expect(that: Condition, patience: Duration) -> Step {
    Step::Expect(Expect::new(that, When::Eventually, patience))
}

/// Lets waits begin at the same moment, so that their times can be compared.
fn at_once(waits: Vec<Step>) -> Vec<Step> {
    if waits.len() > 1 {
        return vec![Step::Parallel(Parallel { steps: waits })];
    }
    waits
}
