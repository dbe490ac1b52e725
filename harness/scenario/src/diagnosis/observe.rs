//! Collects what a run has seen of the user's jobs. Judging it needs no cluster.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::directory::Directory;
use crate::fault::Fault;
use crate::nomad::types::{Deployment, Evaluation};
use crate::own_job::{Application, Endpoint, OwnJob};
use crate::probe::http::{Port, Refusal};
use crate::probe::own_services::ask_all;
use crate::probe::request::Question;
use crate::probe::{Request, service};
use crate::report::allocations::Allocation;
use crate::step::{Phase, Scene, Step};
use crate::timeline::{Kind, Timeline, millis};
use crate::workload::Sent;

/// Stops that begin within this time of each other count as one event.
const TOGETHER: Duration = Duration::from_millis(500);

/// What a run has seen.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Seen {
    pub(super) jobs: Vec<OwnJob>,
    pub(crate) allocations: Vec<Allocation>,
    pub(super) hits: Vec<Hit>,
    pub(super) sent: Vec<Sent>,
    pub(super) deployments: Vec<Deployment>,
    /// Those of the job for which the failed step has waited.
    pub(super) evaluations: Vec<Evaluation>,
    pub(super) wrong_answers: Vec<WrongAnswer>,
    pub(super) end_ms: f64,
    /// [`TOGETHER`] on this machine's clock.
    pub(super) together_ms: f64,
    /// Whether a step has failed.
    pub(super) has_failed: bool,
    /// Whether that was the user's check after the fault.
    pub(super) has_failed_check: bool,
}

/// A fault on an agent.
#[derive(Serialize, Deserialize)]
pub(super) struct Hit {
    pub(super) node: String,
    pub(super) at_ms: f64,
    /// Whether Nomad moves the tasks away in good order, or leaves them alone.
    pub(super) is_planned: bool,
}

/// An instance that still answers one of the user's requests wrongly after a failed run.
#[derive(Serialize, Deserialize)]
pub(super) struct WrongAnswer {
    pub(super) to: Endpoint,
    pub(super) alloc: String,
    pub(super) request: Request,
    pub(super) refusal: Refusal,
    pub(super) passes_check: bool,
}

/// `failed` is the step at which the run has failed. What no server answers is left out.
pub(crate) async fn observe(
    scene: &Scene<'_>,
    allocations: Vec<Allocation>,
    failed: Option<&Step>,
) -> Seen {
    let mut seen = Seen {
        allocations,
        end_ms: millis(scene.recorder.elapsed()),
        together_ms: millis(scene.target.engine().time_scale.exact(TOGETHER)),
        has_failed: failed.is_some(),
        has_failed_check: matches!(
            failed,
            Some(Step::Check {
                phase: Some(Phase::After),
                ..
            })
        ),
        ..Seen::default()
    };
    let Some(application) = &scene.request.application else {
        return seen;
    };
    seen.jobs.clone_from(&application.jobs);
    seen.hits = hits(&scene.recorder.timeline());
    seen.sent = scene.losses.take();
    let agents = &scene.agents;
    for job in &application.jobs {
        let deployments = agents.ask(|api| async move { api.job_deployments(&job.id).await });
        seen.deployments
            .extend(deployments.await.unwrap_or_default());
    }
    if let Some(job) = failed.and_then(awaited_job) {
        let evaluations = agents.ask(|api| async move { api.job_evaluations(job).await });
        seen.evaluations = evaluations.await.unwrap_or_default();
    }
    if seen.has_failed {
        for (to, request) in application.requests() {
            seen.wrong_answers
                .extend(wrong_answer(agents, application, to, request).await);
        }
    }
    seen
}

fn hits(timeline: &Timeline) -> Vec<Hit> {
    let planned = [Fault::Drain.name(), Fault::Ineligible.name()];
    let hits = timeline.of(Kind::Injecting).filter_map(|event| {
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
        Step::Expect { that, .. } => that.job(),
        Step::PromoteWhenHealthy { job, .. } => Some(job),
        _ => None,
    }
}

/// Finds the instance that gives a wrong answer. If the request goes to a proxy, one behind it gives the same.
async fn wrong_answer(
    agents: &Directory,
    application: &Application,
    asked: &Endpoint,
    request: &Request,
) -> Option<WrongAnswer> {
    let (mut alloc, mut refusal) = first_wrong(agents, asked, request, None).await?;
    let mut to = asked;
    for other in application.endpoints() {
        if other == asked || other.check == Question::Open {
            continue;
        }
        let tls = matches!(&other.check, Question::Http(check) if check.tls);
        let request = Request {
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
    let check = Port::of(agents, address)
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
    agents: &Directory,
    to: &Endpoint,
    request: &Request,
    like: Option<&Refusal>,
) -> Option<(String, Refusal)> {
    let answers = ask_all(agents, to, request).await.ok()?.into_iter();
    let mut wrong = answers.filter_map(|(alloc, refusal)| Some((alloc.id, refusal?)));
    wrong.find(|(_, refusal)| {
        refusal.status().is_some() && like.is_none_or(|like| like.status() == refusal.status())
    })
}
