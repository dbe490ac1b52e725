//! Writes counters through all servers in turn. It measures the longest time without a successful write, and
//! checks that all acknowledged writes are stored.
//!
//! Nomad has variables only since 1.4. So each write registers a job without allocations (count 0) whose
//! metadata contains the counter. There is one lane for each server.

use std::time::{Duration, Instant};

use futures::future::join_all;
use futures::{FutureExt as _, StreamExt as _, stream};
use rehearse_nomad::client::{ApiError, SERVER_HOLD};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::lists::counted;
use rehearse_nomad::measure::{Measure, longest_pause};
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::timeline::{
    RequestSample, RequestSeries, TimelineEventKind, TimelineRecorder, millis,
};
use tokio::sync::oneshot;

use super::writer_book::JobWrites;
use super::writer_lane::{Lane, Observations, SharedObservations};
use super::{Breach, Workload, WorkloadContext, WorkloadOutcome};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Keyword, MeasurementDefinition};

/// The syntax in scripts.
pub(super) const WORD: Keyword<Workload> = Keyword {
    name: "writer",
    about: "writes counters through each server in turn; when stopped, checks that every \
            acknowledged write is stored",
    args: &[ArgumentSyntax::required(
        "rate",
        ArgumentType::Rate,
        "writes per second",
    )],
    takes: &[
        MeasurementDefinition {
            name: "writes_acknowledged",
            about: "writes that the cluster acknowledged",
        },
        MeasurementDefinition {
            name: "writes_failed",
            about: "writes that failed",
        },
        MeasurementDefinition {
            name: "write_gap_ms",
            about: "longest time without an acknowledged write",
        },
        MeasurementDefinition {
            name: "write_ms_p50",
            about: "median time of a write",
        },
        MeasurementDefinition {
            name: "write_ms_p99",
            about: "99 % of the writes were at least this fast. One that waited in vain counts with that time",
        },
    ],
    build: |args| Workload::Writer {
        rate: args.rate("rate"),
    },
};

/// The prefix of the jobs' names.
pub(crate) const JOB_PREFIX: &str = "rehearse-writer-";
/// How long reading the counters may take. The cluster should have a leader at that time.
const READ_WITHIN: Duration = Duration::from_secs(15);
/// How many jobs are read at the same time. On a slow machine there may be hundreds.
const READS_AT_ONCE: usize = 8;

pub(super) async fn run(
    context: WorkloadContext,
    rate: u32,
    not_ready: oneshot::Sender<()>,
) -> WorkloadOutcome {
    let servers: Vec<_> = context.agents().servers().cloned().collect();
    let lanes = u32::try_from(servers.len()).unwrap_or(1).max(1);
    let interval = super::interval_for(rate) * lanes;
    let observations = SharedObservations::new(&context);
    let agents = context.agents();
    let agent = agents.ask(|api| async move { api.agent_self().await });
    let datacenter = match agent.await {
        Ok(agent) => agent.config.datacenter,
        Err(error) => return failed_to_start(&error),
    };
    let run = context.run.clone() + &uuid::Uuid::new_v4().simple().to_string()[..6];
    let began = Instant::now();
    drop(not_ready);
    let lanes: Vec<_> = (0..servers.len())
        .map(|number| Lane {
            name: format!("{JOB_PREFIX}{run}-{}", number + 1),
            number,
            servers: &servers,
            datacenter: &datacenter,
            observations: observations.clone(),
        })
        .collect();
    let written = join_all(lanes.iter().map(|lane| lane.write(&context, interval)));
    // After the workload was stopped, it waits for the remaining answers. They do not count for the longest
    // gap.
    let stopped = context.stopped().map(|()| Instant::now());
    let (all_writes, ended) = futures::join!(written, stopped);
    let mut all_writes: Vec<_> = all_writes.into_iter().flatten().collect();
    let confirmed = join_all(lanes.iter().map(|lane| lane.confirm_token(&context))).await;
    all_writes.extend(confirmed.into_iter().flatten());
    // The futures are collected first, because the compiler cannot check a closure that lives as long as the stream.
    let read: Vec<_> = all_writes
        .iter()
        .map(|writes| read_back(&context, writes))
        .collect();
    let read = stream::iter(read).buffer_unordered(READS_AT_ONCE);
    let broken = with_one_timeout(read.concat().await);
    let observations = observations.take();
    poll::rest(purge_delay(&context.run, &observations).saturating_sub(ended.elapsed())).await;
    purge_jobs(&context.agents(), &all_writes).await;
    summarize(
        &context,
        observations,
        broken,
        (began, ended),
        all_writes.len(),
    )
}

fn failed_to_start(error: &ApiError) -> WorkloadOutcome {
    let what = format!("the writer could not start: {error}");
    WorkloadOutcome {
        summary: what.clone(),
        breaches: vec![StepFailureKind::NoAnswer.breach(what)],
        ..WorkloadOutcome::default()
    }
}

/// Reads a job and its versions from the leader, and compares them with the acknowledged writes.
async fn read_back(context: &WorkloadContext, writes: &JobWrites) -> Vec<Breach> {
    let job = &writes.job;
    let what = format!("reading back `{job}`");
    let within = context.allowed(READ_WITHIN);
    let read = poll::eventually(within, Duration::from_millis(200), &what, || async {
        let read = context
            .agents()
            .ask(|api| async move {
                let stored = api.job(job).await?;
                Ok((stored, api.job_versions(job).await?))
            })
            .await;
        match read {
            Ok(found) => PollOutcome::Done(Some(found)),
            Err(error) if error.status() == Some(404) => PollOutcome::Done(None),
            Err(error) => PollOutcome::failed(&error),
        }
    })
    .await;
    match read {
        Ok(Some((stored, versions))) => writes
            .compare(&stored, &versions)
            .into_iter()
            .map(|what| StepFailureKind::BrokenPromise.breach(what))
            .collect(),
        Ok(None) if writes.may_be_absent() => Vec::new(),
        Ok(None) => vec![StepFailureKind::BrokenPromise.breach(format!(
            "`{job}` no longer exists, so its {} acknowledged writes are lost",
            writes.acked
        ))],
        Err(error) => vec![StepFailureKind::NoAnswer.breach(error.to_string())],
    }
}

/// Returns all lost writes, and one failure for all jobs that could not be read in time.
fn with_one_timeout(failures: Vec<Breach>) -> Vec<Breach> {
    let (unread, mut all): (Vec<_>, Vec<_>) =
        failures.into_iter().partition(|failure| failure.timed);
    if let [first, others @ ..] = &unread[..] {
        let what = match others.len() {
            0 => first.what.clone(),
            1 => format!("{}; the same for another job", first.what),
            more => format!("{}; the same for {more} other jobs", first.what),
        };
        all.push(StepFailureKind::NoAnswer.breach(what));
    }
    all
}

/// A write that has timed out is not cancelled: a server that was paused holds it until it finds the leader. On a live
/// cluster, whose runs have a name, it must not register its job again after the purge. No API shows such a request.
fn purge_delay(run: &str, observations: &Observations) -> Duration {
    if run.is_empty() || observations.waited_in_vain.is_empty() {
        Duration::ZERO
    } else {
        SERVER_HOLD
    }
}

async fn purge_jobs(agents: &AgentDirectory, all_writes: &[JobWrites]) {
    let purges = all_writes.iter().map(async |writes| {
        let job = &writes.job;
        let purged = agents
            .ask(|api| async move { api.stop_job(job, true).await })
            .await;
        if let Err(error) = purged {
            tracing::warn!("cannot purge `{job}`: {error}");
        }
    });
    join_all(purges).await;
}

fn summarize(
    context: &WorkloadContext,
    mut observations: Observations,
    broken: Vec<Breach>,
    time: (Instant, Instant),
    jobs: usize,
) -> WorkloadOutcome {
    let lost = broken.len();
    observations.breaches.extend(broken);
    observations.acks.sort_by_key(|(at, _)| *at);
    let name = "writes through all servers";
    let samples = samples(&context.recorder, &observations);
    context
        .recorder
        .keep_series(RequestSeries::of(name, samples));
    let mut measures = vec![
        Measure::count("writes_acknowledged", observations.acks.len()),
        Measure::count("writes_failed", observations.failed.len()),
    ];
    let (from, gap) = longest_pause(observations.acks.iter().map(|(at, _)| *at), time);
    measures.push(Measure::new("write_gap_ms", millis(gap)));
    let words = format!("no write was acknowledged for {:.0} ms", millis(gap));
    context
        .recorder
        .record_at(from, TimelineEventKind::Measured, None, words);
    if observations.acks.is_empty() {
        observations
            .breaches
            .push(StepFailureKind::NoAnswer.breach("no write was acknowledged".to_owned()));
    }
    let took = observations.acks.iter().map(|(_, took)| *took);
    let waited = observations.waited_in_vain.iter().copied();
    measures.extend(super::latencies("write", took.chain(waited)));
    WorkloadOutcome {
        summary: format!(
            "{} writes acknowledged in {jobs} jobs, {} attempts failed, {}",
            observations.acks.len(),
            observations.failed.len(),
            counted(lost, "violation")
        ),
        measures,
        breaches: observations.breaches,
    }
}

fn samples(recorder: &TimelineRecorder, observations: &Observations) -> Vec<RequestSample> {
    let written = observations
        .acks
        .iter()
        .map(|(at, took)| (*at, Some(millis(*took))));
    let failed = observations.failed.iter().map(|at| (*at, None));
    written
        .chain(failed)
        .map(|(at, took_ms)| RequestSample {
            at_ms: recorder.at_ms(at),
            took_ms,
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_that_cannot_be_read_are_one_failure_and_lost_writes_are_not_hidden() {
        let breach = |what: &str, timed| Breach {
            what: what.to_owned(),
            timed,
        };
        let failures = vec![breach("a", true), breach("lost", false), breach("b", true)];
        let expected = vec![
            breach("lost", false),
            breach("a; the same for another job", true),
        ];
        assert_eq!(with_one_timeout(failures), expected);
        assert_eq!(with_one_timeout(Vec::new()), []);
    }

    #[test]
    fn the_number_of_other_jobs_is_singular_or_plural() {
        let timeout = || Breach {
            what: "a".to_owned(),
            timed: true,
        };
        for (jobs, expected) in [
            (1, "a"),
            (2, "a; the same for another job"),
            (3, "a; the same for 2 other jobs"),
        ] {
            let failures = std::iter::repeat_with(timeout).take(jobs).collect();
            assert_eq!(with_one_timeout(failures)[0].what, expected);
        }
    }

    #[test]
    fn the_longest_gap_may_be_the_last() {
        let base = Instant::now();
        let at = |ms| base + Duration::from_millis(ms);
        let gap = |ended| longest_pause([0, 50, 3050, 3100].map(at), (at(0), at(ended)));
        assert_eq!(gap(3200), (at(50), Duration::from_secs(3)));
        assert_eq!(gap(9000), (at(3100), Duration::from_millis(5900)));
        let whole_time = (at(0), Duration::from_secs(9));
        assert_eq!(longest_pause([], (at(0), at(9000))), whole_time);
    }
}
