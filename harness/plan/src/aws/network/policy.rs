//! The statements of a policy of IAM, which is written in JSON or as a data source.

use rehearse_hcl::value::Value;
use rehearse_terraform::{Resource, TerraformConfiguration};
use serde_json::Value as Json;

/// The names of a statement's field in JSON and in a data source.
pub(super) type Field = [&'static str; 2];
pub(super) const EFFECT: Field = ["Effect", "effect"];
pub(super) const ACTION: Field = ["Action", "actions"];
pub(super) const NOT_ACTION: Field = ["NotAction", "not_actions"];
pub(super) const RESOURCE: Field = ["Resource", "resources"];
pub(super) const NOT_RESOURCE: Field = ["NotResource", "not_resources"];
pub(super) const CONDITION: Field = ["Condition", "condition"];

pub(super) fn values(statement: &Json, [in_json, in_block]: Field) -> &[Json] {
    one_or_more(statement.get(in_json).unwrap_or(&statement[in_block]))
}

pub(super) fn one_or_more(value: &Json) -> &[Json] {
    match value {
        Json::Array(all) => all,
        Json::Null => &[],
        single => std::slice::from_ref(single),
    }
}

/// Returns the resource or data source of which a document is an attribute.
pub(super) fn source<'c>(
    configuration: &'c TerraformConfiguration,
    document: &Value,
) -> Option<&'c Resource> {
    let Value::Unknown(unknown) = document else {
        return None;
    };
    configuration.resource(&super::permissions::without_attribute(&unknown.expression))
}

/// Returns the argument with which a data source includes other policies.
pub(super) fn inclusion(source: &Resource) -> Option<&String> {
    let mut names = source.value.attributes.keys();
    names.rfind(|name| name.starts_with("source_") || name.starts_with("override_"))
}
