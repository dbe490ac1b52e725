//! `rehearse plan --run`.

use std::path::Path;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use nomad_harness::from::user_data::UserDataHost;
use rehearse_first_boot::machines::boot_machines;
use rehearse_first_boot::{self, BootOptions, BootedMachine};
use rehearse_nomad::exit::Exit;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_plan::aws::AwsCluster;

use crate::context::Context;
use crate::print::output::{self, OutputFormat};

/// Runs the user data of every machine of the configuration in `dir`, and prints the results.
pub async fn run(
    cluster: &AwsCluster,
    secrets: &RunSecrets,
    dir: &Path,
    bench: &UserDataHost<'_>,
    options: &BootOptions,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let runs = boot_machines(
        cluster,
        dir,
        &*bench.docker,
        options,
        |booted: &BootedMachine| {
            if context.format == OutputFormat::Text {
                output::text(&secrets.hidden(&rehearse_first_boot::render(booted)));
            }
        },
    );
    let outcome = bench.unless_interrupted(&options.run, runs).await??;
    match context.format {
        OutputFormat::Json => output::json_without(secrets, &outcome),
        OutputFormat::Text => {
            for reason in &outcome.not_run {
                output::line(&format!("not run: {}", secrets.hidden(reason)));
            }
            if let Some(line) = &outcome.made_up_note {
                output::line(&secrets.hidden(line));
            }
            output::line(&format!(
                "{} run in `{}`, without network: downloads and secrets are placeholders",
                outcome.booted.len(),
                outcome.image
            ));
        }
    }
    Ok(output::exit_if(outcome.fails, Exit::Failed))
}
