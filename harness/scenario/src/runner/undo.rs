//! Undoes changes that earlier runs left in a cluster, because their processes were killed or could not undo
//! them.

use std::sync::Arc;

use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::journal::{self, JournalError};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;
use serde_json::Value;

use super::{fitness, jobs};
use crate::fault::Fault;
use crate::guard::{self, JobOwnership, LiveRunGuard};
use crate::step::inputs::StepInputs;
use crate::step::journal::{RunChange, RunEntry, RunJournal};
use crate::step::{JobToRemove, StepContext, heal_all};

/// Which changes to undo.
#[derive(Clone, Copy, Debug)]
pub enum UndoScope<'a> {
    /// All changes, including jobs. The cluster must have a leader, or get one when the faults are healed.
    All,
    /// Only those that prevent these agents from starting.
    ToStart(&'a [AgentName]),
}

impl UndoScope<'_> {
    fn includes(self, change: &RunChange) -> bool {
        match (self, change) {
            (Self::All, _) => true,
            // Changes that were made through Nomad's API need a leader.
            (Self::ToStart(agents), RunChange::Inject { fault, agent }) => {
                fault.needs().is_some() && agents.contains(agent)
            }
            (Self::ToStart(_), _) => false,
        }
    }
}

/// The result.
#[derive(Clone, Debug, Default)]
pub struct UndoOutcome {
    /// The changes that were undone.
    pub undone: Vec<RunChange>,
    /// The changes that could not be undone.
    pub left: Vec<RunChange>,
    /// The reasons.
    pub notes: Vec<String>,
}

/// Undoes the changes, the newest first. This can be repeated.
///
/// Fails with [`JournalError`]; it is `Busy` while a run is in progress. Nothing is changed then.
pub async fn undo_leftovers(
    target: &dyn Target,
    extent: UndoScope<'_>,
) -> Result<UndoOutcome, JournalError> {
    undo_except(target, extent, &[]).await
}

/// Returns the network faults and limits that were injected by hand. What a killed run has left is not among them.
pub fn machine_faults_by_hand(
    target: &dyn Target,
) -> Result<Vec<(Fault, AgentName)>, JournalError> {
    let Some(path) = target.journal() else {
        return Ok(Vec::new());
    };

    let mut faults = Vec::new();
    for entry in journal::look::<RunEntry>(&path)? {
        match entry.change {
            // A run undoes all earlier changes before it begins.
            RunChange::Begin { .. } => return Ok(Vec::new()),
            RunChange::Inject { fault, agent } if fault.is_of_machine() => {
                faults.push((fault, agent));
            }
            _ => {}
        }
    }
    Ok(faults)
}

/// Like [`undo_leftovers`], but leaves the `kept` faults.
pub async fn undo_except(
    target: &dyn Target,
    extent: UndoScope<'_>,
    kept: &[(Fault, AgentName)],
) -> Result<UndoOutcome, JournalError> {
    let Some(path) = target.journal() else {
        return Ok(UndoOutcome::default());
    };
    if journal::look::<RunEntry>(&path)?.is_empty() {
        return Ok(UndoOutcome::default());
    }
    let journal = Arc::new(RunJournal::open(&path)?);
    let mut wanted = journal.remaining();
    wanted.retain(|entry| extent.includes(&entry.change));
    wanted.retain(|entry| match &entry.change {
        RunChange::Inject { fault, agent } => !kept.contains(&(*fault, agent.clone())),
        _ => true,
    });
    if wanted.is_empty() {
        return Ok(UndoOutcome::default());
    }
    let context = StepContext::without_run(target).journaled(Some(journal.clone()));
    for entry in wanted.iter().rev() {
        add_to_context(&context, &entry.change);
    }
    let mut notes = heal_all(&context).await;
    if matches!(extent, UndoScope::All) {
        match fitness::wait_for_leaders(&context).await {
            Ok(()) => notes.extend(jobs::remove(&context).await),
            Err(error) => notes.push(error.to_string()),
        }
        journal.end(false);
    }
    let still = journal.remaining();
    let mut outcome = UndoOutcome {
        notes,
        ..UndoOutcome::default()
    };
    for entry in wanted {
        if matches!(entry.change, RunChange::Begin { .. }) {
            continue;
        }
        if still.iter().any(|other| other.number == entry.number) {
            outcome.left.push(entry.change);
        } else {
            outcome.undone.push(entry.change);
        }
    }
    Ok(outcome)
}

/// Removes or restores the jobs in a guard's lease. A job that was replaced comes from the `journal` if it is there, and
/// otherwise from Nomad's own history. The result leaves out jobs that somebody else has changed.
pub async fn undo_jobs(
    target: &dyn Target,
    guard: &Arc<LiveRunGuard>,
    journal: &[RunEntry],
) -> Result<UndoOutcome, ApiError> {
    let mut context = StepContext::without_run(target);
    context.inputs = Arc::new(StepInputs {
        guard: Some(guard.clone()),
        ..StepInputs::default()
    });
    let mut outcome = UndoOutcome::default();
    let mut ours = Vec::new();
    for (id, job) in &guard.lease.changes().jobs {
        let mut own = JobToRemove {
            id: id.clone(),
            ..JobToRemove::default()
        };
        if let JobOwnership::Theirs(_) = context
            .agents
            .ask(|api| async move { guard.check_job(&api, id, false).await })
            .await?
        {
            context.mark_job_removed(&own).await;
            continue;
        }
        ours.push(id.clone());
        if let Some(version) = job.replaced {
            own.before = context
                .agents
                .ask(|api| replaced_job(api, id, version, journal))
                .await?;
            if own.before.is_none() {
                outcome.notes.push(format!("Nomad no longer has version {version} of `{id}`: heal on the computer of the run, or deploy the job again"));
                continue;
            }
        }
        context.adopt_job(own);
    }
    outcome.notes.extend(jobs::remove(&context).await);
    for id in ours {
        let is_left = guard.lease.changes().jobs.contains_key(&id);
        let list = if is_left {
            &mut outcome.left
        } else {
            &mut outcome.undone
        };
        list.push(RunChange::Submit(JobToRemove {
            id,
            ..JobToRemove::default()
        }));
    }
    Ok(outcome)
}

async fn replaced_job(
    api: Api,
    wanted: &str,
    version: u64,
    journal: &[RunEntry],
) -> Result<Option<Value>, ApiError> {
    for entry in journal {
        if let RunChange::Submit(job) = &entry.change
            && job.id == wanted
        {
            return Ok(job.before.clone());
        }
    }
    let mut job = guard::versions(&api, wanted).await?.remove(&version);
    if let Some(job) = job.as_mut().filter(|job| job["Stop"] != true) {
        // The history has the status from the time of the registration.
        job["Status"] = "running".into();
    }
    Ok(job)
}

/// Adds a change to the context, as if its own steps had made it.
fn add_to_context(context: &StepContext<'_>, change: &RunChange) {
    match change {
        RunChange::Inject { fault, agent } => context.ledger.add(*fault, agent),
        RunChange::Submit(job) => context.adopt_job(job.clone()),
        RunChange::Begin { .. } => {}
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rehearse_nomad::spec::Role;
    use rehearse_nomad::timeline::TimelineEventKind;

    use super::*;
    use crate::fake::{Defects, FakeTarget};
    use crate::fault::Fault;
    use crate::pick::AgentSelector;
    use crate::runner::RunRequest;
    use crate::runner::tests::run_plain;
    use crate::scenario::Scenario;
    use crate::step::{Hold, Inject, Step, Submit};

    fn server(number: u16) -> AgentName {
        AgentName::new(Role::Server, number)
    }

    fn inject(fault: Fault, number: u16) -> Step {
        let on = AgentSelector::Named(vec![server(number)]);
        Step::Inject(Inject::new(fault, on))
    }

    /// Starts a run and drops it while it waits, so that it heals nothing, like a run that was killed.
    async fn killed_run(target: &FakeTarget, steps: Vec<Step>) {
        let hold = Step::Hold(Hold {
            lasting: Duration::from_mins(10),
        });
        let scenario = steps
            .into_iter()
            .fold(Scenario::new("test", ""), Scenario::then);
        let (sender, reached) = tokio::sync::oneshot::channel();
        let sender = std::sync::Mutex::new(Some(sender));
        let listener = move |event: &rehearse_nomad::timeline::TimelineEvent| {
            if event.kind == TimelineEventKind::StepStarted && event.detail.contains("wait 600 s") {
                let sender: Option<tokio::sync::oneshot::Sender<()>> =
                    sender.lock().unwrap().take();
                drop(sender);
            }
        };
        let request = RunRequest {
            listener: Some(Arc::new(listener)),
            ..RunRequest::with_seed(1)
        };
        let scenario = scenario.then(hold);
        tokio::select! {
            report = run_plain(&scenario, target, request) => panic!("{report:?}"),
            _ = reached => {}
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn changes_of_a_killed_run_are_undone_newest_first() {
        let folder = tempfile::tempdir().unwrap();
        let mut target = FakeTarget::start(Duration::from_millis(50), Defects::default()).await;
        target.journal = Some(folder.path().join("heal.journal"));
        let submit = Step::Submit(Submit {
            own: None,
            name: "whoami".into(),
            hcl: "job \"whoami\" {}".into(),
            to: None,
            refused: false,
        });
        let steps = vec![submit, inject(Fault::Pause, 2), inject(Fault::Kill, 3)];
        killed_run(&target, steps).await;
        assert_eq!(target.calls(), ["pause server-2", "kill server-3"]);

        // Before a start, only the faults of the agents that will be started are healed.
        let only = [server(2)];
        let first = undo_leftovers(&target, UndoScope::ToStart(&only))
            .await
            .unwrap();
        assert_eq!(first.undone.len(), 1, "{first:?}");
        let rest = undo_leftovers(&target, UndoScope::All).await.unwrap();
        let undone: Vec<String> = rest.undone.iter().map(ToString::to_string).collect();
        assert_eq!(undone, ["`kill` on `server-3`", "the job `whoami`"]);
        assert_eq!((rest.left, rest.notes), (Vec::new(), Vec::new()));
        assert_eq!(target.calls()[2..], ["resume server-2", "start server-3"]);
        let again = undo_leftovers(&target, UndoScope::All).await.unwrap();
        assert_eq!((again.undone, again.left), (Vec::new(), Vec::new()));
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn undoing_does_not_wait_for_a_server_that_the_user_has_stopped() {
        let folder = tempfile::tempdir().unwrap();
        let mut target = FakeTarget::start(Duration::from_millis(50), Defects::default()).await;
        target.journal = Some(folder.path().join("heal.journal"));
        killed_run(&target, vec![inject(Fault::Isolate, 2)]).await;
        Fault::Stop.inject(&target, &server(2), &[]).await.unwrap();

        let outcome = undo_leftovers(&target, UndoScope::All).await.unwrap();
        assert_eq!((outcome.undone.len(), outcome.notes), (1, Vec::new()));
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_run_that_ends_by_itself_leaves_an_empty_journal() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("heal.journal");
        let mut target = FakeTarget::start(Duration::from_millis(50), Defects::default()).await;
        target.journal = Some(path.clone());
        let scenario = Scenario::new("test", "").then(inject(Fault::Pause, 2));
        let _report = run_plain(&scenario, &target, RunRequest::with_seed(1)).await;
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "");
        // If the journal cannot be written, nothing is changed.
        std::fs::remove_file(&path).unwrap();
        std::fs::create_dir(&path).unwrap();
        let before = target.calls().len();
        let report = run_plain(&scenario, &target, RunRequest::with_seed(1)).await;
        let reason = report.reason.unwrap_or_default();
        assert!(reason.contains("cannot open the heal journal"), "{reason}");
        assert_eq!(target.calls().len(), before);
    }
}
