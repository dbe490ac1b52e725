//! The agent's configuration files. They have the format of Nomad, and are checked as strictly as by
//! the followed version.
//!
//! Unknown keys are errors, and all of them are reported at once. Keys that exist in Nomad but have no
//! effect in the simulator are accepted. [`AgentConfig::inert`] contains them, for a log line at the
//! start.

mod address;
mod keys;
mod reader;
mod shown;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use rehearse_jobspec::config::hcl::{Block, Value};
use rehearse_jobspec::config::values;
use rehearse_tools::connection::TlsSettings;

pub(crate) use address::resolve;
use reader::ConfigRemarks;

/// The addresses of an agent's services.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Addresses {
    /// The HTTP API.
    pub http: SocketAddr,
    pub rpc: SocketAddr,
    /// Gossip.
    pub serf: SocketAddr,
}

/// The content of all files, with Nomad's defaults.
#[derive(Clone, Debug)]
pub(crate) struct AgentConfig {
    /// `name`; the default is the name of the host.
    pub name: String,
    pub region: String,
    pub datacenter: String,
    /// `data_dir`, an absolute path.
    pub data_dir: PathBuf,
    /// `log_level`, in capital letters.
    pub log_level: String,
    /// The addresses on which the agent listens.
    pub bind: Addresses,
    pub advertise: Addresses,
    /// The `server` block, if it is enabled.
    pub server: Option<ServerOptions>,
    /// The `client` block, if it is enabled.
    pub client: Option<ClientOptions>,
    pub acl_enabled: bool,
    /// The `tls` block.
    pub tls: TlsSettings,
    /// The `autopilot` block.
    pub autopilot: AutopilotOptions,
    /// `plugin "raw_exec" { config { enabled } }`.
    pub raw_exec: bool,
    /// Known keys that have no effect.
    pub inert: BTreeSet<String>,
    /// The configuration for `agent/self`, in Nomad's JSON.
    pub shown: serde_json::Value,
    /// All files, merged.
    pub files: Block,
}

/// The `server` block.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ServerOptions {
    /// `bootstrap_expect`; 0 if the server never bootstraps.
    pub bootstrap_expect: u64,
    /// `encrypt`, decoded: 16, 24 or 32 bytes.
    pub encrypt: Option<Vec<u8>>,
    /// The servers to join, as in the file.
    pub join: Vec<String>,
    pub raft_multiplier: u32,
    pub raft_snapshot_threshold: u64,
    pub raft_trailing_logs: u64,
    pub heartbeat_grace: Duration,
    pub min_heartbeat_ttl: Duration,
    pub max_heartbeats_per_second: f64,
    pub failover_heartbeat_ttl: Duration,
    /// `default_scheduler_config` in the JSON of the API.
    pub scheduler: Option<serde_json::Value>,
}

/// The `client` block.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ClientOptions {
    /// The servers as in the file: `servers`, then those of `server_join`.
    pub servers: Vec<String>,
    pub node_class: String,
    pub node_pool: String,
    pub meta: BTreeMap<String, String>,
    pub options: BTreeMap<String, String>,
    pub network_interface: Option<String>,
    /// The processor capacity in MHz.
    pub cpu_total_compute: Option<u64>,
    /// The memory in MiB.
    pub memory_total_mb: Option<u64>,
    pub min_dynamic_port: u16,
    pub max_dynamic_port: u16,
}

/// The `autopilot` block. Missing values get the defaults of autopilot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AutopilotOptions {
    pub cleanup_dead_servers: Option<bool>,
    pub last_contact_threshold: Option<Duration>,
    pub max_trailing_logs: Option<u64>,
    pub min_quorum: Option<u64>,
    pub server_stabilization_time: Option<Duration>,
}

/// The files are not valid. The text contains one problem per line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", .0.join("\n"))]
pub(crate) struct ConfigError(
    /// The lines with file, position and problem.
    pub Vec<String>,
);

/// Reads files and folders (all `*.hcl` and `*.json` in them, by name). Later values have priority.
///
/// Fails with all problems in the files.
pub(crate) fn load(paths: &[PathBuf]) -> Result<AgentConfig, ConfigError> {
    let mut problems = Vec::new();
    let mut merged = Block::default();
    for path in paths {
        for file in files(path, &mut problems) {
            if let Some(block) = read(&file, &mut problems) {
                merged.merge(block);
            }
        }
    }
    if paths.is_empty() {
        problems.push("no configuration: give `-config PATH`".to_owned());
    }
    if !problems.is_empty() {
        return Err(ConfigError(problems));
    }
    let mut findings = ConfigRemarks::default();
    let raw = keys::read(&merged, &mut findings);
    let config = raw.resolve(findings.inert, &mut findings.problems);
    let settings = values::settings_of(&merged);
    let wrong = values::wrong_values(&settings).into_iter();
    findings
        .problems
        .extend(wrong.map(|(key, problem)| format!("`{key}`: {problem}")));
    match config {
        Some(config) if findings.problems.is_empty() => Ok(AgentConfig {
            shown: shown::of(&merged),
            files: merged,
            ..config
        }),
        _ => Err(ConfigError(findings.problems)),
    }
}

/// Returns the files for a path.
fn files(path: &Path, problems: &mut Vec<String>) -> Vec<PathBuf> {
    if !path.is_dir() {
        return vec![path.to_owned()];
    }
    let entries = match std::fs::read_dir(path) {
        Ok(entries) => entries,
        Err(problem) => {
            problems.push(format!("{}: {problem}", path.display()));
            return Vec::new();
        }
    };
    let mut files: Vec<PathBuf> = entries
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|file| {
            let extension = file.extension().and_then(std::ffi::OsStr::to_str);
            file.is_file() && matches!(extension, Some("hcl" | "json"))
        })
        .collect();
    files.sort();
    files
}

/// Reads and checks a file.
fn read(file: &Path, problems: &mut Vec<String>) -> Option<Block> {
    let name = file.display();
    let text = match std::fs::read_to_string(file) {
        Ok(text) => text,
        Err(problem) => {
            problems.push(format!("{name}: {problem}"));
            return None;
        }
    };
    let block = match parse(&text) {
        Ok(block) => block,
        Err(problem) => {
            problems.push(format!("{name}:{problem}"));
            return None;
        }
    };
    let mut findings = ConfigRemarks::default();
    keys::read(&block, &mut findings);
    let clean = findings.problems.is_empty();
    for problem in findings.problems {
        let colon = if problem.starts_with(|c: char| c.is_ascii_digit()) {
            ":"
        } else {
            ": "
        };
        problems.push(format!("{name}{colon}{problem}"));
    }
    clean.then_some(block)
}

fn parse(text: &str) -> Result<Block, String> {
    if !text.trim_start().starts_with('{') {
        return rehearse_jobspec::config::hcl::parse(text)
            .map_err(|e| format!("{}:{}: {}", e.at.line, e.at.column, e.problem));
    }
    let json = serde_json::from_str(text).map_err(|e| format!(" {e}"))?;
    match rehearse_jobspec::config::hcl::from_json(&json) {
        Value::Block(block) => Ok(block),
        _ => Err(" expected an object".to_owned()),
    }
}

impl ClientOptions {
    /// Returns the address for tasks: that of `network_interface`, or the advertised one. All addresses
    /// in 127.0.0.0/8 belong to the loopback interface.
    ///
    /// Fails if the interface does not exist, or has no IPv4 address.
    pub(crate) fn task_ip(&self, advertised: SocketAddr) -> Result<Ipv4Addr, ConfigError> {
        let found = match &self.network_interface {
            Some(name) if name != "lo" || !advertised.ip().is_loopback() => {
                address::of_interface(name)
            }
            _ => match advertised.ip() {
                IpAddr::V4(ip) => Some(ip),
                IpAddr::V6(_) => None,
            },
        };
        found.ok_or_else(|| {
            let name = self.network_interface.as_deref().unwrap_or("(default)");
            ConfigError(vec![format!(
                "`client.network_interface`: `{name}` has no IPv4 address"
            )])
        })
    }
}

#[cfg(test)]
mod tests;
