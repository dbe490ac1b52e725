//! Creates placeholders for variables without a value, so that a job can be tried without knowing them.

use std::collections::BTreeMap;

use hcl::Value;
use hcl_edit::structure::Body;

use super::kinds::VariableType;
use super::variables::Values;

/// The same placeholder for files that decode it from base64.
const ENCODED: &str = "bWFkZS11cA==";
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
    ("version", "latest", 1),
    ("tag", "latest", 1),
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
    let unset = body.get_blocks("variable").filter_map(|block| {
        let name = block.labels.first()?.as_str().to_owned();
        if block.body.has_attribute("default") || given.has_value(&name) {
            return None;
        }
        let kind = match block.body.get_attribute("type") {
            Some(written) => VariableType::from_expression(&written.value, false).ok()?,
            None => VariableType::Text,
        };
        if text.contains(&format!("base64decode(var.{name})")) {
            return Some((name, ENCODED.to_owned()));
        }
        let value = match value(&kind, &name.to_lowercase()) {
            Value::String(text) => text,
            other => hcl::Expression::from(other).to_string(),
        };
        Some((name, value))
    });
    unset.collect()
}

fn value(kind: &VariableType, name: &str) -> Value {
    let known = BY_NAME.iter().find(|(part, ..)| name.contains(part));
    let inner = |kind: &VariableType| value(kind, name);
    match kind {
        VariableType::Optional(_, default) => default.clone(),
        VariableType::Any | VariableType::Text => known.map_or("made-up", |known| known.1).into(),
        VariableType::Number => known.map_or(1, |known| known.2).into(),
        VariableType::Bool => false.into(),
        VariableType::List(inner_type) | VariableType::Set(inner_type) => {
            vec![inner(inner_type)].into()
        }
        VariableType::Tuple(inner_type) => inner_type.iter().map(inner).collect::<Vec<_>>().into(),
        VariableType::Map(_) => hcl::Map::new().into(),
        VariableType::Object(inner_type) => {
            let members = inner_type.iter();
            let members = members.map(|(name, kind)| (name.clone(), value(kind, name)));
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
}
