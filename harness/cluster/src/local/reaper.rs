//! Removes a cluster when the process that it belongs to has ended, in whatever way, and saves its logs first. The
//! program starts itself again, and does this before `main`. If that process is killed, too, its deputy or the next sweep
//! removes the cluster.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::owner::OwnerProcess;
use rehearse_nomad::poll;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::unix::pipe;
use tokio::signal::unix::{SignalKind, signal};
use waitpid_any::WaitHandle;

use super::lifecycle::remove_run;
use super::plan::Common;
use super::{
    ClusterRecord, ClusterRequest, LocalCluster, StartPhase, StateRoot, block_on, deputy,
    saved_logs,
};
use crate::docker::{AgentRuntime, ConnectError, DaemonAddress, Docker, daemon_address};
use crate::engine::BUILT_IN;
use crate::process::ProcessRuntime;
use crate::progress::ProgressReporter;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// Holds a [`Reaper`] as JSON.
const VARIABLE: &str = "REHEARSE_INTERNAL_REAPER";
/// When a job ends, a GitHub runner kills all processes that have this variable.
const RUNNER_TRACKING_ID: &str = "RUNNER_TRACKING_ID";
/// How often it checks whether the owner has removed the cluster itself.
const INTERVAL: Duration = Duration::from_millis(100);
const LOGS_WITHIN: Duration = Duration::from_secs(15);
/// Docker completes the requests of a killed process, and nothing shows which are still open.
const LATE_OBJECTS_WITHIN: Duration = Duration::from_secs(5);
const DAEMON_WITHIN: Duration = Duration::from_mins(10);
const DAEMON_INTERVAL: Duration = Duration::from_secs(1);

ctor::declarative::ctor! {
    #[ctor(unsafe)]
    fn start() {
        if let Ok(json) = std::env::var(VARIABLE) {
            let outcome = block_on(async { serde_json::from_str::<Reaper>(&json)?.run().await });
            std::process::exit(i32::from(outcome.is_err()));
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Reaper {
    /// `None` for a container that belongs to no cluster.
    cluster: Option<String>,
    /// A later cluster may have the same name.
    run: String,
    owner: String,
    /// `None` for agents that run as processes. The user may choose another Docker context while the test runs.
    daemon: Option<DaemonAddress>,
    state_root: PathBuf,
    log_folder: Option<PathBuf>,
}

/// The owner's handle of a reaper. Drop it when the start is over.
pub(crate) struct ReaperHandle {
    /// Takes the name of a deputy's container.
    input: ChildStdin,
    /// Gives an empty line once the reaper is connected to that, or an error. `None` if it needs no deputy.
    output: Option<ChildStdout>,
}

impl ReaperHandle {
    fn new(mut reaper: Child) -> Self {
        let input = reaper.stdin.take().expect("standard input is piped");
        let output = reaper.stdout.take();
        std::thread::spawn(move || reaper.wait());
        Self { input, output }
    }

    /// Starts the deputy if the reaper needs one, and waits until it would remove the cluster.
    pub(super) async fn start_deputy(
        &self,
        docker: &dyn AgentRuntime,
        common: &Common,
        record: &ClusterRecord,
    ) -> Result<(), Error> {
        let (Some(output), Some(socket)) = (&self.output, docker.socket()) else {
            return Ok(());
        };
        let tools = record.tools.as_ref();
        let tools = tools.ok_or_else(|| format!("no image here contains `{BUILT_IN}`"))?;
        let plan = deputy::container(common, tools, socket);
        docker.create_container(&plan).await?;
        docker.start_container(&plan.name).await?;

        writeln!(&self.input, "{}", plan.name)?;
        let output = pipe::Receiver::from_owned_fd(output.as_fd().try_clone_to_owned()?)?;
        let mut response = String::new();
        if BufReader::new(output).read_line(&mut response).await? == 0 {
            return Err("the process that connects to it has ended".into());
        }
        match response.trim() {
            "" => Ok(()),
            error => Err(error.into()),
        }
    }
}

/// Returns the file that a test locks for its turn on a shared cluster.
pub(crate) fn turn_file(state_root: &Path, cluster: &str) -> PathBuf {
    state_root.join(format!(".{cluster}.turn"))
}

/// Starts the reaper of a cluster: before anything of an ephemeral one is created, or before a start is undone.
pub(crate) fn watch(
    request: &ClusterRequest,
    run: &str,
    environment: &Environment,
    docker: &dyn AgentRuntime,
    progress: &ProgressReporter,
) -> Option<ReaperHandle> {
    let reaper = Reaper {
        cluster: Some(request.spec.name.clone()),
        // Servers log why they reject a job, which may quote a secret of the snapshot.
        log_folder: request
            .log_folder
            .clone()
            .filter(|_| request.snapshot.is_none()),
        ..Reaper::new(run, &request.owner, environment)
    };
    let spawned = match docker.processes() {
        // The guard must not end the agents before their logs are saved.
        Some(processes) if request.ephemeral => processes
            .lifeline_of(run)
            .and_then(|lifeline| reaper.spawn(lifeline.into())),
        Some(_) => reaper.spawn(Stdio::null()),
        None => reaper.spawn_for_docker(environment),
    };
    spawned
        .inspect_err(|error| progress.note(no_reaper(error)))
        .ok()
}

/// Starts the reaper of the containers that have this run in their labels. The error is a warning for the user.
pub fn watch_containers(run: &str, environment: &Environment) -> Result<(), String> {
    let reaper = Reaper::new(run, &OwnerProcess::this(), environment);
    let started = reaper.spawn_for_docker(environment);
    started.map(drop).map_err(|error| no_reaper(&error))
}

impl LocalCluster {
    /// Starts a reaper for a cluster that was not started as an ephemeral one. The error is a warning for the user.
    pub fn remove_after_exit(&self, environment: &Environment) -> Result<(), String> {
        let reaper = Reaper {
            cluster: Some(self.record.spec.name.clone()),
            ..Reaper::new(&self.record.run, &OwnerProcess::this(), environment)
        };
        let started = match self.docker.processes() {
            Some(_) => reaper.spawn(Stdio::null()),
            None => reaper.spawn_for_docker(environment),
        };
        started.map(drop).map_err(|error| no_reaper(&error))
    }
}

fn no_reaper(error: &io::Error) -> String {
    format!("if this process is killed, its agents may stay until `rehearse sweep`: {error}")
}

/// Returns the kernel's handle of a process, or `None` if that has ended. A pipe or a lock would not do: the owner of a
/// shared cluster may be nextest, which holds none of ours.
fn handle_of(owner: &OwnerProcess) -> io::Result<Option<WaitHandle>> {
    match WaitHandle::open(owner.pid().cast_signed()) {
        Err(error) if error.raw_os_error() == Some(Errno::ESRCH as i32) => Ok(None),
        // Another process has got its ID.
        Ok(_) if owner.lives_here() == Some(false) => Ok(None),
        opened => opened.map(Some),
    }
}

impl Reaper {
    fn new(run: &str, owner: &OwnerProcess, environment: &Environment) -> Self {
        Self {
            cluster: None,
            run: run.to_owned(),
            owner: owner.to_string(),
            daemon: None,
            state_root: environment.state_root.clone(),
            log_folder: None,
        }
    }

    fn spawn_for_docker(mut self, environment: &Environment) -> io::Result<ReaperHandle> {
        let daemon = daemon_address(environment).map_err(io::Error::other)?;
        let output = if self.cluster.is_some() && deputy::is_needed(&daemon) {
            Stdio::piped()
        } else {
            Stdio::null()
        };
        self.daemon = Some(daemon);
        self.spawn(output)
    }

    /// It keeps `output` open until it ends. With a new pipe, it can be asked to connect to a deputy.
    fn spawn(&self, output: Stdio) -> io::Result<ReaperHandle> {
        // The reaper could not report that this system has no such handles.
        handle_of(&OwnerProcess::this())?;
        let mut command = Command::new(std::env::current_exe()?);
        // If the program did reach `main`, it must not run the tests again.
        command
            .arg("--list")
            .env(VARIABLE, serde_json::to_string(self)?);
        // It must survive the signals for the test, and the runner must not wait for its output.
        command
            .process_group(0)
            .env_remove(RUNNER_TRACKING_ID)
            .stdin(Stdio::piped())
            .stdout(output)
            .stderr(Stdio::null());
        Ok(ReaperHandle::new(command.spawn()?))
    }

    async fn run(self) -> Result<(), Error> {
        let owner = handle_of(&self.owner.parse()?)?;
        let Some(cluster) = &self.cluster else {
            if let Some(mut owner) = owner {
                owner.wait()?;
            }
            return self
                .remove_objects(self.connect().await?.as_ref(), true)
                .await;
        };
        let folder = StateRoot::new(&self.state_root).cluster(cluster);
        let turn = turn_file(&self.state_root, cluster);
        // Rust ignores this signal only from `main` on, and both the owner and the deputy may end at any time.
        let _broken_pipes = signal(SignalKind::pipe())?;
        self.connect_to_deputy()?;
        // Until the start is over, a missing folder means nothing.
        io::copy(&mut io::stdin(), &mut io::sink())?;
        if let Some(mut owner) = owner {
            while owner.wait_timeout(INTERVAL)?.is_none() {
                // An owner that cleans up removes the folder last.
                if !folder.exists() && !turn.exists() {
                    return Ok(());
                }
            }
        }
        self.reap(cluster).await
    }

    /// Waits until the owner names a deputy, or the start is over.
    fn connect_to_deputy(&self) -> io::Result<()> {
        let container = io::stdin().lines().next().transpose()?;
        let (Some(container), Some(daemon)) = (container, self.daemon.clone()) else {
            return Ok(());
        };
        let error = deputy::connect(daemon, self.run.clone(), container).err();
        let response = error.unwrap_or_default().replace('\n', " ");
        // An owner that has ended needs no response.
        drop(writeln!(io::stdout(), "{response}"));
        Ok(())
    }

    async fn reap(&self, cluster: &str) -> Result<(), Error> {
        let mut log_folder = self.log_folder.as_deref();
        let turn = turn_file(&self.state_root, cluster);
        // A test may outlive a runner that was killed.
        if let Ok(file) = File::open(&turn) {
            file.lock()?;
            // A test that has given the cluster back has written its own logs.
            if file.metadata()?.len() > 0 {
                log_folder = None;
            }
            // The reaper of a cluster that this one has replaced may have been first.
            drop(fs::remove_file(&turn));
        }
        let (docker, root) = (self.connect().await?, StateRoot::new(&self.state_root));
        let folder = root.cluster(cluster);
        let record = folder.read().ok().filter(|record| record.run == self.run);
        if let Some(log_folder) = log_folder.filter(|_| record.is_some()) {
            let save = async {
                let opened = LocalCluster::open(cluster, &root, docker.clone()).await?;
                saved_logs::write(&opened, 0, log_folder).await
            };
            // Without logs, the cluster must still go.
            drop(tokio::time::timeout(LOGS_WITHIN, save).await);
        }
        let was_starting = record.is_some_and(|record| record.phase == StartPhase::ComingUp);
        let removed = self.remove_objects(docker.as_ref(), was_starting).await;
        if folder.read().is_ok_and(|record| record.run == self.run) {
            let _lock = root.lock(cluster)?;
            folder.remove()?;
        }
        removed
    }

    async fn connect(&self) -> Result<Arc<dyn AgentRuntime>, Error> {
        if let Some(daemon) = &self.daemon {
            return Ok(Arc::new(self.wait_for_daemon(daemon).await?));
        }
        let environment = Environment {
            state_root: self.state_root.clone(),
            ..Environment::of_process()
        };
        Ok(Arc::new(ProcessRuntime::new(&environment)))
    }

    /// The user may have ended the owner because Docker hangs, and restart that now.
    async fn wait_for_daemon(&self, daemon: &DaemonAddress) -> Result<Docker, ConnectError> {
        let root = StateRoot::new(&self.state_root);
        let is_removed = || {
            self.cluster
                .as_ref()
                .is_some_and(|name| !root.cluster(name).exists())
        };
        let deadline = Instant::now() + DAEMON_WITHIN;
        loop {
            match daemon.connect(None).await {
                Err(ConnectError::Unreachable { .. })
                    if Instant::now() < deadline && !is_removed() =>
                {
                    poll::rest(DAEMON_INTERVAL).await;
                }
                connected => return connected,
            }
        }
    }

    async fn remove_objects(
        &self,
        docker: &dyn AgentRuntime,
        was_starting: bool,
    ) -> Result<(), Error> {
        let removed = remove_run(docker, &self.run).await;
        // Of processes, the guard removes what comes late.
        if self.daemon.is_some() && (was_starting || removed.is_err()) {
            poll::rest(LATE_OBJECTS_WITHIN).await;
            return Ok(remove_run(docker, &self.run).await?);
        }
        Ok(removed?)
    }
}
