//! `rehearse job status` and `rehearse job stop`.

use std::process::ExitCode;

use nomad_harness::deploy::PURGE_WITHIN;
use nomad_harness::failure::Failure;
use rehearse_job::JobName;
use rehearse_nomad::client::types::{AllocStub, Deployment, Job};
use rehearse_nomad::client::{Api, Query, cause};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::escape;
use serde::Serialize;

use super::run::{locate, servers};
use crate::context::Context;
use crate::options::names;
use crate::print::lists::{JobStub, jobs_table};
use crate::print::output::{self, OutputFormat};

/// List the jobs, or show one with its version, deployment and allocations.
#[derive(clap::Args)]
#[command(after_help = "Example:
  rehearse job status whoami")]
pub struct JobStatusArgs {
    /// The job, as `ID` or `ID@NAMESPACE` [default: list all].
    job: Option<String>,
    /// The cluster.
    #[arg(long, value_name = "NAME", default_value = names::default_cluster())]
    cluster: String,
}

/// Stop a job; with `--purge`, also remove it.
#[derive(clap::Args)]
#[command(after_help = "Example:
  rehearse job stop whoami --purge")]
pub struct JobStopArgs {
    /// The job, as `ID` or `ID@NAMESPACE`.
    job: String,
    /// The cluster.
    #[arg(long, value_name = "NAME", default_value = names::default_cluster())]
    cluster: String,
    /// Remove the job and its old versions.
    #[arg(long)]
    purge: bool,
}

/// What is printed. The field names are part of the JSON output.
#[derive(Serialize)]
struct Shown {
    job: Job,
    deployment: Option<Deployment>,
    allocations: Vec<AllocStub>,
}

/// Runs the command.
pub async fn run(args: JobStatusArgs, context: &Context) -> Result<ExitCode, Failure> {
    let servers = servers(&args.cluster, context).await?;
    let Some(written) = &args.job else {
        return list(&servers, context.format).await;
    };
    let (name, servers) = locate(written, &servers).await?;
    let id = &name.id;
    let read = |api: Api| async move {
        Ok(Shown {
            job: api.job(id).await?,
            deployment: api.latest_deployment(id).await?,
            allocations: api.job_allocations(id).await?,
        })
    };
    let shown = servers.ask_leader(read).await?;
    match context.format {
        OutputFormat::Json => output::json(&shown),
        OutputFormat::Text => output::text(&shown.text(&name)),
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(servers: &AgentDirectory, format: OutputFormat) -> Result<ExitCode, Failure> {
    let read = |api: Api| async move { api.in_namespace("*").get("jobs", &Query::default()).await };
    let jobs: Vec<JobStub> = servers.ask_leader(read).await?.value;
    match format {
        OutputFormat::Json => output::json(&jobs),
        OutputFormat::Text if jobs.is_empty() => output::text("no jobs"),
        OutputFormat::Text => output::text(&jobs_table(&jobs)),
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs `rehearse job stop`.
pub async fn stop(args: JobStopArgs, context: &Context) -> Result<ExitCode, Failure> {
    let servers = servers(&args.cluster, context).await?;
    let (name, servers) = locate(&args.job, &servers).await?;
    let id = &name.id;
    let read = |api: Api| async move { api.job_whole(id).await };
    let job = &servers.ask_leader(read).await?;

    let stop = |api: Api| async move {
        if args.purge {
            api.purge_job(id, PURGE_WITHIN).await?;
            rehearse_job::adapt::remove_variables(&api, job).await
        } else {
            api.stop_job(id, false).await.map(drop)
        }
    };
    servers.ask_leader(stop).await?;
    output::line(&format!("job `{}`: stopped", name.label()));
    Ok(ExitCode::SUCCESS)
}

impl Shown {
    fn text(&self, name: &JobName) -> String {
        let job = &self.job;
        let mut lines = vec![escape::line(&format!(
            "job `{}`: {}, version {}, {}",
            name.label(),
            job.job_type,
            job.version,
            job.status
        ))];
        if let Some(deployment) = &self.deployment {
            lines.push(escape::line(&format!(
                "deployment of version {}: {}",
                deployment.job_version, deployment.status_description
            )));
        }
        let mut allocations: Vec<_> = self.allocations.iter().collect();
        allocations.sort_by_key(|alloc| (&alloc.name, alloc.create_index));
        let rows: Vec<Vec<String>> = allocations.into_iter().map(cells).collect();
        if !rows.is_empty() {
            let head = ["Allocation", "ID", "Version", "Node", "Desired", "Status"];
            lines.push(String::new());
            lines.push(output::table(&head, &rows));
        }
        let wanted = self
            .allocations
            .iter()
            .filter(|alloc| !alloc.is_told_to_stop());
        let reasons = cause::lines(wanted);
        if !reasons.is_empty() {
            lines.push(String::new());
            lines.extend(reasons.iter().map(|line| escape::line(line)));
        }
        lines.join("\n")
    }
}

fn cells(alloc: &AllocStub) -> Vec<String> {
    vec![
        alloc.name.clone(),
        alloc.id.get(..8).unwrap_or(&alloc.id).to_owned(),
        alloc.job_version.to_string(),
        alloc.node_name.clone(),
        alloc.desired_status.to_string(),
        alloc.client_status.to_string(),
    ]
}
