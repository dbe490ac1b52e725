//! The one result of each job. It exists before any cluster, each run adds to it, and all outputs read it.

use std::fmt;
use std::sync::Arc;

use super::trial::{Evidence, Trial};
use crate::finding::{Finding, Kind, Place, Subject};
use crate::report::{FullReport, Verdict};

/// The worst of several results counts, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobResult {
    /// Its own programs have got through all its runs.
    Passed,
    NotTested,
    Failed,
}

impl JobResult {
    /// Returns the verdict that has the same colour and the same exit code.
    pub fn verdict(self) -> Verdict {
        match self {
            Self::Passed => Verdict::Passed,
            Self::NotTested => Verdict::Inconclusive,
            Self::Failed => Verdict::Failed,
        }
    }
}

impl fmt::Display for JobResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Passed => "passed",
            Self::NotTested => "not tested",
            Self::Failed => "failed",
        })
    }
}

#[derive(Clone, Default)]
pub(super) struct JobOutcome {
    pub(super) job: String,
    pub(super) file: Option<Place>,
    /// Whether the change of `--since` touches it.
    pub(super) is_changed: bool,
    pub(super) now: Trial,
    /// Its version before that change.
    before: Trial,
    pub(super) comparison: Option<Finding>,
}

impl JobOutcome {
    pub(super) fn result(&self) -> JobResult {
        match self.now.evidence {
            Evidence::Works if self.now.has_started => JobResult::Passed,
            Evidence::Fails | Evidence::Rejected => JobResult::Failed,
            Evidence::Excused if self.is(Kind::Worse) => JobResult::Failed,
            _ => JobResult::NotTested,
        }
    }

    pub(super) fn is(&self, comparison: Kind) -> bool {
        self.comparison
            .as_ref()
            .is_some_and(|found| found.kind == comparison)
    }

    /// Returns whether it has changed, and the runs say neither that the change works nor that it breaks something.
    pub(super) fn is_untested_change(&self) -> bool {
        let stops_as_before = self.is(Kind::NoWorse) && !self.now.has_started;
        self.is_changed && (self.result() == JobResult::NotTested || stops_as_before)
    }
}

#[derive(Clone, Default)]
pub struct JobOutcomes {
    pub(super) jobs: Vec<JobOutcome>,
    /// Whether the jobs decide the exit code, as in `job test`. In `run app`, the runs do.
    pub decide_exit: bool,
    /// `--fail-on untested`.
    pub fails_on_untested: bool,
}

impl JobOutcomes {
    /// Returns the outcomes that stored reports show.
    pub(crate) fn of(reports: &[FullReport]) -> Self {
        let mut outcomes = Self::default();
        for report in reports {
            outcomes.record(report);
        }
        outcomes
    }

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
    pub fn add_job(&mut self, job: &str, file: &str, is_changed: bool) {
        let outcome = self.entry(job);
        (outcome.file, outcome.is_changed) = (Place::parse(file), is_changed);
    }

    /// Decides the job whose file this finding rejects.
    pub fn reject(&mut self, reason: &Finding) {
        for outcome in self
            .jobs
            .iter_mut()
            .filter(|outcome| reason.is_about(&outcome.job))
        {
            outcome.now.add(Trial::rejected(reason.clone()));
        }
    }

    /// Records what the check of its file says of the old version of a job that it rejects now.
    pub fn record_old_check(&mut self, job: &str, rejection: Option<Finding>) {
        let not_run = Trial {
            evidence: Evidence::NotRun,
            ..Trial::default()
        };
        self.entry(job).before = rejection.map_or(not_run, Trial::rejected);
    }

    pub fn record(&mut self, run: &FullReport) {
        self.record_old_start(run);
        if self.jobs.is_empty() {
            return;
        }
        let run = Arc::new(run.clone());
        for outcome in &mut self.jobs {
            if let Some(trial) = Trial::of(&outcome.job, &run) {
                let stored = trial
                    .all(Kind::NoWorse)
                    .chain(trial.all(Kind::Worse))
                    .next()
                    .cloned();
                outcome.comparison = outcome.comparison.take().or(stored);
                outcome.now.add(trial);
            }
        }
    }

    /// Keeps what the first start shows about the jobs as they were before the change.
    pub fn record_old_start(&mut self, run: &FullReport) {
        if !run.starts_jobs() {
            return;
        }
        let run = Arc::new(run.clone());
        for job in run.jobs() {
            let outcome = self.entry(job);
            if outcome.before.evidence == Evidence::Pending
                && let Some(trial) = Trial::of(job, &run).filter(|trial| trial.observed.is_baseline)
            {
                outcome.before = trial.of_old_version();
            }
        }
    }

    /// Withdraws the start of a job's old version, which has crashed right afterwards.
    pub fn doubt_old_start(&mut self, job: &str) {
        self.entry(job).before.evidence = Evidence::Inconclusive;
    }

    /// Returns the jobs that cannot be compared yet, each with the scenario that its old version must run.
    pub fn to_compare(&self) -> Vec<(String, String)> {
        let mut open = Vec::new();
        for outcome in &self.jobs {
            if let Some(scenario) = outcome.now.scenario_to_compare(&outcome.before) {
                open.push((outcome.job.clone(), scenario.to_owned()));
            }
        }
        open
    }

    /// Compares each job with its old version, and returns the findings. `old` has the runs for [`Self::to_compare`].
    pub fn compare(&mut self, old: &Self) -> Vec<Finding> {
        for outcome in &mut self.jobs {
            if outcome.now.scenario_to_compare(&outcome.before).is_some() {
                let same = old.jobs.iter().find(|other| other.job == outcome.job);
                outcome.before = same.map(|same| same.now.clone()).unwrap_or_default();
            }
            let found = outcome.now.compared_with(&outcome.before);
            outcome.comparison = found.map(|found| found.about(Subject::Job(outcome.job.clone())));
        }
        self.jobs
            .iter()
            .filter_map(|outcome| outcome.comparison.clone())
            .collect()
    }

    /// Returns how a job counts for the exit code. One that is no worse than before is skipped.
    pub(super) fn verdict_of(&self, outcome: &JobOutcome) -> Verdict {
        if self.fails_on_untested && outcome.is_untested_change() {
            Verdict::Inconclusive
        } else if outcome.is(Kind::NoWorse) {
            Verdict::Skipped
        } else {
            outcome.result().verdict()
        }
    }

    /// Returns the worst verdict of the jobs that count, if any do.
    pub fn worst(&self) -> Option<Verdict> {
        let verdicts = self.jobs.iter().map(|outcome| self.verdict_of(outcome));
        verdicts
            .filter(|verdict| *verdict != Verdict::Skipped)
            .max()
    }
}
