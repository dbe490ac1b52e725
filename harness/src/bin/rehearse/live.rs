//! Live clusters on AWS, for `run`, `lever` and `heal`: finds the cluster, shows what would be done, and runs
//! scenarios on it. Without `--yes` nothing is changed.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::ValueEnum;
use nomad_harness::aws::{Aws, Patience};
use nomad_harness::causes::with_causes;
use nomad_harness::failure::Failure;
use nomad_harness::fault::Fault;
use nomad_harness::report::Verdict;
use nomad_harness::runner;
use nomad_harness::runs::{Reporter, ScenarioRun};
use nomad_harness::scenario::Scenario;
use nomad_harness::target::aws::{
    Attachment, Discovery, Done, Entry, Journal, LiveCluster, Machines, Waits, capabilities,
    discover,
};
use nomad_harness::target::{Capability, ControlError, Target as _};
use nomad_harness::terraform::workspace;

use super::output::{self, Format};
use super::signals;
use super::terminal::{self, StepArgs, Terminal};
use super::values::data_dir;
use crate::context::Context;

/// Where a cluster runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Where {
    /// On this machine's Docker.
    Docker,
    /// As processes of this machine, without Docker.
    Process,
    /// On AWS, created by Terraform.
    Aws,
}

/// The options that name a live cluster.
#[derive(clap::Args)]
pub struct AttachArgs {
    /// The live cluster: a file with the output of `terraform output -json`, a state file, or the
    /// Terraform folder with its selected workspace; `-` reads standard input.
    #[arg(long, value_name = "FILE")]
    pub attach: Option<PathBuf>,
    /// Really do it. Otherwise, only show what would be done.
    #[arg(long)]
    pub yes: bool,
}

/// A live cluster and its machines.
pub struct Attached {
    pub attachment: Attachment,
    pub aws: Arc<Aws>,
    pub discovery: Discovery,
}

impl AttachArgs {
    /// Reads the description of the cluster, and asks AWS for its machines.
    pub async fn discover(&self, context: &Context) -> Result<Attached, Failure> {
        let Some(path) = &self.attach else {
            return Err(Failure::input("`--target aws` needs `--attach FILE`")
                .hint("terraform output -json > cluster.json"));
        };
        let (text, from) = read(path)?;
        let attachment = Attachment::read(&text, &from)?;
        let environment = &context.environment.aws;
        if let Some(region) = &environment.region
            && *region != attachment.aws_region
        {
            output::message(&format!(
                "note: using the region `{}` of the cluster, not `{region}` from AWS_REGION",
                attachment.aws_region,
            ));
        }
        let aws = Arc::new(Aws::new(
            environment,
            &attachment.aws_region,
            Patience::default(),
        )?);
        let discovery = discover(&attachment, &aws).await?;
        Ok(Attached {
            attachment,
            aws,
            discovery,
        })
    }
}

fn read(path: &Path) -> Result<(String, String), Failure> {
    if path == Path::new("-") {
        let mut text = String::new();
        std::io::stdin()
            .read_to_string(&mut text)
            .map_err(Failure::input)?;
        return Ok((text, "standard input".to_owned()));
    }
    let file = if path.is_dir() {
        state_in(path)?
    } else {
        path.to_owned()
    };
    let text = std::fs::read_to_string(&file).map_err(|error| {
        Failure::input(format!("cannot read `{}`: {error}", file.display()))
            .hint("terraform output -json > cluster.json")
    })?;
    Ok((text, file.display().to_string()))
}

/// Returns the state file of the workspace that is selected in a folder.
fn state_in(dir: &Path) -> Result<PathBuf, Failure> {
    let named = std::env::var("TF_WORKSPACE").ok();
    let named = named.filter(|name| !name.is_empty());
    let data_dir = data_dir();
    let name = workspace::selected(dir, data_dir.as_deref(), named.as_deref());
    let file = workspace::state_file(dir, data_dir.as_deref(), &name).map_err(|error| {
        let hint = error.hint();
        Failure::input(error).hint(hint)
    })?;
    if name != workspace::DEFAULT {
        output::message(&format!("note: using the Terraform workspace `{name}`"));
    }
    Ok(file)
}

impl Attached {
    /// Returns the path of the cluster's heal journal.
    pub fn journal(&self, context: &Context) -> PathBuf {
        let root = &context.environment.state_root;
        let (account, attachment) = (&self.discovery.account, &self.attachment);
        Journal::place(root, account, &attachment.aws_region, &attachment.name)
    }

    /// Opens the heal journal, and returns the machines for changes.
    pub fn machines(&self, context: &Context) -> Result<Machines, Failure> {
        let journal = Journal::open(&self.journal(context))?;
        Ok(Machines::new(
            self.attachment.clone(),
            self.aws.clone(),
            Waits::default(),
            journal,
        ))
    }

    /// Prints the cluster and what would be done to it.
    pub fn show(&self, format: Format, would: &[String]) {
        match format {
            Format::Json => output::json(&serde_json::json!({
                "dry_run": true,
                "cluster": self.attachment.name,
                "region": self.attachment.aws_region,
                "account": self.discovery.account,
                "agents": self.discovery.rows(),
                "without_systems_manager": self.discovery.without_ssm(),
                "would": would,
            })),
            Format::Text => {
                output::text(self.discovery.text(&self.attachment).trim_end());
                for line in would {
                    output::line(&format!("would    {line}"));
                }
                output::text("dry run: nothing was changed; add --yes to do it");
            }
        }
    }
}

/// Runs scenarios on a live cluster, one after the other.
pub async fn run(
    args: &AttachArgs,
    runs: Vec<ScenarioRun>,
    reports: &Path,
    keep_failed: bool,
    steps: StepArgs,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let attached = args.discover(context).await?;
    if !args.yes {
        let without = attached.discovery.without_ssm();
        let available = capabilities(without.is_none());
        let would: Vec<String> = runs
            .iter()
            .map(|run| description(&run.scenario, &available))
            .collect();
        attached.show(context.format, &would);
        return Ok(ExitCode::SUCCESS);
    }
    let machines = attached.machines(context)?;
    machines.permit(&attached.discovery)?;
    if !machines.unhealed().is_empty() {
        return Err(Failure::input(
            "faults from an earlier run have not been undone: they are still in the heal journal",
        )
        .hint("rehearse heal --target aws --attach FILE --yes"));
    }
    let cluster = LiveCluster::new(machines, &attached.discovery)?;
    let reporter = Reporter::open(reports, &runs, Terminal::new(context.format, steps));
    let interrupt = signals::interrupt();
    let mut left: Vec<String> = Vec::new();
    for (number, run) in runs.into_iter().enumerate() {
        if interrupt.is_raised() || !left.is_empty() {
            left.push(run.scenario.name);
            continue;
        }
        let folder = run.folder(reports, &context.repeat_options)?;
        let options = runner::Options {
            seed: run.seed,
            folder: Some(folder),
            keep_failed,
            interrupt: interrupt.clone(),
            listener: reporter.printer().listener(&run.scenario.name, &cluster),
            until: None,
            notes: Vec::new(),
        };
        let report = runner::run(&run.scenario, &cluster, options).await;
        let passed = matches!(report.verdict, Verdict::Passed | Verdict::Skipped);
        let fit = report.cluster_fit;
        reporter.add(number, report);
        // Undoes what the run itself could not: e.g. a stop that AWS refused at first, or a process that was paused
        // and then killed.
        for entry in cluster.machines().unhealed() {
            if let Err(error) = undo(&cluster, &entry).await {
                reporter.message(&with_causes(&error));
            }
        }
        let healed = cluster.machines().unhealed().is_empty();
        if !fit || !healed || (keep_failed && !passed) {
            left.push("further scenarios, because the cluster was not fully restored".to_owned());
        }
    }
    if !cluster.machines().unhealed().is_empty() {
        reporter.message(
            "some faults have not been undone: rehearse heal --target aws --attach FILE --yes",
        );
    }
    terminal::finish(reporter, Ok(left), context)
}

/// Undoes one entry of the heal journal.
async fn undo(cluster: &LiveCluster, entry: &Entry) -> Result<(), ControlError> {
    let agent = &entry.agent;
    match entry.done {
        Done::Drain => Fault::Drain.heal(cluster, agent).await,
        Done::Stop | Done::Kill | Done::Reboot => cluster.start(agent).await,
        Done::Pause => cluster.resume(agent).await,
        Done::Isolate { .. } => cluster.heal(agent).await,
        // Only `rehearse lever` terminates machines. This cannot be undone, so the entry stays.
        Done::Terminate => Ok(()),
    }
}

/// Returns a line about what a scenario would do.
fn description(scenario: &Scenario, available: &BTreeSet<Capability>) -> String {
    let needs = scenario.needs();
    let words: Vec<String> = needs.iter().map(|need| need.word()).collect();
    let all = match words.len() {
        0 => "no faults".to_owned(),
        _ => words.join(", "),
    };
    let skipped = match needs.is_subset(available) {
        true => "",
        false => ": skipped, the cluster does not support all of these faults",
    };
    format!("run `{}` ({all}{skipped})", scenario.name)
}
