//! Writes a task's output to files with a limited size: `<task>.stdout.0`, `.1`, ... Only the newest
//! ones are kept, as with Nomad's log rotation.

use std::fs::{File, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use tokio::io::{AsyncRead, AsyncReadExt as _};

/// How a task's output is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rotation {
    /// The number of files for each stream.
    pub max_files: usize,
    /// The maximum size of each file in bytes.
    pub max_bytes: u64,
}

/// The files of one output stream.
pub(super) struct RotatedFile {
    dir: PathBuf,
    prefix: String,
    rotation: Rotation,
    index: usize,
    file: File,
    size: u64,
}

impl RotatedFile {
    /// Opens the newest file with this prefix for appending, or creates the first one.
    pub(super) fn open(dir: &Path, prefix: &str, rotation: Rotation) -> io::Result<Self> {
        let index = indices(dir, prefix)?.into_iter().max().unwrap_or(0);
        let (file, size) = open_for_append(dir, prefix, index)?;
        Ok(Self {
            dir: dir.to_owned(),
            prefix: prefix.to_owned(),
            rotation,
            index,
            file,
            size,
        })
    }

    pub(super) fn write(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            let room = self.rotation.max_bytes.saturating_sub(self.size);
            if room == 0 {
                self.rotate()?;
                continue;
            }
            let part = usize::try_from(room).unwrap_or(usize::MAX).min(bytes.len());
            self.file.write_all(&bytes[..part])?;
            self.size += part as u64;
            bytes = &bytes[part..];
        }
        Ok(())
    }

    fn rotate(&mut self) -> io::Result<()> {
        self.index += 1;
        (self.file, self.size) = open_for_append(&self.dir, &self.prefix, self.index)?;
        for index in indices(&self.dir, &self.prefix)? {
            if index + self.rotation.max_files <= self.index {
                std::fs::remove_file(file_path(&self.dir, &self.prefix, index))?;
            }
        }
        Ok(())
    }

    /// Copies a stream until its end. If writing fails, output is lost, but the task continues.
    pub(super) async fn copy(mut self, mut stream: impl AsyncRead + Unpin) {
        let mut buffer = vec![0; 8 * 1024];
        loop {
            match stream.read(&mut buffer).await {
                Ok(0) | Err(_) => return,
                Ok(n) => {
                    if let Err(error) = self.write(&buffer[..n]) {
                        tracing::warn!(target: "client.logmon", %error, "cannot write task log");
                    }
                }
            }
        }
    }
}

fn file_path(dir: &Path, prefix: &str, index: usize) -> PathBuf {
    dir.join(format!("{prefix}.{index}"))
}

fn open_for_append(dir: &Path, prefix: &str, index: usize) -> io::Result<(File, u64)> {
    let path = file_path(dir, prefix, index);
    let file = OpenOptions::new().create(true).append(true).open(path)?;
    let size = file.metadata()?.len();
    Ok((file, size))
}

fn indices(dir: &Path, prefix: &str) -> io::Result<Vec<usize>> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir)? {
        let name = entry?.file_name();
        let index = name.to_str().and_then(|name| {
            let rest = name.strip_prefix(prefix)?.strip_prefix('.')?;
            rest.parse::<usize>().ok()
        });
        found.extend(index);
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_log_files_are_removed() {
        let dir = tempfile::tempdir().expect("a directory");
        let rotation = Rotation {
            max_files: 2,
            max_bytes: 4,
        };
        let mut log = RotatedFile::open(dir.path(), "t.stdout", rotation.clone()).expect("open");
        log.write(b"aaaabbbbcc").expect("write");
        drop(log);
        let read = |i: usize| std::fs::read_to_string(file_path(dir.path(), "t.stdout", i)).ok();
        assert_eq!(read(0), None);
        assert_eq!(read(1).as_deref(), Some("bbbb"));
        assert_eq!(read(2).as_deref(), Some("cc"));
        let mut again = RotatedFile::open(dir.path(), "t.stdout", rotation).expect("open");
        again.write(b"d").expect("write");
        assert_eq!(read(2).as_deref(), Some("ccd"));
    }
}
