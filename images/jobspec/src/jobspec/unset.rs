//! Creates placeholders for variables without a value, so that a job can be tried without knowing them.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hcl::Value;
use hcl_edit::structure::Body;

use super::JobFileBlock;
use super::kinds::VariableType;
use super::variables::Values;
use crate::{NAME_PLACEHOLDER, SECRET_PLACEHOLDER};

/// The placeholder for a version. It is the tag that Docker uses if there is none.
pub const DEFAULT_TAG: &str = "latest";
/// The blocks and attributes whose texts are for a task's program or for a server, and are no names in Nomad.
const FOR_PROGRAMS: &[&str] = &[
    "args",
    "artifact",
    "auth",
    "command",
    "data",
    "entrypoint",
    "env",
    "header",
    "meta",
];
/// Values for variables whose name contains this word: as a text, and as a number.
const BY_NAME: &[(&str, &str, i64)] = &[
    ("datacenter", "dc1", 1),
    ("region", "global", 1),
    ("namespace", "default", 1),
    ("node_pool", "default", 1),
    ("port", "8080", 8080),
    ("memory", "128", 128),
    ("cpu", "100", 100),
    ("priority", "50", 50),
    ("count", "1", 1),
    ("replica", "1", 1),
    ("version", DEFAULT_TAG, 1),
    ("tag", DEFAULT_TAG, 1),
    ("cron", "@daily", 1),
    ("schedule", "@daily", 1),
    ("timeout", "10s", 10),
    ("interval", "10s", 10),
    ("domain", "example.com", 1),
    ("host", "example.com", 1),
    ("path", "/made-up", 1),
];

/// Returns a value for each variable of a file that has neither a default nor a given value. The format
/// is that of an argument.
pub fn placeholder_values(body: &Body, given: &Values) -> BTreeMap<String, String> {
    let text = body.to_string();
    let unset = unset_variables(body, given);
    if unset.is_empty() {
        return BTreeMap::new();
    }

    // The file is read once with a mark for each variable, to see which of them become a part of a name.
    let mark = |index: usize| format!("{SECRET_PLACEHOLDER}x{index}x");
    let mut marked = given.clone();
    for (index, (name, kind)) in unset.iter().enumerate() {
        let value = argument(&text, name, kind, &mark(index));
        marked.arguments.insert(name.clone(), value);
    }
    let file = super::read_blocks(&text, body, &marked);
    let names = file
        .block("job")
        .map(names_in)
        .unwrap_or_default()
        .to_lowercase();

    let mut values = BTreeMap::new();
    for (index, (name, kind)) in unset.iter().enumerate() {
        let placeholder = if names.contains(&mark(index)) {
            NAME_PLACEHOLDER
        } else {
            SECRET_PLACEHOLDER
        };
        values.insert(name.clone(), argument(&text, name, kind, placeholder));
    }
    values
}

fn unset_variables(body: &Body, given: &Values) -> Vec<(String, VariableType)> {
    let unset = body.get_blocks("variable").filter_map(|block| {
        let name = block.labels.first()?.as_str().to_owned();
        if block.body.has_attribute("default") || given.has_value(&name) {
            return None;
        }
        let kind = match block.body.get_attribute("type") {
            Some(written) => VariableType::from_expression(&written.value, false).ok()?,
            None => VariableType::Text,
        };
        Some((name, kind))
    });
    unset.collect()
}

/// Returns all labels and values in a block that are not [`FOR_PROGRAMS`], in one text.
fn names_in(block: &JobFileBlock) -> String {
    let mut names = block.labels.concat();
    for (name, value) in block.attribute_values() {
        if !FOR_PROGRAMS.contains(&name) {
            names.extend(value.map(ToString::to_string));
        }
    }
    for inner in block.blocks_by_type().flatten() {
        if !FOR_PROGRAMS.contains(&inner.name.as_str()) {
            names += &names_in(inner);
        }
    }
    names
}

fn argument(file: &str, name: &str, kind: &VariableType, placeholder: &str) -> String {
    if file.contains(&format!("base64decode(var.{name})")) {
        return STANDARD.encode(placeholder);
    }
    match value(kind, &name.to_lowercase(), placeholder) {
        Value::String(text) => text,
        other => hcl::Expression::from(other).to_string(),
    }
}

fn value(kind: &VariableType, name: &str, placeholder: &str) -> Value {
    let known = BY_NAME.iter().find(|(part, ..)| name.contains(part));
    let inner = |kind: &VariableType| value(kind, name, placeholder);
    match kind {
        VariableType::Optional(_, default) => default.clone(),
        VariableType::Any | VariableType::Text => known.map_or(placeholder, |known| known.1).into(),
        VariableType::Number => known.map_or(1, |known| known.2).into(),
        VariableType::Bool => false.into(),
        VariableType::List(inner_type) | VariableType::Set(inner_type) => {
            vec![inner(inner_type)].into()
        }
        VariableType::Tuple(inner_type) => inner_type.iter().map(inner).collect::<Vec<_>>().into(),
        VariableType::Map(_) => hcl::Map::new().into(),
        VariableType::Object(inner_type) => {
            let members = inner_type.iter();
            let members =
                members.map(|(name, kind)| (name.clone(), value(kind, name, placeholder)));
            Value::Object(members.collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_without_a_value_gets_one_of_its_type() {
        let text = "variable \"datacenters\" {\n type = list(string)\n}\nvariable \"http_port\" {\n type = number\n}\n\
                    variable \"secret\" {\n}\nvariable \"has\" {\n default = 1\n}\nvariable \"given\" {\n}\n\
                    variable \"auth\" {\n type = object({ user = string, on = bool })\n}\n\
                    job \"j\" {\n datacenters = var.datacenters\n priority = var.http_port\n name = \"${var.secret}-${var.auth.user}\"\n region = base64decode(var.key)\n}\nvariable \"key\" {}\n";
        let body = rehearse_hcl::text::parse_body(text).expect("it is right");
        let mut values = Values::default();
        values.arguments.insert("given".to_owned(), "x".to_owned());
        let made = placeholder_values(&body, &values);
        let names: Vec<&str> = made.keys().map(String::as_str).collect();
        assert_eq!(names, ["auth", "datacenters", "http_port", "key", "secret"]);
        values.arguments.extend(made);
        let job = super::super::parse(text, &values.arguments).expect("each fits");
        assert_eq!((job.name.as_str(), job.priority), ("made-up-made-up", 8080));
        assert_eq!(job.region, "made-up");
        assert_eq!(job.datacenters, Some(vec!["dc1".to_owned()]));
    }

    #[test]
    fn a_placeholder_is_as_long_as_a_key_unless_it_becomes_a_name() {
        let text = r#"
            variable "app" {}
            variable "key" {}
            variable "db_host" {}
            locals { service = "${var.app}-${var.app}" }
            job "j" {
              task "t" {
                service { name = local.service }
                env {
                  APP = var.app
                  URL = "db://${var.key}@${var.db_host}"
                }
              }
            }"#;
        let body = rehearse_hcl::text::parse_body(text).expect("it is right");
        let made = placeholder_values(&body, &Values::default());
        assert_eq!(made["app"], "made-up");
        assert_eq!(made["db_host"], "example.com");
        assert_eq!(
            made["key"].matches(|c: char| c.is_ascii_hexdigit()).count(),
            32
        );
    }
}
