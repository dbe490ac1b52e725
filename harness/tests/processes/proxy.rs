//! `rehearse proxy`, and a test's `proxy_env()`.

use std::process::Stdio;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use nomad_harness::ClusterExt as _;
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::process::{Child, Command};

use super::{SOON, Sandbox, TICK};

crate::tests! {
    requests_go_to_the_leader_and_its_streams_end_when_it_is_paused: [Agents, Variant],
    a_command_gets_the_signal_and_can_use_the_proxy_until_it_ends: [Agents],
    the_proxy_accepts_again_after_it_has_run_out_of_file_descriptors: [Agents],
}

async fn get(url: &str, token: &str) -> reqwest::Result<reqwest::Response> {
    let client = reqwest::Client::builder().no_proxy().build()?;
    let response = client.get(url).header("X-Nomad-Token", token).send().await;
    response?.error_for_status()
}

async fn requests_go_to_the_leader_and_its_streams_end_when_it_is_paused() {
    let sandbox = Sandbox::new();
    let cluster = sandbox.builder().clients(0).start().await.unwrap();
    let env = cluster.proxy_env().unwrap();
    let address = env["NOMAD_ADDR"].replace("127.0.0.1", "localhost");
    let get = async |path| {
        get(&format!("{address}/v1/{path}"), &env["NOMAD_TOKEN"])
            .await
            .unwrap()
    };
    // The first server is a follower in the second round at the latest.
    for _ in 0..2 {
        let leader = cluster.leader().await.unwrap();
        let agent: Value = get("agent/self").await.json().await.unwrap();
        let name = agent["member"]["Name"].as_str().unwrap();
        assert!(name.starts_with(leader.name().as_str()), "{name}");
        let events = get("event/stream").await;
        leader.pause().await.unwrap();
        let ended = tokio::time::timeout(3 * SOON, events.bytes()).await;
        ended.expect("it ends").expect_err("it is not complete");
        cluster.heal().await.unwrap();
    }
    cluster.tear_down().await.unwrap();
}

/// Starts a command, and returns it with its first line.
async fn start(mut command: Command) -> (Child, String) {
    command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut line = String::new();
    let mut output = BufReader::new(child.stdout.as_mut().unwrap());
    output.read_line(&mut line).await.unwrap();
    (child, line.trim().to_owned())
}

async fn a_command_gets_the_signal_and_can_use_the_proxy_until_it_ends() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up", "--servers=1", "--clients=0"]).await;
    for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP] {
        let script = "trap 'echo cleaning; read line; exit 7' INT TERM HUP; echo $NOMAD_ADDR; while sleep 0.05; do :; done";
        // A test that runs in the background may have inherited that some signals are ignored.
        let mut command = Command::new("env");
        command.args(["--default-signal", env!("CARGO_BIN_EXE_rehearse")]);
        command.args(["proxy", "--", "sh", "-c", script]);
        command
            .env("XDG_STATE_HOME", sandbox.folder.path())
            .kill_on_drop(true);
        let (mut proxy, address) = start(command).await;
        kill(Pid::from_raw(proxy.id().unwrap().cast_signed()), signal).unwrap();
        let mut lines = BufReader::new(proxy.stdout.take().unwrap()).lines();
        let line = tokio::time::timeout(SOON, lines.next_line()).await;
        assert_eq!(
            line.unwrap().unwrap().as_deref(),
            Some("cleaning"),
            "{signal}"
        );
        get(&format!("{address}/v1/status/leader"), "")
            .await
            .unwrap();
        proxy.stdin.take().unwrap().write_all(b"\n").await.unwrap();
        assert_eq!(proxy.wait().await.unwrap().code(), Some(7), "{signal}");
    }
    let mut nohup = Command::new("nohup");
    nohup
        .arg(env!("CARGO_BIN_EXE_rehearse"))
        .env("XDG_STATE_HOME", sandbox.folder.path());
    nohup.args(["proxy", "--", "sh", "-c", "kill -HUP $PPID $$; exit 7"]);
    assert_eq!(sandbox.texts(nohup).await.0, 7);
    sandbox.run_ok(&["down"]).await;
}

async fn the_proxy_accepts_again_after_it_has_run_out_of_file_descriptors() {
    const LIMIT: usize = 64;
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up", "--servers=1", "--clients=0"]).await;
    let (proxy, address) = start(sandbox.rehearse(&["proxy"])).await;
    let pid = proxy.id().unwrap();
    let mut limit = Command::new("prlimit");
    limit.args([format!("--pid={pid}"), format!("--nofile={LIMIT}")]);
    assert!(limit.status().await.unwrap().success());
    let mut connections = Vec::new();
    for _ in 0..LIMIT {
        connections.push(
            TcpStream::connect(address.trim_start_matches("http://"))
                .await
                .unwrap(),
        );
    }
    let open_files_are = async |wanted: std::ops::Range<usize>| {
        let look = || async {
            match std::fs::read_dir(format!("/proc/{pid}/fd"))
                .unwrap()
                .count()
            {
                open if wanted.contains(&open) => PollOutcome::Done(()),
                open => PollOutcome::NotYet(format!("{open} open files")),
            }
        };
        eventually(SOON, TICK, "open files", look).await.unwrap();
    };
    open_files_are(LIMIT..usize::MAX).await;
    drop(connections);
    open_files_are(0..LIMIT / 2).await;
    let url = format!("{address}/v1/status/leader");
    let response = tokio::time::timeout(Duration::from_secs(60), get(&url, "")).await;
    response.unwrap().unwrap();
    sandbox.run_ok(&["down"]).await;
}
