//! `rehearse lint`.

mod validate;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::ValueEnum;
use nomad_harness::failure::Failure;
use nomad_harness::from::values::report_missing;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::listing::{self, Reason};
use rehearse_plan::job_check::JobFile;
use rehearse_plan::job_check::is_job_file;
use rehearse_plan::lint::{self, Finding, Severity};

use crate::context::Context;
use crate::options::values::SourceArgs;
use crate::print::output::{self, Format};
use crate::print::terminal::Terminal;

/// Find mistakes in a Terraform configuration for AWS and in its jobs.
///
/// To accept a finding, put this comment on its line or the line above: `# rehearse:ignore RULE
/// reason`. Exit code 40 if there are errors; see `--fail-on`.
#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    source: SourceArgs,
    /// Also check these job files, or those in this directory. May be repeated. Job files in DIR and
    /// below (`*.nomad.hcl`, `*.nomad`, and jobs in `*.json`) are always checked.
    #[arg(long, alias = "jobs", value_name = "PATH")]
    job: Vec<PathBuf>,
    /// Print SARIF 2.1.0, which GitHub and others show beside the code.
    #[arg(long, conflicts_with = "rules")]
    sarif: bool,
    /// List every place of each advice, and the values that are unknown and could not be checked.
    #[arg(long)]
    notes: bool,
    /// Also run `terraform validate` or `tofu validate`, which knows all arguments. Needs `terraform init`.
    #[arg(long, conflicts_with = "rules")]
    validate: bool,
    /// Only list the rules.
    #[arg(long)]
    rules: bool,
    /// Which findings give exit code 40.
    #[arg(long, value_enum, default_value_t = FailOn::Error)]
    fail_on: FailOn,
}

#[derive(Clone, Copy, ValueEnum)]
enum FailOn {
    /// Errors with which the cluster or a job would not work.
    Broken,
    /// All errors, also those about security.
    Error,
    /// Errors and warnings.
    Warning,
}

/// Runs the command.
pub fn run(args: &Args, context: &Context) -> Result<ExitCode, Failure> {
    if args.rules {
        list(context.format);
        return Ok(ExitCode::SUCCESS);
    }
    // Missing values are allowed: only rules that depend on them are skipped.
    let (configuration, cluster) = args.source.read(true)?;
    if args.source.dir.is_dir() {
        report_missing(&configuration, &args.source.dir, &Terminal::DETAILED);
    }
    let mut findings = lint::check(&configuration, &cluster, &jobs(args)?);
    if args.validate {
        match validate::findings(&args.source.dir, &context.environment) {
            Ok(refused) => drop(findings.splice(0..0, refused)),
            Err(why) => {
                output::message(&format!("warning: `terraform validate` did not run: {why}"))
            }
        }
    }
    match context.format {
        _ if args.sarif => output::json(&lint::sarif(&findings)),
        Format::Json => output::json(&findings),
        Format::Text if args.notes => output::lines(lint::text(&findings).trim_end()),
        Format::Text => show(&findings),
    }
    if !args.validate && !args.sarif && context.format == Format::Text && args.source.dir.is_dir() {
        output::line(
            "`terraform validate` did not run, so most arguments were not checked: add --validate",
        );
    }
    let fails = findings.iter().any(|finding| match args.fail_on {
        FailOn::Broken => finding.is_broken(),
        FailOn::Error => finding.severity == Severity::Error,
        FailOn::Warning => finding.severity <= Severity::Warning,
    });
    Ok(output::exit_if(fails, Exit::Findings))
}

/// The rules whose findings only report an unknown value.
const UNKNOWN_VALUE: [&str; 2] = ["variable-without-value", "not-evaluated"];

/// Prints the findings. Unknown values are only counted.
fn show(findings: &[Finding]) {
    let (unknown, others): (Vec<_>, Vec<_>) = findings
        .iter()
        .cloned()
        .partition(|finding| UNKNOWN_VALUE.contains(&finding.rule));
    let mut text = match others.iter().filter(|finding| finding.is_broken()).count() {
        0 if others.is_empty() => String::new(),
        0 => "Found nothing that is sure to stop the cluster or a job. The following is advice.\n"
            .to_owned(),
        _ => "The cluster or a job would not work. The reasons come first, and then advice.\n"
            .to_owned(),
    };
    text += &lint::text(&lint::folded(&others));
    match unknown.len() {
        0 => {}
        1 => text.push_str("1 value is unknown and was not checked: --notes shows it"),
        count => text.push_str(&format!(
            "{count} values are unknown and were not checked: --notes shows them"
        )),
    }
    output::lines(text.trim_end());
}

fn jobs(args: &Args) -> Result<Vec<JobFile>, Failure> {
    let dir = Some(&args.source.dir).filter(|dir| dir.is_dir());
    let mut jobs: Vec<JobFile> = Vec::new();
    for path in dir.into_iter().chain(&args.job) {
        // A Terraform folder usually has policies and agents' files.
        let names_all = args.notes || args.job.contains(path);
        output::each_message(&listing::left_out(path, |file| {
            let reason = is_job_file(file).err();
            reason.filter(|reason| names_all || *reason != Reason::NoJob)
        }));
        for job in JobFile::find(path).map_err(Failure::input)? {
            if !jobs.iter().any(|known| known.path == job.path) {
                jobs.push(job);
            }
        }
    }
    Ok(jobs)
}

fn list(format: Format) {
    let rules: Vec<_> = lint::rules().collect();
    if format == Format::Json {
        let rules: Vec<_> = rules
            .iter()
            .map(|rule| serde_json::json!({ "rule": rule.id, "severity": rule.severity, "why": rule.why, "mend": rule.mend }))
            .collect();
        output::json(&rules);
        return;
    }
    let mut rows = Vec::new();
    for rule in rules {
        let severity = match rule.severity {
            Severity::Error => "error",
            Severity::Warning => "warning",
            Severity::Note => "note",
        };
        rows.push(vec![rule.id.into(), severity.into(), rule.why.into()]);
    }
    output::text(&output::table(&["Rule", "Severity", "Why"], &rows));
}
