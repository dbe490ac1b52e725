//! What the guard of a live cluster adds to the report of a run.

use rehearse_nomad::finding::RunFindingKind;

use crate::guard::LiveRunGuard;
use crate::report::{Report, Verdict};

/// Says what has happened to the other jobs. With `differences` from the beginning, the run does not pass.
pub(super) fn complete(guard: &LiveRunGuard, report: &mut Report, differences: &[String]) {
    report.findings.splice(0..0, guard.other_jobs());
    let reopened = guard.reopened_nodes();
    if !reopened.is_empty() {
        report.findings.push(RunFindingKind::Warning.with(format!(
                "{reopened} came back ineligible, as with `drain_on_shutdown`. The run has changed that; after a real restart, you would have to"
            )));
    }
    let mut reasons = guard.left_to_others();
    // Somebody else's change can explain any failure.
    let overrules = !reasons.is_empty() || report.verdict == Verdict::Passed;
    reasons.extend(guard.alarm());
    if !differences.is_empty() {
        reasons.push(format!(
            "the cluster is not as it was before the run: {}",
            differences.join("; ")
        ));
    }
    report.cluster_fit &= reasons.is_empty();
    if overrules && !reasons.is_empty() {
        report.findings.retain(|finding| {
            ![
                RunFindingKind::Cause,
                RunFindingKind::Line,
                RunFindingKind::Advice,
                RunFindingKind::PassedJobs,
            ]
            .contains(&finding.kind)
        });
        report.verdict = Verdict::Inconclusive;
        let earlier = report.reason.replace(reasons[0].clone());
        reasons.extend(earlier.filter(|earlier| !reasons.contains(earlier)));
    }
    reasons.retain(|reason| Some(reason) != report.reason.as_ref());
    report.findings.extend(
        reasons
            .into_iter()
            .map(|reason| RunFindingKind::Problem.with(reason)),
    );
}
