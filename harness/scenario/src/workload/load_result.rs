//! Judges the requests of a load.
//!
//! The last requests to an instance that is being stopped may fail, because a list of instances is always a little
//! old. They are counted separately, and fail the scenario only if they are real requests of the user.

use std::collections::{BTreeMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::measure::{Measure, longest_pause};
use rehearse_nomad::timeline::{
    RequestSample, RequestSeries, TimelineEventKind, TimelineRecorder, millis,
};
use serde::{Deserialize, Serialize};

use super::instances::{Instance, Instances};
use super::load::{AllowedRequestLoss, HttpLoad};
use super::{WorkloadContext, WorkloadOutcome};
use crate::failure_kind::StepFailureKind;
use crate::job::ServiceEndpoint;
use crate::lists::{joined, tally};
use crate::mutex::lock;
use crate::probe::http::{GetError, HttpProbeFailure};

/// The longest time without an answer that does not count as a gap. Nomad needs at least 10 s to notice a lost client.
const GAP_MAX: Duration = Duration::from_secs(3);
/// At a low rate, this many requests in a row may go to lost instances.
const GAP_REQUESTS_MAX: u32 = 10;

/// A request and its result.
pub(super) struct Attempt {
    pub(super) to: Instance,
    pub(super) sent: Instant,
    pub(super) ended: Instant,
    /// Whether its instance was chosen from a list that was outdated, because the API was slow.
    pub(super) is_blind: bool,
    pub(super) error: Option<HttpProbeFailure>,
}

impl Attempt {
    /// Returns how long it has waited for its answer, also in vain. A quick refusal has no such time.
    fn time_waited(&self) -> Option<Duration> {
        match self.error {
            None | Some(HttpProbeFailure::Error(GetError::TimedOut(_))) => {
                Some(self.ended - self.sent)
            }
            Some(_) => None,
        }
    }
}

/// A request that has failed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct FailedRequest {
    pub(crate) sent_ms: f64,
    pub(crate) ended_ms: f64,
    /// The allocation that got it, and what went wrong; `None` if there was no instance.
    pub(crate) answer: Option<(String, HttpProbeFailure)>,
}

/// The failed requests of a load on a service of the user.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ServiceLoadResult {
    pub(crate) to: ServiceEndpoint,
    pub(crate) began_ms: f64,
    pub(crate) is_check: bool,
    pub(crate) loss: AllowedRequestLoss,
    /// Whether more have failed than the scenario allows.
    pub(crate) is_breach: bool,
    pub(crate) failures: Vec<FailedRequest>,
    /// The longest time without an answer.
    #[serde(default)]
    pub(crate) gap_ms: f64,
    /// When each allocation first passed its check.
    pub(crate) ready_ms: BTreeMap<String, f64>,
}

/// Collects what the loads of a run have sent. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct LoadResults {
    services: Arc<Mutex<Vec<ServiceLoadResult>>>,
    /// Whether a load of the script has failed, beginning with a request to a node that has had a fault.
    has_failed_at_fault: Arc<AtomicBool>,
}

impl LoadResults {
    pub(crate) fn take(&self) -> Vec<ServiceLoadResult> {
        std::mem::take(&mut lock(&self.services))
    }

    fn add(&self, sent: ServiceLoadResult) {
        lock(&self.services).push(sent);
    }

    /// Returns what the author of the scenario can do about its failed requests.
    pub(crate) fn advice(&self) -> Option<RunFinding> {
        let text = "if the scenario's fault is meant to cost requests, set `tolerant = true` in `start \"load\"`";
        let applies = self.has_failed_at_fault.load(Ordering::Relaxed);
        applies.then(|| RunFindingKind::Advice.with(text))
    }
}

#[derive(Default)]
pub(super) struct RequestLog {
    done: Vec<Attempt>,
    /// When a request was due, but there was no healthy instance.
    pub(super) without_instance: Vec<Instant>,
    /// How many requests were due while the API had not yet given the address of any running instance.
    pub(super) unsent_for_api: usize,
    /// Allocations whose last request failed. Only the first of several failures in a row is recorded in the
    /// timeline.
    failing: HashSet<String>,
    /// When the load was started and stopped.
    pub(super) time: Option<(Instant, Instant)>,
}

impl RequestLog {
    pub(super) fn record(
        &mut self,
        context: &WorkloadContext,
        request: Result<Attempt, tokio::task::JoinError>,
    ) {
        let Ok(request) = request else { return };
        let to = &request.to;
        match &request.error {
            None => {
                self.failing.remove(&to.alloc);
            }
            Some(error) if self.failing.insert(to.alloc.clone()) => {
                let words = format!("a request to `{}` on `{}` fails: {error}", to.name, to.node);
                context
                    .recorder
                    .record(TimelineEventKind::Workload, None, words);
            }
            Some(_) => {}
        }
        self.done.push(request);
    }

    /// Leaves out the requests that failed only because the API had not yet told of a stop.
    pub(super) fn summarize(
        mut self,
        context: &WorkloadContext,
        load: &HttpLoad,
        instances: &Instances<'_>,
    ) -> WorkloadOutcome {
        let sent = self.done.len();
        self.done.retain(|request| {
            !(request.is_blind
                && request.error.is_some()
                && instances.was_being_stopped(&request.to.alloc, request.ended))
        });
        let mut outcome = self.judge(context, load, instances);
        if let left_out @ 1.. = sent - self.done.len() + self.unsent_for_api {
            outcome.summary +=
                &format!("; {left_out} more are not counted, because Nomad's API was late");
        }
        // An outage could hide in so long a time.
        let unsent_for = super::interval_for(load.rate).mul_f64(self.unsent_for_api as f64);
        if load.loss != AllowedRequestLoss::Any && unsent_for > longest_allowed_gap(context, load) {
            let (name, seconds) = (load.name(), unsent_for.as_secs_f64());
            let why = format!(
                "for {seconds:.1} s, Nomad's API gave no address of an instance of `{name}`"
            );
            outcome.breaches.push(StepFailureKind::NoAnswer.breach(why));
        }
        outcome
    }

    fn judge(
        &self,
        context: &WorkloadContext,
        load: &HttpLoad,
        instances: &Instances<'_>,
    ) -> WorkloadOutcome {
        let (name, recorder) = (load.name(), &context.recorder);
        recorder.keep_series(RequestSeries::of(
            format!("requests to `{name}`"),
            samples(recorder, self),
        ));
        let (failed, answered): (Vec<_>, Vec<_>) = self
            .done
            .iter()
            .partition(|request| request.error.is_some());
        let (to_stops, lost): (Vec<&Attempt>, Vec<&Attempt>) = failed
            .iter()
            .partition(|request| instances.was_being_stopped(&request.to.alloc, request.ended));
        let unsent = self.without_instance.len();
        let took = self.done.iter().filter_map(Attempt::time_waited);
        let mut measures = super::latencies("request", took);
        let gap = self.longest_gap(&answered);
        let gap_max = longest_allowed_gap(context, load);
        let mut measure = Measure::new("service_gap_ms", millis(gap));
        measure.at_most = (load.loss == AllowedRequestLoss::NoGap).then(|| millis(gap_max));
        measures.push(measure);

        let are_real = load.endpoint.is_some() && !load.is_check;
        let mut breaches = Vec::new();
        // Without any request, `requests_lost` would be 0.
        if answered.is_empty()
            && (load.loss != AllowedRequestLoss::Any || self.done.len() + unsent == 0)
        {
            breaches.push(format!("`{name}` responded to no request"));
        }
        match load.loss {
            AllowedRequestLoss::Nothing => {
                let counted = if are_real { &failed } else { &lost };
                breaches.extend(describe_failed(recorder, load, counted));
                note_failure_at_fault(context, load, counted);
                if unsent > 0 {
                    breaches.push(format!(
                        "`{name}` had no healthy instance for {unsent} requests"
                    ));
                }
            }
            AllowedRequestLoss::NoGap if gap > gap_max => {
                breaches.push(format!(
                    "`{name}` responded to no request for {:.1} s",
                    gap.as_secs_f64()
                ));
            }
            AllowedRequestLoss::NoGap | AllowedRequestLoss::Any => {}
        }
        self.keep_failures(context, load, instances, gap, !breaches.is_empty());
        let stops_count = are_real || load.endpoint.is_some() && !breaches.is_empty();
        let counted = if stops_count { &failed } else { &lost };
        let lost = unsent + counted.len();
        measures.splice(0..0, counts(load, [answered.len(), lost, to_stops.len()]));
        for measure in &mut measures {
            measure.name.insert_str(0, &load.prefix);
        }
        WorkloadOutcome {
            measures,
            breaches: breaches
                .into_iter()
                .map(|what| kind_of(&failed).breach(what))
                .collect(),
            summary: format!(
                "`{name}`: {} requests answered, {lost} lost, {} {} at instances that were being stopped; {}",
                answered.len(),
                to_stops.len(),
                if stops_count { "of them" } else { "more" },
                by_node(&answered)
            ),
        }
    }

    fn longest_gap(&self, answered: &[&Attempt]) -> Duration {
        let mut moments: Vec<_> = answered.iter().map(|request| request.ended).collect();
        moments.sort();
        self.time
            .map_or(Duration::ZERO, |time| longest_pause(moments, time).1)
    }

    /// Passes the failed requests on, so that their causes can be found.
    fn keep_failures(
        &self,
        context: &WorkloadContext,
        load: &HttpLoad,
        instances: &Instances<'_>,
        gap: Duration,
        is_breach: bool,
    ) {
        let Some(to) = load.endpoint.clone() else {
            return;
        };
        let recorder = &context.recorder;
        let refused = self.done.iter().filter_map(|request| {
            Some(FailedRequest {
                sent_ms: recorder.at_ms(request.sent),
                ended_ms: recorder.at_ms(request.ended),
                answer: Some((request.to.alloc.clone(), request.error.clone()?)),
            })
        });
        let unsent = self.without_instance.iter().map(|due| FailedRequest {
            sent_ms: recorder.at_ms(*due),
            ended_ms: recorder.at_ms(*due),
            answer: None,
        });
        context.losses.add(ServiceLoadResult {
            to,
            began_ms: self.time.map_or(0.0, |(began, _)| recorder.at_ms(began)),
            is_check: load.is_check,
            loss: load.loss,
            is_breach,
            failures: refused.chain(unsent).collect(),
            gap_ms: millis(gap),
            ready_ms: instances.ready_ms(),
        });
    }
}

/// A proxy answers with an error status while it does not know its instances, or they are late. But no load makes a
/// request invalid, or changes the content of a successful answer.
fn kind_of(failed: &[&Attempt]) -> StepFailureKind {
    for refusal in failed.iter().filter_map(|request| request.error.as_ref()) {
        if matches!(refusal, HttpProbeFailure::Lacks { .. })
            || matches!(refusal.status(), Some(400 | 401 | 403 | 405))
        {
            return StepFailureKind::WrongAnswer;
        }
    }
    StepFailureKind::NoAnswer
}

fn describe_failed(
    recorder: &TimelineRecorder,
    load: &HttpLoad,
    failed: &[&Attempt],
) -> Option<String> {
    let first = failed.first()?;
    Some(format!(
        "{} of the requests to `{}` failed; the first at {:.1} s to `{}` on `{}`: {}",
        failed.len(),
        load.name(),
        recorder.at_ms(first.sent) / 1000.0,
        first.to.name,
        first.to.node,
        first.error.as_ref()?
    ))
}

fn note_failure_at_fault(context: &WorkloadContext, load: &HttpLoad, failed: &[&Attempt]) {
    let (None, Some(first)) = (&load.endpoint, failed.first()) else {
        return;
    };

    let timeline = context.recorder.timeline();
    let mut with_faults = timeline
        .of(TimelineEventKind::Injected)
        .filter_map(|event| event.agent.as_ref());
    if with_faults.any(|agent| agent.as_str() == first.to.node) {
        let flag = &context.losses.has_failed_at_fault;
        flag.store(true, Ordering::Relaxed);
    }
}

fn samples(recorder: &TimelineRecorder, log: &RequestLog) -> Vec<RequestSample> {
    log.done
        .iter()
        .map(|request| RequestSample {
            at_ms: recorder.at_ms(request.ended),
            took_ms: match request.error {
                Some(_) => None,
                None => Some(millis(request.ended - request.sent)),
            },
        })
        .collect()
}

fn by_node(answered: &[&Attempt]) -> String {
    let counts = tally(answered.iter().map(|request| &request.to.node));
    joined(counts.iter().map(|(node, count)| format!("{node} {count}")))
}

fn longest_allowed_gap(context: &WorkloadContext, load: &HttpLoad) -> Duration {
    context
        .allowed(context.scale_of_limits.exact(GAP_MAX))
        .max(super::interval_for(load.rate) * GAP_REQUESTS_MAX)
}

fn counts(load: &HttpLoad, [answered, lost, to_stops]: [usize; 3]) -> [Measure; 3] {
    let mut lost = Measure::count("requests_lost", lost);
    // A run that has lost some ends before the step that sets this limit.
    if load.endpoint.is_some() && load.loss == AllowedRequestLoss::Nothing {
        lost.at_most = Some(0.0);
    }
    [
        Measure::count("requests_answered", answered),
        lost,
        Measure::count("requests_lost_to_stops", to_stops),
    ]
}
