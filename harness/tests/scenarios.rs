//! Runs each built-in scenario as a separate test, called `NAME::simulator`, on a new cluster of simulated agents with
//! faster timers.
//!
//! The quick ones are instead part of the main job of the command, which a plain `cargo test` runs from end to end. On
//! real Nomad, `docker/defaults.rs` runs two of them, and the third is `NAME::nomad_itself`.
//!
//! A test passes only if its scenario passes. If no simulated cluster can run a scenario here, its test is called
//! `NAME::simulator::is_skipped`, and checks only that.

mod evidence;
mod needs;

use std::path::Path;
use std::process::Command;

use libtest_mimic::Arguments;
use rehearse_cluster::process;
use rehearse_nomad::target::Capability;
use rehearse_scenario::report::{Report, Verdict};
use rehearse_scenario::scenario::{self, Scenario};

use evidence::TestFolder;
use needs::{Need, Test, find};

/// How many times faster the timers of simulated agents run, unless a scenario allows less.
const TIME_SCALE: u32 = 5;

/// Values for the scenarios that have these variables. Without optimisation, simulated agents would need a whole
/// processor for the default load.
const LIGHT_LOAD: [(&str, u32); 3] = [("writes", 5), ("requests", 10), ("children", 20)];

/// The scenarios of a plain `cargo test`. The first two are those of the README.
const QUICK: [&str; 3] = ["leader-failover", "job-rollout", "mutual-tls-refusals"];

/// The scenarios of the gate: one for each kind of fault, and for each way to change a job. The others are variants.
const IN_GATE: [&str; 21] = [
    "backlog-beyond-capacity",
    "batch-periodic-dispatch",
    "broken-reload",
    "canary-promote",
    "certificate-rotation",
    "client-loss",
    "client-reconnects",
    "cluster-stop-start",
    "job-revert",
    "leader-full-disk",
    "leader-isolated",
    "leader-pause",
    "leader-rpc-blocked",
    "leader-starved",
    "mutual-tls-refusals",
    "node-drain",
    "one-way-line",
    "server-upgrade",
    "slow-follower",
    "snapshot-and-disaster-recovery",
    "wrong-gossip-key",
];

/// What these clusters never have. Simulated agents support one region, without Consul and Vault, and no test may end
/// other people's containers.
const NEVER: [Capability; 6] = [
    Capability::RealNomad,
    Capability::Snapshot,
    Capability::Federation,
    Capability::Consul,
    Capability::Vault,
    Capability::RestartEngine,
];

fn main() {
    let mut args = Arguments::from_args();
    // One cluster at a time, because they share the machine. For nextest, a test group does this.
    args.test_threads = Some(1);
    let mut library = scenario::built_in();
    for name in QUICK.into_iter().chain(IN_GATE) {
        let exists = library.iter().any(|scenario| scenario.name == name);
        assert!(exists, "there is no scenario `{name}`");
    }
    library.retain(|scenario| !QUICK[..2].contains(&scenario.name.as_str()));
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
    let folder = TestFolder::new();
    let target = if has_docker() { "docker" } else { "process" };
    let rehearse =
        |line: &str, code| output_of(command_in(folder.path()).args(line.split(' ')), code);
    let run = format!(
        "run --engine=simulator --pull=never --seed=1 --target={target} mutual-tls-refusals"
    );
    let printed = rehearse(
        &format!(
            "{run} leader-failover job-rollout --var=writes=5 --var=requests=10 --report=first"
        ),
        0,
    );
    assert!(printed.contains("3 passed (SIMULATED"), "{printed}");
    assert!(printed.lines().count() < 60, "{printed}");
    for report in reports_in(&folder.path().join("first")) {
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
    let is_quick = QUICK.contains(&scenario.name.as_str());
    let needs_namespaces = scenario.needs().into_iter().any(process::needs_namespaces);
    // Simulated agents run as plain processes, which start faster than containers.
    let (target, mut needs) = if is_quick && has_docker() {
        ("docker", vec![Need::Docker])
    } else if needs_namespaces {
        ("process", vec![Need::Agents, Need::Namespaces])
    } else {
        ("process", vec![Need::Agents])
    };
    if uses(&scenario, &[Capability::Throttle, Capability::Squeeze]) {
        needs.push(Need::Limits);
    }
    if uses(&scenario, &[Capability::Delay, Capability::Loss]) {
        needs.push(Need::Netem);
    }
    let (suffix, expected) = if is_quick {
        needs.push(Need::Nomad);
        ("nomad_itself", Verdict::Passed)
    } else if uses(&scenario, &NEVER) {
        ("simulator::is_skipped", Verdict::Skipped)
    } else {
        ("simulator", Verdict::Passed)
    };
    if expected == Verdict::Passed && !IN_GATE.contains(&scenario.name.as_str()) {
        needs.push(Need::Variant);
    }
    Test::new(&format!("{}::{suffix}", scenario.name), &needs, move || {
        assert_verdict(&scenario, target, expected);
    })
}

fn uses(scenario: &Scenario, capabilities: &[Capability]) -> bool {
    let needed = scenario.needs();
    capabilities
        .iter()
        .any(|capability| needed.contains(capability))
}

/// Runs a scenario on a new cluster. The seed is fixed, so that a failure can be repeated.
fn assert_verdict(scenario: &Scenario, target: &str, expected: Verdict) {
    let name = scenario.name.as_str();
    let folder = TestFolder::new();
    let reports = folder.path().join("reports");
    let mut command = command_in(folder.path());
    command.args(["run", name, "--seed=1", "--pull=never", "--target", target]);
    command.arg("--report").arg(&reports);
    if QUICK.contains(&name) {
        command.args(["--engine=binary", "--nomad-binary"]);
        command.arg(find::nomad().unwrap());
    } else {
        command.args(["--engine=simulator", &format!("--time-scale={TIME_SCALE}")]);
        for (key, value) in LIGHT_LOAD {
            if scenario
                .variables
                .iter()
                .any(|variable| variable.name == key)
            {
                command.arg(format!("--var={key}={value}"));
            }
        }
        if scenario.data_size().is_some() {
            command.arg("--data-size=64MiB");
        }
    }
    let code = if expected == Verdict::Skipped { 31 } else { 0 };
    let printed = output_of(&mut command, code);
    let verdicts: Vec<_> = reports_in(&reports)
        .iter()
        .map(|report| report.verdict)
        .collect();
    assert_eq!(verdicts, [expected], "\n{printed}");
}

/// Returns the command, with its state in this folder, and without the user's settings.
fn command_in(folder: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_rehearse"));
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("REHEARSE_")) {
        command.env_remove(name);
    }
    command
        .current_dir(folder)
        .env("XDG_STATE_HOME", folder)
        .env("REHEARSE_TEST_LOAD", "patient");
    command
}

/// Checks the exit code of a command, and returns all that it has printed.
fn output_of(command: &mut Command, code: i32) -> String {
    let output = command.output().unwrap();
    let printed = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{command:?}\n{printed}");
    printed
}

fn reports_in(folder: &Path) -> Vec<Report> {
    let results = std::fs::read(folder.join("results.json")).unwrap();
    serde_json::from_slice(&results).unwrap()
}
