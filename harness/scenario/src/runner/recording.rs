//! What the runner has seen, as a value that can be stored.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::sentence::followed_by;
use serde::{Deserialize, Serialize};

use super::HostProblems;
use super::result::StepsResult;
use crate::report::Verdict;

/// How the steps have ended, and what this machine may have had to do with that.
#[derive(Serialize, Deserialize)]
pub struct RunRecording {
    pub steps: StepsResult,
    /// Why the clients cannot start tasks on this machine, whatever the jobs are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
    /// Whether a step has given the cluster all the time that the load asks for, and its state has stayed wrong.
    #[serde(default)]
    pub(super) has_stayed_wrong: bool,
    /// The load of the machine during the run.
    pub load: HostProblems,
}

impl RunRecording {
    /// Returns the result of the steps, which is inconclusive if no task could have started.
    pub fn result(&self) -> StepsResult {
        self.steps.clone().despite(self.obstacle.clone())
    }

    /// Returns the verdict for a result, and its reason. The load of the machine may explain a failure.
    pub fn verdict_of(
        &self,
        result: StepsResult,
        findings: &mut Vec<RunFinding>,
    ) -> (Verdict, Option<String>) {
        let result = self.explain_by_load(result, findings);
        (result.verdict(), result.into_reason())
    }

    /// Returns the problem of the machine that may have made something late.
    pub fn excuse(&self) -> Option<&String> {
        if self.has_stayed_wrong {
            return self.load.disk.as_ref();
        }
        self.load.busy.as_ref().or(self.load.disk.as_ref())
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
