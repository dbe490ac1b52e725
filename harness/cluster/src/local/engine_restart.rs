//! Restarts the Docker engine itself, with a command that the user provides. The command differs
//! between systems, and it stops all containers of the engine, including those of other users.

use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use futures::StreamExt as _;
use rehearse_nomad::poll::{self, PollError, PollOutcome};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::target::Capability;

use super::LocalCluster;
use crate::docker::labels;

/// How long the command may take. An engine gives containers 15 s to end (`--shutdown-timeout`), and
/// systemd gives the engine 90 s.
const COMMAND_WITHIN: Duration = Duration::from_secs(120);
/// How long after the command the end of the engine must be noticed.
const ENDS_WITHIN: Duration = Duration::from_secs(3);
/// How long the engine may take until it answers again.
const ANSWERS_WITHIN: Duration = Duration::from_secs(60);
/// How often this is checked.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// Why the engine was not restarted.
#[derive(Debug, thiserror::Error)]
pub enum RestartError {
    /// The user did not provide a command.
    #[error("no command was given for it (`--restart-engine-with COMMAND`)")]
    NotAllowed,
    #[error("cannot run `{command}`")]
    Run {
        command: String,
        #[source]
        source: std::io::Error,
    },
    #[error("`{command}` failed with {status}: run it yourself to see its output")]
    Failed { command: String, status: ExitStatus },
    #[error("`{command}` did not end within {} s and was killed", COMMAND_WITHIN.as_secs())]
    Endless { command: String },
    /// The engine did not end.
    #[error(
        "`{command}` succeeded, but the engine did not stop within {} s: does the command restart this engine?",
        ENDS_WITHIN.as_secs()
    )]
    WentOn { command: String },
    /// The engine did not answer again.
    #[error(transparent)]
    Silent(#[from] PollError),
}

impl LocalCluster {
    /// Allows scenarios to restart the engine with a shell command (`/bin/sh -c`). This stops all
    /// containers of the engine, including those of other users.
    pub fn allow_engine_restart(&mut self, command: String) {
        self.restart_engine_with = Some(command);
        self.capabilities.insert(Capability::RestartEngine);
    }

    /// Checks whether this cluster survives a restart of the engine.
    pub(super) fn check_engine_restart(&self) -> Result<(), String> {
        if !self.record.spec.further_regions.is_empty() {
            return Err(
                "the cluster has several regions, and a restart would stop them all".to_owned(),
            );
        }
        match self.record.spec.data_size {
            Some(size) => Err(format!(
                "the agents' data are in memory ({}) and would be lost",
                UserOption::DataSize.with(size)
            )),
            None => Ok(()),
        }
    }

    /// Restarts the engine and waits until it answers again.
    pub(super) async fn run_engine_restart(&self) -> Result<(), RestartError> {
        let command = self.restart_engine_with.as_ref();
        let command = command.ok_or(RestartError::NotAllowed)?.clone();
        // The stream of events ends when the engine ends. There is no other sign that it was away.
        let deaths = self.docker.deaths(&[(labels::RUN, Some("none"))]);
        let stream_end = tokio::spawn(deaths.for_each(|_| std::future::ready(())));
        let stream_handle = stream_end.abort_handle();
        let outcome = async {
            run(&command).await?;
            let ended = tokio::time::timeout(ENDS_WITHIN, stream_end).await;
            ended.map_err(|_| RestartError::WentOn { command })?.ok();
            self.wait_for_engine().await?;
            self.restart_relay().await;
            Ok(())
        };
        let outcome = outcome.await;
        stream_handle.abort();
        outcome
    }

    /// Waits until the engine answers.
    pub(super) async fn wait_for_engine(&self) -> Result<(), PollError> {
        let what = "the Docker daemon responds";
        poll::eventually(ANSWERS_WITHIN, LOOK_AGAIN, what, || async {
            match self.docker.facts().await {
                Ok(_) => PollOutcome::Done(()),
                Err(error) => PollOutcome::NotYet(error.with_source()),
            }
        })
        .await
    }
}

/// Runs the command without reading its output, because an engine that it starts in the background
/// would keep the pipe open.
async fn run(command: &str) -> Result<(), RestartError> {
    let failed = |source| RestartError::Run {
        command: command.to_owned(),
        source,
    };
    let mut running = tokio::process::Command::new("/bin/sh")
        .args(["-c", command])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .map_err(failed)?;
    match tokio::time::timeout(COMMAND_WITHIN, running.wait()).await {
        Ok(Ok(status)) if status.success() => Ok(()),
        Ok(Ok(status)) => Err(RestartError::Failed {
            command: command.to_owned(),
            status,
        }),
        Ok(Err(source)) => Err(failed(source)),
        Err(_) => Err(RestartError::Endless {
            command: command.to_owned(),
        }),
    }
}
