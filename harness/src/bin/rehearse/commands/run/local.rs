//! `rehearse run` on clusters on this machine.

use std::path::Path;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use nomad_harness::job_test::{JobsUnderTest, add_job_secrets};
use nomad_harness::runs::{self, ClusterSource, Reporter, RunOptions, ScenarioRun};
use rehearse_cluster::process::RuntimeChoice;
use rehearse_nomad::exit::Exit;
use rehearse_scenario::runner::{RunRequest, UserAgentConfig};

use super::RunArgs;
use super::kind::{NewOptions, RunKind};
use crate::command_line::demonstration::is_demonstration;
use crate::command_line::repeat;
use crate::context::Context;
use crate::live::Where;
use crate::options::upgrade::check_region;
use crate::print::output;
use crate::print::terminal::TerminalPrinter;
use crate::signals;

pub(super) async fn run(
    args: &RunArgs,
    kind: &RunKind<'_>,
    runs: Vec<ScenarioRun>,
    jobs_under_test: Option<&JobsUnderTest>,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let mode = jobs_under_test
        .map(|jobs_under_test| jobs_under_test.mode)
        .unwrap_or_default();
    if mode.is_app() {
        output::progress(&format!("runs planned: at most {}", runs.len()));
    }
    let jobs = match kind {
        RunKind::New(new) => new.most,
        _ => Some(1),
    };
    let terminal = TerminalPrinter {
        mixed: runs.len() > 1 && jobs != Some(1),
        mode,
        ..TerminalPrinter::new(context.format, args.steps)
    };
    let job_inputs = args.watched.inputs_for_submitted()?;
    let secrets = add_job_secrets(context.secrets(), jobs_under_test);
    let reporter = match jobs_under_test.filter(|jobs| jobs.has_since()) {
        Some(jobs) => Reporter::for_jobs(
            jobs.outcomes(context.criteria()),
            &args.report,
            &runs,
            secrets,
            terminal,
        ),
        None => {
            Reporter::open(&args.report, &runs, secrets, terminal).judging_by(context.criteria())
        }
    };
    let interrupt = signals::interrupt();
    let (mut clusters, agent_files) = match prepare(args, kind, &runs, context).await {
        Ok(prepared) => prepared,
        Err(failure) if failure.code() == Exit::Interrupted => {
            let not_run = runs.into_iter().map(|run| run.scenario.name).collect();
            return args.fleet.finish(reporter, Ok(not_run), context);
        }
        Err(failure) => return args.fleet.finish(reporter, Err(failure), context),
    };
    if let ClusterSource::New { new, .. } = &mut clusters {
        if let Some(jobs_under_test) = jobs_under_test {
            jobs_under_test.files.add_companions(&mut new.request);
        }
        new.snapshot_settings.extend(
            agent_files
                .iter()
                .flat_map(UserAgentConfig::settings_for_jobs),
        );
    }
    let options = RunOptions {
        each_run: RunRequest {
            interrupt,
            agent_files,
            ..args.each_run()
        },
        repeat_options: Some(&repeat::for_scenarios(
            &context.invocation.with_jobs(jobs_under_test),
            &runs,
            mode.is_app(),
        )),
        cluster_count: jobs.into(),
        restart_engine_with: args.restart_engine_with.as_deref(),
        watched: jobs_under_test,
        job_inputs,
        allow_commands: args.allow_commands,
        ..RunOptions::new(&context.host(), &clusters, &reporter)
    };
    let outcome = runs::run_all(&options, runs).await;
    args.fleet.finish(reporter, outcome, context)
}

/// Returns the clusters for the runs, and the agents' files that they check.
async fn prepare(
    args: &RunArgs,
    kind: &RunKind<'_>,
    runs: &[ScenarioRun],
    context: &Context,
) -> Result<(ClusterSource, Vec<UserAgentConfig>), Failure> {
    let checks_files = runs
        .iter()
        .any(|run| runs::checks_agent_files(&run.scenario));
    let mut agent_files = Vec::new();
    if checks_files {
        agent_files = args.upgrade.agent_files()?;
    }

    let (clusters, booted) = match kind {
        RunKind::New(options) => new_clusters(args, options, runs, context).await?,
        _ => (
            context
                .cluster_source(args.on.clone(), &args.cluster, None, false)
                .await?,
            None,
        ),
    };
    if let Some(dir) = args.from.as_ref().filter(|_| checks_files) {
        agent_files.extend(files_of_configuration(args, dir, booted, context).await?);
    }
    Ok((clusters, agent_files))
}

/// Also returns the agents' files of `--from`, if a scenario runs on that configuration.
async fn new_clusters(
    args: &RunArgs,
    options: &NewOptions<'_>,
    runs: &[ScenarioRun],
    context: &Context,
) -> Result<(ClusterSource, Option<Vec<UserAgentConfig>>), Failure> {
    let snapshot = options.snapshot.map(runs::read_snapshot).transpose()?;
    let boots = runs
        .iter()
        .any(|run| context.invocation.boots_for(&run.scenario));
    let target = options.target.or(boots.then_some(Where::Docker));
    let is_demonstration = is_demonstration(context, runs);
    let mut clusters = context
        .cluster_source(None, options.cluster, target, is_demonstration)
        .await?;

    let mut booted = None;
    if let ClusterSource::New { new, .. } = &mut clusters {
        args.watched.add_client_data(&mut new.request, context)?;
        if boots && let Some(dir) = &args.from {
            let terraform = args.boot.terraform(dir, &options.cluster.network)?;
            booted = Some(new.boot(&terraform, &context.host()).await?);
        }
        if let Some(snapshot) = &snapshot {
            check_region(&new.request, snapshot, context)?;
        }
        new.snapshot = snapshot;
    }
    Ok((clusters, booted))
}

/// Runs the user data of a configuration for its agents' files, unless it was `booted` already.
async fn files_of_configuration(
    args: &RunArgs,
    dir: &Path,
    booted: Option<Vec<UserAgentConfig>>,
    context: &Context,
) -> Result<Vec<UserAgentConfig>, Failure> {
    let files = match booted {
        Some(files) => files,
        None => {
            let terraform = args.boot.terraform(dir, &args.cluster.network)?;
            let request = args.cluster.request(RuntimeChoice::Docker)?;
            terraform.agent_files(request, &context.host()).await?
        }
    };
    if files.is_empty() {
        let problem = format!(
            "the user data of `{}` writes no files for an agent here",
            dir.display()
        );
        return Err(Failure::input(problem).hint("--agent-config PATH"));
    }
    Ok(files)
}
