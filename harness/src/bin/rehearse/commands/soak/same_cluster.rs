//! Gives `soak --shrink` the cluster of the failed run. Typed options win over those of that run, and these win over
//! the environment and `rehearse.hcl`, which may have changed since.

use std::collections::BTreeMap;

use clap::{ArgMatches, Args as _, CommandFactory as _, FromArgMatches as _};
use nomad_harness::failure::Failure;
use rehearse_cluster::engine::{EngineKind, parse_binary};
use rehearse_nomad::target::EngineInfo;
use rehearse_scenario::report::Report;

use crate::command_line::effect::{CommandInvocation, is_in};
use crate::command_line::repeat;
use crate::command_line::stored_secrets::SecretReference;
use crate::options::cluster::ClusterArgs;
use crate::options::engines;

/// The options that choose the agents' program.
const CHOICE: &str = "engine nomad-version nomad-binary image";
/// The options that may not fit another program.
const WITH_CHOICE: &str = "base-image time-scale plant upgrade-to";
/// The options that say how this machine gets a cluster, and do not change how it behaves.
const OF_MACHINE: &str = "target subnet pull timeout releases release-key license";

/// The values of options, by their names. A flag has the value `None`.
type Options = BTreeMap<String, Vec<Option<String>>>;

/// The options for the runs of `--shrink`.
pub struct SameCluster {
    pub invocation: CommandInvocation,
    /// How the cluster may differ from that of the failed run.
    pub warnings: Vec<String>,
}

/// Combines the options of a failed run with those of the command. `secret` finds the value of a reference.
pub fn options(
    failed: &Report,
    given: &CommandInvocation,
    secret: &dyn Fn(&SecretReference<'_>) -> Option<String>,
) -> SameCluster {
    let mut warnings = Vec::new();
    let combined = recorded(failed, secret, &mut warnings)
        .and_then(|recorded| to_invocation(&combine(recorded, failed, given, &mut warnings)));
    let invocation = combined.unwrap_or_else(|failure| {
        warnings = vec![format!(
            "the options of the failed run cannot be used here, so only yours are: {}",
            failure.one_line()
        )];
        given.clone()
    });
    SameCluster {
        invocation,
        warnings,
    }
}

/// Returns the options in the command that repeats the run.
fn recorded(
    failed: &Report,
    secret: &dyn Fn(&SecretReference<'_>) -> Option<String>,
    warnings: &mut Vec<String>,
) -> Result<Options, Failure> {
    let Some(words) = failed.again.as_deref().and_then(shlex::split) else {
        warnings.push("the report does not have the settings of the failed run".to_owned());
        return Ok(Options::new());
    };
    let run = CommandInvocation::new(&parse(words)?);
    if let Some(name) = run.get::<String>("cluster") {
        warnings.push(format!(
            "the failed run used the cluster `{name}`, whose size and settings a new one may not have: add `--cluster {name}`"
        ));
    }
    let mut options = cluster_options(&run);
    for (option, values) in &mut options {
        values.retain_mut(|value| {
            let Some(text) = value else { return true };
            let Some(reference) = SecretReference::in_report(text) else {
                return true;
            };
            let Some(whole) = secret(&reference) else {
                warnings.push(format!(
                    "left out `--{option} {}...`, whose value is secret: set the variable {}",
                    reference.start,
                    reference.variable()
                ));
                return false;
            };
            *text = whole;
            true
        });
    }
    options.retain(|_, values| !values.is_empty());
    Ok(options)
}

fn combine(
    mut options: Options,
    failed: &Report,
    given: &CommandInvocation,
    warnings: &mut Vec<String>,
) -> Options {
    let own = cluster_options(given);
    add_program(&mut options, &failed.engine, &own);
    let mut has_other_program = false;
    let mut typed = cluster_option_names();
    typed.retain(|option| given.is_typed(option));
    for option in &typed {
        let is_same =
            own.get(option) == options.get(option) || is_true_of(&failed.engine, option, given);
        if !is_same && !is_in(OF_MACHINE, option) {
            has_other_program |= is_in(CHOICE, option);
            warnings.push(format!(
                "the failed run did not have this `--{option}`, so it may not fail again"
            ));
        }
    }
    if !has_other_program && let Some(path) = missing_binary(&options) {
        has_other_program = true;
        warnings.push(format!(
            "the failed run used `{path}`, which does not exist here: name it with `--nomad-binary`"
        ));
    }
    let is_replaced = |option: &String| {
        typed.contains(option)
            || has_other_program && (is_in(CHOICE, option) || is_in(WITH_CHOICE, option))
    };
    options.retain(|option, _| !is_replaced(option));
    for (option, values) in own {
        if is_replaced(&option) || is_in(OF_MACHINE, &option) {
            options.entry(option).or_insert(values);
        }
    }
    options
}

/// Returns whether a typed option names the program that the failed run got without that option.
fn is_true_of(engine: &EngineInfo, option: &str, given: &CommandInvocation) -> bool {
    match option {
        "engine" => given.get::<EngineKind>(option) == engine.kind.parse().ok(),
        "nomad-version" => given.get::<semver::Version>(option) == engine.version.parse().ok(),
        _ => false,
    }
}

/// Names the program that the run had, if its options left the choice open: today, another one may be chosen.
fn add_program(options: &mut Options, engine: &EngineInfo, own: &Options) {
    if options.contains_key("nomad-binary") || options.contains_key("image") {
        return;
    }
    let is_named = options.contains_key("engine");
    let mut add = |option: &str, value: &str| {
        let values = vec![Some(value.to_owned())];
        options.entry(option.to_owned()).or_insert(values);
    };
    match engine.kind.parse() {
        Ok(kind @ (EngineKind::Simulator | EngineKind::Release)) => {
            add("engine", &kind.to_string());
            add("nomad-version", &engine.version);
            if !engine.time_scale.is_one() {
                add("time-scale", &engine.time_scale.to_string());
            }
            if let Some(defect) = &engine.planted {
                add("plant", defect);
            }
        }
        // With `--engine binary`, another version on `PATH` would be refused.
        Ok(EngineKind::Binary) if !is_named => match own.get("nomad-binary") {
            Some(paths) => drop(options.insert("nomad-binary".to_owned(), paths.clone())),
            None => add("nomad-version", &engine.version),
        },
        _ => {}
    }
}

/// Returns a binary that this machine does not have, e.g. that of a fleet's node.
fn missing_binary(options: &Options) -> Option<&String> {
    let mut binaries = options.get("nomad-binary")?.iter().flatten();
    binaries.find(|text| parse_binary(text).is_ok_and(|(_, path)| !path.exists()))
}

fn cluster_option_names() -> Vec<String> {
    let command = ClusterArgs::augment_args(clap::Command::new("cluster"));
    let names = command.get_arguments().filter_map(clap::Arg::get_long);
    names.chain(["target"]).map(str::to_owned).collect()
}

/// Returns the options of a command that describe its clusters, and differ from their built-in defaults.
fn cluster_options(invocation: &CommandInvocation) -> Options {
    let names = cluster_option_names();
    let mut options = Options::new();
    for (option, value) in repeat::changed_options(invocation) {
        if names.iter().any(|name| name == option) {
            options.entry(option.to_owned()).or_default().push(value);
        }
    }
    options
}

/// Fails if no cluster can be created with these options.
fn to_invocation(options: &Options) -> Result<CommandInvocation, Failure> {
    let mut words = Vec::from(["rehearse", "soak", "--shrink=result"].map(str::to_owned));
    for (option, values) in options {
        for value in values {
            words.push(match value {
                Some(value) => format!("--{option}={value}"),
                None => format!("--{option}"),
            });
        }
    }
    let invocation = CommandInvocation::new(&parse(words)?);
    let runtime = engines::runtime(invocation.get("target"))?;
    cluster_args(&invocation)?.checked_request(runtime)?;
    Ok(invocation)
}

pub fn cluster_args(invocation: &CommandInvocation) -> Result<ClusterArgs, Failure> {
    ClusterArgs::from_arg_matches(&invocation.matches).map_err(Failure::input)
}

/// Parses a command line without the environment and `rehearse.hcl`.
fn parse(words: Vec<String>) -> Result<ArgMatches, Failure> {
    // The parser's own message would quote the value, which may be secret.
    let parsed = crate::Cli::command().try_get_matches_from(words);
    parsed.map_err(|error| Failure::input(error.kind().to_string()))
}

#[cfg(test)]
mod tests {
    use rehearse_scenario::scenario::Scenario;

    use super::*;
    use crate::command_line::settings::tests::without_environment;

    /// The program of a failed run: its engine and its version.
    type Program = (&'static str, &'static str);
    const BINARY: Program = ("binary", "1.11.3");
    const SIMULATOR: Program = ("simulator", "1.9.7");

    /// Returns the options for shrinking a run that had `recorded`, and the warnings.
    fn shrink(program: Program, recorded: &str, file: &str, typed: &str) -> (String, String) {
        let mut failed = Report::not_started(&Scenario::new("a", ""), 7, "", None);
        (failed.engine.kind, failed.engine.version) = (program.0.into(), program.1.into());
        failed.again = Some(format!("rehearse run a b --seed 7 {recorded}"));
        let command = without_environment(file);
        let line = format!("rehearse soak --shrink folder {typed}");
        let matches = command.try_get_matches_from(line.split_whitespace());
        let given = CommandInvocation::new(&matches.unwrap());
        let variable = |name: &str| (name == "SECRET_A_TOKEN").then(|| "OpenSesame42".to_owned());
        let same = options(&failed, &given, &|secret| {
            secret.resolve("/".as_ref(), &variable)
        });
        let mut words = Vec::new();
        for (option, value) in repeat::changed_options(&same.invocation) {
            if option != "shrink" {
                words.push(format!("{option} {}", value.unwrap_or_default()));
            }
        }
        (words.join(", "), same.warnings.join("\n"))
    }

    #[test]
    fn the_options_of_the_failed_run_win_over_the_settings_of_today() {
        let recorded = "--target docker --engine binary --nomad-binary /bin/sh --set 'region=a b' --set name=c";
        let file = "engine = \"simulator\"\ntime_scale = 10\nservers = 5\npull = \"never\"\n";
        let expected = "target docker, engine binary, nomad-binary /bin/sh, pull never, set region=a b, set name=c";
        let expected = (expected.to_owned(), String::new());
        assert_eq!(shrink(BINARY, recorded, file, ""), expected);
        let repeated = "--engine binary --nomad-binary /bin/sh --nomad-version 1.11.3";
        assert_eq!(shrink(BINARY, recorded, file, repeated).1, "");
    }

    #[test]
    fn a_program_that_was_chosen_automatically_is_named() {
        for (program, expected) in [
            (SIMULATOR, "engine simulator, nomad-version 1.9.7"),
            (("release", "1.9.7"), "engine release, nomad-version 1.9.7"),
            (BINARY, "nomad-version 1.11.3"),
        ] {
            assert_eq!(shrink(program, "", "", "").0, expected);
        }
    }

    #[test]
    fn a_typed_option_wins_with_a_warning() {
        let recorded = "--servers 5 --engine simulator --time-scale 10";
        for (typed, expected) in [
            (
                "--servers=1",
                "servers 1, engine simulator, nomad-version 1.9.7, time-scale 10",
            ),
            (
                "--time-scale=1",
                "servers 5, engine simulator, nomad-version 1.9.7",
            ),
            ("--engine=binary", "servers 5, engine binary"),
        ] {
            let (options, warnings) = shrink(SIMULATOR, recorded, "", typed);
            assert_eq!(options, expected);
            let option = typed.split('=').next().unwrap();
            assert!(warnings.contains(&format!("this `{option}`")), "{warnings}");
        }
    }

    #[test]
    fn what_cannot_be_repeated_gets_a_warning() {
        let file = "engine = \"simulator\"\n";
        for (recorded, expected, warning) in [
            (
                "--servers 5 --nomad-binary /no/such/nomad",
                "servers 5, engine simulator",
                "`/no/such/nomad`, which does not exist",
            ),
            (
                "--cluster demo",
                "nomad-version 1.11.3",
                "add `--cluster demo`",
            ),
            ("--unknown", "engine simulator", "cannot be used here"),
            (
                r#"--set a.token="${SECRET_A_TOKEN:?}" --set b.token="${SECRET_B_TOKEN:?}""#,
                "nomad-version 1.11.3, set a.token=OpenSesame42",
                "`--set b.token=...`, whose value is secret: set the variable SECRET_B_TOKEN",
            ),
        ] {
            let (options, warnings) = shrink(BINARY, recorded, file, "");
            assert_eq!(options, expected, "{warnings}");
            assert!(warnings.contains(warning), "{warnings}");
        }
    }
}
