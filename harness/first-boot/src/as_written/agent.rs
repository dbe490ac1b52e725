//! A machine whose user data has started an agent, or the reason why it has not.

use std::collections::BTreeMap;
use std::sync::Arc;

use rehearse_nomad::spec::PLACEHOLDER;
use rehearse_plan::aws::Machine;
use rehearse_terraform::value::Value;

use super::lines::Lines;
use super::start::{self, NoStart, Start};
use super::{FirstBoot, Problem};
use crate::Kind;

pub(super) struct Agent {
    pub machine: Machine,
    pub boot: Arc<FirstBoot>,
    pub start: Start,
    pub lines: Lines,
    /// A part of the configuration that may change the machine from outside.
    pub outside: Option<String>,
    /// Whether the configuration names a version of Nomad.
    pub has_version: bool,
    /// Its files that changed after its start, as they were then. `None` for a new file.
    pub late: BTreeMap<String, Option<String>>,
}

/// Returns how a machine starts its agent.
pub(super) fn start_of(
    machine: &Machine,
    boot: &FirstBoot,
    lines: &Lines,
    outside: Option<&String>,
) -> Result<Start, Problem> {
    let (ran, name) = (&boot.ran, &machine.name);
    let doubt = boot
        .skipped_part()
        .or(boot.other_source())
        .or(outside.cloned())
        .or(boot.imitation_to_blame());
    let why = match start::find(&ran.disk, boot.has_guessed_image) {
        Ok(start) => {
            return match cannot_work(machine, boot, lines) {
                Some(text) => Err(Problem::new(format!("`{name}` {text}"), doubt)),
                None => Ok(start),
            };
        }
        Err(why) => why,
    };
    let is_installed = ran
        .files
        .iter()
        .any(|file| file.program && file.path.ends_with("/nomad"));
    let is_forgotten =
        is_installed && ran.is_well() && matches!(why, NoStart::Never | NoStart::OnlyEnabled);
    let mut text = match (why, &ran.first.line) {
        (NoStart::Unknown(what), _) => {
            return Err(Problem::Unknown(format!(
                "the agent of `{name}` is started by {what}"
            )));
        }
        (_, Some((number, line))) => {
            let said = ran.first.said.iter().rfind(|line| !line.trim().is_empty());
            let said = said
                .map(|line| format!("\n  it printed: {}", without_script(line)))
                .unwrap_or_default();
            format!(
                "the user data of `{name}` stops before it starts Nomad, at `{line}`  {}{said}",
                lines.at(*number, line)
            )
        }
        (NoStart::Refused(why, part), _) => format!(
            "systemd does not start Nomad on `{name}`: {why}  {}",
            lines.with(&part)
        ),
        (NoStart::OnlyEnabled, _) => format!(
            "`{name}` enables Nomad, but never starts it: add `--now`  {}",
            lines.with("systemctl enable")
        ),
        (NoStart::Never, _) => format!(
            "the user data of `{name}` never starts Nomad  {}",
            lines.with("nomad")
        ),
    };
    text += &earlier_failures(boot, lines);
    Err(Problem::new(
        text,
        doubt.or(boot.own_image().filter(|_| !is_forgotten)),
    ))
}

/// Returns lines about what went wrong without ending the script.
pub(super) fn earlier_failures(boot: &FirstBoot, lines: &Lines) -> String {
    let failed = boot.ran.first.went_on.first();
    let failed = failed.map(|one| {
        format!(
            "\n  before that, this failed: `{}`  {}",
            one.text,
            lines.at(one.line, &one.text)
        )
    });
    let refused = boot
        .ran
        .disk
        .noted("refused")
        .lines()
        .next()
        .map(|why| format!("\n  note: {why}"));
    failed.into_iter().chain(refused).collect()
}

/// Removes the name that a script has in the container from a message of its shell.
fn without_script(line: &str) -> &str {
    line.strip_prefix("/rehearse/")
        .and_then(|rest| rest.splitn(3, ": ").last())
        .unwrap_or(line)
}

/// Returns what would keep a started agent from working, and what starting it here would not show.
fn cannot_work(machine: &Machine, boot: &FirstBoot, lines: &Lines) -> Option<String> {
    let ran = &boot.ran;
    let urls = ran
        .calls
        .iter()
        .filter(|call| call.kind == Kind::Download)
        .flat_map(|call| &call.words);
    let archs: Vec<&str> = urls
        .filter_map(|url| {
            url.split_once("/nomad_")?
                .1
                .split_once("_linux_")?
                .1
                .strip_suffix(".zip")
        })
        .collect();
    if let (Some(own), [other]) = (machine.arch, &archs[..])
        && *other != own.to_string()
        && *other != "386"
    {
        return Some(format!(
            "is an {own} machine, but downloads Nomad for `{other}`  {}",
            lines.with("_linux_")
        ));
    }
    let files = crate::agent_files(ran);
    let is_made_up = files.iter().any(|(_, text)| text.contains(PLACEHOLDER));
    match machine.agent.unreadable.first() {
        _ if is_made_up => None,
        Some(file) => {
            let line = ran
                .disk
                .text(&file.path)
                .and_then(|text| text.lines().nth(file.site.line.saturating_sub(1)));
            let line = line
                .map(str::trim)
                .filter(|line| line.len() > 1)
                .unwrap_or(&file.path);
            Some(format!("{}  {}", file.message(), lines.with(line)))
        }
        None if machine.agent.role().is_none() => Some(format!(
            "starts Nomad with no file that enables `server` or `client`  {}",
            lines.with("nomad.d")
        )),
        None => None,
    }
}

impl Agent {
    pub fn text(&self, key: &str) -> Option<String> {
        self.machine.agent.get(key)?.value.to_text()
    }

    pub fn is_on(&self, key: &str) -> bool {
        self.machine.agent.flag(key) == Some(true)
    }

    /// Returns the absolute path that a key names.
    pub fn path(&self, key: &str) -> Option<String> {
        let path = self.text(key).filter(|path| !path.is_empty())?;
        let folder = if path.starts_with('/') {
            ""
        } else {
            &self.start.folder
        };
        Some(self.boot.ran.disk.resolve(&format!("{folder}/{path}")))
    }

    fn paths(&self, is_wanted: fn(&str) -> bool) -> impl Iterator<Item = (String, String)> {
        let keys = self.machine.agent.settings().into_iter().map(|one| one.key);
        keys.filter(move |key| is_wanted(key))
            .filter_map(|key| self.path(&key).map(|path| (key, path)))
    }

    /// Returns the keys that name certificates and their keys, with the paths.
    pub fn named_files(&self) -> impl Iterator<Item = (String, String)> {
        self.paths(|key| {
            ["ca_file", ".cert_file", ".key_file"]
                .iter()
                .any(|end| key.ends_with(end))
        })
    }

    pub fn volumes(&self) -> impl Iterator<Item = String> {
        self.paths(|key| key.starts_with("client.host_volume.") && key.ends_with(".path"))
            .map(|(_, path)| path)
    }

    /// Returns what it joins: addresses, names and searches.
    pub fn joins(&self) -> Vec<String> {
        let settings = self.machine.agent.settings();
        let lists = settings
            .iter()
            .filter(|one| is_join(&one.key))
            .filter_map(|one| one.value.elements());
        lists.flatten().filter_map(Value::to_text).collect()
    }
}

pub(super) fn is_join(key: &str) -> bool {
    key == "client.servers" || key.ends_with(".retry_join") || key.ends_with(".start_join")
}
