//! Removes a shared cluster when its run of tests has ended, in whatever way. No test knows that it is the last one, so
//! the first one starts the test program again, which does this before `main`. If that process is killed, too, the next
//! sweep removes the cluster.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Error, Setup, block_on};
use crate::backend::{StateRoot, tear_down};
use crate::environment::Environment;
use crate::owner::Owner;
use crate::poll;
use crate::process::{self, Runtime};
use crate::progress::Progress;

/// Holds a [`Reaper`] as JSON.
const VARIABLE: &str = "REHEARSE_INTERNAL_REAPER";
const INTERVAL: Duration = Duration::from_millis(100);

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
pub(super) struct Reaper {
    cluster: String,
    owner: String,
    runtime: Option<Runtime>,
    state_root: PathBuf,
    docker_host: Option<String>,
}

impl Reaper {
    pub(super) fn of(setup: &Setup) -> Self {
        let (request, environment) = (&setup.request, &setup.environment);
        Self {
            cluster: request.spec.name.clone(),
            owner: request.owner.to_string(),
            runtime: request.runtime,
            state_root: environment.state_root.clone(),
            docker_host: environment.docker_host.clone(),
        }
    }

    /// Returns the file that a test locks for its turn.
    pub(super) fn lock_file(&self) -> PathBuf {
        self.state_root.join(format!(".{}.turn", self.cluster))
    }

    pub(super) fn spawn(&self) -> io::Result<()> {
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
        command.spawn().map(drop)
    }

    async fn run(self) -> Result<(), Error> {
        let owner: Owner = self.owner.parse()?;
        while owner.lives() == Some(true) {
            poll::rest(INTERVAL).await;
        }
        // A test may outlive a runner that was killed.
        if let Ok(file) = std::fs::File::open(self.lock_file()) {
            file.lock()?;
            std::fs::remove_file(self.lock_file())?;
        }
        let root = StateRoot::new(&self.state_root);
        let environment = Environment {
            state_root: self.state_root,
            docker_host: self.docker_host,
            ..Environment::of_process()
        };
        let docker = process::connect(self.runtime, &environment, None, &drop).await?;
        tear_down(&self.cluster, docker.as_ref(), &root, &Progress::silent()).await?;
        Ok(())
    }
}
