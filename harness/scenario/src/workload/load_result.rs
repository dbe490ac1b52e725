//! Judges the requests of a load.
//!
//! A lost request is lost, whoever has sent it, and also at an instance that is being stopped.

use std::collections::{BTreeMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rehearse_job::ServiceEndpoint;
use rehearse_job::http_check::PortCheck;
use rehearse_nomad::accept;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::lists::{joined, tally};
use rehearse_nomad::measure::{Measure, longest_pause};
use rehearse_nomad::mutex::lock;
use rehearse_nomad::timeline::{
    RequestSample, RequestSeries, TimelineEventKind, TimelineRecorder, millis,
};
use serde::{Deserialize, Serialize};

use super::instances::{Instance, Instances};
use super::load::{AllowedRequestLoss, HttpLoad};
use super::stop_window::StopVerdict;
use super::{Breach, WorkloadContext, WorkloadOutcome};
use crate::failure_kind::StepFailureKind;
use crate::probe::http::{GetError, HttpProbeFailure};

/// The longest time without an answer that does not count as a gap. Nomad needs at least 10 s to notice a lost client.
const GAP_MAX: Duration = Duration::from_secs(3);
/// At a low rate, this many requests in a row may go to lost instances.
const GAP_REQUESTS_MAX: u32 = 10;

const LOST: &str = "requests_lost";

/// A request and its result.
pub(super) struct Attempt {
    pub(super) to: Instance,
    pub(super) sent: Instant,
    pub(super) ended: Instant,
    /// When the list was read from which its instance was chosen.
    pub(super) listed: Option<Instant>,
    pub(super) error: Option<HttpProbeFailure>,
}

impl Attempt {
    /// Returns whether it has failed only because the sender had not learnt of a stop in time.
    fn was_sent_blindly(&self, instances: &Instances<'_>) -> bool {
        // The sample server responds at once, so any delay after the start of the request is this machine's.
        let arrived = match self.to.load.question {
            PortCheck::Sample => self.ended,
            PortCheck::Open | PortCheck::Http(_) => self.sent,
        };
        self.error.is_some()
            && self
                .listed
                .is_some_and(|listed| instances.is_outdated(arrived - listed))
            && instances.was_being_stopped(&self.to.alloc, self.ended)
    }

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
pub struct FailedRequest {
    pub sent_ms: f64,
    pub ended_ms: f64,
    /// The allocation that got it, and what went wrong; `None` if there was no instance.
    pub answer: Option<(String, HttpProbeFailure)>,
}

impl FailedRequest {
    pub fn error(&self) -> Option<&HttpProbeFailure> {
        self.answer.as_ref().map(|(_, error)| error)
    }
}

/// The failed requests of a load on a service of the user.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ServiceLoadResult {
    pub to: ServiceEndpoint,
    pub began_ms: f64,
    pub is_check: bool,
    pub loss: AllowedRequestLoss,
    /// Is set if more have failed than the scenario allows.
    pub breach: Option<Breach>,
    pub failures: Vec<FailedRequest>,
    /// The longest time without an answer.
    #[serde(default)]
    pub gap_ms: f64,
    /// When each allocation first passed its check.
    pub ready_ms: BTreeMap<String, f64>,
}

/// Collects what the loads of a run have sent. Clones share it.
#[derive(Clone, Default)]
pub struct LoadResults {
    services: Arc<Mutex<Vec<ServiceLoadResult>>>,
    /// About the loads of the script.
    findings: Arc<Mutex<Vec<RunFinding>>>,
    /// Whether a load has lost too many requests, and the user's entries decide about that.
    has_left_loss_to_entries: Arc<AtomicBool>,
}

impl LoadResults {
    pub fn take(&self) -> Vec<ServiceLoadResult> {
        std::mem::take(&mut lock(&self.services))
    }

    fn add(&self, sent: ServiceLoadResult) {
        lock(&self.services).push(sent);
    }

    pub(crate) fn take_findings(&self) -> Vec<RunFinding> {
        std::mem::take(&mut lock(&self.findings))
    }

    fn add_finding(&self, finding: RunFinding) {
        let mut findings = lock(&self.findings);
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }

    /// Returns whether the user's entries decide about a measurement, in place of the script's limit.
    pub(crate) fn has_judged(&self, measure: &str) -> bool {
        measure.ends_with(LOST) && self.has_left_loss_to_entries.load(Ordering::Relaxed)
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

    /// Returns the verdicts on the stops that no `shutdown_delay` has covered, by their allocations.
    fn judge_stops(&self, instances: &Instances<'_>) -> BTreeMap<String, StopVerdict> {
        let mut verdicts = BTreeMap::new();
        for (alloc, window) in instances.stop_windows() {
            let sent = |has_failed: bool| {
                let own = self.done.iter().filter(|request| {
                    request.to.alloc == alloc && request.error.is_some() == has_failed
                });
                Vec::from_iter(own.map(|request| request.sent))
            };
            if let Some(verdict) = window.judge(&sent(false), &sent(true)) {
                verdicts.insert(alloc, verdict);
            }
        }
        verdicts
    }

    /// Leaves out the requests that failed only because the API had not yet told of a stop.
    pub(super) fn summarize(
        mut self,
        context: &WorkloadContext,
        load: &HttpLoad,
        instances: &Instances<'_>,
    ) -> WorkloadOutcome {
        let sent = self.done.len();
        let stops = self.judge_stops(instances);
        self.done
            .retain(|request| match stops.get(&request.to.alloc) {
                _ if request.error.is_none() => true,
                Some(StopVerdict::LostUntil(end)) => request.sent <= *end,
                Some(StopVerdict::Answered | StopVerdict::Untested) => false,
                None => !request.was_sent_blindly(instances),
            });
        let is_untested = |stop| stop == &StopVerdict::Untested;
        if !stops.is_empty() && stops.values().all(is_untested) && !context.stops_old_version {
            context.losses.add_finding(untested_stop(load));
        }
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
        let lost = failed.len() + self.without_instance.len();
        let gap = self.longest_gap(&answered);
        let mut breach = self.breach(context, load, &failed, gap);
        self.keep_failures(context, load, instances, gap, breach.clone());
        let is_left_to_entries = breach
            .take_if(|breach| leave_to_entries(context, load, &failed, breach))
            .is_some();

        let mut measures = vec![
            Measure::count("requests_answered", answered.len()),
            Measure::count(LOST, lost),
        ];
        // A run that has lost some ends before the step that sets this limit.
        if load.endpoint.is_some()
            && load.loss == AllowedRequestLoss::Nothing
            && !is_left_to_entries
        {
            measures[1].at_most = Some(0.0);
        }
        let took = self.done.iter().filter_map(Attempt::time_waited);
        measures.extend(super::latencies("request", took));
        let mut longest_gap = Measure::new("service_gap_ms", millis(gap));
        if load.loss == AllowedRequestLoss::NoGap && !is_left_to_entries {
            longest_gap.at_most = Some(millis(longest_allowed_gap(context, load)));
        }
        measures.push(longest_gap);
        for measure in &mut measures {
            measure.name.insert_str(0, &load.prefix);
        }

        WorkloadOutcome {
            measures,
            breaches: Vec::from_iter(breach),
            summary: format!(
                "`{name}`: {} requests answered, {lost} lost; {}",
                answered.len(),
                by_node(&answered)
            ),
        }
    }

    /// Describes the failed requests, if there are more than the scenario allows.
    fn breach(
        &self,
        context: &WorkloadContext,
        load: &HttpLoad,
        failed: &[&Attempt],
        gap: Duration,
    ) -> Option<Breach> {
        let (name, unsent) = (load.name(), self.without_instance.len());
        let mut reasons = Vec::new();
        // Without any request, `requests_lost` would be 0.
        if failed.len() == self.done.len()
            && (load.loss != AllowedRequestLoss::Any || self.done.len() + unsent == 0)
        {
            reasons.push(format!("`{name}` responded to no request"));
        }
        match load.loss {
            AllowedRequestLoss::Nothing => {
                reasons.extend(describe_lost(&context.recorder, load, failed, unsent));
            }
            AllowedRequestLoss::NoGap if gap > longest_allowed_gap(context, load) => {
                let seconds = gap.as_secs_f64();
                reasons.push(format!(
                    "`{name}` responded to no request for {seconds:.1} s"
                ));
            }
            AllowedRequestLoss::NoGap | AllowedRequestLoss::Any => {}
        }
        (!reasons.is_empty()).then(|| kind_of(failed).breach(reasons.join("; ")))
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
        breach: Option<Breach>,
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
            breach,
            failures: refused.chain(unsent).collect(),
            gap_ms: millis(gap),
            ready_ms: instances.ready_ms(),
        });
    }
}

fn untested_stop(load: &HttpLoad) -> RunFinding {
    let text = "no request was sent in the second after an instance's signal, so its stop may lose requests";
    let remedy = "add `shutdown_delay = \"10s\"` to its group, or try again with more requests or on a calmer machine";
    let finding = RunFindingKind::Unproven.with(text);
    finding.with_remedy(": ", remedy).of_job(&load.job)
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

fn describe_lost(
    recorder: &TimelineRecorder,
    load: &HttpLoad,
    failed: &[&Attempt],
    unsent: usize,
) -> Option<String> {
    let name = load.name();
    let Some(first) = failed.first() else {
        return (unsent > 0)
            .then(|| format!("`{name}` had no healthy instance for {unsent} requests"));
    };

    let mut text = format!(
        "{} of the requests to `{name}` failed; the first at {:.1} s to `{}` on `{}`: {}",
        failed.len() + unsent,
        recorder.at_ms(first.sent) / 1000.0,
        first.to.name,
        first.to.node,
        first.error.as_ref()?
    );
    if unsent > 0 {
        text += &format!("; it had no healthy instance for {unsent} of them");
    }
    Some(text)
}

/// Returns whether the run goes on despite a breach. For a service of the user, its cause decides later whether it
/// counts, and which entry must accept it.
fn leave_to_entries(
    context: &WorkloadContext,
    load: &HttpLoad,
    failed: &[&Attempt],
    breach: &Breach,
) -> bool {
    let losses = &context.losses;
    let is_left = if load.endpoint.is_some() {
        context.stops_old_version || context.criteria.may_accept_failed_requests()
    } else {
        let errors = failed.iter().filter_map(|request| request.error.as_ref());
        let entry = load.loss.concern(errors).of(&load.job);
        let mut finding = entry.with(RunFindingKind::Problem.with(&breach.what));
        let is_accepted = context.criteria.accept(&mut finding);
        if is_accepted {
            losses.add_finding(finding);
        } else {
            note_failure_at_fault(context, failed);
            losses.add_finding(accept::how_to_accept([&entry]));
        }
        is_accepted
    };
    losses
        .has_left_loss_to_entries
        .fetch_or(is_left, Ordering::Relaxed);
    is_left
}

/// Tells the author of a scenario what to do if the first failed request went to a node that has had a fault.
fn note_failure_at_fault(context: &WorkloadContext, failed: &[&Attempt]) {
    let Some(first) = failed.first() else {
        return;
    };

    let timeline = context.recorder.timeline();
    let mut with_faults = timeline
        .of(TimelineEventKind::Injected)
        .filter_map(|event| event.agent.as_ref());
    if with_faults.any(|agent| agent.as_str() == first.to.node) {
        let text = "if the scenario's fault is meant to cost requests, set `tolerant = true` in `start \"load\"`";
        context
            .losses
            .add_finding(RunFindingKind::Advice.with(text));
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
