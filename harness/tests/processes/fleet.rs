//! Runs that are spread over a Nomad cluster: here, one of processes.

use std::collections::BTreeMap;

use rehearse_live::attach::ApiCredentials;
use rehearse_live::cluster::ApiCredentialFiles;
use rehearse_nomad::client::Api;
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, BufReader};

use super::{COMMAND_MAX, Sandbox, TICK};

crate::tests! {
    runs_whose_reports_were_lost_with_a_node_are_repeated: [Nightly],
    a_soak_that_failed_on_a_fleet_can_be_made_small: [Agents, Variant],
    workers_need_a_mark_that_the_token_can_see: [Agents],
    the_dry_run_prints_no_secret: [],
    a_worker_runs_beside_a_nomad_client_that_listens_on_all_addresses: [Agents, Namespaces],
}

/// A seed whose first fault stops the leader.
const SEED: u64 = 5;
/// The node pool of the workers.
const POOL: &str = "rehearsals";

/// Starts the cluster `fleet` with this many clients.
async fn start_fleet(sandbox: &Sandbox, clients: &str) {
    let pool = format!("client.node_pool={POOL}");
    let up = ["up", "fleet", "--servers", "1", "--clients", clients];
    sandbox.run_ok(&[&up[..], &["--set", &pool]].concat()).await;
}

/// Returns the variables of `nomad` for the cluster `fleet`.
async fn variables(sandbox: &Sandbox) -> BTreeMap<String, String> {
    let exports = sandbox.run_ok(&["env", "fleet"]).await;
    let pairs = exports
        .lines()
        .filter_map(|line| line.strip_prefix("export ")?.split_once('='));
    pairs
        .map(|(key, value)| (key.to_owned(), value.trim_matches('\'').to_owned()))
        .collect()
}

/// Allows workers on the cluster `fleet`, and returns its API.
async fn mark(sandbox: &Sandbox) -> Api {
    let keys = ApiCredentials::read(&ApiCredentialFiles::default(), &variables(sandbox).await);
    let api = keys.unwrap().api().unwrap();
    let servers = api.members().await.unwrap().members;
    let mark = json!({ "Name": "rehearse-faults-global", "Description": servers[0].tags["id"] });
    api.post_value("namespace", &mark).await.unwrap();
    api
}

/// Returns the command, which submits its runs to the cluster `fleet`.
async fn on_fleet(sandbox: &Sandbox, args: &[&str]) -> tokio::process::Command {
    let program = env!("CARGO_BIN_EXE_rehearse");
    let fleet = [
        "--fleet",
        "--yes",
        "--namespace",
        "default",
        "--node-pool",
        POOL,
        "--program",
        program,
    ];
    let mut command = sandbox.rehearse(&[args, &fleet].concat());
    command.envs(variables(sandbox).await);
    command
}

async fn workers_need_a_mark_that_the_token_can_see() {
    let sandbox = Sandbox::new();
    start_fleet(&sandbox, "1").await;
    let run = ["run", "mutual-tls-refusals"];
    let (code, _, err) = sandbox.texts(on_fleet(&sandbox, &run).await).await;
    assert_eq!(code, 2, "{err}");
    assert!(
        err.contains("hint: nomad namespace apply -description 'servers "),
        "{err}"
    );

    let api = mark(&sandbox).await;
    let rules = "node { policy = \"read\" }\nnamespace \"default\" { policy = \"write\" }";
    let policy = json!({ "Name": "workers", "Rules": rules });
    api.post_value("acl/policy/workers", &policy).await.unwrap();
    let token = json!({ "Type": "client", "Policies": ["workers"] });
    let token = api.post_value("acl/token", &token).await.unwrap();
    let mut command = on_fleet(&sandbox, &run).await;
    command.env("NOMAD_TOKEN", token["SecretID"].as_str().unwrap());
    let (code, _, err) = sandbox.texts(command).await;
    assert_eq!(code, 2, "{err}");
    assert!(err.contains("the token may not see whether"), "{err}");

    assert_eq!(api.jobs_with_prefix("rehearse").await.unwrap(), [""; 0]);
    sandbox.run_ok(&["down", "fleet"]).await;
    sandbox.assert_nothing_left().await;
}

async fn the_dry_run_prints_no_secret() {
    let sandbox = Sandbox::new();
    let line = "run leader-failover --fleet --namespace n --node-pool p --engine release \
                --program https://ci:TEST-1@files.test/r?token=TEST-2&checksum=sha256:00 \
                --releases http://ci:TEST-3@mirror.test --set telemetry.circonus_api_token=TEST4 \
                --set server.raft_multiplier=2";
    for format in ["--format=text", "--format=json"] {
        let mut command = sandbox.rehearse(&Vec::from_iter(line.split(' ').chain([format])));
        command
            .env_remove("NOMAD_ADDR")
            .env_remove("REHEARSE_NOMAD_BINARY");
        let (code, out, err) = sandbox.texts(command).await;
        let printed = out + &err;
        assert!(code == 0 && !printed.contains("TEST"), "{printed}");
        for shown in ["circonus_api_token=(secret)", "raft_multiplier=2"] {
            assert!(printed.contains(shown), "{printed}");
        }
    }
}

async fn runs_whose_reports_were_lost_with_a_node_are_repeated() {
    let sandbox = Sandbox::new();
    start_fleet(&sandbox, "2").await;
    mark(&sandbox).await;
    let runs = [
        "run",
        "mutual-tls-refusals",
        "--repeat",
        "2",
        "--seed",
        "7",
        "--workers",
        "2",
    ];
    let mut killed = on_fleet(&sandbox, &runs).await;
    let mut killed = killed.stderr(std::process::Stdio::piped()).spawn().unwrap();
    let mut stderr = BufReader::new(killed.stderr.take().unwrap()).lines();
    while !stderr
        .next_line()
        .await
        .unwrap()
        .expect("it submits a job")
        .contains("submitted job")
    {}
    killed.kill().await.unwrap();
    let status = ["job", "status", "rehearse-run-7-2", "--cluster", "fleet"];
    let look = || async {
        let state = sandbox.run_ok(&status).await;
        if state.contains(", dead") {
            PollOutcome::Done(())
        } else {
            PollOutcome::Silent(state)
        }
    };
    eventually(COMMAND_MAX, TICK, "the job ends", look)
        .await
        .unwrap();
    sandbox.run_ok(&["stop", "fleet", "client-2"]).await;
    let command = on_fleet(&sandbox, &runs).await;
    let output = sandbox.output(command).await;
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{stderr}");
    for expected in ["which has ended", "because their node is gone: 1", "2 of 2"] {
        assert!(stderr.contains(expected), "{expected}: {stderr}");
    }
    sandbox.run_ok(&["down", "fleet"]).await;
    sandbox.assert_nothing_left().await;
}

async fn a_soak_that_failed_on_a_fleet_can_be_made_small() {
    let sandbox = Sandbox::new();
    start_fleet(&sandbox, "1").await;
    mark(&sandbox).await;
    let seed = SEED.to_string();
    let soak = [
        "soak",
        "--for",
        "1s",
        "--time-scale",
        "10",
        "--plant",
        "no-failover",
        "--seed",
        &seed,
        "--report",
        "reports",
    ];
    let soak = on_fleet(&sandbox, &soak).await;
    let output = sandbox.output(soak).await;
    let stderr = String::from_utf8_lossy(&output.stderr);
    // On a busy machine, the soak may be inconclusive. Then there is no hint.
    match output.status.code() {
        Some(30) => assert!(stderr.contains("soak --shrink reports/"), "{stderr}"),
        code => assert_eq!(code, Some(31), "{stderr}"),
    }
    let schedule = format!("reports/soak-{SEED}.scenario.hcl");
    sandbox.run_ok(&["scenario", "check", &schedule]).await;
    sandbox.run_ok(&["down", "fleet"]).await;
    sandbox.assert_nothing_left().await;
}

async fn a_worker_runs_beside_a_nomad_client_that_listens_on_all_addresses() {
    const BESIDE: &str = "import socket, subprocess, sys
subprocess.check_call(['ip', 'link', 'set', 'lo', 'up'])
with socket.create_server(('0.0.0.0', 4646)):
    sys.exit(subprocess.call(sys.argv[1:]))";
    let sandbox = Sandbox::new();
    let worker = sandbox.rehearse(&["run", "mutual-tls-refusals"]);
    let worker = worker.as_std();
    let mut beside = tokio::process::Command::new("unshare");
    beside
        .args(["--net", "python3", "-c", BESIDE])
        .arg(worker.get_program())
        .args(worker.get_args())
        .envs(
            worker
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        )
        .env_remove("REHEARSE_NOMAD_BINARY")
        .current_dir(worker.get_current_dir().unwrap());
    let output = sandbox.output(beside).await;
    assert!(output.status.success(), "{output:?}");
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("1 passed"),
        "{output:?}"
    );
}
