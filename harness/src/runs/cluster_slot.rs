//! The cluster of one worker. It is either an existing one, or created when a scenario needs it, and removed if it
//! was not fully restored or does not fit the next scenario.

use std::sync::Arc;

use super::Size;
use super::workers::{ClusterSource, RunOptions};
use crate::docker::DockerEngine;
use crate::engine::EngineRequest;
use crate::failure::Failure;
use crate::spec::ClusterSpec;
use crate::target::Target as _;
use crate::target::docker::as_written::FilesError;
use crate::target::docker::companions::CompanionError;
use crate::target::docker::{
    Additions, DockerCluster, Lock, Options, StateRoot, UpError, bring_up_with, tear_down,
};

pub struct ClusterSlot<'o> {
    options: &'o RunOptions<'o>,
    docker: Arc<dyn DockerEngine>,
    cluster: Option<(Size, DockerCluster)>,
    /// Prevents other commands from using a new cluster. An existing one is already locked.
    lock: Option<Lock>,
}

/// Why there is no cluster.
pub enum NoCluster {
    /// The command was interrupted while the cluster started.
    Interrupted,
    /// The cluster did not start.
    Failed(Failure),
}

impl From<UpError> for NoCluster {
    fn from(error: UpError) -> Self {
        match error {
            UpError::Interrupted { .. } => Self::Interrupted,
            error => Self::Failed(error.into()),
        }
    }
}

impl<'o> ClusterSlot<'o> {
    pub fn new(options: &'o RunOptions<'o>, docker: Arc<dyn DockerEngine>) -> Self {
        Self {
            options,
            docker,
            cluster: None,
            lock: None,
        }
    }

    fn root(&self) -> StateRoot {
        StateRoot::new(&self.options.environment.state_root)
    }

    /// Returns the size for which the current cluster was created.
    pub fn size(&self) -> Option<&Size> {
        self.cluster.as_ref().map(|(size, _)| size)
    }

    /// Returns a cluster of this size, and creates it if needed. An existing cluster is used whatever its size.
    pub async fn cluster(&mut self, size: &Size) -> Result<&DockerCluster, NoCluster> {
        if self.size().is_some_and(|current| current != size) {
            self.remove().await.map_err(NoCluster::Failed)?;
        }
        if self.cluster.is_none() {
            let mut cluster = match self.options.clusters {
                ClusterSource::Existing { name, .. } => {
                    let opened = DockerCluster::open(name, &self.root(), self.docker.clone()).await;
                    opened.map_err(|error| NoCluster::Failed(error.into()))?
                }
                ClusterSource::New { .. } => self.create(size).await?,
            };
            if let Some(command) = self.options.restart_engine_with {
                cluster.allow_engine_restart(command.to_owned());
            }
            let outlives_run = match self.options.clusters {
                ClusterSource::Existing { .. } => true,
                ClusterSource::New { .. } => self.options.keep_failed,
            };
            if outlives_run {
                cluster.keep_journal();
            }
            let name = cluster.name().to_owned();
            self.cluster = Some((size.clone(), cluster));
            if let ClusterSource::New { .. } = self.options.clusters {
                let lock = self.root().lock(&name);
                self.lock = Some(lock.map_err(|error| NoCluster::Failed(error.into()))?);
            }
        }
        Ok(&self.cluster.as_ref().expect("it was just set").1)
    }

    /// Creates a cluster. If the Nomad program cannot federate regions, the cluster gets only one: scenarios that
    /// need several are then skipped with a reason.
    async fn create(&self, size: &Size) -> Result<DockerCluster, NoCluster> {
        let ClusterSource::New { template, .. } = self.options.clusters else {
            unreachable!("an existing cluster is not created");
        };
        let name = format!("run-{:08x}", rand::random::<u32>());
        let (mut spec, request) = template.cluster(&name, size);
        if let Some(watched) = self
            .options
            .watched
            .filter(|_| size.clients > 0 || size.is_adopted)
        {
            watched.adapt_cluster(&mut spec, template.may_grow());
        }
        if let Some(processes) = self.docker.processes()
            && template.size_for_all().data_size.is_none()
            && processes.lacks_namespaces().await.is_some()
        {
            // Scenarios that need it are skipped with a reason.
            spec.data_size = None;
        }
        let options = Options {
            timeout: template.timeout,
            keep: self.options.keep_failed,
            // `sweep` must not remove a kept cluster after this process has ended.
            ephemeral: !self.options.keep_failed,
        };
        let from = template.configuration_for(size);
        if let Some(machines) = from.and_then(|from| from.as_written.as_ref()) {
            let (spec, companions) = machines.cluster(&spec, &template.companions);
            let mut additions = Additions::new(&companions);
            additions.machines = Some(machines);
            additions.subnet = template.subnet;
            return Ok(self.bring_up(&spec, additions, &request, &options).await?);
        }
        let mut created = self
            .bring_up(&spec, template.additions(size), &request, &options)
            .await;
        if let Err(
            UpError::NoFederation { .. }
            | UpError::Files(FilesError::Companion(CompanionError::Regions)),
        ) = created
            && !size.regions.is_empty()
        {
            spec.further_regions.clear();
            created = self
                .bring_up(&spec, template.additions(size), &request, &options)
                .await;
        }
        Ok(created?)
    }

    async fn bring_up(
        &self,
        spec: &ClusterSpec,
        additions: Additions<'_>,
        request: &EngineRequest,
        options: &Options,
    ) -> Result<DockerCluster, UpError> {
        let view = self.options.reporter.printer().view();
        let interrupt = self.options.interrupt.clone();
        bring_up_with(
            (spec, additions),
            request,
            options,
            self.options.environment,
            self.docker.clone(),
            (*view).as_ref(),
            Box::pin(async move { interrupt.raised().await }),
        )
        .await
    }

    /// Removes the cluster, unless it existed before.
    pub async fn remove(&mut self) -> Result<(), Failure> {
        if let ClusterSource::New { .. } = self.options.clusters
            && let Some((_, cluster)) = self.cluster.take()
        {
            let name = cluster.name().to_owned();
            drop(cluster);
            // `tear_down` takes the lock itself.
            self.lock = None;
            let view = self.options.reporter.printer().view();
            let root = self.root();
            tear_down(&name, self.docker.as_ref(), &root, (*view).as_ref()).await?;
        }
        Ok(())
    }

    /// Removes the cluster, unless it must be kept or existed before.
    pub async fn clear(mut self, kept: bool) -> Result<(), Failure> {
        match &self.cluster {
            Some((_, cluster)) if kept => {
                let name = cluster.name();
                self.options.reporter.message(&format!(
                    "kept: cluster `{name}` (rehearse status {name}; rehearse down {name})"
                ));
                Ok(())
            }
            _ => self.remove().await,
        }
    }
}
