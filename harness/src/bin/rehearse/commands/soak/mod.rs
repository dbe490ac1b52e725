//! `rehearse soak`.

mod same_cluster;
mod shrink;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use nomad_harness::failure::Failure;
use nomad_harness::fleet::FleetRuns;
use nomad_harness::runs::{self, ReportLock, Reporter, RunOptions, ScenarioRun, repeat_command};
use rehearse_cluster::engine::EngineKind;
use rehearse_hcl::duration;
use rehearse_nomad::escape;
use rehearse_plan::lists::quoted;
use rehearse_scenario::files;
use rehearse_scenario::runner::RunRequest;
use rehearse_scenario::scenario::{ENDING, ScenarioSource};
use rehearse_scenario::soak::{self, SoakPlan};

use crate::context::Context;
use crate::fleet::{self, FleetArgs};
use crate::options::RUNS_MAX;
use crate::options::cluster::ClusterArgs;
use crate::options::engines::TargetArgs;
use crate::print::output;
use crate::print::terminal::{StepArgs, TerminalPrinter};
use crate::signals;

/// The longest time of all seeds together.
const TOTAL_MAX: Duration = Duration::from_hours(1000);

/// Inject random faults into a busy cluster, and check that Nomad keeps its guarantees.
///
/// No acknowledged write is lost; no term has two leaders; there is a leader as long as a majority
/// of the servers runs; after each fault, the cluster recovers. The seed determines the faults. They
/// are saved beside the report as a scenario that `rehearse run` can repeat.
#[derive(clap::Args)]
pub struct SoakArgs {
    /// How long to inject faults, e.g. `30m`. The last fault is still healed and checked.
    #[arg(long = "for", value_name = "TIME", value_parser = duration::parse_unsigned, required_unless_present = "shrink")]
    lasting: Option<Duration>,
    /// Seed for the faults and all random choices [default: random, printed].
    #[arg(long)]
    seed: Option<u64>,
    /// Repeat the soak this many times, each time with the next seed.
    #[arg(long, value_name = "TIMES", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=RUNS_MAX))]
    seeds: u64,
    /// Leave out this fault. May be repeated.
    #[arg(long, value_name = "FAULT")]
    without: Vec<String>,
    /// Let some faults last until Nomad has lost a client and replaced its allocations. Otherwise they
    /// last at most 12 s, which is less than Nomad usually needs to notice them.
    #[arg(long, value_parser = clap::builder::FalseyValueParser::new())]
    long_faults: bool,
    /// Test the scheduler: submit random jobs, change them before, during and after faults, and check
    /// that the cluster settles. Needs real Nomad.
    #[arg(long, value_parser = clap::builder::FalseyValueParser::new())]
    scheduler: bool,
    /// Only print the scenario with the faults.
    #[arg(long)]
    print: bool,
    /// Shorten a failed soak: remove steps as long as it still fails, and save the rest as a scenario.
    /// Takes the directory of the run, whose Nomad and settings it uses, or the file of a scenario.
    #[arg(long, value_name = "RESULT")]
    shrink: Option<PathBuf>,
    /// Run on this cluster, and keep it [default: a new cluster, removed afterwards].
    #[arg(long = "cluster", value_name = "NAME")]
    on: Option<String>,
    /// Keep the cluster if the soak does not pass.
    #[arg(long)]
    keep: bool,
    /// Directory for the report.
    #[arg(long, value_name = "DIR", default_value = nomad_harness::runs::DEFAULT_REPORT_FOLDER)]
    report: PathBuf,
    #[command(flatten)]
    steps: StepArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(flatten)]
    fleet: FleetArgs,
    /// With `--fleet`: really submit the job.
    #[arg(long, help_heading = fleet::HEADING)]
    yes: bool,
}

/// Runs the command.
pub async fn run(args: SoakArgs, context: &Context) -> Result<ExitCode, Failure> {
    if let Some(result) = &args.shrink {
        return shrink::run(result, args.on, &args.report, context).await;
    }
    let first = args.seed.unwrap_or_else(runs::random_seed);
    let seeds = (0..args.seeds).map(|repetition| first.wrapping_add(repetition));
    if args.print {
        for seed in seeds {
            output::text(schedule(&args, seed)?.text.trim_end());
        }
        return Ok(ExitCode::SUCCESS);
    }
    if args.scheduler
        && args.on.is_none()
        && context.invocation.get("engine") == Some(EngineKind::Simulator)
    {
        return Err(needs_real_nomad());
    }
    let scripts = seeds.map(|seed| Ok((seed, schedule(&args, seed)?)));
    let scripts: Vec<(u64, ScenarioSource)> = scripts.collect::<Result<_, Failure>>()?;
    let runs = runs(&scripts, &args.report)?;
    if args.fleet.fleet {
        let saved = args
            .yes
            .then(|| save_schedules(&scripts, &runs, &args.report));
        let _lock = saved.transpose()?;
        return spread(&args, runs, first, context).await;
    }
    let runs = args.fleet.part_of(runs);
    let _lock = save_schedules(&scripts, &runs, &args.report)?;
    let terminal = TerminalPrinter::new(context.format, args.steps);
    let reporter = Reporter::open(&args.report, &runs, context.secrets(), terminal);
    for run in &runs {
        let again = repeat_command(&run.argument, run.seed, &context.repeat_options);
        reporter.message(&format!(
            "schedule: {} (to repeat it: {again})",
            run.argument
        ));
    }
    let fleet = args.fleet.clone();
    let outcome = run_here(args, runs, &reporter, context).await;
    shrink::offer(&reporter, context);
    fleet.finish(reporter, outcome, context)
}

/// Returns a run for each generated scenario. Their files are written beside the reports.
fn runs(scripts: &[(u64, ScenarioSource)], reports: &Path) -> Result<Vec<ScenarioRun>, Failure> {
    let mut runs = Vec::new();
    for (seed, script) in scripts {
        let scenario = script.read(&BTreeMap::new()).map_err(Failure::input)?;
        let file = reports.join(&script.file).display().to_string();
        runs.push(ScenarioRun::alone(scenario, file, *seed));
    }
    Ok(runs)
}

/// Writes the schedules of these runs to the report folder, where `--shrink` and `rehearse run` read them.
fn save_schedules(
    scripts: &[(u64, ScenarioSource)],
    runs: &[ScenarioRun],
    reports: &Path,
) -> Result<ReportLock, Failure> {
    let lock = runs::prepare_folder(reports)?;
    for (seed, script) in scripts {
        if runs.iter().any(|run| run.seed == *seed) {
            let file = reports.join(&script.file);
            files::write_whole(&file, &script.text).map_err(Failure::environment)?;
        }
    }
    Ok(lock)
}

/// Distributes the soaks over the user's own Nomad cluster.
async fn spread(
    args: &SoakArgs,
    runs: Vec<ScenarioRun>,
    first: u64,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let spread = FleetRuns {
        command: fleet::command(
            "soak",
            context,
            [("--seed", first), ("--seeds", args.seeds)],
        ),
        runs,
        reports: &args.report,
        repeat_command: &|run| fleet::soak_command(run.seed, &context.invocation),
    };
    args.fleet
        .run(&spread, args.yes, shrink::offer, context)
        .await
}

/// Runs the soaks on a cluster on this machine.
async fn run_here(
    args: SoakArgs,
    runs: Vec<ScenarioRun>,
    reporter: &Reporter,
    context: &Context,
) -> Result<Vec<String>, Failure> {
    let clusters = context
        .cluster_source(args.on, &args.cluster, args.target.target, false)
        .await?;
    let options = RunOptions {
        each_run: RunRequest {
            keep: args.keep,
            interrupt: signals::interrupt(),
            until: args.lasting,
            ..RunRequest::default()
        },
        repeat_options: Some(&|_| context.repeat_options.clone()),
        ..RunOptions::new(&context.host(), &clusters, reporter)
    };
    let left = runs::run_all(&options, runs).await?;
    if args.scheduler
        && reporter
            .first()
            .is_some_and(|report| report.engine.simulated)
    {
        return Err(needs_real_nomad());
    }
    Ok(left)
}

fn needs_real_nomad() -> Failure {
    Failure::input(
        "`--scheduler` looks for bugs in Nomad itself, so it cannot use simulated agents",
    )
    .hint("rehearse soak --scheduler --for 10m --engine release --nomad-version VERSION")
}

/// Generates the scenario with the faults for a seed.
fn schedule(args: &SoakArgs, seed: u64) -> Result<ScenarioSource, Failure> {
    let (mut known, mut longest) = (soak::faults(), soak::LASTING_MAX);
    if args.scheduler {
        known.extend(soak::scheduler::faults());
        longest = soak::scheduler::LASTING_MAX;
    }
    let mut unknown = Vec::new();
    for name in &args.without {
        if !known.contains(name.as_str()) {
            let hint = rehearse_nomad::spelling::suggest(name, known.iter().copied());
            unknown.push(format!("unknown fault `{name}`{hint}"));
        }
    }
    if !unknown.is_empty() {
        return Err(Failure::input(escape::joined(&unknown)));
    }
    let plan = SoakPlan {
        seed,
        lasting: args.lasting.unwrap_or_default(),
        without: args.without.iter().cloned().collect::<BTreeSet<_>>(),
    };
    if plan.lasting > longest {
        let hours = longest.as_secs() / 3600;
        return Err(Failure::input(format!(
            "`--for` can be at most {hours}h, because the whole schedule is written before the soak starts"
        )));
    }
    if plan.lasting.mul_f64(args.seeds as f64) > TOTAL_MAX {
        let hours = TOTAL_MAX.as_secs() / 3600;
        return Err(Failure::input(format!(
            "`--for` times `--seeds` can be at most {hours}h, because all schedules are written before the first soak starts"
        )));
    }
    let text = if args.long_faults && !args.scheduler {
        soak::script_with_long_faults(&plan).ok_or_else(|| {
            Failure::input(format!(
                "`--long-faults` needs one of the faults {}: remove one of the `--without` options",
                quoted(soak::long_faults())
            ))
        })?
    } else {
        let script = if args.scheduler {
            soak::scheduler::script
        } else {
            soak::script
        };
        script(&plan).ok_or_else(|| {
            Failure::input("all faults are excluded: remove one of the `--without` options")
        })?
    };
    let name = soak::name(seed);
    Ok(ScenarioSource {
        file: format!("{name}{ENDING}"),
        name,
        text,
        folder: None,
    })
}
