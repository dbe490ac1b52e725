//! A job on a test's cluster.

use std::collections::BTreeSet;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::TryFutureExt as _;
use rehearse_cluster::Cluster;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_job::json::{list, ports};
use rehearse_job::{JobName, JobSettingLocations};
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_nomad::spelling::suggest;
use rehearse_nomad::target::AgentState;
use rehearse_scenario::probe::own_services::open_port;
use rehearse_scenario::probe::wait_until_whole;
use serde_json::Value;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::job::DEFAULT_TIMEOUT;
use super::test_host::noting_load;
use crate::Failure;
use crate::deploy::{all_jobs, find_job};

pub(super) const INTERVAL: Duration = Duration::from_millis(100);

/// A job on a cluster, from [`deploy`](crate::ClusterExt::deploy) or [`job`](crate::ClusterExt::job).
///
/// ```no_run
/// # use nomad_harness::prelude::*;
/// # async fn example(cluster: Cluster) -> TestResult {
/// let web = cluster.job("web@team-a").await?;
/// web.settled().await?;
/// let traffic = web.traffic("http", "/health").await?;
/// cluster.leader().await?.kill().await?;
/// assert_eq!(traffic.stop().await?.lost(), 0);
/// assert_eq!(web.exec_output("server", &["test", "-e", "local/env"]).await?.code(), 0);
/// # Ok(())
/// # }
/// ```
///
/// Each method asks Nomad, so the value follows all versions of the job. Dropping it does not stop the job.
///
/// It borrows nothing, and works until its [`Cluster`] is dropped.
#[derive(Clone)]
pub struct Deployment {
    pub(super) cluster: Arc<Cluster>,
    pub(super) name: JobName,
    pub(super) changes: Vec<String>,
    pub(super) timeout: Duration,
    /// Copies share it, so that a running [`Traffic`](crate::Traffic) learns of a rollout.
    pub(super) newest: watch::Sender<JobVersion>,
}

/// What a diagnosis needs of one version of a job.
#[derive(Clone)]
pub(super) struct JobVersion {
    pub(super) job: Value,
    pub(super) lines: JobSettingLocations,
}

impl fmt::Debug for Deployment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Deployment")
            .field("cluster", &self.cluster)
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

pub(super) fn failed(why: impl ToString) -> Failure {
    Failure::not_passed(Exit::Failed, escape::lines(&why.to_string()))
}

fn port_labels(job: &Value) -> BTreeSet<String> {
    list(job, "TaskGroups")
        .iter()
        .flat_map(ports)
        .filter_map(|port| Some(port["Label"].as_str()?.to_owned()))
        .collect()
}

impl Deployment {
    pub(super) async fn find(cluster: &Cluster, written: &str) -> Result<Self, Failure> {
        let servers = servers(cluster).await?;
        let name = find_job(written, &all_jobs(&servers).await?)?;
        let id = &name.id;
        let read = |api: Api| async move { api.job_whole(id).await };
        let version = JobVersion {
            job: servers
                .in_namespace(&name.namespace)
                .ask_leader(read)
                .await?,
            lines: JobSettingLocations::default(),
        };
        Ok(Self {
            cluster: Arc::new(cluster.handle()),
            name,
            newest: watch::Sender::new(version),
            changes: Vec::new(),
            timeout: DEFAULT_TIMEOUT,
        })
    }

    pub(super) fn cluster(&self) -> Result<&Cluster, Failure> {
        if self.cluster.changes().has_ended {
            return Err(Failure::input(format!(
                "the cluster of job `{}` was dropped: keep it in a variable",
                self.name.label()
            )));
        }
        Ok(&self.cluster)
    }

    pub(super) async fn api(&self) -> Result<Api, Failure> {
        Ok(self.cluster()?.api().await?.in_namespace(self.namespace()))
    }

    /// Hides the secrets in a text that quotes a task.
    pub(super) fn redacted(&self, mut text: String) -> String {
        self.cluster.changes().secrets.hide(&mut text);
        text
    }

    /// Repeats a look until it is done, or the timeout has passed.
    pub(super) async fn wait_for<T, Looking>(
        &self,
        what: &str,
        look: impl Fn() -> Looking,
    ) -> Result<T, Failure>
    where
        Looking: Future<Output = Result<PollOutcome<T>, ApiError>>,
    {
        let done = eventually(self.timeout, INTERVAL, what, || {
            look().unwrap_or_else(|error| PollOutcome::failed(&error))
        });
        noting_load(done.map_err(failed)).await
    }

    /// Returns the job's ID.
    pub fn id(&self) -> &str {
        &self.name.id
    }

    /// Returns the namespace in which the job runs.
    pub fn namespace(&self) -> &str {
        &self.name.namespace
    }

    /// Returns a line for each way in which the job differs from its file. Only `deploy` and `roll_out` know a file.
    pub fn changes(&self) -> &[String] {
        &self.changes
    }

    /// Sets how long the methods of this value wait. Default: [`Job::timeout`](crate::Job::timeout), or 120 s.
    #[must_use]
    pub fn with_timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Returns `http://ADDRESS` for [`Deployment::address`]. Like that, it cannot show an outage.
    ///
    /// # Errors
    /// As for [`Deployment::address`].
    pub async fn url(&self, port: &str) -> Result<String, Failure> {
        Ok(format!("http://{}", self.address(port).await?))
    }

    /// Waits until an instance accepts connections at the port with this label, and returns its address. The address
    /// works from the test even if this machine has no route to containers.
    ///
    /// This cannot show an outage: it waits, and avoids dead clients before Nomad knows of them. The address also ends
    /// with its instance. Use [`Deployment::traffic`] or [`Deployment::load_balancer`] during faults and rollouts.
    ///
    /// # Errors
    /// If the job has no such port, or no instance accepts connections within the [timeout](Deployment::with_timeout).
    pub async fn address(&self, port: &str) -> Result<SocketAddr, Failure> {
        let cluster = self.cluster()?;
        let label = self.name.label();
        let what = format!("port `{port}` of job `{label}` is open");

        let read_job = || async {
            let api = cluster.api().await?.in_namespace(self.namespace());
            Ok(PollOutcome::Done(api.job_whole(self.id()).await?))
        };
        let ports = port_labels(&self.wait_for(&what, read_job).await?);
        if !ports.contains(port) {
            let hint = suggest(port, ports.iter().map(String::as_str));
            return Err(Failure::input(format!(
                "job `{label}` has no port `{port}`{hint}"
            )));
        }

        let find_open_port = || async {
            let agents = working_agents(cluster)
                .await?
                .in_namespace(self.namespace());
            open_port(&agents, self.id(), port).await
        };
        let found = self.wait_for(&what, find_open_port).await?;
        self.way_to(found).await
    }

    /// Waits until the job is whole, e.g. after a fault: each of its allocations runs its main tasks and passes its checks,
    /// and the rules of `expect "settled"` hold. An allocation on a client that is down, paused or isolated does not count.
    ///
    /// # Errors
    /// With the rule that is still broken after the [timeout](Deployment::with_timeout).
    pub async fn settled(&self) -> Result<(), Failure> {
        let cluster = self.cluster()?;
        let mut faulty = cluster.changes().isolated.clone();
        // Which of the servers in a partition still work is for the directory to find out.
        faulty.retain(|name| cluster.servers().all(|server| server.name() != name));
        let stopped = working_agents(cluster).await?.left_out();
        faulty.extend(stopped.all().iter().map(|agent| agent.info.name.clone()));
        let settled = wait_until_whole(cluster.inner(), &self.name, &faulty, self.timeout);
        noting_load(async {
            settled
                .await
                .map_err(|error| failed(self.redacted(error.to_string())))
        })
        .await
    }

    pub(super) async fn way_to(&self, at: (Ipv4Addr, u16)) -> Result<SocketAddr, Failure> {
        let mut forwarders = JoinSet::new();
        let address = AgentDirectory::of(self.cluster.inner())
            .open_way_to(at, &mut forwarders)
            .await;
        // The address may outlive this value. They end with the test's runtime.
        forwarders.detach_all();
        address.map_err(Failure::environment)
    }
}

/// Waits for a leader, and returns the agents of its region.
pub(super) async fn servers(cluster: &Cluster) -> Result<AgentDirectory, ApiError> {
    cluster.leader().await?;
    Ok(AgentDirectory::of(cluster.inner()).of_region(None))
}

/// Waits for a leader, and returns the agents that run. The kernel of a frozen client would still accept connections.
pub(super) async fn working_agents(cluster: &Cluster) -> Result<AgentDirectory, ApiError> {
    let all = servers(cluster).await?;
    let mut others = BTreeSet::new();
    for agent in cluster.agents() {
        if !matches!(agent.state().await, Ok(AgentState::Running)) {
            others.insert(agent.name().clone());
        }
    }
    Ok(all.without(&others))
}
