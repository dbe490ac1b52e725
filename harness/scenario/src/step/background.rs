//! Starts workloads that run in parallel with the steps, stops them and judges their results.

use super::{Form, Label, Scene, Step, StepError};
use crate::workload::{Load, Running, Setting, Workload, load, rollout};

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
            request @ Some(_),
        ) => Step::Load(Box::new(Load::of_script(
            job, port, rate, tolerant, request,
        ))),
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
    add(
        scene,
        None,
        workload.start_in(&scene.agents, &scene.recorder, setting(scene)),
    )
    .await
}

pub(super) async fn start_load(scene: &Scene<'_>, load: &Load) -> String {
    let running = Running::start(
        load,
        &scene.agents,
        &scene.recorder,
        setting(scene),
        |context, not_ready| tokio::spawn(load::run(context, load.clone(), not_ready)),
    );
    add(scene, Some(&load.job), running).await
}

pub(super) async fn watch_rollout(scene: &Scene<'_>, job: &str, prefix: &str) -> String {
    let what = Workload::Rollout {
        job: job.to_owned(),
    };
    let running = Running::start(
        &what,
        &scene.agents,
        &scene.recorder,
        setting(scene),
        |context, not_ready| {
            let watch = rollout::run(context, job.to_owned(), prefix.to_owned(), not_ready);
            tokio::spawn(watch)
        },
    );
    add(scene, Some(job), running).await
}

fn setting(scene: &Scene<'_>) -> Setting {
    let engine = scene.target.engine();
    Setting {
        slowness: engine.slowness,
        time_scale: engine.time_scale,
        run: scene
            .guard()
            .map(|guard| guard.lease.changes().run)
            .unwrap_or_default(),
        losses: scene.losses.clone(),
    }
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
        return Ok(match outcomes.len() {
            1 => "1 workload, no violation".to_owned(),
            count => format!("{count} workloads, no violation"),
        });
    }
    let words: Vec<_> = breaches.iter().map(|breach| breach.what.as_str()).collect();
    Err(StepError::Failed {
        why: words.join("; "),
        // One violation that a slow machine cannot explain is enough.
        timed: breaches.iter().all(|breach| breach.timed),
    })
}
