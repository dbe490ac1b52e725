//! Guards the state in which a run has found a live cluster. It checks the cluster's mark and health before each
//! fault, also one of `lever`. It ends the run if other people's jobs suffer, lets it undo only what is still its own, and
//! compares the end with the beginning.
//!
//! On the machines, `permit.sh` of `rehearse_live` lets faults expire.

mod changes;
mod existing_jobs;
mod health;
mod jobs;
mod lease;
mod limits;
mod mark;
mod nodes;
mod others;
mod servers;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use rehearse_nomad::client::types::Eligibility;
use rehearse_nomad::directory::{AgentDirectory, MaybeStale};
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use tokio::task::JoinSet;

pub(crate) use self::changes::versions;
pub use self::changes::{ChangesToUndo, marked_nodes};
pub use self::existing_jobs::{CountedJob, ExistingJobs, listed};
pub use self::health::ClusterHealth;
pub(crate) use self::jobs::JobOwnership;
pub use self::lease::{LEASE, Lease, LeaseError, LeasePurpose};
use self::limits::refusal;
pub use self::limits::{DryRunLimits, DryRunPlan};
pub use self::mark::{FaultMark, Unmarked};
use self::others::Others;
use self::servers::ServerProof;
use crate::probe::look::answer;
use crate::step::{Start, Step, StepContext, StepError};
use crate::workload::Workload;

const RESPONSE_WITHIN: Duration = Duration::from_secs(10);
const INTERVAL: Duration = Duration::from_secs(1);
/// After an election, autopilot needs 10 s to call all servers healthy.
const HEALTHY_WITHIN: Duration = Duration::from_secs(20);
/// How long the cluster may take to be as before. Other jobs may have to pull their images first.
const RESTORED_WITHIN: Duration = Duration::from_secs(180);

#[derive(Default)]
struct State {
    others: Others,
    /// The other jobs before the last fault.
    counted: ExistingJobs,
    /// The IDs of the jobs that steps have changed, e.g. with `call`.
    written: BTreeSet<String>,
    /// What other jobs have lost beyond the announced.
    harm: Option<String>,
    /// A sentence for each thing of the run that somebody else has changed.
    foreign: BTreeSet<String>,
    /// The agents whose nodes were still ineligible when their faults were over.
    reopened: BTreeSet<AgentName>,
    watch: JoinSet<()>,
}

/// Guards one run on a live cluster: holds its lease, its limits, and the jobs that existed before it.
pub struct LiveRunGuard {
    pub(crate) lease: Arc<Lease>,
    pub(crate) limits: DryRunLimits,
    before: ExistingJobs,
    state: Mutex<State>,
}

impl LiveRunGuard {
    /// `before` has only the jobs of others.
    pub fn new(lease: Arc<Lease>, before: ExistingJobs, limits: DryRunLimits) -> Arc<Self> {
        let state = Mutex::new(State {
            others: Others::of(&before),
            counted: before.clone(),
            ..State::default()
        });
        Arc::new(Self {
            lease,
            limits,
            before,
            state,
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// Returns a sentence for each thing that was not undone, because somebody else has changed it.
    pub fn left_to_others(&self) -> Vec<String> {
        self.state().foreign.iter().cloned().collect()
    }

    /// Watches the other jobs until [`LiveRunGuard::wait_until_restored`].
    pub(crate) fn watch(self: &Arc<Self>, context: &StepContext<'_>) {
        let (guard, agents) = (Arc::downgrade(self), context.everywhere());
        let (active_faults, recorder) = (context.ledger.clone(), context.recorder.clone());
        self.state().watch.spawn(async move {
            while let Some(guard) = guard.upgrade() {
                let (began, faulty) = (Instant::now(), active_faults.touched());
                let servers = agents.without(&faulty);
                let existing_jobs =
                    servers.ask(|api| async move { ExistingJobs::of_jobs(&api, false).await });
                match existing_jobs.await {
                    Ok(existing_jobs) => guard.take_in(
                        &existing_jobs,
                        &active_faults.ever_touched(),
                        recorder.elapsed(),
                    ),
                    Err(_) => guard.miss(
                        &agents,
                        &(&faulty | &active_faults.touched()),
                        recorder.elapsed(),
                    ),
                }
                drop(guard);
                // A large cluster is asked less often.
                poll::rest((4 * began.elapsed()).clamp(INTERVAL, 3 * INTERVAL)).await;
            }
        });
    }

    fn take_in(&self, existing_jobs: &ExistingJobs, hit: &BTreeSet<AgentName>, at: Duration) {
        let mut state = self.state();
        let harm = state.others.update(existing_jobs, hit, at);
        state.harm = state.harm.take().or(harm);
    }

    /// Takes in that no server has answered while these agents had faults.
    fn miss(&self, agents: &AgentDirectory, faulty: &BTreeSet<AgentName>, at: Duration) {
        let is_explained = agents
            .servers()
            .any(|server| faulty.contains(&server.info.name));
        let mut state = self.state();
        let harm = state.others.miss(is_explained, at);
        if !faulty.is_empty() {
            state.harm = state.harm.take().or(harm);
        }
    }

    /// Returns why the run must end at once.
    pub(crate) fn alarm(&self) -> Option<String> {
        if self.lease.is_lost() {
            return Some(
                "the run was stopped, because somebody has removed its lease or taken it over"
                    .to_owned(),
            );
        }
        self.state().harm.clone()
    }

    pub(crate) async fn before_step(
        &self,
        context: &StepContext<'_>,
        step: &Step,
    ) -> Result<(), StepError> {
        match step {
            Step::Start(Start {
                workload: Workload::Writer { .. },
            }) => self.lease.record(|changes| changes.has_writer = true).await,
            Step::TransferLeadership(_) => self.check_health(context, false).await?,
            _ => {}
        }
        for id in self.written_by(step) {
            self.require_own_job(&context.untouched(), &id, true)
                .await?;
            self.state().written.insert(id);
        }
        Ok(())
    }

    pub(crate) async fn after_step(&self, context: &StepContext<'_>, step: &Step) {
        for id in self.written_by(step) {
            self.after_write(&context.untouched(), &id).await;
        }
        if step.inner().is_empty() {
            // Without a leader, this has to wait for a later step.
            let (agents, touched) = (context.untouched(), context.ledger.touched());
            drop(tokio::time::timeout(3 * INTERVAL, self.reopen_nodes(&agents, &touched)).await);
        }
    }

    /// The owner may have removed the mark since the run began.
    async fn check_mark(&self, context: &StepContext<'_>) -> Result<(), StepError> {
        let agents = &context.untouched();
        // Without a majority, nobody can have removed it since the last fault.
        if 2 * agents.servers().count() <= context.agents.servers().count() {
            return Ok(());
        }

        let mark = &FaultMark::of_region(&self.limits.region);
        let marked = poll::eventually(HEALTHY_WITHIN, INTERVAL / 4, "the mark", || async move {
            let read = |api| async move { mark.missing(&api).await };
            match answer!(agents.read_or_stale(RESPONSE_WITHIN, read).await) {
                MaybeStale::Consistent(Some(unmarked)) => PollOutcome::Never(unmarked.why),
                // A server that has just started may not have it yet.
                MaybeStale::Stale(Some(unmarked)) => PollOutcome::NotYet(unmarked.why),
                _ => PollOutcome::Done(()),
            }
        });
        marked.await.map_err(|error| {
            refusal(&format!(
                "the cluster's mark was not found: {}",
                error.last_seen()
            ))
        })
    }

    async fn check_health(
        &self,
        context: &StepContext<'_>,
        risks_quorum: bool,
    ) -> Result<(), StepError> {
        let healthy = poll::eventually(HEALTHY_WITHIN, INTERVAL / 4, "health", || {
            self.look_at_health(context, risks_quorum)
        })
        .await;
        if let Some(why) = self.alarm() {
            return Err(StepError::Inconclusive { why });
        }
        healthy.map_err(|error| {
            refusal(&format!(
                "the cluster is not healthy: {}",
                error.last_seen()
            ))
        })
    }

    /// Checks everything that the run's own faults do not explain.
    async fn look_at_health(
        &self,
        context: &StepContext<'_>,
        risks_quorum: bool,
    ) -> PollOutcome<()> {
        let hit = context.ledger.ever_touched();
        let agents = context.agents.without(&context.ledger.touched());
        let proof = if !risks_quorum {
            ServerProof::Response
        } else if agents.servers().count() < context.agents.servers().count() {
            ServerProof::OwnResponse
        } else {
            ServerProof::SameLeader
        };
        if let Err(missing) = proof.ask(&agents).await {
            return PollOutcome::NotYet(missing);
        }
        if agents.servers().next().is_none() {
            return PollOutcome::Done(());
        }
        let nodes = agents.read_or_stale(RESPONSE_WITHIN, |api| async move { api.nodes().await });
        let mut excused = self.limits.old_nodes.clone();
        for node in answer!(nodes.await).into_value() {
            let state = existing_jobs::node_state(&node);
            let agent = AgentName(node.name);
            if node.scheduling_eligibility != Eligibility::Eligible
                && !self.lease.changes().nodes.contains_key(&agent)
            {
                return PollOutcome::NotYet(format!("the node of `{agent}` is {state}"));
            }
            if hit.contains(&agent) {
                excused.insert(node.id);
            }
        }
        let has_hit_server = context
            .agents
            .servers()
            .any(|server| hit.contains(&server.info.name));
        let health = agents.ask(|api| async move {
            if has_hit_server {
                ClusterHealth::of_nodes(&api).await
            } else {
                ClusterHealth::read(&api).await
            }
        });
        let problems = answer!(health.await).problems(&excused);
        if !problems.is_empty() {
            return PollOutcome::NotYet(listed(problems));
        }
        // This computer may have been asleep for longer than a lease lasts.
        if !has_hit_server && let Err(error) = self.lease.renew().await {
            return PollOutcome::NotYet(error.to_string());
        }
        PollOutcome::Done(())
    }

    /// Waits until the servers, the nodes and the other jobs are as before. Returns what still differs.
    pub(crate) async fn wait_until_restored(&self, context: &StepContext<'_>) -> Option<String> {
        self.state().watch.abort_all();
        let agents = context.untouched();
        let restored = poll::eventually(RESTORED_WITHIN, INTERVAL, "restored", || async {
            match self.compare(context, &agents).await {
                // Waiting does not end a fault that could not be healed, or a colleague's drain.
                PollOutcome::NotYet(seen) | PollOutcome::Silent(seen)
                    if !context.ledger.active().is_empty() || !self.left_to_others().is_empty() =>
                {
                    PollOutcome::Never(seen)
                }
                look => look,
            }
        });
        restored
            .await
            .err()
            .map(|error| error.last_seen().to_owned())
    }

    async fn compare(&self, context: &StepContext<'_>, agents: &AgentDirectory) -> PollOutcome<()> {
        answer!(self.reopen_nodes(agents, &context.ledger.touched()).await);
        let now = agents.ask(|api| async move { ExistingJobs::whole(&api).await });
        let now = answer!(now.await);
        let (mut differences, hit) = (Vec::new(), context.ledger.ever_touched());
        if now.voters < self.before.voters {
            differences.push(format!(
                "{} of {} servers vote",
                now.voters, self.before.voters
            ));
        }
        for (agent, before) in &self.before.nodes {
            let state = now.nodes.get(agent).map_or("gone", String::as_str);
            if state != before {
                differences.push(format!("the node of `{agent}` is {state}"));
            }
        }
        self.take_in(&now, &hit, context.recorder.elapsed());
        differences.extend(self.state().others.differences());
        match (differences.is_empty(), hit.is_empty()) {
            (true, _) => PollOutcome::Done(()),
            // There is nothing to recover from.
            (_, true) => PollOutcome::Never(listed(differences)),
            _ => PollOutcome::NotYet(listed(differences)),
        }
    }

    /// Says what has happened to the other jobs.
    pub(crate) fn other_jobs(&self) -> Vec<RunFinding> {
        self.state().others.findings()
    }

    /// Lists the nodes that the run has made eligible again.
    pub(crate) fn reopened_nodes(&self) -> String {
        listed(&self.state().reopened)
    }
}

#[cfg(test)]
mod tests;
