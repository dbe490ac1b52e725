//! Executes user data with progress, until it ends or the user interrupts it: for `plan --run`, `up --from` and
//! `compare --with`.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use nomad_harness::boot::from_terraform::{self, BootResults, BootSummary};
use nomad_harness::boot::machines::boot_machines;
use nomad_harness::boot::{self, BootOptions, Booted};
use nomad_harness::docker::{DockerEngine, labels, remove_labelled};
use nomad_harness::engine;
use nomad_harness::failure::Failure;
use nomad_harness::spec::Arch;
use nomad_harness::terraform::aws::AwsCluster;
use rehearse_nomad::exit::Exit;

use crate::context::Context;
use crate::output::{self, Format};
use crate::signals;
use crate::view::View;

/// Time limit for user data if only the agent's configuration is needed. A script that only waits ends much earlier, so
/// this is for a busy machine.
const LIMIT: Duration = Duration::from_secs(90);

/// Prepares the image in which user data runs: the named one, or one that is made here.
pub async fn prepare(
    image: Option<&str>,
    docker: &dyn DockerEngine,
    context: &Context,
) -> Result<BootOptions, Failure> {
    let arch = Arch::host()
        .ok_or_else(|| Failure::environment("this machine's architecture is not supported"))?;
    let (environment, view) = (&context.environment, View::new());
    let mut supply = engine::Supply::new(environment, docker, view.progress());
    supply.pull = context.pull;
    Ok(BootOptions {
        image: supply.workbench(image, arch).await?,
        platform: arch.platform(),
        limit: LIMIT,
        run: format!("boot-{}", std::process::id()),
        again: false,
        started_is_enough: false,
    })
}

/// Runs the user data of every machine of the configuration in `dir`, and prints the results.
pub async fn run(
    cluster: &AwsCluster,
    dir: &Path,
    docker: &dyn DockerEngine,
    options: &BootOptions,
    format: Format,
) -> Result<ExitCode, Failure> {
    let show = |booted: &Booted| {
        if format == Format::Text {
            output::lines(&boot::render(booted));
        }
    };
    let runs = boot_machines(cluster, dir, docker, options, show);
    let outcome = unless_interrupted(docker, options, runs).await??;
    match format {
        Format::Json => output::json(&outcome),
        Format::Text => {
            for reason in &outcome.not_run {
                output::line(&format!("not run: {reason}"));
            }
            if let Some(line) = &outcome.made_up_note {
                output::line(line);
            }
            output::line(&format!(
                "{} run in `{}`, without network: downloads and secrets are made up",
                outcome.booted.len(),
                outcome.image
            ));
        }
    }
    Ok(if outcome.fails {
        Exit::Failed.into()
    } else {
        ExitCode::SUCCESS
    })
}

/// Gives the machines the agents that their user data sets up. Fails only if it is interrupted.
pub async fn read_agent_files(
    cluster: &mut AwsCluster,
    dir: &Path,
    results: &mut BootResults,
    docker: &dyn DockerEngine,
    context: &Context,
) -> Result<BootSummary, Failure> {
    let options = match prepare(results.image.as_deref(), docker, context).await {
        Ok(options) => BootOptions {
            started_is_enough: true,
            ..options
        },
        Err(failure) => return Ok(BootSummary::not_executed(&failure.one_line())),
    };
    let _spinner = View::new();
    let read = from_terraform::read_agent_files(cluster, dir, results, docker, &options);
    unless_interrupted(docker, &options, read).await
}

/// Runs a future that creates containers. After an interrupt, removes them and returns an error.
async fn unless_interrupted<T>(
    docker: &dyn DockerEngine,
    options: &BootOptions,
    work: impl Future<Output = T>,
) -> Result<T, Failure> {
    tokio::select! {
        done = work => Ok(done),
        () = signals::interrupted() => {
            remove_labelled(docker, labels::RUN, &options.run).await?;
            Err(Failure::interrupted())
        }
    }
}
