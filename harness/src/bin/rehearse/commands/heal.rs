//! `rehearse heal`.

use std::process::ExitCode;

use nomad_harness::failure::Failure;
use nomad_harness::live_runs::{self, HealOutcome};
use rehearse_live::attach::DiscoveredCluster;
use rehearse_nomad::exit::Exit;
use rehearse_scenario::runner::{self, UndoScope};

use crate::context::Context;
use crate::live::{AttachArgs, Listing, Where};
use crate::options::names;
use crate::print::output::{self, OutputFormat};

/// Undo the faults of `inject`, and what a killed run left on a cluster.
///
/// Every fault is written to the cluster's heal journal before it is injected. This undoes all
/// entries that are left, the newest first. On a live cluster, it also finds what runs on other computers
/// have left. Running it twice is harmless. On AWS, a terminated
/// machine cannot be healed: `terraform apply` creates a new one, and `--forget` removes the entry.
#[derive(clap::Args)]
pub struct HealArgs {
    #[command(flatten)]
    cluster: names::ClusterName,
    /// Where the cluster runs.
    #[arg(long, value_enum, default_value_t = Where::Docker)]
    target: Where,
    #[command(flatten)]
    attach: AttachArgs,
    /// Remove the entries of machines that no longer exist, and of jobs that Nomad does not take back.
    #[arg(long, requires = "yes")]
    forget: bool,
}

/// Runs the command.
pub async fn run(args: HealArgs, context: &Context) -> Result<ExitCode, Failure> {
    let attach = &args.attach;
    let outcome = match args.target {
        Where::Aws | Where::Nomad if !attach.yes => {
            dry_run(&args, context).await?.print(context.format);
            return Ok(ExitCode::SUCCESS);
        }
        Where::Aws => {
            live_runs::heal_on_aws(&attach.discover_for_healing(context).await?, args.forget)
                .await?
        }
        Where::Nomad => live_runs::heal_by_address(&attach.operator(context), args.forget).await?,
        Where::Docker | Where::Process => heal_local(&args, context).await?,
    };
    report(context.format, &outcome);
    output::each_message(&outcome.notes);
    let is_done = outcome.left.is_empty();
    Ok(output::exit_if(!is_done, Exit::Inconclusive))
}

async fn dry_run(args: &HealArgs, context: &Context) -> Result<Listing, Failure> {
    if args.target == Where::Aws {
        let attached = args.attach.discover_for_healing(context).await?;
        let would = live_runs::to_undo_on_aws(&attached).await?;
        return Ok(Listing::of_machines(&attached).would(would));
    }
    let discovered = DiscoveredCluster::of_address(&args.attach.operator(context)).await?;
    Ok(Listing::of_address(&discovered).would(live_runs::to_undo_by_address(&discovered).await?))
}

/// Heals a cluster on this machine.
async fn heal_local(args: &HealArgs, context: &Context) -> Result<HealOutcome, Failure> {
    if args.attach.attach.is_some() || args.forget {
        return Err(Failure::input(
            "`--attach` and `--forget` need `--target aws`",
        ));
    }
    let name = context.cluster_name(&args.cluster)?;
    let cluster = context.open_complete(&name).await?;
    // The lock fails if a scenario is running: its faults must stay.
    let _lock = context.root().lock(&name)?;
    let mut outcome = HealOutcome::default();
    outcome.add_undone(runner::undo_leftovers(&cluster, UndoScope::All).await?);
    Ok(outcome)
}

fn report(format: OutputFormat, outcome: &HealOutcome) {
    let (healed, left, kept) = (&outcome.healed, &outcome.left, &outcome.kept);
    match format {
        OutputFormat::Json => {
            output::json(&serde_json::json!({ "healed": healed, "left": left, "kept": kept }))
        }
        OutputFormat::Text => {
            for (word, lines) in [("healed", healed), ("left", left), ("kept", kept)] {
                for line in lines {
                    output::line(&format!("{word:<8} {line}"));
                }
            }
            if healed.is_empty() && left.is_empty() && kept.is_empty() {
                output::text("no faults to undo: the heal journal is empty");
            }
        }
    }
}
