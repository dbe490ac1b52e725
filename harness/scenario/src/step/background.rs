//! Starts workloads that run in parallel with the steps, stops them and judges their results.

use super::{BlockLabelKind, Step, StepContext, StepError, StepSyntax};
use crate::job::http_check::PortCheck;
use crate::plural::counted;
use crate::workload::{HttpLoad, RunningWorkload, Workload, WorkloadContext, load, rollout};

pub(super) const START: StepSyntax = StepSyntax {
    name: "start",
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
            Step::Load(Box::new(load))
        }
        (workload, _) => Step::Start { workload },
    },
    ..StepSyntax::USUAL
};

pub(super) const STOP: StepSyntax = StepSyntax {
    name: "stop",
    about: "stops all workloads and stores their measurements; fails if one of them saw something \
            that must not happen",
    example: "stop {}",
    build: |_| Step::StopAll,
    ..StepSyntax::USUAL
};

pub(super) async fn start(scene: &StepContext<'_>, workload: &Workload) -> String {
    add(scene, None, workload.start_in(context(scene))).await
}

pub(super) async fn start_load(scene: &StepContext<'_>, load: &HttpLoad) -> String {
    let running = RunningWorkload::start(load, context(scene), |context, not_ready| {
        tokio::spawn(load::run(context, load.clone(), not_ready))
    });
    add(scene, Some(&load.job), running).await
}

pub(super) async fn watch_rollout(scene: &StepContext<'_>, job: &str, prefix: &str) -> String {
    let what = Workload::Rollout { job: job.into() };
    let mut own_jobs = scene.inputs.own_jobs();
    let is_changed = own_jobs.any(|own| own.id == job && own.is_changed);
    let running = RunningWorkload::start(&what, context(scene), |context, not_ready| {
        tokio::spawn(rollout::run(
            context,
            job.into(),
            prefix.into(),
            is_changed,
            not_ready,
        ))
    });
    add(scene, Some(job), running).await
}

fn context(scene: &StepContext<'_>) -> WorkloadContext {
    let mut context =
        WorkloadContext::new(&scene.agents, &scene.recorder).at_speed_of(scene.target);
    context.scale_of_limits = scene.scale_of_limits();
    context.run = scene.run_word();
    context.ledger = scene.ledger.clone();
    context.losses = scene.losses.clone();
    context.criteria = scene.inputs.criteria.clone();
    context
}

async fn add(context: &StepContext<'_>, job: Option<&str>, mut running: RunningWorkload) -> String {
    running.ready().await;
    context.add_workload(job, running);
    "started".to_owned()
}

pub(super) async fn stop(context: &StepContext<'_>) -> Result<String, StepError> {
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
