//! The errors of a Docker engine.

use rehearse_nomad::escape;

/// The kind of an error, so that callers can handle it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DockerErrorKind {
    /// The engine does not answer.
    Unreachable,
    /// This user is not allowed to use the engine.
    Permission,
    /// The object does not exist.
    NotFound,
    /// The object already exists, or is in use.
    Conflict,
    /// Another network uses these addresses.
    SubnetTaken,
    /// Another process uses the port.
    PortTaken,
    /// The engine's disk is full.
    DiskFull,
    /// The image is for another architecture.
    OtherPlatform,
    /// The engine is not allowed to grant a capability.
    NotPermitted,
    /// Not all of its processes could be frozen; they continue to run. On cgroup v1, the engine's
    /// runtime calls its own freezing "a game of chances" (runc, `libcontainer/cgroups/fs/freezer.go`).
    NotFrozen,
    /// Podman does not find the program that it starts containers with, which is in a separate package.
    NoInit,
    /// Anything else.
    Other,
}

impl DockerErrorKind {
    pub(crate) fn error(
        self,
        action: &'static str,
        object: &str,
        why: impl ToString,
    ) -> DockerError {
        DockerError {
            action,
            object: object.to_owned(),
            trouble: self,
            source: EngineSaid(why.to_string()),
        }
    }
}

/// The engine could not do what was requested.
#[derive(Debug, thiserror::Error)]
#[error("cannot {action} `{object}`")]
pub struct DockerError {
    /// The action, e.g. `create container`.
    pub action: &'static str,
    /// The object of the action.
    pub object: String,
    pub trouble: DockerErrorKind,
    /// The engine's message.
    #[source]
    pub source: EngineSaid,
}

/// A message of the engine.
#[derive(Debug, thiserror::Error)]
#[error("{}", escape::words(.0))]
pub struct EngineSaid(pub String);

impl DockerError {
    /// Returns the error with the engine's own message.
    pub(crate) fn with_source(&self) -> String {
        format!("{self}: {}", self.source)
    }

    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        let hint = match self.trouble {
            DockerErrorKind::Unreachable => "rehearse doctor",
            DockerErrorKind::Permission => "sudo usermod -aG docker $USER    # then log in again",
            DockerErrorKind::DiskFull => "docker system df && rehearse sweep --images",
            DockerErrorKind::NotPermitted => {
                "rehearse doctor    # shows what containers can do here"
            }
            DockerErrorKind::NoInit => {
                "sudo apt-get install catatonit    # Podman needs it to start containers"
            }
            DockerErrorKind::NotFrozen => {
                "rehearse doctor    # shows the cgroup version: with 1, processes that wait for the disk cannot be frozen"
            }
            DockerErrorKind::SubnetTaken => {
                "--subnet 10.99.0.0/20    # a range that this machine does not need"
            }
            _ => return None,
        };
        Some(hint.to_owned())
    }
}
