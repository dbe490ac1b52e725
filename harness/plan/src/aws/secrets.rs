//! Finds the secrets of a configuration: values of sensitive variables and of resources that create secrets, and those
//! in user data. [`RunSecrets`] hides them, but does not recognize their digests.

use std::collections::BTreeMap;

use rehearse_hcl::value::Value;
use rehearse_nomad::secrets::{MASK, RunSecrets, decoded_base64, is_secret_name, password_in};
use rehearse_terraform::TerraformConfiguration;

use super::AwsCluster;
use crate::secret_names::names_a_secret;

/// If only the name of a variable suggests a secret, its value must have at least this length.
const NAMED_CHARS_MIN: usize = 8;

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

/// Returns the values of sensitive variables and of variables with suggestive names, and the secrets that resources
/// create. A machine's name that contains one counts as unknown, so this guesses less than
/// [`AwsCluster::secrets_for_output`].
pub(super) fn of(configuration: &TerraformConfiguration) -> RunSecrets {
    let mut secrets = RunSecrets::default();
    for (name, variable) in &configuration.variables {
        // `secret_id` is a credential of Nomad, Consul or Vault, but only a reference on AWS. So `lint` allows it.
        if !variable.sensitive && !names_a_secret(&name.replace("secret_id", "secret")) {
            continue;
        }
        let mut texts = Vec::new();
        collect_texts(&variable.value, &mut texts);
        for text in texts {
            if variable.sensitive || text.len() >= NAMED_CHARS_MIN {
                secrets.add_sensitive(text);
            }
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

impl AwsCluster {
    /// Returns all that is hidden where user data is printed: also the values that reports hide because of their names.
    pub fn secrets_for_output(&self, configuration: &TerraformConfiguration) -> RunSecrets {
        let mut secrets = self.secrets.clone();
        for (name, variable) in &configuration.variables {
            let is_secret = variable.sensitive || may_name_secret(name);
            add_from_value(&mut secrets, &variable.value, is_secret);
        }
        for value in &configuration.sensitive_values {
            add_from_value(&mut secrets, value, true);
        }
        for machine in &self.machines {
            secrets.add_public(machine.label());
            let user_data = machine.user_data.text.as_deref();
            add_secrets_of_user_data(&mut secrets, user_data.unwrap_or_default());
        }
        for (_, content) in &self.available_downloads {
            add_secrets_of_user_data(&mut secrets, content);
        }
        secrets
    }
}

/// Adds the parts of a value that are secret, or have such a name, and the passwords of its URLs.
fn add_from_value(secrets: &mut RunSecrets, value: &Value, is_secret: bool) {
    for element in value.elements().into_iter().flatten() {
        add_from_value(secrets, element, is_secret);
    }
    for (name, member) in value.attributes().into_iter().flatten() {
        add_from_value(secrets, member, is_secret || may_name_secret(name));
    }
    match value.to_text() {
        Some(text) if is_secret => secrets.add(&text),
        Some(text) => secrets.add(password_in(&text).unwrap_or_default()),
        None => {}
    }
}

/// The rule of reports, without the keys that a configuration for AWS has everywhere: those of tags, and public ones.
fn may_name_secret(name: &str) -> bool {
    let harmless = regex::regex!(r"(?i)^keys?$|tag.?keys?$|public|authorized.?keys?$|key.?pair");
    is_secret_name(name) && !harmless.is_match(name)
}

/// Adds the secrets that are written out in user data, also in base64. What a shell replaces is none.
pub fn add_secrets_of_user_data(secrets: &mut RunSecrets, user_data: &str) {
    let assignment = regex::regex!(
        r#"(?<name>[A-Za-z_][A-Za-z0-9_-]*)\\?["']?[ \t]*[=:][ \t]*(?:'(?<literal>[^\s'$<][^\s'{(<]{7,})'|\\?["'](?<quoted>[^\s"'\\$`<]{8,})\\?["']|(?<bare>[A-Za-z0-9+/=_.@!#%^*?~-]{8,}))"#
    );
    let url = regex::regex!(r#"://[^\s/:@]*:(?<password>[^\s/@"'$`<]+)@"#);
    let private_key =
        regex::regex!(r"-----BEGIN [A-Z ]*PRIVATE KEY-----(?<lines>[A-Za-z0-9+/=\s\\]+)-----END");

    let decoded = Vec::from_iter(decoded_base64(user_data).map(|(_, inside)| inside));
    for text in decoded.iter().map(String::as_str).chain([user_data]) {
        // The value of one assignment may be another one, as in `Environment="TOKEN=..."`.
        let mut position = 0;
        while let Some(found) = assignment.captures_at(text, position) {
            position = found.name("name").map_or(text.len(), |name| name.end());
            let value = ["literal", "quoted", "bare"]
                .iter()
                .find_map(|kind| found.name(kind));
            let value = value.map_or("", |value| value.as_str());
            if is_written_secret(&found["name"], value) {
                secrets.add(value);
            }
        }
        for found in url.captures_iter(text) {
            secrets.add(&found["password"]);
        }
        for found in private_key.captures_iter(text) {
            secrets.add(&found["lines"].replace("\\n", "\n"));
        }
    }
}

/// Returns whether an assignment in user data has a secret, and not a path, a placeholder or the name of something.
fn is_written_secret(name: &str, value: &str) -> bool {
    // Base64 may also begin with a slash, but has capital letters.
    let path_or_placeholder = regex::regex!(r"^[/.~][^A-Z]*$|^[A-Z]*_[A-Z_]*$|^\{\{");
    // As in `token_policies = "nomad-server"`.
    let last_word = name.rsplit(['_', '-']).next().unwrap_or_default();
    let is_name = !is_secret_name(last_word) && regex::regex!(r"^[a-z_./-]+$").is_match(value);
    may_name_secret(name) && !is_name && !path_or_placeholder.is_match(value)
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

    fn secrets(text: &str, assumptions: &[(&str, &str)]) -> RunSecrets {
        let scratch = tempfile::tempdir().unwrap();
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let owned = |(address, value): &(&str, &str)| ((*address).to_owned(), (*value).to_owned());
        let inputs = VariableInputs {
            assumptions: assumptions.iter().map(owned).collect(),
            ..VariableInputs::default()
        };
        of(&read(scratch.path(), &inputs).unwrap())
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
            ("x", "(secret)"),
            ("ax s3cr3t-and-more", "ax (secret)"),
            (
                "curl -H s3cr3t 0123456789 hunter2hunter2",
                "curl -H (secret) (secret) (secret)",
            ),
            ("MIIEabcdefgh", "(secret)"),
            // `key = "s3cr3t"` in base64.
            (
                "echo a2V5ID0gInMzY3IzdCI= | base64 -d",
                "echo (secret) | base64 -d",
            ),
            ("open sesame 1h", "open sesame 1h"),
        ] {
            assert_eq!(secrets.hidden(text), expected);
            assert_eq!(secrets.are_in(text), text != expected, "{text}");
        }
        assert!(!format!("{secrets:?}").contains("s3cr3t"));
    }

    #[test]
    fn what_user_data_writes_out_is_secret_and_what_it_looks_up_is_not() {
        let key = "/AECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
        let hidden = |text: &str| {
            let mut secrets = RunSecrets::default();
            add_secrets_of_user_data(&mut secrets, text);
            secrets.hidden(text)
        };

        for line in [
            r#"encrypt = "@""#,
            r#"echo "{\"encrypt\": \"@\"}""#,
            "export NOMAD_TOKEN=@",
            r#"Environment="VAULT_TOKEN=@""#,
            "password: '@'",
            "-----BEGIN EC PRIVATE KEY-----\n  @\n-----END EC PRIVATE KEY-----",
        ] {
            assert_eq!(hidden(&line.replace('@', key)), line.replace('@', MASK));
        }
        for (value, expected) in [
            ("'Pa$sw0rd12345'", "'(secret)'"),
            ("Sum@mer2024xyz", "(secret)"),
            ("Summer2024!xyzQ", "(secret)"),
            ("'${var.password}'", "'${var.password}'"),
        ] {
            assert_eq!(
                hidden(&format!("DB_PASSWORD={value}")),
                format!("DB_PASSWORD={expected}")
            );
        }
        assert_eq!(hidden("db://app:hunter2@db"), "db://app:(secret)@db");
        for line in [
            "TOKEN=$(curl -X PUT $METADATA/api/token)",
            r#"token = "${CONSUL_TOKEN}""#,
            r#"retry_join = ["provider=aws tag_key=nomad-cluster-members"]"#,
            "KEY_PEM=/etc/nomad.d/tls/agent-key.pem",
            r#"encrypt = "GOSSIP_KEY""#,
            "token_policies=nomad-server",
            "db://app:$PASSWORD@db",
        ] {
            assert_eq!(hidden(line), line);
        }
    }
}
