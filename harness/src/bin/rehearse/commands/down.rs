//! `rehearse down`.

use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_cluster::local::{LocalCluster, tear_down};

use crate::context::{Context, variable};
use crate::options::names;
use crate::print::output::{self, OutputFormat};
use crate::print::view::ProgressView;

/// Remove a cluster: containers, network, volumes, keys and tokens.
#[derive(clap::Args)]
pub struct DownArgs {
    #[command(flatten)]
    cluster: names::ClusterName,
}

/// Runs the command. Also removes a cluster of which parts are missing.
pub async fn run(args: DownArgs, context: &Context) -> Result<ExitCode, Failure> {
    let name = context.cluster_name(&args.cluster)?;
    let docker = context.engine_of(&name).await?;
    let mut variables = Vec::new();
    if variable("NOMAD_ADDR").is_some()
        && let Ok(cluster) = LocalCluster::open(&name, &context.root(), docker.clone()).await
    {
        variables = super::env::variables_in_shell(&cluster);
    }

    let view = ProgressView::new();
    let swept = tear_down(&name, docker.as_ref(), &context.root(), view.as_ref()).await?;
    drop(view);
    match context.format {
        OutputFormat::Json => output::json(&swept),
        OutputFormat::Text => output::line(&format!("removed cluster `{name}`")),
    }
    if !variables.is_empty() {
        output::progress("note: this shell still has the cluster's variables");
        output::progress(&format!("  hint: unset {}", variables.join(" ")));
    }
    Ok(ExitCode::SUCCESS)
}
