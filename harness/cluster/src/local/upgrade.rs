//! Upgrades an agent, with the same data, certificates, address, name and port. Either its container is replaced, or only the program
//! in it, so that its tasks keep running.

use std::sync::{Mutex, PoisonError};

use bytes::Bytes;
use rehearse_nomad::agent_config::CONFIG_DIR;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{AgentName, Arch};
use rehearse_nomad::target::{CertificateKind, STOP_WITHIN};
use rehearse_nomad::tls::CertificateAndKey;
use rehearse_tools::tools::unit::ENVIRONMENT;

use super::certificates::PaperError;
use super::folder::{AgentRecord, ClusterFolderError, ClusterRecord};
use super::plan::{self, AgentSetupError, Common, TlsFiles};
use super::tool::ToolError;
use super::{LocalCluster, hold};
use crate::docker::{AgentRuntime, DockerError, DockerErrorKind, archive, labels};
use crate::engine::{AgentProgram, NOMAD, UpgradeProgram};

/// Several agents may be upgraded at the same time, and all are recorded in one file.
static RECORD: Mutex<()> = Mutex::new(());

/// Why an agent could not be upgraded.
#[derive(Debug, thiserror::Error)]
pub enum UpgradeError {
    #[error("the cluster has no version to upgrade to ({})", UserOption::UpgradeTo)]
    NoVersion,
    #[error("image `{image}` for the upgrade was removed: `rehearse up` creates it again")]
    NoImage { image: String },
    /// The image for an upgrade in place lacks Nomad.
    #[error("`{image}` has no program `nomad` in /usr/local/bin, /usr/bin or /bin")]
    NoProgram { image: String },
    /// Its Consul agent did not start again.
    #[error(transparent)]
    Consul(Box<super::UpError>),
    /// Its files could not be created.
    #[error(transparent)]
    Files(#[from] AgentSetupError),
    /// The cluster's certificates cannot be used.
    #[error(transparent)]
    Papers(#[from] PaperError),
    /// The cluster's folder cannot be used.
    #[error(transparent)]
    Folder(#[from] ClusterFolderError),
    /// The ports that its security groups block could not be blocked.
    #[error(transparent)]
    Ports(#[from] ToolError),
    /// The Docker engine refused a request.
    #[error(transparent)]
    Docker(#[from] DockerError),
}

impl LocalCluster {
    /// Stops the agent and starts it with the next program, or with the first one.
    pub(super) async fn replace_program(
        &self,
        agent: &AgentName,
        is_next: bool,
    ) -> Result<(), UpgradeError> {
        // Do everything first that can fail without changing anything.
        let own = self.agent_record(agent);
        let program = &self.program(own.plan.arch, is_next).await?;
        let files = self.files_for_upgrade(own, program).await?;
        let common = self.common_of(agent).await?;
        self.stop_container(agent, STOP_WITHIN).await?;
        // Its volume has a name, so it is kept.
        self.docker.remove_container(&own.container).await?;
        if let Some(consul) = self.consul_of(agent) {
            self.docker.remove_container(&consul.container).await?;
        }
        self.create_and_start(&common, program, agent, files)
            .await?;
        Ok(self.record_upgrade(agent, &program.image, is_next)?)
    }

    /// Puts the new program and its files into the agent's container, for its next start.
    pub(super) async fn install_next(&self, agent: &AgentName) -> Result<(), UpgradeError> {
        let own = self.agent_record(agent);
        let program = &self.program(own.plan.arch, true).await?;
        let files = self.files_for_upgrade(own, program).await?;
        if !program.info.simulated {
            let nomad =
                self.read_nomad(agent, program)
                    .await?
                    .ok_or_else(|| UpgradeError::NoProgram {
                        image: program.image.clone(),
                    })?;
            let tar = archive::of_files(0, 0o755, [(NOMAD, &nomad[..])]);
            self.docker.upload(&own.container, tar).await?;
        }
        self.docker.upload(&own.container, files).await?;
        let path = format!("{CONFIG_DIR}/{ENVIRONMENT}");
        let written = self.write_file(agent, path, &program.env.join("\n")).await;
        written.map_err(PaperError::Docker)?;
        Ok(self.record_upgrade(agent, &own.image, true)?)
    }

    async fn read_nomad(
        &self,
        agent: &AgentName,
        program: &AgentProgram,
    ) -> Result<Option<Vec<u8>>, ToolError> {
        if self.docker.processes().is_some() {
            return Ok(tokio::fs::read(&program.image).await.ok());
        }
        let mut plan = self.tool_plan(agent, "copy", &[])?;
        (plan.image, plan.platform) = (program.image.clone(), self.plan(agent).arch.platform());
        let (id, mut found) = (self.docker.create_container(&plan).await?, None);
        for path in [NOMAD, "/usr/bin/nomad", "/bin/nomad"] {
            if found.is_none()
                && let Ok(tar) = self.docker.download(&id, path).await
            {
                found = archive::downloaded(&tar);
            }
        }
        self.docker.remove_container(&id).await?;
        Ok(found)
    }

    /// Returns the next program, or the first one.
    pub(super) async fn program(
        &self,
        arch: Arch,
        is_next: bool,
    ) -> Result<AgentProgram, UpgradeError> {
        let program = if is_next {
            self.next().map(|next| next.programs[&arch].clone())
        } else {
            self.folder.read_programs()?.remove(&arch)
        };
        let program = program.ok_or(UpgradeError::NoVersion)?;
        // The image was not used since `rehearse up`, and may have been removed.
        if self.docker.image(&program.image).await?.is_none() {
            return Err(UpgradeError::NoImage {
                image: program.image.clone(),
            });
        }
        Ok(program)
    }

    /// Returns an agent's files for another program. It keeps its certificates, also wrong ones.
    async fn files_for_upgrade(
        &self,
        own: &AgentRecord,
        program: &AgentProgram,
    ) -> Result<Bytes, UpgradeError> {
        let (record, agent) = (&self.latest().record, &own.plan.name);
        let [certificate, key] = plan::leaf_paths(record, &own.plan);
        let tls = TlsFiles {
            trusted: self.read_file(agent, &plan::authorities_path()).await?,
            leaf: CertificateAndKey {
                certificate: self.read_file(agent, &certificate).await?,
                key: self.read_file(agent, &key).await?,
            },
        };
        self.files_for(record, own, program, Some(tls))
    }

    /// Without `tls`, the agent gets a new certificate.
    pub(super) fn files_for(
        &self,
        record: &ClusterRecord,
        own: &AgentRecord,
        program: &AgentProgram,
        tls: Option<TlsFiles>,
    ) -> Result<Bytes, UpgradeError> {
        let gossip_key = self.folder.read_gossip_key()?;
        let config = self.render(record, &own.plan, &program.version, &gossip_key)?;
        let tls = match tls {
            Some(tls) => tls,
            None => {
                let authority = self.authority_for(CertificateKind::Own)?;
                TlsFiles::new(&authority, &own.plan).map_err(AgentSetupError::from)?
            }
        };
        let license = self.folder.read_license()?;
        Ok(plan::pack(
            record,
            &own.plan,
            &config,
            &tls,
            license.as_deref(),
        ))
    }

    pub(super) async fn common_of(&self, agent: &AgentName) -> Result<Common, DockerError> {
        Ok(Common {
            cluster: self.record.spec.name.clone(),
            run: self.record.run.clone(),
            labels: self.docker.container(self.container(agent)).await?.labels,
        })
    }

    pub(super) async fn create_and_start(
        &self,
        common: &Common,
        program: &AgentProgram,
        agent: &AgentName,
        files: Bytes,
    ) -> Result<(), UpgradeError> {
        let (own, record) = (self.agent_record(agent), &self.record);
        let mut container = plan::container(common, program, own, record, &self.network().await?);
        if common.labels.contains_key(labels::SEALED) {
            plan::seal(&mut container, program, own, record, None);
        }
        if self.folder.read_programs()?.is_empty() {
            plan::fit_to_older_cluster(&mut container.command, own.plan.role);
        }
        self.wait_until_closed(agent, &mut container);
        self.share_with_consul(agent, &mut container)?;
        // Without this label, the cluster's built-in program cannot hold an agent.
        let could_hold = container.labels.remove(labels::CAN_HOLD).is_some();
        if could_hold && program.tools {
            hold::enable(&mut container);
        }
        let id = self.docker.create_container(&container).await?;
        self.docker.upload(&id, files).await?;
        self.upload_programs(&id).await?;
        self.connect_to_companions(&id).await?;
        self.create_consul(common, agent, None)
            .await
            .map_err(|error| UpgradeError::Consul(error.into()))?;
        self.start_container(agent).await?;
        self.start_new_consul(agent, &().into())
            .await
            .map_err(|error| UpgradeError::Consul(error.into()))
    }

    /// Returns the version that agents can be upgraded to.
    pub(super) fn next(&self) -> Option<&UpgradeProgram> {
        self.record.next.as_ref()
    }

    /// Returns the first agent that was already upgraded.
    pub(super) fn upgraded(&self) -> Option<AgentName> {
        // Read the file again, because it changes while the cluster is open.
        let record = self.folder.read().ok()?;
        let mut agents = record.agents.into_iter();
        agents
            .find(|recorded| recorded.upgraded)
            .map(|recorded| recorded.plan.name)
    }

    fn record_upgrade(
        &self,
        agent: &AgentName,
        image: &str,
        is_next: bool,
    ) -> Result<(), ClusterFolderError> {
        let _lock = RECORD.lock().unwrap_or_else(PoisonError::into_inner);
        let mut record = self.folder.read()?;
        for recorded in &mut record.agents {
            if recorded.plan.name == *agent {
                recorded.upgraded = is_next;
                image.clone_into(&mut recorded.image);
            }
        }
        self.folder.write(&record)
    }

    pub(super) fn agent_record(&self, agent: &AgentName) -> &AgentRecord {
        let found = self.latest().record.agent(agent);
        found.expect("agents are named from the cluster's own list")
    }

    /// Returns the ID of the cluster's network. Names may not be unique.
    pub(super) async fn network(&self) -> Result<String, DockerError> {
        network_of(self.docker.as_ref(), &self.record).await
    }
}

/// Returns the ID of a cluster's network.
pub(super) async fn network_of(
    docker: &dyn AgentRuntime,
    record: &ClusterRecord,
) -> Result<String, DockerError> {
    for network in docker.networks().await? {
        if network.labels.get(labels::RUN) == Some(&record.run) {
            return Ok(network.id);
        }
    }
    let why = "no network has the label of the cluster";
    Err(DockerErrorKind::NotFound.error("find the network of", &record.spec.name, why))
}
