//! Builds the command that repeats a run. It contains every option that matters, whether it came from the command
//! line, the environment or `rehearse.hcl`.

use std::path::Path;

use clap::{ArgAction, ArgMatches, Command, CommandFactory as _};
use nomad_harness::escape;
use nomad_harness::runs::secrets::{add_from_file, is_secret_name};
use nomad_harness::terraform::source::read_text;
use rehearse_nomad::secrets::RunSecrets;

use crate::command_line::effect::Invocation;
use crate::fleet;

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
    let mut command = &crate::Cli::command();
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
    let secret_variables = secret_variables(invocation);
    let mut line = String::new();
    let mut option = "";
    for word in &words_of_run(invocation) {
        let shown = match split_secret(option, word, &secret_variables) {
            Some((name, _)) => format!("{name}SECRET"),
            None => word.clone(),
        };
        line += &format!(" {}", escape::shell(&shown));
        option = word;
    }
    line
}

/// Returns the values that [`options`] leaves out, and the secrets in files of variables.
pub fn secrets(invocation: &Invocation) -> RunSecrets {
    let secret_variables = secret_variables(invocation);
    let mut secrets = RunSecrets::default();
    for pair in words_of_run(invocation).windows(2) {
        let (option, word) = (pair[0].as_str(), &pair[1]);
        if let Some((_, value)) = split_secret(option, word, &secret_variables) {
            secrets.add(value.trim_matches('"'));
            if option == "--request-header" {
                // The credentials, without a scheme such as `Bearer`.
                secrets.add(value.rsplit(' ').next().unwrap_or_default());
            }
        } else if ["--var-file", "--job-var-file"].contains(&option) && Path::new(word).is_file() {
            // The command itself reports a file that cannot be read. A pipe can be read only once.
            add_from_file(
                &mut secrets,
                &read_text(Path::new(word)).unwrap_or_default(),
            );
        }
    }
    secrets
}

fn words_of_run(invocation: &Invocation) -> Vec<String> {
    let cli = crate::Cli::command();
    let run = cli.find_subcommand("run").expect("there is such a command");
    let without = [&WITHOUT, &fleet::OPTIONS[..], &invocation.without_effect()].concat();
    changed_options(run, &invocation.matches, &without)
}

fn secret_variables(invocation: &Invocation) -> Vec<String> {
    invocation
        .chosen_configuration()
        .map(nomad_harness::from::values::secret_variables)
        .unwrap_or_default()
}

/// If the value of an option contains a secret, returns the text before the secret, and the secret.
fn split_secret<'v>(
    option: &str,
    value: &'v str,
    secret_variables: &[String],
) -> Option<(&'v str, &'v str)> {
    let separator = if option == "--request-header" {
        ':'
    } else {
        '='
    };
    let (name, _) = value.split_once(separator)?;
    let is_secret = match option {
        "--vault-secret" => true,
        "--var" => secret_variables.iter().any(|secret| secret == name) || is_secret_name(name),
        "--assume" | "--consul-key" | "--job-var" | "--nomad-var" | "--request-header"
        | "--set" => is_secret_name(name),
        _ => false,
    };
    is_secret.then(|| value.split_at(name.len() + 1))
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
    fn a_secret_of_an_option_is_not_repeated_and_is_hidden_elsewhere() {
        for option in [
            "--set=consul.token=OpenSesame42",
            "--consul-key=shop/password=OpenSesame42",
            "--vault-secret=kv/data/shop:user=OpenSesame42",
            "--nomad-var=nomad/jobs/shop:api_key=OpenSesame42",
            "--job-var=password=OpenSesame42",
            "--request-header=Authorization: Bearer OpenSesame42",
        ] {
            let line = [
                "rehearse",
                "run",
                "--consul",
                "--vault",
                "--job=j",
                "--request=u",
                option,
            ];
            let matches = crate::Cli::command().try_get_matches_from(line).unwrap();
            let invocation = Invocation::new(
                &matches,
                &crate::command_line::settings::Settings::default(),
            );
            assert!(!options(&invocation).contains("Sesame"), "{option}");
            let mut output = "OpenSesame42".to_owned();
            secrets(&invocation).hide(&mut output);
            assert_eq!(output, "(secret)", "{option}");
        }
    }

    #[test]
    fn only_options_that_matter_are_repeated() {
        let of = |line: &[&str]| {
            let line = ["rehearse"].iter().chain(line);
            let matches = crate::Cli::command().try_get_matches_from(line).unwrap();
            options(&Invocation::new(
                &matches,
                &crate::command_line::settings::Settings::default(),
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
