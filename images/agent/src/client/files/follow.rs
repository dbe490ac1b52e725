//! Streams a file, or the rotated logs of a task, to the end or continuously.

use std::io::SeekFrom;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use rehearse_jobspec::clock;
use rehearse_tools::task;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _};
use tokio::sync::mpsc;

use super::FileError;

/// The largest piece in bytes (Nomad's `streamFrameSize`).
const MAX_PIECE_SIZE: usize = 64 * 1024;

/// How often the end of a file is checked.
const POLL: Duration = Duration::from_millis(100);

/// The position from which an offset is counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The beginning.
    #[default]
    Start,
    End,
}

/// A part of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Piece {
    /// Bytes.
    Data {
        /// The file's name, relative to the allocation's directory or to its logs.
        file: String,
        /// The position after the bytes.
        offset: u64,
        data: Bytes,
    },
    /// Nomad's events `file truncated` and `file deleted`.
    Event {
        /// The file's name, as for data.
        file: String,
        /// What happened to it.
        event: &'static str,
    },
}

/// A stream of pieces.
pub(crate) type PieceStream = mpsc::Receiver<Piece>;

/// The logs of a task.
#[derive(Clone, Debug)]
pub(crate) struct Logs {
    /// `alloc/logs`.
    pub dir: PathBuf,
    /// The task's name.
    pub task: String,
    /// `stdout` or `stderr`.
    pub kind: String,
}

impl Logs {
    /// Returns the numbers of the existing files in ascending order.
    fn indices(&self) -> Vec<u64> {
        let prefix = format!("{}.{}.", self.task, self.kind);
        let entries = std::fs::read_dir(&self.dir).into_iter().flatten();
        let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let mut found: Vec<u64> = names
            .filter_map(|name| name.strip_prefix(&prefix)?.parse().ok())
            .collect();
        found.sort_unstable();
        found
    }

    fn name(&self, index: u64) -> String {
        format!("{}.{}.{index}", self.task, self.kind)
    }

    fn size(&self, index: u64) -> u64 {
        let meta = std::fs::metadata(self.dir.join(self.name(index)));
        meta.map_or(0, |meta| meta.len())
    }

    /// Returns the file that contains an offset, and the position in it.
    fn seek(&self, offset: u64, origin: Origin) -> Option<(u64, u64)> {
        let indices = self.indices();
        let mut remaining = offset;
        match origin {
            Origin::Start => {
                for index in &indices {
                    let size = self.size(*index);
                    if remaining <= size {
                        return Some((*index, remaining));
                    }
                    remaining -= size;
                }
                let last = *indices.last()?;
                Some((last, self.size(last)))
            }
            Origin::End => {
                for index in indices.iter().rev() {
                    let size = self.size(*index);
                    if remaining <= size {
                        return Some((*index, size - remaining));
                    }
                    remaining -= size;
                }
                Some((*indices.first()?, 0))
            }
        }
    }

    /// Returns the next file after one.
    fn next_index(&self, index: u64) -> Option<u64> {
        self.indices().into_iter().find(|i| *i > index)
    }
}

/// What is streamed.
#[derive(Clone, Debug)]
pub(crate) enum Source {
    /// One file: its path, and its name in the frames.
    File(PathBuf, String),
    /// A task's logs.
    Logs(Logs),
}

/// Starts streaming in the background, until the receiver is dropped. `limit` is the maximum number of
/// bytes. With `wait_for_more`, it waits for more data at the end.
///
/// Fails if the task has no logs.
pub(crate) fn follow(
    source: Source,
    offset: u64,
    origin: Origin,
    wait_for_more: bool,
    limit: Option<u64>,
) -> Result<PieceStream, FileError> {
    let (sender, receiver) = mpsc::channel(4);
    let mut stream = Stream {
        sender,
        remaining: limit.unwrap_or(u64::MAX),
        wait_for_more,
    };
    match source {
        Source::File(path, name) => {
            let size = std::fs::metadata(&path).map_or(0, |meta| meta.len());
            let at = match origin {
                Origin::Start => offset,
                Origin::End => size.saturating_sub(offset),
            };
            task::spawn(async move {
                // Ends with the receiver, or at the end of the file.
                let _more = stream.stream_file(&path, &name, at, &|| false).await;
            });
        }
        Source::Logs(logs) => {
            let Some((index, at)) = logs.seek(offset, origin) else {
                return Err(FileError::NoLogs {
                    task: logs.task,
                    kind: logs.kind,
                });
            };
            task::spawn(async move { stream.stream_logs(&logs, index, at).await });
        }
    }
    Ok(receiver)
}

struct Stream {
    sender: mpsc::Sender<Piece>,
    remaining: u64,
    wait_for_more: bool,
}

impl Stream {
    async fn stream_logs(&mut self, logs: &Logs, mut index: u64, mut at: u64) {
        loop {
            let name = logs.name(index);
            let path = logs.dir.join(&name);
            let rotated = || logs.next_index(index).is_some();
            if !self.stream_file(&path, &name, at, &rotated).await {
                return;
            }
            let Some(next) = logs.next_index(index) else {
                return;
            };
            (index, at) = (next, 0);
        }
    }

    /// Streams one file. With `wait_for_more`, it waits for more data until `is_complete` returns
    /// true. Returns false if the receiver is gone or the limit is reached.
    async fn stream_file(
        &mut self,
        path: &Path,
        name: &str,
        mut at: u64,
        is_complete: &(dyn Fn() -> bool + Sync),
    ) -> bool {
        let Ok(mut file) = tokio::fs::File::open(path).await else {
            return true;
        };
        if file.seek(SeekFrom::Start(at)).await.is_err() {
            return true;
        }
        loop {
            // Check this before reading, so that data from just before the rotation is not missed.
            let last = is_complete();
            let room = usize::try_from(self.remaining)
                .unwrap_or(MAX_PIECE_SIZE)
                .min(MAX_PIECE_SIZE);
            let mut buffer = vec![0; room];
            match file.read(&mut buffer).await {
                Ok(0) if self.remaining == 0 => return false,
                Ok(0) if last || !self.wait_for_more => return true,
                Ok(0) => {
                    let Some(event) = self.wait(path, at).await else {
                        return false;
                    };
                    let Some(event) = event else { continue };
                    if !self
                        .send(Piece::Event {
                            file: name.to_owned(),
                            event,
                        })
                        .await
                    {
                        return false;
                    }
                    if event == DELETED || file.seek(SeekFrom::Start(0)).await.is_err() {
                        return true;
                    }
                    at = 0;
                }
                Ok(n) => {
                    buffer.truncate(n);
                    at += n as u64;
                    self.remaining -= n as u64;
                    let data = Piece::Data {
                        file: name.to_owned(),
                        offset: at,
                        data: buffer.into(),
                    };
                    if !self.send(data).await {
                        return false;
                    }
                }
                Err(_) => return true,
            }
        }
    }

    /// Waits a moment at the end of a file. Returns what happened to the file; `None` if the receiver is gone.
    async fn wait(&self, path: &Path, at: u64) -> Option<Option<&'static str>> {
        tokio::select! {
            () = self.sender.closed() => return None,
            () = clock::sleep(POLL) => {}
        }
        match tokio::fs::metadata(path).await {
            Ok(meta) if meta.len() < at => Some(Some(TRUNCATED)),
            Ok(_) => Some(None),
            Err(_) => Some(Some(DELETED)),
        }
    }

    async fn send(&self, piece: Piece) -> bool {
        self.sender.send(piece).await.is_ok()
    }
}

/// Nomad's texts for these events.
const TRUNCATED: &str = "file truncated";
const DELETED: &str = "file deleted";
