//! `rehearse run app`: starts the jobs once, and then tries each fault on each service.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::json;

use super::ScenarioRun;
use crate::directory::Directory;
use crate::finding::Finding;
use crate::jobs::Watched;
use crate::nomad::types::AllocStub;
use crate::own_job::{Application, JobsAtStart};
use crate::poll::{self, Look};
use crate::report::{Report, Verdict};
use crate::scenario::{APP_SCENARIOS, JOB_START, Scenario};
use crate::step::Step;
use crate::target::Target;

const MOVES_WITHIN: Duration = Duration::from_secs(120);
const INTERVAL: Duration = Duration::from_millis(200);

/// What a run is for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Part {
    /// It is not one of `app`.
    #[default]
    Alone,
    Start,
    /// The rollout of this job.
    Rollout(String),
    /// A fault on a node of this job.
    NodeFault(String),
    Failover,
}

impl Part {
    pub(crate) fn aim(&self) -> Option<&str> {
        match self {
            Self::Rollout(job) | Self::NodeFault(job) => Some(job),
            Self::Alone | Self::Start | Self::Failover => None,
        }
    }

    /// Aims the run at its job. The jobs in `rolled_out` have their next version already.
    pub(crate) fn apply(
        &self,
        application: &mut Application,
        rolled_out: &BTreeSet<String>,
        target: &dyn Target,
    ) {
        if matches!(self, Self::Alone | Self::Start) {
            return;
        }
        let clients = target
            .agents()
            .iter()
            .filter(|agent| target.runs_tasks(&agent.name))
            .count();
        application.aim = self.aim().map(str::to_owned);
        for job in &mut application.jobs {
            if *self != Self::Rollout(job.id.clone()) {
                job.end_rollout(rolled_out.contains(&job.id), clients);
            }
        }
    }
}

/// Repeats the scenarios of `app` for each service. Other scenarios follow.
pub fn for_each_service(mut runs: Vec<ScenarioRun>, watched: &Watched) -> Vec<ScenarioRun> {
    let (services, [_, rollout, .., failover]) = (watched.services(), APP_SCENARIOS);
    runs.sort_by_key(|run| (run.seed, app_position(run).unwrap_or(usize::MAX)));
    let mut planned = Vec::new();
    for run in runs {
        let parts = match run.argument.as_str() {
            _ if app_position(&run).is_none() => vec![Part::Alone],
            JOB_START => vec![Part::Start],
            _ if services.is_empty() => Vec::new(),
            name if name == failover => vec![Part::Failover],
            name if name == rollout => watched.rollouts().into_iter().map(Part::Rollout).collect(),
            _ => services.iter().cloned().map(Part::NodeFault).collect(),
        };
        planned.extend(parts.into_iter().map(|part| ScenarioRun {
            part,
            ..run.clone()
        }));
    }
    planned
}

fn app_position(run: &ScenarioRun) -> Option<usize> {
    APP_SCENARIOS.iter().position(|name| *name == run.argument)
}

/// The jobs that earlier runs have left running on a worker's cluster.
#[derive(Clone)]
pub(super) struct RunningJobs {
    pub(super) application: Application,
    pub(super) findings: Vec<Finding>,
    pub(super) rolled_out: BTreeSet<String>,
    /// The jobs and groups that were on several nodes at the start.
    spread: BTreeSet<(String, String)>,
}

impl RunningJobs {
    pub(super) fn new((application, findings): (Application, Vec<Finding>)) -> Self {
        Self {
            application,
            findings,
            rolled_out: BTreeSet::new(),
            spread: BTreeSet::new(),
        }
    }

    /// Makes the jobs ready for the next run. Returns `None` if that needs a new cluster.
    pub(super) async fn after(
        mut self,
        part: &Part,
        scenario: &Scenario,
        report: &Report,
        target: &dyn Target,
    ) -> Option<Self> {
        let last_step = scenario.steps.get(report.steps.last()?.number - 1)?;
        let has_recovered = report.verdict == Verdict::Passed
            || matches!(last_step, Step::StopAll | Step::Measure { .. });
        let has_bad_version = report.verdict != Verdict::Passed
            && self
                .application
                .jobs
                .iter()
                .any(|job| job.has_next() && *part == Part::Rollout(job.id.clone()));
        if !has_recovered || has_bad_version || !report.cluster_fit || *part == Part::Failover {
            return None;
        }
        if let Part::Rollout(job) = part {
            self.rolled_out.insert(job.clone());
        }
        // A run that has started the jobs itself has not seen them before its fault.
        let is_known = self.application.at_start == JobsAtStart::Running || *part == Part::Start;
        self.application.at_start = JobsAtStart::Running;
        let agents = Directory::of(target);
        for job in self.application.jobs.iter().filter(|job| job.is_service()) {
            for (group, running) in running_by_group(&agents, &job.id).await? {
                let key = (job.id.clone(), group);
                if running
                    .iter()
                    .any(|alloc| alloc.node_id != running[0].node_id)
                    || !is_known
                {
                    self.spread.insert(key.clone());
                }
                if self.spread.contains(&key)
                    && running.len() > 1
                    && running
                        .iter()
                        .all(|alloc| alloc.node_id == running[0].node_id)
                {
                    move_one(&agents, &running).await?;
                }
            }
        }
        Some(self)
    }
}

async fn running_by_group(
    agents: &Directory,
    job: &str,
) -> Option<BTreeMap<String, Vec<AllocStub>>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for alloc in agents
        .job_allocations(job)
        .await
        .ok()?
        .into_iter()
        .filter(AllocStub::is_running)
    {
        groups
            .entry(alloc.task_group.clone())
            .or_default()
            .push(alloc);
    }
    Some(groups)
}

/// Nomad moves nothing back to a node that has returned. So the next fault would hit all instances, and blame the job.
async fn move_one(agents: &Directory, running: &[AllocStub]) -> Option<()> {
    let AllocStub {
        id,
        job_id,
        task_group,
        ..
    } = running.last()?;
    let path = &format!("allocation/{id}/stop");
    agents
        .ask(|api| async move { api.post_value(path, &json!({})).await })
        .await
        .ok()?;
    poll::eventually(
        MOVES_WITHIN,
        INTERVAL,
        "the move of an instance",
        || async {
            let mut all = agents.job_allocations(job_id).await.unwrap_or_default();
            all.retain(|alloc| alloc.task_group == *task_group && alloc.client_status == "running");
            if all.len() == running.len() && all.iter().all(|alloc| alloc.id != *id) {
                Look::Done(())
            } else {
                Look::NotYet(String::new())
            }
        },
    )
    .await
    .ok()
}
