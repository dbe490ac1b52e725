//! Starts workloads that run in parallel with the steps, stops them and judges their results.

use super::{Form, Label, Scene, Step, StepError};
use crate::job::request::Question;
use crate::plural::counted;
use crate::workload::{Context, Load, Running, Workload, load, rollout};

pub(super) const START: Form = Form {
    name: "start",
    about: "starts a workload, which runs in the background until `stop`",
    label: Label::Workload,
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
            let mut load = Load::of_script(job, port, rate, tolerant);
            load.question = Question::Http(request);
            Step::Load(Box::new(load))
        }
        (workload, _) => Step::Start { workload },
    },
    ..Form::USUAL
};

pub(super) const STOP: Form = Form {
    name: "stop",
    about: "stops all workloads and stores their measurements; fails if one of them saw something \
            that must not happen",
    example: "stop {}",
    build: |_| Step::StopAll,
    ..Form::USUAL
};

pub(super) async fn start(scene: &Scene<'_>, workload: &Workload) -> String {
    add(scene, None, workload.start_in(context(scene))).await
}

pub(super) async fn start_load(scene: &Scene<'_>, load: &Load) -> String {
    let running = Running::start(load, context(scene), |context, not_ready| {
        tokio::spawn(load::run(context, load.clone(), not_ready))
    });
    add(scene, Some(&load.job), running).await
}

pub(super) async fn watch_rollout(scene: &Scene<'_>, job: &str, prefix: &str) -> String {
    let what = Workload::Rollout { job: job.into() };
    let mut own_jobs = scene.inputs.own_jobs();
    let is_changed = own_jobs.any(|own| own.id == job && own.is_changed);
    let running = Running::start(&what, context(scene), |context, not_ready| {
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

fn context(scene: &Scene<'_>) -> Context {
    let mut context = Context::new(&scene.agents, &scene.recorder).at_speed_of(scene.target);
    context.scale_of_limits = scene.scale_of_limits();
    context.run = scene.run_word();
    context.ledger = scene.ledger.clone();
    context.losses = scene.losses.clone();
    context
}

async fn add(scene: &Scene<'_>, job: Option<&str>, mut running: Running) -> String {
    running.ready().await;
    scene.add_workload(job, running);
    "started".to_owned()
}

pub(super) async fn stop(scene: &Scene<'_>) -> Result<String, StepError> {
    let outcomes = scene.stop_background().await;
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
