//! Runs each built-in scenario as a separate test, called `NAME::ENGINE`, on a new cluster: always on simulated
//! agents, and also on real Nomad if `REHEARSE_NOMAD_BINARY` is set.
//!
//! All but two are marked as ignored; `ci/nightly.sh` runs them. Without a Docker engine, the agents are plain
//! processes. Skipped and inconclusive scenarios are reported with a message, or fail if `REHEARSE_REQUIRE_DOCKER=1` is
//! set. The reports are in `target/rehearsals/tests`.

use std::path::{Path, PathBuf};

use libtest_mimic::{Arguments, Failed, Trial};
use nomad_harness::Cluster;
use nomad_harness::docker;
use nomad_harness::engine::{EngineKind, EngineRequest};
use nomad_harness::environment::Environment;
use nomad_harness::process::Processes;
use nomad_harness::report::{self, Report, Verdict};
use nomad_harness::runner::{self, Folder, Options};
use nomad_harness::scenario::{self, Scenario};
use nomad_harness::spec::Arch;

/// The seed of every run, so that a failure can be repeated.
const SEED: u64 = 1;

/// The scenarios that every test run includes.
const QUICK: [&str; 2] = ["leader-failover", "mutual-tls-refusals"];

fn main() {
    let mut args = Arguments::from_args();
    // One cluster at a time, because they share the machine. For nextest, a test group does this.
    args.test_threads = Some(1);
    let mut trials = Vec::new();
    for scenario in scenario::built_in() {
        for (word, engine) in engines() {
            let scenario = scenario.clone();
            let name = format!("{}::{word}", scenario.name);
            let nightly = !QUICK.contains(&scenario.name.as_str());
            let trial = Trial::test(name, move || run(&scenario, engine));
            trials.push(trial.with_ignored_flag(nightly));
        }
    }
    libtest_mimic::run(&args, trials).exit();
}

/// Returns the available engines, by name.
fn engines() -> Vec<(&'static str, EngineRequest)> {
    let simulator = EngineRequest {
        kind: EngineKind::Simulator,
        ..EngineRequest::default()
    };
    let mut engines = vec![("simulator", simulator)];
    if let (Some(path), Some(arch)) = (std::env::var_os("REHEARSE_NOMAD_BINARY"), Arch::host()) {
        let binary = EngineRequest {
            kind: EngineKind::Binary,
            binaries: [(arch, PathBuf::from(path))].into(),
            ..EngineRequest::default()
        };
        engines.push(("binary", binary));
    }
    engines
}

fn run(scenario: &Scenario, engine: EngineRequest) -> Result<(), Failed> {
    let runtime = tokio::runtime::Runtime::new()?;
    let Some(report) = runtime.block_on(on_a_cluster(scenario, engine))? else {
        return Ok(());
    };
    let summary = report::summary(std::slice::from_ref(&report));
    match report.verdict {
        Verdict::Passed => Ok(()),
        // Skipped, because this machine or engine does not support it.
        Verdict::Skipped => {
            eprintln!("{summary}");
            Ok(())
        }
        // Inconclusive, because the machine was too busy. This fails only if Docker is required, as in CI.
        Verdict::Inconclusive if !docker_is_required() => {
            eprintln!("\n*** INCONCLUSIVE, nothing was proved ***\n{summary}");
            Ok(())
        }
        Verdict::Failed | Verdict::Inconclusive => Err(summary.into()),
    }
}

fn docker_is_required() -> bool {
    std::env::var_os("REHEARSE_REQUIRE_DOCKER").is_some()
}

/// Runs the scenario on a new cluster. Returns `None` if the cluster cannot be created on this machine.
async fn on_a_cluster(
    scenario: &Scenario,
    engine: EngineRequest,
) -> Result<Option<Report>, Failed> {
    let folder = tempfile::tempdir()?;
    let environment = Environment {
        state_root: folder.path().join("rehearse"),
        agent: Some(PathBuf::from(env!("CARGO_BIN_EXE_rehearse"))),
        ..Environment::of_process()
    };
    let connected = docker::connect(&environment).await;
    if let Err(error) = &connected {
        if docker_is_required() {
            return Err(format!("REHEARSE_REQUIRE_DOCKER is set, and: {error}").into());
        }
        if !Processes::is_supported() {
            eprintln!("\n*** SKIPPED, nothing was tested: {error} ***\n");
            return Ok(None);
        }
        eprintln!("\n*** Not tested in containers: {error} ***\n");
    }
    // Simulated agents support only one region. Scenarios that need several are then skipped with a reason.
    let simulated = engine.kind == EngineKind::Simulator;
    let (clients, further) = match scenario.regions.as_slice() {
        [_, further @ ..] if !simulated => (scenario.clients, further),
        _ => (scenario.clients.max(3), [].as_slice()),
    };
    let first = scenario.regions.first().map_or("global", String::as_str);
    let mut builder = Cluster::builder()
        .engine_request(engine)
        .servers(if scenario.servers > 3 { 5 } else { 3 })
        .clients(u16::try_from(clients)?)
        .region(first)
        .federated_with(further)
        .data_size(scenario.data_size())
        .environment(environment.clone());
    if connected.is_err() {
        // Skipped with a message.
        builder = builder.as_processes().all_faults();
        if Processes::new(&environment)
            .lacks_namespaces()
            .await
            .is_some()
        {
            builder = builder.data_size(None);
        }
    }
    let cluster = builder.start().await?;
    let reports = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/rehearsals/tests");
    let options = Options {
        folder: Some(Folder::create(&reports, &scenario.name)?),
        ..Options::with_seed(SEED)
    };
    let report = runner::run(scenario, cluster.target(), options).await;
    cluster.tear_down().await?;
    Ok(Some(report))
}
