//! How a machine starts its agent: with a command of its script, or with a unit of systemd.

use std::collections::BTreeMap;

use rehearse_plan::aws::config_options;

use super::service::ServiceOnDisk;
use crate::disk::{MachineDisk, is_in};
use crate::{ShimCall, ShimCallKind, log};

/// The folders in which the shims note the services that were started, and those that were enabled.
const STARTED: &str = "/rehearse/services";
const ENABLED: &str = "/rehearse/enabled";

#[derive(Clone, Default)]
pub(super) struct Start {
    /// From `agent` on.
    pub arguments: Vec<String>,
    pub user: String,
    pub group: Option<String>,
    pub folder: String,
    pub environment: BTreeMap<String, String>,
    /// A key of its unit that prepares something, and has no effect here.
    pub skipped: Option<&'static str>,
    /// With `ProtectSystem=strict`, the only folders in which it may write.
    pub writable: Option<Vec<String>>,
    /// Settings of its unit that may keep it from working.
    pub unchecked: Vec<String>,
}

impl Start {
    pub fn may_write(&self, path: &str) -> bool {
        self.writable
            .as_ref()
            .is_none_or(|folders| folders.iter().any(|folder| is_in(path, &[folder])))
    }

    /// Returns the absolute paths that `-config` names.
    pub fn config_paths(&self, disk: &MachineDisk) -> Vec<String> {
        let paths = config_options(&self.arguments);
        paths.iter().map(|path| self.resolve(path, disk)).collect()
    }

    /// Returns the absolute path of a file that the agent opens.
    pub fn resolve(&self, path: &str, disk: &MachineDisk) -> String {
        let path = std::path::Path::new(&self.folder).join(path);
        disk.resolve(&path.to_string_lossy())
    }
}

/// Returns the arguments of the agent that the machine has started, and the paths of its configuration.
pub(crate) fn command_of(disk: &MachineDisk) -> Option<(Vec<String>, Vec<String>)> {
    let start = find(disk, Moment::AfterUserData).ok()?;
    let paths = start.config_paths(disk);
    Some((start.arguments, paths))
}

/// Returns a script for what the agent's unit does before the start.
pub(crate) fn preparation(disk: &MachineDisk) -> Option<String> {
    let service = agent_among(disk, STARTED).or_else(|| agent_among(disk, ENABLED))?;
    Some(service.preparation()).filter(|script| !script.is_empty())
}

fn agent_among<'a>(disk: &'a MachineDisk, list: &str) -> Option<ServiceOnDisk<'a>> {
    services(disk, list).find(ServiceOnDisk::is_nomads)
}

fn services<'a>(
    disk: &'a MachineDisk,
    list: &str,
) -> impl Iterator<Item = ServiceOnDisk<'a>> + use<'a> {
    let names = disk.names(list).into_iter();
    names.filter_map(|name| ServiceOnDisk::read(disk, name))
}

/// Why no agent is started.
pub(super) enum NoStart {
    Never,
    OnlyEnabled,
    /// This call has stopped it again.
    Stopped(ShimCall),
    /// systemd refuses it.
    Refused {
        why: String,
        /// A text in the line that is to blame.
        setting: String,
    },
    /// The call that should start it has no effect, for this reason.
    WithoutEffect(&'static str),
    /// Something starts it that does not run here.
    Unknown(String),
}

/// When the machine was in the state that its disk shows.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Moment {
    /// At the end of its user data.
    AfterUserData,
    /// Before it boots, which starts the units that are enabled.
    BeforeBoot,
}

pub(super) fn find(disk: &MachineDisk, moment: Moment) -> Result<Start, NoStart> {
    let calls = log::read(disk.noted("log"));
    let is_nomad = |call: &&ShimCall| call.kind == ShimCallKind::Start && call.program == "nomad";
    if let Some(call) = calls.iter().rfind(is_nomad) {
        return by_command(disk, call);
    }

    if let Some(service) = agent_among(disk, STARTED) {
        let returns_at_once = calls
            .iter()
            .any(|call| call.has_word("--no-block") && service.is_named_in(&call.words));
        let is_awaited = moment == Moment::AfterUserData && !returns_at_once;
        return service.start(is_awaited);
    }

    let boots = moment == Moment::BeforeBoot || calls.iter().any(is_reboot);
    if boots && let Some(service) = agent_among(disk, ENABLED) {
        return at_boot(&service);
    }

    Err(why_not_started(disk, &calls))
}

fn by_command(disk: &MachineDisk, call: &ShimCall) -> Result<Start, NoStart> {
    let Some((user, folder)) = disk.noted("started-by").split_once(' ') else {
        return Err(NoStart::Unknown(
            "an installer that is mocked here".to_owned(),
        ));
    };
    Ok(Start {
        arguments: call.words.clone(),
        user: user.to_owned(),
        folder: folder.to_owned(),
        ..Start::default()
    })
}

fn is_reboot(call: &ShimCall) -> bool {
    ["reboot", "shutdown"].contains(&call.program.as_str()) || call.has_word("reboot")
}

fn at_boot(service: &ServiceOnDisk<'_>) -> Result<Start, NoStart> {
    if service.unit.all("WantedBy").is_empty() && service.unit.all("RequiredBy").is_empty() {
        return Err(NoStart::WithoutEffect(
            "without `WantedBy`, `enable` has no effect",
        ));
    }
    service.start(false)
}

fn why_not_started(disk: &MachineDisk, calls: &[ShimCall]) -> NoStart {
    let has_init_script = ["/etc/init/nomad.conf", "/etc/init.d/nomad"]
        .iter()
        .any(|path| disk.get(path).is_some());
    if has_init_script {
        NoStart::Unknown("an init script".to_owned())
    } else if disk.names(STARTED).contains(&"nomad") {
        NoStart::WithoutEffect("there is no unit `nomad.service`")
    } else if let Some(call) = last_stop(calls) {
        NoStart::Stopped(call.clone())
    } else if disk.names(ENABLED).contains(&"nomad") || agent_among(disk, ENABLED).is_some() {
        NoStart::OnlyEnabled
    } else {
        NoStart::Never
    }
}

/// Returns the call that has stopped Nomad's service, if an earlier one had started it.
fn last_stop(calls: &[ShimCall]) -> Option<&ShimCall> {
    let mut is_started = false;
    let mut stop = None;
    for call in calls {
        if call.kind != ShimCallKind::Service || !call.has_any(&["nomad", "nomad.service"]) {
            continue;
        }
        let is_now = call.has_word("--now");
        if call.has_word("stop") || is_now && call.has_any(&["disable", "mask"]) {
            if is_started {
                stop = Some(call);
            }
            is_started = false;
        } else if is_now || call.has_any(&["start", "restart", "reload-or-restart"]) {
            is_started = true;
            stop = None;
        }
    }
    stop
}

/// Returns the arguments with which the machine starts Consul, from `agent` on.
pub(super) fn of_consul(disk: &MachineDisk) -> Option<Vec<String>> {
    let direct = log::read(disk.noted("log"))
        .into_iter()
        .rfind(|call| call.kind == ShimCallKind::Start && call.program == "consul");
    direct
        .map(|call| call.words)
        .or_else(|| Some(unit_of_consul(disk)?.command()[1..].to_vec()))
}

pub(super) fn unit_of_consul(disk: &MachineDisk) -> Option<ServiceOnDisk<'_>> {
    let mut units = services(disk, STARTED);
    units.find(|unit| matches!(&unit.command()[..], [program, verb, ..] if program.ends_with("consul") && verb == "agent"))
}

/// Returns a unit that the script writes and starts, and that may prepare the agent or start it.
pub(super) fn other_unit(disk: &MachineDisk) -> Option<&str> {
    disk.names(STARTED).into_iter().find(|name| {
        let is_agent = ["consul", "vault", "docker"].contains(name);
        let is_written = disk
            .text(&format!("/etc/systemd/system/{name}.service"))
            .is_some()
            || name.contains('.');
        !is_agent
            && is_written
            && ServiceOnDisk::read(disk, name).is_some_and(|unit| !unit.is_nomads())
    })
}
