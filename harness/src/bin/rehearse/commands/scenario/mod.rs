//! `rehearse scenario`.

mod new;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use nomad_harness::failure::Failure;
use nomad_harness::runs::SCENARIO_FOLDER;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::listing::ListingDepth;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_plan::lists::quoted;
use rehearse_scenario::scenario::{self, Scenario};
use rehearse_scenario::step::{ForEach, InRegion, Step};

use crate::command_line::secrets;
use crate::context::Context;
use crate::options::scenarios::ScenarioArgs;
use crate::print::lists;
use crate::print::output::{self, OutputFormat};

/// Write and check scenarios.
///
/// A scenario is a script in HCL; `docs/writing-scenarios.md` explains the language. Name a
/// built-in scenario, one in `./scenarios`, or the path of a file.
#[derive(clap::Args)]
pub struct ScenarioCommandArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Find mistakes in scenarios, without running them.
    Check {
        #[command(flatten)]
        which: ScenarioArgs,
    },
    /// List the scenarios.
    List,
    /// Describe what scenarios do, step by step.
    Show {
        #[command(flatten)]
        which: ScenarioArgs,
        /// Print the script instead.
        #[arg(long)]
        source: bool,
    },
    /// Write a new scenario file, with an example to change.
    New {
        /// Its name: lower-case letters, digits and dashes.
        name: String,
        /// Directory for the file.
        #[arg(long, value_name = "DIR", default_value = SCENARIO_FOLDER)]
        folder: PathBuf,
        /// Write it for this job file [default: a sample service].
        #[arg(long, value_name = "FILE")]
        job: Option<PathBuf>,
    },
    /// Format scenario files.
    Fmt {
        /// Files, directories, or names of scenarios in `./scenarios` [default: all of those].
        #[arg(value_name = "FILE")]
        files: Vec<PathBuf>,
        /// Change nothing, and fail if a file is not formatted.
        #[arg(long)]
        check: bool,
    },
}

pub fn run(args: ScenarioCommandArgs, context: &Context) -> Result<ExitCode, Failure> {
    match args.command {
        Command::Check { which } => {
            let scenarios = which.check()?;
            for why in scenarios.iter().filter_map(Scenario::not_simulated) {
                output::message(&format!("note: {why}"));
            }
            match context.format {
                OutputFormat::Json => {
                    output::json_without(&secrets_of(&scenarios, context), &scenarios)
                }
                OutputFormat::Text if scenarios.len() == 1 => output::text("1 scenario is valid"),
                OutputFormat::Text => {
                    output::line(&format!("{} scenarios are valid", scenarios.len()))
                }
            }
        }
        Command::List => list(context.format)?,
        Command::Show { which, source } => show(&which, source, context)?,
        Command::New { name, folder, job } => new::write(&name, &folder, job.as_deref())?,
        Command::Fmt { files, check } => return format_files(files, check),
    }
    Ok(ExitCode::SUCCESS)
}

/// Lists the valid scenarios, and then fails if there are others.
fn list(format: OutputFormat) -> Result<(), Failure> {
    let (valid, outcome) = match ScenarioArgs::default().read() {
        Ok(all) => (all, Ok(())),
        Err(failure) => (scenario::valid(Path::new(SCENARIO_FOLDER)), Err(failure)),
    };
    lists::print_scenarios(&valid, format);
    if format == OutputFormat::Text {
        lists::print_groups();
    }
    outcome
}

fn show(which: &ScenarioArgs, source: bool, context: &Context) -> Result<(), Failure> {
    if source {
        for (script, _) in which.scripts()?.all {
            output::document(&format!("{}\n", script.text.trim_end()));
        }
        return Ok(());
    }
    let scenarios = which.read()?;
    let secrets = secrets_of(&scenarios, context);
    match context.format {
        OutputFormat::Json => output::json_without(&secrets, &scenarios),
        OutputFormat::Text => {
            let texts: Vec<_> = scenarios.iter().map(description).collect();
            output::text(&secrets.hidden(&texts.join("\n\n")));
        }
    }
    Ok(())
}

/// Returns what a run of these scenarios would hide.
fn secrets_of(scenarios: &[Scenario], context: &Context) -> RunSecrets {
    secrets::of(&context.invocation.with_scenarios(scenarios))
}

/// Returns what a scenario needs and does.
fn description(scenario: &Scenario) -> String {
    let (servers, clients) = (scenario.servers, scenario.clients);
    let mut needs = format!("needs {servers} servers, {clients} clients");
    if !scenario.regions.is_empty() {
        needs += &format!(" in each of the regions {}", quoted(&scenario.regions));
    }
    for capability in scenario.needs() {
        needs += &format!(", `{}`", capability.word());
    }
    if let Some(wanted) = &scenario.nomad {
        needs += &format!(", Nomad {wanted}");
    }
    if let Some(most) = scenario.max_time_scale {
        needs += &format!(", time scale {most} at most");
    }
    let title = format!("{}: {}", scenario.name, scenario.description);
    let mut lines = vec![title, needs];
    for variable in &scenario.variables {
        let (name, of, about) = (&variable.name, &variable.of, &variable.description);
        let value = String::from_iter(variable.value.as_ref().map(ToString::to_string));
        let colon = if about.is_empty() { "" } else { ": " };
        lines.push(format!("variable {name} = {value} ({of}){colon}{about}"));
    }
    steps(&scenario.steps, "", &mut lines);
    escape::joined(&lines)
}

/// Adds a line for each step. `prefix` is the number of the enclosing step, e.g. `2.`.
fn steps(all: &[Step], prefix: &str, lines: &mut Vec<String>) {
    for (number, step) in all.iter().enumerate() {
        let number = format!("{prefix}{}", number + 1);
        let indent = "  ".repeat(prefix.matches('.').count() + 1);
        let text = match step {
            Step::Parallel(_) => "at the same time:".to_owned(),
            Step::ForEach(ForEach { agents, .. }) => format!("for each of {agents}:"),
            Step::InRegion(InRegion { region, .. }) => format!("in region `{region}`:"),
            _ => step.to_string(),
        };
        lines.push(format!("{indent}{number}. {text}"));
        steps(step.inner(), &format!("{number}."), lines);
    }
}

/// Formats files, or only checks them. Prints the names of those that were not formatted.
fn format_files(named: Vec<PathBuf>, check: bool) -> Result<ExitCode, Failure> {
    let mut files = if named.is_empty() {
        files_in(Path::new(SCENARIO_FOLDER))?
    } else {
        Vec::new()
    };
    for path in named {
        files.extend(if path.is_dir() {
            files_in(&path)?
        } else {
            vec![path]
        });
    }
    let mut found_unformatted = false;
    for path in files.into_iter().map(own_file) {
        let shown = path.display().to_string();
        let text = rehearse_hcl::encoding::read_text(&path)
            .map_err(|error| Failure::input(format!("`{shown}`: {error}")))?;
        let formatted = scenario::format(&shown, &text)
            .map_err(|error| Failure::of_problems(&error.problems, |_| Some(&text)))?;
        if formatted == text {
            continue;
        }
        found_unformatted = true;
        output::line(&shown);
        if !check {
            let written = rehearse_nomad::files::replace(&path, &formatted);
            written.map_err(|error| {
                Failure::environment(format!("cannot write `{shown}`: {error}"))
            })?;
        }
    }
    let fails = check && found_unformatted;
    Ok(output::exit_if(fails, Exit::WrongInput))
}

/// Returns the path of a scenario that is named without its folder and ending, as for other commands.
fn own_file(path: PathBuf) -> PathBuf {
    let own = Path::new(SCENARIO_FOLDER).join(format!("{}{}", path.display(), scenario::ENDING));
    if !path.exists() && own.exists() {
        own
    } else {
        path
    }
}

fn files_in(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    output::each_message(&scenario::left_out(folder, ListingDepth::Top));
    let scripts = scenario::scripts(folder);
    let scripts = scripts.map_err(|error| Failure::input(with_causes(&error)))?;
    let own = scripts.into_iter().filter(|script| script.folder.is_some());
    Ok(own.map(|script| PathBuf::from(script.file)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_scenario_is_valid_and_formatted() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        new::write("mine", folder.path(), None).expect("it can be written");
        let path = folder.path().join("mine.scenario.hcl");
        let script = scenario::ScenarioSource::at(&path).expect("it was written");
        let scenario = script.read(&Default::default()).expect("it is valid");
        assert_eq!(scenario.name, "mine");
        let formatted = scenario::format("x", &script.text).expect("it is HCL");
        assert_eq!(formatted, script.text);
        assert!(
            new::write("mine", folder.path(), None).is_err(),
            "it already exists"
        );
        assert!(new::write("My Own", folder.path(), None).is_err());
    }
}
