//! `rehearse lever`.

use std::process::ExitCode;

use clap::ValueEnum;
use nomad_harness::failure::Failure;
use nomad_harness::live_runs::{Lever, LeverFault, LiveRunRequest, LiveSession};
use rehearse_live::attach::AttachedMachines;
use rehearse_live::cluster::{AttachedAgent, LiveMachines, MachineError};
use rehearse_nomad::spec::AgentName;
use rehearse_plan::lists::joined;
use rehearse_scenario::runner::RunRequest;

use crate::context::Context;
use crate::live::{AttachArgs, Listing, Where, heal_command};
use crate::print::output::{self, OutputFormat};

/// Stop, kill or isolate one machine of a live AWS cluster.
///
/// A fault passes the same guard as a run: it needs a marked and healthy cluster, and a dry run, which is
/// the same command without `--yes`. Only `isolate` ends by itself, after an hour. `start`, `resume`,
/// `rejoin` and `rehearse heal` undo a fault, and are always allowed.
#[derive(clap::Args)]
pub struct LeverArgs {
    /// What to do.
    #[arg(value_enum)]
    lever: Action,
    /// The agent, e.g. `server-2`.
    agent: String,
    /// Where the cluster runs.
    #[arg(long, value_enum)]
    target: Where,
    #[command(flatten)]
    attach: AttachArgs,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Action {
    /// Stop the machine (EC2).
    Stop,
    /// Start the machine, or its Nomad service if the machine already runs.
    Start,
    /// Reboot the machine (EC2).
    Reboot,
    /// Delete the machine (EC2); only `terraform apply` creates a new one.
    Terminate,
    /// Kill the agent's process until `start` (Systems Manager or ssh).
    Kill,
    /// Freeze the agent's process (Systems Manager or ssh).
    Pause,
    /// Undo `pause` (Systems Manager or ssh).
    Resume,
    /// Cut the network between this agent and all others (Systems Manager or ssh).
    Isolate,
    /// Undo `isolate` (Systems Manager or ssh).
    Rejoin,
}

/// An action that ends a fault.
#[derive(Clone, Copy)]
enum Undo {
    Start,
    Resume,
    Rejoin,
}

/// Runs the command.
pub async fn run(args: LeverArgs, context: &Context) -> Result<ExitCode, Failure> {
    if args.target != Where::Aws {
        return Err(Failure::input(
            "`lever` works only on AWS: on this machine, use `stop` or a scenario",
        )
        .hint("rehearse stop NAME server-2"));
    }

    match args.lever {
        Action::Stop => inject(LeverFault::Stop, &args, context).await,
        Action::Reboot => inject(LeverFault::Reboot, &args, context).await,
        Action::Terminate => inject(LeverFault::Terminate, &args, context).await,
        Action::Kill => inject(LeverFault::Kill, &args, context).await,
        Action::Pause => inject(LeverFault::Pause, &args, context).await,
        Action::Isolate => inject(LeverFault::Isolate, &args, context).await,
        Action::Start => undo(Undo::Start, &args, context).await,
        Action::Resume => undo(Undo::Resume, &args, context).await,
        Action::Rejoin => undo(Undo::Rejoin, &args, context).await,
    }?;
    Ok(ExitCode::SUCCESS)
}

impl LeverArgs {
    fn verb(&self) -> String {
        let value = self.lever.to_possible_value();
        value.map_or(String::new(), |value| value.get_name().to_owned())
    }

    fn machine(&self, attached: &AttachedMachines) -> Result<AttachedAgent, Failure> {
        let name = AgentName(self.agent.clone());
        if let Some(machine) = attached.machine_called(&name)? {
            return Ok(machine.clone());
        }

        let machines = attached.attachment.agents.iter();
        let known = joined(machines.map(|machine| &machine.name), ", ");
        let problem =
            format!("no agent `{name}`, or it is down or not eligible (expected one of {known})");
        Err(Failure::input_line(&problem).hint("nomad server members; nomad node status"))
    }

    fn called(&self, machine: &AttachedAgent) -> String {
        format!("`{}` (`{}`)", self.agent, machine.instance_id)
    }
}

async fn inject(fault: LeverFault, args: &LeverArgs, context: &Context) -> Result<(), Failure> {
    let mut attached = args.attach.discover(context).await?;
    let machine = args.machine(&attached)?;
    let (verb, called) = (args.verb(), args.called(&machine));
    let lever = Lever {
        fault,
        title: format!("{verb} {} ({})", machine.name, machine.instance_id),
        agent: machine.name,
    };

    let request = LiveRunRequest {
        each_run: RunRequest::default(),
        repeat_options: &|_| String::new(),
        watched: None,
        replaceable: &[],
        allow_commands: false,
        has_names: true,
        stop_machines: true,
        is_dry_run: !args.attach.yes,
        heal_command: &heal_command(&context.invocation),
        local_program: None,
    };
    let session = LiveSession::on_aws(&mut attached, request).await;
    let mut listing = Listing::of_machines(&attached);
    let mut session = session.inspect_err(|_| {
        if !args.attach.yes {
            listing.print_list(context.format);
        }
    })?;

    let plan = session.plan_lever(&lever).await?;
    listing.add_cluster(&session);
    listing.add_lever(&plan);
    if !args.attach.yes {
        listing.print(context.format);
        return Ok(());
    }

    listing.announce();
    if let Some(warning) = session.pull_lever(&lever, plan).await? {
        output::message(&format!("warning: {warning}"));
    }
    print_done(&format!("{verb}: {called}"), context.format);
    Ok(())
}

/// Needs neither the mark, nor a dry run, nor a response from Nomad.
async fn undo(action: Undo, args: &LeverArgs, context: &Context) -> Result<(), Failure> {
    let attached = args.attach.discover_for_healing(context).await?;
    let machine = args.machine(&attached)?;
    let (verb, called) = (args.verb(), args.called(&machine));
    let listing = Listing::of_machines(&attached).would(vec![format!("{verb} {called}")]);
    if !args.attach.yes {
        listing.print(context.format);
        return Ok(());
    }

    listing.announce();
    let (machines, agent) = (attached.machines()?, &machine.name);
    let mut line = format!("{verb}: {called}");
    match action {
        Undo::Start => {
            let has_scripts = attached.without_scripts(agent).is_none();
            let address = start(&machines, agent, has_scripts).await?;
            line += &format!(", public address {address}");
        }
        Undo::Resume => machines.resume(agent).await?,
        Undo::Rejoin => machines.rejoin(agent).await?,
    }
    print_done(&line, context.format);
    Ok(())
}

/// Returns the machine's public address. Without scripts, only the machine can be started, not its Nomad service.
async fn start(
    machines: &LiveMachines,
    agent: &AgentName,
    has_scripts: bool,
) -> Result<String, MachineError> {
    let machine = if has_scripts {
        machines.start_all(agent).await?
    } else {
        machines.start(agent).await?
    };
    Ok(machine
        .public_ip
        .map_or("none".to_owned(), |ip| ip.to_string()))
}

fn print_done(line: &str, format: OutputFormat) {
    match format {
        OutputFormat::Json => output::json(&serde_json::json!({ "done": line })),
        OutputFormat::Text => output::line(line),
    }
}
