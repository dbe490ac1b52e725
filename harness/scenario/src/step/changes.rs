//! Records when the run has last changed each job. `ActiveFaults` does the same for agents.

use std::collections::BTreeMap;
use std::time::Instant;

use futures::FutureExt as _;
use rehearse_job::JobName;
use serde_json::Value;

use super::{Step, StepContext, When};
use crate::probe::evidence::EvidenceSubject;
use crate::probe::{Condition, settled};

/// The keys of a job that never ask for new tasks in place of running ones.
const OF_PLACEMENT: [&str; 3] = ["Affinities", "Spreads", "Count"];

#[derive(Default)]
pub(super) struct Changes {
    of_jobs: BTreeMap<JobName, Instant>,
    /// The last registration of each job, with the job as it was sent.
    registrations: BTreeMap<JobName, (Value, Option<Update>)>,
    /// Whether the scenario has expected that there is no leader, and not since then that there is one.
    pub(super) has_expected_no_leader: bool,
}

/// A registration of a job that the run had registered before.
#[derive(Clone, Copy)]
pub(crate) struct Update {
    /// Its index in Raft's log.
    pub(crate) index: u64,
    /// Whether the job differs in more than where, and how often, it runs.
    pub(crate) asks_for_new_tasks: bool,
    at: Instant,
}

impl Step {
    pub(crate) fn collects_garbage(&self) -> bool {
        matches!(self, Self::Call(call) if call.segments() == ["system", "gc"])
    }
}

impl StepContext<'_> {
    /// Returns when a step has last changed something.
    pub(crate) fn last_change_of(&self, about: &EvidenceSubject) -> Option<Instant> {
        match about {
            EvidenceSubject::Agent(agent) => self.ledger.disturbed_at(agent),
            EvidenceSubject::Node(client) => {
                let servers = self.agents.servers().map(|server| &server.info.name);
                let times = servers
                    .chain([client])
                    .filter_map(|name| self.ledger.disturbed_at(name));
                times.max()
            }
            EvidenceSubject::Past(agent) => self.ledger.change_began_at(agent),
            EvidenceSubject::Job(job) => self
                .lock()
                .changes
                .of_jobs
                .get(&self.job_name(job))
                .copied(),
        }
    }

    /// Records what a step is about to change. One that submits a job does that itself, once it knows the namespace.
    pub(super) async fn record_changes_of(&self, step: &Step) {
        if step.collects_garbage() {
            settled::remember_allocations(self).boxed().await;
        }

        if step.changes_jobs() {
            for job in step.jobs() {
                self.record_change_of(&job).await;
            }
        }
    }

    pub(super) async fn record_change_of(&self, job: &str) {
        let name = self.job_name(job);
        self.lock().changes.of_jobs.insert(name, Instant::now());
        self.mark_output(job).boxed().await;
    }

    /// Records what a step that has passed says about the leader.
    pub(super) fn record_expectation(&self, passed: &Step) {
        let Step::Expect(expect) = passed else { return };
        let is_denied = expect.when == When::Never;
        self.lock().changes.has_expected_no_leader = match expect.that {
            Condition::Leader => is_denied,
            Condition::NoLeader if !is_denied => true,
            Condition::Voters(_) if !is_denied => false,
            _ => return,
        };
    }

    /// Records that the servers have accepted a job at this index.
    pub(super) fn record_registration(&self, id: &str, job: &Value, index: u64) {
        let mut tasks = job.clone();
        remove_placement(&mut tasks);
        let registrations = &mut self.lock().changes.registrations;
        let update = registrations
            .get(&self.job_name(id))
            .map(|(before, _)| Update {
                index,
                asks_for_new_tasks: *before != tasks,
                at: Instant::now(),
            });
        registrations.insert(self.job_name(id), (tasks, update));
    }

    pub(super) fn has_several_groups(&self, job: &JobName) -> bool {
        let registrations = &self.lock().changes.registrations;
        registrations
            .get(job)
            .is_some_and(|(sent, _)| sent["TaskGroups"][1].is_object())
    }

    /// Returns the update of a job, unless a step has changed that job or an agent since.
    pub(crate) fn update_as_last_change(&self, job: &str) -> Option<Update> {
        let update = self
            .lock()
            .changes
            .registrations
            .get(&self.job_name(job))?
            .1?;
        let of_job = self.last_change_of(&EvidenceSubject::Job(job.to_owned()));
        (of_job.max(self.ledger.last_change_of_agents()) < Some(update.at)).then_some(update)
    }
}

fn remove_placement(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|key, _| !OF_PLACEMENT.contains(&key.as_str()));
            fields.values_mut().for_each(remove_placement);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_placement),
        _ => {}
    }
}
