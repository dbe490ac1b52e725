//! Waits for jobs that were started outside of a scenario, and diagnoses them.

use std::pin::pin;
use std::time::Duration;

use rehearse_nomad::client::types::{AllocStub, ClientStatus};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::TimelineRecorder;
use rehearse_scenario::report::text;
use rehearse_scenario::runner::{RunRequest, StepWatcher as _, hide};
use rehearse_scenario::step::{PromoteWhenHealthy, Step, StepContext};

use crate::untested::suspects;
use crate::{Diagnosis, FailureWatcher, WatchedJobs, diagnose, reporting};

/// Why a job has failed, as text without secrets.
#[derive(Debug)]
pub struct Explanation {
    pub cause: String,
    /// The lines to print below the cause.
    pub details: Vec<String>,
}

/// Jobs of one namespace that no scenario runs.
pub struct JobsOutsideRun<'a> {
    pub target: &'a dyn Target,
    pub namespace: &'a str,
    pub watched: WatchedJobs,
    pub secrets: &'a RunSecrets,
}

impl<'a> JobsOutsideRun<'a> {
    /// Returns the result of a wait for the jobs; `None` as soon as they cannot become healthy.
    pub async fn wait<T>(&self, waiting: impl Future<Output = T>) -> Option<T> {
        let context = self.context();
        let mut watcher = FailureWatcher::new(Some(self.watched.clone()));
        watcher.start(&context).await;

        let mut waiting = pin!(waiting);
        if let Ok(outcome) = watcher.wait(&context, waiting.as_mut()).await {
            return Some(outcome);
        }
        drop(watcher);
        if self.watched.ends_at_panic || self.have_started_alone(&context).await.unwrap_or(false) {
            return None;
        }
        Some(waiting.await)
    }

    /// A task may crash until a job that it needs is up. So nothing is certain if another one has started beside it.
    async fn have_started_alone(&self, context: &StepContext<'_>) -> Result<bool, ApiError> {
        let read = |api: Api| async move {
            api.in_namespace("*")
                .get_list("allocations", &Query::default())
                .await
        };
        let all: Vec<AllocStub> = context.agents.ask(read).await?;
        let (own, others): (Vec<_>, Vec<_>) = all
            .iter()
            .partition(|alloc| self.watched.aims.contains(&alloc.job_id));

        let new = own
            .iter()
            .filter(|alloc| alloc.job_version >= self.watched.first_version);
        let start = new.map(|alloc| alloc.create_index).min().unwrap_or(0);
        Ok(others.iter().all(|alloc| {
            alloc.modify_index < start && alloc.client_status != ClientStatus::Pending
        }))
    }

    /// Explains why the jobs are not up. They were registered `since` ago, unless they have a mistake.
    pub async fn explain_start(&self, since: Duration) -> Option<Explanation> {
        if !self.watched.mistakes.is_empty() {
            return Some(self.explanation(self.watched.mistakes.clone()));
        }

        let context = self.context();
        let waiting = Step::PromoteWhenHealthy(PromoteWhenHealthy {
            job: self.watched.names().text,
            within: since,
        });
        let mut watcher = FailureWatcher::new(Some(self.watched.clone())).with_head_start(since);
        watcher.start(&context).await;
        watcher.stop(&context, Some(&waiting)).await;

        let first = diagnose(&watcher.seen).into_iter().find(Diagnosis::fails)?;
        let mut findings = vec![first.finding];
        findings.extend(first.details);
        for job in &self.watched.jobs {
            findings.extend(suspects(&watcher.seen, job));
        }
        Some(self.explanation(findings))
    }

    pub(crate) fn context(&self) -> StepContext<'a> {
        let request = RunRequest {
            own_jobs: self.watched.jobs.clone(),
            ..RunRequest::default()
        };
        let mut context = StepContext::without_run(self.target).in_namespace(self.namespace);
        context.recorder = TimelineRecorder::hiding(self.secrets.with_tokens_of(self.target), None);
        context.inputs = request.step_inputs();
        context
    }

    /// Makes the first finding the cause.
    pub(crate) fn explanation(&self, mut findings: Vec<RunFinding>) -> Explanation {
        findings[0].kind = RunFindingKind::Cause;
        reporting::add_lines_of_cause(&mut findings, Some(&self.watched));
        hide::in_findings(&self.secrets.with_tokens_of(self.target), &mut findings);
        Explanation {
            cause: findings[0].text.clone(),
            details: text::details_of_cause(&findings),
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_job::ScenarioJob;
    use serde_json::json;

    use super::*;
    use crate::fake::{Defects, FakeTarget};

    #[tokio::test(flavor = "multi_thread")]
    async fn a_diagnosis_sees_the_allocations_that_a_follower_lacks() {
        let defects = Defects {
            first_server_is_behind: true,
            ..Defects::default()
        };
        let target = FakeTarget::start(Duration::ZERO, defects).await;
        let job = json!({ "ID": "web", "TaskGroups": [{ "Name": "web", "Count": 3 }] });
        let jobs = JobsOutsideRun {
            target: &target,
            namespace: "default",
            watched: WatchedJobs::one(ScenarioJob::new(job.clone(), None, &[], 3)),
            secrets: &RunSecrets::default(),
        };
        let context = jobs.context();
        let server = context.agents.servers().next().unwrap();
        server.api.register(&job).await.unwrap();

        let mut watcher = FailureWatcher::new(Some(jobs.watched.clone()));
        watcher.start(&context).await;
        watcher.stop(&context, None).await;

        assert_eq!(watcher.seen.allocations.len(), 3);
    }
}
