//! Checks whether a user's job runs, and whether its services answer.

use std::collections::BTreeMap;
use std::fmt;
use std::net::Ipv4Addr;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use rehearse_job::http_check::{HttpCheck, PortCheck};
use rehearse_job::{ExpectedAllocations, JobKind, ScenarioJob, ServiceEndpoint};
use rehearse_nomad::client::ApiError;
use rehearse_nomad::client::types::{
    AllocStub, ClientStatus, DeploymentStatus, EvalStatus, Evaluation, JobStatus,
};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use serde::Serialize;
use serde_json::Value;

use super::Probe;
use super::allocations::{NodeSpread, in_words};
use super::evidence::{Grounds, first_hand, of_scheduler};
use super::health::AllocationHealth;
use super::http::{HttpProbeFailure, TaskPort};
use super::service::{VersionedAllocation, place};
use crate::probe::look::{answer, done_if};
use crate::step::{StepContext, submitted};

/// How long a program of the user may take to answer.
pub(crate) const ANSWER_WITHIN: Duration = Duration::from_secs(10);

/// A job of the user runs as its file says. It replaces the checks of the sample job, and cannot be written in
/// scripts.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OwnJobProbe {
    pub job: String,
    /// What must run.
    pub expected: ExpectedAllocations,
    #[serde(flatten)]
    pub(crate) spread: NodeSpread,
    /// Whether each instance must have the version that was submitted last, even while a deployment runs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) needs_current_version: bool,
}

impl OwnJobProbe {
    pub fn new(job: String, expected: ExpectedAllocations) -> Self {
        Self {
            job,
            expected,
            spread: NodeSpread::default(),
            needs_current_version: false,
        }
    }
}

impl fmt::Display for OwnJobProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.expected.endpoints.is_empty() {
            "running"
        } else {
            "answering"
        };
        write!(f, "your job `{}` {state}{}", self.job, self.spread)
    }
}

#[async_trait]
impl Probe for OwnJobProbe {
    async fn look(
        &self,
        context: &StepContext<'_>,
        agents: &AgentDirectory,
    ) -> PollOutcome<String> {
        let outcome = look_at_job(agents, self).await;
        if !matches!(outcome, PollOutcome::Done(_)) {
            return outcome;
        }
        // After an automatic revert, the current version is not the one that was submitted.
        if self.needs_current_version
            && self.expected.has_deployments
            && let failure @ (PollOutcome::Never(_) | PollOutcome::Silent(_)) =
                submitted::look(context, agents, &self.job, &DeploymentStatus::Successful).await
        {
            return failure;
        }
        answer!(context.record_unplaced(agents).await);
        outcome
    }

    async fn evidence(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> Grounds {
        of_scheduler(agents, &self.job).await
    }

    fn job(&self) -> Option<&str> {
        Some(&self.job)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

/// All instances of a service of the user answer a request. It cannot be written in scripts.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct AnswersProbe {
    /// The service.
    pub endpoint: Box<ServiceEndpoint>,
    pub request: HttpCheck,
}

impl fmt::Display for AnswersProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "`{}` answering `{}`",
            self.endpoint.service.name, self.request
        )
    }
}

#[async_trait]
impl Probe for AnswersProbe {
    async fn look(&self, _: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<String> {
        let answers = answer!(ask_all(agents, &self.endpoint, &self.request).await);
        let mut refused = answers.iter();
        match refused.find_map(|(alloc, refusal)| Some((alloc, refusal.as_ref()?))) {
            Some((alloc, refusal)) => PollOutcome::NotYet(format!("`{}`: {refusal}", alloc.name)),
            None if answers.is_empty() => PollOutcome::NotYet("no instance is running".to_owned()),
            None => PollOutcome::Done(instances_that("answer", answers.len())),
        }
    }

    async fn evidence(&self, _: &StepContext<'_>, _: &AgentDirectory) -> Grounds {
        first_hand()
    }

    fn jobs(&self) -> Vec<&str> {
        vec![&self.endpoint.service.job]
    }
}

/// Checks that a job runs as its file says, as far as the clients without a fault allow it. The diagnosis judges
/// the instances that are missing.
async fn look_at_job(agents: &AgentDirectory, probe: &OwnJobProbe) -> PollOutcome<String> {
    let job = probe.job.as_str();
    let expected = &probe.expected;
    let answers = async {
        // These come first, so that the allocations show their consequences.
        let evaluations = agents.ask(|api| async move { api.job_evaluations(job).await });
        let evaluations = evaluations.await?;
        let version = agents.ask(|api| async move { api.job(job).await });
        let version = version.await?.version;
        let all = allocations(agents, job, expected.kind).await?;
        Ok::<_, ApiError>((evaluations, version, all))
    };
    let (evaluations, version, mut all) = answer!(answers.await);
    if expected.kind == JobKind::System {
        all.retain(|alloc| has_client(agents, alloc));
    }
    let running: Vec<&AllocStub> = all.iter().filter(|alloc| alloc.is_running()).collect();
    let is_busy = all
        .iter()
        .any(|alloc| alloc.client_status == ClientStatus::Pending && !alloc.is_told_to_stop());
    let needs_current_version = probe.needs_current_version || !expected.has_deployments;
    if needs_current_version && running.iter().any(|alloc| alloc.job_version < version) {
        return PollOutcome::NotYet(format!("not all instances have version {version} yet"));
    }
    if let (false, seen) = probe.spread.judge(&all) {
        return PollOutcome::NotYet(seen);
    }
    let most = expected.counts.iter().map(|(_, count)| *count).max();
    match expected.kind {
        _ if most == Some(0) => return done_if(running.is_empty(), in_words(&all)),
        JobKind::Service => {
            let has_faults = agents.left_out().clients().next().is_some();
            for (group, count) in &expected.counts {
                let found = running
                    .iter()
                    .filter(|alloc| alloc.task_group == *group)
                    .count();
                let is_blocked =
                    why_blocked(&evaluations).is_some_and(|why| why.contains_key(group));
                let cannot_grow = has_faults && !is_busy && is_blocked;
                match found {
                    _ if found == *count => {}
                    0 if cannot_grow => {
                        return PollOutcome::Never(format!(
                            "no remaining client can run `{job}.{group}`"
                        ));
                    }
                    _ if found < *count && cannot_grow => {}
                    _ => return PollOutcome::NotYet(in_words(&all)),
                }
            }
        }
        JobKind::System => {
            let is_unseen = evaluations
                .iter()
                .any(|evaluation| evaluation.status == EvalStatus::Pending);
            if is_unseen || is_busy || running.is_empty() {
                return PollOutcome::NotYet(in_words(&all));
            }
        }
        JobKind::Batch | JobKind::Periodic | JobKind::Parameterized | JobKind::Dispatched => {
            return done_if(has_run_enough(&all, is_busy, expected), in_words(&all));
        }
    }
    let is_new = running.iter().any(|alloc| age(alloc) < expected.grace);
    let mut endpoints = expected.endpoints.clone();
    endpoints.retain(|endpoint| is_new || !endpoint.is_optional);
    pass_checks(agents, &running, &endpoints).await
}

/// Returns whether a batch job has got as far as it must. With `is_busy`, one of its allocations is about to start.
fn has_run_enough(all: &[AllocStub], is_busy: bool, expected: &ExpectedAllocations) -> bool {
    let running = Vec::from_iter(all.iter().filter(|alloc| alloc.is_running()));
    let has_begun = all
        .iter()
        .any(|alloc| alloc.is_running() || alloc.client_status == ClientStatus::Complete);
    let is_over = !is_busy && running.is_empty();
    let has_had_time =
        expected.grace.is_zero() || running.iter().any(|alloc| age(alloc) >= expected.grace);
    has_begun && (is_over || !expected.must_end && has_had_time)
}

/// Returns the time since the last event of an allocation's tasks. The clock of its client may be ahead.
fn age(alloc: &AllocStub) -> Duration {
    let events = alloc.task_states.values().flat_map(|task| &task.events);
    let last = events.map(|event| event.time.unsigned_abs()).max();
    let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
    now.abs_diff(Duration::from_nanos(last.unwrap_or(0)))
}

/// From now on, the ports of a job that have no check and answer must keep doing so.
pub async fn require_open_ports(job: &mut ScenarioJob, agents: &AgentDirectory) {
    for endpoint in &mut job.endpoints {
        endpoint.is_optional = endpoint.is_optional && !is_open(agents, endpoint).await;
    }
}

/// Returns whether a service runs, and all its instances answer.
async fn is_open(agents: &AgentDirectory, endpoint: &ServiceEndpoint) -> bool {
    let instances = addresses(agents, endpoint).await.unwrap_or_default();
    for (_, at) in &instances {
        if ask(agents, *at, &endpoint.check).await.is_err() {
            return false;
        }
    }
    !instances.is_empty()
}

async fn ask(
    agents: &AgentDirectory,
    at: (Ipv4Addr, u16),
    what: &PortCheck,
) -> Result<String, HttpProbeFailure> {
    TaskPort::of(agents, at).ask(what, ANSWER_WITHIN).await
}

fn has_client(agents: &AgentDirectory, alloc: &AllocStub) -> bool {
    agents.get(&AgentName(alloc.node_name.clone())).is_some()
}

/// Returns the allocations of a job, or of the jobs that it has started.
async fn allocations(
    agents: &AgentDirectory,
    job: &str,
    kind: JobKind,
) -> Result<Vec<AllocStub>, ApiError> {
    if !kind.has_children() {
        return agents.job_allocations(job).await;
    }
    let prefix = &format!("{job}/");
    let mut all = Vec::new();
    for child in agents
        .ask(|api| async move { api.jobs_with_prefix(prefix).await })
        .await?
    {
        all.extend(agents.job_allocations(&child).await?);
    }
    Ok(all)
}

/// Returns whether Nomad will start nothing more of a job, or of the jobs that it has started.
pub async fn is_dead(agents: &AgentDirectory, job: &str, kind: JobKind) -> Result<bool, ApiError> {
    let mut ids = vec![job.to_owned()];
    if kind.has_children() {
        let prefix = &format!("{job}/");
        let children = agents.ask(|api| async move { api.jobs_with_prefix(prefix).await });
        ids = children.await?;
    }
    for id in &ids {
        let job = agents.ask(|api| async move { api.job(id).await });
        if job.await?.status != JobStatus::Dead {
            return Ok(false);
        }
    }
    Ok(!ids.is_empty())
}

/// Returns the groups of a job for which the scheduler waits for a node, each with the metrics of its last attempt.
pub(crate) fn why_blocked(evaluations: &[Evaluation]) -> Option<&BTreeMap<String, Value>> {
    let failed = evaluations
        .iter()
        .filter(|evaluation| !evaluation.failed_tg_allocs.is_empty());
    let last = failed.max_by_key(|evaluation| evaluation.modify_index)?;
    evaluations
        .iter()
        .any(|evaluation| evaluation.status == EvalStatus::Blocked)
        .then_some(&last.failed_tg_allocs)
}

async fn pass_checks(
    agents: &AgentDirectory,
    running: &[&AllocStub],
    endpoints: &[ServiceEndpoint],
) -> PollOutcome<String> {
    let checks = running.iter().flat_map(|alloc| {
        let own = endpoints
            .iter()
            .filter(|endpoint| endpoint.belongs_to(alloc));
        own.map(|endpoint| check(agents, alloc, endpoint))
    });
    let problems: Vec<String> = join_all(checks).await.into_iter().flatten().collect();
    match (problems.is_empty(), endpoints.is_empty()) {
        (true, true) => PollOutcome::Done(instances_that("run", running.len())),
        (true, false) => PollOutcome::Done(instances_that("answer", running.len())),
        (false, _) => PollOutcome::NotYet(problems.join("; ")),
    }
}

pub(super) fn instances_that(verb: &str, count: usize) -> String {
    if count == 1 {
        format!("1 instance {verb}s")
    } else {
        format!("{count} instances {verb}")
    }
}

/// Returns why a service of an instance does not count as healthy.
async fn check(
    agents: &AgentDirectory,
    alloc: &AllocStub,
    endpoint: &ServiceEndpoint,
) -> Option<String> {
    let (name, port) = (&alloc.name, &endpoint.check_port);
    let placed = match VersionedAllocation::read(agents, &alloc.id).await {
        Ok(placed) => placed,
        Err(error) => return Some(error.to_string()),
    };
    let at = placed.address(port).at?;
    if let AllocationHealth::Fails(why) | AllocationHealth::Unknown(why) = placed.health(alloc) {
        return Some(format!("`{name}` {why}"));
    }
    let answer = ask(agents, at, &endpoint.check).await;
    Some(format!("`{name}`, port `{port}`: {}", answer.err()?))
}

/// Sends a request to each running instance of a service.
pub async fn ask_all(
    agents: &AgentDirectory,
    endpoint: &ServiceEndpoint,
    request: &HttpCheck,
) -> Result<Vec<(AllocStub, Option<HttpProbeFailure>)>, ApiError> {
    let question = &PortCheck::Http(request.clone());
    let instances = addresses(agents, endpoint).await?.into_iter();
    let answers =
        instances.map(|(alloc, at)| async move { (alloc, ask(agents, at, question).await.err()) });
    Ok(join_all(answers).await)
}

/// Finds a running instance of a job, on the clients among `agents`, that accepts connections at this port.
pub async fn open_port(
    agents: &AgentDirectory,
    job: &str,
    label: &str,
) -> Result<PollOutcome<(Ipv4Addr, u16)>, ApiError> {
    let mut seen = "no instance with this port runs".to_owned();
    for alloc in agents.job_allocations(job).await? {
        if alloc.is_running()
            && has_client(agents, &alloc)
            && let Some(at) = place(agents, &alloc.id, label).await?.at
        {
            match ask(agents, at, &PortCheck::Open).await {
                Ok(_) => return Ok(PollOutcome::Done(at)),
                Err(refusal) => seen = format!("`{}`: {refusal}", alloc.name),
            }
        }
    }
    Ok(PollOutcome::NotYet(seen))
}

/// Returns the running instances of a service, on the clients among `agents`.
pub(crate) async fn addresses(
    agents: &AgentDirectory,
    endpoint: &ServiceEndpoint,
) -> Result<Vec<(AllocStub, (Ipv4Addr, u16))>, ApiError> {
    let mut found = Vec::new();
    for alloc in agents.job_allocations(&endpoint.service.job).await? {
        if alloc.is_running() && has_client(agents, &alloc) && endpoint.belongs_to(&alloc) {
            let at = place(agents, &alloc.id, &endpoint.service.port).await?.at;
            found.extend(at.map(|at| (alloc, at)));
        }
    }
    Ok(found)
}
