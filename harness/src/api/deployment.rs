//! Deploys a job in a test, and finds its instances.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use rehearse_nomad::exit::Exit;
use serde_json::Value;
use tokio::task::JoinSet;

use super::job::{Job, read_all};
use super::test_host::print;
use crate::adapt::json::{list, ports};
use crate::directory::Directory;
use crate::grammar::suggest;
use crate::jobs::launch::JobCluster;
use crate::jobs::{Jobs, exit_code};
use crate::nomad::ApiError;
use crate::poll::{Look, eventually};
use crate::probe::own_services::open_port;
use crate::runs::secrets;
use crate::target::{AgentState, Target as _};
use crate::{Cluster, Failure};

const INTERVAL: Duration = Duration::from_millis(100);

/// A job that was deployed. Dropping this does not stop the job.
#[derive(Debug)]
pub struct Deployment<'c> {
    cluster: &'c Cluster,
    id: String,
    ports: BTreeSet<String>,
    changes: Vec<String>,
    timeout: Duration,
}

pub(super) async fn deploy(cluster: &Cluster, job: Job) -> Result<Deployment<'_>, Failure> {
    let mut jobs = Jobs {
        files: read_all(std::slice::from_ref(&job))?,
        within: job.timeout,
    };
    Box::pin(jobs.files.check_for(&cluster.setup().request, &[])).await?;
    let [file] = &jobs.files.jobs[..] else {
        return Err(Failure::input(format!(
            "`{}` has several jobs, and `deploy` takes one",
            job.path.display()
        )));
    };
    let mut secrets = secrets::of_cluster(&cluster.setup().request);
    secrets.add_all(&secrets::of_jobs(&jobs.files));
    cluster.changes().secrets.add_all(&secrets);
    let progress = |line: &str| {
        let mut line = line.to_owned();
        secrets.hide(&mut line);
        print(&line);
    };
    let api = cluster.api().await.map_err(Failure::environment)?;
    let site = JobCluster::through(cluster.inner(), api.timeout(job.timeout), &progress).await?;
    let adapted = Box::pin(jobs.files.fitted(&site, &[])).await?.remove(0)?;
    let ports = port_labels(&adapted.fitted.job);
    let outcome = jobs.run_file(&site, file, Ok(adapted)).await;
    let mut text = outcome.text(false);
    secrets.hide(&mut text);
    match exit_code(std::slice::from_ref(&outcome)) {
        Exit::Passed => print(&text),
        exit => return Err(Failure::not_passed(exit, text)),
    }
    Ok(Deployment {
        cluster,
        id: outcome.job.unwrap_or_default(),
        ports,
        changes: outcome
            .differences
            .iter()
            .map(ToString::to_string)
            .collect(),
        timeout: job.timeout,
    })
}

fn port_labels(job: &Value) -> BTreeSet<String> {
    list(job, "TaskGroups")
        .iter()
        .flat_map(ports)
        .filter_map(|port| Some(port["Label"].as_str()?.to_owned()))
        .collect()
}

impl Deployment<'_> {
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

    /// Returns `http://ADDRESS` for [`Deployment::address`].
    ///
    /// # Errors
    /// As for [`Deployment::address`].
    pub async fn url(&self, port: &str) -> Result<String, Failure> {
        Ok(format!("http://{}", self.address(port).await?))
    }

    /// Waits until an instance accepts connections at the port with this label, and returns its address. The address
    /// works from the test even if this machine has no route to containers. Ask again after the instance has moved.
    ///
    /// # Errors
    /// If the job has no such port, or no instance accepts connections within [`Job::timeout`].
    pub async fn address(&self, port: &str) -> Result<SocketAddr, Failure> {
        if !self.ports.contains(port) {
            let hint = suggest(port, self.ports.iter().map(String::as_str));
            return Err(Failure::input(format!(
                "job `{}` has no port `{port}`{hint}",
                self.id
            )));
        }
        let what = format!("port `{port}` of job `{}` is open", self.id);
        let found = eventually(self.timeout, INTERVAL, &what, || async {
            let look =
                async { open_port(&working_agents(self.cluster).await?, &self.id, port).await };
            look.await.unwrap_or_else(|error| Look::failed(&error))
        });
        let at = found
            .await
            .map_err(|error| Failure::not_passed(Exit::Failed, error.to_string()))?;
        let mut forwarders = JoinSet::new();
        let address = Directory::of(self.cluster.inner())
            .open_way_to(at, &mut forwarders)
            .await;
        // The address may outlive this value. They end with the test's runtime.
        forwarders.detach_all();
        address.map_err(Failure::environment)
    }
}

/// Returns the leader, and the clients that run. The kernel of a frozen client would still accept connections.
pub(super) async fn working_agents(cluster: &Cluster) -> Result<Directory, ApiError> {
    let leader = cluster.leader().await?;
    let mut others = BTreeSet::new();
    for agent in cluster.agents() {
        let is_needed = agent.name() == leader.name() || cluster.inner().runs_tasks(agent.name());
        if !is_needed || !matches!(agent.state().await, Ok(AgentState::Running)) {
            others.insert(agent.name().clone());
        }
    }
    Ok(Directory::of(cluster.inner()).without(&others))
}
