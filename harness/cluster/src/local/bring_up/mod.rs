//! Starts a cluster in four phases: [`prepare`], [`layout`], [`start`] and [`wait`]. After an error, an interrupt or a
//! panic, [`undo`] removes everything that was created. After a SIGKILL, a sweep finds the rest by its labels.

mod companions;
pub(super) mod error;
mod hint;
mod layout;
mod prepare;
mod start;
mod undo;
mod wait;

use std::panic::AssertUnwindSafe;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use futures::future::BoxFuture;
use futures::{FutureExt as _, StreamExt as _};
use rehearse_nomad::client::Token;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::ClusterSpec;
use tokio::sync::{Notify, OnceCell};

use super::folder::{ClusterFolder, ClusterRecord, StateRoot};
use super::plan::Common;
use super::snapshot::SnapshotError;
use super::{
    CloseError, ClusterRequest, ClusterRoute, LocalCluster, RelayContainer, as_written, reaper,
};
use crate::docker::{AgentRuntime, labels};
use crate::engine::EngineError;
use crate::process;
use crate::progress::ProgressReporter;
pub use error::UpError;
pub(super) use error::{end_text, signal};

impl ClusterRequest {
    /// Starts the cluster, and returns it when it is ready.
    ///
    /// The start is cancelled when `interrupt` completes. Pass a future that waits for signals, or one that never
    /// completes.
    ///
    /// Fails with [`UpError`]. The cluster is then removed, except with [`ClusterRequest::keep`].
    pub async fn start(
        &self,
        environment: &Environment,
        docker: Arc<dyn AgentRuntime>,
        progress: &ProgressReporter,
        mut interrupt: BoxFuture<'_, ()>,
    ) -> Result<LocalCluster, UpError> {
        Box::pin(self.attempt(environment, &docker, progress, &mut interrupt)).await
    }

    async fn attempt(
        &self,
        environment: &Environment,
        docker: &Arc<dyn AgentRuntime>,
        progress: &ProgressReporter,
        interrupt: &mut BoxFuture<'_, ()>,
    ) -> Result<LocalCluster, UpError> {
        let spec = &self.valid_spec()?;
        let adapted;
        let mut spec = spec;
        if let Some(processes) = docker.processes() {
            if self.job_network.is_closed() {
                return Err(CloseError::Processes.into());
            }
            let fits = processes.fit(spec).await;
            adapted = fits.map_err(|what| EngineError::NeedsContainers { what })?;
            spec = &adapted;
            progress.note(process::TASKS);
        }
        let root = StateRoot::new(&environment.state_root);
        // It is held, so that no other `up` of the name runs.
        let _lock = root.lock(&spec.name)?;
        let folder = root.cluster(&spec.name);
        let mut common = Common::new(spec, folder.path(), self.ephemeral);
        labels::set(&mut common.labels, labels::OWNER, &self.owner);
        self.job_network
            .add_label(&self.client_aliases, &mut common.labels)
            .await?;
        let reaper = if self.ephemeral {
            reaper::watch(self, &common.run, environment, docker.as_ref(), progress)
        } else {
            None
        };
        let attempt = Attempt {
            spec,
            request: self,
            consul_tokens: OnceCell::new(),
            why_newer: self.why_newer_nomad(),
            environment,
            docker: docker.clone(),
            progress,
            folder: &folder,
            common: &common,
            reaper,
            began: AtomicBool::new(false),
            all_run: Notify::new(),
            token: Mutex::new(None),
        };
        // Without optimisation, each caller would copy this large future, and a test has only 2 MiB of stack.
        Box::pin(attempt.run_or_undo(interrupt)).await
    }
}

/// One attempt to start a cluster.
struct Attempt<'a> {
    request: &'a ClusterRequest,
    /// That of the request, fitted to the runtime.
    spec: &'a ClusterSpec,
    consul_tokens: OnceCell<()>,
    /// Why the default release is too old for the cluster.
    why_newer: Option<String>,
    environment: &'a Environment,
    docker: Arc<dyn AgentRuntime>,
    progress: &'a ProgressReporter,
    folder: &'a ClusterFolder,
    common: &'a Common,
    reaper: Option<reaper::ReaperHandle>,
    /// Whether something exists that must be removed after an error.
    began: AtomicBool,
    /// Notified when the containers of all agents are running, or when one of them failed to start.
    all_run: Notify,
    /// The management token, as soon as it is known.
    token: Mutex<Option<Token>>,
}

impl Attempt<'_> {
    async fn run_or_undo(
        &self,
        interrupt: &mut BoxFuture<'_, ()>,
    ) -> Result<LocalCluster, UpError> {
        let work = AssertUnwindSafe(Box::pin(self.run())).catch_unwind();
        let outcome = tokio::select! {
            outcome = work => outcome,
            () = interrupt => Ok(Err(UpError::Interrupted { cluster: self.spec.name.clone() })),
        };
        match &outcome {
            Ok(Ok(_)) => {}
            Ok(Err(UpError::Interrupted { .. })) => self.undo().await,
            Ok(Err(_)) if self.request.keep => self.keep().await,
            _ => self.undo().await,
        }
        outcome.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    async fn find_reach(&self, record: &ClusterRecord) -> ClusterRoute {
        let relay = RelayContainer {
            docker: &self.docker,
            record,
            folder: self.folder,
            labels: Some(&self.common.labels),
        };
        ClusterRoute::find(&relay).await
    }

    /// Must come before the first object of the cluster is created.
    async fn start_deputy(&self, record: &ClusterRecord) -> Result<(), UpError> {
        let Some(reaper) = &self.reaper else {
            return Ok(());
        };
        let started = reaper.start_deputy(self.docker.as_ref(), self.common, record);
        Box::pin(started).await.map_err(UpError::Deputy)
    }

    async fn run(&self) -> Result<LocalCluster, UpError> {
        let (facts, programs, extras) = Box::pin(self.prepare()).await?;
        if self
            .common
            .labels
            .contains_key(rehearse_tools::docker::CLOSED)
            && let Some(program) = programs.values().find(|program| !program.tools)
        {
            return Err(CloseError::NoTool(program.image.clone()).into());
        }
        if let Some(snapshot) = self.request.snapshot.as_deref() {
            if self.docker.processes().is_some()
                || self.request.companions.consul.is_some()
                || self.request.companions.vault.is_some()
            {
                return Err(SnapshotError::Unfit.into());
            }
            programs
                .values()
                .try_for_each(|program| snapshot.check(self.spec, program))?;
        }
        let companions = self.get_companions(&facts, &programs).await?;
        let mut planned = self.lay_out(&facts, programs, extras).await?;
        companions.map_or(Ok(()), |stored| self.folder.write_companions(&stored))?;
        self.folder.write_programs(&planned.programs)?;
        self.folder.write_origin(&self.request.origin)?;
        if self.request.snapshot.is_some() {
            self.folder.mark_snapshot()?;
        }
        self.add_own_files(&mut planned)?;
        let reach = Box::pin(self.find_reach(&planned.record)).await;
        let deaths = self.docker.deaths(&[(labels::RUN, Some(&self.common.run))]);
        let mut ends = deaths.filter(|death| {
            // Tools that run beside an agent also have its name in their labels. They are expected to end.
            std::future::ready(
                labels::is_agent(&death.labels) || death.labels.contains_key(labels::COMPANION),
            )
        });
        let outcome = tokio::select! {
            biased;
            error = Box::pin(reach.failure(self.docker.as_ref(), &planned.record)) => {
                return Err(UpError::Unreachable(error));
            }
            outcome = Box::pin(self.make_and_wait(&planned, &reach)) => outcome,
            Some(death) = ends.next() => Err(self.died(&planned.record, &death).await),
        };
        if let (Err(_), Some(machines)) = (&outcome, self.request.machines.as_deref()) {
            let mut logs = as_written::logs(self.docker.as_ref(), &planned.record).await;
            let stored = self.folder.read_companions()?;
            for consul in stored.members(&planned.record, &reach, machines.need_consul())? {
                logs.insert(
                    consul.name.clone(),
                    super::tool::log_end(self.docker.as_ref(), &consul.container).await,
                );
            }
            machines.failed(logs);
        }
        let cluster = outcome?;
        Box::pin(cluster.provide(&self.request.client_data)).await?;
        Ok(cluster)
    }
}
