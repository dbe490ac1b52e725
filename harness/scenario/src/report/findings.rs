//! What a report's findings say about the run and its jobs.

use rehearse_nomad::accept::{self, Acceptance, ConcernKind, Criteria};
use rehearse_nomad::finding::{self, RunFinding, RunFindingKind};

use super::{Report, StepReport, Verdict};

impl Report {
    /// Returns its findings of one kind.
    pub fn all(&self, kind: RunFindingKind) -> impl Iterator<Item = &RunFinding> {
        of_kind(&self.findings, kind)
    }

    /// Returns what it has found apart from the [reason](Self::reason), as sentences. Their words may change.
    pub fn notes(&self) -> Vec<String> {
        finding::to_notes(&self.findings)
    }

    /// Returns its findings of these kinds as notes.
    pub fn notes_of(&self, kinds: &[RunFindingKind]) -> Vec<String> {
        let findings = self.findings.iter();
        finding::to_notes(findings.filter(|found| kinds.contains(&found.kind)))
    }

    pub fn add_notes(&mut self, texts: impl IntoIterator<Item = String>) {
        for text in texts {
            self.findings.push(RunFindingKind::Note.with(text));
        }
    }

    /// Returns the step at which the run ended, if it did not pass.
    pub fn failed_step(&self) -> Option<&StepReport> {
        let last = self
            .steps
            .last()
            .filter(|step| step.verdict != Verdict::Passed);
        // A run continues after a broken rule. The first one is its reason, unless a later crash has replaced that.
        match self.scheduler.violations.first() {
            Some(first) if last.map(|step| &step.seen) != self.reason.as_ref() => {
                self.steps.iter().find(|step| step.number == first.step)
            }
            _ => last,
        }
    }

    /// Returns the number and the location of [`Self::failed_step`], e.g. `6 of 6 (api.scenario.hcl:24)`.
    pub(super) fn failed_step_position(&self) -> Option<String> {
        let position = format!("{} of {}", self.failed_step()?.number, self.steps_total);
        Some(match &self.failed_step_location {
            Some(location) => format!("{position} ({location})"),
            None => position,
        })
    }

    /// Returns whether the scenario cannot run here, and the user has not asked for it, or has accepted that.
    pub fn is_left_out(&self) -> bool {
        self.all(RunFindingKind::LeftOut).next().is_some()
    }

    /// Returns how it counts for the result of its command; `None` if it is left out.
    pub fn counts_as(&self) -> Option<Verdict> {
        if !self.is_left_out() {
            return Some(self.verdict);
        }
        // The user has named it, and is content.
        self.all(RunFindingKind::Accepted)
            .filter_map(Acceptance::of)
            .any(|entry| entry.kind == ConcernKind::Skipped)
            .then_some(Verdict::Passed)
    }

    /// Returns the word for its result.
    pub fn word(&self) -> &'static str {
        if self.not_run {
            "not run"
        } else if self.is_left_out() {
            "left out"
        } else {
            self.verdict.word()
        }
    }

    /// Completes its verdict with what the user has asked for. `is_named` is whether they have named its scenario.
    pub fn judge_by(&mut self, criteria: &Criteria, is_named: bool) {
        if self.verdict == Verdict::Skipped {
            return self.judge_skip(criteria, is_named);
        }

        criteria.apply(&mut self.findings);
        let doubt = self
            .findings
            .iter()
            .find(|found| accept::withholds_pass(found));
        if let (Verdict::Passed, Some(doubt)) = (self.verdict, doubt) {
            self.reason = Some(doubt.text.clone());
            self.verdict = Verdict::Inconclusive;
            self.lacks_only_proof = true;
        }
    }

    fn judge_skip(&mut self, criteria: &Criteria, is_named: bool) {
        // Nothing ran, so nothing ran as a stand-in.
        self.findings.retain(|found| !accept::withholds_pass(found));

        let entry = ConcernKind::Skipped.of(&self.scenario);
        if is_named {
            let mut finding = entry.with(RunFindingKind::Note.with("it did not run"));
            if !criteria.accept(&mut finding) {
                return self.findings.push(accept::how_to_accept([&entry]));
            }
            self.findings.push(finding);
        }
        let text = format!("`{}` does not count for the result", self.scenario);
        self.findings.push(RunFindingKind::LeftOut.with(text));
    }

    /// Returns the user's jobs that the run is about.
    pub fn jobs(&self) -> Vec<&str> {
        self.all(RunFindingKind::Jobs)
            .flat_map(RunFinding::jobs)
            .collect()
    }

    /// Returns whether its scenario has only started the user's jobs.
    pub fn starts_jobs(&self) -> bool {
        self.scenario == crate::scenario::JOB_START && !self.not_run && !self.jobs().is_empty()
    }

    /// Returns why a job has not passed, if the run has found that in the job itself.
    pub fn cause_in(&self, job: &str) -> Option<&RunFinding> {
        let kinds = [
            RunFindingKind::Cause,
            RunFindingKind::Problem,
            RunFindingKind::Doubt,
        ];
        kinds
            .into_iter()
            .flat_map(|kind| self.all(kind))
            .find(|finding| finding.is_about(job))
    }

    /// Returns whether a job has not started, and a substitute may be the reason.
    pub fn blames_substitute(&self, job: &str) -> bool {
        self.all(RunFindingKind::Substitute)
            .any(|found| found.is_about(job))
    }

    /// Returns whether one of its jobs has got through all steps.
    pub fn has_passed(&self, job: &str) -> bool {
        let is_listed = self
            .all(RunFindingKind::PassedJobs)
            .any(|passed| passed.is_about(job));
        let has_all_passed = self.verdict == Verdict::Passed || self.lacks_only_proof;
        (has_all_passed || is_listed) && !self.has_abandoned(job)
    }

    /// Returns whether a job has stopped at a failure that the user has accepted.
    pub fn has_abandoned(&self, job: &str) -> bool {
        self.all(RunFindingKind::Abandoned)
            .any(|found| found.is_about(job))
    }

    /// Returns whether a cause of its failure is about a job.
    pub fn blames_job(&self) -> bool {
        self.all(RunFindingKind::Cause)
            .any(|cause| cause.jobs().next().is_some())
    }

    /// If some jobs have failed, names the others. They must have got through all steps.
    pub fn add_passed_jobs(&mut self) {
        let mut jobs = Vec::from_iter(self.jobs().into_iter().map(str::to_owned));
        jobs.retain(|job| self.cause_in(job).is_none() && !self.has_abandoned(job));
        if !jobs.is_empty() && self.blames_job() {
            self.findings
                .push(RunFindingKind::PassedJobs.listing(&jobs));
        }
    }

    /// Returns the scenario's name, with the user's jobs if it ran any.
    pub fn title(&self) -> String {
        match self.all(RunFindingKind::Jobs).next() {
            Some(jobs) => format!("{} of {}", self.scenario, jobs.text),
            None => self.scenario.clone(),
        }
    }

    /// Returns how much of the user's application took part.
    pub fn tested(&self) -> Option<String> {
        let parts = [
            RunFindingKind::Tested,
            RunFindingKind::NoRequests,
            RunFindingKind::OnlyChecks,
        ]
        .into_iter();
        let texts = Vec::from_iter(
            parts
                .flat_map(|kind| self.all(kind))
                .map(|part| &*part.text),
        );
        (!texts.is_empty()).then(|| texts.join("; "))
    }
}

pub(super) fn of_kind(
    findings: &[RunFinding],
    kind: RunFindingKind,
) -> impl Iterator<Item = &RunFinding> {
    findings.iter().filter(move |found| found.kind == kind)
}

/// Returns the findings of one kind in these reports, each once.
pub fn distinct<'r>(
    kind: RunFindingKind,
    reports: impl IntoIterator<Item = &'r Report>,
) -> Vec<&'r RunFinding> {
    let mut findings = Vec::new();
    for finding in reports.into_iter().flat_map(|report| report.all(kind)) {
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }
    findings
}
