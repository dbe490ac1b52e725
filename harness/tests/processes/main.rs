//! Clusters without containers (`--target process`).

mod command;
#[path = "../evidence/mod.rs"]
mod evidence;
mod faults;
mod first_steps;
mod fleet;
mod full_disk;
mod inventory;
mod job_health;
mod killed;
mod layout;
mod namespaces;
#[path = "../needs/mod.rs"]
mod needs;
mod options;
mod own_jobs;
mod proxy;
mod shrink;
mod task_api;
mod twin;
mod verdicts;

use std::path::PathBuf;
use std::process::{Output, Stdio};
use std::time::Duration;

use nomad_harness::{Cluster, ClusterBuilder};
use rehearse_cluster::cluster::BuilderInternals as _;
use rehearse_cluster::engine::EngineKind;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::poll::{PollOutcome, eventually};

use self::evidence::TestFolder;

/// Time limit for a command on a slow machine.
const COMMAND_MAX: Duration = Duration::from_secs(120);
const SOON: Duration = Duration::from_secs(20);
const TICK: Duration = Duration::from_millis(10);

fn main() {
    let mut args = libtest_mimic::Arguments::from_args();
    // One cluster at a time. For nextest, `.config/nextest.toml` says which may run side by side.
    args.test_threads = Some(1);
    needs::run_with(
        args,
        [
            command::tests(),
            faults::tests(),
            first_steps::tests(),
            fleet::tests(),
            full_disk::tests(),
            inventory::tests(),
            job_health::tests(),
            killed::tests(),
            layout::tests(),
            namespaces::tests(),
            options::tests(),
            own_jobs::tests(),
            proxy::tests(),
            shrink::tests(),
            task_api::tests(),
            twin::tests(),
            verdicts::tests(),
        ],
    )
}

/// Temporary folders for one test.
struct Sandbox {
    folder: TestFolder,
    /// Network interfaces and control groups that existed before the test.
    others: Vec<PathBuf>,
}

/// Returns the network interfaces and control groups of clusters.
fn in_kernel() -> Vec<PathBuf> {
    let is_ours = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default();
        name.as_encoded_bytes().starts_with(b"rehearse-")
    };
    let below = |folder: &PathBuf| {
        let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
        entries.map(|entry| entry.path()).collect::<Vec<_>>()
    };
    let mut found: Vec<_> = below(&"/sys/class/net".into());
    let mut folders = vec![PathBuf::from("/sys/fs/cgroup")];
    while let Some(folder) = folders.pop() {
        // The groups inside a run's do not have its name.
        if is_ours(&folder) {
            found.push(folder);
            continue;
        }
        let inner = below(&folder).into_iter();
        folders.extend(inner.filter(|path| path.is_dir() && !path.is_symlink()));
    }
    found.retain(is_ours);
    found
}

/// Returns those of these interfaces and control groups that no running cluster has, so that other tests may run at the
/// same time. Its processes name its run, and for an interface it has one process `hold`.
fn without_cluster(in_kernel: Vec<PathBuf>) -> Vec<PathBuf> {
    let processes = std::fs::read_dir("/proc").expect("Linux has it").flatten();
    let commands: Vec<String> = processes
        .filter_map(|process| std::fs::read_to_string(process.path().join("cmdline")).ok())
        .collect();
    let holders = commands
        .iter()
        .filter(|command| command.contains("\0hold\0"));
    let (interfaces, mut left): (Vec<_>, Vec<_>) = in_kernel
        .into_iter()
        .partition(|path| path.starts_with("/sys/class/net"));
    left.retain(|group| {
        let name = group.file_name().unwrap_or_default().to_string_lossy();
        let run = name.trim_start_matches("rehearse-");
        !commands.iter().any(|command| command.contains(run))
    });
    if interfaces.len() > holders.count() {
        left.extend(interfaces);
    }
    left
}

impl Sandbox {
    fn new() -> Self {
        Self {
            folder: TestFolder::new(),
            others: in_kernel(),
        }
    }

    fn environment(&self) -> Environment {
        Environment {
            state_root: self.folder.path().join("rehearse"),
            agent: Some(PathBuf::from(env!("CARGO_BIN_EXE_rehearse"))),
            ..Environment::of_process()
        }
    }

    fn builder(&self) -> ClusterBuilder {
        Cluster::builder()
            .engine(EngineKind::Simulator)
            .environment(self.environment())
            .as_processes()
    }

    /// Returns the command `rehearse` with the folders of this sandbox.
    fn rehearse(&self, args: &[&str]) -> tokio::process::Command {
        let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_rehearse"));
        command.args(args);
        self.confined(command)
    }

    /// Gives the folders of this sandbox to a command that runs `rehearse`.
    fn confined(&self, mut command: tokio::process::Command) -> tokio::process::Command {
        command
            .env("XDG_STATE_HOME", self.folder.path())
            .env("REHEARSE_TARGET", "process")
            .env("REHEARSE_ENGINE", "simulator")
            .env("REHEARSE_TEST_LOAD", "calm")
            .env("REHEARSE_JOBS", "1")
            .env_remove("REHEARSE_NOMAD_BINARY")
            .current_dir(self.folder.path())
            .stdin(Stdio::null())
            .kill_on_drop(true);
        command
    }

    async fn output(&self, mut command: tokio::process::Command) -> Output {
        let shown = format!("{:?}", command.as_std());
        let ended = tokio::time::timeout(COMMAND_MAX, command.output()).await;
        let ended = ended.unwrap_or_else(|_| panic!("{shown} did not end within {COMMAND_MAX:?}"));
        ended.expect("it starts")
    }

    /// Runs the command, and returns exit code, standard output and standard error.
    async fn run(&self, args: &[&str]) -> (i32, String, String) {
        self.texts(self.rehearse(args)).await
    }

    async fn texts(&self, command: tokio::process::Command) -> (i32, String, String) {
        let output = self.output(command).await;
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        let code = output.status.code().unwrap_or(-1);
        (code, text(&output.stdout), text(&output.stderr))
    }

    /// Runs the command, which must succeed, and returns its standard output.
    async fn run_ok(&self, args: &[&str]) -> String {
        let mut command = self.rehearse(args);
        command.envs(needs::MUST_PASS);
        let (code, out, err) = self.texts(command).await;
        assert_eq!(code, 0, "rehearse {args:?}\n{out}\n{err}");
        out
    }

    /// Returns what is left: processes with this sandbox's folder in their command line or environment, files,
    /// interfaces and control groups.
    fn left(&self) -> Vec<String> {
        let own = self.folder.path().as_os_str().as_encoded_bytes();
        let this = std::process::id().to_string();
        let processes = std::fs::read_dir("/proc").expect("Linux has it").flatten();
        let names = |pid: &PathBuf, file: &str| {
            let text = std::fs::read(pid.join(file)).unwrap_or_default();
            text.windows(own.len()).any(|part| part == own)
        };
        let processes = processes
            .filter(|entry| entry.file_name() != *this)
            .map(|entry| entry.path())
            .filter(|pid| names(pid, "cmdline") || names(pid, "environ"))
            .map(|pid| {
                let command = std::fs::read(pid.join("cmdline")).unwrap_or_default();
                let command = String::from_utf8_lossy(&command).replace('\0', " ");
                format!("{} {command}", pid.display())
            });
        let mut kernel = without_cluster(in_kernel());
        kernel.retain(|path| !self.others.contains(path));
        let paths = self.clusters().map(|entry| entry.path()).chain(kernel);
        processes
            .chain(paths.map(|path| path.display().to_string()))
            .collect()
    }

    /// Returns everything in the state folder, except the locks.
    fn clusters(&self) -> impl Iterator<Item = std::fs::DirEntry> {
        let root = self.folder.path().join("rehearse");
        let entries = std::fs::read_dir(root).into_iter().flatten().flatten();
        entries.filter(|entry| entry.file_name() != ".locks")
    }

    /// Checks that everything disappears by itself.
    async fn assert_nothing_left(&self) {
        let look = || async {
            match self.left().as_slice() {
                [] => PollOutcome::Done(()),
                left => PollOutcome::NotYet(left.join("\n")),
            }
        };
        let gone = eventually(SOON, TICK, "nothing is left", look).await;
        gone.unwrap();
    }
}
