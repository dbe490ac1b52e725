//! Chooses the settings of one agent of a twin.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::allowed::{Form, is_literal};
use super::omissions::{Omission, Omissions};
use super::original::{NodeGroup, OriginalAgent, StoredText};
use crate::agent_config::changes::{role_of, wrong_value};
use crate::agent_config::{self, CLIENT_COMPUTE_MHZ, CLIENT_DISK_MB, CLIENT_MEMORY_MB};
use crate::setting::expected::ExpectedDifferenceScope;
use crate::setting::{SettingPath, checksum};
use crate::spec::Role;

const CPU: &str = "client.cpu_total_compute";
const MEMORY: &str = "client.memory_total_mb";
const RESERVED_CPU: &str = "client.reserved.cpu";
const RESERVED_MEMORY: &str = "client.reserved.memory";
/// The keys that decide how much of a client jobs may use.
pub(super) const SIZE_KEYS: [&str; 4] = [CPU, MEMORY, RESERVED_CPU, RESERVED_MEMORY];
const VOLUME_NAME_BYTES_MAX: usize = 64;
/// The drivers that local clients may have, beside `mock_driver`.
const DRIVERS: [&str; 2] = ["docker", "raw_exec"];

/// The keys that follow from the shape of the twin, or that [`AgentCopy::add_node`] handles.
const OF_SHAPE: &[&str] = &[
    "region",
    "client.enabled",
    "client.host_volume",
    "node.HostVolumes",
    "server.bootstrap_expect",
    "server.enabled",
];

/// What every local cluster sets, with its value. `None` if that depends on the target.
const OWN: &[(&str, Option<&str>)] = &[
    ("acl.enabled", Some("true")),
    ("client.options.driver.allowlist", None),
    ("plugin.raw_exec.config.enabled", Some("true")),
    ("server.encrypt", Some("set")),
    ("tls.http", Some("true")),
    ("tls.rpc", Some("true")),
    ("tls.verify_https_client", Some("true")),
    ("tls.verify_server_hostname", Some("true")),
];

/// The defaults that Nomad reports for keys that are not copied, other than `false` and 0. A twin has them, too.
#[rustfmt::skip]
const DEFAULTS: &[(&str, &[&str])] = &[
    ("client.client_max_port", &["14512"]),
    ("client.client_min_port", &["14000"]),
    ("client.cni_path", &["/opt/cni/bin", "/opt/cni/bin:/usr/libexec/cni"]),
    ("client.disk_free_mb", &["20480"]),
    ("client.disk_total_mb", &["20480"]),
    ("client.max_dynamic_port", &["32000"]),
    ("client.min_dynamic_port", &["20000"]),
    ("client.meta.connect.gateway_image", ENVOY),
    ("client.meta.connect.log_level", &["info"]),
    ("client.meta.connect.proxy_concurrency", &["1"]),
    ("client.meta.connect.sidecar_image", ENVOY),
    ("client.meta.connect.transparent_proxy.default_outbound_port", &["15001"]),
    ("client.meta.connect.transparent_proxy.default_uid", &["101"]),
    ("client.no_host_uuid", &["true"]),
    ("client.options.fingerprint.denylist", &[agent_config::DENIED_FINGERPRINTS]),
    ("client.template.function_denylist", &[r#"["plugin"]"#, r#"["plugin","writeToFile"]"#, r#"["executeTemplate","plugin","writeToFile"]"#]),
    ("client.users.dynamic_user_max", &["89999"]),
    ("client.users.dynamic_user_min", &["80000"]),
    ("consul.allow_unauthenticated", &["true"]),
    ("consul.client_http_check_name", &["Nomad Client HTTP Check"]),
    ("consul.client_service_name", &["nomad-client"]),
    ("consul.server_http_check_name", &["Nomad Server HTTP Check"]),
    ("consul.server_rpc_check_name", &["Nomad Server RPC Check"]),
    ("consul.server_serf_check_name", &["Nomad Server Serf Check"]),
    ("consul.server_service_name", &["nomad"]),
    ("consul.service_auth_method", &["nomad-workloads"]),
    ("consul.task_auth_method", &["nomad-workloads"]),
    ("consul.timeout", &["5000000000"]),
    ("consul.verify_ssl", &["true"]),
    ("eventlog.level", &["error"]),
    ("ports.http", &["4646"]),
    ("ports.rpc", &["4647"]),
    ("ports.serf", &["4648"]),
    ("rpc.accept_backlog", &["256"]),
    ("rpc.connection_write_timeout", &["10000000000"]),
    ("rpc.dial_timeout", &["10000000000"]),
    ("rpc.keep_alive_interval", &["30000000000"]),
    ("rpc.stream_close_timeout", &["300000000000"]),
    ("rpc.stream_open_timeout", &["75000000000"]),
    ("server.raft_protocol", &["3"]),
    ("syslog_facility", &["LOCAL0"]),
    ("ui.content_security_policy.connect_src", &[r#"["*"]"#]),
    ("ui.content_security_policy.default_src", &[r#"["'none'"]"#]),
    ("ui.content_security_policy.form_action", &[r#"["'none'"]"#]),
    ("ui.content_security_policy.frame_ancestors", &[r#"["'none'"]"#]),
    ("ui.content_security_policy.img_src", &[r#"["'self'","data:"]"#]),
    ("ui.content_security_policy.script_src", &[r#"["'self'"]"#]),
    ("ui.content_security_policy.style_src", &[r#"["'self'","'unsafe-inline'"]"#]),
    ("ui.show_cli_hints", &["true"]),
    ("vault.allow_unauthenticated", &["true"]),
    ("vault.connection_retry_intv", &["30000000000"]),
    ("vault.jwt_auth_backend_path", &["jwt-nomad"]),
];
const ENVOY: &[&str] = &[
    "docker.io/envoyproxy/envoy:v${NOMAD_envoy_version}",
    "envoyproxy/envoy:v${NOMAD_envoy_version}",
];

/// One agent of a twin, while its settings are chosen.
pub(super) struct AgentCopy<'a> {
    original: &'a OriginalAgent,
    role: Role,
    omissions: &'a mut Omissions,
    values: BTreeMap<String, Value>,
}

impl<'a> AgentCopy<'a> {
    pub fn of_server(original: &'a OriginalAgent, omissions: &'a mut Omissions) -> Self {
        let mut copy = Self::new(original, Role::Server, omissions);
        if original.main.is_some() {
            // Nomad does not report its default, and other local clusters have another value.
            let min_quorum = copy.values.entry("autopilot.min_quorum".to_owned());
            min_quorum.or_insert(json!(0));
        }
        if copy.number("server.num_schedulers") > Some(1) {
            let why = Omission::Unusable(agent_config::FEWER_CORES);
            copy.leave_out("server.num_schedulers", why);
        }
        if copy.values.contains_key("server.raft_logstore.backend") {
            // Nomad rejects both blocks together.
            copy.values.remove("server.raft_boltdb.no_freelist_sync");
        }
        copy
    }

    pub fn of_client(group: &'a NodeGroup, omissions: &'a mut Omissions) -> Self {
        let mut copy = Self::new(&group.agent, Role::Client, omissions);
        copy.add_capacity();
        copy.add_node(group);
        copy
    }

    fn new(original: &'a OriginalAgent, role: Role, omissions: &'a mut Omissions) -> Self {
        let mut copy = Self {
            original,
            role,
            omissions,
            values: BTreeMap::new(),
        };
        for (key, stored) in original.settings() {
            if copy.reads(key) {
                copy.add(key, stored);
            }
        }
        if original.main.is_none() {
            let what = format!("the configuration of some {role}s");
            copy.omissions.add(Omission::NotRead, what);
            return copy;
        }

        for (key, own) in OWN {
            let theirs = original.get(key).map(agent_config::plain);
            if copy.reads(key) && (own.is_none() || theirs.as_deref() != *own) {
                copy.omissions.add(Omission::Own, *key);
            }
        }
        copy
    }

    fn reads(&self, key: &str) -> bool {
        if key.starts_with("node.") {
            return self.role == Role::Client;
        }
        role_of(key).is_none_or(|role| role == self.role)
    }

    fn add(&mut self, key: &str, stored: &Value) {
        let Some(form) = Form::of(key) else {
            if let Some(omission) = why_not_allowed(key, stored) {
                self.omissions.add(omission, key);
            }
            return;
        };
        // Nomad reports 0 for most numbers that are not set.
        let is_main = self.original.main.iter().any(|main| main.contains_key(key));
        let can_be_zero =
            is_main || key.starts_with("client.template.") || key.starts_with("plugin.");
        if *stored == 0 && !can_be_zero {
            return;
        }

        match convert(form, key, stored) {
            Ok(value) => drop(self.values.insert(key.to_owned(), value)),
            Err(omission) => self.omissions.add(omission, key),
        }
    }

    fn number(&self, key: &str) -> Option<u64> {
        self.values.get(key)?.as_u64()
    }

    fn leave_out(&mut self, key: &str, omission: Omission) {
        self.values.remove(key);
        self.omissions.add(omission, key);
    }

    fn add_capacity(&mut self) {
        if let Some(node) = self.original.capacity {
            for (key, number) in [
                (CPU, node.cpu_mhz),
                (MEMORY, node.memory_mb),
                (RESERVED_CPU, node.reserved_cpu_mhz),
                (RESERVED_MEMORY, node.reserved_memory_mb),
            ] {
                if number > 0 {
                    self.values.entry(key.to_owned()).or_insert(json!(number));
                }
            }
        }

        for (reserved, total, own_total) in [
            (RESERVED_CPU, Some(CPU), CLIENT_COMPUTE_MHZ),
            (RESERVED_MEMORY, Some(MEMORY), CLIENT_MEMORY_MB),
            ("client.reserved.disk", None, CLIENT_DISK_MB),
        ] {
            match total {
                Some(total) if self.values.contains_key(total) => continue,
                Some(total) => self.omissions.add(Omission::NotRead, total),
                None => {}
            }
            if self.number(reserved) > Some(u64::from(own_total / 2)) {
                self.leave_out(reserved, Omission::Unusable(agent_config::SMALLER_CLIENTS));
            }
        }
    }

    /// Lets jobs use at least this many MHz and MiB.
    pub fn enlarge(&mut self, [cpu, memory]: [u64; 2]) {
        for (total, reserved, usual, needed) in [
            (CPU, RESERVED_CPU, CLIENT_COMPUTE_MHZ, cpu),
            (MEMORY, RESERVED_MEMORY, CLIENT_MEMORY_MB, memory),
        ] {
            let least = needed.saturating_add(self.number(reserved).unwrap_or(0));
            if self.number(total).unwrap_or(usual.into()) < least {
                self.values.insert(total.to_owned(), json!(least));
            }
        }
    }

    /// Adds the host volumes, and notes the drivers that differ.
    fn add_node(&mut self, group: &NodeGroup) {
        for (name, is_read_only) in group.host_volumes.iter().flatten() {
            let block = format!("client.host_volume.{name}");
            if !is_volume_name(name) {
                self.omissions.add(Omission::Invalid, block);
                continue;
            }
            let dynamic = format!("node.HostVolumes.{name}");
            if group.setting(&dynamic).is_some() {
                let why = "a dynamic host volume becomes a static one";
                self.omissions.add(Omission::Unusable(why), dynamic);
            }
            let path = agent_config::volume_folder(name);
            self.values.insert(format!("{block}.path"), json!(path));
            self.values
                .insert(format!("{block}.read_only"), json!(is_read_only));
        }

        let Some(drivers) = &group.drivers else {
            return;
        };
        for driver in drivers {
            if !DRIVERS.contains(&driver.as_str()) && driver != "mock_driver" {
                let key = format!("node.Drivers.{driver}");
                self.omissions.add(Omission::NotAllowed, key);
            }
        }
        for driver in DRIVERS.into_iter().filter(|own| !drivers.contains(*own)) {
            let key = format!("node.Drivers.{driver}");
            self.omissions.add(Omission::Own, key);
        }
    }

    /// Returns the settings as [`crate::spec::ClusterSpec::agent_settings`] has them.
    pub fn into_settings(self) -> BTreeMap<String, String> {
        let written = self.values.into_iter().map(|(key, value)| match value {
            Value::String(name) if agent_config::is_name(&key) => (key, name),
            expression => (key, expression.to_string()),
        });
        written.collect()
    }
}

fn convert(form: Form, key: &str, stored: &Value) -> Result<Value, Omission> {
    if key.starts_with("client.meta.") && SettingPath::parse(key).is_secret() {
        return Err(Omission::Secret);
    }
    let value = form.convert(stored)?;
    if !is_literal(key) || wrong_value(key, &value.to_string()).is_some() {
        return Err(Omission::Invalid);
    }
    Ok(value)
}

/// Returns `None` if the twin has the same value anyway, or if no local cluster is expected to have it.
fn why_not_allowed(key: &str, stored: &Value) -> Option<Omission> {
    use ExpectedDifferenceScope::{Chosen, Device, Host, Installed, Preset};

    if is_default(key, stored) || OWN.iter().any(|(own, _)| *own == key) {
        return None;
    }
    if let Some(why) = agent_config::why_left_out(key) {
        return Some(Omission::Unusable(why));
    }

    let path = SettingPath::parse(key);
    let scope = path.expected().map(|expected| expected.scope);
    if matches!(scope, Some(Chosen | Device | Host | Installed | Preset))
        || path.is_in_any(OF_SHAPE)
    {
        None
    } else if path.is_in_any(&["client.options.driver", "ports", "tls"]) {
        Some(Omission::Own)
    } else {
        Some(Omission::NotAllowed)
    }
}

pub(super) fn is_default(key: &str, stored: &Value) -> bool {
    let Some((_, defaults)) = DEFAULTS.iter().find(|(known, _)| *known == key) else {
        return *stored == false || *stored == 0;
    };
    match StoredText::of(stored) {
        StoredText::Plain(text) => defaults.contains(&text.as_str()),
        StoredText::Checksum(sum) => defaults.iter().any(|default| checksum(default) == sum),
        StoredText::Secret => false,
    }
}

/// The name becomes a label in a dotted key, and the name of a directory.
fn is_volume_name(name: &str) -> bool {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    (1..=VOLUME_NAME_BYTES_MAX).contains(&name.len()) && name.chars().all(is_allowed)
}
