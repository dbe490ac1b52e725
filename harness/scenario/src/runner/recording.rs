//! Everything that the verdict of a run depends on, as a value that can be stored.

use rehearse_nomad::accept::Criteria;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::sentence::followed_by;
use serde::{Deserialize, Serialize};

use super::HostProblems;
use super::result::{StepsResult, with_possible_cause};
use crate::job_test::diagnosis::{self, Diagnosis, RunObservations};
use crate::report::Verdict;

/// What a run has seen. It contains the user's jobs with their secrets.
#[derive(Serialize, Deserialize)]
pub struct RunRecording {
    pub(super) steps: StepsResult,
    pub(super) seen: RunObservations,
    /// Why the clients cannot start tasks on this machine, whatever the jobs are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) obstacle: Option<String>,
    /// Whether a step has given the cluster all the time that the load asks for, and its state has stayed wrong.
    #[serde(default)]
    pub(super) has_stayed_wrong: bool,
    /// The load of the machine during the run.
    pub load: HostProblems,
}

impl RunRecording {
    /// Returns the verdict and its reason, and adds what was found.
    ///
    /// Each pass sees only the failures that those before it have left: a failure that the machine explains, or that
    /// the user has accepted, must not decide anything later.
    pub fn judge(
        &self,
        criteria: &Criteria,
        findings: &mut Vec<RunFinding>,
    ) -> (Verdict, Option<String>) {
        let mut diagnoses = diagnosis::diagnose(&self.seen);
        if let Some(obstacle) = &self.obstacle {
            cast_doubt(&mut diagnoses, Diagnosis::fails, obstacle);
        }

        let accepted = diagnosis::take_accepted(&self.seen, criteria, &mut diagnoses);
        let steps = self.steps.clone().despite(self.obstacle.clone());
        let mut steps = steps.after_accepted(accepted.rest);
        findings.extend(accepted.findings);
        findings.extend(diagnosis::unfinished(&self.seen, &diagnoses));

        let mut untested = diagnosis::take_untested(&self.seen, &mut diagnoses);
        let judges_each = !self.seen.dropped.is_empty();
        if judges_each && (diagnoses.iter().any(is_certain_failure) || !untested.is_empty()) {
            self.excuse_late_jobs(&mut diagnoses);
        }

        if let StepsResult::Failed { why, .. } = &mut steps
            && let Some(blocked) = diagnosis::blocked_for_scenario(&self.seen)
        {
            *why += &format!("; {blocked}");
        }
        if matches!(steps, StepsResult::Passed | StepsResult::Failed { .. })
            && let Some(doubt) = self.decisive_doubt(&mut untested, &mut diagnoses)
        {
            doubt.kind = RunFindingKind::Cause;
            let why = doubt.text.clone();
            steps = StepsResult::Inconclusive { why };
        }

        findings.splice(0..0, untested);
        let result = steps.with_diagnoses(diagnoses, judges_each, findings);
        let result = self.explain_by_load(result, findings);
        (result.verdict(), result.into_reason())
    }

    /// Returns the problem of the machine that may have made something late.
    fn excuse(&self) -> Option<&String> {
        if self.has_stayed_wrong {
            return self.load.disk.as_ref();
        }
        self.load.busy.as_ref().or(self.load.disk.as_ref())
    }

    /// One job's mistake fails the run, but does not show that the others were late by their own fault.
    fn excuse_late_jobs(&self, diagnoses: &mut [Diagnosis]) {
        if let Some(problem) = self.excuse() {
            let is_late = |found: &Diagnosis| found.fails() && found.kind.load_can_explain();
            cast_doubt(diagnoses, is_late, problem);
        }
    }

    /// Returns the finding about an untested job that makes the run inconclusive. A failure outweighs it.
    fn decisive_doubt<'f>(
        &self,
        untested: &'f mut [RunFinding],
        diagnoses: &'f mut [Diagnosis],
    ) -> Option<&'f mut RunFinding> {
        if diagnoses.iter().any(Diagnosis::fails) {
            return None;
        }
        if let Some(first) = untested.first_mut() {
            return Some(first);
        }
        if !self.seen.lacks_only_untestable_jobs() {
            return None;
        }

        let mut findings = diagnoses.iter_mut().map(|found| &mut found.finding);
        findings.find(|finding| finding.kind == RunFindingKind::Doubt)
    }

    /// Lets the machine's problems explain a missed time limit. For any other result they are only notes.
    fn explain_by_load(&self, result: StepsResult, findings: &mut Vec<RunFinding>) -> StepsResult {
        let HostProblems { stall, busy, disk } = &self.load;
        let result = result.excused_by(stall.as_ref());
        if let StepsResult::Failed { timed: true, .. } = result {
            return result.excused_by(self.excuse());
        }

        for problem in busy.iter().chain(disk) {
            let text = followed_by("the times of this run may be too long", problem);
            findings.push(RunFindingKind::Note.with(text));
        }
        result
    }
}

fn is_certain_failure(found: &Diagnosis) -> bool {
    found.fails() && !found.kind.load_can_explain()
}

/// Turns failures into doubts, because `problem` may have caused them.
fn cast_doubt(diagnoses: &mut [Diagnosis], applies: impl Fn(&Diagnosis) -> bool, problem: &str) {
    for found in diagnoses.iter_mut().filter(|found| applies(found)) {
        found.finding.kind = RunFindingKind::Doubt;
        found.finding.text = with_possible_cause(&found.finding.text, problem);
    }
}
