//! Ties `expect "deployment"` to the version that the run has submitted.
//!
//! With `auto_revert`, a failed deployment is followed at once by a successful one of the old job. That one counts only
//! after the scenario has expected the failure, or has changed the job again.

use rehearse_job::JobName;
use rehearse_job::json::text;
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::poll::PollOutcome;
use serde_json::Value;

use super::{ApiCallStep, Step, StepContext};
use crate::probe::look::answer;
use crate::probe::{Condition, DeploymentProbe, FailedAllocationsProbe, VersionProbe, deployment};

/// A job that the run has registered, and whose deployment no step has judged yet.
#[derive(Clone, Copy)]
pub(super) struct Submission {
    index: u64,
    /// The version that a step has expected since.
    expected_version: Option<u64>,
}

impl StepContext<'_> {
    /// Remembers the index at which a job was registered.
    pub(super) fn await_deployment(&self, job: &str, index: u64) {
        let key = (self.region_of_agents(), self.job_name(job));
        self.lock().submitted.insert(
            key,
            Submission {
                index,
                expected_version: None,
            },
        );
    }

    /// Forgets the submissions that a step has dealt with by passing.
    pub(super) fn settle_submissions(&self, passed: &Step) {
        let key = |job: &str| (self.region_of_agents(), self.job_name(job));
        match (passed, passed.awaited()) {
            (_, Some(Condition::Deployment(DeploymentProbe { job, .. }))) => {
                self.lock().submitted.remove(&key(job));
            }
            (_, Some(Condition::FailedAllocations(FailedAllocationsProbe { job, count })))
                if count.lowest() > 0 =>
            {
                self.lock().submitted.remove(&key(job));
            }
            (_, Some(Condition::Version(VersionProbe { job, number }))) => {
                if let Some(submission) = self.lock().submitted.get_mut(&key(job)) {
                    submission.expected_version = Some(*number);
                }
            }
            (Step::Revert(revert), _) => {
                self.lock().submitted.remove(&key(&revert.job));
            }
            (Step::Call(call), _) => {
                self.lock()
                    .submitted
                    .retain(|(_, job), _| !replaces_deployment(call, job));
            }
            _ => {}
        }
    }
}

/// Returns whether a call changes this job, or fails a deployment on purpose.
pub(super) fn replaces_deployment(call: &ApiCallStep, job: &JobName) -> bool {
    if call.method == "GET" || call.status != Some(200) {
        return false;
    }
    let sent = call.body.as_ref().map_or(&Value::Null, |body| &body["Job"]);
    let namespace = call
        .parameter("namespace")
        .unwrap_or(text(sent, "Namespace"));
    match call.segments()[..] {
        ["jobs"] => JobName::new(namespace, text(sent, "ID")) == *job,
        ["job", id] | ["job", id, "revert" | "scale"] => JobName::new(namespace, id) == *job,
        ["deployment", "fail", _] => true,
        _ => false,
    }
}

/// Checks a job's deployment. If that of the submitted version has failed, no later one counts.
pub(crate) async fn look(
    context: &StepContext<'_>,
    agents: &AgentDirectory,
    job: &str,
    wanted: &DeploymentStatus,
) -> PollOutcome<String> {
    let latest = deployment::look(agents, job, wanted).await;
    let key = (context.region_of_agents(), context.job_name(job));
    let Some(submission) = context.lock().submitted.get(&key).copied() else {
        return latest;
    };
    // These are read second, so that they include each failure before `latest`.
    let deployments = agents.ask(|api| async move { api.job_deployments(job).await });
    let mut deployments = answer!(deployments.await);
    deployments.retain(|deployment| {
        deployment.create_index > submission.index
            && Some(deployment.job_version) >= submission.expected_version
    });
    match deployments
        .iter()
        .min_by_key(|deployment| deployment.create_index)
    {
        Some(first) if first.status == DeploymentStatus::Failed => deployment::judge(first, wanted),
        _ => latest,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_call_that_changes_the_job_excuses_its_failed_deployment() {
        for (path, status, expected) in [
            ("/v1/job/web/revert?region=east", 200, true),
            ("/v1/job/web/revert", 403, false),
            ("/v1/job/web/plan", 200, false),
            ("/v1/job/web2", 200, false),
            ("/v1/job/web?namespace=shop", 200, false),
            ("/v1/jobs/parse", 200, false),
        ] {
            let mut call = crate::step::call::tests::call(Some(status));
            (call.method, call.path) = ("POST".to_owned(), path.to_owned());
            assert_eq!(
                replaces_deployment(&call, &JobName::new("", "web")),
                expected,
                "{path}"
            );
        }
    }
}
