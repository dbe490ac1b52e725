//! Allocation directories with short paths. Nomad puts the socket of the Task API into each task's directory, and the
//! path of a socket has at most 107 bytes, which no path below a run's folder leaves room for. A link would not help,
//! because Nomad then rejects requests for a task's files and logs.
//!
//! Each directory is recorded before it is created, as a link in the run's folder, so that it ends with the run.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, symlink};
use std::path::{Path, PathBuf};

#[cfg(target_os = "linux")]
use nix::sys::statvfs::{FsFlags, statvfs};
use nix::unistd::{AccessFlags, access, geteuid};

/// The folder of a run that has the records.
const RECORDS: &str = "alloc-dirs";
/// The first one survives a reboot, like a cluster's other files.
const PARENTS: [&str; 2] = ["/var/tmp", "/tmp"];

/// Returns the short directory that `alloc` in a client's data directory links to.
pub fn short_alloc_dir(data_dir: &Path) -> Option<PathBuf> {
    own_target(&data_dir.join("alloc"))
}

/// Like [`short_alloc_dir`], and creates it for a client that has no allocation directory yet.
pub fn ensure_short_alloc_dir(run: &Path, data_dir: &Path) -> io::Result<Option<PathBuf>> {
    let link = data_dir.join("alloc");
    if let Some(directory) = own_target(&link) {
        return Ok(Some(directory));
    }
    // The client's state has the paths of the tasks that it has started there.
    if link.is_dir() && !link.is_symlink() {
        return Ok(None);
    }

    // The client is new, it was wiped, or somebody has removed its directory.
    let name = data_dir.file_name().unwrap_or_default();
    let record = run.join(RECORDS).join(name);
    remove_with_target(&record)?;
    unless_missing(fs::remove_file(&link))?;
    let Some(parent) = PARENTS.into_iter().find_map(usable_parent) else {
        return Ok(None);
    };

    // In `/var/tmp`, this is as long as the path in a container.
    let directory = parent.join(format!("rh-{:09x}", rand::random::<u64>() >> 28));
    fs::create_dir_all(run.join(RECORDS))?;
    symlink(&directory, &record)?;
    DirBuilder::new().mode(0o700).create(&directory)?;
    symlink(&directory, &link)?;
    Ok(Some(directory))
}

/// Removes the short directories of a run whose agents have ended.
pub fn remove_short_alloc_dirs(run: &Path) -> io::Result<()> {
    let records = fs::read_dir(run.join(RECORDS)).into_iter().flatten();
    for record in records {
        remove_with_target(&record?.path())?;
    }
    Ok(())
}

/// Returns a directory's real path, if tasks can write programs there and run them.
fn usable_parent(path: &str) -> Option<PathBuf> {
    access(path, AccessFlags::W_OK).ok()?;
    #[cfg(target_os = "linux")]
    if statvfs(path).ok()?.flags().contains(FsFlags::ST_NOEXEC) {
        return None;
    }
    fs::canonicalize(path).ok()
}

/// Returns the target of a link if that is a directory of this user. Once it is gone, any user can take its name.
fn own_target(link: &Path) -> Option<PathBuf> {
    let target = fs::read_link(link).ok()?;
    let metadata = target.symlink_metadata().ok()?;
    (metadata.is_dir() && metadata.uid() == geteuid().as_raw()).then_some(target)
}

fn remove_with_target(record: &Path) -> io::Result<()> {
    if let Some(directory) = own_target(record) {
        unless_missing(fs::remove_dir_all(directory))?;
    }
    unless_missing(fs::remove_file(record))
}

fn unless_missing(removal: io::Result<()>) -> io::Result<()> {
    match removal {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_with_client() -> (tempfile::TempDir, PathBuf) {
        let run = tempfile::tempdir().unwrap();
        let data_dir = run.path().join("client-1");
        fs::create_dir(&data_dir).unwrap();
        (run, data_dir)
    }

    #[test]
    fn a_directory_is_private_and_lasts_until_a_wipe_or_the_end_of_the_run() {
        let (run, data_dir) = run_with_client();
        let start = || ensure_short_alloc_dir(run.path(), &data_dir).unwrap();
        let first = start().unwrap();
        assert_eq!(first.metadata().unwrap().mode() & 0o777, 0o700);
        assert_eq!(start().unwrap(), first);

        fs::remove_file(data_dir.join("alloc")).unwrap();
        let second = start().unwrap();
        assert!(second.exists() && !first.exists());

        remove_short_alloc_dirs(run.path()).unwrap();
        assert!(!second.exists());
    }

    #[test]
    fn a_link_in_place_of_the_directory_is_neither_used_nor_followed() {
        let (run, data_dir) = run_with_client();
        let start = || ensure_short_alloc_dir(run.path(), &data_dir).unwrap();
        let first = start().unwrap();
        fs::remove_dir(&first).unwrap();
        symlink(&data_dir, &first).unwrap();

        let second = start().unwrap();
        remove_short_alloc_dirs(run.path()).unwrap();
        fs::remove_file(&first).unwrap();
        assert!(second != first && data_dir.exists());
    }

    #[test]
    fn a_client_of_an_earlier_release_keeps_its_directory() {
        let (run, data_dir) = run_with_client();
        fs::create_dir(data_dir.join("alloc")).unwrap();
        assert_eq!(ensure_short_alloc_dir(run.path(), &data_dir).unwrap(), None);
    }
}
