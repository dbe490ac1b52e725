//! Runs each built-in scenario as a separate test, called `NAME::simulator`, on a new cluster of simulated agents.
//!
//! The quick ones run on real Nomad instead, as `NAME::binary`. On simulated agents, they are part of the main job of
//! the command, which a plain `cargo test` runs from end to end.
//!
//! A test passes only if its scenario passes. If no simulated cluster can run a scenario here, its test is called
//! `NAME::simulator::is_skipped`, and checks only that. Without a Docker engine, the agents are plain processes. The
//! reports are in `target/rehearsals/tests`.

mod needs;

use std::path::{Path, PathBuf};
use std::process::Command;

use libtest_mimic::Arguments;
use nomad_harness::Cluster;
use nomad_harness::engine::{EngineKind, EngineRequest};
use nomad_harness::environment::Environment;
use nomad_harness::process;
use nomad_harness::report::{self, Report, Verdict};
use nomad_harness::runner::{self, Folder, Options};
use nomad_harness::scenario::{self, Scenario};
use nomad_harness::target::Capability;

use needs::{Need, Test, find};

/// The seed of every run, so that a failure can be repeated.
const SEED: u64 = 1;

/// The scenarios of the gate. The first two are those of the README.
const QUICK: [&str; 3] = ["leader-failover", "job-rollout", "mutual-tls-refusals"];

/// What these clusters never have. Simulated agents support one region, without Consul and Vault, and no test may end
/// other people's containers.
const NEVER: [Capability; 5] = [
    Capability::RealNomad,
    Capability::Federation,
    Capability::Consul,
    Capability::Vault,
    Capability::RestartEngine,
];

/// What only clusters of plain processes have.
const OF_PROCESSES: [Capability; 2] = [Capability::Readdress, Capability::Ec2];

fn main() {
    let mut args = Arguments::from_args();
    // One cluster at a time, because they share the machine. For nextest, a test group does this.
    args.test_threads = Some(1);
    let library = scenario::built_in();
    for name in QUICK {
        let exists = library.iter().any(|scenario| scenario.name == name);
        assert!(exists, "there is no scenario `{name}`");
    }
    let main_job = Test::quick(
        "a_secured_cluster_fails_over_rolls_out_and_is_compared",
        &[Need::Agents],
        the_main_job,
    );
    needs::run_with(
        args,
        [library.into_iter().map(test_of).collect(), vec![main_job]],
    )
}

/// Runs the README's scenarios, in Docker if there is one, and compares them with a run that has another setting.
fn the_main_job() {
    let folder = tempfile::tempdir().unwrap();
    let target = if has_docker() { "docker" } else { "process" };
    let rehearse = |line: &str, code: i32| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_rehearse"));
        for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("REHEARSE_")) {
            command.env_remove(name);
        }
        command.args(line.split(' ')).current_dir(folder.path());
        command
            .env("XDG_STATE_HOME", folder.path())
            .env("REHEARSE_TEST_LOAD", "calm");
        let output = command.output().unwrap();
        let printed =
            String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
        assert_eq!(
            output.status.code(),
            Some(code),
            "rehearse {line}\n{printed}"
        );
        printed
    };
    let run = format!("run --engine=simulator --pull=never --target={target} mutual-tls-refusals");
    let printed = rehearse(
        &format!("{run} leader-failover job-rollout --report=first"),
        0,
    );
    assert!(printed.contains("3 passed (SIMULATED"), "{printed}");
    assert!(printed.lines().count() < 60, "{printed}");
    let results = std::fs::read(folder.path().join("first/results.json")).unwrap();
    for report in serde_json::from_slice::<Vec<Report>>(&results).unwrap() {
        assert_eq!(report.agents.len(), 6);
        for agents in report.configuration.unwrap().agents {
            for key in ["acl.enabled", "tls.rpc", "tls.verify_https_client"] {
                assert_eq!(agents.settings[key], true, "{key}");
            }
        }
    }
    rehearse(
        &format!("{run} --set=server.heartbeat_grace=25s --report=second"),
        0,
    );
    let differences = rehearse("compare first second", 40);
    assert!(differences.contains("heartbeat_grace"), "{differences}");
}

fn has_docker() -> bool {
    Need::Docker.is_required() || Need::Docker.missing().is_none()
}

fn test_of(scenario: Scenario) -> Test {
    let uses = |some: &[Capability]| {
        some.iter()
            .any(|capability| scenario.needs().contains(capability))
    };
    let as_processes = !has_docker() || uses(&OF_PROCESSES);
    let is_quick = QUICK.contains(&scenario.name.as_str());
    let is_skipped = uses(&NEVER);
    let needs = [
        (Need::Nightly, !is_quick),
        (Need::Agents, as_processes),
        (Need::Docker, !as_processes),
        (
            Need::Namespaces,
            as_processes && needs_namespaces(&scenario),
        ),
        (
            Need::Limits,
            uses(&[Capability::Throttle, Capability::Squeeze]),
        ),
        (Need::Netem, uses(&[Capability::Delay, Capability::Loss])),
    ];
    let needs: Vec<_> = needs
        .into_iter()
        .filter_map(|(need, is_needed)| is_needed.then_some(need))
        .collect();
    let test = |suffix: &str, needs: &[Need], engine: fn() -> EngineRequest, expected| {
        let scenario = scenario.clone();
        let name = format!("{}::{suffix}", scenario.name);
        Test::new(&name, needs, move || async move {
            let report = on_a_cluster(&scenario, engine(), as_processes).await;
            let summary = report::summary(std::slice::from_ref(&report));
            assert_eq!(report.verdict, expected, "\n{summary}");
        })
    };
    if is_quick {
        let needs = [&needs[..], &[Need::Nomad]].concat();
        test("binary", &needs, find::nomad_engine, Verdict::Passed)
    } else if is_skipped {
        test("simulator::is_skipped", &needs, simulator, Verdict::Skipped)
    } else {
        test("simulator", &needs, simulator, Verdict::Passed)
    }
}

fn simulator() -> EngineRequest {
    EngineRequest {
        kind: EngineKind::Simulator,
        ..EngineRequest::default()
    }
}

fn needs_namespaces(scenario: &Scenario) -> bool {
    scenario.needs().into_iter().any(process::needs_namespaces)
}

/// Runs the scenario on a new cluster.
async fn on_a_cluster(scenario: &Scenario, engine: EngineRequest, as_processes: bool) -> Report {
    let folder = tempfile::tempdir().unwrap();
    let environment = Environment {
        state_root: folder.path().join("rehearse"),
        agent: Some(PathBuf::from(env!("CARGO_BIN_EXE_rehearse"))),
        ..Environment::of_process()
    };
    let mut builder = Cluster::builder()
        .engine_request(engine)
        .servers(if scenario.servers > 3 { 5 } else { 3 })
        .clients(u16::try_from(scenario.clients.max(3)).unwrap())
        .data_size(scenario.data_size())
        .environment(environment);
    if as_processes {
        builder = builder.as_processes();
        if needs_namespaces(scenario) {
            builder = builder.all_faults();
        }
    }
    let reports = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/rehearsals/tests");
    let options = Options {
        folder: Some(Folder::create(&reports, &scenario.name).unwrap()),
        ..Options::with_seed(SEED)
    };
    let cluster = builder.start().await;
    let cluster = cluster.unwrap_or_else(|error| panic!("{error}"));
    let mut request = runner::RunRequest::from(options);
    request.test.load = Some(runner::MachineLoad::calm());
    let report = runner::run_with(scenario, cluster.target(), request)
        .await
        .report;
    cluster.tear_down().await.unwrap();
    report
}
