//! Many scripts end with commands that only print the state of the cluster. The cluster works without them.

use std::ops::RangeInclusive;

use rehearse_shell::{ShellCommand, ShellScript};

use super::steps::CloudInitScript;

/// Programs that change nothing, unless their output goes to a file. `log` and `info` are usual names of functions.
#[rustfmt::skip]
const READERS: &[&str] = &[
    "", ":", "[", "[[", "awk", "break", "cat", "continue", "cut", "date", "df", "echo", "exit", "export", "free", "grep",
    "head", "info", "journalctl", "jq", "log", "logger", "ls", "netstat", "pgrep", "printf", "ps", "seq", "set", "sleep",
    "ss", "tail", "tee", "test", "tr", "true", "uptime", "wc",
];
/// Subcommands that change nothing.
#[rustfmt::skip]
const QUESTIONS: &[&str] = &[
    "agent-info", "get", "get-config", "info", "is-active", "is-enabled", "list", "list-peers", "members", "plan", "ps",
    "self", "status", "version",
];
/// How the long options of `curl` begin that make it send something.
const SENDS: [&str; 5] = ["--data", "--form", "--json", "--request", "--upload"];

impl CloudInitScript {
    /// Returns whether the commands in these lines of the script, from 1, are known to change nothing.
    pub fn only_prints(&self, lines: RangeInclusive<usize>) -> bool {
        let script = ShellScript::read(&self.text);
        // The first line may be in the middle of a command.
        let starts = script.pipelines.iter().map(|pipeline| pipeline.line);
        let first = starts.filter(|line| line <= lines.start()).max();
        let lines = first.unwrap_or(0)..=*lines.end();
        for pipeline in &script.pipelines {
            if lines.contains(&pipeline.line) && !pipeline.commands.iter().all(only_prints) {
                return false;
            }
        }
        script.mistake.is_none()
    }
}

fn only_prints(command: &ShellCommand) -> bool {
    if command.writes_file() {
        return false;
    }
    match command.program() {
        "consul" | "docker" | "nomad" | "systemctl" | "vault" => {
            let mut subcommands = command.operands().take(3);
            command.has(&["--version", "-version", "-v"])
                || subcommands.any(|word| QUESTIONS.contains(&word))
                    && !command.has(&["apply", "put", "run"])
        }
        "curl" => !sends_or_saves(command),
        "hostname" => command.operands().next().is_none(),
        program => READERS.contains(&program),
    }
}

fn sends_or_saves(curl: &ShellCommand) -> bool {
    let mut words = curl.words.iter();
    words.any(|word| SENDS.iter().any(|option| word.starts_with(option)))
        || "dFOTX".chars().any(|letter| curl.has_flag(letter))
        || curl.download().is_some_and(|path| path != "/dev/null")
}

#[cfg(test)]
mod tests {
    use crate::aws::steps;

    fn only_prints_from(line: usize, script: &str) -> bool {
        steps(&format!("#!/bin/bash\n{script}\n"))[0].only_prints(line..=usize::MAX)
    }

    #[test]
    fn questions_and_messages_change_nothing() {
        for script in [
            "sudo nomad server members | tee -a /var/log/boot.log",
            "echo \"run the install on $(hostname -I)\" >&2 # then start",
            "if ! systemctl is-active nomad; then\njournalctl -u nomad\nexit 1\nfi",
            "LEADER=$(curl -fsS localhost:4646/v1/status/leader)",
        ] {
            assert!(only_prints_from(2, script), "{script}");
        }
    }

    #[test]
    fn any_other_command_may_change_something() {
        for script in [
            "nomad operator scheduler set-config -memory-oversubscription=true",
            "nomad namespace apply status",
            "curl -sd @job.json localhost:4646/v1/jobs",
            "echo a > /etc/profile.d/nomad.sh",
            "echo \"$(/opt/setup)\"",
            "echo \"no end",
        ] {
            assert!(!only_prints_from(2, script), "{script}");
        }
    }

    #[test]
    fn a_command_counts_in_each_of_its_lines() {
        let script = "chown nomad \\\n  /srv\nnomad status";
        assert!(!only_prints_from(3, script));
        assert!(only_prints_from(4, script));
    }
}
