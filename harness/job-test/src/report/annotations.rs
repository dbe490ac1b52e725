//! What a pull request shows at the lines of its files.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::report::{Report, Verdict, distinct};

use super::outcome::{JobOutcomes, JobResult};
use crate::JobTestMode;

/// Returns each annotation with its level. Only a job that has failed gets an error.
pub fn annotations(outcomes: &JobOutcomes, reports: &[Report]) -> Vec<(&'static str, RunFinding)> {
    let mut all = Vec::new();
    for outcome in &outcomes.jobs {
        let level = match outcome.verdict() {
            _ if outcomes.mode != JobTestMode::JobTest => continue,
            Verdict::Failed => "error",
            Verdict::Inconclusive | Verdict::Skipped => "warning",
            Verdict::Passed => continue,
        };
        all.extend(outcome.annotation().map(|finding| (level, finding)));
    }
    for kind in [
        RunFindingKind::Cause,
        RunFindingKind::Problem,
        RunFindingKind::Doubt,
        RunFindingKind::Warning,
    ] {
        for finding in distinct(kind, reports) {
            let level = match (
                kind,
                outcomes
                    .jobs
                    .iter()
                    .find(|outcome| finding.is_about(&outcome.job)),
            ) {
                (RunFindingKind::Warning, _) => "warning",
                (RunFindingKind::Cause | RunFindingKind::Problem, None) => "error",
                (_, None) => continue,
                (_, Some(outcome)) if outcome.result() == JobResult::Failed => "error",
                (_, Some(_)) => "warning",
            };
            let key = (finding.places.first(), &finding.remedy);
            if key.0.is_some()
                && all
                    .iter()
                    .all(|(_, other)| (other.places.first(), &other.remedy) != key)
            {
                all.push((level, finding.clone()));
            }
        }
    }
    all
}
