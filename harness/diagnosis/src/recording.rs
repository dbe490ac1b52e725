//! Everything that the verdict of a run depends on, as a value that can be stored.

use rehearse_nomad::accept::{Criteria, OTHERS_UNTESTED};
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::report::Verdict;
use rehearse_scenario::runner::{RunRecording, StepsResult, with_possible_cause};
use serde::{Deserialize, Serialize};

use crate::accepted::{AfterAccepted, take_accepted};
use crate::untested::{blocked_for_scenario, take_untested, unfinished};
use crate::{Diagnosis, JobStandard, RunObservations, diagnose};

/// What the runner and the watcher have seen. It contains the user's jobs with their secrets.
#[derive(Serialize, Deserialize)]
pub struct WatchedRecording {
    #[serde(flatten)]
    pub run: RunRecording,
    pub(crate) seen: RunObservations,
}

impl WatchedRecording {
    /// Returns the verdict and its reason, and adds what was found.
    ///
    /// Each pass sees only the failures that those before it have left: a failure that the machine explains, or that
    /// the user has accepted, must not decide anything later.
    pub fn judge(
        &self,
        criteria: &Criteria,
        findings: &mut Vec<RunFinding>,
    ) -> (Verdict, Option<String>) {
        if self.seen.standard == JobStandard::OwnSteps {
            return self.judge_by_steps(findings);
        }

        let mut diagnoses = diagnose(&self.seen);
        if let Some(obstacle) = &self.run.obstacle {
            cast_doubt(&mut diagnoses, Diagnosis::fails, obstacle);
        }

        let accepted = take_accepted(&self.seen, criteria, &mut diagnoses);
        let mut steps = after_accepted(self.run.result(), accepted.rest);
        findings.extend(accepted.findings);
        findings.extend(unfinished(&self.seen, &diagnoses));

        let mut untested = take_untested(&self.seen, &mut diagnoses);
        let judges_each = !self.seen.dropped.is_empty();
        if judges_each && (diagnoses.iter().any(is_certain_failure) || !untested.is_empty()) {
            self.excuse_late_jobs(&mut diagnoses);
        }

        if let StepsResult::Failed { why, .. } = &mut steps
            && let Some(blocked) = blocked_for_scenario(&self.seen)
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
        let result = with_diagnoses(steps, diagnoses, judges_each, findings);
        self.run.verdict_of(result, findings)
    }

    fn judge_by_steps(&self, findings: &mut Vec<RunFinding>) -> (Verdict, Option<String>) {
        let mut steps = self.run.result();
        let mut causes = Vec::new();
        if let StepsResult::Failed { why, .. } = &mut steps {
            if self.seen.has_waited {
                causes.extend(diagnose(&self.seen).into_iter().find(Diagnosis::fails));
            }
            if let Some(blocked) = blocked_for_scenario(&self.seen) {
                let text = causes
                    .first_mut()
                    .map_or(why, |cause| &mut cause.finding.text);
                *text += &format!("; {blocked}");
            }
        }
        let result = with_diagnoses(steps, causes, false, findings);
        self.run.verdict_of(result, findings)
    }

    /// One job's mistake fails the run, but does not show that the others were late by their own fault.
    fn excuse_late_jobs(&self, diagnoses: &mut [Diagnosis]) {
        if let Some(problem) = self.run.excuse() {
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

/// Takes into account that jobs have stopped at failures which the user has accepted.
fn after_accepted(steps: StepsResult, rest: AfterAccepted) -> StepsResult {
    match (steps, rest) {
        (StepsResult::Failed { .. }, AfterAccepted::NothingLeft) => StepsResult::Passed,
        (StepsResult::Failed { .. }, AfterAccepted::OthersUntested) => StepsResult::Inconclusive {
            why: OTHERS_UNTESTED.to_owned(),
        },
        (result, _) => result,
    }
}

/// Takes the mistakes in the user's jobs into account. The first one that fails a run becomes its cause.
fn with_diagnoses(
    steps: StepsResult,
    all: Vec<Diagnosis>,
    judges_each: bool,
    findings: &mut Vec<RunFinding>,
) -> StepsResult {
    let (mut failures, warnings): (Vec<_>, Vec<_>) = all.into_iter().partition(Diagnosis::fails);
    let (mut found, mut of_step) = (Vec::new(), None);
    let result = match steps {
        StepsResult::Passed | StepsResult::Failed { .. } if !failures.is_empty() => {
            let mut timed = failures.iter().all(|cause| cause.kind.load_can_explain());
            let mut first = failures.remove(0);
            if let StepsResult::Failed {
                why,
                timed: was_timed,
            } = steps
            {
                // The details say more than the step does.
                if first.details.is_empty()
                    && !first.is_certain_cause()
                    && !judges_each
                    && why != first.finding.text
                {
                    of_step = Some(RunFindingKind::Problem.with(why));
                }
                timed &= was_timed;
            }
            let why = first.finding.text.clone();
            first.finding.kind = RunFindingKind::Cause;
            found.push(first.finding);
            found.extend(first.details);
            StepsResult::Failed { why, timed }
        }
        result => result,
    };
    for failure in failures {
        let is_first = found
            .iter()
            .all(|other| other.jobs().ne(failure.finding.jobs()));
        found.push(failure.finding);
        if judges_each && is_first {
            found.extend(failure.details);
        }
    }
    found.extend(of_step);
    found.extend(warnings.into_iter().map(|warning| warning.finding));
    findings.splice(0..0, found);
    result
}
