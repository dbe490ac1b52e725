//! Turns the parts of a `jobspec` that only Terraform can know, such as data sources, into variables of the job. Like
//! any other variable, they get a placeholder unless the user sets them.

use std::collections::BTreeMap;

use regex::{Regex, regex};
use rehearse_hcl::text;
use rehearse_hcl::value::{Unknown, Why};

/// Returns the job with a variable in place of each unknown part. Its lines keep their numbers. Returns `None` if more
/// than single values are unknown, or if the user can give Terraform what it lacks.
pub(super) fn as_variables(jobspec: &Unknown) -> Option<String> {
    let partial = jobspec.partial.as_deref()?;
    let mut reasons = jobspec.causes.iter().map(|cause| &cause.why);
    if text::is_json(partial) || reasons.any(|why| *why == Why::NoValue || why.is_error()) {
        return None;
    }

    let marker = marker_of(jobspec)?;
    let expressions = Vec::from_iter(marker.find_iter(partial).map(|found| found.as_str()));
    let names = Vec::from_iter(expressions.iter().copied().map(variable_name));
    let known = Vec::from_iter(marker.split(partial));
    let joined = |references: &[String]| {
        let references = references.iter().map(String::as_str).chain([""]);
        String::from_iter(
            known
                .iter()
                .zip(references)
                .flat_map(|(text, reference)| [*text, reference]),
        )
    };

    // `var.NAME` is valid anywhere, but `${var.NAME}` only in a text.
    let mut references = Vec::from_iter(names.iter().map(|name| format!("var.{name}")));
    text::parse_body(&joined(&references)).ok()?;
    let mut types = BTreeMap::new();
    for (index, name) in names.iter().enumerate() {
        let bare = std::mem::replace(&mut references[index], format!("${{var.{name}}}"));
        if text::parse_body(&joined(&references)).is_ok() {
            types.entry(name).or_insert("string");
        } else if expressions[index].contains("(..)") {
            return None;
        } else {
            references[index] = bare;
            types.insert(name, "number");
        }
    }

    let mut job = joined(&references);
    for (name, kind) in &types {
        job += &format!("\nvariable \"{name}\" {{\n  type = {kind}\n}}\n");
    }
    (!types.is_empty()).then_some(job)
}

/// Matches the `<expression>` of [`Unknown::in_part`]. That names a cause, or is a shortened call or condition.
fn marker_of(jobspec: &Unknown) -> Option<Regex> {
    let causes = jobspec
        .causes
        .iter()
        .map(|cause| regex::escape(&cause.what));
    let causes = Vec::from_iter(causes).join("|");
    Regex::new(&format!(r"<[^<>\n]*({causes}|\(\.\.\)| \? \.\.)[^<>\n]*>")).ok()
}

/// Returns `data_consul_keys_app_var_size` for `<data.consul_keys.app.var["size"]>`.
fn variable_name(expression: &str) -> String {
    let words = regex!("[A-Za-z][A-Za-z0-9]*|[0-9]+").find_iter(expression);
    Vec::from_iter(words.map(|word| word.as_str())).join("_")
}
