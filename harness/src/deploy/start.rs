//! `rehearse up --job`: runs the user's own jobs on the new cluster, all at the same time.

use std::time::{Duration, Instant};

use futures::stream::{self, StreamExt as _};
use rehearse_cluster::local::LocalCluster;
use rehearse_job::JobName;
use rehearse_nomad::escape;
use rehearse_nomad::secrets::RunSecrets;

use super::files::{PARALLEL, UserJobFiles};
use super::launch::{self, JobCluster};
use super::start_outcome::{Ending, JobStartOutcome, State};
use super::{FittedUserJob, FollowedJobResult, UserJob, follow};
use crate::failure::Failure;

/// The jobs to run, once there is a cluster.
pub struct JobsToStart {
    pub files: UserJobFiles,
    /// How long to wait for each.
    pub within: Duration,
}

impl JobsToStart {
    /// Runs the jobs on the cluster, and waits for each result.
    pub async fn start(
        self,
        cluster: &LocalCluster,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<Vec<JobStartOutcome>, Failure> {
        if self.files.jobs.is_empty() {
            return Ok(Vec::new());
        }
        let site = JobCluster::look(cluster, self.within, progress).await?;
        let jobs = self.files.fitted(&site, &[]).await?;
        let secrets = self.files.secrets().with_tokens_of(cluster);
        let jobs = stream::iter(self.files.jobs.iter().zip(jobs));
        let outcomes = jobs.map(|(file, job)| self.run_file(&site, file, job, &secrets));
        Ok(outcomes.buffered(PARALLEL).collect().await)
    }

    pub(crate) async fn run_file(
        &self,
        site: &JobCluster<'_>,
        file: &UserJob,
        job: Result<FittedUserJob, Failure>,
        secrets: &RunSecrets,
    ) -> JobStartOutcome {
        let job = match job {
            Ok(job) => job,
            Err(failure) => return JobStartOutcome::without_job(file.name(), &failure),
        };
        JobStartOutcome {
            file: file.name().to_owned(),
            job: Some(JobName::new(job.fitted.namespace(), job.fitted.id())),
            stand_ins: job.fitted.stand_ins.clone(),
            differences: job.fitted.changes.differences(),
            warnings: job.warnings(),
            findings: job.judged_doubts(&self.files.given),
            ending: self.run_job(site, file, &job, secrets).await,
        }
    }

    async fn run_job(
        &self,
        site: &JobCluster<'_>,
        file: &UserJob,
        job: &FittedUserJob,
        secrets: &RunSecrets,
    ) -> Ending {
        if !job.mistakes().is_empty() {
            let diagnosis = job.explain(site, secrets, Duration::ZERO).await;
            return Ending::at_once(State::Failed).explained_by(diagnosis);
        }

        let start = Instant::now();
        let launched = match launch::register(site, file.name(), job).await {
            Ok(launched) => launched,
            Err(failure) => return Ending::refused(&failure),
        };
        if launched.reply.eval_id.is_empty() {
            return Ending::at_once(State::Registered);
        }

        let id = launched.name.label();
        // These lines and the reason may quote a task's output.
        let print = |line: &str| {
            let line = secrets.hidden(line);
            (site.progress)(&escape::line(&format!("job `{id}`: {line}")));
        };
        let within = self.within + healthy_time(&job.fitted.job);
        let result = follow(site, job, &launched, within, &print).await;
        let mut ending = ending_of(result, start.elapsed());
        if ending.state == State::Up {
            return ending;
        }
        if let Some(reason) = &mut ending.reason {
            secrets.hide(reason);
        }
        ending.explained_by(job.explain(site, secrets, start.elapsed()).await)
    }
}

fn ending_of(result: FollowedJobResult, after: Duration) -> Ending {
    let (state, reason) = match result {
        FollowedJobResult::Succeeded | FollowedJobResult::WaitsForPromotion => (State::Up, None),
        FollowedJobResult::Failed {
            reason,
            last_seen: Some(line),
        } => (State::Failed, Some(format!("{reason}; last seen: {line}"))),
        FollowedJobResult::Failed { reason, .. } => (State::Failed, Some(reason)),
        FollowedJobResult::Unknown(why) => (State::NotSettled, Some(why)),
    };
    Ending {
        state,
        after,
        reason,
        details: Vec::new(),
    }
}

/// Returns how long the instances of a job must be healthy before they count.
fn healthy_time(job: &serde_json::Value) -> Duration {
    let groups = job["TaskGroups"].as_array().into_iter().flatten();
    let times = groups.filter_map(|group| group["Update"]["MinHealthyTime"].as_u64());
    Duration::from_nanos(times.max().unwrap_or(0))
}
