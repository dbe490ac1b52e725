//! "Healthy" means the same in every namespace, in scenarios and in Rust, and whichever server has a fault.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use futures::future::join_all;
use nomad_harness::{Agent, Cluster, ClusterBuilder, ClusterExt as _, Job, Source};
use rehearse_cluster::cluster::{BuilderInternals as _, ClusterInternals as _};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::timeline::TimelineRecorder;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::grammar::ArgumentType;
use rehearse_scenario::probe::PROBES;
use rehearse_scenario::scenario;
use rehearse_scenario::step::{ActiveFaults, Step, StepContext, StepError, StepPosition};

use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    every_probe_that_names_a_job_has_a_row: [],
    settled_waits_for_checks: [Agents, Variant],
    settled_waits_for_checks_on_nomad_itself: [Nightly, Agents, Nomad],
    settled_waits_for_checks_in_consul_on_nomad_itself: [Nightly, Docker, Nomad, Consul],
    a_test_can_deploy_one_id_from_two_namespaces: [Agents, Variant],
    probes_follow_a_job_into_its_namespace_on_nomad_itself: [Nightly, Docker, Nomad, Consul],
    no_paused_server_costs_a_request_on_nomad_itself: [Nightly, Agents, Nomad],
    no_isolated_server_costs_a_request_on_nomad_itself: [Nightly, Agents, Namespaces, Nomad],
}

const JOBS: [&str; 3] = ["desk", "chore", "sign"];

/// Each probe, and its arguments with commas between them. They are true after the first version of a healthy job.
const FIRST_VERSION: [(&str, &str); 13] = [
    ("deployment", r#"job = "desk@NS""#),
    ("allocations", r#"job = "desk@NS", running = 1"#),
    ("same_allocations", r#"job = "desk@NS", running = 1"#),
    ("failed_allocations", r#"job = "desk@NS", count = 0"#),
    (
        "service",
        r#"job = "desk@NS", port = "http", instances = 1"#,
    ),
    ("task_event", r#"job = "desk@NS", contains = "Started""#),
    ("task_output", r#"job = "desk@NS", contains = "listening""#),
    ("registered", r#"service = "desk@NS", instances = 1"#),
    ("consul_services", r#"job = "sign@NS""#),
    ("placement", r#"job = "desk@NS", on = "client-1""#),
    (
        "client_tasks",
        r#"job = "desk@NS", on = "client-1", running = 1"#,
    ),
    ("settled", r#"job = "desk@NS""#),
    ("completed", r#"job = "chore@NS", allocations = 1"#),
];
const SECOND_VERSION: [(&str, &str); 2] = [
    ("canaries", r#"job = "desk@NS", healthy = 1"#),
    ("version", r#"job = "desk@NS", number = 1"#),
];

fn every_probe_that_names_a_job_has_a_row() {
    let mut words = Vec::from_iter(PROBES.iter());
    words.retain(|word| {
        word.name == "registered" || word.args.iter().any(|arg| arg.of == ArgumentType::Job)
    });
    let rows = FIRST_VERSION.iter().chain(&SECOND_VERSION);
    assert_eq!(
        BTreeSet::from_iter(rows.map(|(word, _)| *word)),
        BTreeSet::from_iter(words.iter().map(|word| word.name))
    );
}

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/checks")
}

fn desk() -> Job {
    Job::file(folder().join("desk.nomad.hcl"))
}

fn on_nomad(sandbox: &Sandbox) -> ClusterBuilder {
    sandbox.builder().engine_request(find::nomad_engine())
}

async fn with_consul(sandbox: &Sandbox, clients: u16) -> Cluster {
    let builder = on_nomad(sandbox).servers(1).clients(clients);
    let consul = Source::binary(find::consul().unwrap());
    builder.consul(consul).start().await.unwrap()
}

/// Parses steps that may name the jobs in `tests/checks`, also if an earlier call has submitted them, and may
/// leave a workload running.
fn steps(text: &str) -> Vec<Step> {
    let known = submit_all("");
    let end = "start \"leader_watch\" {}\nstop {}";
    let text = format!("scenario \"t\" {{\ndescription = \"a\"\n{known}\n{text}\n{end}\n}}\n");
    let scenario = scenario::read("t.scenario.hcl", &text, Some(&folder()), &BTreeMap::new());
    let all = scenario.unwrap().steps;
    all[JOBS.len()..all.len() - 2].to_vec()
}

async fn play(scene: &StepContext<'_>, text: &str) -> Result<String, StepError> {
    let mut seen = String::new();
    for step in steps(text) {
        seen = step.play(scene, StepPosition::new(1, 1)).await?;
    }
    Ok(seen)
}

fn scene_of(cluster: &Cluster) -> StepContext<'_> {
    StepContext::new(
        cluster.target(),
        TimelineRecorder::new(None),
        ActiveFaults::default(),
        1,
    )
}

fn submit(job: &str, variables: &str) -> String {
    format!("submit {{\njob = \"{job}.nomad.hcl\"\nvariables = {{ {variables} }}\n}}\n")
}

fn submit_all(variables: &str) -> String {
    JOBS.map(|job| submit(job, variables)).concat()
}

fn expect((word, args): (&str, &str), at: &str, within: &str) -> String {
    let args = args.replace("@NS", at).replace(", ", "\n");
    format!("expect \"{word}\" {{\n{args}\nwithin = \"{within}\"\n}}")
}

/// After a drain there is no deployment, so only the checks themselves can tell.
async fn settle_on_a_deaf_client(cluster: Cluster, job: Job) {
    let [first, second] = ["client-1", "client-2"].map(|name| cluster.agent(name).unwrap());
    cluster.inject(Fault::Ineligible, second).await.unwrap();
    let job = job
        .var("deaf_on", "client-2")
        .timeout(Duration::from_secs(30));
    let desk = cluster.deploy(job).await.unwrap();
    desk.settled().await.unwrap();
    cluster.heal().await.unwrap();
    cluster.drain(first).await.unwrap();
    let error = desk.settled().await.unwrap_err().to_string();
    assert!(
        error.contains("rule `health`") && error.contains("does not pass its check"),
        "{error}"
    );
    cluster.tear_down().await.unwrap();
}

async fn settled_waits_for_checks() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox.builder().servers(1).clients(2).start().await;
    settle_on_a_deaf_client(cluster.unwrap(), desk()).await;
}

async fn settled_waits_for_checks_on_nomad_itself() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = on_nomad(&sandbox).servers(1).clients(2).start().await;
    settle_on_a_deaf_client(cluster.unwrap(), desk()).await;
}

async fn settled_waits_for_checks_in_consul_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let job = desk().var("provider", "consul");
    settle_on_a_deaf_client(with_consul(&sandbox, 2).await, job).await;
}

async fn a_test_can_deploy_one_id_from_two_namespaces() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    let of_team = || desk().var("namespace", "team").var("count", 2);
    let shop = cluster
        .deploy(desk().var("namespace", "shop"))
        .await
        .unwrap();
    let team = cluster.deploy(of_team()).await.unwrap();
    team.roll_out(of_team().var("version", 2)).await.unwrap();
    assert_eq!(shop.instances().await.unwrap().len(), 1);
    assert_eq!(team.instances().await.unwrap().len(), 2);
    cluster.tear_down().await.unwrap();
}

/// Asks each probe about a job that works, and about a broken one. `@NS` becomes these texts.
async fn check_rows(
    scene: &StepContext<'_>,
    rows: &[(&str, &str)],
    works: &str,
    broken: Option<&str>,
) {
    for &row in rows {
        let outcome = play(scene, &expect(row, works, "60s")).await;
        assert!(outcome.is_ok(), "{row:?} with `{works}`: {outcome:?}");
    }
    let Some(broken) = broken else { return };
    let outcomes = rows
        .iter()
        .map(|&row| async move { (row, play(scene, &expect(row, broken, "2s")).await) });
    for (row, outcome) in join_all(outcomes).await {
        assert!(
            matches!(outcome, Err(StepError::Failed { .. })),
            "{row:?} with `{broken}`: {outcome:?}"
        );
    }
}

async fn probes_follow_a_job_into_its_namespace_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    for (works, broken) in [("shop", "default"), ("default", "shop")] {
        let cluster = with_consul(&sandbox, 1).await;
        let scene = scene_of(&cluster);
        let create = "call {\npath = \"/v1/namespace/shop\"\nmethod = \"POST\"\nbody = { Name = \"shop\" }\n}\n";
        play(&scene, create).await.unwrap();
        let good = format!(r#"namespace = "{works}""#);
        play(&scene, &submit_all(&good)).await.unwrap();
        check_rows(&scene, &FIRST_VERSION, "", None).await;

        let bad = format!(r#"namespace = "{broken}", shell = "/missing""#);
        play(&scene, &submit_all(&bad)).await.unwrap();
        let (works, broken) = (format!("@{works}"), format!("@{broken}"));
        let has_failed = ("failed_allocations", r#"job = "desk@NS", count = 1"#);
        play(&scene, &expect(has_failed, &broken, "60s"))
            .await
            .unwrap();
        check_rows(&scene, &FIRST_VERSION, &works, Some(&broken)).await;
        play(&scene, &expect(("settled", ""), "", "2s"))
            .await
            .unwrap_err();
        play(
            &scene,
            &submit("desk", &format!(r#"{good}, version = "2", canary = 1"#)),
        )
        .await
        .unwrap();
        check_rows(&scene, &SECOND_VERSION, &works, Some(&broken)).await;
        drop(scene);
        cluster.tear_down().await.unwrap();
    }
}

/// Makes a server the first one that is asked.
async fn prefer(cluster: &Cluster, server: Agent<'_>) {
    let mut others = BTreeSet::from_iter(cluster.servers().map(|other| other.name().clone()));
    others.remove(server.name());
    let alone = AgentDirectory::of(cluster.target()).without(&others);
    alone
        .ask(|api| async move { api.nodes().await })
        .await
        .unwrap();
}

async fn roll_out_under_load(builder: ClusterBuilder, fault: Fault) {
    let cluster = builder.servers(3).clients(1).start().await.unwrap();
    let version = |number| desk().var("count", 8).var("version", number);
    for (round, server) in cluster.servers().enumerate() {
        // Then it is a follower, and the client talks to another server. Otherwise Nomad itself would stall.
        server.kill().await.unwrap();
        let desk = cluster.deploy(version(2 * round)).await.unwrap();
        cluster.heal().await.unwrap();
        prefer(&cluster, server).await;
        let scene = scene_of(&cluster);
        play(
            &scene,
            "start \"load\" {\njob = \"desk\"\nport = \"http\"\nrate = 20\n}",
        )
        .await
        .unwrap();
        cluster.inject(fault, server).await.unwrap();
        let traffic = desk.traffic("http", "/").await.unwrap();
        desk.roll_out(version(2 * round + 1)).await.unwrap();
        desk.settled().await.unwrap();
        desk.url("http").await.unwrap();
        let (report, outcome) = (
            traffic.stop().await.unwrap(),
            scene.stop_background().await.remove(0),
        );
        let seen = format!("{}: {report:?} {outcome:?}", server.name());
        assert!(report.lost() == 0 && report.answered() > 0, "{seen}");
        let mut losses = outcome
            .measures
            .iter()
            .filter(|measure| measure.name.starts_with("requests_lost"));
        assert!(
            outcome.breaches.is_empty() && losses.all(|lost| lost.value == 0.0),
            "{seen}"
        );
        assert!(!outcome.summary.contains("not counted"), "{seen}");
        cluster.heal().await.unwrap();
    }
    cluster.tear_down().await.unwrap();
}

async fn no_paused_server_costs_a_request_on_nomad_itself() {
    let sandbox = Sandbox::without_docker().await;
    roll_out_under_load(on_nomad(&sandbox), Fault::Pause).await;
}

async fn no_isolated_server_costs_a_request_on_nomad_itself() {
    let sandbox = Sandbox::without_docker().await;
    roll_out_under_load(on_nomad(&sandbox).all_faults(), Fault::Isolate).await;
}
