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

#[test]
fn unknown_and_invalid_fields_are_found() {
    let right = include_str!("html/fixtures/result.json");
    assert_eq!(schema_errors(right, "result"), Vec::<String>::new());
    let mut wrong: Value = serde_json::from_str(right).expect("it is JSON");
    wrong["took_ms"] = "long".into();
    wrong["new"] = 1.into();
    let found = schema_errors(&wrong.to_string(), "result");
    assert_eq!(found.len(), 2, "{found:?}");
    let timeline = include_str!("html/fixtures/timeline.json");
    assert_eq!(schema_errors(timeline, "timeline"), Vec::<String>::new());
    assert!(!schema_errors(timeline, "result").is_empty());
}

/// The schema must contain all kinds of events, standings and verdicts.
#[test]
fn the_schema_contains_every_verdict_and_standing() {
    use rehearse_nomad::timeline::ReportedAgentState;

    use crate::report::Verdict;
    let schema = include_str!("../../carried/report-schema.json");
    let mut words = Vec::new();
    for verdict in [
        Verdict::Passed,
        Verdict::Skipped,
        Verdict::Inconclusive,
        Verdict::Failed,
    ] {
        words.push(serde_json::to_value(verdict).expect("a word"));
    }
    for standing in [
        ReportedAgentState::Leader,
        ReportedAgentState::Follower,
        ReportedAgentState::NoLeader,
        ReportedAgentState::Silent,
        ReportedAgentState::Ready,
        ReportedAgentState::Ineligible,
        ReportedAgentState::Down,
    ] {
        words.push(serde_json::to_value(standing).expect("a word"));
    }
    for word in words {
        assert!(schema.contains(&word.to_string()), "{word} is missing");
    }
}
