//! The requirements for starting an agent, by version of Nomad. Simulated agents check them, too, so
//! that they detect containers and configurations with which Nomad could not start.
//!
//! They were read in `command/agent`, `client` and `nomad` in Nomad's source code, for the last patch
//! release of each minor version from 1.1 to 2.0. The versions below are the first patch releases with
//! this behaviour.
//!
//! **Folders**: see [`FOLDERS`]. The agent does not start if it cannot create one.
//!
//! **Ports** (the agent does not start if it cannot bind them): HTTP 4646/tcp; servers also need RPC
//! 4647/tcp and gossip 4648/tcp and udp. A client does not bind the RPC port.
//!
//! **User**: any. Starting does not need root or capabilities. As root, a client also needs the user
//! `nobody` (to create task folders), and from 1.7.5 on a cgroup in which it can enable controllers.
//! Without root, cgroups are disabled, and the drivers `exec` and `java` are not detected.
//!
//! **Programs**: `ip`, unless the addresses to advertise and `client.network_interface` are set.
//!
//! **Files that must exist if a setting names them**:
//!
//! | setting | versions |
//! |---|---|
//! | `tls.ca_file`, `cert_file`, `key_file`, if TLS is on | all; from 1.11.3 on if any key of `tls` is set |
//! | `client.host_volume.*.path` | all |
//! | `consul.ca_file`, `cert_file`, `key_file`, if `consul.ssl` is on | all |
//! | `vault.ca_file`, `cert_file`, `key_file`, if Vault is enabled | all |
//! | `server.license_path` | Enterprise |
//!
//! **Settings that prevent the start**, in addition to unknown keys and malformed values:
//!
//! | setting | versions | simulated |
//! |---|---|---|
//! | `enable_syslog` without a running syslog | all | yes |
//! | `server.start_join` while no server in it answers | all | no: it keeps trying |
//! | `telemetry.datadog_address` that does not resolve, `telemetry.circonus_*` without network | all | no |
//! | `vault.enabled` on servers without a Vault token | up to 1.7.2 | no: simulated agents follow 1.8 on |
//! | `server.raft_protocol` other than 3 | 1.4.0 | yes |
//! | `plugin.raw_exec.config.no_cgroups` | 1.8.0 | yes |
//! | `server.num_schedulers` above the number of cores | 1.10.0 | yes |
//! | `server.raft_boltdb` together with `server.raft_logstore` | 2.0.0 | yes |
//!
//! `server.client_introduction.enforcement = "strict"` (1.11.0) does not prevent a server from
//! starting, but clients can then only join with an introduction token. Simulated agents do not support
//! these tokens, so a simulated server refuses to start.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use rehearse_jobspec::config::hcl::{Block, Value};
use rehearse_jobspec::version;
use semver::Version;

use crate::config::AgentConfig;

/// A folder that an agent creates when it starts, including missing parents.
struct Folder {
    /// The role that needs it: `server` or `client`.
    role: &'static str,
    /// The setting with its path, or with that of its parent.
    setting: &'static str,
    /// The default of this setting, relative to `data_dir`.
    default: &'static str,
    /// Its path relative to that setting.
    inside: &'static str,
    /// Its mode, if the agent has to create it.
    mode: u32,
    /// The first version of Nomad that creates it.
    since: Version,
}

/// In the order in which Nomad creates them. Their owner is the agent's user.
const FOLDERS: &[Folder] = &[
    folder("server", "server.data_dir", "server", "", 0o755, (1, 1, 0)),
    folder(
        "server",
        "server.data_dir",
        "server",
        "keystore",
        0o700,
        (1, 4, 0),
    ),
    folder(
        "server",
        "server.data_dir",
        "server",
        "raft",
        0o755,
        (1, 1, 0),
    ),
    folder("client", "client.state_dir", "client", "", 0o700, (1, 1, 0)),
    // This folder is next to the data folder, not in it.
    folder(
        "client",
        "client.alloc_mounts_dir",
        "../alloc_mounts",
        "",
        0o711,
        (1, 8, 0),
    ),
    folder("client", "client.alloc_dir", "alloc", "", 0o711, (1, 1, 0)),
];

const fn folder(
    role: &'static str,
    setting: &'static str,
    default: &'static str,
    inside: &'static str,
    mode: u32,
    (major, minor, patch): (u64, u64, u64),
) -> Folder {
    Folder {
        role,
        setting,
        default,
        inside,
        mode,
        since: Version::new(major, minor, patch),
    }
}

/// Returns what is wrong with a configuration on this machine.
type Check = fn(&Block) -> Option<String>;

/// Other requirements: the role, the first version of Nomad with this requirement, and the check.
const CHECKS: &[(&str, Version, Check)] = &[
    ("", Version::new(1, 1, 0), syslog),
    ("client", Version::new(1, 1, 0), host_volumes),
    ("server", Version::new(1, 10, 0), schedulers),
    ("server", Version::new(1, 11, 0), introduction),
    ("server", Version::new(2, 0, 0), raft_logs),
];

/// The requirements are not fulfilled. The text contains one problem per line.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.join("\n"))]
pub(crate) struct CannotStart(Vec<String>);

/// Creates the agent's folders, and checks the other requirements.
pub(crate) fn prepare(config: &AgentConfig) -> Result<(), CannotStart> {
    let followed = version::followed();
    let enabled = |role: &str| match role {
        "server" => config.server.is_some(),
        "client" => config.client.is_some(),
        _ => true,
    };
    let folders = FOLDERS.iter()
        .filter(|folder| enabled(folder.role) && folder.since <= followed)
        .filter_map(|folder| {
            let path = folder.path(&config.data_dir, &config.files);
            let cause = create(&path, folder.mode).err()?;
            Some(format!(
                "cannot create the folder `{}`: {cause}\n  a {} of Nomad {followed} needs it; `{}` names another place",
                path.display(),
                folder.role,
                folder.setting,
            ))
        });
    let checks = CHECKS
        .iter()
        .filter(|(role, since, _)| enabled(role) && *since <= followed)
        .filter_map(|(_, _, check)| check(&config.files));
    let problems: Vec<String> = folders.chain(checks).collect();
    if problems.is_empty() {
        Ok(())
    } else {
        Err(CannotStart(problems))
    }
}

impl Folder {
    fn path(&self, data_dir: &Path, files: &Block) -> PathBuf {
        let named = match files.get(self.setting) {
            Some(Value::Text(path)) if !path.is_empty() => PathBuf::from(path),
            _ => match (self.default.strip_prefix("../"), data_dir.parent()) {
                (Some(beside), Some(parent)) => parent.join(beside),
                _ => data_dir.join(self.default),
            },
        };
        match self.inside {
            "" => named,
            inside => named.join(inside),
        }
    }
}

/// Creates a folder and its parents. If the permission is missing, the error contains the owner.
fn create(path: &Path, mode: u32) -> Result<(), String> {
    let mut builder = DirBuilder::new();
    let error = match builder.recursive(true).mode(mode).create(path) {
        Ok(()) => return Ok(()),
        Err(error) => error,
    };
    let existing = path.ancestors().skip(1).find(|parent| parent.exists());
    let owner = existing.and_then(|parent| Some((parent, fs::metadata(parent).ok()?)));
    match owner {
        Some((parent, facts)) if error.kind() == io::ErrorKind::PermissionDenied => Err(format!(
            "permission denied: `{}` belongs to user {} (mode {:04o}), and the agent runs as user {}",
            parent.display(),
            facts.uid(),
            facts.mode() & 0o7777,
            nix::unistd::geteuid(),
        )),
        _ => Err(error.to_string()),
    }
}

fn syslog(files: &Block) -> Option<String> {
    let sockets = ["/dev/log", "/var/run/syslog", "/var/run/log"];
    let listens = sockets.iter().any(|path| Path::new(path).exists());
    let wanted = matches!(files.get("enable_syslog"), Some(Value::Bool(true)));
    (wanted && !listens).then(|| {
        "`enable_syslog` is set, but there is no syslog on this machine (expected `/dev/log`)"
            .to_owned()
    })
}

fn host_volumes(files: &Block) -> Option<String> {
    let Some(Value::Block(volumes)) = files.get("client.host_volume") else {
        return None;
    };
    let missing = volumes.items.iter().filter_map(|volume| {
        let Value::Block(block) = &volume.value else {
            return None;
        };
        let Some(Value::Text(path)) = block.get("path") else {
            return Some(format!("host volume `{}` has no `path`", volume.key));
        };
        let error = fs::metadata(path).err()?;
        let name = &volume.key;
        Some(format!(
            "host volume `{name}`: cannot use `{path}`: {error}"
        ))
    });
    let missing: Vec<String> = missing.collect();
    (!missing.is_empty()).then(|| missing.join("\n"))
}

fn schedulers(files: &Block) -> Option<String> {
    let wanted = match files.get("server.num_schedulers")? {
        Value::Number(number) => *number,
        Value::Text(text) => text.parse().ok()?,
        _ => return None,
    };
    let cores = cores()?;
    (wanted > f64::from(cores)).then(|| {
        format!(
            "`server.num_schedulers` is {wanted}: expected at most {cores}, one for each core of this machine"
        )
    })
}

/// Returns the number of cores that this process can use. Like Nomad, and unlike the standard library,
/// it ignores limits of processor time.
fn cores() -> Option<u32> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let mut lines = status.lines();
    let mask = lines.find_map(|line| line.strip_prefix("Cpus_allowed:"))?;
    Some(
        mask.chars()
            .filter_map(|c| c.to_digit(16))
            .map(u32::count_ones)
            .sum(),
    )
}

fn introduction(files: &Block) -> Option<String> {
    let enforcement = files.get("server.client_introduction.enforcement");
    let strict = matches!(enforcement, Some(Value::Text(text)) if text == "strict");
    strict.then(|| {
        "`server.client_introduction.enforcement` is `strict`: simulated clients have no introduction \
         tokens, so none could join; expected `warn` or `none`"
            .to_owned()
    })
}

fn raft_logs(files: &Block) -> Option<String> {
    let has = |key| files.get(key).is_some();
    (has("server.raft_boltdb") && has("server.raft_logstore")).then(|| {
        "`server.raft_boltdb` and `server.raft_logstore` exclude each other: keep `raft_logstore`"
            .to_owned()
    })
}

#[cfg(test)]
mod tests;
