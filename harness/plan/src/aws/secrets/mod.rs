//! Finds secret values, so that they are never printed: values of sensitive variables and of resources that
//! create secrets, and those in user data. Text in base64 is hidden completely if it contains a secret.
//!
//! Limitation: the digest of a secret is not recognized.

pub(super) mod packed;

use std::collections::BTreeMap;

use rehearse_hcl::value::Value;
use rehearse_terraform::TerraformConfiguration;

use self::packed::decoded_base64;

/// Values with at least this length are also hidden inside of other text. Shorter ones would match by chance.
const CONTAINED_CHARS_MIN: usize = 4;
/// If only the name of a variable suggests a secret, its value must have at least this length.
const NAMED_CHARS_MIN: usize = 8;
/// The text that Terraform prints instead of a secret.
const HIDDEN: &str = "(sensitive value)";

/// Attributes of resources and data sources that are always secret.
const SECRET_ATTRIBUTES: &[(&str, &[&str])] = &[
    ("random_password", &["result"]),
    ("random_bytes", &["base64", "hex"]),
    (
        "tls_private_key",
        &[
            "private_key_pem",
            "private_key_openssh",
            "private_key_pem_pkcs8",
        ],
    ),
    ("aws_secretsmanager_secret_version", &["secret_string"]),
    ("aws_iam_access_key", &["secret"]),
];

/// Returns whether a name, e.g. of a variable, suggests a secret strongly enough for `lint` to report it.
/// Whether a value may be shown is another question, which `is_secret_name` answers.
#[must_use]
pub fn names_a_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    // The path, the identifier or the lifetime of a secret is not secret.
    let harmless = [
        "_file", "_path", "_arn", "_id", "_name", "_version", "public", "_length", "_dir",
        "enabled", "_prefix", "_ttl", "create_",
    ];
    let words = [
        "secret",
        "token",
        "password",
        "private_key",
        "license",
        "licence",
        "gossip_key",
        "encrypt_key",
        "encryption_key",
    ];
    !harmless.iter().any(|word| name.contains(word)) && words.iter().any(|word| name.contains(word))
}

/// The secrets of a configuration. The `Debug` output of this type does not contain them.
#[derive(Clone, Default)]
pub struct TerraformSecrets {
    /// The longest first.
    values: Vec<String>,
}

impl std::fmt::Debug for TerraformSecrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} secrets", self.values.len())
    }
}

impl TerraformSecrets {
    /// Returns the secrets of a configuration: values of its sensitive variables and of variables with
    /// suggestive names, and secrets that its resources create.
    #[must_use]
    pub fn of(configuration: &TerraformConfiguration) -> Self {
        let mut secrets = Vec::new();
        for (name, variable) in &configuration.variables {
            // `secret_id` is a credential of Nomad, Consul or Vault, but only a reference on AWS. So `lint` allows it.
            if !variable.sensitive && !names_a_secret(&name.replace("secret_id", "secret")) {
                continue;
            }
            let mut texts = Vec::new();
            collect_texts(&variable.value, &mut texts);
            for text in texts {
                if variable.sensitive || text.len() >= NAMED_CHARS_MIN {
                    secrets.push(text.to_owned());
                }
            }
        }
        for resource in &configuration.resources {
            for (kind, names) in SECRET_ATTRIBUTES {
                if *kind == resource.id.kind {
                    secrets.extend(names.iter().filter_map(|name| resource.text(name)));
                }
            }
        }
        Self::default().with_values(secrets)
    }

    /// Returns these secrets, and those found in a machine's user data.
    #[must_use]
    pub fn and_of(&self, user_data: &str) -> Self {
        // `encrypt = "<base64 of 16, 24 or 32 bytes>"`, and credentials in user data.
        let secret = regex::regex!(
            r#""?\bencrypt"?\s*[=:]\s*"(?<key>[A-Za-z0-9+/]{22,43}={0,2})"|(?:TOKEN|LICENSE|SECRET_ACCESS_KEY|PASSWORD)=["']?(?<value>[A-Za-z0-9+/=_.-]{16,})"#
        );
        let written = secret.captures_iter(user_data);
        let values = written.filter_map(|found| found.name("key").or(found.name("value")));
        self.clone()
            .with_values(values.map(|value| value.as_str().to_owned()))
    }

    fn with_values(mut self, more: impl IntoIterator<Item = String>) -> Self {
        for value in more {
            // A key with several lines is also found if it is printed line by line.
            let lines = value.lines().map(str::trim);
            let lines = lines.filter(|line| !line.is_empty() && !line.starts_with("-----"));
            self.values.extend(lines.map(str::to_owned));
        }
        self.values
            .sort_by(|value, other| (other.len(), other).cmp(&(value.len(), value)));
        self.values.dedup();
        self
    }

    /// Returns whether a text is or contains a secret.
    #[must_use]
    pub fn are_in(&self, text: &str) -> bool {
        self.contains_secret(text)
            || decoded_base64(text).any(|(_, inside)| self.contains_secret(&inside))
    }

    fn contains_secret(&self, text: &str) -> bool {
        let mut values = self.values.iter();
        values.any(|value| {
            text == value || (value.len() >= CONTAINED_CHARS_MIN && text.contains(value.as_str()))
        })
    }

    /// Replaces the secrets in a text with the text that Terraform prints instead.
    #[must_use]
    pub fn hide(&self, text: &str) -> String {
        if self.values.iter().any(|value| value == text) {
            return HIDDEN.to_owned();
        }
        let mut hidden = text.to_owned();
        let positions = decoded_base64(text).filter(|(_, inside)| self.contains_secret(inside));
        let positions: Vec<_> = positions.map(|(place, _)| place).collect();
        for place in positions.into_iter().rev() {
            hidden.replace_range(place, HIDDEN);
        }
        let replaceable = self
            .values
            .iter()
            .filter(|value| value.len() >= CONTAINED_CHARS_MIN);
        replaceable.fold(hidden, |text, value| text.replace(value, HIDDEN))
    }

    /// Returns tags for output. The value of a tag that contains a secret is hidden completely.
    pub(super) fn shown(&self, tags: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let mut shown = tags.clone();
        for text in shown.values_mut() {
            if self.are_in(text) {
                HIDDEN.clone_into(text);
            }
        }
        shown
    }
}

/// Collects all texts in a value.
fn collect_texts<'v>(value: &'v Value, texts: &mut Vec<&'v str>) {
    match value {
        Value::String(text) if !text.is_empty() => texts.push(text),
        value => {
            let elements = value.elements().into_iter().flatten();
            let members = value.attributes().into_iter().flat_map(BTreeMap::values);
            elements
                .chain(members)
                .for_each(|inner| collect_texts(inner, texts));
        }
    }
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn secrets(text: &str, assumptions: &[(&str, &str)]) -> TerraformSecrets {
        let scratch = tempfile::tempdir().unwrap();
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let owned = |(address, value): &(&str, &str)| ((*address).to_owned(), (*value).to_owned());
        let inputs = VariableInputs {
            assumptions: assumptions.iter().map(owned).collect(),
            ..VariableInputs::default()
        };
        TerraformSecrets::of(&read(scratch.path(), &inputs).unwrap())
    }

    #[test]
    fn secrets_are_hidden_in_all_texts() {
        let secrets = secrets(
            r#"
variable "join" {
  default   = { deep = ["s3cr3t", "s3cr3t-and-more", "x"] }
  sensitive = true
}
variable "api_token" { default = "0123456789" }
variable "token_ttl" { default = "1h" }
variable "open" { default = "open sesame" }
resource "random_password" "db" { length = 12 }
resource "tls_private_key" "ssh" { algorithm = "RSA" }
"#,
            &[
                ("random_password.db.result", "hunter2hunter2"),
                (
                    "tls_private_key.ssh.private_key_pem",
                    "-----BEGIN RSA PRIVATE KEY-----\nMIIEabcdefgh\n-----END RSA PRIVATE KEY-----\n",
                ),
            ],
        );
        for (text, expected) in [
            ("x", "(sensitive value)"),
            ("ax s3cr3t-and-more", "ax (sensitive value)"),
            (
                "curl -H s3cr3t 0123456789 hunter2hunter2",
                "curl -H (sensitive value) (sensitive value) (sensitive value)",
            ),
            ("MIIEabcdefgh", "(sensitive value)"),
            // `key = "s3cr3t"` in base64.
            (
                "echo a2V5ID0gInMzY3IzdCI= | base64 -d",
                "echo (sensitive value) | base64 -d",
            ),
            ("open sesame 1h", "open sesame 1h"),
        ] {
            assert_eq!(secrets.hide(text), expected);
            assert_eq!(secrets.are_in(text), text != expected, "{text}");
        }
        assert!(!format!("{secrets:?}").contains("s3cr3t"));
        let key = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
        let user_data = format!("server {{\n  encrypt = \"{key}\"\n}}\n");
        let more = secrets.and_of(&user_data);
        assert_eq!(more.hide(&format!("use {key}")), "use (sensitive value)");
        assert_eq!(secrets.hide(key), key);
    }
}
