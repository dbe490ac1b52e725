//! The settings that connect an agent to Consul and Vault. They are one more file, which the agent reads last.

use super::DENIED_FINGERPRINTS;
use super::hcl::{Tree, list, quote};
use crate::companion::{AUDIENCE, AUTH_PATH, Product, ROLE};
use crate::spec::ClusterSpec;

pub const FILE: &str = "/etc/nomad.d/with-companions.hcl";
pub const AUTHORITY_FILE: &str = "/etc/nomad.d/tls/companions-ca.pem";

/// Returns the text of the file. It leaves out what the user has set with `--set`.
pub fn text(spec: &ClusterSpec, consul_token: Option<&str>, vault_address: Option<&str>) -> String {
    let mut tree = Tree::default();
    for (key, value) in settings(consul_token, vault_address) {
        if !spec.set.contains_key(key) {
            tree.set(key, value);
        }
    }
    tree.write()
}

/// Returns the keys that the file sets for these products.
pub(super) fn keys(products: &[Product]) -> Vec<&'static str> {
    let keys = settings(Some(""), Some("")).into_iter().map(|(key, _)| key);
    keys.filter(|key| Product::of(key).is_some_and(|product| products.contains(&product)))
        .collect()
}

fn settings(
    consul_token: Option<&str>,
    vault_address: Option<&str>,
) -> Vec<(&'static str, String)> {
    let mut denied: Vec<&str> = DENIED_FINGERPRINTS.split(',').collect();
    let mut all = Vec::new();
    if let Some(token) = consul_token {
        denied.retain(|name| *name != "consul");
        all.extend([
            ("consul.address", quote("127.0.0.1:8500")),
            ("consul.ssl", false.to_string()),
            ("consul.token", quote(token)),
        ]);
        all.extend(
            [
                "consul.auto_advertise",
                "consul.server_auto_join",
                "consul.client_auto_join",
            ]
            .map(|key| (key, true.to_string())),
        );
    }
    if let Some(address) = vault_address {
        denied.retain(|name| *name != "vault");
        all.extend([
            ("vault.enabled", true.to_string()),
            ("vault.address", quote(address)),
            ("vault.ca_file", quote(AUTHORITY_FILE)),
            ("vault.jwt_auth_backend_path", quote(AUTH_PATH)),
            ("vault.create_from_role", quote(ROLE)),
            ("vault.default_identity.aud", list([AUDIENCE.to_owned()])),
            ("vault.default_identity.ttl", quote("1h")),
        ]);
    }
    all.push((
        "client.options.fingerprint.denylist",
        quote(&denied.join(",")),
    ));
    all
}
