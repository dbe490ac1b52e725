//! Formats scripts: two spaces per level, aligned `=` of neighbouring arguments, no spaces at the end of
//! lines, and no two empty lines in a row. It works line by line, so that comments stay where they are. Texts
//! are not changed.

use rehearse_hcl::text;

use super::problem::{ScenarioProblem, ScriptError};

/// Formats a script.
///
/// Fails with [`ScriptError`] if it is not valid HCL.
pub fn format(file: &str, text: &str) -> Result<String, ScriptError> {
    text::parse_body(text).map_err(|error| ScriptError {
        problems: vec![ScenarioProblem::syntax(file, error)],
    })?;
    let mut lines = indent_lines(text);
    align(&mut lines);
    let mut out = String::new();
    for line in &lines {
        let empty = line.text.is_empty();
        if empty && (out.is_empty() || out.ends_with("\n\n")) {
            continue;
        }
        out.push_str(&line.text);
        out.push('\n');
    }
    let out = format!("{}\n", out.trim_end());
    // If the meaning has changed, this function did not understand the script. Then it is left unchanged.
    match (meaning(text), meaning(&out)) {
        (Some(before), Some(after)) if after == before => Ok(out),
        _ => Ok(text.to_owned()),
    }
}

/// Returns the content of a script without its layout.
fn meaning(text: &str) -> Option<hcl::Body> {
    Some(text::parse_body(text).ok()?.into())
}

/// A line of a scenario script that is being formatted.
struct FormattedLine {
    text: String,
    /// `None` if it is inside a multi-line text, and must not be changed.
    depth: Option<usize>,
}

/// The state at the beginning of a line.
#[derive(Default)]
struct State {
    depth: usize,
    comment: bool,
    /// The word that ends the current heredoc.
    heredoc: Option<String>,
}

fn indent_lines(text: &str) -> Vec<FormattedLine> {
    let mut state = State::default();
    let mut lines = Vec::new();
    for line in text.lines() {
        let (text, depth) = if state.heredoc.is_some() {
            state.heredoc.take_if(|end| end == line.trim());
            (line.to_owned(), None)
        } else if state.comment {
            state.update(line);
            (line.trim_end().to_owned(), None)
        } else {
            let trimmed = line.trim();
            let closing = trimmed.len() - trimmed.trim_start_matches(['}', ']', ')']).len();
            let depth = state.depth.saturating_sub(closing);
            let indent = if trimmed.is_empty() { 0 } else { depth };
            state.update(trimmed);
            (format!("{}{trimmed}", "  ".repeat(indent)), Some(depth))
        };
        lines.push(FormattedLine { text, depth });
    }
    lines
}

impl State {
    /// Updates the state with the content of a line.
    fn update(&mut self, line: &str) {
        let chars: Vec<char> = line.chars().collect();
        let mut at = 0;
        let mut text = false;
        while at < chars.len() {
            let pair = (chars[at], chars.get(at + 1).copied());
            match pair {
                ('*', Some('/')) if self.comment => {
                    self.comment = false;
                    at += 1;
                }
                _ if self.comment => {}
                ('\\', _) if text => at += 1,
                ('"', _) => text = !text,
                _ if text => {}
                ('#', _) | ('/', Some('/')) => return,
                ('/', Some('*')) => {
                    self.comment = true;
                    at += 1;
                }
                ('<', Some('<')) => {
                    let word: String = chars[at + 2..].iter().collect();
                    let word = word.trim_start_matches('-').trim();
                    self.heredoc = Some(word.to_owned());
                    return;
                }
                ('{' | '[' | '(', _) => self.depth += 1,
                ('}' | ']' | ')', _) => self.depth = self.depth.saturating_sub(1),
                _ => {}
            }
            at += 1;
        }
    }
}

/// Aligns the `=` of neighbouring arguments.
fn align(lines: &mut [FormattedLine]) {
    let level = |line: &FormattedLine| split_argument(line).and(line.depth);
    for neighbours in lines.chunk_by_mut(|line, next| level(line) == level(next)) {
        let arguments: Vec<_> = neighbours.iter().filter_map(split_argument).collect();
        let widths = arguments.iter().map(|(key, _)| key.chars().count());
        let width = widths.max().unwrap_or(0);
        for (line, (key, value)) in neighbours.iter_mut().zip(arguments) {
            let indent = "  ".repeat(line.depth.unwrap_or(0));
            // `format!` panics at a width above 65,535.
            let padding = " ".repeat(width - key.chars().count());
            line.text = format!("{indent}{key}{padding} = {value}");
        }
    }
}

/// Returns the key and value if the line is an argument.
fn split_argument(line: &FormattedLine) -> Option<(String, String)> {
    let (key, value) = line.depth.and(line.text.split_once('='))?;
    let (key, value) = (key.trim(), value.trim());
    let is_word = key
        .chars()
        .all(|c| c.is_alphanumeric() || matches!(c, '_' | '-'));
    let is_quoted = key.len() > 1 && key.starts_with('"') && key.ends_with('"');
    let is_plain = !key.is_empty() && (is_word || is_quoted);
    (is_plain && !value.starts_with('=')).then(|| (key.to_owned(), value.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const UNFORMATTED: &str = "\n\nscenario   \"x\" {\n    description=\"a {\"\n  # why\n\n\n\n\
        expect \"leader\" {\nwithin = \"15s\"  # long\n measured_as = \"leader_ms\"\n}\n\
        call {\n path = \"/v1/jobs\"\n check = {\n \"a.b\" = 1\n c = [\n1,\n2\n]\n }\n}\n}\n";

    #[test]
    fn a_script_is_formatted_without_changing_its_meaning() {
        let formatted = format("x", UNFORMATTED).expect("it is HCL");
        assert_eq!(
            formatted,
            "scenario   \"x\" {\n  description = \"a {\"\n  # why\n\n  expect \"leader\" {\n    \
             within      = \"15s\"  # long\n    measured_as = \"leader_ms\"\n  }\n  call {\n    \
             path  = \"/v1/jobs\"\n    check = {\n      \"a.b\" = 1\n      c     = [\n        \
             1,\n        2\n      ]\n    }\n  }\n}\n"
        );
    }

    #[test]
    fn a_formatted_script_does_not_change() {
        let once = format("x", UNFORMATTED).expect("it is HCL");
        assert_eq!(format("x", &once), Ok(once));
    }

    #[test]
    fn syntax_errors_name_the_file_and_line() {
        let error = format("x.hcl", "scenario {\n").expect_err("it does not end");
        assert!(error.to_string().starts_with("x.hcl:"), "{error}");
    }

    #[test]
    fn multi_line_texts_are_not_changed() {
        let text = "a = <<EOT\n   kept  \n  EOT\nb = 1\n/* one\n   two */\n";
        let out = format("x", text).expect("it is HCL");
        assert!(out.contains("\n   kept  \n"), "{out}");
        assert!(out.contains("/* one\n   two */"), "{out}");
    }
}
