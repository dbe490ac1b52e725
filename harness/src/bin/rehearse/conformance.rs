//! `rehearse conformance`.

use std::process::ExitCode;
use std::sync::Arc;

use nomad_harness::conformance::{self, Case, Kept, Outcome, Score};
use nomad_harness::docker::DockerEngine;
use nomad_harness::progress::Progress;
use nomad_harness::runner::Interrupt;
use nomad_harness::target::Target as _;
use nomad_harness::target::docker::{
    DockerCluster, Options as UpOptions, UpError, bring_up, tear_down,
};
use semver::Version;
use serde::Serialize;

use super::Context;
use super::cluster_args::ClusterArgs;
use super::engines::TargetArgs;
use super::failure::Failure;
use super::output::{self, Format};
use super::runs;
use super::signals;
use super::view::View;

/// Exit code when a law was broken.
const BROKEN: u8 = 30;

/// Check whether a cluster behaves like Nomad, with more than 450 laws about its API and scheduling.
///
/// A law is a statement that must hold on every Nomad cluster. `docs/nomad-facts.md` explains the
/// topics. If a simulated agent answers HTTP 501, the law counts as broken. Exit code: 0 if no law
/// is broken, otherwise 30.
#[derive(clap::Args)]
pub struct Args {
    /// Only laws whose name or topic contains this text. May be repeated.
    #[arg(long, value_name = "TEXT")]
    filter: Vec<String>,
    /// Only list the laws.
    #[arg(long)]
    list: bool,
    /// Check this cluster, and keep it [default: a new cluster, removed afterwards].
    #[arg(long, visible_alias = "cluster", value_name = "NAME")]
    on: Option<String>,
    /// Number of laws to check at the same time.
    #[arg(long, value_name = "NUMBER", default_value_t = 6)]
    parallel: usize,
    /// Multiply all time limits by this, for slow machines.
    #[arg(long, value_name = "TIMES", default_value_t = 1)]
    patience: u32,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
}

/// Runs the command.
pub async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let cases = conformance::cases();
    let named = |text: &String| cases.iter().any(|case| case.is_named(text));
    if let Some(unknown) = args.filter.iter().find(|text| !named(text)) {
        let problem = format!("no law contains `{unknown}` in its name or topic");
        return Err(Failure::input(problem).hint("rehearse conformance --list"));
    }
    if args.list {
        list(&cases, &args.filter, context.format);
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(name) = &args.on {
        let cluster = context.open(name).await?;
        let _lock = context.root().lock(name)?;
        // The cluster is kept, so after an interrupt the running checks must clean up.
        let interrupt = runs::interrupt();
        let score = check(&args, context, &cluster, &cases, interrupt.clone()).await?;
        return Ok(match interrupt.is_raised() {
            true => ExitCode::from(130),
            false => show(&score, context.format),
        });
    }
    let name = format!("conformance-{:08x}", rand::random::<u32>());
    let docker = args.target.engine(context).await?;
    let cluster = create(&args, context, &name, docker.clone()).await?;
    // Prevents other commands from using the cluster. `tear_down` takes the lock itself.
    let lock = context.root().lock(&name)?;
    let score = tokio::select! {
        score = check(&args, context, &cluster, &cases, Interrupt::never()) => Some(score),
        () = signals::interrupted() => None,
    };
    drop((cluster, lock));
    tear_down(&name, docker.as_ref(), &context.root(), &Progress::silent()).await?;
    match score {
        Some(score) => Ok(show(&score?, context.format)),
        None => Ok(ExitCode::from(130)),
    }
}

/// Creates the cluster.
async fn create(
    args: &Args,
    context: &Context,
    name: &str,
    docker: Arc<dyn DockerEngine>,
) -> Result<DockerCluster, Failure> {
    let (spec, request) = args.cluster.read(name)?;
    spec.validate().map_err(UpError::Spec)?;
    let options = UpOptions {
        timeout: args.cluster.timeout,
        keep: false,
        ephemeral: true,
    };
    let view = View::new();
    let cluster = bring_up(
        &spec,
        &request,
        &options,
        &context.environment,
        docker,
        view.progress(),
        Box::pin(signals::interrupted()),
    );
    Ok(cluster.await?)
}

async fn check(
    args: &Args,
    context: &Context,
    cluster: &DockerCluster,
    cases: &[Case],
    interrupt: Interrupt,
) -> Result<Score, Failure> {
    let engine = cluster.engine();
    let version: Version = engine.version.parse().map_err(|_| {
        let text = format!("invalid Nomad version `{}`", engine.version);
        Failure::input(text).hint("rehearse up --nomad-version VERSION")
    })?;
    let spec = &cluster.record().spec;
    let authority = cluster.folder().read_cli(&spec.region);
    let options = conformance::Options {
        filter: args.filter.clone(),
        parallel: args.parallel,
        authority: authority.map_err(Failure::environment)?.0,
        datacenter: spec.datacenter.clone(),
        region: spec.region.clone(),
        patience: args.patience,
        interrupt,
    };
    output::progress(&format!("{}: checking", engine.label()));
    let quiet = context.format == Format::Json;
    let print = |outcome: &Outcome| {
        if let Some(line) = line(outcome).filter(|_| !quiet) {
            output::progress(&line);
        }
    };
    Ok(conformance::run(cluster, cases, &version, &options, print).await)
}

/// Returns the line that is printed as soon as a law was checked.
fn line(outcome: &Outcome) -> Option<String> {
    let word = match &outcome.kept {
        Kept::Yes => "kept",
        Kept::No { .. } => "BROKEN",
        Kept::NotSimulated { .. } => "not simulated",
        Kept::Exempt { .. } => return None,
    };
    let took = outcome.took_ms;
    Some(format!("{word:>13}  {} ({took} ms)", outcome.name))
}

fn show(score: &Score, format: Format) -> ExitCode {
    match format {
        Format::Json => output::json(score),
        Format::Text => output::text(&score.text()),
    }
    if score.is_full() {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(BROKEN)
    }
}

/// A law in the output of `--list`.
#[derive(Serialize)]
struct Listed {
    name: &'static str,
    section: &'static str,
    versions: String,
}

fn list(cases: &[Case], filter: &[String], format: Format) {
    let named = |case: &&Case| filter.is_empty() || filter.iter().any(|text| case.is_named(text));
    let listed: Vec<_> = cases
        .iter()
        .filter(named)
        .map(|case| Listed {
            name: case.name,
            section: case.section,
            versions: versions(case),
        })
        .collect();
    if format == Format::Json {
        output::json(&listed);
        return;
    }
    let rows: Vec<_> = listed
        .iter()
        .map(|one| {
            vec![
                one.section.to_owned(),
                one.name.to_owned(),
                one.versions.clone(),
            ]
        })
        .collect();
    output::text(&output::table(&["Facts", "Law", "Versions"], &rows));
}

fn versions(case: &Case) -> String {
    let text = |(major, minor, patch): (u64, u64, u64)| format!("{major}.{minor}.{patch}");
    match (case.since.map(text), case.until.map(text)) {
        (None, None) => "all".to_owned(),
        (Some(since), None) => format!("from {since}"),
        (None, Some(until)) => format!("before {until}"),
        (Some(since), Some(until)) => format!("from {since}, before {until}"),
    }
}
