//! Tests with clusters, on a real Docker engine. Tests that are not about containers use plain processes if possible,
//! because that is faster. Each file lists its tests with what they need: see `needs/mod.rs`.
//!
//! Each test has its own state folder.

mod adopted;
mod agent_files;
mod applications;
mod as_written;
mod broken;
mod by_hand;
mod capacity;
mod checks;
mod cli;
mod command;
mod companions;
mod conformance;
mod containers;
mod defaults;
mod documents;
mod emulated;
#[path = "../evidence/mod.rs"]
mod evidence;
mod example;
mod faults;
mod first_boot;
mod hanging_daemon;
mod healthy;
mod images;
mod in_container;
mod judge;
mod laptop;
mod lasting_faults;
mod leftovers;
mod library;
mod library_jobs;
mod live;
mod matrix;
#[path = "../needs/mod.rs"]
mod needs;
mod new_versions;
mod no_route;
mod office;
mod other_people;
mod planted;
mod recordings;
mod regions;
#[path = "../rewrite/mod.rs"]
mod rewrite;
mod scale;
mod servers;
mod skipping;
mod starts;
mod task_faults;
mod upgrades;

use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::Arc;
use std::time::Duration;

use nomad_harness::{Cluster, ClusterBuilder};
use rehearse_cluster::cluster::BuilderInternals as _;
use rehearse_cluster::docker::{self, AgentRuntime, labels};
use rehearse_cluster::engine::EngineKind;
use rehearse_cluster::process::ProcessRuntime;
use rehearse_nomad::environment::Environment;
use tokio::io::AsyncReadExt as _;

use self::evidence::TestFolder;

/// Runs one test at a time with `cargo test`. For nextest, `.config/nextest.toml` says which may run side by side.
static ONE_AT_A_TIME: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

/// Time limit for a command on a slow machine. The limit for a whole test is 1.5 times as long
/// (`.config/nextest.toml`).
const COMMAND_MAX: Duration = Duration::from_secs(240);
/// Time limit for listing containers.
const ENGINE_MAX: Duration = Duration::from_secs(10);

#[expect(clippy::too_many_lines, reason = "one line for each file")]
fn main() {
    needs::run([
        adopted::tests(),
        agent_files::tests(),
        applications::tests(),
        applications::causes::tests(),
        applications::changes::tests(),
        applications::folders::tests(),
        applications::hints::tests(),
        applications::judged::tests(),
        applications::like::tests(),
        applications::read_by_nomad::tests(),
        applications::rendered::tests(),
        applications::results::tests(),
        applications::side_by_side::tests(),
        applications::registry_logins::tests(),
        applications::stand_ins::tests(),
        applications::supporting::tests(),
        applications::surroundings::tests(),
        as_written::tests(),
        as_written::judged::tests(),
        as_written::of_aws::tests(),
        as_written::images::tests(),
        as_written::jobs::tests(),
        as_written::linted::tests(),
        as_written::rewritten::tests(),
        as_written::runs::tests(),
        broken::tests(),
        by_hand::tests(),
        capacity::tests(),
        checks::tests(),
        cli::tests(),
        command::tests(),
        companions::tests(),
        companions::scenarios::tests(),
        conformance::tests(),
        containers::tests(),
        defaults::tests(),
        documents::tests(),
        documents::page::tests(),
        documents::shown::tests::tests(),
        emulated::tests(),
        example::tests(),
        faults::tests(),
        first_boot::tests(),
        healthy::tests(),
        images::tests(),
        in_container::tests(),
        judge::tests(),
        laptop::tests(),
        lasting_faults::tests(),
        hanging_daemon::tests(),
        leftovers::tests(),
        library::tests(),
        library_jobs::tests(),
        live::tests(),
        live::lost::tests(),
        live::dry_run::tests(),
        live::sample::tests(),
        live::shared::tests(),
        live::twin::tests(),
        matrix::tests(),
        new_versions::tests(),
        no_route::tests(),
        office::tests(),
        other_people::tests(),
        planted::tests(),
        regions::tests(),
        scale::tests(),
        servers::tests(),
        skipping::tests(),
        starts::tests(),
        task_faults::tests(),
        upgrades::tests(),
        upgrades::forecast::tests(),
        upgrades::snapshots::tests(),
        upgrades::stored::tests(),
        upgrades::twins::tests(),
        upgrades::bugs::tests(),
    ])
}

/// An engine, and temporary folders for one test.
struct Sandbox {
    docker: Arc<dyn AgentRuntime>,
    environment: Environment,
    folder: TestFolder,
    _turn: tokio::sync::MutexGuard<'static, ()>,
}

impl Sandbox {
    /// Creates a sandbox for a test that is not about containers. It needs `Agents`.
    async fn without_docker() -> Self {
        if !ProcessRuntime::is_supported() {
            return Self::new().await;
        }
        let (folder, environment) = Self::folders();
        Self {
            docker: Arc::new(ProcessRuntime::new(&environment)),
            environment,
            folder,
            _turn: ONE_AT_A_TIME.lock().await,
        }
    }

    fn folders() -> (TestFolder, Environment) {
        let folder = TestFolder::new();
        let own = Environment::of_process();
        let environment = Environment {
            state_root: folder.path().join("rehearse"),
            agent: Some(PathBuf::from(env!("CARGO_BIN_EXE_rehearse"))),
            ..own
        };
        (folder, environment)
    }

    /// Creates a sandbox for a test that needs `Docker`.
    async fn new() -> Self {
        let turn = ONE_AT_A_TIME.lock().await;
        let (folder, environment) = Self::folders();
        let docker = docker::connect(&environment).await;
        Self {
            docker: Arc::new(docker.expect("Docker answers")),
            environment,
            folder,
            _turn: turn,
        }
    }

    fn builder(&self) -> ClusterBuilder {
        let builder = Cluster::builder()
            .engine(EngineKind::Simulator)
            .environment(self.environment.clone());
        match self.docker.processes() {
            Some(_) => builder.as_processes(),
            None => builder,
        }
    }

    /// Returns the command `rehearse` with the folders of this sandbox.
    fn rehearse(&self) -> tokio::process::Command {
        let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_rehearse"));
        command
            .env("XDG_STATE_HOME", self.folder.path())
            // Each test decides which agents it uses.
            .env_remove("REHEARSE_NOMAD_BINARY")
            // These change what is printed.
            .env_remove("CI")
            .env_remove("GITHUB_ACTIONS")
            // Otherwise, other tests would turn an expected failure into an inconclusive run.
            .env("REHEARSE_TEST_LOAD", "calm")
            // Other tests run beside this one, and the order of its runs must not depend on the machine.
            .env("REHEARSE_JOBS", "1")
            // Tests must not pull images.
            .env("REHEARSE_PULL", "never")
            .envs(
                self.docker
                    .processes()
                    .map(|_| ("REHEARSE_TARGET", "process")),
            )
            .envs(
                self.environment
                    .agent
                    .iter()
                    .map(|agent| ("REHEARSE_AGENT", agent)),
            )
            .kill_on_drop(true);
        command
    }

    /// Runs a command until it exits. After a timeout, fails with its output so far, and tells whether the engine
    /// still answers: nextest, which would kill the test later, shows neither.
    async fn output(&self, mut command: tokio::process::Command) -> Output {
        let (mut out, mut err) = (Vec::new(), Vec::new());
        let shown = format!("{:?}", command.as_std());
        let (stdout, stderr) = (Stdio::piped(), Stdio::piped());
        command.stdin(Stdio::null()).stdout(stdout).stderr(stderr);
        let mut child = command.spawn().expect("it starts");
        let mut stdout = child.stdout.take().expect("it is piped");
        let mut stderr = child.stderr.take().expect("it is piped");
        let ended = async {
            futures::try_join!(
                child.wait(),
                stdout.read_to_end(&mut out),
                stderr.read_to_end(&mut err)
            )
        };
        let ended = tokio::time::timeout(COMMAND_MAX, ended).await;
        let Ok(ended) = ended else {
            let engine = self.docker.containers(&[]);
            let engine = tokio::time::timeout(ENGINE_MAX, engine).await;
            panic!(
                "{shown} did not end within {COMMAND_MAX:?}; the engine's answer: {engine:?}\n{}\n{}",
                String::from_utf8_lossy(&out),
                String::from_utf8_lossy(&err)
            );
        };
        let (status, ..) = ended.expect("it can be waited for");
        Output {
            status,
            stdout: out,
            stderr: err,
        }
    }

    /// Runs `rehearse`, and returns exit code, standard output and standard error.
    async fn run(&self, args: &[&str]) -> (i32, String, String) {
        let mut command = self.rehearse();
        command.args(args);
        self.texts(command).await
    }

    /// Runs a command, and returns exit code, standard output and standard error.
    async fn texts(&self, command: tokio::process::Command) -> (i32, String, String) {
        let output = self.output(command).await;
        (
            output.status.code().unwrap_or(-1),
            String::from_utf8_lossy(&output.stdout).into_owned(),
            String::from_utf8_lossy(&output.stderr).into_owned(),
        )
    }

    /// Runs the command, which must succeed, and returns its standard output.
    async fn run_ok(&self, args: &[&str]) -> String {
        let mut command = self.rehearse();
        command.args(args).envs(needs::MUST_PASS);
        let (code, out, err) = self.texts(command).await;
        assert_eq!(code, 0, "rehearse {args:?}\n{out}\n{err}");
        out
    }

    /// Returns the Docker objects and folders that are left of a cluster.
    async fn left_of(&self, cluster: &str) -> Vec<String> {
        let filter = [(labels::CLUSTER, Some(cluster))];
        let containers = self.docker.containers(&filter).await.expect("a list");
        let networks = self.docker.networks().await.expect("a list");
        let volumes = self.docker.volumes(&filter).await.expect("a list");
        let ours = |name: Option<&str>| name == Some(cluster);
        let networks = networks
            .into_iter()
            .filter(|network| ours(labels::get(&network.labels, labels::CLUSTER)));
        let folder = self.environment.state_root.join(cluster);
        containers
            .into_iter()
            .map(|container| container.name)
            .chain(networks.map(|network| format!("network {}", network.name)))
            .chain(
                volumes
                    .into_iter()
                    .map(|volume| format!("volume {}", volume.name)),
            )
            .chain(folder.exists().then(|| folder.display().to_string()))
            .collect()
    }

    /// Checks that nothing of the cluster is left.
    async fn assert_nothing_left(&self, cluster: &str) {
        assert_eq!(self.left_of(cluster).await, Vec::<String>::new());
    }
}

/// Copies a folder.
fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("a folder");
    for entry in std::fs::read_dir(from).expect("a folder of the source tree") {
        let entry = entry.expect("an entry");
        let (path, to) = (entry.path(), to.join(entry.file_name()));
        if path.is_dir() {
            copy(&path, &to);
        } else {
            std::fs::copy(&path, &to).expect("a file");
        }
    }
}
