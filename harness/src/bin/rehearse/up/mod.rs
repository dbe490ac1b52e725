//! `rehearse up`.

mod differences;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::builder::FalseyValueParser;
use futures::FutureExt as _;
use nomad_harness::boot::from_terraform::{BootResults, Coverage, Draft, FromOptions};
use nomad_harness::docker::DockerEngine;
use nomad_harness::failure::Failure;
use nomad_harness::jobs::{self, Outcome};
use nomad_harness::runs::ignored_settings;
use nomad_harness::spec::{Adoption, ClusterSpec, Role};
use nomad_harness::target::docker::{DockerCluster, Options, bring_up};
use nomad_harness::target::{AgentInfo, EngineInfo, Target as _};
use rehearse_nomad::exit::Exit;
use serde::Serialize;

use super::cluster_args::ClusterArgs;
use super::engines::TargetArgs;
use super::job::JobArgs;
use super::live::Where;
use super::names;
use super::output::{self, Format};
use super::plan::ValueArgs;
use super::signals::interrupted;
use super::user_data;
use super::view::View;
use crate::context::Context;

/// Start a secured cluster, and wait until it is ready.
#[derive(clap::Args)]
pub struct Args {
    /// The cluster's name.
    #[arg(default_value = names::default_cluster())]
    name: String,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Start the agents of a Terraform configuration for AWS, with the same names and
    /// configuration. Prints the settings that must differ here.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["servers", "clients", "server_arch", "client_arch", "agent_arch", "region", "datacenter"])]
    from: Option<PathBuf>,
    /// Image in which the machines' user data runs [default: one made from this machine's shell and
    /// common programs].
    #[arg(long, requires = "from", value_name = "REFERENCE")]
    boot_image: Option<String>,
    /// Leave out this machine, e.g. a bastion, by its name or address. May be repeated.
    #[arg(long, requires = "from", value_name = "MACHINE")]
    leave_out: Vec<String>,
    /// Start the machines of this region, if the configuration has servers in several [default: the
    /// authoritative region, or the one with most servers].
    #[arg(long, requires = "from", value_name = "NAME")]
    only_region: Option<String>,
    /// Open all ports between agents, even those that the security groups close.
    #[arg(long, requires = "from")]
    open_ports: bool,
    /// Let the agents find each other by fixed addresses, whatever their configuration says, instead
    /// of simulating the AWS API for them.
    #[arg(long, requires = "from")]
    static_join: bool,
    #[command(flatten)]
    values: ValueArgs,
    #[command(flatten)]
    jobs: JobArgs,
    /// If the cluster does not come up, keep its containers, to look at their logs.
    #[arg(long)]
    keep: bool,
    /// Exit with 31 if the agents are simulated, or none has the configuration of `--from`.
    #[arg(long, value_parser = FalseyValueParser::new())]
    strict: bool,
    /// Print each setting that differs from the configuration of `--from`.
    #[arg(long, hide_short_help = true, value_parser = FalseyValueParser::new())]
    verbose: bool,
}

/// What `--format json` prints.
#[derive(Serialize)]
struct Up<'a> {
    name: &'a str,
    engine: &'a EngineInfo,
    ready_after_ms: u128,
    subnet: String,
    agents: &'a [AgentInfo],
    folder: String,
    env: BTreeMap<&'static str, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    adoption: Option<&'a Adoption>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    jobs: &'a [Outcome],
}

/// Runs the command.
pub async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let start = Instant::now();
    let template = args.cluster.template()?;
    let (mut spec, request) = template.cluster(&args.name, &template.size_for_all());
    let mut boot_results = BootResults::new(args.boot_image.clone());
    let filled = match &args.from {
        Some(from) => Some(fill_spec(&args, from, &mut spec, &mut boot_results, context).await?),
        None => None,
    };
    let (docker, coverage) = filled.unzip();
    let jobs = args.jobs.read(&mut spec, template.may_grow())?;
    // Finds invalid options before Docker is asked.
    spec.validate()
        .map_err(nomad_harness::target::docker::UpError::Spec)?;
    let docker = match docker {
        Some(docker) => docker,
        None => args.target.engine(context).await?,
    };
    let options = Options {
        timeout: args.cluster.timeout,
        keep: args.keep,
        ephemeral: false,
    };
    let view = View::new();
    let cluster = bring_up(
        &spec,
        &request,
        &options,
        &context.environment,
        docker,
        view.progress(),
        interrupted().boxed(),
    )
    .await?;
    drop(view);
    let ready_after = start.elapsed();
    if args.from.is_some() {
        boot_results.write(cluster.folder());
    }
    for warning in ignored_settings::warnings(&cluster).await {
        output::message(&format!("warning: {warning}"));
    }
    let jobs = jobs.start(&cluster, &output::progress).await?;
    report(
        &cluster,
        ready_after,
        &jobs,
        coverage.as_ref(),
        args.verbose,
        context.format,
    );
    let weakness = match coverage.is_some_and(|one| one.own_agents == 0) {
        true => Some("no agent has your configuration"),
        false => cluster
            .engine()
            .simulated
            .then_some("the agents are simulated"),
    };
    match (jobs::exit_code(&jobs), weakness) {
        (Exit::Passed, Some(why)) if args.strict => {
            output::message(&format!("error: `--strict` was given, but {why}"));
            Ok(Exit::Inconclusive.into())
        }
        (exit, _) => Ok(exit.into()),
    }
}

/// Fills the specification with the agents of a Terraform configuration. Returns the engine that ran their user data.
async fn fill_spec(
    args: &Args,
    dir: &Path,
    spec: &mut ClusterSpec,
    results: &mut BootResults,
    context: &Context,
) -> Result<(Arc<dyn DockerEngine>, Coverage), Failure> {
    if args.target.target == Some(Where::Process) {
        let problem = "`--from` runs the machines' user data in a container: it needs Docker";
        return Err(Failure::input(problem));
    }
    let (configuration, aws, notes) = args.values.read_counted(dir, false)?;
    let options = FromOptions {
        dir,
        inputs: args.values.inputs_for_placeholders(dir)?,
        leave_out: &args.leave_out,
        only_region: args.only_region.as_deref(),
        open_ports: args.open_ports,
        static_join: args.static_join,
    };
    let mut draft = Draft::new(configuration, aws, notes, options)?;
    args.values.add_downloads(draft.machines())?;
    let docker = context.docker().await?;
    let booted =
        user_data::read_agent_files(draft.machines(), dir, results, docker.as_ref(), context)
            .await?;
    Ok((docker, draft.finish(booted, spec)?))
}

fn report(
    cluster: &DockerCluster,
    after: Duration,
    jobs: &[Outcome],
    coverage: Option<&Coverage>,
    verbose: bool,
    format: Format,
) {
    let variables = nomad_harness::runs::nomad_variables(cluster, &cluster.agents()[0]);
    if format == Format::Json {
        output::json(&Up {
            name: cluster.name(),
            engine: cluster.engine(),
            ready_after_ms: after.as_millis(),
            subnet: cluster.record().subnet.to_string(),
            agents: cluster.agents(),
            folder: cluster.folder().path().display().to_string(),
            env: variables,
            adoption: cluster.record().spec.adoption.as_ref(),
            jobs,
        });
        return;
    }
    let from = cluster.record().spec.adoption.as_ref().zip(coverage);
    if let Some((adoption, coverage)) = from {
        output::lines(&differences::text(adoption, coverage, verbose));
    }
    for job in jobs {
        output::lines(&job.text());
    }
    let name = cluster.name();
    let argument = if name == names::default_cluster() {
        String::new()
    } else {
        format!(" {name}")
    };
    let state = match coverage {
        Some(coverage) if coverage.own_agents == 0 => "runs without your configuration",
        _ => "is ready",
    };
    output::text(&format!(
        "cluster `{name}` {state} after {:.1} s: {}, {}, {}{}\n  \
         eval \"$(rehearse env{argument})\"    # then nomad, curl and Terraform use it\n  \
         rehearse status{argument}\n  \
         rehearse down{argument}",
        after.as_secs_f64(),
        counted(cluster, Role::Server),
        counted(cluster, Role::Client),
        regions(cluster),
        cluster.engine().label(),
    ));
    if let Some((adoption, coverage)) = from {
        output::text(&differences::tested(
            adoption,
            coverage,
            cluster.engine().simulated,
        ));
    }
}

/// Lists the regions, if there are several.
fn regions(cluster: &DockerCluster) -> String {
    match cluster.regions().as_slice() {
        [_] => String::new(),
        several => format!("regions {}, ", several.join(", ")),
    }
}

/// Returns the number of agents of a role and their platform, e.g. `3 servers on s390x (emulated)`.
fn counted(cluster: &DockerCluster, role: Role) -> String {
    let mut platforms: BTreeMap<String, usize> = BTreeMap::new();
    for agent in cluster.agents().iter().filter(|agent| agent.role == role) {
        *platforms.entry(agent.platform()).or_default() += 1;
    }
    let text = |(platform, count): (&String, &usize)| match count {
        1 => format!("1 {role} on {platform}"),
        _ => format!("{count} {role}s on {platform}"),
    };
    if platforms.is_empty() {
        let adoption = cluster.record().spec.adoption.iter();
        let mut agents = adoption.flat_map(|adoption| &adoption.agents);
        return match role == Role::Client && agents.any(|agent| agent.is_client) {
            true => "each is also a client".to_owned(),
            false => format!("no {role}s"),
        };
    }
    let texts: Vec<String> = platforms.iter().map(text).collect();
    texts.join(", ")
}
