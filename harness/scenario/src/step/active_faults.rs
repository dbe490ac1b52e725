//! The active faults, in the order of their injection. At the end of each run they are healed in reverse
//! order. A fault is recorded before it is injected, so that it is also healed if the injection fails
//! half-way.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use rehearse_nomad::companion::Product;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::spec::AgentName;

use super::evidence::Unchecked;
use crate::fault::{AgentChange, Fault};

/// A fault on an agent.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ActiveFault {
    pub fault: Fault,
    pub agent: AgentName,
}

/// The active faults. All clones share the same list.
#[derive(Clone, Debug, Default)]
pub struct ActiveFaults {
    entries: Arc<Mutex<Vec<ActiveFault>>>,
    /// All agents that had a fault at any time. Their networks are checked at the end.
    ever_affected: Arc<Mutex<BTreeSet<AgentName>>>,
    /// For each agent, how many packets were dropped in its network before its last fault.
    dropped_packets: Arc<Mutex<BTreeMap<AgentName, u64>>>,
    /// For each agent, the last time when something may have ended its contact with the others.
    disturbed: Arc<Mutex<BTreeMap<AgentName, Instant>>>,
    /// For each agent, when its last fault, or its last change of settings or version, began.
    change_began: Arc<Mutex<BTreeMap<AgentName, Instant>>>,
    unchecked: Arc<Mutex<Vec<Unchecked>>>,
    /// A message for each fault whose effect was not seen.
    without_effect: Arc<Mutex<Vec<String>>>,
    /// The faults that are not healed, although something has ended them, each with what that was.
    ended: Arc<Mutex<Vec<(ActiveFault, String)>>>,
    /// For each agent, the last change of its settings or version, e.g. `its upgrade to 1.9.7`.
    changes: Arc<Mutex<BTreeMap<AgentName, String>>>,
    /// Whether the end of an agent is Nomad's failure, and not this machine's.
    is_death_failure: Arc<AtomicBool>,
    /// The agents that were stopped for good. They count as having a fault, which is never healed.
    removed: Arc<Mutex<BTreeSet<AgentName>>>,
    /// The agents of all regions, if steps have added some.
    grown_cluster: Arc<Mutex<Option<AgentDirectory>>>,
    /// The agents that were added, or may have started again.
    started: Arc<Mutex<BTreeSet<AgentName>>>,
    has_cut_off_leader: Arc<AtomicBool>,
}

impl ActiveFaults {
    /// Records a fault that is about to be injected.
    pub(crate) fn add(&self, fault: Fault, agent: &AgentName) {
        let agent = agent.clone();
        lock(&self.ever_affected).insert(agent.clone());
        lock(&self.change_began).insert(agent.clone(), Instant::now());
        lock(&self.entries).push(ActiveFault { fault, agent });
    }

    pub(super) fn record_removal(&self, agent: &AgentName) {
        lock(&self.removed).insert(agent.clone());
        lock(&self.ever_affected).remove(agent);
    }

    pub(super) fn removed(&self) -> BTreeSet<AgentName> {
        lock(&self.removed).clone()
    }

    /// `all` are the agents of all regions, with the new one.
    pub(super) fn record_new_agent(&self, agent: &AgentName, all: AgentDirectory) {
        self.record_start(agent);
        *lock(&self.grown_cluster) = Some(all);
    }

    pub(crate) fn grown_cluster(&self) -> Option<AgentDirectory> {
        lock(&self.grown_cluster).clone()
    }

    pub(super) fn record_start(&self, agent: &AgentName) {
        lock(&self.started).insert(agent.clone());
    }

    pub(super) fn started(&self) -> BTreeSet<AgentName> {
        lock(&self.started).clone()
    }

    pub(super) fn last_change_of_agents(&self) -> Option<Instant> {
        let began = lock(&self.change_began).values().max().copied();
        began.max(lock(&self.disturbed).values().max().copied())
    }

    pub(super) fn change_began_at(&self, agent: &AgentName) -> Option<Instant> {
        lock(&self.change_began).get(agent).copied()
    }

    pub(super) fn record_cut_off_leader(&self) {
        self.has_cut_off_leader.store(true, Ordering::Relaxed);
    }

    pub(crate) fn has_cut_off_leader(&self) -> bool {
        self.has_cut_off_leader.load(Ordering::Relaxed)
    }

    /// Returns whether a step has killed, stopped, frozen or removed an agent.
    pub(crate) fn is_halted(&self, agent: &AgentName) -> bool {
        let halts = |fault: Fault| matches!(fault, Fault::Kill | Fault::Stop | Fault::Pause);
        self.agents_with(halts).contains(agent) || lock(&self.removed).contains(agent)
    }

    pub(super) fn record_change(&self, agent: &AgentName, change: &str) {
        lock(&self.changes).insert(agent.clone(), change.to_owned());
        lock(&self.change_began).insert(agent.clone(), Instant::now());
    }

    pub(crate) fn last_change(&self, agent: &AgentName) -> Option<String> {
        lock(&self.changes).get(agent).cloned()
    }

    pub(crate) fn count_death_as_failure(&self) {
        self.is_death_failure.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_death_failure(&self) -> bool {
        self.is_death_failure.load(Ordering::Relaxed)
    }

    /// Records that an agent may have lost its contact with the others until now.
    pub(super) fn disturb(&self, agent: &AgentName) {
        lock(&self.disturbed).insert(agent.clone(), Instant::now());
    }

    /// Returns the last time of [`ActiveFaults::disturb`] for an agent.
    pub(super) fn disturbed_at(&self, agent: &AgentName) -> Option<Instant> {
        lock(&self.disturbed).get(agent).copied()
    }

    /// Records how many packets were dropped in an agent's network before a fault.
    pub(super) fn set_dropped_packets(&self, agent: &AgentName, packets: u64) {
        lock(&self.dropped_packets).insert(agent.clone(), packets);
    }

    /// Returns how many packets were dropped in an agent's network before its last fault.
    pub(super) fn dropped_packets(&self, agent: &AgentName) -> Option<u64> {
        lock(&self.dropped_packets).get(agent).copied()
    }

    pub(super) fn check_later(&self, fault: Unchecked) {
        lock(&self.unchecked).push(fault);
    }

    /// Returns the faults of an agent whose effect was not looked for yet, and forgets them.
    pub(super) fn take_unchecked(&self, agent: &AgentName) -> Vec<Unchecked> {
        let mut all = lock(&self.unchecked);
        all.extract_if(.., |entry| entry.injection.agent == *agent)
            .collect()
    }

    pub(super) fn record_no_effect(&self, why: String) {
        lock(&self.without_effect).push(why);
    }

    /// Returns which faults had no effect, if there were any.
    pub(crate) fn without_effect(&self) -> Option<String> {
        let all = lock(&self.without_effect);
        (!all.is_empty()).then(|| all.join("; "))
    }

    /// Records which faults end because of a change. `cause` is the subject of a sentence about it.
    pub(super) fn end_faults(&self, agent: &AgentName, change: AgentChange, cause: &str) {
        // A Consul agent starts and resumes with its machine, and Vault starts after the engine.
        let mut affected = vec![agent.clone(), Product::Consul.on(Some(agent))];
        if matches!(change, AgentChange::Heal(fault) if fault == Fault::RestartEngine) {
            affected.push(Product::Vault.on(None));
        }
        for entry in self.active() {
            if affected.contains(&entry.agent) && change.ends(entry.fault) {
                lock(&self.ended).push((entry, cause.to_owned()));
            }
        }
    }

    /// Returns why the run believes in a fault that has ended, if it does.
    pub(super) fn ended_fault(&self) -> Option<String> {
        let ended = lock(&self.ended);
        let (ActiveFault { fault, agent }, cause) = ended.first()?;
        Some(format!(
            "{cause} has ended the fault `{fault}` of `{agent}`, which was not healed: put `heal \"{fault}\"` before this step"
        ))
    }

    /// Removes the newest entry of a fault that was healed.
    pub(crate) fn remove(&self, healed: &ActiveFault) {
        lock(&self.ended).retain(|(entry, _)| entry != healed);
        let mut entries = lock(&self.entries);
        if let Some(index) = entries.iter().rposition(|entry| entry == healed) {
            entries.remove(index);
        }
    }

    /// Returns the active faults, the oldest first.
    pub(crate) fn active(&self) -> Vec<ActiveFault> {
        lock(&self.entries).clone()
    }

    /// Returns the agents with an active fault.
    pub(crate) fn touched(&self) -> BTreeSet<AgentName> {
        &self.agents_with(|_| true) | &self.removed()
    }

    /// Returns the agents with an active fault that matches.
    pub(crate) fn agents_with(&self, matches: impl Fn(Fault) -> bool) -> BTreeSet<AgentName> {
        let entries = lock(&self.entries);
        let matching = entries.iter().filter(|entry| matches(entry.fault));
        matching.map(|entry| entry.agent.clone()).collect()
    }

    /// Returns which of these agents have an active fault that affects them as a group. A partition with all
    /// of these agents on one side does not separate them, so it does not count.
    pub(crate) fn touched_of(&self, agents: &BTreeSet<AgentName>) -> BTreeSet<AgentName> {
        let all_partitioned =
            agents.is_subset(&self.agents_with(|fault| fault == Fault::Partition));
        let mut touched = self.agents_with(|fault| !(all_partitioned && fault == Fault::Partition));
        touched.extend(self.removed());
        &touched & agents
    }

    /// Returns all agents that had a fault at any time.
    pub fn ever_touched(&self) -> BTreeSet<AgentName> {
        lock(&self.ever_affected).clone()
    }

    /// Returns the agents whose process may not be running because of a fault.
    pub(crate) fn may_be_down(&self) -> BTreeSet<AgentName> {
        &self.agents_with(Fault::takes_down) | &self.removed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_around_a_whole_region_does_not_separate_its_agents() {
        let name = |text: &str| AgentName(text.to_owned());
        let names = |all: &[&str]| all.iter().map(|entry| name(entry)).collect::<BTreeSet<_>>();
        let (east, west) = (
            names(&["server-1", "client-1"]),
            names(&["west-server-1", "west-client-1"]),
        );
        let active_faults = ActiveFaults::default();
        active_faults.add(Fault::Partition, &name("west-server-1"));
        assert_eq!(
            active_faults.touched_of(&west),
            names(&["west-server-1"]),
            "half of it is cut off"
        );
        active_faults.add(Fault::Partition, &name("west-client-1"));
        assert_eq!(active_faults.touched_of(&west), BTreeSet::new());
        assert_eq!(active_faults.touched_of(&east), BTreeSet::new());
        assert_eq!(
            active_faults.touched(),
            west,
            "what is done to it is not forgotten"
        );
        active_faults.add(Fault::Kill, &name("west-server-1"));
        assert_eq!(active_faults.touched_of(&west), names(&["west-server-1"]));
    }
}
