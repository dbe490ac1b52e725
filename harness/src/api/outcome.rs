//! What a rehearsal has found, as data.

use rehearse_nomad::finding::{self, RunFindingKind};
use rehearse_scenario::report::Report;

/// The result of a [`Rehearsal`](crate::Rehearsal) that had the expected verdict.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Outcome {
    /// One for each run. Only `app` has several.
    pub reports: Vec<Report>,
    /// Those of all runs.
    pub findings: Vec<Finding>,
}

/// Something that a run has found.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Finding {
    /// The name of the run's scenario.
    pub scenario: String,
    /// What it means.
    pub kind: FindingKind,
    /// The IDs of the jobs that it is about.
    pub jobs: Vec<String>,
    /// Places in your files, as `FILE:LINE` or `FILE`.
    pub places: Vec<String>,
    /// The whole message. Its words may change.
    pub text: String,
}

/// What a [`Finding`] means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FindingKind {
    /// Why the run has not passed.
    Cause,
    /// Another mistake that fails it.
    Problem,
    /// A mistake or a doubt that does not fail it.
    Warning,
    /// Something that must be true in production.
    Assumed,
    /// How a job differs from its file.
    Changed,
    /// Something that the run has left out.
    NotTested,
    /// What would have decided the result, if you had not [accepted](crate::Rehearsal::accept) it.
    Accepted,
    /// Anything else.
    Note,
}

impl Outcome {
    pub(super) fn of(reports: Vec<Report>) -> Self {
        let mut findings = Vec::new();
        for report in &reports {
            for found in &report.findings {
                findings.push(Finding::of(&report.scenario, found));
            }
        }
        Self { reports, findings }
    }
}

impl Finding {
    fn of(scenario: &str, found: &finding::RunFinding) -> Self {
        Self {
            scenario: scenario.to_owned(),
            kind: match found.kind {
                RunFindingKind::Cause => FindingKind::Cause,
                RunFindingKind::Problem => FindingKind::Problem,
                RunFindingKind::Warning | RunFindingKind::Doubt => FindingKind::Warning,
                RunFindingKind::Assumed | RunFindingKind::BootAssumed => FindingKind::Assumed,
                RunFindingKind::Accepted => FindingKind::Accepted,
                RunFindingKind::Changed => FindingKind::Changed,
                RunFindingKind::NotTested
                | RunFindingKind::BootNotTested
                | RunFindingKind::OnlyChecks
                | RunFindingKind::Substitute
                | RunFindingKind::Abandoned
                | RunFindingKind::Unconfirmed
                | RunFindingKind::LeftOut
                | RunFindingKind::Unproven => FindingKind::NotTested,
                _ => FindingKind::Note,
            },
            jobs: found.jobs().map(str::to_owned).collect(),
            places: found.places.iter().map(ToString::to_string).collect(),
            text: found.text.clone(),
        }
    }
}
