//! Keeps a run from writing over a job that somebody else has changed.

use rehearse_nomad::client::types::Job;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::directory::AgentDirectory;
use serde::Deserialize as _;
use serde_json::Value;

use super::LiveRunGuard;
use super::changes::{RegisteredJob, Stamp};
use crate::step::{Step, StepError};

/// Whether a job belongs to this run or to somebody else.
pub(crate) enum JobOwnership {
    /// With its `JobModifyIndex`, if the run has recorded the job; 0 if it does not exist.
    Ours(Option<u64>),
    /// With a sentence that says so.
    Theirs(String),
}

impl LiveRunGuard {
    /// Records a job that is about to be registered for the first time.
    pub(crate) async fn add_job(&self, id: &str, existing: Option<&Value>) {
        let left = existing
            .and_then(|job| Job::deserialize(job).ok())
            .map(|job| Stamp::of(&job));
        let job = RegisteredJob {
            replaced: left.map(|stamp| stamp.version),
            left,
            is_being_written: false,
        };
        self.lease
            .record(|changes| changes.jobs.extend([(id.to_owned(), job)]))
            .await;
    }

    /// Checks that a job is as the run left it, and records whether the run `will_write` it now.
    pub(crate) async fn check_job(
        &self,
        api: &Api,
        id: &str,
        will_write: bool,
    ) -> Result<JobOwnership, ApiError> {
        let Some(mut job) = self.lease.changes().jobs.remove(id) else {
            return Ok(JobOwnership::Ours(None));
        };
        let now = Stamp::read(api, id).await?;
        if !job.is_ours(api, id, now).await? {
            let why = format!("somebody else has changed the job `{id}`, so it was left as it is");
            self.state().foreign.insert(why.clone());
            return Ok(JobOwnership::Theirs(why));
        }
        (job.left, job.is_being_written) = (now, will_write);
        self.lease
            .record(|changes| changes.jobs.extend([(id.to_owned(), job)]))
            .await;
        Ok(JobOwnership::Ours(Some(now.map_or(0, |stamp| stamp.index))))
    }

    /// Like [`LiveRunGuard::check_job`], for a step.
    pub(crate) async fn require_own_job(
        &self,
        agents: &AgentDirectory,
        id: &str,
        will_write: bool,
    ) -> Result<(), StepError> {
        match agents
            .ask(|api| async move { self.check_job(&api, id, will_write).await })
            .await
        {
            Ok(JobOwnership::Theirs(why)) => return Err(StepError::Inconclusive { why }),
            // The step may wait for an election, or test that there is no leader.
            Err(_) if will_write => self.set_being_written(id, true).await,
            _ => {}
        }
        Ok(())
    }

    /// Records what a write has made of a job. If that cannot be read, the next check allows for the write.
    pub(crate) async fn after_write(&self, agents: &AgentDirectory, id: &str) {
        drop(self.require_own_job(agents, id, false).await);
    }

    pub(crate) async fn set_being_written(&self, id: &str, value: bool) {
        let recorded = self.lease.record(|changes| {
            if let Some(job) = changes.jobs.get_mut(id) {
                job.is_being_written = value;
            }
        });
        recorded.await;
    }

    /// Returns the jobs that a step may change. One that registers a job checks it by itself.
    pub(super) fn written_by(&self, step: &Step) -> Vec<String> {
        match step {
            Step::Scale(_) | Step::Revert(_) | Step::StopJob(_) => step.jobs(),
            Step::Call(call) if call.method != "GET" => step.jobs(),
            // A scenario's own command may change the jobs that the scenario has brought.
            Step::Check(check) if check.phase.is_none() => {
                let mut jobs = self.lease.changes().jobs;
                jobs.retain(|_, job| job.replaced.is_none());
                jobs.into_keys().collect()
            }
            _ => Vec::new(),
        }
    }
}
