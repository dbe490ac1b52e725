//! Judges each allocation that a job wants: it works, it waits for a reason that applies to it, or it is broken.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use rehearse_nomad::client::types::{ClientStatus, Deployment, DeploymentState, DeploymentStatus};

use super::feasibility::{has_room, has_unmodelled_reason};
use super::objects::{Alloc, Group, Scheduler, SettledProbeJob};
use super::rules::SchedulerRule;
use super::view::{Fit, View};
use crate::probe::deployment::{in_words, lacks_healthy_canaries};
use crate::probe::health::AllocationHealth;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum State {
    Works,
    Waits(Wait),
    Broken(SchedulerRule, String),
    /// Whether it works could not be found out, for this reason.
    Unknown(String),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wait {
    /// No node has room for this group.
    Node(String),
    /// Nomad does not replace an allocation of this client.
    Reconnect(String),
    Promotion,
    Resumption,
    /// One unhealthy allocation fails the deployment of a system job, even if a drain has stopped it.
    NewVersion,
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(group) => write!(f, "a node for its group `{group}`"),
            Self::Reconnect(client) => write!(f, "`{client}` to reconnect"),
            Self::Promotion => f.write_str("a promotion"),
            Self::Resumption => f.write_str("its deployment to be resumed"),
            Self::NewVersion => f.write_str("a new version, because its deployment has failed"),
        }
    }
}

/// The states of a job's wanted allocations, by group.
pub(super) struct Wanted<'v>(BTreeMap<&'v str, Vec<State>>);

impl<'v> Wanted<'v> {
    pub fn of(view: &'v View, job: &'v SettledProbeJob) -> Self {
        let mut rollouts = Vec::new();
        for group in job.wanted_groups() {
            let mut rollout = Rollout::new(view, job, group);
            match job.scheduler {
                Scheduler::Service => rollout.judge_service(),
                Scheduler::Batch => rollout.judge_batch(),
                Scheduler::System => rollout.judge_system(),
                Scheduler::Sysbatch => rollout.judge_sysbatch(),
            }
            rollouts.push(rollout);
        }
        // All groups are promoted together.
        let mut with_canaries = rollouts
            .iter()
            .filter(|rollout| rollout.canaries().is_some());
        let of_canaries = with_canaries.find_map(Rollout::own_wait);
        let groups = rollouts.into_iter().map(|rollout| {
            (
                rollout.group.name.as_str(),
                rollout.finish(of_canaries.as_ref()),
            )
        });
        Self(groups.collect())
    }

    pub fn states(&self) -> impl Iterator<Item = &State> {
        self.0.values().flatten()
    }

    pub fn waits(&self) -> BTreeSet<&Wait> {
        self.states().filter_map(State::wait).collect()
    }

    /// Returns the groups that wait, although they have never run an allocation.
    pub fn never_run(&self, view: &View, job: &SettledProbeJob) -> Vec<&'v str> {
        let groups = self.0.keys().copied();
        Vec::from_iter(groups.filter(|group| self.waits_in(group) && !view.has_run(job, group)))
    }

    pub fn waits_in(&self, group: &str) -> bool {
        let mut states = self.0.get(group).into_iter().flatten();
        states.any(|state| state.wait().is_some())
    }

    /// Returns how the first allocation breaks this rule.
    pub fn broken(&self, rule: SchedulerRule) -> Option<String> {
        self.states().find_map(|state| match state {
            State::Broken(broken, text) if *broken == rule => Some(text.clone()),
            _ => None,
        })
    }
}

impl State {
    fn wait(&self) -> Option<&Wait> {
        match self {
            Self::Waits(wait) => Some(wait),
            _ => None,
        }
    }
}

/// One group, while it is being judged.
struct Rollout<'v> {
    view: &'v View,
    job: &'v SettledProbeJob,
    group: &'v Group,
    /// The oldest first.
    allocations: Vec<&'v Alloc>,
    deployment: Option<&'v Deployment>,
    states: Vec<State>,
    /// The allocations that the rollout has not come to. They get these states unless something holds it up.
    behind: Vec<State>,
}

impl<'v> Rollout<'v> {
    fn new(view: &'v View, job: &'v SettledProbeJob, group: &'v Group) -> Self {
        Self {
            view,
            job,
            group,
            allocations: view.allocations_in(job, group).collect(),
            deployment: view.deployment_of(job),
            states: Vec::new(),
            behind: Vec::new(),
        }
    }

    fn has_status(&self, status: DeploymentStatus) -> bool {
        self.deployment
            .is_some_and(|deployment| deployment.status == status)
    }

    fn is_deploying(&self) -> bool {
        self.has_status(DeploymentStatus::Running) || self.has_status(DeploymentStatus::Paused)
    }

    /// Returns the group's part of the deployment, if that waits for canaries or their promotion.
    fn canaries(&self) -> Option<&'v DeploymentState> {
        let state = self.deployment?.task_groups.get(&self.group.name)?;
        (self.is_deploying() && state.desired_canaries > 0 && !state.promoted).then_some(state)
    }

    fn is_current(&self, alloc: &Alloc) -> bool {
        alloc.job_version == self.job.version
    }

    fn own_wait(&self) -> Option<Wait> {
        self.states.iter().find_map(State::wait).cloned()
    }

    fn finish(mut self, of_canaries: Option<&Wait>) -> Vec<State> {
        let mut strategies = self.job.task_groups.iter().flat_map(|group| &group.update);
        let is_manual = strategies.any(|update| update.canary > 0 && !update.auto_promote);
        let wait = if self.has_status(DeploymentStatus::Paused) {
            Some(Wait::Resumption)
        } else if self.view.has_failed_rightly(self.job) {
            Some(Wait::NewVersion)
        } else if self.canaries().is_none() {
            self.own_wait()
        } else if is_manual && !self.deployment.is_some_and(lacks_healthy_canaries) {
            Some(Wait::Promotion)
        } else {
            of_canaries.cloned()
        };
        // A deployment can also be held up when all allocations have its version.
        if matches!(wait, Some(Wait::Resumption | Wait::Promotion)) && self.behind.is_empty() {
            self.states.extend(wait.clone().map(State::Waits));
        }
        for state in self.behind {
            self.states.push(wait.clone().map_or(state, State::Waits));
        }
        self.states
    }

    fn health(&self, alloc: &Alloc) -> State {
        let about = |why| format!("`{}` on `{}` {why}", alloc.name, alloc.node_name);
        match self.view.health(self.job, alloc) {
            AllocationHealth::Works => State::Works,
            AllocationHealth::Fails(why) => State::Broken(SchedulerRule::Health, about(why)),
            AllocationHealth::Unknown(why) => State::Unknown(about(why)),
        }
    }

    fn has_room(&self) -> bool {
        let (view, job, group) = (self.view, self.job, self.group);
        !has_unmodelled_reason(view, job, group)
            && view
                .nodes
                .iter()
                .any(|node| has_room(view, job, group, node))
    }

    fn waits_for_node(&self) -> State {
        State::Waits(Wait::Node(self.group.name.clone()))
    }

    /// Returns the state of an allocation that the scheduler could place, but has not.
    fn unplaced(&self, rule: SchedulerRule, text: String) -> State {
        if self.view.is_blocked(self.job) && self.view.has_failed_to_place(self.job, self.group) {
            let text = format!("an evaluation is blocked, although a node has room: {text}");
            return State::Broken(SchedulerRule::Blocked, text);
        }
        State::Broken(rule, text)
    }

    fn add_running(&mut self, alloc: &Alloc) {
        let health = self.health(alloc);
        if health != State::Works || self.is_current(alloc) {
            self.states.push(health);
        } else if self.view.is_blocked(self.job) && !self.has_room() {
            self.states.push(self.waits_for_node());
        } else {
            let (name, old, new) = (&alloc.name, alloc.job_version, self.job.version);
            let text = format!("`{name}` runs version {old}, not {new}");
            self.behind
                .push(self.unplaced(SchedulerRule::Version, text));
        }
    }

    /// Returns whether an allocation without contact keeps its place. Nomad replaces none of a running deployment.
    fn keeps_place(&self, alloc: &Alloc) -> bool {
        self.view.is_unknown(alloc)
            && !alloc.is_told_to_stop()
            && (self.group.disconnect["Replace"] == false
                || self.is_deploying() && self.view.is_of_deployment(self.job, alloc))
    }

    fn reconnect(alloc: &Alloc) -> State {
        State::Waits(Wait::Reconnect(alloc.node_name.clone()))
    }

    /// Judges the allocations that are missing beside the `present` ones. `all` are those that can fill the same places.
    fn add_missing(&mut self, noun: &str, wanted: usize, present: &[&Alloc], all: &[&Alloc]) {
        let mut text = format!(
            "the group `{}` has {} of {wanted} {noun}",
            self.group.name,
            present.len()
        );
        let names = BTreeSet::from_iter(present.iter().map(|alloc| &alloc.name));
        if let Some(removed) = self.last_removed(all) {
            let (name, status) = (&removed.name, &removed.client_status);
            text +=
                &format!("; `{name}` was last seen {status}, and the servers no longer list it");
        }
        let mut newest = BTreeMap::from_iter(all.iter().map(|alloc| (&alloc.name, *alloc)));
        newest.retain(|name, alloc| {
            !names.contains(name) && alloc.awaits_replacement() && !self.keeps_place(alloc)
        });
        let mut kept = Vec::from_iter(all.iter().filter(|alloc| self.keeps_place(alloc)));
        kept.retain(|alloc| !names.contains(&alloc.name));
        let mut ended = newest.into_values();
        for _ in present.len()..wanted {
            if let Some(alloc) = kept.pop() {
                self.states.push(Self::reconnect(alloc));
            } else {
                self.add_one_missing(ended.next(), !present.is_empty(), &text);
            }
        }
    }

    /// Returns the newest allocation that is gone from the lists, and has no successor among the `listed` ones.
    fn last_removed(&self, listed: &[&Alloc]) -> Option<&'v Alloc> {
        let removed = self.view.removed_of(self.job).filter(|removed| {
            removed.task_group == self.group.name
                && listed.iter().all(|alloc| alloc.name != removed.name)
        });
        removed.last()
    }

    /// `last` has had its place before.
    fn add_one_missing(&mut self, last: Option<&Alloc>, has_others: bool, text: &str) {
        let mut text = text.to_owned();
        if let Some(last) = last {
            text += &format!(
                "; `{}` on `{}` is {}",
                last.name, last.node_name, last.client_status
            );
        }
        let policy = &self.group.reschedule_policy;
        let has_failed = last.is_some_and(|last| last.client_status == ClientStatus::Failed);
        if has_failed && !policy.unlimited && policy.attempts == 0 {
            text += ", and its `reschedule` block allows no attempt";
            return self.states.push(State::Broken(SchedulerRule::Count, text));
        }
        // Nomad does not always keep a blocked evaluation. Whether it tries again shows once there is room.
        let may_have_given_up = has_failed && !policy.unlimited && !self.view.is_blocked(self.job);
        if !self.has_room() && !may_have_given_up {
            return self.states.push(self.waits_for_node());
        }
        // A higher count takes effect after the promotion, but what has run before must be replaced at once.
        let is_added = last.is_none() && has_others && self.canaries().is_some();
        let is_paused = self.has_status(DeploymentStatus::Paused) && last.is_none();
        let state = self.unplaced(SchedulerRule::Count, text);
        if is_paused {
            self.states.push(State::Waits(Wait::Resumption));
        } else if is_added {
            self.behind.push(state);
        } else {
            self.states.push(state);
        }
    }

    fn running(&self, all: &[&'v Alloc]) -> Vec<&'v Alloc> {
        Vec::from_iter(all.iter().copied().filter(|alloc| self.view.runs(alloc)))
    }

    fn judge_service(&mut self) {
        let (canaries, others): (Vec<&Alloc>, Vec<&Alloc>) =
            self.allocations.iter().partition(|alloc| {
                self.canaries().is_some() && alloc.is_canary() && self.is_current(alloc)
            });
        if let (Some(state), Some(deployment)) = (self.canaries(), self.deployment) {
            let running = self.running(&canaries);
            for canary in &running {
                self.states.push(match self.health(canary) {
                    State::Works if !canary.is_healthy() => {
                        State::Broken(SchedulerRule::Deployment, in_words(deployment))
                    }
                    state => state,
                });
            }
            // No promotion excuses a missing canary.
            let behind = self.behind.len();
            self.add_missing(
                "canaries",
                state.desired_canaries as usize,
                &running,
                &canaries,
            );
            self.states.extend(self.behind.drain(behind..));
        }
        let running = self.running(&others);
        for alloc in &running {
            self.add_running(alloc);
        }
        self.add_missing("allocations", self.group.count, &running, &others);
        if running.len() > self.group.count {
            let (name, actual, count) = (&self.group.name, running.len(), self.group.count);
            let text =
                format!("the group `{name}` has {actual} allocations, and a count of {count}");
            self.behind.push(State::Broken(SchedulerRule::Count, text));
        }
    }

    /// Every version runs again, and a lower count leaves what is complete.
    fn judge_batch(&mut self) {
        let all = self.allocations.clone();
        let mut present = BTreeMap::new();
        for alloc in &all {
            if self.view.runs(alloc) {
                self.add_running(alloc);
            } else if !self.is_current(alloc) || self.health(alloc) != State::Works {
                continue;
            }
            present.insert(&alloc.name, *alloc);
        }
        let present = Vec::from_iter(present.into_values());
        self.add_missing(
            "allocations that run or are listed as finished",
            self.group.count,
            &present,
            &all,
        );
    }

    fn judge_system(&mut self) {
        for alloc in self.allocations.clone() {
            if self.view.runs(alloc) {
                self.states.push(self.health(alloc));
            } else if self.view.is_unknown(alloc)
                && (self.is_deploying() || self.keeps_place(alloc))
            {
                self.states.push(Self::reconnect(alloc));
            }
        }
        for node in self.view.uncovered(self.job, self.group) {
            let mut on_node = self
                .allocations
                .iter()
                .filter(|alloc| alloc.node_id == node.info.id);
            let last = on_node.next_back();
            let (version, name, client) = (self.job.version, &self.group.name, &node.info.name);
            let text =
                format!("version {version} of the group `{name}` does not run on `{client}`");
            let runs_old_version = last.is_some_and(|last| self.view.runs(last));
            match self.view.fit(self.job, self.group, node) {
                Fit::Filtered => {}
                // The room that is lacking may be that of the old version.
                Fit::Exhausted if !runs_old_version || self.view.is_blocked(self.job) => {
                    self.states.push(self.waits_for_node());
                }
                _ if last.is_some_and(|last| {
                    last.client_status == ClientStatus::Failed && self.is_current(last)
                }) =>
                {
                    self.states.push(State::Broken(
                        SchedulerRule::Count,
                        format!("{text}, where it has failed"),
                    ));
                }
                _ if runs_old_version
                    || !self.has_status(DeploymentStatus::Successful)
                        && self.deployment.is_some() =>
                {
                    self.behind.push(self.unplaced(SchedulerRule::Count, text));
                }
                _ => self.states.push(self.unplaced(SchedulerRule::Count, text)),
            }
        }
        if self.states.is_empty() && self.behind.is_empty() && self.group.count > 0 {
            self.states.push(self.waits_for_node());
        }
    }

    /// It runs on the nodes that were there at its launch.
    fn judge_sysbatch(&mut self) {
        let current = self
            .allocations
            .iter()
            .filter(|alloc| self.is_current(alloc));
        let newest = BTreeMap::from_iter(current.map(|alloc| (&alloc.node_id, *alloc)));
        for alloc in newest.into_values() {
            self.states.push(if self.view.is_unknown(alloc) {
                Self::reconnect(alloc)
            } else {
                self.health(alloc)
            });
        }
        let lacks_room =
            self.view.is_blocked(self.job) && self.view.has_failed_to_place(self.job, self.group);
        if lacks_room || self.states.is_empty() && self.group.count > 0 {
            self.states.push(self.waits_for_node());
        }
    }
}
