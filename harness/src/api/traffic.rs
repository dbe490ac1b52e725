//! Sends requests to all instances of a deployment, while the test does something else.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::LazyLock;
use std::time::Duration;

use rehearse_cluster::Cluster;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_cluster::local::{LocalCluster, StateRoot};
use rehearse_scenario::runner::BusyWatch;
use rehearse_scenario::workload::{RequestOrigin, RunningWorkload, route};
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};

use super::test_host::print;
use crate::host::test_inputs;
use crate::{Deployment, Failure};

/// Requests that are being sent. Dropping this ends them.
#[must_use = "only `stop` says whether requests were lost"]
pub struct Traffic {
    running: RunningWorkload,
    machine: BusyWatch,
    cluster: Cluster,
}

/// What has happened to the requests of a [`Traffic`].
#[derive(Clone, Debug)]
#[must_use = "requests may have been lost: look at `lost`"]
pub struct TrafficReport {
    answered: u64,
    lost: u64,
    longest_gap: Duration,
    was_busy: bool,
}

impl Deployment {
    /// Starts to send 50 requests `GET path` each second to the healthy instances in turn, as scenarios do. `port` is
    /// the label of a port, or the name of a service. An instance still gets requests for 1 s after Nomad has begun to
    /// stop it, as from a real proxy. No request is repeated, unless a static port refuses the connection.
    ///
    /// # Errors
    /// If the job has no such port, or has it in several groups.
    pub async fn traffic(&self, port: &str, path: &str) -> Result<Traffic, Failure> {
        Ok(Traffic {
            running: self
                .route(port, RequestOrigin::Get(path.to_owned()))
                .await?,
            machine: BusyWatch::start(&test_inputs()),
            cluster: self.cluster()?.handle(),
        })
    }

    /// Returns an address on 127.0.0.1 that lasts as long as the cluster, through rollouts and faults. Each TCP
    /// connection goes to the next instance that accepts it, of those that [`Deployment::traffic`] would ask. If there
    /// is none, it is closed: nothing waits for an instance to come back.
    ///
    /// # Errors
    /// As for [`Deployment::traffic`].
    pub async fn load_balancer(&self, port: &str) -> Result<SocketAddr, Failure> {
        let key = [self.name.qualified(), port.to_owned()];
        if let Some((address, _)) = self.cluster()?.changes().balancers.get(&key) {
            return Ok(*address);
        }
        let listener = in_background(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))).await?;
        let listener = listener.map_err(Failure::environment)?;
        let address = listener.local_addr().map_err(Failure::environment)?;
        let running = self.route(port, RequestOrigin::From(listener)).await?;
        let balancers = &mut self.cluster()?.changes().balancers;
        Ok(balancers
            .entry(key)
            .or_insert((address, Box::new(running)))
            .0)
    }

    async fn route(&self, port: &str, requests: RequestOrigin) -> Result<RunningWorkload, Failure> {
        let cluster = self.cluster()?.handle();
        let job = self.name.clone();
        let port = port.to_owned();
        in_background(async move {
            // The cluster's own connections belong to the test's runtime.
            let root = StateRoot::new(&cluster.setup().environment.state_root);
            let opened =
                LocalCluster::open(cluster.name(), &root, cluster.setup().connect().await?).await?;
            route(&opened, &job, &port, requests)
                .await
                .map_err(Failure::input)
        })
        .await?
    }
}

/// A test may block its own runtime, and would then miss an outage.
async fn in_background<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> Result<T, Failure> {
    static RUNTIME: LazyLock<std::io::Result<Runtime>> = LazyLock::new(|| {
        Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()
    });
    let runtime = RUNTIME.as_ref().map_err(Failure::environment)?;
    runtime.spawn(work).await.map_err(Failure::environment)
}

impl Traffic {
    /// Asks each instance a last time, waits for all answers, and prints why requests were lost, and whether this
    /// machine was too busy.
    ///
    /// # Errors
    /// If the requests could not be counted. Lost ones are no error.
    pub async fn stop(self) -> Result<TrafficReport, Failure> {
        let outcome = self.running.stop().await;
        let mut text = outcome.summary;
        for breach in outcome.breaches {
            text += &format!("\n{}", breach.what);
        }
        let busy = self.machine.stop().await;
        if let Some(busy) = &busy {
            text += &format!("\nnote: {busy}");
        }
        self.cluster.changes().secrets.hide(&mut text);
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

    /// Returns the longest time in which no instance answered.
    pub fn longest_gap(&self) -> Duration {
        self.longest_gap
    }

    /// Returns whether this machine was so busy with other work that it may have caused losses and gaps.
    pub fn was_busy(&self) -> bool {
        self.was_busy
    }
}
