//! `rehearse plan`.

mod user_data;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use nomad_harness::failure::Failure;
use nomad_harness::from::values::read_terraform_output;
use rehearse_first_boot::BootOptions;
use rehearse_hcl::duration;
use rehearse_nomad::exit::Exit;
use rehearse_plan::aws::{AwsCluster, secrets_of_variables};
use rehearse_plan::lint::{self, LintSeverity};
use rehearse_plan::lists::quoted;
use rehearse_terraform::TerraformConfiguration;

use crate::context::Context;
use crate::options::values::{SourceArgs, boot_images};
use crate::print::output::{self, OutputFormat};

/// Show what a Terraform configuration would create on AWS. Needs no Terraform, account or network.
///
/// Shows the machines with their roles, user data, tags and open ports, each with file and line.
/// Values that only AWS knows are listed, never guessed.
#[derive(clap::Args)]
pub struct PlanArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Also list each attribute that AWS chooses.
    #[arg(long, short)]
    verbose: bool,
    /// Print only the user data of this machine, named by name or address. It has `${var.NAME}` in place of the value
    /// of a variable.
    #[arg(long, value_name = "MACHINE")]
    user_data: Option<String>,
    /// Compare with the JSON of a Terraform plan, state or test. Exit code 40 if machines or user
    /// data differ.
    #[arg(long, value_name = "FILE", conflicts_with = "user_data")]
    against: Option<PathBuf>,
    /// Run the user data of every machine in a container without network. Shows the files it
    /// writes, what it would install and start, and whether a second run does harm. Exit code 30 if
    /// a script fails, or if none could run.
    #[arg(long, conflicts_with_all = ["user_data", "against"])]
    run: bool,
    /// What the image with this ID is: its Packer template, or a public system. May be repeated. Without
    /// an ID, it is the container image in which all user data runs [default: one made from this machine's
    /// shell and common programs].
    #[arg(long, requires = "run", value_name = "[ID=]NAME")]
    boot_image: Vec<String>,
    /// Timeout for each script, e.g. `30s`.
    #[arg(long, requires = "run", default_value = "90s", value_name = "TIME", value_parser = duration::parse_or_seconds)]
    timeout: Duration,
    /// Run the user data only once, as cloud-init does. Otherwise it runs twice, and must succeed both
    /// times.
    #[arg(long, requires = "run")]
    once: bool,
}

/// Runs the command.
pub async fn run(args: &PlanArgs, context: &Context) -> Result<ExitCode, Failure> {
    if args.run {
        let source = &args.source;
        let (values, host) = (source.values.values()?, context.host());
        let (configuration, mut cluster, notes) = values.read_counted(&source.dir, host.printer)?;
        report_version(&configuration, &cluster);
        for line in notes {
            output::message(&format!("note: {line}"));
        }
        let (container, named) = boot_images(&args.boot_image);
        cluster
            .name_images(&named, &source.dir)
            .map_err(Failure::input)?;
        values.prepare_user_data(&source.dir, &mut cluster)?;
        let secrets = cluster.secrets_for_output(&configuration);
        let bench = context.workbench().await?;
        let options = BootOptions {
            limit: args.timeout,
            again: !args.once,
            ..bench.prepare(container.as_deref()).await?
        };
        return user_data::run(&cluster, &secrets, &source.dir, &bench, &options, context).await;
    }
    let (configuration, mut cluster) = args.source.read(false)?;
    report_version(&configuration, &cluster);
    if let Some(wanted) = &args.user_data {
        return print_user_data(&cluster, &configuration, wanted);
    }
    cluster.secrets = cluster.secrets_for_output(&configuration);
    if let Some(other) = &args.against {
        return against(&cluster, other, context.format);
    }
    match context.format {
        OutputFormat::Json => output::json_without(&cluster.secrets, &cluster),
        OutputFormat::Text => {
            let text = cluster.to_text(args.verbose);
            output::text(&cluster.secrets.hidden(text.trim_end()));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Says if the installed version of Nomad is unknown, or does not read the settings that are shown.
fn report_version(configuration: &TerraformConfiguration, cluster: &AwsCluster) {
    for finding in lint::check_version(configuration, cluster) {
        let kind = match finding.severity {
            LintSeverity::Note => "note",
            LintSeverity::Warning | LintSeverity::Error => "warning",
        };
        output::message(&format!("{kind}: {}: {}", finding.site, finding.message));
    }
}

/// Compares the configuration with Terraform's output. If they differ, the output is old, or this program reads the
/// configuration wrongly.
fn against(cluster: &AwsCluster, other: &Path, format: OutputFormat) -> Result<ExitCode, Failure> {
    let configuration = read_terraform_output(other)?;
    let mut other = AwsCluster::of(&configuration, other);
    other.secrets = other.secrets_for_output(&configuration);
    let comparison = cluster.against(&other);
    match format {
        OutputFormat::Json => output::json(&comparison),
        OutputFormat::Text => {
            for difference in &comparison.differences {
                output::line(&format!("drift: {difference}"));
            }
            for value in &comparison.not_compared {
                output::line(&format!("not compared: {value}"));
            }
            let in_part = match comparison.alike_in_part {
                0 => String::new(),
                number => format!(", {number} equal in everything that was compared"),
            };
            output::line(&format!(
                "{} machines equal{in_part}, {} differences, {} values not compared",
                comparison.alike,
                comparison.differences.len(),
                comparison.not_compared.len()
            ));
        }
    }
    let differs = !comparison.differences.is_empty();
    Ok(output::exit_if(differs, Exit::Findings))
}

fn print_user_data(
    cluster: &AwsCluster,
    configuration: &TerraformConfiguration,
    wanted: &str,
) -> Result<ExitCode, Failure> {
    let machine = cluster.machines.iter().find(|machine| {
        machine.name.known().map_or("", String::as_str) == wanted || machine.address == wanted
    });
    let Some(machine) = machine else {
        if cluster.machines.is_empty() {
            return Err(Failure::input("the configuration has no machines"));
        }
        let names = quoted(cluster.machines.iter().map(|machine| machine.label()));
        return Err(Failure::input(format!(
            "no machine `{wanted}` (expected one of {names})"
        )));
    };
    match &machine.user_data.written {
        Some(text) => {
            // A value may also have come through a resource, or with the output of Terraform.
            output::document(&secrets_of_variables(configuration).hidden(text));
            Ok(ExitCode::SUCCESS)
        }
        None => Err(Failure::input(format!(
            "`{wanted}` has no user data, or it is only known after `terraform apply` ({})",
            machine.user_data.site
        ))),
    }
}
