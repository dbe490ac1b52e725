//! The settings that a container forces on an agent that runs with its own files. They are one more file, which the
//! agent reads last.

use semver::Version;

use super::adopted::{AdoptionChanges, AgentInCluster, JOINING, replace_addresses};
use super::hcl::{Tree, list, quote};
use super::{
    CLIENT_COMPUTE_MHZ, CLIENT_MEMORY_MB, ConfigError, HTTP_CONNECTIONS_MAX, add_settings,
};
use crate::spec::{Adopted, AgentPlan, ClusterSpec, Role};

/// One agent of an adopted cluster.
pub struct AdoptedAgent<'a> {
    pub adopted: &'a Adopted,
    pub spec: &'a ClusterSpec,
    pub plan: &'a [AgentPlan],
    pub agent: &'a AgentPlan,
    pub version: &'a Version,
    /// The name that the agent has in Nomad.
    pub name: &'a str,
    /// Whether its own way to find the servers cannot work here.
    pub needs_addresses: bool,
    /// Whether the cluster stays, so that jobs run on it and `--set` applies.
    pub is_kept: bool,
}

impl AdoptedAgent<'_> {
    /// Returns the text of the file, and the keys that are forced.
    pub fn file(&self) -> Result<(String, Vec<String>), ConfigError> {
        let mut all = AdoptionChanges {
            adopted: self.adopted,
            version: self.version,
            made: Vec::new(),
        };
        let mut wanted = vec![
            ("name", quote(self.name)),
            ("disable_update_check", true.to_string()),
        ];
        if self.is_kept {
            wanted.push((
                "limits.http_max_conns_per_client",
                HTTP_CONNECTIONS_MAX.to_string(),
            ));
        }
        if all
            .theirs("server.num_schedulers")
            .and_then(serde_json::Value::as_u64)
            > Some(1)
        {
            wanted.push(("server.num_schedulers", 1.to_string()));
        }
        if self.agent.role == Role::Client || self.adopted.is_client {
            wanted.extend([
                ("client.cpu_total_compute", CLIENT_COMPUTE_MHZ.to_string()),
                ("client.memory_total_mb", CLIENT_MEMORY_MB.to_string()),
                (
                    "client.options.fingerprint.denylist",
                    quote(super::DENIED_FINGERPRINTS),
                ),
            ]);
            if self.is_kept {
                wanted.push(("plugin.raw_exec.config.enabled", true.to_string()));
            }
        }
        for (key, value) in wanted {
            all.set(key, value, "");
        }
        let joining = self.needs_addresses.then(|| self.joining(&all));
        let made = all
            .made
            .into_iter()
            .filter_map(|change| Some((change.key, change.ours?)));
        let (mut tree, mut keys) = (Tree::default(), Vec::new());
        for (key, value) in made.chain(joining) {
            tree.set(&key, value);
            keys.push(key);
        }
        if self.is_kept {
            add_settings(&mut tree, self.spec, self.agent, self.version)?;
        }
        Ok((tree.write(), keys))
    }

    /// Nomad refuses the old keys together with `server_join`, so the agent's own form is used.
    fn joining(&self, all: &AdoptionChanges<'_>) -> (String, String) {
        let key = match self.agent.role {
            Role::Client => "client.servers",
            Role::Server if uses_old_joining(all) => "server.retry_join",
            Role::Server => "server.server_join.retry_join",
        };
        let servers = self.plan.iter().filter(|agent| agent.role == Role::Server);
        (
            key.to_owned(),
            list(servers.map(|server| server.address.to_string())),
        )
    }

    /// Replaces the addresses that the machines had while their user data ran with those of their containers.
    pub fn with_addresses(&self, text: &str) -> String {
        let (spec, plan, agent) = (self.spec, self.plan, self.agent);
        replace_addresses(text, AgentInCluster { spec, plan, agent })
    }
}

/// Returns whether a server's own settings join the others without the block `server_join`.
fn uses_old_joining(all: &AdoptionChanges<'_>) -> bool {
    JOINING.iter().any(|key| {
        key.starts_with("server.") && !key.contains(".server_join.") && all.theirs(key).is_some()
    })
}
