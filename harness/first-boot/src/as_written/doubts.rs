//! Reasons why a machine may work on AWS although it fails here. A failure counts only if there is none.

use rehearse_nomad::agent_config::{self, KeyFaultKind};
use rehearse_nomad::cause_of_end;
use rehearse_nomad::finding::{self, RunFinding};
use rehearse_plan::aws::{AgentConfigEntry, MergedAgentConfig};

use super::agent::BootedAgent;
use super::{FinishedBoot, start};
use crate::recording::{BootSymptom, FailedStart};
use crate::shims::{REPLACED, WRAPPED};
use crate::verdict::BootFinding as _;
use crate::{ScriptEnd, ShimCall, ShimCallKind};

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
/// Their shims know only a part of the real answers.
const DESCRIBE_MACHINE: [&str; 8] = [
    "blkid",
    "dig",
    "ebsnvme-id",
    "host",
    "lsblk",
    "nslookup",
    "nvme",
    "udevadm",
];
const DESCRIBE_PACKAGES: [&str; 4] = ["apt-cache", "dpkg", "dpkg-query", "rpm"];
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
    "\"network\"",
];

/// Keys of `#cloud-config` that can do anything.
const RUNS_MORE: [&str; 7] = [
    "ansible",
    "chef",
    "mounts",
    "puppet",
    "salt_minion",
    "snap",
    "write_files (",
];
pub(super) const OF_ACCOUNTS: [&str; 4] = ["groups", "system_info", "user", "users"];
const OF_PACKAGES: [&str; 3] = ["apt", "ca_certs", "yum_repos"];

/// Why a script has stopped. That decides which doubts can excuse it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stop {
    /// The shell does not accept its text.
    Grammar,
    /// A program has refused its last command, as it would on AWS.
    Refusal,
    /// It has ended, or has failed for another reason.
    Other,
}

/// A call of a program that has failed, as it would on AWS.
pub(super) struct FailedCall<'a> {
    pub command: &'a str,
    pub message: &'a str,
}

impl FinishedBoot {
    pub(super) fn failed_calls(&self) -> impl Iterator<Item = FailedCall<'_>> {
        let records = self.ran.disk.noted("failed-calls").split('\u{1e}');
        records
            .filter_map(|record| record.split_once('\u{1f}'))
            .map(|(command, message)| FailedCall { command, message })
    }

    pub(super) fn is_real(&self) -> bool {
        self.has_note("real-packages")
    }

    pub(super) fn unread_keys(&self) -> impl Iterator<Item = &str> {
        let keys = self.unread_keys.iter().map(String::as_str);
        keys.filter(|key| {
            !self.is_real() || !OF_ACCOUNTS.contains(key) && !OF_PACKAGES.contains(key)
        })
    }

    pub(super) fn cause_of_stop(&self) -> Stop {
        let run = &self.ran.first;
        // Of an unknown system, `sh` is not known either.
        let is_same_shell =
            self.system.is_some() || run.said.iter().any(|line| line.contains(".bash: "));
        if is_same_shell && crate::trace::breaks_grammar(&run.said) {
            Stop::Grammar
        } else if !self.ran.is_well()
            && self.failed_calls().last().is_some_and(|call| {
                !self.made_up.is_in(call.command)
                    && run.said.iter().any(|line| line == call.message)
            })
        {
            Stop::Refusal
        } else {
            Stop::Other
        }
    }

    /// Returns what may make the script start the agent on AWS. `outside` may change the machine later, and
    /// `download` is a downloaded script that matters.
    pub(super) fn doubt_about_script(
        &self,
        stop: Stop,
        outside: Option<&String>,
        download: Option<String>,
    ) -> Option<String> {
        let step = download.or(self.skipped_step());
        let skipped = self.gap_of_image().or(step.clone());
        let source = match self
            .ran
            .all_missing()
            .into_iter()
            .find(|name| name.starts_with('/'))
        {
            Some(path) if !self.ran.is_well() => self.source_of(&path),
            _ => self.other_source(),
        };
        let doubt = match stop {
            Stop::Grammar => None,
            Stop::Refusal if self.has_guessed_image => step,
            Stop::Refusal => skipped,
            Stop::Other => skipped.or(source).or(self.imitation_to_blame()),
        };
        doubt.or(outside.cloned())
    }

    /// Returns a part of the boot that did not really run here. It may change anything.
    pub(super) fn skipped_part(&self) -> Option<String> {
        self.skipped_or(self.download())
    }

    /// Like [`Self::skipped_part`], with only the downloaded script that matters for a failure.
    pub(super) fn skipped_or(&self, download: Option<String>) -> Option<String> {
        let rest = self
            .has_failed_image()
            .then(|| "the rest of its Packer template".to_owned());
        self.gap_of_image()
            .or(rest)
            .or(download)
            .or(self.skipped_step())
    }

    /// Returns anything that may do on AWS what has not happened here.
    pub(super) fn hidden_part(&self) -> Option<String> {
        self.skipped_part()
            .or(self.other_source())
            .or(self.own_image())
    }

    pub(super) fn has_failed_image(&self) -> bool {
        self.has_note("failed.script")
    }

    fn gap_of_image(&self) -> Option<String> {
        let Some(image) = &self.image else {
            return self.own_image().filter(|_| self.has_guessed_image);
        };
        let unread = image.unread.iter().find(|kind| *kind != "shell-local");
        image
            .doubt
            .clone()
            .or(unread.map(|kind| format!("a provisioner `{kind}` of its Packer template")))
    }

    /// Returns the system's `sh` or `awk`, if another one has run in its place.
    pub(super) fn other_program(&self) -> Option<String> {
        let name = self.notes("other-program").next()?;
        Some(format!(
            "the program `{name}` (install it on this computer)"
        ))
    }

    pub(super) fn unanswered(&self) -> Option<String> {
        let request = self.notes("unanswered").next()?;
        Some(format!("a response to `{request}`"))
    }

    /// Returns the line at which a configuration file cannot be parsed.
    pub(super) fn wrong_line(&self, path: &str) -> Option<&str> {
        let text = self.ran.disk.text(path)?;
        let file = MergedAgentConfig::of(&[(path.to_owned(), text.to_owned())])
            .unreadable
            .pop()?;
        text.lines().take(file.site.line).last()
    }

    /// Returns a step of the scripts that did not really run here, other than a downloaded script.
    pub(super) fn skipped_step(&self) -> Option<String> {
        if let Some(program) = self.other_program() {
            return Some(program);
        }
        if self.ran.calls.iter().any(|call| call.program == "setfacl") {
            return Some("`setfacl`".to_owned());
        }
        let disk = &self.ran.disk;
        let mut unreached = self.notes("unfetched").chain(self.notes("out-of-reach"));
        if let Some(part) = unreached.next().or(self.unread_part.as_deref()) {
            return Some(part.to_owned());
        }
        let has_accounts = disk.id("/etc/passwd", "nomad").is_some();
        for key in self.unread_keys() {
            if RUNS_MORE.iter().any(|start| key.starts_with(start))
                || ["system_info", "user"].contains(&key) && !has_accounts
            {
                return Some(format!("`{key}` of `#cloud-config`"));
            }
        }
        let lacking = &self.ran.first.lacking;
        let name = lacking.iter().find(|name| !self.is_really_missing(name))?;
        Some(format!("`{name}`"))
    }

    /// Returns something that did not run here, and that may create files or start the agent.
    pub(super) fn other_source(&self) -> Option<String> {
        let call = self.ran.calls.iter().find(|call| has_hidden_effects(call));
        let program = call.map(|call| call.program.as_str());
        let mut paths = self.ran.files.iter().map(|file| file.path.as_str());
        let later = paths.find(|path| {
            path.starts_with("/var/lib/cloud/scripts/") || path.starts_with("/etc/cron.d/")
        });
        program
            .or(start::other_unit(&self.ran.disk))
            .or(later)
            .map(|name| format!("`{name}`"))
    }

    /// Returns what did not run here, and may have created this file.
    pub(super) fn source_of(&self, path: &str) -> Option<String> {
        let own_folder = path
            .split('/')
            .find(|name| !["", "etc", "lib", "local", "opt", "usr", "var"].contains(name))?;
        let call = self.ran.calls.iter().find(|call| {
            let program = call.program.as_str();
            let names_its_files = ["at", "crontab", "docker", "mount", "podman", "scp", "ssh"]
                .contains(&program)
                && !call.has_word("-a");
            let is_limited = names_its_files
                || path.starts_with("/etc/")
                    && (program == "git" || call.kind == ShimCallKind::Unpack);
            has_hidden_effects(call) && (!is_limited || call.line().contains(own_folder))
        });
        let source = call
            .map(|call| call.program.as_str())
            .or(start::other_unit(&self.ran.disk))?;
        Some(format!("`{source}`"))
    }

    /// Returns the image if it is not known. A template that installs Nomad builds on one without it.
    pub(super) fn own_image(&self) -> Option<String> {
        let is_built = self.image.is_some() && self.ran.has_nomad();
        (self.system.is_none() && !is_built).then(|| super::image::OWN_IMAGE.to_owned())
    }

    /// Returns what is imitated here and may have made the script fail.
    pub(super) fn imitation_to_blame(&self) -> Option<String> {
        let (ran, missing) = (&self.ran, self.ran.all_missing());
        if let Some(name) = missing.iter().find(|name| !self.is_really_missing(name)) {
            return Some(format!("`{name}`"));
        }
        let is_explained = !missing.is_empty() || !ran.disk.noted("refused").is_empty();
        let commands = Vec::from_iter(ran.disk.noted("failed.trace").lines().rev().take(4));
        let printed = &ran.first.said;
        if printed.iter().any(|line| {
            line.contains("Operation not permitted") || line.contains("Read-only file system")
        }) {
            return Some("the right to change the kernel".to_owned());
        }
        let mut lines = commands
            .iter()
            .copied()
            .chain(printed.iter().map(String::as_str));
        let is_made_up = lines.any(|line| self.made_up.is_in(line))
            || !ran.disk.noted("unanswered").is_empty()
            || self.has_just_asked_an_imitation(&commands);
        match ran.first.end {
            ScriptEnd::OverTime(_) if ran.disk.noted("waits-in-vain").is_empty() => {
                Some("what it waits for".to_owned())
            }
            ScriptEnd::Exited(1..) if is_made_up && !is_explained => {
                Some("a real response to its requests".to_owned())
            }
            ScriptEnd::Exited(_) | ScriptEnd::OverTime(_) => None,
        }
    }

    /// `commands` are the last lines of the trace.
    fn has_just_asked_an_imitation(&self, commands: &[&str]) -> bool {
        let mut imitated = self.assumed("call");
        for call in &self.ran.calls {
            if matches!(call.kind, ShimCallKind::Cloud | ShimCallKind::Agent) {
                imitated.push(call.program.clone());
            }
        }
        // It may have got a made-up certificate.
        imitated.push("openssl".to_owned());
        let mut describers = DESCRIBE_MACHINE.to_vec();
        if !self.is_real() {
            describers.extend(DESCRIBE_PACKAGES);
        }
        let last_action = crate::trace::last_action(self.ran.disk.noted("failed.trace"));
        if describers.contains(&last_action) {
            return true;
        }
        let mut programs = imitated.iter().map(String::as_str).chain(describers);
        programs.any(|program| {
            let start = format!(":{program} ");
            commands.iter().any(|line| line.contains(&start))
        })
    }
}

/// Returns whether a call may create files or start programs on a real machine, but does not here.
fn has_hidden_effects(call: &ShimCall) -> bool {
    let program = call.program.as_str();
    let is_unknown = call.kind == ShimCallKind::Machine
        && !REPLACED.contains(&program)
        && !WRAPPED.contains(&program);
    let runs = program == "docker" && (call.has_word("run") || call.has_word("compose"));
    let unpacks = call.kind == ShimCallKind::Unpack
        && !["nomad", "consul", "cni", "aws"]
            .iter()
            .any(|name| call.line().contains(name));
    is_unknown || runs || unpacks || INDIRECT.contains(&program)
}

impl BootedAgent {
    /// Returns why it may fail on AWS, although it works here.
    pub(super) fn doubt_about_success(&self) -> Option<RunFinding> {
        let missing = self.boot.other_program()?;
        let finding =
            finding::RunFindingKind::Doubt.with(format!("`{}` comes up here", self.machine.name));
        Some(finding.on(&self.machine).excused_by(Some(missing)))
    }

    /// Returns what the agent has on AWS, but not here. If its error names a setting, no other setting excuses it.
    pub(super) fn doubt(
        &self,
        failed: &FailedStart,
        blamed: Option<&AgentConfigEntry>,
    ) -> Option<String> {
        let (boot, disk) = (&self.boot, self.disk());
        let is_root = self.start.user == "root";
        let lacks_file = self
            .named_files()
            .any(|(_, path)| disk.text(&path).is_none_or(|text| text.trim().is_empty()))
            || self
                .volumes()
                .any(|path| disk.get(&path).is_none() && !super::files::is_of_system(&path));
        let changes_user = !is_root && !disk.noted("became").is_empty();
        if blamed.is_some_and(|setting| is_unknown_key(setting, failed)) {
            return None;
        }
        let download = match (blamed, &failed.symptom) {
            (Some(setting), BootSymptom::NomadEnded { log, .. }) if !lacks_file => {
                boot.download_for_value(setting, &cause_of_end::cause(log).unwrap_or_default())
            }
            _ => boot.download(),
        };
        if let Some(doubt) = boot.skipped_or(download).or(self.may_read_again()) {
            return Some(doubt);
        }
        if wants_older_version(failed) && !lacks_file {
            return Some("your version of Nomad".to_owned());
        }
        if let Some(key) = self.start.skipped {
            return Some(format!("`{key}` of its unit"));
        }
        if lacks_file
            && let Some(source) = boot
                .other_source()
                .or(boot.own_image())
                .or(self.outside.clone())
        {
            return Some(source);
        }
        if changes_user {
            return Some("a real `sudo -u`".to_owned());
        }
        if let Some(answer) = boot.unanswered() {
            return Some(answer);
        }
        self.settings()
            .filter(|setting| blamed.is_none_or(|blamed| are_related(&blamed.key, &setting.key)))
            .find_map(|setting| self.doubt_about(setting, failed))
    }

    fn doubt_about(&self, setting: &AgentConfigEntry, failed: &FailedStart) -> Option<String> {
        let key = setting.key.as_str();
        let text = setting.value.to_text().unwrap_or_default();
        let is_address = is_address(key);
        let is_other_version = failed.wanted_version.is_some() || !self.has_version;
        let depends_on_version = key.ends_with(".raft_protocol") && text.parse() != Ok(3)
            || key.ends_with(".no_cgroups")
            || key == "vault.enabled" && failed.version < semver::Version::new(1, 8, 0)
            || agent_config::fault(key, Some(&failed.version))
                .is_some_and(|fault| fault.kind == KeyFaultKind::OtherVersion && fault.fatal)
            || wanted_version(failed)
                .is_some_and(|wanted| agent_config::doubt(key, &wanted).is_some());
        // Simulated agents know two templates, and no lists or names.
        let is_beyond_simulator = match text.matches("{{").count() {
            0 => {
                text.contains(' ')
                    || text.contains("localhost")
                    || text.contains("ip-")
                    || text.starts_with(':')
            }
            1 => text.contains(['|', '`']) || !text.starts_with("{{") || key.starts_with("client."),
            _ => true,
        };
        let needs_more = NEEDS_MORE.iter().any(|start| key.starts_with(start))
            || is_address
                && (self.boot.made_up.is_in(&text)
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

fn wanted_version(failed: &FailedStart) -> Option<semver::Version> {
    failed.wanted_version.as_ref()?.parse().ok()
}

/// From 1.8 on, clients need another folder, and more is refused.
fn wants_older_version(failed: &FailedStart) -> bool {
    wanted_version(failed).is_some_and(|theirs| {
        (theirs.major, theirs.minor) < (1, 8).min((failed.version.major, failed.version.minor))
    })
}

/// Nothing that is missing here makes Nomad accept a key that no version has.
pub(super) fn is_unknown_key(setting: &AgentConfigEntry, failed: &FailedStart) -> bool {
    let fault = agent_config::fault(&setting.key, wanted_version(failed).as_ref());
    fault.is_some_and(|fault| fault.fatal && fault.kind == KeyFaultKind::Unknown)
        && !wants_older_version(failed)
}

pub(super) fn is_address(key: &str) -> bool {
    let starts = [
        "bind_addr",
        "addresses.",
        "advertise.",
        "client.network_interface",
        "client.host_network.",
    ];
    starts.iter().any(|start| key.starts_with(start))
}

/// Returns whether an error about one key can come from the other.
fn are_related(key: &str, other: &str) -> bool {
    let [topic, other_topic] = [key, other].map(|key| {
        key.split('.')
            .find(|part| !["server", "client"].contains(part))
    });
    topic == other_topic || is_address(key) && is_address(other)
}
