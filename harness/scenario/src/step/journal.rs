//! Records the changes of a run that stay in the cluster until they are undone. Each is written to disk
//! before it is made, so that another process can undo it if this one is killed.

use std::fmt;
use std::path::Path;
use std::sync::Mutex;

use rehearse_nomad::journal::{self, JournalError, NumberedJournalEntry};
use rehearse_nomad::mutex::lock;
use rehearse_nomad::owner::OwnerProcess;
use rehearse_nomad::spec::AgentName;
use serde::{Deserialize, Serialize};

use super::{ActiveFault, JobToRemove};
use crate::fault::Fault;

/// A change that a run made, as its journal records it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "did", into = "WrittenChange")]
pub enum RunChange {
    /// The run started in the process `owner`.
    Begin { owner: String, scenario: String },
    /// It injected a fault.
    Inject { fault: Fault, agent: AgentName },
    /// It registered a job.
    #[serde(alias = "submit-to")]
    Submit(JobToRemove),
}

/// The journal's form of a change. It has a word of its own for a job in another namespace.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case", tag = "did")]
enum WrittenChange {
    Begin { owner: String, scenario: String },
    Inject { fault: Fault, agent: AgentName },
    Submit(JobToRemove),
    SubmitTo(JobToRemove),
}

impl From<RunChange> for WrittenChange {
    fn from(change: RunChange) -> Self {
        match change {
            RunChange::Begin { owner, scenario } => Self::Begin { owner, scenario },
            RunChange::Inject { fault, agent } => Self::Inject { fault, agent },
            RunChange::Submit(job) if job.namespace.is_some() => Self::SubmitTo(job),
            RunChange::Submit(job) => Self::Submit(job),
        }
    }
}

/// A line of the journal.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RunEntry {
    pub number: u64,
    pub at: String,
    #[serde(flatten)]
    pub change: RunChange,
}

impl NumberedJournalEntry for RunEntry {
    fn number(&self) -> u64 {
        self.number
    }
}

impl fmt::Display for RunChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Begin { scenario, .. } => write!(f, "the run of `{scenario}`"),
            Self::Inject { fault, agent } => write!(f, "`{fault}` on `{agent}`"),
            Self::Submit(job) => match &job.namespace {
                Some(namespace) => write!(f, "the job `{}@{namespace}`", job.id),
                None => write!(f, "the job `{}`", job.id),
            },
        }
    }
}

impl RunChange {
    fn inject(injection: &ActiveFault) -> Self {
        Self::Inject {
            fault: injection.fault,
            agent: injection.agent.clone(),
        }
    }
}

/// The journal of a run that is in progress, or that is being undone.
#[derive(Debug)]
pub struct RunJournal(Mutex<journal::JournalFile<RunEntry>>);

impl RunJournal {
    /// Opens the journal. It may still contain entries of earlier runs.
    ///
    /// Fails with [`JournalError`]; it is `Busy` while a run is in progress.
    pub(crate) fn open(path: &Path) -> Result<Self, JournalError> {
        journal::JournalFile::open(path).map(Mutex::new).map(Self)
    }

    /// Records that this process starts to run a scenario.
    ///
    /// Fails with [`JournalError`]. The run must not change anything then.
    pub(crate) fn begin(&self, scenario: &str) -> Result<(), JournalError> {
        let owner = OwnerProcess::this().to_string();
        let scenario = scenario.to_owned();
        self.record(RunChange::Begin { owner, scenario })
    }

    /// Returns the changes that are not undone yet, the newest first.
    pub(crate) fn remaining(&self) -> Vec<RunEntry> {
        lock(&self.0).unhealed()
    }

    pub(super) fn record_injection(&self, injection: &ActiveFault) -> Result<(), JournalError> {
        self.record(RunChange::inject(injection))
    }

    pub(super) fn record_job(&self, job: &JobToRemove) -> Result<(), JournalError> {
        self.record(RunChange::Submit(job.clone()))
    }

    /// Marks a fault as healed.
    pub(super) fn mark_healed(&self, injection: &ActiveFault) {
        let change = RunChange::inject(injection);
        self.mark_undone(|recorded| *recorded == change);
    }

    /// Marks a job as removed, or as replaced by the earlier one.
    pub(crate) fn mark_job_removed(&self, job: &JobToRemove) {
        let change = RunChange::Submit(job.clone());
        self.mark_undone(|recorded| *recorded == change);
    }

    /// Marks the run as ended. Changes that could not be undone stay in the journal. Jobs that were kept on
    /// purpose do not.
    pub(crate) fn end(&self, keeps_jobs: bool) {
        let is_over = |change: &RunChange| match change {
            RunChange::Begin { .. } => true,
            RunChange::Submit(_) => keeps_jobs,
            RunChange::Inject { .. } => false,
        };
        while self.mark_undone(is_over) {}
    }

    fn record(&self, change: RunChange) -> Result<(), JournalError> {
        let at = journal::now();
        lock(&self.0)
            .about_to(|number| RunEntry { number, at, change })
            .map(drop)
    }

    /// Marks the newest matching entry as undone. If that cannot be written, the change is undone twice,
    /// which is harmless.
    fn mark_undone(&self, matches: impl Fn(&RunChange) -> bool) -> bool {
        let mut journal = lock(&self.0);
        let found = journal
            .unhealed()
            .into_iter()
            .find(|entry| matches(&entry.change));
        found.is_some_and(|entry| journal.healed(entry.number).is_ok())
    }
}

/// Returns the changes that were not undone by runs whose processes ended, the newest first.
pub fn left_by_dead_runs(path: &Path) -> Result<Vec<RunEntry>, JournalError> {
    let left: Vec<RunEntry> = journal::look(path)?;
    match owner_of(&left).and_then(|owner| owner.lives()) {
        Some(true) => Ok(Vec::new()),
        _ => Ok(left),
    }
}

/// Returns the changes that a run of this process has not undone yet, the newest first.
pub fn of_this_process(path: &Path) -> Result<Vec<RunChange>, JournalError> {
    let left: Vec<RunEntry> = journal::look(path)?;
    if owner_of(&left) != Some(OwnerProcess::this()) {
        return Ok(Vec::new());
    }
    Ok(left.into_iter().map(|entry| entry.change).collect())
}

/// Only one run at a time can open the journal, so the newest entry shows which process has it open.
fn owner_of(entries: &[RunEntry]) -> Option<OwnerProcess> {
    entries.iter().find_map(|entry| match &entry.change {
        RunChange::Begin { owner, .. } => owner.parse().ok(),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn both_stored_forms_of_a_job_are_read_and_keep_their_namespace() {
        for (mut line, expected) in [
            (json!({ "did": "submit", "id": "web" }), "the job `web`"),
            (
                json!({ "did": "submit-to", "namespace": "shop", "id": "web", "region": null, "before": null }),
                "the job `web@shop`",
            ),
        ] {
            line["number"] = json!(1);
            line["at"] = json!(journal::now());
            let entry: RunEntry = serde_json::from_value(line.clone()).unwrap();
            assert_eq!(entry.change.to_string(), expected);

            assert_eq!(json!(entry)["did"], line["did"]);
            let written: RunEntry = serde_json::from_value(json!(entry)).unwrap();
            assert_eq!(written.change, entry.change);
        }
    }
}
