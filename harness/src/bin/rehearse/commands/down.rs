//! `rehearse down`.

use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_cluster::local::tear_down;

use crate::context::Context;
use crate::options::names;
use crate::print::output::{self, Format};
use crate::print::view::View;

/// Remove a cluster: containers, network, volumes, keys and tokens.
#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    cluster: names::ClusterName,
}

/// Runs the command. Also removes a cluster of which parts are missing.
pub async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let name = context.cluster_name(&args.cluster)?;
    let docker = context.engine_of(&name).await?;
    let view = View::new();
    let swept = tear_down(&name, docker.as_ref(), &context.root(), view.as_ref()).await?;
    drop(view);
    match context.format {
        Format::Json => output::json(&swept),
        Format::Text => output::line(&format!("removed cluster `{name}`")),
    }
    Ok(ExitCode::SUCCESS)
}
