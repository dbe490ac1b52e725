//! Signals end a command although Docker hangs. The command reaches the daemon through a socket that the test stops.

use std::process::Stdio;

use nix::sys::signal::Signal;
use rehearse_cluster::docker::labels;
use rehearse_nomad::poll::{PollOutcome, eventually};
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::net::{UnixListener, UnixStream};
use tokio::process::{Child, ChildStderr};
use tokio::sync::watch;

use super::Sandbox;
use super::leftovers::{SOON, TICK, signal, wait_for_reaper, word_after};

crate::tests! {
    a_second_signal_ends_a_run_and_its_cluster_is_removed_later: [Docker, Routes],
    a_second_signal_ends_up_and_its_cluster_is_removed_later: [Docker, Routes, Variant],
    a_fault_on_a_cluster_that_stays_is_worth_a_longer_wait: [Docker, Routes, Variant],
}

const SMALL: &str = "--engine simulator --servers 1 --clients 1";
const SCENARIO: &str = r#"scenario "paused" {
  description = "waits to be interrupted"
  needs {
    servers = 1
    clients = 1
  }
  inject "pause" { on = "client-1" }
  hold { lasting = "5m" }
}"#;

struct Daemon {
    host: String,
    hangs: watch::Sender<bool>,
}

impl Daemon {
    fn start(sandbox: &Sandbox) -> Self {
        let path = sandbox.folder.path().join("docker.sock");
        let listener = UnixListener::bind(&path).unwrap();
        let real = sandbox.docker.socket().unwrap();
        let (hangs, receiver) = watch::channel(false);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let daemon = UnixStream::connect(&real).await.unwrap();
                tokio::spawn(forward(client, daemon, receiver.clone()));
            }
        });
        Self {
            host: format!("unix://{}", path.display()),
            hangs,
        }
    }

    fn run(&self, sandbox: &Sandbox, arguments: &str) -> Running {
        std::fs::write(sandbox.folder.path().join("paused.hcl"), SCENARIO).unwrap();
        let mut command = sandbox.rehearse();
        command
            .args(arguments.split(' '))
            .env("DOCKER_HOST", &self.host)
            .current_dir(sandbox.folder.path())
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let lines = BufReader::new(child.stderr.take().unwrap()).lines();
        Running { child, lines }
    }
}

async fn forward(mut client: UnixStream, mut daemon: UnixStream, mut hangs: watch::Receiver<bool>) {
    let mut copy = std::pin::pin!(tokio::io::copy_bidirectional(&mut client, &mut daemon));
    while hangs.wait_for(|hangs| !hangs).await.is_ok() {
        tokio::select! {
            biased;
            _ = hangs.changed() => {}
            _ = &mut copy => return,
        }
    }
}

struct Running {
    child: Child,
    lines: Lines<BufReader<ChildStderr>>,
}

impl Running {
    /// Sends a signal, and waits until the command prints this.
    async fn signal(&mut self, which: Signal, response: &str) {
        signal(&self.child, which);
        self.expect(response).await;
    }

    async fn expect(&mut self, text: &str) -> String {
        word_after(text, &mut self.lines).await
    }

    async fn assert_ends(mut self) {
        assert_eq!(self.child.wait().await.unwrap().code(), Some(130));
    }
}

async fn a_second_signal_ends_a_run_and_its_cluster_is_removed_later() {
    let sandbox = Sandbox::new().await;
    let daemon = Daemon::start(&sandbox);
    let mut run = daemon.run(&sandbox, &format!("run paused.hcl --verbose {SMALL}"));
    let cluster = run.expect(" on cluster `").await;
    run.expect("step 2 of 2").await;

    daemon.hangs.send_replace(true);
    // As `timeout` does.
    signal(&run.child, Signal::SIGTERM);
    run.signal(
        Signal::SIGINT,
        "waiting until its clusters and containers are removed",
    )
    .await;
    run.signal(Signal::SIGINT, "ended early").await;
    run.assert_ends().await;

    daemon.hangs.send_replace(false);
    wait_for_reaper(&sandbox, &cluster).await;
}

async fn a_second_signal_ends_up_and_its_cluster_is_removed_later() {
    let sandbox = Sandbox::new().await;
    let daemon = Daemon::start(&sandbox);
    let mut up = daemon.run(&sandbox, &format!("up abandoned {SMALL}"));
    let look = || async {
        let filter = [(labels::CLUSTER, Some("abandoned"))];
        match sandbox.docker.containers(&filter).await.unwrap().len() {
            0 => PollOutcome::NotYet("none".to_owned()),
            _ => PollOutcome::Done(()),
        }
    };
    eventually(SOON, TICK, "a container", look).await.unwrap();

    daemon.hangs.send_replace(true);
    up.signal(Signal::SIGTERM, "interrupted; waiting until")
        .await;
    up.signal(Signal::SIGTERM, "ended early").await;
    up.assert_ends().await;

    daemon.hangs.send_replace(false);
    wait_for_reaper(&sandbox, "abandoned").await;
}

async fn a_fault_on_a_cluster_that_stays_is_worth_a_longer_wait() {
    let sandbox = Sandbox::new().await;
    let up = format!("up stays {SMALL}");
    sandbox.run_ok(&Vec::from_iter(up.split(' '))).await;
    let daemon = Daemon::start(&sandbox);
    let interrupt_twice = async || {
        let mut run = daemon.run(&sandbox, "run paused.hcl --verbose --cluster stays");
        run.expect("step 2 of 2").await;
        daemon.hangs.send_replace(true);
        run.signal(
            Signal::SIGINT,
            "waiting until this is healed: `pause` on `client-1`",
        )
        .await;
        run.signal(Signal::SIGTERM, "A third Ctrl-C").await;
        run
    };

    let mut run = interrupt_twice().await;
    daemon.hangs.send_replace(false);
    run.child.wait().await.unwrap();
    let (_, _, err) = sandbox.run(&["status", "stays"]).await;
    assert!(!err.contains("`pause`"), "{err}");

    let mut run = interrupt_twice().await;
    run.signal(
        Signal::SIGINT,
        "still on the cluster: `pause` on `client-1`",
    )
    .await;
    run.expect("hint: rehearse heal stays").await;
    run.assert_ends().await;
    sandbox.run_ok(&["down", "stays"]).await;
    sandbox.assert_nothing_left("stays").await;
}
