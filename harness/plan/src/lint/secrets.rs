//! Rules about secrets that others can read.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use regex::{Regex, regex};
use rehearse_hcl::Type;
use rehearse_hcl::source::Site;
use rehearse_hcl::value::{Cause, Value};
use rehearse_nomad::secrets::decoded_base64;
use rehearse_terraform::TerraformVariable;
use rehearse_terraform::resource::Resource;

use super::subject::{Subject, list_names};
use super::{Hit, LintImpact, LintSeverity, Rule};
use crate::secret_names::names_a_secret;

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "secret-in-user-data",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "every process on the machine and everyone who may describe instances can read the user data, and it stays in Terraform's state",
        mend: "store it in Parameter Store or Secrets Manager, and let the machine read it with its role at boot",
        check: user_data,
    },
    Rule {
        id: "secret-in-state",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "Terraform's state contains all arguments and attributes as plain text",
        mend: "create the secret outside Terraform (`rehearse pki create`), and use a write-only argument (`value_wo`, `secret_string_wo`)",
        check: state,
    },
    Rule {
        id: "secret-as-default",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "the default is in the repository. If you forget to set the variable, the cluster uses a secret that others know",
        mend: "remove the default: Terraform then asks for the value",
        check: default,
    },
    Rule {
        id: "secret-not-sensitive",
        severity: LintSeverity::Warning,
        effect: LintImpact::Open,
        why: "plans and outputs print the values of variables that are not marked",
        mend: "add `sensitive = true` (or `ephemeral = true`) to the variable",
        check: not_sensitive,
    },
    Rule {
        id: "parameter-not-encrypted",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "a parameter of type String is stored as plain text, and can be read without the permission to decrypt",
        mend: "use `type = \"SecureString\"`",
        check: |subject| subject.of_type("aws_ssm_parameter", "type", plain_parameter),
    },
    Rule {
        id: "credentials-in-provider",
        severity: LintSeverity::Error,
        effect: LintImpact::Open,
        why: "everyone who can read the configuration or its history can use the AWS account",
        mend: "remove the keys, and revoke them. Use `AWS_PROFILE`, `aws sso login`, or the role of the machine that runs Terraform",
        check: provider_keys,
    },
];

fn has_private_key(text: &str) -> bool {
    regex!(r"-----BEGIN (?:[A-Z]+ )*PRIVATE KEY-----").is_match(text)
}

/// Returns descriptions of the secrets that a text contains.
fn secrets_in(text: &str, secrets: &[(&String, String)]) -> Vec<String> {
    // `encrypt = "<base64 of 16, 24 or 32 bytes>"`.
    let gossip_key = regex!(r#""?encrypt"?\s*[=:]\s*"[A-Za-z0-9+/]{22,43}={0,2}""#);
    // Keys for AWS, tokens of Nomad, and the like.
    let credential = regex!(
        r#"\bAKIA[0-9A-Z]{16}\b|(?:NOMAD_TOKEN|CONSUL_HTTP_TOKEN|VAULT_TOKEN|NOMAD_LICENSE|AWS_SECRET_ACCESS_KEY)=["']?[A-Za-z0-9+/=_.-]{16,}"#
    );
    let mut found = Vec::new();
    for (is_there, what) in [
        (has_private_key(text), "a private key"),
        (gossip_key.is_match(text), "the gossip key"),
        (credential.is_match(text), "a credential"),
    ] {
        if is_there {
            found.push(what.to_owned());
        }
    }
    for (name, secret) in secrets {
        if contains_value(text, name, secret) {
            found.push(format!("the value of variable `{name}`"));
        }
    }
    found
}

fn user_data(subject: &Subject<'_>) -> Vec<Hit> {
    let variables = subject.configuration.variables.iter();
    let secrets: Vec<(&String, String)> = variables
        .filter_map(|(name, variable)| Some((name, secret_value(name, variable)?)))
        .collect();
    subject.in_user_data(|machine| {
        let text = machine.user_data.text.as_deref().unwrap_or_default();
        let mut what = secrets_in(text, &secrets);
        for inside in decoded_base64(text).flat_map(|(_, inside)| secrets_in(&inside, &secrets)) {
            if !what.contains(&inside) {
                what.push(format!("{inside}, in base64"));
            }
        }
        what.dedup();
        what.extend(unknown_secrets(subject, &machine.user_data.unknown));
        what.into_iter()
            .map(|what| format!("the user data contains {what}"))
    })
}

/// Shorter values, and simple words, may occur elsewhere by chance.
const FOUND_CHARS_MIN: usize = 8;
/// Simple words are shorter than this.
const WORD_CHARS_MAX: usize = 16;

/// Returns the value of a variable, if it is a secret.
fn secret_value(name: &str, variable: &TerraformVariable) -> Option<String> {
    let value = &variable.value;
    let harmless = value.as_bool().is_some() || is_reference_value(value);
    let text = value
        .to_text()
        .filter(|text| text.len() >= 3 && !means_no_secret(text))?;
    (!harmless && (variable.sensitive || names_a_secret(name))).then_some(text)
}

/// Returns whether user data contains a variable's value, not just the same word by chance.
fn contains_value(text: &str, variable: &str, value: &str) -> bool {
    let is_word = value.len() < WORD_CHARS_MAX
        && value
            .chars()
            .all(|c| c.is_ascii_alphabetic() || "-_ .".contains(c));
    if value.len() >= FOUND_CHARS_MIN && !is_word {
        return text.contains(value);
    }
    // A short value only counts if it is assigned to the name of a secret: `TOKEN=value`.
    let pattern = format!(
        r#"(?m)([\w.-]+)["']?[ \t]*[=:][ \t]*["']?{}(?:["'\s;,]|$)"#,
        regex::escape(value)
    );
    let given = Regex::new(&pattern).expect("a valid pattern");
    let mut names = given.captures_iter(text).map(|given| given[1].to_owned());
    names.any(|name| names_a_secret(&name) || name.eq_ignore_ascii_case(variable))
}

/// Returns whether a variable contains a gossip key, based on its name and the format of its value.
fn is_gossip_key(name: &str, value: &str) -> bool {
    let named = ["gossip", "encrypt"].iter().any(|word| name.contains(word));
    let bytes = STANDARD.decode(value).map_or(0, |bytes| bytes.len());
    named && [16, 24, 32].contains(&bytes)
}

/// Returns whether a value means that there is no secret.
fn means_no_secret(text: &str) -> bool {
    ["", "null", "none"].contains(&text.trim().to_lowercase().as_str())
}

/// Returns whether a variable only contains the location of a secret, or how to handle it, based on its
/// type or value.
fn is_only_reference(variable: &TerraformVariable) -> bool {
    is_reference_type(&variable.kind) || is_reference_value(&variable.value)
}

fn is_reference_type(kind: &Type) -> bool {
    match kind {
        Type::Bool => true,
        Type::List(inner) | Type::Set(inner) | Type::Map(inner) => is_reference_type(inner),
        Type::Object(fields) => {
            !fields.is_empty()
                && fields
                    .iter()
                    .all(|(name, field)| names_location(name) || is_reference_type(&field.kind))
        }
        Type::Any | Type::String | Type::Number | Type::Tuple(_) => false,
    }
}

fn is_reference_value(value: &Value) -> bool {
    // An ARN, a path (`/nomad/acl`, `~/.ssh/id_rsa`) or a duration (`30m`).
    let reference =
        regex!(r"^(?:arn:.*|(?:/[a-z0-9_.-]+)+/?|(?:~|\.\.?)(?:/[\w.-]+)+|[0-9]+(?:ms|s|m|h|d))$");
    match value {
        Value::String(text) => value.as_bool().is_some() || reference.is_match(text),
        Value::Object(members) => {
            !members.is_empty()
                && members
                    .iter()
                    .all(|(name, value)| names_location(name) || is_reference_value(value))
        }
        Value::Map(members) => !members.is_empty() && members.values().all(is_reference_value),
        Value::Bool(_) => true,
        value => value
            .elements()
            .is_some_and(|all| !all.is_empty() && all.iter().all(is_reference_value)),
    }
}

/// Returns whether an attribute's name refers to a location, e.g. `arn`, `secret_name`.
fn names_location(name: &str) -> bool {
    let last = name.rsplit('_').next().unwrap_or(name).to_lowercase();
    [
        "arn", "arns", "name", "names", "id", "ids", "path", "region", "version",
    ]
    .contains(&last.as_str())
}

/// Returns the unknown parts of user data that are certainly secrets.
fn unknown_secrets(subject: &Subject<'_>, causes: &[Cause]) -> Vec<String> {
    causes
        .iter()
        .filter(|cause| {
            is_secret_attribute(&cause.what) || is_secret_variable(subject, &cause.what)
        })
        .map(|cause| format!("`{}`", cause.what.split(',').next().unwrap_or(&cause.what)))
        .collect()
}

fn is_secret_attribute(what: &str) -> bool {
    what.contains("tls_private_key.") && what.contains(".private_key")
        || what.contains("random_password.")
        || what.contains("secret_string")
        || (what.contains("random_id.") && what.contains("b64"))
}

fn is_secret_variable(subject: &Subject<'_>, what: &str) -> bool {
    let Some(rest) = what.strip_prefix("var.") else {
        return false;
    };
    let name = rest.split(',').next().unwrap_or(rest);
    let variable = subject.configuration.variables.get(name);
    names_a_secret(name) && !variable.is_some_and(is_only_reference)
}

fn state(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    // If one block creates several, report it once.
    let mut by_kind: BTreeMap<(&Site, &str), Vec<String>> = BTreeMap::new();
    for resource in subject.configuration.managed() {
        let known_by_kind = match resource.id.kind.as_str() {
            "tls_private_key" => Some("a private key"),
            "random_password" => Some("a password"),
            _ => None,
        };
        if let Some(what) = known_by_kind {
            let addresses = by_kind.entry((&resource.site, what)).or_default();
            addresses.push(resource.address.clone());
        }
        for name in [
            "value",
            "secret_string",
            "content",
            "content_base64",
            "sensitive_content",
        ] {
            if !secrets_in(&resource.text(name).unwrap_or_default(), &[]).is_empty() {
                let address = &resource.address;
                let message = format!("`{address}.{name}` stores a secret in Terraform's state");
                hits.push(Hit::new(&resource.site_of(name), message));
            }
        }
    }
    for ((site, what), addresses) in by_kind {
        let verb = if addresses.len() == 1 {
            "keeps"
        } else {
            "keep"
        };
        let names = list_names(&addresses);
        hits.push(Hit::new(site, format!("{names} {verb} {what} in state")));
    }
    hits
}

fn default(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    for (name, variable) in &subject.configuration.variables {
        let text = variable.value.as_str().unwrap_or_default();
        let is_one = !means_no_secret(text) && !is_reference_value(&variable.value);
        if variable.default && is_one && (names_a_secret(name) || is_gossip_key(name, text)) {
            let message = format!("variable `{name}` has a secret as default");
            hits.push(Hit::new(&variable.site, message));
        }
    }
    hits
}

fn not_sensitive(subject: &Subject<'_>) -> Vec<Hit> {
    let mut hits = Vec::new();
    for (name, variable) in &subject.configuration.variables {
        let is_secret = names_a_secret(name) && !is_only_reference(variable);
        if is_secret && !variable.sensitive && variable.value != Value::Null {
            let message = format!("variable `{name}` is not marked as sensitive");
            hits.push(Hit::new(&variable.declared, message));
        }
    }
    hits
}

/// Reports AWS keys that are constants in a `provider` block, or in something that it refers to. Values
/// of variables are not reported.
fn provider_keys(subject: &Subject<'_>) -> Vec<Hit> {
    let configuration = subject.configuration;
    let mut hits = Vec::new();
    for provider in &configuration.providers {
        if provider.name != "aws" {
            continue;
        }
        for name in ["access_key", "secret_key", "token"] {
            let Some(text) = provider.attributes.get(name).and_then(Value::to_text) else {
                continue;
            };
            let is_variable = configuration
                .variables
                .values()
                .any(|variable| variable.value.to_text().as_ref() == Some(&text));
            if !text.is_empty() && !is_variable {
                let site = provider.sites.get(name).unwrap_or(&provider.site);
                let message = format!("`{name}` of the provider `aws` is in the configuration");
                hits.push(Hit::new(site, message));
            }
        }
    }
    hits
}

fn plain_parameter(resource: &Resource) -> Option<String> {
    let name = resource.text("name").unwrap_or_default();
    let fields = ["value", "value_wo", "insecure_value"];
    let text = fields.iter().find_map(|field| resource.text(field));
    let is_secret = names_a_secret(&name)
        || name.ends_with("key")
        || name.contains("gossip")
        || has_private_key(&text.unwrap_or_default());
    (is_secret && resource.text("type")? == "String")
        .then(|| format!("`{}` stores a secret without encryption", resource.address))
}
