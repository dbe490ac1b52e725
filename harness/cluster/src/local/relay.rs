//! The container through which a process without a route to containers reaches a cluster. It is in the cluster's
//! network, and has one published port. Its address is not an agent's, so faults between agents do not affect it. It
//! lives as long as the cluster.

use std::sync::Arc;

use rehearse_tools::relay::{FOLDER, PORT, SECRET_FILE};

use super::folder::{ClusterFolder, ClusterRecord, RelayAccess, ToolImage};
use super::{plan, upgrade};
use crate::docker::{
    AgentRuntime, ContainerPlan, ContainerState, DockerErrorKind, Labels, NetworkAttachment,
    PublishedPort, archive, labels,
};
use crate::engine::{AGENT_USER, BUILT_IN};

pub(crate) type Error = Box<dyn std::error::Error + Send + Sync>;

pub(super) fn name(record: &ClusterRecord) -> String {
    // Names of agents never contain a full stop.
    format!("rehearse-{}.relay", record.spec.name)
}

/// The relay's container, which need not exist yet.
pub(super) struct RelayContainer<'a> {
    pub docker: &'a Arc<dyn AgentRuntime>,
    pub record: &'a ClusterRecord,
    pub folder: &'a ClusterFolder,
    /// The labels of a new cluster. An existing one has them on its agents.
    pub labels: Option<&'a Labels>,
}

impl RelayContainer<'_> {
    pub async fn runs(&self) -> bool {
        let found = self.docker.container(&name(self.record)).await;
        found.is_ok_and(|found| found.state == ContainerState::Running)
    }

    /// Creates it if the cluster has none. Otherwise starts it if necessary, because a restart of the engine ends it.
    pub async fn start(&self) -> Result<RelayAccess, Error> {
        let Some(access) = self.folder.read_relay() else {
            return self.create().await;
        };
        if !self.runs().await {
            self.docker.start_container(&name(self.record)).await?;
        }
        Ok(access)
    }

    async fn create(&self) -> Result<RelayAccess, Error> {
        let tools = self.record.tools.as_ref();
        let tools = tools.ok_or_else(|| format!("no image here contains `{BUILT_IN}`"))?;
        let mut plan = self.plan(tools).await?;
        let secret = hex::encode(rand::random::<[u8; 32]>());
        let files = archive::upload(
            AGENT_USER,
            &[(FOLDER, 0o700)],
            &[(SECRET_FILE.to_owned(), &secret)],
        );
        for port in plan::free_ports(plan::PORT_TRIES_MAX) {
            plan.ports = vec![PublishedPort {
                container: PORT,
                host: port,
            }];
            let id = self.docker.create_container(&plan).await?;
            self.docker.upload(&id, files.clone()).await?;
            match self.docker.start_container(&id).await {
                Err(error) if error.trouble == DockerErrorKind::PortTaken => {
                    self.docker.remove_container(&id).await?;
                }
                started => {
                    started?;
                    let access = RelayAccess { port, secret };
                    self.folder.write_relay(&access)?;
                    return Ok(access);
                }
            }
        }
        Err("no port is free".into())
    }

    async fn plan(&self, tools: &ToolImage) -> Result<ContainerPlan, Error> {
        let mut of_cluster = match (self.labels, self.record.agents.first()) {
            (Some(labels), _) => labels.clone(),
            (None, Some(agent)) => self.docker.container(&agent.container).await?.labels,
            (None, None) => return Err("the cluster has no agents".into()),
        };
        of_cluster.retain(|key, _| ![labels::AGENT, labels::ENGINE].contains(&key.as_str()));
        let arguments = ["relay", &self.record.subnet.to_string()];
        Ok(ContainerPlan {
            network: NetworkAttachment::Network {
                id: upgrade::network_of(self.docker.as_ref(), self.record).await?,
                address: self.record.subnet.relay(),
                link_local: None,
            },
            ..tools.helper(name(self.record), labels::RELAY, &of_cluster, &arguments)
        })
    }
}
