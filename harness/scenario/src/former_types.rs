//! Released types that can hold only a [`Fault`], and their functions. These leave added faults out of what they return.

use std::path::Path;

use rehearse_nomad::journal::{JournalError, Numbered};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;
use serde::{Deserialize, Serialize};

use crate::fault::Fault;
use crate::runner::{UndoScope, undo_leftovers};
use crate::step::journal::{Change, Journal, RunChange, RunEntry, left_by_dead_runs};
use crate::step::{ActiveFault, Ledger};

/// A fault on an agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Injection {
    /// The fault.
    pub fault: Fault,
    /// The agent.
    pub agent: AgentName,
}

impl Ledger {
    /// Records a fault that is about to be injected.
    pub fn enter(&self, fault: Fault, agent: &AgentName) {
        self.add(fault.into(), agent);
    }

    /// Removes the newest entry of a fault that was healed.
    pub fn strike(&self, healed: &Injection) {
        let (fault, agent) = (healed.fault.into(), healed.agent.clone());
        self.remove(&ActiveFault { fault, agent });
    }

    /// Returns the active faults, the oldest first.
    #[must_use]
    pub fn entries(&self) -> Vec<Injection> {
        self.active().into_iter().filter_map(injection).collect()
    }
}

fn injection(ActiveFault { fault, agent }: ActiveFault) -> Option<Injection> {
    fault.released().map(|fault| Injection { fault, agent })
}

fn change(change: RunChange) -> Option<Change> {
    match change {
        RunChange::Inject { fault, agent } => {
            let fault = fault.released()?;
            Some(Change::Inject { fault, agent })
        }
        RunChange::SubmitTo {
            id, region, before, ..
        } => Some(Change::Submit { id, region, before }),
        RunChange::Other(change) => Some(change),
    }
}

fn entry(entry: RunEntry) -> Option<Entry> {
    let RunEntry { number, at, .. } = entry;
    change(entry.change).map(|change| Entry { number, at, change })
}

/// A line of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Its number, starting at 1.
    pub number: u64,
    /// When it was written, in UTC.
    pub at: String,
    /// The change.
    #[serde(flatten)]
    pub change: Change,
}

impl Numbered for Entry {
    fn number(&self) -> u64 {
        self.number
    }
}

impl Journal {
    /// Returns the changes that are not undone yet, the newest first.
    #[must_use]
    pub fn not_undone(&self) -> Vec<Entry> {
        self.remaining().into_iter().filter_map(entry).collect()
    }
}

/// Returns the changes that were not undone by runs whose processes ended, the newest first.
///
/// # Errors
/// [`JournalError`].
pub fn changes_of_dead_runs(path: &Path) -> Result<Vec<Entry>, JournalError> {
    let left = left_by_dead_runs(path)?;
    Ok(left.into_iter().filter_map(entry).collect())
}

/// The result.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Undone {
    /// The changes that were undone.
    pub undone: Vec<Change>,
    /// The changes that could not be undone.
    pub left: Vec<Change>,
    /// The reasons.
    pub notes: Vec<String>,
}

/// Undoes the changes, the newest first. This can be repeated.
///
/// # Errors
/// [`JournalError`]; it is `Busy` while a run is in progress. Nothing is changed then.
pub async fn undo_remaining_changes(
    target: &dyn Target,
    extent: UndoScope<'_>,
) -> Result<Undone, JournalError> {
    let outcome = undo_leftovers(target, extent).await?;
    Ok(Undone {
        undone: outcome.undone.into_iter().filter_map(change).collect(),
        left: outcome.left.into_iter().filter_map(change).collect(),
        notes: outcome.notes,
    })
}
