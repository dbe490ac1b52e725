//! Records changes to machines that are not undone yet. Each line is written to disk before the change
//! is made. If this process is killed, `rehearse heal --target aws` knows what to undo.
//!
//! There is one file for each cluster, which only its owner can read. It has a line of JSON for each
//! fault, and for each that was healed.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use rehearse_nomad::journal::{self, JournalError, NumberedJournalEntry, now};
use rehearse_nomad::spec::AgentName;
use serde::{Deserialize, Serialize};

/// A change to a machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "do")]
pub enum MachineChange {
    /// The machine was stopped.
    Stop,
    /// The machine was rebooted. It starts again automatically.
    Reboot,
    /// The machine was terminated. Only Terraform can create a new one.
    Terminate,
    /// The agent's process was killed, and systemd does not restart it.
    Kill,
    /// The agent's process was frozen.
    Pause,
    /// The agent's node was drained or made ineligible with Nomad's API.
    Drain,
    /// Packets to and from these addresses are dropped.
    Isolate {
        /// The addresses.
        peers: Vec<Ipv4Addr>,
    },
}

impl MachineChange {
    /// Returns it as a verb for messages.
    pub fn verb(&self) -> &'static str {
        match self {
            Self::Stop => "stop",
            Self::Reboot => "reboot",
            Self::Terminate => "terminate",
            Self::Kill => "kill",
            Self::Pause => "pause",
            Self::Drain => "drain",
            Self::Isolate { .. } => "isolate",
        }
    }

    /// Returns how it is undone; `None` if it cannot be undone.
    pub fn undoing(&self) -> Option<&'static str> {
        Some(match self {
            Self::Stop => "start the machine",
            Self::Reboot => "check that the machine is running",
            Self::Terminate => return None,
            Self::Kill => "start the service",
            Self::Pause => "let the process continue",
            Self::Drain => "make the node eligible",
            Self::Isolate { .. } => "remove the packet filter",
        })
    }
}

/// A change to a machine, as recorded in the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MachineJournalEntry {
    /// Its number, from 1.
    pub number: u64,
    /// The time, UTC.
    pub at: String,
    pub agent: AgentName,
    /// The machine.
    pub instance_id: String,
    /// The change.
    #[serde(flatten)]
    pub done: MachineChange,
}

impl NumberedJournalEntry for MachineJournalEntry {
    fn number(&self) -> u64 {
        self.number
    }
}

/// The journal of the changes to one live cluster's machines. No other process can write it at the same time.
#[derive(Debug)]
pub struct MachineJournal(journal::JournalFile<MachineJournalEntry>);

impl MachineJournal {
    /// Returns the path of a cluster's journal in the folder for the state. It contains the account,
    /// because two accounts may have clusters with the same name.
    pub fn place(state_root: &Path, account: &str, region: &str, cluster: &str) -> PathBuf {
        let name = format!("{account}.{region}.{cluster}").replace(
            |c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '.'),
            "_",
        );
        state_root.join(".aws").join(name).join("heal.journal")
    }

    /// Opens the journal, and creates it if necessary.
    pub fn open(path: &Path) -> Result<Self, JournalError> {
        journal::JournalFile::open(path).map(Self)
    }

    /// Returns the path of the file.
    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    /// Returns the changes that are not undone yet, newest first.
    pub fn unhealed(&self) -> Vec<MachineJournalEntry> {
        self.0.unhealed()
    }

    /// Records a change before it is made. It is on disk when this returns.
    ///
    /// Fails with [`JournalError`]. The change must not be made then.
    pub(crate) fn about_to(
        &mut self,
        agent: &AgentName,
        instance_id: &str,
        done: MachineChange,
    ) -> Result<u64, JournalError> {
        self.0.about_to(|number| MachineJournalEntry {
            number,
            at: now(),
            agent: agent.clone(),
            instance_id: instance_id.to_owned(),
            done,
        })
    }

    /// Records that a change was undone. If no others are left, the file is emptied.
    ///
    /// Fails with [`JournalError`]. The change will be undone again later, which does no harm.
    pub(crate) fn healed(&mut self, number: u64) -> Result<(), JournalError> {
        self.0.healed(number)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    use rehearse_nomad::spec::Role;

    use super::*;

    fn name(number: u16) -> AgentName {
        AgentName::new(Role::Server, number)
    }

    #[test]
    fn the_next_process_knows_what_to_undo_newest_first() {
        let folder = tempfile::tempdir().unwrap();
        let path = MachineJournal::place(folder.path(), "123456789012", "us-east-2", "a/../b");
        let other = MachineJournal::place(folder.path(), "210987654321", "us-east-2", "a/../b");
        assert_ne!(path, other, "another account's cluster has another journal");
        assert!(
            path.starts_with(folder.path().join(".aws/123456789012.us-east-2.a_.._b")),
            "{path:?}"
        );
        let mut journal = MachineJournal::open(&path).unwrap();
        let busy = MachineJournal::open(&path).unwrap_err();
        assert!(matches!(busy, JournalError::Busy { .. }), "{busy}");
        let stopped = journal
            .about_to(&name(1), "i-1", MachineChange::Stop)
            .unwrap();
        let peers = vec![Ipv4Addr::new(10, 0, 0, 4)];
        journal
            .about_to(&name(2), "i-2", MachineChange::Isolate { peers })
            .unwrap();
        journal
            .about_to(&name(3), "i-3", MachineChange::Kill)
            .unwrap();
        journal.healed(stopped).unwrap();
        drop(journal);
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&path), mode(path.parent().unwrap())), (0o600, 0o700));
        let mut journal = MachineJournal::open(&path).unwrap();
        let left: Vec<_> = journal
            .unhealed()
            .into_iter()
            .map(|entry| entry.instance_id)
            .collect();
        assert_eq!(left, ["i-3", "i-2"]);
        for entry in journal.unhealed() {
            journal.healed(entry.number).unwrap();
        }
        assert_eq!(fs::metadata(&path).unwrap().len(), 0);
    }

    #[test]
    fn an_incomplete_line_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("j");
        let mut journal = MachineJournal::open(&path).unwrap();
        journal
            .about_to(&name(1), "i-1", MachineChange::Stop)
            .unwrap();
        drop(journal);
        let mut text = fs::read_to_string(&path).unwrap();
        text.push_str("{\"fault\":{\"num");
        fs::write(&path, &text).unwrap();
        let mut journal = MachineJournal::open(&path).unwrap();
        assert_eq!(journal.unhealed().len(), 1);
        journal
            .about_to(&name(2), "i-2", MachineChange::Kill)
            .unwrap();
        drop(journal);
        assert_eq!(MachineJournal::open(&path).unwrap().unhealed().len(), 2);
        fs::write(&path, "{}\n").unwrap();
        let error = MachineJournal::open(&path).unwrap_err().to_string();
        assert!(
            error.starts_with("cannot parse `") && error.contains(":1: "),
            "{error}"
        );
    }
}
