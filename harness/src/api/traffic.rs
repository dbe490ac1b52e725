//! Sends requests to all instances of a deployment, while the test does something else.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use rehearse_cluster::cluster::{ClusterInternals as _, Listener};
use rehearse_cluster::local::LocalCluster;
use rehearse_diagnosis::{Explanation, JobsAtStart, JobsOutsideRun, WatchedJobs, WatchedTraffic};
use rehearse_job::ScenarioJob;
use rehearse_scenario::runner::BusyWatch;
use rehearse_scenario::workload::load_balancer;
use tokio::net::TcpListener;

use super::background::{in_background, listen, reopen};
use super::deployment::JobVersion;
use super::test_host::print;
use crate::host::test_inputs;
use crate::{Deployment, Failure};

/// Requests that are being sent. Dropping this ends them.
#[must_use = "only `stop` says whether requests were lost"]
pub struct Traffic {
    running: WatchedTraffic,
    target: LocalCluster,
    machine: BusyWatch,
    began: Instant,
    of: Deployment,
    /// The job at the start.
    first: JobVersion,
}

/// What has happened to the requests of a [`Traffic`].
#[derive(Clone, Debug)]
#[must_use = "requests may have been lost: look at `lost`"]
pub struct TrafficReport {
    answered: u64,
    lost: u64,
    longest_gap: Duration,
    was_busy: bool,
    cause: Option<String>,
}

impl Deployment {
    /// Starts to send 50 requests `GET path` each second to the healthy instances in turn, as scenarios do. `port` is
    /// the label of a port, or the name of a service. An instance still gets requests for 1 s after Nomad has begun to
    /// stop it, as from a real proxy. No request is repeated, unless a static port refuses the connection.
    ///
    /// # Errors
    /// If the job has no such port, or has it in several groups.
    pub async fn traffic(&self, port: &str, path: &str) -> Result<Traffic, Failure> {
        let cluster = self.cluster()?.handle();
        let first = self.newest.borrow().clone();
        let watched = self.watched_since(&first);
        let secrets = self.cluster.changes().secrets.clone();
        let (job, port, path) = (self.name.clone(), port.to_owned(), path.to_owned());
        let began = Instant::now();
        let (running, target) = in_background(Box::pin(async move {
            let target = reopen(&cluster).await?;
            let jobs = JobsOutsideRun {
                target: &target,
                namespace: &job.namespace,
                watched,
                secrets: &secrets,
            };
            let started = WatchedTraffic::start(&jobs, &job, &port, path).await;
            Ok((started.map_err(Failure::input)?, target))
        }))
        .await?;
        Ok(Traffic {
            running,
            target,
            machine: BusyWatch::start(&test_inputs()),
            began,
            of: self.clone(),
            first,
        })
    }

    /// Returns an address on 127.0.0.1 that lasts as long as the cluster, through rollouts and faults. Each TCP
    /// connection goes to the next instance that accepts it, of those that [`Deployment::traffic`] would ask. If there
    /// is none, it is closed: nothing waits for an instance to come back.
    ///
    /// # Errors
    /// As for [`Deployment::traffic`].
    pub async fn load_balancer(&self, port: &str) -> Result<SocketAddr, Failure> {
        let cluster = self.cluster()?.handle();
        let (job, port) = (self.name.clone(), port.to_owned());
        let key = Listener::LoadBalancer {
            job: job.qualified(),
            port: port.clone(),
        };
        let open = async move {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await;
            let listener = listener.map_err(Failure::environment)?;
            let address = listener.local_addr().map_err(Failure::environment)?;
            let running = load_balancer(&reopen(&cluster).await?, &job, &port, listener).await;
            Ok((address, running.map_err(Failure::input)?))
        };
        listen(&self.cluster, key, Box::pin(open)).await
    }

    /// Describes the job for a diagnosis: this version, and the newest one if that is another.
    fn watched_since(&self, first: &JobVersion) -> WatchedJobs {
        let newest = self.newest.borrow().clone();
        let next = (newest.job != first.job).then_some(newest.job);
        let clients = self.cluster.clients().count();
        let job = ScenarioJob::new(first.job.clone(), next, &[], clients);
        WatchedJobs {
            at_start: JobsAtStart::Running,
            ..WatchedJobs::one(job.with_lines(first.lines.clone(), newest.lines))
        }
    }
}

impl Traffic {
    /// Asks each instance a last time, waits for all answers, and prints [why requests were lost](TrafficReport::cause),
    /// and whether this machine was too busy.
    ///
    /// # Errors
    /// If the requests could not be counted. Lost ones are no error.
    pub async fn stop(self) -> Result<TrafficReport, Failure> {
        for fault in &self.of.cluster.changes().faults {
            if fault.at >= self.began {
                self.running
                    .record_fault(fault.at, &fault.agent, fault.name);
            }
        }
        let watched = self.of.watched_since(&self.first);
        let secrets = self.of.cluster.changes().secrets.clone();
        let namespace = self.of.namespace().to_owned();
        let stopping = async move {
            let jobs = JobsOutsideRun {
                target: &self.target,
                namespace: &namespace,
                watched,
                secrets: &secrets,
            };
            Ok(self.running.stop(&jobs).await)
        };
        let (outcome, explained) = in_background(Box::pin(stopping)).await?;
        let cause = explained.map(|Explanation { cause, details }| {
            let lines = [vec![cause], details].concat();
            self.of.redacted(lines.join("\n"))
        });

        let mut lines = Vec::from_iter(cause.clone());
        lines.push(outcome.summary);
        for breach in outcome.breaches {
            // It is the cause, if no better one was found.
            if !lines.contains(&breach.what) {
                lines.push(breach.what);
            }
        }
        let busy = self.machine.stop().await;
        lines.extend(busy.iter().map(|busy| format!("note: {busy}")));
        let text = self.of.redacted(lines.join("\n"));
        print(&text);

        let value = |name| match outcome.measures.iter().find(|measure| measure.name == name) {
            Some(measure) => Ok(measure.value as u64),
            None => Err(Failure::environment(text.as_str())),
        };
        Ok(TrafficReport {
            answered: value("requests_answered")?,
            lost: value("requests_lost")?,
            longest_gap: Duration::from_millis(value("service_gap_ms")?),
            was_busy: busy.is_some(),
            cause,
        })
    }
}

impl TrafficReport {
    /// Returns how many requests got a status below 400 within 10 s.
    pub fn answered(&self) -> u64 {
        self.answered
    }

    /// Returns how many did not, including those for which there was no instance.
    pub fn lost(&self) -> u64 {
        self.lost
    }

    /// Returns why requests were lost, as `rehearse job test` says it: the cause, and then the line of the job file. Its
    /// words may change.
    pub fn cause(&self) -> Option<&str> {
        self.cause.as_deref()
    }

    /// Returns the longest time in which no instance answered.
    pub fn longest_gap(&self) -> Duration {
        self.longest_gap
    }

    /// Returns whether this machine was so busy with other work that it may have caused losses and gaps.
    pub fn was_busy(&self) -> bool {
        self.was_busy
    }
}
