//! `up` and `run` leave nothing behind, even if they are interrupted or killed.

use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rehearse_cluster::docker::labels;
use rehearse_nomad::poll::{PollOutcome, eventually};
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::process::{ChildStderr, Command};

use super::Sandbox;

crate::tests! {
    an_interrupted_up_removes_everything: [Docker],
    sweep_removes_what_a_killed_up_left: [Docker],
    a_killed_run_leaves_only_its_logs: [Docker],
    a_cluster_lives_as_long_as_its_run_although_the_hostname_changes: [Docker, Namespaces],
    up_replaces_the_cluster_of_a_killed_up: [Docker],
    a_container_killed_from_outside_while_up_waits_is_named: [Docker],
    a_cluster_with_missing_parts_can_be_removed: [Docker],
}

pub const SOON: Duration = Duration::from_secs(30);
pub const TICK: Duration = Duration::from_millis(5);

impl Sandbox {
    /// Starts an `up`, and returns when it has created at least `containers` containers.
    async fn up_until(&self, name: &str, containers: usize) -> tokio::process::Child {
        let child = self
            .rehearse()
            .args(["up", name, "--engine", "simulator"])
            .stdout(std::process::Stdio::piped())
            .stderr(std::process::Stdio::piped())
            .spawn()
            .expect("it starts");
        let look = || async {
            let filter = [(labels::CLUSTER, Some(name))];
            let found = self.docker.containers(&filter).await.expect("a list");
            if found.len() >= containers {
                PollOutcome::Done(())
            } else {
                PollOutcome::NotYet(format!("{} containers", found.len()))
            }
        };
        eventually(SOON, TICK, "containers", look)
            .await
            .expect("they appear");
        child
    }

    /// Runs `sweep`, and returns the lines about `cluster`. If other programs use the same Docker engine, `sweep` may
    /// report a network of theirs that cannot be removed. This does not fail the test.
    async fn sweep(&self, cluster: &str) -> String {
        let (code, out, err) = self.run(&["sweep"]).await;
        let of_others = code == 10
            && err.contains("Docker keeps a network")
            && !err.contains(&format!("`{cluster}`"));
        assert!(code == 0 || of_others, "exit code {code}\n{out}\n{err}");
        let of_this = |line: &&str| line.contains(&format!("`{cluster}`"));
        out.lines().filter(of_this).collect()
    }
}

pub fn signal(child: &tokio::process::Child, signal: Signal) {
    let pid = child.id().expect("it was not waited for");
    kill(Pid::from_raw(pid.try_into().expect("it is small")), signal).expect("it runs");
}

async fn an_interrupted_up_removes_everything() {
    let sandbox = Sandbox::new().await;
    for (number, which) in [(1, Signal::SIGINT), (4, Signal::SIGTERM)] {
        let child = sandbox.up_until("broken", number).await;
        signal(&child, which);
        let output = child.wait_with_output().await.unwrap();
        let err = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(130), "{which}: {err}");
        assert!(
            err.contains("interrupted while cluster `broken` was starting"),
            "{err}"
        );
        sandbox.assert_nothing_left("broken").await;
    }
}

async fn sweep_removes_what_a_killed_up_left() {
    let sandbox = Sandbox::new().await;
    for number in [1, 3, 6] {
        let mut child = sandbox.up_until("killed", number).await;
        child.kill().await.unwrap();
        let out = sandbox.sweep("killed").await;
        assert!(out.contains("removed what was left of `killed`"), "{out}");
        sandbox.assert_nothing_left("killed").await;
    }
}

async fn a_killed_run_leaves_only_its_logs() {
    let sandbox = Sandbox::new().await;
    let reports = sandbox.folder.path().join("reports");
    let mut command = sandbox.rehearse();
    command
        .args([
            "run",
            "leader-failover",
            "--engine",
            "simulator",
            "--report",
        ])
        .arg(&reports);
    let mut child = command
        .stderr(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let cluster = word_after(" on cluster `", &mut lines).await;
    child.kill().await.unwrap();
    wait_for_reaper(&sandbox, &cluster).await;
    let log = reports.join(format!("killed-{cluster}/server-1.log"));
    assert_ne!(std::fs::read_to_string(log).unwrap(), "");
}

/// Waits until a run prints `text`, and returns what follows, up to a backtick.
pub async fn word_after(text: &str, lines: &mut Lines<BufReader<ChildStderr>>) -> String {
    loop {
        let line = lines.next_line().await.unwrap().expect("the run goes on");
        if let Some((_, rest)) = line.split_once(text) {
            break rest.split('`').next().unwrap().to_owned();
        }
    }
}

pub async fn wait_for_reaper(sandbox: &Sandbox, cluster: &str) {
    let look = || async {
        match sandbox.left_of(cluster).await {
            left if left.is_empty() => PollOutcome::Done(()),
            left => PollOutcome::NotYet(left.join(", ")),
        }
    };
    eventually(2 * SOON, 40 * TICK, "nothing is left", look)
        .await
        .unwrap();
}

async fn a_cluster_lives_as_long_as_its_run_although_the_hostname_changes() {
    let sandbox = Sandbox::new().await;
    let folder = sandbox.folder.path();
    let scenario = r#"scenario "idle" {
      description = "waits to be killed"
      needs {
        servers = 1
        clients = 0
      }
      expect "leader" { throughout = "3s" }
      call {
        at     = "server-1"
        path   = "/v1/job/never-registered"
        within = "10m"
      }
    }"#;
    std::fs::write(folder.join("idle.hcl"), scenario).unwrap();
    let rehearse = sandbox.rehearse();
    let variables = rehearse.as_std().get_envs();
    let mut child = Command::new("unshare")
        .arg("--uts")
        .arg(rehearse.as_std().get_program())
        .args("run idle.hcl --engine simulator --verbose --report reports".split(' '))
        .envs(variables.filter_map(|(name, value)| Some((name, value?))))
        .env_remove("REHEARSE_NOMAD_BINARY")
        .envs(crate::needs::MUST_PASS)
        .current_dir(folder)
        .stderr(std::process::Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let cluster = word_after(" on cluster `", &mut lines).await;
    let renamed = Command::new("nsenter")
        .arg(format!("--uts=/proc/{}/ns/uts", child.id().unwrap()))
        .args(["hostname", "renamed.test"])
        .status();
    assert!(renamed.await.unwrap().success());
    word_after("never-registered", &mut lines).await;
    let logs = folder.join(format!("reports/killed-{cluster}"));
    assert!(!logs.exists(), "the reaper took the run for dead");
    child.kill().await.unwrap();
    wait_for_reaper(&sandbox, &cluster).await;
    assert!(logs.exists());
}

async fn up_replaces_the_cluster_of_a_killed_up() {
    let sandbox = Sandbox::new().await;
    let mut child = sandbox.up_until("again", 2).await;
    child.kill().await.unwrap();
    let (code, out, err) = sandbox.run(&["up", "again", "--engine", "simulator"]).await;
    assert_eq!(code, 0, "{out}\n{err}");
    assert!(
        err.contains("note: removed what was left of `again`"),
        "{err}"
    );
    let (code, _, err) = sandbox.run(&["up", "again", "--engine", "simulator"]).await;
    assert_eq!(code, 2, "{err}");
    assert!(
        err.contains("cluster `again` already exists (running)"),
        "{err}"
    );
    let swept = sandbox.sweep("again").await;
    assert_eq!(swept, "", "sweep keeps a complete cluster");
    sandbox.run_ok(&["down", "again"]).await;
    sandbox.assert_nothing_left("again").await;
}

async fn a_container_killed_from_outside_while_up_waits_is_named() {
    let sandbox = Sandbox::new().await;
    let child = sandbox.up_until("hurt", 6).await;
    let filter = [
        (labels::CLUSTER, Some("hurt")),
        (labels::AGENT, Some("server-2")),
    ];
    let victim = || async {
        let found = sandbox.docker.containers(&filter).await.expect("a list");
        match found.first() {
            Some(container) => match sandbox.docker.kill_container(&container.id).await {
                Ok(()) => PollOutcome::Done(()),
                Err(error) => PollOutcome::NotYet(error.to_string()),
            },
            None => PollOutcome::NotYet("no container".to_owned()),
        }
    };
    eventually(SOON, TICK, "a running server-2", victim)
        .await
        .unwrap();
    let output = child.wait_with_output().await.unwrap();
    let err = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(20), "{err}");
    assert!(
        err.contains("`server-2` of cluster `hurt` ended with exit code 137"),
        "{err}"
    );
    sandbox.assert_nothing_left("hurt").await;
}

async fn a_cluster_with_missing_parts_can_be_removed() {
    let sandbox = Sandbox::new().await;
    let up = [
        "up",
        "half",
        "--engine",
        "simulator",
        "--servers",
        "1",
        "--clients",
        "2",
    ];
    sandbox.run_ok(&up).await;
    let filter = [
        (labels::CLUSTER, Some("half")),
        (labels::AGENT, Some("client-1")),
    ];
    for container in sandbox.docker.containers(&filter).await.unwrap() {
        sandbox
            .docker
            .remove_container(&container.id)
            .await
            .unwrap();
    }
    let status = sandbox.run_ok(&["status", "half"]).await;
    assert!(status.contains("gone"), "{status}");
    let (code, _, err) = sandbox.run(&["start", "half"]).await;
    assert_eq!(code, 10, "{err}");
    assert!(err.contains("`client-1` is gone"), "{err}");
    sandbox.run_ok(&["down", "half"]).await;
    sandbox.assert_nothing_left("half").await;

    // Also if only the folder is left, because all Docker objects were removed.
    sandbox.run_ok(&up).await;
    let filter = [(labels::CLUSTER, Some("half"))];
    for container in sandbox.docker.containers(&filter).await.unwrap() {
        sandbox
            .docker
            .remove_container(&container.id)
            .await
            .unwrap();
    }
    for network in sandbox.docker.networks().await.unwrap() {
        if labels::get(&network.labels, labels::CLUSTER) == Some("half") {
            sandbox.docker.remove_network(&network.id).await.unwrap();
        }
    }
    for volume in sandbox.docker.volumes(&filter).await.unwrap() {
        sandbox.docker.remove_volume(&volume.name).await.unwrap();
    }
    assert!(sandbox.environment.state_root.join("half").exists());
    sandbox.sweep("half").await;
    sandbox.assert_nothing_left("half").await;
}
