//! The methods of a cluster that need jobs and faults. Its own crate knows neither.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::SocketAddr;
use std::time::Duration;

use rehearse_cluster::cluster::{ClusterInternals as _, Listener};
use rehearse_cluster::local::{LocalCluster, StateRoot};
use rehearse_cluster::progress::ProgressReporter;
use rehearse_cluster::{Agent, Cluster};
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::load::StartDeadline;
use rehearse_nomad::poll::eventually;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::probe::drained;
use rehearse_scenario::runner::{self, UndoScope};

use super::background::{listen, reopen};
use super::deployment::{failed, servers, working_agents};
use super::launch::deploy;
use super::test_host::{for_test, noting_load};
use crate::access::{check_fault, lasting_agent, nomad_variables};
use crate::deploy::launch::{namespaces, provide_given};
use crate::proxy::ApiProxy;
use crate::{Deployment, Failure, Job};

/// Each instance that moves must be healthy before the next one does, which takes 10 s by default.
const DRAINED_WITHIN: Duration = Duration::from_secs(180);
const READY_WITHIN: Duration = Duration::from_secs(90);
const INTERVAL: Duration = Duration::from_millis(100);

/// Keeps others from implementing [`ClusterExt`], so that it may get more methods.
pub trait Sealed {}

impl Sealed for Cluster {}

/// Jobs and faults for a [`Cluster`].
#[allow(async_fn_in_trait, reason = "only `Cluster` implements it")]
pub trait ClusterExt: Sealed {
    /// Runs a [`Job`], or the file at a path, and waits until it is healthy. A batch job must have finished. Of an update
    /// that must be promoted, only the canaries are healthy then.
    ///
    /// The job stays in its namespace if the cluster has that namespace. Otherwise it runs in `default`.
    ///
    /// # Errors
    /// The same as those of `rehearse job run`: the line of a mistake, or what a failed task has written last.
    async fn deploy(&self, job: impl Into<Job>) -> Result<Deployment, Failure>;

    /// Returns any job of the cluster, e.g. one that your own tool has registered. `job` is `ID@NAMESPACE`, or an ID that
    /// only one namespace has. This does not wait for the job to run; [`Deployment::settled`] does.
    ///
    /// # Errors
    /// If there is no such job, or the ID is in several namespaces.
    async fn job(&self, job: &str) -> Result<Deployment, Failure>;

    /// Sets one key of a Nomad variable, and keeps its other keys. Templates that read it follow a moment later.
    ///
    /// `PATH@NAMESPACE` sets it in one namespace, and a path alone in all that the cluster has.
    ///
    /// # Errors
    /// If there is no leader, or Nomad refuses the path.
    async fn set_nomad_var(&self, path: &str, key: &str, value: &str) -> Result<(), Failure>;

    /// Injects any fault of the scenario language, as `rehearse inject` does. It stays until [`ClusterExt::heal`].
    ///
    /// # Errors
    /// If this cluster does not support the fault, or it had no effect that could be seen.
    async fn inject<'c>(&self, fault: Fault, agent: impl Borrow<Agent<'c>>) -> Result<(), Failure>;

    /// Drains a client, and waits until its tasks have ended. [`Deployment::settled`] waits for their replacements.
    ///
    /// # Errors
    /// If they have not within 180 s.
    async fn drain<'c>(&self, client: impl Borrow<Agent<'c>>) -> Result<(), Failure>;

    /// Undoes all faults, and waits until all servers vote and all clients are ready.
    ///
    /// # Errors
    /// If a fault stays, or the cluster does not become healthy.
    async fn heal(&self) -> Result<(), Failure>;

    /// Returns `NOMAD_ADDR`, `NOMAD_TOKEN` and the other variables for your own client, as `rehearse env` does. The
    /// address is that of the last working client, so it outlasts any server. Without clients, it is that of a follower.
    ///
    /// # Errors
    /// If there is no leader.
    async fn env(&self) -> Result<BTreeMap<&'static str, String>, Failure>;

    /// Returns `NOMAD_ADDR` and `NOMAD_TOKEN` for any Nomad client, as `rehearse proxy` does. The address is plain HTTP on
    /// 127.0.0.1, follows a failover like a load balancer, and works until the cluster is dropped.
    ///
    /// # Errors
    /// If no port can be opened.
    fn proxy_env(&self) -> Result<BTreeMap<&'static str, String>, Failure>;

    /// Returns an address at which tasks reach this TCP port of 127.0.0.1, e.g. a mock in the test's own process. It works
    /// until the cluster is dropped, also in a closed network, which it opens for nothing else.
    ///
    /// # Errors
    /// If the agents' image lacks this project's tools, or Docker cannot run them.
    async fn expose_host_port(&self, port: u16) -> Result<SocketAddr, Failure>;
}

impl ClusterExt for Cluster {
    async fn deploy(&self, job: impl Into<Job>) -> Result<Deployment, Failure> {
        deploy(self, job.into(), None).await
    }

    async fn job(&self, job: &str) -> Result<Deployment, Failure> {
        Box::pin(Deployment::find(self, job)).await
    }

    async fn set_nomad_var(&self, path: &str, key: &str, value: &str) -> Result<(), Failure> {
        let mut secrets = rehearse_nomad::secrets::RunSecrets::default();
        secrets.add(value);
        self.add_secrets(&secrets).map_err(Failure::environment)?;

        let servers = servers(self).await?;
        let (path, namespaces) = match path.split_once('@') {
            Some((path, namespace)) => (path, [namespace.to_owned()].into()),
            None => (path, namespaces(&servers).await?),
        };
        let variables = [(path.into(), [(key.into(), value.into())].into())].into();
        Box::pin(provide_given(
            self.inner(),
            &servers,
            &namespaces,
            &variables,
        ))
        .await
    }

    async fn inject<'c>(&self, fault: Fault, agent: impl Borrow<Agent<'c>>) -> Result<(), Failure> {
        let agent = *agent.borrow();
        for_test(check_fault(self.target(), fault)).await?;
        self.changes().record_fault(agent.name(), fault.name());
        let on = AgentSelector::Named(vec![agent.name().clone()]);
        let injected = runner::inject_and_keep(&with_journal(self).await?, fault, &on).await;
        if matches!(fault, Fault::Isolate | Fault::Partition | Fault::Detach) {
            self.changes().isolated.insert(agent.name().clone());
        }
        injected.map(drop).map_err(Failure::environment)
    }

    async fn drain<'c>(&self, client: impl Borrow<Agent<'c>>) -> Result<(), Failure> {
        let client = *client.borrow();
        self.inject(Fault::Drain, client).await?;
        let agents = working_agents(self).await?;
        let within = self.engine().slowness.allowed(DRAINED_WITHIN);
        let ended = eventually(within, INTERVAL, "the drain", || {
            drained::look_at(&agents, Some(client.name().as_str()), 1.into())
        });
        noting_load(async { ended.await.map(drop).map_err(failed) }).await
    }

    async fn heal(&self) -> Result<(), Failure> {
        self.heal_containers().await.map_err(Failure::environment)?;
        let cluster = with_journal(self).await?;
        let agents = cluster.named_with_companions(&[])?;
        // The faults of `Agent` are not in the journal. Those that are may need a leader to be undone.
        runner::undo_leftovers(&cluster, UndoScope::ToStart(&agents)).await?;
        cluster.start_agents(&agents, &[]).await?;
        let undone = runner::undo_leftovers(&cluster, UndoScope::All).await?;
        if !undone.left.is_empty() {
            return Err(Failure::environment(format!(
                "cannot heal all faults: {}",
                undone.notes.join("; ")
            )));
        }
        self.changes().isolated.clear();
        // Until a client has registered again, the servers may still report its old state.
        let deadline = StartDeadline::new(None, self.engine().slowness.allowed(READY_WITHIN));
        cluster
            .wait_ready(&deadline, &ProgressReporter::silent())
            .await?;
        runner::wait_until_healthy(&cluster)
            .await
            .map_err(Failure::environment)
    }

    async fn env(&self) -> Result<BTreeMap<&'static str, String>, Failure> {
        self.leader().await?;
        let cluster = self.inner();
        Ok(nomad_variables(cluster, &lasting_agent(cluster).await))
    }

    fn proxy_env(&self) -> Result<BTreeMap<&'static str, String>, Failure> {
        let address = match self.changes().listeners.entry(Listener::ApiProxy) {
            Entry::Occupied(running) => running.get().0,
            Entry::Vacant(slot) => {
                let proxy = ApiProxy::start(self.inner())?;
                slot.insert((proxy.address, Box::new(proxy))).0
            }
        };
        Ok(ApiProxy::variables(self.inner(), address))
    }

    async fn expose_host_port(&self, port: u16) -> Result<SocketAddr, Failure> {
        let cluster = self.handle();
        let open = async move {
            let exposed = reopen(&cluster).await?.expose_host_port(port).await;
            let exposed = exposed.map_err(|error| {
                let why = with_causes(error.as_ref());
                Failure::environment(format!("tasks cannot reach port {port} of the test: {why}"))
            })?;
            Ok((exposed.address, exposed))
        };
        listen(self, Listener::HostPort(port), Box::pin(open)).await
    }
}

/// Opens the cluster as `rehearse inject` does. Its own value has no journal, which would rule out some scenarios.
async fn with_journal(cluster: &Cluster) -> Result<LocalCluster, Failure> {
    let root = StateRoot::new(&cluster.setup().environment.state_root);
    let mut opened =
        LocalCluster::open(cluster.name(), &root, cluster.inner().docker().clone()).await?;
    opened.keep_journal();
    Ok(opened)
}
