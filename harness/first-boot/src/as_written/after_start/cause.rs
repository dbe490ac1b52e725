//! Finds why a script has stopped after the start of Nomad, and what is missing here that could excuse it.

use rehearse_shell::ScriptWords;

use crate::agent::{is_of_package, is_read};
use crate::as_written::agent::{BootedAgent, silent_failure};
use crate::as_written::doubts::Stop;
use crate::as_written::late::COPIES;
use crate::disk::{is_in, parent};
use crate::missing::{self, FileCommandError};
use crate::user_data::asks_nomad;
use crate::{ScriptEnd, ShimCallKind, trace};

/// The exit code of a shell that does not find a program.
const NOT_FOUND: i64 = 127;
/// The exit code of a script that has waited too long.
const KILLED: i64 = 137;

/// Programs that send requests, or run commands that are not in the trace.
const MAY_BE_REFUSED: [&str; 9] = [
    "bash",
    "cloud-init",
    "curl",
    "ec2-metadata",
    "ec2metadata",
    "nomad",
    "sh",
    "timeout",
    "wget",
];

impl BootedAgent {
    /// Returns why the last call was refused, unless the script has gone on to something else.
    pub(super) fn refusal_before_stop(&self, command: &str) -> Option<&str> {
        let (boot, run) = (&self.boot, &self.boot.ran.first);
        let message = run.said.last().map_or("", String::as_str);
        if missing::file_error(message, command).is_some() || trace::lacks_variable(&run.said) {
            return None;
        }
        let program = trace::last_action(boot.ran.disk.noted("failed.trace"));
        let failed_call = boot
            .failed_calls()
            .last()
            .filter(|_| boot.cause_of_stop() == Stop::Refusal);
        let is_cause = MAY_BE_REFUSED.contains(&program)
            || program.contains('/')
            || asks_nomad(&ScriptWords::of_script(command))
            || failed_call
                .as_ref()
                .is_some_and(|call| call.command.split(' ').next() == Some(program));
        match boot.ran.disk.noted("last-refusal") {
            _ if !is_cause => None,
            "" => failed_call.map(|call| call.message),
            refusal => Some(refusal),
        }
    }

    pub(super) fn doubt_about_machine(&self) -> Option<String> {
        let skipped = self.boot.skipped_or(self.boot.download_for_stop());
        skipped.or(self.boot.own_image()).or(self.outside.clone())
    }

    pub(super) fn doubt_about_answers(&self) -> Option<String> {
        if self.refused_request().is_some() && !self.was_answered_with_own_settings() {
            return Some("a server with all your settings".to_owned());
        }
        self.boot.other_source()
    }

    pub(super) fn doubt_about_command(&self, command: &str) -> Option<String> {
        let (boot, run) = (&self.boot, &self.boot.ran.first);
        if run.end == ScriptEnd::Exited(NOT_FOUND) && !run.lacking.is_empty() {
            return boot.other_source();
        }
        let is_silent = silent_failure(run, command).is_some();
        if is_silent && run.end == ScriptEnd::Exited(1) {
            return None;
        }
        // An imitation may close a pipe early, or give an answer that sets no variable.
        if is_silent || trace::lacks_variable(&run.said) {
            return boot.imitation_to_blame();
        }
        let message = run.said.last().map_or("", String::as_str);
        match (missing::file_error(message, command), &run.end) {
            (_, ScriptEnd::Exited(KILLED) | ScriptEnd::OverTime(_)) => {
                Some("what it waits for".to_owned())
            }
            (Some(FileCommandError::Missing(name)), _)
                if !boot.is_really_missing(&name) || self.may_create(&name) =>
            {
                Some(format!("`{name}`"))
            }
            (Some(FileCommandError::Missing(name)), _) => boot.source_of(&name),
            (Some(FileCommandError::Other), _) => boot.imitation_to_blame(),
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
            matches!(
                call.kind,
                ShimCallKind::Agent | ShimCallKind::Cloud | ShimCallKind::Machine
            ) && call.words.iter().any(|word| word.ends_with(name))
        });
        is_named || is_in(path, &folders)
    }

    /// The server that answers a script reads the `.hcl` files in the usual folders, whatever the command line says.
    fn was_answered_with_own_settings(&self) -> bool {
        let disk = self.disk();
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
        self.boot.ran.agent_files().iter().all(|(path, text)| {
            // A reload changes the certificates, but no other setting of the API.
            let is_too_late =
                self.late.contains_key(path) && !ScriptWords::of_file(text).mention(&["tls"]);
            path.ends_with(".hcl")
                && (is_too_late || disk.get(&format!("{COPIES}{path}")).is_some())
        })
    }
}
