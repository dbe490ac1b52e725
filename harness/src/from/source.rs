//! Runs the machines' user data, and boots their agents as they are written.

use std::sync::Arc;
use std::time::Duration;

use rehearse_cluster::docker::AgentRuntime;
use rehearse_cluster::engine::EngineKind;
use rehearse_cluster::local::{ClusterRequest, LocalCluster, UpError, tear_down};
use rehearse_cluster::process::RuntimeChoice;
use rehearse_cluster::progress::{ProgressEvent, ProgressReporter};
use rehearse_first_boot::as_written::ConfigurationBoot;
use rehearse_first_boot::from_terraform::{
    BootResults, BootSummary, ClusterDraft, ConfigurationCoverage, FromError, FromOptions,
};
use rehearse_first_boot::recording::FailedStart;
use rehearse_first_boot::verdict::BootFinding as _;
use rehearse_nomad::agent_config::originals;
use rehearse_nomad::companion::Product;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::spec::{Adoption, Arch};
use rehearse_scenario::runner::UserAgentConfig;

use super::Terraform;
use super::user_data::UserDataHost;
use crate::failure::Failure;
use crate::host::CallingProgram;

impl Terraform {
    async fn run_user_data(
        &self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<(ClusterDraft<'_>, BootResults, BootSummary), Failure> {
        let Self { dir, settings } = self;
        let read = settings.values.read_counted(dir, false, host.printer);
        let (configuration, mut aws, notes) =
            read.map_err(|failure| self.doubt_or(failure, host))?;
        aws.name_images(&settings.named_images, dir)
            .map_err(Failure::input)?;
        let options = FromOptions {
            dir,
            inputs: settings.values.inputs_for_placeholders(dir)?,
            leave_out: &settings.leave_out,
            only_region: settings.only_region.as_deref(),
            open_ports: settings.open_ports,
            static_join: settings.static_join,
            allow_failed_boot: settings.allow_failed_boot,
            has_consul: request.companions.consul.is_some()
                || request.engine.kind != EngineKind::Simulator
                    && !request.companions.unwanted.contains(&Product::Consul),
        };
        let mut draft = ClusterDraft::new(configuration, aws, notes, options)?;
        settings.values.add_downloads(draft.machines())?;
        let bench = UserDataHost {
            docker: host.connect(request).await?,
            pull: request.spec.pull,
            host: *host,
        };
        let image = settings.boot_image.clone();
        let mut results = draft.results(image.filter(|_| !settings.real_packages));
        results.named_images.clone_from(&settings.named_images);
        let version = draft.nomad_version();
        let machines = draft.machines();
        if settings.real_packages {
            bench
                .use_real_packages(machines, settings, &mut results, request)
                .await?;
        } else if results.wants_nomad(machines) {
            results.image_with_nomad = bench.image_with_nomad(request, version).await?;
        }
        let booted = bench.read_agent_files(machines, dir, &mut results).await?;
        Ok((draft, results, booted))
    }

    /// A configuration that only lacks the values of variables is not invalid, but its boot cannot be told.
    fn doubt_or(&self, failure: Failure, host: &CallingProgram<'_>) -> Failure {
        let values = &self.settings.values;
        if !self.dir.is_dir() || values.read(&self.dir, true, host.printer).is_err() {
            return failure;
        }
        let doubt = RunFindingKind::Doubt.with(failure.to_string());
        Failure::not_passed(Exit::Inconclusive, doubt.verdict())
    }

    /// Returns the files that the user data writes for the agents. Starts no agent.
    pub async fn agent_files(
        &self,
        mut request: ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<Vec<UserAgentConfig>, Failure> {
        request.runtime = RuntimeChoice::Docker;
        request.companions.turn_off(Product::Consul);
        let (_, _, booted) = self.run_user_data(&request, host).await?;
        Ok(agent_files(&booted))
    }
}

fn agent_files(booted: &BootSummary) -> Vec<UserAgentConfig> {
    booted
        .agent_files()
        .map(|(name, files)| UserAgentConfig { name, files })
        .collect()
}

/// Returns what a comparison must know about the files. A version that the user names stands in for theirs.
fn origin(request: &ClusterRequest, coverage: &ConfigurationCoverage) -> Vec<RunFinding> {
    let adoption = request.spec.adoption.as_ref();
    let of_files = adoption.and_then(Adoption::original_version);
    let version = of_files.as_ref().or(request.engine.version.as_ref());
    let mut findings = vec![originals::version(version)];
    findings.extend(originals::made_up(&coverage.made_up_agents));
    findings
}

fn store_recording(results: &BootResults, host: &CallingProgram<'_>) -> Result<(), Failure> {
    host.test
        .store(&results.recording)
        .map_err(Failure::environment)
}

/// A configuration whose user data has run.
pub struct ExecutedConfiguration {
    docker: Arc<dyn AgentRuntime>,
    pub results: BootResults,
    pub coverage: ConfigurationCoverage,
    pub agent_files: Vec<UserAgentConfig>,
    pub machines: Result<Arc<ConfigurationBoot>, RunFinding>,
    /// Whether agents were started, and the boot has not passed. With `--keep`, they are still there.
    has_failed_cluster: bool,
}

impl ExecutedConfiguration {
    /// Fills the request with the agents of a Terraform configuration.
    pub async fn read(
        terraform: &Terraform,
        request: &mut ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<Self, Failure> {
        if request.runtime == RuntimeChoice::Processes {
            let problem = "`--from` runs the machines' user data in a container: it needs Docker";
            return Err(Failure::input(problem));
        }
        let companions = &request.companions;
        if terraform.settings.as_written
            && (companions.vault.is_some() || !companions.keys.is_empty())
        {
            return Err(Failure::input(
                "`--as-written` runs only what your files start: leave out `--vault` and `--consul-key`",
            ));
        }
        let (draft, results, booted) = terraform.run_user_data(request, host).await?;
        let agent_files = agent_files(&booted);
        request.why_newer = crate::newer_nomad::for_agents(&agent_files);
        let finished = draft.finish(booted, &mut request.spec);
        if finished.is_err() {
            store_recording(&results, host)?;
        }
        let (coverage, mut machines) = finished?;
        request.origin = origin(request, &coverage);
        if let Ok(machines) = &mut machines {
            machines.is_kept = terraform.settings.as_written;
        }
        Ok(Self {
            docker: host.connect(request).await?,
            agent_files,
            results,
            coverage,
            machines: machines.map(Arc::new),
            has_failed_cluster: false,
        })
    }

    /// Boots the agents as they are written. Returns their cluster if the user wants to keep it. A boot that fails or
    /// cannot be judged is an error, unless the user allows that.
    pub async fn boot(
        &mut self,
        Terraform { settings, .. }: &Terraform,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<Option<LocalCluster>, Failure> {
        request.validate().map_err(|error| self.verdict_or(error))?;
        let mut started = self.start(request, host).await?;
        if request.companions.consul.is_none() && self.leave_out_consul(&started) {
            self.remove_kept(request, host).await?;
            started = Box::pin(self.start(request, host)).await?;
        }
        store_recording(&self.results, host)?;

        let problem = match (started, self.coverage.problem.take()) {
            (Ok(cluster), None) if settings.as_written => return Ok(Some(cluster)),
            (Ok(cluster), doubt) => {
                self.has_failed_cluster = doubt.is_some() && request.keep;
                if !self.has_failed_cluster {
                    cluster.tear_down(&ProgressReporter::silent()).await?;
                }
                doubt
            }
            (Err(problem), _) => Some(problem),
        };
        let Some(problem) = problem else {
            return Ok(None);
        };
        if settings.as_written || !settings.allow_failed_boot {
            return Err(FromError::Boot(problem).into());
        }

        if self.has_failed_cluster {
            // The secured cluster has the same settings, and may take until its timeout.
            let first_line = problem.text.lines().next().unwrap_or_default();
            host.printer.message(&format!("warning: {first_line}"));
        }
        self.coverage.problem = Some(problem);
        let assumed = "the machines come up on AWS, because of `--allow-failed-boot`";
        self.coverage
            .assumed
            .insert(0, RunFindingKind::Assumed.with(assumed));
        self.remove_kept(request, host).await?;
        Ok(None)
    }

    /// Gives up a Consul that nobody has asked for, if it may be why the start gave no verdict. Returns whether it did.
    fn leave_out_consul(&mut self, started: &Result<LocalCluster, RunFinding>) -> bool {
        if let Err(doubt) = started
            && !doubt.is_fatal()
            && self
                .results
                .recording
                .failed_start
                .as_ref()
                .is_none_or(FailedStart::is_end_of_consul)
            && let Some(machines) = self.machines.as_mut().ok().and_then(Arc::get_mut)
            && machines.runs_consul()
        {
            let why = doubt.text.lines().next().unwrap_or_default();
            machines.leave_out_consul(why.to_owned());
            self.results.recording.failed_start = None;
            return true;
        }
        false
    }

    async fn remove_kept(
        &self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<(), Failure> {
        if request.keep && self.has_failed_cluster {
            let (name, docker) = (&request.spec.name, self.docker.as_ref());
            tear_down(name, docker, &host.root(), &ProgressReporter::silent()).await?;
        }
        Ok(())
    }

    /// After a failed boot, the secured cluster has settings that were guessed. Their errors must not hide the verdict.
    pub fn verdict_or(&self, error: UpError) -> Failure {
        let is_about_settings = matches!(
            error,
            UpError::Spec(_)
                | UpError::Settings(_)
                | UpError::Died { .. }
                | UpError::NotReady { .. }
        );
        let failure = Failure::from(error);
        match self
            .machines
            .as_ref()
            .err()
            .or(self.coverage.problem.as_ref())
        {
            Some(problem) if is_about_settings => Failure::not_passed(
                Failure::from(FromError::Boot(problem.clone())).code(),
                format!(
                    "{}\n  the secured cluster does not start either: {}",
                    problem.verdict(),
                    failure.one_line()
                ),
            ),
            _ => failure,
        }
    }

    /// Starts the agents with their machines' files. Returns their cluster, or why they form none.
    async fn start(
        &mut self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<Result<LocalCluster, RunFinding>, Failure> {
        let machines = match &self.machines {
            Ok(machines) => machines,
            Err(problem) => return Ok(Err(problem.clone())),
        };
        if Arch::host() != Some(request.spec.arch) {
            let why = "emulated agents are not booted as written";
            return Ok(Err(RunFindingKind::Doubt.with(why)));
        }
        let is_consul_unasked = request.companions.consul.is_none();
        let mut request = as_written(request, machines);
        request.ephemeral |= !machines.is_kept && !request.keep;
        let view = host.printer.view();
        let progress = brief((*view).as_ref(), machines.is_kept);
        let started = request
            .start(
                host.environment,
                self.docker.clone(),
                &progress,
                (host.interrupted)(),
            )
            .await;
        self.has_failed_cluster = started.is_err();
        Ok(match started {
            Ok(cluster) => {
                if let Some(access) = cluster.as_written() {
                    machines.cover(&mut self.coverage, access);
                    tokio::select! {
                        () = machines.cover_running_consul(&mut self.coverage, &cluster) => {}
                        () = (host.interrupted)() => {
                            cluster.tear_down(&ProgressReporter::silent()).await?;
                            return Err(Failure::interrupted());
                        }
                    }
                }
                Ok(cluster)
            }
            // The agents' image lacks the tools that such a boot needs.
            Err(UpError::Ports { source, .. }) if !machines.has_started() => {
                Err(RunFindingKind::Doubt.with(source.to_string()))
            }
            Err(error @ UpError::Companion(_)) if is_consul_unasked && !machines.has_started() => {
                Err(RunFindingKind::Doubt.with(Failure::from(error).one_line()))
            }
            Err(error) => {
                let seen = machines.observe(error)?;
                Err(machines.judge(self.results.recording.failed_start.insert(seen)))
            }
        })
    }
}

/// Returns the cluster whose agents run with their machines' files.
pub fn as_written(secured: &ClusterRequest, machines: &Arc<ConfigurationBoot>) -> ClusterRequest {
    let mut request = secured.clone();
    (request.spec, request.companions) = machines.cluster(&secured.spec, &secured.companions);
    if machines.runs_consul() {
        // Consul must form its own cluster first, and Nomad asks it only now and then.
        request.timeout.get_or_insert(Duration::from_secs(120));
    }
    request.machines = Some(machines.clone());
    request.snapshot = None;
    request
}

/// Leaves out the conditions, so that the verdict is not lost among them. Unless the cluster is kept, also leaves out
/// what the next start reports again.
pub fn brief(progress: &ProgressReporter, is_kept: bool) -> ProgressReporter {
    progress.filtered(move |event| match event {
        ProgressEvent::Met { .. } | ProgressEvent::Waiting { .. } => false,
        ProgressEvent::Engine { .. }
        | ProgressEvent::Note(_)
        | ProgressEvent::TearingDown { .. } => is_kept,
        _ => true,
    })
}
