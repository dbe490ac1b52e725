//! Lets tasks log in to Vault and Consul with the identities that Nomad signs. Both get Nomad's public keys once: they
//! cannot fetch them, because Nomad's API asks every caller for a certificate.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use rehearse_nomad::client::Exchange;
use rehearse_nomad::companion::{AUTH_PATH, Product, ROLE};
use serde_json::{Value, json};
use yasna::models::ObjectIdentifier;

use crate::engine::companion::CompanionError;
use crate::local::LocalCluster;

const RSA: &[u64] = &[1, 2, 840, 113_549, 1, 1, 1];

impl LocalCluster {
    pub(super) async fn trust_identities(&self) -> Result<(), CompanionError> {
        let keys = self
            .until_done("Nomad has a root key", || self.public_keys())
            .await?;
        let configuration = json!({ "jwt_validation_pubkeys": keys, "default_role": ROLE });
        let policy = json!({ "policy": r#"path "*" { capabilities = ["read", "list"] }"# });
        for (path, body) in [
            (format!("sys/auth/{AUTH_PATH}"), json!({ "type": "jwt" })),
            (format!("auth/{AUTH_PATH}/config"), configuration),
            (format!("sys/policies/acl/{ROLE}"), policy),
        ] {
            self.set_up(Product::Vault, &path, body).await?;
        }
        if let Some(vault) = self.first(Product::Vault) {
            self.until_done("Vault has a role", || vault.accept_audiences(ROLE, &[]))
                .await?;
        }
        let checks = json!({ "JWTValidationPubKeys": keys, "BoundAudiences": ["consul.io"] });
        let method = json!({ "Name": ROLE, "Type": "jwt", "Config": checks });
        self.set_up(Product::Consul, "acl/auth-method", method)
            .await?;
        let role = json!({ "Name": ROLE, "Policies": [{ "Name": ROLE }] });
        self.set_up(Product::Consul, "acl/role", role).await?;
        let rule = json!({ "AuthMethod": ROLE, "BindType": "role", "BindName": ROLE });
        self.set_up(Product::Consul, "acl/binding-rule", rule).await
    }

    async fn public_keys(&self) -> Result<Vec<String>, String> {
        let request = Exchange::at_root("GET", "/.well-known/jwks.json");
        let answer = self.first_api().exchange(&request).await;
        let answer = answer.map_err(|error| error.to_string())?;
        let listed: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let keys: Vec<String> = listed["keys"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(pem)
            .collect();
        (!keys.is_empty())
            .then_some(keys)
            .ok_or_else(|| answer.text())
    }
}

/// Converts a public RSA key from JSON (RFC 7517) to PEM.
fn pem(key: &Value) -> Option<String> {
    let number = |name: &str| URL_SAFE_NO_PAD.decode(key[name].as_str()?).ok();
    let numbers = [number("n")?, number("e")?];
    let numbers = yasna::construct_der(|out| {
        out.write_sequence(|all| {
            numbers
                .iter()
                .for_each(|bytes| all.next().write_bigint_bytes(bytes, true))
        });
    });
    let der = yasna::construct_der(|out| {
        out.write_sequence(|all| {
            all.next().write_sequence(|algorithm| {
                algorithm
                    .next()
                    .write_oid(&ObjectIdentifier::from_slice(RSA));
                algorithm.next().write_null();
            });
            all.next().write_bitvec_bytes(&numbers, numbers.len() * 8);
        });
    });
    Some(format!(
        "-----BEGIN PUBLIC KEY-----\n{}\n-----END PUBLIC KEY-----\n",
        STANDARD.encode(der)
    ))
}
