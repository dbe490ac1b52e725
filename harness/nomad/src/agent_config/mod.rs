//! Creates the configuration file of each agent from the cluster's specification, for a version of
//! Nomad. No input or output happens here.
//!
//! The choices and their reasons:
//! - `raft_protocol = 3` and `autopilot.min_quorum`: autopilot can then check the servers' health, and
//!   does not remove a killed server from Raft after 40 s, so that it can return with the same identity.
//! - Addresses instead of names, each advertised explicitly: Raft identifies servers by `IP:port`, and
//!   without an explicit address Nomad runs the program `ip`.
//! - `client.servers` with addresses: if a client's first registration finds no server, it waits 15 to
//!   30 s before the second one.
//! - With several regions, every server lists all others, those of its own region first. So all servers
//!   join one gossip pool, in any order of their starts. Servers of additional regions copy the access
//!   control from the first region.
//! - No fingerprinting of clouds, Consul or Vault: each would wait up to 2 s for an answer.
//! - Fixed processor and memory sizes for clients: otherwise each client reports the whole machine, and
//!   allocations are placed differently on each machine.
//! - Agents without their own network have loopback addresses. Each listens only on its own one, and
//!   clients use different ports for their tasks.

pub mod changes;
mod client_data;
pub mod companions;
mod forced;
mod hcl;
mod key_fault;
pub mod originals;
mod reported;
mod unusable;

use std::collections::BTreeMap;

use rehearse_jobspec::config::keys::{self, Key};
use semver::Version;

use crate::spec::{AgentName, AgentPlan, ClusterSpec, RPC_PORT, Role, SERF_PORT};
pub use client_data::{is_copy, place_of_copy, volume_folder, volume_setting};
pub use forced::AdoptedAgent;
use hcl::{Tree, expression, list, quote};
pub use key_fault::{KeyFault, KeyFaultKind, doubt, fault};
pub use reported::{
    ReportedConfig, format_duration, is_reported, parse_agent_self, remove_reported,
};
pub(crate) use unusable::{FEWER_CORES, SMALLER_CLIENTS, plain, why_left_out};

/// Folder of the configuration file in a container. Nomad's packages use the same one.
pub const CONFIG_DIR: &str = "/etc/nomad.d";
/// Name of the configuration file.
pub const CONFIG_FILE: &str = "nomad.hcl";
/// Folder of the certificates in a container.
pub const TLS_DIR: &str = "/etc/nomad.d/tls";
/// Home folder of the agents' user in a container.
pub const HOME_DIR: &str = "/opt/nomad";
/// Folder of the agent's state in a container.
pub const DATA_DIR: &str = "/opt/nomad/data";
/// Where clients from Nomad 1.8 on mount the folders of tasks. By default it is beside [`DATA_DIR`].
/// Inside of that folder, the agent can create it in any image.
const ALLOC_MOUNTS_DIR: &str = "/opt/nomad/data/alloc_mounts";

/// Processor capacity of one client in MHz.
pub const CLIENT_COMPUTE_MHZ: u32 = 4000;
/// Memory of one client in MiB.
pub const CLIENT_MEMORY_MB: u32 = 4096;
/// From this version on, the driver `docker` refuses [`DOCKER_MODES`] unless the client has `allowed_modes` or
/// `allow_privileged`.
pub const MODES_RESTRICTED: Version = Version::new(2, 0, 4);
pub const DOCKER_MODES: [&str; 4] = ["ipc_mode", "pid_mode", "userns_mode", "uts_mode"];
/// From this version on, the templates of a task without a Consul identity can read Consul only if the client has
/// [`CLIENT_CONSUL_TOKEN`].
pub const TEMPLATES_RESTRICTED: Version = Version::new(2, 0, 4);
pub const CLIENT_CONSUL_TOKEN: &str = "client.template.use_client_consul_token";
/// Clients would wait for services that are not here.
pub const DENIED_FINGERPRINTS: &str = "env_aws,env_azure,env_digitalocean,env_gce,consul,vault";
/// Disk of one client in MiB.
pub(crate) const CLIENT_DISK_MB: u32 = 20_480;
/// Above these percentages, a client deletes an allocation with its logs as soon as its tasks have ended. Local clients
/// get [`DISK_NEVER_FULL`], because they would measure the whole disk of this machine.
const DISK_THRESHOLDS: [&str; 2] = [
    "client.gc_disk_usage_threshold",
    "client.gc_inode_usage_threshold",
];
const DISK_NEVER_FULL: u32 = 100;
/// From this version on, Nomad ignores `client.disk_free_mb`, and prints a warning about it at each
/// start.
const DISK_FREE_IGNORED: Version = Version::new(1, 11, 1);
/// How many connections one address may have open. Blocking queries quickly use up Nomad's default of
/// 100, because all of them come from the bridge's address.
const HTTP_CONNECTIONS_MAX: u32 = 2000;
/// Nomad's default range of ports for tasks.
const DYNAMIC_PORTS: std::ops::Range<u32> = 20_000..32_000;
/// The oldest version in the table of keys.
const VERSION_MIN: Version = Version::new(1, 1, 0);

/// Why the configuration cannot be written.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// No version of Nomad has this key.
    #[error("unknown agent configuration key `{key}`{}", did_you_mean(key))]
    UnknownKey { key: String },
    /// This version does not support the key, and would refuse to start.
    #[error("agent configuration key `{key}` {} Nomad {version}", range(*.first, *.last))]
    NotInVersion {
        key: String,
        version: Version,
        /// The first version that supports it.
        first: Option<(u64, u64, u64)>,
        /// The last version that supports it.
        last: Option<(u64, u64, u64)>,
    },
    #[error("agent configuration key `{key}` is a block (expected one of {known})")]
    Block {
        key: String,
        /// Some keys in the block.
        known: String,
    },
    /// The cluster depends on the value of this key.
    #[error("agent configuration key `{key}` is set by rehearse and cannot be changed")]
    Reserved { key: String },
    /// The version is older than those in the table of keys.
    #[error("Nomad {version} is too old: expected {VERSION_MIN} or newer")]
    TooOld { version: Version },
}

/// Keys that are always set by `rehearse`. With other values the cluster would not start, or could not
/// be reached.
const RESERVED: &[&str] = &[
    "name",
    "region",
    "datacenter",
    "data_dir",
    "bind_addr",
    "server.enabled",
    "server.bootstrap_expect",
    "server.encrypt",
    "client.enabled",
    "acl.enabled",
];

/// Checks additional settings for this version, and reports all problems at once.
///
/// Fails with one error for each invalid setting.
pub fn check_settings(spec: &ClusterSpec, version: &Version) -> Result<(), Vec<ConfigError>> {
    let mut errors: Vec<ConfigError> = Vec::new();
    if *version < VERSION_MIN {
        errors.push(ConfigError::TooOld {
            version: version.clone(),
        });
    }
    errors.extend(
        spec.set
            .keys()
            .filter_map(|key| check_setting(key, version).err()),
    );
    if errors.is_empty() {
        Ok(())
    } else {
        Err(errors)
    }
}

fn check_setting(key: &str, version: &Version) -> Result<(), ConfigError> {
    let reserved = ["ports.", "addresses.", "advertise.", "tls."];
    if RESERVED.contains(&key) || reserved.iter().any(|block| key.starts_with(block)) {
        return Err(ConfigError::Reserved {
            key: key.to_owned(),
        });
    }
    if let Some(rest) = key.strip_prefix("plugin.")
        && !rest.split_once('.').is_some_and(|(_, inside)| {
            inside
                .strip_prefix("config.")
                .is_some_and(|k| !k.is_empty())
        })
    {
        return Err(ConfigError::Block {
            key: key.to_owned(),
            known: "`plugin.NAME.config.KEY`".to_owned(),
        });
    }
    // The keys of Consul and Vault can be set, too.
    let known = match crate::companion::Product::of(key) {
        Some(_) => Key::all().find(|known| known.names(key)),
        None => Key::find(key),
    };
    if let Some(known) = known {
        return if known.is_supported_by(version) {
            Ok(())
        } else {
            Err(ConfigError::NotInVersion {
                key: key.to_owned(),
                version: version.clone(),
                first: known.first,
                last: known.last,
            })
        };
    }
    let inside: Vec<&str> = keys::KEYS
        .iter()
        .filter(|known| {
            known.path.starts_with(&format!("{key}.")) && known.is_supported_by(version)
        })
        .map(|known| known.path)
        .take(4)
        .collect();
    if inside.is_empty() {
        Err(ConfigError::UnknownKey {
            key: key.to_owned(),
        })
    } else {
        Err(ConfigError::Block {
            key: key.to_owned(),
            known: format!("`{}`", inside.join("`, `")),
        })
    }
}

/// The secrets in the configuration of servers.
#[derive(Clone, Copy)]
pub struct ServerSecrets<'a> {
    /// Standard base64 of 32 bytes.
    pub gossip_key: &'a str,
    /// A management token of the first region. Servers of additional regions copy the access control
    /// with it (`nomad/leader.go`, `replicateACLTokens`). It does not exist yet while the first region
    /// starts.
    pub replication_token: Option<&'a str>,
}

/// Returns the text of one agent's configuration file.
///
/// `plan` contains all agents of the cluster. The file contains secrets (mode 0600).
///
/// Fails if this version does not support one of the settings.
pub fn render(
    spec: &ClusterSpec,
    plan: &[AgentPlan],
    agent: &AgentPlan,
    version: &Version,
    secrets: ServerSecrets<'_>,
) -> Result<String, ConfigError> {
    render_changed(spec, plan, agent, version, secrets, &BTreeMap::new())
}

/// Like [`render`], with the changes of a scenario. Unlike `--set`, these may turn off ACLs and TLS.
pub fn render_changed(
    spec: &ClusterSpec,
    plan: &[AgentPlan],
    agent: &AgentPlan,
    version: &Version,
    secrets: ServerSecrets<'_>,
    changes: &BTreeMap<String, String>,
) -> Result<String, ConfigError> {
    let mut file = File {
        tree: Tree::default(),
        version,
    };
    file.agent(spec, agent);
    match agent.role {
        Role::Server => file.server(spec, plan, agent, secrets),
        Role::Client => file.client(spec, plan, agent),
    }
    file.security(spec, agent);
    add_settings(&mut file.tree, spec, agent, version)?;
    for (key, value) in changes {
        if !changes::is_of_security(key) {
            check_setting(key, version)?;
        }
        file.tree.set(key, expression(value));
    }
    Ok(file.tree.write())
}

/// Adds the settings of `--set`, and those that jobs need.
fn add_settings(
    tree: &mut Tree,
    spec: &ClusterSpec,
    agent: &AgentPlan,
    version: &Version,
) -> Result<(), ConfigError> {
    for (key, value) in &spec.set {
        check_setting(key, version)?;
        // Settings for clients are left out on servers, and the other way round.
        let is_both = spec
            .adoption
            .iter()
            .any(|adoption| adoption.is_both(&agent.name));
        if is_both || changes::role_of(key).is_none_or(|role| role == agent.role) {
            tree.set(key, expression(value));
        }
    }
    let own = spec.agent_settings.get(&agent.name);
    for (key, value) in own.into_iter().flatten() {
        // Leave out settings that this version does not support: jobs for this version do not need them either.
        if key == "datacenter" || check_setting(key, version).is_ok() {
            tree.set(
                key,
                if is_name(key) {
                    quote(value)
                } else {
                    expression(value)
                },
            );
        }
    }
    Ok(())
}

/// Returns whether the value of an agent's own setting stays a text even if it looks like a number.
pub(crate) fn is_name(key: &str) -> bool {
    ["datacenter", "client.node_class", "client.node_pool"].contains(&key)
        || key.starts_with("client.meta.")
}

/// Returns the folders that must exist before an agent's first start: those for its host volumes.
pub fn volume_folders(spec: &ClusterSpec, agent: &AgentPlan) -> Vec<String> {
    let mut folders = Vec::new();
    for (key, path) in spec.agent_settings.get(&agent.name).into_iter().flatten() {
        let folder = client_data::volume_with_path(key).map(volume_folder);
        folders.extend(folder.filter(|folder| quote(folder) == *path));
    }
    folders
}

/// Returns a line of HCL that clients of this version need in a configuration file that is not created
/// here.
pub fn alloc_mounts_line(version: &Version) -> String {
    let key = Key::find("client.alloc_mounts_dir").expect("the key is in the table");
    if key.is_supported_by(version) {
        format!("alloc_mounts_dir = \"{ALLOC_MOUNTS_DIR}\"")
    } else {
        String::new()
    }
}

/// A configuration file that is being created.
struct File<'a> {
    tree: Tree,
    version: &'a Version,
}

impl File<'_> {
    /// Sets a key if this version supports it.
    fn put(&mut self, path: &str, expression: impl Into<String>) {
        let key = Key::find(path).expect("all keys that are written are in the table");
        if key.is_supported_by(self.version) {
            self.tree.set(path, expression.into());
        }
    }

    fn text(&mut self, path: &str, value: impl AsRef<str>) {
        self.put(path, quote(value.as_ref()));
    }

    fn flag(&mut self, path: &str, value: bool) {
        self.put(path, value.to_string());
    }

    fn number(&mut self, path: &str, value: u32) {
        self.put(path, value.to_string());
    }

    fn agent(&mut self, spec: &ClusterSpec, agent: &AgentPlan) {
        self.text("name", agent.name.as_str());
        self.text("region", spec.region_of(agent));
        self.text("datacenter", &spec.datacenter);
        self.text("data_dir", DATA_DIR);
        if agent.address.is_loopback() {
            self.text("bind_addr", agent.address.to_string())
        } else {
            self.text("bind_addr", "0.0.0.0")
        }
        for listener in ["http", "rpc", "serf"] {
            self.text(&format!("advertise.{listener}"), agent.address.to_string());
        }
        self.flag("disable_update_check", true);
        self.number("limits.http_max_conns_per_client", HTTP_CONNECTIONS_MAX);
        self.flag("consul.auto_advertise", false);
        self.flag("consul.server_auto_join", false);
        self.flag("consul.client_auto_join", false);
        if agent.address.is_loopback() {
            // Without containers, the default address is that of the user's own Consul.
            self.text("consul.address", "unix:///dev/null");
        }
    }

    fn server(
        &mut self,
        spec: &ClusterSpec,
        plan: &[AgentPlan],
        agent: &AgentPlan,
        secrets: ServerSecrets<'_>,
    ) {
        let others = plan
            .iter()
            .filter(|peer| peer.role == Role::Server && peer.name != agent.name);
        // Nomad tries the addresses one after the other, so those of regions that do not run yet are
        // last.
        let (near, far): (Vec<_>, Vec<_>) = others.partition(|peer| peer.region == agent.region);
        let peers = near.iter().chain(&far);
        let mut peers = peers
            .map(|peer| format!("{}:{SERF_PORT}", peer.address))
            .peekable();
        self.flag("server.enabled", true);
        // With 1, a server that is added to the only one would form a cluster of its own.
        if spec.servers > 1 || near.iter().all(|peer| peer.address > agent.address) {
            self.number("server.bootstrap_expect", spec.servers.into());
        }
        self.number("server.raft_protocol", 3);
        self.text("server.encrypt", secrets.gossip_key);
        if !spec.further_regions.is_empty() {
            self.text("server.authoritative_region", &spec.region);
        }
        if let (Some(token), Some(_)) = (secrets.replication_token, &agent.region) {
            self.text("acl.replication_token", token);
        }
        if peers.peek().is_some() {
            self.put("server.server_join.retry_join", list(peers));
            self.text("server.server_join.retry_interval", "1s");
        }
        self.number("autopilot.min_quorum", spec.servers.into());
    }

    fn client(&mut self, spec: &ClusterSpec, plan: &[AgentPlan], agent: &AgentPlan) {
        let servers = plan
            .iter()
            .filter(|a| a.role == Role::Server && a.region == agent.region)
            .map(|server| format!("{}:{RPC_PORT}", server.address));
        self.flag("client.enabled", true);
        self.put("client.servers", list(servers));
        if agent.address.is_loopback() {
            self.text("client.network_interface", "lo");
            let ports = ports_of(plan, agent);
            self.number("client.min_dynamic_port", *ports.start());
            self.number("client.max_dynamic_port", *ports.end());
        } else {
            self.text("client.network_interface", "eth0");
        }
        self.number("client.cpu_total_compute", CLIENT_COMPUTE_MHZ);
        self.number("client.memory_total_mb", CLIENT_MEMORY_MB);
        self.number("client.disk_total_mb", CLIENT_DISK_MB);
        if *self.version < DISK_FREE_IGNORED {
            self.number("client.disk_free_mb", CLIENT_DISK_MB);
        }
        if spec.data_size.is_none() {
            for key in DISK_THRESHOLDS {
                self.number(key, DISK_NEVER_FULL);
            }
        }
        self.text("client.alloc_mounts_dir", ALLOC_MOUNTS_DIR);
        // Without containers, the driver `docker` would find this machine's own engine, and remove its
        // images.
        let drivers = if agent.address.is_loopback() {
            "raw_exec,mock_driver"
        } else {
            "raw_exec,docker,mock_driver"
        };
        self.text("client.options.driver.allowlist", drivers);
        self.text("client.options.fingerprint.denylist", DENIED_FINGERPRINTS);
        self.flag(CLIENT_CONSUL_TOKEN, true);
        self.flag("plugin.raw_exec.config.enabled", true);
        if !agent.address.is_loopback() {
            self.flag("plugin.docker.config.volumes.enabled", true);
            if *self.version >= MODES_RESTRICTED {
                // The cluster's Docker proxy decides what a container may share. Nomad refuses a bare `*`.
                self.put(
                    "plugin.docker.config.allowed_modes.pid",
                    r#"["host","container:*"]"#,
                );
                self.put(
                    "plugin.docker.config.allowed_modes.ipc",
                    r#"["host","container:*","private","shareable","none"]"#,
                );
            }
        }
    }

    fn security(&mut self, spec: &ClusterSpec, agent: &AgentPlan) {
        self.flag("acl.enabled", true);
        self.flag("tls.http", true);
        self.flag("tls.rpc", true);
        self.flag("tls.verify_server_hostname", true);
        self.flag("tls.verify_https_client", true);
        self.text("tls.ca_file", format!("{TLS_DIR}/{}", crate::tls::CA_FILE));
        let (certificate, key) = crate::tls::leaf_files(spec.region_of(agent), agent.role.into());
        self.text("tls.cert_file", format!("{TLS_DIR}/{certificate}"));
        self.text("tls.key_file", format!("{TLS_DIR}/{key}"));
    }
}

/// Returns the ports of one client from the range for tasks.
fn ports_of(plan: &[AgentPlan], agent: &AgentPlan) -> std::ops::RangeInclusive<u32> {
    let clients = plan.iter().filter(|agent| agent.role == Role::Client);
    let clients: Vec<&AgentName> = clients.map(|client| &client.name).collect();
    let index = clients.iter().position(|name| **name == agent.name);
    let count = u32::try_from(clients.len()).unwrap_or(u32::MAX);
    let index = u32::try_from(index.unwrap_or(0)).unwrap_or(u32::MAX);
    let each = (DYNAMIC_PORTS.end - DYNAMIC_PORTS.start) / count.max(1);
    let first = DYNAMIC_PORTS.start + index * each;
    first..=first + each - 1
}

fn did_you_mean(key: &str) -> String {
    let last = key.rsplit('.').next().unwrap_or(key);
    let paths = keys::KEYS.iter().map(|known| known.path);
    let moved = paths
        .clone()
        .find(|path| path.rsplit('.').next() == Some(last));
    rehearse_hcl::nearest(key, paths)
        .or(moved)
        .map(|path| format!(" (did you mean `{path}`?)"))
        .unwrap_or_default()
}

fn range(first: Option<(u64, u64, u64)>, last: Option<(u64, u64, u64)>) -> String {
    match (first, last) {
        (Some((major, minor, patch)), _) => {
            format!("was added in {major}.{minor}.{patch} and is unknown in")
        }
        (None, Some((major, minor, _))) => {
            format!("was removed in {major}.{} and is unknown in", minor + 1)
        }
        (None, None) => "is unknown in".to_owned(),
    }
}

#[cfg(test)]
mod tests;
