//! `rehearse lever`.

use std::io::IsTerminal as _;
use std::process::ExitCode;

use clap::ValueEnum;
use nomad_harness::failure::Failure;
use nomad_harness::live_runs::HealthBeforeAction;
use rehearse_live::cluster::{LiveMachines, MachineError};
use rehearse_nomad::spec::AgentName;
use rehearse_plan::lists::joined;

use crate::context::Context;
use crate::live::{AttachArgs, Listing, Where};
use crate::print::output::{self, OutputFormat};

/// Stop, kill or isolate one machine of a live AWS cluster.
///
/// Without `--yes`, only shows the machine and whether the action is allowed. `rehearse heal` undoes
/// the action: it does not end by itself. An unhealthy cluster gives a warning. At a terminal, an action that
/// costs the servers their majority asks first.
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
    /// Reject a fault unless the cluster is known to be healthy, and its servers keep their majority.
    #[arg(long)]
    require_healthy: bool,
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

impl Action {
    /// Returns whether the action makes a fault that only a script can make and undo. It is refused unless
    /// scripts reach the machine. Actions that undo a fault are always tried.
    fn needs_scripts(self) -> bool {
        matches!(self, Self::Kill | Self::Pause | Self::Isolate)
    }
}

/// Runs the command.
pub async fn run(args: LeverArgs, context: &Context) -> Result<ExitCode, Failure> {
    if args.target != Where::Aws {
        return Err(Failure::input(
            "`lever` works only on AWS: on this machine, use `stop` or a scenario",
        )
        .hint("rehearse stop NAME server-2"));
    }
    let attached = args.attach.discover(context).await?;
    let agent = AgentName(args.agent.clone());
    if attached.is_left_alone(&agent) {
        let problem = format!("`{agent}` is left alone, because it is down or not eligible");
        return Err(Failure::input(problem).hint("nomad server members; nomad node status"));
    }
    let Some(machine) = attached.attachment.agent(&agent) else {
        let machines = attached.attachment.agents.iter();
        let known = joined(machines.map(|machine| &machine.name), ", ");
        return Err(Failure::input(format!(
            "no agent `{agent}` (expected one of {known})"
        )));
    };
    let possible = args.lever.to_possible_value();
    let verb = possible.as_ref().map_or("", |value| value.get_name());
    let without_scripts = attached.without_scripts(&agent);
    let has_scripts = without_scripts.is_none();
    let unavailable = without_scripts.filter(|_| args.lever.needs_scripts());
    attached.save_names(!args.attach.yes)?;
    if !matches!(args.lever, Action::Start | Action::Resume | Action::Rejoin)
        && unavailable.is_none()
    {
        check_health(
            &args,
            &HealthBeforeAction::before_hitting(machine, &attached).await?,
        )?;
    }
    let called = format!("`{agent}` (`{}`)", machine.instance_id);
    let would = match &unavailable {
        None => format!("{verb} {called}"),
        Some(_) => format!("refuse to {verb} {called}: it needs Systems Manager or ssh"),
    };
    let listing = Listing::of_machines(&attached).would(vec![would]);
    if !args.attach.yes {
        listing.print(context.format);
        return Ok(ExitCode::SUCCESS);
    }
    listing.announce();
    if let Some(why) = unavailable {
        return Err(
            Failure::input(format!("`{verb}` is not possible: {why}")).hint(
                "aws ssm describe-instance-information    # lists the machines that it reaches",
            ),
        );
    }
    let machines = attached.machines()?;
    let details = act(args.lever, &machines, &agent, has_scripts).await?;
    let line = format!("{verb}: {called}{details}");
    match context.format {
        OutputFormat::Json => output::json(&serde_json::json!({ "done": line })),
        OutputFormat::Text => output::line(&line),
    }
    Ok(ExitCode::SUCCESS)
}

fn check_health(args: &LeverArgs, health: &HealthBeforeAction) -> Result<(), Failure> {
    if args.require_healthy && !health.problems.is_empty() {
        let problem = format!("nothing was changed: {}", health.problems.join("; "));
        return Err(Failure::input_line(&problem)
            .hint("nomad operator autopilot health; nomad node status"));
    }
    for problem in health.problems.iter().chain(&health.warning) {
        output::message(&format!("warning: {problem}"));
    }
    if health.drains_itself && matches!(args.lever, Action::Stop | Action::Reboot) {
        output::message(
            "warning: `drain_on_shutdown` empties the node, and it stays ineligible until `nomad node eligibility -enable`",
        );
    }
    if health.costs_majority
        && args.attach.yes
        && std::io::stdin().is_terminal()
        && std::io::stderr().is_terminal()
    {
        output::message("Type `yes` to leave the cluster without a leader.");
        let answer = std::io::stdin().lines().next().and_then(Result::ok);
        if answer.unwrap_or_default().trim() != "yes" {
            return Err(Failure::input("nothing was changed"));
        }
    }
    Ok(())
}

/// Performs the action. Returns details for the message. Without scripts, `start` can only start the machine,
/// not its Nomad service.
async fn act(
    action: Action,
    machines: &LiveMachines,
    agent: &AgentName,
    has_scripts: bool,
) -> Result<String, MachineError> {
    match action {
        Action::Stop => machines.stop(agent).await?,
        Action::Start => {
            let machine = if has_scripts {
                machines.start_all(agent).await?
            } else {
                machines.start(agent).await?
            };
            let ip = machine
                .public_ip
                .map_or("none".to_owned(), |ip| ip.to_string());
            return Ok(format!(", public address {ip}"));
        }
        Action::Reboot => machines.reboot(agent).await?,
        Action::Terminate => machines.terminate(agent).await?,
        Action::Kill => machines.kill(agent).await?,
        Action::Pause => machines.pause(agent).await?,
        Action::Resume => machines.resume(agent).await?,
        Action::Isolate => {
            let others = machines.attachment().agents.iter();
            let others = others.filter(|other| other.name != *agent);
            let peers: Vec<_> = others.map(|other| other.private_ip).collect();
            machines.isolate(agent, &peers).await?;
        }
        Action::Rejoin => machines.rejoin(agent).await?,
    }
    Ok(String::new())
}
