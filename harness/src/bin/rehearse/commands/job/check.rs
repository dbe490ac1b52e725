//! `rehearse job check`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use nomad_harness::deploy::{JobValidation, UserJob, VariableRecipients, flaws, read_with};
use nomad_harness::excerpt::Excerpts;
use nomad_harness::failure::Failure;
use nomad_harness::from::values::unreadable;
use nomad_harness::host::terraform_environment;
use rehearse_cluster::engine::{EngineRequest, NomadCommand, parse_binary};
use rehearse_job::json;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::spec::Arch;
use rehearse_plan::aws::{AwsCluster, not_downloaded};
use rehearse_plan::job_check::{
    self, CheckOptions, CheckedJobFile, JobFindingSeverity, JobFindingSubject, JobSourceText,
};
use rehearse_terraform::VariableInputs;
use semver::Version;

use crate::context::Context;
use crate::options::values::pairs;
use crate::print::output::{self, OutputFormat};

/// Find mistakes in job files: syntax, fields, versions, drivers, ports.
///
/// Names the oldest Nomad version that accepts each file. Exit code 2 if Nomad would reject any of
/// them, or if one of their tasks cannot work. If that Nomad is on this machine, it reads the files.
#[derive(clap::Args)]
#[command(after_help = "Example:
  rehearse job check jobs/*.nomad.hcl --nomad-version 1.3.0
  rehearse job check jobs/ingress.nomad.hcl --with terraform --with-var raw_exec=true")]
pub struct JobCheckArgs {
    /// Job files or their directories: HCL, or JSON as for `nomad job run -json`. Also `-` for standard input, a Terraform directory with
    /// `nomad_job` resources, or the directory of a Nomad Pack.
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// The Nomad version that you will use.
    #[arg(long, value_name = "VERSION", value_parser = rehearse_cluster::engine::parse_version)]
    nomad_version: Option<Version>,
    /// A Nomad binary that reads the files [default: `nomad` on PATH, or a cached release].
    #[arg(long, value_name = "[ARCH=]PATH")]
    nomad_binary: Vec<String>,
    /// Drivers that your nodes offer, separated by commas.
    #[arg(long, value_name = "DRIVERS", value_delimiter = ',')]
    drivers: Option<Vec<String>>,
    /// Also check against this Terraform configuration: do its security groups open the job's
    /// ports?
    #[arg(long, value_name = "DIR")]
    with: Option<PathBuf>,
    /// Set a variable of that configuration. May be repeated.
    #[arg(long, value_name = "NAME=VALUE", requires = "with")]
    with_var: Vec<String>,
    /// File with values of its variables. May be repeated.
    #[arg(long, value_name = "FILE", requires = "with")]
    with_var_file: Vec<PathBuf>,
    #[command(flatten)]
    variables: crate::options::job_variables::JobVariableArgs,
}

/// Runs the command.
pub async fn run(args: &JobCheckArgs, context: &Context) -> Result<ExitCode, Failure> {
    let aws = args
        .with
        .as_deref()
        .map(|dir| read_aws(dir, args))
        .transpose()?;
    let options = CheckOptions {
        version: args.nomad_version.clone(),
        drivers: args.drivers.clone(),
        aws: aws.as_ref(),
        ..CheckOptions::default()
    };
    let values = args.variables.values()?;
    let mut jobs = Vec::new();
    let mut unread = Vec::new();
    for file in &args.files {
        match JobSourceText::read_all(file, &values, &terraform_environment()) {
            Ok(found) => jobs.extend(found),
            Err(error) => unread.push((with_causes(&error), None)),
        }
    }
    for file in &args.files {
        output::each_message(&JobSourceText::left_out(file, jobs.iter()));
    }
    if !unread.is_empty() {
        return Err(Failure::in_files(unread));
    }
    let jobs = Vec::from_iter(
        jobs.into_iter()
            .map(|job| UserJob::of(job, &values, VariableRecipients::SeveralJobs)),
    );
    let settings = context.settings.shown(&crate::context::variable);
    let is_simulated = settings
        .iter()
        .any(|setting| setting.key == "engine" && setting.values == ["simulator"]);
    let mut checked = Vec::new();
    for UserJob { source, .. } in &jobs {
        let values = source.values.as_ref().unwrap_or(&values);
        let mut outcome = job_check::check_with(&source.name, &source.text, &options, values);
        outcome
            .findings
            .retain(|finding| is_simulated || finding.about != JobFindingSubject::Simulator);
        checked.push(outcome);
    }
    if !is_simulated || context.invocation.is_typed("nomad-binary") {
        ask_nomad(&jobs, &checked, args, context).await?;
    }
    check_encodings(&jobs)?;

    let mut shown = Vec::new();
    for ((job, outcome), flaws) in jobs.iter().zip(&mut checked).zip(flaws(&jobs)) {
        use_verdict_of_nomad(job, outcome);
        let lines = findings(outcome, &job.source) + &add_flaws(outcome, flaws);
        let secrets = job.secrets();
        for finding in &mut outcome.findings {
            secrets.hide(&mut finding.message);
        }
        shown.push(secrets.hidden(&lines) + &result(outcome));
        outcome.findings.iter().for_each(annotate);
    }
    match context.format {
        OutputFormat::Json => output::json(&checked),
        OutputFormat::Text => shown.iter().for_each(|line| output::text(line)),
    }
    if let Some(note) = note_on_judge(&jobs, args).filter(|_| !is_simulated) {
        output::message(&note);
    }
    let refused = checked.iter().any(CheckedJobFile::is_refused);
    Ok(output::exit_if(refused, Exit::WrongInput))
}

/// Lets Nomad read the files, if it is at hand. Unless its version is named, it gets none that is for other versions.
async fn ask_nomad(
    jobs: &[UserJob],
    checked: &[CheckedJobFile],
    args: &JobCheckArgs,
    context: &Context,
) -> Result<(), Failure> {
    let mut request = EngineRequest {
        version: args.nomad_version.clone(),
        ..EngineRequest::default()
    };
    for text in &args.nomad_binary {
        let (arch, path) = parse_binary(text).map_err(Failure::input)?;
        if arch.is_none() && !path.is_file() {
            let problem = format!("`--nomad-binary {text}`: no such file");
            return Err(Failure::input_line(&problem));
        }
        request
            .binaries
            .extend(arch.or(Arch::host()).map(|arch| (arch, path)));
    }
    let Some(nomad) = NomadCommand::at_hand(&context.environment, &request).await else {
        return Ok(());
    };

    let mut readable = Vec::new();
    for (job, outcome) in jobs.iter().zip(checked) {
        let fits = outcome.from <= nomad.version
            && outcome.until.iter().all(|last| nomad.version <= *last);
        if fits || args.nomad_version.is_some() {
            readable.push(job);
        }
    }
    read_with(&nomad, &readable, JobValidation::Command).await
}

fn check_encodings(jobs: &[UserJob]) -> Result<(), Failure> {
    let mut problems = Vec::new();
    for job in jobs.iter().filter(|job| !job.is_parsed_by_nomad()) {
        if let Err(error) = job.source.check_encoding() {
            problems.push((with_causes(&error), None));
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(Failure::in_files(problems))
}

fn use_verdict_of_nomad(job: &UserJob, checked: &mut CheckedJobFile) {
    let Some(reading) = job.by_nomad() else {
        return;
    };
    // Nomad has got placeholders for missing values, and has read as HCL 1 only what needs `-hcl1`.
    let mut findings = checked.findings.iter();
    let lacks_value = findings.any(|finding| finding.about == JobFindingSubject::Variable);
    if lacks_value && reading.rejection.is_some() || reading.is_hcl1 {
        return;
    }

    checked.nomad = Some(reading.version.clone());
    if let Some(parsed) = reading.job() {
        checked.job = Some(json::text(&parsed, "ID").to_owned());
        let groups = json::list(&parsed, "TaskGroups").iter();
        let drivers = groups.flat_map(|group| json::field_texts(group, "Tasks", "Driver"));
        checked.drivers = Vec::from_iter(BTreeSet::from_iter(drivers.map(str::to_owned)));
    }
    for mut error in job.defer_to_nomad(&mut checked.findings) {
        if reading.is_validated {
            error.severity = JobFindingSeverity::Warning;
            error.message += ": `nomad job validate` accepts this, but servers may not";
        } else {
            error.message += " (by rehearse's own rules: only servers validate this job)";
        }
        checked.findings.push(error);
    }
    checked.findings.sort();
}

/// Says where our parser has judged alone.
fn note_on_judge(jobs: &[UserJob], args: &JobCheckArgs) -> Option<String> {
    let is_alone = |job: &&UserJob| job.by_nomad().is_none() && !job.is_too_large();
    let alone = jobs.iter().filter(is_alone).count();
    let files = match alone {
        0 => return None,
        1 if jobs.len() == 1 => "this file".to_owned(),
        _ => format!("{alone} of {} files", jobs.len()),
    };
    let nomad = match &args.nomad_version {
        Some(version) => format!("Nomad {version}"),
        None => "suitable Nomad".to_owned(),
    };
    Some(format!(
        "note: no {nomad} is on this machine, so rehearse's own parser has judged {files}: `--nomad-binary` names one"
    ))
}

/// Adds what `run` finds before it starts a job. Nomad accepts all of that. Returns a line for each.
fn add_flaws(checked: &mut CheckedJobFile, flaws: Vec<RunFinding>) -> String {
    let (mut lines, known) = (String::new(), checked.findings.len());
    for RunFinding {
        kind, places, text, ..
    } in flaws
    {
        let severity = match kind {
            RunFindingKind::Problem => JobFindingSeverity::Error,
            _ => JobFindingSeverity::Warning,
        };
        let line = places.first().and_then(|place| place.line);
        // A finding on the same line usually says the same, but a warning must not hide an error.
        let mut earlier = checked.findings[..known]
            .iter()
            .filter(|other| other.severity <= severity);
        if earlier.all(|other| other.place.map(|place| place.line) != line) {
            let finding = job_check::JobFinding {
                file: places
                    .first()
                    .map_or(&checked.file, |place| &place.file)
                    .clone(),
                place: line.map(|line| job_check::FilePosition { line, column: 1 }),
                severity,
                message: text,
                about: JobFindingSubject::Values,
            };
            lines += &format!("{finding}\n");
            checked.findings.push(finding);
        }
    }
    lines
}

fn annotate(finding: &job_check::JobFinding) {
    let level = match finding.severity {
        JobFindingSeverity::Error => "error",
        JobFindingSeverity::Warning => "warning",
        JobFindingSeverity::Note => return,
    };
    output::annotate(
        level,
        &finding.file,
        finding.place.map(|place| place.line),
        &finding.message,
    );
}

fn read_aws(dir: &Path, args: &JobCheckArgs) -> Result<AwsCluster, Failure> {
    let inputs = VariableInputs {
        var_files: args.with_var_file.clone(),
        vars: pairs(&args.with_var)?,
        environment: terraform_environment(),
        missing_is_unknown: true,
        ..VariableInputs::default()
    };
    let configuration =
        rehearse_terraform::read(dir, &inputs).map_err(|error| unreadable(&error, "--with-var"))?;
    let cluster = AwsCluster::of(&configuration, dir);
    match not_downloaded(&cluster) {
        Some(why) => Err(Failure::not_passed(Exit::Inconclusive, escape::line(&why))),
        None => Ok(cluster),
    }
}

/// Moves the findings to where their lines were written. Returns a line for each, and an excerpt for each error.
fn findings(checked: &mut CheckedJobFile, job: &JobSourceText) -> String {
    let mut excerpts = Excerpts::default();
    let lines = checked.findings.iter_mut().flat_map(|finding| {
        let before = finding.place.filter(|_| {
            finding.severity == JobFindingSeverity::Error
                && finding.about != JobFindingSubject::Variable
        });
        job.relocate(finding);
        let excerpt = before.and_then(|place| excerpts.of_job(job, place.line, place.column));
        [Some(escape::line(&finding.to_string())), excerpt]
    });
    lines.flatten().map(|line| line + "\n").collect()
}

/// Returns the last line for a file.
fn result(checked: &CheckedJobFile) -> String {
    let Some(job) = checked.job.as_deref() else {
        let mut errors = checked
            .findings
            .iter()
            .filter(|finding| finding.severity == JobFindingSeverity::Error);
        return escape::line(
            &if errors.all(|finding| finding.about == JobFindingSubject::Rehearsal) {
                format!("not checked: {}", checked.file)
            } else {
                format!("refused: {}: not a valid job file", checked.file)
            },
        );
    };
    let verdict = if checked.is_refused() {
        "refused"
    } else {
        "ok"
    };
    let until = match &checked.until {
        Some(last) => format!("to {last}"),
        None => "or later".to_owned(),
    };
    let summary = format!(
        "{verdict}: {}: job `{job}`, Nomad {} {until}, drivers: {}",
        checked.file,
        checked.from,
        checked.drivers.join(", ")
    );
    escape::line(&summary)
}
