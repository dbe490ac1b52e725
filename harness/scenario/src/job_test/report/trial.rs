//! What the runs have shown about one version of a job.

use std::collections::BTreeSet;
use std::sync::Arc;

use rehearse_nomad::finding::{RunFinding, RunFindingKind};

use crate::accept::{self, Criteria};
use crate::job::adapt::{JobCoverage, STAND_INS};
use crate::job::observed::{JobSymptom, ObservedJob, signature};
use crate::job::stage::{JobStages, TaskStage};
use crate::job_test::diagnosis::reporting::attach_entry;
use crate::report::{Report, Verdict, assumptions};
use crate::scenario::JOB_START;

/// Of several runs, the first one with the highest of these decides.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Evidence {
    /// No run has taken place yet.
    #[default]
    Pending,
    Works,
    /// Nothing has failed, but not all of its programs have run.
    Unproven,
    /// One of its runs did not take place.
    NotRun,
    /// It has stopped at a failure that the user has accepted.
    Abandoned,
    /// A run was cut short, or this machine was too busy.
    Inconclusive,
    /// It does not start, maybe because of a substitute.
    Excused,
    Fails,
    /// Its file is invalid.
    Rejected,
}

#[derive(Clone, Default)]
pub(super) struct Trial {
    pub(super) evidence: Evidence,
    /// Why it has not passed, if that is known.
    pub(super) reason: Option<RunFinding>,
    /// The runs that it has passed, or else the one that it has not.
    pub(super) runs: Vec<Arc<Report>>,
    /// What these runs have found about it.
    pub(super) findings: Vec<RunFinding>,
    pub(super) observed: ObservedJob,
    /// Why it does not pass with `--strict` or `--require-requests`.
    pub(super) unconfirmed: Option<RunFinding>,
    /// Whether this version has come up in any run.
    pub(super) has_started: bool,
    /// How much of it these runs have tested.
    pub(super) coverage: JobCoverage,
}

impl Trial {
    /// Like [`Self::rejected`], unless the user has accepted that.
    pub(super) fn invalid(mut reason: RunFinding, criteria: &Criteria) -> Self {
        attach_entry(&mut reason);
        if criteria.accept(&mut reason) {
            let abandoned = reason.jobs().map(accept::abandoned);
            return Self {
                evidence: Evidence::Abandoned,
                findings: [reason.clone()].into_iter().chain(abandoned).collect(),
                ..Self::default()
            };
        }
        Self {
            findings: accept::advice(std::slice::from_ref(&reason)),
            ..Self::rejected(reason)
        }
    }

    pub(super) fn rejected(reason: RunFinding) -> Self {
        let remedy = reason.remedy.as_deref().unwrap_or_default();
        let error = reason.text.strip_suffix(remedy).unwrap_or(&reason.text);
        let observed = ObservedJob {
            errors: [signature(error.trim_end_matches([' ', ';', ':']))].into(),
            stages: JobStages::rejected(),
            ..ObservedJob::default()
        };
        Self {
            evidence: Evidence::Rejected,
            observed,
            reason: Some(reason),
            ..Self::default()
        }
    }

    /// Returns what one run shows; `None` if it is not about this job.
    pub(super) fn of(job: &str, run: &Arc<Report>) -> Option<Self> {
        let is_skipped = !run.not_run && run.verdict == Verdict::Skipped;
        if is_skipped || !run.jobs().contains(&job) && run.cause_in(job).is_none() {
            return None;
        }
        let findings = run.findings.iter().filter(|found| found.is_about(job));
        let mut trial = Self {
            runs: vec![Arc::clone(run)],
            findings: findings.cloned().collect(),
            observed: run.observed.get(job).cloned().unwrap_or_default(),
            unconfirmed: run
                .all(RunFindingKind::Unconfirmed)
                .find(|found| found.jobs().all(|other| other == job))
                .cloned(),
            ..Self::default()
        };
        let is_start = run.scenario == JOB_START;
        if run.not_run {
            trial.evidence = Evidence::NotRun;
        } else if run.has_abandoned(job) {
            trial.evidence = Evidence::Abandoned;
            trial.reason = trial.first(RunFindingKind::Unproven);
        } else if run.has_passed(job) {
            trial.reason = trial.first(RunFindingKind::Unproven);
            trial.evidence = if trial.reason.is_some() {
                Evidence::Unproven
            } else {
                Evidence::Works
            };
            trial.has_started = !(is_start && trial.observed.has_next);
        } else {
            let of_run = run
                .all(RunFindingKind::Cause)
                .find(|cause| run.jobs() == [job] && cause.jobs().next().is_none());
            trial.reason = run.cause_in(job).or(of_run).cloned();
            trial.evidence = match trial.reason.as_ref().map(|cause| cause.kind) {
                Some(_) if run.blames_substitute(job) => Evidence::Excused,
                None | Some(RunFindingKind::Doubt) => Evidence::Inconclusive,
                Some(RunFindingKind::Problem) if !run.blames_job() => Evidence::Fails,
                Some(_) if run.verdict == Verdict::Failed => Evidence::Fails,
                Some(_) => Evidence::Inconclusive,
            };
            if trial.evidence == Evidence::Fails && !run.observed.contains_key(job) {
                trial.observed.symptoms = trial.mistakes_before_start();
            }
            trial.has_started = trial.evidence == Evidence::Fails
                && (!trial.is_down() || trial.observed.was_updated_and_healthy);
        }
        if trial.has_started {
            trial.coverage.clone_from(&trial.observed.coverage);
        }
        Some(trial)
    }

    /// If all jobs have mistakes, their run ends before it observes anything.
    fn mistakes_before_start(&self) -> BTreeSet<JobSymptom> {
        let causes = self.all(RunFindingKind::Cause);
        let mistakes = causes.chain(self.all(RunFindingKind::Problem));
        mistakes
            .map(|mistake| JobSymptom::Error(signature(&mistake.text)))
            .collect()
    }

    /// Makes the trial of a start that of the old version. The assumptions of that run are about the new one.
    pub(super) fn of_old_version(mut self) -> Self {
        if self.observed.has_next && self.evidence <= Evidence::Unproven {
            self.has_started = true;
            self.evidence = match self.observed.first_stand_ins {
                0 => Evidence::Works,
                _ => Evidence::Unproven,
            };
        }
        self
    }

    /// Takes another run into account.
    pub(super) fn add(&mut self, mut other: Self) {
        if other.evidence > self.evidence {
            std::mem::swap(self, &mut other);
        }
        self.has_started |= other.has_started;
        self.unconfirmed = self.unconfirmed.take().or(other.unconfirmed);
        self.coverage.add(other.coverage);
        if self.evidence <= Evidence::Unproven {
            self.runs.extend(other.runs);
            self.runs.sort_by_key(|run| run.scenario != JOB_START);
            other
                .findings
                .retain(|found| !self.findings.contains(found));
            self.findings.extend(other.findings);
        }
    }

    pub(super) fn all(&self, kind: RunFindingKind) -> impl Iterator<Item = &RunFinding> {
        self.findings.iter().filter(move |found| found.kind == kind)
    }

    fn first(&self, kind: RunFindingKind) -> Option<RunFinding> {
        self.all(kind).next().cloned()
    }

    /// Returns the tasks whose programs did not run, also if the user has accepted that.
    pub(super) fn stand_ins(&self) -> impl Iterator<Item = &RunFinding> {
        self.findings
            .iter()
            .filter(|found| assumptions::topic(found) == Some(STAND_INS))
    }

    pub(super) fn has_failed(&self) -> bool {
        self.evidence >= Evidence::Excused
    }

    pub(super) fn has_run_a_program(&self) -> bool {
        self.has_started && self.coverage.has_run_any_task()
            || self.observed.stages.first_stop() >= Some(TaskStage::Started)
    }

    /// Returns whether its runs have come to their end.
    pub(super) fn has_result(&self) -> bool {
        !matches!(
            self.evidence,
            Evidence::Pending | Evidence::NotRun | Evidence::Inconclusive
        )
    }

    /// Returns whether it has not passed the run that starts it.
    pub(super) fn has_failed_to_start(&self) -> bool {
        self.evidence >= Evidence::Abandoned && self.runs.iter().any(|run| run.starts_jobs())
    }

    /// Returns whether it has stopped, and has not only lost requests or data.
    fn is_down(&self) -> bool {
        let only_starts = self.runs.iter().all(|run| run.scenario == JOB_START);
        self.has_failed() && (only_starts || self.all(RunFindingKind::Down).next().is_some())
    }

    /// Returns the scenario that the old version must run for a comparison; `None` if its start shows enough.
    pub(super) fn scenario_to_compare(&self, old_start: &Self) -> Option<&str> {
        let scenario = match self.evidence {
            Evidence::Unproven => JOB_START,
            Evidence::Excused | Evidence::Fails => &self.runs.first()?.scenario,
            Evidence::Rejected if old_start.evidence == Evidence::Pending => JOB_START,
            _ => return None,
        };
        let is_known = match old_start.evidence {
            Evidence::Works => {
                scenario == JOB_START
                    || self.observed.fails_where_old_started
                    || self.needs_new_substitute(old_start)
            }
            Evidence::Unproven => scenario == JOB_START || self.is_down(),
            _ => old_start.has_failed(),
        };
        (!is_known).then_some(scenario)
    }

    /// Returns whether a substitute that the old version did not get may be what keeps it from passing.
    pub(super) fn needs_new_substitute(&self, old: &Self) -> bool {
        match self.evidence {
            Evidence::Excused => !self.observed.suspects.is_subset(&old.observed.substitutes),
            Evidence::Unproven => {
                old.evidence == Evidence::Works
                    || self.observed.last_stand_ins > old.observed.first_stand_ins
            }
            _ => false,
        }
    }

    /// Returns whether its file has a mistake that keeps it from being placed, and that the old one did not have.
    pub(super) fn has_new_mistake(&self, old: &Self) -> bool {
        let mut new = self.observed.symptoms.difference(&old.observed.symptoms);
        old.evidence != Evidence::Rejected
            && new.any(|symptom| matches!(symptom, JobSymptom::Error(_)))
    }

    /// Two failures of which nothing is known are not the same.
    pub(super) fn has_same_symptoms(&self, old: &Self) -> bool {
        let symptoms = self.symptoms();
        !symptoms.is_empty() && symptoms.is_subset(&old.symptoms())
    }

    /// Returns what is the same for the same mistake in another version.
    fn symptoms(&self) -> BTreeSet<JobSymptom> {
        let ObservedJob {
            errors, symptoms, ..
        } = &self.observed;
        if self.is_down() && !errors.is_empty() {
            errors.iter().cloned().map(JobSymptom::Error).collect()
        } else {
            symptoms.clone()
        }
    }
}
