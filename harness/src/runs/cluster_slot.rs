//! The cluster of one worker. It is either an existing one, or created when a scenario needs it, and removed if it
//! was not fully restored or does not fit the next scenario.

use futures::FutureExt as _;
use rehearse_cluster::engine::companion::CompanionError;
use rehearse_cluster::local::{ClusterLock, ClusterRequest, LocalCluster, UpError, tear_down};
use rehearse_nomad::target::Target as _;

use super::history::History;
use super::workers::{ClusterSource, RunOptions};
use super::{NewClusters, Size};
use crate::failure::Failure;
use crate::host::CallingProgram;
use crate::job_test::kept_jobs::RunningJobs;

pub struct ClusterSlot<'o> {
    options: &'o RunOptions<'o>,
    cluster: Option<(Size, LocalCluster)>,
    /// Prevents other commands from using a new cluster. An existing one is already locked.
    lock: Option<ClusterLock>,
    pub(super) jobs: Option<RunningJobs>,
    pub(super) history: History,
}

impl<'o> ClusterSlot<'o> {
    pub fn new(options: &'o RunOptions<'o>) -> Self {
        Self {
            options,
            cluster: None,
            lock: None,
            jobs: None,
            history: History::default(),
        }
    }

    /// Returns the size for which the current cluster was created.
    pub fn size(&self) -> Option<&Size> {
        self.cluster.as_ref().map(|(size, _)| size)
    }

    /// Returns a cluster of this size and its runs so far, and creates it if needed. An existing cluster is used
    /// whatever its size.
    pub async fn cluster(&mut self, size: &Size) -> Result<(&LocalCluster, &History), Failure> {
        if self.size().is_some_and(|current| current != size) {
            self.remove().await?;
        }
        if self.cluster.is_none() {
            let root = self.options.host.root();
            let is_new = self.options.clusters.is_new();
            let mut cluster = match self.options.clusters {
                ClusterSource::Existing { name, engine, .. } => {
                    LocalCluster::open(name, &root, engine.clone()).await?
                }
                ClusterSource::New { new, .. } => self.create(new, size).await?,
            };
            if let Some(command) = self.options.restart_engine_with {
                cluster.allow_engine_restart(command.to_owned());
            }
            let outlives_run = !is_new || self.options.each_run.keep;
            if outlives_run {
                cluster.keep_journal();
            }
            let name = cluster.name().to_owned();
            self.cluster = Some((size.clone(), cluster));
            if is_new {
                self.lock = Some(root.lock(&name)?);
                self.start_supporting_jobs().boxed().await?;
            }
        }
        let (_, cluster) = self.cluster.as_ref().expect("it was just set");
        Ok((cluster, &self.history))
    }

    /// Creates a cluster. If the Nomad program cannot federate regions, the cluster gets only one: scenarios that
    /// need several are then skipped with a reason.
    async fn create(&self, new: &NewClusters, size: &Size) -> Result<LocalCluster, Failure> {
        let mut request = new.of_size(size, self.options.each_run.keep);
        request.log_folder = Some(
            self.options
                .reporter
                .folder
                .join(format!("killed-{}", request.spec.name)),
        );
        if let Some(jobs_under_test) = self.options.watched
            && (size.clients > 0 || size.is_adopted)
        {
            jobs_under_test.adapt_cluster(&mut request);
        }
        if self.options.watched.is_none() {
            size.submitted.adapt_cluster(&mut request);
        }
        if let Some(supporting_jobs) = &new.supporting_jobs {
            supporting_jobs.add_client(&mut request);
        }
        if let Some(processes) = self.options.clusters.engine().processes()
            && new.request.spec.data_size.is_none()
            && processes.lacks_namespaces().await.is_some()
        {
            // Scenarios that need it are skipped with a reason.
            request.spec.data_size = None;
        }
        let _turn = new.start_turns.wait().await;
        if let Some(from) = new.configuration_for(size) {
            let host = CallingProgram {
                printer: self.options.reporter.printer(),
                ..self.options.host
            };
            let interrupt = &self.options.each_run.interrupt;
            return from.boot.start(&request, &host, interrupt).await;
        }
        let mut created = self.start(&request).await;
        if let Err(UpError::NoFederation { .. } | UpError::Companion(CompanionError::Regions)) =
            created
            && !size.regions.is_empty()
        {
            request.spec.further_regions.clear();
            created = self.start(&request).await;
        }
        Ok(created?)
    }

    async fn start_supporting_jobs(&mut self) -> Result<(), Failure> {
        let options = self.options;
        let (Some(jobs), Some((_, cluster))) =
            (options.clusters.supporting_jobs(), &mut self.cluster)
        else {
            return Ok(());
        };
        let progress = |line: &str| options.reporter.printer().progress(line);
        tokio::select! {
            started = jobs.start(cluster, &progress) => started,
            () = options.each_run.interrupt.raised() => Err(Failure::interrupted()),
        }
    }

    async fn start(&self, request: &ClusterRequest) -> Result<LocalCluster, UpError> {
        let view = self.options.reporter.printer().view();
        let interrupt = Box::pin(self.options.each_run.interrupt.raised());
        let environment = self.options.host.environment;
        let docker = self.options.clusters.engine().clone();
        // Without the box, proving that a run is `Send` reaches the compiler's recursion limit.
        request
            .start(environment, docker, (*view).as_ref(), interrupt)
            .boxed()
            .await
    }

    /// Removes the cluster, unless it existed before.
    pub async fn remove(&mut self) -> Result<(), Failure> {
        if let ClusterSource::New { engine, .. } = self.options.clusters
            && let Some((_, cluster)) = self.cluster.take()
        {
            let name = cluster.name().to_owned();
            drop(cluster);
            // `tear_down` takes the lock itself.
            self.lock = None;
            self.jobs = None;
            self.history = History::default();
            let view = self.options.reporter.printer().view();
            let root = self.options.host.root();
            tear_down(&name, engine.as_ref(), &root, (*view).as_ref()).await?;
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
