//! User data that fails after it has started Nomad, for example when it bootstraps the ACLs.
//!
//! No service runs beside the script here, so it may fail although it works on AWS. A failure is fatal only if its
//! cause is known. Otherwise, the verdict is "cannot tell".

use std::sync::LazyLock;

use regex::Regex;
use rehearse_plan::aws::Step;

use super::Problem;
use super::agent::{Agent, last_words, silent_failure};
use super::doubts::Stop;
use super::late::COPIES;
use crate::agent::{is_of_package, is_read};
use crate::disk::{is_in, parent};
use crate::missing::{self, FileError};
use crate::scripts::asks_nomad;
use crate::{End, Kind, trace};

/// The exit code of a shell that does not find a program.
const NOT_FOUND: i64 = 127;
/// The exit code of a script that has waited too long.
const KILLED: i64 = 137;

/// How many commands may lie between a refused call and the end that it causes.
const REACTION_MAX: usize = 20;
/// Commands with which a script reads an answer, waits, and gives up.
static REACTS: LazyLock<Regex> = LazyLock::new(|| {
    let programs = "awk|cut|date|die|echo|error|exit|export|fail|fatal|for|grep|head|info|journalctl|jq|local|log|\
        logger|printf|return|sed|sleep|tee|tr|warn";
    let comparison = r"(?:'?\[+'?|test) (?:-[nz]|.* (?:'?!?=+'?|-eq|-ne|-[gl][et])) ";
    Regex::new(&format!(
        r"^(?:(?:{programs})\b|{comparison}|\w+=|\(\(|systemctl status)"
    ))
    .expect("a valid pattern")
});
/// Programs that send requests, or run commands that are not in the trace.
const MAY_BE_REFUSED: [&str; 10] = [
    "bash",
    "cloud-init",
    "curl",
    "ec2-metadata",
    "ec2metadata",
    "nomad",
    "sh",
    "sudo",
    "timeout",
    "wget",
];

impl Agent {
    /// Returns a failure that leaves some of the script's work undone.
    pub(super) fn failure_after_start(&self) -> Option<Problem> {
        let problems = [self.ignored_refusal(), self.stop(), self.refused_change()]
            .into_iter()
            .flatten();
        problems.min_by_key(|problem| !problem.is_fatal())
    }

    /// Returns what was not tested because of a failure that is not certain, or that the script may expect.
    pub(super) fn gap_after_start(&self) -> Option<String> {
        if let Some((number, line)) = &self.boot.ran.first.line {
            let place = self.lines.at(*number, line);
            return Some(format!(
                "the user data from {place} on, where it stops here"
            ));
        }
        let why = self.refused_request()?;
        Some(format!("whether a refused request matters ({why})"))
    }

    fn refused_request(&self) -> Option<&str> {
        self.boot.ran.disk.noted("refused-requests").lines().last()
    }

    /// The server that answers a script reads the `.hcl` files in the usual folders, whatever the command line says.
    fn was_answered_with_own_settings(&self) -> bool {
        let disk = &self.boot.ran.disk;
        let config_paths = self.start.config_paths(disk);
        for copy in disk.entries.keys().filter(|copy| copy.ends_with(".hcl")) {
            if let Some(path) = copy.strip_prefix(COPIES)
                && !config_paths.iter().any(|config| is_read(path, config))
                && !disk.text(copy).is_some_and(is_of_package)
            {
                return false;
            }
        }
        // Options of the command line count as a file, which has no copy.
        self.boot.ran.agent_files().iter().all(|(path, _)| {
            path.ends_with(".hcl") && disk.get(&format!("{COPIES}{path}")).is_some()
        })
    }

    /// Without `set -e`, a script goes on after a request that it needs.
    fn ignored_refusal(&self) -> Option<Problem> {
        let why = self.refused_request()?;
        for failure in self.boot.ran.first.went_on.iter().rev() {
            let place = self.place_in_step(failure.line, &failure.text);
            if asks_nomad(&failure.text)
                && !place.is_some_and(|(step, line)| {
                    step.only_prints(line..=line) || reads_exit_code(step, line)
                })
            {
                let text = self.fails_at(failure.line, &failure.text);
                let doubt = self.doubt_about_machine().or(self.doubt_about_answers());
                return Some(Problem::new(format!("{text}\n  note: {why}"), doubt));
            }
        }
        None
    }

    /// In a function or a pipeline, a request can fail unnoticed. The script may also expect that.
    fn refused_change(&self) -> Option<Problem> {
        let disk = &self.boot.ran.disk;
        let name = disk.names("/rehearse/refused-changes").pop()?;
        let (why, request) = disk
            .noted(&format!("refused-changes/{name}"))
            .split_once('\n')?;
        Some(Problem::Unknown(format!(
            "the user data of `{}` goes on after a request that fails here  {}\n  note: {why}",
            self.machine.name,
            self.lines.like(request)
        )))
    }

    fn stop(&self) -> Option<Problem> {
        let run = &self.boot.ran.first;
        let Some((number, command)) = &run.line else {
            if self.boot.ran.is_well() {
                return None;
            }
            return Some(Problem::Unknown(format!(
                "the user data of `{}` starts Nomad, but fails here  {}{}",
                self.machine.name,
                self.machine.user_data.site,
                last_words(run, "")
            )));
        };
        if let End::Exited(_) = run.end
            && let Some((step, line)) = self.place_in_step(*number, command)
            && step.only_prints(line..=usize::MAX)
        {
            return None;
        }
        let refusal = self.refusal_before_stop(command);
        let doubt = match (self.boot.cause_of_stop(), refusal) {
            (Stop::Grammar, _) => None,
            (Stop::Refusal, Some(_)) => self.doubt_about_machine(),
            (_, Some(_)) => self.doubt_about_machine().or(self.doubt_about_answers()),
            (_, None) => self
                .doubt_about_machine()
                .or(self.doubt_about_command(command)),
        };
        let why = match refusal {
            Some(refusal) => format!("\n  note: {refusal}"),
            None => last_words(run, command),
        };
        Some(Problem::new(self.fails_at(*number, command) + &why, doubt))
    }

    /// Returns why the last call was refused, unless the script has gone on to something else.
    fn refusal_before_stop(&self, command: &str) -> Option<&str> {
        let (boot, run) = (&self.boot, &self.boot.ran.first);
        let message = run.said.last().map_or("", String::as_str);
        if missing::file_error(message, command).is_some() || trace::lacks_variable(&run.said) {
            return None;
        }
        let mut commands =
            trace::last_commands(boot.ran.disk.noted("failed.trace")).take(REACTION_MAX);
        let last = commands.find(|command| !REACTS.is_match(command));
        let program = last
            .and_then(|last| last.split(' ').next())
            .unwrap_or_default();
        let failed_call = boot
            .failed_calls()
            .last()
            .filter(|_| boot.cause_of_stop() == Stop::Refusal);
        let is_cause = MAY_BE_REFUSED.contains(&program)
            || program.contains('/')
            || asks_nomad(command)
            || failed_call
                .as_ref()
                .is_some_and(|call| call.command.split(' ').next() == Some(program));
        match boot.ran.disk.noted("last-refusal") {
            _ if !is_cause => None,
            "" => failed_call.map(|call| call.message),
            refusal => Some(refusal),
        }
    }

    fn fails_at(&self, number: usize, command: &str) -> String {
        let (name, place) = (&self.machine.name, self.lines.at(number, command));
        let command = match command {
            "" => "its end".to_owned(),
            command => format!("`{command}`"),
        };
        format!("the user data of `{name}` starts Nomad, but fails at {command}  {place}")
    }

    /// Returns the script that has this line of the user data, and the line's number in it.
    fn place_in_step(&self, number: usize, command: &str) -> Option<(&Step, usize)> {
        for step in &self.boot.steps {
            for (index, text) in step.text.lines().enumerate() {
                if step.lines.get(index) == Some(&number) && text.trim() == command {
                    return Some((step, index + 1));
                }
            }
        }
        None
    }

    fn doubt_about_machine(&self) -> Option<String> {
        let skipped = self.boot.skipped_part();
        skipped.or(self.boot.own_image()).or(self.outside.clone())
    }

    fn doubt_about_answers(&self) -> Option<String> {
        if self.refused_request().is_some() && !self.was_answered_with_own_settings() {
            return Some("a server with all your settings".to_owned());
        }
        self.boot.other_source()
    }

    fn doubt_about_command(&self, command: &str) -> Option<String> {
        let (boot, run) = (&self.boot, &self.boot.ran.first);
        if run.end == End::Exited(NOT_FOUND) && !run.lacking.is_empty() {
            return boot.other_source();
        }
        let is_silent = silent_failure(run, command).is_some();
        if is_silent && run.end == End::Exited(1) {
            return None;
        }
        // An imitation may close a pipe early, or give an answer that sets no variable.
        if is_silent || trace::lacks_variable(&run.said) {
            return boot.imitation_to_blame();
        }
        let message = run.said.last().map_or("", String::as_str);
        match (missing::file_error(message, command), &run.end) {
            (_, End::Exited(KILLED) | End::OverTime(_)) => Some("what it waits for".to_owned()),
            (Some(FileError::Missing(name)), _)
                if !boot.is_really_missing(&name) || self.may_create(&name) =>
            {
                Some(format!("`{name}`"))
            }
            (Some(FileError::Missing(_)), _) => boot.other_source(),
            (Some(FileError::Other), _) => boot.imitation_to_blame(),
            (None, _) => boot
                .imitation_to_blame()
                .or(Some("a machine with running services".to_owned())),
        }
    }

    /// Returns whether a service, or a program that is imitated here, may create this file on AWS.
    fn may_create(&self, path: &str) -> bool {
        let (data, log) = (self.path("data_dir"), self.path("log_file"));
        let mut folders = vec![
            "/run",
            "/var/lib",
            "/var/log",
            "/var/run",
            "/opt/alloc_mounts",
            "/opt/consul",
        ];
        folders.extend(data.as_deref());
        folders.extend(log.as_deref().map(parent));
        let name = path.rsplit('/').next().unwrap_or(path);
        let is_named = self.boot.ran.calls.iter().any(|call| {
            matches!(call.kind, Kind::Agent | Kind::Cloud | Kind::Machine)
                && call.words.iter().any(|word| word.ends_with(name))
        });
        is_named || is_in(path, &folders)
    }
}

/// Returns whether the script looks at how the command in this line has ended, so that it may expect a failure.
fn reads_exit_code(step: &Step, line: usize) -> bool {
    let rest = step.text.lines().skip(line - 1).map(str::trim);
    let ends =
        rest.filter(|text| !text.is_empty() && !text.starts_with('#') && !text.ends_with('\\'));
    ends.take(2)
        .any(|text| text.contains("$?") || text.contains("PIPESTATUS"))
}

#[cfg(test)]
mod tests {
    use super::REACTS;

    #[test]
    fn a_script_reacts_to_an_answer_until_it_looks_at_something_else() {
        for command in [
            "sleep 2",
            "'[' -z '' ']'",
            "[[ 3 -ge 3 ]]",
            "TOKEN=",
            "exit 1",
        ] {
            assert!(REACTS.is_match(command), "{command}");
        }
        for command in [
            "true",
            "'[' -S /run/a.sock ']'",
            "ss -ltn",
            "logrotate -d a",
        ] {
            assert!(!REACTS.is_match(command), "{command}");
        }
    }
}
