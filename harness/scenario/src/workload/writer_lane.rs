//! A lane of the writer. It does one write after the other, each through the next server.
//!
//! A write without an answer does not block its lane. While there is no leader, a server holds a request for
//! 5 s, and a machine that disappeared never answers. Such a write continues in the background, and the lane
//! starts a new job. If the answer arrives later, it still counts.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rehearse_nomad::client::{ApiError, SERVER_HOLD};
use rehearse_nomad::directory::AgentWithApi;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::{TimelineEventKind, TimelineRecorder, millis};
use rehearse_nomad::token_wait::TokenWait;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;

use super::writer_book::{COUNTER, JobWrites};
use super::{Breach, WorkloadContext};
use crate::failure_kind::StepFailureKind;

/// The time limit of a write: as long as a server may hold it, plus one second.
const WRITE_WITHIN: Duration = SERVER_HOLD.saturating_add(Duration::from_secs(1));
/// How long a lane waits for an answer before it continues. A normal write is several times faster.
const CONTINUE_AFTER: Duration = Duration::from_millis(400);
/// The delay before a write that was surely not stored is sent to another server.
const RETRY_AFTER: Duration = Duration::from_millis(20);
/// Longer times than this without an acknowledged write are recorded in the timeline.
const REPORTED_GAP: Duration = Duration::from_millis(500);

/// The observations of all lanes.
#[derive(Default)]
pub(super) struct Observations {
    /// When each write was acknowledged, and how long it took.
    pub(super) acks: Vec<(Instant, Duration)>,
    /// When each failed write failed.
    pub(super) failed: Vec<Instant>,
    /// How long each write that was late, and then failed, had waited.
    pub(super) waited_in_vain: Vec<Duration>,
    /// The servers whose last write failed.
    failing: BTreeSet<AgentName>,
    /// The servers that have refused the token, and have accepted no write since.
    refusing: BTreeSet<AgentName>,
    pub(super) breaches: Vec<Breach>,
}

/// Records the observations of all lanes.
#[derive(Clone)]
pub(super) struct SharedObservations {
    observations: Arc<Mutex<Observations>>,
    recorder: TimelineRecorder,
}

/// A lane of the writer.
pub(super) struct Lane<'a> {
    /// The prefix of its jobs' names.
    pub(super) name: String,
    /// Its number, starting at 0. It determines the first server that it uses.
    pub(super) number: usize,
    pub(super) servers: &'a [AgentWithApi],
    pub(super) datacenter: &'a str,
    pub(super) observations: SharedObservations,
}

/// The result of a write: the new `JobModifyIndex`.
type Written = Result<u64, ApiError>;

/// A write in progress.
struct Attempt {
    server: AgentName,
    sent: Instant,
    call: BoxFuture<'static, Written>,
}

/// What a lane does after a write.
enum Next {
    /// The next write to the same job.
    Another,
    /// The same write through another server.
    Retry,
    /// The next write to a new job.
    NewJob,
    /// Nothing, because the write was refused.
    End,
}

impl Lane<'_> {
    /// Writes until the workload is stopped. Returns the records of all its jobs.
    pub(super) async fn write(
        &self,
        context: &WorkloadContext,
        interval: Duration,
    ) -> Vec<JobWrites> {
        let mut closed = Vec::new();
        let mut late = JoinSet::new();
        let mut number = 0;
        let mut writes = self.new_job(number);
        let mut turn = self.number;
        // The lanes start at different times, so that their writes are spread evenly and gaps are measured
        // exactly.
        let lanes = u32::try_from(self.servers.len()).unwrap_or(1).max(1);
        let after = interval * u32::try_from(self.number).unwrap_or(0) / lanes;
        let mut ticks = tokio::time::interval_at(tokio::time::Instant::now() + after, interval);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let stopped = context.stopped();
        tokio::pin!(stopped);
        let continue_after = context.allowed(CONTINUE_AFTER);
        let mut retry = false;
        loop {
            let pause = async {
                if retry {
                    poll::rest(RETRY_AFTER).await;
                } else {
                    ticks.tick().await;
                }
            };
            tokio::select! {
                biased;
                () = &mut stopped => break,
                () = pause => {}
            }
            let mut attempt = self.attempt(context, turn, &writes);
            turn += 1;
            let next = match tokio::time::timeout(continue_after, &mut attempt.call).await {
                Ok(written) => {
                    let (server, sent) = (&attempt.server, attempt.sent);
                    self.observations
                        .record_result(server, sent, written, &mut writes)
                }
                Err(_) => {
                    let writes = std::mem::replace(&mut writes, self.new_job(number + 1));
                    late.spawn(finish(attempt, writes, self.observations.clone()));
                    number += 1;
                    Next::Another
                }
            };
            retry = matches!(next, Next::Retry);
            match next {
                Next::Another | Next::Retry => {}
                Next::NewJob => {
                    number += 1;
                    closed.push(std::mem::replace(&mut writes, self.new_job(number)));
                }
                Next::End => break,
            }
        }
        closed.push(writes);
        // This panics if one of these tasks panicked. That is a bug in this program, not a lost write.
        closed.extend(late.join_all().await);
        closed
    }

    /// A server that has just started refuses the token until it has loaded its state. Checks that this lane's first
    /// server does not keep refusing it, which the other servers would hide. Returns the job written for this.
    pub(super) async fn confirm_token(&self, context: &WorkloadContext) -> Option<JobWrites> {
        let server = &self.servers[self.number].info.name;
        if !self.observations.lock().refusing.contains(server) {
            return None;
        }
        let mut writes = JobWrites::new(format!("{}-token", self.name));
        writes.next_may_be_stored = true;
        let write = || self.attempt(context, self.number, &writes).call;
        let wait = TokenWait::new(context.slowness);
        // Other errors do not count: the scenario may have stopped the server since.
        if let Err(error) = wait.call(&self.servers[self.number].api, write).await
            && error.is_unknown_token()
        {
            let what = format!("`{server}` keeps rejecting the token: {error}");
            self.observations
                .lock()
                .breaches
                .push(StepFailureKind::TooLate.breach(what));
        }
        Some(writes)
    }

    fn new_job(&self, number: usize) -> JobWrites {
        JobWrites::new(format!("{}-{number}", self.name))
    }

    fn attempt(&self, context: &WorkloadContext, turn: usize, writes: &JobWrites) -> Attempt {
        let agents = context.agents();
        let servers = Vec::from_iter(agents.servers());
        let server = servers[turn % servers.len()];
        let job = job_with_counter(&writes.job, self.datacenter, writes.acked + 1);
        let api = server.api.timeout(context.allowed(WRITE_WITHIN));
        Attempt {
            server: server.info.name.clone(),
            sent: Instant::now(),
            call: async move { Ok(api.register(&job).await?.job_modify_index) }.boxed(),
        }
    }
}

/// Waits for a late answer and records it.
async fn finish(
    attempt: Attempt,
    mut writes: JobWrites,
    observations: SharedObservations,
) -> JobWrites {
    let written = attempt.call.await;
    if written.is_err() {
        let waited = attempt.sent.elapsed();
        observations.lock().waited_in_vain.push(waited);
    }
    // The lane has already continued.
    let _next = observations.record_result(&attempt.server, attempt.sent, written, &mut writes);
    writes
}

impl SharedObservations {
    pub(super) fn new(context: &WorkloadContext) -> Self {
        Self {
            observations: Arc::default(),
            recorder: context.recorder.clone(),
        }
    }

    /// Returns the observations.
    pub(super) fn take(self) -> Observations {
        std::mem::take(&mut *self.lock())
    }

    fn lock(&self) -> MutexGuard<'_, Observations> {
        lock(&self.observations)
    }

    /// Records the result of a write. Returns what the lane must do next.
    fn record_result(
        &self,
        server: &AgentName,
        sent: Instant,
        written: Written,
        writes: &mut JobWrites,
    ) -> Next {
        match written {
            Ok(index) => {
                let counter = writes.acked + 1;
                let index_check = writes.acknowledge(counter, index);
                self.acknowledged(server, sent, index_check);
                Next::Another
            }
            Err(error) => {
                self.failed(server, &error);
                if !error.is_of_this_server() {
                    let what = format!("a write was rejected: {error}");
                    self.lock()
                        .breaches
                        .push(StepFailureKind::Refused.breach(what));
                    Next::End
                } else if error.surely_not_applied() {
                    Next::Retry
                } else {
                    writes.next_may_be_stored = true;
                    Next::NewJob
                }
            }
        }
    }

    fn acknowledged(&self, server: &AgentName, sent: Instant, index_check: Result<(), String>) {
        let mut observations = self.lock();
        let now = Instant::now();
        let gap = observations.acks.last().map(|(before, _)| now - *before);
        observations.acks.push((now, now - sent));
        if let Err(what) = index_check {
            observations
                .breaches
                .push(StepFailureKind::BrokenPromise.breach(what));
        }
        observations.refusing.remove(server);
        if observations.failing.remove(server) {
            let words = "accepts writes again";
            self.recorder
                .record(TimelineEventKind::Reachability, Some(server), words);
        }
        if let Some(gap) = gap.filter(|gap| *gap > REPORTED_GAP) {
            let words = format!("writes are accepted again after {:.0} ms", millis(gap));
            self.recorder
                .record(TimelineEventKind::Workload, None, words);
        }
    }

    fn failed(&self, server: &AgentName, error: &ApiError) {
        let mut observations = self.lock();
        observations.failed.push(Instant::now());
        if error.is_unknown_token() {
            observations.refusing.insert(server.clone());
        }
        if observations.failing.insert(server.clone()) {
            let words = format!("a write fails: {error}");
            self.recorder
                .record(TimelineEventKind::Reachability, Some(server), words);
        }
    }
}

/// Returns a job without allocations that contains a counter. It has the lowest priority, because removing
/// thousands of these jobs creates many evaluations, which must not delay those of the scenario.
fn job_with_counter(id: &str, datacenter: &str, counter: u64) -> Value {
    json!({
        "ID": id,
        "Name": id,
        "Type": "batch",
        "Priority": 1,
        "Datacenters": [datacenter],
        "Meta": { COUNTER: counter.to_string() },
        "TaskGroups": [{
            "Name": "nothing",
            "Count": 0,
            "Tasks": [{
                "Name": "nothing",
                "Driver": "raw_exec",
                "Config": { "command": "/bin/true" },
                "Resources": { "CPU": 50, "MemoryMB": 16 },
            }],
        }],
    })
}
