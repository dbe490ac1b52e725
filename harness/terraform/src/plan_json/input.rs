//! Determines whether a text is a plan, a state or the output of a test.

use rehearse_hcl::source::Source;
use serde_json::Value as Json;

use super::{FORMAT, PlanJsonError, WITHOUT_PLAN};
use crate::ConfigurationInput;

/// Determines whether the text is a plan, a state or a test.
pub(super) fn detect_input(source: &Source) -> Result<(ConfigurationInput, Json), PlanJsonError> {
    let other = |found| PlanJsonError::Other {
        path: source.path.clone(),
        found,
    };
    let json: Json = match serde_json::from_str(&source.text) {
        Ok(json) => json,
        Err(error) => {
            return first_test_plan(source).ok_or_else(|| {
                if is_test_output(source) {
                    other(WITHOUT_PLAN)
                } else {
                    syntax(source, &error)
                }
            });
        }
    };
    if json.get("test_plan").is_some() {
        return Ok((ConfigurationInput::Test, json["test_plan"].clone()));
    }
    if json.get("lineage").is_some() {
        return Err(other("a state file, which only Terraform reads reliably"));
    }
    let basis = if json.get("planned_values").is_some() {
        ConfigurationInput::Plan
    } else if json.get("values").is_some() || json.get("format_version").is_some() {
        // An empty state only contains its version.
        ConfigurationInput::State
    } else if json.get("@level").is_some() {
        return Err(other(WITHOUT_PLAN));
    } else {
        return Err(other("some other JSON"));
    };
    let found = json["format_version"].as_str().unwrap_or("none").to_owned();
    if found.split('.').next() != Some(FORMAT) {
        return Err(PlanJsonError::Format {
            path: source.path.clone(),
            found,
        });
    }
    Ok((basis, json))
}

fn syntax(source: &Source, error: &serde_json::Error) -> PlanJsonError {
    // The library adds the place to its message.
    let message = error.to_string();
    let message = message.split(" at line ").next().unwrap_or(&message);
    PlanJsonError::Syntax {
        path: source.path.clone(),
        line: error.line(),
        column: error.column(),
        message: message.to_owned(),
    }
}

/// Returns whether the first line is from a test.
fn is_test_output(source: &Source) -> bool {
    let first = source.text.lines().next().unwrap_or_default();
    serde_json::from_str::<Json>(first).is_ok_and(|line| line.get("@level").is_some())
}

/// Returns the first plan in the output of a test. Other plans have other values of variables.
fn first_test_plan(source: &Source) -> Option<(ConfigurationInput, Json)> {
    source
        .text
        .lines()
        .filter_map(|line| serde_json::from_str::<Json>(line).ok())
        .find_map(|line| line.get("test_plan").cloned())
        .map(|plan| (ConfigurationInput::Test, plan))
}
