//! `rehearse job test`: decides one outcome for each job, by a check of its file and then by runs.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Arg;
use clap::builder::FalseyValueParser;
use nomad_harness::deploy::{UserJob, read_for_cluster, read_for_new_cluster};
use nomad_harness::failure::Failure;
use nomad_harness::job_test::{JobsUnderTest, SupportingJobs};
use nomad_harness::runs::{self, ClusterSource, NewClusters, Reporter, RunOptions, ScenarioRun};
use rehearse_cluster::engine::EngineRequest;
use rehearse_cluster::local::ClusterRequest;
use rehearse_compare::LastResults;
use rehearse_job_test::report::JobOutcomes;
use rehearse_jobspec::jobspec::releases::NEWEST;
use rehearse_nomad::escape;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::Role;
use rehearse_scenario::runner::RunRequest;
use rehearse_scenario::scenario::JOB_START;
use semver::Version;

use crate::command_line::repeat;
use crate::commands::run::cluster_count;
use crate::context::Context;
use crate::options::cluster::ClusterArgs;
use crate::options::engines::{self, TargetArgs};
use crate::options::job_variables::JobVariableArgs;
use crate::options::jobs::WatchArgs;
use crate::print::output;
use crate::print::terminal::{self, StepArgs, TerminalPrinter};
use crate::{app, signals};

/// Test job files on a new cluster: each passes, fails, or is not tested.
///
/// Starts the jobs, and takes them through rollouts, restarts and failures. Their tasks reach only
/// the cluster. Exit code: 30 if a job failed, else 31 if one was not tested. With `--since`, each
/// changed job is rolled out over its old version, and then one of its allocations is stopped.
#[derive(clap::Args)]
#[command(
    after_help = "Example:\n  rehearse job test jobs --since origin/main",
    mut_arg("job_files", as_paths),
    mut_arg("since", |arg| arg.help("Test only what has changed since your branch left this commit of git"))
)]
pub struct JobTestArgs {
    #[command(flatten)]
    watched: WatchArgs,
    #[command(flatten)]
    variables: JobVariableArgs,
    /// Seed for random choices; the same seed repeats them [default: random, printed].
    #[arg(long)]
    seed: Option<u64>,
    /// Run on this cluster, and keep it [default: new clusters, removed afterwards]. A job of the cluster that has
    /// the same ID is replaced during each run, and registered again after it.
    #[arg(long = "cluster", value_name = "NAME")]
    on: Option<String>,
    /// If a run does not pass, stop there and keep the cluster and its jobs.
    #[arg(long)]
    keep: bool,
    /// Use up to N clusters at the same time [default: as many as memory and load allow].
    #[arg(long, value_name = "N", value_parser = cluster_count)]
    jobs: Option<u16>,
    /// Exit with 31 if there is an assumption about production that no `--fact` confirms.
    #[arg(long, value_parser = FalseyValueParser::new())]
    strict: bool,
    /// Allow `render` in `rehearse.hcl` to run its command on this machine.
    #[arg(long)]
    allow_commands: bool,
    /// Directory for the reports.
    #[arg(long, value_name = "DIR", default_value = nomad_harness::runs::DEFAULT_REPORT_FOLDER)]
    report: PathBuf,
    #[command(flatten)]
    steps: StepArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
}

/// Turns the option `--job` into the arguments of this command.
fn as_paths(option: Arg) -> Arg {
    let help = "Job files or their directories. Also a pattern such as `jobs/*.nomad.hcl`, `-` for standard input, a \
                Terraform directory with `nomad_job` resources, or the directory of a Nomad Pack";
    option
        .long(None)
        .required(true)
        .value_name("PATH")
        .help(help)
}

/// Runs the command.
pub async fn run(args: JobTestArgs, context: &Context) -> Result<ExitCode, Failure> {
    let _lock = runs::prepare_folder(&args.report)?;
    // The other scenarios depend on the jobs, which may be invalid.
    LastResults::begin_runs(&args.report, [JOB_START]).map_err(Failure::environment)?;
    let described = args
        .cluster
        .request(engines::runtime(args.target.target)?)?;
    let read = args
        .watched
        .read_for_test(&args.variables, &described, context);
    let (mut watched, supporting_jobs, selection) = read.await?;
    if args.on.is_some() && !supporting_jobs.is_empty() {
        output::message(
            "note: no `supporting_job` is started, so the cluster must run them already",
        );
    }
    let scenarios = selection.scenarios(&selection.parse()?, &[])?;
    // This writes variables, which must not stay on a cluster of the user.
    watched.changes_templates = args.on.is_none();
    app::show_changes(&watched);
    let needs_no_run = watched.affected().is_some_and(|jobs| jobs.is_empty());
    if needs_no_run && !watched.has_changes_without_run() {
        return app::finish_without_run(&watched, &args.report, context);
    }
    watched.keep_affected();
    let request = cluster_request(&args, &watched)?;
    let terminal = TerminalPrinter {
        mode: watched.mode,
        mixed: args.jobs != Some(1) && args.on.is_none(),
        ..TerminalPrinter::new(context.format, args.steps)
    };
    let mut all = watched.all_versions();
    if !needs_no_run {
        all.extend(supporting_jobs.all());
    }
    let version = let_nomad_read(&all, &args, &request, context).await?;
    let mut secrets = nomad_harness::job_test::add_job_secrets(context.secrets(), Some(&watched));
    supporting_jobs.add_secrets(&mut secrets);
    let jobs = check_files(&mut watched, &version, &secrets, context);
    if watched.are_all_rejected() {
        let reporter = Reporter::for_jobs(jobs, &args.report, &[], secrets, terminal);
        return terminal::finish(reporter, Ok(Vec::new()), context);
    }
    let clusters = match &args.on {
        Some(_) => {
            context
                .cluster_source(args.on.clone(), &args.cluster, None, false)
                .await?
        }
        None => new_clusters(request, &mut watched, supporting_jobs, context).await?,
    };
    let seed = args.seed.unwrap_or_else(runs::random_seed);
    let runs = scenarios
        .into_iter()
        .map(|(argument, scenario)| ScenarioRun::alone(scenario, argument, seed));
    let runs = nomad_harness::job_test::plan_app(runs.collect(), &watched, false);
    let reporter = Reporter::for_jobs(jobs, &args.report, &runs, secrets, terminal);
    let options = RunOptions {
        each_run: RunRequest {
            interrupt: signals::interrupt(),
            keep: args.keep,
            ..RunRequest::default()
        },
        repeat_options: Some(&|_| repeated_arguments(context, &watched)),
        watched: Some(&watched),
        cluster_count: args.jobs.into(),
        ..RunOptions::new(&context.host(), &clusters, &reporter)
    };
    let outcome = runs::run_all(&options, runs).await;
    terminal::finish(reporter, outcome, context)
}

/// Returns what is known of each job before any run, and prints why files are rejected.
fn check_files(
    watched: &mut JobsUnderTest,
    version: &Version,
    secrets: &RunSecrets,
    context: &Context,
) -> JobOutcomes {
    watched.set_aside_rejected(version);
    let mut jobs = watched.outcomes(context.criteria());
    watched.add_skipped_jobs(version, secrets, &mut jobs);
    for error in watched.add_rejected_files(version, secrets, &mut jobs) {
        output::message_lines(&escape::lines(&error));
    }
    jobs
}

/// Lets the Nomad of the cluster read the jobs. Returns its version, or else the newest one.
async fn let_nomad_read(
    jobs: &[&UserJob],
    args: &JobTestArgs,
    request: &ClusterRequest,
    context: &Context,
) -> Result<Version, Failure> {
    let Some(name) = &args.on else {
        read_for_new_cluster(jobs, request, &context.host()).await?;
        return Ok(request.engine.version.clone().unwrap_or(NEWEST));
    };
    let cluster = context.open(name).await?;
    read_for_cluster(
        jobs,
        &cluster,
        &EngineRequest::default(),
        &context.environment,
    )
    .await?;
    Ok(cluster.record().version.clone())
}

async fn new_clusters(
    mut request: ClusterRequest,
    watched: &mut JobsUnderTest,
    mut supporting_jobs: SupportingJobs,
    context: &Context,
) -> Result<ClusterSource, Failure> {
    watched.check_for(&request)?;
    watched.files.add_companions(&mut request);
    supporting_jobs.check_for(&mut request)?;

    let engine = context.host().connect(&request).await?;
    let mut new = Box::new(NewClusters::like(request));
    new.supporting_jobs = (!supporting_jobs.is_empty()).then_some(supporting_jobs);
    Ok(ClusterSource::New { engine, new })
}

fn cluster_request(args: &JobTestArgs, watched: &JobsUnderTest) -> Result<ClusterRequest, Failure> {
    let runtime = engines::runtime(args.target.target)?;
    let mut request = args.cluster.checked_request(runtime)?;
    // No server gets a fault in the runs for a change.
    if watched.has_since() && request.fixed_count(Role::Server).is_none() {
        request.fix_count(Role::Server, 1);
    }
    Ok(request)
}

fn repeated_arguments(context: &Context, watched: &JobsUnderTest) -> String {
    let mut line = String::new();
    for path in context.invocation.values("job_files") {
        line += &format!(" {}", escape::shell(&path.to_string_lossy()));
    }
    line + &repeat::options(&context.invocation.with_jobs(Some(watched)))
}
