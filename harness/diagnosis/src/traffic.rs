//! Sends requests to a job outside of a scenario, and diagnoses the lost ones as a run does.

use std::time::Instant;

use rehearse_job::JobName;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder};
use rehearse_scenario::runner::StepWatcher as _;
use rehearse_scenario::workload::{
    LoadResults, RequestOrigin, RunningWorkload, WorkloadOutcome, route,
};

use crate::{Diagnosis, Explanation, FailureWatcher, JobsOutsideRun, diagnose};

/// Requests that are being sent, and what happens to their job meanwhile.
pub struct WatchedTraffic {
    load: RunningWorkload,
    watcher: FailureWatcher,
    recorder: TimelineRecorder,
    losses: LoadResults,
}

impl WatchedTraffic {
    /// Starts to ask the service or port with this name for a path. `jobs` has the job as it runs now.
    pub async fn start(
        jobs: &JobsOutsideRun<'_>,
        job: &JobName,
        name: &str,
        path: String,
    ) -> Result<Self, String> {
        let context = jobs.context();
        let mut watcher = FailureWatcher::new(Some(jobs.watched.clone()));
        watcher.start(&context).await;
        let load = route(&context, job, name, RequestOrigin::Get(path)).await?;
        Ok(Self {
            load,
            watcher,
            recorder: context.recorder,
            losses: context.losses,
        })
    }

    pub fn record_fault(&self, at: Instant, agent: &AgentName, fault: &str) {
        self.recorder
            .record_at(at, TimelineEventKind::Injecting, Some(agent), fault);
    }

    /// Returns the result, and why requests were lost. `jobs` has the job with its next version, if there was a rollout.
    pub async fn stop(
        mut self,
        jobs: &JobsOutsideRun<'_>,
    ) -> (WorkloadOutcome, Option<Explanation>) {
        let outcome = self.load.stop().await;
        if outcome.breaches.is_empty() {
            return (outcome, None);
        }

        let mut context = jobs.context();
        context.recorder = self.recorder;
        context.losses = self.losses;
        self.watcher.stop(&context, None).await;
        let mut seen = self.watcher.seen;
        seen.jobs.clone_from(&jobs.watched.jobs);

        let first = diagnose(&seen).into_iter().find(Diagnosis::fails);
        let findings = first.map(|first| [vec![first.finding], first.details].concat());
        (outcome, findings.map(|findings| jobs.explanation(findings)))
    }
}
