//! Stores the client's allocations, with one JSON file for each, so that they survive a restart.
//!
//! If only the agent restarted, but not its container, processes still run and are taken over immediately.
//! Other tasks that had not finished are started again after a server confirms that they are wanted.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use rehearse_jobspec::types::{AllocDeploymentStatus, Allocation, TaskState};
use serde::{Deserialize, Serialize};

use crate::drivers::TaskHandle;

/// The last known state of an allocation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) alloc: Allocation,
    pub(super) task_states: BTreeMap<String, TaskState>,
    pub(super) deployment_status: Option<AllocDeploymentStatus>,
    /// Processes and containers of running tasks.
    #[serde(default)]
    pub(super) processes: BTreeMap<String, TaskHandle>,
}

/// The files in `data_dir/client/allocs`.
#[derive(Clone, Debug)]
pub(super) struct Store {
    dir: PathBuf,
}

impl Store {
    /// Uses a directory, which must exist.
    pub(super) fn new(dir: &Path) -> Self {
        Self {
            dir: dir.to_owned(),
        }
    }

    fn path(&self, alloc_id: &str) -> PathBuf {
        self.dir.join(format!("{alloc_id}.json"))
    }

    /// Writes a record completely or not at all.
    pub(super) fn save(&self, record: &Record) -> io::Result<()> {
        let path = self.path(&record.alloc.id);
        let new = path.with_extension("new");
        fs::write(&new, serde_json::to_vec(record)?)?;
        fs::rename(new, path)
    }

    /// Deletes the record of an allocation.
    pub(super) fn remove(&self, alloc_id: &str) -> io::Result<()> {
        match fs::remove_file(self.path(alloc_id)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Reads all records. Damaged ones are skipped and logged.
    pub(super) fn load(&self) -> io::Result<BTreeMap<String, Record>> {
        let mut records = BTreeMap::new();
        for entry in fs::read_dir(&self.dir)? {
            let path = entry?.path();
            if path.extension().is_none_or(|e| e != "json") {
                continue;
            }
            match serde_json::from_slice::<Record>(&fs::read(&path)?) {
                Ok(record) => drop(records.insert(record.alloc.id.clone(), record)),
                Err(error) => {
                    tracing::error!(target: "client", path = %path.display(), %error, "failed to restore allocation");
                }
            }
        }
        Ok(records)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_records_are_skipped() {
        let dir = tempfile::tempdir().expect("a directory");
        let store = Store::new(dir.path());
        let mut record = Record::default();
        record.alloc.id = "a1".to_owned();
        store.save(&record).expect("write");
        fs::write(dir.path().join("a2.json"), "{").expect("write");
        let found = store.load().expect("read");
        assert_eq!(found.keys().collect::<Vec<_>>(), ["a1"]);
        store.remove("a1").expect("remove");
        store.remove("a1").expect("removing twice is fine");
        assert!(store.load().expect("read").is_empty());
    }
}
