//! What systemd does before it starts a service: it creates folders, copies credentials and runs `ExecStartPre`.

use rehearse_nomad::escape;
use rehearse_plan::aws::SystemdUnit;

use super::{NOT_RECORDED, NoStart, ServiceOnDisk};
use crate::disk::{DiskFileContent, is_in};

/// The keys that create folders, with their parents.
const OWN_FOLDERS: [(&str, &str); 5] = [
    ("ConfigurationDirectory", "/etc"),
    ("StateDirectory", "/var/lib"),
    ("LogsDirectory", "/var/log"),
    ("RuntimeDirectory", "/run"),
    ("CacheDirectory", "/var/cache"),
];
/// They give the agent rights or files, and have no effect here.
pub(super) const SKIPPED: [&str; 7] = [
    "AmbientCapabilities",
    "BindPaths",
    "BindReadOnlyPaths",
    "ImportCredential",
    "LoadCredentialEncrypted",
    "SetCredential",
    "SupplementaryGroups",
];

impl ServiceOnDisk<'_> {
    pub(super) fn own_folders(&self) -> Vec<String> {
        let mut folders = Vec::new();
        for (key, parent) in OWN_FOLDERS {
            for name in self.unit.items(key) {
                folders.push(format!("{parent}/{name}"));
            }
        }
        folders
    }

    /// Returns a script for what systemd does before the start. If a command fails, it prints its number and exit code.
    pub fn preparation(&self) -> String {
        let (user, environment) = (escape::shell(self.user()), self.environment());
        let mut script = String::new();
        for folder in self.own_folders() {
            let folder = escape::shell(&folder);
            script += &format!("mkdir -p {folder} && chown -R {user}: {folder}\n");
        }
        for (name, source) in self.credentials() {
            let copy = escape::shell(&format!("{}/{name}", credentials_folder(&self.name)));
            script += &format!(
                "install -D -m 400 -o {user} {} {copy} || :\n",
                escape::shell(source)
            );
        }
        for (number, command) in self.unit.all("ExecStartPre").iter().enumerate() {
            let flags =
                &command[..command.len() - command.trim_start_matches(['-', '+', '!']).len()];
            if !flags.contains('+') {
                // systemd needs these before it runs a command, so the command cannot create them.
                for path in ["EnvironmentFile", "ReadWritePaths"]
                    .into_iter()
                    .flat_map(|key| self.recorded_paths(key))
                {
                    script += &format!("test -e {} || exit 0\n", escape::shell(path));
                }
            }
            if self.user() != "root"
                && !flags.contains(['+', '!'])
                && self.unit.last("PermissionsStartOnly").is_none()
            {
                script += &format!("chroot --userspec={user} / ");
            }
            script += &format!("env -C {}", escape::shell(self.folder()));
            let variables = environment
                .iter()
                .map(|(name, value)| format!("{name}={value}"));
            for word in variables.chain(SystemdUnit::words(command, &environment)) {
                script += &format!(" {}", escape::shell(&word));
            }
            script += " >&2";
            if flags.contains('-') {
                script += " || :\n";
            } else {
                script += &format!(" || {{ echo {number} $?; exit; }}\n");
            }
        }
        script
    }

    pub(super) fn check_preparation(&self) -> Result<(), NoStart> {
        let prepared = self.disk.noted("prepared");
        let (number, code) = prepared.split_once(' ').unwrap_or_default();
        let commands = self.unit.all("ExecStartPre");
        let Some(command) = number.parse().ok().and_then(|at: usize| commands.get(at)) else {
            return Ok(());
        };
        // These codes mean that the container lacks the program, or what it waits for.
        if matches!(code, "124" | "125" | "137") || code == "127" && !command.contains("nomad") {
            return Err(NoStart::Unknown(format!(
                "a unit with `ExecStartPre={command}`, which cannot run here"
            )));
        }
        let said = self
            .disk
            .noted("prepared.log")
            .lines()
            .last()
            .unwrap_or("it printed nothing");
        self.refuse(
            "ExecStartPre",
            command,
            &format!("which ends with {code}: {said}"),
        )
    }

    /// Returns the name and the source of each `LoadCredential`.
    fn credentials(&self) -> impl Iterator<Item = (&str, &str)> {
        let values = self.unit.all("LoadCredential").iter();
        values.map(|value| value.split_once(':').unwrap_or((value, "")))
    }

    /// Returns a key that gives the agent something that it lacks here.
    pub(super) fn skipped_key(&self) -> Option<&'static str> {
        for (_, source) in self.credentials() {
            let is_folder = self
                .disk
                .get(source)
                .is_some_and(|entry| entry.content == DiskFileContent::Folder);
            if is_folder || !source.starts_with('/') {
                return Some("LoadCredential");
            }
        }
        SKIPPED
            .into_iter()
            .find(|key| self.unit.last(key).is_some())
    }

    pub(super) fn check_credentials(&self) -> Result<(), NoStart> {
        if self.skipped_key().is_some() {
            return Ok(());
        }
        for (name, source) in self.credentials() {
            if !is_in(source, NOT_RECORDED) && self.disk.get(source).is_none() {
                return self.refuse(
                    "LoadCredential",
                    &format!("{name}:{source}"),
                    "which does not exist",
                );
            }
        }
        Ok(())
    }
}

pub(super) fn credentials_folder(unit: &str) -> String {
    format!("/run/credentials/{unit}")
}
