//! A job that a test has deployed.

use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use rehearse_nomad::exit::Exit;
use serde_json::Value;
use tokio::task::JoinSet;

use super::test_host::noting_load;
use crate::adapt::FittedJob;
use crate::adapt::json::{list, ports};
use crate::directory::Directory;
use crate::grammar::suggest;
use crate::nomad::{Api, ApiError};
use crate::poll::{Look, eventually};
use crate::probe::own_services::open_port;
use crate::probe::wait_until_whole;
use crate::target::AgentState;
use crate::{Cluster, Failure, escape};

pub(super) const INTERVAL: Duration = Duration::from_millis(100);

/// A job that was deployed. Dropping this does not stop the job.
///
/// It borrows nothing, so write `Deployment<'static>`. It works until its [`Cluster`] is dropped.
#[derive(Clone, Debug)]
pub struct Deployment<'c> {
    pub(super) cluster: Arc<Cluster>,
    id: String,
    ports: BTreeSet<String>,
    changes: Vec<String>,
    pub(super) timeout: Duration,
    /// The parameter is released.
    lifetime: PhantomData<&'c ()>,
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

impl Deployment<'_> {
    pub(super) fn new(cluster: &Cluster, job: &FittedJob, timeout: Duration) -> Self {
        let differences = job.changes.differences();
        Self {
            cluster: Arc::new(cluster.handle()),
            id: job.id().to_owned(),
            ports: port_labels(&job.job),
            changes: differences.iter().map(ToString::to_string).collect(),
            timeout,
            lifetime: PhantomData,
        }
    }

    /// Returns a value through which the allocations of a job can be read.
    pub(super) fn of_job(&self, id: &str) -> Deployment<'static> {
        Deployment {
            id: id.to_owned(),
            ..Deployment::new(&self.cluster, &FittedJob::default(), self.timeout)
        }
    }

    pub(super) fn cluster(&self) -> Result<&Cluster, Failure> {
        if self.cluster.changes().has_ended {
            return Err(Failure::input(format!(
                "the cluster of job `{}` was dropped: keep it in a variable",
                self.id
            )));
        }
        Ok(&self.cluster)
    }

    pub(super) async fn api(&self) -> Result<Api, Failure> {
        Ok(self.cluster()?.api().await?)
    }

    /// Returns an error that quotes a task.
    pub(super) fn failure(&self, mut text: String) -> Failure {
        self.cluster.changes().secrets.hide(&mut text);
        failed(text)
    }

    /// Returns the job's ID.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns a line for each way in which the job differs from its file.
    #[must_use]
    pub fn changes(&self) -> &[String] {
        &self.changes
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
    /// If the job has no such port, or no instance accepts connections within [`Job::timeout`](crate::Job::timeout).
    pub async fn address(&self, port: &str) -> Result<SocketAddr, Failure> {
        if !self.ports.contains(port) {
            let hint = suggest(port, self.ports.iter().map(String::as_str));
            return Err(Failure::input(format!(
                "job `{}` has no port `{port}`{hint}",
                self.id
            )));
        }
        let cluster = self.cluster()?;
        let what = format!("port `{port}` of job `{}` is open", self.id);
        let found = eventually(self.timeout, INTERVAL, &what, || async {
            let look = async { open_port(&working_agents(cluster).await?, &self.id, port).await };
            look.await.unwrap_or_else(|error| Look::failed(&error))
        });
        let found = noting_load(async { found.await.map_err(failed) }).await?;
        self.way_to(found).await
    }

    /// Waits until the job is whole again after a fault: each of its allocations runs its main tasks and passes its checks,
    /// and the rules of `expect "settled"` hold. An allocation on a client that is down, paused or isolated does not count.
    ///
    /// # Errors
    /// With the rule that is still broken after [`Job::timeout`](crate::Job::timeout).
    pub async fn settled(&self) -> Result<(), Failure> {
        let cluster = self.cluster()?;
        let mut faulty = cluster.changes().isolated.clone();
        // Which of the servers in a partition still work is for the directory to find out.
        faulty.retain(|name| cluster.servers().all(|server| server.name() != name));
        let stopped = working_agents(cluster).await?.left_out();
        faulty.extend(stopped.all().iter().map(|agent| agent.info.name.clone()));
        let settled = wait_until_whole(cluster.inner(), &self.id, &faulty, self.timeout);
        noting_load(async {
            settled
                .await
                .map_err(|error| self.failure(error.to_string()))
        })
        .await
    }

    pub(super) async fn way_to(&self, at: (Ipv4Addr, u16)) -> Result<SocketAddr, Failure> {
        let mut forwarders = JoinSet::new();
        let address = Directory::of(self.cluster.inner())
            .open_way_to(at, &mut forwarders)
            .await;
        // The address may outlive this value. They end with the test's runtime.
        forwarders.detach_all();
        address.map_err(Failure::environment)
    }
}

/// Waits for a leader, and returns the agents that run. The kernel of a frozen client would still accept connections.
pub(super) async fn working_agents(cluster: &Cluster) -> Result<Directory, ApiError> {
    cluster.leader().await?;
    let mut others = BTreeSet::new();
    for agent in cluster.agents() {
        if !matches!(agent.state().await, Ok(AgentState::Running)) {
            others.insert(agent.name().clone());
        }
    }
    Ok(Directory::of(cluster.inner())
        .of_region(None)
        .without(&others))
}
