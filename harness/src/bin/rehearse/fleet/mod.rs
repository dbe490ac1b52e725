//! `--fleet`: distributes many runs over the user's own Nomad cluster, with one batch job.
//!
//! Worker `i` of `n` takes every `n`-th run, beginning with number `i`. It writes its reports to the folder of its
//! allocation, where the command that submitted the job collects them. If a node dies, Nomad starts its worker on
//! another node, which repeats the worker's runs. The first report of each run counts.

mod cluster;
mod collect;
mod job;
mod share;

use std::path::Path;
use std::process::ExitCode;

use clap::ArgMatches;
use nomad_harness::escape;

use super::failure::Failure;
use super::output::{self, Format};
use super::runs::{Reporter, ScenarioRun};
use super::{Context, repeat, shrink};
use cluster::Site;
use job::FleetJob;
pub use share::Share;

/// The heading of these options in the help.
pub const HEADING: &str = "On your own Nomad cluster";

/// Options that distribute runs over a Nomad cluster.
#[derive(Clone, clap::Args)]
#[command(next_help_heading = HEADING)]
pub struct FleetArgs {
    /// Distribute the runs over your own Nomad cluster, named by `NOMAD_ADDR` and the other variables
    /// of Nomad. Prints the batch job; `--yes` submits it and collects the reports.
    #[arg(long)]
    pub fleet: bool,
    /// Namespace of the batch job.
    #[arg(long, value_name = "NAME")]
    namespace: Option<String>,
    /// Node pool of the workers. Use a separate pool: workers may run as root on its nodes.
    #[arg(long, value_name = "NAME")]
    node_pool: Option<String>,
    /// The static program `rehearse` for the workers: its path on the nodes, or an address with its
    /// checksum, e.g. `https://example.com/rehearse?checksum=sha256:...`.
    #[arg(long, value_name = "PATH|URL")]
    program: Option<String>,
    /// Number of workers [default: one for each node of the pool].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    workers: Option<u32>,
    /// The part of the runs that this worker takes.
    #[arg(long, value_name = "INDEX/COUNT", hide = true)]
    pub share: Option<Share>,
}

/// The options of [`FleetArgs`]. They do not change the runs themselves.
pub const OPTIONS: [&str; 6] = [
    "fleet",
    "namespace",
    "node-pool",
    "program",
    "workers",
    "share",
];

/// Options of `run` and `soak` that are not passed on to workers, or that the batch job sets itself.
const NOT_FOR_WORKERS: [&str; 12] = [
    "seed",
    "seeds",
    "repeat",
    "report",
    "yes",
    "on",
    "keep-failed",
    "print",
    "list",
    "format",
    "quiet",
    "verbose",
];

/// Returns the options of a command that are passed on to workers. Empty without `--fleet`.
pub fn options_for_workers(matches: &ArgMatches) -> Vec<String> {
    let fleet = matches
        .subcommand()
        .map(|(_, options)| options.try_get_one("fleet"));
    if !matches!(fleet, Some(Ok(Some(true)))) {
        return Vec::new();
    }
    repeat::typed_options(matches, &[&OPTIONS[..], &NOT_FOR_WORKERS].concat())
}

/// The runs to distribute.
pub struct Spread<'s> {
    /// The command that workers run, with its arguments. It must result in the same runs in the same order.
    pub command: Vec<String>,
    /// All runs.
    pub runs: Vec<ScenarioRun>,
    /// Folder for the reports.
    pub reports: &'s Path,
    /// Submit the job, instead of only printing it.
    pub submit: bool,
    /// The runs are soaks, whose failures can be shrunk.
    pub are_soaks: bool,
    /// Returns the command that repeats one run on this machine.
    pub repeat_command: &'s dyn Fn(&ScenarioRun) -> String,
}

impl FleetArgs {
    /// Prints the batch job, or submits it and collects the reports.
    pub async fn run(&self, spread: Spread<'_>, context: &Context) -> Result<ExitCode, Failure> {
        let (namespace, node_pool) = (
            required(self.namespace.as_ref(), "namespace")?,
            required(self.node_pool.as_ref(), "node-pool")?,
        );
        let program = required(self.program.as_ref(), "program")?;
        cluster::refuse_production("namespace", namespace)?;
        cluster::refuse_production("node pool", node_pool)?;
        let site = Site::look(namespace, node_pool).await?;
        let job = FleetJob {
            id: job::id(&spread.command, &spread.runs),
            namespace,
            node_pool,
            workers: self.workers.unwrap_or_else(|| {
                let nodes = site.as_ref().map_or(1, |site| site.nodes);
                u32::try_from(nodes.min(spread.runs.len())).unwrap_or(u32::MAX)
            }),
            driver: site
                .as_ref()
                .map_or(job::Driver::RawExec, |site| site.driver),
            program: program.parse().map_err(Failure::input)?,
            command: &spread.command,
            runs: spread.runs.len(),
            rest: None,
        };
        let text = job.text().map_err(Failure::input)?;
        if !spread.submit {
            match context.format {
                Format::Json => output::json(&serde_json::json!({ "id": job.id, "job": text })),
                Format::Text => output::lines(&text),
            }
            output::message("dry run: add `--yes` to submit this job and collect the reports");
            return Ok(ExitCode::SUCCESS);
        }
        let Some(site) = site else {
            return Err(Failure::input(
                "`--yes` needs the address of your Nomad cluster in `NOMAD_ADDR`",
            )
            .hint("export NOMAD_ADDR=https://HOST:4646    # and NOMAD_TOKEN, NOMAD_CACERT"));
        };
        let reporter = Reporter::open(spread.reports, context.format, false, &spread.runs);
        let outcome = collect::submit_and_collect(&site.api, job, &spread, &reporter).await;
        if spread.are_soaks {
            shrink::offer(&reporter);
        }
        reporter.finish(outcome)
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
    ) -> Result<ExitCode, Failure> {
        match self.share {
            Some(_) => reporter.finish_worker(outcome),
            None => reporter.finish(outcome),
        }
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

/// Returns the name of a run for messages.
fn label(run: &ScenarioRun) -> String {
    escape::line(&format!("`{}`, seed {}", run.scenario.name, run.seed))
}

/// Returns the command of the workers: the options that are passed on, and these numbers.
pub fn command(name: &str, context: &Context, numbers: [(&str, u64); 2]) -> Vec<String> {
    let numbers = numbers.into_iter();
    let numbers = numbers.flat_map(|(option, number)| [option.to_owned(), number.to_string()]);
    let typed = context.worker_options.iter().cloned();
    std::iter::once(name.to_owned())
        .chain(typed)
        .chain(numbers)
        .collect()
}

/// Returns the command that repeats a soak.
pub fn soak_command(seed: u64, options: &[String]) -> String {
    let mut words = vec!["rehearse".to_owned(), "soak".to_owned()];
    words.extend(options.iter().cloned());
    words.extend(["--seed".to_owned(), seed.to_string()]);
    repeat::joined(&words)
}
