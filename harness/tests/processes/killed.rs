//! If a command is killed, its cluster of plain processes disappears, without `sweep`.

use std::path::PathBuf;
use std::process::Stdio;

use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::target::Target as _;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use super::needs::find;
use super::{COMMAND_MAX, SOON, Sandbox, TICK, in_kernel};

crate::tests! {
    a_killed_up_leaves_nothing: [Agents],
    a_killed_run_leaves_nothing: [Agents],
    a_killed_run_saves_the_logs_of_its_tasks: [Agents],
    a_client_keeps_its_cgroups_to_itself_on_nomad_itself: [Agents, Namespaces, Nomad],
    a_client_with_its_own_network_creates_no_cgroup_on_nomad_itself: [Agents, Namespaces, Nomad],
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
                found if found >= agents => PollOutcome::Done(()),
                found => PollOutcome::NotYet(format!("{found} agents")),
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

/// Starts a run, and returns when each of its two clients runs a task with these resources.
async fn run_tasks(sandbox: &Sandbox, resources: &str, mut command: Command) -> Child {
    let job = format!(
        r#"job "talk" {{
          type = "system"
          group "talk" {{
            task "main" {{
              driver = "raw_exec"
              config {{
                command = "/bin/sh"
                args    = ["-c", "echo last words; exec sleep 9999"]
              }}
              resources {{ {resources} }}
            }}
          }}
        }}"#
    );
    let scenario = r#"scenario "idle" {
      description = "waits to be killed"
      needs {
        servers = 1
        clients = 2
      }
      submit { job = "talk.nomad.hcl" }
      expect "allocations" {
        job     = "talk"
        running = 2
        within  = "60s"
      }
      expect "task_output" {
        job      = "talk"
        contains = "last words"
        within   = "60s"
      }
      call {
        path   = "/v1/job/never-registered"
        within = "10m"
      }
    }"#;
    std::fs::write(sandbox.folder.path().join("talk.nomad.hcl"), job).unwrap();
    std::fs::write(sandbox.folder.path().join("idle.hcl"), scenario).unwrap();
    command.args("idle.hcl --servers=1 --clients=2 --verbose --report=reports".split(' '));
    let mut child = command
        .envs(super::needs::MUST_PASS)
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stderr.as_mut().unwrap()).lines();
    let mut printed = String::new();
    while !printed.contains("never-registered") {
        let line = tokio::time::timeout(COMMAND_MAX, lines.next_line()).await;
        printed += &line.expect(&printed).unwrap().expect(&printed);
        printed.push('\n');
    }
    child
}

async fn a_killed_run_saves_the_logs_of_its_tasks() {
    let sandbox = Sandbox::new();
    let mut run = run_tasks(&sandbox, "cpu = 100", sandbox.rehearse(&["run"])).await;
    run.kill().await.unwrap();
    sandbox.assert_nothing_left().await;
    let mut reports = std::fs::read_dir(sandbox.folder.path().join("reports")).unwrap();
    let logs = reports.find(|entry| entry.as_ref().unwrap().path().join("server-1.log").exists());
    let of_job = std::fs::read_to_string(logs.unwrap().unwrap().path().join("job-talk.log"));
    assert!(of_job.unwrap().contains("standard output\nlast words"));
}

/// Returns the cgroups of tasks below a folder, without those of clusters that have their own.
fn groups_of_tasks(folder: &std::path::Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_of_run = name.starts_with("rehearse-") && !name.ends_with(".tasks");
        if name.ends_with(".main") || name.ends_with(".main.scope") {
            found.push(entry.path());
        } else if entry.file_type().unwrap().is_dir() && !is_of_run {
            found.extend(groups_of_tasks(&entry.path()));
        }
    }
    found
}

/// Its Nomad is not root, but has root's rights to files.
async fn a_client_with_its_own_network_creates_no_cgroup_on_nomad_itself() {
    let sandbox = Sandbox::new();
    let of_host = groups_of_tasks("/sys/fs/cgroup".as_ref());
    let mut command = sandbox.rehearse(&["run", "--data-size=1GiB", "--engine=binary"]);
    command.arg("--nomad-binary").arg(find::nomad().unwrap());
    let mut run = run_tasks(&sandbox, "cpu = 100", command).await;
    assert_eq!(groups_of_tasks("/sys/fs/cgroup".as_ref()), of_host);
    run.kill().await.unwrap();
    sandbox.assert_nothing_left().await;
}

/// Both clients reserve the same core.
async fn a_client_keeps_its_cgroups_to_itself_on_nomad_itself() {
    let sandbox = Sandbox::new();
    let of_host = groups_of_tasks("/sys/fs/cgroup".as_ref());
    let mut command = sandbox.rehearse(&["run", "--engine=binary", "--nomad-binary"]);
    command.arg(find::nomad().unwrap());
    let mut run = run_tasks(&sandbox, "cores = 1", command).await;
    assert_eq!(groups_of_tasks("/sys/fs/cgroup".as_ref()), of_host);
    let runs = std::fs::read_dir(sandbox.folder.path().join("rehearse/.processes"));
    let folder = runs.unwrap().next().unwrap().unwrap();
    let id = folder.file_name();
    let links = std::fs::read_dir(folder.path().join("alloc-dirs")).unwrap();
    let alloc_dirs = Vec::from_iter(links.map(|link| link.unwrap().path().canonicalize().unwrap()));
    assert_eq!(alloc_dirs.len(), 2);
    let mut own = in_kernel();
    own.retain(|group| group.ends_with(format!("rehearse-{}", id.display())));
    assert!(
        own.iter().any(|group| !groups_of_tasks(group).is_empty()),
        "{own:?}"
    );
    run.kill().await.unwrap();
    sandbox.assert_nothing_left().await;
    assert!(own.iter().all(|group| !group.exists()), "{own:?}");
    assert!(alloc_dirs.iter().all(|dir| !dir.exists()), "{alloc_dirs:?}");
}

async fn the_cluster_of_a_successful_up_keeps_running() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up", "stays"]).await;
    // The guard process, which would stop the cluster after a kill, must exit by itself.
    let look = || async {
        let left = self::guards(&sandbox);
        match left {
            0 => PollOutcome::Done(()),
            _ => PollOutcome::NotYet(format!("{left} guards")),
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
