//! Upgrades an agent: replaces its container with one from another image, with the same data, address,
//! name and port.

use std::sync::{Mutex, PoisonError};

use super::DockerCluster;
use super::certificates::PaperError;
use super::folder::{AgentRecord, FolderError};
use super::plan::{self, Common, FilesError};
use super::tool::ToolError;
use crate::agent_config::Secrets;
use crate::docker::{DockerError, DockerErrorKind, EngineSaid, labels};
use crate::engine::Next;
use crate::nomad::Token;
use crate::spec::AgentName;
use crate::target::{CertificateKind, STOP_WITHIN};

/// Several agents may be upgraded at the same time, and all are recorded in one file.
static RECORD: Mutex<()> = Mutex::new(());

/// Why an agent could not be upgraded.
#[derive(Debug, thiserror::Error)]
pub enum UpgradeError {
    /// The cluster was created without a version to upgrade to.
    #[error("the cluster has no version to upgrade to (`--upgrade-to`)")]
    NoVersion,
    /// The image for the upgrade was removed.
    #[error("image `{image}` for the upgrade was removed: `rehearse up` creates it again")]
    NoImage { image: String },
    /// The Consul agent on its machine did not start again.
    #[error(transparent)]
    Consul(#[from] Box<super::UpError>),
    /// Its files could not be created.
    #[error(transparent)]
    Files(#[from] FilesError),
    /// The cluster's certificates cannot be used.
    #[error(transparent)]
    Papers(#[from] PaperError),
    /// The cluster's folder cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The ports that its security groups block could not be blocked.
    #[error(transparent)]
    Ports(#[from] ToolError),
    /// The Docker engine refused a request.
    #[error(transparent)]
    Docker(#[from] DockerError),
}

impl DockerCluster {
    /// Stops the agent and starts it with the program for the upgrade.
    pub(super) async fn replace_program(&self, agent: &AgentName) -> Result<(), UpgradeError> {
        let next = self.record.next.as_ref().ok_or(UpgradeError::NoVersion)?;
        let own = self.agent_record(agent);
        let program = &next.programs[&own.plan.arch];
        // Do everything first that can fail without changing anything.
        let mut record = self.record.clone();
        record.version = program.version.clone();
        let gossip_key = self.folder.read_gossip_key()?;
        let authority = self.authority_for(CertificateKind::Own)?;
        let license = self.folder.read_license()?;
        let license = license.as_deref();
        let token = self.replication_token(&own.plan)?;
        let secrets = Secrets {
            gossip_key: &gossip_key,
            replication_token: token.as_ref().map(Token::secret),
        };
        let files = plan::files(&record, &own.plan, &authority, secrets, license)?;
        let labels = self.docker.container(&own.container).await?.labels;
        let common = Common {
            cluster: record.spec.name.clone(),
            run: record.run.clone(),
            labels,
        };
        let network = self.network().await?;
        let mut container = plan::container(&common, program, own, &record, &network);
        if common.labels.contains_key(labels::SEALED) {
            plan::seal(&mut container, program, own, &record, None);
        }

        let docker = &self.docker;
        // The image was not used since `rehearse up`, and may have been removed.
        if docker.image(&program.image).await?.is_none() {
            return Err(UpgradeError::NoImage {
                image: program.image.clone(),
            });
        }
        self.stop_container(agent, STOP_WITHIN).await?;
        // Its volume has a name, so it is kept.
        docker.remove_container(&own.container).await?;
        if let Some(consul) = self.consul_of(agent) {
            docker.remove_container(&consul.container).await?;
        }
        self.share_with_consul(agent, &mut container)?;
        let id = docker.create_container(&container).await?;
        docker.upload(&id, files).await?;
        self.connect_to_companions(&id).await?;
        self.create_consul(&common, agent, None)
            .await
            .map_err(Box::new)?;
        self.start_container(agent).await?;
        self.start_new_consul(agent, &().into())
            .await
            .map_err(Box::new)?;
        Ok(self.record_upgrade(agent, &program.image)?)
    }

    /// Returns the version that agents can be upgraded to.
    pub(super) fn next(&self) -> Option<&Next> {
        self.record.next.as_ref()
    }

    /// Returns the first agent that was already upgraded.
    pub(super) fn upgraded(&self) -> Option<AgentName> {
        // Read the file again, because it changes while the cluster is open.
        let record = self.folder.read().ok()?;
        let mut agents = record.agents.into_iter();
        agents.find(|one| one.upgraded).map(|one| one.plan.name)
    }

    fn record_upgrade(&self, agent: &AgentName, image: &str) -> Result<(), FolderError> {
        let _lock = RECORD.lock().unwrap_or_else(PoisonError::into_inner);
        let mut record = self.folder.read()?;
        for one in &mut record.agents {
            if one.plan.name == *agent {
                one.upgraded = true;
                image.clone_into(&mut one.image);
            }
        }
        self.folder.write(&record)
    }

    fn agent_record(&self, agent: &AgentName) -> &AgentRecord {
        let found = self.record.agents.iter().find(|a| a.plan.name == *agent);
        found.expect("agents are named from the cluster's own list")
    }

    /// Returns the ID of the cluster's network. Names may not be unique.
    async fn network(&self) -> Result<String, DockerError> {
        let networks = self.docker.networks().await?;
        let run = Some(self.record.run.as_str());
        let own = networks
            .into_iter()
            .find(|network| labels::get(&network.labels, labels::RUN) == run);
        own.map(|network| network.id).ok_or_else(|| DockerError {
            action: "find the network of",
            object: self.record.spec.name.clone(),
            trouble: DockerErrorKind::NotFound,
            source: EngineSaid("no network has the label of the cluster".to_owned()),
        })
    }
}
