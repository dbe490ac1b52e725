//! `rehearse job promote`.

use std::process::ExitCode;

use nomad_harness::deploy::has_canaries;
use nomad_harness::failure::Failure;
use rehearse_nomad::client::Api;
use rehearse_nomad::client::types::DeploymentStatus;
use rehearse_nomad::escape;

use super::run::{locate, servers};
use crate::context::Context;
use crate::options::names;
use crate::print::output::{self, OutputFormat};

/// Promote the canaries of a job's deployment, so that the other instances are updated.
#[derive(clap::Args)]
#[command(after_help = "Example:
  rehearse job promote canary")]
pub struct JobPromoteArgs {
    /// The job, as `ID` or `ID@NAMESPACE`.
    job: String,
    /// The cluster.
    #[arg(long, value_name = "NAME", default_value = names::default_cluster())]
    cluster: String,
}

/// Runs the command, for the newest deployment.
pub async fn run(args: JobPromoteArgs, context: &Context) -> Result<ExitCode, Failure> {
    let servers = servers(&args.cluster, context).await?;
    let job = &args.job;
    let (name, servers) = locate(job, &servers).await?;
    let id = &name.id;
    let read = |api: Api| async move { api.latest_deployment(id).await };
    let deployment = servers.ask_leader(read).await?;
    let waiting = deployment
        .filter(|latest| latest.status == DeploymentStatus::Running && has_canaries(latest));
    let Some(deployment) = waiting else {
        let problem = format!("job `{job}` has no canaries that wait for promotion");
        let hint = format!("rehearse job status {job}");
        return Err(Failure::input_line(&problem).hint(escape::line(&hint)));
    };
    // Nomad refuses this while a canary is not healthy.
    let id = &deployment.id;
    let promote = |api: Api| async move { api.promote_deployment(id).await };
    servers.ask_leader(promote).await?;
    let version = deployment.job_version;
    match context.format {
        OutputFormat::Json => output::json(&serde_json::json!({ "promoted": deployment.id })),
        OutputFormat::Text => output::line(&format!("job `{job}`: version {version} is promoted")),
    }
    Ok(ExitCode::SUCCESS)
}
