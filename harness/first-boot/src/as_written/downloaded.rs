//! Which failures a downloaded script excuses. It does not run here. It may install, create or start anything, and
//! change the files that exist. It changes neither the answers of AWS, nor what the user data writes after it.

use rehearse_nomad::spec::PLACEHOLDER;
use rehearse_plan::aws::{AgentConfigEntry, MergedAgentConfig};

use super::FinishedBoot;
use crate::agent::is_of_package;

impl FinishedBoot {
    pub(super) fn download(&self) -> Option<String> {
        let mut calls = self.ran.calls.iter();
        calls
            .any(|call| call.program == PLACEHOLDER)
            .then(|| "a downloaded script".to_owned())
    }

    /// Returns the script if it may have changed or used the agent's files.
    pub(super) fn download_for_settings(&self) -> Option<String> {
        let seen = self.disk().text("/rehearse/seen-by-download");
        let files = self.ran.agent_files();
        // The shim looks only at files with `nomad` in their paths.
        let come_later = seen.is_some_and(|seen| seen.is_empty() || is_of_package(seen))
            && files.iter().all(|(path, _)| path.contains("nomad"))
            && files.iter().any(|(_, text)| !is_of_package(text));
        self.download().filter(|_| !come_later)
    }

    /// Returns the script if it may mend a line of the agent's files. It may have set a variable in that line.
    fn download_for_line(&self, is_line: impl Fn(&str) -> bool) -> Option<String> {
        if self
            .steps
            .iter()
            .any(|step| step.text.lines().any(&is_line))
        {
            self.download_for_settings()
        } else {
            self.download()
        }
    }

    /// Returns the script, unless a setting is invalid by itself. A missing value is only noticed in the next line.
    pub(super) fn download_for_syntax(&self, path: &str) -> Option<String> {
        let wrong = self.wrong_line(path).filter(|line| {
            line.contains(" = ")
                && !line.contains(['{', '}', '[', '<'])
                && MergedAgentConfig::of(&[(String::new(), (*line).to_owned())]).is_empty()
        });
        self.download_for_line(|line| Some(line) == wrong)
    }

    /// Returns the script, unless a value is wrong by itself.
    pub(super) fn download_for_value(
        &self,
        setting: &AgentConfigEntry,
        error: &str,
    ) -> Option<String> {
        match value_wrong_by_itself(setting, error) {
            Some(value) => self.download_for_line(|line| line.contains(&format!("\"{value}\""))),
            None => self.download(),
        }
    }

    /// Returns the script, unless AWS has stopped the user data.
    pub(super) fn download_for_stop(&self) -> Option<String> {
        self.download().filter(|_| !self.is_stopped_by_aws())
    }

    /// Returns whether the user data has stopped because the metadata service or its role refuses a request.
    pub(super) fn is_stopped_by_aws(&self) -> bool {
        let trace = self.disk().noted("failed.trace");
        let program = crate::trace::last_action(trace);
        let command = trace.lines().rfind(|line| line.contains(program));
        let asks_aws =
            program == "aws" || command.is_some_and(|line| line.contains("169.254.169.254"));
        asks_aws && self.has_note("last-refusal")
    }
}

/// Returns the value of a setting, if Nomad's error quotes it and it is wrong whatever else is on the machine.
pub(super) fn value_wrong_by_itself(setting: &AgentConfigEntry, error: &str) -> Option<String> {
    let value = setting.value.to_text()?;
    let names_something =
        value.contains('/') || super::doubts::is_address(&setting.key) && !value.contains('$');
    (!value.is_empty() && !names_something && error.contains(&value)).then_some(value)
}
