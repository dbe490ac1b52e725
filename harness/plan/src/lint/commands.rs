//! Returns the commands that a machine runs at its first boot.

use crate::terraform::aws::{Machine, expanded_commands, parts};

/// A script that a machine's user data runs: a shell script, or the commands of a `#cloud-config`,
/// which cloud-init combines into one script.
pub(super) struct Script {
    pub text: String,
    /// Whether it is a complete script, not a list of commands.
    pub is_whole: bool,
}

/// Returns the scripts of a machine, without lines that certainly do not run.
pub(super) fn scripts(machine: &Machine) -> Vec<Script> {
    let text = machine.user_data.run.as_deref().unwrap_or_default();
    let script = |(part, _)| match part {
        parts::Part::Script(text) => {
            let first = text.lines().next().unwrap_or_default();
            let is_shell = first.starts_with("#!") && first.contains("sh");
            is_shell.then_some(Script {
                text,
                is_whole: true,
            })
        }
        parts::Part::CloudConfig(config) if !config.commands.is_empty() => Some(Script {
            text: config.commands.join("\n"),
            is_whole: false,
        }),
        _ => None,
    };
    parts::parts(text).into_iter().filter_map(script).collect()
}

/// Returns a command for each package that cloud-init installs.
pub(super) fn installed_packages(machine: &Machine) -> Vec<String> {
    let text = machine.user_data.run.as_deref().unwrap_or_default();
    let packages = parts::parts(text)
        .into_iter()
        .flat_map(|(part, _)| match part {
            parts::Part::CloudConfig(config) => config.packages,
            _ => Vec::new(),
        });
    packages
        .map(|name| format!("apt-get install -y {name}"))
        .collect()
}

/// Returns a machine's commands, one in each line. Variables with known values are replaced.
pub(super) fn all_commands(machine: &Machine) -> String {
    let scripts = scripts(machine).into_iter();
    let scripts = scripts.map(|script| expanded_commands(&script.text));
    let all: Vec<String> = installed_packages(machine)
        .into_iter()
        .chain(scripts)
        .collect();
    all.join("\n")
}
