//! Judges a run that needs no steps, because its jobs have mistakes or cannot be tested here.

use rehearse_nomad::accept::{self, OTHERS_UNTESTED};
use rehearse_nomad::finding::RunFindingKind;

use super::RunRequest;
use crate::report::{Report, Verdict};

/// The first of the request's mistakes that the user has not accepted becomes the cause.
pub(super) fn judge(request: &RunRequest, report: &mut Report) {
    let mut remaining = Vec::new();
    for mut mistake in request.mistakes.iter().cloned() {
        accept::attach_entry(&mut mistake);
        if !request.criteria.accept(&mut mistake) {
            remaining.push(mistake);
            continue;
        }
        let abandoned = mistake.jobs().find(|job| !report.has_abandoned(job));
        let abandoned = abandoned.map(accept::abandoned);
        report.findings.push(mistake);
        report.findings.extend(abandoned);
    }

    let Some(first) = remaining.first_mut() else {
        if request
            .own_jobs
            .iter()
            .all(|job| report.has_abandoned(&job.id))
        {
            report.verdict = Verdict::Passed;
        } else {
            report.reason = Some(OTHERS_UNTESTED.to_owned());
        }
        return;
    };
    report.verdict = match first.kind {
        RunFindingKind::Doubt => Verdict::Inconclusive,
        _ => Verdict::Failed,
    };
    report.reason = Some(first.text.clone());
    first.kind = RunFindingKind::Cause;
    report.findings.extend(remaining);
}
