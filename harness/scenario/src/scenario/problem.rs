//! Problems in a script, with their positions. All of them are reported at once.

use std::fmt;
use std::ops::Range;

use rehearse_hcl::text::SyntaxError;
use rehearse_nomad::escape;

/// A problem in a scenario's file, with its position.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ScenarioProblem {
    /// The file, as it was specified.
    pub file: String,
    /// The line, starting at 1.
    pub line: usize,
    /// The column in characters, starting at 1.
    pub column: usize,
    /// What is wrong and what was expected, with a suggestion if possible.
    pub message: String,
}

impl ScenarioProblem {
    /// Creates a problem at the beginning of a span of the text.
    pub fn at(
        file: &str,
        text: &str,
        span: Option<Range<usize>>,
        message: impl Into<String>,
    ) -> Self {
        let start = span.map_or(0, |span| span.start).min(text.len());
        let before = text.get(..start).unwrap_or_default();
        let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
        Self {
            file: file.to_owned(),
            line: before.matches('\n').count() + 1,
            column: before[line_start..].chars().count() + 1,
            message: message.into(),
        }
    }

    /// Converts an error of the HCL parser.
    pub fn syntax(file: &str, error: SyntaxError) -> Self {
        Self {
            file: file.to_owned(),
            line: error.line,
            column: error.column,
            message: error.message,
        }
    }
}

impl fmt::Display for ScenarioProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            file,
            line,
            column,
            message,
        } = self;
        write!(f, "{file}:{line}:{column}: {message}")
    }
}

/// A script cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", join_problems(problems))]
pub struct ScriptError {
    /// All problems, in the order of the files.
    pub problems: Vec<ScenarioProblem>,
}

fn join_problems(problems: &[ScenarioProblem]) -> String {
    let lines: Vec<_> = problems.iter().map(ToString::to_string).collect();
    escape::joined(&lines)
}
