//! Finds the secrets of a configuration: the values of its variables, and those that its resources create.

use std::collections::BTreeMap;

use rehearse_hcl::value::Value;
use rehearse_nomad::secrets::{MASK, RunSecrets};
use rehearse_terraform::{ConfigurationInput, TerraformConfiguration};

use super::{AwsCluster, RulePeer, TerraformFact};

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

/// Returns what Terraform itself hides. A machine's name that contains one of these values counts as unknown.
pub(super) fn of(configuration: &TerraformConfiguration) -> RunSecrets {
    let mut secrets = RunSecrets::default();
    let variables = configuration.variables.values();
    for variable in variables.filter(|variable| variable.sensitive) {
        for text in variable.value.strings() {
            secrets.add_sensitive(text);
        }
    }
    for resource in &configuration.resources {
        for (kind, names) in SECRET_ATTRIBUTES {
            if *kind == resource.id.kind {
                let values = names.iter().filter_map(|name| resource.text(name));
                values.for_each(|value| secrets.add_sensitive(&value));
            }
        }
    }
    secrets
}

/// Returns the values of the variables, each to be shown as `${var.NAME}`, and those that Terraform hides.
pub fn secrets_of_variables(configuration: &TerraformConfiguration) -> RunSecrets {
    let mut secrets = of(configuration);
    for text in configuration
        .sensitive_values
        .iter()
        .flat_map(Value::strings)
    {
        secrets.add(text);
    }
    for (value, form) in configuration.provenance().written.opaque() {
        // Messages must be able to name the versions that the machines install.
        let is_version = semver::Version::parse(&value).is_ok();
        if !is_version && !is_also_written_out(configuration, &value) {
            secrets.add_as(&value, &form);
        }
    }
    secrets
}

/// Returns whether the files have a value in another place than a variable's default, so that it is no secret.
fn is_also_written_out(configuration: &TerraformConfiguration, value: &str) -> bool {
    if configuration.basis != ConfigurationInput::Files {
        return false;
    }
    let mut lines = configuration
        .sources
        .iter()
        .flat_map(|file| file.text.lines());
    let mut is_in_variable = false;
    lines.any(|line| {
        if line.starts_with(|letter: char| letter.is_ascii_lowercase()) {
            is_in_variable = line.starts_with("variable");
        }
        !is_in_variable && line.contains(value)
    })
}

impl AwsCluster {
    /// Returns all that its messages and reports must not contain. What describes the machines stays, such as their names
    /// and types.
    pub fn secrets_for_output(&self, configuration: &TerraformConfiguration) -> RunSecrets {
        let mut secrets = secrets_of_variables(configuration);
        for machine in &self.machines {
            for setting in machine.agent.settings() {
                for text in setting.value.strings() {
                    secrets.add_setting(&setting.key, text);
                }
            }
            for (join, _) in machine.agent.joins() {
                let key = regex::regex!(r"secret_access_key=(\S+)").captures(&join);
                key.into_iter().for_each(|key| secrets.add(&key[1]));
            }
        }
        for fact in self.facts() {
            secrets.add_public(&fact);
        }
        secrets
    }

    /// Returns the names, places, types and addresses of the machines.
    fn facts(&self) -> Vec<String> {
        let mut facts = Vec::from_iter(self.hosts.values().cloned());
        for machine in &self.machines {
            let own = [
                &machine.name,
                &machine.region,
                &machine.instance_type,
                &machine.image,
                &machine.place,
                &machine.metadata.tokens,
            ];
            facts.extend(own.into_iter().filter_map(TerraformFact::known).cloned());
            facts.push(machine.address.clone());
            facts.extend(machine.other_types.clone());
            facts.extend(machine.spots.iter().map(ToString::to_string));
            facts.extend(machine.networks.iter().map(ToString::to_string));
        }
        for rule in &self.rules {
            if let RulePeer::Cidr(cidr) = &rule.peer {
                facts.push(cidr.clone());
            }
        }
        facts
    }
}

/// Returns tags for output. The value of a tag that contains a secret is hidden completely.
pub(super) fn shown_tags(
    secrets: &RunSecrets,
    tags: &BTreeMap<String, String>,
) -> BTreeMap<String, String> {
    let shown = tags.iter().map(|(key, value)| {
        let value = if secrets.are_in(value) { MASK } else { value };
        (secrets.hidden(key), value.to_owned())
    });
    shown.collect()
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn secrets(text: &str, assumptions: &[(&str, &str)]) -> RunSecrets {
        let scratch = tempfile::tempdir().unwrap();
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let owned = |(address, value): &(&str, &str)| ((*address).to_owned(), (*value).to_owned());
        let inputs = VariableInputs {
            assumptions: assumptions.iter().map(owned).collect(),
            ..VariableInputs::default()
        };
        secrets_of_variables(&read(scratch.path(), &inputs).unwrap())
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
variable "user" { default = "ubuntu" }
locals { home = "/home/ubuntu" }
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
            ("x", "(secret)"),
            ("ax s3cr3t-and-more", "ax (secret)"),
            (
                "curl -H s3cr3t 0123456789 hunter2hunter2",
                "curl -H (secret) ${var.api_token} (secret)",
            ),
            ("MIIEabcdefgh", "(secret)"),
            // `key = "s3cr3t"` in base64.
            (
                "echo a2V5ID0gInMzY3IzdCI= | base64 -d",
                "echo (secret) | base64 -d",
            ),
            ("ubuntu 1h", "ubuntu 1h"),
        ] {
            assert_eq!(secrets.hidden(text), expected);
            assert_eq!(secrets.are_in(text), text != expected, "{text}");
        }
        assert!(!format!("{secrets:?}").contains("s3cr3t"));
    }
}
