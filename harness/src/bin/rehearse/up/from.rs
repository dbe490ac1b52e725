//! `rehearse up --from`: runs the machines' user data, and boots their agents as they are written.

use std::path::Path;
use std::sync::Arc;

use futures::FutureExt as _;
use nomad_harness::boot::as_written::{AsWritten, Problem};
use nomad_harness::boot::from_terraform::{BootResults, Coverage, Draft, FromError, FromOptions};
use nomad_harness::docker::DockerEngine;
use nomad_harness::engine::EngineRequest;
use nomad_harness::failure::Failure;
use nomad_harness::progress::{Event, Progress};
use nomad_harness::spec::{Arch, ClusterSpec};
use nomad_harness::target::docker::{
    Additions, DockerCluster, Options, StateRoot, bring_up_with, tear_down,
};

use super::Args;
use crate::context::Context;
use crate::live::Where;
use crate::signals::interrupted;
use crate::user_data;
use crate::view::View;

/// A configuration whose user data has run.
pub struct Source {
    pub docker: Arc<dyn DockerEngine>,
    pub results: BootResults,
    pub coverage: Coverage,
    machines: Result<AsWritten, Problem>,
}

impl Source {
    /// Fills the specification with the agents of a Terraform configuration.
    pub async fn read(
        args: &Args,
        dir: &Path,
        spec: &mut ClusterSpec,
        context: &Context,
    ) -> Result<Self, Failure> {
        if args.target.target == Some(Where::Process) {
            let problem = "`--from` runs the machines' user data in a container: it needs Docker";
            return Err(Failure::input(problem));
        }
        let companions = args.cluster.companions.request()?;
        if args.as_written && (companions.vault.is_some() || !companions.keys.is_empty()) {
            return Err(Failure::input(
                "`--as-written` runs only what your files start: leave out `--vault` and `--consul-key`",
            ));
        }
        let (configuration, aws, notes) = args.values.read_counted(dir, false)?;
        let options = FromOptions {
            dir,
            inputs: args.values.inputs_for_placeholders(dir)?,
            leave_out: &args.leave_out,
            only_region: args.only_region.as_deref(),
            open_ports: args.open_ports,
            static_join: args.static_join,
            allow_failed_boot: args.allow_failed_boot,
            has_consul: companions.consul.is_some(),
        };
        let mut draft = Draft::new(configuration, aws, notes, options)?;
        args.values.add_downloads(draft.machines())?;
        let docker = context.docker().await?;
        let mut results = draft.results(args.boot_image.clone());
        let booted = user_data::read_agent_files(
            draft.machines(),
            dir,
            &mut results,
            docker.as_ref(),
            context,
        )
        .await?;
        let (coverage, mut machines) = draft.finish(booted, spec)?;
        if let Ok(machines) = &mut machines {
            machines.is_kept = args.as_written;
        }
        Ok(Self {
            docker,
            results,
            coverage,
            machines,
        })
    }

    /// Boots the agents as they are written. Returns their cluster if the user wants to keep it.
    pub async fn boot(
        &mut self,
        args: &Args,
        spec: &ClusterSpec,
        request: &EngineRequest,
        context: &Context,
    ) -> Result<Option<DockerCluster>, Failure> {
        let stops =
            |problem: &Problem| args.as_written || problem.is_fatal() && !args.allow_failed_boot;
        let problem = match &self.machines {
            Err(problem) => problem.clone(),
            Ok(_) if Arch::host() != Some(spec.arch) => {
                Problem::Unknown("emulated agents are not booted as written".to_owned())
            }
            Ok(machines) => {
                let options = Options {
                    timeout: args.cluster.timeout,
                    keep: args.keep,
                    ephemeral: !args.as_written && !args.keep,
                };
                let (environment, view, silent) =
                    (&context.environment, View::new(), Progress::silent());
                let progress = brief(&view, args.as_written);
                let (docker, interrupt) = (self.docker.clone(), interrupted().boxed());
                let (own, companions) = machines.cluster(spec, &args.cluster.companions.request()?);
                let mut additions = Additions::new(&companions);
                additions.machines = Some(machines);
                match bring_up_with(
                    (&own, additions),
                    request,
                    &options,
                    environment,
                    docker,
                    &progress,
                    interrupt,
                )
                .await
                {
                    Ok(cluster) => {
                        cluster
                            .as_written()
                            .inspect(|access| machines.cover(&mut self.coverage, access));
                        if args.as_written {
                            return Ok(Some(cluster));
                        }
                        cluster.tear_down(&silent).await?;
                        return Ok(None);
                    }
                    Err(error) => {
                        let problem = machines.problem(error)?;
                        if args.keep && !stops(&problem) {
                            tear_down(
                                &spec.name,
                                self.docker.as_ref(),
                                &StateRoot::new(&environment.state_root),
                                &silent,
                            )
                            .await?;
                        }
                        problem
                    }
                }
            }
        };
        if stops(&problem) {
            return Err(FromError::Boot(problem).into());
        }
        self.coverage.problem = Some(problem.to_string());
        Ok(None)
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
