//! The driver `raw_exec`: runs a process as the agent's user, without isolation. The process gets its
//! own process group, so that signals also reach its child processes.

use std::collections::BTreeMap;
use std::fs::{Metadata, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::sys::stat::Mode;
use nix::unistd::{Pid, mkfifo};
use rehearse_jobspec::clock;
use rehearse_tools::proc::ProcessStat;
use rehearse_tools::task;
use tokio::net::unix::pipe;
use tokio::process::{Child, Command};

use super::logs::RotatedFile;
pub(crate) use super::logs::Rotation;

/// How long the output of an ended task is still read, if a child process keeps the pipe open.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);

/// How often the state of a process that is not a child is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The task to start. All variables are already replaced.
#[derive(Clone, Debug)]
pub(crate) struct TaskConfig {
    /// The task's name, used for the names of its log files.
    pub name: String,
    /// The program: a path, or a name that is searched.
    pub command: String,
    /// Its arguments.
    pub args: Vec<String>,
    /// The complete environment.
    pub env: BTreeMap<String, String>,
    /// The working directory, which is the task's.
    pub dir: PathBuf,
    /// The directory for its output.
    pub log_dir: PathBuf,
    /// How its output is stored.
    pub rotation: Rotation,
}

/// Why a task could not be started.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StartError {
    /// The program does not exist.
    #[error(
        "failed to launch command with executor: rpc error: code = Unknown desc = binary {command:?} could not be found"
    )]
    NotFound {
        /// The command in the job.
        command: String,
    },
    #[error("failed to start task: {path:?}: permission denied, or not an executable file")]
    NotExecutable { path: PathBuf },
    #[error("failed to open log files in {dir:?}: {source}")]
    Logs {
        /// The directory of the log files.
        dir: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// The operating system could not start the process.
    #[error("failed to start task: {path:?}: {source}")]
    Spawn {
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
}

/// How a task ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Exit {
    /// The exit code. If a signal ended it, 128 + signal, as in Nomad's executor.
    pub code: i32,
    /// The signal that ended it, or 0.
    pub signal: i32,
    /// Whether the kernel killed it because there was no memory left.
    pub oom_killed: bool,
}

impl Exit {
    /// Returns an exit with a code and a signal.
    pub(crate) const fn of(code: i32, signal: i32) -> Self {
        Self {
            code,
            signal,
            oom_killed: false,
        }
    }

    /// Returns whether it ended without an error.
    pub(crate) fn is_success(self) -> bool {
        self.code == 0 && self.signal == 0
    }
}

/// A running task.
pub(crate) struct Process {
    /// The child process; `None` if the agent started it before a restart.
    child: Option<Child>,
    handle: rehearse_tools::proc::ProcessHandle,
    logs: Vec<tokio::task::JoinHandle<()>>,
}

impl Drop for Process {
    /// Stops reading the output. The agent continues to read it after its restart.
    fn drop(&mut self) {
        for log in &self.logs {
            log.abort();
        }
    }
}

impl Process {
    /// Starts a task.
    ///
    /// Fails if the program is missing or cannot be executed, or its logs cannot be written.
    pub(crate) fn start(config: &TaskConfig) -> Result<Self, StartError> {
        // Search the program here, not in the kernel: under user-mode emulation, starting a missing
        // program may seem to succeed.
        let path = find_program(&config.command, &config.dir)?;
        let (out, mut logs) = (open_output(config, "stdout")?, Vec::new());
        let err = open_output(config, "stderr")?;
        let child = Command::new(&path)
            .args(&config.args)
            .env_clear()
            .envs(&config.env)
            .current_dir(&config.dir)
            .stdin(Stdio::null())
            .stdout(out.task_end)
            .stderr(err.task_end)
            .process_group(0)
            .spawn()
            .map_err(|source| StartError::Spawn { path, source })?;
        let id = child
            .id()
            .expect("a child that was not waited for has an ID");
        let pid = i32::try_from(id).expect("process IDs are positive i32");
        logs.push(task::spawn(out.file.copy(out.stream)));
        logs.push(task::spawn(err.file.copy(err.stream)));
        let handle = rehearse_tools::proc::ProcessHandle {
            pid,
            // If it is not visible, it has already ended.
            started: ProcessStat::of(pid).map_or(0, |stat| stat.started),
        };
        Ok(Self {
            child: Some(child),
            handle,
            logs,
        })
    }

    /// Takes over a process that the agent started before a restart, and its output; `None` if it has
    /// ended. Its exit code will be unknown, because only its parent gets that.
    pub(crate) fn attach(
        config: &TaskConfig,
        handle: rehearse_tools::proc::ProcessHandle,
    ) -> Option<Self> {
        if !handle.is_alive() {
            return None;
        }
        let streams = ["stdout", "stderr"].map(|stream| open_output(config, stream).ok());
        let logs = streams.into_iter().flatten();
        Some(Self {
            child: None,
            handle,
            logs: logs
                .map(|output| task::spawn(output.file.copy(output.stream)))
                .collect(),
        })
    }

    /// Returns the data to find it again.
    pub(crate) fn handle(&self) -> rehearse_tools::proc::ProcessHandle {
        self.handle
    }

    /// Waits for its end and its output. May be cancelled and called again.
    pub(crate) async fn wait(&mut self) -> Exit {
        let Some(child) = &mut self.child else {
            while self.handle.is_alive() {
                clock::sleep(POLL_INTERVAL).await;
            }
            self.kill_process_group();
            self.drain().await;
            return Exit::of(1, 0);
        };
        let exit = match child.wait().await {
            Ok(status) => match (status.code(), status.signal()) {
                (Some(code), _) => Exit::of(code, 0),
                (None, Some(signal)) => Exit::of(128 + signal, signal),
                (None, None) => Exit::of(1, 0),
            },
            // Another process waited for it, e.g. a reaper, so the exit code is lost.
            Err(_) => Exit::of(1, 0),
        };
        self.kill_process_group();
        self.drain().await;
        exit
    }

    /// Kills the remaining processes of the task. A shell does not end its background jobs, which would
    /// keep their ports.
    fn kill_process_group(&self) {
        // An error means that no process is left.
        let _gone = killpg(Pid::from_raw(self.handle.pid), Signal::SIGKILL);
    }

    /// Reads the remaining output.
    async fn drain(&mut self) {
        for mut log in self.logs.drain(..) {
            if tokio::time::timeout(DRAIN_TIMEOUT, &mut log).await.is_err() {
                log.abort();
            }
        }
    }

    /// Sends a signal to the whole process group. It is not an error if it has ended.
    pub(crate) fn signal(&self, signal: Signal) {
        if let Err(error) = killpg(Pid::from_raw(self.handle.pid), signal) {
            tracing::debug!(target: "client.driver_mgr", %error, %signal, "signal not delivered");
        }
    }
}

/// One of a task's output streams. It is a named pipe, so that the agent can continue to read it after
/// a restart. The task's end is open for reading and writing. So the task gets no error if it writes
/// while no agent reads.
struct Output {
    task_end: std::fs::File,
    stream: pipe::Receiver,
    file: RotatedFile,
}

fn open_output(config: &TaskConfig, stream: &str) -> Result<Output, StartError> {
    let failed = |source| StartError::Logs {
        dir: config.log_dir.clone(),
        source,
    };
    let prefix = format!("{}.{stream}", config.name);
    let path = config.log_dir.join(format!(".{prefix}.fifo"));
    match mkfifo(&path, Mode::S_IRUSR | Mode::S_IWUSR) {
        Ok(()) | Err(nix::errno::Errno::EEXIST) => {}
        Err(errno) => return Err(failed(errno.into())),
    }
    let task_end = OpenOptions::new().read(true).write(true).open(&path);
    let task_end = task_end.map_err(failed)?;
    let stream = pipe::OpenOptions::new().open_receiver(&path);
    let file = RotatedFile::open(&config.log_dir, &prefix, config.rotation.clone());
    Ok(Output {
        task_end,
        stream: stream.map_err(failed)?,
        file: file.map_err(failed)?,
    })
}

/// Finds a program like Nomad's executor: in the task's `local` directory, in the task's directory,
/// then in the agent's PATH.
fn find_program(command: &str, dir: &Path) -> Result<PathBuf, StartError> {
    let mut candidates = Vec::new();
    if Path::new(command).is_absolute() {
        candidates.push(PathBuf::from(command));
        // Without a container, the program has another path.
        candidates.extend(
            std::env::current_exe()
                .ok()
                .filter(|_| command == rehearse_jobspec::BUILT_IN),
        );
    } else {
        candidates.push(dir.join("local").join(command));
        candidates.push(dir.join(command));
        if !command.contains('/') {
            let path = std::env::var_os("PATH").unwrap_or_default();
            candidates.extend(std::env::split_paths(&path).map(|p| p.join(command)));
        }
    }
    let mut not_executable = None;
    for path in candidates {
        match std::fs::metadata(&path) {
            Ok(meta) if meta.is_file() && make_executable(&path, &meta, dir) => return Ok(path),
            Ok(_) => not_executable = not_executable.or(Some(path)),
            Err(_) => {}
        }
    }
    match not_executable {
        Some(path) => Err(StartError::NotExecutable { path }),
        None => Err(StartError::NotFound {
            command: command.to_owned(),
        }),
    }
}

/// Makes a file of the allocation executable if it is not, like Nomad: templates and artifacts often are not. Returns
/// whether it is executable now. Other files of the machine are never changed.
fn make_executable(path: &Path, meta: &Metadata, task_dir: &Path) -> bool {
    let mode = meta.permissions().mode();
    let allocation = task_dir.parent().unwrap_or(task_dir);
    let is_own = match (path.canonicalize(), allocation.canonicalize()) {
        (Ok(path), Ok(allocation)) => path.starts_with(allocation),
        _ => false,
    };
    let wanted = Permissions::from_mode(mode | 0o555);
    mode & 0o111 != 0 || is_own && std::fs::set_permissions(path, wanted).is_ok()
}

/// Returns what is wrong with a task's `config` block, with the message of Nomad's event `Failed Validation`.
pub(crate) fn config_problem(
    config: Option<&serde_json::Map<String, serde_json::Value>>,
) -> Option<String> {
    let keys = || config.into_iter().flat_map(serde_json::Map::keys);
    let given = config.and_then(|c| c.get("command"));
    let problem = if let Some(key) =
        keys().find(|k| rehearse_jobspec::RAW_EXEC_NOT_SIMULATED.contains(&k.as_str()))
    {
        format!("Not simulated: The argument {key:?} of driver raw_exec.")
    } else if let Some(key) = keys().find(|k| !["command", "args"].contains(&k.as_str())) {
        format!("Invalid label: No argument or block type is named {key:?}.")
    } else if given.is_none_or(serde_json::Value::is_null) {
        "Missing required argument: The argument \"command\" is required, but no definition was found."
            .to_owned()
    } else {
        return None;
    };
    let errors = ["failed to parse config: ".to_owned(), problem];
    Some(rehearse_jobspec::multierror(&errors))
}

/// Returns the signal with this name, with or without `SIG`; `None` if it does not exist.
pub(crate) fn signal_named(name: &str) -> Option<Signal> {
    let upper = name.to_ascii_uppercase();
    let full = if upper.starts_with("SIG") {
        upper
    } else {
        format!("SIG{upper}")
    };
    full.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(dir: &Path, script: &str) -> TaskConfig {
        std::fs::create_dir_all(dir.join("logs")).expect("a directory for logs");
        TaskConfig {
            name: "t".to_owned(),
            command: "sh".to_owned(),
            args: vec!["-c".to_owned(), script.to_owned()],
            env: BTreeMap::from([("GREETING".to_owned(), "hello".to_owned())]),
            dir: dir.to_owned(),
            log_dir: dir.join("logs"),
            rotation: Rotation {
                max_files: 2,
                max_bytes: 1024,
            },
        }
    }

    #[tokio::test]
    async fn a_task_sees_its_environment_and_its_output_is_kept() {
        let dir = tempfile::tempdir().expect("a directory");
        let config = config(dir.path(), "echo $GREETING; pwd; echo oops >&2; exit 3");
        let mut process = Process::start(&config).expect("it starts");
        assert_eq!(process.wait().await, Exit::of(3, 0));
        let read = |name: &str| {
            std::fs::read_to_string(dir.path().join("logs").join(name)).expect("a log")
        };
        let here = dir.path().canonicalize().expect("it exists");
        assert_eq!(read("t.stdout.0"), format!("hello\n{}\n", here.display()));
        assert_eq!(read("t.stderr.0"), "oops\n");
    }

    #[tokio::test]
    async fn a_signal_reaches_child_processes() {
        assert_kills_child_processes(|process| process.signal(Signal::SIGKILL)).await;
    }

    #[tokio::test]
    async fn child_processes_end_with_the_task() {
        // If only the shell is killed, its background job continues.
        assert_kills_child_processes(|process| {
            let shell = Pid::from_raw(process.handle().pid);
            nix::sys::signal::kill(shell, Signal::SIGKILL).expect("it is ours");
        })
        .await;
    }

    async fn assert_kills_child_processes(end: impl Fn(&Process)) {
        let dir = tempfile::tempdir().expect("a directory");
        let config = config(dir.path(), "sleep 1000 & echo $!; wait");
        let mut process = Process::start(&config).expect("it starts");
        let log = dir.path().join("logs/t.stdout.0");
        let child = loop {
            let text = std::fs::read_to_string(&log).unwrap_or_default();
            if let Ok(pid) = text.trim().parse::<i32>() {
                break Pid::from_raw(pid);
            }
            rehearse_jobspec::clock::sleep(Duration::from_millis(5)).await;
        };
        end(&process);
        let exit = process.wait().await;
        assert_eq!(exit, Exit::of(137, 9));
        // The child's process has ended, or is a zombie.
        let gone = || {
            let stat = std::fs::read_to_string(format!("/proc/{child}/stat")).unwrap_or_default();
            stat.is_empty() || stat.contains(") Z ")
        };
        for _ in 0..200 {
            if gone() {
                return;
            }
            rehearse_jobspec::clock::sleep(Duration::from_millis(10)).await;
        }
        panic!("the grandchild {child} still runs");
    }

    #[tokio::test]
    async fn a_missing_program_is_an_error_at_start() {
        let dir = tempfile::tempdir().expect("a directory");
        for (command, text) in [
            (
                "no-such-program",
                "binary \"no-such-program\" could not be found",
            ),
            (
                "/no/such/program",
                "binary \"/no/such/program\" could not be found",
            ),
            ("/etc/passwd", "not an executable file"),
        ] {
            let mut config = config(dir.path(), "");
            config.command = command.to_owned();
            let error = Process::start(&config).err().expect("it cannot start");
            assert!(error.to_string().contains(text), "{error}");
        }
    }

    #[test]
    fn signals_are_found_by_name() {
        assert_eq!(signal_named("SIGTERM"), Some(Signal::SIGTERM));
        assert_eq!(signal_named("int"), Some(Signal::SIGINT));
        assert_eq!(signal_named("SIGNOPE"), None);
    }

    #[test]
    fn a_program_from_a_template_is_made_executable() {
        let task = tempfile::tempdir().expect("a folder");
        let file = task.path().join("local/start.sh");
        std::fs::create_dir(task.path().join("local")).expect("a folder");
        std::fs::write(&file, "#!/bin/sh\n").expect("a file");
        std::fs::set_permissions(&file, Permissions::from_mode(0o644)).expect("its mode");
        let found = find_program("local/start.sh", task.path()).expect("it can be executed");
        assert_eq!(found, file);
        let mode = std::fs::metadata(&file)
            .expect("a file")
            .permissions()
            .mode();
        assert_eq!(mode & 0o777, 0o755);
    }
}
