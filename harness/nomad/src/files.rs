//! Replaces and locks files that other processes also use.

use std::fs::{self, File, OpenOptions, Permissions, TryLockError};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, fchown};
use std::path::Path;
use std::time::{Duration, Instant};

/// Replaces the content of a file, completely or not at all. Mode and owner are kept, and links still
/// work. New files can only be read by their owner.
///
/// Fails with an error of the system. The file then has its old content.
pub fn replace(path: &Path, text: &str) -> io::Result<()> {
    let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let known = fs::metadata(&path).ok();
    let mode = known
        .as_ref()
        .map_or(0o600, |known| known.permissions().mode() & 0o777);
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let new_file = path.with_file_name(format!(".{name}.{}.half", std::process::id()));
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    let written = options.open(&new_file).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        if let Some(known) = &known {
            // This may not be allowed. Then the file belongs to this user, who could write it before.
            drop(fchown(&file, Some(known.uid()), Some(known.gid())));
        }
        file.set_permissions(Permissions::from_mode(mode))?;
        file.sync_all()
    });
    let replaced = written.and_then(|()| match fs::rename(&new_file, &path) {
        // A file that is mounted itself, e.g. into a container, cannot be replaced.
        Err(error) if error.kind() == io::ErrorKind::ResourceBusy => fs::write(&path, text),
        renamed => renamed,
    });
    // Removes the new file after an error.
    drop(fs::remove_file(&new_file));
    replaced
}

/// How often locking is tried.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Waits until no other process has locked the file, then locks it. `taken` is called each time it is
/// still locked. Returns whether the lock was taken in time. It is released when the file is closed.
///
/// Fails with an error of the system, if the file cannot be locked.
pub async fn lock_within(file: &File, within: Duration, taken: impl Fn()) -> io::Result<bool> {
    let since = Instant::now();
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(true),
            Err(TryLockError::Error(error)) => return Err(error),
            Err(TryLockError::WouldBlock) if since.elapsed() >= within => return Ok(false),
            Err(TryLockError::WouldBlock) => {
                taken();
                rehearse_jobspec::clock::sleep(RETRY_INTERVAL).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replaced_file_keeps_its_mode_and_links_still_work() {
        let folder = tempfile::tempdir().unwrap();
        let (file, link) = (folder.path().join("file"), folder.path().join("link"));
        fs::write(&file, "old").unwrap();
        fs::set_permissions(&file, Permissions::from_mode(0o640)).unwrap();
        std::os::unix::fs::symlink(&file, &link).unwrap();
        replace(&link, "new").unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), "new");
        assert!(fs::symlink_metadata(&link).unwrap().is_symlink());
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!(mode(&file), 0o640);
        let fresh = folder.path().join("fresh");
        replace(&fresh, "").unwrap();
        assert_eq!(mode(&fresh), 0o600);
        assert_eq!(
            fs::read_dir(folder.path()).unwrap().count(),
            3,
            "no temporary file is left"
        );
    }
}
