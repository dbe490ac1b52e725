//! The faults that scripts make. During a run, each ends by itself soon after this process stops renewing it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::{MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use futures::{StreamExt as _, stream};
use rehearse_nomad::poll;
use rehearse_nomad::spec::AgentName;
use tokio::task::JoinSet;

use super::{AT_ONCE, LiveMachines, MachineError, ScriptRunner};
use crate::aws::{Ec2Instance, InstanceState, STOPPED_TAG};
use crate::cluster::scripts::{self, ScriptedFault};
use crate::cluster::{MachineChange, MachineDiscovery, MachineJournalEntry};

/// How long a fault outlives its last renewal. The machine's timer adds up to 11 s.
const LIFETIME: Duration = Duration::from_secs(90);
const RENEW_EVERY: Duration = Duration::from_secs(20);
/// How long a packet filter stays that nobody renews. It may cut off the only way to remove it.
const FILTER_LIFETIME: Duration = Duration::from_hours(1);

/// What this process knows of its faults.
#[derive(Default)]
pub(super) struct Faults {
    /// Otherwise they stay until they are undone, like those of `lever`.
    are_renewed: bool,
    /// The task that renews each fault whose effect was seen. It ends when it is dropped.
    renewals: BTreeMap<(AgentName, ScriptedFault), JoinSet<()>>,
    /// The token of each permit that has reached its machine.
    tokens: BTreeMap<(AgentName, ScriptedFault), u64>,
    /// The machines as EC2 described them before their faults.
    machines: BTreeMap<AgentName, Ec2Instance>,
    /// The agents whose fault was over when it was to be undone.
    ended_early: BTreeSet<AgentName>,
}

impl LiveMachines {
    fn faults(&self) -> MutexGuard<'_, Faults> {
        self.faults.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// From now on, faults last only as long as this value renews them.
    pub(in crate::cluster) fn renew_faults(&self) {
        self.faults().are_renewed = true;
    }

    /// From now on, faults stay after this process has ended.
    pub fn keep_faults(&self) {
        self.faults().are_renewed = false;
    }

    /// Returns whether a fault of this agent has ended before it was undone, and forgets that.
    pub(in crate::cluster) fn take_early_end(&self, agent: &AgentName) -> bool {
        self.faults().ended_early.remove(agent)
    }

    /// Kills an agent's process. It is not restarted until [`LiveMachines::start`].
    pub async fn kill(&self, agent: &AgentName) -> Result<(), MachineError> {
        self.end_process(agent, scripts::KILL).await.map(drop)
    }

    /// Kills or stops an agent with one of these scripts. Returns the exit code, if the script has seen its end.
    pub(in crate::cluster) async fn end_process(
        &self,
        agent: &AgentName,
        script: &str,
    ) -> Result<Option<i64>, MachineError> {
        let output = self
            .inject(agent, MachineChange::Kill, ScriptedFault::Kill, script)
            .await?;
        self.stop_renewing(agent, ScriptedFault::Pause);
        Ok(output
            .lines()
            .find_map(|line| line.strip_prefix("exit ")?.parse().ok()))
    }

    /// Freezes an agent's process.
    pub async fn pause(&self, agent: &AgentName) -> Result<(), MachineError> {
        self.inject(
            agent,
            MachineChange::Pause,
            ScriptedFault::Pause,
            scripts::PAUSE,
        )
        .await
        .map(drop)
    }

    /// Lets a frozen process continue.
    pub async fn resume(&self, agent: &AgentName) -> Result<(), MachineError> {
        self.undo_scripted(agent, ScriptedFault::Pause).await?;
        self.record_undone(agent, |done| *done == MachineChange::Pause)
    }

    /// Drops packets between an agent's machine and these addresses, in addition to those that are
    /// already blocked.
    pub async fn isolate(&self, agent: &AgentName, peers: &[Ipv4Addr]) -> Result<(), MachineError> {
        let peers = add_blocked_peers(self.unhealed(), agent, peers);
        let script = scripts::isolate(&peers);
        self.inject(
            agent,
            MachineChange::Isolate { peers },
            ScriptedFault::Isolate,
            &script,
        )
        .await
        .map(drop)
    }

    /// Undoes all calls of [`LiveMachines::isolate`].
    pub async fn rejoin(&self, agent: &AgentName) -> Result<(), MachineError> {
        self.undo_scripted(agent, ScriptedFault::Isolate).await?;
        self.record_undone(agent, |done| matches!(done, MachineChange::Isolate { .. }))
    }

    /// Returns what the script has printed.
    async fn inject(
        &self,
        agent: &AgentName,
        done: MachineChange,
        fault: ScriptedFault,
        script: &str,
    ) -> Result<String, MachineError> {
        let machine = self.machine(agent).await?;
        self.about_to(agent, done)?;
        self.faults()
            .machines
            .insert(agent.clone(), machine.clone());
        let is_renewed = self.faults().are_renewed;
        let lifetime = match fault {
            _ if is_renewed => Some(LIFETIME),
            ScriptedFault::Isolate => Some(FILTER_LIFETIME),
            ScriptedFault::Kill | ScriptedFault::Pause => None,
        };
        let token = rand::random();
        self.forget_token(agent, fault);
        self.script_runner
            .run(&machine, &fault.grant(token, lifetime))
            .await?;
        self.faults().tokens.insert((agent.clone(), fault), token);
        let mut renewal = JoinSet::new();
        if is_renewed {
            renewal.spawn(renew(
                self.script_runner.clone(),
                machine.clone(),
                fault,
                token,
            ));
        }
        let ran = self
            .script_runner
            .run(&machine, &fault.inject(token, script))
            .await?;
        self.faults()
            .renewals
            .insert((agent.clone(), fault), renewal);
        Ok(ran.output)
    }

    /// Ends the renewals first, so that the machine's timer does the work if this fails.
    pub(super) async fn undo_scripted(
        &self,
        agent: &AgentName,
        fault: ScriptedFault,
    ) -> Result<(), MachineError> {
        let was_active = self.stop_renewing(agent, fault);
        let machine = self.machine_to_heal(agent).await?;
        let token = self.faults().tokens.get(&(agent.clone(), fault)).copied();
        let ran = self.script_runner.run(&machine, &fault.undo(token)).await?;
        self.forget_token(agent, fault);
        // A packet filter also ends with a stop of its machine, which may be the run's own.
        if was_active
            && fault != ScriptedFault::Isolate
            && ran.output.lines().any(|line| line == "over")
        {
            self.faults().ended_early.insert(agent.clone());
        }
        Ok(())
    }

    /// Lets the next undo work on whichever fault of this kind the machine has.
    pub(super) fn forget_token(&self, agent: &AgentName, fault: ScriptedFault) {
        self.faults().tokens.remove(&(agent.clone(), fault));
    }

    /// Returns whether the fault was active.
    pub(super) fn stop_renewing(&self, agent: &AgentName, fault: ScriptedFault) -> bool {
        self.faults()
            .renewals
            .remove(&(agent.clone(), fault))
            .is_some()
    }

    /// Like [`LiveMachines::machine`], but what `ssh` has done can be undone without AWS, whose keys may have expired.
    pub(in crate::cluster) async fn machine_to_heal(
        &self,
        agent: &AgentName,
    ) -> Result<Ec2Instance, MachineError> {
        let answer = self.machine(agent).await;
        match (answer, self.faults().machines.get(agent)) {
            (Err(MachineError::Aws(_)), Some(known))
                if self.script_runner.uses_ssh(&known.id)
                    && !self.has(agent, &MachineChange::Stop) =>
            {
                Ok(known.clone())
            }
            (answer, _) => answer,
        }
    }

    /// Looks on the machines for faults that the journal lacks, because another computer has made them. Also returns the
    /// agents whose machines could not be searched.
    pub async fn find_unrecorded(
        &self,
        discovery: &MachineDiscovery,
    ) -> (Vec<(AgentName, MachineChange)>, Vec<AgentName>) {
        let searches = stream::iter(&self.attachment.agents)
            .map(async |agent| (&agent.name, self.faults_on(&agent.name, discovery).await));
        let (mut found, mut unsearched) = (Vec::new(), Vec::new());
        for (agent, faults) in searches.buffered(AT_ONCE).collect::<Vec<_>>().await {
            match faults {
                Some(faults) => found.extend(faults.into_iter().map(|done| (agent.clone(), done))),
                None if self.has(agent, &MachineChange::Stop) => {}
                None => unsearched.push(agent.clone()),
            }
        }
        found.retain(|(agent, done)| !self.has(agent, done));
        (found, unsearched)
    }

    async fn faults_on(
        &self,
        agent: &AgentName,
        discovery: &MachineDiscovery,
    ) -> Option<Vec<MachineChange>> {
        let machine = discovery.instance(agent)?;
        if machine.tags.contains_key(STOPPED_TAG) {
            return Some(vec![MachineChange::Stop]);
        }
        if machine.state != InstanceState::Running || self.shell().unreached.contains_key(agent) {
            return None;
        }
        let output = self
            .script_runner
            .run(machine, scripts::INSPECT)
            .await
            .ok()?
            .output;
        let mut faults = vec![
            MachineChange::Isolate { peers: Vec::new() },
            MachineChange::Pause,
            MachineChange::Kill,
        ];
        faults.retain(|done| output.lines().any(|line| line == done.verb()));
        Some(faults)
    }

    /// Undoes a fault from [`LiveMachines::find_unrecorded`].
    pub async fn undo_unrecorded(
        &self,
        agent: &AgentName,
        done: &MachineChange,
    ) -> Result<(), MachineError> {
        match done {
            MachineChange::Kill => self.undo_scripted(agent, ScriptedFault::Kill).await,
            MachineChange::Pause => self.resume(agent).await,
            MachineChange::Isolate { .. } => self.rejoin(agent).await,
            _ => self.start(agent).await.map(drop),
        }
    }
}

async fn renew(
    script_runner: ScriptRunner,
    machine: Ec2Instance,
    fault: ScriptedFault,
    token: u64,
) {
    let granted = Instant::now();
    loop {
        poll::rest(RENEW_EVERY).await;
        let script = fault.extend(token, granted.elapsed() + LIFETIME);
        // One that hangs must not hold up the next. If all fail, the undo finds that the fault has ended early.
        drop(tokio::time::timeout(RENEW_EVERY, script_runner.run(&machine, &script)).await);
    }
}

/// Adds the addresses that are already blocked for an agent, because the script replaces the whole
/// filter.
fn add_blocked_peers(
    unhealed: Vec<MachineJournalEntry>,
    agent: &AgentName,
    peers: &[Ipv4Addr],
) -> Vec<Ipv4Addr> {
    let mut all: BTreeSet<Ipv4Addr> = peers.iter().copied().collect();
    for entry in unhealed {
        if let MachineChange::Isolate { peers } = entry.done
            && entry.agent == *agent
        {
            all.extend(peers);
        }
    }
    all.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Role;

    use super::*;

    #[test]
    fn a_second_isolation_keeps_the_first_one_of_the_same_agent() {
        let name = |number| AgentName::new(Role::Server, number);
        let ip = |last| Ipv4Addr::new(10, 0, 0, last);
        let entry = |number: u16, done| MachineJournalEntry {
            number: number.into(),
            at: String::new(),
            agent: name(number),
            instance_id: format!("i-{number}"),
            done,
        };
        let peers = |last| MachineChange::Isolate {
            peers: vec![ip(last)],
        };
        let unhealed = vec![
            entry(1, peers(4)),
            entry(2, peers(5)),
            entry(1, MachineChange::Kill),
        ];
        let cut = add_blocked_peers(unhealed, &name(1), &[ip(6), ip(4)]);
        assert_eq!(cut, [ip(4), ip(6)]);
    }
}
