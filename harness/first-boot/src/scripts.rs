//! Prepares user data for the container: scripts in the order in which the machine runs them.

use regex::regex;
use rehearse_nomad::escape;
use rehearse_plan::aws::parts::{UserDataPart, parts};
use rehearse_plan::aws::{CopiedFile, ProvisioningStep, steps, words_of};
use rehearse_shell::{file_name, interpreter};

use crate::paths::for_container;
use crate::user_data::unread_keys;

/// Replaces `~` at the start of a destination with the home folder of the login user.
const EXPAND_HOME: &str = "case $to in '~'*) to=${HOME:-/root}${to#?} ;; esac\n";

/// The program that runs a script.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shell {
    Bash,
    Sh,
    Other,
}

/// When a script runs.
enum Stage {
    /// Hooks and `bootcmd`, which get the variable `INSTANCE_ID`.
    Early,
    UserData,
    /// Steps of the image and provisioners, which run only once.
    Setup,
}

/// A script in the container, with the options of its shell and the source of each line.
pub(super) struct Script {
    /// It tells `boot.sh` the stage and the shell.
    pub(super) name: String,
    pub(super) shell: Shell,
    pub(super) flags: String,
    /// The original text.
    pub(super) text: String,
    /// For each line, the line of the user data, from 1; 0 if it does not come from there.
    pub(super) lines: Vec<usize>,
}

impl Script {
    fn new(number: usize, text: String, lines: Vec<usize>, stage: Stage) -> Self {
        let (program, flags) = interpreter(&text).unwrap_or_default();
        let (shell, kind) = match file_name(program) {
            "bash" => (Shell::Bash, "bash"),
            "sh" | "dash" => (Shell::Sh, "sh"),
            _ => (Shell::Other, "other"),
        };
        let mark = match stage {
            Stage::Early => ".early",
            Stage::UserData => "",
            Stage::Setup => ".once",
        };
        Self {
            name: format!("{number:03}{mark}.{kind}"),
            shell,
            flags: flags.join(" "),
            text,
            lines,
        }
    }

    /// Converts a line of the script, from 1, to a line of the user data. Also returns its text.
    pub(super) fn source_line(&self, line: usize) -> (usize, String) {
        let index = line.saturating_sub(1);
        let text = self.text.lines().nth(index).unwrap_or_default();
        let source = self.lines.get(index).filter(|line| **line > 0);
        (source.copied().unwrap_or(line), text.trim().to_owned())
    }

    /// Returns the text that runs in the container.
    pub(super) fn for_container(&self) -> String {
        let text = for_container(&self.text);
        // `sh` has no startup file. Replace the `#!` line, which it ignores, so that all other lines keep their numbers.
        let needs_ulimit = self.shell == Shell::Sh && text.contains("ulimit ");
        match text.split_once('\n').filter(|_| needs_ulimit) {
            Some((_, rest)) => format!(". /rehearse/ulimit.sh\n{rest}"),
            None => text,
        }
    }
}

/// All scripts of a machine in the order in which they run, and their files.
#[derive(Default)]
pub(super) struct BootScripts {
    pub(super) parts: Vec<Script>,
    /// What the scripts copy: each file with its path below `/rehearse`.
    pub(super) files: Vec<CopiedFile>,
    /// A line for each part of the user data: its name here, and that under which cloud-init stores it.
    pub(super) names_in_cloud_init: String,
}

impl BootScripts {
    /// Combines the steps that create the machine's image, files from provisioners, user data, and
    /// scripts from provisioners.
    pub(super) fn new(
        image: &[ProvisioningStep],
        user_data: &str,
        provisioners: &[ProvisioningStep],
    ) -> Self {
        let reboot_pattern = regex!(r"\bmode\W+reboot");
        let mut all = Self::default();
        let (scripts, files): (Vec<&ProvisioningStep>, Vec<&ProvisioningStep>) = provisioners
            .iter()
            .partition(|setup| matches!(setup, ProvisioningStep::Script(_)));
        let restart = image
            .first()
            .map(|_| ProvisioningStep::Script(include_str!("image-built.sh").to_owned()));
        for setup in image.iter().chain(&restart).chain(files) {
            all.add_setup(setup);
        }
        let hooks = parts(user_data)
            .into_iter()
            .filter(|(part, _)| matches!(part, UserDataPart::Hook(_)))
            .count();
        for (index, step) in steps(user_data).into_iter().enumerate() {
            let stage = if index < hooks || step.name == "bootcmd" {
                Stage::Early
            } else {
                Stage::UserData
            };
            let script = Script::new(all.parts.len(), step.text, step.lines, stage);
            all.names_in_cloud_init += &format!("{} {}\n", script.name, step.name);
            all.parts.push(script);
        }
        if unread_keys(user_data)
            .iter()
            .any(|key| key == "power_state")
            && reboot_pattern.is_match(words_of(user_data).as_str())
        {
            all.add_setup(&ProvisioningStep::Script("reboot\n".to_owned()));
        }
        for setup in scripts {
            all.add_setup(setup);
        }
        all
    }

    /// Returns the script with this file name.
    pub(super) fn part(&self, name: &str) -> Option<&Script> {
        self.parts.iter().find(|script| script.name == name)
    }

    fn add_setup(&mut self, setup: &ProvisioningStep) {
        let number = self.parts.len();
        let folder = format!("/rehearse/put/{number}");
        let in_folder = |file: &CopiedFile| CopiedFile {
            path: format!("put/{number}/{}", file.path),
            ..file.clone()
        };
        let script = match setup {
            ProvisioningStep::Script(text) => text.clone(),
            ProvisioningStep::File { file, to } => {
                self.files.push(in_folder(file));
                let to = escape::shell(to);
                let from = escape::shell(&format!("{folder}/{}", file.path));
                format!(
                    "to={to}\n{EXPAND_HOME}case $to in */) mkdir -p \"$to\" ;; *) mkdir -p \"$(dirname \"$to\")\" ;; esac\ncp {from} \"$to\"\n"
                )
            }
            ProvisioningStep::Files { files, to } => {
                self.files.extend(files.iter().map(in_folder));
                let to = escape::shell(to);
                format!("to={to}\n{EXPAND_HOME}mkdir -p \"$to\"\ncp -r {folder}/. \"$to\"\n")
            }
        };
        // Provisioners do not run again when the user data changes.
        let script = if script.starts_with("#!") {
            script
        } else {
            format!("#!/bin/bash\n{script}")
        };
        self.parts
            .push(Script::new(number, script, Vec::new(), Stage::Setup));
    }
}
