//! Upgrades and restarts, as operators do them.

use nomad_harness::report::{Report, Verdict};

use super::Sandbox;
use super::needs::find;

crate::tests! {
    tasks_in_containers_outlive_an_agent_of_nomad_itself: [Docker, Nomad],
    plain_processes_outlive_an_agent_of_nomad_itself: [Agents, Nomad],
}

const HERE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/docker/upgrades");

fn nomad() -> String {
    find::nomad().unwrap().display().to_string()
}

/// Runs one scenario on this Nomad, and checks its verdict.
async fn run(sandbox: &Sandbox, nomad: &str, args: &[&str], verdict: Verdict) -> Report {
    let mut run = sandbox.rehearse();
    run.args([
        "run",
        "--format=json",
        "--engine=binary",
        "--nomad-binary",
        nomad,
    ])
    .args(args);
    run.arg("--report")
        .arg(sandbox.folder.path().join("report"));
    let (_, out, log) = sandbox.texts(run).await;
    let [report]: [Report; 1] = serde_json::from_str(&out).expect(&log);
    assert_eq!(report.verdict, verdict, "{log}");
    std::fs::write(sandbox.folder.path().join("report/printed.txt"), log).unwrap();
    report
}

async fn tasks_outlive_their_agent(sandbox: Sandbox) {
    let scenario = format!("{HERE}/agent-alone.scenario.hcl");
    run(
        &sandbox,
        &nomad(),
        &[
            &scenario,
            "--servers=1",
            "--clients=1",
            "--upgrade-to",
            &nomad(),
        ],
        Verdict::Passed,
    )
    .await;
}

async fn tasks_in_containers_outlive_an_agent_of_nomad_itself() {
    tasks_outlive_their_agent(Sandbox::new().await).await;
}

async fn plain_processes_outlive_an_agent_of_nomad_itself() {
    tasks_outlive_their_agent(Sandbox::without_docker().await).await;
}
