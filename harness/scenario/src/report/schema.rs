//! Checks that reports match `docs/report-schema.json`. Only for tests.

use boon::{Compiler, Schemas, ValidationError};
use serde_json::Value;

/// Returns the errors of a JSON text. `definition` is the type in the schema, e.g. `result` or `timeline`.
pub(crate) fn schema_errors(text: &str, definition: &str) -> Vec<String> {
    let value: Value = serde_json::from_str(text).expect("it is JSON");
    let whole = include_str!("../../carried/report-schema.json");
    let whole: Value = serde_json::from_str(whole).expect("the schema is JSON");
    assert!(
        whole["$defs"][definition].is_object(),
        "the schema has no `{definition}`"
    );
    let mut schemas = Schemas::new();
    let mut compiler = Compiler::new();
    compiler.enable_format_assertions();
    compiler
        .add_resource("schema.json", whole)
        .expect("its address is valid");
    let schema = compiler
        .compile(&format!("schema.json#/$defs/{definition}"), &mut schemas)
        .expect("the schema is valid");
    match schemas.validate(&value, schema) {
        Ok(()) => Vec::new(),
        Err(error) => innermost(&error),
    }
}

/// Returns the innermost errors, each with its position in the text.
fn innermost(error: &ValidationError) -> Vec<String> {
    if error.causes.is_empty() {
        return vec![format!("{}: {}", error.instance_location, error.kind)];
    }
    error.causes.iter().flat_map(innermost).collect()
}
