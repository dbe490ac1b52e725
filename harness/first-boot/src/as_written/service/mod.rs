//! Decides as systemd does whether a service on a machine's disk starts, and with which command.

mod preparation;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use rehearse_plan::aws::SystemdUnit;
use rehearse_shell::{ScriptWords, ShellScript};
use semver::Version;

use self::preparation::{SKIPPED, credentials_folder};
use super::start::{NoStart, Start};
use crate::disk::{DiskFileContent, MachineDisk, is_in};

/// In the order in which systemd searches them.
const UNIT_FOLDERS: [&str; 4] = [
    "/etc/systemd/system",
    "/usr/local/lib/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
];
const PROGRAM_FOLDERS: [&str; 4] = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"];
/// No public image has these, and their imitated packages bring them.
const ONLY_FROM_PACKAGES: [&str; 3] = ["consul.service", "docker.service", "vault.service"];
/// A machine has more here than its recorded disk.
const NOT_RECORDED: &[&str] = &[
    "/bin",
    "/dev",
    "/etc/default/locale",
    "/etc/os-release",
    "/proc",
    "/run",
    "/sbin",
    "/sys",
    "/usr",
    "/var/lib/cloud",
    "/var/run",
];
/// These keys of `[Service]` are imitated, or cannot keep an agent from starting. All others are assumptions.
const UNDERSTOOD: &str = "CacheDirectory ConfigurationDirectory Delegate Environment EnvironmentFile ExecReload ExecStart ExecStartPre \
    ExecStop ExecStopPost Group KillMode KillSignal LimitCORE LimitMEMLOCK LimitNOFILE LimitNPROC LoadCredential \
    LogsDirectory Nice NotifyAccess OOMScoreAdjust PermissionsStartOnly ProtectSystem ReadWritePaths Restart RestartSec \
    RuntimeDirectory StandardError StandardOutput StartLimitBurst StartLimitInterval StartLimitIntervalSec StateDirectory \
    StateDirectoryMode SuccessExitStatus SyslogIdentifier TasksMax TimeoutSec TimeoutStartSec TimeoutStopSec Type User \
    WorkingDirectory";

/// A systemd service as read from a machine's disk, to decide whether it starts and with which command.
pub(super) struct ServiceOnDisk<'a> {
    name: String,
    pub unit: SystemdUnit,
    disk: &'a MachineDisk,
}

impl<'a> ServiceOnDisk<'a> {
    /// Reads a unit with its drop-in files.
    pub fn read(disk: &'a MachineDisk, name: &str) -> Option<Self> {
        let name = if name.contains('.') {
            name.to_owned()
        } else {
            format!("{name}.service")
        };
        let stem = name.trim_end_matches(".service");
        let (file, instance) = match stem.split_once('@') {
            Some((prefix, instance)) => (format!("{prefix}@.service"), instance),
            None => (name.clone(), ""),
        };
        let main = UNIT_FOLDERS
            .iter()
            .find_map(|folder| disk.text(&format!("{folder}/{file}")))?;
        let mut drop_ins = BTreeMap::new();
        for unit in [&file, &name] {
            for folder in UNIT_FOLDERS.iter().rev() {
                for file in disk.names(&format!("{folder}/{unit}.d")) {
                    let text = disk.text(&format!("{folder}/{unit}.d/{file}"));
                    drop_ins.insert(file, text.unwrap_or_default());
                }
            }
        }
        drop_ins.retain(|file, _| file.ends_with(".conf"));
        let host = disk.text("/etc/hostname").unwrap_or_default().trim();
        let credentials = credentials_folder(&name);
        let specifiers = [
            ("%d", credentials.as_str()),
            ("%H", host),
            ("%l", host),
            ("%n", &name),
            ("%N", stem),
            ("%i", instance),
            ("%S", "/var/lib"),
            ("%E", "/etc"),
            ("%t", "/run"),
        ];
        let mut texts = Vec::new();
        for text in [main].into_iter().chain(drop_ins.into_values()) {
            let mut parts = Vec::from_iter(text.split("%%").map(str::to_owned));
            for part in &mut parts {
                for (specifier, value) in specifiers {
                    *part = part.replace(specifier, value);
                }
            }
            texts.push(parts.join("%"));
        }
        let unit = SystemdUnit::parse(texts.iter().map(String::as_str));
        Some(Self { name, unit, disk })
    }

    /// Returns whether these arguments of `systemctl` name it.
    pub fn is_named_in(&self, words: &[String]) -> bool {
        let stem = self.name.trim_end_matches(".service");
        words.iter().any(|word| *word == self.name || word == stem)
    }

    pub fn is_nomads(&self) -> bool {
        let command = self.command();
        // A script may start the agent.
        let scripts = command.iter().filter_map(|word| self.disk.text(word));
        let scripts = scripts.filter(|text| !text.starts_with("#!/bin/sh\n# Shim"));
        let written = self.unit.all("ExecStart").iter().map(String::as_str);
        let words: ScriptWords = scripts
            .chain(written)
            .chain([command.join(" ").as_str()])
            .map(ScriptWords::of_script)
            .collect();
        self.name == "nomad.service"
            || self.name.starts_with("nomad@")
            || words.mention(&["nomad agent"])
    }

    fn environment(&self) -> BTreeMap<String, String> {
        let mut variables = self.unit.environment(|path| self.disk.text(path));
        variables.insert(
            "CREDENTIALS_DIRECTORY".to_owned(),
            credentials_folder(&self.name),
        );
        variables
    }

    pub fn command(&self) -> Vec<String> {
        SystemdUnit::words(
            self.unit.last("ExecStart").unwrap_or_default(),
            &self.environment(),
        )
    }

    fn refuse<T>(&self, key: &str, value: &str, problem: &str) -> Result<T, NoStart> {
        let setting = format!("{key}={value}");
        Err(NoStart::Refused {
            why: format!("`{}` has `{setting}`, {problem}", self.name),
            setting,
        })
    }

    /// `is_awaited`: whether the user data waits until it has started.
    pub fn start(&self, is_awaited: bool) -> Result<Start, NoStart> {
        self.check_commands()?;
        self.check_accounts_and_files()?;
        self.check_credentials()?;
        let mut unchecked = self.check_dependencies(is_awaited)?;
        for key in self.unit.service_keys() {
            if !UNDERSTOOD
                .split(' ')
                .chain(SKIPPED)
                .any(|known| known == key)
            {
                unchecked.push(key.to_owned());
            }
        }
        let mut arguments = self.command();
        // A shell often only redirects the log.
        if let [shell, option, script] = &arguments[..]
            && shell.ends_with("sh")
            && option == "-c"
            && !script.contains('$')
            && let [only] = Vec::from_iter(ShellScript::read(script).commands())[..]
            && only.program() == "nomad"
        {
            arguments = only.words.clone();
        }
        let program = arguments.remove(0);
        if program.rsplit('/').next() != Some("nomad") || arguments.concat().contains('%') {
            return Err(NoStart::Unknown(format!("`{program}` in `{}`", self.name)));
        }
        self.check_program(&program)?;
        self.check_type()?;
        self.check_preparation()?;
        let mut writable = self.own_folders();
        for path in self.unit.items("ReadWritePaths") {
            writable.push(path.trim_start_matches('-').to_owned());
        }
        let is_strict = self.unit.last("ProtectSystem") == Some("strict");
        Ok(Start {
            arguments,
            user: self.user().to_owned(),
            group: self.unit.last("Group").map(str::to_owned),
            folder: self.folder().to_owned(),
            environment: self.environment(),
            skipped: self.skipped_key(),
            writable: is_strict.then_some(writable),
            unchecked,
        })
    }

    fn user(&self) -> &str {
        self.unit.last("User").unwrap_or("root")
    }

    fn folder(&self) -> &str {
        self.unit
            .last("WorkingDirectory")
            .filter(|path| path.starts_with('/'))
            .unwrap_or("/")
    }

    fn check_commands(&self) -> Result<(), NoStart> {
        let (command, problem) = match self.unit.all("ExecStart") {
            [] if self.unit.is_misplaced("ExecStart") => {
                (&String::new(), "but not below `[Service]`")
            }
            [] => {
                let why = format!("`{}` has no `ExecStart`", self.name);
                return Err(NoStart::Refused {
                    why,
                    setting: "[Service]".to_owned(),
                });
            }
            [only] if self.command().is_empty() => (only, "with a quote that is not closed"),
            [only] if only.starts_with('$') => (only, "but the program cannot be a variable"),
            [_] => return Ok(()),
            [.., last] => (
                last,
                "as its second command: put an empty `ExecStart=` before it",
            ),
        };
        self.refuse("ExecStart", command, problem)
    }

    fn check_program(&self, program: &str) -> Result<(), NoStart> {
        let file = if program.starts_with('/') {
            self.disk.get(program)
        } else if program.contains('/') {
            return self.refuse("ExecStart", program, "which is not an absolute path");
        } else {
            PROGRAM_FOLDERS
                .iter()
                .find_map(|folder| self.disk.get(&format!("{folder}/{program}")))
        };
        let Some(file) = file else {
            return self.refuse("ExecStart", program, "which does not exist");
        };
        let is_only_for_root = file.mode & 0o001 == 0 && (file.user, file.group) == (0, 0);
        if file.mode & 0o111 == 0
            || file.content == DiskFileContent::Folder
            || is_only_for_root && self.user() != "root"
        {
            return self.refuse("ExecStart", program, "which is not executable");
        }
        Ok(())
    }

    fn check_type(&self) -> Result<(), NoStart> {
        let version = Version::parse(self.disk.noted("nomad-version"));
        let is_silent = version
            .is_ok_and(|version| (Version::new(0, 1, 0)..Version::new(1, 8, 0)).contains(&version));
        let limit = self
            .unit
            .last("TimeoutStartSec")
            .or(self.unit.last("TimeoutSec"));
        let has_limit = !matches!(limit, Some("0" | "infinity"));
        let kind = self.unit.last("Type").unwrap_or_default();
        let problem = match kind {
            "forking" if has_limit => {
                "but Nomad does not fork, so systemd stops it when the start times out"
            }
            "notify" if has_limit && is_silent => {
                "which needs Nomad 1.8, so systemd stops it when the start times out"
            }
            "dbus" => "but Nomad does not use D-Bus",
            "oneshot" if matches!(self.unit.last("Restart"), Some("always" | "on-success")) => {
                "which does not allow its `Restart`"
            }
            _ => return Ok(()),
        };
        self.refuse("Type", kind, problem)
    }

    pub fn check_accounts_and_files(&self) -> Result<(), NoStart> {
        for (key, file) in [
            ("User", "/etc/passwd"),
            ("Group", "/etc/group"),
            ("SupplementaryGroups", "/etc/group"),
        ] {
            let names = self
                .unit
                .last(key)
                .filter(|_| self.unit.last("DynamicUser").is_none())
                .unwrap_or_default();
            if names
                .split_whitespace()
                .any(|name| self.disk.id(file, name).is_none())
            {
                return self.refuse(key, names, "which does not exist");
            }
        }
        let keys = "EnvironmentFile WorkingDirectory ReadWritePaths ConditionFileNotEmpty ConditionPathExists \
            ConditionPathIsDirectory ConditionDirectoryNotEmpty AssertPathExists AssertFileNotEmpty";
        for key in keys.split(' ') {
            for path in self.recorded_paths(key) {
                if self.disk.get(path).is_none() {
                    return self.refuse(key, path, "which does not exist");
                }
                if key.ends_with("FileNotEmpty") && self.disk.text(path).is_none_or(str::is_empty) {
                    return self.refuse(key, path, "which is no file with content");
                }
            }
        }
        Ok(())
    }

    /// Returns the paths of a key that must exist, and that the recorded disk would have.
    fn recorded_paths(&self, key: &str) -> impl Iterator<Item = &str> + use<'_> {
        self.unit.items(key).filter(|path| {
            path.starts_with('/') && !path.contains(['%', '*']) && !is_in(path, NOT_RECORDED)
        })
    }

    /// Returns the dependencies that are assumed to start.
    fn check_dependencies(&self, is_awaited: bool) -> Result<Vec<String>, NoStart> {
        for name in self.unit.all("After") {
            if is_awaited && ["cloud-final.service", "cloud-init.target"].contains(&name.as_str()) {
                return self.refuse(
                    "After",
                    name,
                    "so it waits for the user data, which waits for it: start it with `--no-block`",
                );
            }
        }
        let mut assumed = Vec::new();
        for key in ["Requires", "Requisite", "BindsTo"] {
            for name in self
                .unit
                .items(key)
                .filter(|name| !name.ends_with(".target"))
            {
                if ONLY_FROM_PACKAGES.contains(&name) && Self::read(self.disk, name).is_none() {
                    return self.refuse(key, name, "but there is no such unit");
                }
                assumed.push(format!("{key}={name}"));
            }
        }
        Ok(assumed)
    }
}
