//! Keeps a run's faults within what its plan has shown.

use std::collections::BTreeSet;

use rehearse_job::JobName;
use rehearse_nomad::client::types::JobStatus;
use rehearse_nomad::directory::MaybeStale;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;

use super::{ExistingJobs, HEALTHY_WITHIN, INTERVAL, LiveRunGuard, RESPONSE_WITHIN, listed};
use crate::fault::Fault;
use crate::probe::Condition;
use crate::probe::look::answer;
use crate::step::{Step, StepContext, StepError};
use crate::workload::WRITER_JOB_PREFIX;

/// What the plan of a dry run allows a run to do on a live cluster.
#[derive(Clone, Default)]
pub struct DryRunLimits {
    /// The region of Nomad. It must keep its [`super::FaultMark`].
    pub region: String,
    /// The agents whose allocations no fault may stop.
    pub spared: BTreeSet<AgentName>,
    /// The other jobs that may lose allocations. They may move, so their nodes are no part of this.
    pub announced: BTreeSet<JobName>,
    /// See [`super::ClusterHealth::old_nodes`].
    pub old_nodes: BTreeSet<String>,
    /// Identifies the scenario's steps and jobs.
    pub digest: String,
}

/// What a dry run has shown of a scenario.
#[derive(serde::Serialize, serde::Deserialize)]
pub struct DryRunPlan {
    is_skipped: bool,
    pub spared: BTreeSet<AgentName>,
    announced: BTreeSet<JobName>,
    /// `None` if the stored plan has none.
    pub digest: Option<String>,
}

impl DryRunPlan {
    pub fn new(limits: &DryRunLimits, is_skipped: bool) -> Self {
        Self {
            is_skipped,
            // A skipped scenario is planned afresh, so that its reason is a current one.
            spared: if is_skipped {
                BTreeSet::new()
            } else {
                limits.spared.clone()
            },
            announced: limits.announced.clone(),
            digest: Some(limits.digest.clone()),
        }
    }

    /// Returns why a scenario with these limits must be skipped, if it would do more than was shown.
    pub fn exceeded_by(&self, limits: &DryRunLimits) -> Option<String> {
        let new = &limits.announced - &self.announced;
        let why = if self.is_skipped {
            "the dry run skipped it".to_owned()
        } else if self
            .digest
            .as_ref()
            .is_some_and(|digest| *digest != limits.digest)
        {
            "its steps or jobs have changed since the dry run".to_owned()
        } else if !new.is_empty() {
            format!("the dry run did not show that it may stop {}", listed(new))
        } else {
            return None;
        };
        Some(format!(
            "{why}. To include it, repeat the dry run: the same command without `--yes`"
        ))
    }
}

impl LiveRunGuard {
    /// Fails unless a fault that is no step of a scenario may hit this agent now.
    pub async fn check_single_fault(
        &self,
        target: &dyn Target,
        fault: Fault,
        agent: &AgentName,
    ) -> Result<(), StepError> {
        let context = StepContext::without_run(target);
        self.check_fault(&context, fault, std::slice::from_ref(agent))
            .await
    }

    /// Fails unless a fault may hit these agents now.
    pub(crate) async fn check_fault(
        &self,
        context: &StepContext<'_>,
        fault: Fault,
        agents: &[AgentName],
    ) -> Result<(), StepError> {
        let hits_server = context
            .agents
            .servers()
            .any(|server| agents.contains(&server.info.name));
        let risks_quorum = hits_server && !fault.is_of_node();
        self.check_health(context, risks_quorum).await?;
        self.check_mark(context).await?;

        let mut hit = BTreeSet::from_iter(agents.iter().cloned());
        hit.retain(|agent| fault != Fault::Ineligible && context.target.runs_tasks(agent));
        let others = self.count_others(context, !hit.is_empty()).await?;
        let mut unannounced = Vec::new();
        for (name, job) in &others.jobs {
            if !self.limits.announced.contains(name) && !job.nodes().is_disjoint(&hit) {
                unannounced.push(name);
            }
        }
        if !unannounced.is_empty() {
            return Err(refusal(&format!(
                "the plan did not show that it would stop these jobs on {}: {}",
                listed(&hit),
                listed(unannounced)
            )));
        }
        if !hit.is_disjoint(&self.limits.spared) {
            let spared = listed(hit.intersection(&self.limits.spared));
            return Err(refusal(&format!(
                "the plan spares the other jobs on {spared}"
            )));
        }
        Ok(())
    }

    /// Returns the other jobs as they are now, and follows the new ones from here on. It waits for a leader only if the
    /// answer `decides` something, and no fault of ours may have cost one.
    async fn count_others(
        &self,
        context: &StepContext<'_>,
        decides: bool,
    ) -> Result<ExistingJobs, StepError> {
        let agents = &context.untouched();
        // Without a server, no job can have been placed.
        if agents.servers().next().is_none() {
            return Ok(self.state().counted.clone());
        }
        let needs_leader = decides && agents.servers().count() == context.agents.servers().count();
        let counted = poll::eventually(HEALTHY_WITHIN, INTERVAL / 4, "a count", || async move {
            let count = |api| async move { ExistingJobs::of_jobs(&api, true).await };
            match answer!(agents.read_or_stale(RESPONSE_WITHIN, count).await) {
                MaybeStale::Stale(_) if needs_leader => {
                    PollOutcome::NotYet("there is no leader".to_owned())
                }
                existing_jobs => PollOutcome::Done(existing_jobs.into_value()),
            }
        });
        let mut existing_jobs = counted.await.map_err(|error| {
            refusal(&format!(
                "the other jobs could not be counted: {}",
                error.last_seen()
            ))
        })?;
        let is_own = self.own_jobs();
        existing_jobs
            .jobs
            .retain(|name, counted| counted.job.status != JobStatus::Dead && !is_own(name));
        let mut state = self.state();
        state.others.add_new(&existing_jobs);
        state.counted = existing_jobs.clone();
        Ok(existing_jobs)
    }

    /// Returns a test for the run's jobs, and those that they have launched.
    fn own_jobs(&self) -> impl Fn(&JobName) -> bool + use<> {
        let (changes, written) = (self.lease.changes(), self.state().written.clone());
        let writer = format!("{WRITER_JOB_PREFIX}{}", changes.run);
        move |name: &JobName| {
            let parent = name.id.rsplit_once('/').map(|(parent, _)| parent);
            let mut ids = parent.into_iter().chain([name.id.as_str()]);
            name.id.starts_with(&writer)
                || name.namespace == changes.namespace
                    && ids.any(|id| changes.jobs.contains_key(id) || written.contains(id))
        }
    }

    /// Returns why a failed step says nothing about the cluster: a drain has waited only for other people's jobs.
    pub(crate) async fn excuse(&self, context: &StepContext<'_>, step: &Step) -> Option<String> {
        if !matches!(step.awaited(), Some(Condition::Drained(_))) {
            return None;
        }
        let mut drained = BTreeSet::new();
        for active in context.ledger.active() {
            if active.fault == Fault::Drain {
                drained.insert(active.agent);
            }
        }
        let agents = context.untouched();
        let existing_jobs =
            agents.ask(|api| async move { ExistingJobs::of_jobs(&api, false).await });
        let mut left = existing_jobs.await.ok()?.jobs;
        left.retain(|_, job| !job.is_system() && !job.nodes().is_disjoint(&drained));
        if left.is_empty() || left.keys().any(self.own_jobs()) {
            return None;
        }
        Some(format!(
            "the drain still waits for other people's jobs: {}",
            listed(left.keys())
        ))
    }
}

pub(super) fn refusal(reason: &str) -> StepError {
    StepError::Inconclusive {
        why: format!("the fault was not injected, because {reason}"),
    }
}
