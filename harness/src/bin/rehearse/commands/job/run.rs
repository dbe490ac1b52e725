//! `rehearse job run`.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use nomad_harness::deploy::launch::{self, JobCluster};
use nomad_harness::deploy::{
    self, FittedUserJob, FollowedJobResult, JobStartOutcome, JobsToStart, UserJob, UserJobFiles,
    VariableRecipients, note_on_unused, verdict_with,
};
use nomad_harness::failure::Failure;
use rehearse_cluster::engine::EngineRequest;
use rehearse_diagnosis::Explanation;
use rehearse_hcl::duration;
use rehearse_job::JobName;
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_scenario::report::Verdict;

use crate::context::Context;
use crate::options::names;
use crate::print::output;

/// Run a job, and show what happens to it.
///
/// Succeeds when the deployment has, and the main tasks run. Without a deployment, the checks must
/// pass, too. The tasks of a batch job must finish, and not be killed. If the same job is already
/// registered, Nomad starts nothing, and the existing allocations decide. Exit code 30 if the
/// deployment or an allocation fails, or cannot be placed, and 31 after `--timeout` or with a stand-in.
///
/// If the cluster does not offer what the job needs, e.g. the `docker` driver or Consul, a stand-in
/// takes its place, and each difference is printed. The file is not changed.
#[derive(clap::Args)]
#[command(after_help = "Example:
  rehearse job run jobs/whoami.nomad.hcl
  rehearse job run jobs/canary.nomad.hcl -var version=2 --cluster demo")]
pub struct JobRunArgs {
    /// The job file, or a directory with several; `-` for standard input.
    file: PathBuf,
    /// The cluster.
    #[arg(long, value_name = "NAME", default_value = names::default_cluster())]
    cluster: String,
    #[command(flatten)]
    variables: crate::options::job_variables::JobVariableArgs,
    /// How long to wait, e.g. `90s` or `5m`.
    #[arg(long, value_name = "TIME", default_value = "120s", value_parser = duration::parse_or_seconds)]
    timeout: Duration,
    #[command(flatten)]
    production: crate::options::job_variables::JobInputArgs,
}

/// Opens a cluster, and returns the agents of its first region.
pub async fn servers(name: &str, context: &Context) -> Result<AgentDirectory, Failure> {
    let cluster = context.open_any(name.to_owned()).await?;
    cluster.check_reach().await?;
    Ok(AgentDirectory::of(&cluster).of_region(None))
}

/// Finds the job `ID` or `ID@NAMESPACE`, and returns the agents of its namespace. As in scenarios and with `nomad`, an ID
/// alone prefers the job in `default`.
pub async fn locate(
    written: &str,
    servers: &AgentDirectory,
) -> Result<(JobName, AgentDirectory), Failure> {
    let all = deploy::all_jobs(servers).await?;
    let name = match all.get(&JobName::new(DEFAULT_NAMESPACE, written)) {
        Some(in_default) => in_default.clone(),
        None => {
            deploy::find_job(written, &all).map_err(|failure| failure.hint("rehearse status"))?
        }
    };
    let servers = servers.in_namespace(&name.namespace);
    Ok((name, servers))
}

/// Runs the command.
pub async fn run(args: JobRunArgs, context: &Context) -> Result<ExitCode, Failure> {
    let mut given = args.production.inputs(args.variables.values()?)?;
    given.criteria = context.criteria();
    let files = UserJobFiles {
        jobs: UserJob::read(&args.file, &given, VariableRecipients::at(&args.file))?,
        given,
    };
    output::each_message(&files.left_out(&[&args.file]));
    let name = context.or_only_cluster(args.cluster.clone());
    if let Err(broken) = context.check_complete(&name).await {
        output::message(&format!("warning: {}", broken.one_line()));
    }
    let cluster = context.open(&name).await?;
    let engine = EngineRequest::default();
    deploy::read_for_cluster(&files.all(), &cluster, &engine, &context.environment).await?;
    let secrets = files.secrets().with_tokens_of(&cluster);
    if files.jobs.len() > 1 {
        let outcomes = JobsToStart {
            files,
            within: args.timeout,
        }
        .start(&cluster, &output::progress)
        .await?;
        for outcome in &outcomes {
            output::text(&secrets.hidden(&outcome.text(true)));
        }
        let findings = outcomes.iter().flat_map(|job| &job.findings);
        output::each_message(note_on_unused(&context.criteria(), findings).as_slice());
        let verdict = Verdict::combine(outcomes.iter().map(JobStartOutcome::verdict));
        return Ok(verdict.exit_code().into());
    }
    let site = JobCluster::look(&cluster, args.timeout, &output::progress).await?;
    let candidate = files.fitted(&site, &[]).await?.remove(0)?;
    let print = |line: &str| output::line(&secrets.hidden(line));
    for difference in candidate.fitted.changes.differences() {
        print(&format!("changed here: {difference}"));
    }
    for warning in candidate.warnings() {
        print(&warning.to_string());
    }
    let began = Instant::now();
    let verdict = if candidate.mistakes().is_empty() {
        let file = files.jobs[0].name();
        let followed = follow(&site, file, &candidate, args.timeout, &secrets).await;
        followed.map_err(|failure| failure.hiding(&secrets))?
    } else {
        Verdict::Failed
    };
    if verdict != Verdict::Passed
        && let Some(Explanation { cause, details }) =
            candidate.explain(&site, &secrets, began.elapsed()).await
    {
        output::line(&cause);
        for line in details {
            output::line(&line);
        }
    }

    let doubts = candidate.judged_doubts(&files.given);
    for finding in &doubts {
        print(&finding.to_string());
    }
    output::each_message(note_on_unused(&files.given.criteria, &doubts).as_slice());
    Ok(verdict_with(verdict, &doubts).exit_code().into())
}

/// Registers a job, and prints what happens to it.
async fn follow(
    site: &JobCluster<'_>,
    file: &str,
    candidate: &FittedUserJob,
    timeout: Duration,
    secrets: &RunSecrets,
) -> Result<Verdict, Failure> {
    let print = |line: &str| output::line(&secrets.hidden(line));
    let launched = launch::register(site, file, candidate).await?;
    let id = launched.name.label();
    let version = launched.job.version;
    output::line(&format!("job `{id}`: version {version}"));
    let warnings = launch::warnings(&launched.reply);
    if !warnings.is_empty() {
        output::text(&secrets.hidden(&format!("warning: {}", warnings.join("\n  "))));
    }
    if launched.reply.eval_id.is_empty() {
        output::text("registered: it runs on its schedule, or when it is dispatched");
        return Ok(Verdict::Passed);
    }
    let ending = deploy::follow(site, candidate, &launched, timeout, &print).await;
    Ok(match ending {
        FollowedJobResult::Succeeded => Verdict::Passed,
        FollowedJobResult::WaitsForPromotion => {
            output::line(&format!(
                "the canaries are healthy; to update the other instances: rehearse job promote {id}"
            ));
            Verdict::Passed
        }
        FollowedJobResult::Failed { reason, .. } => {
            print(&format!("job `{id}`: failed: {reason}"));
            Verdict::Failed
        }
        FollowedJobResult::Unknown(why) => {
            print(&why);
            Verdict::Inconclusive
        }
    })
}
