//! Creates the configuration of an agent that is adopted from another cluster. Its keys keep their
//! values, except for those that cannot work here. Each of these is declared with the reason.

use std::net::Ipv4Addr;

use rehearse_jobspec::config::keys::Key;
use semver::Version;

use super::hcl::{Tree, list, quote};
use super::unusable::plain;
use super::{
    CLIENT_COMPUTE_MHZ, CLIENT_DISK_MB, CLIENT_MEMORY_MB, DATA_DIR, DISK_FREE_IGNORED,
    HTTP_CONNECTIONS_MAX, TLS_DIR,
};
use crate::setting::SettingPath;
use crate::spec::{
    Adopted, AgentPlan, CloudJoin, ClusterSpec, PLACEHOLDER_INSTANCE, RPC_PORT, Role, SERF_PORT,
    Substitution,
};

/// Keys with the addresses of the servers.
pub(super) const JOINING: &[&str] = &[
    "server.server_join.retry_join",
    "server.server_join.start_join",
    "server.retry_join",
    "server.start_join",
    "client.server_join.retry_join",
    "client.server_join.start_join",
    "client.servers",
];

/// A key with another value here.
pub(super) struct ChangedKey {
    pub(super) key: String,
    /// The expression; `None` if the key is left out.
    pub(super) ours: Option<String>,
    /// Whether the original value is a secret.
    pub(super) hidden: bool,
    /// A text to show instead of the new value, if that is a secret.
    pub(super) shown: Option<&'static str>,
    pub(super) why: String,
}

/// An agent in its cluster.
#[derive(Clone, Copy)]
pub(super) struct AgentInCluster<'a> {
    pub(super) spec: &'a ClusterSpec,
    pub(super) plan: &'a [AgentPlan],
    pub(super) agent: &'a AgentPlan,
}

impl AgentInCluster<'_> {
    /// Returns the addresses of the other servers.
    pub(super) fn servers(self, port: u16) -> Vec<String> {
        self.plan
            .iter()
            .filter(|peer| peer.role == Role::Server && peer.name != self.agent.name)
            .map(|peer| format!("{}:{port}", peer.address))
            .collect()
    }
}

/// Returns the agent's configuration as a tree.
pub(super) fn tree(
    adopted: &Adopted,
    site: AgentInCluster<'_>,
    version: &Version,
    gossip_key: &str,
) -> Tree {
    let changes = find_changes(adopted, site, version, gossip_key);
    let mut tree = Tree::default();
    for setting in &adopted.settings {
        if !changes.iter().any(|change| change.key == setting.key) {
            tree.set(&setting.key, setting.value.to_string());
        }
    }
    for change in &changes {
        if let Some(ours) = &change.ours {
            tree.set(&change.key, ours.clone());
        }
    }
    tree
}

/// Returns the keys whose values differ from the original configuration.
pub fn substitutions(
    adopted: &Adopted,
    spec: &ClusterSpec,
    plan: &[AgentPlan],
    agent: &AgentPlan,
    version: &Version,
) -> Vec<Substitution> {
    let mut substitutions = Vec::new();
    for change in find_changes(adopted, AgentInCluster { spec, plan, agent }, version, "") {
        let setting = adopted
            .settings
            .iter()
            .find(|setting| setting.key == change.key);
        let theirs = match setting {
            Some(setting) if change.hidden && setting.value != "" => Some("a secret".to_owned()),
            Some(setting) => Some(setting.value.to_string()),
            None => None,
        };
        substitutions.push(Substitution {
            theirs,
            ours: change.shown.map(str::to_owned).or(change.ours),
            why: change.why,
            place: setting.map(|setting| setting.place.clone()),
            key: change.key,
        });
    }
    substitutions
}

fn find_changes(
    adopted: &Adopted,
    site: AgentInCluster<'_>,
    version: &Version,
    gossip_key: &str,
) -> Vec<ChangedKey> {
    let AgentInCluster { spec, agent, .. } = site;
    let mut all = AdoptionChanges {
        adopted,
        version,
        made: Vec::new(),
    };
    all.leave_out_unknown();
    all.set(
        "data_dir",
        quote(DATA_DIR),
        "the data is in the container's volume",
    );
    for listener in ["http", "rpc", "serf"] {
        let address = quote(&agent.address.to_string());
        all.set(
            &format!("advertise.{listener}"),
            address,
            "the address in this cluster's network, which is known before the start",
        );
    }
    all.join_servers(site);
    if all.theirs("server.encrypt").is_some() {
        all.made.push(ChangedKey {
            key: "server.encrypt".to_owned(),
            ours: Some(quote(gossip_key)),
            hidden: true,
            shown: Some("this cluster's own key"),
            why: "secrets are not copied".to_owned(),
        });
    }
    let (certificate, key) = crate::tls::leaf_files(&spec.region, agent.role.into());
    for (name, file) in [
        ("ca_file", crate::tls::CA_FILE),
        ("cert_file", &certificate),
        ("key_file", &key),
    ] {
        let path = quote(&format!("{TLS_DIR}/{file}"));
        all.set(
            &format!("tls.{name}"),
            path,
            "this cluster has its own CA for certificates",
        );
    }
    for key in ["tls.http", "tls.rpc", "acl.enabled"] {
        all.set(
            key,
            "true".to_owned(),
            "agents are only accessible with TLS and a token here",
        );
    }
    all.set(
        "limits.http_max_conns_per_client",
        HTTP_CONNECTIONS_MAX.to_string(),
        "all tests come from one address",
    );
    all.set(
        "disable_update_check",
        "true".to_owned(),
        "the agent would ask HashiCorp for newer versions",
    );
    all.replace_unusable(site);
    if agent.role == Role::Client || adopted.is_client {
        all.set_resources();
    }
    all.replace_machine_values(site);
    all.made
}

/// Returns the texts of a key whose value is one text or a list.
pub(super) fn entries(value: &serde_json::Value) -> Vec<String> {
    match value {
        serde_json::Value::Array(all) => all.iter().map(plain).collect(),
        single => vec![plain(single)],
    }
}

/// How an agent finds the servers here, for one of its original addresses.
enum JoinAddress {
    /// With the same text.
    AsWritten,
    /// With the address that the machine has here.
    At(String),
    /// With the addresses of all servers. The text is the reason.
    ByServers(String),
}

fn translate_address(entry: &str, site: AgentInCluster<'_>) -> JoinAddress {
    let adoption = site.spec.adoption.as_ref();
    if let Some(why) = adoption.and_then(|adoption| adoption.joined.as_ref()) {
        return JoinAddress::ByServers(why.clone());
    }
    if entry.contains("provider=") {
        return match adoption.and_then(|adoption| adoption.cloud.as_ref()) {
            Some(CloudJoin::Answered(_)) => JoinAddress::AsWritten,
            Some(CloudJoin::Replaced(why)) => {
                JoinAddress::ByServers(format!("{why}: the servers' addresses"))
            }
            None => JoinAddress::ByServers("the servers' addresses here".to_owned()),
        };
    }
    let host = entry.split(':').next().unwrap_or_default();
    if host.parse::<Ipv4Addr>().is_err() {
        return JoinAddress::ByServers(format!(
            "the name `{host}` does not exist here: the servers' addresses"
        ));
    }
    match replace_addresses(entry, site) {
        same if same == entry => JoinAddress::AsWritten,
        address => JoinAddress::At(address),
    }
}

/// Replaces the original addresses of machines with those that they have here.
pub(super) fn replace_addresses(text: &str, site: AgentInCluster<'_>) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(begin) = rest.find(|c: char| c.is_ascii_digit()) {
        let end = rest[begin..].find(|c: char| !c.is_ascii_digit() && c != '.');
        let word = &rest[begin..end.map_or(rest.len(), |end| begin + end)];
        out.push_str(&rest[..begin]);
        let host = word.trim_end_matches('.');
        if let Some(adoption) = &site.spec.adoption
            && let Some(machine) = adoption.agent_at(host, &site.agent.name)
            && let Some(planned) = site
                .plan
                .iter()
                .find(|planned| planned.name == machine.name)
        {
            out.push_str(&word.replacen(host, &planned.address.to_string(), 1));
        } else {
            out.push_str(word);
        }
        rest = &rest[begin + word.len()..];
    }
    out + rest
}

/// The keys that must change in an adopted agent's configuration, as far as they have been found.
pub(super) struct AdoptionChanges<'a> {
    pub(super) adopted: &'a Adopted,
    pub(super) version: &'a Version,
    pub(super) made: Vec<ChangedKey>,
}

impl AdoptionChanges<'_> {
    pub(super) fn theirs(&self, key: &str) -> Option<&serde_json::Value> {
        let settings = self.adopted.settings.iter();
        settings
            .rev()
            .find(|setting| setting.key == key)
            .map(|setting| &setting.value)
    }

    /// Changes a key, if its value differs and this version supports it.
    pub(super) fn set(&mut self, key: &str, ours: String, why: &str) {
        let theirs = self.theirs(key).map(serde_json::Value::to_string);
        let same = theirs.as_ref() == Some(&ours);
        let known = Key::find(key).is_some_and(|known| known.is_supported_by(self.version));
        if !same && known {
            self.made.push(ChangedKey {
                key: key.to_owned(),
                ours: Some(ours),
                hidden: false,
                shown: None,
                why: why.to_owned(),
            });
        }
    }

    fn leave_out_unknown(&mut self) {
        for setting in &self.adopted.settings {
            let known = Key::find(&setting.key).map(|known| known.is_supported_by(self.version));
            let why = match known {
                Some(true) => continue,
                Some(false) => format!(
                    "Nomad {}, which runs here, does not support it",
                    self.version
                ),
                None if Key::is_known(&setting.key) => {
                    "this cluster does not have what it configures".to_owned()
                }
                None => "it is not a known configuration key".to_owned(),
            };
            self.made.push(ChangedKey {
                key: setting.key.clone(),
                ours: None,
                hidden: SettingPath::parse(&setting.key).is_secret(),
                shown: None,
                why,
            });
        }
    }

    /// Sets the addresses of the servers. The original addresses are replaced with those that the
    /// machines have here. An address that belongs to none of the machines stays, because it did not
    /// work in the original cluster either.
    fn join_servers(&mut self, site: AgentInCluster<'_>) {
        for key in JOINING {
            let Some(theirs) = self.theirs(key).map(entries) else {
                continue;
            };
            // Older forms of these keys are not in the table of keys, but the agent accepts them.
            self.made.retain(|change| change.key != *key);
            let port = if key.starts_with("server.") {
                SERF_PORT
            } else {
                RPC_PORT
            };
            let servers = site.servers(port);
            let mut ours: Vec<String> = Vec::new();
            let mut whys = Vec::new();
            for entry in &theirs {
                match translate_address(entry, site) {
                    JoinAddress::AsWritten => ours.push(entry.clone()),
                    JoinAddress::At(address) => {
                        ours.push(address);
                        whys.push("the addresses that these machines have here".to_owned());
                    }
                    JoinAddress::ByServers(why) => {
                        let new = servers.iter().filter(|server| !ours.contains(server));
                        let new: Vec<String> = new.cloned().collect();
                        ours.extend(new);
                        whys.push(why);
                    }
                }
            }
            whys.dedup();
            if ours != theirs {
                self.made.push(ChangedKey {
                    key: (*key).to_owned(),
                    // The value may contain the secret key of an account.
                    hidden: theirs
                        .iter()
                        .any(|entry| entry.contains("secret_access_key")),
                    ours: Some(list(ours)),
                    shown: None,
                    why: whys.join("; "),
                });
            }
        }
    }

    /// Replaces values that contain the original addresses of machines, and names that AWS would
    /// provide.
    fn replace_machine_values(&mut self, site: AgentInCluster<'_>) {
        for setting in &self.adopted.settings {
            let theirs = setting.value.to_string();
            let own = quote(site.agent.name.as_str());
            let ours = replace_addresses(&theirs, site);
            let (ours, why) = if setting.key == "name" && theirs != own {
                let why = if theirs.contains(PLACEHOLDER_INSTANCE) {
                    "on AWS this is the machine's ID"
                } else {
                    "the container's name, which identifies the agent here"
                };
                (own, why)
            } else if ours != theirs
                && ours == theirs.replace(&self.adopted.host, &site.agent.address.to_string())
            {
                (ours, "the machine's own address")
            } else if ours != theirs {
                (ours, "the addresses that these machines have here")
            } else {
                continue;
            };
            if self.made.iter().all(|change| change.key != setting.key) {
                self.set(&setting.key, ours, why);
            }
        }
    }

    /// Sets the values that a client would measure on its machine, because all clients share one
    /// machine here.
    fn set_resources(&mut self) {
        let why = "all clients have the same resources";
        self.set(
            "client.network_interface",
            quote("eth0"),
            "the container has only one",
        );
        for (key, number) in [
            ("cpu_total_compute", CLIENT_COMPUTE_MHZ),
            ("memory_total_mb", CLIENT_MEMORY_MB),
            ("disk_total_mb", CLIENT_DISK_MB),
        ] {
            self.set(&format!("client.{key}"), number.to_string(), why);
        }
        if *self.version < DISK_FREE_IGNORED {
            self.set("client.disk_free_mb", CLIENT_DISK_MB.to_string(), why);
        }
        self.set(
            "client.options.fingerprint.denylist",
            quote(super::DENIED_FINGERPRINTS),
            "there is no cloud here",
        );
        self.set(
            "plugin.raw_exec.config.enabled",
            "true".to_owned(),
            "the scenarios' tasks use it",
        );
    }
}

#[cfg(test)]
pub(super) mod tests;
