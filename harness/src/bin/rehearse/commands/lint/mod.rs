//! `rehearse lint`.

mod validate;

use std::process::ExitCode;

use clap::ValueEnum;
use nomad_harness::deploy::job_paths;
use nomad_harness::failure::Failure;
use nomad_harness::from::values::report_missing;
use rehearse_nomad::listing::{self, UnreadFileReason};
use rehearse_plan::job_check::{JobFileToCheck, is_job_file};
use rehearse_plan::lint::{self, LintFinding, LintImpact, LintSeverity};
use rehearse_scenario::report::Verdict;

use crate::context::Context;
use crate::options::values::{SourceArgs, pairs};
use crate::print::output::{self, OutputFormat};
use crate::print::terminal::TerminalPrinter;

/// Find mistakes in a Terraform configuration for AWS and in its jobs.
///
/// To accept a finding, put this comment on its line or the line above: `# rehearse:ignore RULE
/// reason`. Exit code 40 if there are errors. It is 31 if a module or a value that a rule needs is
/// missing, an agent's settings were not seen, the internet may reach an API without ACLs, or
/// `--validate` cannot run.
#[derive(clap::Args)]
pub struct LintArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Also check these job files, or those in this directory. May be repeated. Job files in DIR and
    /// below (`*.nomad.hcl`, `*.nomad`, and jobs in `*.json`) are always checked.
    #[arg(long, value_name = "PATH")]
    job: Vec<String>,
    /// Also check the Packer template of the image with this ID, as in `ami-1=nomad.pkr.hcl`. May be
    /// repeated.
    #[arg(long, value_name = "ID=TEMPLATE")]
    boot_image: Vec<String>,
    /// Print SARIF 2.1.0, which GitHub and others show beside the code.
    #[arg(long, conflicts_with = "rules")]
    sarif: bool,
    /// List every place of each advice, and the values that are unknown and could not be checked.
    #[arg(long, short)]
    verbose: bool,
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
    /// Errors with which the cluster or a job would not work, and an API without ACLs that the internet reaches.
    Broken,
    /// All errors, also those about security.
    Error,
    /// Errors and warnings.
    Warning,
}

impl FailOn {
    fn verdict(self, finding: &LintFinding) -> Verdict {
        let fails = match self {
            Self::Broken => finding.is_grave(),
            Self::Error => finding.severity == LintSeverity::Error,
            Self::Warning => finding.severity <= LintSeverity::Warning,
        };
        if fails {
            Verdict::Failed
        } else if why_inconclusive(finding).is_some() {
            Verdict::Inconclusive
        } else {
            Verdict::Passed
        }
    }
}

/// Returns what a finding leaves open, if `lint` cannot pass with it.
fn why_inconclusive(finding: &LintFinding) -> Option<&'static str> {
    if finding.is_missing_module() {
        Some("a module is not downloaded, and was not checked")
    } else if finding.is_missing_variable() {
        Some("a variable that a rule needs has no value")
    } else if finding.is_unseen_agent() {
        Some("the settings of agents were not seen, and not checked")
    } else if finding.is_unknown_exposure() {
        Some("Nomad's API has no ACLs, and it is not known whether the internet reaches it")
    } else {
        None
    }
}

/// Runs the command.
pub fn run(args: &LintArgs, context: &Context) -> Result<ExitCode, Failure> {
    if args.rules {
        list(context.format);
        return Ok(ExitCode::SUCCESS);
    }
    // The rules that need no missing value can still find mistakes.
    let (configuration, mut cluster) = args.source.read(true)?;
    cluster
        .name_images(&pairs(&args.boot_image)?, &args.source.dir)
        .map_err(Failure::input)?;
    if args.source.dir.is_dir() {
        let missing = lint::missing_variables(&configuration, &cluster);
        report_missing(&missing, &args.source.dir, &TerminalPrinter::DETAILED);
    }
    let mut findings = lint::check(&configuration, &cluster, &jobs(args, context)?);
    let mut of_checks = Verdict::Passed;
    if args.validate {
        match validate::findings(&args.source.dir, &context.environment) {
            Ok(refused) => {
                let at = findings.partition_point(|finding| finding.effect == LintImpact::Exposed);
                findings.splice(at..at, refused);
            }
            Err(why) => {
                output::message(&format!("error: `terraform validate` did not run: {why}"));
                of_checks = Verdict::Inconclusive;
            }
        }
    }

    let secrets = cluster.secrets_for_output(&configuration);
    for finding in &mut findings {
        secrets.hide(&mut finding.message);
    }

    let of_findings = findings.iter().map(|finding| args.fail_on.verdict(finding));
    let verdict = Verdict::combine(of_findings.chain([of_checks]));
    match context.format {
        _ if args.sarif => output::json(&lint::sarif(&findings)),
        OutputFormat::Json => output::json(&findings),
        OutputFormat::Text => {
            output::line(&headline(verdict, &findings));
            if args.verbose {
                output::text(lint::text(&findings).trim_end());
            } else {
                show(&findings);
            }
        }
    }
    if !args.validate
        && !args.sarif
        && context.format == OutputFormat::Text
        && args.source.dir.is_dir()
    {
        output::line(
            "`terraform validate` did not run, so most arguments were not checked: add --validate",
        );
    }
    Ok(verdict.exit_with_findings().into())
}

fn headline(verdict: Verdict, findings: &[LintFinding]) -> String {
    let meaning = match verdict {
        Verdict::Failed
            if findings
                .iter()
                .any(|finding| finding.effect == LintImpact::Exposed) =>
        {
            "the internet reaches Nomad's API, and nothing shows that it has ACLs"
        }
        Verdict::Failed if findings.iter().any(LintFinding::is_broken) => {
            "the cluster or a job would not work"
        }
        Verdict::Failed => "the cluster is at risk, although nothing is sure to stop it or a job",
        Verdict::Passed => "found nothing that is sure to stop the cluster or a job",
        // A missing module may explain everything else that is unknown.
        _ => findings
            .iter()
            .filter(|finding| finding.is_missing_module())
            .chain(findings)
            .find_map(why_inconclusive)
            .unwrap_or("`terraform validate` did not run"),
    };
    format!("{verdict}: {meaning}")
}

/// The rule whose findings only report an unknown value.
const UNKNOWN_VALUE: &str = "not-evaluated";

/// Prints the findings. Unknown values are only counted.
fn show(findings: &[LintFinding]) {
    let (unknown, others): (Vec<_>, Vec<_>) = findings
        .iter()
        .cloned()
        .partition(|finding| finding.rule == UNKNOWN_VALUE);
    let mut text = lint::text(&lint::folded(&others));
    match unknown.len() {
        0 => {}
        1 => text.push_str("1 value is unknown and was not checked: --verbose shows it"),
        count => text.push_str(&format!(
            "{count} values are unknown and were not checked: --verbose shows them"
        )),
    }
    output::text(text.trim_end());
}

fn jobs(args: &LintArgs, context: &Context) -> Result<Vec<JobFileToCheck>, Failure> {
    let dir = Some(&args.source.dir).filter(|dir| dir.is_dir());
    let mut jobs: Vec<JobFileToCheck> = Vec::new();
    let named = job_paths(&args.job)?;
    for path in dir.into_iter().chain(&named) {
        // A Terraform folder usually has policies and agents' files.
        let names_all = args.verbose || named.contains(path);
        output::each_message(&listing::left_out(path, |file| {
            let reason = is_job_file(file).err();
            reason.filter(|reason| names_all || *reason != UnreadFileReason::NoJob)
        }));
        let found = JobFileToCheck::find(path).map_err(Failure::input)?;
        // The `job` of `rehearse.hcl` may be a Terraform directory or a pack.
        if found.is_empty() && named.contains(path) && context.invocation.is_typed("job") {
            return Err(Failure::input_line(&format!(
                "`{}` has no job file",
                path.display()
            )));
        }
        for job in found {
            if !jobs.iter().any(|known| known.path == job.path) {
                jobs.push(job);
            }
        }
    }
    Ok(jobs)
}

fn list(format: OutputFormat) {
    let rules: Vec<_> = lint::rules().collect();
    if format == OutputFormat::Json {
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
            LintSeverity::Error => "error",
            LintSeverity::Warning => "warning",
            LintSeverity::Note => "note",
        };
        rows.push(vec![rule.id.into(), severity.into(), rule.why.into()]);
    }
    output::text(&output::table(&["Rule", "Severity", "Why"], &rows));
}
