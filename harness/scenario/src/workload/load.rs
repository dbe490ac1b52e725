//! Sends requests to the healthy instances of a service at a fixed rate, to check whether the service always
//! answers. Each request uses a new connection.
//!
//! The last requests to an instance that is being stopped may fail, because the list of instances is up to
//! 100 ms old. Such failures are counted separately. All others make the scenario fail.

use std::collections::{BTreeMap, HashSet};
use std::time::Instant;

use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

use super::instances::{Instance, Instances};
use super::{Breach, Context, Outcome, Workload};
use crate::grammar::{Arg, Number, Type, Word};
use crate::measure::{Measure, longest_pause, quantile};
use crate::probe::{http, service};
use crate::timeline::{Kind, Recorder, Sample, Series, millis};

/// The syntax in scripts.
pub(super) const WORD: Word<Workload> = Word {
    name: "load",
    about: "sends requests to each healthy instance of a job in turn, each on a new connection; a \
            failed request fails the scenario, unless Nomad was stopping that instance",
    args: &[
        Arg::required("job", Type::Job, "the job"),
        Arg::required("port", Type::Port, "the label of the port"),
        Arg::required("rate", Type::Rate, "requests per second"),
        Arg::optional(
            "tolerant",
            Type::Flag,
            "`true`: failed requests are counted and do not fail the scenario; use it when you kill \
             the clients that serve. Default: `false`",
        ),
    ],
    takes: &[
        Number {
            name: "requests_answered",
            about: "requests that were answered",
        },
        Number {
            name: "requests_lost",
            about: "requests that failed although Nomad was not stopping the instance, or that found \
                    no instance",
        },
        Number {
            name: "requests_lost_to_stops",
            about: "requests that failed while Nomad was stopping the instance",
        },
        Number {
            name: "request_ms_p50",
            about: "median time of a request",
        },
        Number {
            name: "request_ms_p99",
            about: "99 % of the requests were at least this fast",
        },
        Number {
            name: "service_gap_ms",
            about: "longest time in which no instance answered. If only some of them fail, it stays small: use \
                    `requests_lost`",
        },
    ],
    build: |args| Workload::Load {
        job: args.text("job"),
        port: args.text("port"),
        rate: args.rate("rate"),
        tolerant: args.opt_flag("tolerant").unwrap_or(false),
    },
};

/// Returns whether this workload provides a measurement with this name.
pub(crate) fn provides_measure(name: &str) -> bool {
    WORD.takes.iter().any(|number| number.name == name)
}

pub(super) struct LoadOptions {
    /// Its name in the report.
    pub(super) name: String,
    pub(super) job: String,
    pub(super) port: String,
    pub(super) rate: u32,
    pub(super) tolerant: bool,
    /// For a service of the user: the path to request, or `Some(None)` to only open its port. `None` for the
    /// built-in jobs, which answer at `/`.
    pub(super) user_path: Option<Option<String>>,
}

/// The result of a request.
struct Request {
    to: Instance,
    sent: Instant,
    ended: Instant,
    /// The error, if it failed.
    error: Option<String>,
}

#[derive(Default)]
struct RequestLog {
    done: Vec<Request>,
    /// How often there was no healthy instance when a request was due.
    without_instance: usize,
    /// Allocations whose last request failed. Only the first of several failures in a row is recorded in the
    /// timeline.
    failing: HashSet<String>,
    /// When the load was started and stopped.
    time: Option<(Instant, Instant)>,
}

/// Sends requests until it is stopped. Drops `not_ready` when it knows the instances.
pub(super) async fn run(
    context: Context,
    options: LoadOptions,
    not_ready: oneshot::Sender<()>,
) -> Outcome {
    let LoadOptions {
        name,
        job,
        port,
        rate,
        tolerant,
        user_path,
    } = options;
    let instances = Instances::default();
    instances.refresh(&context, &job, &port).await;
    drop(not_ready);
    let mut log = RequestLog::default();
    tokio::select! {
        () = instances.keep_updated(&context, &job, &port) => {}
        () = send(&context, &instances, rate, user_path.as_ref(), &mut log) => {}
    }
    // Some failed requests may have gone to instances that were being stopped, which was not known yet.
    instances.refresh(&context, &job, &port).await;
    let mut outcome = summarize(&context, &name, &instances, &log);
    // Without any request, `requests_lost` would be 0.
    if tolerant && log.done.len() + log.without_instance > 0 {
        outcome.breaches.clear();
    }
    outcome
}

/// Sends requests until the workload is stopped. Then waits for the remaining answers.
async fn send(
    context: &Context,
    instances: &Instances,
    rate: u32,
    user_path: Option<&Option<String>>,
    log: &mut RequestLog,
) {
    let mut ticks = tokio::time::interval(super::interval_for(rate));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let stopped = context.stopped();
    tokio::pin!(stopped);
    let mut pending = JoinSet::new();
    let mut turn = 0_usize;
    let began = Instant::now();
    loop {
        tokio::select! {
            biased;
            () = &mut stopped => break,
            _ = ticks.tick() => {}
            Some(request) = pending.join_next() => {
                log.record(context, request);
                continue;
            }
        }
        let routable = instances.routable();
        if routable.is_empty() {
            log.without_instance += 1;
            continue;
        }
        let instance = routable[turn % routable.len()].clone();
        turn += 1;
        let at = http::Port::of(&context.agents, instance.at);
        pending.spawn(send_request(instance, at, user_path.cloned()));
    }
    log.time = Some((began, Instant::now()));
    while let Some(request) = pending.join_next().await {
        log.record(context, request);
    }
}

async fn send_request(to: Instance, at: http::Port, user_path: Option<Option<String>>) -> Request {
    let sent = Instant::now();
    let answer = match user_path {
        None => at.get(service::ANSWER_WITHIN).await,
        Some(path) => {
            at.check_health(path.as_deref(), service::ANSWER_WITHIN)
                .await
        }
    };
    let ended = Instant::now();
    let error = match answer {
        // If the answer comes from another allocation, that one has got the port in the meantime.
        Ok(body) => match service::said(&body, "alloc") {
            Some(alloc) if alloc != to.alloc => Some(format!("answered by allocation {alloc}")),
            _ => None,
        },
        Err(error) => Some(error.to_string()),
    };
    Request {
        to,
        sent,
        ended,
        error,
    }
}

impl RequestLog {
    fn record(&mut self, context: &Context, request: Result<Request, tokio::task::JoinError>) {
        let Ok(request) = request else { return };
        let to = &request.to;
        match &request.error {
            None => {
                self.failing.remove(&to.alloc);
            }
            Some(error) if self.failing.insert(to.alloc.clone()) => {
                let words = format!("a request to `{}` on `{}` fails: {error}", to.name, to.node);
                context.recorder.record(Kind::Workload, None, words);
            }
            Some(_) => {}
        }
        self.done.push(request);
    }
}

fn summarize(context: &Context, job: &str, instances: &Instances, log: &RequestLog) -> Outcome {
    let mut outcome = Outcome::default();
    let seen = Series::of(
        format!("requests to `{job}`"),
        samples(&context.recorder, log),
    );
    context.recorder.keep_series(seen);
    let (failed, answered): (Vec<_>, Vec<_>) =
        log.done.iter().partition(|request| request.error.is_some());
    let (lost_to_stops, lost): (Vec<_>, Vec<_>) = failed
        .into_iter()
        .partition(|request| instances.was_being_stopped(&request.to.alloc, request.ended));
    if answered.is_empty() {
        outcome.breaches.push(Breach {
            what: format!("`{job}` answered no request"),
            timed: true,
        });
    }
    if let Some(first) = lost.first() {
        let since_start = context.recorder.elapsed() - first.sent.elapsed();
        outcome.breaches.push(Breach {
            what: format!(
                "{} requests to `{job}` failed at instances that Nomad was not stopping (if the scenario kills them, set `tolerant = true` in `start \"load\"`); the first at {:.1} s to `{}` on `{}`: {}",
                lost.len(),
                since_start.as_secs_f64(),
                first.to.name,
                first.to.node,
                first.error.as_deref().unwrap_or_default()
            ),
            timed: true,
        });
    }
    if log.without_instance > 0 {
        outcome.breaches.push(Breach {
            what: format!(
                "`{job}` had no healthy instance for {} requests",
                log.without_instance
            ),
            timed: true,
        });
    }
    outcome.measures = vec![
        Measure::count("requests_answered", answered.len()),
        Measure::count("requests_lost", lost.len() + log.without_instance),
        Measure::count("requests_lost_to_stops", lost_to_stops.len()),
    ];
    outcome.measures.extend(latencies(&answered, log.time));
    outcome.summary = format!(
        "`{job}`: {} requests answered, {} lost, {} more at instances that were being stopped; {}",
        answered.len(),
        lost.len() + log.without_instance,
        lost_to_stops.len(),
        by_node(&answered)
    );
    outcome
}

fn samples(recorder: &Recorder, log: &RequestLog) -> Vec<Sample> {
    let sample = |request: &Request| Sample {
        at_ms: recorder.at_ms(request.ended),
        took_ms: match request.error {
            Some(_) => None,
            None => Some(millis(request.ended - request.sent)),
        },
    };
    log.done.iter().map(sample).collect()
}

fn latencies(answered: &[&Request], time: Option<(Instant, Instant)>) -> Vec<Measure> {
    let mut took: Vec<_> = answered
        .iter()
        .map(|request| millis(request.ended - request.sent))
        .collect();
    took.sort_by(f64::total_cmp);
    let mut measures: Vec<_> = [("request_ms_p50", 0.5), ("request_ms_p99", 0.99)]
        .into_iter()
        .filter_map(|(name, share)| Some(Measure::new(name, quantile(&took, share)?)))
        .collect();
    let mut moments: Vec<_> = answered.iter().map(|request| request.ended).collect();
    moments.sort();
    let gap = time.map(|time| longest_pause(moments, time).1);
    measures.extend(gap.map(|gap| Measure::new("service_gap_ms", millis(gap))));
    measures
}

fn by_node(answered: &[&Request]) -> String {
    let mut count: BTreeMap<&str, usize> = BTreeMap::new();
    for request in answered {
        *count.entry(request.to.node.as_str()).or_default() += 1;
    }
    let words: Vec<_> = count
        .iter()
        .map(|(node, count)| format!("{node} {count}"))
        .collect();
    words.join(", ")
}
