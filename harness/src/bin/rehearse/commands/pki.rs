//! `rehearse pki`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use nomad_harness::failure::Failure;
use rehearse_cluster::pki::{self, CreateError, PkiReport, RotateError, TfvarsError};
use rehearse_nomad::exit::Exit;
use time::OffsetDateTime;

use crate::context::Context;
use crate::print::output::{self, OutputFormat};

/// Create and check the certificates and the gossip key of a cluster on AWS.
#[derive(clap::Args)]
pub struct PkiArgs {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Create a directory with a new CA, its certificates and a gossip key.
    Create(CreateArgs),
    /// Show the content of a directory.
    Show(FolderArgs),
    /// Create new certificates from the same CA, for servers, clients and the command line.
    ///
    /// Agents with old and new certificates trust each other, so you can replace the machines one at a
    /// time with `scripts/roll.sh`. The CA and the gossip key stay the same.
    Rotate(RotateArgs),
    /// Check the certificates as agents would: chains, names, keys, dates, file modes.
    Verify(FolderArgs),
}

#[derive(clap::Args)]
struct FolderArgs {
    /// The directory.
    #[arg(long, default_value = "pki")]
    dir: PathBuf,
    /// Nomad region; it is part of the names in the certificates.
    #[arg(long, default_value = "global")]
    region: String,
}

#[derive(clap::Args)]
struct CreateArgs {
    #[command(flatten)]
    folder: FolderArgs,
    /// Also write the matching Terraform variables to this file, e.g. `terraform.tfvars`.
    #[arg(long, value_name = "FILE")]
    tfvars: Option<PathBuf>,
    /// Network that may reach the cluster's API, for the file of variables. May be repeated.
    #[arg(long = "operator-cidr", value_name = "CIDR", requires = "tfvars")]
    operator_cidrs: Vec<String>,
}

#[derive(clap::Args)]
struct RotateArgs {
    #[command(flatten)]
    folder: FolderArgs,
    /// Increase `pki_version` in this file, so that Terraform uploads the new certificates.
    #[arg(long, value_name = "FILE")]
    tfvars: Option<PathBuf>,
}

/// Runs the command.
pub fn run(args: &PkiArgs, context: &Context) -> Result<ExitCode, Failure> {
    match &args.verb {
        Verb::Create(args) => create(args),
        Verb::Show(args) => Ok(show(check_folder(args)?, context)),
        Verb::Rotate(args) => rotate(args),
        Verb::Verify(args) => Ok(verify(check_folder(args)?, context)),
    }
}

/// Fails if the folder does not exist.
fn check_folder(args: &FolderArgs) -> Result<&FolderArgs, Failure> {
    let dir = args.dir.display();
    if args.dir.is_dir() {
        Ok(args)
    } else {
        Err(Failure::input(format!("no directory `{dir}`"))
            .hint(format!("rehearse pki create --dir {dir}")))
    }
}

fn create(args: &CreateArgs) -> Result<ExitCode, Failure> {
    let FolderArgs { dir, region } = &args.folder;
    check_networks(&args.operator_cidrs)?;
    let version = version_in(args.tfvars.as_deref())?;
    pki::create(dir, region, OffsetDateTime::now_utc()).map_err(|error| match &error {
        CreateError::Exists(_) => {
            Failure::input(error).hint(format!("rehearse pki show --dir {}", dir.display()))
        }
        CreateError::Region(_) => Failure::input(error),
        CreateError::Tls(_) | CreateError::Io { .. } => Failure::environment(error),
    })?;
    output::line(&format!(
        "created {}; keep {}/ca/nomad-agent-ca-key.pem secret: it gives full control of your cluster",
        dir.display(),
        dir.display()
    ));
    if let Some(tfvars) = &args.tfvars {
        // With the same version, Terraform would not upload the new authority.
        let next = version.map_or(1, |version| version + 1);
        set_variables(tfvars, next, args)?;
        output::line(&format!("set the variables in {}", tfvars.display()));
    }
    Ok(ExitCode::SUCCESS)
}

/// Refuses networks that Terraform would refuse later. Reports all of them at once.
fn check_networks(networks: &[String]) -> Result<(), Failure> {
    let wrong = networks.iter().filter_map(|network| {
        let why = pki::operator_network(network).err()?;
        Some(format!("--operator-cidr `{network}`: {why}"))
    });
    let wrong: Vec<String> = wrong.collect();
    if wrong.is_empty() {
        Ok(())
    } else {
        Err(Failure::input(wrong.join("\nerror: ")))
    }
}

fn set_variables(tfvars: &Path, version: u64, args: &CreateArgs) -> Result<(), Failure> {
    let (FolderArgs { dir, region }, operators) = (&args.folder, &args.operator_cidrs);
    let mut values = vec![
        ("pki_version", version.into()),
        ("nomad_region", region.as_str().into()),
    ];
    // The default is `pki` beside the configuration. Any other path must be absolute, because Terraform may run in
    // another folder.
    let dir = std::path::absolute(dir).map_err(Failure::environment)?;
    let beside = std::path::absolute(tfvars)
        .map_err(Failure::environment)?
        .with_file_name("pki");
    let is_set = pki::has_tfvar(tfvars, "pki_dir").map_err(variables_failed)?;
    if dir != beside || is_set {
        values.push(("pki_dir", dir.to_string_lossy().into_owned().into()));
    }
    if !operators.is_empty() {
        values.push(("operator_cidrs", operators.iter().cloned().collect()));
    }
    pki::write_tfvars(tfvars, &values).map_err(variables_failed)
}

/// Returns `pki_version` from the file of variables. Read before anything is written, so that an invalid file does no
/// harm.
fn version_in(tfvars: Option<&Path>) -> Result<Option<u64>, Failure> {
    let Some(tfvars) = tfvars else {
        return Ok(None);
    };
    pki::read_tfvar(tfvars, "pki_version").map_err(variables_failed)
}

fn variables_failed(error: TfvarsError) -> Failure {
    match error {
        TfvarsError::Syntax { .. } => Failure::input(error),
        TfvarsError::Io { .. } => Failure::environment(error),
    }
}

fn rotate(args: &RotateArgs) -> Result<ExitCode, Failure> {
    let FolderArgs { dir, region } = &args.folder;
    let version = version_in(args.tfvars.as_deref())?;
    let files =
        pki::rotate(dir, region, OffsetDateTime::now_utc()).map_err(|error| match &error {
            RotateError::Authority { path, .. } => {
                let hint = authority_hint(dir, path);
                Failure::input(error).hint(hint)
            }
            RotateError::Region { .. } | RotateError::Tls(_) => Failure::input(error).hint(
                format!("rehearse pki show --dir {} --region REGION", dir.display()),
            ),
            RotateError::Refused { .. } => Failure::input(error).hint(format!(
                "rehearse pki verify --dir {}    # wrong CA key, or an expired CA?",
                dir.display()
            )),
            RotateError::Write(_) => Failure::environment(error),
        })?;
    for file in &files {
        output::line(&format!("renewed {}", file.display()));
    }
    if let Some(tfvars) = &args.tfvars {
        let next = version.unwrap_or(1) + 1;
        pki::write_tfvars(tfvars, &[("pki_version", next.into())]).map_err(variables_failed)?;
        output::line(&format!("set pki_version = {next} in {}", tfvars.display()));
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the hint if a file of the authority is missing. If the folder `ca` exists, the user keeps the key
/// elsewhere, as recommended, and must copy it here for this command.
fn authority_hint(dir: &Path, missing: &Path) -> String {
    if dir.join("ca").is_dir() {
        format!(
            "cp YOUR-COPY {}    # remove it afterwards",
            missing.display()
        )
    } else {
        format!("rehearse pki create --dir {}", dir.display())
    }
}

fn show(args: &FolderArgs, context: &Context) -> ExitCode {
    let report = pki::inspect(&args.dir, &args.region, OffsetDateTime::now_utc());
    if context.format == OutputFormat::Json {
        output::json(&report);
        return ExitCode::SUCCESS;
    }
    let mut rows = Vec::new();
    for certificate in &report.certificates {
        rows.push(vec![
            certificate.file.display().to_string(),
            certificate.names.join(" "),
            certificate.not_after.clone(),
            certificate.algorithm.clone(),
        ]);
    }
    output::text(&output::table(
        &["File", "Names", "Valid until", "Key"],
        &rows,
    ));
    print_findings(&report);
    ExitCode::SUCCESS
}

fn verify(args: &FolderArgs, context: &Context) -> ExitCode {
    let report = pki::inspect(&args.dir, &args.region, OffsetDateTime::now_utc());
    match context.format {
        OutputFormat::Json => output::json(&report),
        OutputFormat::Text if report.findings.is_empty() => {
            output::line(&format!("{} is valid", args.dir.display()))
        }
        OutputFormat::Text => print_findings(&report),
    }
    output::exit_if(!report.is_sound(), Exit::Failed)
}

fn print_findings(report: &PkiReport) {
    for finding in &report.findings {
        let word = if finding.fatal { "failed" } else { "warning" };
        output::line(&format!(
            "{word}: {}: {}",
            finding.file.display(),
            finding.message
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn networks_that_terraform_would_refuse_are_refused_before_anything_is_created() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("pki");
        let networks = ["foo", "10.0.0.0/8", "0.0.0.0/0"].map(str::to_owned);
        let args = CreateArgs {
            folder: FolderArgs {
                dir: dir.clone(),
                region: "global".to_owned(),
            },
            tfvars: Some(scratch.path().join("x.tfvars")),
            operator_cidrs: networks.to_vec(),
        };
        let failure = create(&args).err().unwrap();
        assert_eq!(failure.code(), Exit::WrongInput);
        let error = failure.text();
        assert!(error.contains("`foo`: expected a network"), "{error}");
        assert!(
            error.contains("`0.0.0.0/0`: a network of length 0"),
            "{error}"
        );
        assert!(!error.contains("`10.0.0.0/8`") && !dir.exists(), "{error}");
    }

    #[test]
    fn the_hint_for_a_missing_folder_creates_it() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = |dir: PathBuf| FolderArgs {
            dir,
            region: "global".to_owned(),
        };
        assert!(check_folder(&folder(scratch.path().to_owned())).is_ok());
        let failure = check_folder(&folder("nope".into())).err().unwrap();
        assert_eq!(failure.code(), Exit::WrongInput);
        let error = failure.text();
        assert!(error.contains("no directory `nope`"), "{error}");
        assert!(error.contains("rehearse pki create --dir nope"), "{error}");
    }

    #[test]
    fn a_missing_authority_key_must_be_copied_back_and_not_created() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("pki");
        pki::create(&dir, "global", OffsetDateTime::now_utc()).unwrap();
        let key = dir.join("ca/nomad-agent-ca-key.pem");
        std::fs::remove_file(&key).unwrap();
        let rotated = |dir: &Path| {
            let folder = FolderArgs {
                dir: dir.to_owned(),
                region: "global".to_owned(),
            };
            let error = rotate(&RotateArgs {
                folder,
                tfvars: None,
            });
            error.err().map(|error| format!("{error:?}")).unwrap()
        };
        let error = rotated(&dir);
        let hint = format!("cp YOUR-COPY {}", key.display());
        assert!(
            error.contains(&hint) && !error.contains("pki create"),
            "{error}"
        );
        assert!(rotated(&scratch.path().join("nope")).contains("rehearse pki create --dir"));
    }
}
