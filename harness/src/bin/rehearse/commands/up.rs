//! `rehearse up`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::builder::FalseyValueParser;
use nomad_harness::access::{lasting_agent, nomad_variables};
use nomad_harness::deploy::read_for_new_cluster;
use nomad_harness::deploy::{self, JobStartOutcome};
use nomad_harness::failure::Failure;
use nomad_harness::from::differences;
use nomad_harness::host::CallingProgram;
use nomad_harness::up;
use rehearse_cluster::local::{ClusterRequest, JobNetwork, LocalCluster};
use rehearse_first_boot::from_terraform::ConfigurationCoverage;
use rehearse_nomad::accept::withholds_pass;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::spec::{Adoption, Role};
use rehearse_nomad::target::{AgentInfo, EngineInfo, Target as _};
use rehearse_scenario::report::Verdict;
use serde::Serialize;

use crate::command_line::demonstration::is_demonstration;
use crate::context::Context;
use crate::options::cluster::ClusterArgs;
use crate::options::engines::TargetArgs;
use crate::options::from::BootArgs;
use crate::options::jobs::JobArgs;
use crate::options::names;
use crate::options::upgrade::check_region;
use crate::print::output::{self, OutputFormat};
use crate::print::terminal::TerminalPrinter;
use crate::{cleanup, signals};

const HOW_TO_OPEN: &str =
    "the network of tasks is closed; `up --allow-host HOST` or `--job-network open` opens it";

/// Start a secured cluster, and wait until it is ready.
#[derive(clap::Args)]
pub struct UpArgs {
    /// The cluster's name.
    #[arg(default_value = names::default_cluster())]
    name: String,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Boot the machines of a Terraform configuration for AWS, and keep the cluster that they form.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["servers", "clients", "server_arch", "client_arch", "agent_arch", "region", "datacenter"])]
    from: Option<PathBuf>,
    /// Start only servers, with the state in this file of `nomad operator snapshot save`. None of its tasks runs.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["from", "clients", "consul", "consul_binary", "consul_version", "vault", "vault_binary", "vault_version"])]
    snapshot: Option<PathBuf>,
    #[command(flatten)]
    boot: BootArgs,
    #[command(flatten)]
    jobs: JobArgs,
    /// If the cluster does not come up, keep its containers, to look at their logs.
    #[arg(long)]
    keep: bool,
    /// Exit with 31 if there is an assumption about production that no `--fact` confirms.
    #[arg(long, value_parser = FalseyValueParser::new())]
    strict: bool,
    /// Print each setting that differs from the configuration of `--from`, and each change to a job.
    #[arg(long, hide_short_help = true, value_parser = FalseyValueParser::new())]
    verbose: bool,
}

impl UpArgs {
    async fn request(&self, context: &Context) -> Result<ClusterRequest, Failure> {
        let is_demonstration = is_demonstration(context, &[]);
        let mut request = context
            .cluster_request(&self.cluster, self.target.target, is_demonstration)
            .await?;
        request.spec.name.clone_from(&self.name);
        request.keep = self.keep;
        if let Some(path) = &self.snapshot {
            let snapshot = nomad_harness::runs::read_snapshot(path)?;
            check_region(&request, &snapshot, context)?;
            request.restore(snapshot);
        }
        self.jobs.add_client_data(&mut request, context)?;
        Ok(request)
    }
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
    #[serde(skip_serializing_if = "Option::is_none")]
    coverage: Option<&'a ConfigurationCoverage>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    jobs: &'a [JobStartOutcome],
}

/// Returns `None` if it was interrupted.
async fn start_jobs(
    jobs: deploy::JobsToStart,
    cluster: &LocalCluster,
) -> Result<Option<Vec<JobStartOutcome>>, Failure> {
    let name = cluster.name();
    cleanup::set_goal(format!("cluster `{name}` responds"));
    tokio::select! {
        biased;
        started = jobs.start(cluster, &output::progress) => started.map(Some),
        () = signals::interrupted() => {
            output::message(&format!("interrupted while the jobs were starting; cluster `{name}` stays"));
            output::message(&format!("  hint: rehearse down {name}"));
            Ok(None)
        }
    }
}

/// Runs the command.
pub async fn run(mut args: UpArgs, context: &Context) -> Result<ExitCode, Failure> {
    let start = Instant::now();
    if args.cluster.like.is_some() {
        args.from = None;
    }
    let mut request = args.request(context).await?;
    let terraform = args
        .from
        .as_ref()
        .map(|dir| args.boot.terraform(dir, &args.cluster.network))
        .transpose()?;
    let mut jobs = args.jobs.read()?;
    jobs.files.given.criteria = context.criteria();
    // Only its configuration says which Nomad such a cluster gets.
    if terraform.is_none() || request.engine.names_nomad() {
        read_for_new_cluster(&jobs.files.all(), &request, &context.host()).await?;
    }
    jobs.files.check_for(&request, &[])?;
    if terraform.is_none() {
        jobs.files.add_companions(&mut request);
    }
    let host = CallingProgram {
        printer: if args.verbose {
            &TerminalPrinter::VERBOSE
        } else {
            &TerminalPrinter::DETAILED
        },
        ..context.host()
    };
    let is_closed = request.job_network == JobNetwork::Closed(Vec::new());
    let started = up::start(request, terraform.as_ref(), Some(&jobs.files), &host).await?;
    let ready_after = start.elapsed();
    let Some(jobs) = start_jobs(jobs, &started.cluster).await? else {
        return Ok(Exit::Interrupted.into());
    };
    report(&started, ready_after, &jobs, args.verbose, context.format).await;
    let has_tasks = terraform.is_none() && !started.cluster.has_snapshot();
    if is_closed && has_tasks {
        output::message(HOW_TO_OPEN);
    }

    let (criteria, findings) = (
        context.criteria(),
        jobs.iter().flat_map(|job| &job.findings),
    );
    output::each_message(deploy::note_on_unused(&criteria, findings).as_slice());

    let mut of_boot = Vec::from_iter(started.assumptions().cloned());
    criteria.apply(&mut of_boot);
    for doubt in of_boot.iter().filter(|found| withholds_pass(found)) {
        output::message(&escape::line(&doubt.to_string()));
    }
    let of_cluster = deploy::verdict_with(Verdict::Passed, &of_boot);
    let verdict = Verdict::combine(
        jobs.iter()
            .map(JobStartOutcome::verdict)
            .chain([of_cluster]),
    );
    Ok(verdict.exit_code().into())
}

async fn report(
    started: &up::ReadyCluster,
    after: Duration,
    jobs: &[JobStartOutcome],
    verbose: bool,
    format: OutputFormat,
) {
    let (cluster, coverage) = (&started.cluster, started.coverage.as_ref());
    if format == OutputFormat::Json {
        if cluster.is_tunnelled() {
            output::message(super::env::NO_LASTING_ADDRESS);
        }
        let variables = nomad_variables(cluster, &lasting_agent(cluster).await);
        output::json(&Up {
            name: cluster.name(),
            engine: cluster.engine(),
            ready_after_ms: after.as_millis(),
            subnet: cluster.record().subnet.to_string(),
            agents: cluster.agents(),
            folder: cluster.folder().path().display().to_string(),
            env: variables,
            adoption: cluster.record().spec.adoption.as_ref(),
            coverage,
            jobs,
        });
        return;
    }
    let from = cluster.record().spec.adoption.as_ref().zip(coverage);
    if cluster.has_snapshot() {
        output::line(rehearse_cluster::local::snapshot::NOTE);
    }
    for job in jobs {
        output::text(&job.text(verbose));
    }
    let name = cluster.name();
    let after = format!("after {:.1} s", after.as_secs_f64());
    let state = match coverage.and_then(ConfigurationCoverage::why_not_ready) {
        Some(why) => format!("started {after}, but {why}"),
        None => format!("is ready {after}"),
    };
    output::line(&format!(
        "cluster `{name}` {state}: {}, {}, {}{}",
        counted(cluster, Role::Server),
        counted(cluster, Role::Client),
        regions(cluster),
        cluster.engine().label()
            + &cluster
                .companions_label()
                .map(|label| format!(", {label}"))
                .unwrap_or_default(),
    ));
    for command in next_commands(cluster) {
        output::line(&format!("  {command}"));
    }
    if let Some((adoption, coverage)) = from {
        output::text(&differences::tested(adoption, coverage, verbose));
    }
}

/// Returns the commands with which the user can go on.
fn next_commands(cluster: &LocalCluster) -> Vec<String> {
    let argument = if cluster.name() == names::default_cluster() {
        String::new()
    } else {
        format!(" {}", cluster.name())
    };
    let mut commands = vec![if cluster.is_tunnelled() {
        format!("rehearse proxy{argument} -- COMMAND    # for nomad and Terraform")
    } else {
        format!("eval \"$(rehearse env{argument})\"    # then nomad and Terraform use it")
    }];
    // Simulated agents have no web UI.
    if !cluster.engine().simulated {
        commands.push(format!("rehearse ui{argument}    # opens Nomad's web UI"));
    }
    commands.push(format!("rehearse status{argument}"));
    commands.push(format!("rehearse down{argument}"));
    commands
}

/// Lists the regions, if there are several.
fn regions(cluster: &LocalCluster) -> String {
    match cluster.regions().as_slice() {
        [_] => String::new(),
        several => format!("regions {}, ", several.join(", ")),
    }
}

/// Returns the number of agents of a role and their platform, e.g. `3 servers on s390x (emulated)`.
fn counted(cluster: &LocalCluster, role: Role) -> String {
    let mut platforms: BTreeMap<String, usize> = BTreeMap::new();
    for agent in cluster.agents().iter().filter(|agent| agent.role == role) {
        *platforms.entry(agent.platform()).or_default() += 1;
    }
    if platforms.is_empty() {
        let adoption = cluster.record().spec.adoption.iter();
        let mut agents = adoption.flat_map(|adoption| &adoption.agents);
        return if role == Role::Client && agents.any(|agent| agent.is_client) {
            "each is also a client".to_owned()
        } else {
            format!("no {role}s")
        };
    }
    let mut texts = Vec::new();
    for (platform, count) in platforms {
        texts.push(match count {
            1 => format!("1 {role} on {platform}"),
            _ => format!("{count} {role}s on {platform}"),
        });
    }
    texts.join(", ")
}
