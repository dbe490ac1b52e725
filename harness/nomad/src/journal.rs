//! Records changes to a cluster that are not undone yet. Each line is written to disk before the change
//! is made, so that another process can undo it if this one is killed.
//!
//! There is one file for each cluster, which only its owner can read. It has a line of JSON for each
//! change, and for each change that was undone.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// A change that can be recorded in a journal.
pub trait NumberedJournalEntry: Clone + Serialize + DeserializeOwned {
    /// Returns its number in the journal, from 1.
    fn number(&self) -> u64;
}

/// A line of a journal file: a change, or the number of a change that was undone.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum JournalLine<E> {
    Fault(E),
    Healed(u64),
}

/// The journal cannot be written, so no change may be made.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    #[error("another process is changing this cluster (it has locked `{}`)", .path.display())]
    Busy { path: PathBuf },
    #[error("cannot parse `{}`:{line}: {reason}", .path.display())]
    Unreadable {
        path: PathBuf,
        /// The line, from 1.
        line: usize,
        reason: String,
    },
    /// The system refused an operation.
    #[error("cannot {action} the heal journal `{}`", .path.display())]
    Disk {
        action: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

/// The file that records the changes to one cluster that are not undone yet. No other process can write it at the same
/// time.
#[derive(Debug)]
pub struct JournalFile<E> {
    path: PathBuf,
    file: File,
    open: BTreeMap<u64, E>,
    last: u64,
}

impl<E> Drop for JournalFile<E> {
    fn drop(&mut self) {
        // A program that another thread is just starting has a copy of the file, which would keep the lock.
        drop(self.file.unlock());
    }
}

impl<E: NumberedJournalEntry> JournalFile<E> {
    /// Opens the journal, and creates it if necessary.
    pub fn open(path: &Path) -> Result<Self, JournalError> {
        let folder = path.parent().unwrap_or(Path::new("."));
        fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(folder)
            .map_err(disk("create the directory of", path))?;
        let mut file = File::options()
            .read(true)
            .append(true)
            .create(true)
            .mode(0o600)
            .open(path)
            .map_err(disk("open", path))?;
        match file.try_lock() {
            Ok(()) => {}
            Err(fs::TryLockError::WouldBlock) => {
                return Err(JournalError::Busy {
                    path: path.to_owned(),
                });
            }
            Err(fs::TryLockError::Error(error)) => return Err(disk("lock", path)(error)),
        }
        // The entry in the folder must also survive a crash.
        File::open(folder)
            .and_then(|folder| folder.sync_all())
            .map_err(disk("sync", path))?;
        let mut text = String::new();
        file.read_to_string(&mut text).map_err(disk("read", path))?;
        let (open, last, whole) = read(&text, path)?;
        if whole < text.len() {
            // The last line is incomplete, so its change was never made. Remove it before adding new
            // lines.
            file.set_len(whole as u64)
                .and_then(|()| file.seek(io::SeekFrom::End(0)))
                .map_err(disk("repair", path))?;
        }
        Ok(Self {
            path: path.to_owned(),
            file,
            open,
            last,
        })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the changes that are not undone yet, newest first.
    pub fn unhealed(&self) -> Vec<E> {
        self.open.values().rev().cloned().collect()
    }

    /// Records a change before it is made, with the next number. It is on disk when this returns.
    ///
    /// Fails with [`JournalError`]. The change must not be made then.
    pub fn about_to(&mut self, entry: impl FnOnce(u64) -> E) -> Result<u64, JournalError> {
        let entry = entry(self.last + 1);
        self.write(&JournalLine::Fault(entry.clone()))?;
        self.last = entry.number();
        self.open.insert(self.last, entry);
        Ok(self.last)
    }

    /// Records that a change was undone. If no others are left, the file is emptied.
    ///
    /// Fails with [`JournalError`]. The change will be undone again later, which does no harm.
    pub fn healed(&mut self, number: u64) -> Result<(), JournalError> {
        if !self.open.contains_key(&number) {
            return Ok(());
        }
        if self.open.len() == 1 {
            self.file
                .set_len(0)
                .and_then(|()| self.file.sync_all())
                .map_err(disk("write", &self.path))?;
        } else {
            self.write(&JournalLine::Healed(number))?;
        }
        self.open.remove(&number);
        Ok(())
    }

    fn write(&mut self, line: &JournalLine<E>) -> Result<(), JournalError> {
        let mut text = serde_json::to_string(line).expect("a line is JSON");
        text.push('\n');
        let before = self.file.metadata().map_err(disk("write", &self.path))?;
        let written = self
            .file
            .write_all(text.as_bytes())
            .and_then(|()| self.file.sync_all());
        if written.is_err() {
            // After an error, e.g. a full disk, remove the incomplete line. Otherwise the next line
            // could not be read.
            self.file.set_len(before.len()).unwrap_or_default();
        }
        written.map_err(disk("write", &self.path))
    }
}

/// Returns the changes that are not undone yet, newest first, even while another process writes the
/// journal. If there is no journal, there are none.
pub fn look<E: NumberedJournalEntry>(path: &Path) -> Result<Vec<E>, JournalError> {
    match fs::read_to_string(path) {
        Ok(text) => read(&text, path).map(|(open, ..)| open.into_values().rev().collect()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(disk("read", path)(error)),
    }
}

/// Returns the current time in the format of the entries: RFC 3339, in whole seconds.
pub fn now() -> String {
    let now = OffsetDateTime::now_utc().replace_nanosecond(0);
    now.map(|now| now.format(&Rfc3339))
        .map_or_else(|_| String::new(), Result::unwrap_or_default)
}

fn disk<'a>(action: &'static str, path: &'a Path) -> impl FnOnce(io::Error) -> JournalError + 'a {
    move |source| JournalError::Disk {
        action,
        path: path.to_owned(),
        source,
    }
}

type Read<E> = (BTreeMap<u64, E>, u64, usize);

/// Parses the lines. Returns the changes that are not undone, the last number, and the length of all
/// complete lines in bytes.
fn read<E: NumberedJournalEntry>(text: &str, path: &Path) -> Result<Read<E>, JournalError> {
    let whole = text.rfind('\n').map_or(0, |end| end + 1);
    let mut open = BTreeMap::new();
    let mut last = 0;
    for (index, line) in text[..whole].lines().enumerate() {
        let line = serde_json::from_str(line).map_err(|error| JournalError::Unreadable {
            path: path.to_owned(),
            line: index + 1,
            reason: error.to_string(),
        })?;
        match line {
            JournalLine::Fault(entry) => {
                let entry: E = entry;
                last = entry.number();
                open.insert(last, entry);
            }
            JournalLine::Healed(number) => {
                open.remove(&number);
            }
        }
    }
    Ok((open, last, whole))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_of_the_file_does_not_keep_the_lock() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("journal");
        let file = File::create(&path).unwrap();
        file.lock().unwrap();
        let _inherited = file.try_clone().unwrap();
        drop(JournalFile::<()> {
            path: path.clone(),
            file,
            open: BTreeMap::new(),
            last: 0,
        });
        File::open(&path).unwrap().try_lock().unwrap();
    }
}
