//! The one result of each job. It exists before any cluster, each run adds to it, and all outputs read it.

use std::fmt;
use std::sync::Arc;

use rehearse_nomad::finding::{FileLocation, RunFinding, RunFindingSubject};
use rehearse_nomad::secrets::RunSecrets;

use super::comparison::{Relation, VersionComparison};
use super::trial::{Evidence, Trial};
use crate::accept::Criteria;
use crate::job::JobTestMode;
use crate::job::adapt::{JobDiff, UntestedChange};
use crate::report::{Report, Verdict};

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

/// What the change of `--since` has done to a job.
#[derive(Clone, Default)]
pub enum ChangeSinceCommit {
    #[default]
    None,
    Diff(Arc<JobDiff>),
    /// The user leaves the job out. With the reason for which Nomad would reject it, if there is one.
    Skipped(Option<RunFinding>),
    /// A source or an input of jobs has changed, which no run reads.
    Unfollowed(UntestedChange),
}

#[derive(Clone, Default)]
pub(super) struct JobOutcome {
    pub(super) job: String,
    pub(super) file: Option<FileLocation>,
    pub(super) change: ChangeSinceCommit,
    /// The parts of the change that have not run, and that no `--fact` confirms.
    pub(super) untested: Vec<UntestedChange>,
    /// How many other parts have not run.
    pub(super) confirmed: usize,
    pub(super) now: Trial,
    /// Its version before that change.
    before: Trial,
    pub(super) comparison: Option<VersionComparison>,
}

impl JobOutcome {
    pub(super) fn result(&self) -> JobResult {
        match self.now.evidence {
            Evidence::Fails | Evidence::Rejected => JobResult::Failed,
            Evidence::Excused if self.is(Relation::Worse) => JobResult::Failed,
            _ if self.now.unconfirmed.is_some() || !self.untested.is_empty() => {
                JobResult::NotTested
            }
            Evidence::Works if self.now.has_started => JobResult::Passed,
            Evidence::Abandoned if self.now.reason.is_none() => JobResult::Accepted,
            _ => JobResult::NotTested,
        }
    }

    pub(super) fn relation(&self) -> Option<Relation> {
        Some(self.comparison.as_ref()?.relation)
    }

    pub(super) fn is(&self, relation: Relation) -> bool {
        self.relation() == Some(relation)
    }

    fn is_new(&self) -> bool {
        matches!(&self.change, ChangeSinceCommit::Diff(diff) if diff.is_new_job)
    }

    pub(super) fn is_skipped(&self) -> bool {
        matches!(self.change, ChangeSinceCommit::Skipped(_))
    }

    /// Returns whether a part of its change has not run, and the user has confirmed each such part.
    pub(super) fn is_confirmed(&self) -> bool {
        self.confirmed > 0 && self.untested.is_empty()
    }

    /// Returns whether it has changed, and the runs say neither that the change works nor that it breaks something.
    pub(super) fn is_untested_change(&self) -> bool {
        let is_open = self.result() == JobResult::NotTested && !self.is_confirmed();
        !self.untested.is_empty() || matches!(self.change, ChangeSinceCommit::Diff(_)) && is_open
    }

    /// Finds the parts of its change that the runs so far have not tested.
    fn judge_change(&mut self, criteria: &ChangeCriteria) {
        let now = &self.now;
        let has_failed_before = now.has_failed() && self.is(Relation::NoWorse);
        let has_run = now.has_started && (now.evidence <= Evidence::Unproven || has_failed_before);
        let is_stuck = has_failed_before
            || now.evidence == Evidence::Excused && self.result() == JobResult::NotTested;
        let all = match &self.change {
            ChangeSinceCommit::Diff(diff) if has_run => {
                diff.untested(&self.job, &now.coverage, &criteria.secrets)
            }
            ChangeSinceCommit::Diff(diff) if is_stuck => vec![diff.all_untested(&self.job)],
            ChangeSinceCommit::Unfollowed(file) => vec![file.clone()],
            // Nothing can confirm a change that fails, or whose run has not come to its end.
            ChangeSinceCommit::Diff(_)
            | ChangeSinceCommit::Skipped(_)
            | ChangeSinceCommit::None => Vec::new(),
        };
        let (confirmed, untested): (Vec<_>, Vec<_>) = all
            .into_iter()
            .partition(|part| part.is_confirmed_by(&criteria.facts));
        self.confirmed = confirmed.len();
        self.untested = if criteria.fails_on_untested {
            Vec::from_iter(untested.into_iter().map(UntestedChange::with_confirmation))
        } else {
            untested
        };

        let has_run_all = has_run && self.confirmed == 0 && self.untested.is_empty();
        // What has not run has not changed either.
        if has_run_all
            && matches!(self.change, ChangeSinceCommit::Diff(_))
            && self.now.evidence == Evidence::Unproven
        {
            (self.now.evidence, self.now.reason) = (Evidence::Works, None);
        }
    }
}

/// The options that decide what becomes of a change that has not run.
#[derive(Clone, Default)]
pub struct ChangeCriteria {
    /// `--fail-on untested`.
    pub fails_on_untested: bool,
    /// The values of `--fact`.
    pub facts: Vec<String>,
    pub secrets: RunSecrets,
}

#[derive(Clone, Default)]
pub struct JobOutcomes {
    pub(super) jobs: Vec<JobOutcome>,
    pub mode: JobTestMode,
    pub criteria: Criteria,
    pub of_changes: ChangeCriteria,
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
    pub fn add_job(&mut self, job: &str, file: &str, change: ChangeSinceCommit) {
        let criteria = self.of_changes.clone();
        let outcome = self.entry(job);
        (outcome.file, outcome.change) = (FileLocation::parse(file), change);
        outcome.judge_change(&criteria);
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
            outcome
                .now
                .add(Trial::invalid(reason.clone(), &self.criteria));
        }
    }

    /// Records what the check of its file says of the old version of a job that it rejects now.
    pub fn record_old_check(&mut self, job: &str, rejection: Option<RunFinding>) {
        let not_run = Trial {
            evidence: Evidence::NotRun,
            ..Trial::default()
        };
        self.entry(job).before = rejection.map_or(not_run, Trial::rejected);
    }

    pub fn record(&mut self, run: &Report) {
        self.record_old_start(run);
        if self.jobs.is_empty() {
            return;
        }
        let run = Arc::new(run.clone());
        for outcome in &mut self.jobs {
            if let Some(trial) = Trial::of(&outcome.job, &run) {
                let stored = trial.findings.iter().find_map(VersionComparison::stored);
                outcome.comparison = outcome.comparison.take().or(stored);
                outcome.now.add(trial);
                outcome.judge_change(&self.of_changes);
            }
        }
    }

    /// Records that a run for all jobs has not taken place.
    pub fn record_missing_run(&mut self) {
        for outcome in &mut self.jobs {
            outcome.now.add(Trial {
                evidence: Evidence::NotRun,
                ..Trial::default()
            });
        }
    }

    /// Keeps what the first start shows about the jobs as they were before the change.
    pub fn record_old_start(&mut self, run: &Report) {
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
    pub fn compare(&mut self, old: &Self) -> Vec<RunFinding> {
        for outcome in &mut self.jobs {
            if outcome.now.scenario_to_compare(&outcome.before).is_some() {
                let same = old.jobs.iter().find(|other| other.job == outcome.job);
                outcome.before = same.map(|same| same.now.clone()).unwrap_or_default();
            }
            outcome.comparison = if outcome.is_new() {
                VersionComparison::of_new_job(&outcome.now)
            } else {
                VersionComparison::between(&outcome.before, &outcome.now)
            };
            outcome.judge_change(&self.of_changes);
        }

        let findings = self.jobs.iter().filter_map(|outcome| {
            let finding = outcome.comparison.as_ref()?.finding.clone();
            Some(finding.about(RunFindingSubject::Job(outcome.job.clone())))
        });
        findings.collect()
    }

    /// Returns how a job counts for the exit code. One that does not count is skipped.
    pub(super) fn verdict_of(&self, outcome: &JobOutcome) -> Verdict {
        let is_strict = self.of_changes.fails_on_untested;
        if is_strict && outcome.is_untested_change() {
            return Verdict::Inconclusive;
        }

        let is_excused = match outcome.relation() {
            Some(Relation::NoWorse) => true,
            Some(Relation::NewJob | Relation::NewSubstitute) => !is_strict,
            Some(Relation::Worse) | None => false,
        };
        let lacks_only_lines =
            outcome.now.evidence <= Evidence::Works && !outcome.untested.is_empty();
        let is_accepted = outcome.is_confirmed() && outcome.result() == JobResult::NotTested;
        if !(is_excused || outcome.is_skipped() || lacks_only_lines || is_accepted) {
            outcome.result().verdict()
        } else if outcome.now.unconfirmed.is_some() {
            Verdict::Inconclusive
        } else {
            Verdict::Skipped
        }
    }

    /// Returns whether these are the outcomes of `--since`.
    pub(super) fn is_about_change(&self) -> bool {
        self.jobs.iter().any(|outcome| {
            outcome.comparison.is_some() || !matches!(outcome.change, ChangeSinceCommit::None)
        })
    }

    /// Returns the result of a command that has these jobs and these runs. `job test` is asked for jobs, and has only
    /// nothing to do if `--since` leaves none. The other commands are asked for runs.
    pub fn verdict(&self, reports: &[Report]) -> Verdict {
        let of_jobs = self
            .jobs
            .iter()
            .filter_map(|outcome| self.counts_as(outcome));
        if self.mode == JobTestMode::JobTest {
            Verdict::combine(of_jobs.chain([Verdict::Passed]))
        } else {
            Verdict::combine(of_jobs.chain(reports.iter().filter_map(Report::counts_as)))
        }
    }

    pub(super) fn counts_as(&self, outcome: &JobOutcome) -> Option<Verdict> {
        Some(self.verdict_of(outcome)).filter(|verdict| *verdict != Verdict::Skipped)
    }

    /// Returns whether there are jobs, and each has its result without a further run.
    pub fn are_all_decided(&self) -> bool {
        !self.jobs.is_empty()
            && self
                .jobs
                .iter()
                .all(|outcome| self.is_decided(&outcome.job))
    }

    /// Returns what was found about the jobs, also without a run.
    pub fn findings(&self) -> impl Iterator<Item = &RunFinding> {
        self.jobs.iter().flat_map(|outcome| &outcome.now.findings)
    }
}
