//! Everything that the verdict of a run depends on, as a value that can be stored.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use serde::{Deserialize, Serialize};

use super::HostProblems;
use super::result::StepsResult;
use crate::accept::Criteria;
use crate::job_test::diagnosis::{self, RunObservations};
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
    pub fn judge(
        &self,
        criteria: &Criteria,
        findings: &mut Vec<RunFinding>,
    ) -> (Verdict, Option<String>) {
        let HostProblems { stall, busy, disk } = &self.load;
        let excuse = busy
            .as_ref()
            .filter(|_| !self.has_stayed_wrong)
            .or(disk.as_ref());
        let mut diagnoses = diagnosis::diagnose(&self.seen);
        if let Some(obstacle) = &self.obstacle {
            for found in diagnoses.iter_mut().filter(|found| found.fails()) {
                found.finding.kind = RunFindingKind::Doubt;
                found.finding.text += &format!("; but {obstacle}");
            }
        }
        let accepted = diagnosis::take_accepted(&self.seen, criteria, &mut diagnoses);
        let steps = self.steps.clone().despite(self.obstacle.clone());
        let mut steps = steps.after_accepted(accepted.rest);
        findings.extend(accepted.findings);
        findings.extend(diagnosis::states(&self.seen, &diagnoses));
        let mut untested = diagnosis::take_untested(&self.seen, &mut diagnoses);
        let judges_each = !self.seen.dropped.is_empty();
        let is_certain =
            |found: &diagnosis::Diagnosis| found.fails() && !found.kind.load_can_explain();
        // One job's mistake fails the run, but does not show that the others were late by their own fault.
        if judges_each
            && (diagnoses.iter().any(is_certain) || !untested.is_empty())
            && let Some(problem) = excuse
        {
            for found in diagnoses
                .iter_mut()
                .filter(|found| found.fails() && !is_certain(found))
            {
                found.finding.kind = RunFindingKind::Doubt;
                found.finding.text += &format!("; but {problem}");
            }
        }
        if let StepsResult::Failed { why, .. } = &mut steps
            && let Some(blocked) = diagnosis::blocked_for_scenario(&self.seen)
        {
            *why += &format!("; {blocked}");
        }
        if matches!(steps, StepsResult::Passed | StepsResult::Failed { .. })
            && !diagnoses.iter().any(diagnosis::Diagnosis::fails)
        {
            let untestable = diagnoses
                .iter_mut()
                .map(|found| &mut found.finding)
                .find(|found| {
                    found.kind == RunFindingKind::Doubt && self.seen.lacks_only_untestable_jobs()
                });
            if let Some(doubt) = untested.first_mut().or(untestable) {
                doubt.kind = RunFindingKind::Cause;
                let why = doubt.text.clone();
                steps = StepsResult::Inconclusive { why };
            }
        }
        findings.splice(0..0, untested);
        let mut result = steps
            .with_diagnoses(diagnoses, judges_each, findings)
            .explained_by(stall.clone());
        if let StepsResult::Failed { timed: true, .. } = result {
            result = result.explained_by(excuse.cloned());
        } else {
            for problem in busy.iter().chain(disk) {
                let text = format!("{problem}, so the times of this run may be too long");
                findings.push(RunFindingKind::Note.with(text));
            }
        }
        (result.verdict(), result.into_reason())
    }
}
