//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Simulates a machine's first boot: runs its user data in a container without network. Shims
//! replace package managers, services, downloads and AWS. The result is what the machine would have:
//! files with modes and owners, and a list of what would have been installed and started.
//!
//! The user data is executed because a script's text does not show which branches run, what `$(...)` returns,
//! or who owns a file. This does not show whether a package or an address exists, whether AWS allows a
//! request, or how long anything takes. The agent does not run. Its shim answers like a healthy agent.

mod agent;
pub mod as_written;
mod attempts;
mod container;
mod disk;
mod files;
pub mod from_terraform;
mod in_container;
mod log;
pub mod machines;
mod missing;
mod paths;
pub mod real;
pub mod recording;
mod scripts;
mod second_run;
mod shims;
mod subjects;
mod text;
mod trace;
mod user_data;
pub mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rehearse_cluster::docker::DockerError;
use rehearse_cluster::engine::EngineError;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_plan::aws::{PackerImage, ProvisioningStep};
use serde::{Deserialize, Serialize};

pub(crate) use self::agent::{
    agent_files, consul_denies, consul_joins, is_only_installed, starts_agent, starts_agent_of,
};
pub(crate) use self::attempts::boot;
pub use self::files::BootFile;
pub use self::log::{ShimCall, ShimCallKind};
pub(crate) use self::subjects::subjects;
pub(crate) use self::text::outcome;
pub use self::text::render;
pub(crate) use self::user_data::{installs_nomad, nothing_to_run};

/// Returns the missing programs, users and files that made the user data fail.
pub(crate) fn all_missing(booted: &BootedMachine) -> BTreeSet<String> {
    booted.all_missing()
}

/// Returns files of the Nomad agent that the user data reads or changes, but that do not exist. The machine's own image
/// must contain them.
pub(crate) fn missing_agent_files(booted: &BootedMachine) -> BTreeSet<String> {
    let mut names = booted.first.lacking.clone();
    names.extend(booted.first.missing_users_and_files());
    names.retain(|name| name.starts_with('/') && name.contains("nomad"));
    names
}

/// Options for running user data.
#[derive(Clone, Debug)]
pub struct BootOptions {
    /// The image to use instead of the machine's.
    pub image: String,
    /// Its platform, e.g. `linux/amd64`.
    pub platform: String,
    /// The time limit for each run.
    pub limit: Duration,
    /// Label of the container. After an interrupted run,
    /// [`remove_labelled`](rehearse_cluster::docker::remove_labelled) with this value and
    /// [`RUN`](rehearse_cluster::docker::labels::RUN) removes it.
    pub run: String,
    /// Whether to run it a second time if the first run succeeded.
    pub again: bool,
    /// Whether to stop a script that keeps waiting after it started the agent.
    pub started_is_enough: bool,
}

/// A machine whose user data can be run.
#[derive(Clone, Debug)]
pub struct BootableMachine {
    /// Its name in the output. It is longer if other machines have the same name.
    pub label: String,
    pub user_data: String,
    /// Values that must not be printed.
    pub secrets: RunSecrets,
    /// Its architecture, as Debian calls it.
    pub arch: String,
    /// Its AWS region.
    pub region: String,
    /// The answers of the shims, by their path below `/rehearse`.
    pub answers: BTreeMap<String, String>,
    /// Other changes to the machine, e.g. by provisioners.
    pub setup: Vec<ProvisioningStep>,
    /// The Packer template of its image, if it is near the configuration.
    pub image: Option<Arc<PackerImage>>,
    /// Whether it runs an agent according to the configuration.
    pub is_agent: bool,
    /// Whether its image certainly contains only an operating system.
    pub is_stock: bool,
}

impl BootableMachine {
    /// Returns the host name that AWS gives the machine. It is derived from the address, not from the tag `Name`.
    pub(crate) fn hostname(&self) -> String {
        let address = self.answers.get("address").map_or("", String::as_str);
        subjects::hostname(address)
    }

    /// Returns whether its user data or a provisioner installs Nomad.
    pub(crate) fn installs_nomad(&self) -> bool {
        let provisioned = self.setup.iter().filter_map(ProvisioningStep::text);
        let mut scripts = provisioned.chain([&self.user_data]);
        scripts.any(|script| installs_nomad(script))
    }

    /// Returns whether only user data configures the machine.
    pub(crate) fn is_bare(&self) -> bool {
        let image_only = self.user_data.is_empty() && self.image.is_some();
        self.setup.is_empty() && !image_only
    }
}

/// Why user data could not be run.
#[derive(Debug, thiserror::Error)]
pub enum BootError {
    /// There is no image for the container.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// Docker returned an error.
    #[error(transparent)]
    Docker(#[from] DockerError),
    #[error("cannot read the files of the container")]
    Archive(#[from] std::io::Error),
}

/// What the user data of one machine did: how its runs ended, its files and its calls.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BootedMachine {
    /// The machine's name.
    pub machine: String,
    pub first: ScriptRun,
    /// The result of the second run.
    pub again: Again,
    /// The machine's files after the first run.
    pub files: Vec<BootFile>,
    /// What would have been installed, started or requested, in both runs.
    pub calls: Vec<ShimCall>,
    /// Parts of the user data that are not supported here.
    pub unread: Vec<String>,
    /// Notes on what may differ on the real machine.
    pub notes: Vec<String>,
}

/// The result of one run of a machine's user data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScriptRun {
    /// How it ended.
    pub end: ScriptEnd,
    /// How long it took, in milliseconds.
    pub millis: u64,
    /// The last executed line of the user data, from 1, and its text.
    pub line: Option<(usize, String)>,
    /// Commands that failed without ending the script. Only commands that `bash` runs outside of
    /// functions are known.
    pub went_on: Vec<WentOn>,
    /// The last lines of its output.
    pub said: Vec<String>,
    /// Missing programs that its output names, and missing files of the agent.
    #[serde(skip)]
    pub lacking: BTreeSet<String>,
}

/// A command that failed without ending the script.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WentOn {
    /// Its line of the user data, from 1.
    pub line: usize,
    /// The line's text.
    pub text: String,
    /// Its exit code.
    pub code: i64,
}

/// How one run of a machine's user data ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ScriptEnd {
    /// It ended before the time limit, with this exit code.
    Exited(i64),
    /// It exceeded the time limit of this many seconds.
    OverTime(u64),
}

/// The result of a second run. On a real machine, one may happen after a reboot, or with an image that
/// was made from the machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Again {
    /// It changes nothing and restarts nothing.
    Harmless,
    /// It changes files, or restarts services.
    Changes {
        /// Files that differ from those after the first run.
        files: Vec<String>,
        /// Services that it restarts.
        restarts: Vec<String>,
    },
    Fails(ScriptRun),
    /// The first run failed, or a second one was not requested.
    NotTried,
}

impl BootedMachine {
    /// Returns whether a run failed.
    pub(crate) fn fails(&self) -> bool {
        !self.is_well() || matches!(self.again, Again::Fails(_))
    }

    /// Returns whether the first run succeeded.
    pub(crate) fn is_well(&self) -> bool {
        self.first.end == ScriptEnd::Exited(0)
    }
}

impl ScriptRun {
    fn missing_users_and_files(&self) -> impl Iterator<Item = String> {
        let lines = self.said.iter();
        lines.filter_map(|line| missing::user_or_file(line))
    }

    fn texts(&mut self) -> impl Iterator<Item = &mut String> {
        let line = self.line.iter_mut().map(|(_, text)| text);
        let failures = self.went_on.iter_mut().map(|failure| &mut failure.text);
        line.chain(&mut self.said).chain(failures)
    }
}

impl BootedMachine {
    /// Removes secrets from all texts.
    fn hide(&mut self, secrets: &RunSecrets) {
        let mut texts = Vec::from_iter(self.first.texts().chain(&mut self.notes));
        texts.extend(self.calls.iter_mut().flat_map(|call| &mut call.words));
        match &mut self.again {
            Again::Fails(run) => texts.extend(run.texts()),
            Again::Changes { files, restarts } => texts.extend(files.iter_mut().chain(restarts)),
            Again::Harmless | Again::NotTried => {}
        }
        for text in texts {
            secrets.hide(text);
        }
    }

    /// Adds a note for each missing program, user and file that made a run fail. The script
    /// may be correct, because the image of the real machine may contain them.
    fn add_missing_notes(&mut self) {
        let notes = self.all_missing().into_iter().map(|name| {
            let remark = if name.contains('/') && !name.starts_with('/') {
                "nor in the placeholders for downloads"
            } else {
                "which may have it"
            };
            format!(
                "`{name}` is not in the image that is used instead of the machine's own, {remark}: `--boot-image REFERENCE` sets another one"
            )
        });
        self.notes.extend(notes);
    }

    fn has_nomad(&self) -> bool {
        self.files
            .iter()
            .any(|file| file.program && file.path.ends_with("/nomad"))
    }

    /// Returns the calls of one kind in the first run.
    fn calls_of(&self, kind: ShimCallKind) -> impl Iterator<Item = &ShimCall> {
        let calls = self.calls.iter();
        calls.filter(move |call| call.run == 1 && call.kind == kind)
    }

    /// Returns whether Nomad's program or user was missing.
    fn is_nomad_missing(&self) -> bool {
        self.is_any_missing(&["nomad", "run-nomad", "run-consul"])
    }

    /// Returns whether one of these programs or users was missing.
    fn is_any_missing(&self, names: &[&str]) -> bool {
        self.all_missing().iter().any(|name| {
            let last = name.split([':', '/']).next_back().unwrap_or_default();
            names.contains(&last)
        })
    }

    /// Returns missing programs. If a run failed, also returns missing users and files.
    fn all_missing(&self) -> BTreeSet<String> {
        let mut runs = vec![&self.first];
        if let Again::Fails(run) = &self.again {
            runs.push(run);
        }
        let programs = runs.iter().flat_map(|run| run.lacking.iter().cloned());
        let failed = runs.iter().filter(|run| run.end != ScriptEnd::Exited(0));
        let others = failed.flat_map(|run| run.missing_users_and_files());
        programs.chain(others).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::scripts::BootScripts;
    use super::*;
    use crate::user_data::{installs_nomad, notes};

    #[test]
    fn the_first_line_of_a_part_selects_its_shell() {
        let first = |text: &str| {
            let script = BootScripts::new(&[], text, &[]).parts.remove(0);
            (script.name, script.flags)
        };
        let expected = |name: &str, flags: &str| (name.to_owned(), flags.to_owned());
        assert_eq!(
            first("#!/bin/bash -ex\necho\n"),
            expected("000.bash", "-ex")
        );
        assert_eq!(first("#!/usr/bin/env bash\n"), expected("000.bash", ""));
        let config = "#cloud-config\nruncmd: [ls]\nusers: []\n";
        assert_eq!(first(config), expected("000.sh", ""));
        assert_eq!(
            user_data::unsupported(config),
            ["`users` of `#cloud-config`"]
        );
        assert_eq!(nothing_to_run("#!/bin/sh\n"), None);
        let reason = nothing_to_run("echo hi > /etc/hi\n").unwrap();
        assert!(
            reason.contains("cloud-init ignores it with a warning"),
            "{reason}"
        );
    }

    #[test]
    fn a_file_whose_owner_does_not_exist_yet_gets_a_note() {
        let config = "#cloud-config\nwrite_files:\n  - path: /etc/a\n    owner: nomad:nomad\n";
        assert_eq!(notes(config).len(), 1);
        assert_eq!(notes("#!/bin/sh\nchown nomad:nomad /etc/a\n"), [""; 0]);
    }

    #[test]
    fn installing_nomad_is_detected_in_the_text() {
        for (text, installs) in [
            ("systemctl restart nomad\n# install nomad first\n", false),
            ("apt-get install -y nomad=1.8.3-1\n", true),
            ("useradd --system nomad\n", true),
            (
                "curl -O https://releases.hashicorp.com/nomad/1.8.3/nomad.zip\n",
                true,
            ),
            (
                "apt-get install -y jq\nchown nomad:nomad /opt/nomad\n",
                false,
            ),
        ] {
            assert_eq!(installs_nomad(text), installs, "{text}");
        }
    }

    #[test]
    fn a_second_run_that_fails_is_a_failure() {
        let run = |code| ScriptRun {
            end: ScriptEnd::Exited(code),
            millis: 0,
            line: None,
            went_on: Vec::new(),
            said: Vec::new(),
            lacking: BTreeSet::new(),
        };
        let booted = |first, again| BootedMachine {
            machine: String::new(),
            first: run(first),
            again,
            files: Vec::new(),
            calls: Vec::new(),
            unread: Vec::new(),
            notes: Vec::new(),
        };
        assert!(!booted(0, Again::Harmless).fails());
        assert!(booted(0, Again::Fails(run(1))).fails());
        assert!(booted(1, Again::NotTried).fails());
    }

    #[test]
    fn secrets_are_hidden_and_missing_programs_users_and_files_get_notes() {
        let key = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
        let lines = [
            "/rehearse/parts/00.bash: line 3: frob: command not found",
            "/rehearse/parts/00.sh: 5: /opt/x/grok: not found",
            "jq: command not found (it is not in the image)",
            "curl: (6) host not found",
        ];
        let run = |line: &str| ScriptRun {
            end: ScriptEnd::Exited(127),
            millis: 0,
            line: Some((3, line.to_owned())),
            went_on: Vec::new(),
            said: vec![
                line.to_owned(),
                "chown: invalid user: 'nomad:nomad'".to_owned(),
                "bash: /ops/scripts/client.sh: No such file or directory".to_owned(),
                "cp: cannot stat 'cni/bridge': No such file or directory".to_owned(),
            ],
            // These programs are named in an earlier part of the output.
            lacking: lines
                .iter()
                .filter_map(|line| missing::program(line))
                .collect(),
        };
        let line = format!("nomad operator gossip keyring install {key}");
        let mut booted = BootedMachine {
            machine: String::new(),
            first: run(&line),
            again: Again::Fails(run(&line)),
            files: Vec::new(),
            calls: log::read(&format!(
                "1\u{1f}agent\u{1f}nomad\u{1f}install\u{1f}{key}\u{1e}"
            )),
            unread: Vec::new(),
            notes: Vec::new(),
        };
        let mut secrets = RunSecrets::default();
        secrets.add(key);
        booted.hide(&secrets);
        booted.add_missing_notes();
        let json = serde_json::to_string(&booted).unwrap();
        assert!(!json.contains(key), "{json}");
        assert!(render(&booted).contains("install (secret)"));
        let named: Vec<&str> = booted
            .notes
            .iter()
            .filter_map(|note| note.split('`').nth(1))
            .collect();
        let all = [
            "/ops/scripts/client.sh",
            "/opt/x/grok",
            "cni/bridge",
            "frob",
            "jq",
            "nomad:nomad",
        ];
        assert_eq!(named, all);
    }
}
