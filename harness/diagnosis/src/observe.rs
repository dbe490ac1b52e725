//! Collects what a run has seen of the user's jobs. Judging it needs no cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_job::http_check::PortCheck;
use rehearse_job::{ScenarioJob, ServiceEndpoint};
use rehearse_nomad::client::Query;
use rehearse_nomad::client::types::{Deployment, Evaluation};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::timeline::{Timeline, TimelineEventKind, millis};
use rehearse_scenario::fault::Fault;
use rehearse_scenario::probe::http::{HttpProbeFailure, TaskPort};
use rehearse_scenario::probe::own_services::ask_all;
use rehearse_scenario::probe::{Condition, HttpCheck, service};
use rehearse_scenario::report::allocations::{ReportedAllocation, hide_secrets};
use rehearse_scenario::step::{CheckPhase, DroppedJob, Step, StepContext, UnplacedGroup};
use rehearse_scenario::workload::ServiceLoadResult;
use serde::{Deserialize, Serialize};

use crate::{JobStandard, WatchedJobs};

use crate::inspect::{ANSWER_WITHIN, Inspection, inspect};

/// Stops that begin within this time of each other count as one event.
const TOGETHER: Duration = Duration::from_millis(500);

/// What a run has seen of the user's jobs.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct RunObservations {
    pub(crate) jobs: Vec<ScenarioJob>,
    pub(crate) allocations: Vec<ReportedAllocation>,
    pub(crate) hits: Vec<Hit>,
    pub(crate) sent: Vec<ServiceLoadResult>,
    pub(crate) deployments: Vec<Deployment>,
    /// Those of the jobs for which the failed step has waited.
    pub(crate) evaluations: Vec<Evaluation>,
    /// The groups that have lacked instances during a fault.
    #[serde(default)]
    pub(crate) unplaced: Vec<UnplacedGroup>,
    pub(crate) wrong_answers: Vec<WrongAnswer>,
    /// By the ID of the allocation.
    #[serde(default)]
    pub(crate) inspections: BTreeMap<String, Inspection>,
    /// The paths of the Nomad variables.
    #[serde(default)]
    pub(crate) variables: Vec<String>,
    /// Whether the step that has failed was waiting for the jobs.
    #[serde(default)]
    pub(crate) has_waited: bool,
    pub(crate) end_ms: f64,
    /// [`TOGETHER`] on this machine's clock.
    pub(crate) together_ms: f64,
    /// Whether a step has failed.
    pub(crate) has_failed: bool,
    /// Whether that was the user's check after the fault.
    pub(crate) has_failed_check: bool,
    /// The jobs that have failed while the others went on.
    #[serde(default)]
    pub(crate) dropped: BTreeMap<String, DroppedJob>,
    /// What was wrong with some of them before the run, or why they cannot be tested.
    #[serde(default)]
    pub(crate) mistakes: Vec<rehearse_nomad::finding::RunFinding>,
    #[serde(default, rename = "mode")]
    pub(crate) standard: JobStandard,
    /// Whether an earlier run has started the jobs.
    #[serde(default)]
    pub(crate) were_running: bool,
    /// By the ID of the allocation.
    #[serde(default)]
    pub(crate) unsaved: BTreeMap<String, Option<crate::data::Unsaved>>,
    /// See [`Target::blocked_egress`](rehearse_nomad::target::Target::blocked_egress).
    #[serde(default)]
    pub(crate) blocked: Vec<(String, Option<String>)>,
}

/// A fault on an agent.
#[derive(Serialize, Deserialize)]
pub(crate) struct Hit {
    pub(crate) node: String,
    pub(crate) at_ms: f64,
    /// Whether Nomad moves the tasks away in good order, or leaves them alone.
    pub(crate) is_planned: bool,
}

/// An instance that still answers one of the user's requests wrongly after a failed run.
#[derive(Serialize, Deserialize)]
pub(crate) struct WrongAnswer {
    pub(crate) to: ServiceEndpoint,
    pub(crate) alloc: String,
    pub(crate) request: HttpCheck,
    pub(crate) refusal: HttpProbeFailure,
    pub(crate) passes_check: bool,
}

/// Adds what can be seen at the end of a run. `failed` is the step that has ended it. What no server answers is left out.
pub(crate) async fn complete(
    context: &StepContext<'_>,
    watched: Option<&WatchedJobs>,
    failed: Option<&Step>,
    seen: &mut RunObservations,
) {
    seen.has_waited =
        failed.is_some_and(|step| has_waited(context.failed_in_loop().as_ref().unwrap_or(step)));
    seen.end_ms = millis(context.recorder.elapsed());
    seen.together_ms = millis(context.target.engine().time_scale.exact(TOGETHER));
    seen.has_failed = failed.is_some();
    seen.dropped = context.dropped_jobs();
    seen.has_failed_check =
        matches!(failed, Some(Step::Check(check)) if check.phase == Some(CheckPhase::After));

    if let Some(watched) = watched {
        Box::pin(look_at_jobs(context, watched, failed, seen)).await;
    } else if failed.is_some() {
        seen.blocked = context.target.blocked_egress().await;
    }
    // Now, because a finding may quote only the start of a line.
    hide_secrets(context.recorder.secrets(), &mut seen.allocations);
}

async fn look_at_jobs(
    context: &StepContext<'_>,
    watched: &WatchedJobs,
    failed: Option<&Step>,
    seen: &mut RunObservations,
) {
    seen.hits = hits(&context.recorder.timeline());
    seen.sent = context.losses.take();
    seen.unplaced = context.unplaced_groups();
    let agents = &context.agents;
    for job in &watched.jobs {
        let deployments = agents.ask(|api| async move { api.job_deployments(&job.id).await });
        seen.deployments
            .extend(deployments.await.unwrap_or_default());
    }
    // After a fault, the other jobs may run with fewer instances.
    let only = failed
        .and_then(awaited_job)
        .filter(|_| !seen.hits.is_empty());
    let has_breach = seen.sent.iter().any(|sent| sent.breach.is_some());
    let has_failed = seen.has_failed || !seen.dropped.is_empty() || has_breach;
    if !seen.dropped.is_empty() || seen.has_waited && seen.evaluations.is_empty() {
        seen.read_evaluations(context, only).await;
    }
    if has_failed {
        for (to, request) in &watched.requests {
            seen.wrong_answers
                .extend(wrong_answer(agents, watched, to, request).await);
        }
    }
    seen.inspect_instances(context, watched).await;
    if has_failed {
        seen.read_outputs(context).await;
    }
    let has_crashed = seen.allocations.iter().any(ReportedAllocation::has_crashed);
    let starts_old_version =
        !seen.were_running && seen.jobs.iter().any(|job| job.old_version.is_some());
    if has_failed || has_crashed || starts_old_version {
        seen.blocked = context.target.blocked_egress().await;
    }
}

impl RunObservations {
    /// Returns whether a job was left out, because this cluster cannot test it.
    pub(crate) fn is_untestable(&self, job: &str) -> bool {
        let mut own = self
            .mistakes
            .iter()
            .filter(|finding| finding.is_about(job))
            .peekable();
        own.peek().is_some()
            && own.all(|finding| finding.kind == rehearse_nomad::finding::RunFindingKind::Doubt)
    }

    /// Returns whether only the steps of such jobs have failed.
    pub(crate) fn lacks_only_untestable_jobs(&self) -> bool {
        !self.has_failed
            && !self.dropped.is_empty()
            && self.dropped.keys().all(|job| self.is_untestable(job))
    }

    pub(crate) fn has_failed_for(&self, job: &str) -> bool {
        self.has_failed || self.dropped.contains_key(job)
    }

    pub(crate) fn has_waited_for(&self, job: &str) -> bool {
        self.has_waited || self.dropped.get(job).is_some_and(|job| job.has_waited)
    }

    /// Returns whether a group need not run while its client has a fault.
    pub(crate) fn may_be_away(&self, job: &ScenarioJob, group: &str) -> bool {
        self.standard == JobStandard::JobFile
            && !self.hits.is_empty()
            && job.is_single(group)
            && !job.has_canary(group)
    }
    pub(crate) async fn read_evaluations(&mut self, context: &StepContext<'_>, only: Option<&str>) {
        self.evaluations.clear();
        for job in &self.jobs {
            if only.is_none_or(|id| id == job.id) {
                let evaluations = context
                    .agents
                    .ask(|api| async move { api.job_evaluations(&job.id).await });
                self.evaluations
                    .extend(evaluations.await.unwrap_or_default());
            }
        }
    }

    /// Inspects one instance of each group that is in trouble, or that has a port without a check.
    async fn inspect_instances(&mut self, context: &StepContext<'_>, watched: &WatchedJobs) {
        let mut inspections = Vec::new();
        for group in self.groups() {
            let is_suspect = self.has_waited_for(&group.job.id) || !self.wrong_answers.is_empty();
            let is_unchecked = |to: &ServiceEndpoint| to.is_optional && to.group == group.name;
            if !is_suspect && !group.job.endpoints.iter().any(is_unchecked) {
                continue;
            }
            let wrong = group.iter().find(|alloc| {
                self.wrong_answers
                    .iter()
                    .any(|answer| answer.alloc == alloc.id)
            });
            let newest = group
                .running_at(self.end_ms)
                .max_by_key(|alloc| alloc.version);
            let Some(alloc) = wrong.or(group.troubled(self)).or(newest) else {
                continue;
            };
            let is_alive = alloc.stop_ms.is_none() && group.runs_main_tasks(alloc);
            if is_alive || !self.inspections.contains_key(&alloc.id) {
                let is_settled = is_suspect
                    && is_alive
                    && self.hits.is_empty()
                    && group.ready_ms(alloc, self.end_ms).is_some();
                let inspection = inspect(context, watched, alloc, group.written(alloc)).await;
                let is_unhealthy = is_settled && inspection.first_refused().is_some();
                inspections.push((alloc.id.clone(), is_unhealthy, inspection));
            }
        }
        for (id, is_unhealthy, inspection) in inspections {
            if let Some(alloc) = self.allocations.iter_mut().find(|alloc| alloc.id == id) {
                alloc.is_unhealthy |= is_unhealthy;
            }
            self.inspections.insert(id, inspection);
        }
        let listed = context
            .agents
            .ask(|api| async move { api.get_value("vars", &Query::default()).await })
            .await;
        let listed = listed.map(|reply| reply.value).unwrap_or_default();
        self.variables = listed
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|variable| Some(variable["Path"].as_str()?.to_owned()))
            .collect();
    }

    async fn read_outputs(&mut self, context: &StepContext<'_>) {
        let mut reads = Vec::new();
        for ReportedAllocation { id, tasks, .. } in &mut self.allocations {
            let id = &*id;
            for (name, task) in tasks {
                if name != rehearse_job::adapt::NETWORK_TASK
                    && !task.lives().is_empty()
                    && task.output.as_ref().is_none_or(Vec::is_empty)
                {
                    reads.push(async move {
                        let lines = context.agents.ask(|api| async move {
                            Ok(api.timeout(ANSWER_WITHIN).last_task_output(id, name).await)
                        });
                        task.output = lines.await.ok();
                    });
                }
            }
        }
        // Nomad accepts 100 connections from one address.
        while !reads.is_empty() {
            futures::future::join_all(reads.split_off(reads.len().saturating_sub(16))).await;
        }
    }
}

fn has_waited(step: &Step) -> bool {
    match step {
        Step::Parallel(parallel) => parallel.steps.iter().any(has_waited),
        _ if matches!(
            step.awaited(),
            Some(Condition::Drained(_) | Condition::Answers(_))
        ) =>
        {
            true
        }
        _ => awaited_job(step).is_some(),
    }
}

pub(crate) fn hits(timeline: &Timeline) -> Vec<Hit> {
    let planned = [Fault::Drain.name(), Fault::Ineligible.name()];
    let hits = timeline
        .of(TimelineEventKind::Injecting)
        .filter_map(|event| {
            Some(Hit {
                node: event.agent.as_ref()?.to_string(),
                at_ms: event.at_ms,
                is_planned: planned.contains(&event.detail.as_str()),
            })
        });
    hits.collect()
}

/// Returns the job that a step waits for.
fn awaited_job(step: &Step) -> Option<&str> {
    match step {
        Step::PromoteWhenHealthy(promote) => Some(&promote.job),
        _ => step.awaited()?.job(),
    }
}

/// Finds the instance that gives a wrong answer. If the request goes to a proxy, one behind it gives the same.
async fn wrong_answer(
    agents: &AgentDirectory,
    watched: &WatchedJobs,
    asked: &ServiceEndpoint,
    request: &HttpCheck,
) -> Option<WrongAnswer> {
    let (mut alloc, mut refusal) = first_wrong(agents, asked, request, None).await?;
    let mut to = asked;
    for other in watched.endpoints() {
        if other == asked || other.check == PortCheck::Open {
            continue;
        }
        let tls = matches!(&other.check, PortCheck::Http(check) if check.tls);
        let request = HttpCheck {
            tls,
            ..request.clone()
        };
        if let Some(behind) = first_wrong(agents, other, &request, Some(&refusal)).await {
            (alloc, refusal) = behind;
            to = other;
            break;
        }
    }
    let address = service::place(agents, &alloc, &to.check_port)
        .await
        .ok()?
        .at?;
    let check = TaskPort::of(agents, address)
        .ask(&to.check, service::ANSWER_WITHIN)
        .await;
    Some(WrongAnswer {
        to: to.clone(),
        alloc,
        request: request.clone(),
        refusal,
        passes_check: check.is_ok(),
    })
}

/// Returns an allocation that answers a request wrongly, or in the same way as `like`.
async fn first_wrong(
    agents: &AgentDirectory,
    to: &ServiceEndpoint,
    request: &HttpCheck,
    like: Option<&HttpProbeFailure>,
) -> Option<(String, HttpProbeFailure)> {
    let answers = ask_all(agents, to, request).await.ok()?.into_iter();
    let mut wrong = answers.filter_map(|(alloc, refusal)| Some((alloc.id, refusal?)));
    wrong.find(|(_, refusal)| {
        refusal.status().is_some() && like.is_none_or(|like| like.status() == refusal.status())
    })
}
