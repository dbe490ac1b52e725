//! The settings that a container forces on an agent that runs with its own files. They are one more file, which the
//! agent reads last.

use rehearse_jobspec::config::keys::Key;
use semver::Version;
use serde_json::{Value, json};

use super::hcl::Tree;
use super::{
    CLIENT_COMPUTE_MHZ, CLIENT_MEMORY_MB, ConfigError, DISK_NEVER_FULL, DISK_THRESHOLDS,
    FEWER_CORES, HTTP_CONNECTIONS_MAX, SMALLER_CLIENTS, add_settings, companions, plain,
};
use crate::companion::Product;
use crate::setting::SettingPath;
use crate::spec::{Adopted, AgentPlan, ClusterSpec, Role, Substitution};

const FOR_SAMPLE_JOBS: &str = "the scenarios' tasks use `raw_exec`";
/// The first version whose API can listen on several addresses.
const SEVERAL_ADDRESSES: Version = Version::new(1, 3, 0);

/// One agent of an adopted cluster.
pub struct AdoptedAgent<'a> {
    pub adopted: &'a Adopted,
    pub spec: &'a ClusterSpec,
    pub plan: &'a [AgentPlan],
    pub agent: &'a AgentPlan,
    pub version: &'a Version,
    pub is_simulated: bool,
    /// The name that the agent has in Nomad.
    pub name: &'a str,
    /// Whether its own way to find the servers cannot work here.
    pub needs_addresses: bool,
    /// Whether its machine's own Consul agent runs.
    pub has_consul: bool,
}

/// A key, its value here, and the reason.
type Forced = (&'static str, Value, &'static str);

impl AdoptedAgent<'_> {
    /// Returns the text of the file, and the settings that differ from the user's.
    pub fn file(&self) -> Result<(String, Vec<Substitution>), ConfigError> {
        let mut tree = Tree::default();
        let mut substitutions = Vec::new();
        for (key, ours, why) in self.forced() {
            let is_unknown = Key::find(key).is_some_and(|key| !key.is_supported_by(self.version));
            if is_unknown || self.theirs(key) == Some(&ours) {
                continue;
            }
            tree.set(key, ours.to_string());
            substitutions.push(self.substitution(key, &ours, why));
        }
        // No later file can switch it off, so the agent's own files are edited.
        if self.theirs("enable_syslog").map(plain).as_deref() == Some("true") {
            let why = "there is no syslog in the container";
            substitutions.push(self.substitution("enable_syslog", &json!(false), why));
        }
        add_settings(&mut tree, self.spec, self.agent, self.version)?;
        Ok((tree.write(), substitutions))
    }

    fn forced(&self) -> Vec<Forced> {
        let mut all = vec![
            ("name", json!(self.name), "it identifies the agent here"),
            (
                "disable_update_check",
                json!(true),
                "the agent would ask HashiCorp for newer versions",
            ),
            (
                "limits.http_max_conns_per_client",
                json!(HTTP_CONNECTIONS_MAX),
                "all tests come from one address",
            ),
        ];
        if self.number("server.num_schedulers") > Some(1) {
            all.push(("server.num_schedulers", json!(1), FEWER_CORES));
        }
        all.extend(self.api_address());
        if self.agent.role == Role::Client || self.adopted.is_client {
            all.extend(self.resources());
            all.extend(self.drivers());
        }
        if self.needs_addresses {
            all.push(self.joining());
        }
        all
    }

    /// The user's address stays the first, because Nomad advertises that one.
    fn api_address(&self) -> Option<Forced> {
        let theirs = self.theirs("addresses.http")?.as_str()?;
        let can_add = !self.is_simulated && *self.version >= SEVERAL_ADDRESSES;
        (theirs == "127.0.0.1" && can_add).then(|| {
            let ours = format!("{theirs} {}", self.agent.address);
            ("addresses.http", json!(ours), "scenarios need the API")
        })
    }

    fn resources(&self) -> Vec<Forced> {
        let why = "all clients share one machine";
        let found = Vec::from_iter(self.has_consul.then_some(Product::Consul));
        let mut all = vec![
            ("client.cpu_total_compute", json!(CLIENT_COMPUTE_MHZ), why),
            ("client.memory_total_mb", json!(CLIENT_MEMORY_MB), why),
            (
                companions::FINGERPRINT_DENYLIST,
                json!(companions::denied_fingerprints(&found)),
                "the client would wait for services that are not here",
            ),
        ];
        if self.spec.data_size.is_none() {
            all.extend(DISK_THRESHOLDS.map(|key| (key, json!(DISK_NEVER_FULL), why)));
        }
        for (key, total) in [
            ("client.reserved.cpu", CLIENT_COMPUTE_MHZ),
            ("client.reserved.memory", CLIENT_MEMORY_MB),
        ] {
            // Nomad takes 0 for a key that is not set.
            if self.number(key) > Some(u64::from(total / 2)) {
                all.push((key, json!(1), SMALLER_CLIENTS));
            }
        }
        all
    }

    /// Permits the driver `raw_exec`. An empty list has no effect.
    fn drivers(&self) -> Vec<Forced> {
        let mut all = Vec::new();
        let by_old_option = self.theirs("client.options.driver.raw_exec.enable");
        let is_on = ["1", "t", "T", "true", "True", "TRUE"];
        if !by_old_option.is_some_and(|value| is_on.contains(&plain(value).as_str())) {
            let key = "plugin.raw_exec.config.enabled";
            all.push((key, json!(true), FOR_SAMPLE_JOBS));
        }
        for (key, permits) in [
            ("client.options.driver.allowlist", true),
            ("client.options.driver.whitelist", true),
            ("client.options.driver.denylist", false),
            ("client.options.driver.blacklist", false),
        ] {
            let list = self.theirs(key).map(plain).unwrap_or_default();
            let mut names = Vec::from_iter(list.split(',').map(str::trim));
            names.retain(|name| !name.is_empty());
            if names.is_empty() || names.contains(&"raw_exec") == permits {
                continue;
            }
            names.retain(|name| *name != "raw_exec");
            names.extend(permits.then_some("raw_exec"));
            all.push((key, json!(names.join(",")), FOR_SAMPLE_JOBS));
        }
        all
    }

    /// Nomad refuses the old keys together with `server_join`, so the agent's own form is used.
    fn joining(&self) -> Forced {
        let old_keys = ["server.retry_join", "server.start_join"];
        let key = match self.agent.role {
            Role::Client => "client.servers",
            Role::Server if old_keys.iter().any(|key| self.theirs(key).is_some()) => old_keys[0],
            Role::Server => "server.server_join.retry_join",
        };
        let servers = self.plan.iter().filter(|agent| agent.role == Role::Server);
        let addresses = servers.map(|server| server.address.to_string());
        let why = "the servers' addresses replace your join";
        (key, Value::from_iter(addresses), why)
    }

    fn theirs(&self, key: &str) -> Option<&Value> {
        Some(&self.adopted.setting(key)?.value)
    }

    fn number(&self, key: &str) -> Option<u64> {
        plain(self.theirs(key)?).parse().ok()
    }

    fn substitution(&self, key: &str, ours: &Value, why: &str) -> Substitution {
        let setting = self.adopted.setting(key);
        let theirs = setting.map(|setting| {
            let text = setting.value.to_string();
            // A search for servers may contain the keys of an account.
            if SettingPath::parse(key).is_secret() || text.contains("provider=") {
                "a secret".to_owned()
            } else {
                text
            }
        });
        Substitution {
            key: key.to_owned(),
            theirs,
            ours: Some(ours.to_string()),
            why: why.to_owned(),
            place: setting.map(|setting| setting.place.clone()),
        }
    }

    /// Replaces the addresses that the machines had while their user data ran with those of their containers.
    pub fn with_addresses(&self, text: &str) -> String {
        let address = regex::regex!(r"\d[\d.]*\d");
        let replaced = address.replace_all(text, |found: &regex::Captures<'_>| {
            let adoption = self.spec.adoption.as_ref();
            let machine = adoption.and_then(|all| all.agent_at(&found[0], &self.agent.name));
            let planned = machine.and_then(|machine| {
                let mut all = self.plan.iter();
                all.find(|planned| planned.name == machine.name)
            });
            planned.map_or_else(|| found[0].to_owned(), |own| own.address.to_string())
        });
        replaced.into_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::{AdoptedSetting, Arch};

    /// Returns the file of a client with these settings, and each changed key with the user's value.
    fn forced(settings: &[(&str, Value)]) -> (String, Vec<(String, Option<String>)>) {
        let spec = ClusterSpec::new("demo", Arch::Amd64);
        let plan = spec.plan("10.84.3.0/24".parse().unwrap());
        let agent = plan.last().unwrap();
        let settings = settings.iter().map(|(key, value)| AdoptedSetting {
            key: (*key).to_owned(),
            value: value.clone(),
            place: "client.hcl:1".to_owned(),
        });
        let adopted = Adopted {
            name: agent.name.clone(),
            role: Role::Client,
            is_client: false,
            host: String::new(),
            by_consul: false,
            settings: settings.collect(),
            substitutions: Vec::new(),
        };
        let here = AdoptedAgent {
            adopted: &adopted,
            spec: &spec,
            plan: &plan,
            agent,
            version: &Version::new(1, 11, 3),
            is_simulated: false,
            name: agent.name.as_str(),
            needs_addresses: true,
            has_consul: false,
        };
        let (text, changes) = here.file().unwrap();
        let changes = changes.into_iter().map(|own| (own.key, own.theirs));
        (text, changes.collect())
    }

    #[test]
    fn each_forced_setting_is_recorded_with_the_users_value() {
        let (text, changes) = forced(&[
            ("disable_update_check", json!(true)),
            ("client.reserved.memory", json!(8192)),
            ("client.reserved.cpu", json!(500)),
            ("client.options.driver.allowlist", json!("docker")),
            (
                "client.servers",
                json!(["provider=aws secret_access_key=k"]),
            ),
        ]);
        let theirs = |key: &str| {
            let change = changes.iter().find(|(changed, _)| changed == key);
            change.map(|(_, theirs)| theirs.as_deref())
        };
        assert_eq!(theirs("disable_update_check"), None);
        assert_eq!(theirs("client.reserved.cpu"), None);
        assert_eq!(theirs("client.reserved.memory"), Some(Some("8192")));
        assert_eq!(theirs("plugin.raw_exec.config.enabled"), Some(None));
        assert_eq!(theirs("client.servers"), Some(Some("a secret")));
        assert!(text.contains("\"docker,raw_exec\""), "{text}");
        assert!(!text.contains("tls") && !text.contains("acl"), "{text}");
    }

    #[test]
    fn the_old_option_enables_raw_exec_too() {
        let (text, _) = forced(&[("client.options.driver.raw_exec.enable", json!("1"))]);
        assert!(!text.contains("plugin"), "{text}");
    }
}
