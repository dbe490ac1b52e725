//! Starts workloads that run in parallel with the steps, stops them and judges their results.

use super::{Choice, Form, Label, Scene, Step, StepError};
use crate::workload::Workload;

pub(super) const START: Form = Form {
    name: "start",
    about: "starts a workload, which runs in the background until `stop`",
    label: Label::Workload,
    args: &[],
    choice: Choice::Free,
    steps: false,
    example: r#"start "load" {
  job  = "whoami"
  port = "http"
  rate = 50
}"#,
    build: |statement| Step::Start {
        workload: statement.workload(),
    },
};

pub(super) const STOP: Form = Form {
    name: "stop",
    about: "stops all workloads and stores their measurements; fails if one of them saw something \
            that must not happen",
    label: Label::None,
    args: &[],
    choice: Choice::Free,
    steps: false,
    example: "stop {}",
    build: |_| Step::StopAll,
};

pub(super) async fn start(scene: &Scene<'_>, workload: &Workload) -> String {
    let mut running = workload.start_on(
        &scene.agents,
        &scene.recorder,
        scene.target.engine().slowness,
    );
    running.ready().await;
    scene.add_workload(running);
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
    let words: Vec<_> = breaches.iter().map(|one| one.what.as_str()).collect();
    Err(StepError::Failed {
        why: words.join("; "),
        // One violation that a slow machine cannot explain is enough.
        timed: breaches.iter().all(|breach| breach.timed),
    })
}
