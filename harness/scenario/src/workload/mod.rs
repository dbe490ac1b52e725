//! Workloads run in parallel with the steps: they send requests to the cluster, or watch it continuously. One
//! step starts them, and a later one stops them. Then they return their measurements and the failures that
//! they saw.

mod instances;
mod leader_watch;
pub mod load;
mod load_result;
pub mod rollout;
pub mod route;
mod stop_window;
mod term_watch;
mod writer;
mod writer_book;
mod writer_lane;

use std::collections::BTreeSet;
use std::fmt;
use std::future::Future;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt as _};
use rehearse_job::{OwnService, ServiceEndpoint};
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi};
use rehearse_nomad::measure::{Measure, quantile};
use rehearse_nomad::slowness::EmulationSlowdown;
use rehearse_nomad::target::Target;
use rehearse_nomad::time_scale::TimeScale;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder, millis};
use serde::{Deserialize, Serialize};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use crate::failure_kind::StepFailureKind;
use crate::grammar::Keyword;
use crate::step::ActiveFaults;

pub use load::HttpLoad;
pub use load_result::{FailedRequest, LoadResults, ServiceLoadResult};
pub use route::load_balancer;
pub use route::{RequestOrigin, route};
pub(crate) use stop_window::PROXY_DELAY;
pub(crate) use writer::JOB_PREFIX as WRITER_JOB_PREFIX;

/// How often a watch looks for servers that were added.
const LOOK_FOR_SERVERS: Duration = Duration::from_millis(20);

/// The syntax of all workloads.
pub const WORKLOADS: &[Keyword<Workload>] = &[
    writer::WORD,
    load::WORD,
    leader_watch::WORD,
    term_watch::WORD,
    rollout::WORD,
];

/// A workload.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Workload {
    /// Writes counters through all servers in turn. At the end, checks that all acknowledged writes are
    /// stored.
    Writer {
        /// Writes per second, for all lanes together.
        rate: u32,
    },
    /// Sends requests to the healthy instances of a job in turn.
    Load {
        job: String,
        /// The label of the port.
        port: String,
        /// Requests per second.
        rate: u32,
        /// Whether to ignore failed requests, because the scenario makes clients fail on purpose.
        #[serde(default)]
        tolerant: bool,
    },
    /// Sends requests to a service of the user, like its own health check.
    Service {
        service: OwnService,
        /// Requests per second.
        rate: u32,
        /// As in [`Workload::Load`].
        #[serde(default)]
        tolerant: bool,
    },
    /// Asks every server for the leader every 20 ms.
    LeaderWatch,
    /// Asks every server for its Raft term, and checks that no term has two leaders.
    TermWatch,
    /// Checks during a rollout that a job's allocations keep to its `update` block.
    Rollout { job: String },
}

impl Workload {
    /// Returns the job that it watches.
    pub(crate) fn job(&self) -> Option<&str> {
        match self {
            Self::Load { job, .. } | Self::Rollout { job } => Some(job),
            Self::Service { service, .. } => Some(&service.job),
            Self::Writer { .. } | Self::LeaderWatch | Self::TermWatch => None,
        }
    }
}

impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Writer { rate } => write!(f, "{rate} writes/s through all servers"),
            Self::Load { job, rate, .. } => write!(f, "{rate} requests/s to `{job}`"),
            Self::Service { service, rate, .. } => {
                let OwnService { name, job, .. } = service;
                write!(
                    f,
                    "{rate} requests/s to service `{name}` of your job `{job}`"
                )
            }
            Self::LeaderWatch => f.write_str("watching the leader"),
            Self::TermWatch => f.write_str("watching the Raft terms"),
            Self::Rollout { job } => write!(f, "watching the rollout of `{job}`"),
        }
    }
}

/// Returns the interval for a rate per second. It is never zero, because tokio panics on an interval of zero.
fn interval_for(rate: u32) -> Duration {
    (Duration::from_secs(1) / rate.max(1)).max(Duration::from_micros(1))
}

/// Returns the measurements `NOUN_ms_p50` and `NOUN_ms_p99` of these times, if there are any.
fn latencies(noun: &str, took: impl Iterator<Item = Duration>) -> Vec<Measure> {
    let mut took: Vec<_> = took.map(millis).collect();
    took.sort_by(f64::total_cmp);
    let mut measures = Vec::new();
    for (ending, share) in [("p50", 0.5), ("p99", 0.99)] {
        let name = format!("{noun}_ms_{ending}");
        measures.extend(quantile(&took, share).map(|value| Measure::new(name, value)));
    }
    measures
}

/// A failure that a workload saw.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breach {
    /// What was observed.
    pub what: String,
    /// Whether a slow machine could be the reason. That is never the case for a lost write.
    pub timed: bool,
}

/// The result of a workload.
#[derive(Clone, Debug, Default)]
pub struct WorkloadOutcome {
    /// Its measurements.
    pub measures: Vec<Measure>,
    /// The failures that it saw.
    pub breaches: Vec<Breach>,
    /// A summary in one line.
    pub summary: String,
}

/// What all tasks of a workload share.
#[derive(Clone)]
pub(crate) struct WorkloadContext {
    /// The agents of its region when it started.
    first_agents: AgentDirectory,
    pub(crate) recorder: TimelineRecorder,
    slowness: EmulationSlowdown,
    time_scale: TimeScale,
    /// The factor by which upper limits of time get shorter.
    pub(crate) scale_of_limits: TimeScale,
    /// On a live cluster, the word by which the run knows its jobs.
    pub(crate) run: String,
    /// Gets the requests to the user's services that have failed.
    pub(crate) losses: LoadResults,
    pub(crate) criteria: Criteria,
    /// Whether the run replaces a version from before the change of `--since`, which may lose requests when it stops.
    pub(crate) stops_old_version: bool,
    /// What the steps have done to the agents.
    pub(crate) ledger: ActiveFaults,
    stop: watch::Sender<Option<StopReason>>,
}

/// Why a workload must stop.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StopReason {
    AsPlanned,
    RunEndedEarly,
}

impl WorkloadContext {
    /// Creates the context of one workload, for agents with the normal speed.
    pub(crate) fn new(agents: &AgentDirectory, recorder: &TimelineRecorder) -> Self {
        Self {
            first_agents: agents.clone(),
            recorder: recorder.clone(),
            slowness: EmulationSlowdown::default(),
            time_scale: TimeScale::default(),
            scale_of_limits: TimeScale::default(),
            run: String::new(),
            losses: LoadResults::default(),
            criteria: Criteria::default(),
            stops_old_version: false,
            ledger: ActiveFaults::default(),
            stop: watch::Sender::new(None),
        }
    }

    pub(crate) fn at_speed_of(mut self, target: &dyn Target) -> Self {
        self.slowness = target.engine().slowness;
        self.time_scale = target.engine().time_scale;
        self.scale_of_limits = self.time_scale;
        self
    }

    /// Returns the agents of its region, with those that steps have added since its start.
    pub(crate) fn agents(&self) -> AgentDirectory {
        match (self.ledger.grown_cluster(), self.first_agents.all().first()) {
            (Some(all), Some(first)) => all
                .of_region(first.info.region.as_deref())
                .in_namespace(self.first_agents.namespace()),
            _ => self.first_agents.clone(),
        }
    }

    /// Runs a watch for each server, also for those that are added later, until all watches have ended.
    async fn watch_each_server<Watch: Future>(
        &self,
        mut watch: impl FnMut(AgentWithApi) -> Watch,
    ) -> Vec<Watch::Output> {
        let (mut known, mut results) = (BTreeSet::new(), Vec::new());
        let mut running = FuturesUnordered::new();
        loop {
            for server in self.agents().servers() {
                if known.insert(server.info.name.clone()) {
                    running.push(watch(server.clone()));
                }
            }
            if running.is_empty() {
                return results;
            }
            tokio::select! {
                result = running.next() => results.extend(result),
                () = rehearse_nomad::poll::rest(LOOK_FOR_SERVERS) => {}
            }
        }
    }

    /// Returns a time limit for an answer of these agents, which may be emulated.
    pub(crate) fn allowed(&self, limit: Duration) -> Duration {
        self.slowness.allowed(limit)
    }

    fn stop_reason(&self) -> Option<StopReason> {
        *self.stop.borrow()
    }

    /// Waits until the workload must stop.
    pub(crate) fn stopped(&self) -> impl Future<Output = ()> + Send + 'static {
        let mut stop = self.stop.subscribe();
        async move {
            // An error means that all senders were dropped. Then the workload must stop, too.
            let _ended = stop.wait_for(Option::is_some).await.is_ok();
        }
    }
}

/// A running workload. If it is dropped without [`RunningWorkload::stop`], it ends without a result.
pub struct RunningWorkload {
    what: String,
    stop: watch::Sender<Option<StopReason>>,
    task: JoinHandle<WorkloadOutcome>,
    recorder: TimelineRecorder,
    /// Closed as soon as it works.
    ready: oneshot::Receiver<()>,
}

impl Workload {
    pub(crate) fn start(&self, context: WorkloadContext) -> RunningWorkload {
        RunningWorkload::start(self, context, |context, not_ready| match self.clone() {
            Self::Writer { rate } => tokio::spawn(writer::run(context, rate, not_ready)),
            Self::Load {
                job,
                port,
                rate,
                tolerant,
            } => {
                let load = HttpLoad::of_script(job, port, rate, tolerant);
                tokio::spawn(load::run(context, load, not_ready))
            }
            Self::Service {
                service,
                rate,
                tolerant,
            } => {
                let (endpoint, label) = (
                    ServiceEndpoint::of_service(&service),
                    service.measure_name(""),
                );
                let load = HttpLoad::of_user(
                    &endpoint,
                    None,
                    label,
                    rate,
                    load::AllowedRequestLoss::of(tolerant),
                );
                tokio::spawn(load::run(context, load, not_ready))
            }
            Self::LeaderWatch => tokio::spawn(leader_watch::run(context, not_ready)),
            Self::TermWatch => tokio::spawn(term_watch::run(context)),
            Self::Rollout { job } => {
                tokio::spawn(rollout::run(context, job, String::new(), false, not_ready))
            }
        })
    }
}

impl RunningWorkload {
    /// Starts a workload. Its task drops the sender as soon as it works.
    pub(crate) fn start(
        what: &dyn fmt::Display,
        context: WorkloadContext,
        spawn: impl FnOnce(WorkloadContext, oneshot::Sender<()>) -> JoinHandle<WorkloadOutcome>,
    ) -> Self {
        let (not_ready, ready) = oneshot::channel();
        Self {
            what: what.to_string(),
            stop: context.stop.clone(),
            recorder: context.recorder.clone(),
            task: spawn(context, not_ready),
            ready,
        }
    }

    /// Waits until it works. It must first see the cluster as it is, or it would miss a fault right after its start.
    pub(crate) async fn ready(&mut self) {
        // Nothing is ever sent: an error means that the other end was dropped.
        let _closed = (&mut self.ready).await.is_err();
    }

    /// Stops the workload, waits for it and returns its result.
    pub async fn stop(self) -> WorkloadOutcome {
        self.stop_because(StopReason::AsPlanned).await
    }

    pub(crate) async fn stop_because(mut self, reason: StopReason) -> WorkloadOutcome {
        self.stop.send_replace(Some(reason));
        let outcome = match (&mut self.task).await {
            Ok(outcome) => outcome,
            Err(error) => WorkloadOutcome {
                breaches: vec![
                    StepFailureKind::NoAnswer.breach(format!("{} failed: {error}", self.what)),
                ],
                ..WorkloadOutcome::default()
            },
        };
        self.recorder
            .record(TimelineEventKind::Workload, None, outcome.summary.clone());
        outcome
    }
}

impl Drop for RunningWorkload {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl StepFailureKind {
    /// Returns the failure of a workload.
    pub fn breach(self, what: String) -> Breach {
        let timed = self.load_can_explain();
        Breach { what, timed }
    }
}
