//! `rehearse job`.

mod check;
mod logs;
mod promote;
mod run;
mod status;
mod test;

use std::process::ExitCode;

use clap::Subcommand;
use nomad_harness::failure::Failure;

use crate::context::Context;

/// Check and test job files, run them on a cluster, and watch them.
///
/// Replaces `nomad job` if you do not have that command.
#[derive(clap::Args)]
pub struct JobCommandArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    Check(check::JobCheckArgs),
    Test(Box<test::JobTestArgs>),
    Run(run::JobRunArgs),
    Status(status::JobStatusArgs),
    Logs(logs::JobLogsArgs),
    Promote(promote::JobPromoteArgs),
    Stop(status::JobStopArgs),
}

/// Runs a subcommand.
pub async fn run(args: JobCommandArgs, context: &Context) -> Result<ExitCode, Failure> {
    match args.command {
        Command::Check(args) => check::run(&args, context).await,
        Command::Test(args) => Box::pin(test::run(*args, context)).await,
        Command::Run(args) => run::run(args, context).await,
        Command::Status(args) => status::run(args, context).await,
        Command::Logs(args) => logs::run(args, context).await,
        Command::Promote(args) => promote::run(args, context).await,
        Command::Stop(args) => status::stop(args, context).await,
    }
}
