//! `rehearse inject`.

use std::process::ExitCode;

use clap::builder::{PossibleValuesParser, TypedValueParser as _};
use nomad_harness::failure::Failure;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Target as _;
use rehearse_plan::lists::quoted;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::runner;

use crate::context::Context;
use crate::options::names;
use crate::print::output::{self, OutputFormat};

/// Break agents of a running cluster. `heal` undoes it.
///
/// The fault stays until `rehearse heal`, or until the next `run --cluster`. Exit code 31 if it had no
/// effect that could be seen.
#[derive(clap::Args)]
pub struct InjectArgs {
    /// The fault.
    #[arg(value_parser = faults())]
    fault: Fault,
    /// Names of agents, or one of: leader, follower, followers, minority, majority, servers,
    /// clients, everyone, consul-leader.
    #[arg(required = true)]
    agents: Vec<String>,
    #[command(flatten)]
    by_option: names::ClusterOption,
}

fn faults() -> impl clap::builder::TypedValueParser<Value = Fault> {
    let names = PossibleValuesParser::new(Fault::all().map(Fault::name));
    names.map(|name| Fault::named(&name).expect("it is one of the names"))
}

pub fn group(word: &str) -> Option<AgentSelector> {
    Some(match word {
        "leader" => AgentSelector::Leader,
        "follower" => AgentSelector::Follower,
        "followers" => AgentSelector::Followers,
        "minority" => AgentSelector::Minority,
        "majority" => AgentSelector::Majority,
        "servers" => AgentSelector::All(Role::Server),
        "clients" => AgentSelector::All(Role::Client),
        "consul-leader" => AgentSelector::ConsulLeader,
        "everyone" => AgentSelector::Everyone,
        _ => return None,
    })
}

/// Runs the command.
pub async fn run(args: InjectArgs, context: &Context) -> Result<ExitCode, Failure> {
    let (fault, mut agents) = (args.fault, args.agents);
    let name = context.cluster_name_from(None, args.by_option.cluster.as_ref())?;
    let cluster = context.open_complete(&name).await?;
    // A scenario that is running would blame the cluster for this fault.
    let _lock = context.root().lock(&name)?;
    agents.sort();
    agents.dedup();
    let on = match group(&agents[0]).filter(|_| agents.len() == 1) {
        Some(group) => group,
        None => AgentSelector::Named(cluster.named_with_companions(&agents)?),
    };
    nomad_harness::access::check_fault(&cluster, fault).await?;
    let undo = format!("rehearse heal {name}");
    let picked = match runner::inject_and_keep(&cluster, fault, &on).await {
        Ok(picked) => picked,
        Err(error) => {
            output::failure(&Failure::environment(error).hint(undo));
            return Ok(Exit::Inconclusive.into());
        }
    };
    let engine = cluster.engine();
    match context.format {
        OutputFormat::Json => output::json(
            &serde_json::json!({ "fault": fault, "agents": picked, "simulated": engine.simulated }),
        ),
        OutputFormat::Text => {
            let (agents, engine) = (quoted(&picked), engine.label());
            output::line(&format!(
                "injected `{fault}` into {agents} of cluster `{name}` ({engine})"
            ));
            output::progress(&format!("  to undo it: {undo}"));
            super::env::suggest_other_agent(&cluster, &picked);
        }
    }
    Ok(ExitCode::SUCCESS)
}
