//! The rule about Nomad's keys and tokens in user data.

use std::collections::BTreeSet;

use regex::regex;
use rehearse_nomad::secrets::decoded_base64;
use rehearse_nomad::spec::Role;

use super::subject::Subject;
use super::{LintImpact, LintSeverity, Rule};
use crate::aws::gunzip;
use crate::aws::{PlannedMachine, WrittenFile};

pub(super) const RULES: &[Rule] = &[Rule {
    id: "secret-in-user-data",
    severity: LintSeverity::Error,
    effect: LintImpact::Open,
    why: "every task on the machine and everyone who may describe instances can read the user data, and so can join or control the cluster",
    mend: "store it in Parameter Store or Secrets Manager, and let the machine read it with its role at boot",
    check: |subject| subject.in_user_data(|machine| secrets(subject, machine)),
}];

/// Shorter values may occur by chance. A gossip key has at least 24 characters, and a token 36.
const SECRET_CHARS_MIN: usize = 16;

fn secrets(subject: &Subject<'_>, machine: &PlannedMachine) -> Vec<String> {
    let mut text = without_other_programs(machine);
    let decoded = decoded_base64(&text);
    let decoded = decoded.filter_map(|(_, bytes)| gunzip(&bytes).or(String::from_utf8(bytes).ok()));
    let decoded = Vec::from_iter(decoded);
    text += &decoded.join("\n");

    let mut found = Vec::from_iter(by_their_form(machine, &text).map(str::to_owned));
    for cause in &machine.user_data.unknown {
        if is_made_for_nomad(machine, &cause.what) {
            found.push(format!("`{}`", cause.what));
        }
    }
    for (name, variable) in &subject.configuration.variables {
        if let Some(value) = variable.value.as_str()
            && is_secret_of_nomad(name, value)
            && text.contains(value)
        {
            found.push(format!("the value of variable `{name}`"));
        }
    }
    Vec::from_iter(
        found
            .iter()
            .map(|what| format!("the user data contains {what}")),
    )
}

/// Returns the user data and its files, without the files of programs whose secrets look like Nomad's.
fn without_other_programs(machine: &PlannedMachine) -> String {
    let data = &machine.user_data;
    let (others, own): (Vec<&WrittenFile>, Vec<_>) = data.files.iter().partition(|file| {
        regex!("consul|vault|ssh").is_match(&file.path) && !file.path.contains("nomad")
    });
    let others = BTreeSet::from_iter(
        others
            .iter()
            .flat_map(|file| file.content.lines())
            .map(str::trim),
    );
    let lines = data.text.iter().flat_map(|text| text.lines());
    let lines = lines.filter(|line| !others.contains(line.trim()));
    let files = own.iter().map(|file| file.content.as_str());
    lines.chain(files).flat_map(|part| [part, "\n"]).collect()
}

/// Returns the secrets that are written out, or that Terraform makes and fills in: `<random_id.a.b64_std>`.
fn by_their_form(machine: &PlannedMachine, text: &str) -> impl Iterator<Item = &'static str> {
    let private_key = regex!("-----BEGIN (?:EC |RSA )?PRIVATE KEY-----");
    let gossip_key = regex!(
        r#"\bencrypt"?\s*[=:]\s*"(?:[A-Za-z0-9+/]{22,43}={0,2}"|<[^>\n]*(?:random_|secret_string|var\.))"#
    );
    let token = regex!(
        r#"(?i)(?:nomad[_-]token|replication_token)["' =:]+(?:[0-9a-f-]{36}|<[^>\n]*(?:random_|secret_|var\.))"#
    );
    let licence = regex!(r#"NOMAD_LICENSE=["']?[A-Za-z0-9]{16,}"#);

    let words = machine.user_data.words();
    let has_tls = is_agent(machine) && words.mention(&["key_file"]);
    let has_gossip = is_agent(machine) && machine.role != Some(Role::Client);
    [
        (has_tls && private_key.is_match(text), "a private key"),
        (has_gossip && gossip_key.is_match(text), "the gossip key"),
        (token.is_match(text), "a token of Nomad"),
        (licence.is_match(text), "Nomad's licence"),
    ]
    .into_iter()
    .filter_map(|(is_there, what)| is_there.then_some(what))
}

fn is_agent(machine: &PlannedMachine) -> bool {
    machine.role.is_some() || !machine.agent.is_unseen()
}

/// Returns whether an attribute is a key or a token that Terraform makes for Nomad.
fn is_made_for_nomad(machine: &PlannedMachine, attribute: &str) -> bool {
    let is_tls_key = regex!(r"tls_private_key\..*\.private_key_pem").is_match(attribute)
        && !regex!("consul|ssh|vault").is_match(attribute);
    is_tls_key && is_agent(machine)
        || regex!(r"\brandom_\w+\.[\w-]*nomad[\w-]*(?:encrypt|gossip|token)").is_match(attribute)
}

/// A script may put a variable's value into the agent's files in any way, e.g. with `sed`.
fn is_secret_of_nomad(name: &str, value: &str) -> bool {
    let of_nomad = regex!(
        r"(?i)nomad_(?:\w+_)?(?:gossip|encrypt|acl|bootstrap|management)|nomad_(?:token|licen[cs]e)|^gossip"
    );
    let is_location = regex!(r"^(?:arn:.*|[~.]*/?(?:[a-z0-9_.-]+/)+[a-z0-9_.-]*)$").is_match(value);
    of_nomad.is_match(name)
        && names_a_secret(name)
        && value.len() >= SECRET_CHARS_MIN
        && !is_location
}

/// Returns whether the name of a variable suggests a secret strongly enough to report it.
fn names_a_secret(name: &str) -> bool {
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
