//! `rehearse run app`: keeps the jobs running from one run to the next.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rehearse_diagnosis::JobsAtStart;
use rehearse_job_test::{RunPurpose, ScenarioJobs};
use rehearse_nomad::client::types::{AllocStub, ClientStatus};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::target::Target;
use rehearse_scenario::probe::own_services::require_open_ports;
use rehearse_scenario::report::{Report, Verdict};
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::Step;
use serde_json::json;

const MOVES_WITHIN: Duration = Duration::from_secs(120);
const INTERVAL: Duration = Duration::from_millis(200);

/// Chooses the client for a fault on the first of `aims`. Adds those of the `waiting` jobs that run there, too.
/// Returns whether the job has instances that could take over, if it runs already.
pub(crate) async fn choose_node(
    scenario_jobs: &mut ScenarioJobs,
    aims: &mut Vec<String>,
    waiting: &[String],
    target: &dyn Target,
) -> Option<bool> {
    if scenario_jobs.at_start == JobsAtStart::Absent {
        return None;
    }
    // The jobs on each client that should survive its loss, and those that have an only instance there.
    let mut nodes = BTreeMap::<_, (BTreeSet<String>, Vec<String>)>::new();
    for job in scenario_jobs.jobs.iter().filter(|job| job.is_service()) {
        for (group, running) in running_by_group(&AgentDirectory::of(target), &job.id).await? {
            // A system job may have only one client.
            let is_single = running.len() == 1;
            for alloc in running {
                let (survivors, singles) = nodes.entry(alloc.node_name).or_default();
                if is_single {
                    singles.push(job.id.clone());
                }
                let is_due = aims.contains(&job.id) || waiting.contains(&job.id);
                if is_due && (!is_single || job.has_canary(&group)) {
                    survivors.insert(job.id.clone());
                }
            }
        }
    }
    let first = scenario_jobs
        .jobs
        .iter()
        .find(|job| aims.contains(&job.id))?;
    nodes.retain(|_, (survivors, _)| survivors.contains(&first.id));
    if nodes.is_empty() {
        return Some(!first.is_system());
    }
    let (node, (survivors, singles)) =
        nodes.into_iter().min_by_key(|(_, (survivors, singles))| {
            let is_needed = |id: &String| scenario_jobs.has_tests() || first.needs.contains(id);
            (
                singles.iter().any(is_needed),
                std::cmp::Reverse(survivors.len()),
                singles.len(),
            )
        })?;
    *aims = Vec::from_iter(survivors);
    (scenario_jobs.node, scenario_jobs.singles_on_node) = (Some(node), singles);
    Some(true)
}

/// Notes the system jobs that have only one client here, which therefore pause when they are updated.
pub(crate) async fn note_lone_instances(scenario_jobs: &mut ScenarioJobs, target: &dyn Target) {
    for job in scenario_jobs.jobs.iter_mut().filter(|job| job.is_system()) {
        if let Some(mut groups) = running_by_group(&AgentDirectory::of(target), &job.id).await {
            groups.retain(|_, running| running.len() == 1);
            job.set_groups_on_one_client(groups.into_keys().collect());
        }
    }
}

/// The jobs that earlier runs have left running on a worker's cluster.
#[derive(Clone)]
pub(crate) struct RunningJobs {
    pub(crate) scenario_jobs: ScenarioJobs,
    pub(crate) findings: Vec<RunFinding>,
    /// The jobs and groups that Nomad has put on several nodes without a fault of ours.
    spread: BTreeSet<(String, String)>,
}

impl RunningJobs {
    pub(crate) fn new(scenario_jobs: ScenarioJobs, findings: Vec<RunFinding>) -> Self {
        Self {
            scenario_jobs,
            findings,
            spread: BTreeSet::new(),
        }
    }

    /// Returns the jobs that a run has left broken, if the others can go on without them.
    fn jobs_to_drop(
        &self,
        part: &RunPurpose,
        scenario: &Scenario,
        report: &Report,
    ) -> Option<Vec<String>> {
        let mut failed = report.jobs();
        failed.retain(|job| !report.has_passed(job));
        let failed = Vec::from_iter(failed.into_iter().map(str::to_owned));
        if *part == RunPurpose::Start {
            return Some(failed);
        }

        let has_recovered = report.steps.iter().all(|step| {
            step.verdict == Verdict::Passed
                || matches!(
                    scenario.steps.get(step.number - 1),
                    Some(Step::StopAll(_) | Step::Measure(_))
                )
        });
        let is_rollout = matches!(part, RunPurpose::Rollout(_));
        let mut jobs = self.scenario_jobs.jobs.iter();
        let has_bad_version =
            is_rollout && jobs.any(|job| job.has_next() && failed.contains(&job.id));
        if has_recovered && !has_bad_version {
            return Some(Vec::new());
        }

        let mut needed = self.scenario_jobs.jobs.iter().flat_map(|job| &job.needs);
        let are_apart = is_rollout
            && failed.len() < report.jobs().len()
            && !self.scenario_jobs.has_tests()
            && !needed.any(|job| failed.contains(job));
        are_apart.then_some(failed)
    }

    /// Makes the jobs ready for the next run. Returns `None` if that needs a new cluster.
    pub(crate) async fn after(
        mut self,
        part: &RunPurpose,
        scenario: &Scenario,
        report: &Report,
        target: &dyn Target,
    ) -> Option<Self> {
        let failed = self.jobs_to_drop(part, scenario, report)?;
        if report.steps.is_empty() || !report.cluster_fit || *part == RunPurpose::Failover {
            return None;
        }
        // A run that has started the jobs itself has not seen them before its fault.
        let is_known =
            self.scenario_jobs.at_start == JobsAtStart::Running || *part == RunPurpose::Start;
        self.scenario_jobs.at_start = JobsAtStart::Running;
        let agents = AgentDirectory::of(target);
        for job in &mut self.scenario_jobs.jobs {
            let id = &job.id;
            if let Some(observed) = report
                .observed
                .get(id)
                .filter(|_| *part == RunPurpose::Start)
            {
                job.ends_at_first_crash &= !observed.has_crashed;
                job.worked_with.clone_from(&observed.substitutes);
            }
            if failed.contains(id) {
                // It would keep crashing, and hold up drains. It may never have been registered.
                let _absent = agents
                    .ask(|api| async move { api.stop_job(id, false).await })
                    .await;
            } else {
                require_open_ports(job, &agents).await;
            }
        }
        self.scenario_jobs
            .jobs
            .retain(|job| !failed.contains(&job.id));
        for job in self
            .scenario_jobs
            .jobs
            .iter()
            .filter(|job| job.is_service())
        {
            for (group, running) in running_by_group(&agents, &job.id).await? {
                let key = (job.id.clone(), group);
                let is_spread = running
                    .iter()
                    .any(|alloc| alloc.node_id != running[0].node_id);
                let is_our_doing = matches!(part, RunPurpose::NodeFault(_));
                if is_spread && !is_our_doing || !is_known {
                    self.spread.insert(key.clone());
                }
                for moved in misplaced(&running, self.spread.contains(&key), is_spread) {
                    place_again(&agents, moved, running.len()).await?;
                }
            }
        }
        Some(self)
    }
}

async fn running_by_group(
    agents: &AgentDirectory,
    job: &str,
) -> Option<BTreeMap<String, Vec<AllocStub>>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for alloc in agents.job_allocations(job).await.ok()? {
        if alloc.is_running() {
            let group = alloc.task_group.clone();
            groups.entry(group).or_default().push(alloc);
        }
    }
    Some(groups)
}

/// Returns the instances that Nomad must place again, because it moves nothing back to a node that has returned.
/// Otherwise the next fault would hit all instances of a job that was spread, or miss some of one that was not.
fn misplaced<T>(running: &[T], was_spread: bool, is_spread: bool) -> &[T] {
    match (was_spread, is_spread) {
        (true, false) if running.len() > 1 => &running[running.len() - 1..],
        (false, true) => running,
        _ => &[],
    }
}

/// Stops an instance, and waits until `count` instances of its group run again.
async fn place_again(agents: &AgentDirectory, moved: &AllocStub, count: usize) -> Option<()> {
    let (id, job_id, task_group) = (&moved.id, &moved.job_id, &moved.task_group);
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
            all.retain(|alloc| {
                alloc.task_group == *task_group && alloc.client_status == ClientStatus::Running
            });
            if all.len() == count && all.iter().all(|alloc| alloc.id != *id) {
                PollOutcome::Done(())
            } else {
                PollOutcome::NotYet(String::new())
            }
        },
    )
    .await
    .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn instances_are_placed_again_only_if_a_fault_has_joined_or_separated_them() {
        let three = [1, 2, 3];
        assert_eq!(misplaced(&three, true, false), [3]);
        assert_eq!(misplaced(&three, false, true), three);
        assert!(misplaced(&three, true, true).is_empty());
        assert!(misplaced(&three, false, false).is_empty());
        assert!(misplaced(&[1], true, false).is_empty());
    }
}
