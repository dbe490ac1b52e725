//! Runs the machines' user data, and boots their agents as they are written.

use std::sync::{Arc, Mutex, PoisonError};

use futures::FutureExt as _;
use rehearse_cluster::docker::AgentRuntime;
use rehearse_cluster::engine::EngineKind;
use rehearse_cluster::local::{ClusterRequest, LocalCluster, UpError, tear_down};
use rehearse_cluster::process::RuntimeChoice;
use rehearse_cluster::progress::{ProgressEvent, ProgressReporter};
use rehearse_first_boot::as_written::ConfigurationBoot;
use rehearse_first_boot::from_terraform::{
    BootResults, BootSummary, ClusterDraft, ConfigurationCoverage, FromError, FromOptions,
};
use rehearse_first_boot::recording::{BootRecording, FailedStart};
use rehearse_first_boot::verdict::BootFinding as _;
use rehearse_nomad::agent_config::originals;
use rehearse_nomad::companion::Product;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::{Adoption, Arch};
use rehearse_scenario::runner::UserAgentConfig;

use super::Terraform;
use super::user_data::UserDataHost;
use crate::failure::Failure;
use crate::host::CallingProgram;

const TWIN_OF_BOOT: &str =
    "rehearse up boot --from DIR; rehearse inventory boot --report boot; rehearse up --like boot";

impl Terraform {
    async fn run_user_data(
        &self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<(ClusterDraft<'_>, BootResults, BootSummary), Failure> {
        let Self { dir, settings } = self;
        let read = settings.values.read_counted(dir, host.printer);
        let (configuration, mut aws, notes) =
            read.map_err(|failure| self.doubt_or(failure, host))?;
        aws.name_images(&settings.named_images, dir)
            .map_err(Failure::input)?;
        let options = FromOptions {
            dir,
            inputs: settings.values.inputs_for_placeholders(dir)?,
            leave_out: &settings.leave_out,
            only_region: settings.only_region.as_deref(),
            static_join: settings.static_join,
            has_consul: request.companions.consul.is_some()
                || request.engine.kind != EngineKind::Simulator
                    && !request.companions.unwanted.contains(&Product::Consul),
        };
        let secrets = aws.secrets_for_output(&configuration);
        let mut draft = ClusterDraft::new(configuration, aws, notes, options)
            .map_err(|error| Failure::from(error).hiding(&secrets))?;
        settings.values.add_downloads(draft.machines())?;
        let bench = UserDataHost {
            docker: host.connect(request).await?,
            pull: request.spec.pull,
            host: *host,
        };
        let image = settings.boot_image.clone();
        let mut results = draft.results(image.filter(|_| !settings.real_packages));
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
        FromError::Boot(doubt).into()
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
fn origin(request: &ClusterRequest) -> RunFinding {
    let adoption = request.spec.adoption.as_ref();
    let of_files = adoption.and_then(Adoption::original_version);
    originals::version(of_files.as_ref().or(request.engine.version.as_ref()))
}

/// Refuses what the machines of a configuration cannot do.
fn check_request(request: &ClusterRequest) -> Result<(), Failure> {
    if request.runtime == RuntimeChoice::Processes {
        let problem = format!(
            "{} runs the machines' user data in a container: it needs Docker",
            UserOption::From
        );
        return Err(Failure::input(problem));
    }
    if Arch::host() != Some(request.spec.arch) {
        let problem = format!(
            "{} boots the machines on this computer's architecture: only a twin of them can be emulated",
            UserOption::From
        );
        return Err(Failure::input(problem).hint(TWIN_OF_BOOT));
    }
    Ok(())
}

/// A configuration whose user data has run.
pub struct ExecutedConfiguration {
    docker: Arc<dyn AgentRuntime>,
    recording: Mutex<BootRecording>,
    /// What is known before the agents start.
    coverage: ConfigurationCoverage,
    machines: ConfigurationBoot,
    pub agent_files: Vec<UserAgentConfig>,
    pub(crate) secrets: RunSecrets,
}

/// A cluster of a configuration, and what its boot has tested.
pub struct BootedCluster {
    pub cluster: LocalCluster,
    pub coverage: ConfigurationCoverage,
}

/// Why agents have formed no cluster, and what was seen of them.
struct NoCluster {
    problem: RunFinding,
    seen: Option<FailedStart>,
}

impl NoCluster {
    fn doubt(why: String) -> Self {
        Self {
            problem: RunFindingKind::Doubt.with(why),
            seen: None,
        }
    }

    fn may_be_due_to_consul(&self) -> bool {
        !self.problem.is_fatal() && self.seen.as_ref().is_none_or(FailedStart::is_end_of_consul)
    }
}

impl ExecutedConfiguration {
    /// Fills the request with the agents of a Terraform configuration.
    pub async fn read(
        terraform: &Terraform,
        request: &mut ClusterRequest,
        host: &CallingProgram<'_>,
    ) -> Result<Self, Failure> {
        check_request(request)?;
        let (draft, results, booted) = terraform.run_user_data(request, host).await?;
        let agent_files = agent_files(&booted);
        request.why_newer = crate::newer_nomad::for_agents(&agent_files);
        let secrets = draft.secrets();
        let finished = draft.finish(booted, &mut request.spec);
        if finished.is_err() {
            let stored = host.test.store(&results.recording);
            stored.map_err(Failure::environment)?;
        }
        let (coverage, machines) =
            finished.map_err(|error| Failure::from(error).hiding(&secrets))?;
        request.origin = vec![origin(request)];
        request.client_data.check_for(&request.spec)?;
        Ok(Self {
            docker: host.connect(request).await?,
            recording: Mutex::new(results.recording),
            coverage,
            machines,
            agent_files,
            secrets,
        })
    }

    /// Starts the agents with their machines' files. A boot that fails or cannot be judged is an error.
    pub async fn boot<F: Future<Output = ()> + Send>(
        &self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
        interrupted: impl Fn() -> F,
    ) -> Result<BootedCluster, Failure> {
        let booted = self.judged_boot(request, host, interrupted).await;
        let mut booted = booted.map_err(|failure| failure.hiding(&self.secrets))?;
        booted.coverage.hide(&self.secrets);
        Ok(booted)
    }

    async fn judged_boot<F: Future<Output = ()> + Send>(
        &self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
        interrupted: impl Fn() -> F,
    ) -> Result<BootedCluster, Failure> {
        request.validate()?;
        let mut machines = self.machines.clone();
        let mut started = self.start(&machines, request, host, &interrupted).await?;
        // A Consul that nobody has asked for must not be why there is no verdict.
        if let Err(failed) = &started
            && failed.may_be_due_to_consul()
            && machines.runs_consul()
            && request.companions.consul.is_none()
        {
            let why = failed.problem.text.lines().next().unwrap_or_default();
            machines.leave_out_consul(why.to_owned());
            if request.keep && host.root().cluster(&request.spec.name).exists() {
                let (name, docker) = (&request.spec.name, self.docker.as_ref());
                tear_down(name, docker, &host.root(), &ProgressReporter::silent()).await?;
            }
            started = Box::pin(self.start(&machines, request, host, &interrupted)).await?;
        }
        let seen = started.as_mut().err().and_then(|failed| failed.seen.take());
        self.store_recording(seen, host)?;

        let mut booted = started.map_err(|failed| FromError::Boot(failed.problem))?;
        let Some(doubt) = booted.coverage.problem.take() else {
            return Ok(booted);
        };
        if !request.keep {
            let silent = ProgressReporter::silent();
            booted.cluster.tear_down(&silent).await?;
        }
        Err(FromError::Boot(doubt).into())
    }

    fn store_recording(
        &self,
        failed_start: Option<FailedStart>,
        host: &CallingProgram<'_>,
    ) -> Result<(), Failure> {
        let mut recording = self
            .recording
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        recording.failed_start = failed_start;
        host.test.store(&*recording).map_err(Failure::environment)
    }

    async fn start<F: Future<Output = ()> + Send>(
        &self,
        machines: &ConfigurationBoot,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
        interrupted: &impl Fn() -> F,
    ) -> Result<Result<BootedCluster, NoCluster>, Failure> {
        let is_consul_unasked = machines.runs_consul() && request.companions.consul.is_none();
        let machines = Arc::new(machines.clone());
        let request = with_machines(request, &machines);
        let view = host.printer.view();
        // The verdict must not be lost among the conditions.
        let progress = (*view).as_ref().filtered(|event| {
            !matches!(
                event,
                ProgressEvent::Met { .. } | ProgressEvent::Waiting { .. }
            )
        });
        let docker = self.docker.clone();
        let started = request.start(host.environment, docker, &progress, Box::pin(interrupted()));
        let cluster = match started.boxed().await {
            Ok(cluster) => cluster,
            // The agents' image lacks the tools that such a boot needs.
            Err(UpError::Ports { source, .. }) if !machines.has_started() => {
                return Ok(Err(NoCluster::doubt(source.to_string())));
            }
            Err(error @ UpError::Companion(_)) if is_consul_unasked && !machines.has_started() => {
                return Ok(Err(NoCluster::doubt(Failure::from(error).one_line())));
            }
            Err(error) => {
                let seen = machines.observe(error)?;
                let problem = machines.judge(&seen);
                let seen = Some(seen);
                return Ok(Err(NoCluster { problem, seen }));
            }
        };

        let mut coverage = self.coverage.clone();
        if let Some(access) = cluster.as_written() {
            machines.cover(&mut coverage, access);
        }
        tokio::select! {
            () = machines.cover_running_consul(&mut coverage, &cluster) => {}
            () = interrupted() => {
                if let Err(warning) = cluster.remove_after_exit(host.environment) {
                    host.printer.message(&format!("warning: {warning}"));
                }
                cluster.tear_down(&ProgressReporter::silent()).await?;
                return Err(Failure::interrupted());
            }
        }
        let coverage = coverage.with_engine(cluster.record());
        Ok(Ok(BootedCluster { cluster, coverage }))
    }
}

/// Returns the cluster whose agents run with their machines' files.
fn with_machines(request: &ClusterRequest, machines: &Arc<ConfigurationBoot>) -> ClusterRequest {
    let mut request = request.clone();
    machines.add_consul_servers(&mut request.spec);
    request.machines = Some(machines.clone());
    request
}
