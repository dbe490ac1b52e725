//! Starts workloads that run in parallel with the steps, stops them and judges their results.

use std::fmt;

use rehearse_job::http_check::PortCheck;
use rehearse_nomad::lists::counted;
use serde::Serialize;

use super::{Action, BlockLabelKind, Step, StepContext, StepError, StepSyntax};
use crate::grammar::Topic;
use crate::probe::service::VersionedAllocation;
use crate::workload::{HttpLoad, RunningWorkload, Workload, WorkloadContext, load, rollout};

pub(super) const START: StepSyntax = StepSyntax {
    name: "start",
    topic: Topic::Measurements,
    about: "starts a workload, which runs in the background until `stop`",
    label: BlockLabelKind::Workload,
    example: r#"start "load" {
  job  = "whoami"
  port = "http"
  rate = 50
}"#,
    build: |statement| match (statement.workload(), load::request_of(&statement.args)) {
        (
            Workload::Load {
                job,
                port,
                rate,
                tolerant,
            },
            Some(request),
        ) => {
            let mut load = HttpLoad::of_script(job, port, rate, tolerant);
            load.question = PortCheck::Http(request);
            Step::Load(StartLoad {
                load: Box::new(load),
            })
        }
        (workload, _) => Step::Start(Start { workload }),
    },
    ..StepSyntax::USUAL
};

pub(super) const STOP: StepSyntax = StepSyntax {
    name: "stop",
    topic: Topic::Measurements,
    about: "stops all workloads and stores their measurements; fails if one of them saw something \
            that must not happen",
    example: "stop {}",
    build: |_| Step::StopAll(StopAll),
    ..StepSyntax::USUAL
};

/// The step `start`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Start {
    pub workload: Workload,
}

impl fmt::Display for Start {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "start {}", self.workload)
    }
}

impl Start {
    /// Returns the load for a job of the user whose instances show that `GET /` is no request for them.
    async fn load_of_health_checks(&self, context: &StepContext<'_>) -> Option<HttpLoad> {
        let Workload::Load {
            job,
            port,
            rate,
            tolerant,
        } = &self.workload
        else {
            return None;
        };
        if !context.is_submitted_file(job) {
            return None;
        }

        let agents = &context.agents;
        let allocations = agents.job_allocations(job).await.ok()?;
        for alloc in allocations.iter().filter(|alloc| alloc.is_running()) {
            let placed = VersionedAllocation::read(agents, &alloc.id).await.ok()?;
            let Some(endpoint) = placed.checked_endpoint(port) else {
                continue;
            };
            let failure = placed.ask(agents, port, &PortCheck::Sample).await?.err()?;
            // An error of the server is what the load is there to find.
            let lacks_page = failure.status().is_none_or(|status| status < 500);
            let passes_check = placed
                .ask(agents, &endpoint.check_port, &endpoint.check)
                .await?
                .is_ok();
            return (lacks_page && passes_check).then(|| HttpLoad {
                question: endpoint.check,
                ..HttpLoad::of_script(job.clone(), endpoint.check_port, *rate, *tolerant)
            });
        }
        None
    }
}

impl Action for Start {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        if let Some(load) = self.load_of_health_checks(context).await {
            let step = StartLoad {
                load: Box::new(load),
            };
            let seen = step.run(context).await?;
            return Ok(format!(
                "{seen}; it has no page `/`, so its health check is asked"
            ));
        }
        let running = self.workload.start(workload_context(context));
        Ok(add(context, None, running).await)
    }

    fn jobs(&self) -> Vec<String> {
        self.workload.job().into_iter().map(str::to_owned).collect()
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        match &mut self.workload {
            Workload::Load { job, .. } | Workload::Rollout { job } => Some(job),
            _ => None,
        }
    }
}

/// Starts a load with a request of its own, or on a service of the user.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StartLoad {
    pub load: Box<HttpLoad>,
}

impl fmt::Display for StartLoad {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "start {}", self.load)
    }
}

impl Action for StartLoad {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let load = &*self.load;
        let running =
            RunningWorkload::start(load, workload_context(context), |context, not_ready| {
                tokio::spawn(load::run(context, load.clone(), not_ready))
            });
        Ok(add(context, Some(&load.job), running).await)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.load.job)
    }
}

/// Starts to watch the rollout of a job of the user.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct WatchRollout {
    pub job: String,
    /// The beginning of the names of its measurements.
    pub prefix: String,
}

impl fmt::Display for WatchRollout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "start watching the rollout of `{}`", self.job)
    }
}

impl Action for WatchRollout {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Self { job, prefix } = self;
        let what = Workload::Rollout { job: job.clone() };
        let mut own_jobs = context.inputs.own_jobs.iter();
        let is_changed = own_jobs.any(|own| own.id == *job && own.old_version.is_some());
        let running =
            RunningWorkload::start(&what, workload_context(context), |context, not_ready| {
                tokio::spawn(rollout::run(
                    context,
                    job.clone(),
                    prefix.clone(),
                    is_changed,
                    not_ready,
                ))
            });
        Ok(add(context, Some(job), running).await)
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

fn workload_context(scene: &StepContext<'_>) -> WorkloadContext {
    let mut context =
        WorkloadContext::new(&scene.agents, &scene.recorder).at_speed_of(scene.target);
    context.scale_of_limits = scene.scale_of_limits();
    context.run = scene.run_word();
    context.ledger = scene.ledger.clone();
    context.losses = scene.losses.clone();
    context.criteria = scene.inputs.criteria.clone();
    context.stops_old_version = scene
        .inputs
        .own_jobs
        .iter()
        .any(|job| job.old_version.is_some());
    context
}

async fn add(context: &StepContext<'_>, job: Option<&str>, mut running: RunningWorkload) -> String {
    running.ready().await;
    context.add_workload(job, running);
    "started".to_owned()
}

/// The step `stop`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StopAll;

impl fmt::Display for StopAll {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("stop the workloads and check their results")
    }
}

impl Action for StopAll {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let outcomes = context.stop_background().await;
        for finding in context.losses.take_findings() {
            context.add_finding(finding);
        }

        let breaches: Vec<_> = outcomes.iter().flat_map(|all| &all.breaches).collect();
        if breaches.is_empty() {
            return Ok(counted(outcomes.len(), "workload") + ", no violation");
        }
        let words: Vec<_> = breaches.iter().map(|breach| breach.what.as_str()).collect();
        Err(StepError::Failed {
            why: words.join("; "),
            // One violation that a slow machine cannot explain is enough.
            timed: breaches.iter().all(|breach| breach.timed),
        })
    }
}
