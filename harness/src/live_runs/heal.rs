//! Undoes what a killed run has left on a live cluster: first on the machines, and then, once Nomad answers again, its
//! drains and jobs. The journals of this computer, the machines and the lease each know a part of it.

use std::sync::Arc;
use std::time::Duration;

use rehearse_live::attach::{
    AttachError, AttachedMachines, DiscoveredCluster, LiveClusterFolder, NomadCluster,
    OperatorAccess,
};
use rehearse_live::aws::InstanceState;
use rehearse_live::cluster::{LiveMachines, MachineChange, MachineError, MachineJournalEntry};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::{escape, journal};
use rehearse_scenario::fault::Fault;
use rehearse_scenario::guard::{
    ChangesToUndo, Lease, LeaseError, LeasePurpose, LiveRunGuard, listed, marked_nodes,
};
use rehearse_scenario::runner::{self, UndoOutcome, UndoScope};
use rehearse_scenario::step::journal::{RunChange, RunEntry};

use crate::failure::Failure;

/// How long Nomad may take to answer after its machines were started.
const ANSWERS_WITHIN: Duration = Duration::from_secs(180);

/// The result of healing a live cluster: the entries of the journals that were healed, and those that are left.
#[derive(Default)]
pub struct HealOutcome {
    pub healed: Vec<String>,
    pub left: Vec<String>,
    /// What was not undone, because somebody else has changed it since, or may have.
    pub kept: Vec<String>,
    pub notes: Vec<String>,
}

impl HealOutcome {
    fn add_left(&mut self, what: &str, why: &str) {
        self.left.push(format!("{what}: {why}"));
    }

    fn add_forgotten(&mut self, entries: &[impl std::fmt::Display]) {
        for entry in entries {
            self.healed.push(format!("forget: {entry}"));
        }
    }

    pub fn add_undone(&mut self, undone: UndoOutcome) {
        self.healed
            .extend(undone.undone.iter().map(ToString::to_string));
        self.left
            .extend(undone.left.iter().map(ToString::to_string));
        self.notes.extend(undone.notes);
    }
}

/// Returns a line for each change that [`heal_by_address`] would undo.
pub async fn to_undo_by_address(discovered: &DiscoveredCluster) -> Result<Vec<String>, Failure> {
    to_undo(&discovered.folder, None, Some(discovered)).await
}

/// Returns a line for each change that [`heal_on_aws`] would undo.
pub async fn to_undo_on_aws(attached: &AttachedMachines) -> Result<Vec<String>, Failure> {
    let (machines, discovered) = (attached.machines()?, attached.survey_again(&[]).await);
    let (found, _) = machines.find_unrecorded(&attached.discovery).await;
    let mut lines = Vec::from_iter(found.iter().map(|(agent, done)| unrecorded(agent, done)));
    lines.extend(to_undo(&attached.folder, Some(&machines), discovered.as_ref().ok()).await?);
    if let Err(AttachError::Environment { .. }) = discovered {
        lines.push(
            "look for the drains and jobs of other computers, once Nomad responds".to_owned(),
        );
    }
    Ok(lines)
}

async fn to_undo(
    folder: &LiveClusterFolder,
    machines: Option<&LiveMachines>,
    discovered: Option<&DiscoveredCluster>,
) -> Result<Vec<String>, Failure> {
    let entries = machines.map(LiveMachines::unhealed).unwrap_or_default();
    let mut lines: Vec<String> = entries.iter().map(description).collect();
    for RunEntry { change, .. } in journal::look(&folder.run_journal())? {
        match &change {
            RunChange::Submit(job) if job.before.is_none() => {
                lines.push(format!("remove {change}"))
            }
            RunChange::Submit(_) => {
                lines.push(format!("register {change} as it was before the run"))
            }
            RunChange::Inject { .. } if machines.is_none() || !is_known_to_machines(&change) => {
                lines.push(format!("undo {change}"))
            }
            _ => {}
        }
    }
    let mut more = own_changes(folder)?.unwrap_or_default().to_undo();
    if let Some(discovered) = discovered {
        let stored = Lease::check(&discovered.api, LeasePurpose::Heal).await;
        more.extend(stored.map_err(lease_failure)?.to_undo());
    }
    for line in more {
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    Ok(lines)
}

/// Heals the cluster at `NOMAD_ADDR`. With `forget`, removes the entries that can never be undone.
pub async fn heal_by_address(
    operator: &OperatorAccess,
    forget: bool,
) -> Result<HealOutcome, Failure> {
    let discovered = DiscoveredCluster::of_address(operator).await?;
    let _lock = discovered.lock()?;
    let mut outcome = HealOutcome::default();
    heal_in_nomad(&discovered, None, forget, &mut outcome).await?;
    Ok(outcome)
}

/// Heals the cluster on these machines.
pub async fn heal_on_aws(
    attached: &AttachedMachines,
    forget: bool,
) -> Result<HealOutcome, Failure> {
    let machines = attached.machines()?;
    let mut discovered = attached.survey_again(&[]).await;
    if let Ok(discovered) = &discovered
        && let Err(held @ LeaseError::Held(_)) =
            Lease::check(&discovered.api, LeasePurpose::Heal).await
    {
        return Err(lease_failure(held));
    }
    machines.cancel_commands().await;
    machines.forget_healed_stops(&attached.discovery)?;
    let (found, unsearched) = machines.find_unrecorded(&attached.discovery).await;
    let mut outcome = HealOutcome {
        kept: stopped_by_others(attached, &machines, &found),
        ..HealOutcome::default()
    };
    let drains = undo_journal(attached, &machines, forget, &mut outcome).await?;
    for (agent, done) in &found {
        match machines.undo_unrecorded(agent, done).await {
            Ok(()) => outcome.healed.push(unrecorded(agent, done)),
            Err(error) => outcome.add_left(&unrecorded(agent, done), &with_hint(&error)),
        }
    }
    if !unsearched.is_empty() {
        outcome.notes.push(format!(
            "note: no script runs on these machines, so faults of other computers were not looked for: {}",
            listed(&unsearched)
        ));
    }
    leave_faults_to_machines(&attached.folder)?;
    let has_run = !journal::look::<RunEntry>(&attached.folder.run_journal())?.is_empty();
    let needs_nomad = has_run || attached.folder.changes_file().exists() || !drains.is_empty();
    if needs_nomad || !found.is_empty() {
        discovered = wait_for_nomad(attached, &drains).await;
    }
    let healed = match discovered {
        Ok(discovered) => {
            heal_in_nomad(
                &discovered,
                Some((&machines, &drains)),
                forget,
                &mut outcome,
            )
            .await
        }
        Err(error @ AttachError::Environment { .. }) if !found.is_empty() => Err(error.into()),
        Err(error) if needs_nomad => Err(error.into()),
        // Nothing explains why Nomad does not answer.
        Err(error)
            if !attached.is_declared && outcome.healed.is_empty() && outcome.left.is_empty() =>
        {
            return Err(error.into());
        }
        Err(error) => {
            outcome.notes.push(format!(
                "note: Nomad was not asked for the drains and jobs of other computers: {}",
                with_causes(&error)
            ));
            Ok(())
        }
    };
    if let Err(failure) = healed {
        outcome.add_left("the run's drains and jobs", &failure.one_line());
    }
    Ok(outcome)
}

/// Returns a sentence for each stopped machine that no journal lists. The tag of our stop may have been refused.
fn stopped_by_others(
    attached: &AttachedMachines,
    machines: &LiveMachines,
    found: &[(AgentName, MachineChange)],
) -> Vec<String> {
    let (entries, mut sentences) = (machines.unhealed(), Vec::new());
    for listed in &attached.discovery.machines {
        let (agent, id) = (&listed.agent.name, &listed.agent.instance_id);
        let is_stopped = listed.instance.as_ref().is_some_and(|machine| {
            matches!(
                machine.state,
                InstanceState::Stopping | InstanceState::Stopped
            )
        });
        let is_known = entries.iter().any(|entry| entry.instance_id == *id)
            || found.iter().any(|(other, _)| other == agent);
        if is_stopped && !is_known {
            sentences.push(format!(
                "`{agent}` is stopped, and no journal says why. To start it: aws ec2 start-instances --region {} --instance-ids {}",
                escape::shell(&attached.attachment.aws_region),
                escape::shell(id)
            ));
        }
    }
    sentences
}

/// Undoes the entries of the machines' journal. Returns its drains, which need Nomad.
async fn undo_journal(
    attached: &AttachedMachines,
    machines: &LiveMachines,
    forget: bool,
    outcome: &mut HealOutcome,
) -> Result<Vec<MachineJournalEntry>, Failure> {
    let mut drains = Vec::new();
    // An entry that must not be touched does not prevent the others from being healed.
    for entry in machines.unhealed() {
        let undone = match refusal(attached, &entry) {
            Some(why) => Err(why),
            None if entry.done == MachineChange::Drain => {
                drains.push(entry);
                continue;
            }
            None => machines
                .undo(&entry)
                .await
                .map_err(|error| with_hint(&error)),
        };
        match undone {
            Ok(()) => outcome.healed.push(description(&entry)),
            Err(_) if forget && is_machine_gone(attached, &entry).await? => {
                machines.forget(&entry)?;
                outcome.add_forgotten(&[description(&entry)]);
            }
            Err(why) => outcome.add_left(&description(&entry), &why),
        }
    }
    Ok(drains)
}

async fn wait_for_nomad(
    attached: &AttachedMachines,
    drains: &[MachineJournalEntry],
) -> Result<DiscoveredCluster, AttachError> {
    // Without the lease's list of nodes, a drain is undone by the name of its agent.
    let mut drained = Vec::from_iter(drains.iter().map(|entry| entry.agent.clone()));
    drained.retain(|_| !attached.folder.changes_file().exists());
    let discovered = poll::eventually(
        ANSWERS_WITHIN,
        Duration::from_secs(1),
        "Nomad responds",
        || async {
            match attached.survey_again(&drained).await {
                Err(error @ AttachError::Access(_)) => PollOutcome::Done(Err(error)),
                Err(error) => PollOutcome::NotYet(with_causes(&error)),
                // A server that has just started needs a moment until it can decrypt variables.
                Ok(discovered) => match Lease::check(&discovered.api, LeasePurpose::Look).await {
                    Err(LeaseError::Api(error)) => PollOutcome::NotYet(error.to_string()),
                    _ => PollOutcome::Done(Ok(discovered)),
                },
            }
        },
    );
    discovered.await.map_err(|error| AttachError::Environment {
        problem: error.to_string(),
        hint: "nomad server members".to_owned(),
    })?
}

/// The drains in the journal of the machines, if there are machines.
type Drains<'a> = Option<(&'a LiveMachines, &'a [MachineJournalEntry])>;

async fn heal_in_nomad(
    discovered: &DiscoveredCluster,
    drains: Drains<'_>,
    forget: bool,
    outcome: &mut HealOutcome,
) -> Result<(), Failure> {
    let cluster = discovered
        .connect(&discovered.recorded_namespace()?)
        .await?;
    let (agents, who) = (AgentDirectory::of(&cluster), super::who("heal"));
    let lease = Lease::take(&discovered.api, &agents, &who, LeasePurpose::Heal).await;
    let lease = lease.map_err(lease_failure)?;
    let mut healer = Healer {
        survey: discovered,
        cluster,
        lease,
        forget,
        outcome,
    };
    let healed = healer.undo_all(drains).await;
    healed.and(healer.lease.release().await.map_err(lease_failure))?;
    for (name, id) in marked_nodes(&discovered.api)
        .await
        .map_err(AttachError::from)?
    {
        outcome.kept.push(format!(
            "the node `{name}` is ineligible, and a run was the last to drain it. Unless somebody needs that: nomad node drain -disable {}",
            escape::shell(&id)
        ));
    }
    Ok(())
}

struct Healer<'a> {
    survey: &'a DiscoveredCluster,
    cluster: NomadCluster,
    lease: Arc<Lease>,
    forget: bool,
    outcome: &'a mut HealOutcome,
}

impl Healer<'_> {
    async fn undo_all(&mut self, drains: Drains<'_>) -> Result<(), Failure> {
        let folder = &self.survey.folder;
        let (own, stored) = (own_changes(folder)?, self.lease.changes());
        // Of the same run, this computer's copy is the newer one.
        if !stored.is_empty()
            && own.as_ref().is_none_or(|own| own.run != stored.run)
            && !self.undo_lease(&[]).await?
        {
            return Ok(());
        }
        if let Some(own) = own.clone() {
            let is_healed = own.is_in_nomad && own.run != stored.run;
            self.lease.continue_with(own, folder.changes_file());
            // A job shows who has changed it, but a node that is ineligible again does not.
            if is_healed {
                self.lease.record(ChangesToUndo::forget_nodes).await;
            }
            let is_done = self
                .undo_lease(&journal::look(&folder.run_journal())?)
                .await?;
            if !is_done {
                return Ok(());
            }
            strike(folder, |change| {
                !matches!(change, RunChange::Inject { .. }) || is_known_to_machines(change)
            })?;
        }
        // What is left now comes from a release that had no lease.
        if let Some((machines, entries)) = drains {
            for entry in entries {
                if own.is_none() {
                    if let Err(error) = Fault::Drain.heal(&self.cluster, &entry.agent).await {
                        self.outcome
                            .add_left(&description(entry), &with_causes(&error));
                        continue;
                    }
                    self.outcome.healed.push(description(entry));
                }
                machines.forget(entry)?;
            }
        }
        self.undo_run().await
    }

    async fn undo_run(&mut self) -> Result<(), Failure> {
        let mut undone = runner::undo_leftovers(&self.cluster, UndoScope::All).await?;
        if self.forget && !undone.left.is_empty() {
            let servers = AgentDirectory::of(&self.cluster);
            let nodes = servers.ask(|api| async move { api.nodes().await }).await;
            let nodes = nodes.map_err(AttachError::from)?;
            let forgotten = strike(&self.survey.folder, |change| match change {
                RunChange::Inject { agent, .. } => {
                    nodes.iter().all(|node| node.name != agent.as_str())
                }
                _ => true,
            })?;
            undone.left.retain(|change| !forgotten.contains(change));
            self.outcome.add_forgotten(&forgotten);
        }
        self.outcome.add_undone(undone);
        Ok(())
    }

    /// Undoes the changes in the lease. Returns whether none is left.
    async fn undo_lease(&mut self, journal: &[RunEntry]) -> Result<bool, Failure> {
        let (namespace, mut elsewhere) = (self.lease.changes().namespace, None);
        if namespace != self.cluster.namespace() {
            elsewhere = Some(self.survey.connect(&namespace).await?);
        }
        let cluster = elsewhere.as_ref().unwrap_or(&self.cluster);
        let guard = LiveRunGuard::new(self.lease.clone(), Default::default(), Default::default());
        let reopened = guard
            .reopen_nodes(&AgentDirectory::of(cluster), &Default::default())
            .await;
        for agent in reopened.map_err(AttachError::from)? {
            self.outcome
                .healed
                .push(format!("`{agent}`: make the node eligible"));
        }
        let mut undone = runner::undo_jobs(cluster, &guard, journal)
            .await
            .map_err(AttachError::from)?;
        undone.left.clear();
        self.outcome.add_undone(undone);
        self.outcome.kept.extend(guard.left_to_others());
        let left = self.lease.changes().to_undo();
        if self.forget {
            self.lease.record(ChangesToUndo::forget_jobs).await;
            self.outcome.add_forgotten(&left);
        } else {
            self.outcome.left.extend(left);
        }
        Ok(self.lease.changes().is_empty())
    }
}

fn own_changes(folder: &LiveClusterFolder) -> Result<Option<ChangesToUndo>, Failure> {
    let file = folder.changes_file();
    ChangesToUndo::read(&file).map_err(|error| {
        Failure::environment(format!("cannot read `{}`: {error}", file.display()))
            .hint("remove the file: the lease in Nomad has the same list")
    })
}

fn lease_failure(error: LeaseError) -> Failure {
    super::lease_failure(error, "run this again")
}

fn with_hint(error: &MachineError) -> String {
    match error.hint() {
        Some(hint) => format!("{} (hint: {hint})", with_causes(error)),
        None => with_causes(error),
    }
}

fn unrecorded(agent: &AgentName, done: &MachineChange) -> String {
    format!(
        "`{agent}` ({}, found on the machine): {}",
        done.verb(),
        done.undoing().unwrap_or_default()
    )
}

/// On AWS, faults are also in the journal of the machines, which alone knows whether they were undone.
pub(super) fn leave_faults_to_machines(folder: &LiveClusterFolder) -> Result<(), Failure> {
    strike(folder, is_known_to_machines).map(drop)
}

/// Of the faults that only use Nomad's API, the machines record only those of nodes.
fn is_known_to_machines(change: &RunChange) -> bool {
    matches!(change, RunChange::Inject { fault, .. } if fault.needs().is_some() || fault.is_of_node())
}

/// Removes changes from the journal of runs, and returns them.
fn strike(
    folder: &LiveClusterFolder,
    which: impl Fn(&RunChange) -> bool,
) -> Result<Vec<RunChange>, Failure> {
    let mut journal = journal::JournalFile::<RunEntry>::open(&folder.run_journal())?;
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
fn refusal(attached: &AttachedMachines, entry: &MachineJournalEntry) -> Option<String> {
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
async fn is_machine_gone(
    attached: &AttachedMachines,
    entry: &MachineJournalEntry,
) -> Result<bool, Failure> {
    if entry.done == MachineChange::Terminate {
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
fn description(entry: &MachineJournalEntry) -> String {
    let how = entry.done.undoing().unwrap_or("cannot be undone");
    format!(
        "`{}` (`{}`, {} since {}): {how}",
        entry.agent,
        entry.instance_id,
        entry.done.verb(),
        entry.at
    )
}
