//! Executes user data with progress, until it ends or the user interrupts it.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rehearse_cluster::docker::{AgentRuntime, labels, remove_labelled};
use rehearse_cluster::engine::ProgramProvider;
use rehearse_cluster::engine::gateway::PackageGateway;
use rehearse_cluster::local::ClusterRequest;
use rehearse_cluster::local::watch_containers;
use rehearse_cluster::progress::{ProgressEvent, ProgressReporter};
use rehearse_first_boot::BootOptions;
use rehearse_first_boot::from_terraform::{self, BootResults, BootSummary};
use rehearse_first_boot::real::NoDistribution;
use rehearse_nomad::spec::{Arch, Pull};
use rehearse_plan::aws::AwsCluster;

use super::BootSettings;
use crate::failure::Failure;
use crate::host::CallingProgram;

/// Time limit for user data if only the agent's configuration is needed. A script that only waits ends much earlier, so
/// this is for a busy machine.
const LIMIT: Duration = Duration::from_secs(90);

/// Returns a label for the containers of one command.
fn new_run() -> String {
    format!("boot-{:08x}", rand::random::<u32>())
}

/// Where user data is executed.
pub struct UserDataHost<'h> {
    pub docker: Arc<dyn AgentRuntime>,
    pub pull: Pull,
    pub host: CallingProgram<'h>,
}

impl UserDataHost<'_> {
    fn supply<'s>(&'s self, progress: &'s ProgressReporter) -> ProgramProvider<'s> {
        let mut supply =
            ProgramProvider::new(self.host.environment, self.docker.as_ref(), progress);
        supply.pull = self.pull;
        supply
    }

    /// Prepares the image in which user data runs: the named one, or one that is made here.
    pub async fn prepare(&self, image: Option<&str>) -> Result<BootOptions, Failure> {
        let arch = Arch::host()
            .ok_or_else(|| Failure::environment("this machine's architecture is not supported"))?;
        let view = self.host.printer.view();
        Ok(BootOptions {
            image: self.supply((*view).as_ref()).workbench(image, arch).await?,
            platform: arch.platform(),
            limit: LIMIT,
            run: new_run(),
            again: false,
            started_is_enough: false,
        })
    }

    /// Returns the image in which the real Nomad answers scripts, if there can be one.
    pub(super) async fn image_with_nomad(
        &self,
        request: &ClusterRequest,
        original_version: Option<semver::Version>,
    ) -> Result<Option<String>, Failure> {
        if Arch::host() != Some(request.spec.arch) {
            return Ok(None);
        }
        let view = self.host.printer.view();
        // The start of the agents says which Nomad runs.
        let progress = (*view).as_ref().filtered(|event| {
            !matches!(event, ProgressEvent::Engine { .. } | ProgressEvent::Note(_))
        });
        let mut supply = self.supply(&progress);
        supply.original_version = original_version;
        let build = Box::pin(supply.workbench_with_nomad(&request.engine, request.spec.arch));
        self.unless_interrupted(&new_run(), build).await
    }

    /// Makes the images of the machines' own distributions.
    pub(super) async fn use_real_packages(
        &self,
        cluster: &AwsCluster,
        settings: &BootSettings,
        results: &mut BootResults,
        request: &ClusterRequest,
    ) -> Result<(), Failure> {
        let run = new_run();
        let view = self.host.printer.view();
        let supply = self.supply((*view).as_ref());
        let gateway = PackageGateway::new(
            &settings.allow_host,
            request.engine.releases.as_deref(),
            &self.host.environment.cache_root,
        )
        .map_err(Failure::environment)?;
        let image = settings.boot_image.as_deref();
        let build = results.use_real_packages(cluster, image, &supply, gateway, &run);
        match self.unless_interrupted(&run, build).await? {
            Err(error @ NoDistribution::Unknown(_)) => Err(Failure::input(error)),
            built => built.map_err(Failure::environment),
        }
    }

    /// Gives the machines the agents that their user data sets up.
    pub(super) async fn read_agent_files(
        &self,
        cluster: &mut AwsCluster,
        dir: &Path,
        results: &mut BootResults,
    ) -> Result<BootSummary, Failure> {
        let options = BootOptions {
            started_is_enough: true,
            ..self.prepare(results.image.as_deref()).await?
        };
        let _spinner = self.host.printer.view();
        let read = from_terraform::read_agent_files(cluster, dir, results, &*self.docker, &options);
        Ok(self.unless_interrupted(&options.run, read).await??)
    }

    /// Runs a future that creates containers. After an interrupt, removes them and returns an error.
    pub async fn unless_interrupted<T>(
        &self,
        run: &str,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        tokio::select! {
            done = work => Ok(done),
            () = (self.host.interrupted)() => {
                if let Err(warning) = watch_containers(run, self.host.environment) {
                    self.host.printer.message(&format!("warning: {warning}"));
                }
                remove_labelled(self.docker.as_ref(), labels::RUN, run).await?;
                Err(Failure::interrupted())
            }
        }
    }
}
