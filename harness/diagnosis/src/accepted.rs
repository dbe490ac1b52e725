//! Gives each failure the entry of `--accept` that names it, and takes out those that the user has accepted.

use std::collections::BTreeSet;

use rehearse_job::ScenarioJob;
use rehearse_nomad::accept::{self, Acceptance, ConcernKind, Criteria};
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};

use crate::symptom::{JobSymptom, RequestFailureCause};

use crate::untested::suspected_substitutes;
use crate::{Diagnosis, RunObservations, stages};

/// What the accepted failures mean for the failure of a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AfterAccepted {
    /// They do not explain it.
    Unchanged,
    /// Only the steps of the abandoned jobs have failed.
    NothingLeft,
    /// The run has ended for all jobs.
    OthersUntested,
}

pub(crate) struct AcceptedFailures {
    pub(crate) findings: Vec<RunFinding>,
    pub(crate) rest: AfterAccepted,
}

impl Diagnosis {
    fn concern(&self) -> Option<ConcernKind> {
        Some(match self.symptom.as_ref()? {
            JobSymptom::NotRegistered if self.fails() => ConcernKind::Invalid,
            JobSymptom::NotRegistered => ConcernKind::NotStarted,
            JobSymptom::Incident(cause) => match cause {
                RequestFailureCause::Crash => ConcernKind::Crash,
                RequestFailureCause::Outage => ConcernKind::Outage,
                RequestFailureCause::WrongAnswer(_) => ConcernKind::WrongResponse,
                RequestFailureCause::Restart
                | RequestFailureCause::Stop
                | RequestFailureCause::EarlyCheck
                | RequestFailureCause::Start
                | RequestFailureCause::DelayedStop => ConcernKind::LostRequests,
            },
            JobSymptom::Requests(kind) => *kind,
            JobSymptom::Unready(_) | JobSymptom::FailedDeployment | JobSymptom::Wait => {
                ConcernKind::Unhealthy
            }
            JobSymptom::Unplaced => ConcernKind::Unplaced,
            JobSymptom::FailedReload => ConcernKind::FailedReload,
            JobSymptom::LostData => ConcernKind::LostData,
            JobSymptom::Workload => return None,
        })
    }
}

/// Gives the failures of a job their entries. Returns whether one of them has stopped it. The others then only follow
/// from that one, and differ from run to run, so its entry stands for all.
fn attach_entries(seen: &RunObservations, job: &ScenarioJob, diagnoses: &mut [Diagnosis]) -> bool {
    let is_untestable = seen.is_untestable(&job.id);
    let mut own = Vec::from_iter(diagnoses.iter_mut().filter(|found| {
        let is_reason =
            found.fails() || is_untestable && found.finding.kind == RunFindingKind::Doubt;
        is_reason && found.finding.is_about(&job.id)
    }));
    if own.is_empty() {
        return false;
    }

    let has_waited = seen.has_waited_for(&job.id);
    let for_all = if !suspected_substitutes(seen, job).is_empty() {
        Some(ConcernKind::NotStarted)
    } else if has_waited {
        let mut kinds = own.iter().filter_map(|found| found.concern());
        kinds.find(|kind| kind.can_stop_job())
    } else {
        None
    };
    for found in &mut own {
        if let Some(kind) = for_all.or(found.concern()) {
            kind.of(&job.id).attach_to(&mut found.finding);
        }
    }
    for_all.is_some() && has_waited
}

/// Takes their entries from the failures of a job that has stopped at an earlier stage than its old version, and returns
/// a finding that says so. If the old version came up, the change may add an entry: that is how a team accepts that a
/// job no longer starts here.
fn mark_regression(
    seen: &RunObservations,
    job: &ScenarioJob,
    criteria: &Criteria,
    diagnoses: &mut [Diagnosis],
) -> Option<RunFinding> {
    let old = job.old_stages.as_ref()?;
    let stage = stages::of_job(seen, job, diagnoses).lost_stage(old)?;
    let mut own = Vec::from_iter(diagnoses);
    own.retain(|found| found.fails() && found.finding.is_about(&job.id));
    let entry = Acceptance::of(&own.first()?.finding)?;

    let condition = if old.first_stop().is_some() {
        Some("no entry accepts that it stops earlier".to_owned())
    } else if criteria.accepted_before_change(&entry) {
        Some(format!(
            "`{entry}` counts only if this change adds it to a `rehearse.hcl` that Git tracks"
        ))
    } else {
        None
    };
    let mut text = format!("it got as far as `{stage}`");
    if let Some(condition) = condition {
        for found in own {
            found.is_regression = true;
            Acceptance::detach_from(&mut found.finding);
        }
        text += &format!(", so {condition}");
    }
    Some(
        RunFindingKind::Worse
            .with(text)
            .about(RunFindingSubject::Job(job.id.clone())),
    )
}

pub(crate) fn take_accepted(
    seen: &RunObservations,
    criteria: &Criteria,
    diagnoses: &mut Vec<Diagnosis>,
) -> AcceptedFailures {
    let (mut findings, mut abandoned) = (Vec::new(), BTreeSet::new());
    // No entry makes the user's own check pass.
    for job in seen.jobs.iter().filter(|_| !seen.has_failed_check) {
        let has_stopped = attach_entries(seen, job, diagnoses);
        if has_stopped {
            findings.extend(mark_regression(seen, job, criteria, diagnoses));
        }
        let accepted = diagnoses.extract_if(.., |found| criteria.accept(&mut found.finding));
        let accepted = Vec::from_iter(accepted.map(|found| found.finding));
        if has_stopped && let Some(first) = accepted.first() {
            findings.extend([first.clone(), accept::abandoned(&job.id)]);
            abandoned.insert(&job.id);
        } else {
            findings.extend(accepted);
        }
    }

    let rest = if abandoned.is_empty() || diagnoses.iter().any(Diagnosis::fails) {
        AfterAccepted::Unchanged
    } else if !seen.has_failed && seen.dropped.keys().all(|job| abandoned.contains(job))
        || seen.has_waited && abandoned.len() == seen.jobs.len()
    {
        AfterAccepted::NothingLeft
    } else if seen.has_waited {
        AfterAccepted::OthersUntested
    } else {
        AfterAccepted::Unchanged
    };
    AcceptedFailures { findings, rest }
}
