//! Recognises templates, which are not job files yet.

use regex::regex;

use super::{JobFinding, JobFindingSeverity, JobFindingSubject};

const HOW_TO_RENDER: &str = "render it first, or use `rehearse job test --render COMMAND`";

/// If a file is a template, returns the offset of its first action, and a message that says how to render it.
pub fn find(_file: &str, text: &str) -> Option<(usize, String)> {
    // The beginning of an action. Tests of the shell and tables of TOML begin with `[[`, too.
    let action =
        regex!(r"\[\[-?\s*(\.[A-Za-z_]|(var|meta|template|if|range|with|or|env|consulKey)\s)");
    // Nomad's own templates may use these marks.
    let at = action
        .find(text)
        .filter(|_| !text.contains("left_delimiter"))?
        .start();
    let message = format!("`[[ ]]` shows a template that is not rendered: {HOW_TO_RENDER}");
    Some((at, message))
}

/// Says so if the line of the first error has the marks of a template. Valid jobs have the same marks in their texts.
pub(super) fn explain_error(findings: &mut Vec<JobFinding>, text: &str) {
    let is_invalid = |finding: &&mut JobFinding| {
        finding.severity == JobFindingSeverity::Error
            && matches!(
                finding.about,
                JobFindingSubject::Names | JobFindingSubject::Values
            )
    };
    let Some(error) = findings.iter_mut().find(is_invalid) else {
        return;
    };
    let line = error
        .place
        .and_then(|place| text.lines().nth(place.line.saturating_sub(1)))
        .unwrap_or_default();
    let action = regex!(r#"\{%|^\s*\{[#{]|= *"?\{\{ *\w[\w.]* *(\}\}|\|)"#);
    let placeholder =
        regex!(r#"^\s*%\{|\$\{ *[a-z_]+ *\}|^[^"]*[$@%]\{?[A-Z]|^\s*count\s*=\s*"\$"#);
    if action.is_match(line) {
        error.message = format!("this is a template, not a job yet: {HOW_TO_RENDER}");
        *findings = vec![error.clone()];
    } else if placeholder.is_match(line) {
        error.message += &format!(
            ". If this file is a template, {HOW_TO_RENDER}. For Terraform, name the directory that has its `nomad_job`"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actions_are_told_from_other_double_brackets() {
        for (text, is_template) in [
            ("count = [[ .count ]]", true),
            ("[[- var \"count\" . -]]", true),
            ("if [[ -f $A ]]; then", false),
            ("[[inputs.cpu]]", false),
            (
                "left_delimiter = \"[[\"\ndata = \"[[ env \\\"A\\\" ]]\"",
                false,
            ),
        ] {
            assert_eq!(find("a.nomad", text).is_some(), is_template, "{text}");
        }
    }
}
