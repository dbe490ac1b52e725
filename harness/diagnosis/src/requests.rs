//! Finds for each failed request what happened to the jobs at that time.

use std::collections::BTreeMap;

use rehearse_job::http_check::PortCheck;
use rehearse_job::{GroupSetting, ServiceEndpoint};
use rehearse_nomad::accept::ConcernKind;
use rehearse_nomad::finding::{RunFinding, RunFindingKind, RunFindingSubject};
use rehearse_nomad::lists::counted;
use rehearse_scenario::failure_kind::StepFailureKind;
use rehearse_scenario::probe::http::{GetError, HttpProbeFailure};
use rehearse_scenario::report::allocations::ReportedAllocation;
use rehearse_scenario::workload::load::AllowedRequestLoss;
use rehearse_scenario::workload::{FailedRequest, ServiceLoadResult};

use crate::symptom::JobSymptom;

use crate::instance::Instance;
use crate::observe::WrongAnswer;
pub(crate) use crate::symptom::RequestFailureCause;
use crate::{Diagnosis, Group, RunObservations, problem};

/// How much earlier than its event something may have happened.
const EARLY_MS: f64 = 1_000.0;
/// How long programs may take to start, and others to find them.
pub(crate) const LATE_MS: f64 = 15_000.0;

fn failure_kind(cause: RequestFailureCause) -> StepFailureKind {
    match cause {
        RequestFailureCause::EarlyCheck
        | RequestFailureCause::Start
        | RequestFailureCause::DelayedStop => StepFailureKind::TooLate,
        RequestFailureCause::WrongAnswer(_) => StepFailureKind::WrongAnswer,
        RequestFailureCause::Crash
        | RequestFailureCause::Restart
        | RequestFailureCause::Outage
        | RequestFailureCause::Stop => StepFailureKind::MistakeInJob,
    }
}

/// What an incident means for a run, even if no request has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    None,
    Warns,
    Fails,
}

/// Something that happened to a group.
#[derive(Clone, Debug)]
pub(crate) struct Incident {
    /// The job and the group.
    group: (String, String),
    /// The allocation, if it concerns only one.
    alloc: Option<String>,
    /// Whether the job runs all the time. No request depends on a batch job.
    is_service: bool,
    cause: RequestFailureCause,
    /// Its beginning, and its end if there was one.
    time: (f64, Option<f64>),
    finding: RunFinding,
    details: Vec<RunFinding>,
    weight: Weight,
    /// Whether the requests that it costs are only shown.
    is_excused: bool,
}

impl Incident {
    pub(crate) fn new(
        group: &Group<'_>,
        cause: RequestFailureCause,
        time: (f64, Option<f64>),
        finding: RunFinding,
        weight: Weight,
    ) -> Self {
        Self {
            group: (group.job.id.clone(), group.name.to_owned()),
            is_service: group.job.is_service(),
            alloc: None,
            details: Vec::new(),
            cause,
            time,
            finding,
            weight,
            is_excused: false,
        }
    }

    pub(crate) fn excused(self) -> Self {
        Self {
            is_excused: true,
            ..self
        }
    }

    pub(crate) fn of(self, alloc: &ReportedAllocation) -> Self {
        Self {
            alloc: Some(alloc.id.clone()),
            ..self
        }
    }

    pub(crate) fn with_details(self, details: Vec<RunFinding>) -> Self {
        Self { details, ..self }
    }

    fn concerns(&self, to: &ServiceEndpoint) -> bool {
        (&self.group.0, &self.group.1) == (&to.service.job, &to.group)
    }

    /// Returns whether it can have made a request fail. A service that answers may depend on any other.
    fn explains(&self, sent: &ServiceLoadResult, failure: &FailedRequest) -> bool {
        let (from, to) = self.time;
        // An instance that is healthy has started.
        let late = if matches!(
            self.cause,
            RequestFailureCause::EarlyCheck | RequestFailureCause::Start
        ) {
            0.0
        } else {
            LATE_MS
        };
        if failure.ended_ms < from - EARLY_MS || to.is_some_and(|to| failure.sent_ms > to + late) {
            return false;
        }
        let refusal = failure.answer.as_ref().map(|(_, refusal)| refusal);
        let status = refusal.and_then(HttpProbeFailure::status);
        let is_late = matches!(
            refusal,
            Some(HttpProbeFailure::Error(GetError::TimedOut(_)))
        );
        let is_own = failure.answer.as_ref().map(|(alloc, _)| alloc) == self.alloc.as_ref();
        match (self.cause, self.concerns(&sent.to)) {
            (RequestFailureCause::WrongAnswer(wrong), _) => status == Some(wrong),
            (
                RequestFailureCause::Crash
                | RequestFailureCause::Restart
                | RequestFailureCause::Outage,
                true,
            ) => status.is_none(),
            (
                RequestFailureCause::Crash
                | RequestFailureCause::Restart
                | RequestFailureCause::Outage,
                false,
            ) => status.is_some() || is_late,
            (RequestFailureCause::EarlyCheck | RequestFailureCause::Start, _)
                if from < sent.began_ms =>
            {
                false
            }
            // Only a proxy sends requests to an instance that has not passed its check.
            (RequestFailureCause::Start, true) | (RequestFailureCause::EarlyCheck, false) => false,
            // What a proxy answers before it knows its routes.
            (RequestFailureCause::EarlyCheck, true) => is_own && matches!(status, Some(404 | 503)),
            (RequestFailureCause::Stop | RequestFailureCause::DelayedStop, true) => {
                is_own && status.is_none()
            }
            // What a proxy answers if it cannot reach an instance.
            (_, false) => matches!(status, Some(502..=504)) || is_late,
        }
    }
}

/// What the incidents of one kind in one group have done.
struct Total<'i> {
    first: &'i Incident,
    weight: Weight,
    requests: usize,
    /// Why the first of them has failed.
    error: Option<&'i HttpProbeFailure>,
}

impl Total<'_> {
    /// Returns the end of its message. The numbers are those of the measurements.
    fn cost(&self, all: &[ServiceLoadResult]) -> String {
        let failed: usize = all.iter().map(|sent| sent.failures.len()).sum();
        let count = match self.requests {
            0 => return String::new(),
            count if count < failed => format!("{count} of the {failed} lost requests"),
            1 => "1 request was lost".to_owned(),
            count => format!("{count} requests were lost"),
        };
        // The finding of a wrong response already quotes it.
        match self.error.filter(|error| error.status().is_none()) {
            Some(error) => format!(" ({count}: {error})"),
            None => format!(" ({count})"),
        }
    }
}

/// Returns the incident that gets the blame for a failed request.
fn blamed<'i>(
    incidents: &'i [Incident],
    sent: &ServiceLoadResult,
    failure: &FailedRequest,
) -> Option<&'i Incident> {
    incidents
        .iter()
        .filter(|incident| incident.is_service && incident.explains(sent, failure))
        // Until Nomad notices a lost client, requests go there whatever else happens.
        .filter(|incident| {
            sent.loss == AllowedRequestLoss::Nothing || incident.cause < RequestFailureCause::Stop
        })
        .min_by_key(|incident| incident.cause)
}

/// Returns the failure of a load that no incident explains. Beside explained requests, only wrong responses count:
/// other losses have the same entry anyway, or follow from the same cause.
pub(crate) fn unexplained_breach(
    incidents: &[Incident],
    sent: &ServiceLoadResult,
) -> Option<Diagnosis> {
    let breach = sent.breach.as_ref()?;
    let mut unexplained = Vec::new();
    let (mut has_explained, mut has_excused) = (false, false);
    for failure in &sent.failures {
        match blamed(incidents, sent, failure) {
            Some(incident) if incident.is_excused => has_excused = true,
            Some(_) => has_explained = true,
            None => unexplained.push(failure),
        }
    }
    let errors = unexplained.iter().filter_map(|failure| failure.error());
    let concern = sent.loss.concern(errors.clone());
    if has_explained && concern != ConcernKind::WrongResponse
        || has_excused && unexplained.is_empty()
    {
        return None;
    }

    let text = if has_excused {
        let why = errors.clone().next().map(ToString::to_string);
        format!(
            "{} to `{}` failed, apart from those that the old version lost when it stopped: {}",
            counted(unexplained.len(), "request"),
            sent.to.service.name,
            why.as_deref().unwrap_or("it had no healthy instance")
        )
    } else {
        breach.what.clone()
    };
    let kind = if breach.timed {
        StepFailureKind::NoAnswer
    } else {
        StepFailureKind::WrongAnswer
    };
    Some(Diagnosis {
        kind,
        symptom: Some(JobSymptom::Requests(concern)),
        ..Diagnosis::new(&sent.to.service.job, problem(text), true)
    })
}

/// Returns the incidents that matter: those that have cost the most requests first.
pub(crate) fn explain<'i>(
    incidents: &'i [Incident],
    all: &'i [ServiceLoadResult],
) -> Vec<Diagnosis> {
    let mut totals: BTreeMap<_, Total<'_>> = BTreeMap::new();
    let mut add = |first: &'i Incident, weight: Weight, failure: Option<&'i FailedRequest>| {
        let new = Total {
            first,
            weight,
            requests: 0,
            error: None,
        };
        let total = totals.entry((&first.group, first.cause)).or_insert(new);
        if weight > total.weight {
            (total.first, total.weight) = (first, weight);
        }
        total.requests += usize::from(failure.is_some());
        total.error = total.error.or(failure.and_then(FailedRequest::error));
    };
    for incident in incidents
        .iter()
        .filter(|incident| incident.weight > Weight::None)
    {
        add(incident, incident.weight, None);
    }
    let mut findings = Vec::new();
    for sent in all
        .iter()
        .filter(|sent| sent.loss != AllowedRequestLoss::Any)
    {
        let mut unexplained = 0;
        for failure in &sent.failures {
            let Some(incident) = blamed(incidents, sent, failure) else {
                unexplained += 1;
                continue;
            };
            let weight = match sent.breach {
                Some(_) if !incident.is_excused => Weight::Fails,
                _ => Weight::Warns,
            };
            add(incident, weight, Some(failure));
        }
        if unexplained > 0 && sent.breach.is_none() && !sent.is_check {
            let name = &sent.to.service.name;
            let text = format!(
                "{} to `{name}` failed during the fault, but some instance responded all the time",
                counted(unexplained, "request")
            );
            findings.push(Diagnosis::new(&sent.to.service.job, problem(text), false));
        }
    }
    let mut totals: Vec<Total<'_>> = totals.into_values().collect();
    totals.sort_by_key(|total| (std::cmp::Reverse(total.requests), total.first.cause));
    let explained = totals.iter().map(|total| {
        let first = total.first.clone();
        let finding = first.finding.followed_by(total.cost(all));
        Diagnosis {
            details: first.details,
            kind: failure_kind(first.cause),
            symptom: Some(JobSymptom::Incident(first.cause)),
            ..Diagnosis::new(&first.group.0, finding, total.weight == Weight::Fails)
        }
    });
    explained.chain(findings).collect()
}

pub(crate) fn wrong_answer(seen: &RunObservations, answer: &WrongAnswer) -> Option<Incident> {
    let WrongAnswer {
        to,
        request,
        refusal,
        ..
    } = answer;
    let groups = seen.groups();
    let (group, alloc) = groups.iter().find_map(|group| {
        let alloc = group.iter().find(|alloc| alloc.id == answer.alloc)?;
        Some((group, alloc))
    })?;
    // A program that misses another one is not the cause.
    if groups
        .iter()
        .any(|group| group.job.is_service() && group.running_at(seen.end_ms).next().is_none())
    {
        return None;
    }
    let place = group.place(alloc, &GroupSetting::Check(to.service.name.clone()));
    let instance = Instance { seen, group, alloc };
    let mut details = instance.details(true);
    if answer.passes_check {
        let check = match &to.check {
            PortCheck::Http(check) => {
                format!("its check `{}` ({place}) is green all the same", check.path)
            }
            PortCheck::Open | PortCheck::Sample => format!("it has no HTTP check ({place})"),
        };
        let text = format!("Nomad sees nothing wrong with `{}`: {check}", alloc.name);
        let job = RunFindingSubject::Job(group.job.id.clone());
        details.push(RunFindingKind::Warning.with(text).about(job).at(place));
    }
    let text = format!("`{}` fails `{request}`: {refusal}", alloc.name);
    let cause = RequestFailureCause::WrongAnswer(refusal.status()?);
    let finding = problem(text);
    Some(Incident::new(group, cause, (0.0, None), finding, Weight::Fails).with_details(details))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rehearse_job::{OwnService, ScenarioJob};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_batch_job_is_not_blamed_for_failed_requests() {
        let [name, job, port] = ["web"; 3].map(str::to_owned);
        let late = HttpProbeFailure::Error(GetError::TimedOut(Duration::ZERO));
        let sent = [ServiceLoadResult {
            to: ServiceEndpoint::of_service(&OwnService {
                name,
                job,
                port,
                path: None,
            }),
            began_ms: 0.0,
            is_check: false,
            loss: AllowedRequestLoss::Nothing,
            breach: Some(StepFailureKind::NoAnswer.breach("a request failed".to_owned())),
            gap_ms: 0.0,
            failures: vec![FailedRequest {
                sent_ms: 1.0,
                ended_ms: 2.0,
                answer: Some((String::new(), late)),
            }],
            ready_ms: BTreeMap::new(),
        }];
        for (kind, findings) in [("service", 1), ("batch", 0)] {
            let job = &ScenarioJob::new(json!({ "ID": "other", "Type": kind }), None, &[], 1);
            let group = Group {
                job,
                name: "g",
                allocations: Vec::new(),
                first_version: 0,
            };
            let restart = Incident::new(
                &group,
                RequestFailureCause::Restart,
                (0.0, None),
                problem(""),
                Weight::None,
            );
            assert_eq!(explain(&[restart], &sent).len(), findings, "{kind}");
        }
    }
}
