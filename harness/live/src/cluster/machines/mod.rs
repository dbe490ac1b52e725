//! Changes machines: starts and stops them with EC2, and runs scripts with Systems Manager or `ssh`. Each change
//! is recorded in the heal journal before it is made. The entry is removed when the change is undone.

mod error;
mod scripted;
mod stop_tag;
mod transport;

use std::collections::BTreeMap;
use std::mem::discriminant;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::attachment::AwsClusterDescription;
use super::discovery::{MachineDiscovery, Refused, instances, mismatch};
use super::journal::{MachineChange, MachineJournal, MachineJournalEntry};
use super::scripts::ScriptedFault;
use crate::aws::{AwsClient, AwsError, Ec2Instance, InstanceState};

pub use self::error::MachineError;
pub(crate) use self::transport::ScriptTransport;
pub(super) use self::transport::{AT_ONCE, ScriptRunner};

/// EC2's answers lag behind its changes. AWS names no limit: this is a guess.
const CHANGE_SHOWS_WITHIN: Duration = Duration::from_secs(20);

/// How long actions on AWS may take.
#[derive(Clone, Copy, Debug)]
pub struct AwsTimeouts {
    /// Until a machine changes its state. Stopping takes one minute, or ten if the machine hangs.
    pub power: Duration,
    /// Until a script has run.
    pub script: Duration,
    /// Until an agent answers on its API after its start.
    pub agent: Duration,
    /// The time between two checks.
    pub interval: Duration,
}

impl Default for AwsTimeouts {
    fn default() -> Self {
        Self {
            power: Duration::from_mins(15),
            script: Duration::from_secs(120),
            agent: Duration::from_mins(5),
            interval: Duration::from_secs(3),
        }
    }
}

/// The machines of an attached cluster.
pub struct LiveMachines {
    attachment: AwsClusterDescription,
    pub(super) script_runner: ScriptRunner,
    journal: Mutex<MachineJournal>,
    faults: Mutex<scripted::Faults>,
}

impl std::fmt::Debug for LiveMachines {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Machines")
            .field("name", &self.attachment.name)
            .finish_non_exhaustive()
    }
}

impl LiveMachines {
    /// Creates the value. `journal` is locked, so no other process can change the machines at the same
    /// time.
    pub fn new(
        attachment: AwsClusterDescription,
        aws: Arc<AwsClient>,
        waits: AwsTimeouts,
        journal: MachineJournal,
    ) -> Self {
        Self {
            attachment,
            script_runner: ScriptRunner {
                aws,
                waits,
                shell: ScriptTransport::default(),
                pending: journal.path().with_file_name("commands"),
            },
            journal: Mutex::new(journal),
            faults: Mutex::default(),
        }
    }

    pub(crate) fn with_shell(mut self, shell: ScriptTransport) -> Self {
        self.script_runner.shell = shell;
        self
    }

    pub(super) fn aws(&self) -> &AwsClient {
        &self.script_runner.aws
    }

    /// Returns the description of the cluster.
    pub fn attachment(&self) -> &AwsClusterDescription {
        &self.attachment
    }

    /// Returns the timeouts.
    pub fn waits(&self) -> &AwsTimeouts {
        &self.script_runner.waits
    }

    fn journal(&self) -> MutexGuard<'_, MachineJournal> {
        self.journal.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the changes that are not undone yet, newest first.
    pub fn unhealed(&self) -> Vec<MachineJournalEntry> {
        self.journal().unhealed()
    }

    /// Returns whether the journal has a change of this kind.
    fn has(&self, agent: &AgentName, kind: &MachineChange) -> bool {
        let mut entries = self.unhealed().into_iter();
        entries
            .any(|entry| entry.agent == *agent && discriminant(&entry.done) == discriminant(kind))
    }

    /// Returns whether an agent's machine was stopped while it was isolated, which has removed its packet filter.
    pub(super) fn has_lost_filter(&self, agent: &AgentName) -> bool {
        self.has(agent, &MachineChange::Stop)
            && self.has(agent, &MachineChange::Isolate { peers: Vec::new() })
    }

    fn id(&self, agent: &AgentName) -> Result<String, MachineError> {
        if let Some(found) = self.attachment.agent(agent) {
            return Ok(found.instance_id.clone());
        }
        let agents = self.attachment.agents.iter();
        let names: Vec<_> = agents.map(|agent| format!("`{}`", agent.name)).collect();
        Err(MachineError::NoAgent {
            agent: agent.clone(),
            known: names.join(", "),
        })
    }

    /// Returns an error if one of the machines must not be changed.
    pub fn permit(&self, discovery: &MachineDiscovery) -> Result<(), MachineError> {
        let reasons = discovery.refusals();
        if reasons.is_empty() {
            return Ok(());
        }
        Err(self.refused(reasons))
    }

    fn refused(&self, reasons: Vec<String>) -> MachineError {
        let name = self.attachment.name.clone();
        MachineError::Refused(Refused { name, reasons })
    }

    /// Returns all machines that still exist, by their IDs.
    pub(crate) async fn look(&self) -> Result<BTreeMap<String, Ec2Instance>, AwsError> {
        instances(&self.attachment, &self.script_runner.aws).await
    }

    /// Like [`LiveMachines::look`], for a task of its own.
    pub(super) fn look_later(
        &self,
    ) -> impl Future<Output = Result<BTreeMap<String, Ec2Instance>, AwsError>> + use<> {
        let (attachment, aws) = (self.attachment.clone(), self.script_runner.aws.clone());
        async move { instances(&attachment, &aws).await }
    }

    /// Returns the current state of an agent's machine, if it may still be changed. This may be
    /// different than when the cluster was attached.
    async fn machine(&self, agent: &AgentName) -> Result<Ec2Instance, MachineError> {
        let id = self.id(agent)?;
        let why = match self.look().await?.remove(&id) {
            None => format!("`{id}` no longer exists or no longer has the cluster's tag"),
            Some(instance) => match mismatch(&instance, &self.attachment) {
                Some(why) => why,
                None => return Ok(instance),
            },
        };
        Err(self.refused(vec![format!("`{agent}`: {why}")]))
    }

    /// Records a change to an agent's machine before it is made.
    fn about_to(&self, agent: &AgentName, done: MachineChange) -> Result<u64, MachineError> {
        let id = self.id(agent)?;
        Ok(self.journal().about_to(agent, &id, done)?)
    }

    /// Records that some changes to an agent's machine are undone.
    fn record_undone(
        &self,
        agent: &AgentName,
        which: impl Fn(&MachineChange) -> bool,
    ) -> Result<(), MachineError> {
        let mut journal = self.journal();
        for entry in journal.unhealed() {
            if entry.agent == *agent && which(&entry.done) {
                journal.healed(entry.number)?;
            }
        }
        Ok(())
    }

    /// Waits until a machine has this state.
    async fn until(
        &self,
        agent: &AgentName,
        state: InstanceState,
    ) -> Result<Ec2Instance, MachineError> {
        self.until_or_stopped(agent, state, None).await
    }

    /// EC2 accepts a start that cannot work, and lets the machine fall back to `stopped`. Only its reason tells that
    /// from an answer that lags behind, so `old_reason` is the one from before the start.
    async fn until_or_stopped(
        &self,
        agent: &AgentName,
        state: InstanceState,
        old_reason: Option<String>,
    ) -> Result<Ec2Instance, MachineError> {
        let (id, since) = (self.id(agent)?, Instant::now());
        let what = format!("`{agent}` (`{id}`) is {state}");
        let found = poll::eventually(self.waits().power, self.waits().interval, &what, || async {
            match self.look().await {
                Ok(mut found) => match found.remove(&id) {
                    Some(instance) if instance.state == state => PollOutcome::Done(instance),
                    Some(instance) if instance.state == InstanceState::Terminated => {
                        PollOutcome::Never("it is terminated".to_owned())
                    }
                    Some(instance) if instance.state == InstanceState::Stopped => {
                        let reason = self.aws().state_reason(&id).await;
                        if (reason.is_none() || reason == old_reason)
                            && since.elapsed() < CHANGE_SHOWS_WITHIN
                        {
                            return PollOutcome::NotYet("it is stopped".to_owned());
                        }
                        PollOutcome::Never(format!(
                            "EC2 has not started it ({}). If its disk has a key of your own, you need `kms:CreateGrant`",
                            reason.as_deref().unwrap_or("it gives no reason")
                        ))
                    }
                    Some(instance) => PollOutcome::NotYet(format!("it is {}", instance.state)),
                    None => PollOutcome::Never(
                        "it no longer exists or no longer has the cluster's tag".to_owned(),
                    ),
                },
                Err(error) if error.is_passing() => PollOutcome::NotYet(error.to_string()),
                Err(error) => PollOutcome::Never(error.to_string()),
            }
        });
        Ok(found.await?)
    }

    /// Stops an agent's machine. The agent gets SIGTERM, and the disk is kept.
    pub async fn stop(&self, agent: &AgentName) -> Result<(), MachineError> {
        let machine = self.machine(agent).await?;
        self.about_to(agent, MachineChange::Stop)?;
        self.tag_as_stopped(&machine.id).await;
        self.aws().stop_instance(&machine.id).await?;
        self.until(agent, InstanceState::Stopped).await.map(drop)
    }

    /// Returns how much longer EC2 may report a machine as running that was just asked to stop.
    fn stop_may_show_within(&self, agent: &AgentName) -> Option<Duration> {
        let mut entries = self.unhealed().into_iter();
        let stop =
            entries.find(|entry| entry.agent == *agent && entry.done == MachineChange::Stop)?;
        let age = OffsetDateTime::now_utc() - OffsetDateTime::parse(&stop.at, &Rfc3339).ok()?;
        CHANGE_SHOWS_WITHIN.checked_sub(age.try_into().ok()?)
    }

    /// Starts an agent's machine if it is stopped, or the service on it if it is running. If it is
    /// still stopping, waits for that first. Returns the machine with its new public address.
    pub async fn start(&self, agent: &AgentName) -> Result<Ec2Instance, MachineError> {
        let mut machine = self.machine_to_heal(agent).await.inspect_err(|_| {
            self.stop_renewing(agent, ScriptedFault::Kill);
        })?;
        if self.forget_healed_stop(agent, &machine)? {
            return Err(self.refused(vec![format!(
                "`{agent}`: somebody else has healed its machine, and it was stopped again since, so it stays stopped"
            )]));
        }
        if let (InstanceState::Running, Some(rest)) =
            (machine.state, self.stop_may_show_within(agent))
        {
            let look = || async {
                match self.machine(agent).await {
                    Ok(now) if now.state != InstanceState::Running => PollOutcome::Done(now),
                    _ => PollOutcome::NotYet("it is running".to_owned()),
                }
            };
            // If it still runs after that, the request to stop it never arrived.
            machine = poll::eventually(rest, self.waits().interval, "a stop", look)
                .await
                .unwrap_or(machine);
        }
        if machine.state == InstanceState::Stopping {
            machine = self.until(agent, InstanceState::Stopped).await?;
        }
        let killed = self.has(agent, &MachineChange::Kill);
        let was_off = machine.state != InstanceState::Running;
        if was_off {
            // A `pending` machine is already starting, and EC2 refuses a second start.
            let mut old_reason = None;
            if machine.state == InstanceState::Stopped {
                old_reason = self.aws().state_reason(&machine.id).await;
                self.aws().start_instance(&machine.id).await?;
            }
            machine = self
                .until_or_stopped(agent, InstanceState::Running, old_reason)
                .await?;
            self.stop_renewing(agent, ScriptedFault::Kill);
            self.stop_renewing(agent, ScriptedFault::Pause);
        } else if killed {
            self.undo_scripted(agent, ScriptedFault::Kill).await?;
            if self.has(agent, &MachineChange::Pause) {
                self.resume(agent).await?;
            }
        }
        self.untag_as_stopped(&machine).await;
        // A process that was not restarted may still be frozen.
        self.record_undone(agent, |done| match done {
            MachineChange::Stop | MachineChange::Kill | MachineChange::Reboot => true,
            MachineChange::Pause => was_off,
            _ => false,
        })?;
        Ok(machine)
    }

    /// Like [`LiveMachines::start`], but always starts the service on a running machine, because the agent
    /// may have ended for another reason than a recorded change.
    pub async fn start_all(&self, agent: &AgentName) -> Result<Ec2Instance, MachineError> {
        let before = self.machine(agent).await?;
        self.forget_healed_stop(agent, &before)?;
        let runs = before.state == InstanceState::Running;
        let machine = self.start(agent).await?;
        if runs {
            self.forget_token(agent, ScriptedFault::Kill);
            self.undo_scripted(agent, ScriptedFault::Kill).await?;
        }
        Ok(machine)
    }

    /// Records that an agent's node is about to be drained with Nomad's API (`draining`), or that this
    /// was undone.
    pub(crate) async fn record_drain(
        &self,
        agent: &AgentName,
        draining: bool,
    ) -> Result<(), MachineError> {
        if !draining {
            return self.record_undone(agent, |done| *done == MachineChange::Drain);
        }
        self.machine(agent).await?;
        self.about_to(agent, MachineChange::Drain).map(drop)
    }

    /// Reboots an agent's machine, and waits until EC2 reports it as running (which it does all the
    /// time).
    pub async fn reboot(&self, agent: &AgentName) -> Result<(), MachineError> {
        let machine = self.machine(agent).await?;
        self.about_to(agent, MachineChange::Reboot)?;
        self.aws().reboot_instance(&machine.id).await?;
        self.until(agent, InstanceState::Running).await?;
        self.record_undone(agent, |done| *done == MachineChange::Reboot)
    }

    /// Terminates an agent's machine. Only Terraform can create a new one.
    pub async fn terminate(&self, agent: &AgentName) -> Result<(), MachineError> {
        let machine = self.machine(agent).await?;
        self.about_to(agent, MachineChange::Terminate)?;
        Ok(self.aws().terminate_instance(&machine.id).await?)
    }

    /// Undoes one entry of the journal. A drain must be undone by the fault `drain`, which uses Nomad's
    /// API.
    ///
    /// Fails with [`MachineError`]. The entry is kept.
    pub async fn undo(&self, entry: &MachineJournalEntry) -> Result<(), MachineError> {
        let agent = entry.agent.clone();
        match &entry.done {
            MachineChange::Stop | MachineChange::Kill | MachineChange::Reboot => {
                self.start(&agent).await.map(drop)
            }
            MachineChange::Drain => Err(MachineError::ByNomad { agent }),
            MachineChange::Pause => self.resume(&agent).await,
            MachineChange::Isolate { .. } => self.rejoin(&agent).await,
            MachineChange::Terminate => Err(MachineError::Terminated { agent }),
        }
    }

    /// Removes an entry from the journal that cannot be undone here.
    pub fn forget(&self, entry: &MachineJournalEntry) -> Result<(), MachineError> {
        Ok(self.journal().healed(entry.number)?)
    }
}
