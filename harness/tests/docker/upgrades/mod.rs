//! Upgrades and restarts, as operators do them.

pub mod bugs;
pub mod forecast;
pub mod snapshots;
pub mod stored;
pub mod twins;

use rehearse_scenario::report::{Report, Verdict};

use super::needs::find;
use super::{Sandbox, containers};

crate::tests! {
    tasks_in_containers_outlive_an_agent_of_nomad_itself: [Docker, Nomad, Variant],
    plain_processes_outlive_an_agent_of_nomad_itself: [Agents, Nomad],
    tasks_outlive_a_server_of_nomad_itself_that_is_also_a_client: [Nightly, Docker, Nomad],
    the_words_for_bug_reports_work_on_nomad_itself: [Docker, Nomad, Variant],
    a_kept_cluster_gets_one_more_client: [Agents],
    acls_in_the_wrong_order_fail: [Nightly, Docker, Nomad],
    tls_in_the_wrong_order_fails: [Nightly, Docker, Nomad],
    an_authority_in_the_wrong_order_fails: [Nightly, Docker, Nomad],
    a_setting_counts_only_if_nomad_itself_has_it: [Docker, Nomad, Variant],
    settings_outlive_an_upgrade_of_nomad_itself_and_its_way_back: [Agents, Nomad, Variant],
    an_upgrade_of_nomad_itself_without_the_given_job_is_inconclusive: [Nightly, Docker, Nomad],
    removing_all_old_servers_at_once_fails: [Nightly, Docker, Nomad],
    going_back_from_1_7_7_to_1_6_3_fails: [Nightly, Docker, Versions],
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
    assert_eq!(report.verdict, verdict, "{log}{:?}", report.reason);
    std::fs::write(sandbox.folder.path().join("report/printed.txt"), log).unwrap();
    report
}

async fn tasks_outlive_their_agent(sandbox: Sandbox) {
    let scenario = format!("{HERE}/agent-alone.scenario.hcl");
    let _report = run(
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

async fn tasks_outlive_a_server_of_nomad_itself_that_is_also_a_client() {
    let sandbox = Sandbox::new().await;
    let (from, nomad) = (format!("--from={HERE}/one-machine"), nomad());
    sandbox
        .run_ok(&[
            "up",
            "single",
            &from,
            "--engine=binary",
            "--nomad-binary",
            &nomad,
            "--upgrade-to",
            &nomad,
        ])
        .await;
    let scenario = sandbox.folder.path().join("agent-alone.scenario.hcl");
    let text = include_str!("agent-alone.scenario.hcl")
        .replace("\"client-1\"", "everyone")
        .replace("clients = 1", "clients = 0");
    std::fs::write(&scenario, text).unwrap();
    let report = format!("--report={}/report", sandbox.folder.path().display());
    let out = sandbox
        .run_ok(&[
            "run",
            scenario.to_str().unwrap(),
            "--cluster=single",
            &report,
        ])
        .await;
    assert!(out.contains("1 passed"), "{out}");

    // After the restart, it does not reuse the process IDs of its earlier tasks. Nomad 1.7 would kill itself.
    let own_id = ["exec", "single", "nomad", "--", "bash", "-c", "echo $$"];
    let id: u32 = sandbox.run_ok(&own_id).await.trim().parse().unwrap();
    assert!(id > 1000, "{id}");

    // It runs containers too.
    let image = containers::image(&sandbox, "single").await;
    let variable = format!("image={image}");
    let run = [
        "job",
        "run",
        containers::JOB,
        "-var",
        &variable,
        "--cluster=single",
    ];
    let out = sandbox.run_ok(&run).await;
    assert!(!out.contains("changed here"), "{out}");
    sandbox.run_ok(&["down", "single"]).await;
    sandbox.assert_nothing_left("single").await;
    sandbox.docker.remove_image(&image).await.unwrap();
}

async fn the_words_for_bug_reports_work_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let report = run(
        &sandbox,
        &nomad(),
        &[&format!("{HERE}/words.scenario.hcl")],
        Verdict::Passed,
    )
    .await;
    sandbox.assert_nothing_left(&report.cluster).await;
}

async fn a_kept_cluster_gets_one_more_client() {
    let sandbox = Sandbox::without_docker().await;
    sandbox
        .run_ok(&[
            "up",
            "growing",
            "--engine=simulator",
            "--servers=1",
            "--clients=1",
        ])
        .await;
    assert!(
        sandbox
            .run_ok(&["start", "growing", "--add-client"])
            .await
            .contains("started `client-2`")
    );
    assert_eq!(
        sandbox
            .run_ok(&["status", "growing"])
            .await
            .matches(" eligible")
            .count(),
        2
    );
    let report = format!("--report={}/report", sandbox.folder.path().display());
    let (code, out, _) = sandbox
        .run(&[
            "run",
            &format!("{HERE}/words.scenario.hcl"),
            "--cluster=growing",
            &report,
        ])
        .await;
    assert!(
        code == 31 && out.contains("needs a cluster with `--clients 1`"),
        "{out}"
    );
    sandbox.run_ok(&["down", "growing"]).await;
    sandbox.assert_nothing_left("growing").await;
}

async fn wrong_order(scenario: &str, variable: &str, path: &str) {
    let args = [scenario, "--var", &format!("{variable}=false")];
    let report = run(&Sandbox::new().await, &nomad(), &args, Verdict::Failed).await;
    assert!(
        report.reason.as_ref().unwrap().contains(path) && report.steps.len() > 6,
        "{:?}",
        report.steps
    );
}

async fn acls_in_the_wrong_order_fail() {
    wrong_order("turn-on-acls", "servers_first", "/v1/client/stats").await;
}

async fn tls_in_the_wrong_order_fails() {
    wrong_order("turn-on-tls", "upgrade_mode", "/v1/nodes").await;
}

async fn an_authority_in_the_wrong_order_fails() {
    wrong_order("new-authority", "trust_first", "/v1/nodes").await;
}

async fn a_setting_counts_only_if_nomad_itself_has_it() {
    let report = run(
        &Sandbox::new().await,
        &nomad(),
        &[&format!("{HERE}/settings.scenario.hcl")],
        Verdict::Inconclusive,
    )
    .await;
    assert_eq!(
        report.steps.len(),
        report.steps_total,
        "{:?}",
        report.reason
    );
    assert!(
        report
            .reason
            .as_ref()
            .unwrap()
            .contains("`acl.enabled`, which may need a restart")
    );
    assert!(report.notes().concat().contains("NOT SECURED"));
}

async fn settings_outlive_an_upgrade_of_nomad_itself_and_its_way_back() {
    let (scenario, nomad) = (format!("{HERE}/there-and-back.scenario.hcl"), nomad());
    let args = [&scenario, "--upgrade-to", &nomad, "--servers=1"];
    let _report = run(
        &Sandbox::without_docker().await,
        &nomad,
        &args,
        Verdict::Passed,
    )
    .await;
}

async fn an_upgrade_of_nomad_itself_without_the_given_job_is_inconclusive() {
    let (scenario, nomad) = (format!("{HERE}/no-jobs.scenario.hcl"), nomad());
    let job = concat!(env!("CARGO_MANIFEST_DIR"), "/../jobs/whoami.nomad.hcl");
    let args = [&scenario, "--upgrade-to", &nomad, "--job", job];
    let report = run(&Sandbox::new().await, &nomad, &args, Verdict::Inconclusive).await;
    let reason = report.reason.unwrap();
    assert!(reason.starts_with("none of your jobs"), "{reason}");
}

async fn removing_all_old_servers_at_once_fails() {
    wrong_order("servers-replaced-new-first", "keep_majority", "no leader").await;
}

async fn going_back_from_1_7_7_to_1_6_3_fails() {
    let [old, new] = ["1.6.3", "1.7.7"].map(|version| find::nomad_of(version).unwrap());
    let args = ["upgrade-and-back", "--upgrade-to", &new];
    let report = run(&Sandbox::new().await, &old, &args, Verdict::Failed).await;
    let reason = report.reason.unwrap();
    assert!(
        reason.starts_with("after its change to version 1.6.3"),
        "{reason}"
    );
}
