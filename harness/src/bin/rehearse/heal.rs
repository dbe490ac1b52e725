//! `rehearse heal`.

use std::process::ExitCode;

use nomad_harness::aws::{Instance, InstanceState};
use nomad_harness::causes::with_causes;
use nomad_harness::failure::Failure;
use nomad_harness::fault::Fault;
use nomad_harness::runner::{self, UndoScope, Undone};
use nomad_harness::step::journal::Change;
use nomad_harness::target::aws::{Done, Entry, LiveCluster, Machines, discover};
use rehearse_nomad::exit::Exit;

use super::live::{AttachArgs, Attached, Where};
use super::names;
use super::output::{self, Format};
use crate::context::Context;

/// Undo the faults of `inject`, and what a killed run left on a cluster.
///
/// Every fault is written to the cluster's heal journal before it is injected. This undoes all
/// entries that are left, the newest first. Running it twice is harmless. On AWS, a terminated
/// machine cannot be healed: `terraform apply` creates a new one, and `--forget` removes the entry.
#[derive(clap::Args)]
pub struct Args {
    /// The cluster on this machine.
    #[arg(default_value = names::default_cluster())]
    name: String,
    #[command(flatten)]
    by_option: names::ByOption,
    /// Where the cluster runs.
    #[arg(long, value_enum, default_value_t = Where::Docker)]
    target: Where,
    #[command(flatten)]
    attach: AttachArgs,
    /// Remove the entries of machines that no longer exist.
    #[arg(long, requires = "yes")]
    forget: bool,
}

/// Runs the command.
pub async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if args.target != Where::Aws {
        if args.attach.attach.is_some() || args.forget {
            return Err(Failure::input(
                "`--attach` and `--forget` need `--target aws`",
            ));
        }
        let name = context.cluster_name(&args.name, args.by_option.cluster.as_ref())?;
        return heal_local(&name, context).await;
    }
    let attached = args.attach.discover(context).await?;
    let machines = attached.machines(context)?;
    let entries = machines.unhealed();
    if !args.attach.yes {
        let would: Vec<String> = entries.iter().map(description).collect();
        attached.show(context.format, &would);
        return Ok(ExitCode::SUCCESS);
    }
    let mut outcome = Outcome::default();
    let (drains, by_aws): (Vec<_>, Vec<_>) = entries
        .into_iter()
        .partition(|entry| entry.done == Done::Drain);
    // An entry that must not be touched does not prevent the others from being healed.
    for entry in by_aws {
        let undone = match refusal(&attached, &entry) {
            Some(why) => Err(why),
            None => machines
                .undo(&entry)
                .await
                .map_err(|error| match error.hint() {
                    Some(hint) => format!("{}\n  hint: {hint}", with_causes(&error)),
                    None => with_causes(&error),
                }),
        };
        let forget = args.forget && undone.is_err() && is_machine_gone(&attached, &entry).await?;
        outcome.add(&machines, &entry, undone, forget)?;
    }
    let mut drained = Vec::new();
    for entry in drains {
        match refusal(&attached, &entry) {
            Some(why) => {
                let forget = args.forget && is_machine_gone(&attached, &entry).await?;
                outcome.add(&machines, &entry, Err(why), forget)?;
            }
            None => drained.push(entry),
        }
    }
    if !drained.is_empty() {
        // Machines that were stopped and started again have new addresses.
        let now = discover(&attached.attachment, &attached.aws).await?;
        match LiveCluster::new(machines, &now) {
            Ok(cluster) => {
                for entry in drained {
                    let undone = Fault::Drain.heal(&cluster, &entry.agent).await;
                    let undone = undone.map_err(|error| with_causes(&error));
                    outcome.add(cluster.machines(), &entry, undone, false)?;
                }
            }
            Err(error) => {
                let left = drained
                    .iter()
                    .map(|entry| format!("{}: {}", description(entry), with_causes(&error)));
                outcome.left.extend(left);
            }
        }
    }
    report(context.format, &outcome);
    Ok(outcome.code())
}

/// Heals a cluster on this machine.
async fn heal_local(name: &str, context: &Context) -> Result<ExitCode, Failure> {
    let cluster = context.open_complete(name).await?;
    // The lock fails if a scenario is running: its faults must stay.
    let _lock = context.root().lock(name)?;
    let Undone {
        undone,
        left,
        notes,
    } = runner::undo_remaining_changes(&cluster, UndoScope::All).await?;
    let texts = |all: &[Change]| all.iter().map(ToString::to_string).collect();
    let outcome = Outcome {
        healed: texts(&undone),
        left: texts(&left),
    };
    report(context.format, &outcome);
    notes.iter().for_each(|note| output::message(note));
    Ok(outcome.code())
}

/// Returns why an entry of the journal must not be undone, if there is a reason.
fn refusal(attached: &Attached, entry: &Entry) -> Option<String> {
    let (agent, id) = (&entry.agent, &entry.instance_id);
    let now = attached.attachment.agent(agent);
    if now.is_none_or(|now| now.instance_id != *id) {
        return Some(format!(
            "`{agent}` was the machine `{id}`, but is another machine in these Terraform outputs"
        ));
    }
    attached.discovery.refusal(agent)
}

/// Returns whether an entry can never be undone because its machine was terminated. If the machine exists, it still
/// has the fault, whatever the Terraform outputs say.
async fn is_machine_gone(attached: &Attached, entry: &Entry) -> Result<bool, Failure> {
    if entry.done == Done::Terminate {
        return Ok(true);
    }
    let found = attached
        .aws
        .instances(std::slice::from_ref(&entry.instance_id));
    let ended = |one: &Instance| {
        matches!(
            one.state,
            InstanceState::ShuttingDown | InstanceState::Terminated
        )
    };
    match found.await {
        Ok(found) => Ok(found.iter().all(ended)),
        Err(error) if error.is_no_such_instance() => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// The entries of the journal that were healed, and those that are left.
#[derive(Default)]
struct Outcome {
    healed: Vec<String>,
    left: Vec<String>,
}

impl Outcome {
    fn code(&self) -> ExitCode {
        match self.left.is_empty() {
            true => ExitCode::SUCCESS,
            false => Exit::Inconclusive.into(),
        }
    }

    /// Adds the result for an entry. With `forget`, removes a failed entry from the journal.
    fn add(
        &mut self,
        machines: &Machines,
        entry: &Entry,
        undone: Result<(), String>,
        forget: bool,
    ) -> Result<(), Failure> {
        match undone {
            Ok(()) => self.healed.push(description(entry)),
            Err(_) if forget => {
                machines.forget(entry)?;
                self.healed.push(format!("forget: {}", description(entry)));
            }
            Err(why) => self.left.push(format!("{}: {why}", description(entry))),
        }
        Ok(())
    }
}

/// Returns a line about an entry: the machine, its fault, and how that is undone.
fn description(entry: &Entry) -> String {
    let how = entry.done.undoing().unwrap_or("cannot be undone");
    format!(
        "`{}` (`{}`, {} since {}): {how}",
        entry.agent,
        entry.instance_id,
        entry.done.verb(),
        entry.at
    )
}

fn report(format: Format, Outcome { healed, left }: &Outcome) {
    match format {
        Format::Json => output::json(&serde_json::json!({ "healed": healed, "left": left })),
        Format::Text => {
            for line in healed {
                output::line(&format!("healed   {line}"));
            }
            for line in left {
                output::line(&format!("left     {line}"));
            }
            if healed.is_empty() && left.is_empty() {
                output::text("no faults to undo: the heal journal is empty");
            }
        }
    }
}
