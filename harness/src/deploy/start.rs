//! `rehearse up --job`: runs the user's own jobs on the new cluster, all at the same time.

use std::time::{Duration, Instant};

use futures::stream::{self, StreamExt as _};
use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::escape;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::accept::{ConcernKind, Criteria, withholds_pass};
use rehearse_scenario::job::JobName;
use rehearse_scenario::job::adapt::JobDifference;
use rehearse_scenario::report::Verdict;
use serde::Serialize;

use super::files::{PARALLEL, UserJobFiles};
use super::launch::{self, JobCluster};
use super::{FittedUserJob, FollowedJobResult, UserJob, follow};
use crate::failure::Failure;

/// The result for a job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// It runs, or has finished.
    Up,
    /// It waits for its schedule, or to be dispatched.
    Registered,
    /// It failed, or was refused.
    #[default]
    Failed,
    /// There was no result in time.
    NotSettled,
}

/// The result of starting the job of one file.
#[derive(Clone, Debug, Default, Serialize)]
pub struct JobStartOutcome {
    pub file: String,
    /// The job's ID, if its file could be read.
    pub job: Option<String>,
    /// The job's namespace here, if its file could be read.
    pub namespace: Option<String>,
    pub state: State,
    /// Time since its registration.
    pub after_ms: u128,
    /// Why it is not up.
    pub reason: Option<String>,
    /// Tasks that the built-in web server replaces.
    pub stand_ins: Vec<String>,
    /// Changes compared with the file.
    pub differences: Vec<JobDifference>,
    /// What must be true in production.
    pub assumptions: Vec<String>,
    /// Its stand-ins and assumptions, and what the user has accepted.
    pub findings: Vec<RunFinding>,
    /// The lines to print below the reason.
    #[serde(skip)]
    details: Vec<String>,
}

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
        let jobs = stream::iter(self.files.jobs.iter().zip(jobs));
        let outcomes = jobs.map(|(file, job)| self.run_file(&site, file, job));
        Ok(outcomes.buffered(PARALLEL).collect().await)
    }

    pub(crate) async fn run_file(
        &self,
        site: &JobCluster<'_>,
        file: &UserJob,
        job: Result<FittedUserJob, Failure>,
    ) -> JobStartOutcome {
        let mut outcome = JobStartOutcome {
            file: file.name().to_owned(),
            ..JobStartOutcome::default()
        };
        let ended = match job {
            Ok(job) => self.run_job(site, file, job, &mut outcome).await,
            Err(failure) => Err(failure),
        };
        if let Err(failure) = ended {
            outcome.reason = Some(failure.one_line());
        }
        outcome
    }

    async fn run_job(
        &self,
        site: &JobCluster<'_>,
        file: &UserJob,
        fitted_job: FittedUserJob,
        outcome: &mut JobStartOutcome,
    ) -> Result<(), Failure> {
        let (adapted, given) = (&fitted_job.fitted, &self.files.given);
        outcome.job = adapted.job["ID"].as_str().map(str::to_owned);
        outcome.namespace = Some(adapted.namespace().to_owned());
        outcome.stand_ins.clone_from(&adapted.stand_ins);
        outcome.differences = adapted.changes.differences();
        outcome.findings = fitted_job.judged_doubts(given);
        let findings = outcome.findings.iter();
        let assumptions = findings.filter(|found| found.kind == RunFindingKind::Assumed);
        outcome.assumptions = assumptions.map(|assumed| assumed.text.clone()).collect();
        for warning in fitted_job.warnings() {
            outcome.details.push(format!("  {warning}"));
        }
        if !fitted_job.mistakes().is_empty() {
            outcome.explain(fitted_job.explain(site, given, Duration::ZERO).await);
            return Ok(());
        }
        let start = Instant::now();
        let launched = launch::register(site, file.name(), &fitted_job).await?;
        if launched.reply.eval_id.is_empty() {
            outcome.state = State::Registered;
            return Ok(());
        }
        let id = launched.name.label();
        let print = |line: &str| (site.progress)(&escape::line(&format!("job `{id}`: {line}")));
        let within = self.within + healthy_time(&adapted.job);
        let ending = follow(&site.servers, &launched, within, &print).await;
        outcome.after_ms = start.elapsed().as_millis();
        (outcome.state, outcome.reason) = match ending {
            FollowedJobResult::Succeeded | FollowedJobResult::WaitsForPromotion => {
                (State::Up, None)
            }
            FollowedJobResult::Failed {
                reason,
                last_seen: Some(line),
            } => (State::Failed, Some(format!("{reason}; last seen: {line}"))),
            FollowedJobResult::Failed { reason, .. } => (State::Failed, Some(reason)),
            FollowedJobResult::Unknown(why) => (State::NotSettled, Some(why)),
        };
        if outcome.state != State::Up {
            outcome.explain(fitted_job.explain(site, given, start.elapsed()).await);
        }
        Ok(())
    }
}

/// Returns how long the instances of a job must be healthy before they count.
fn healthy_time(job: &serde_json::Value) -> Duration {
    let groups = job["TaskGroups"].as_array().into_iter().flatten();
    let times = groups.filter_map(|group| group["Update"]["MinHealthyTime"].as_u64());
    Duration::from_nanos(times.max().unwrap_or(0))
}

impl JobStartOutcome {
    pub(crate) fn is_up(&self) -> bool {
        self.state == State::Up
    }

    pub fn verdict(&self) -> Verdict {
        let of_start = match self.state {
            State::Up | State::Registered => Verdict::Passed,
            State::NotSettled => Verdict::Inconclusive,
            State::Failed => Verdict::Failed,
        };
        verdict_with(of_start, &self.findings)
    }

    /// Puts a diagnosis first. The reason that was observed moves below it.
    fn explain(&mut self, explanation: Option<(String, Vec<String>)>) {
        if let Some((cause, mut details)) = explanation {
            if let Some(reason) = self.reason.replace(cause) {
                details.push(format!("  observed: {reason}"));
            }
            self.details.splice(0..0, details);
        }
    }

    /// Returns a line about the job, and one for each finding.
    pub fn text(&self, with_changes: bool) -> String {
        let name = match (&self.namespace, &self.job) {
            (Some(namespace), Some(id)) => format!(
                "job `{}` ({})",
                JobName::new(namespace, id).label(),
                self.file
            ),
            _ => format!("`{}`", self.file),
        };
        let seconds = format!("{}.{}", self.after_ms / 1000, self.after_ms % 1000 / 100);
        let state = match self.state {
            State::Up if self.verdict() != Verdict::Passed => {
                format!("up after {seconds} s, but not tested")
            }
            State::Up => format!("up after {seconds} s"),
            State::Registered => {
                "registered: it runs on its schedule, or when it is dispatched".to_owned()
            }
            State::Failed => "failed".to_owned(),
            State::NotSettled => "not up".to_owned(),
        };
        let reason = self.reason.as_ref().map(|why| format!(": {why}"));
        let mut lines = vec![format!("{name}: {state}{}", reason.unwrap_or_default())];
        lines.extend_from_slice(&self.details);
        for finding in &self.findings {
            lines.push(format!("  {finding}"));
        }
        if with_changes {
            for change in &self.differences {
                lines.push(format!("  changed here: {change}"));
            }
        }
        escape::joined(&lines)
    }
}

/// Returns the result of a job whose start has had this one, and that has these findings.
pub fn verdict_with(of_start: Verdict, findings: &[RunFinding]) -> Verdict {
    let doubts = findings.iter().filter(|found| withholds_pass(found));
    Verdict::combine(doubts.map(|_| Verdict::Inconclusive).chain([of_start]))
}

/// Like [`Criteria::note_on_unused`], for the entries that can apply outside of a scenario.
pub fn note_on_unused<'f>(
    criteria: &Criteria,
    findings: impl IntoIterator<Item = &'f RunFinding>,
) -> Option<String> {
    let mut criteria = criteria.clone();
    criteria
        .accepted
        .retain(|entry| matches!(entry.kind, ConcernKind::StandIn | ConcernKind::Mock));
    criteria.note_on_unused(findings)
}
