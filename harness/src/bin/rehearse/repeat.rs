//! Builds the command that repeats a run. It contains every option that matters, whether it came from the command
//! line, the environment or `rehearse.hcl`.

use clap::{ArgAction, ArgMatches, Command, CommandFactory as _};
use nomad_harness::escape;
use nomad_harness::terraform::aws::names_a_secret;

use super::effect::Invocation;
use super::{fleet, values};

/// Options of `run` that do not change a single run, and the confirmation `--yes`.
const WITHOUT: [&str; 9] = [
    "seed",
    "repeat",
    "jobs",
    "report",
    "list",
    "format",
    "keep-failed",
    "verbose",
    "yes",
];

/// Returns the options of a command that differ from their built-in defaults, as separate words. Leaves out the
/// options in `without`.
pub fn typed_options(matches: &ArgMatches, without: &[&str]) -> Vec<String> {
    let mut command = &super::Cli::command();
    let mut matches = matches;
    while let Some((name, below)) = matches.subcommand() {
        command = command.find_subcommand(name).expect("it was parsed");
        matches = below;
    }
    changed_options(command, matches, without)
}

/// Joins words to a command line, quoted for a shell.
pub fn joined(words: &[String]) -> String {
    let words: Vec<String> = words.iter().map(|word| escape::shell(word)).collect();
    words.join(" ")
}

/// Returns the options that `run` also has and that differ from their built-in defaults, for the command that repeats
/// a run.
pub fn options(invocation: &Invocation) -> String {
    let cli = super::Cli::command();
    let run = cli.find_subcommand("run").expect("there is such a command");
    let without = [&WITHOUT, &fleet::OPTIONS[..], &invocation.without_effect()].concat();
    let words = changed_options(run, &invocation.matches, &without);
    let secret_variables = invocation
        .chosen_configuration()
        .map(values::secret_variables)
        .unwrap_or_default();
    let options = std::iter::once("").chain(words.iter().map(String::as_str));
    options
        .zip(&words)
        .map(|(option, word)| {
            format!(
                " {}",
                escape::shell(&without_secret(option, word, &secret_variables))
            )
        })
        .collect()
}

/// Returns the value of an option for a report.
fn without_secret(option: &str, value: &str, secret_variables: &[String]) -> String {
    if let ("--var", Some((name, _))) = (option, value.split_once('='))
        && secret_variables.iter().any(|secret| secret == name)
    {
        return format!("{name}=SECRET");
    }
    let separator = match option {
        "--request-header" => ':',
        "--assume" | "--nomad-var" | "--job-var" | "--consul-key" | "--vault-secret" => '=',
        _ => return value.to_owned(),
    };
    let name = value.split(separator).next().unwrap_or_default();
    let key = name.rsplit(':').next().unwrap_or(name).to_lowercase();
    match option == "--vault-secret"
        || names_a_secret(&key)
        || ["authorization", "cookie", "key"]
            .iter()
            .any(|end| key.ends_with(end))
    {
        true => format!("{name}{separator}SECRET"),
        false => value.to_owned(),
    }
}

fn changed_options(command: &Command, matches: &ArgMatches, without: &[&str]) -> Vec<String> {
    let mut words = Vec::new();
    for arg in command.get_arguments() {
        let Some(long) = arg.get_long().filter(|long| !without.contains(long)) else {
            continue;
        };
        let found = matches.try_get_raw(arg.get_id().as_str()).ok().flatten();
        let values: Vec<_> = found.into_iter().flatten().collect();
        if values.iter().eq(arg.get_default_values().iter()) {
            continue;
        }
        if matches!(arg.get_action(), ArgAction::SetTrue) {
            if values == ["true"] {
                words.push(format!("--{long}"));
            }
            continue;
        }
        for value in values {
            words.extend([format!("--{long}"), value.to_string_lossy().into_owned()]);
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_options_that_matter_are_repeated() {
        let of = |line: &[&str]| {
            let line = ["rehearse"].iter().chain(line);
            let matches = crate::Cli::command().try_get_matches_from(line).unwrap();
            options(&Invocation::new(
                &matches,
                &crate::settings::Settings::default(),
            ))
        };
        let line = "run a --engine simulator --seed 3 --repeat 2 --jobs 2 --report r --keep-failed --servers 5";
        let line: Vec<&str> = line.split(' ').collect();
        assert_eq!(of(&line), " --servers 5 --engine simulator");
        let more = [
            "run", "a", "--var", "a=b c", "--set", "x=1", "--set", "y=it's",
        ];
        assert_eq!(of(&more), r#" --var 'a=b c' --set x=1 --set "y=it's""#);
        let secrets = "run --job j --nomad-var a:password=x --request u --request-header Cookie:x --request-header Host:h";
        assert_eq!(
            of(&secrets.split(' ').collect::<Vec<_>>()),
            " --job j --nomad-var a:password=SECRET --request u --request-header Cookie:SECRET --request-header Host:h"
        );
        assert_eq!(of(&["soak", "--for", "1m", "--on", "mine"]), " --on mine");
    }
}
