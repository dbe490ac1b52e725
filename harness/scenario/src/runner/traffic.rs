//! Sends requests to a job outside of a scenario, and diagnoses the lost ones as a run does.

use std::time::{Duration, Instant};

use rehearse_job::JobName;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder};

use super::RunRequest;
use super::explain::{context_for, in_lines};
use crate::job_test::diagnosis::{self, Diagnosis, FailureWatcher};
use crate::workload::{LoadResults, RequestOrigin, RunningWorkload, WorkloadOutcome, route};

/// Requests that are being sent, and what happens to their job meanwhile.
pub struct WatchedTraffic {
    namespace: String,
    load: RunningWorkload,
    watcher: FailureWatcher,
    recorder: TimelineRecorder,
    losses: LoadResults,
}

impl WatchedTraffic {
    /// Starts to ask the service or port with this name for a path. The request has the job as it runs now.
    pub async fn start(
        target: &dyn Target,
        request: &RunRequest,
        job: &JobName,
        name: &str,
        path: String,
    ) -> Result<Self, String> {
        let context = context_for(target, &job.namespace, request);
        let watcher = FailureWatcher::start(&context, Duration::ZERO).await;
        let load = route(&context, job, name, RequestOrigin::Get(path)).await?;
        Ok(Self {
            namespace: job.namespace.clone(),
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

    /// Returns the result. If requests were lost, it also returns the cause, and the lines to print below that. The
    /// request has the job with its next version, if there was a rollout.
    pub async fn stop(
        self,
        target: &dyn Target,
        request: &RunRequest,
    ) -> (WorkloadOutcome, Option<(String, Vec<String>)>) {
        let outcome = self.load.stop().await;
        if outcome.breaches.is_empty() {
            return (outcome, None);
        }

        let mut context = context_for(target, &self.namespace, request);
        context.recorder = self.recorder;
        context.losses = self.losses;
        let mut seen = diagnosis::observe(&context, self.watcher, None).await;
        if let Some(scenario_jobs) = &request.scenario_jobs {
            seen.jobs.clone_from(&scenario_jobs.jobs);
        }
        let first = diagnosis::diagnose(&seen)
            .into_iter()
            .find(Diagnosis::fails);
        let explained = first.map(|first| {
            let findings = [vec![first.finding], first.details].concat();
            in_lines(findings, request, &context.recorder)
        });
        (outcome, explained)
    }
}
