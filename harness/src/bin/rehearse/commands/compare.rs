//! `rehearse compare`.

use std::path::PathBuf;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_compare::{Comparison, ComparisonSide, Gate, SideError, Tolerances};
use rehearse_hcl::duration;
use rehearse_nomad::causes::with_causes;
use rehearse_scenario::files;

use crate::context::Context;
use crate::print::output::{self, OutputFormat};

const HINT: &str = "rehearse compare target/rehearsals/A target/rehearsals/B";

/// Compare runs: verdicts, order of events, measurements, and the agents' configuration.
///
/// Use it for two versions of Nomad, two architectures, or Docker and AWS. All are compared with
/// the first. Of each scenario, the runs of the last command count. A difference that may be chance
/// is shown, but is not drift. Exit code: 40 if there is drift or a scenario has failed, 31 if a
/// result is missing on a side.
#[derive(clap::Args)]
pub struct CompareArgs {
    /// Directories of runs or of inventories, or files `result.json` or `results.json`.
    #[arg(value_name = "DIR|FILE", required = true, num_args = 1..)]
    sides: Vec<PathBuf>,
    /// Which differences count. Each scenario must have passed on all sides in any case.
    #[arg(long, value_name = "WHAT", value_enum, default_value_t = GateArg::All)]
    gate: GateArg,
    /// How much a measurement may differ: `leaderless_ms=1.5` (times), `requests_lost=exact` or
    /// `*_p99=free`. `KEY=free` accepts a difference in a setting or a size, e.g. `clients=free`.
    /// May be repeated; the last match counts.
    #[arg(long, value_name = "NAME=TIMES")]
    tolerance: Vec<String>,
    /// Ignore differences between times up to this, e.g. `1s`.
    #[arg(long, value_name = "TIME", value_parser = duration::parse_unsigned)]
    slack: Option<std::time::Duration>,
    /// Also list what is accepted or was not compared. This adds the times that follow from the agents'
    /// timers, and the block for `rehearse.hcl` that would accept the differences.
    #[arg(long, short)]
    verbose: bool,
    /// Also write the comparison as an HTML page.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

#[derive(Clone, Copy, clap::ValueEnum)]
enum GateArg {
    /// Only the verdicts. Other drift is shown, but does not change the exit code.
    Verdicts,
    /// Also the order of events, the measurements and the configuration.
    All,
}

/// Runs the command.
pub fn run(args: &CompareArgs, context: &Context) -> Result<ExitCode, Failure> {
    if args.sides.len() < 2 {
        return Err(Failure::input("`compare` needs at least two results").hint(HINT));
    }
    let mut problems = Vec::new();
    let mut tolerances = Tolerances::default();
    if let Some(slack) = args.slack {
        tolerances.set_slack(slack.as_secs_f64() * 1_000.0);
    }
    for text in &args.tolerance {
        problems.extend(tolerances.add(text).err().map(|error| error.to_string()));
    }
    let mut sides = Vec::new();
    for path in &args.sides {
        match ComparisonSide::read(path) {
            Ok(side) => sides.push(side),
            // Without the cause, which would repeat the line and column.
            Err(error @ SideError::Json { .. }) => problems.push(error.to_string()),
            Err(error) => problems.push(with_causes(&error)),
        }
    }
    if !problems.is_empty() {
        return Err(Failure::input(problems.join("\nerror: ")).hint(HINT));
    }
    let gate = match args.gate {
        GateArg::Verdicts => Gate::Verdicts,
        GateArg::All => Gate::All,
    };
    let outcome = Comparison::of(&sides, &tolerances, gate);
    match context.format {
        OutputFormat::Json => output::json(&outcome),
        OutputFormat::Text if args.verbose => output::text(&outcome.to_detailed_text()),
        OutputFormat::Text => output::text(&outcome.to_text()),
    }
    if let Some(path) = &args.html {
        files::write_whole(path, &outcome.to_html()).map_err(Failure::environment)?;
    }
    output::add_to_build_summary(&outcome.to_markdown());
    Ok(outcome.exit().into())
}
