//! Removes a cluster when the process that it belongs to has ended, in whatever way, and saves its logs first. The
//! program starts itself again, and does this before `main`. If that process is killed, too, the next sweep removes the
//! cluster.

use std::fs::{self, File};
use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Error, block_on, logs};
use crate::backend::lifecycle::remove_run;
use crate::backend::{ClusterRequest, DockerCluster, Phase, StateRoot};
use crate::docker::DockerEngine;
use crate::environment::Environment;
use crate::owner::Owner;
use crate::poll;
use crate::process::{self, Runtime};
use crate::progress::Progress;

/// Holds a [`Reaper`] as JSON.
const VARIABLE: &str = "REHEARSE_INTERNAL_REAPER";
const INTERVAL: Duration = Duration::from_millis(100);
const LOGS_WITHIN: Duration = Duration::from_secs(15);
/// Docker completes the requests of a killed process, and nothing shows which are still open.
const LATE_OBJECTS_WITHIN: Duration = Duration::from_secs(5);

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
    cluster: String,
    /// A later cluster may have the same name.
    run: String,
    owner: String,
    runtime: Runtime,
    state_root: PathBuf,
    docker_host: Option<String>,
    log_folder: Option<PathBuf>,
}

/// Returns the file that a test locks for its turn on a shared cluster.
pub(super) fn turn_file(state_root: &Path, cluster: &str) -> PathBuf {
    state_root.join(format!(".{cluster}.turn"))
}

/// Starts the reaper of an ephemeral cluster, before anything of it is created.
pub(crate) fn watch(
    request: &ClusterRequest,
    run: &str,
    environment: &Environment,
    docker: &dyn DockerEngine,
    progress: &Progress,
) {
    let reaper = Reaper {
        cluster: request.spec.name.clone(),
        run: run.to_owned(),
        owner: request.owner.to_string(),
        runtime: Runtime::of(docker),
        state_root: environment.state_root.clone(),
        docker_host: environment.docker_host.clone(),
        // Servers log why they reject a job, which may quote a secret of the snapshot.
        log_folder: request
            .log_folder
            .clone()
            .filter(|_| request.snapshot.is_none()),
    };
    // Agents that are processes end with their owner by themselves.
    let is_needed = reaper.runtime == Runtime::Docker
        || turn_file(&reaper.state_root, &reaper.cluster).exists();
    if request.options.ephemeral
        && is_needed
        && let Err(error) = reaper.spawn()
    {
        progress.note(format!(
            "if this process is killed, its cluster stays until `rehearse sweep`: {error}"
        ));
    }
}

impl Reaper {
    fn spawn(&self) -> io::Result<()> {
        let mut command = Command::new(std::env::current_exe()?);
        // If the program did reach `main`, it must not run the tests again.
        command
            .arg("--list")
            .env(VARIABLE, serde_json::to_string(self)?);
        // It must survive the signals for the test, and the runner must not wait for its output.
        command
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let mut child = command.spawn()?;
        std::thread::spawn(move || child.wait());
        Ok(())
    }

    async fn run(self) -> Result<(), Error> {
        let (owner, root): (Owner, _) = (self.owner.parse()?, StateRoot::new(&self.state_root));
        let (folder, turn) = (
            root.cluster(&self.cluster),
            turn_file(&self.state_root, &self.cluster),
        );
        let mut has_existed = false;
        loop {
            // A pipe or a lock cannot tell this: the owner of a shared cluster may be nextest, which holds none of ours.
            let has_ended = owner.lives_here() == Some(false);
            // An owner that cleans up removes the folder last.
            if has_existed && !folder.exists() && !turn.exists() {
                return Ok(());
            }
            if has_ended {
                break;
            }
            has_existed = has_existed || folder.read().is_ok_and(|record| record.run == self.run);
            poll::rest(INTERVAL).await;
        }
        let mut log_folder = self.log_folder;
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
        let environment = Environment {
            state_root: self.state_root,
            docker_host: self.docker_host,
            ..Environment::of_process()
        };
        let docker = process::connect(Some(self.runtime), &environment, None, &drop).await?;
        let record = folder.read().ok().filter(|record| record.run == self.run);
        if let Some(log_folder) = log_folder.filter(|_| record.is_some()) {
            let save = async {
                let cluster = DockerCluster::open(&self.cluster, &root, docker.clone()).await?;
                logs::write(&cluster, 0, &log_folder).await
            };
            // Without logs, the cluster must still go.
            drop(tokio::time::timeout(LOGS_WITHIN, save).await);
        }
        let mut removed = remove_run(docker.as_ref(), &self.run).await;
        if removed.is_err() || record.is_some_and(|record| record.phase == Phase::ComingUp) {
            poll::rest(LATE_OBJECTS_WITHIN).await;
            removed = remove_run(docker.as_ref(), &self.run).await;
        }
        if folder.read().is_ok_and(|record| record.run == self.run) {
            let _lock = root.lock(&self.cluster)?;
            folder.remove()?;
        }
        Ok(removed?)
    }
}
