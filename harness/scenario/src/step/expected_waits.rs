//! Records the groups of which a scenario has expected that they do not run. `expect "settled"` accepts their wait.

use rehearse_job::JobName;
use rehearse_nomad::client::Api;
use rehearse_nomad::client::types::DeploymentStatus;

use super::expect::When;
use super::{ApiCallStep, Expect, Step, StepContext};
use crate::probe::{
    AllocationsProbe, CompletedProbe, Condition, CountBound, DeploymentProbe, RegisteredProbe,
    SameAllocationsProbe, ServiceProbe,
};

/// The fields and values with which Nomad's API says that an allocation waits for a node.
const WORDS_FOR_WAITING: [&str; 8] = [
    "blocked",
    "Blocked",
    "pending",
    "Queued",
    "FailedTGAllocs",
    "Filtered",
    "Exhausted",
    "NodesEvaluated",
];

impl StepContext<'_> {
    /// If a step that has passed says that something of a job does not run, records which groups have no allocation now.
    /// So it excuses nothing that was stopped or scaled to 0 at the time.
    pub(super) async fn record_expected_waits(&self, passed: &Step) {
        for name in self.jobs_expected_to_wait(passed) {
            let (agents, id) = (self.untouched().in_namespace(&name.namespace), &name.id);
            let read =
                |api: Api| async move { tokio::try_join!(api.job(id), api.job_allocations(id)) };
            let Ok((job, allocations)) = agents.ask(read).await else {
                continue;
            };

            for group in job.task_groups {
                let is_placed = allocations
                    .iter()
                    .any(|alloc| alloc.task_group == group.name);
                if !job.stop && group.count > 0 && !is_placed {
                    let waits = &mut self.lock().expected_waits;
                    waits.insert((self.region_of_agents(), name.clone(), group.name));
                }
            }
        }
    }

    pub(crate) fn has_expected_wait(&self, job: &JobName, group: &str) -> bool {
        let key = (self.region_of_agents(), job.clone(), group.to_owned());
        self.lock().expected_waits.contains(&key)
    }

    fn jobs_expected_to_wait(&self, passed: &Step) -> Vec<JobName> {
        match passed {
            Step::Call(call) => self.jobs_of_call(call),
            Step::Expect(expect) => self.job_of_expectation(expect).into_iter().collect(),
            _ => Vec::new(),
        }
    }

    fn job_of_expectation(&self, expect: &Expect) -> Option<JobName> {
        if expect.when == When::Never {
            return match &expect.that {
                Condition::Placement(placement) => placement
                    .job_on_all_clients(self)
                    .map(|id| self.job_name(id)),
                that if needs_allocation(that) => self.job_of_condition(that),
                _ => None,
            };
        }
        let that = &expect.that;
        let count = count_of(that)?.highest()?;
        let job = self.job_of_condition(that)?;
        // A higher count may be that of the other groups.
        (count == 0 || self.has_several_groups(&job)).then_some(job)
    }

    fn job_of_condition(&self, that: &Condition) -> Option<JobName> {
        match that {
            Condition::Registered(RegisteredProbe { service, .. }) => {
                self.job_with_service(service)
            }
            _ => that.job().map(|id| self.job_name(id)),
        }
    }

    fn jobs_of_call(&self, call: &ApiCallStep) -> Vec<JobName> {
        let expected = serde_json::json!([call.contains, call.check]).to_string();
        let segments = call.segments();
        let expects_no_allocation =
            segments.last() == Some(&"allocations") && call.contains.as_deref() == Some("[]");
        if !expects_no_allocation && !WORDS_FOR_WAITING.iter().any(|word| expected.contains(word)) {
            return Vec::new();
        }

        match segments[..] {
            ["job", id, ..] => {
                let namespace = call.parameter("namespace").unwrap_or(&self.home);
                vec![JobName::new(namespace, id)]
            }
            ["jobs" | "evaluations" | "evaluation" | "allocations", ..] => {
                Vec::from_iter(self.registered_jobs().into_iter().map(|job| job.name))
            }
            _ => Vec::new(),
        }
    }
}

/// Returns how many allocations of its job a condition counts.
fn count_of(that: &Condition) -> Option<CountBound> {
    match that {
        Condition::Allocations(AllocationsProbe { running: count, .. })
        | Condition::SameAllocations(SameAllocationsProbe { running: count, .. })
        | Condition::Completed(CompletedProbe {
            allocations: count, ..
        }) => Some(*count),
        // A service says nothing about the other groups.
        Condition::Service(ServiceProbe { instances, .. })
        | Condition::Registered(RegisteredProbe { instances, .. }) => {
            (instances.highest() == Some(0)).then_some(*instances)
        }
        _ => None,
    }
}

/// Returns whether a condition says that its job works.
fn needs_allocation(that: &Condition) -> bool {
    match that {
        Condition::Deployment(DeploymentProbe { status, .. }) => {
            *status != DeploymentStatus::Failed
        }
        Condition::Service(ServiceProbe { instances, .. })
        | Condition::Registered(RegisteredProbe { instances, .. }) => instances.lowest() > 0,
        _ => count_of(that).is_some_and(|count| count.lowest() > 0),
    }
}
