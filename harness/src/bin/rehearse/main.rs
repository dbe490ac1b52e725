//! The command `rehearse`. Only this binary prints, reads the command line and ends the process.
#![deny(clippy::print_stdout, clippy::print_stderr)] // they panic when a pipe is closed

mod app;
mod cleanup;
mod command_line;
mod commands;
mod context;
mod fleet;
mod leftovers;
mod live;
mod options;
mod print;
mod signals;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{FromArgMatches as _, Parser};
use command_line::{effect, hints, repeat, settings, stored_secrets, tips};
use commands::{RehearseCommand, dispatch};
use context::Context;
use nomad_harness::failure::Failure;
use print::output::{self, OutputFormat};
use rehearse_nomad::environment::Environment;
use rehearse_nomad::exit::Exit;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

/// Test Nomad jobs and clusters against failures, on your own machine.
///
/// A cluster has 3 servers and 3 clients in Docker, with mutual TLS, a gossip key and ACLs. A
/// scenario is a script that breaks it, and checks what happens. docs/commands.md lists every option.
///
/// Exit codes: 0 all that you named ran, and nothing went wrong; 1 a bug in rehearse; 2 wrong command line or input; 10 a problem of this
/// machine (Docker, disk, network); 20 the cluster did not come up; 30 failed; 31 inconclusive, or
/// a run was interrupted; 40 differences or findings; 130 another command was interrupted. `top`, `ui`,
/// `report serve`, and `proxy` without a command, run until they are interrupted, and exit with 0.
#[derive(Parser)]
#[command(name = "rehearse", version, arg_required_else_help = true)]
struct Cli {
    /// Output format.
    #[arg(long, global = true, display_order = 900, value_enum, value_name = "text|json", hide_possible_values = true, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
    /// Print only results, warnings and errors, no progress.
    #[arg(long, short, global = true, display_order = 901)]
    quiet: bool,
    #[command(subcommand)]
    command: RehearseCommand,
}

/// Prints the log messages of libraries that `RUST_LOG` selects, e.g. `debug` or `hyper=info`.
fn log_libraries() {
    let filter = std::env::var("RUST_LOG").ok();
    if let Some(Ok(targets)) = filter.map(|text| text.parse::<Targets>()) {
        let to_stderr = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
        tracing_subscriber::registry()
            .with(to_stderr)
            .with(targets)
            .init();
    }
}

fn main() -> ExitCode {
    // Inside containers this program runs as the agent, the sample web server or one of the tools.
    let args = rehearse_tools::tools::arguments();
    if let Some(first) = args.first()
        && agent::is_part(first)
    {
        return agent::main(&args);
    }
    run().unwrap_or_else(|failure| {
        output::failure(&failure);
        failure.code().into()
    })
}

fn run() -> Result<ExitCode, Failure> {
    let folder = std::env::current_dir().unwrap_or_default();
    let (command, settings) = settings::command_line(&folder);
    let environment = Environment {
        is_program: true,
        ..Environment::of_process()
    };
    stored_secrets::remove_expired(&environment.state_root);
    let args = with_two_dashes(std::env::args_os());
    let args = args.map(|arg| stored_secrets::resolve(arg, &environment.state_root));
    let args = args.collect::<Result<Vec<_>, _>>()?;
    nomad_harness::host::set_program(&args[0].to_string_lossy());
    let mut matches = parse(command.clone(), &args);
    let as_given = effect::CommandInvocation::new(&matches);
    let dropped = as_given.presets_without_effect();
    if !dropped.is_empty() {
        let rest = settings::without_presets(command.clone(), &as_given.name, &dropped);
        matches = parse(rest, &args);
    }
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let settings = settings?;
    let text = |word: OsString| word.to_string_lossy().into_owned();
    let variables = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
    settings::variables::check(&command, variables)?;
    let invocation = effect::CommandInvocation::new(&matches);
    if cli.quiet {
        output::set_quiet();
    }
    log_libraries();
    let context = Context {
        environment,
        format: cli.format,
        settings,
        repeat_options: repeat::options(&invocation),
        test: nomad_harness::host::test_inputs(),
        invocation,
        as_given,
    };
    let code = execute(cli.command, &context).unwrap_or_else(|failure| {
        let code = failure.code();
        let missing = failure.missing_cluster();
        let notes = missing.map(|name| hints::for_missing_cluster(name, &command, &context));
        // A run hides its secrets itself, and knows which values are only names.
        let is_of_run = matches!(code, Exit::Failed | Exit::Inconclusive);
        output::failure(&if is_of_run {
            failure
        } else {
            failure.hiding(&context.secrets())
        });
        output::each_message(&notes.unwrap_or_default());
        code.into()
    });
    if code == Exit::WrongInput.into() {
        output::each_message(&hints::notes(&context.invocation, &context.settings));
    }
    Ok(code)
}

/// Ends the program if the arguments are wrong, or ask for the help.
fn parse(mut command: clap::Command, args: &[OsString]) -> clap::ArgMatches {
    command
        .try_get_matches_from_mut(args)
        .unwrap_or_else(|error| tips::with_tips(error, &command, args).exit())
}

fn execute(command: RehearseCommand, context: &Context) -> Result<ExitCode, Failure> {
    context.invocation.check()?;
    let runtime = tokio::runtime::Runtime::new().map_err(Failure::environment)?;
    let outcome = runtime.block_on(async {
        tokio::select! {
            outcome = dispatch(command, context) => outcome,
            () = signals::abandoned() => Ok(Exit::Interrupted.into()),
        }
    });
    // Not `drop`, which waits: `logs --follow` may have started a read that never ends.
    runtime.shutdown_background();
    if let (Ok(_), Some(error)) = (&outcome, output::write_error()) {
        let problem = format!("cannot write to standard output: {error}");
        return Err(Failure::environment(problem));
    }
    outcome
}

/// Replaces `-var` and `-var-file`, as Terraform and Nomad write them, by `--var` and `--var-file`: clap has no long
/// options with one dash. Their `-json` and `version` work, too.
fn with_two_dashes(args: impl IntoIterator<Item = OsString>) -> impl Iterator<Item = OsString> {
    // Arguments after `--` are for another program.
    let mut before_dashes = true;
    args.into_iter().enumerate().map(move |(position, arg)| {
        before_dashes &= arg != "--";
        let text = arg.to_str().filter(|_| before_dashes).unwrap_or_default();
        match text.split('=').next() {
            Some("-var" | "-var-file") => format!("-{text}").into(),
            _ if text == "-json" || text == "--json" => "--format=json".into(),
            _ if text == "version" && position == 1 => "--version".into(),
            _ => arg,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn var_options_work_with_one_dash_and_with_two() {
        for command in [
            "scenario check -var writes=1",
            "scenario check -var=writes=1",
            "scenario check --var writes=1",
            "job check a.hcl -var-file a.vars",
            "job run a.hcl -var-file=a.vars -var b=1",
            "plan terraform -var-file=prod.tfvars",
            "plan terraform -var-file prod.tfvars",
            "lint terraform -var-file prod.tfvars",
            "up --from terraform -var-file prod.tfvars",
        ] {
            let args = ["rehearse"].into_iter().chain(command.split(' '));
            let parsed = Cli::try_parse_from(with_two_dashes(args.map(OsString::from)));
            assert!(parsed.is_ok(), "{command}: {:?}", parsed.err());
        }
    }

    #[test]
    fn arguments_after_two_dashes_are_not_changed() {
        let args = ["exec", "server-1", "--", "nomad", "-var", "-var=a=1"].map(OsString::from);
        let same: Vec<_> = with_two_dashes(args.clone()).collect();
        assert_eq!(same, args);
    }
}
