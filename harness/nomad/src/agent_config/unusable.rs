//! Replaces settings with which an adopted agent could not start here, or could not join the cluster,
//! because its original machine has folders, files and services that a container does not have.
//! `startup/` in the crate `agent` lists which settings prevent the start of which versions.

use semver::Version;
use serde_json::Value;

use super::adopted::{AdoptionChanges, AgentInCluster, ChangedKey};
use super::hcl::{list, quote};
use super::{
    ALLOC_MOUNTS_DIR, CLIENT_COMPUTE_MHZ, CLIENT_DISK_MB, CLIENT_MEMORY_MB, volume_folder,
};
use crate::setting::SettingPath;
use crate::spec::{Adopted, ClusterSpec, RPC_PORT, Role, SERF_PORT};

const DATA: &str = "the data is in the container's volume";
const CORES: &str = "this machine has other CPU cores";
const FILE: &str = "the file is not in the container, and there is no Consul here";
const METRICS: &str = "there is no service here that collects metrics";
pub(crate) const FEWER_CORES: &str =
    "Nomad does not start if this machine has fewer cores; by default it uses one for each";
pub(crate) const SMALLER_CLIENTS: &str =
    "too little would be left for jobs, because clients are smaller here";

/// Settings that are left out, with the reason. A dot at the end means a whole block.
const LEFT_OUT: &[(&str, &str)] = &[
    ("server.data_dir", DATA),
    ("client.state_dir", DATA),
    ("client.alloc_dir", DATA),
    ("client.host_volumes_dir", DATA),
    ("client.reservable_cores", CORES),
    ("client.reserved.cores", CORES),
    ("consul.ca_file", FILE),
    ("consul.cert_file", FILE),
    ("consul.key_file", FILE),
    ("consul.grpc_ca_file", FILE),
    ("telemetry.datadog_address", METRICS),
    ("telemetry.circonus_api_token", METRICS),
    ("telemetry.circonus_submission_url", METRICS),
    (
        "keyring.",
        "the service that stores the keys does not exist here: Nomad stores them itself",
    ),
];

/// Returns why a key cannot work in any local cluster.
pub(crate) fn why_left_out(key: &str) -> Option<&'static str> {
    let (_, why) = LEFT_OUT
        .iter()
        .find(|(known, _)| key == *known || (known.ends_with('.') && key.starts_with(known)))?;
    Some(why)
}

/// From this version on, a server does not start if it has more schedulers than the machine has cores.
const SCHEDULERS_LIMITED: Version = Version::new(1, 10, 0);
/// The first version with `raft_logstore`.
const LOGSTORE: Version = Version::new(2, 0, 0);

impl AdoptionChanges<'_> {
    /// Changes all settings that would prevent the agent from starting or joining the cluster.
    pub(super) fn replace_unusable(&mut self, site: AgentInCluster<'_>) {
        for setting in &self.adopted.settings {
            if let Some(why) = why_left_out(&setting.key) {
                self.leave_out(&setting.key, why);
            }
        }
        self.addresses();
        self.services();
        self.join_without_consul(site);
        if site.agent.role == Role::Server {
            self.server(site.spec);
        }
        if site.agent.role == Role::Client || self.adopted.is_client {
            self.client();
        }
    }

    fn leave_out(&mut self, key: &str, why: &str) {
        if self.theirs(key).is_some() && self.made.iter().all(|change| change.key != key) {
            self.made.push(ChangedKey {
                key: key.to_owned(),
                ours: None,
                hidden: key.starts_with("keyring.") || SettingPath::parse(key).is_secret(),
                shown: None,
                why: why.to_owned(),
            });
        }
    }

    /// Sets a key if the original configuration has another value. If the key is not set, it stays so.
    fn replace(&mut self, key: &str, ours: &str, why: &str) {
        let theirs = self.theirs(key).map(plain);
        if theirs.is_some_and(|theirs| theirs != ours) {
            let number_or_flag = ours.parse::<f64>().is_ok() || ours.parse::<bool>().is_ok();
            let expression = if number_or_flag {
                ours.to_owned()
            } else {
                quote(ours)
            };
            self.set(key, expression, why);
        }
    }

    /// Replaces addresses to listen on. The addresses of the original machine do not exist here, and an
    /// agent that only listens on 127.0.0.1 could not be reached.
    fn addresses(&mut self) {
        for key in [
            "bind_addr",
            "addresses.http",
            "addresses.rpc",
            "addresses.serf",
        ] {
            if self
                .theirs(key)
                .is_some_and(|theirs| !is_here(&plain(theirs), &self.adopted.host))
            {
                self.replace(key, "0.0.0.0", "the container has other addresses");
            }
        }
    }

    fn services(&mut self) {
        self.replace(
            "enable_syslog",
            "false",
            "there is no syslog in the container",
        );
        self.replace("vault.enabled", "false", "there is no Vault here");
    }

    /// Adds the addresses of the servers, if the agent finds them through Consul.
    fn join_without_consul(&mut self, site: AgentInCluster<'_>) {
        let settings = &self.adopted.settings;
        if settings.iter().any(|setting| names_servers(&setting.key)) {
            return;
        }
        let names_consul = settings
            .iter()
            .any(|setting| setting.key.starts_with("consul."));
        let why = if let Some(adoption) = &site.spec.adoption
            && let Some(joined) = &adoption.joined
        {
            joined.as_str()
        } else if self.adopted.by_consul || names_consul {
            "the agents find the servers through Consul on AWS: replaced with the servers' addresses"
        } else {
            return;
        };
        let (key, port) = match site.agent.role {
            Role::Server => ("server.server_join.retry_join", SERF_PORT),
            Role::Client => ("client.servers", RPC_PORT),
        };
        self.set(key, list(site.servers(port)), why);
    }

    fn server(&mut self, spec: &ClusterSpec) {
        self.replace(
            "server.authoritative_region",
            &spec.region,
            "the other region does not exist here",
        );
        self.replace(
            "server.raft_protocol",
            "3",
            "the servers' health is only available with version 3",
        );
        let enforcement = "server.client_introduction.enforcement";
        if self
            .theirs(enforcement)
            .is_some_and(|theirs| theirs == "strict")
        {
            let why = "clients have no introduction tokens here";
            self.replace(enforcement, "warn", why);
        }
        let schedulers = self.theirs("server.num_schedulers").and_then(number);
        if schedulers > Some(1.0) && *self.version >= SCHEDULERS_LIMITED {
            self.leave_out("server.num_schedulers", FEWER_CORES);
        }
        let mut keys = self.adopted.settings.iter().map(|setting| &setting.key);
        let logstore = keys.any(|key| key.starts_with("server.raft_logstore."));
        if logstore && *self.version >= LOGSTORE {
            let why = "Nomad rejects it together with `raft_logstore`";
            self.leave_out("server.raft_boltdb.no_freelist_sync", why);
        }
    }

    fn client(&mut self) {
        self.set("client.alloc_mounts_dir", quote(ALLOC_MOUNTS_DIR), DATA);
        for (name, folder) in host_volumes(self.adopted) {
            let why = "a directory in the container's volume, empty at the first start";
            self.replace(&format!("client.host_volume.{name}.path"), &folder, why);
        }
        self.drivers();
        for (key, ours) in [
            ("client.reserved.cpu", CLIENT_COMPUTE_MHZ),
            ("client.reserved.memory", CLIENT_MEMORY_MB),
            ("client.reserved.disk", CLIENT_DISK_MB),
        ] {
            if self.theirs(key).and_then(number) > Some(f64::from(ours) / 2.0) {
                self.leave_out(key, SMALLER_CLIENTS);
            }
        }
    }
}

/// The options that permit and deny drivers, each with its old name. An empty list has no effect.
const ALLOWED_DRIVERS: [&str; 2] = [
    "client.options.driver.allowlist",
    "client.options.driver.whitelist",
];
const DENIED_DRIVERS: [&str; 2] = [
    "client.options.driver.denylist",
    "client.options.driver.blacklist",
];

impl AdoptionChanges<'_> {
    /// Permits the driver `raw_exec`.
    fn drivers(&mut self) {
        const WHY: &str = "the scenarios' tasks use it";
        for key in ALLOWED_DRIVERS {
            let mut allowed = self.driver_names(key);
            if !allowed.is_empty() && !allowed.iter().any(|name| name == "raw_exec") {
                allowed.push("raw_exec".to_owned());
                self.replace(key, &allowed.join(","), WHY);
            }
        }
        for key in DENIED_DRIVERS {
            let mut denied = self.driver_names(key);
            if denied.iter().any(|name| name == "raw_exec") {
                denied.retain(|name| name != "raw_exec");
                self.replace(key, &denied.join(","), WHY);
            }
        }
    }

    fn driver_names(&self, key: &str) -> Vec<String> {
        let list = self.theirs(key).map(plain).unwrap_or_default();
        list.split(',')
            .map(|name| name.trim().to_owned())
            .filter(|name| !name.is_empty())
            .collect()
    }
}

/// Returns whether this setting tells an agent where the servers are.
fn names_servers(key: &str) -> bool {
    // Nomad ignores `server_join` and `retry_join` outside of these blocks.
    let is_read = key.starts_with("server.") || key.starts_with("client.");
    key == "client.servers" || (is_read && key.ends_with("_join") && !key.ends_with("auto_join"))
}

/// Returns the names of an adopted agent's host volumes with their folders here.
pub(super) fn host_volumes(adopted: &Adopted) -> Vec<(&str, String)> {
    let settings = adopted.settings.iter();
    let names = settings.filter_map(|setting| volume_with_path(&setting.key));
    names.map(|name| (name, volume_folder(name))).collect()
}

/// Returns the name of the host volume whose path a key sets.
pub(super) fn volume_with_path(key: &str) -> Option<&str> {
    key.strip_prefix("client.host_volume.")?
        .strip_suffix(".path")
}

/// Returns whether an agent in a container can listen on an address and be reached there.
fn is_here(address: &str, host: &str) -> bool {
    let template = address.trim_matches(|c: char| c == '{' || c == '}' || c.is_whitespace());
    ["0.0.0.0", "GetPrivateIP", "GetInterfaceIP \"eth0\""].contains(&template)
        || (!host.is_empty() && address == host)
}

/// Returns a value as text without quotes, because files may contain numbers and booleans as strings.
pub(crate) fn plain(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn number(value: &Value) -> Option<f64> {
    plain(value).parse().ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::adopted::tests::{adopted, written};
    use super::*;

    /// Creates a configuration with these settings, and checks the new value of each; `None` if it is
    /// left out.
    fn assert_replaced(role: Role, version: &str, settings: &[(&str, Value, Option<&str>)]) {
        let theirs: Vec<_> = settings
            .iter()
            .map(|(key, value, _)| (*key, value.clone()))
            .collect();
        let (text, declared) = written(&adopted(role, &theirs), version);
        for (key, _, expected) in settings {
            let Some(change) = declared
                .iter()
                .find(|substitution| substitution.key == *key)
            else {
                panic!("`{key}` is not declared: {declared:#?}");
            };
            assert_eq!(change.ours.as_deref(), *expected, "{key}");
            let name = key.rsplit('.').next().unwrap();
            let line = expected.map(|value| format!("{name} = {value}"));
            let there = text
                .lines()
                .any(|written| line.as_deref() == Some(written.trim()));
            assert_eq!(there, expected.is_some(), "{key}\n{text}");
        }
    }

    #[test]
    fn a_server_with_production_settings_can_start_here() {
        let settings = [
            ("server.data_dir", json!("/var/lib/nomad"), None),
            ("server.num_schedulers", json!(64), None),
            (
                "server.authoritative_region",
                json!("eu"),
                Some("\"global\""),
            ),
            ("server.raft_protocol", json!(2), Some("3")),
            ("enable_syslog", json!(true), Some("false")),
            ("vault.enabled", json!("true"), Some("false")),
            ("consul.ca_file", json!("/etc/consul/ca.pem"), None),
            ("telemetry.datadog_address", json!("dd.internal:8125"), None),
            ("keyring.awskms.kms_key_id", json!("alias/nomad"), None),
            ("bind_addr", json!("10.0.1.5"), Some("\"0.0.0.0\"")),
            (
                "addresses.serf",
                json!("{{ GetInterfaceIP \"ens5\" }}"),
                Some("\"0.0.0.0\""),
            ),
            (
                "server.client_introduction.enforcement",
                json!("strict"),
                Some("\"warn\""),
            ),
        ];
        assert_replaced(Role::Server, "2.0.5", &settings);
    }

    #[test]
    fn a_client_with_production_settings_can_start_here() {
        let folder = |name: &str| format!("\"/opt/nomad/data/{name}\"");
        let (mounts, certs) = (folder("alloc_mounts"), folder("volumes/certs"));
        let settings = [
            ("client.state_dir", json!("/mnt/state"), None),
            ("client.alloc_dir", json!("/mnt/alloc"), None),
            (
                "client.alloc_mounts_dir",
                json!("/mnt/mounts"),
                Some(&*mounts),
            ),
            (
                "client.host_volume.certs.path",
                json!("/etc/certs"),
                Some(&*certs),
            ),
            ("client.reservable_cores", json!("8-31"), None),
            ("client.reserved.memory", json!(8192), None),
        ];
        assert_replaced(Role::Client, "2.0.5", &settings);
        let theirs = adopted(
            Role::Client,
            &[("client.host_volume.certs.path", json!("/etc/certs"))],
        );
        let (text, _) = written(&theirs, "1.1.2");
        assert!(text.contains("host_volume \"certs\" {"), "{text}");
        assert!(
            !text.contains("alloc_mounts_dir"),
            "1.1.2 does not support it: {text}"
        );
    }

    #[test]
    fn raw_exec_is_permitted_under_all_names_of_the_options() {
        let settings = [
            ("client.options.driver.whitelist", json!("docker, exec")),
            ("client.options.driver.blacklist", json!("raw_exec,java")),
        ];
        let (text, _) = written(&adopted(Role::Client, &settings), "2.0.5");
        let allowed = "\"driver.whitelist\" = \"docker,exec,raw_exec\"";
        assert!(text.contains(allowed), "{text}");
        assert!(text.contains("\"driver.blacklist\" = \"java\""), "{text}");
    }

    #[test]
    fn the_older_raft_block_is_left_out_if_nomad_refuses_both() {
        let settings = [
            ("server.raft_boltdb.no_freelist_sync", json!(true)),
            ("server.raft_logstore.backend", json!("wal")),
        ];
        let (text, _) = written(&adopted(Role::Server, &settings), "2.0.5");
        assert!(
            text.contains("raft_logstore {") && !text.contains("raft_boltdb"),
            "{text}"
        );
        let (text, _) = written(&adopted(Role::Server, &settings[..1]), "2.0.5");
        assert!(text.contains("raft_boltdb {"), "{text}");
    }

    #[test]
    fn settings_that_work_here_are_not_changed() {
        let settings = [("client.options.driver.whitelist", json!(""))];
        let (_, declared) = written(&adopted(Role::Client, &settings), "2.0.5");
        assert!(
            declared
                .iter()
                .all(|substitution| substitution.key != settings[0].0)
        );
        let settings = [
            ("bind_addr", json!("{{ GetPrivateIP }}")),
            ("server.num_schedulers", json!(1)),
            ("server.client_introduction.enforcement", json!("none")),
            ("vault.enabled", json!(false)),
        ];
        let (_, declared) = written(&adopted(Role::Server, &settings), "2.0.5");
        let declared: Vec<&str> = declared
            .iter()
            .map(|substitution| substitution.key.as_str())
            .collect();
        assert!(
            settings.iter().all(|(key, _)| !declared.contains(key)),
            "{declared:?}"
        );
    }

    #[test]
    fn agents_that_use_consul_get_the_servers_addresses() {
        let consul = ("consul.address", json!("127.0.0.1:8500"));
        let (text, _) = written(
            &adopted(Role::Client, std::slice::from_ref(&consul)),
            "2.0.5",
        );
        assert!(text.contains("servers = [\"10.20.0.11:4647\""), "{text}");
        let named = [
            consul,
            ("client.server_join.retry_join", json!(["10.0.0.1"])),
        ];
        let (text, _) = written(&adopted(Role::Client, &named), "2.0.5");
        assert!(!text.contains("servers ="), "{text}");
        let ignored = [
            ("consul.address", json!("127.0.0.1:8500")),
            ("server_join.retry_join", json!(["10.0.0.1"])),
        ];
        let (text, _) = written(&adopted(Role::Client, &ignored), "2.0.5");
        assert!(text.contains("servers ="), "{text}");
        let (text, _) = written(&adopted(Role::Server, &[]), "2.0.5");
        assert!(
            !text.contains("retry_join"),
            "without Consul, a missing setting is not hidden: {text}"
        );
    }
}
