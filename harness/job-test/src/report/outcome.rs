//! The one result of each job. It exists before any cluster, each run adds to it, and all outputs read it.

use std::fmt;
use std::sync::Arc;

use rehearse_nomad::accept::Criteria;
use rehearse_nomad::finding::{FileLocation, RunFinding};
use rehearse_scenario::report::{Report, Verdict};

use super::trial::{Evidence, Trial};
use crate::JobTestMode;

/// The worst of several results counts, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobResult {
    /// Its own programs have got through all its runs, apart from what the user has accepted.
    Passed,
    /// It has stopped at a failure that the user has accepted.
    Accepted,
    NotTested,
    Failed,
}

impl JobResult {
    /// Returns the verdict that has the same colour and the same exit code.
    pub fn verdict(self) -> Verdict {
        match self {
            Self::Passed | Self::Accepted => Verdict::Passed,
            Self::NotTested => Verdict::Inconclusive,
            Self::Failed => Verdict::Failed,
        }
    }
}

impl fmt::Display for JobResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Passed => "passed",
            Self::Accepted => "accepted",
            Self::NotTested => "not tested",
            Self::Failed => "failed",
        })
    }
}

/// What a row of the result is about.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum OutcomeSubject {
    #[default]
    Job,
    /// A changed job that the user leaves out. It is only checked, and does not count.
    SkippedJob,
    /// A changed source or input of jobs that no run reads.
    UnreadInput,
}

#[derive(Clone, Default)]
pub(super) struct JobOutcome {
    pub(super) job: String,
    pub(super) file: Option<FileLocation>,
    pub(super) subject: OutcomeSubject,
    /// Whether its file was valid before the change of `--since`.
    was_valid: bool,
    pub(super) now: Trial,
    /// Whether the terminal has shown why its file is rejected.
    pub(super) is_reason_printed: bool,
}

impl JobOutcome {
    pub(super) fn result(&self) -> JobResult {
        match self.now.evidence {
            Evidence::Fails | Evidence::Rejected => JobResult::Failed,
            _ if self.now.unconfirmed.is_some() => JobResult::NotTested,
            Evidence::Works if self.now.has_started => JobResult::Passed,
            Evidence::Abandoned if self.now.reason.is_none() => JobResult::Accepted,
            _ => JobResult::NotTested,
        }
    }

    pub(super) fn is_skipped(&self) -> bool {
        self.subject == OutcomeSubject::SkippedJob
    }

    pub(super) fn verdict(&self) -> Verdict {
        if self.is_skipped() {
            Verdict::Skipped
        } else {
            self.result().verdict()
        }
    }

    /// Returns how it counts for the exit code.
    pub(super) fn counts_as(&self) -> Option<Verdict> {
        (!self.is_skipped()).then(|| self.verdict())
    }

    fn add(&mut self, mut trial: Trial, criteria: &Criteria) {
        if self.was_valid {
            trial = trial.despite_valid_old_version(criteria);
        }
        self.now.add(trial);
    }
}

#[derive(Clone, Default)]
pub struct JobOutcomes {
    pub(super) jobs: Vec<JobOutcome>,
    pub mode: JobTestMode,
    pub criteria: Criteria,
    /// Whether these are the outcomes of `--since`.
    pub is_about_change: bool,
}

impl JobOutcomes {
    fn entry(&mut self, job: &str) -> &mut JobOutcome {
        let index = self
            .jobs
            .iter()
            .position(|outcome| outcome.job == job)
            .unwrap_or(self.jobs.len());
        if index == self.jobs.len() {
            self.jobs.push(JobOutcome {
                job: job.to_owned(),
                ..JobOutcome::default()
            });
        }
        &mut self.jobs[index]
    }

    /// Adds a job that has not run yet.
    pub fn add_job(&mut self, job: &str, file: &str) {
        self.entry(job).file = FileLocation::parse(file);
    }

    /// Adds a changed job that the user leaves out, with the reason for which Nomad would reject it.
    pub fn add_skipped(&mut self, job: &str, file: &str, rejection: Option<RunFinding>) {
        self.add_job(job, file);
        let outcome = self.entry(job);
        outcome.subject = OutcomeSubject::SkippedJob;
        outcome.now.reason = rejection;
    }

    pub fn add_unread(&mut self, name: &str, reason: RunFinding) {
        self.add_job(name, name);
        self.entry(name).subject = OutcomeSubject::UnreadInput;
        self.entry(name).now = Trial::unread(name, reason, &self.criteria);
    }

    fn trial_of(&self, job: &str) -> Option<&Trial> {
        let outcome = self.jobs.iter().find(|outcome| outcome.job == job)?;
        Some(&outcome.now)
    }

    /// Returns whether a job has not passed the run that starts it.
    pub fn has_failed_to_start(&self, job: &str) -> bool {
        self.trial_of(job).is_some_and(Trial::has_failed_to_start)
    }

    /// Returns whether no further run can change the result of a job.
    pub fn is_decided(&self, job: &str) -> bool {
        let is_over = |trial: &Trial| trial.has_failed() || trial.evidence == Evidence::Abandoned;
        self.has_failed_to_start(job) || self.trial_of(job).is_some_and(is_over)
    }

    /// Decides the job whose file this finding rejects.
    pub fn reject(&mut self, reason: &RunFinding) {
        for outcome in self
            .jobs
            .iter_mut()
            .filter(|outcome| reason.is_about(&outcome.job))
        {
            outcome.add(
                Trial::invalid(reason.clone(), &self.criteria),
                &self.criteria,
            );
        }
    }

    /// Lets the caller print why a job has failed, in place of the summary. Returns false if the failure is accepted.
    pub fn take_over_reason(&mut self, job: &str) -> bool {
        let outcome = self.entry(job);
        outcome.is_reason_printed = outcome.result() == JobResult::Failed;
        outcome.is_reason_printed
    }

    /// Records that the old version of a job was valid, before the new one is found not to be.
    pub fn record_valid_old_version(&mut self, job: &str) {
        self.entry(job).was_valid = true;
    }

    pub fn record(&mut self, run: &Report) {
        if run.starts_jobs() {
            for job in run.jobs() {
                self.entry(job);
            }
        }
        if self.jobs.is_empty() {
            return;
        }

        let run = Arc::new(run.clone());
        for outcome in &mut self.jobs {
            if let Some(trial) = Trial::of(&outcome.job, &run) {
                outcome.add(trial, &self.criteria);
            }
        }
    }

    /// Records that a run has not taken place. It was for the jobs of a batch, or for all if that is empty.
    pub fn record_missing_run(&mut self, batch: &[String]) {
        for outcome in &mut self.jobs {
            let is_in_batch = batch.is_empty() || batch.contains(&outcome.job);
            if is_in_batch && outcome.subject == OutcomeSubject::Job {
                outcome.now.add(Trial {
                    evidence: Evidence::NotRun,
                    ..Trial::default()
                });
            }
        }
    }

    /// Returns the result of a command that has these jobs and these runs. `job test` is asked for jobs, and has only
    /// nothing to do if `--since` leaves none. The other commands are asked for runs.
    pub fn verdict(&self, reports: &[Report]) -> Verdict {
        let of_jobs = self.jobs.iter().filter_map(JobOutcome::counts_as);
        if self.mode == JobTestMode::JobTest {
            Verdict::combine(of_jobs.chain([Verdict::Passed]))
        } else {
            Verdict::combine(of_jobs.chain(reports.iter().filter_map(Report::counts_as)))
        }
    }

    /// Returns whether there are jobs, and each has its result without a further run.
    pub fn are_all_decided(&self) -> bool {
        !self.jobs.is_empty()
            && self.jobs.iter().all(|outcome| {
                outcome.subject != OutcomeSubject::Job || self.is_decided(&outcome.job)
            })
    }

    /// Returns what was found about the jobs, also without a run.
    pub fn findings(&self) -> impl Iterator<Item = &RunFinding> {
        self.jobs.iter().flat_map(|outcome| &outcome.now.findings)
    }
}
