//! Finds the secrets in what the user has given to a run.
//!
//! The runner's `hide.rs` removes them from reports.

use rehearse_cluster::local::ClusterRequest;
use rehearse_job::json::list;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::setting::is_secret_name;
use serde_json::{Value, json};

/// Adds all texts and numbers of a value.
pub(crate) fn add_texts(secrets: &mut RunSecrets, value: &Value) {
    match value {
        Value::String(text) => secrets.add(text),
        Value::Number(number) => secrets.add(&number.to_string()),
        Value::Array(items) => items.iter().for_each(|item| add_texts(secrets, item)),
        Value::Object(items) => items.values().for_each(|item| add_texts(secrets, item)),
        _ => {}
    }
}

/// Adds the values of a job's variables.
pub(crate) fn add_values(secrets: &mut RunSecrets, values: &Values) {
    add_texts(secrets, &json!((&values.arguments, &values.environment)));
    for file in &values.files {
        add_texts(secrets, &file.to_json());
    }
}

/// Keeps the names in a job visible, even if they come from its variables.
pub(crate) fn add_names(secrets: &mut RunSecrets, part: &Value) {
    let fields = [
        "ID",
        "Name",
        "Namespace",
        "Region",
        "NodePool",
        "Type",
        "Driver",
    ]
    .map(|key| &part[key]);
    let others = list(part, "Datacenters")
        .iter()
        .chain([&part["Config"]["image"]]);
    for name in others.chain(fields).filter_map(Value::as_str) {
        secrets.add_public(name);
    }
    for key in ["TaskGroups", "Tasks", "Services"] {
        for inner in list(part, key) {
            add_names(secrets, inner);
        }
    }
}

/// Returns the secrets in the description of a cluster.
pub(crate) fn of_cluster(request: &ClusterRequest) -> RunSecrets {
    let mut secrets = RunSecrets::default();
    secrets.add_settings(&request.spec.set);
    for settings in request.agent_settings.values() {
        secrets.add_settings(settings);
    }
    add_texts(&mut secrets, &json!(request.companions.keys));
    add_texts(&mut secrets, &json!(request.companions.secrets));
    secrets
}

/// Adds the secret settings in an agent's file, in HCL or JSON. It is not parsed, because errors quote the files that are invalid.
pub(crate) fn add_agent_file(secrets: &mut RunSecrets, text: &str) {
    for line in text.lines() {
        for (separator, _) in line.match_indices(['=', ':']) {
            let before = line[..separator].trim_end_matches([' ', '\t', '"']);
            let name = &before[before.trim_end_matches(is_in_name).len()..];
            // In a file, `key` alone names an item, e.g. a tag.
            if !is_secret_name(name) || name == "key" {
                continue;
            }
            let value = line[separator + 1..].trim_start();
            if let Some(quoted) = value.strip_prefix('"') {
                secrets.add(quoted.split('"').next().unwrap_or_default());
            } else if let Some(word) = value
                .split_whitespace()
                .next()
                .filter(|word| !word.starts_with(['{', '[']))
            {
                // A parser's error quotes as much of it as looks like one token.
                for part in word.split(|letter| !is_in_name(letter)).chain([word]) {
                    secrets.add(part);
                }
            }
        }
    }
}

/// Hides in a message the words of the value in a line `NAME = VALUE`.
pub(crate) fn hide_value_of(line: &str, message: &mut String) {
    let value = line.split_once('=').map_or(line, |(_, value)| value);
    let mut secrets = RunSecrets::default();
    for word in value.split(|letter| !is_in_name(letter) && letter != '-') {
        secrets.add(word);
    }
    secrets.hide(message);
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

pub fn is_public_header(name: &str) -> bool {
    ["host", "accept", "content-type", "user-agent"].contains(&name.trim().to_lowercase().as_str())
}

/// Adds the value of `NAME: VALUE`, also without a scheme such as `Bearer` or the name of a cookie.
pub fn add_header(secrets: &mut RunSecrets, header: &str) {
    if let Some((name, value)) = header.split_once(':')
        && !is_public_header(name)
    {
        secrets.add(value);
        for part in value
            .split(';')
            .map(|part| part.trim_end_matches([' ', '=']))
        {
            secrets.add(part.rsplit([' ', '=']).next().unwrap_or_default());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn secrets_are_found_in_valid_and_in_invalid_files() {
        for file in [
            "consul {\r\n  token = OpenSesame42\r\n}",
            "server { encrypt = OpenSesame42/abc== }",
            "vault { token=\"OpenSesame42\" key_file = \"harmless\" }",
            r#"{"region":"harmless","consul":{"token":"OpenSesame42"}}"#,
        ] {
            let mut secrets = RunSecrets::default();
            add_agent_file(&mut secrets, file);
            let mut message = "harmless: IDENT OpenSesame42".to_owned();
            secrets.hide(&mut message);
            assert_eq!(message, "harmless: IDENT (secret)", "{file}");
        }
    }

    #[test]
    fn neither_a_number_nor_a_word_without_quotes_gets_out_of_a_file_of_values() {
        let folder = tempfile::tempdir().unwrap();
        let read = |text: &str| {
            let file = folder.path().join("values.hcl");
            std::fs::write(&file, text).unwrap();
            crate::deploy::read_values(BTreeMap::new(), &[file])
        };
        let given = crate::deploy::launch::JobInputs {
            values: read("pin = 48151623\ncount = 3\n").unwrap(),
            ..Default::default()
        };
        let mut output = "3 times 48151623".to_owned();
        given.secrets().hide(&mut output);
        assert_eq!(output, "3 times (secret)");
        let error = read("a = 1\nword = Open-Sesame42\n")
            .unwrap_err()
            .one_line();
        assert!(error.contains(":2:8: `(secret)` is not a value"), "{error}");
    }
}
