//! Builds the command that repeats a run. It contains every option that matters, whether it came from the command
//! line, the environment or `rehearse.hcl`. Only the secrets of that file stay there.

use nomad_harness::runs::ScenarioRun;
use rehearse_nomad::escape;
use rehearse_scenario::scenario::Scenario;

use super::effect::{CommandInvocation, is_in};
use super::secrets;

/// Options that do not change a single run, and the confirmation `--yes`.
const WITHOUT: &str = "seed seeds repeat report list print format quiet keep verbose yes \
                       fleet namespace node-pool program workers share";
const NOT_FOR_ONE_RUN: &str = "jobs for without long-faults scheduler shrink";

/// The name of an option, and one of its values. A flag has none.
pub type GivenOption<'i> = (&'i str, Option<String>);

/// Returns the options that describe a run, and differ from their built-in defaults.
pub fn changed_options(invocation: &CommandInvocation) -> Vec<GivenOption<'_>> {
    let mut options = Vec::new();
    for arg in &invocation.args {
        let Some(option) = arg.get_long().filter(|long| !is_in(WITHOUT, long)) else {
            continue;
        };
        let values = invocation.values(option);
        if !invocation.has(option) || values.iter().eq(arg.get_default_values()) {
            continue;
        }
        for value in values {
            let text = value.to_string_lossy().into_owned();
            options.push((option, arg.get_action().takes_values().then_some(text)));
        }
    }
    options
}

/// Returns the options with which `run` repeats one run of `run` or `soak`.
pub fn options(invocation: &CommandInvocation) -> String {
    let effective = invocation.effective();
    let mut options = changed_options(&effective);
    options.retain(|(name, _)| !is_in(NOT_FOR_ONE_RUN, name));
    for_shell(&options, invocation)
}

/// Returns a function for the options that repeat some scenarios of these runs. `run app` repeats all of them.
pub fn for_scenarios(
    invocation: &CommandInvocation,
    runs: &[ScenarioRun],
    is_app: bool,
) -> impl Fn(&[&Scenario]) -> String + use<> {
    let all = invocation.with_scenarios(runs.iter().map(|run| &run.scenario));
    move |scenarios| {
        if is_app {
            options(&all)
        } else {
            options(&all.with_scenarios(scenarios.iter().copied()))
        }
    }
}

/// Quotes options for a shell, with a [reference](super::stored_secrets) in place of each secret.
pub fn for_shell(options: &[GivenOption<'_>], invocation: &CommandInvocation) -> String {
    let known = secrets::of(invocation);
    let options = Vec::from_iter(options.iter().map(|(option, value)| {
        let text = value.as_deref();
        let start =
            text.and_then(|text| secrets::text_before_secret(option, text, invocation, &known));
        (*option, text, start)
    }));
    // A typed option would replace all values of the file.
    let stays_in_file = |name: &str| {
        let has_secret = options
            .iter()
            .any(|(option, _, start)| *option == name && start.is_some());
        has_secret && is_read_again(name, invocation)
    };

    let mut line = String::new();
    for &(option, text, start) in options.iter().filter(|(option, ..)| !stays_in_file(option)) {
        line += &format!(" --{option}");
        let Some(text) = text else { continue };
        let word = match start {
            Some(start) => {
                let owner = if start.is_empty() { option } else { start };
                start.to_owned()
                    + &invocation
                        .rerun_secrets
                        .reference(owner, &text[start.len()..])
            }
            None => text.to_owned(),
        };
        line += &format!(" {}", escape::shell(&word));
    }
    line
}

/// Returns whether the repeating command finds an option in `rehearse.hcl`. A soak is repeated by `run`, and
/// `soak --shrink` takes the settings of the agents from the line alone.
fn is_read_again(option: &str, invocation: &CommandInvocation) -> bool {
    invocation.is_from_file(option) && invocation.name != "soak" && option != "set"
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use rehearse_scenario::step::{PutVariable, Step};

    use super::*;

    /// Returns the options to repeat, without the random part of their references.
    fn options(invocation: &CommandInvocation) -> String {
        let line = super::options(invocation);
        regex::regex!(r":[0-9a-f]{8}\)")
            .replace_all(&line, ")")
            .into_owned()
    }

    #[test]
    fn a_secret_of_an_option_is_not_repeated_and_is_hidden_elsewhere() {
        for option in [
            "--set=consul.token=OpenSesame42",
            "--consul-key=shop/password=OpenSesame42",
            "--vault-secret=kv/data/shop:user=OpenSesame42",
            "--nomad-var=nomad/jobs/shop:api_key=OpenSesame42",
            "--job-var=vault_secret_id=OpenSesame42",
            "--job-var=anything=OpenSesame42",
            "--job-var=env={a=\"OpenSesame42\"}",
            "--nomad-var=a:url=postgres://app:OpenSesame42@db/shop",
            "--consul-key=a=OpenSesame42",
            "--request-header=X-Shop: OpenSesame42",
            "--request=http://web/orders?any=OpenSesame42",
            "--releases=https://me:OpenSesame42@mirror.test",
            "--request-header=Authorization: Bearer OpenSesame42",
        ] {
            let line = [
                "rehearse",
                "run",
                "--consul",
                "--vault",
                "--job=j",
                "--request=u",
                "--check=login OpenSesame42",
                option,
            ];
            let matches = crate::Cli::command().try_get_matches_from(line).unwrap();
            let invocation = CommandInvocation::new(&matches);
            assert!(!options(&invocation).contains("Sesame"), "{option}");
            let mut output = "OpenSesame42".to_owned();
            secrets::of(&invocation).hide(&mut output);
            assert_eq!(output, "(secret)", "{option}");
        }
    }

    #[test]
    fn a_variable_that_a_step_writes_to_nomad_is_not_repeated() {
        let line = ["rehearse", "run", "a", "--var", "word=OpenSesame42"];
        let matches = crate::Cli::command().try_get_matches_from(line).unwrap();
        let invocation = CommandInvocation::new(&matches);
        let step = Step::PutVariable(PutVariable {
            path: "shop".to_owned(),
            items: [("a".to_owned(), "OpenSesame42".to_owned())].into(),
        });
        let scenario = Scenario::new("a", "").then(step);
        assert_eq!(
            options(&invocation.with_scenarios([&scenario])),
            " --var 'word=(secret:WORD)'"
        );
    }

    #[test]
    fn a_soak_is_repeated_only_with_options_of_run() {
        let cli = crate::Cli::command();
        let [soak, run] = ["soak", "run"].map(|name| cli.find_subcommand(name).unwrap());
        for option in soak.get_arguments().filter_map(clap::Arg::get_long) {
            let is_shared = run
                .get_arguments()
                .any(|arg| arg.get_long() == Some(option));
            assert!(
                is_shared || is_in(WITHOUT, option) || is_in(NOT_FOR_ONE_RUN, option),
                "{option}"
            );
        }
    }

    #[test]
    fn only_options_that_matter_are_repeated() {
        let of = |line: &[&str]| {
            let line = ["rehearse"].iter().chain(line);
            let matches = crate::Cli::command().try_get_matches_from(line).unwrap();
            options(&CommandInvocation::new(&matches))
        };
        let line =
            "run a --engine simulator --seed 3 --repeat 2 --jobs 2 --report r --keep --servers 5";
        let line: Vec<&str> = line.split(' ').collect();
        assert_eq!(of(&line), " --servers 5 --engine simulator");
        let more = [
            "run", "a", "--var", "a=b c", "--set", "x=1", "--set", "y=it's",
        ];
        assert_eq!(of(&more), r#" --var 'a=b c' --set x=1 --set "y=it's""#);
        let secrets = "run --job j --job-var n=1 --nomad-var a:user=x --nomad-var b:user=y --request u --request-header Cookie:x --request-header Host:h";
        assert_eq!(
            of(&secrets.split(' ').collect::<Vec<_>>()),
            " --job j --job-var n=1 --nomad-var 'a:user=(secret:USER)' --nomad-var 'b:user=(secret:USER_2)' --request u --request-header 'Cookie:(secret:COOKIE)' --request-header Host:h"
        );
        assert_eq!(
            of(&["soak", "--for", "1m", "--cluster", "mine"]),
            " --cluster mine"
        );
    }
}
