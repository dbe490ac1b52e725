//! Tests with incomplete and damaged files.

use std::path::PathBuf;

use openraft::{EntryPayload, LeaderId};

use super::*;
use crate::state::Command;

/// The size of redb's pages.
const PAGE: usize = 4096;

struct File {
    folder: tempfile::TempDir,
}

impl File {
    fn new() -> Self {
        Self {
            folder: tempfile::tempdir().unwrap(),
        }
    }

    fn path(&self) -> PathBuf {
        self.folder.path().join("raft.redb")
    }

    fn bytes(&self) -> Vec<u8> {
        std::fs::read(self.path()).unwrap()
    }

    fn open(&self) -> Result<Store, StoreError> {
        Store::open(self.folder.path())
    }

    /// Creates a file with these bytes.
    fn of(bytes: &[u8]) -> Self {
        let file = Self::new();
        std::fs::write(file.path(), bytes).unwrap();
        file
    }
}

/// Returns an entry of about a kilobyte, so that a few of them fill pages.
fn entry(index: u64) -> Entry {
    let value = serde_json::json!({ "index": index, "filling": "x".repeat(1000) });
    Entry {
        log_id: LogId::new(LeaderId::new(1, Uuid::nil()), index),
        payload: EntryPayload::Normal(Command::Autopilot {
            config: value,
            cas: None,
        }),
    }
}

/// Appends an entry as Raft does. It is on disk when this returns.
async fn append(store: &Store, index: u64) {
    let json = encode(&entry(index));
    let write = store.write(Durability::Immediate, move |write| {
        write.open_table(LOG)?.insert(index, json.as_slice())?;
        Ok(())
    });
    write.await.unwrap();
}

/// Returns the number of entries in a store. None may be missing.
fn count_entries(store: &Store) -> u64 {
    let entries = store.entries(..).unwrap();
    for (place, found) in entries.iter().enumerate() {
        let index = u64::try_from(place).unwrap() + 1;
        assert_eq!(encode(found), encode(&entry(index)));
    }
    u64::try_from(entries.len()).unwrap()
}

/// Returns a file with the first pages of `new`, and the rest of `old` including the header, because
/// redb writes the header last.
fn incomplete(old: &[u8], new: &[u8], pages: usize) -> Vec<u8> {
    let mut bytes = new.to_vec();
    let from = (pages * PAGE).min(new.len());
    let rest = old.len().max(from);
    if from < old.len() {
        bytes[from..old.len().min(new.len())].copy_from_slice(&old[from..old.len().min(new.len())]);
    }
    // Parts that were never written are zero, as in a file that grew.
    bytes[rest.min(new.len())..].fill(0);
    bytes[..PAGE].copy_from_slice(&old[..PAGE]);
    bytes
}

#[tokio::test]
async fn an_incomplete_write_does_not_lose_acknowledged_entries() {
    let file = File::new();
    let store = file.open().unwrap();
    for index in 1..=40 {
        append(&store, index).await;
    }
    let before = file.bytes();
    append(&store, 41).await;
    let after = file.bytes();
    assert_ne!(before, after, "the premise");
    drop(store);
    let pages = after.len() / PAGE;
    for written in (1..=pages).step_by((pages / 12).max(1)) {
        let incomplete = File::of(&incomplete(&before, &after, written));
        let store = incomplete
            .open()
            .unwrap_or_else(|e| panic!("{written} of {pages} pages: {e}"));
        assert_eq!(count_entries(&store), 40, "{written} of {pages} pages");
        append(&store, 41).await;
        drop(store);
        assert_eq!(count_entries(&incomplete.open().unwrap()), 41);
    }
    assert_eq!(count_entries(&File::of(&after).open().unwrap()), 41);
}

#[tokio::test]
async fn a_damaged_file_is_refused_unless_nothing_is_lost() {
    let file = File::new();
    let store = file.open().unwrap();
    for index in 1..=40 {
        append(&store, index).await;
    }
    drop(store);
    let whole = file.bytes();
    let mut refused = 0;
    let used = whole.chunks(PAGE).enumerate().filter_map(|(number, page)| {
        let offset = page.iter().rposition(|byte| *byte != 0)?;
        Some(number * PAGE + offset)
    });
    // A page of redb's trees begins with its kind, 1 or 2. With another kind, redb panics.
    let starts = (0..whole.len()).step_by(PAGE);
    let kinds = starts.filter(|start| matches!(whole[*start], 1 | 2));
    // Each try opens the file twice, so only some of the other places are tested.
    for place in kinds.chain(used.step_by(6)) {
        let mut damaged = whole.clone();
        damaged[place] ^= 0x55;
        match File::of(&damaged).open() {
            Ok(store) => assert_eq!(count_entries(&store), 40, "damaged at {place}"),
            Err(error) => {
                let message = error.to_string();
                assert!(message.contains("raft.redb"), "{message}");
                refused += 1;
            }
        }
    }
    assert!(refused > 0, "no page in use was damaged");
}

#[test]
fn a_page_larger_than_the_file_is_not_allocated() {
    let file = File::of(&[0; PAGE]);
    let disk = Unsynced::open(&file.path()).unwrap();
    assert_eq!(disk.read(0, PAGE).unwrap().len(), PAGE);
    let error = disk.read(0, usize::MAX / 2).unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::UnexpectedEof);
}

#[tokio::test]
async fn a_refused_file_is_not_changed() {
    let file = File::new();
    let store = file.open().unwrap();
    for index in 1..=40 {
        append(&store, index).await;
    }
    drop(store);
    let text = b"\"index\":7}";
    let mut bytes = file.bytes();
    let mut places = (0..bytes.len() - text.len()).filter(|at| bytes[*at..].starts_with(text));
    let place = places.next_back().expect("it is on disk as text");
    bytes[place + text.len() - 2] = b'8';
    std::fs::write(file.path(), &bytes).unwrap();
    for _ in 0..2 {
        let message = file.open().unwrap_err().to_string();
        assert!(message.contains("raft.redb"), "{message}");
    }
    assert_eq!(file.bytes(), bytes);
    let left = std::fs::read_dir(file.folder.path()).unwrap().count();
    assert_eq!(left, 1, "there are no other files");
}

/// A disk that becomes full at some point.
#[derive(Debug, Default)]
struct Disk {
    content: redb::backends::InMemoryBackend,
    full: Arc<std::sync::atomic::AtomicBool>,
}

impl Disk {
    fn check_space(&self) -> Result<(), std::io::Error> {
        if self.full.load(std::sync::atomic::Ordering::SeqCst) {
            // ENOSPC, as from the kernel.
            return Err(std::io::Error::from_raw_os_error(28));
        }
        Ok(())
    }
}

impl redb::StorageBackend for Disk {
    fn len(&self) -> Result<u64, std::io::Error> {
        self.content.len()
    }

    fn read(&self, offset: u64, len: usize) -> Result<Vec<u8>, std::io::Error> {
        self.content.read(offset, len)
    }

    fn set_len(&self, len: u64) -> Result<(), std::io::Error> {
        self.check_space()?;
        self.content.set_len(len)
    }

    fn sync_data(&self, eventual: bool) -> Result<(), std::io::Error> {
        self.content.sync_data(eventual)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), std::io::Error> {
        self.check_space()?;
        self.content.write(offset, data)
    }
}

#[tokio::test]
async fn a_full_disk_has_the_same_message_as_in_nomad() {
    let disk = Disk::default();
    let full = Arc::clone(&disk.full);
    let db = Database::builder().create_with_backend(disk).unwrap();
    let mut store = Store { db: Arc::new(db) };
    let vote = Vote::new(1, Uuid::nil());
    store.save_vote(&vote).await.unwrap();

    full.store(true, std::sync::atomic::Ordering::SeqCst);
    let problem = store.save_vote(&vote).await.unwrap_err();
    let message = crate::raft::ended(&openraft::error::Fatal::StorageError(problem)).to_string();
    assert!(message.contains("no space left on device"), "{message}");
}
