//! What this machine keeps about a live cluster: two heal journals, and the agents that their entries refer to.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::AttachError;
use super::agents::{LiveAgents, Names};

const RECORD: &str = "agents.json";
const FORMAT: u32 = 1;

/// The local folder of one live cluster.
#[derive(Clone, Debug)]
pub struct LiveClusterFolder(pub(super) PathBuf);

/// What `heal` must know if Nomad does not answer, and what the last dry run showed.
#[derive(Serialize, Deserialize)]
pub(super) struct Record {
    format: u32,
    pub(super) roster: LiveAgents,
    /// The namespace of the jobs in the journal.
    pub(super) namespace: String,
    /// The IDs of the machines that the last dry run listed.
    listed: Option<BTreeSet<String>>,
    /// The names that it gave them. A stored record may lack them.
    #[serde(default)]
    listed_names: Names,
}

impl LiveClusterFolder {
    /// Returns the folder beside `new` that knows one of these machines, or else `new`. A cluster has no name that is
    /// the same for all ways to attach it, and one address may lead to another cluster tomorrow.
    pub(super) fn of_machines(ids: &BTreeSet<String>, new: PathBuf) -> Self {
        let siblings = new.parent().and_then(|parent| parent.read_dir().ok());
        let mut known = Vec::new();
        for entry in siblings.into_iter().flatten().flatten() {
            let folder = Self(entry.path());
            if let Ok(Some(record)) = folder.record()
                && !record.roster.machine_ids().is_disjoint(ids)
            {
                known.push(folder);
            }
        }
        let best = known
            .into_iter()
            .min_by_key(|folder| (!folder.has_changes(), folder.0.clone()));
        best.unwrap_or(Self(new))
    }

    pub(super) fn create(&self) -> Result<(), AttachError> {
        let created = std::fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&self.0);
        created.map_err(|error| {
            let problem = format!(
                "cannot create `{}` for the heal journal: {error}",
                self.0.display()
            );
            AttachError::environment(problem, "export XDG_STATE_HOME=DIR")
        })
    }

    /// Returns the journal of changes to machines. Whoever has it open has the whole cluster.
    pub(super) fn machine_journal(&self) -> PathBuf {
        self.0.join("heal.journal")
    }

    /// Returns the journal of scenarios, which also has their jobs.
    pub fn run_journal(&self) -> PathBuf {
        self.0.join("run.journal")
    }

    /// Returns the copy of what the run has recorded in its lease. It exists only while there is something to undo.
    pub fn changes_file(&self) -> PathBuf {
        self.0.join("changes.json")
    }

    /// Returns the file with the plans of recent dry runs.
    pub fn dry_runs_file(&self) -> PathBuf {
        self.0.join("dry-runs.json")
    }

    /// Returns whether a journal has changes that are not undone.
    pub fn has_changes(&self) -> bool {
        has_entries(&self.machine_journal())
            || has_entries(&self.run_journal())
            || self.changes_file().exists()
    }

    pub(super) fn record(&self) -> Result<Option<Record>, AttachError> {
        let text = match std::fs::read_to_string(self.0.join(RECORD)) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            text => text.map_err(|error| self.failed("read", &error))?,
        };
        let record: Record =
            serde_json::from_str(&text).map_err(|error| self.failed("read", &error))?;
        if record.format != FORMAT {
            return Err(self.failed("read", &"a newer version of rehearse wrote it"));
        }
        Ok(Some(record))
    }

    /// Returns the record to which the entries of the journals refer, if there are any.
    pub(super) fn record_of_changes(&self) -> Result<Option<Record>, AttachError> {
        if self.has_changes() {
            self.record()
        } else {
            Ok(None)
        }
    }

    /// Returns the names that the machines have had so far.
    pub(super) fn names(&self) -> Result<Names, AttachError> {
        let names = self.record()?.map(|record| record.roster.names());
        Ok(names.unwrap_or_default())
    }

    /// Refuses an agent that the last dry run did not list under this name.
    pub(super) fn check_listed(&self, live_agents: &LiveAgents) -> Result<(), AttachError> {
        let Some(Record {
            listed: Some(listed),
            listed_names,
            ..
        }) = self.record()?
        else {
            return Ok(());
        };
        for agent in &live_agents.agents {
            let id = agent.host().id;
            let moved = listed_names
                .iter()
                .find(|(machine, name)| (**machine == id) != (**name == agent.name));
            let problem = match moved {
                Some((machine, name)) => format!(
                    "in the last dry run, {name} was `{machine}`, and now {} is `{id}`",
                    agent.name
                ),
                None if listed.contains(&id) => continue,
                None => format!(
                    "the last dry run did not list `{}` ({})",
                    agent.nomad_name, agent.address
                ),
            };
            return Err(AttachError::input(
                format!("{problem}, so nothing was changed"),
                "run this command without `--yes` first, and check its list",
            ));
        }
        Ok(())
    }

    /// Stores the agents. The journal of the machines must be open.
    pub(super) fn save(
        &self,
        live_agents: &LiveAgents,
        namespace: &str,
        is_dry_run: bool,
    ) -> Result<(), AttachError> {
        let (listed, listed_names) = if is_dry_run {
            (Some(live_agents.machine_ids()), live_agents.listed_names())
        } else {
            let record = self.record()?;
            record
                .map(|record| (record.listed, record.listed_names))
                .unwrap_or_default()
        };
        let record = Record {
            format: FORMAT,
            roster: live_agents.clone(),
            namespace: namespace.to_owned(),
            listed,
            listed_names,
        };
        let text =
            serde_json::to_string_pretty(&record).map_err(|error| self.failed("write", &error))?;
        rehearse_nomad::files::replace(&self.0.join(RECORD), &text)
            .map_err(|error| self.failed("write", &error))
    }

    fn failed(&self, action: &str, why: &dyn std::fmt::Display) -> AttachError {
        let problem = format!("cannot {action} `{}`: {why}", self.0.join(RECORD).display());
        AttachError::environment(
            problem,
            "if the journals beside it are empty, you can remove the file",
        )
    }
}

/// A journal that cannot be read may have entries.
fn has_entries(journal: &Path) -> bool {
    #[derive(Clone, Serialize, Deserialize)]
    struct AnyEntry {
        number: u64,
    }
    impl rehearse_nomad::journal::NumberedJournalEntry for AnyEntry {
        fn number(&self) -> u64 {
            self.number
        }
    }
    !rehearse_nomad::journal::look::<AnyEntry>(journal).is_ok_and(|entries| entries.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attach::agents::tests::roster;

    #[test]
    fn a_machine_that_joined_after_the_dry_run_is_refused_until_the_next_one() {
        let root = tempfile::tempdir().unwrap();
        let first = LiveClusterFolder(root.path().join("first"));
        std::fs::create_dir(&first.0).unwrap();
        first.save(&roster(2), "default", true).unwrap();
        first.save(&roster(2), "default", false).unwrap();

        let folder =
            LiveClusterFolder::of_machines(&roster(3).machine_ids(), root.path().join("second"));
        let error = folder.check_listed(&roster(3)).unwrap_err();
        assert!(error.to_string().contains("did not list `ip-4`"), "{error}");
        folder.save(&roster(3), "default", true).unwrap();
        folder.check_listed(&roster(3)).unwrap();

        let other =
            LiveClusterFolder::of_machines(&["i-9".to_owned()].into(), root.path().join("third"));
        assert!(other.record().unwrap().is_none());
    }

    fn numbered(clients: u8, known: Names) -> LiveAgents {
        let mut live_agents = roster(clients);
        live_agents.number_without_machines(known);
        live_agents
    }

    #[test]
    fn a_name_that_has_moved_since_the_dry_run_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let folder = LiveClusterFolder(root.path().to_owned());
        folder
            .save(&numbered(2, Names::new()), "default", true)
            .unwrap();
        folder
            .check_listed(&numbered(2, folder.names().unwrap()))
            .unwrap();

        let mut later = roster(2);
        later.agents.remove(1);
        later.number_without_machines(Names::new());
        let error = folder.check_listed(&later).unwrap_err().to_string();
        assert!(
            error.contains("client-1 was `node-2`, and now client-1 is `node-3`"),
            "{error}"
        );
    }

    #[test]
    fn the_names_in_the_folder_of_an_earlier_release_stay() {
        let root = tempfile::tempdir().unwrap();
        let folder = LiveClusterFolder(root.path().to_owned());
        let stored = r#"{
            "format": 1, "namespace": "default", "listed": ["node-3"],
            "roster": { "region": "global", "is_simulated": false, "left_out": [], "agents": [{
                "name": "client-1", "nomad_name": "ip-3", "role": "client", "id": "node-3", "address": "10.0.0.3",
                "public_ip": null, "instance_id": null, "version": "1.8.3", "arch": null, "node": null
            }] }
        }"#;
        std::fs::write(root.path().join(RECORD), stored).unwrap();
        let names = numbered(2, folder.names().unwrap()).names();
        assert_eq!(names["node-3"].as_str(), "client-1");
        assert_eq!(names["node-2"].as_str(), "client-2");
    }
}
