//! Adds a client to a running cluster. Others have borrowed the list of its agents, so that cannot change: the cluster
//! is opened again, and this value leads to the new one.

use super::folder::AgentRecord;
use super::{DockerCluster, StateRoot, plan, proxy};
use crate::docker::labels;
use crate::spec::AgentName;
use crate::target::Capability;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// Steps may add clients at the same time.
static GROWING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

impl DockerCluster {
    /// Returns the cluster with all clients that were added.
    pub(super) fn latest(&self) -> &Self {
        self.grown.get().map_or(self, |grown| grown.latest())
    }

    pub(super) async fn grow(&self) -> Result<AgentName, Error> {
        if !self.capabilities.contains(&Capability::AddClient) {
            return Err(format!(
                "that needs {}",
                Capability::AddClient.how_to_enable().unwrap_or_default()
            )
            .into());
        }
        let _alone = GROWING.lock().await;
        let before = self.folder.read()?;
        let mut record = before.clone();
        record.spec.clients += 1;
        record.spec.validate()?;
        let mut all = record.spec.plan(record.subnet);
        if proxy::addresses(record.subnet, &all)
            != proxy::addresses(record.subnet, &before.spec.plan(record.subnet))
        {
            return Err("its network has no address left".into());
        }
        let (mut plan, like) = all
            .pop()
            .zip(before.agents.last())
            .ok_or("it has no agents")?;
        plan.arch = like.plan.arch;
        let program = self
            .folder
            .read_programs()?
            .remove(&plan.arch)
            .ok_or("its program is unknown")?;
        let mut common = self.common_of(&self.agents[0].name).await?;
        common.labels.retain(|key, _| {
            ![labels::AGENT, labels::ROLE, labels::ENGINE].contains(&key.as_str())
        });
        let new = AgentRecord {
            container: common.container(&plan),
            api_port: plan::free_ports(usize::from(like.api_port != 0))
                .pop()
                .unwrap_or(0),
            image: program.image.clone(),
            emulated: like.emulated,
            upgraded: false,
            plan,
        };
        record.agents.push(new.clone());
        let files = self.files_for(&record, &new)?;
        // The proxy needs the new client's volume. It has no state.
        if let Some(plan) = proxy::container(&common, &record, self.docker.socket()) {
            self.docker.remove_container(&plan.name).await?;
            self.docker.create_container(&plan).await?;
            self.start_proxy().await?;
        }
        self.folder.write(&record)?;
        let root = StateRoot::new(self.folder.path().parent().unwrap_or(self.folder.path()));
        let grown = Self::open(&record.spec.name, &root, self.docker.clone()).await?;
        if let Err(error) = grown
            .create_and_start(&common, &program, &new.plan.name, files)
            .await
        {
            self.folder.write(&before)?;
            self.docker.remove_container(&new.container).await?;
            return Err(error.into());
        }
        self.latest().grown.get_or_init(|| Box::new(grown));
        Ok(new.plan.name)
    }
}
