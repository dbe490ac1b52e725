//! The locks of clusters' names, so that only one process changes a cluster.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use super::error::disk;
use super::{ClusterFolderError, StateRoot, private_folder};

impl StateRoot {
    /// Locks the name of a cluster, until the value is dropped or the process ends.
    ///
    /// Fails with [`ClusterFolderError::Busy`] if another process has the lock; [`ClusterFolderError::Absent`] if the
    /// name is invalid. `""` and `..` would be folders with the keys of other clusters.
    pub fn lock(&self, name: &str) -> Result<ClusterLock, ClusterFolderError> {
        if name.is_empty() || name.starts_with('.') || name.contains('/') {
            return Err(ClusterFolderError::Absent {
                name: name.to_owned(),
            });
        }
        let folder = self.0.join(".locks");
        private_folder(&folder)?;
        let path = folder.join(format!("{name}.lock"));
        let mut options = File::options();
        options.read(true).write(true).create(true).truncate(false);
        options.mode(0o600);
        loop {
            // On a read-only disk, an existing file can still be locked.
            let opened = options.open(&path).or_else(|error| {
                let readable = File::open(&path);
                readable.map_err(|_| error)
            });
            let mut file = opened.map_err(disk("open", &path))?;
            match file.try_lock() {
                Ok(()) => {}
                Err(fs::TryLockError::WouldBlock) => {
                    let mut text = String::new();
                    let read = file.read_to_string(&mut text);
                    return Err(ClusterFolderError::Busy {
                        name: name.to_owned(),
                        pid: read.ok().and_then(|_| text.trim().parse().ok()),
                    });
                }
                Err(fs::TryLockError::Error(error)) => return Err(disk("lock", &path)(error)),
            }
            // Another process may have removed the file before we locked it. Then the lock has no
            // effect.
            if !is_at(&file, &path) {
                continue;
            }
            // The process ID is only for messages. On a full disk, it must still be possible to remove
            // a cluster.
            let _without_pid = file
                .set_len(0)
                .and_then(|()| writeln!(file, "{}", std::process::id()));
            return Ok(ClusterLock { file, path });
        }
    }

    /// Like [`Self::lock`], but returns `None` if the disk does not allow a new lock, e.g. because it
    /// is read-only.
    pub fn lock_if_possible(&self, name: &str) -> Result<Option<ClusterLock>, ClusterFolderError> {
        match self.lock(name) {
            Ok(lock) => Ok(Some(lock)),
            Err(ClusterFolderError::Disk { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Removes the locks of processes that were killed.
    pub fn remove_stale_locks(&self) {
        let entries = fs::read_dir(self.0.join(".locks"));
        for entry in entries.into_iter().flatten().flatten() {
            let path = entry.path();
            if let Some(name) = path.file_stem().and_then(|name| name.to_str()) {
                // If the lock is free, its process is gone, and dropping the lock removes the file.
                drop(self.lock(name));
            }
        }
    }
}

/// Returns whether an open file is still the one at this path.
fn is_at(file: &File, path: &Path) -> bool {
    let (Ok(open), Ok(named)) = (file.metadata(), fs::metadata(path)) else {
        return false;
    };
    (open.dev(), open.ino()) == (named.dev(), named.ino())
}

/// The lock of a cluster's name.
#[derive(Debug)]
pub struct ClusterLock {
    file: File,
    path: PathBuf,
}

impl Drop for ClusterLock {
    fn drop(&mut self) {
        // The file is removed while it is locked, so that a process that has opened it before notices
        // it.
        if is_at(&self.file, &self.path) {
            drop(fs::remove_file(&self.path));
        }
    }
}
