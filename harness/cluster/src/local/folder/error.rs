//! Why a folder cannot be used, and what helps.

use std::io;
use std::path::{Path, PathBuf};

/// Why a cluster's folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ClusterFolderError {
    #[error("there is no cluster `{name}`")]
    Absent { name: String },
    #[error("cluster `{name}` is in use by another process{}", pid_text(*.pid))]
    Busy {
        name: String,
        /// The ID of the process, if it is known.
        pid: Option<u32>,
    },
    /// The file is damaged, or was written by another version of `rehearse`.
    #[error("cannot read `{}`: {reason}", .path.display())]
    Unreadable { path: PathBuf, reason: String },
    /// The system refused an operation.
    #[error("cannot {action} `{}`", .path.display())]
    Disk {
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

impl ClusterFolderError {
    /// Returns whether the disk is read-only, so that nothing can be removed either.
    pub(in crate::local) fn is_read_only(&self) -> bool {
        let Self::Disk { source, .. } = self else {
            return false;
        };
        source.kind() == io::ErrorKind::ReadOnlyFilesystem
    }

    /// Returns the command that fixes it.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Absent { .. } => Some("rehearse ls    # or: rehearse up".to_owned()),
            Self::Busy { pid, .. } => {
                pid.map(|pid| format!("kill {pid}    # or wait until it is done"))
            }
            Self::Unreadable { path, .. } => {
                let folder = path.parent()?.file_name()?.to_string_lossy();
                Some(format!("rehearse down {folder}"))
            }
            Self::Disk { source, .. } => match source.kind() {
                io::ErrorKind::StorageFull => Some("df -h    # the disk is full".to_owned()),
                io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => Some(
                    "export XDG_STATE_HOME=DIR    # a directory that you can write to".to_owned(),
                ),
                _ => None,
            },
        }
    }
}

fn pid_text(pid: Option<u32>) -> String {
    pid.map(|pid| format!(" ({pid})")).unwrap_or_default()
}

pub(in crate::local) fn disk<'a>(
    action: &'static str,
    path: &'a Path,
) -> impl FnOnce(io::Error) -> ClusterFolderError + 'a {
    move |source| ClusterFolderError::Disk {
        action,
        path: path.to_owned(),
        source,
    }
}
