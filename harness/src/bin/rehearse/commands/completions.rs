//! `rehearse completions`: a script for the shell. It completes commands and options itself, and asks this program
//! for the names of clusters, agents and scenarios.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use clap::{Arg, Command, CommandFactory as _};
use clap_complete::Shell;
use nomad_harness::failure::Failure;
use nomad_harness::settings::CLUSTER;
use rehearse_scenario::scenario;

use crate::context::Context;
use crate::options::names;
use crate::print::output;

/// Print completions for your shell: `rehearse completions bash > /etc/bash_completion.d/rehearse`.
///
/// They complete commands, options, and the names of clusters, agents and scenarios.
#[derive(clap::Args)]
pub struct CompletionsArgs {
    /// The shell.
    shell: Shell,
    /// The words typed so far; prints the names that may come next.
    #[arg(last = true, hide = true, allow_hyphen_values = true)]
    typed: Vec<String>,
}

/// Runs the command.
pub fn run(args: &CompletionsArgs, context: &Context) -> Result<ExitCode, Failure> {
    if args.typed.is_empty() {
        output::bytes(script(args.shell).as_bytes());
        return Ok(ExitCode::SUCCESS);
    }
    let names = next(&args.typed, &Known::of(context));
    for name in names {
        if is_plain(&name) {
            output::bytes(format!("{name}\n").as_bytes());
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Only simple names are offered: shells split them into words, and some evaluate special characters.
fn is_plain(name: &str) -> bool {
    !name.is_empty()
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
}

/// Calls this program for names.
const BASH: &str = r#"
_rehearse_names() {
    _rehearse "$@"
    local names
    names="$(rehearse completions bash -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)"
    if [[ -n "$names" && "$2" != -* ]]; then
        COMPREPLY=( $(compgen -W "$names" -- "$2") )
    fi
}
complete -F _rehearse_names -o bashdefault -o default rehearse
"#;
const ZSH: &str = r#"
_rehearse_names() {
    local -a typed names
    typed=(${(z)LBUFFER})
    [[ "$LBUFFER" == *' ' ]] && typed+=('')
    names=(${(f)"$(rehearse completions zsh -- "${(@Q)typed[2,-1]}" 2>/dev/null)"})
    if (( $#names )); then compadd -a names; else _default; fi
}
"#;
const FISH: &str = "
function __rehearse_names
    rehearse completions fish -- (commandline -opc)[2..] (commandline -ct) 2>/dev/null
end
complete -c rehearse -n '__rehearse_names | string length -q' -f -a '(__rehearse_names)'
";

fn script(shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut crate::Cli::command(), "rehearse", &mut script);
    let script = String::from_utf8_lossy(&script).into_owned();
    match shell {
        Shell::Bash => script + BASH,
        Shell::Fish => {
            let mut completed = String::new();
            for line in script.lines() {
                completed.push_str(line);
                let names_a_cluster = line.contains(" -l cluster ");
                if names_a_cluster && line.ends_with(" -r") {
                    completed.push_str(" -f -a '(__rehearse_names)'");
                }
                completed.push('\n');
            }
            completed + FISH
        }
        Shell::Zsh => {
            let first = "autoload -U is-at-least\n";
            let script = script.replace(":_default'", ":_rehearse_names'");
            script.replacen(first, &format!("{first}{ZSH}"), 1)
        }
        _ => script,
    }
}

/// The existing names.
#[derive(Default)]
struct Known {
    /// Clusters, each with its agents.
    clusters: Vec<(String, Vec<String>)>,
    scenarios: Vec<String>,
}

impl Known {
    fn of(context: &Context) -> Self {
        let folders = context.root().clusters().unwrap_or_default();
        let scenarios = scenario::script_names(Path::new("scenarios")).unwrap_or_default();
        let mut clusters = Vec::new();
        for folder in folders {
            if let Ok(record) = folder.read() {
                let agents = record
                    .agents
                    .iter()
                    .map(|agent| agent.plan.name.to_string());
                clusters.push((folder.name().to_owned(), agents.collect()));
            }
        }
        Self {
            clusters,
            scenarios,
        }
    }

    fn cluster_names(&self) -> Vec<String> {
        self.clusters.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Returns the agents of the cluster that is already typed, or of all clusters.
    fn agents(&self, typed: &[String]) -> Vec<String> {
        let is_named = self.clusters.iter().any(|(name, _)| typed.contains(name));
        let mut all = BTreeSet::new();
        for (name, agents) in &self.clusters {
            if !is_named || typed.contains(name) {
                all.extend(agents.clone());
            }
        }
        Vec::from_iter(all)
    }
}

/// Returns the names that can replace the last word.
fn next(typed: &[String], known: &Known) -> Vec<String> {
    let cli = crate::Cli::command();
    let mut command = &cli;
    let mut needs_value: Option<&Arg> = None;
    let before = &typed[..typed.len().saturating_sub(1)];
    for word in before {
        needs_value = match (needs_value, command.find_subcommand(word)) {
            (Some(_), _) => None,
            (None, Some(below)) => {
                command = below;
                None
            }
            (None, None) => option(command, word),
        };
    }
    if let Some(option) = needs_value {
        let names_a_cluster = option.get_long() == Some(CLUSTER);
        return if names_a_cluster {
            known.cluster_names()
        } else {
            Vec::new()
        };
    }
    let takes = |wanted: fn(&Arg) -> bool| command.get_positionals().any(wanted);
    if takes(|arg| ["patterns", "files"].contains(&arg.get_id().as_str())) {
        return known.scenarios.clone();
    }
    let mut names = Vec::new();
    if takes(names::is_cluster) {
        names = known.cluster_names();
        names.retain(|name| !before.contains(name));
    }
    if takes(names::takes_agents) {
        names.extend(known.agents(before));
    }
    names
}

/// Returns the option that a word names, if the next word is its value.
fn option<'c>(command: &'c Command, word: &str) -> Option<&'c Arg> {
    let long = word.strip_prefix("--")?;
    let mut options = command.get_arguments();
    let option = options.find(|arg| arg.get_long() == Some(long))?;
    option.get_action().takes_values().then_some(option)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `clap_complete` writes the help of a value unescaped into double quotes for fish. If it contained `$(…)`, fish
    /// would run that whenever it loads the completions.
    fn assert_harmless(command: &clap::Command) {
        for argument in command.get_arguments() {
            for value in argument.get_possible_values() {
                let help = value.get_help().map(ToString::to_string);
                let help = help.unwrap_or_default();
                assert!(
                    !help.contains(['$', '"', '\\']),
                    "{} of {}: {help}",
                    value.get_name(),
                    command.get_name()
                );
            }
        }
        command.get_subcommands().for_each(assert_harmless);
    }

    #[test]
    fn the_help_of_values_contains_nothing_that_a_shell_would_run() {
        assert_harmless(&crate::Cli::command());
    }

    #[test]
    fn names_are_offered_where_a_command_accepts_them() {
        let list = |all: &[&str]| {
            all.iter()
                .map(|name| (*name).to_owned())
                .collect::<Vec<_>>()
        };
        let known = Known {
            clusters: vec![
                ("demo".to_owned(), list(&["server-1", "client-1"])),
                ("usa".to_owned(), list(&["server-1", "server-2"])),
            ],
            scenarios: list(&["mine"]),
        };
        for (line, expected) in [
            ("status ", "demo usa"),
            ("run --cluster ", "demo usa"),
            ("run --cluster ", "demo usa"),
            ("run ", "mine"),
            ("run --seed ", ""),
            ("scenario show ", "mine"),
            ("stop usa ", "demo server-1 server-2"),
            ("logs ", "demo usa client-1 server-1 server-2"),
            ("ls ", ""),
            ("", ""),
        ] {
            let typed: Vec<String> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(
                next(&typed, &known),
                list(&expected.split_whitespace().collect::<Vec<_>>()),
                "{line}"
            );
        }
    }
}
