//! `rehearse job promote`.

use std::process::ExitCode;

use nomad_harness::escape;
use nomad_harness::failure::Failure;
use nomad_harness::jobs::has_canaries;

use super::run::api;
use super::status::failed;
use crate::context::Context;
use crate::options::names;
use crate::print::output::{self, Format};

/// Promote the canaries of a job's deployment, so that the other instances are updated.
#[derive(clap::Args)]
#[command(after_help = "Example:
  rehearse job promote canary")]
pub struct Args {
    /// The job.
    job: String,
    /// The cluster.
    #[arg(long, value_name = "NAME", default_value = names::default_cluster())]
    cluster: String,
}

/// Runs the command, for the newest deployment.
pub async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let (_cluster, api) = api(&args.cluster, context).await?;
    let job = &args.job;
    let found = api.job(job).await.map_err(|error| failed(job, error))?;
    let deployment = api.latest_deployment(&found.id).await?;
    let waiting = deployment.filter(|latest| latest.status == "running" && has_canaries(latest));
    let Some(deployment) = waiting else {
        let problem = format!("job `{job}` has no canaries that wait for promotion");
        let hint = format!("rehearse job status {job}");
        return Err(Failure::input_line(&problem).hint(escape::line(&hint)));
    };
    // Nomad refuses this while a canary is not healthy.
    api.promote_deployment(&deployment.id).await?;
    let version = deployment.job_version;
    match context.format {
        Format::Json => output::json(&serde_json::json!({ "promoted": deployment.id })),
        Format::Text => output::line(&format!("job `{job}`: version {version} is promoted")),
    }
    Ok(ExitCode::SUCCESS)
}
