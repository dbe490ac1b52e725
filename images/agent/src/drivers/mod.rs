//! Task drivers: `raw_exec` starts processes, `docker` starts containers with the client's engine.

pub(crate) mod docker;
mod logs;
pub(crate) mod raw_exec;

use nix::sys::signal::Signal;
use serde::{Deserialize, Serialize};

use raw_exec::Exit;

/// Data to find a running task again after a restart of the agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum TaskHandle {
    Process(rehearse_tools::proc::ProcessHandle),
    /// A container. It also provides the exit code.
    Container(docker::ContainerHandle),
}

impl TaskHandle {
    /// Returns whether the task can be taken over.
    pub(crate) fn is_recoverable(&self) -> bool {
        match self {
            Self::Process(process) => process.is_alive(),
            Self::Container(_) => true,
        }
    }
}

pub(crate) enum RunningTask {
    /// Of `raw_exec`.
    Process(raw_exec::Process),
    /// Of `docker`.
    Container(docker::Container),
}

impl RunningTask {
    /// Returns the data to find it again.
    pub(crate) fn handle(&self) -> TaskHandle {
        match self {
            Self::Process(process) => TaskHandle::Process(process.handle()),
            Self::Container(container) => TaskHandle::Container(container.handle()),
        }
    }

    /// Waits for its end and its output. May be cancelled and called again.
    pub(crate) async fn wait(&mut self) -> Exit {
        match self {
            Self::Process(process) => process.wait().await,
            Self::Container(container) => container.wait().await,
        }
    }

    /// Sends a signal. It is not an error if the task has ended.
    pub(crate) fn signal(&self, signal: Signal) {
        match self {
            Self::Process(process) => process.signal(signal),
            Self::Container(container) => container.signal(signal),
        }
    }
}
