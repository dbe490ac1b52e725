//! Reasons why a machine may work on AWS although it fails here. A failure counts only if there is none.

use rehearse_nomad::agent_config::{self, KeyFaultKind};
use rehearse_nomad::spec::PLACEHOLDER;
use rehearse_plan::aws::Setting;

use super::agent::Agent;
use super::{FirstBoot, start};
use crate::recording::FailedStart;
use crate::shims::{REPLACED, WRAPPED};
use crate::{Call, End, Kind};

/// Programs that run other programs, or bring files.
const INDIRECT: &[&str] = &[
    "at",
    "cfn-init",
    "crontab",
    "docker-compose",
    "git",
    "mount",
    "podman",
    "scp",
    "ssh",
    "systemd-run",
    "systemd-sysusers",
    "systemd-tmpfiles",
];
/// Keys that need a service or hardware that is not here.
const NEEDS_MORE: &[&str] = &[
    "keyring.",
    "telemetry.datadog_address",
    "telemetry.circonus",
    "client.reservable_cores",
    "client.reserved.cores",
    "client.fingerprint.",
];
/// Parts of addresses that only other programs give a machine.
const OTHER_INTERFACES: &[&str] = &[
    "docker0",
    "172.17.0.1",
    "169.254.",
    "dummy",
    "tailscale",
    "wg0",
    "eth1",
    "ens6",
    "::",
    "\\\"network\\\"",
];

impl FirstBoot {
    /// Returns a part of the boot that did not really run here. It may change anything.
    pub(super) fn skipped_part(&self) -> Option<String> {
        let has = |call: &Call, word: &str| call.words.iter().any(|one| one == word);
        let of_call = self
            .ran
            .calls
            .iter()
            .find_map(|call| match call.program.as_str() {
                PLACEHOLDER => Some("a downloaded script"),
                "aws" if has(call, "sync") || has(call, "--recursive") => Some("a folder from S3"),
                "setfacl" => Some("`setfacl`"),
                _ => None,
            });
        let unread = self.ran.unread.first().cloned();
        let lacking = self
            .ran
            .first
            .lacking
            .iter()
            .find(|name| !self.is_really_missing(name));
        let image = self.has_guessed_image.then_some("the machine's own image");
        image
            .or(of_call)
            .map(str::to_owned)
            .or(unread)
            .or(lacking.map(|name| format!("`{name}`")))
    }

    /// Returns something that did not run here, and that may create files or start the agent.
    pub(super) fn other_source(&self) -> Option<String> {
        let is_indirect = |call: &&Call| {
            let program = call.program.as_str();
            let is_unknown = call.kind == Kind::Machine
                && !REPLACED.contains(&program)
                && !WRAPPED.contains(&program);
            let runs = program == "docker"
                && call
                    .words
                    .iter()
                    .any(|word| word == "run" || word == "compose");
            let unpacks = call.kind == Kind::Unpack
                && !["nomad", "consul", "cni", "aws"]
                    .iter()
                    .any(|name| call.line().contains(name));
            is_unknown || runs || unpacks || INDIRECT.contains(&program)
        };
        let program = self
            .ran
            .calls
            .iter()
            .find(is_indirect)
            .map(|call| call.program.as_str());
        let later = self.ran.files.iter().map(|file| file.path.as_str());
        let later = { later }.find(|path| {
            path.starts_with("/var/lib/cloud/scripts/") || path.starts_with("/etc/cron.d/")
        });
        program
            .or(start::other_unit(&self.ran.disk))
            .or(later)
            .map(|name| format!("`{name}`"))
    }

    pub(super) fn own_image(&self) -> Option<String> {
        self.system
            .is_none()
            .then(|| "the machine's own image".to_owned())
    }

    /// Returns what is imitated here and may have made the script fail.
    pub(super) fn imitation_to_blame(&self) -> Option<String> {
        let (ran, missing) = (&self.ran, self.ran.all_missing());
        if let Some(name) = missing.iter().find(|name| !self.is_really_missing(name)) {
            return Some(format!("`{name}`"));
        }
        let is_explained = !missing.is_empty() || !ran.disk.noted("refused").is_empty();
        let mut last = ran
            .disk
            .noted("failed.trace")
            .lines()
            .rev()
            .take(4)
            .chain(ran.first.said.iter().map(String::as_str));
        let is_made_up = last.any(|line| line.contains(PLACEHOLDER))
            || !ran.disk.noted("unanswered").is_empty()
            || ran
                .calls
                .iter()
                .any(|call| matches!(call.kind, Kind::Cloud | Kind::Agent));
        match ran.first.end {
            End::OverTime(_) => Some("what it waits for".to_owned()),
            End::Exited(1..) if is_made_up && !is_explained => {
                Some("a real answer to its requests".to_owned())
            }
            End::Exited(_) => None,
        }
    }

    /// No public image has anything of Nomad.
    fn is_really_missing(&self, name: &str) -> bool {
        name.contains("nomad")
            || self
                .ran
                .disk
                .noted("absent")
                .split(' ')
                .any(|absent| absent == name)
    }
}

impl Agent {
    /// Returns what the agent has on AWS, but not here.
    pub(super) fn doubt(&self, failed: &FailedStart) -> Option<String> {
        let (boot, disk) = (&self.boot, &self.boot.ran.disk);
        let is_root = self.start.user == "root";
        let lacks_file = self
            .named_files()
            .any(|(_, path)| disk.text(&path).is_none_or(|text| text.trim().is_empty()))
            || self
                .volumes()
                .any(|path| disk.get(&path).is_none() && !super::files::is_of_system(&path));
        let of_files = || {
            boot.other_source()
                .or(boot.own_image())
                .or(self.outside.clone())
        };
        let changes_user = !is_root && !disk.noted("became").is_empty();
        // From 1.8 on, clients need another folder, and more is refused.
        let other = failed
            .wanted_version
            .as_ref()
            .and_then(|version| version.parse().ok());
        let is_older = other.is_some_and(|theirs: semver::Version| {
            (theirs.major, theirs.minor) < (1, 8).min((failed.version.major, failed.version.minor))
        });
        boot.skipped_part()
            .or(self.may_read_again())
            .or(is_older.then(|| "your version of Nomad".to_owned()))
            .or(self.start.skipped.map(|key| format!("`{key}` of its unit")))
            .or(lacks_file.then(of_files).flatten())
            .or(changes_user.then(|| "a real `sudo -u`".to_owned()))
            .or(disk
                .noted("unanswered")
                .lines()
                .next()
                .map(|what| format!("an answer to `{what}`")))
            .or_else(|| {
                self.machine
                    .agent
                    .settings()
                    .iter()
                    .find_map(|setting| self.doubt_about(setting, failed))
            })
    }

    fn doubt_about(&self, setting: &Setting, failed: &FailedStart) -> Option<String> {
        let (key, text) = (setting.key.as_str(), setting.value.to_json().to_string());
        let is_address = [
            "bind_addr",
            "addresses.",
            "advertise.",
            "client.network_interface",
            "client.host_network.",
        ];
        let is_address = is_address.iter().any(|start| key.starts_with(start));
        let is_other_version = failed.wanted_version.is_some() || !self.has_version;
        let depends_on_version = key.ends_with(".raft_protocol") && !text.contains('3')
            || key.ends_with(".no_cgroups")
            || key == "vault.enabled" && failed.version < semver::Version::new(1, 8, 0)
            || agent_config::fault(key, Some(&failed.version))
                .is_some_and(|fault| fault.kind == KeyFaultKind::OtherVersion && fault.fatal);
        // Simulated agents know two templates, and no lists or names.
        let is_beyond_simulator = match text.matches("{{").count() {
            0 => {
                text.contains(' ')
                    || text.contains("localhost")
                    || text.contains("ip-")
                    || text.starts_with("\":")
            }
            1 => {
                text.contains(['|', '`']) || !text.starts_with("\"{{") || key.starts_with("client.")
            }
            _ => true,
        };
        let needs_more = NEEDS_MORE.iter().any(|start| key.starts_with(start))
            || is_address
                && (text.contains(PLACEHOLDER)
                    || OTHER_INTERFACES.iter().any(|part| text.contains(part)))
            || key == "server.authoritative_region"
                && setting.value.to_text().as_ref() != Some(&failed.region);
        if needs_more {
            Some(format!("what `{key}` names"))
        } else if is_other_version && depends_on_version {
            Some("your version of Nomad".to_owned())
        } else if is_address && failed.engine.simulated && is_beyond_simulator {
            Some("real Nomad".to_owned())
        } else {
            None
        }
    }
}
