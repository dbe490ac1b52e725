//! Whether the tasks of a cluster reach anything outside of it. The choice is a label of its containers, so that it
//! also holds for agents that are started again, upgraded or added. The proxy closes the networks of containers.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use futures::StreamExt as _;
use futures::future::try_join_all;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{AgentName, FIRST_CLOSED_PORT};
use rehearse_tools::docker::{BlockedEgress, CLIENT, CLOSED, WATCHES_EGRESS};

use super::LocalCluster;
use super::tool::ToolError;
use crate::docker::{
    ContainerPlan, ContainerState, DockerError, Labels, NetworkAttachment, labels, read_log,
};
use crate::engine::BUILT_IN;
use crate::process::RuntimeChoice;

/// The last port for a client's own connections.
const LAST_LOCAL_PORT: u16 = 65000;

/// What the tasks of a cluster can reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JobNetwork {
    /// Everything.
    Open,
    /// Their cluster, and the hosts with these names or addresses.
    Closed(Vec<String>),
}

/// Why tasks cannot be kept inside their cluster.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CloseError {
    #[error("tasks cannot be kept inside the cluster, because its agents run as plain processes")]
    Processes,
    #[error(
        "tasks cannot be kept inside the cluster, because image `{0}` does not contain `{BUILT_IN}`"
    )]
    NoTool(String),
    #[error("{}: this name has no IPv4 address that a container can reach", UserOption::AllowHost.with(.0))]
    NoAddress(String),
}

impl CloseError {
    pub(super) fn hint(&self) -> Option<String> {
        match self {
            Self::Processes | Self::NoTool(_) => Some(format!(
                "{}    # if your jobs may reach the internet, your network and this computer",
                UserOption::JobNetwork.with("open").in_hint()
            )),
            Self::NoAddress(_) => None,
        }
    }
}

impl JobNetwork {
    /// Returns what tasks reach if the user has not said. Processes cannot be kept inside, so to ask for them is to
    /// open the network.
    pub fn default_for(runtime: RuntimeChoice, allowed_hosts: Vec<String>) -> Self {
        match runtime {
            RuntimeChoice::Docker => Self::Closed(allowed_hosts),
            RuntimeChoice::Processes => Self::Open,
        }
    }

    pub fn is_closed(&self) -> bool {
        matches!(self, Self::Closed(_))
    }

    /// Adds the choice to the labels of a new cluster. Names are looked up here, because tasks may have no name server.
    /// An alias has the name of its client in place of the address, which is not chosen yet.
    pub(super) async fn add_label(
        &self,
        aliases: &BTreeMap<String, AgentName>,
        of_cluster: &mut Labels,
    ) -> Result<(), CloseError> {
        let Self::Closed(names) = self else {
            return Ok(());
        };
        let mut hosts = Vec::from_iter(
            aliases
                .iter()
                .map(|(name, client)| format!("{name}:{client}")),
        );
        for name in names {
            let found = tokio::net::lookup_host((name.as_str(), 0)).await;
            let before = hosts.len();
            for address in found.into_iter().flatten() {
                if let IpAddr::V4(address) = address.ip()
                    && !address.is_loopback()
                    && !address.is_unspecified()
                {
                    hosts.push(format!("{name}:{address}"));
                }
            }
            if hosts.len() == before {
                return Err(CloseError::NoAddress(name.clone()));
            }
        }
        labels::set(of_cluster, CLOSED, hosts.join(","));
        Ok(())
    }
}

/// Returns the hosts that tasks may reach; `None` if the network is open.
fn allowed_hosts(labels: &Labels) -> Option<Vec<(String, Ipv4Addr)>> {
    let hosts = labels.get(CLOSED)?.split(',').filter_map(|host| {
        let (name, address) = host.split_once(':')?;
        Some((name.to_owned(), address.parse().ok()?))
    });
    Some(hosts.collect())
}

impl LocalCluster {
    /// Replaces the client of each alias in the label by its address.
    fn resolve_aliases(&self, labels: &mut Labels) {
        let Some(label) = labels.get_mut(CLOSED) else {
            return;
        };
        let hosts = label.split(',').filter_map(|host| {
            let (name, target) = host.split_once(':')?;
            let mut agents = self.record.agents.iter();
            Some(
                match agents.find(|agent| agent.plan.name.as_str() == target) {
                    Some(client) => format!("{name}:{}", client.plan.address),
                    None => host.to_owned(),
                },
            )
        });
        *label = Vec::from_iter(hosts).join(",");
    }

    /// Makes the container of a client wait until its way out is closed, if the cluster is a closed one.
    pub(super) fn wait_until_closed(&self, agent: &AgentName, plan: &mut ContainerPlan) {
        self.resolve_aliases(&mut plan.labels);
        let Some(allowed) = allowed_hosts(&plan.labels) else {
            return;
        };
        if !super::plan::runs_tasks(&self.record, self.agent_record(agent)) {
            return;
        }
        let named = allowed
            .into_iter()
            .filter(|(name, address)| *name != address.to_string());
        plan.hosts.extend(named);
        let range = "net.ipv4.ip_local_port_range".to_owned();
        let ports = format!("{FIRST_CLOSED_PORT} {LAST_LOCAL_PORT}");
        plan.sysctls.insert(range, ports);
        let wait = [BUILT_IN, "after", "-closed", "--"].map(str::to_owned);
        plan.command.splice(0..0, wait);
    }

    /// Closes the way out of a client that has just started, if the cluster is a closed one.
    pub(super) async fn close_way_out(&self, agent: &AgentName) -> Result<(), ToolError> {
        if !super::plan::runs_tasks(&self.record, self.agent_record(agent)) {
            return Ok(());
        }
        let labels = self.docker.container(self.container(agent)).await?.labels;
        let Some(allowed) = allowed_hosts(&labels) else {
            return Ok(());
        };
        let mut arguments = vec!["close".to_owned(), "client".to_owned()];
        arguments.extend(allowed.iter().map(|(_, address)| address.to_string()));
        self.net_tool(agent, &arguments).await.map(drop)
    }

    /// From now on, logs what the networks of closed clients block. Tasks without a network of their own need that.
    pub async fn watch_egress(&self) -> Result<(), ToolError> {
        if !self.job_network().await?.is_closed() {
            return Ok(());
        }

        let agents = self.record.agents.iter();
        let clients = agents.filter(|agent| super::plan::runs_tasks(&self.record, agent));
        let watches = Vec::from_iter(clients.map(|client| self.watch_egress_of(&client.plan.name)));
        try_join_all(watches).await.map(drop)
    }

    async fn watch_egress_of(&self, client: &AgentName) -> Result<(), ToolError> {
        let container = self.container(client);
        let filter = [
            (labels::ROLE, Some(labels::TOOL)),
            (CLIENT, Some(container)),
            (WATCHES_EGRESS, None),
        ];
        let watchers = self.docker.containers(&filter).await?;
        if watchers
            .iter()
            .any(|watcher| watcher.state == ContainerState::Running)
            || !self.runs(container).await
        {
            return Ok(());
        }
        let mut plan = self.tool_plan(client, "net", &["egress".to_owned(), client.to_string()])?;
        plan.network = NetworkAttachment::Shared {
            container: container.to_owned(),
        };
        plan.capabilities = vec!["NET_RAW".to_owned()];
        // Like a task, it outlives this process, and the proxy ends it with its client.
        plan.labels.remove(labels::OWNER);
        plan.labels.remove(labels::AGENT);
        labels::set(&mut plan.labels, CLIENT, container);
        labels::set(&mut plan.labels, WATCHES_EGRESS, true);
        let id = self.docker.create_container(&plan).await?;
        self.docker.start_container(&id).await?;
        // Its first line says that it is ready.
        self.docker.logs(&id, None, true).next().await.transpose()?;
        Ok(())
    }

    /// See [`Target::blocked_egress`](rehearse_nomad::target::Target::blocked_egress).
    pub(super) async fn read_egress_logs(
        &self,
    ) -> Result<Vec<(String, Option<String>)>, DockerError> {
        if !self.job_network().await?.is_closed() {
            return Ok(Vec::new());
        }
        let filter = [
            (labels::RUN, Some(self.record.run.as_str())),
            (WATCHES_EGRESS, None),
        ];
        let watchers = self.docker.containers(&filter).await?;
        let proxy = super::proxy::name(&self.record.spec.name);
        let mut blocked = Vec::new();
        // The proxy comes last, because it takes over the log of a watcher that is removed in the meantime.
        for id in watchers
            .into_iter()
            .map(|watcher| watcher.id)
            .chain([proxy])
        {
            let log = read_log(self.docker.logs(&id, None, false))
                .await
                .unwrap_or_default();
            for line in log.lines().filter_map(BlockedEgress::parse) {
                blocked.push((line.network.to_owned(), line.name.map(str::to_owned)));
            }
        }
        Ok(blocked)
    }

    /// Returns what its tasks can reach.
    pub async fn job_network(&self) -> Result<JobNetwork, DockerError> {
        let labels = self.common_of(&self.agents[0].name).await?.labels;
        Ok(match allowed_hosts(&labels) {
            Some(hosts) => JobNetwork::Closed(hosts.into_iter().map(|(name, _)| name).collect()),
            None => JobNetwork::Open,
        })
    }
}
