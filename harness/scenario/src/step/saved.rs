//! Values that one step saves for later ones. A script is parsed before it runs, so its texts contain placeholders.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{ApiCallStep, StepContext, json_path};

pub(crate) fn placeholder(name: &str) -> String {
    format!("${{saved.{name}}}")
}

/// Keeps the values at these paths of an answer.
pub(super) fn save(
    context: &StepContext<'_>,
    paths: &BTreeMap<String, String>,
    answer: &str,
) -> Result<(), String> {
    for (name, path) in paths {
        let reply = serde_json::from_str(answer).unwrap_or_default();
        let value = match json_path::find(&reply, path)?[..] {
            [Value::String(text)] => text.clone(),
            [value @ (Value::Number(_) | Value::Bool(_))] => value.to_string(),
            _ => return Err(format!("the response has no single value at `{path}`")),
        };
        context.lock().saved.insert(placeholder(name), value);
    }
    Ok(())
}

pub(super) fn fill(context: &StepContext<'_>, text: &str) -> String {
    let mut text = text.to_owned();
    for (placeholder, value) in &context.lock().saved {
        text = text.replace(placeholder, value);
    }
    text
}

pub(super) fn fill_call(context: &StepContext<'_>, call: &ApiCallStep) -> ApiCallStep {
    let mut call = call.clone();
    let mut texts: Vec<&mut String> = call.contains.iter_mut().chain([&mut call.path]).collect();
    let mut values: Vec<&mut Value> = call
        .body
        .iter_mut()
        .chain(call.check.values_mut())
        .collect();
    while let Some(value) = values.pop() {
        match value {
            Value::String(text) => texts.push(text),
            Value::Array(items) => values.extend(items),
            Value::Object(entries) => values.extend(entries.values_mut()),
            _ => {}
        }
    }
    for text in texts {
        *text = fill(context, text);
    }
    call
}
