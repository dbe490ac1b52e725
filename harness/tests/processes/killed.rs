//! If a command is killed, its cluster of plain processes disappears, without `sweep`.

use std::process::Stdio;

use nomad_harness::poll::{Look, eventually};
use nomad_harness::target::Target as _;

use super::{SOON, Sandbox, TICK};

crate::tests! {
    a_killed_up_leaves_nothing: [Agents],
    a_killed_run_leaves_nothing: [Agents],
    the_cluster_of_a_successful_up_keeps_running: [Agents],
    a_failed_test_ends_although_it_did_not_remove_its_cluster: [Agents],
}

impl Sandbox {
    /// Starts a command, and kills it when this number of agents is running.
    async fn kill_once(&self, args: &[&str], agents: usize) {
        let mut command = self.rehearse(args);
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let mut child = child.expect("it starts");
        let look = || async {
            let left = self.left();
            let is_agent = |line: &&String| line.contains(" supervise ");
            match left.iter().filter(is_agent).count() {
                found if found >= agents => Look::Done(()),
                found => Look::NotYet(format!("{found} agents")),
            }
        };
        let found = eventually(SOON, TICK, "agents", look).await;
        found.expect("they start");
        child.kill().await.expect("it runs");
        let status = child.wait().await.unwrap();
        assert_eq!(status.code(), None, "{args:?} exited before the kill");
    }
}

async fn a_killed_up_leaves_nothing() {
    let sandbox = Sandbox::new();
    // The servers never find each other, so `up` cannot finish before the kill, and rightly keep its cluster.
    let no_peers = r#"server.server_join.retry_join=["127.0.0.1:0"]"#;
    for agents in [1, 3, 5] {
        sandbox
            .kill_once(&["up", "killed", "--set", no_peers], agents)
            .await;
        sandbox.assert_nothing_left().await;
    }
}

async fn a_killed_run_leaves_nothing() {
    let sandbox = Sandbox::new();
    // For the second scenario, agents have separate networks if the system allows it.
    for scenario in ["leader-failover", "leader-isolated"] {
        sandbox
            .kill_once(&["run", scenario, "--repeat=100", "--jobs=1"], 6)
            .await;
        sandbox.assert_nothing_left().await;
    }
}

async fn the_cluster_of_a_successful_up_keeps_running() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up", "stays"]).await;
    // The guard process, which would stop the cluster after a kill, must exit by itself.
    let look = || async {
        let left = self::guards(&sandbox);
        match left {
            0 => Look::Done(()),
            _ => Look::NotYet(format!("{left} guards")),
        }
    };
    eventually(SOON, TICK, "the guard ends", look)
        .await
        .unwrap();
    let status = sandbox.run_ok(&["status", "stays"]).await;
    let agents = status
        .lines()
        .filter(|line| line.starts_with("server-") || line.starts_with("client-"));
    assert_eq!(
        agents.filter(|line| line.contains(" running ")).count(),
        6,
        "{status}"
    );
    assert!(status.contains(" leader"), "{status}");
    sandbox.run_ok(&["down", "stays"]).await;
    sandbox.assert_nothing_left().await;
}

fn guards(sandbox: &Sandbox) -> usize {
    let left = sandbox.left();
    left.iter().filter(|line| line.contains(" guard ")).count()
}

/// A cluster that is never dropped, e.g. one in a `static`, must not keep the runtime of the test from ending.
fn a_failed_test_ends_although_it_did_not_remove_its_cluster() {
    let sandbox = Sandbox::new();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let cluster = runtime.block_on(sandbox.builder().servers(1).clients(0).start());
    let cluster = cluster.unwrap();
    let name = cluster.target().name().to_owned();
    std::mem::forget(cluster);
    let (ended, has_ended) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        drop(runtime);
        ended.send(())
    });
    let ends = has_ended.recv_timeout(super::SOON);
    ends.expect("the runtime waits for nothing of the cluster");
    // The folder of this test must not disappear before the agents.
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(sandbox.run_ok(&["down", &name]));
}
