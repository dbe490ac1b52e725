//! The options of `--fleet`, which distributes many runs over the user's own Nomad cluster.

use std::process::ExitCode;

use nomad_harness::failure::Failure;
use nomad_harness::fleet::{Fleet, FleetOptions, FleetRuns, WorkerShare};
use nomad_harness::runs::{Reporter, ScenarioRun};
use rehearse_nomad::secrets::MASK;

use crate::cleanup;
use crate::command_line::effect::CommandInvocation;
use crate::command_line::{repeat, secrets};
use crate::context::{self, Context};
use crate::print::output::{self, OutputFormat};
use crate::print::terminal::{self, StepArgs, TerminalPrinter};
use crate::signals;

/// The heading of these options in the help.
pub const HEADING: &str = "Fleet";

/// Options that distribute runs over a Nomad cluster.
#[derive(Clone, clap::Args)]
#[command(next_help_heading = HEADING)]
pub struct FleetArgs {
    /// Distribute the runs over your own Nomad cluster, named by `NOMAD_ADDR` and the other variables
    /// of Nomad. Prints the batch job; on a marked cluster, `--yes` submits it and collects the reports.
    #[arg(long)]
    pub fleet: bool,
    /// Namespace of the batch job.
    #[arg(long, value_name = "NAME")]
    namespace: Option<String>,
    /// Node pool of the workers. Use a separate pool: workers may run as root on its nodes.
    #[arg(long, value_name = "NAME")]
    node_pool: Option<String>,
    /// The static binary `rehearse` for the workers: its path on the nodes, or an address with its
    /// checksum, e.g. `https://example.com/rehearse?checksum=sha256:...`.
    #[arg(long, value_name = "PATH|URL")]
    program: Option<String>,
    /// Number of workers [default: one for each node of the pool].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    workers: Option<u32>,
    /// The part of the runs that this worker takes.
    #[arg(long, value_name = "INDEX/COUNT", hide = true)]
    pub share: Option<WorkerShare>,
}

/// Returns the options that are passed on to workers. The batch job sets the numbers itself.
fn options_for_workers(invocation: &CommandInvocation) -> Vec<repeat::GivenOption<'_>> {
    let mut options = repeat::changed_options(invocation);
    options.retain(|(option, _)| {
        // A worker never boots `--from`, but `cluster-upgrade` reads its files.
        *option == "from" || invocation.has_effect(option)
    });
    options
}

/// Returns a word of the workers' command without what a report would hide.
fn redact(word: &str, invocation: &CommandInvocation) -> String {
    let known = secrets::of(invocation);
    for (option, value) in options_for_workers(invocation) {
        if value.as_deref() == Some(word)
            && let Some(start) = secrets::text_before_secret(option, word, invocation, &known)
        {
            return format!("{start}{MASK}");
        }
    }

    let mut word = word.to_owned();
    known.hide(&mut word);
    word
}

impl FleetArgs {
    /// Prints the batch job, or submits it and collects the reports. `before_summary` may print more about them.
    pub async fn run(
        &self,
        spread: &FleetRuns<'_>,
        submit: bool,
        before_summary: fn(&Reporter, &Context),
        context: &Context,
    ) -> Result<ExitCode, Failure> {
        let options = FleetOptions {
            namespace: required(self.namespace.as_ref(), "namespace")?,
            node_pool: required(self.node_pool.as_ref(), "node-pool")?,
            program: required(self.program.as_ref(), "program")?,
            workers: self.workers,
        };
        let fleet = Fleet::plan(spread, &options, &context::variable).await?;
        let text = fleet.redacted_job_file(|word| redact(word, &context.invocation))?;
        if !submit {
            match context.format {
                OutputFormat::Json => {
                    output::json(&serde_json::json!({ "id": fleet.job_id(), "job": text }))
                }
                OutputFormat::Text => output::text(&text),
            }
            match fleet.missing_mark() {
                Some(missing) => output::each_message(&missing.after_dry_run()),
                None => output::message(
                    "dry run: add `--yes` to submit this job and collect the reports",
                ),
            }
            return Ok(ExitCode::SUCCESS);
        }
        fleet.check_cluster()?;
        let terminal = TerminalPrinter::new(context.format, StepArgs::default());
        let reporter = Reporter::open(spread.reports, &spread.runs, context.secrets(), terminal)
            .judging_by(context.criteria());
        cleanup::set_goal("the cluster responds to the last request".to_owned());
        let outcome = fleet.run(&reporter, signals::interrupt()).await;
        before_summary(&reporter, context);
        terminal::finish(reporter, outcome, context)
    }

    /// Returns the runs of this worker, or all runs if this is not a worker.
    pub fn part_of(&self, runs: Vec<ScenarioRun>) -> Vec<ScenarioRun> {
        match &self.share {
            Some(share) => share.of(runs),
            None => runs,
        }
    }

    /// Writes the last reports and returns the exit code. A worker succeeds even if runs failed, so that Nomad does
    /// not repeat them on another node.
    pub fn finish(
        &self,
        reporter: Reporter,
        outcome: Result<Vec<String>, Failure>,
        context: &Context,
    ) -> Result<ExitCode, Failure> {
        if self.share.is_none() {
            return terminal::finish(reporter, outcome, context);
        }
        let summary = reporter.finish(&Ok(outcome?));
        terminal::print_summary(&summary, context.format);
        Ok(summary.worker_exit.into())
    }
}

/// Returns the value of an option that `--fleet` needs.
fn required<'a>(value: Option<&'a String>, option: &str) -> Result<&'a str, Failure> {
    let value = value.filter(|value| !value.is_empty());
    value.map(String::as_str).ok_or_else(|| {
        let problem = format!("`--fleet` needs `--{option}`");
        Failure::input(problem).hint("docs/fleet.md")
    })
}

/// Returns the command of the workers: the options that are passed on, and these numbers.
pub fn command(name: &str, context: &Context, numbers: [(&str, u64); 2]) -> Vec<String> {
    let mut words = vec![name.to_owned()];
    for (option, value) in options_for_workers(&context.invocation) {
        words.push(format!("--{option}"));
        words.extend(value);
    }
    for (option, number) in numbers {
        words.extend([option.to_owned(), number.to_string()]);
    }
    words
}

/// Returns the command that repeats a soak.
pub fn soak_command(seed: u64, invocation: &CommandInvocation) -> String {
    let options = repeat::for_shell(&options_for_workers(invocation), invocation);
    format!(
        "{} soak{options} --seed {seed}",
        nomad_harness::host::program()
    )
}
