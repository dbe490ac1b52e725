//! `rehearse run`.

mod kind;
mod live;
mod local;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::FromArgMatches as _;
use nomad_harness::deploy::{read_for_cluster, read_for_new_cluster};
use nomad_harness::failure::Failure;
use nomad_harness::fleet::FleetRuns;
use nomad_harness::from::values;
use nomad_harness::job_test::{JobsUnderTest, plan_app};
use nomad_harness::runs::{self, ScenarioRun, SelectedScenarios, repeat_command};
use rehearse_cluster::engine::EngineRequest;
use rehearse_compare::LastResults;
use rehearse_job_test::{replace_sample_service, takes_jobs};
use rehearse_scenario::runner::RunRequest;
use rehearse_scenario::scenario::{APP_SCENARIOS, JOB_START, JOB_TEMPLATE, Scenario, built_in};

use self::kind::RunKind;
use crate::app;
use crate::command_line::repeat;
use crate::context::Context;
use crate::fleet::{self, FleetArgs};
use crate::live::{AttachArgs, Where};
use crate::options::RUNS_MAX;
use crate::options::cluster::ClusterArgs;
use crate::options::from::BootArgs;
use crate::options::jobs::WatchArgs;
use crate::options::scenarios::ScenarioArgs;
use crate::options::upgrade::UpgradeArgs;
use crate::print::terminal::StepArgs;
use crate::print::{lists, output};

/// Run scenarios, on new clusters or on yours.
///
/// Every run writes a directory with the page `report.html`, `result.json` and `timeline.json`, and
/// the agents' logs if it did not pass. `index.html`, `results.json`, `junit.xml` and `summary.md`
/// cover all runs. Exit code: 30 if something went wrong, else 31 if something that you named did not
/// run, ran as a stand-in, or could not be judged. Without names, what cannot run is left out.
#[derive(clap::Args)]
pub struct RunArgs {
    #[command(flatten)]
    which: ScenarioArgs,
    /// Only list the scenarios.
    #[arg(long)]
    list: bool,
    /// Where the cluster runs. With `aws` and `nomad`, it is a dry run without `--yes` [default:
    /// docker].
    #[arg(long, value_enum)]
    target: Option<Where>,
    #[command(flatten)]
    attach: AttachArgs,
    /// On a live cluster, allow the run to replace this existing job. It is registered again afterwards. May be
    /// repeated.
    #[arg(long, value_name = "ID")]
    replace_job: Vec<String>,
    /// Let the fault `stop` stop whole machines although other jobs run on the cluster. Otherwise it stops only the
    /// service `nomad` there.
    #[arg(long)]
    stop_machines: bool,
    /// Run on this cluster, and keep it [default: new clusters, removed afterwards]. If a job of
    /// yours has the same ID as a scenario's job, it is replaced during the run and registered
    /// again after it.
    #[arg(long = "cluster", value_name = "NAME")]
    on: Option<String>,
    /// Use up to N clusters at the same time [default: as many as memory and load allow].
    #[arg(long, value_name = "N", value_parser = cluster_count)]
    jobs: Option<u16>,
    /// Seed for random choices; the same seed repeats them [default: random, printed].
    #[arg(long)]
    seed: Option<u64>,
    /// Run each scenario this many times, each time with the next seed.
    #[arg(long, value_name = "TIMES", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    repeat: u64,
    /// Allow scenarios to restart the Docker daemon with this command, e.g. `sudo systemctl restart
    /// docker`. This ends ALL containers on it. Without it, such scenarios are skipped.
    #[arg(long, value_name = "COMMAND")]
    restart_engine_with: Option<String>,
    /// Allow the `check` steps of scenario files, and `render` in `rehearse.hcl`, to run commands on this machine.
    #[arg(long)]
    allow_commands: bool,
    /// If a run does not pass, stop there and keep the cluster and its jobs.
    #[arg(long)]
    keep: bool,
    /// Exit with 31 if there is an assumption about production that no `--fact` confirms.
    #[arg(long, value_parser = clap::builder::FalseyValueParser::new())]
    pub strict: bool,
    /// Exit with 31 if a service with an HTTP check got only its health checks, and no `--request` or `--check`.
    #[arg(long, value_parser = clap::builder::FalseyValueParser::new())]
    require_requests: bool,
    /// Directory for the reports.
    #[arg(long, value_name = "DIR", default_value = nomad_harness::runs::DEFAULT_REPORT_FOLDER)]
    report: PathBuf,
    #[command(flatten)]
    steps: StepArgs,
    #[command(flatten)]
    watched: WatchArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Run on the agents of this Terraform configuration. It is booted as by `up --from`, and removed
    /// afterwards. `cluster-upgrade` only checks the agents' files.
    #[arg(long, value_name = "DIR")]
    from: Option<PathBuf>,
    #[command(flatten)]
    boot: BootArgs,
    #[command(flatten)]
    upgrade: UpgradeArgs,
    #[command(flatten)]
    fleet: FleetArgs,
}

impl RunArgs {
    /// Returns what all runs are given, on any kind of cluster.
    fn each_run(&self) -> RunRequest {
        RunRequest {
            keep: self.keep,
            ..RunRequest::default()
        }
    }
}

pub fn cluster_count(text: &str) -> Result<u16, &'static str> {
    let count = text.parse().ok().filter(|count| *count > 0);
    count.ok_or("expected a number of clusters, from 1; `run` takes job files with `--job`")
}

/// Runs the command.
pub async fn run(mut args: RunArgs, context: &Context) -> Result<ExitCode, Failure> {
    if args.list {
        lists::print_scenarios(&args.which.read()?, context.format);
        return Ok(ExitCode::SUCCESS);
    }
    let is_dry_run = RunKind::of(&args).is_dry_run();
    let _lock = (!is_dry_run)
        .then(|| runs::prepare_folder(&args.report))
        .transpose()?;
    let scripts = args.which.scripts()?;
    if !is_dry_run {
        forget_results(&args, &scripts)?;
    }

    let mut scenarios = read_scenarios(&mut args, &scripts, context)?;
    let kind = RunKind::of(&args);
    check_commands(&args, &scenarios)?;
    let mut jobs_under_test = read_jobs(&args, &kind, &mut scenarios, context).await?;
    let selected = scenarios.iter().map(|(_, scenario)| scenario);
    context.invocation.with_scenarios(selected).check()?;

    let first_seed = args.seed.unwrap_or_else(runs::random_seed);
    let mut runs = repeated(&scenarios, &args, first_seed)?;
    if let Some(jobs) = &mut jobs_under_test {
        if jobs.mode.is_app() {
            app::show_changes(jobs);
            if jobs.affected().is_some_and(|affected| affected.is_empty()) {
                return app::finish_without_run(jobs, &args.report, context);
            }
        }
        check_jobs(jobs, &args, &kind, context).await?;
        if jobs.mode.is_app() {
            runs = plan_app(runs, jobs, matches!(kind, RunKind::Live(_)));
        }
    }

    let runs = args.fleet.part_of(runs);
    let jobs = jobs_under_test.as_ref();
    match &kind {
        RunKind::Fleet { is_confirmed } => {
            spread(&args, *is_confirmed, runs, first_seed, context).await
        }
        RunKind::Live(options) => live::run(&args, options, runs, jobs, context).await,
        RunKind::New(_) | RunKind::Existing(_) => {
            if args.which.is_all() {
                announce_all(scenarios.len(), jobs.is_some());
            }
            local::run(&args, &kind, runs, jobs, context).await
        }
    }
}

/// Lets Nomad read the jobs, because that decides their runs. Refuses them if no new cluster would take them.
async fn check_jobs(
    jobs: &mut JobsUnderTest,
    args: &RunArgs,
    kind: &RunKind<'_>,
    context: &Context,
) -> Result<(), Failure> {
    let environment = &context.environment;
    match kind {
        RunKind::New(new) => {
            let request = new.request()?;
            // Only its configuration says which Nomad such a cluster gets.
            if args.from.is_none() || request.engine.names_nomad() {
                read_for_new_cluster(&jobs.all_versions(), &request, &context.host()).await?;
            }
            jobs.check_for(&request)
        }
        RunKind::Existing(name) => {
            let cluster = context.open(name).await?;
            let engine = EngineRequest::default();
            read_for_cluster(&jobs.all_versions(), &cluster, &engine, environment).await
        }
        RunKind::Live(_) => {
            if let Some(note) = jobs.read_for_live_cluster(environment).await? {
                output::message(note);
            }
            Ok(())
        }
        // A preset `job` is refused, too: without the jobs, a pass would be taken for theirs.
        RunKind::Fleet { .. } => Err(Failure::input(
            "`--job` cannot be used with `--fleet`: its workers do not have your files",
        )),
    }
}

/// From here on, no error may leave an earlier pass of these scenarios as their last result.
fn forget_results(args: &RunArgs, scripts: &SelectedScenarios) -> Result<(), Failure> {
    let is_app = args.which.selection(true).mode().is_app();
    let names = scripts.all.iter().map(|(script, _)| script.name.as_str());
    // The other scenarios of `app` depend on the jobs.
    let names = names.filter(|name| !is_app || *name == JOB_START || !APP_SCENARIOS.contains(name));
    LastResults::begin_runs(&args.report, names).map_err(Failure::environment)
}

fn announce_all(scenarios: usize, has_jobs: bool) {
    if has_jobs {
        output::message(
            "running all scenarios, of which some ignore your jobs; to test the jobs: rehearse job test DIR",
        );
    } else {
        output::message(&format!(
            "running all {scenarios} scenarios; on simulated agents, this is several times faster with `--time-scale 10`; to run \
             only one: rehearse run leader-failover"
        ));
    }
}

async fn read_jobs(
    args: &RunArgs,
    kind: &RunKind<'_>,
    scenarios: &mut Vec<(String, Scenario)>,
    context: &Context,
) -> Result<Option<JobsUnderTest>, Failure> {
    let mode = args.which.selection(true).mode();
    let exists = kind.has_cluster();
    let has = |name| {
        scenarios
            .iter()
            .any(|(argument, scenario)| argument == name && scenario.name == name)
    };
    let Some(mut jobs_under_test) = args.watched.read(exists, mode, context)? else {
        if mode.is_app() {
            return Err(Failure::input("`app` tests your jobs, and none was given")
                .hint("rehearse run app --job jobs/"));
        }
        return Ok(None);
    };
    if let RunKind::New(new) = kind
        && mode.is_app()
        && args.watched.has_since()
    {
        let request = new.request()?;
        args.watched
            .compare(&mut jobs_under_test, None, &request, context)
            .await?;
    }
    // This writes variables, which must not stay on a cluster of the user.
    jobs_under_test.changes_templates = !exists && has(JOB_TEMPLATE);
    add_client_upgrade(scenarios);
    if context.invocation.is_typed("job")
        && !scenarios.iter().any(|(_, scenario)| {
            takes_jobs(scenario) || scenario.checks_capacity() || runs::checks_agent_files(scenario)
        })
    {
        let mut problem = "`--job` has no effect here: none of these scenarios has a sample service that your jobs could replace".to_owned();
        if let [(_, only)] = &scenarios[..]
            && let Err(why) = replace_sample_service(only, &[])
        {
            problem = format!("`--job` has no effect here: {why}");
        }
        return Err(Failure::input(problem).hint("rehearse job test DIR"));
    }
    Ok(Some(jobs_under_test))
}

/// Reads the scenarios. Each `--var` goes to the scenarios and to the configuration that declare it.
fn read_scenarios(
    args: &mut RunArgs,
    scripts: &SelectedScenarios,
    context: &Context,
) -> Result<Vec<(String, Scenario)>, Failure> {
    let mut declared = Vec::new();
    if let Some(dir) = context.invocation.chosen_configuration() {
        declared = values::declared_variables(dir)?;
        // `which` has taken the values of `--var` out of the matches from which `args` was made.
        args.boot =
            BootArgs::from_arg_matches(&context.invocation.matches).map_err(Failure::input)?;
        args.boot.values.keep_variables(&declared);
    } else {
        args.boot = BootArgs::default();
    }
    let selection = args.which.selection(args.watched.has_jobs());
    selection.scenarios(scripts, &declared)
}

/// With the user's jobs, `cluster-upgrade` goes on with the clients. That takes a cluster without the snapshot.
fn add_client_upgrade(scenarios: &mut Vec<(String, Scenario)>) {
    let has = |name| scenarios.iter().any(|(_, scenario)| scenario.name == name);
    if has("cluster-upgrade") && !has("client-upgrade") {
        let found = built_in()
            .into_iter()
            .find(|scenario| scenario.name == "client-upgrade");
        scenarios.extend(found.map(|scenario| (scenario.name.clone(), scenario)));
    }
}

/// Returns the runs of each scenario, each time with the next seed.
fn repeated(
    scenarios: &[(String, Scenario)],
    args: &RunArgs,
    first_seed: u64,
) -> Result<Vec<ScenarioRun>, Failure> {
    let count = args.repeat.saturating_mul(scenarios.len() as u64);
    if count > RUNS_MAX {
        return Err(Failure::input(format!(
            "these are {count} runs, but a command can have at most {RUNS_MAX}: use a lower `--repeat`"
        )));
    }

    let mut runs = Vec::new();
    for repetition in 0..args.repeat {
        let seed = first_seed.wrapping_add(repetition);
        for (argument, scenario) in scenarios {
            runs.push(ScenarioRun {
                is_default: args.which.is_all(),
                ..ScenarioRun::alone(scenario.clone(), argument.clone(), seed)
            });
        }
    }
    Ok(runs)
}

/// Refuses scenarios that would run a command on this machine, unless the user allows that.
fn check_commands(args: &RunArgs, scenarios: &[(String, Scenario)]) -> Result<(), Failure> {
    let mut all = scenarios.iter();
    match all.find_map(|(file, scenario)| Some((file, scenario.first_command()?))) {
        Some((file, command)) if !args.allow_commands => {
            let problem = format!("`{file}` would run a command on this machine: {command}");
            Err(Failure::input_line(&problem).hint("--allow-commands    # if you trust the file"))
        }
        _ => Ok(()),
    }
}

/// Distributes the runs over the user's own Nomad cluster.
async fn spread(
    args: &RunArgs,
    is_confirmed: bool,
    runs: Vec<ScenarioRun>,
    first_seed: u64,
    context: &Context,
) -> Result<ExitCode, Failure> {
    if let Some(file) = runs
        .iter()
        .find(|run| run.seed == first_seed && !run.is_built_in())
    {
        let problem = format!(
            "`--fleet` runs only built-in scenarios, and `{}` is a file",
            file.argument
        );
        return Err(Failure::input_line(&problem).hint("rehearse scenario list"));
    }
    let mut command = fleet::command(
        "run",
        context,
        [("--seed", first_seed), ("--repeat", args.repeat)],
    );
    let scenarios = runs.len() / usize::try_from(args.repeat).unwrap_or(1).max(1);
    let named = runs.iter().take(scenarios).filter(|run| !run.is_default);
    command.extend(named.map(|run| run.argument.clone()));
    let spread = FleetRuns {
        command,
        runs,
        reports: &args.report,
        repeat_command: &|run| {
            let invocation = context.invocation.with_scenarios([&run.scenario]);
            repeat_command(&run.argument, run.seed, &repeat::options(&invocation))
        },
    };
    args.fleet
        .run(&spread, is_confirmed, |_, _| {}, context)
        .await
}
