//! What the runs have shown about a job.

use std::sync::Arc;

use rehearse_job::adapt::STAND_INS;
use rehearse_job::stage::TaskStage;
use rehearse_nomad::accept::attach_entry;
use rehearse_nomad::accept::{self, Acceptance, ConcernKind, Criteria};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::report::{Report, Verdict, assumptions};
use rehearse_scenario::scenario::JOB_START;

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
    /// The earliest stage at which one of its tasks has stopped.
    pub(super) stop: Option<TaskStage>,
    /// Why it does not pass with `--strict` or `--require-requests`.
    pub(super) unconfirmed: Option<RunFinding>,
    /// Whether this version has come up in any run.
    pub(super) has_started: bool,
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

    fn rejected(reason: RunFinding) -> Self {
        Self {
            evidence: Evidence::Rejected,
            reason: Some(reason),
            ..Self::default()
        }
    }

    /// Returns the result of a changed input that no run reads.
    pub(super) fn unread(name: &str, reason: RunFinding, criteria: &Criteria) -> Self {
        let mut reason = ConcernKind::Unread.of(name).with(reason);
        if criteria.accept(&mut reason) {
            return Self {
                evidence: Evidence::Abandoned,
                findings: vec![reason],
                ..Self::default()
            };
        }
        Self {
            evidence: Evidence::Unproven,
            findings: accept::advice(std::slice::from_ref(&reason)),
            reason: Some(reason),
            ..Self::default()
        }
    }

    /// Applies to a job whose old version was valid. An entry from before the change does not accept that it is not.
    pub(super) fn despite_valid_old_version(self, criteria: &Criteria) -> Self {
        let is_lasting = |entry: Acceptance| {
            entry.kind == ConcernKind::Invalid && criteria.accepted_before_change(&entry)
        };
        let Some(mut reason) = self
            .all(RunFindingKind::Accepted)
            .find(|found| Acceptance::of(found).is_some_and(is_lasting))
            .cloned()
        else {
            return self;
        };

        reason.kind = RunFindingKind::Problem;
        Acceptance::detach_from(&mut reason);
        let worse = RunFindingKind::Worse.with("it was valid, so no entry accepts that it is not");
        Self {
            findings: vec![worse],
            ..Self::rejected(reason)
        }
    }

    /// Returns what one run shows; `None` if it is not about this job.
    pub(super) fn of(job: &str, run: &Arc<Report>) -> Option<Self> {
        let is_skipped = !run.not_run && run.verdict == Verdict::Skipped;
        if is_skipped || !run.jobs().contains(&job) && run.cause_in(job).is_none() {
            return None;
        }
        let findings = run.findings.iter().filter(|found| found.is_about(job));
        let observed = run.observed.get(job).cloned().unwrap_or_default();
        let mut trial = Self {
            runs: vec![Arc::clone(run)],
            findings: findings.cloned().collect(),
            stop: observed.stages.first_stop(),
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
            trial.has_started = !(is_start && observed.has_next);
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
            // It may only have lost requests or data.
            trial.has_started =
                trial.evidence == Evidence::Fails && !is_start && trial.stop.is_none();
        }
        Some(trial)
    }

    /// Takes another run into account.
    pub(super) fn add(&mut self, mut other: Self) {
        if other.evidence > self.evidence {
            std::mem::swap(self, &mut other);
        }
        self.has_started |= other.has_started;
        self.unconfirmed = self.unconfirmed.take().or(other.unconfirmed);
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

    /// Returns whether it has not passed the run that starts it.
    pub(super) fn has_failed_to_start(&self) -> bool {
        self.evidence >= Evidence::Abandoned && self.runs.iter().any(|run| run.starts_jobs())
    }
}
