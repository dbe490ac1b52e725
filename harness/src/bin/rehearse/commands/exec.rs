//! `rehearse exec`.

use std::io::Write as _;
use std::process::ExitCode;

use futures::StreamExt as _;
use nomad_harness::failure::Failure;
use rehearse_cluster::docker::ExecChunk;

use crate::context::Context;
use crate::options::names;
use crate::print::output;

/// Run a command in an agent's container.
///
/// The containers have a shell and common programs, except those for another architecture. All have
/// `/usr/local/bin/nomad`, if real Nomad runs, and `/usr/local/bin/rehearse-agent` with some tools:
/// `rehearse exec server-1 -- /usr/local/bin/rehearse-agent df -kP /`.
#[derive(clap::Args)]
pub struct ExecArgs {
    /// The cluster, and the agent.
    #[arg(value_name = names::CLUSTER_AND_SOME_AGENT, required = true)]
    names: Vec<String>,
    #[command(flatten)]
    by_option: names::ClusterOption,
    /// The command and its arguments.
    #[arg(last = true, required = true)]
    command: Vec<String>,
}

/// Runs the command, and returns its exit code.
pub async fn run(args: ExecArgs, context: &Context) -> Result<ExitCode, Failure> {
    let selected = context.selection(&args.names, args.by_option.cluster.as_ref())?;
    let cluster = context.open_any(selected.cluster).await?;
    let [agent] = selected.agents.as_slice() else {
        return Err(Failure::input("`exec` needs exactly one agent")
            .hint("rehearse exec server-1 -- COMMAND"));
    };
    let agents = cluster.named(std::slice::from_ref(agent))?;
    let docker = cluster.docker();
    let mut running = docker
        .exec(cluster.container(&agents[0]), &args.command)
        .await?;
    while let Some(piece) = running.output.next().await {
        let is_open = match piece? {
            ExecChunk::Out(bytes) => output::bytes(&bytes),
            ExecChunk::Err(bytes) => std::io::stderr().write_all(&bytes).is_ok(),
        };
        // The pipe was closed, e.g. by `| head`. This is not an error, so do not wait for the exit code.
        if !is_open {
            return Ok(ExitCode::SUCCESS);
        }
    }
    let code = docker.exec_code(&running.id).await?;
    Ok(ExitCode::from(u8::try_from(code).unwrap_or(1)))
}
