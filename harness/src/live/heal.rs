//! Undoes what a killed run has left on a live cluster: first on the machines, and then, once Nomad answers again, its
//! drains and jobs.

use std::time::Duration;

use rehearse_live::attach::{AttachError, Attached, Folder, NomadCluster, Operator, Survey};
use rehearse_nomad::journal;

use crate::aws::InstanceState;
use crate::causes::with_causes;
use crate::failure::Failure;
use crate::fault::Fault;
use crate::poll::{self, Look};
use crate::runner::{self, UndoOutcome, UndoScope};
use crate::spec::AgentName;
use crate::step::journal::{Change, RunChange, RunEntry};
use crate::target::Target as _;
use crate::target::aws::{Done, Entry, Machines};

/// How long Nomad may take to answer after its machines were started.
const ANSWERS_WITHIN: Duration = Duration::from_secs(180);

/// The entries of the journals that were healed, and those that are left.
#[derive(Default)]
pub struct Healed {
    pub healed: Vec<String>,
    pub left: Vec<String>,
    pub notes: Vec<String>,
}

impl Healed {
    pub fn add_undone(&mut self, undone: UndoOutcome) {
        self.healed
            .extend(undone.undone.iter().map(ToString::to_string));
        self.left
            .extend(undone.left.iter().map(ToString::to_string));
        self.notes.extend(undone.notes);
    }
}

/// Returns a line for each change that `heal` would undo.
pub fn to_undo(folder: &Folder, machines: Option<&Machines>) -> Result<Vec<String>, Failure> {
    let entries = machines.map(Machines::unhealed).unwrap_or_default();
    let mut lines: Vec<String> = entries.iter().map(description).collect();
    for RunEntry { change, .. } in journal::look(&folder.run_journal())? {
        match &change {
            RunChange::Other(Change::Submit { before: None, .. }) => {
                lines.push(format!("remove {change}"))
            }
            RunChange::Other(Change::Submit { .. }) => {
                lines.push(format!("register {change} as it was before the run"))
            }
            RunChange::Inject { .. } if machines.is_none() || !is_known_to_machines(&change) => {
                lines.push(format!("undo {change}"))
            }
            _ => {}
        }
    }
    Ok(lines)
}

/// Heals the cluster at `NOMAD_ADDR`. With `forget`, removes the entries that can never be undone.
pub async fn heal_by_address(operator: &Operator, forget: bool) -> Result<Healed, Failure> {
    let survey = Survey::of_address(operator).await?;
    let _lock = survey.lock()?;
    let mut outcome = Healed::default();
    if survey.folder.has_changes() {
        let cluster = survey.connect(&survey.recorded_namespace()?).await?;
        undo_run(&cluster, &survey.folder, forget, &mut outcome).await?;
    }
    Ok(outcome)
}

/// Heals the cluster on these machines.
pub async fn heal_on_aws(attached: &Attached, forget: bool) -> Result<Healed, Failure> {
    let machines = attached.machines()?;
    let mut outcome = Healed::default();
    let mut drains = Vec::new();
    // An entry that must not be touched does not prevent the others from being healed.
    for entry in machines.unhealed() {
        let undone = match refusal(attached, &entry) {
            Some(why) => Err(why),
            None if entry.done == Done::Drain => {
                drains.push(entry);
                continue;
            }
            None => machines
                .undo(&entry)
                .await
                .map_err(|error| match error.hint() {
                    Some(hint) => format!("{} (hint: {hint})", with_causes(&error)),
                    None => with_causes(&error),
                }),
        };
        match undone {
            Ok(()) => outcome.healed.push(description(&entry)),
            Err(_) if forget && is_machine_gone(attached, &entry).await? => {
                machines.forget(&entry)?;
                outcome
                    .healed
                    .push(format!("forget: {}", description(&entry)));
            }
            Err(why) => outcome.left.push(format!("{}: {why}", description(&entry))),
        }
    }
    leave_faults_to_machines(&attached.folder)?;
    let has_run = !journal::look::<RunEntry>(&attached.folder.run_journal())?.is_empty();
    if (has_run || !drains.is_empty())
        && let Err(failure) =
            heal_in_nomad(attached, &machines, &drains, forget, &mut outcome).await
    {
        outcome
            .left
            .push(format!("the run's drains and jobs: {}", failure.one_line()));
    }
    Ok(outcome)
}

async fn heal_in_nomad(
    attached: &Attached,
    machines: &Machines,
    drains: &[Entry],
    forget: bool,
    outcome: &mut Healed,
) -> Result<(), Failure> {
    let drained: Vec<AgentName> = drains.iter().map(|entry| entry.agent.clone()).collect();
    let survey = poll::eventually(
        ANSWERS_WITHIN,
        Duration::from_secs(1),
        "Nomad answers",
        || async {
            match attached.survey_again(&drained).await {
                Ok(survey) => Look::Done(survey),
                Err(error @ AttachError::Access(_)) => Look::Never(with_causes(&error)),
                Err(error) => Look::NotYet(with_causes(&error)),
            }
        },
    );
    let survey = survey.await.map_err(Failure::environment)?;
    let cluster = survey.connect(&survey.recorded_namespace()?).await?;
    for entry in drains {
        match Fault::Drain.heal(&cluster, &entry.agent).await {
            Ok(()) => {
                machines.forget(entry)?;
                outcome.healed.push(description(entry));
            }
            Err(error) => {
                outcome
                    .left
                    .push(format!("{}: {}", description(entry), with_causes(&error)))
            }
        }
    }
    undo_run(&cluster, &survey.folder, forget, outcome).await
}

async fn undo_run(
    cluster: &NomadCluster,
    folder: &Folder,
    forget: bool,
    outcome: &mut Healed,
) -> Result<(), Failure> {
    let mut undone = runner::undo_leftovers(cluster, UndoScope::All).await?;
    if forget && !undone.left.is_empty() {
        let nodes = cluster
            .api(&cluster.agents()[0].name)
            .nodes()
            .await
            .map_err(AttachError::from)?;
        let forgotten = strike(folder, |change| match change {
            RunChange::Inject { agent, .. } => nodes.iter().all(|node| node.name != agent.as_str()),
            _ => true,
        })?;
        undone.left.retain(|change| !forgotten.contains(change));
        outcome
            .healed
            .extend(forgotten.iter().map(|change| format!("forget: {change}")));
    }
    outcome.add_undone(undone);
    Ok(())
}

/// On AWS, faults are also in the journal of the machines, which alone knows whether they were undone.
pub(super) fn leave_faults_to_machines(folder: &Folder) -> Result<(), Failure> {
    strike(folder, is_known_to_machines).map(drop)
}

/// An added fault that only uses Nomad's API is in no journal but that of the run.
fn is_known_to_machines(change: &RunChange) -> bool {
    matches!(change, RunChange::Inject { fault, .. } if fault.released().is_some() || !fault.needs().is_empty())
}

/// Removes changes from the journal of runs, and returns them.
fn strike(folder: &Folder, which: impl Fn(&RunChange) -> bool) -> Result<Vec<RunChange>, Failure> {
    let mut journal = journal::Journal::<RunEntry>::open(&folder.run_journal())?;
    let mut removed = Vec::new();
    for entry in journal.unhealed() {
        if which(&entry.change) {
            journal.healed(entry.number)?;
            removed.push(entry.change);
        }
    }
    Ok(removed)
}

/// Returns why an entry of the journal must not be undone, if there is a reason.
fn refusal(attached: &Attached, entry: &Entry) -> Option<String> {
    let (agent, id) = (&entry.agent, &entry.instance_id);
    let now = attached.attachment.agent(agent);
    if now.is_none_or(|now| now.instance_id != *id) {
        return Some(format!(
            "`{agent}` was the machine `{id}`, but is another machine in these Terraform outputs"
        ));
    }
    attached.discovery.refusal(agent)
}

/// Returns whether an entry can never be undone because its machine was terminated. If the machine exists, it still
/// has the fault, whatever the Terraform outputs say.
async fn is_machine_gone(attached: &Attached, entry: &Entry) -> Result<bool, Failure> {
    if entry.done == Done::Terminate {
        return Ok(true);
    }
    let ids = std::slice::from_ref(&entry.instance_id);
    match attached.aws.instances(ids).await {
        Ok(machines) => Ok(machines.iter().all(|machine| {
            matches!(
                machine.state,
                InstanceState::ShuttingDown | InstanceState::Terminated
            )
        })),
        Err(error) if error.is_no_such_instance() => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// Returns a line about an entry: the machine, its fault, and how that is undone.
fn description(entry: &Entry) -> String {
    let how = entry.done.undoing().unwrap_or("cannot be undone");
    format!(
        "`{}` (`{}`, {} since {}): {how}",
        entry.agent,
        entry.instance_id,
        entry.done.verb(),
        entry.at
    )
}
