//! `rehearse run` on a live cluster. Without `--yes` nothing is changed.

use std::path::Path;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use nomad_harness::job_test::{JobsUnderTest, add_job_secrets};
use nomad_harness::live_runs::{LiveRunRequest, LiveSession};
use nomad_harness::runs::{ReportLock, Reporter, ScenarioRun};
use rehearse_compare::LastResults;
use rehearse_live::attach::{DiscoveredCluster, OperatorAccess};
use rehearse_nomad::target::Target as _;

use super::RunArgs;
use super::kind::LiveOptions;
use crate::cleanup;
use crate::command_line::repeat;
use crate::context::Context;
use crate::live::{Listing, Where, heal_command};
use crate::print::output;
use crate::print::terminal::{self, TerminalPrinter};
use crate::signals;

/// Runs scenarios one after the other, or shows what they would do.
pub(super) async fn run(
    args: &RunArgs,
    options: &LiveOptions<'_>,
    runs: Vec<ScenarioRun>,
    watched: Option<&JobsUnderTest>,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let is_dry_run = !options.attach.yes;
    let stores_inventory = is_dry_run && context.invocation.is_typed("report");
    let _lock = stores_inventory
        .then(|| ReportLock::take(&args.report))
        .transpose()?;
    if stores_inventory {
        LastResults::begin_inventory(&args.report).map_err(Failure::environment)?;
    }

    let is_app = watched.is_some_and(|jobs| jobs.mode.is_app());
    let request = LiveRunRequest {
        each_run: args.each_run(),
        repeat_options: &repeat::for_scenarios(
            &context.invocation.with_jobs(watched),
            &runs,
            is_app,
        ),
        watched,
        replaceable: options.replaceable_jobs,
        has_names: !args.which.is_all(),
        stop_machines: options.stop_machines,
        allow_commands: args.allow_commands,
        is_dry_run,
        heal_command: &heal_command(&context.invocation),
        local_program: None,
    };
    let (mut session, mut listing) = connect(options, request, context).await?;
    for warning in session.warnings() {
        output::message(&format!("warning: {warning}"));
    }
    let plans = session.plan_all(&runs).await?;
    listing.add_cluster(&session);
    listing.add_plans(&plans);
    listing.add("safety", &session.safety_lines());

    let secrets = add_job_secrets(context.secrets(), watched);
    if is_dry_run {
        if stores_inventory {
            let file = session.store_inventory(&args.report, secrets)?;
            listing.add("wrote", &[file.display().to_string()]);
        }
        listing.print(context.format);
        return Ok(ExitCode::SUCCESS);
    }

    listing.announce();
    let terminal = TerminalPrinter::new(context.format, args.steps);
    let reporter =
        Reporter::open(&args.report, &runs, secrets, terminal).judging_by(context.criteria());
    let runs = runs.into_iter().zip(plans).collect();
    cleanup::set_goal("the cluster is restored".to_owned());
    if let Some(journal) = session.journal() {
        cleanup::set_live_cluster(journal, heal_command(&context.invocation));
    }
    let outcome = session.run_all(runs, &reporter, signals::interrupt()).await;
    terminal::finish(reporter, outcome, context)
}

/// A dry run lists what it has found even if the safeguards refuse the cluster.
async fn connect<'a>(
    options: &LiveOptions<'_>,
    mut request: LiveRunRequest<'a>,
    context: &Context,
) -> Result<(LiveSession<'a>, Listing), Failure> {
    let (session, listing) = if options.target == Where::Aws {
        let mut attached = options.attach.discover(context).await?;
        let session = LiveSession::on_aws(&mut attached, request).await;
        (session, Listing::of_machines(&attached))
    } else {
        let operator = options.attach.operator(context);
        let discovered = DiscoveredCluster::of_address(&operator).await?;
        let listing = Listing::of_address(&discovered);
        request.local_program = local_program(&operator, context).await;
        (LiveSession::by_address(discovered, request).await, listing)
    };
    if session.is_err() && !options.attach.yes {
        listing.print_list(context.format);
    }
    Ok((session?, listing))
}

/// Returns the path of the built-in program, if the variables are those of `rehearse env`.
async fn local_program(operator: &OperatorAccess, context: &Context) -> Option<String> {
    let authority = Path::new(operator.variables.get("NOMAD_CACERT")?);
    let name = authority
        .strip_prefix(&context.environment.state_root)
        .ok()?
        .iter()
        .next()?;
    let cluster = context.open_complete(name.to_str()?).await.ok()?;
    Some(cluster.api(&cluster.agents()[0].name).program().to_owned())
}
