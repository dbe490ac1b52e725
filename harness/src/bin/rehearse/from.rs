//! `--from` of `up` and `run`: runs the machines' user data, and boots their agents as they are written.

use std::path::Path;
use std::sync::Arc;

use clap::builder::FalseyValueParser;
use futures::FutureExt as _;
use nomad_harness::boot::as_written::{AsWritten, Problem};
use nomad_harness::boot::from_terraform::{
    BootResults, BootSummary, Coverage, Draft, FromError, FromOptions,
};
use nomad_harness::docker::DockerEngine;
use nomad_harness::failure::Failure;
use nomad_harness::progress::{Event, Progress};
use nomad_harness::runner::AgentFiles;
use nomad_harness::runs::{BootedConfiguration, ClusterTemplate};
use nomad_harness::spec::{Arch, ClusterSpec};
use nomad_harness::target::docker::{
    Additions, DockerCluster, Options, UpError, bring_up_with, tear_down,
};

use crate::context::Context;
use crate::live::Where;
use crate::signals::interrupted;
use crate::user_data;
use crate::values::ValueArgs;
use crate::view::View;

/// The options that go with `--from`.
#[derive(Default, clap::Args)]
pub struct BootArgs {
    /// Use the cluster that the configuration itself starts, with its own TLS and ACL settings.
    #[arg(long, value_parser = FalseyValueParser::new())]
    as_written: bool,
    /// Start the secured cluster even if the configuration does not boot as it is written.
    #[arg(long, conflicts_with = "as_written", hide_short_help = true, value_parser = FalseyValueParser::new())]
    allow_failed_boot: bool,
    /// Image in which the machines' user data runs [default: one made from this machine's shell and
    /// common programs].
    #[arg(long, value_name = "REFERENCE")]
    boot_image: Option<String>,
    /// Leave out this machine, e.g. a bastion, by its name or address. May be repeated.
    #[arg(long, value_name = "MACHINE")]
    leave_out: Vec<String>,
    /// Start the machines of this region, if the configuration has servers in several [default: the
    /// authoritative region, or the one with most servers].
    #[arg(long, value_name = "NAME")]
    only_region: Option<String>,
    /// Open all ports between agents, even those that the security groups close.
    #[arg(long, value_parser = FalseyValueParser::new())]
    open_ports: bool,
    /// Let the agents find each other by fixed addresses, whatever their configuration says, instead
    /// of simulating the AWS API for them.
    #[arg(long, value_parser = FalseyValueParser::new())]
    static_join: bool,
    #[command(flatten)]
    pub values: ValueArgs,
}

impl BootArgs {
    async fn run_user_data<'a>(
        &'a self,
        dir: &'a Path,
        has_consul: bool,
        context: &Context,
    ) -> Result<(Draft<'a>, BootResults, BootSummary), Failure> {
        let (configuration, aws, notes) = self.values.read_counted(dir, false)?;
        let options = FromOptions {
            dir,
            inputs: self.values.inputs_for_placeholders(dir)?,
            leave_out: &self.leave_out,
            only_region: self.only_region.as_deref(),
            open_ports: self.open_ports,
            static_join: self.static_join,
            allow_failed_boot: self.allow_failed_boot,
            has_consul,
        };
        let mut draft = Draft::new(configuration, aws, notes, options)?;
        self.values.add_downloads(draft.machines())?;
        let docker = context.docker().await?;
        let mut results = draft.results(self.boot_image.clone());
        let booted = user_data::read_agent_files(
            draft.machines(),
            dir,
            &mut results,
            docker.as_ref(),
            context,
        )
        .await?;
        Ok((draft, results, booted))
    }

    /// Returns the files that the user data writes for the agents. Starts no agent.
    pub async fn agent_files(
        &self,
        dir: &Path,
        context: &Context,
    ) -> Result<Vec<AgentFiles>, Failure> {
        let (_, _, booted) = self.run_user_data(dir, false, context).await?;
        Ok(agent_files(&booted))
    }
}

fn agent_files(booted: &BootSummary) -> Vec<AgentFiles> {
    booted
        .agent_files()
        .map(|(name, files)| AgentFiles { name, files })
        .collect()
}

fn store_recording(results: &BootResults, context: &Context) -> Result<(), Failure> {
    context
        .test
        .store(&results.recording)
        .map_err(Failure::environment)
}

/// A configuration whose user data has run.
pub struct Source {
    pub docker: Arc<dyn DockerEngine>,
    pub results: BootResults,
    pub coverage: Coverage,
    pub agent_files: Vec<AgentFiles>,
    machines: Result<AsWritten, Problem>,
    /// Whether agents were started and did not come up. With `--keep`, they are still there.
    has_failed_cluster: bool,
}

impl Source {
    /// Fills the specification with the agents of a Terraform configuration.
    pub async fn read(
        args: &BootArgs,
        dir: &Path,
        target: Option<Where>,
        template: &ClusterTemplate,
        spec: &mut ClusterSpec,
        context: &Context,
    ) -> Result<Self, Failure> {
        if target == Some(Where::Process) {
            let problem = "`--from` runs the machines' user data in a container: it needs Docker";
            return Err(Failure::input(problem));
        }
        let companions = &template.companions;
        if args.as_written && (companions.vault.is_some() || !companions.keys.is_empty()) {
            return Err(Failure::input(
                "`--as-written` runs only what your files start: leave out `--vault` and `--consul-key`",
            ));
        }
        let (draft, results, booted) = args
            .run_user_data(dir, companions.consul.is_some(), context)
            .await?;
        let agent_files = agent_files(&booted);
        let finished = draft.finish(booted, spec);
        if finished.is_err() {
            store_recording(&results, context)?;
        }
        let (coverage, mut machines) = finished?;
        if let Ok(machines) = &mut machines {
            machines.is_kept = args.as_written;
        }
        Ok(Self {
            docker: context.docker().await?,
            agent_files,
            results,
            coverage,
            machines,
            has_failed_cluster: false,
        })
    }

    /// Boots the agents as they are written. Returns their cluster if the user wants to keep it.
    pub async fn boot(
        &mut self,
        args: &BootArgs,
        spec: &ClusterSpec,
        template: &ClusterTemplate,
        options: &Options,
        context: &Context,
    ) -> Result<Option<DockerCluster>, Failure> {
        let options = Options {
            ephemeral: options.ephemeral || (!args.as_written && !options.keep),
            ..options.clone()
        };
        let started = self.start(spec, template, &options, context).await?;
        store_recording(&self.results, context)?;
        match started {
            Ok(cluster) if args.as_written => return Ok(Some(cluster)),
            Ok(cluster) => {
                cluster.tear_down(&Progress::silent()).await?;
            }
            Err(problem) if args.as_written || problem.is_fatal() && !args.allow_failed_boot => {
                return Err(FromError::Boot(problem).into());
            }
            Err(problem) => self.coverage.problem = Some(problem.to_string()),
        }
        if options.keep && self.has_failed_cluster {
            tear_down(
                &spec.name,
                self.docker.as_ref(),
                &context.root(),
                &Progress::silent(),
            )
            .await?;
        }
        Ok(None)
    }

    /// Starts the agents with their machines' files. Returns their cluster, or why they form none.
    async fn start(
        &mut self,
        spec: &ClusterSpec,
        template: &ClusterTemplate,
        options: &Options,
        context: &Context,
    ) -> Result<Result<DockerCluster, Problem>, Failure> {
        let machines = match &self.machines {
            Ok(machines) => machines,
            Err(problem) => return Ok(Err(problem.clone())),
        };
        if Arch::host() != Some(spec.arch) {
            let why = "emulated agents are not booted as written";
            return Ok(Err(Problem::Unknown(why.to_owned())));
        }
        let view = View::new();
        let (spec, companions) = machines.cluster(spec, &template.companions);
        let mut additions = Additions::new(&companions);
        additions.machines = Some(machines);
        additions.subnet = template.subnet;
        let started = bring_up_with(
            (&spec, additions),
            &template.request,
            options,
            &context.environment,
            self.docker.clone(),
            &brief(&view, machines.is_kept),
            interrupted().boxed(),
        )
        .await;
        self.has_failed_cluster = started.is_err();
        Ok(match started {
            Ok(cluster) => {
                if let Some(access) = cluster.as_written() {
                    machines.cover(&mut self.coverage, access);
                }
                Ok(cluster)
            }
            // The agents' image lacks the tools that such a boot needs.
            Err(UpError::Ports { source, .. }) if !machines.has_started() => {
                Err(Problem::Unknown(source.to_string()))
            }
            Err(error) => {
                let seen = machines.observe(error)?;
                Err(machines.judge(self.results.recording.failed_start.insert(seen)))
            }
        })
    }

    /// Returns what `run` creates its clusters from.
    pub fn into_configuration(self, spec: ClusterSpec) -> BootedConfiguration {
        let as_written = self.machines.ok().filter(|machines| machines.is_kept);
        BootedConfiguration::new(spec, as_written, self.coverage)
    }
}

/// Leaves out the conditions, so that the verdict is not lost among them. Unless the cluster is kept, also leaves out
/// what the next start reports again.
pub fn brief(view: &View, is_kept: bool) -> Progress {
    let progress = view.progress().clone();
    Progress::new(move |event| match event {
        Event::Met { .. } | Event::Waiting { .. } => {}
        Event::Engine { .. } | Event::Note(_) | Event::TearingDown { .. } if !is_kept => {}
        event => progress.report(event),
    })
}
