//! `rehearse conformance`.

use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_cluster::local::LocalCluster;
use rehearse_cluster::progress::ProgressReporter;
use rehearse_conformance::{
    self, CaseOutcome, CaseVerdict, ConformanceAborted, ConformanceCase, ConformanceScore,
};
use rehearse_nomad::exit::Exit;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::target::{AgentState, Target as _};
use semver::Version;
use serde::Serialize;

use crate::cleanup;
use crate::context::Context;
use crate::options::cluster::ClusterArgs;
use crate::options::engines::{self, TargetArgs};
use crate::print::output::{self, OutputFormat};
use crate::signals;

/// Check whether a cluster behaves like Nomad, with more than 450 checks of its API and scheduling.
///
/// A conformance check is a statement that must hold on every Nomad cluster. If a simulated agent
/// returns HTTP 501, the check counts as broken. Exit code: 0 if no check is broken, 30 if one is, 31 if
/// an agent ended before all were checked.
#[derive(clap::Args)]
pub struct ConformanceArgs {
    /// Only checks whose name or topic contains this text. May be repeated.
    #[arg(long, value_name = "TEXT")]
    filter: Vec<String>,
    /// Only list the checks.
    #[arg(long)]
    list: bool,
    /// Check this cluster, and keep it [default: a new cluster, removed afterwards].
    #[arg(long = "cluster", value_name = "NAME")]
    on: Option<String>,
    /// Number of checks to run at the same time.
    #[arg(long, value_name = "NUMBER", default_value_t = 6)]
    parallel: usize,
    /// Multiply all timeouts by this, for slow machines.
    #[arg(long, value_name = "TIMES", default_value_t = 1)]
    patience: u32,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
}

/// Runs the command.
pub async fn run(args: ConformanceArgs, context: &Context) -> Result<ExitCode, Failure> {
    let cases = rehearse_conformance::cases();
    for text in &args.filter {
        if !cases.iter().any(|case| case.is_named(text)) {
            let problem = format!("no conformance check contains `{text}` in its name or topic");
            return Err(Failure::input(problem).hint("rehearse conformance --list"));
        }
    }
    if args.list {
        list(&cases, &args.filter, context.format);
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(name) = &args.on {
        let cluster = context.open(name).await?;
        args.cluster
            .check_network_of(&cluster, &context.invocation)
            .await?;
        let _lock = context.root().lock(name)?;
        // The cluster is kept, so after an interrupt the running checks must clean up.
        cleanup::set_goal(format!("the checks have cleaned up cluster `{name}`"));
        let interrupt = signals::interrupt();
        let end = check(&args, context, &cluster, &cases, interrupt).await?;
        return Ok(end.show(context.format));
    }
    let name = format!("conformance-{:08x}", rand::random::<u32>());
    let mut request = args
        .cluster
        .request(engines::runtime(args.target.target)?)?;
    request.spec.name.clone_from(&name);
    request.ephemeral = true;
    let cluster = nomad_harness::up::start(request, None, None, &context.host())
        .await?
        .cluster;
    // Prevents other commands from using the cluster. `tear_down` takes the lock itself.
    let lock = context.root().lock(&name)?;
    let end = tokio::select! {
        end = check(&args, context, &cluster, &cases, Interrupt::never()) => end,
        () = signals::interrupted() => Ok(End::Interrupted),
    };
    drop(lock);
    cluster.tear_down(&ProgressReporter::silent()).await?;
    Ok(end?.show(context.format))
}

async fn check(
    args: &ConformanceArgs,
    context: &Context,
    cluster: &LocalCluster,
    cases: &[ConformanceCase],
    interrupt: Interrupt,
) -> Result<End, Failure> {
    let engine = cluster.engine();
    let version: Version = engine.version.parse().map_err(|_| {
        let text = format!("invalid Nomad version `{}`", engine.version);
        Failure::input(text).hint("rehearse up --nomad-version VERSION")
    })?;
    let spec = &cluster.record().spec;
    let authority = cluster.folder().read_cli(&spec.region);
    let options = rehearse_conformance::ConformanceOptions {
        filter: args.filter.clone(),
        parallel: args.parallel,
        authority: authority.map_err(Failure::environment)?.0,
        datacenter: spec.datacenter.clone(),
        region: spec.region.clone(),
        patience: args.patience,
        interrupt,
    };
    output::progress(&format!("{}: checking", engine.label()));
    let quiet = context.format == OutputFormat::Json;
    let print = |outcome: &CaseOutcome| {
        if !quiet && let Some(line) = line(outcome) {
            output::progress(&line);
        }
    };
    match rehearse_conformance::check(cluster, cases, &version, &options, print).await {
        Ok(score) => Ok(End::Finished(score)),
        Err(unfinished) => Ok(End::early(*unfinished, cluster, args.on.is_some()).await),
    }
}

/// How the suite ended.
enum End {
    Finished(ConformanceScore),
    Inconclusive(Inconclusive),
    Interrupted,
}

/// The result if an agent no longer runs.
#[derive(Serialize)]
struct Inconclusive {
    /// The agent and the cause in the first line, then the end of its log.
    inconclusive: String,
    #[serde(flatten)]
    checked: ConformanceScore,
    not_checked: Vec<&'static str>,
    /// The name of the cluster, unless it is removed.
    #[serde(skip)]
    kept_cluster: Option<String>,
}

impl End {
    /// Reads why the suite did not finish. The cluster must still exist.
    async fn early(unfinished: ConformanceAborted, cluster: &LocalCluster, is_kept: bool) -> Self {
        let Some((agent, state)) = &unfinished.agent else {
            return Self::Interrupted;
        };
        let called = cluster.called(agent);
        Self::Inconclusive(Inconclusive {
            inconclusive: match state {
                AgentState::Exited {
                    oom_killed: true, ..
                } => format!("{called} was killed, because there was no memory left"),
                AgentState::Exited { code, .. } => cluster.ended(agent, *code).await.to_string(),
                AgentState::Paused => format!("{called} is paused"),
                AgentState::Gone | AgentState::Running => format!("{called} no longer exists"),
            },
            checked: unfinished.checked,
            not_checked: unfinished.unchecked.iter().map(|case| case.name).collect(),
            kept_cluster: is_kept.then(|| cluster.name().to_owned()),
        })
    }

    fn show(&self, format: OutputFormat) -> ExitCode {
        match (self, format) {
            (Self::Finished(score), OutputFormat::Json) => output::json(score),
            (Self::Finished(score), OutputFormat::Text) => output::text(&score.text()),
            (Self::Inconclusive(result), OutputFormat::Json) => output::json(result),
            (Self::Inconclusive(result), OutputFormat::Text) => output::text(&result.text()),
            (Self::Interrupted, _) => {}
        }
        ExitCode::from(match self {
            Self::Finished(score) if score.is_full() => Exit::Passed,
            Self::Finished(_) => Exit::Failed,
            Self::Inconclusive(_) => Exit::Inconclusive,
            Self::Interrupted => Exit::Interrupted,
        })
    }
}

impl Inconclusive {
    fn text(&self) -> String {
        let counts = self.checked.counts();
        let mut text = format!(
            "inconclusive: {}\n{}{}: {} checks not run; before that, {} kept, {} broken, {} not simulated",
            self.inconclusive,
            self.checked.problems(),
            self.checked.engine.label(),
            self.not_checked.len(),
            counts.kept,
            counts.broken,
            counts.not_simulated,
        );
        if let Some(name) = &self.kept_cluster {
            text.push_str(&format!(
                "\nJobs and settings of the suite may be left on the cluster.\n  hint: rehearse status {name}"
            ));
        }
        text
    }
}

/// Returns the line that is printed as soon as a law was checked.
fn line(outcome: &CaseOutcome) -> Option<String> {
    let word = match &outcome.kept {
        CaseVerdict::Yes => "kept",
        CaseVerdict::No { .. } => "BROKEN",
        CaseVerdict::NotSimulated { .. } => "not simulated",
        CaseVerdict::Exempt { .. } => return None,
    };
    let took = outcome.took_ms;
    Some(format!("{word:>13}  {} ({took} ms)", outcome.name))
}

/// A law in the output of `--list`.
#[derive(Serialize)]
struct Listed {
    name: &'static str,
    section: &'static str,
    versions: String,
}

fn list(cases: &[ConformanceCase], filter: &[String], format: OutputFormat) {
    let listed: Vec<_> = cases
        .iter()
        .filter(|case| filter.is_empty() || filter.iter().any(|text| case.is_named(text)))
        .map(|case| Listed {
            name: case.name,
            section: case.section,
            versions: versions(case),
        })
        .collect();
    if format == OutputFormat::Json {
        output::json(&listed);
        return;
    }
    let mut rows = Vec::new();
    for law in listed {
        rows.push(vec![law.section.into(), law.name.into(), law.versions]);
    }
    output::text(&output::table(&["Facts", "Check", "Versions"], &rows));
}

fn versions(case: &ConformanceCase) -> String {
    match (case.since.map(dotted), case.until.map(dotted)) {
        (None, None) => "all".to_owned(),
        (Some(since), None) => format!("from {since}"),
        (None, Some(until)) => format!("before {until}"),
        (Some(since), Some(until)) => format!("from {since}, before {until}"),
    }
}

fn dotted((major, minor, patch): (u64, u64, u64)) -> String {
    format!("{major}.{minor}.{patch}")
}
